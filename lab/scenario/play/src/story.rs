//! What happened as a story for people who watch: one sentence at a time, with its reason.
//!
//! Made from what nodes and the world say, not from their words. What several nodes say at once is
//! told once, and most of what they say is not told at all: the timeline has it.

mod placement;
mod products;
mod votes;

use std::collections::BTreeMap;
use std::time::Duration;

use base::{
    GroupId, GroupState, HaltReason, NodeId, Notice, Placement, ResourceId, StateChangeCause,
    Timestamp,
};
use plan::{Names, Plan};
use serde::Serialize;
use surroundings::net::{Rule, Stations};
use surroundings::{Fault, MachineFault};

use crate::faults::keeps_off;
use crate::log::{Entry, What, WorldEvent};
use crate::words::{command_text, fault_text, stations_text, world_text};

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
    told: BTreeMap<String, Timestamp>,
    chosen: BTreeMap<GroupId, (NodeId, Placement)>,
    broken_at: Option<Timestamp>,
    /// How many votes there were in all when quorum was last held.
    total: Option<u32>,
    challenged: Vec<base::DiskId>,
    /// The latest fault of each machine, which says why its power goes.
    machine_faults: BTreeMap<NodeId, MachineFault>,
    /// When each machine was last thawed.
    thawed: BTreeMap<NodeId, Timestamp>,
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
        let (topic, (say, why)) = match &entry.what {
            What::World(event) => self.of_world(entry.at, event, plan)?,
            What::Notice(node, notice) => self.of_node(entry.at, *node, notice, plan)?,
        };
        let news = match &entry.what {
            // The first node to miss a peer speaks for the others.
            What::Notice(_, Notice::PeerLost { peer, .. }) => format!("lost {peer}"),
            _ => say.clone(),
        };
        let before = self.told.insert(news, entry.at);
        let is_echo = before.is_some_and(|before| entry.at.since(before) < ECHO);
        (!is_echo).then_some(Sentence { topic, say, why })
    }

    fn of_world(
        &mut self,
        at: Timestamp,
        event: &WorldEvent,
        plan: &Plan,
    ) -> Option<(Topic, Wording)> {
        let name = |node: &NodeId| plan.names.of_node(*node);
        let (topic, told) = match event {
            WorldEvent::PowerOff(node) => {
                let fault = self.machine_faults.get(node).copied();
                (Topic::Fault, goes_off(&name(node), fault))
            }
            WorldEvent::BugCheck(..) => (Topic::Fault, restarts(event, plan)),
            WorldEvent::PowerOn(node) => {
                let was_off = self.machine_faults.remove(node).is_some_and(keeps_off);
                let say = format!("{} has power again and boots.", name(node));
                (Topic::Repair, plainly(say).filter(|_| was_off))
            }
            WorldEvent::ServiceEnded(node, reason) => (Topic::Node, ended(&name(node), *reason)),
            WorldEvent::ServiceKilled(node) => {
                let say = format!("The process of the cluster service on {} dies.", name(node));
                (
                    Topic::Fault,
                    because(say, "Windows starts it again after a while."),
                )
            }
            WorldEvent::StopAsked(node) => {
                let say = format!("The cluster service of {} is asked to stop.", name(node));
                (Topic::Order, because(say, "It moves its roles away first."))
            }
            WorldEvent::Frozen(node) => {
                let why = "It stops responding, and does not know it.";
                (
                    Topic::Fault,
                    because(format!("{} freezes.", name(node)), why),
                )
            }
            WorldEvent::Thawed(node) => {
                self.thawed.insert(*node, at);
                let why = "For itself no time has passed, so it believes what it last knew.";
                (
                    Topic::Repair,
                    because(format!("{} goes on.", name(node)), why),
                )
            }
            // What happens to a machine is told when it happens.
            WorldEvent::Fault(_, Fault::Machine(node, fault)) if is_told(*fault) => {
                self.note_fault(*node, *fault);
                self.broken_at = Some(at);
                return None;
            }
            WorldEvent::Fault(id, fault) => {
                self.broken_at = Some(at);
                if self.told.insert(format!("fault {}", id.0), at).is_some() {
                    return None;
                }
                let words = fault_text(fault, &plan.names);
                (Topic::Fault, breaks(fault, &words, &plan.names))
            }
            WorldEvent::Healed(_) => (Topic::Repair, plainly("The fault is healed.".into())),
            WorldEvent::Asked(_, command) => {
                let say = format!("An administrator: {}.", command_text(command, &plan.names));
                (Topic::Order, plainly(say))
            }
            WorldEvent::ServiceStarted(_) | WorldEvent::Step(_) => return None,
        };
        Some((topic, told?))
    }

    fn note_fault(&mut self, node: NodeId, fault: MachineFault) {
        // What is done to a machine that is off changes nothing.
        if !self
            .machine_faults
            .get(&node)
            .copied()
            .is_some_and(keeps_off)
        {
            self.machine_faults.insert(node, fault);
        }
    }

    fn of_node(
        &mut self,
        at: Timestamp,
        node: NodeId,
        notice: &Notice,
        plan: &Plan,
    ) -> Option<(Topic, Wording)> {
        // The heartbeats that a node has missed while it was frozen say nothing about the peer.
        if let Notice::PeerLost { last_heard, .. } = notice
            && self
                .thawed
                .get(&node)
                .is_some_and(|thawed| last_heard < thawed)
        {
            return None;
        }
        of_member(at, node, notice, plan)
            .map(|told| (Topic::Node, told))
            .or_else(|| Some((Topic::Votes, self.of_count(node, notice, plan)?)))
            .or_else(|| Some((Topic::Disk, self.of_disk(node, notice, plan)?)))
            .or_else(|| Some((Topic::Group, self.of_group(at, node, notice, plan)?)))
            .or_else(|| Some((Topic::Group, of_resource(notice, plan)?)))
            .or_else(|| Some((Topic::Group, products::sentence(node, notice, plan)?)))
    }

    fn of_count(&mut self, node: NodeId, notice: &Notice, plan: &Plan) -> Option<Wording> {
        let (say, why) = votes::sentence(node, notice, plan)?;
        if let Notice::QuorumCounted { total, held, .. } = *notice
            && held
            && let Some(before) = self.total.replace(total).filter(|it| *it != total)
        {
            let anew =
                format!("Dynamic quorum changes the total of votes from {before} to {total}.");
            return because(say, &format!("{anew} {}", why.unwrap_or_default()));
        }
        Some((say, why))
    }

    fn of_disk(&mut self, node: NodeId, notice: &Notice, plan: &Plan) -> Option<Wording> {
        let node = plan.names.of_node(node);
        match notice {
            Notice::DiskChallenged { disk } => {
                self.challenged.push(*disk);
                let wait = seconds(plan.settings.disk_challenge_wait);
                let disk = plan.names.of_disk(*disk);
                let why = format!(
                    "{disk} is still reserved for another node. {node} waits {wait}: a live \
                     owner would defend the disk by then."
                );
                because(format!("{node} challenges the owner of {disk}."), &why)
            }
            Notice::DiskHeld { disk } if self.challenged.contains(disk) => {
                self.challenged.retain(|it| it != disk);
                let say = format!("{node} has {}.", plan.names.of_disk(*disk));
                because(say, "Nobody defended it.")
            }
            Notice::DiskArbitrationLost { disk } => {
                let why = match self.challenged.contains(disk) {
                    true => "Another node has defended it or taken it first.",
                    false => "The disk does not answer, or refuses the reservation.",
                };
                self.challenged.retain(|it| it != disk);
                because(
                    format!("{node} does not get {}.", plan.names.of_disk(*disk)),
                    why,
                )
            }
            Notice::DiskLost { disk } => {
                let say = format!("{node} has lost {}.", plan.names.of_disk(*disk));
                plainly(say)
            }
            _ => None,
        }
    }

    fn of_group(
        &mut self,
        at: Timestamp,
        node: NodeId,
        notice: &Notice,
        plan: &Plan,
    ) -> Option<Wording> {
        let name = |group: &GroupId| plan.names.of_group(*group);
        match notice {
            Notice::OwnerChosen {
                group,
                node,
                placement,
            } => {
                self.chosen.insert(*group, (*node, placement.clone()));
                None
            }
            Notice::GroupMoved {
                group,
                from,
                to,
                cause,
            } => {
                let to_name = plan.names.of_node(*to);
                let say = match from {
                    None => format!("{} starts on {to_name}.", name(group)),
                    Some(from) => {
                        let from = plan.names.of_node(*from);
                        let verb = match cause {
                            StateChangeCause::Failover => "fails over",
                            _ => "moves",
                        };
                        format!("{} {verb} from {from} to {to_name}.", name(group))
                    }
                };
                let chosen = self.chosen.remove(group).filter(|it| it.0 == *to);
                let why = chosen.map(|it| placement::why_there(&it.1, (*from, *to), &plan.names));
                Some((say, why))
            }
            Notice::GroupState { group, state } => {
                let (group_name, node) = (name(group), plan.names.of_node(node));
                match state {
                    GroupState::Online => {
                        let since = self.broken_at.map(|broken| at.since(broken));
                        let why = since.map(|it| format!("{} after the last fault.", tenths(it)));
                        Some((format!("{group_name} is online on {node}."), why))
                    }
                    GroupState::Failed => plainly(format!("{group_name} has failed on {node}.")),
                    _ => None,
                }
            }
            Notice::FailoversExhausted { group } => because(
                format!("{} has used up its failovers.", name(group)),
                "It stays where it is, so that it does not move back and forth for ever.",
            ),
            Notice::NoOwnerAvailable { group } => {
                plainly(format!("No node that is up may own {}.", name(group)))
            }
            _ => None,
        }
    }
}

