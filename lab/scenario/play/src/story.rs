//! What happened as a story for people who watch: one sentence at a time, with its reason.
//!
//! Made from what nodes and the world say, not from their words. What several nodes say at once is
//! told once, and most of what they say is not told at all: the timeline has it.

mod disks;
mod nodes;
mod placement;
mod products;
mod roles;
mod subjects;
pub mod summary;
mod votes;
mod waits;

use std::collections::BTreeMap;
use std::time::Duration;

use base::{NodeId, Notice, Timestamp};
use plan::{Names, Plan};
use serde::Serialize;
use surroundings::Fault;
use surroundings::net::{Rule, Stations};

use crate::log::{Entry, What, WorldEvent};
use crate::words::{command_text, fault_text, stations_text};

/// The same thing said again within this time is no news.
const ECHO: Duration = Duration::from_secs(5);

/// What a sentence is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Topic {
    /// Something broke.
    Fault,
    /// Something works again.
    Repair,
    /// An administrator did something.
    Order,
    /// A node came, went or was missed.
    Node,
    /// Votes were counted, or the witness was asked.
    Votes,
    /// A disk changed hands, or did not.
    Disk,
    /// A group or one of its resources changed.
    Group,
    /// The cluster has waited for long; only in a summary.
    Wait,
    /// A step has failed, or an invariant was broken; only in a summary.
    Failure,
}

/// One sentence.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Sentence {
    /// What it is about.
    pub topic: Topic,
    /// What happened.
    pub say: String,
    /// Why, or what follows.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
}

/// Tells a run in the order of its log.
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
    /// The sentence for an entry of the log, if it is worth one.
    pub fn tell(&mut self, entry: &Entry, plan: &Plan) -> Option<Sentence> {
        self.nodes.note(entry);
        let (topic, (say, why)) = match &entry.what {
            What::World(event) => self.of_world(entry.at, event, plan)?,
            What::Notice(node, notice) => self.of_node(entry.at, *node, notice, plan)?,
        };
        let news = match &entry.what {
            // The first node to miss a peer speaks for the others.
            What::Notice(_, Notice::PeerLost { peer, .. }) => format!("lost {peer}"),
            _ => say.clone(),
        };
        if matches!(entry.what, What::World(WorldEvent::Asked(..)))
            && !self.told.contains_key(&news)
        {
            // After another command, an earlier one and what came of it may be news again.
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
        // Each direction on each network is one of these; people see one cut.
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
        Fault::Machine(_, fault) if nodes::is_told(*fault) => None,
        _ => plainly(format!("Something breaks: {}.", fault_text(fault, names))),
    }
}

/// Whole seconds in words; less than one in milliseconds.
fn seconds(span: Duration) -> String {
    match (span + Duration::from_millis(500)).as_secs() {
        0 => format!("{} ms", span.as_millis()),
        1 => "a second".to_owned(),
        whole => format!("{whole} seconds"),
    }
}
