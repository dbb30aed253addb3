//! A write-ahead log of changes to this machine or to a real cluster, one JSON value a line. Start
//! reading at [`Ledger::enter`].
//!
//! An entry is on the disk before its change is made, and rolling back a change that was never made
//! does nothing. So the ledger is all that is needed to clean up after a process that was killed.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;

use serde::Serialize;

/// Environment variable for tests of the clean-up: the process kills itself just before (`N`) or
/// just after (`N+`) the change of its Nth entry.
const DIE_AT: &str = "LOOKSALIVE_DIE_AT_DEED";

/// A ledger that is being written.
#[derive(Debug)]
pub struct Ledger {
    file: File,
    written: u32,
    /// Whether the last line may be incomplete, as after a full disk.
    torn: bool,
    /// The entry number at which the process kills itself, and whether that happens after the
    /// change.
    die_at: Option<(u32, bool)>,
}

impl Ledger {
    /// Creates an empty ledger.
    ///
    /// # Errors
    /// The file exists already, or cannot be created.
    pub fn create(path: &Path) -> io::Result<Self> {
        let file = File::options().create_new(true).append(true).open(path)?;
        Ok(Self::in_file(file, false))
    }

    /// Continues the ledger of another process, whose last line may be incomplete.
    ///
    /// # Errors
    /// The file cannot be opened.
    pub fn resume(path: &Path) -> io::Result<Self> {
        Ok(Self::in_file(
            File::options().append(true).open(path)?,
            true,
        ))
    }

    fn in_file(file: File, torn: bool) -> Self {
        Self {
            file,
            written: 0,
            torn,
            die_at: std::env::var(DIE_AT)
                .ok()
                .and_then(|text| parse_die_at(&text)),
        }
    }

    /// Writes and syncs an entry, and then makes its change.
    ///
    /// # Errors
    /// The entry cannot be written, and then `change` is not called; or `change` fails.
    pub fn enter<T>(
        &mut self,
        entry: &impl Serialize,
        change: impl FnOnce() -> io::Result<T>,
    ) -> io::Result<T> {
        let start = if self.torn { "\n" } else { "" };
        let line = format!("{start}{}\n", serde_json::to_string(entry)?);
        self.torn = true;
        self.file.write_all(line.as_bytes())?;
        self.torn = false;
        self.file.sync_data()?;
        self.written += 1;
        self.die_if_due(false);
        let done = change();
        self.die_if_due(true);
        done
    }

    fn die_if_due(&self, is_changed: bool) {
        if self.die_at == Some((self.written, is_changed)) {
            platform::kill_this_process();
        }
    }
}

fn parse_die_at(text: &str) -> Option<(u32, bool)> {
    let number = text.strip_suffix('+').unwrap_or(text);
    Some((number.parse().ok()?, text.ends_with('+')))
}
