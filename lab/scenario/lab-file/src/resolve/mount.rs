//! Resolves and checks the mount points of disks.

use std::path::Path;

use base::restype::ResourceKind as Kind;

use super::group::Users;
use super::resource_kind::Place;
use crate::diagnostic::Diagnostic;
use crate::model::{Lun, LunFormat, ResourceKind};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{Decoder, Entry, ResourceSpec, ResourceType};

/// The smallest disk that can be mounted. It must hold the partitions of a clustered disk and an
/// ext4 file system with a journal.
const BYTES_MIN: u64 = 32 << 20;
/// System directories, which a mounted disk must not hide.
const SYSTEM: [&str; 13] = [
    "/", "/bin", "/dev", "/etc", "/lib", "/lib64", "/proc", "/run", "/sbin", "/sys", "/usr",
    "/usr/bin", "/usr/lib",
];

/// Resolves a resource's mount point, removing `.` and repeated or trailing slashes.
pub(super) fn path(
    spec: &ResourceSpec,
    kind: &ResourceKind,
    place: &Place<'_>,
    users: &mut Users,
    decoder: &mut Decoder<'_>,
) -> Option<String> {
    let given = spec.mount.as_ref()?;
    let parts = given
        .value
        .0
        .split('/')
        .filter(|it| !matches!(*it, "" | "."));
    let path = format!("/{}", parts.collect::<Vec<_>>().join("/"));
    let lun = kind.lun()?;
    let problem = bad_path(&given.value.0, &path)
        .or_else(|| place.lab.lun(lun).and_then(bad_lun))
        .or_else(|| overlap(&path, &users.mounts));
    if let Some(problem) = problem {
        report(problem, given.span, decoder);
        return None;
    }
    users.mounts.push((path.clone(), place.user.clone()));
    Some(path)
}

/// A message and its hint.
type Problem = (String, &'static str);

fn report((message, hint): Problem, span: Span, decoder: &mut Decoder<'_>) {
    let error = Diagnostic::error(Rule::BadValue, span, message);
    decoder.sink.report(error.hint(hint));
}

fn bad_path(given: &str, path: &str) -> Option<Problem> {
    let is_plain = !given.contains(char::is_control) && !given.split('/').any(|it| it == "..");
    let message = if !given.starts_with('/') || !is_plain {
        format!("`{}` is not an absolute Linux path", given.escape_debug())
    } else if SYSTEM.contains(&path) {
        format!("a disk at `{path}` would hide the machine's own files")
    } else {
        return None;
    };
    Some((message, "write a directory such as /srv/data"))
}

fn bad_lun(lun: &Lun) -> Option<Problem> {
    let name = &lun.name;
    if lun.format.is_some_and(|it| it != LunFormat::Ext4) {
        let message = format!("LUN `{name}` cannot be mounted, because its format is not ext4");
        return Some((message, "give it `format: ext4`"));
    }
    let message = format!("LUN `{name}` is too small to be mounted");
    (lun.size_bytes < BYTES_MIN).then_some((message, "give it at least 32MiB"))
}

/// Returns a problem if `path` and a mount point in `taken` are equal, or one contains the other.
/// The disks of all roles count, since any two may be mounted on the same node.
fn overlap(path: &str, taken: &[(String, String)]) -> Option<Problem> {
    let nests =
        |other: &str| Path::new(path).starts_with(other) || Path::new(other).starts_with(path);
    let (other, user) = taken.iter().find(|(other, _)| nests(other))?;
    let message = format!("`{path}` overlaps `{other}`, where {user} is mounted");
    Some((message, "give each disk a directory outside the others"))
}

/// Reports file shares on a mounted disk. Shares are served from a FAT volume, so they would not
/// show the mounted files.
pub(super) fn check_shares(entries: &[&Entry<ResourceSpec>], decoder: &mut Decoder<'_>) {
    let mounted = || entries.iter().filter(|it| it.value.mount.is_some());
    let share = ResourceType::BuiltIn(Kind::FileShare);
    let shares = entries
        .iter()
        .filter(|it| it.value.of_type() == Some(&share));
    for depends in shares.filter_map(|it| it.value.depends.as_ref()) {
        let names = depends.value.0.concat();
        if let Some(disk) = mounted().find(|it| names.contains(&it.name)) {
            let message = format!("a file share cannot be on the mounted disk `{}`", disk.name);
            report(
                (message, "give the share a disk without `mount`"),
                depends.span,
                decoder,
            );
        }
    }
}
