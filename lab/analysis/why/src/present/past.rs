//! Follows through the rows (log entries) which nodes were members together, and so whose cluster
//! database is the newest. That node is the best one to force quorum on.

use std::collections::{BTreeMap, BTreeSet};

use logs::{Fact, ForcedStart, Kind, Logs, Name, Time};

use super::membership::{LINGERS, fails_to_form, is_exit, is_of_member};
use crate::links::MOMENT;
use crate::nodes::{is_quorum_loss, subjects};
use crate::objects::member_numbers;

/// How new a node's cluster database is. A forced start outranks any time.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Version {
    /// The last forced start that the node has taken part in.
    pub(crate) forced: Option<ForcedStart>,
    /// When the node last was a member.
    pub(crate) member_at: Option<Time>,
}

/// What the rows up to some time show of each node.
pub(crate) struct Past<'a> {
    logs: &'a Logs,
    nodes: BTreeMap<Name, Node<'a>>,
    /// For each node, the periods from a removal of others to the loss of quorum that it caused.
    endings: BTreeMap<Name, Vec<(Time, Time)>>,
}

#[derive(Default)]
struct Node<'a> {
    /// Its last view.
    view: Option<View<'a>>,
    /// The nodes that it has removed since.
    removed: BTreeSet<Name>,
    /// Since when it has been out of the cluster, or waits for votes.
    out: Option<Time>,
    /// When it last lost quorum, or its service ended or started.
    left: Option<Time>,
    /// Whether a row has shown the end of its present service.
    has_ended: bool,
    /// When its service last started without such a row, as after a power cut.
    boot: Option<Time>,
    version: Version,
}

struct View<'a> {
    row: &'a Fact,
    members: BTreeSet<Name>,
}

impl Node<'_> {
    fn sees(&self, other: &str) -> bool {
        !self.removed.contains(other)
            && self
                .view
                .as_ref()
                .is_none_or(|it| it.members.contains(other))
    }
}

/// Returns the name of the node with a number, or else `node N`.
pub(super) fn numbered(logs: &Logs, number: u32) -> Name {
    let known = logs.numbered.get(&number).cloned();
    known.unwrap_or_else(|| format!("node {number}").into())
}

impl<'a> Past<'a> {
    /// Follows all rows.
    pub(crate) fn of(logs: &'a Logs) -> Self {
        Self::follow(logs, |_, _| {})
    }

