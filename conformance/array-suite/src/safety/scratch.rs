//! The one block that tests write, and the recovery of its contents, even after `kill -9`.
//!
//! Every test write is a *mark*: data that contains the SHA-256 of the block's original contents.
//! Unless those contents are zeros, they are first saved in a file named after that hash, so a
//! later run that finds a mark can restore them.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use sha2::{Digest, Sha256};

use crate::answer::Want;
use crate::command::Command;
use crate::host::{Host, Problem};
use crate::identity::Capacity;

/// The scratch block: after a GPT's entries and before the usual start of the first partition.
pub(crate) const SCRATCH_BLOCK: u32 = 40;
const MAGIC: &[u8] = b"looksalive scratch block, version 1; original: ";
const DIGEST_CHARACTERS: usize = 64;

/// A counter that makes every mark of this process different.
static MARKS: AtomicU64 = AtomicU64::new(0);

/// The scratch block of a LUN.
#[derive(Debug, Clone, Default)]
pub(crate) struct Scratch {
    block: u32,
    /// Whether to use 16-byte commands, as a driver does on a LUN that needs them for any block.
    is_long: bool,
    original: Vec<u8>,
    /// The file with a copy of the original.
    copy: Option<PathBuf>,
}

pub(super) fn digest(data: &[u8]) -> String {
    hex::encode(Sha256::digest(data))
}

/// Returns the number of the scratch block on a LUN of this size.
fn place(size: Capacity) -> u32 {
    SCRATCH_BLOCK.min(u32::try_from(size.blocks - 1).unwrap_or(u32::MAX))
}

/// Returns whether a block is the scratch block, with the mark of a run that was killed.
pub(super) fn is_leftover(size: Capacity, number: u64, contents: &[u8]) -> bool {
    number == u64::from(place(size)) && contents.starts_with(MAGIC)
}

impl Scratch {
    /// Reads the block.
    pub(super) fn read(host: &mut Host, size: Capacity) -> Result<Self, Problem> {
        let mut scratch = Self {
            block: place(size),
            is_long: size.needs_long_commands(),
            original: vec![0; size.block_bytes],
            copy: None,
        };
        scratch.original = scratch.contents(host, "the disk must be readable")?;
        Ok(scratch)
    }

    pub(crate) fn block(&self) -> u32 {
        self.block
    }

    pub(super) fn original(&self) -> &[u8] {
        &self.original
    }

    pub(crate) fn read_command(&self) -> Command {
        Command::read(self.block, 1, self.original.len()).long(self.is_long)
    }

    pub(crate) fn write_command(&self, data: &[u8]) -> Command {
        Command::write(self.block, data).long(self.is_long)
    }

    pub(crate) fn contents(&self, host: &mut Host, rule: &str) -> Result<Vec<u8>, Problem> {
        let whole = |data: &[u8]| (data.len() == self.original.len()).then(|| data.to_vec());
        host.fetch(rule, &self.read_command(), whole)
    }

    /// Returns new contents for the block, which differ from all earlier ones throughout.
    pub(crate) fn mark(&self) -> Vec<u8> {
        let process = std::process::id();
        let number = MARKS.fetch_add(1, Ordering::Relaxed);
        let head = [MAGIC, digest(&self.original).as_bytes()].concat();
        let filler = format!(" {process}-{number}").into_bytes();
        let bytes = head.into_iter().chain(filler.into_iter().cycle());
        bytes.take(self.original.len()).collect()
    }

    /// Returns whether the block held the mark of a run that was killed.
    pub(super) fn is_marked(&self) -> bool {
        self.original.starts_with(MAGIC)
    }

    /// Replaces a killed run's mark in `original` by the contents whose hash the mark holds.
    ///
    /// # Errors
    /// The path of the copy, if it is missing or does not match.
    pub(super) fn recover(&mut self, folder: &Path) -> Result<(), PathBuf> {
        let named = self.original.iter().skip(MAGIC.len());
        let named = named.take(DIGEST_CHARACTERS).map(|byte| char::from(*byte));
        let named: String = named.filter(char::is_ascii_hexdigit).collect();
        let path = self.copy_path(folder, &named);
        let zeros = vec![0; self.original.len()];
        let mut candidates = [zeros].into_iter().chain(fs::read(&path));
        let found = candidates.find(|it| it.len() == self.original.len() && digest(it) == named);
        self.original = found.ok_or(path)?;
        Ok(())
    }

    fn copy_path(&self, folder: &Path, digest: &str) -> PathBuf {
        folder.join(format!("block-{}-{digest}", self.block))
    }

    /// Saves a copy of the original, durably, unless it is all zeros.
    pub(super) fn save(&mut self, folder: &Path) -> io::Result<()> {
        if self.original.iter().all(|byte| *byte == 0) {
            return Ok(());
        }
        fs::create_dir_all(folder)?;
        let path = self.copy_path(folder, &digest(&self.original));
        // Do not truncate the file: it may be the only copy, left by a run that was killed.
        let mut options = File::options();
        let options = options.write(true).create(true).truncate(false).mode(0o600);
        let mut file = options.open(&path)?;
        file.write_all(&self.original)?;
        file.sync_all()?;
        self.copy = Some(path);
        File::open(folder)?.sync_all()
    }

    pub(super) fn copy(&self) -> Option<&Path> {
        self.copy.as_deref()
    }

    /// Writes the original back if this host reads other data, and verifies it.
    pub(super) fn restore(&self, host: &mut Host) -> Result<(), Problem> {
        let rule = "the scratch block must get its contents back";
        let seen = self.contents(host, rule);
        if seen.is_ok_and(|it| it == self.original) {
            return Ok(());
        }
        let write = self.write_command(&self.original);
        host.ask(rule, &write, Want::Good)?;
        match self.contents(host, rule)? == self.original {
            true => Ok(()),
            false => Err(host.wrong(rule, &write, "the original data", "other data read back")),
        }
    }
}
