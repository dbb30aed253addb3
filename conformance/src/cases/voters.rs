//! Reads a cluster's votes, and computes the expected outcome of a node loss or a split.
//!
//! Cases compute their expectations here instead of assuming a number of nodes, so they hold on any
//! cluster.

use base::{Feature, QuorumModel};

use super::{EVENTUALLY, secs};
use crate::case::Stop;
use crate::observation::{Observation, Votes, WitnessState};
use crate::shape::Stack;
use crate::subject::Of;
use crate::trial::Trial;

/// The configured votes, and the rule by which they count (reference 4.1, 4.2 and 13).
#[derive(Debug)]
pub(super) struct Configured {
    nodes: Vec<(String, u32)>,
    witness: u32,
    pub(super) is_dynamic: bool,
    is_two_node: bool,
}

impl Configured {
    pub(super) fn read(trial: &mut Trial<'_>) -> Result<Self, Stop> {
        let corosync = trial.shape().and_then(|it| it.corosync);
        let has_witness = trial.seen().witness.is_some();
        let is_dynamic = corosync.is_none()
            && trial.generation().has(Feature::DynamicQuorum)
            && trial.number(&Of::Cluster, "DynamicQuorum")? == 1;
        Ok(Self {
            nodes: weights(trial, "NodeWeight")?,
            witness: corosync.map_or(has_witness.into(), |it| it.device_votes),
            is_dynamic,
            is_two_node: corosync.is_some() && is_two_node(trial),
        })
    }

    /// Returns the needed and total votes, once the cluster has adjusted to these members.
    pub(super) fn expected(&self, members: &[String]) -> (u32, u32) {
        let all: u32 = self.nodes.iter().map(|(_, votes)| votes).sum();
        let voters = sum(&self.nodes, members);
        let total = match (self.is_dynamic, self.witness) {
            (false, witness) => all + witness,
            (true, 0) => voters.saturating_sub(1) | 1,
            // With a witness, a cluster of more than one node never has fewer than three votes in
            // total.
            (true, _) => (voters | 1).max(if all > 1 { 3 } else { 1 }),
        };
        (if self.is_two_node { 1 } else { total / 2 + 1 }, total)
    }

    /// Returns the witness's share of the expected total.
    pub(super) fn witness_weight(&self, members: &[String]) -> u32 {
        let (_, total) = self.expected(members);
        total.saturating_sub(sum(&self.nodes, members))
    }

    /// Asserts that these nodes are the cluster, and that each shows the votes that are expected.
    pub(super) fn shown(&self, trial: &mut Trial<'_>, members: &[String]) -> Result<(), Stop> {
        let (needed, total) = self.expected(members);
        let what = format!("{} need {needed} of {total} votes", members.join(", "));
        trial.within(EVENTUALLY, &what, |seen| {
            let counts = |it: Votes| (it.needed, it.total) == (needed, total);
            let agrees = |node: &String| votes(seen, node).is_some_and(counts);
            is_cluster(seen, members) && members.iter().all(agrees)
        })
    }
}

/// The current votes of a cluster.
#[derive(Debug)]
pub(super) struct Voters {
    /// The members and their votes, most critical first: the witness's owner, then nodes with a
    /// vote, then the rest.
    nodes: Vec<(String, u32)>,
    pub(super) witness: u32,
    pub(super) witness_owner: Option<String>,
    /// The vote that decides an even split, but does not replace a node that has failed.
    tie_breaker: u32,
    needed: u32,
}

