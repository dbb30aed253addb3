//! What the witness share's client hears and says, and what it asks of the file server.

use base::{IoId, WitnessLog};

/// One operation on the witness share. The shell answers each exactly once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShareRequest {
    /// Open `witness.log` on this endpoint for this node alone; the other requests go to the file
    /// that was opened last. The server breaks the hold of a node whose session it has lost.
    Lock(u8),
    /// Read what was last written.
    Read,
    /// Write the file; only while locked.
    Write(WitnessLog),
    /// Close the file.
    Unlock,
}

/// How an operation on the witness share ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShareOutcome {
    /// Locked, written or unlocked.
    Done,
    /// What the file says; none for a new one.
    Read(Option<WitnessLog>),
    /// Another node has the file open.
    Held,
    /// The server did not answer, or the hold was broken.
    Unreachable,
}

/// What the client of the witness share hears.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Input {
    /// From witness: the share or cloud account that is the witness.
    Configure { endpoint: u8 },
    /// From witness: get the lock, waiting ArbitrationDelay first unless this node owns the core
    /// group.
    Arbitrate { owns_core_group: bool },
    /// From witness: give the lock back.
    Release,
    /// From witness: write this (no copy of the database is kept on a share). Answered by
    /// `Remembers` once the file has it.
    Remember(WitnessLog),
    /// From the shell.
    Done { io: IoId, outcome: ShareOutcome },
}

/// What the client of the witness share says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Output {
    /// To the shell.
    Share { io: IoId, request: ShareRequest },
    /// To witness: locked; `log` is what the file says.
    Held { log: Option<WitnessLog> },
    /// To witness: not to be had.
    Lost { unreachable: bool },
    /// To witness: a lock that was held is gone.
    Failed,
    /// To witness: what the file says from now on while this node has it open; none: this node has
    /// it open no longer.
    Remembers { log: Option<WitnessLog> },
}

wire::codec!(enum ShareRequest { 0 = Lock(endpoint), 1 = Read, 2 = Write(log), 3 = Unlock });
wire::codec!(enum ShareOutcome { 0 = Done, 1 = Read(log), 2 = Held, 3 = Unreachable });
