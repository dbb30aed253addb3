//! Selects the log entries that go into the summary of a run, and marks those that must stay when
//! the summary is shortened.

use std::collections::{BTreeMap, BTreeSet};

use base::{
    GroupId, GroupState, NodeId, NodeSet, Notice, ProductEvent, ResourceState, StateChangeCause,
    Timestamp,
};
use lab_backend::log::{Entry, EntryKind, WorldEvent};
use lab_plan::Plan;
use top::eventlog::{Level, level, notice_text};
use top::rcm::model::CORE_GROUP;

use super::forms::{self, Form};
use crate::story::nodes::Nodes;
use crate::story::subjects::Subject;
use crate::story::waits::{Ending, Limit, Wait};
use crate::story::{Sentence, Topic};

/// The origin of an item's text.
#[derive(Clone, Copy, Debug)]
pub(super) enum Source {
    /// A sentence of the story, the run's full narrative.
    Story,
    /// A resource has failed.
    Failure,
    /// A notice of the event log, which several nodes may log identically.
    EventLog,
    /// A node was removed from the cluster. The item is merged into the line that reports the node
    /// as detected down, if there is one.
    Removal(NodeId),
    /// A long wait of the cluster; its text is built from the item's `form`.
    Wait(Wait),
}

/// An event of the summary, before it is merged with similar ones.
#[derive(Clone, Debug)]
pub(super) struct Item {
    pub(super) at: Timestamp,
    /// The number of log entries up to and including the item's entry.
    pub(super) heard: usize,
    pub(super) source: Source,
    pub(super) sentence: Sentence,
    pub(super) form: Option<Form>,
    pub(super) id: Option<u16>,
    pub(super) is_decisive: bool,
    /// The roles that go down with this event.
    pub(super) lost: Vec<Subject>,
}

impl Item {
    pub(super) fn of_wait(wait: Wait, heard: usize) -> Self {
        let limit = match (wait.reason.limit, wait.ending) {
            (Limit::Property(name), Ending::Early) => format!("limit: {name}"),
            (Limit::Property(text) | Limit::Other(text), _) => text.to_owned(),
        };
        let after = format!("{} ({limit})", wait.reason.after);
        Self {
            at: wait.until,
            heard,
            source: Source::Wait(wait),
            sentence: plain(Topic::Wait, String::new()),
            form: Some(Form::new(wait.reason.before, wait.subject, &after)),
            id: None,
            is_decisive: true,
            lost: Vec::new(),
        }
    }
}

fn plain(topic: Topic, say: String) -> Sentence {
    let why = None;
    Sentence { topic, say, why }
}

/// Selects the items of a summary from a log, entry by entry.
#[derive(Debug, Default)]
pub(super) struct Selector {
    /// The node on which each role runs.
    running: BTreeMap<GroupId, NodeId>,
    /// Nodes that have lost a peer and not counted their votes since. They may stop their roles
    /// for lack of quorum before their service ends.
    in_doubt: NodeSet,
    /// For each node without quorum, the sentences already shown for its attempts to regain it.
    attempts: BTreeMap<NodeId, BTreeSet<String>>,
}

