//! The mounts of this process, from `/proc/self/mountinfo` (proc_pid_mountinfo(5)).

use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// One mount.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mount {
    /// Its mount point.
    pub path: PathBuf,
    /// Mounts below it propagate to its copies in other namespaces.
    pub is_shared: bool,
    /// It receives the mounts that propagate from another mount.
    pub is_slave: bool,
}

/// Returns all mounts, each after those that it covers.
///
/// # Errors
/// When `/proc` is not mounted.
pub fn read() -> io::Result<Vec<Mount>> {
    let table = fs::read("/proc/self/mountinfo")?;
    Ok(table.split(|it| *it == b'\n').filter_map(parse).collect())
}

/// Returns the mount that a path is on, or would be on once it is created.
#[must_use]
pub fn containing<'a>(table: &'a [Mount], path: &Path) -> Option<&'a Mount> {
    let real = path.ancestors().find_map(|above| {
        let rest = path.strip_prefix(above).ok()?;
        Some(above.canonicalize().ok()?.join(rest))
    })?;
    let above = table.iter().filter(|it| real.starts_with(&it.path));
    above.max_by_key(|it| it.path.components().count())
}

fn parse(line: &[u8]) -> Option<Mount> {
    let mut fields = line.split(|it| *it == b' ');
    let path = unescape(fields.nth(4)?);
    let optional = fields.take_while(|it| *it != b"-");
    let has = |tag: &[u8]| optional.clone().any(|it| it.starts_with(tag));
    Some(Mount {
        path,
        is_shared: has(b"shared:"),
        is_slave: has(b"master:"),
    })
}

/// Decodes a path, in which blanks and backslashes are a backslash and three octal digits.
fn unescape(field: &[u8]) -> PathBuf {
    let mut parts = field.split(|it| *it == b'\\');
    let mut bytes = parts.next().unwrap_or_default().to_vec();
    for (digits, rest) in parts.filter_map(|it| it.split_at_checked(3)) {
        bytes.extend(
            str::from_utf8(digits)
                .ok()
                .and_then(|it| u8::from_str_radix(it, 8).ok()),
        );
        bytes.extend(rest);
    }
    OsString::from_vec(bytes).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_gives_the_mount_point_and_whether_it_is_shared() {
        let shared =
            parse(b"36 35 98:0 / /my\\040labs rw master:1 shared:7 - ext4 /dev/a rw").unwrap();
        assert_eq!((shared.path, shared.is_shared), ("/my labs".into(), true));
        let private = parse(b"36 35 98:0 / /mnt rw - tmpfs shared:7 rw").unwrap();
        assert!(!private.is_shared && !private.is_slave && shared.is_slave);
    }
}
