//! The rules of the emulator that have no source, and the moments at which they have acted.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{HaltReason, NodeId, NodeSet, Notice, Timestamp, WitnessVerdict};
use lab_environment::storage::{ANSWER_DEADLINE, Rule};
use middle::topology::UNPLUGGED_MAX;

use crate::LabState;
use crate::log::{HoldEvent, WorldEvent};

/// The most moments that are kept of each doubt; the later ones stay.
const ACTED_MAX: usize = 1_000;

macro_rules! doubts {
    ($($doubt:ident: $name:literal, $text:literal;)*) => {
        /// A rule for which we do not know what Windows does.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Doubt {
            $(#[doc = $text] $doubt,)*
        }

        impl Doubt {
            /// All doubts.
            pub const ALL: &[Self] = &[$(Self::$doubt),*];

            /// Returns its name in the manual, and a sentence on how Windows may differ.
            #[must_use]
            pub fn words(self) -> (&'static str, &'static str) {
                match self {
                    $(Self::$doubt => ($name, $text),)*
                }
            }
        }
    };
}

doubts! {
    StartTimes: "start-times",
        "The times of boots and starts are assumed, and yours may be much longer or shorter; \
         `times` sets them.";
    KilledService: "killed-service",
        "Here only missed heartbeats reveal a killed cluster service; Windows may notice its \
         closed connections at once.";
    UnpluggedService: "unplugged-service",
        "Here the cluster service of a node without any link ends within 3 s; Windows may wait for \
         another time.";
    OutdatedOwners: "outdated-owners",
        "Here a node that thaws and wins a share or cloud witness goes on with the owners that it \
         knew; Windows may refuse it.";
    SlowDisk: "slow-disk",
        "Here a disk that needs 5 s or more for each answer serves nobody, and fails after \
         DiskTimeoutValue; Windows may go on slowly.";
    HostWatchdog: "host-watchdog",
        "Here a resource host that cannot be ended stops its machine after four times \
         DeadlockTimeout; Windows may wait for another time, or follow HangRecoveryAction.";
    PoolVotes: "pool-votes",
        "Only a few drives of a pool vote, and its quorum depended on which; Windows may choose \
         other drives, or move their votes sooner.";
}

/// A moment at which a doubt has acted.
#[derive(Clone, Copy, Debug)]
pub struct DoubtEffect {
    /// When its effect was complete.
    pub at: Timestamp,
    /// The time that it has added; zero if it has decided an outcome instead.
    pub took: Duration,
}

/// The doubts that have acted in a run. Reports find [`Doubt::StartTimes`] in the log.
#[derive(Clone, Debug, Default)]
pub struct Doubts {
    /// The moments of each doubt, in order.
    pub acted: BTreeMap<Doubt, Vec<DoubtEffect>>,
    /// When each cluster service was killed that nobody has missed yet.
    killed: BTreeMap<NodeId, Timestamp>,
    /// When a call of a resource last timed out on each node.
    timed_out: BTreeMap<NodeId, Timestamp>,
    /// The nodes that have thawed since the last start of their cluster service.
    thawed: NodeSet,
}

impl Doubts {
    pub(crate) fn note(&mut self, doubt: Doubt, at: Timestamp, took: Duration) {
        let all = self.acted.entry(doubt).or_default();
        if all.len() == ACTED_MAX {
            all.drain(..ACTED_MAX / 2);
        }
        all.push(DoubtEffect { at, took });
    }
}

impl LabState {
    /// Logs an event of the lab.
    pub fn log_event(&mut self, now: Timestamp, event: WorldEvent) {
        match event {
            WorldEvent::ServiceKilled(node) => drop(self.doubts.killed.insert(node, now)),
            WorldEvent::Thawed(node) => self.doubts.thawed.insert(node),
            WorldEvent::ServiceStarted(node) => self.doubts.thawed.remove(node),
            WorldEvent::IoHold(node, disk, HoldEvent::Began(_))
                if self.disk_paths.reaches(node, disk, &self.networks)
                    && self.disk_paths.latency(disk) >= ANSWER_DEADLINE
                    && !self.disk_paths.has(Rule::Silent(disk)) =>
            {
                self.doubts.note(Doubt::SlowDisk, now, Duration::ZERO);
            }
            _ => {}
        }
        self.log.world(now, event);
    }

    /// Logs a notice of a node's cluster service.
    pub fn log_service_notice(&mut self, at: Timestamp, node: NodeId, notice: Notice) {
        let witness = self.plan.settings.witness;
        let doubts = &mut self.doubts;
        match notice {
            Notice::PeerLost { peer, last_heard } => {
                if let Some(killed) = doubts.killed.remove(&peer).filter(|it| *it >= last_heard) {
                    doubts.note(Doubt::KilledService, at, at.since(killed));
                }
            }
            Notice::Halted {
                reason: HaltReason::ConnectivityLost,
            } => doubts.note(Doubt::UnpluggedService, at, UNPLUGGED_MAX),
            Notice::WitnessArbitrated {
                verdict: WitnessVerdict::Won,
            } if witness.is_file() && doubts.thawed.contains(node) => {
                doubts.note(Doubt::OutdatedOwners, at, Duration::ZERO);
            }
            Notice::EntryPointTimedOut { .. } => drop(doubts.timed_out.insert(node, at)),
            Notice::Halted {
                reason: HaltReason::HostNotEnded,
            } => {
                let since = doubts.timed_out.remove(&node).unwrap_or(at);
                doubts.note(Doubt::HostWatchdog, at, at.since(since));
            }
            _ => {}
        }
        self.log.notice(at, node, notice);
    }
}
