//! The rollback ledger of a real cluster: the operations that undo a change are written to disk
//! before the change is made.
//!
//! Each ledger has a folder. Beside its entries are the `identity` of its cluster, by which the
//! `search` finds it, and its length, which shows whether entries were lost.

mod identity;
mod search;

use std::collections::BTreeMap;
use std::fs::{self, File, TryLockError};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use ledger::Ledger;
use serde::Deserialize;
use serde_json::Value;

use crate::operation::{Member, RemoteOperation};
pub(crate) use identity::Identity;
pub use search::all_ledgers;
pub(crate) use search::{Ledgers, find, root, usual_folder};

const ENTRIES: &str = "ledger.ndjson";
/// The number of bytes that were written to the ledger. Formats 1 to 3 lack this file.
const LENGTH: &str = "length";
/// The entries of a ledger that was cut, once they are rolled back.
const CUT_ENTRIES: &str = "ledger.cut";

/// A cluster's ledger, with the lock that lets only one process change the cluster.
#[derive(Debug)]
pub(crate) struct Journal {
    pub(crate) path: PathBuf,
    /// Whether it was found with fewer entries than it may have had.
    is_cut: bool,
    /// The cluster that a new ledger is for.
    identity: Option<Identity>,
    /// The names that nodes have in the subject file now, by their names in lower case.
    aliases: BTreeMap<String, String>,
    ledger: Option<Ledger>,
    locks: Vec<File>,
}

impl Journal {
    /// Locks the ledger in a folder. Neither has to exist.
    pub(crate) fn at(folder: &Path) -> io::Result<Self> {
        platform::create_private_folder(folder)?;
        Ok(Self {
            locks: vec![lock(&folder.join("lock"))?],
            path: folder.join(ENTRIES),
            is_cut: is_cut(folder)?,
            identity: None,
            aliases: BTreeMap::new(),
            ledger: None,
        })
    }

    pub(crate) fn folder(&self) -> &Path {
        self.path.parent().unwrap_or(&self.path)
    }

    /// Names the cluster of the next entries, and keeps out the runs that reach it in another way.
    pub(crate) fn dedicate(&mut self, identity: Identity) -> io::Result<()> {
        let path = self.folder().with_file_name(identity.lock_name());
        self.locks.push(lock(&path)?);
        self.identity = Some(identity);
        Ok(())
    }

    /// Writes the undo operations of a change to the ledger, and then makes the change.
    pub(crate) fn enter<T>(
        &mut self,
        undo: &[RemoteOperation],
        act: impl FnOnce() -> T,
    ) -> io::Result<T> {
        let ledger = match self.ledger.take() {
            Some(ledger) => ledger,
            None if self.path.exists() => Ledger::resume(&self.path)?,
            None => self.create()?,
        };
        self.ledger.insert(ledger).enter(&undo, || {
            // Further entries must not make up for the lost ones.
            let length = match self.is_cut {
                true => u64::MAX,
                false => self.path.metadata()?.len(),
            };
            note_length(&self.path, length)?;
            Ok(act())
        })
    }

    fn create(&self) -> io::Result<Ledger> {
        if let Some(identity) = &self.identity {
            identity.write(self.folder())?;
        }
        note_length(&self.path, 0)?.sync_all()?;
        Ledger::create(&self.path)
    }

    /// Returns the pending undo operations, in the order of writing.
    pub(crate) fn owed(&self) -> io::Result<Vec<RemoteOperation>> {
        let mut entries = entries(&self.path)?;
        for_each_member(&mut entries, &mut |member| {
            if let Some(alias) = self.aliases.get(&member.name.to_lowercase()) {
                member.alias.clone_from(alias);
            }
        });
        Ok(serde_json::from_value(entries)?)
    }

    /// Returns the time since the ledger was last written; `None` if there is none.
    pub(crate) fn age(&self) -> Option<Duration> {
        let written = self.path.metadata().ok()?.modified().ok()?;
        Some(written.elapsed().unwrap_or_default())
    }

    /// Describes the loss of entries, if there may have been one.
    pub(crate) fn loss(&self) -> Option<String> {
        self.is_cut.then(|| {
            format!(
                "{} is empty or cut off, so the cluster may have changes that it does not list. \
                 Look for paused or stopped nodes, moved roles and names with la-, and then delete \
                 the file",
                self.path.display()
            )
        })
    }

    /// Deletes the ledger, after everything was rolled back. One that was cut stays without its
    /// entries, because only the operator can tell that nothing else is left.
    pub(crate) fn close(&mut self) -> io::Result<()> {
        self.ledger = None;
        if self.is_cut {
            if self.path.metadata()?.len() > 0 {
                fs::copy(&self.path, self.path.with_file_name(CUT_ENTRIES))?;
            }
            return fs::write(&self.path, "");
        }
        for name in [ENTRIES, LENGTH, identity::FILE] {
            unless_absent(fs::remove_file(self.path.with_file_name(name)))?;
        }
        Ok(())
    }
}

fn lock(path: &Path) -> io::Result<File> {
    let lock = File::create(path)?;
    lock.try_lock().map_err(|why| match why {
        TryLockError::WouldBlock => io::Error::other("another run has this cluster now"),
        TryLockError::Error(why) => why,
    })?;
    Ok(lock)
}

/// Overwrites the length in place. It needs no sync, because the ledger has reached the earlier
/// length too.
fn note_length(ledger: &Path, length: u64) -> io::Result<File> {
    let mut options = File::options();
    options.write(true).create(true).truncate(false);
    let mut file = options.open(ledger.with_file_name(LENGTH))?;
    file.write_all(format!("{length:020}\n").as_bytes())?;
    Ok(file)
}

/// Returns whether the ledger in a folder may have lost entries. If its length is known to be
/// whole, a torn entry is one whose change was never begun.
fn is_cut(folder: &Path) -> io::Result<bool> {
    let Some(text) = unless_absent(fs::read(folder.join(ENTRIES)))? else {
        return Ok(false);
    };
    let length = unless_absent(fs::read(folder.join(LENGTH)))?;
    let length = length.and_then(|it| String::from_utf8_lossy(&it).trim().parse::<u64>().ok());
    let is_torn = |line| serde_json::from_slice::<Value>(line).is_err_and(|why| why.is_eof());
    Ok(match length {
        Some(length) => (text.len() as u64) < length,
        None => lines(&text).next().is_none() || lines(&text).any(is_torn),
    })
}

fn lines(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    let lines = text.split(|it| *it == b'\n');
    lines.filter(|it| !it.trim_ascii().is_empty())
}

/// Returns the operations in the whole entries of a ledger, as one list.
fn entries(path: &Path) -> io::Result<Value> {
    let text = unless_absent(fs::read(path))?.unwrap_or_default();
    let mut operations = Vec::new();
    for line in lines(&text) {
        match serde_json::from_slice::<Vec<Value>>(line) {
            Err(why) if why.is_eof() => {}
            entry => operations.extend(entry?),
        }
    }
    Ok(operations.into())
}

/// Lets `visit` change each node that entries name, in whatever operation.
fn for_each_member(entries: &mut Value, visit: &mut dyn FnMut(&mut Member)) {
    if entries.get("alias").is_some()
        && let Ok(mut member) = Member::deserialize(&*entries)
    {
        visit(&mut member);
        *entries = serde_json::json!(member);
        return;
    }
    match entries {
        Value::Array(items) => items.iter_mut().for_each(|it| for_each_member(it, visit)),
        Value::Object(keys) => keys.values_mut().for_each(|it| for_each_member(it, visit)),
        _ => {}
    }
}

fn unless_absent<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(why) if why.kind() == io::ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}
