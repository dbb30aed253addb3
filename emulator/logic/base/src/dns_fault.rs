//! The faults that lab files can inject into the DNS server.

/// An injected fault of a DNS server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DnsFault {
    /// The server does not answer.
    Down,
    /// Every update is refused.
    RefuseUpdates,
    /// Updates are acknowledged but not applied.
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