fn of_resource(notice: &Notice, plan: &Plan) -> Option<Wording> {
    let name = |resource: &ResourceId| plan.names.of_resource(*resource);
    match notice {
        Notice::LostOwnerAwaited { group, node, span } => {
            let (group, node) = (plan.names.of_group(*group), plan.names.of_node(*node));
            let why = format!(
                "{node} might still be running it. This wait is a safety measure of \
                     looksalive; it has no source in Windows."
            );
            because(
                format!("looksalive holds {group} back for {}.", seconds(*span)),
                &why,
            )
        }
        Notice::LooksAliveFailed { resource } => because(
            format!("LooksAlive of {} fails.", name(resource)),
            "LooksAlive is only a quick check. IsAlive, the thorough one, runs at once.",
        ),
        Notice::IsAliveFailed { resource } => because(
            format!("IsAlive of {} fails.", name(resource)),
            "The resource has failed and is terminated.",
        ),
        Notice::RestartScheduled { resource, .. } => because(
            format!("{} is restarted on the same node.", name(resource)),
            "A restart is quicker than a failover, so it is tried first.",
        ),
        Notice::RestartsExhausted { resource } => because(
            format!("{} has used up its restarts.", name(resource)),
            "Now the whole role fails over, unless its policy forbids that.",
        ),
        _ => None,
    }
}

