//! Finds out whether the cluster runs at the end of the logs, and which nodes it lacks.
//!
//! No row (a log line or event) states that a cluster is down, and the logs of some nodes may be
//! missing, so it is inferred:
//!
//! - A node *waits* if it has lost quorum or started its service, and has not been a member since.
//! - The cluster is down if a node waits, and no other node shows a sign of running. The
//!   *survivors* are then the nodes that still wait, and all others are absent.
//! - Otherwise the cluster runs, and the last view (list of members) tells who is absent.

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
/// A node that sees the others leave and keeps quorum has nothing more to log, so its signs count
/// from this many seconds before the others lose quorum.
const SIGNS_BEFORE_LOSS: i64 = 4 * LINGERS;

/// The nodes that run without quorum, each with the row since which it does. `None` stands for
/// a writer whose name the rows do not give.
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
    /// Returns the cluster if it is down, and corrects the list of the nodes that are `out`. That
    /// loses those that only lack quorum. It gains those that are absent although no row removes
    /// them, as after a power cut.
    pub(super) fn cluster(&self, out: &mut Vec<Down>) -> Option<Down> {
        let waiting = self.waiting();
        // The earliest loss of quorum, or else the earliest start.
        let first = waiting
            .values()
            .min_by_key(|it| (!is_quorum_loss(it), it.at));
        match first {
            Some(first) if !self.runs_without(&waiting, first, out) => {
                Some(self.without_quorum(&waiting, first, out))
            }
            _ => {
                self.add_absent_from_view(out);
                self.name_second_cluster(out);
                None
            }
        }
    }

    /// Describes a cluster that has had no quorum since the row `first`.
    fn without_quorum(&self, waiting: &Waiting<'_>, first: &Fact, out: &mut Vec<Down>) -> Down {
        let survivors = self.survivors(waiting);
        let is_survivor = |node: &str| survivors.iter().any(|it| it == node);
        out.retain(|node| match &node.name {
            Some(name) => !is_survivor(name),
            None => !waiting.contains_key(&None),
        });
        self.add_absent(out, first, |it| !is_survivor(it));
        let unsure = out.iter().filter(|it| self.may_run(it, waiting));
        let state = match and(unsure.filter_map(|it| it.name.as_deref())) {
            Some(others) => format!("{NO_QUORUM}, unless {others} kept quorum"),
            None if out.is_empty() && waiting.len() == 1 => {
                format!("{NO_QUORUM}, unless it runs on nodes whose logs are missing")
            }
            None => NO_QUORUM.to_owned(),
        };
        let down = self.down(first, DownKind::Cluster, None, &state);
        Down {
            // A node that cannot form the cluster does not know when that went down.
            since: down.since.filter(|_| is_quorum_loss(first)),
            survivors,
            ..down
        }
    }

    /// Adds the nodes that the last view of a running cluster lacks.
    fn add_absent_from_view(&self, out: &mut Vec<Down>) {
        let Some((member, view)) = self.past.last_view() else {
            return;
        };
        let newest = self.past.version(member);
        self.add_absent(out, view, |node| {
            // A node whose database is as new as the member's may have joined after that view.
            let own = self.past.version(node);
            let is_behind = own.forced < newest.forced || own.member_at < newest.member_at;
            is_behind && !self.past.sees(member, node)
        });
    }

    /// Returns the nodes that have lost quorum or started their service, and have not been a member
    /// since.
    fn waiting(&self) -> Waiting<'a> {
        let mut losses = Waiting::new();
        let mut starts = Waiting::new();
        let mut last_restarts = BTreeMap::new();
        let mut last_views = BTreeMap::new();
        let mut refused_at = BTreeMap::<_, Time>::new();
        for fact in &self.logs.facts {
            let node = fact.node.as_deref();
            let file = &self.logs.files[fact.file];
            match fact.kind {
                Kind::View => _ = last_views.insert(node, fact),
                Kind::ServiceRestarted => _ = last_restarts.insert(node, fact),
                _ => {}
            }
            let start = match fact.kind {
                Kind::ServiceRestarted if file.is_whole => Some(fact),
                // An extract may lack the join, so it has to show that votes were missing.
                Kind::Votes
                    if last_views
                        .get(&node)
                        .is_some_and(|it| lacks_votes(it, fact)) =>
                {
                    last_restarts.get(&node).copied()
                }
                _ => None,
            };
            // A join takes a moment, so a start at the very end of a log shows nothing.
            let start = start.filter(|it| file.last_row >= Some(it.at.plus(LINGERS)));
            let start = start.or(fails_to_form(fact).then_some(fact));
            // A node that a cluster has refused tries to form its own next.
            let is_refused = refused_at
                .get(&node)
                .is_some_and(|it| fact.at <= it.plus(RETRY_MAX));
            if is_quorum_loss(fact) {
                losses.insert(node, fact);
            } else if let Some(start) = start.filter(|_| !is_refused) {
                // The wait begins with the first start since the node last was a member.
                let first = starts.entry(node).or_insert(start);
                if self.members.has_after(node, first.at) {
                    *first = start;
                }
            } else if finds_cluster(fact) {
                starts.remove(&node);
                refused_at.insert(node, fact.at);
            }
        }
        // The loss of a node replaces its start.
        let all = starts.into_iter().chain(losses);
        all.filter(|(node, row)| !self.members.has_after(*node, row.at))
            .collect()
    }

    /// Returns whether a node that neither waits nor is `out` has shown that it runs, since the row
    /// `first` showed a node without quorum.
    fn runs_without(&self, waiting: &Waiting<'_>, first: &Fact, out: &[Down]) -> bool {
        let is_other = |node: &str| {
            !waiting.contains_key(&Some(node))
                && out.iter().all(|it| it.name.as_deref() != Some(node))
        };
        let starts = waiting
            .values()
            .filter(|it| !is_quorum_loss(it))
            .map(|it| it.at);
        let boots = waiting
            .keys()
            .flatten()
            .filter_map(|it| self.past.last_boot(it));
        let last_start = starts.chain(boots.filter(|it| *it > first.at)).max();

        // A node that starts would have joined a member that ran, so older signs do not count.
        let before_loss = first.at.plus(-SIGNS_BEFORE_LOSS);
        let since = last_start.map_or(before_loss, |it| it.max(before_loss));
        let is_sign_of_quorum = |row: &Fact| match row.kind {
            Kind::NodeRemoved => true,
            Kind::NodeJoined | Kind::SqlSeesQuorum if row.at > first.at => true,
            _ => is_of_member(row),
        };
        let mut rows = self.logs.between(since, Time(i64::MAX)).iter();
        let logs_on = |node: &Name| last_start.is_some() && self.past.end_of_log(node) > last_start;
        rows.any(|it| is_sign_of_quorum(it) && it.node.as_deref().is_some_and(is_other))
            || self.logs.nodes.iter().any(|it| is_other(it) && logs_on(it))
    }

    /// Returns the nodes that still wait, the one with the newest database first.
    fn survivors(&self, waiting: &Waiting<'_>) -> Vec<String> {
        let named = waiting
            .iter()
            .filter_map(|(node, row)| Some(((*node)?, row.at)));
        let mut all = Vec::from_iter(named);
        let last_end = all
            .iter()
            .filter_map(|(node, _)| self.past.end_of_log(node))
            .max();
        all.retain(|(node, _)| {
            let end = self.past.end_of_log(node);
            end.is_none_or(|it| Some(it.plus(RETRY_MAX)) >= last_end)
        });
        // Events have no views, and there the node that lost quorum last was a member last.
        let version = |node| self.past.has_log(node).then(|| self.past.version(node));
        all.sort_by_key(|(node, at)| Reverse((version(node), *at)));
        all.into_iter().map(|(node, _)| node.to_owned()).collect()
    }

    /// Says of the nodes `out` that have acted as members since quorum was forced without them that
    /// they are a second cluster.
    fn name_second_cluster(&self, out: &mut [Down]) {
        let Some((start, forced)) = self.past.forced() else {
            return;
        };
        for node in out {
            let name = node.name.as_deref().unwrap_or_default();
            let was_member_since = self.past.version(name).member_at > Some(start.at);
            if self.past.may_be_second(name) && was_member_since {
                node.state =
                    format!("has run a second cluster since quorum was forced on {forced}");
            }
        }
    }

    /// Returns whether a node that is out may have kept quorum, cut off from those that wait.
    fn may_run(&self, node: &Down, waiting: &Waiting<'_>) -> bool {
        let incident = node.incident.map(|it| &self.incidents[it - 1]);
        let has_stopped = incident.is_some_and(|incident| {
            incident.certainty == Certainty::Proven
                && matches!(
                    incident.cause,
                    Cause::NodeDown | Cause::ClusterServiceStopped
                )
        });
        let name = node.name.as_deref().unwrap_or_default();
        // If it ran, its log would show the loss of the nodes that wait.
        let has_missed_loss =
            self.past.has_log(name) && waiting.keys().flatten().all(|it| self.past.sees(name, it));
        !has_stopped && !has_missed_loss && !waiting.contains_key(&Some(name))
    }

    /// Adds to `out` the nodes of the cluster that are absent. `row` is the evidence.
    fn add_absent(&self, out: &mut Vec<Down>, row: &Fact, is_absent: impl Fn(&str) -> bool) {
        // The votes are counted among the nodes that the cluster has now; 0 is the witness.
        let votes = self.logs.facts.iter().rev().first_of(Kind::Votes);
        let numbers = match votes.and_then(|it| it.object.as_deref()) {
            Some(set) => Vec::from_iter(set.split_whitespace().filter_map(|it| it.parse().ok())),
            None if self.logs.has_whole_log() => Vec::from_iter(self.logs.numbered.keys().copied()),
            None => Vec::new(),
        };
        for number in numbers
            .into_iter()
            .filter(|it| (1..=u32::from(NODES_MAX)).contains(it))
        {
            let name = numbered(self.logs, number);
            let mut known = out.iter().filter_map(|it| it.name.as_deref());
            if is_absent(&name) && !known.any(|it| self.past.name(it) == name) {
                let down = self.down(row, DownKind::Node, Some(&name), OUT);
                // The row is not about this node, and may belong to any incident.
                let is_loss = |number: &usize| self.incidents[number - 1].class == Class::NodeLost;
                out.push(Down {
                    since: None,
                    incident: down.incident.filter(is_loss),
                    ..down
                });
            }
        }
    }
}
