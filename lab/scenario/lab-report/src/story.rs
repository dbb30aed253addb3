//! Turns the log of a run into a story: plain sentences, each with its reason.
//!
//! The sentences are built from the log's structured entries (the nodes' notices and the lab's own
//! events), not from their text. An event that several nodes log gives one sentence. Most entries
//! give no sentence, and appear only in the run's timeline.

mod disks;
pub(crate) mod nodes;
mod placement;
mod products;
mod roles;
pub(crate) mod subjects;
mod votes;
pub(crate) mod waits;

use std::collections::BTreeMap;
use std::time::Duration;

use base::{NodeId, Notice, Timestamp};
use lab_backend::log::{Entry, EntryKind, WorldEvent};
use lab_backend::words::{command_text, fault_text, stations_text};
use lab_environment::Fault;
use lab_environment::net::{Rule, Stations};
use lab_plan::{Names, Plan};
use serde::Serialize;

/// A sentence that repeats within this time is suppressed.
pub(crate) const ECHO: Duration = Duration::from_secs(5);

/// The subject area of a sentence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Topic {
    /// Something broke.
    Fault,
    /// Something works again.
    Repair,
    /// An administrator's action.
    Order,
    /// A node joined, left or was detected as down.
    Node,
    /// Votes were counted, or a node arbitrated for the witness.
    Votes,
    /// A disk's reservation was challenged, won or lost.
    Disk,
    /// A group or one of its resources changed.
    Group,
    /// A long wait of the cluster; only in a summary.
    Wait,
    /// A step has failed, or an invariant was broken; only in a summary.
    Failure,
}

/// One sentence of a story.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Sentence {
    /// Its subject area.
    pub topic: Topic,
    /// The text that describes the event.
    pub say: String,
    /// The reason for the event, or its consequence.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
}

/// The state for turning the entries of a log, in order, into sentences.
#[derive(Clone, Debug, Default)]
pub struct Story {
    told: BTreeMap<String, (Topic, Timestamp)>,
    nodes: nodes::Nodes,
    votes: votes::Votes,
    disks: disks::Disks,
    roles: roles::Roles,
}

/// A sentence without its topic.
type Wording = (String, Option<String>);

fn because(say: String, why: &str) -> Option<Wording> {
    Some((say, Some(why.to_owned())))
}

fn plainly(say: String) -> Option<Wording> {
    Some((say, None))
}

impl Story {
    /// Returns the sentence for an entry of the log; `None` if it is minor or a repetition.
    pub fn tell(&mut self, entry: &Entry, plan: &Plan) -> Option<Sentence> {
        self.nodes.note(entry);
        let (topic, (say, why)) = match &entry.what {
            EntryKind::World(event) => self.of_world(entry.at, event, plan)?,
            EntryKind::Notice(node, notice) => self.of_node(entry.at, *node, notice, plan)?,
        };
        let news = match &entry.what {
            // Only the first node that detects a lost peer gets a sentence.
            EntryKind::Notice(_, Notice::PeerLost { peer, .. }) => format!("lost {peer}"),
            _ => say.clone(),
        };
        if matches!(entry.what, EntryKind::World(WorldEvent::Asked(..)))
            && !self.told.contains_key(&news)
        {
            // This is a new command, after which an administrator may repeat an earlier command.
            // Forget the sentences about commands and groups, so that they are not suppressed as
            // repetitions.
            self.told
                .retain(|_, (of, _)| !matches!(of, Topic::Order | Topic::Group));
        }
        let before = self.told.insert(news, (topic, entry.at));
        let is_echo = before.is_some_and(|(_, before)| entry.at.since(before) < ECHO);
        (!is_echo).then_some(Sentence { topic, say, why })
    }

    fn of_world(
        &mut self,
        at: Timestamp,
        event: &WorldEvent,
        plan: &Plan,
    ) -> Option<(Topic, Wording)> {
        let (topic, told) = match event {
            WorldEvent::Fault(id, fault) => {
                self.roles.note_fault(at, fault);
                let is_repeated = self
                    .told
                    .insert(format!("fault {}", id.0), (Topic::Fault, at))
                    .is_some();
                let told = breaks(fault, &plan.names).filter(|_| !is_repeated);
                (Topic::Fault, told)
            }
            WorldEvent::Healed(_) => (Topic::Repair, plainly("The fault is healed.".into())),
            WorldEvent::Asked(_, command) => {
                let say = format!("An administrator: {}.", command_text(command, &plan.names));
                (Topic::Order, plainly(say))
            }
            _ => self.nodes.of_machine(event, &self.roles, plan)?,
        };
        Some((topic, told?))
    }

    fn of_node(
        &mut self,
        at: Timestamp,
        node: NodeId,
        notice: &Notice,
        plan: &Plan,
    ) -> Option<(Topic, Wording)> {
        let members = self.nodes.view_of(node);
        let about = |topic, told: Option<Wording>| Some((topic, told?));
        about(Topic::Node, self.nodes.sentence(at, node, notice, plan))
            .or_else(|| {
                about(
                    Topic::Votes,
                    self.votes.sentence(node, notice, &self.nodes, plan),
                )
            })
            .or_else(|| about(Topic::Disk, self.disks.sentence(node, notice, plan)))
            .or_else(|| {
                about(
                    Topic::Group,
                    self.roles.sentence(at, node, notice, members, plan),
                )
            })
            .or_else(|| about(Topic::Group, products::sentence(node, notice, plan)))
            .or_else(|| about(Topic::Node, self.nodes.of_drain(&self.roles, plan)))
    }
}

fn breaks(fault: &Fault, names: &Names) -> Option<Wording> {
    match fault {
        // There is one cut per direction and network, but the reader should see one partition.
        Fault::Network(Rule::Cut { from, to, .. }) => because(
            format!(
                "The network is partitioned between {} and {}.",
                stations_text(*from, names),
                stations_text(*to, names)
            ),
            "Each partition has to count its votes.",
        ),
        Fault::Network(Rule::Off(station)) => plainly(format!(
            "{} loses power.",
            stations_text(Stations::one(*station), names)
        )),
        Fault::Network(Rule::Paused(station)) => plainly(format!(
            "{} freezes.",
            stations_text(Stations::one(*station), names)
        )),
        Fault::Machine(_, fault) if nodes::has_own_events(*fault) => None,
        _ => plainly(format!("Something breaks: {}.", fault_text(fault, names))),
    }
}

/// Formats a duration in whole seconds, or in milliseconds if it rounds to zero.
fn seconds(span: Duration) -> String {
    match (span + Duration::from_millis(500)).as_secs() {
        0 => format!("{} ms", span.as_millis()),
        1 => "a second".to_owned(),
        whole => format!("{whole} seconds"),
    }
}