fn breaks(fault: &Fault, words: &str, names: &Names) -> Option<Wording> {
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
        _ => plainly(format!("Something breaks: {words}.")),
    }
}

/// Whether the world tells by itself what comes of a fault of a machine.
fn is_told(fault: MachineFault) -> bool {
    matches!(
        fault,
        MachineFault::PowerOff
            | MachineFault::Crash
            | MachineFault::Freeze
            | MachineFault::Reboot
            | MachineFault::ShutDown
            | MachineFault::StopService
            | MachineFault::KillService
    )
}

fn restarts(how: &WorldEvent, plan: &Plan) -> Option<Wording> {
    plainly(format!("{} and restarts.", world_text(how, &plan.names)))
}

fn goes_off(node: &str, fault: Option<MachineFault>) -> Option<Wording> {
    let unannounced = "There is no warning. The other nodes will miss its heartbeats.";
    match fault {
        Some(MachineFault::PowerOff) => because(format!("{node} loses power."), unannounced),
        Some(MachineFault::ShutDown) => plainly(format!("{node} is shut down.")),
        Some(MachineFault::Crash) => because(format!("{node} crashes and restarts."), unannounced),
        _ => plainly(format!("{node} restarts.")),
    }
}

fn ended(node: &str, reason: HaltReason) -> Option<Wording> {
    let say = format!("{node} ends its cluster service.");
    let why = match reason {
        HaltReason::QuorumLost => {
            "It has no majority. Another partition may run the roles by now; stopping \
             prevents a split brain."
        }
        HaltReason::Stopped => "An administrator stopped it.",
        HaltReason::ForcedElsewhere => {
            "Another partition was started with ForceQuorum, which takes precedence."
        }
        other => return Some((say, Some(format!("Reason: {other}.")))),
    };
    because(say, why)
}

fn of_member(at: Timestamp, node: NodeId, notice: &Notice, plan: &Plan) -> Option<Wording> {
    let me = plan.names.of_node(node);
    let name = |node: &NodeId| plan.names.of_node(*node);
    match notice {
        Notice::ServiceStarted { .. } => because(
            format!("The cluster service of {me} starts."),
            "First it looks for the other nodes.",
        ),
        Notice::PeerLost { peer, last_heard } => {
            let silence = seconds(at.since(*last_heard));
            let why = format!("{me} has had no answer to its heartbeats for {silence}.");
            because(format!("{} is detected as down by {me}.", name(peer)), &why)
        }
        Notice::Joined { formed: true } => plainly("The cluster is formed.".to_owned()),
        Notice::Joined { formed: false } => because(
            format!("{me} joins the cluster."),
            "It has the newest database now and may own roles again.",
        ),
        Notice::NodeIsolated { node } => because(
            format!("{} is isolated.", name(node)),
            "Its virtual machines are left to it for a while: it may come back at once.",
        ),
        Notice::NodeQuarantined { node } => because(
            format!("{} is quarantined.", name(node)),
            "It left too often and is kept out for a while.",
        ),
        Notice::NodeEvicted { node } => plainly(format!("{} is evicted.", name(node))),
        Notice::DrainEnded { completed: true } => plainly(format!("{me} is drained.")),
        Notice::DrainEnded { completed: false } => {
            plainly(format!("{me} could not be drained completely."))
        }
        _ => None,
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

fn tenths(span: Duration) -> String {
    format!("{:.1} s", span.as_secs_f64())
}
