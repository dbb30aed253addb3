//! Reads all of a state folder before anything in it is changed, and tells damage from a torn last
//! record.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use directory::der;
use directory::store::{self, Store};
use durable::claim;
use durable::seal::{self, Damage, Flaw, Seal};
use nameservice::dns::Change;
use nameservice::netbios::KeptName;
use serde::de::DeserializeOwned;

use crate::files;
use crate::server::StartError;

/// The journals, in the order in which a new directory creates them.
pub(crate) const ACCOUNTS: &str = "accounts.der";
pub(crate) const ZONES: &str = "zones.jsonl";
pub(crate) const NAMES: &str = "names.jsonl";
/// The configuration for Kerberos clients in the state folder. Every start writes it again.
pub const KERBEROS: &str = "krb5.conf";
pub(crate) const RESOLVER: &str = "resolv.conf";
const FILES: [&str; 5] = [ACCOUNTS, ZONES, NAMES, KERBEROS, RESOLVER];

/// The content of a state folder.
#[derive(Default)]
pub(crate) struct Stored {
    /// `None` in a new folder.
    pub(crate) accounts: Option<Store>,
    pub(crate) zones: Vec<Change>,
    pub(crate) names: Vec<KeptName>,
    /// The journals that end with an incomplete record.
    pub(crate) torn: Vec<PathBuf>,
}

/// Checks the state folder of a directory that has run before.
///
/// # Errors
/// A file is damaged or missing.
pub fn verify(folder: &Path) -> Result<(), Damage> {
    let accounts = Stored::read(folder)?.accounts.map(drop);
    accounts.ok_or_else(|| Flaw::Missing.of(&folder.join(ACCOUNTS)))
}

/// Checks that a start in a folder that the user has named would write over no file of theirs.
///
/// # Errors
/// It would, or a file is damaged or missing.
pub fn claim(folder: &Path) -> Result<(), StartError> {
    if !folder.is_dir() {
        return Ok(());
    }
    let Some(store) = Stored::read(folder)?.accounts else {
        return Ok(FILES.iter().try_for_each(|it| claim::vacant(folder, it))?);
    };
    files::changed(folder, &store).map_or(Ok(()), |it| Err(StartError::Changed(it)))
}

impl Stored {
    pub(crate) fn read(folder: &Path) -> Result<Self, Damage> {
        let mut stored = Self::default();
        let path = folder.join(ACCOUNTS);
        if let Some(bytes) = read(&path, &[ZONES, NAMES])? {
            stored.accounts = Some(stored.replay(&path, &bytes)?);
        }
        let path = folder.join(ZONES);
        if let Some(bytes) = read(&path, &[NAMES])? {
            stored.zones = stored.lines(&path, &bytes)?;
            if stored.zones.is_empty() {
                return Err(Flaw::Invalid("it has no zone".to_owned()).of(&path));
            }
        }
        let path = folder.join(NAMES);
        if let Some(bytes) = read(&path, &[])? {
            stored.names = stored.lines(&path, &bytes)?;
        }
        Ok(stored)
    }

    fn replay(&mut self, path: &Path, bytes: &[u8]) -> Result<Store, Damage> {
        let invalid =
            |offset| Flaw::Invalid(format!("it makes no sense from byte {offset} on")).of(path);
        let replayed = Store::replay(bytes);
        // A power loss can leave zeros in place of what was written after the last sync.
        if let Err(store::Damage::Unreadable { offset }) = replayed
            && let Some(Seal::Prefix(sealed)) = Seal::of(path)?
            && let Some(whole) = bytes.get(..offset)
            && offset as u64 >= sealed.length
            && bytes.ends_with(&[0])
        {
            self.torn.push(path.to_owned());
            return Store::replay(whole).map_err(|_| invalid(offset));
        }
        let store = replayed.map_err(|damage| match damage {
            store::Damage::Unreadable { offset } => invalid(offset),
            store::Damage::Later(_) => Flaw::Unreadable(io::Error::other(damage)).of(path),
        })?;
        let mut tail = bytes;
        while let Some((_, rest)) = der::element(tail) {
            tail = rest;
        }
        if tail.is_empty() {
            return Ok(store);
        }
        // In a journal without a seal, a wrong length looks like a record that is cut off. But
        // then the end of the file is that of a whole record or of its content.
        let ends_the_file = |at| {
            let found = tail.get(at..).and_then(der::open);
            found.is_some_and(|(tag, content, rest)| {
                let is_record = tag == OBJECT && der::expect(content, SEQUENCE).is_some();
                rest.is_empty() && (is_record || (tag == SEQUENCE && at <= HEADER_MAX))
            })
        };
        if (1..tail.len()).any(ends_the_file) {
            return Err(invalid(bytes.len() - tail.len()));
        }
        self.torn.push(path.to_owned());
        Ok(store)
    }