impl Voters {
    /// Waits until all nodes count the same votes, and reads who has them.
    pub(super) fn read(trial: &mut Trial<'_>) -> Result<Self, Stop> {
        let is_dynamic = Configured::read(trial)?.is_dynamic;
        let is_odd = is_dynamic && trial.generation().has(Feature::DynamicWitness);
        trial.needs(
            secs(120),
            "the votes settle, with a witness online",
            |seen| has_settled(seen, is_odd),
        )?;
        let mut nodes = weights(
            trial,
            if is_dynamic {
                "DynamicWeight"
            } else {
                "NodeWeight"
            },
        )?;
        let corosync = trial.shape().and_then(|it| it.corosync);
        let is_blind = trial.is_rehearsal();
        let seen = trial.seen();
        nodes.retain(|(node, _)| seen.up(node) || is_blind);
        let witness_owner = seen.witness.as_ref().and_then(|it| it.owner.clone());
        nodes.sort_by_key(|(node, votes)| (Some(node) != witness_owner.as_ref(), *votes == 0));
        let shown = nodes.iter().find_map(|(node, _)| votes(seen, node));
        let (mut have, mut needed) = shown.map_or((0, 1), |it| (it.have, it.needed));
        if shown.is_some_and(|it| it.model == QuorumModel::DiskOnly) {
            nodes.iter_mut().for_each(|(_, votes)| *votes = 0);
            (have, needed) = (1, 1);
        }
        Ok(Self {
            witness: have.saturating_sub(nodes.iter().map(|(_, votes)| votes).sum()),
            tie_breaker: corosync.is_some_and(|it| it.tie_breaker).into(),
            nodes,
            witness_owner,
            needed,
        })
    }

    /// Returns the members, most critical first.
    pub(super) fn names(&self) -> Vec<String> {
        self.nodes.iter().map(|(name, _)| name.clone()).collect()
    }

    /// Returns the members that are not `lost`, sorted by name.
    pub(super) fn without(&self, lost: &[String]) -> Vec<String> {
        let mut rest = self.names();
        rest.retain(|it| !lost.contains(it));
        rest.sort();
        rest
    }

    /// Returns whether these nodes have quorum by their own votes.
    fn suffice(&self, side: &[String]) -> bool {
        sum(&self.nodes, side) >= self.needed
    }

    /// Returns whether the others keep quorum, with the witness, if these nodes fail at once.
    pub(super) fn can_lose(&self, lost: &[String]) -> bool {
        let rest = self.without(lost);
        !rest.is_empty() && sum(&self.nodes, &rest) + self.witness >= self.needed
    }

    /// Returns whether these nodes could keep quorum when they are cut off from the others.
    pub(super) fn may_win(&self, side: &[String]) -> bool {
        sum(&self.nodes, side) + self.witness + self.tie_breaker >= self.needed
    }

    /// Returns as many nodes as can fail at once without losing quorum, most critical first.
    pub(super) fn spare(&self) -> Vec<String> {
        let mut lost = Vec::new();
        for node in self.names() {
            lost.push(node);
            if !self.can_lose(&lost) {
                lost.pop();
            }
        }
        lost
    }

    /// Returns a node that the cluster can lose; the witness's owner only if there is no other.
    pub(super) fn victim(&self, trial: &Trial<'_>) -> Result<String, Stop> {
        let mut nodes = self.names().into_iter();
        let victim = nodes.rfind(|it| self.can_lose(std::slice::from_ref(it)));
        trial.requires("a node that quorum can do without", victim.is_some())?;
        Ok(victim.unwrap_or_else(|| "n1".to_owned()))
    }

    /// Returns the owner of the witness, if the cluster can lose it.
    pub(super) fn owner_as_victim(&self, trial: &Trial<'_>) -> Result<String, Stop> {
        let owner = self.witness_owner.clone().unwrap_or_default();
        let can_lose = !owner.is_empty() && self.can_lose(std::slice::from_ref(&owner));
        trial.requires("quorum without the owner of the witness", can_lose)?;
        Ok(owner)
    }

    /// Returns the fault that cuts the nodes `side` off from the others. `networks` is empty for
    /// all networks, or else a `, networks: [...]` entry to append to the partition.
    pub(super) fn cut(&self, side: &[String], networks: &str) -> String {
        let rest = self.without(side).join(", ");
        let side = side.join(", ");
        format!("{{ partition: {{ between: [[{rest}], [{side}]]{networks} }} }}")
    }