    /// Follows all rows, and calls `each` after every one.
    pub(crate) fn follow(logs: &'a Logs, mut each: impl FnMut(&Self, &'a Fact)) -> Self {
        let mut past = Self {
            logs,
            nodes: BTreeMap::new(),
            endings: BTreeMap::new(),
        };
        let mut removals = BTreeMap::new();
        for fact in &logs.facts {
            if fact.kind == Kind::NodeRemoved {
                removals.insert(&fact.node, fact.at);
            } else if is_quorum_loss(fact)
                && let Some(writer) = past.writer(fact)
            {
                let cause = removals.get(&fact.node).copied();
                let cause = cause.filter(|it| fact.at <= it.plus(4 * LINGERS));
                let period = (cause.unwrap_or(fact.at).plus(-MOMENT), fact.at);
                past.endings.entry(writer).or_default().push(period);
            }
        }
        for fact in &logs.facts {
            past.apply(fact);
            each(&past, fact);
        }
        past
    }

    /// Returns the spelling that the logs have for a node of a listing, or of a row.
    pub(crate) fn name(&self, node: &str) -> Name {
        let number = node.strip_prefix("node ").and_then(|it| it.parse().ok());
        let mut known = self.logs.nodes.iter().chain(self.logs.numbered.values());
        number
            .map(|it| numbered(self.logs, it))
            .or_else(|| known.find(|it| it.eq_ignore_ascii_case(node)).cloned())
            .unwrap_or_else(|| node.into())
    }

    /// Returns the node that has written a row.
    pub(crate) fn writer(&self, fact: &Fact) -> Option<Name> {
        let node = fact.node.as_ref()?;
        Some(match node.starts_with("node ") {
            true => self.name(node),
            false => Name::clone(node),
        })
    }

    /// Returns whether the writer of a row was about to lose quorum, and so changed nothing more.
    pub(crate) fn is_ending(&self, fact: &Fact) -> bool {
        let periods = self.writer(fact).and_then(|it| self.endings.get(&it));
        periods.is_some_and(|periods| {
            let next = periods.partition_point(|(_, loss)| *loss < fact.at);
            periods.get(next).is_some_and(|(from, _)| *from <= fact.at)
        })
    }

    fn apply(&mut self, fact: &'a Fact) {
        let Some(writer) = self.writer(fact) else {
            return;
        };
        let mut own = self.nodes.remove(&writer).unwrap_or_default();
        own.version.forced = own.version.forced.max(fact.forced_start());
        own.left = own.left.max(is_exit(fact).then_some(fact.at));
        let mut is_member = false;
        match fact.kind {
            Kind::View => {
                let members = member_numbers(fact).map(|it| numbered(self.logs, it));
                own.view = Some(View {
                    row: fact,
                    members: members.collect(),
                });
                own.removed.clear();
            }
            Kind::NodeRemoved => {
                own.removed.extend(subjects(fact).map(|it| self.name(it)));
                is_member = own.out.is_none();
            }
            Kind::NodeJoined => {
                let joiner = fact.subject.as_deref().map(|it| self.name(it));
                let joiner = joiner.unwrap_or_else(|| Name::clone(&writer));
                // Events have no views, so only a join shows that a removal is over.
                let all = self.nodes.values_mut().chain([&mut own]);
                all.filter(|it| it.view.is_none())
                    .for_each(|it| _ = it.removed.remove(&joiner));
                is_member = true;
            }
            Kind::ServiceRestarted => {
                let is_boot = !std::mem::take(&mut own.has_ended);
                own.boot = is_boot.then_some(fact.at).or(own.boot);
                own.out.get_or_insert(fact.at);
            }
            _ if is_exit(fact) || fact.kind == Kind::ServiceTerminated => {
                own.out.get_or_insert(fact.at);
                own.has_ended |= !fails_to_form(fact);
            }
            _ => is_member = is_of_member(fact),
        }
        if is_member && !self.is_ending(fact) {
            // A log that is cut off still has the events of a return, but not the view of it.
            let is_outdated = |view: &mut View<'_>| own.left > Some(view.row.at);
            if own.view.take_if(is_outdated).is_some() {
                own.removed.clear();
            }
            own.out = None;
            own.version.member_at = Some(fact.at);
            let members = own.view.iter().flat_map(|it| &it.members);
            for name in members.filter(|it| **it != writer && own.sees(it)) {
                let other = self.nodes.entry(Name::clone(name)).or_default();
                let forced = other.version.forced.max(own.version.forced);
                other.version = Version {
                    forced,
                    ..own.version
                };
            }
        }
        self.nodes.insert(writer, own);
    }

    /// Returns whether a node has not lost another, as far as its own rows show.
    pub(crate) fn sees(&self, node: &str, other: &str) -> bool {
        let own = self.nodes.get(&self.name(node));
        own.is_none_or(|it| it.sees(&self.name(other)))
    }

    /// Returns the version of a node's cluster database; the higher, the newer.
    pub(crate) fn version(&self, node: &str) -> Version {
        let own = self.nodes.get(&self.name(node));
        own.map(|it| it.version).unwrap_or_default()
    }

    /// Returns the nodes with the newest cluster database, of those whose logs were read.
    pub(crate) fn newest(&self) -> Vec<&str> {
        let versions = self.nodes.iter();
        let versions =
            versions.filter(|(name, it)| it.version.member_at.is_some() && self.has_log(name));
        let versions = versions.map(|(name, it)| (&**name, it.version));
        let newest = versions.clone().map(|(_, version)| version).max();
        let newest = versions.filter(|(_, version)| Some(*version) == newest);
        newest.map(|(name, _)| name).collect()
    }

    /// Returns the last forced start within the time of the logs, and the name of its node.
    pub(crate) fn forced(&self) -> Option<(ForcedStart, Name)> {
        let last = self
            .nodes
            .values()
            .filter_map(|it| it.version.forced)
            .max()?;
        let is_logged = self.logs.facts.first()?.at <= last.at.plus(LINGERS);
        is_logged.then(|| (last, numbered(self.logs, last.node)))
    }

    /// Returns whether a node has missed the last forced start, and no row shows that it has left
    /// the cluster that it was in.
    pub(super) fn may_be_second(&self, node: &str) -> bool {
        let own = self
            .nodes
            .get(&self.name(node))
            .filter(|it| it.out.is_none());
        let forced = self.forced().filter(|_| self.has_log(node));
        own.zip(forced)
            .is_some_and(|(own, (start, _))| own.version.forced < Some(start))
    }

    /// Returns whether a node is out of the cluster, and already was at a time.
    pub(super) fn is_out_since(&self, node: &str, at: Time) -> bool {
        let own = self.nodes.get(&self.name(node));
        own.is_some_and(|it| it.out.is_some_and(|out| out < at))
    }

    /// Returns when a node's service last started although no row shows its end.
    pub(super) fn last_boot(&self, node: &str) -> Option<Time> {
        self.nodes.get(&self.name(node))?.boot
    }

    /// Returns the member that has the newest database and the last view, with the row of that.
    pub(super) fn last_view(&self) -> Option<(&str, &'a Fact)> {
        let is_member = |node: &Node<'_>| node.out.is_none() && node.version.member_at.is_some();
        let members = self.nodes.iter().filter(|(_, it)| is_member(it));
        let views =
            members.filter_map(|(name, it)| Some((name, it.version, it.view.as_ref()?.row)));
        let (name, _, row) = views.max_by_key(|(_, version, row)| (*version, row.at))?;
        Some((name, row))
    }

    /// Returns whether the cluster log of a node was read.
    pub(crate) fn has_log(&self, node: &str) -> bool {
        self.end_of_log(node).is_some()
    }

    /// Returns the time of the last row in a node's cluster log. Before 2016 a log has no head that
    /// shows it to be whole, so one with a view counts too.
    pub(super) fn end_of_log(&self, node: &str) -> Option<Time> {
        let node = self.name(node);
        let has_view = self.nodes.get(&node).is_some_and(|it| it.view.is_some());
        let is_own = |name: &String| self.name(name) == node;
        let files = self.logs.files.iter().filter(|it| it.is_whole || has_view);
        let own = files.filter(|it| it.node.as_ref().is_some_and(is_own));
        own.filter_map(|it| it.last_row).max()
    }
}
