//! Finds out whether the cluster runs at the end of the logs, and which nodes it lacks.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use logs::{Fact, Kind, Name, Time};

use super::logged::{NODES_MAX, OUT, Scene};
use super::membership::{LINGERS, fails_to_form, is_of_member};
use super::past::numbered;
use super::{Down, DownKind};
use crate::finding::{Facts, and};
use crate::nodes::is_quorum_loss;
use crate::objects::member_numbers;
use crate::{Cause, Certainty, Class};

const NO_QUORUM: &str = "has no quorum, so every role is down";
/// A node that waits for votes keeps trying. It has ended if its log stops this many seconds before
/// that of another such node.
const RETRY_MAX: i64 = 180;

/// The nodes that run without quorum, each with the row since which it does.
type Waiting<'a> = BTreeMap<Option<&'a str>, &'a Fact>;

/// Returns whether the writer of a row has found a cluster that runs, and cannot join it.
fn finds_cluster(fact: &Fact) -> bool {
    fact.kind == Kind::JoinRefused
        || fact.kind == Kind::JoinFailed && matches!(fact.event, None | Some(1572 | 1652))
}

/// Returns whether the members of a `view` have no majority of the `votes` by themselves.
fn lacks_votes(view: &Fact, votes: &Fact) -> bool {
    let is_present = |voter: &u32| member_numbers(view).any(|it| it == *voter);
    2 * member_numbers(votes).filter(is_present).count() <= member_numbers(votes).count()
}

impl<'a> Scene<'a> {
    /// Returns the cluster if a node has lost quorum or cannot form it, and no other node is known
    /// to have it. `nodes` then loses those that only lack quorum. It gains those that are absent
    /// although no row removes them, as after a power cut.
    pub(super) fn cluster(&self, nodes: &mut Vec<Down>) -> Option<Down> {
        let waiting = self.waiting();
        let first = waiting
            .values()
            .copied()
            .min_by_key(|it| (!is_quorum_loss(it), it.at));
        let Some(first) = first.filter(|it| !self.runs_without(&waiting, it, nodes)) else {
            if let Some((member, view)) = self.past.last_view() {
                let (forced, member_at) = self.past.version(member);
                let is_absent = |node: &str| {
                    let own = self.past.version(node);
                    !self.past.sees(member, node) && (own.0 < forced || own.1 < member_at)
                };
                self.add_absent(nodes, view, is_absent);
            }
            self.name_second_cluster(nodes);
            return None;
        };
        let survivors = self.survivors(&waiting);
        let is_survivor = |node: &str| survivors.iter().any(|it| it == node);
        nodes.retain(|it| {
            it.name
                .as_deref()
                .map_or(!waiting.contains_key(&None), |it| !is_survivor(it))
        });
        self.add_absent(nodes, first, |it| !is_survivor(it));
        let unsure = nodes.iter().filter(|it| self.may_run(it, &waiting));
        let state = match and(unsure.filter_map(|it| it.name.as_deref())) {
            Some(others) => format!("{NO_QUORUM}, unless {others} kept quorum"),
            None if nodes.is_empty() && waiting.len() == 1 => {
                format!("{NO_QUORUM}, unless it runs on nodes whose logs are missing")
            }
            None => NO_QUORUM.to_owned(),
        };
        let down = self.down(first, DownKind::Cluster, None, &state);
        Some(Down {
            // A node that cannot form the cluster does not know when that went down.
            since: down.since.filter(|_| is_quorum_loss(first)),
            survivors,
            ..down
        })
    }

