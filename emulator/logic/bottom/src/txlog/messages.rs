//! The inputs and outputs of the transaction log, and its requests to the node's own disk.
//!
//! "From" and "To" name other parts of the same node: the database manager, and the shell, which
//! performs the I/O.

use base::IoId;

/// Files of the cluster database on the node's own disk (reference section 7).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum FileName {
    /// CLUSDB: the last checkpoint of the cluster database.
    Hive,
    /// CLUSDB.1.container: the log since that checkpoint.
    Log,
}

impl FileName {
    /// Returns the file's name on disk.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Hive => "CLUSDB",
            Self::Log => "CLUSDB.1.container",
        }
    }
}

/// One operation on the node's own disk. The shell keeps order per file and answers each exactly
/// once; after a crash any subset of what was not synced may be missing or torn at a sector.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DiskRequest {
    /// Read the whole file; an absent file reads as empty.
    Read { file: FileName },
    /// Append bytes; durable only after a `Sync` of the same file.
    Append { file: FileName, bytes: Vec<u8> },
    /// Make everything appended so far durable.
    Sync { file: FileName },
    /// Replace the whole content atomically and durably (write beside, sync, rename, sync the
    /// folder): afterwards, even after a crash, the file is the old or the new content.
    Replace { file: FileName, bytes: Vec<u8> },
}

impl DiskRequest {
    /// Returns the file that the request is for.
    #[must_use]
    pub fn file(&self) -> FileName {
        let (Self::Read { file }
        | Self::Append { file, .. }
        | Self::Sync { file }
        | Self::Replace { file, .. }) = self;
        *file
    }
}

/// The result of a disk operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DiskOutcome {
    /// The content read.
    Read(Vec<u8>),
    /// The write or sync succeeded.
    Done,
    /// The operation failed. The file may contain any part of the data.
    Failed,
}

/// An input of the transaction log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From database at start: read checkpoint and log.
    Open,
    /// From database: append this record. Answered by `Durable`.
    Append { record: Vec<u8> },
    /// From database: replace the checkpoint and all records with this content.
    Checkpoint { content: Vec<u8> },
    /// From the shell: one of our operations ended.
    DiskDone { io: IoId, outcome: DiskOutcome },
}

/// An output of the transaction log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To the shell.
    Disk { io: IoId, request: DiskRequest },
    /// To database, once after `Open`: the checkpoint (none on a blank disk) and every whole
    /// record after it, oldest first. A torn tail is cut off.
    Recovered {
        checkpoint: Option<Vec<u8>>,
        records: Vec<Vec<u8>>,
    },
    /// To database, once after `Open`: the checkpoint or the log is corrupt or cannot be read. The
    /// log accepts no further input.
    Unreadable,
    /// To database: the oldest unanswered `Append` is on disk.
    Durable,
    /// To database: the oldest unanswered `Checkpoint` is on disk, and the log was emptied.
    CheckpointDone,
    /// To database: a disk operation has failed. The log accepts no further input.
    Failed,
}

impl Output {
    /// Returns the row that the cluster log gets for this output, if any.
    #[must_use]
    pub fn diagnostic(&self) -> Option<base::Diagnostic> {
        match self {
            Self::Recovered { records, .. } => Some(base::Diagnostic::LogReplayed {
                records: records.len() as u64,
            }),
            Self::CheckpointDone => Some(base::Diagnostic::CheckpointWritten),
            _ => None,
        }
    }
}