impl Selector {
    /// Returns the item for an entry, if the summary needs one. Call `Nodes::note` with the entry
    /// first.
    pub(super) fn select(
        &mut self,
        entry: &Entry,
        place: usize,
        told: Option<Sentence>,
        nodes: &Nodes,
        plan: &Plan,
    ) -> Option<Item> {
        let lost = self.follow(entry, plan);
        self.follow_votes(entry);
        let (source, mut sentence) = match (told, &entry.what) {
            (Some(_), EntryKind::Notice(_, notice)) if is_detail(notice) => return None,
            (Some(told), _) => (Source::Story, told),
            (None, EntryKind::Notice(node, notice)) => summary_only_sentence(*node, notice, plan)?,
            (None, EntryKind::World(_)) => return None,
        };
        if let EntryKind::Notice(node, _) = entry.what
            && self.is_retry(node, &sentence.say)
        {
            return None;
        }
        let id = match &entry.what {
            EntryKind::Notice(_, notice) => notice.event_id(),
            EntryKind::World(WorldEvent::ServiceEnded(_, why)) => {
                sentence.say = format!("{}: {why}.", sentence.say.trim_end_matches('.'));
                why.event_id()
            }
            EntryKind::World(_) => None,
        };
        let form = forms::of(entry, &sentence.say, nodes, plan).or_else(|| match entry.what {
            EntryKind::Notice(node, _) if !matches!(source, Source::Story) => {
                let text = sentence.say.strip_prefix(&plan.names.of_node(node))?;
                Some(Form::new("", Subject::Node(node), text.strip_suffix('.')?))
            }
            _ => None,
        });
        Some(Item {
            at: entry.at,
            heard: place + 1,
            is_decisive: is_decisive(entry, sentence.topic, id),
            source,
            sentence,
            form,
            id,
            lost,
        })
    }

    /// Tracks the nodes whose quorum is in doubt, and those that have none.
    fn follow_votes(&mut self, entry: &Entry) {
        let EntryKind::Notice(node, notice) = &entry.what else {
            return;
        };
        match notice {
            Notice::PeerLost { .. } => self.in_doubt.insert(*node),
            Notice::QuorumCounted { held: false, .. } => {
                self.attempts.entry(*node).or_default();
            }
            Notice::QuorumCounted { .. }
            | Notice::QuorumForced { .. }
            | Notice::ServiceStarted { .. } => {
                self.in_doubt.remove(*node);
                self.attempts.remove(node);
            }
            _ => {}
        }
    }

    /// Records a sentence about a node. Returns whether the node is without quorum and the sentence
    /// was already shown for an earlier attempt to regain quorum.
    fn is_retry(&mut self, node: NodeId, words: &str) -> bool {
        let known = self.attempts.get_mut(&node);
        known.is_some_and(|it| !it.insert(words.to_owned()))
    }

    /// Returns the item for a wait; `None` if a node without quorum has had the same wait in an
    /// earlier attempt to regain quorum.
    pub(super) fn select_wait(&mut self, wait: Wait, heard: usize) -> Option<Item> {
        match wait.subject {
            Subject::Node(node) if self.is_retry(node, &format!("{:?}", wait.reason)) => None,
            _ => Some(Item::of_wait(wait, heard)),
        }
    }

    /// Tracks where roles run; returns the roles that go down with a node in this entry.
    fn follow(&mut self, entry: &Entry, plan: &Plan) -> Vec<Subject> {
        let (node, keeps_guests) = match entry.what {
            EntryKind::Notice(node, Notice::GroupState { group, state }) if group != CORE_GROUP => {
                if matches!(state, GroupState::Online | GroupState::PartialOnline) {
                    self.running.insert(group, node);
                } else if self.running.get(&group) == Some(&node) && !self.in_doubt.contains(node) {
                    self.running.remove(&group);
                }
                return Vec::new();
            }
            EntryKind::World(WorldEvent::PowerOff(node) | WorldEvent::BugCheck(node, _)) => {
                (node, false)
            }
            EntryKind::World(
                WorldEvent::ServiceEnded(node, _) | WorldEvent::ServiceKilled(node),
            ) => (node, true),
            _ => return Vec::new(),
        };
        let is_guest = |group| Subject::Group(group).is_machine(plan);
        let ends =
            |group: &GroupId, on: &mut NodeId| *on == node && !(keeps_guests && is_guest(*group));
        let lost = self.running.extract_if(.., ends);
        lost.map(|(group, _)| Subject::Group(group)).collect()
    }
}

