//! The read permissions of a share: a list of allowed users for each restricted path.
//!
//! Neither a FAT volume nor the permission bits of a folder can name domain users. The lists are
//! stored in a file at the root of the share, so that the next owner of a clustered disk has them.
//! That file is hidden from clients.

use std::collections::{BTreeMap, BTreeSet};

use smb_server::{OpenIntent, OpenOptions, ShareBackend, SmbError, SmbPath, SmbResult};

/// The file that stores the lists.
const FILE: &str = "$Readers";
/// The file that new lists are written to, so that a full disk leaves the old ones.
const NEW_FILE: &str = "$Readers.new";
/// The maximum size of that file.
const FILE_BYTES_MAX: u32 = 1 << 20;

/// The users who may read each restricted path and everything below it; all in lower case.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Readers(BTreeMap<String, BTreeSet<String>>);

/// Returns whether a path is one of the files that store the lists.
pub(crate) fn is_own(path: &SmbPath) -> bool {
    // In upper case, as the FAT library compares names.
    let is_it = |name: &String| {
        [FILE, NEW_FILE]
            .map(str::to_uppercase)
            .contains(&name.to_uppercase())
    };
    matches!(path.components(), [name] if is_it(name))
}

fn key(path: &SmbPath) -> String {
    path.components().join("\\").to_lowercase()
}

/// Returns the rest of a key that is `folder` or below it.
fn below<'a>(key: &'a str, folder: &str) -> Option<&'a str> {
    let rest = key.strip_prefix(folder)?;
    (rest.is_empty() || rest.starts_with('\\')).then_some(rest)
}

fn place() -> SmbResult<SmbPath> {
    SmbPath::root().join(FILE)
}

impl Readers {
    /// Returns whether a user may read a path. A client without an account is on no list.
    pub(crate) fn admit(&self, path: &SmbPath, user: Option<&str>) -> bool {
        let whole = key(path);
        let lists = self.0.iter().filter(|(at, _)| below(&whole, at).is_some());
        let mut named = lists.map(|(_, users)| user.is_some_and(|user| users.contains(user)));
        named.all(|is_named| is_named)
    }

    /// Restricts reading a path to these users; an empty list allows everyone.
    pub(crate) fn set(&mut self, path: &SmbPath, users: &[String]) {
        let users: BTreeSet<_> = users.iter().map(|user| user.to_lowercase()).collect();
        match users.is_empty() {
            true => self.0.remove(&key(path)),
            false => self.0.insert(key(path), users),
        };
    }

    /// Removes the lists at and below a path.
    pub(crate) fn forget(&mut self, path: &SmbPath) {
        let path = key(path);
        self.0.retain(|at, _| below(at, &path).is_none());
    }

    /// Gives the lists at and below `from` also to the same places below `to`.
    pub(crate) fn copy(&mut self, from: &SmbPath, to: &SmbPath) {
        let from = key(from);
        let to = key(to);
        let copy = |(at, users): (&String, &BTreeSet<String>)| {
            Some((format!("{to}{}", below(at, &from)?), users.clone()))
        };
        let copies: Vec<_> = self.0.iter().filter_map(copy).collect();
        self.0.extend(copies);
    }

    /// Reads the lists of a share; a share without the file has none.
    pub(crate) async fn load(contents: &dyn ShareBackend) -> SmbResult<Self> {
        let file = match contents.open(&place()?, OpenOptions::default()).await {
            Ok((file, _)) => file,
            Err(SmbError::NotFound) => return Ok(Self::default()),
            Err(error) => return Err(error),
        };
        let text = file.read(0, FILE_BYTES_MAX).await?;
        file.close().await?;
        Ok(Self::read(&String::from_utf8_lossy(&text)))
    }

    /// Writes the lists to the share; callers do so before they acknowledge a change.
    pub(crate) async fn store(&self, contents: &dyn ShareBackend) -> SmbResult<()> {
        let options = OpenOptions {
            write: true,
            intent: OpenIntent::OverwriteOrCreate,
            ..OpenOptions::default()
        };
        let new = SmbPath::root().join(NEW_FILE)?;
        let text = self.text().into_bytes();
        let length = u32::try_from(text.len())
            .ok()
            .filter(|it| *it <= FILE_BYTES_MAX);
        let length = length.ok_or(SmbError::QuotaExceeded)?;
        let (file, _) = contents.open(&new, options).await?;
        let stored = async {
            if file.write_owned(0, text).await? < length {
                return Err(SmbError::DiskFull);
            }
            file.flush().await?;
            file.close().await?;
            contents.rename(&new, &place()?, true).await
        };
        let stored = stored.await;
        if stored.is_err() {
            let _hidden_and_overwritten_later = contents.unlink(&new).await;
        }
        stored
    }

    /// Formats one line per path: the path, a tab, and the users separated by commas.
    fn text(&self) -> String {
        let line = |(at, users): (&String, &BTreeSet<String>)| {
            let users: Vec<&str> = users.iter().map(String::as_str).collect();
            format!("{at}\t{}\n", users.join(","))
        };
        self.0.iter().map(line).collect()
    }

    fn read(text: &str) -> Self {
        let entries = text.lines().filter_map(|line| line.split_once('\t'));
        let users = |users: &str| users.split(',').map(str::to_owned).collect();
        Self(
            entries
                .map(|(at, list)| (at.to_owned(), users(list)))
                .collect(),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn path(text: &str) -> SmbPath {
        let units: Vec<u16> = text.encode_utf16().collect();
        SmbPath::from_utf16(&units).unwrap()
    }

    #[test]
    fn only_those_named_may_read_there_and_below() {
        let mut readers = Readers::default();
        readers.set(
            &path("Board\\plans"),
            &["Anna".to_owned(), "bea".to_owned()],
        );
        for (at, user, may) in [
            ("board\\plans", Some("anna"), true),
            ("board\\PLANS\\deep\\file", Some("bea"), true),
            ("board\\plans\\file", Some("carl"), false),
            ("board\\plans", None, false),
            ("board\\plans2", None, true),
            ("board", None, true),
        ] {
            assert_eq!(readers.admit(&path(at), user), may, "{at} {user:?}");
        }
        assert_eq!(Readers::read(&readers.text()), readers);
        readers.copy(&path("board"), &path("x"));
        readers.forget(&path("board"));
        assert!(!readers.admit(&path("x\\plans"), None));
        readers.set(&path("x\\plans"), &[]);
        assert_eq!(readers, Readers::default());
    }
}
