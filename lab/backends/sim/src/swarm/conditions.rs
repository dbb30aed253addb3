//! Rare cluster conditions in which defects have been found. The summary of a swarm (many runs with
//! random faults, one per seed) names the conditions that no seed has reached, because the swarm
//! has not tested them.

use std::collections::BTreeSet;
use std::fmt;

use base::{NodeSet, NodeStanding, NodeState, QuorumState};
use lab_backend::checkers::is_active;
use middle::database::Hive;
use middle::settings::Settings;
use middle::settings::votes::{self, WitnessId};
use node::NodeSnapshot;
use serde::{Deserialize, Serialize};

use crate::World;

/// A rare condition of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Condition {
    WitnessChangeDuringRegroup,
    VoteChangeDuringRegroup,
    WitnessInDoubt,
    PausedWitnessHolder,
    PauseWhileViewOpens,
    StopDuringRegroup,
    DisjointViews,
    ForcedQuorum,
    MixedReleases,
    Isolation,
    Quarantine,
}

const CONDITIONS: [(Condition, &str); 11] = [
    (
        Condition::WitnessChangeDuringRegroup,
        "a witness change during a regroup",
    ),
    (
        Condition::VoteChangeDuringRegroup,
        "a change of votes during a regroup",
    ),
    (
        Condition::WitnessInDoubt,
        "an open view without the witness that it needs",
    ),
    (Condition::PausedWitnessHolder, "a paused witness holder"),
    (Condition::PauseWhileViewOpens, "a pause while a view opens"),
    (
        Condition::StopDuringRegroup,
        "a graceful stop during a regroup",
    ),
    (
        Condition::DisjointViews,
        "two active views without a common member",
    ),
    (Condition::ForcedQuorum, "forced quorum"),
    (Condition::MixedReleases, "members of two releases"),
    (Condition::Isolation, "an isolated node"),
    (Condition::Quarantine, "a quarantined node"),
];

/// The conditions that one seed or many have reached.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Reached(BTreeSet<Condition>);

impl Reached {
    /// Adds the conditions that other seeds have reached.
    pub fn add(&mut self, other: &Self) {
        self.0.extend(&other.0);
    }

    /// Returns the descriptions of the conditions that were not reached.
    #[must_use]
    pub fn missing(&self) -> Vec<&'static str> {
        let missing = CONDITIONS
            .iter()
            .filter(|(condition, _)| !self.0.contains(condition));
        missing.map(|(_, words)| *words).collect()
    }

    /// Adds the conditions that hold now.
    pub(super) fn observe(&mut self, world: &World) {
        let servers = world.plan.servers().iter();
        let shown: Vec<_> = servers.filter_map(|node| world.snapshot(node)).collect();
        let snapshots = || shown.iter().copied();
        for (condition, _) in CONDITIONS {
            if !self.0.contains(&condition)
                && snapshots().any(|own| condition.holds(world, own, snapshots()))
            {
                self.0.insert(condition);
            }
        }
    }
}

/// Writes a line that names the missing conditions; nothing if there are none.
impl fmt::Display for Reached {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.missing().as_slice() {
            [] => Ok(()),
            missing => writeln!(f, "no seed reached: {}", missing.join("; ")),
        }
    }
}

impl Condition {
    /// Returns whether the condition holds at the node whose snapshot is `own`.
    #[inline]
    fn holds<'a>(
        self,
        world: &World,
        own: &NodeSnapshot,
        all: impl Iterator<Item = &'a NodeSnapshot>,
    ) -> bool {
        let members = |snapshot: &NodeSnapshot| {
            snapshot
                .view
                .map(|(_, members)| members)
                .unwrap_or_default()
        };
        let mut peers = all.filter(|other| other.node != own.node);
        let regroups = own.state != NodeState::Joining && !own.ready;
        // A member of this node's last membership view has applied a change of settings that this
        // node has not.
        let is_behind = |other: &NodeSnapshot| {
            members(own).contains(other.node)
                && other.tag > own.tag
                && !other.hive.has_settings_of(&own.hive)
        };
        let machine = || world.machine(own.node);
        let is_frozen = || machine().is_some_and(|machine| machine.frozen);
        let has = |standing| own.standings.values().any(|known| *known == standing);
        match self {
            Self::WitnessChangeDuringRegroup => {
                regroups
                    && peers
                        .any(|other| is_behind(other) && witness(&other.hive) != witness(&own.hive))
            }
            Self::VoteChangeDuringRegroup => {
                regroups
                    && peers
                        .any(|other| is_behind(other) && voters(&other.hive) != voters(&own.hive))
            }
            Self::WitnessInDoubt => own.ready && own.quorum == QuorumState::Arbitrating,
            Self::PausedWitnessHolder => own.witness_held && is_frozen(),
            Self::PauseWhileViewOpens => {
                !own.ready && own.quorum == QuorumState::Held && is_frozen()
            }
            Self::StopDuringRegroup => {
                regroups && machine().is_some_and(|machine| machine.stopping)
            }
            Self::DisjointViews => {
                is_active(own)
                    && peers.any(|other| {
                        is_active(other) && members(own).intersection(members(other)).is_empty()
                    })
            }
            Self::ForcedQuorum => {
                own.ready
                    && own.tally.is_some_and(|tally| !tally.has_quorum())
                    && own.tag.authority() > 0
            }
            Self::MixedReleases => {
                own.ready
                    && peers.any(|other| other.view == own.view && other.version != own.version)
            }
            Self::Isolation => has(NodeStanding::Isolated),
            Self::Quarantine => has(NodeStanding::Quarantined),
        }
    }
}

fn witness(hive: &Hive) -> WitnessId {
    Settings::read(hive).witness_id()
}

fn voters(hive: &Hive) -> NodeSet {
    votes::voters(&Settings::read(hive))
}
