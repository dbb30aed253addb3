//! Tells the sides of a forced quorum apart. Each has its own history of updates.

use middle::quorum::WitnessId;
use middle::settings::Settings;
use node::NodeSnapshot;

use super::{Scene, is_active};

/// The identity of one side of a forced quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Authority {
    /// The start with forced quorum that this side's cluster database descends from; 0 if quorum
    /// was never forced.
    forced_start: u64,
    /// The side runs without enough votes, so it cannot keep a quorate side from running too.
    pub(super) lacks_votes: bool,
    /// Its witness, if it chose that while it lacked votes. The voters never agreed, so they can
    /// still form a cluster with the former witness. That is why Windows asks for PreventQuorum on
    /// the other nodes after a forced start (reference section 4.3).
    pub(super) forced_witness: Option<WitnessId>,
}

/// Remembers what a snapshot does not show of its side.
#[derive(Clone, Debug, Default)]
pub(super) struct Authorities {
    /// The sides that have changed their witness while they lacked votes, as they were then.
    forced_changes: Vec<Authority>,
}

impl Authorities {
    /// Returns the side of an active node. It must see each of that node's snapshots.
    pub(super) fn of(&mut self, scene: &Scene<'_>, snapshot: &NodeSnapshot) -> Authority {
        let mut authority = Authority {
            forced_start: snapshot.tag.authority(),
            lacks_votes: is_forced(snapshot),
            forced_witness: None,
        };
        if !authority.lacks_votes && self.forced_changes.is_empty() {
            return authority;
        }
        let witness_of = |it: &NodeSnapshot| Settings::read(&it.hive).witness_id();
        let change = Authority {
            lacks_votes: true,
            forced_witness: Some(witness_of(snapshot)),
            ..authority
        };
        let before = scene.snapshot(snapshot.node);
        let before = before.filter(|it| is_active(it) && is_forced(it));
        let has_changed = before.is_some_and(|it| Some(witness_of(it)) != change.forced_witness);
        if has_changed && !self.forced_changes.contains(&change) {
            self.forced_changes.push(change);
        }
        if self.forced_changes.contains(&change) {
            authority.forced_witness = change.forced_witness;
        }
        authority
    }
}

/// Returns whether a node runs without enough votes because quorum was forced.
pub(super) fn is_forced(snapshot: &NodeSnapshot) -> bool {
    snapshot.tally.is_some_and(|it| !it.has_quorum())
        && snapshot.hive.dword("", "FixQuorum") == Some(1)
}