    /// Parses a journal with one JSON value a line.
    fn lines<T: DeserializeOwned>(&mut self, path: &Path, bytes: &[u8]) -> Result<Vec<T>, Damage> {
        let mut values = Vec::new();
        for (number, line) in (1..).zip(bytes.split_inclusive(|it| *it == b'\n')) {
            match serde_json::from_slice(line) {
                Ok(value) => values.push(value),
                Err(_) if !line.ends_with(b"\n") => self.torn.push(path.to_owned()),
                Err(_) => return Err(Flaw::Invalid(format!("in line {number}")).of(path)),
            }
        }
        Ok(values)
    }
}

/// The DER tags of the record of an object and of its content, and the longest header of a record.
const OBJECT: u8 = 0xa1;
const SEQUENCE: u8 = 0x30;
const HEADER_MAX: usize = 5;

/// Reads a journal; `None` if neither it nor one of the files that are created `later` exists.
fn read(path: &Path, later: &[&str]) -> Result<Option<Vec<u8>>, Damage> {
    seal::verify(path)?;
    let is_new = || !later.iter().any(|it| path.with_file_name(it).exists());
    match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound && is_new() => Ok(None),
        read => read.map(Some).map_err(Damage::reading(path)),
    }
}

/// The lock that keeps a second directory out of a state folder, whose journals it would replace.
#[derive(Debug)]
pub(crate) struct Lock(File);

impl Lock {
    /// Creates the folder for its owner alone, and locks it.
    pub(crate) fn take(folder: &Path) -> Result<Self, StartError> {
        let failed = |error| StartError::State(folder.to_owned(), error);
        let is_ours = |name: &str| FILES.contains(&claim::stored_name(name));
        durable::private::folder(folder, is_ours).map_err(failed)?;
        let lock = File::open(folder).map_err(failed)?;
        match lock.try_lock() {
            Ok(()) => Ok(Self(lock)),
            Err(fs::TryLockError::WouldBlock) => Err(StartError::InUse(folder.to_owned())),
            Err(fs::TryLockError::Error(error)) => Err(failed(error)),
        }
    }
}

impl Drop for Lock {
    fn drop(&mut self) {
        // Closing is not enough while another thread starts a process, which shares the lock.
        let _ends_with_the_file = self.0.unlock();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_last_line_without_its_end_is_torn() {
        let lines = |text: &str| {
            let mut stored = Stored::default();
            let values = stored.lines::<Vec<u8>>(Path::new("j"), text.as_bytes());
            values
                .map(|it| (it.len(), stored.torn.len()))
                .map_err(|it| it.to_string())
        };
        assert_eq!(lines("[1]\n[2]\n"), Ok((2, 0)));
        assert_eq!(lines("[1]\n[2"), Ok((1, 1)));
        assert_eq!(lines("1]\n[2]\n").unwrap_err(), "j is damaged (in line 1)");
        assert_eq!(lines("[1]\n[2\n").unwrap_err(), "j is damaged (in line 2)");
    }

    #[test]
    fn without_a_seal_a_wrong_length_is_not_taken_for_a_torn_record() {
        let whole = include_bytes!("../tests/format-2/accounts.der");
        let mut rest = &whole[..];
        while let Some((record, tail)) = der::element(rest) {
            let start = whole.len() - rest.len();
            let path = Path::new(ACCOUNTS);
            let mut flipped = whole.to_vec();
            flipped[start + 2] ^= 0x40;
            assert!(Stored::default().replay(path, &flipped).is_err(), "{start}");
            let mut stored = Stored::default();
            let cut = &whole[..start + record.len() - 7];
            assert_eq!(stored.replay(path, cut).is_ok(), start > 0);
            assert_eq!(stored.torn.len(), usize::from(start > 0));
            rest = tail;
        }
    }
}
