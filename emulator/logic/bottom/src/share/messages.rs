//! The inputs and outputs of the witness share's client, and its requests to the file server.
//!
//! "From" and "To" name other parts of the same node: the witness manager, and the shell, which
//! performs the I/O.

use base::{IoId, WitnessLog};

/// One operation on the witness share. The shell answers each exactly once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShareRequest {
    /// Open `witness.log` on this endpoint exclusively. The other requests go to the file that was
    /// opened last. The server breaks the lock of a node whose session it has lost.
    Lock(u8),
    /// Read the file.
    Read,
    /// Write the file; only while locked.
    Write(WitnessLog),
    /// Close the file.
    Unlock,
}

/// The result of an operation on the witness share.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShareOutcome {
    /// Locked, written or unlocked.
    Done,
    /// The content of the file; `None` for a new file.
    Read(Option<WitnessLog>),
    /// Another node has the file open.
    Held,
    /// The server did not answer, or the lock was broken.
    Unreachable,
}

/// An input of the witness share's client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Input {
    /// From witness: the share or cloud account that is the witness.
    Configure { endpoint: u8 },
    /// From witness: get the lock, waiting ArbitrationDelay first unless this node owns the core
    /// group.
    Arbitrate { owns_core_group: bool },
    /// From witness: release the lock.
    Release,
    /// From witness: write this to the file. Answered by `Remembers` once it is written.
    Remember(WitnessLog),
    /// From the shell.
    Done { io: IoId, outcome: ShareOutcome },
}

/// An output of the witness share's client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Output {
    /// To the shell.
    Share { io: IoId, request: ShareRequest },
    /// To witness: the file is locked, and `log` is its content.
    Held { log: Option<WitnessLog> },
    /// To witness: the lock could not be taken.
    Lost { unreachable: bool },
    /// To witness: a lock that was held is gone.
    Failed,
    /// To witness: the file's current content; `None` once this node no longer has the file open.
    Remembers { log: Option<WitnessLog> },
}

wire::codec!(enum ShareRequest { 0 = Lock(endpoint), 1 = Read, 2 = Write(log), 3 = Unlock });
wire::codec!(enum ShareOutcome { 0 = Done, 1 = Read(log), 2 = Held, 3 = Unreachable });