    /// Returns the fault that silences the nodes `lost`: a power-off or, if the cluster's power
    /// cannot be switched, a partition that those nodes are sure to lose. They also lose if the
    /// witness's owner is on the other side, because an owner defends the witness (reference 5.2).
    pub(super) fn silence(&self, trial: &Trial<'_>, lost: &[String]) -> Result<String, Stop> {
        if trial.shape().is_none_or(|it| it.can_power_off) {
            return Ok(format!("{{ node: [{}], do: power-off }}", lost.join(", ")));
        }
        let is_windows = trial.shape().is_none_or(|it| !it.is_pacemaker());
        let owner = self.witness_owner.as_ref().filter(|_| is_windows);
        let loses = !self.may_win(lost) || owner.is_some_and(|it| !lost.contains(it));
        trial.requires("`hooks`, and `reboot` in `may`", loses)?;
        Ok(self.cut(lost, ""))
    }

    /// Returns whether a split between these nodes and the others has ended as the votes demand: a
    /// side with enough votes continues, and of sides that need the witness exactly one does.
    pub(super) fn is_decided(&self, seen: &Observation, side: &[String]) -> bool {
        let sides = [side.to_vec(), self.without(side)];
        let is_contested = !sides.iter().any(|it| self.suffice(it));
        let is_right = |side: &Vec<String>| match is_cluster(seen, side) {
            true => self.suffice(side) || (is_contested && self.may_win(side)),
            false => !self.suffice(side) && !side.iter().any(|node| seen.up(node)),
        };
        let winners = sides.iter().filter(|it| is_cluster(seen, it)).count();
        let has_winner = sides.iter().any(|it| self.may_win(it));
        sides.iter().all(is_right) && (!is_contested || winners == usize::from(has_winner))
    }
}

/// Returns whether these nodes have quorum, and each sees exactly these nodes as members.
pub(super) fn is_cluster(seen: &Observation, members: &[String]) -> bool {
    members.iter().all(|name| {
        let view = seen.nodes.get(name).filter(|it| it.holds_quorum());
        let view = view.map(|it| &it.view);
        view.is_some_and(|it| it.len() == members.len() && members.iter().all(|n| it.contains(n)))
    })
}

/// Returns whether the cluster is Pacemaker with `two_node`, where both sides of a split keep
/// quorum.
pub(super) fn is_two_node(trial: &Trial<'_>) -> bool {
    let stack = trial.shape().map(|it| it.stack);
    stack == Some(Stack::PacemakerTwoNode)
}

pub(super) fn votes(seen: &Observation, node: &str) -> Option<Votes> {
    seen.nodes.get(node)?.votes
}

/// Returns whether the witness is online; true if there is none.
pub(super) fn has_working_witness(seen: &Observation) -> bool {
    let witness = seen.witness.as_ref();
    witness.is_none_or(|it| it.state == WitnessState::Online)
}

fn has_settled(seen: &Observation, is_odd: bool) -> bool {
    let members = seen.nodes.values().filter(|it| it.holds_quorum());
    let all: Vec<Votes> = members.filter_map(|it| it.votes).collect();
    let is_even = |it: &Votes| it.model != QuorumModel::DiskOnly && it.total.is_multiple_of(2);
    let agree = |first: &Votes| all.iter().all(|it| it == first) && !(is_odd && is_even(first));
    has_working_witness(seen) && all.first().is_some_and(agree)
}

/// Returns the weight property `name` of every node. Pacemaker has only configured votes. On 2008,
/// which has no weight properties, each node's weight is 1.
fn weights(trial: &mut Trial<'_>, name: &str) -> Result<Vec<(String, u32)>, Stop> {
    let nodes = trial.nodes().into_iter();
    if let Some(shape) = trial.shape().filter(|it| it.corosync.is_some()) {
        return Ok(nodes.zip(shape.votes.iter().copied()).collect());
    }
    let read = |node: String| {
        let weight = trial.setting(&Of::Node(node.clone()), name)?;
        Ok((node, weight.unwrap_or(1)))
    };
    nodes.map(read).collect()
}

fn sum(nodes: &[(String, u32)], side: &[String]) -> u32 {
    let theirs = nodes.iter().filter(|(name, _)| side.contains(name));
    theirs.map(|(_, votes)| votes).sum()
}