/// Returns whether a notice is too detailed for the summary: a service start, an automatic move of
/// the core group, or the start of a wait for a lost owner, which gets a line when it ends.
fn is_detail(notice: &Notice) -> bool {
    match *notice {
        Notice::ServiceStarted { .. } | Notice::LostOwnerAwaited { .. } => true,
        Notice::GroupMoved { group, cause, .. } => {
            group == CORE_GROUP && cause != StateChangeCause::Move
        }
        Notice::GroupState { group, state } => group == CORE_GROUP && state == GroupState::Online,
        _ => false,
    }
}

/// Returns a sentence for a notice that the summary needs although the story has none for it.
fn summary_only_sentence(node: NodeId, notice: &Notice, plan: &Plan) -> Option<(Source, Sentence)> {
    let names = &plan.names;
    let logged = |source| {
        let say = format!("{}: {}.", names.of_node(node), notice_text(notice, names));
        Some((source, plain(Topic::Node, say)))
    };
    match *notice {
        Notice::ResourceState {
            resource,
            to: ResourceState::Failed,
            ..
        } => {
            let resource = names.of_resource(resource);
            let node = names.of_node(node);
            let say = format!("{resource} fails on {node}.");
            Some((Source::Failure, plain(Topic::Group, say)))
        }
        Notice::GroupUnmonitored { group } => {
            let say = format!("{} is Unmonitored.", names.of_group(group));
            Some((Source::EventLog, plain(Topic::Group, say)))
        }
        Notice::NodeRemoved { node } => logged(Source::Removal(node)),
        Notice::OfProduct { event, .. } if is_product_trouble(event) => logged(Source::EventLog),
        Notice::AntiAffinityConflict { .. } | Notice::DiskWithoutReservations { .. } => {
            logged(Source::EventLog)
        }
        // The story has sentences for these notices. A notice that gets here without a sentence is
        // a repetition.
        Notice::Halted { .. }
        | Notice::OfProduct { .. }
        | Notice::NodeIsolated { .. }
        | Notice::NodeIsolationEnded { .. }
        | Notice::NodeQuarantined { .. }
        | Notice::NodeEvicted { .. }
        | Notice::DrainEnded { .. }
        | Notice::FailoversExhausted { .. }
        | Notice::DiskLost { .. }
        | Notice::WitnessFailed => None,
        _ if level(notice.event_id()?) == Level::Information => None,
        _ => logged(Source::EventLog),
    }
}

/// Returns whether an event that has no sentence in the story explains why SQL Server, a virtual
/// machine or a storage pool does not serve.
fn is_product_trouble(event: ProductEvent) -> bool {
    matches!(
        event,
        ProductEvent::NeedsForcedFailover
            | ProductEvent::ServiceDown
            | ProductEvent::DiagnosticsLost
            | ProductEvent::ComponentFailed
            | ProductEvent::GuestTurnedOff
            | ProductEvent::SpaceDetached
            | ProductEvent::PoolQuorumLost
    )
}

/// Returns whether a shortened summary must keep an entry: it is an event of the lab, such as a
/// fault, or is about quorum, or reports a failure.
fn is_decisive(entry: &Entry, topic: Topic, id: Option<u16>) -> bool {
    let EntryKind::Notice(_, notice) = &entry.what else {
        return true;
    };
    match *notice {
        Notice::OfProduct { event, .. } => !matches!(
            event,
            ProductEvent::ReplicaPrimary
                | ProductEvent::LiveMigrationStarted
                | ProductEvent::GuestBooted
                | ProductEvent::CopyInSync
        ),
        Notice::GroupState { state, .. } => state == GroupState::Failed,
        Notice::Joined { formed } => formed,
        Notice::NoOwnerAvailable { .. }
        | Notice::FailoversExhausted { .. }
        | Notice::AntiAffinityConflict { .. }
        | Notice::DiskWithoutReservations { .. }
        | Notice::GroupPreempted { .. }
        | Notice::GroupUnmonitored { .. }
        | Notice::NodeQuarantined { .. } => true,
        _ => {
            let is_error = |id| matches!(level(id), Level::Critical | Level::Error);
            topic == Topic::Votes || id.is_some_and(is_error)
        }
    }
}
