//! The faults of a name server, which lab files name and the server carries out.

/// What goes wrong with a name server on purpose.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DnsFault {
    /// It answers nothing.
    Down,
    /// Every update is refused.
    RefuseUpdates,
    /// Updates are acknowledged and forgotten.
    LoseUpdates,
    /// Every update is answered with SERVFAIL.
    FailUpdates,
    /// Every update is answered with NOTIMP, as by a server without dynamic updates.
    DisableUpdates,
    /// Updates of pointer records are refused.
    RefusePointers,
    /// Updates that only delete records are refused.
    RefuseDeletions,
}
