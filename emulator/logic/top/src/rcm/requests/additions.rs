//! Delays the addition of a node after another node was evicted.
//!
//! Facts: reference section 3 (AddEvictDelay, 60 seconds, 2008 R2 and later). Every member sees an
//! eviction, so any member can apply the delay, unless it has joined since. The reply is sent once
//! the node is added.

use std::time::Duration;

use base::Timestamp;
use base::limits::NODES_MAX;
use middle::database::{Change, HiveChange, Update};

use super::commands::{Origin, Refusal};
use crate::api::{AdminCommand, code};
use crate::rcm::deadlines::NodeTimer;
use crate::rcm::requests::Admin;
use crate::rcm::requests::commands::refuse;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;

/// The delayed AddNode commands.
#[derive(Clone, Debug, Default)]
pub(crate) struct Additions {
    /// When the last node was evicted.
    evicted: Option<Timestamp>,
    waiting: Vec<(Origin, AdminCommand)>,
}

impl Admin {
    /// Records the time if an update has evicted a node.
    pub(crate) fn note_eviction(&mut self, turn: &Turn<'_, '_>, update: &Update) {
        let evicts = |change: &Change| match change {
            Change::Hive(HiveChange::DeleteKey { key }) => {
                let node = key.strip_prefix("Nodes\\");
                node.is_some_and(|node| !node.contains('\\'))
            }
            _ => false,
        };
        if update.changes.iter().any(evicts) {
            self.additions.evicted = Some(turn.now());
        }
    }

    /// Holds back an AddNode that comes too soon after an eviction. Returns the command if it can
    /// be carried out at once.
    pub(crate) fn hold_addition(
        &mut self,
        turn: &mut Turn<'_, '_>,
        origin: Origin,
        command: AdminCommand,
    ) -> Option<AdminCommand> {
        let delay = turn.model.cluster.add_evict_delay;
        let until = self.additions.evicted.map(|at| at + delay);
        let soon = until.filter(|until| *until > turn.now() && delay > Duration::ZERO);
        let (AdminCommand::AddNode { .. }, Some(until)) = (&command, soon) else {
            return Some(command);
        };
        if self.additions.waiting.len() >= NODES_MAX {
            let reason = "too many nodes wait to be added".to_owned();
            refuse(turn, origin, Refusal(code::BUSY, reason));
            return None;
        }
        self.additions.waiting.push((origin, command));
        turn.deadlines.set(NodeTimer::Additions, Some(until));
        None
    }

    /// Carries out the delayed additions when the delay is over.
    pub(crate) fn additions_due(&mut self, turn: &mut Turn<'_, '_>, supervisor: &mut Supervisor) {
        for (origin, command) in std::mem::take(&mut self.additions.waiting) {
            self.carry_out(turn, supervisor, origin, command);
        }
    }
}
