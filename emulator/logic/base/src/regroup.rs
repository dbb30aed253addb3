//! The stages of a regroup.

/// The stages of a regroup (MM-2: an algorithm of several stages; timers from
/// reference section 6.2).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum RegroupStage {
    /// The nodes gossip their connectivity until it is complete or the opening timeout expires.
    Opening,
    /// The coordinator has proposed a view and waits for acknowledgements.
    Closing,
    /// Nodes that did not acknowledge are removed and the round starts again.
    Pruning,
}

impl RegroupStage {
    /// Returns the stage's name.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Opening => "opening",
            Self::Closing => "closing",
            Self::Pruning => "pruning",
        }
    }
}