    /// Returns the nodes that have lost quorum or started their service, and have not been a member
    /// since.
    fn waiting(&self) -> Waiting<'a> {
        let (mut losses, mut starts) = (Waiting::new(), Waiting::new());
        let (mut restarts, mut views) = (Waiting::new(), Waiting::new());
        let mut refused = BTreeMap::<_, Time>::new();
        for fact in &self.logs.facts {
            let (node, file) = (fact.node.as_deref(), &self.logs.files[fact.file]);
            views.extend((fact.kind == Kind::View).then_some((node, fact)));
            restarts.extend((fact.kind == Kind::ServiceRestarted).then_some((node, fact)));
            let start = match fact.kind {
                Kind::ServiceRestarted if file.is_whole => Some(fact),
                // An extract may lack the join, so it has to show that votes were missing.
                Kind::Votes if views.get(&node).is_some_and(|it| lacks_votes(it, fact)) => {
                    restarts.get(&node).copied()
                }
                _ => None,
            };
            // A join takes a moment.
            let start = start.filter(|it| file.last_row >= Some(it.at.plus(LINGERS)));
            let start = start.or(fails_to_form(fact).then_some(fact));
            // A node that a cluster has refused tries to form its own next.
            let is_refused = refused
                .get(&node)
                .is_some_and(|it| fact.at <= it.plus(RETRY_MAX));
            if is_quorum_loss(fact) {
                losses.insert(node, fact);
            } else if let Some(start) = start.filter(|_| !is_refused) {
                let first = starts.entry(node).or_insert(start);
                if self.members.has_after(node, first.at) {
                    *first = start;
                }
            } else if finds_cluster(fact) {
                starts.remove(&node);
                refused.insert(node, fact.at);
            }
        }
        let all = starts.into_iter().chain(losses);
        all.filter(|(node, row)| !self.members.has_after(*node, row.at))
            .collect()
    }

    /// Returns whether a node that neither waits nor is among the lost `nodes` has shown that it
    /// runs, since the `first` node was without quorum.
    fn runs_without(&self, waiting: &Waiting<'_>, first: &Fact, nodes: &[Down]) -> bool {
        let is_other = |node: &str| {
            !waiting.contains_key(&Some(node))
                && nodes.iter().all(|it| it.name.as_deref() != Some(node))
        };
        // A node that starts would have joined a member that ran, so older signs do not count.
        let starts = waiting.values().filter(|it| !is_quorum_loss(it));
        let boots = waiting
            .keys()
            .flatten()
            .filter_map(|it| self.past.last_boot(it));
        let start = starts
            .map(|it| it.at)
            .chain(boots.filter(|it| *it > first.at))
            .max();
        // A node that sees the others leave and keeps quorum has nothing more to log.
        let since = first
            .at
            .plus(-4 * LINGERS)
            .max(start.unwrap_or(Time(i64::MIN)));
        let is_sign = |it: &&Fact| {
            it.kind == Kind::NodeRemoved
                || is_of_member(it)
                || it.at > first.at && matches!(it.kind, Kind::NodeJoined | Kind::SqlSeesQuorum)
        };
        let signs = self.logs.between(since, Time(i64::MAX)).iter();
        let mut signs = signs.filter(is_sign);
        let goes_on = |node: &Name| start.is_some() && self.past.end_of_log(node) > start;
        signs.any(|it| it.node.as_deref().is_some_and(is_other))
            || self.logs.nodes.iter().any(|it| is_other(it) && goes_on(it))
    }

    /// Returns the nodes that still wait, the one with the newest database first.
    fn survivors(&self, waiting: &Waiting<'_>) -> Vec<String> {
        let named = waiting
            .iter()
            .filter_map(|(node, row)| Some(((*node)?, row.at)));
        let mut all = Vec::from_iter(named);
        let end = all
            .iter()
            .filter_map(|(node, _)| self.past.end_of_log(node))
            .max();
        all.retain(|(node, _)| {
            let own = self.past.end_of_log(node);
            own.is_none_or(|it| Some(it.plus(RETRY_MAX)) >= end)
        });
        // Events have no views, and there the node that lost quorum last was a member last.
        let version = |node| self.past.has_log(node).then(|| self.past.version(node));
        all.sort_by_key(|(node, at)| Reverse((version(node), *at)));
        all.into_iter().map(|(node, _)| node.to_owned()).collect()
    }

    /// Says of the `nodes` that have acted as members since quorum was forced without them that
    /// they are a second cluster.
    fn name_second_cluster(&self, nodes: &mut [Down]) {
        let Some((start, forced)) = self.past.forced() else {
            return;
        };
        for node in nodes {
            let name = node.name.as_deref().unwrap_or_default();
            let (_, member_at) = self.past.version(name);
            if self.past.may_be_second(name) && member_at > Some(start.at) {
                node.state =
                    format!("has run a second cluster since quorum was forced on {forced}");
            }
        }
    }

    /// Returns whether a node that is out may have kept quorum, cut off from those that wait.
    fn may_run(&self, node: &Down, waiting: &Waiting<'_>) -> bool {
        let incident = node.incident.map(|it| &self.incidents[it - 1]);
        let has_stopped = incident.is_some_and(|it| {
            it.certainty == Certainty::Proven
                && matches!(it.cause, Cause::NodeDown | Cause::ClusterServiceStopped)
        });
        let name = node.name.as_deref().unwrap_or_default();
        // It would have logged the loss of the nodes that have restarted.
        let has_missed_it =
            self.past.has_log(name) && waiting.keys().flatten().all(|it| self.past.sees(name, it));
        !has_stopped && !has_missed_it && !waiting.contains_key(&Some(name))
    }

    /// Adds the nodes of the cluster that are absent by a `row`.
    fn add_absent(&self, nodes: &mut Vec<Down>, row: &Fact, is_absent: impl Fn(&str) -> bool) {
        // The votes are counted among the nodes that the cluster has now; 0 is the witness.
        let votes = self.logs.facts.iter().rev().first_of(Kind::Votes);
        let all = match votes.and_then(|it| it.object.as_deref()) {
            Some(set) => Vec::from_iter(set.split_whitespace().filter_map(|it| it.parse().ok())),
            None if self.logs.has_whole_log() => Vec::from_iter(self.logs.numbered.keys().copied()),
            None => Vec::new(),
        };
        for number in all
            .into_iter()
            .filter(|it| (1..=u32::from(NODES_MAX)).contains(it))
        {
            let name = numbered(self.logs, number);
            let mut known = nodes.iter().filter_map(|it| it.name.as_deref());
            if is_absent(&name) && !known.any(|it| self.past.name(it) == name) {
                let down = self.down(row, DownKind::Node, Some(&name), OUT);
                // The row is not about this node, and may belong to any incident.
                let is_loss = |number: &usize| self.incidents[number - 1].class == Class::NodeLost;
                nodes.push(Down {
                    since: None,
                    incident: down.incident.filter(is_loss),
                    ..down
                });
            }
        }
    }
}
