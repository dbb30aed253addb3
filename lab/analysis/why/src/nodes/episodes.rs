//! Sorts the rows (log entries) about nodes into episodes, each about the nodes that were lost
//! together.

use std::collections::BTreeSet;

use logs::{Fact, Kind, Logs, Time};

use super::burst::{Burst, LOSSES, ROUTES, TOGETHER, subjects};
use crate::finding::{ABSENCE_MAX, BURST_GAP};
use crate::objects::is_node_name;

/// The kinds of rows that make up an episode.
const KINDS: [Kind; 19] = [
    Kind::HeartbeatsMissed,
    Kind::RouteLost,
    Kind::Reconnected,
    Kind::InterfaceFailed,
    Kind::InterfaceUnreachable,
    Kind::NetworkPartitioned,
    Kind::NetworkDown,
    Kind::ConnectivityLost,
    Kind::NodeLost,
    Kind::NodeRemoved,
    Kind::NodeIsolated,
    Kind::NodeQuarantined,
    Kind::WitnessNewer,
    Kind::QuorumLost,
    Kind::StopRequested,
    Kind::ServiceTerminated,
    Kind::ServiceHalted,
    Kind::ServiceCrashed,
    Kind::UncleanShutdown,
];
/// The longest pause of a node in events, in seconds. They do not show that it has joined again.
const PAUSE_MAX_IN_EVENTS: i64 = 600;
/// The maximum number of episodes that a row may belong to.
const OPEN_MAX: usize = 32;

#[derive(Default)]
struct Episode<'a> {
    facts: Vec<&'a Fact>,
    last: Time,
    /// When a node was first lost, or ended its service.
    noticed: Option<Time>,
    /// The nodes that it is about. Until `is_settled`, all that its rows name.
    nodes: BTreeSet<&'a str>,
    is_settled: bool,
    /// The nodes that were running when it began, since they have logged the loss of another.
    observers: BTreeSet<&'a str>,
    /// The nodes that have logged something, or have joined again.
    present: BTreeSet<&'a str>,
    booted: BTreeSet<&'a str>,
    /// The nodes whose service runs as a new process.
    restarted: BTreeSet<&'a str>,
}

/// Returns whether a row is about the end of its writer's own cluster service.
fn is_own_end(fact: &Fact) -> bool {
    matches!(
        fact.kind,
        Kind::ServiceTerminated
            | Kind::ServiceHalted
            | Kind::ServiceCrashed
            | Kind::UncleanShutdown
    ) || fact.kind == Kind::StopRequested && fact.subject.is_none()
}

fn about(fact: &Fact) -> impl Iterator<Item = &str> {
    subjects(fact).chain(fact.node.as_deref().filter(|_| is_own_end(fact)))
}

impl<'a> Episode<'a> {
    fn add(&mut self, fact: &'a Fact) {
        let writer = fact.node.as_deref();
        if LOSSES.contains(&fact.kind) || is_own_end(fact) {
            self.noticed.get_or_insert(fact.at);
        }
        if !self.is_settled {
            self.nodes.extend(about(fact));
            self.observers
                .extend(writer.filter(|_| LOSSES.contains(&fact.kind)));
        }
        self.nodes
            .extend(writer.filter(|_| fact.kind == Kind::QuorumLost));
        self.booted
            .extend(writer.filter(|_| fact.kind == Kind::UncleanShutdown));
        self.present.extend(writer);
        self.last = fact.at;
        self.facts.push(fact);
    }

    /// Narrows its nodes to the side that was lost, once no further one counts as lost with them.
    fn settle(&mut self, logs: &'a Logs, now: Time) {
        if self.is_settled || self.noticed.is_none_or(|it| now <= it.plus(TOGETHER)) {
            return;
        }
        let ended = self
            .facts
            .iter()
            .filter(|it| is_own_end(it) || it.kind == Kind::QuorumLost)
            .filter_map(|it| it.node.as_deref());
        let silent = Burst::new(logs, self.facts.clone())
            .into_iter()
            .flat_map(|it| it.silent);
        (self.nodes, self.is_settled) = (silent.chain(ended).collect(), true);
    }

    /// Returns whether a row is by or about one of its nodes.
    fn owns(&self, fact: &Fact) -> bool {
        let own = fact.node.as_deref().filter(|it| self.nodes.contains(it));
        let gap = match own {
            // A node that is kept out still sees the others fail, which is no part of its loss.
            Some(node)
                if self.restarted.contains(node)
                    && (LOSSES.contains(&fact.kind) || ROUTES.contains(&fact.kind)) =>
            {
                return false;
            }
            Some(node) if fact.kind == Kind::UncleanShutdown && self.observers.contains(node) => {
                return false;
            }
            Some(node) if fact.kind == Kind::UncleanShutdown && !self.booted.contains(node) => {
                ABSENCE_MAX
            }
            None if fact.kind == Kind::UncleanShutdown && fact.node.is_none() => ABSENCE_MAX,
            Some(node) if self.noticed.is_some() && !self.present.contains(node) => {
                fact.event.map_or(ABSENCE_MAX, |_| PAUSE_MAX_IN_EVENTS)
            }
            _ if own.is_some() || about(fact).any(|it| self.nodes.contains(it)) => BURST_GAP,
            _ => return false,
        };
        fact.at <= self.last.plus(gap)
            && (self.noticed.is_some() || fact.at <= self.last.plus(BURST_GAP))
    }

    /// Returns whether a row that no episode owns may be about its nodes under another name, or
    /// about one that is lost with them.
    fn admits(&self, logs: &Logs, fact: &Fact) -> bool {
        let is_name = |node: &str| is_node_name(logs, node);
        let is_other = about(fact).any(is_name) && self.nodes.iter().copied().any(is_name);
        // A node that only begins to miss heartbeats after a loss was not lost with it.
        let has_own_cause = is_own_end(fact)
            || fact.kind == Kind::HeartbeatsMissed && self.noticed.is_some_and(|it| it < fact.at)
            || fact.kind == Kind::StopRequested
                && !self.facts.iter().any(|it| it.kind == fact.kind);
        match is_other {
            true => !self.is_settled && !has_own_cause && fact.at <= self.last.plus(TOGETHER),
            false => fact.at <= self.last.plus(BURST_GAP),
        }
    }
}

/// Returns the rows of each episode. What a lost node logs when it runs again belongs to its loss.
pub(super) fn of(logs: &Logs) -> Vec<Vec<&Fact>> {
    let mut all: Vec<Episode<'_>> = Vec::new();
    for fact in &logs.facts {
        let closed = all.len().saturating_sub(OPEN_MAX);
        let open = &mut all[closed..];
        if let (Kind::NodeJoined, Some(node)) =
            (fact.kind, fact.subject.as_deref().or(fact.node.as_deref()))
        {
            for episode in open.iter_mut() {
                episode.present.insert(node);
                episode.booted.insert(node);
            }
        }
        if let (Kind::ServiceRestarted, Some(node)) = (fact.kind, fact.node.as_deref()) {
            open.iter_mut().for_each(|it| _ = it.restarted.insert(node));
        }
        if !KINDS.contains(&fact.kind) {
            continue;
        }
        open.iter_mut().for_each(|it| it.settle(logs, fact.at));
        match open
            .iter()
            .rposition(|it| it.owns(fact))
            .or_else(|| open.iter().rposition(|it| it.admits(logs, fact)))
        {
            Some(index) => open[index].add(fact),
            None => all.push_mut(Episode::default()).add(fact),
        }
    }
    all.into_iter().map(|it| it.facts).collect()
}
