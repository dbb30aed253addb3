//! Scripted faults of resources. A script is a [`Behaviour`] that overrides the results of a
//! resource's entry point calls within a [`Scope`], until its fault is healed.

use std::collections::BTreeSet;
use std::time::Duration;

use base::{EntryName, EntryScript, NodeId, ResourceId, code};
use lab_file::model::CallEffect;

use crate::FaultId;

/// The scripted misbehaviour of a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Behaviour {
    /// Calls are delayed by this time.
    Slow(Duration),
    /// No call returns until the script is gone.
    Hung,
    /// Calls hang in a driver, so the resource host cannot be ended while one is outstanding.
    Stuck,
    /// Calls fail with this error.
    Refusing(u32),
    /// The process that runs it ends when it comes online.
    Crashing,
    /// Its checkpoints cannot be restored.
    FailingRestore,
    /// Health checks succeed and fail by turns.
    Flapping,
    /// The checks return these fixed results, whatever the real state. With `looks_alive: true,
    /// is_alive: false` only IsAlive detects a failure; with both `false` the resource is broken.
    Answers {
        /// Answer of the quick check.
        looks_alive: bool,
        /// Answer of the thorough check.
        is_alive: bool,
    },
}

/// The calls to which a behaviour applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Scope {
    /// The node; absent: any.
    pub node: Option<NodeId>,
    /// The entry point; absent: any.
    pub entry: Option<EntryName>,
}

impl Scope {
    /// Every call on every node.
    pub const ALL: Self = Self {
        node: None,
        entry: None,
    };

    fn covers(self, node: NodeId, entry: EntryName) -> bool {
        self.node.is_none_or(|it| it == node) && self.entry.is_none_or(|it| it == entry)
    }
}

/// The active scripts with the faults that added them, oldest first.
#[derive(Clone, Debug, Default)]
pub struct Scripts {
    scripts: Vec<(FaultId, ResourceId, Behaviour, Scope)>,
}

impl Behaviour {
    /// Both checks fail, on any node and after any number of restarts.
    pub const BROKEN: Self = Self::Answers {
        looks_alive: false,
        is_alive: false,
    };

    /// Returns the behaviour that has this effect on `entry`, or on all entry points if it is
    /// `None`.
    #[must_use]
    pub fn of(effect: CallEffect, entry: Option<EntryName>) -> Self {
        match (effect, entry) {
            (CallEffect::Fail, Some(EntryName::Online | EntryName::Offline)) => {
                Self::Refusing(code::RESOURCE_FAILED)
            }
            (CallEffect::Fail, _) => Self::BROKEN,
            (CallEffect::Hang, _) => Self::Hung,
            (CallEffect::StuckIo, _) => Self::Stuck,
            (CallEffect::FailRestore, _) => Self::FailingRestore,
            (CallEffect::Slow(by), _) => Self::Slow(by),
        }
    }
}

impl Scripts {
    /// Adds a script.
    pub fn add(&mut self, fault: FaultId, resource: ResourceId, does: Behaviour, scope: Scope) {
        self.scripts.push((fault, resource, does, scope));
    }

    /// Removes the scripts of a fault, and returns their resources.
    pub fn heal(&mut self, fault: FaultId) -> Vec<ResourceId> {
        let healed = self.scripts.extract_if(.., |(owner, ..)| *owner == fault);
        healed.map(|(_, resource, ..)| resource).collect()
    }

    /// Returns the resources that have a script.
    #[must_use]
    pub fn resources(&self) -> BTreeSet<ResourceId> {
        self.scripts.iter().map(|(_, of, ..)| *of).collect()
    }

    /// Returns whether a resource has exactly this script.
    #[must_use]
    pub fn has(&self, resource: ResourceId, behaviour: Behaviour, scope: Scope) -> bool {
        let is_it =
            |&(_, of, does, on): &(_, _, _, _)| (of, does, on) == (resource, behaviour, scope);
        self.scripts.iter().any(is_it)
    }

    /// Returns whether a script keeps a resource from working on a node.
    #[must_use]
    pub fn is_broken(&self, resource: ResourceId, node: NodeId) -> bool {
        let on = |node| self.has(resource, Behaviour::BROKEN, Scope { node, entry: None });
        on(None) || on(Some(node))
    }

    /// Returns the resources whose I/O is stuck in a driver of a node.
    pub fn stuck_on(&self, node: NodeId) -> impl Iterator<Item = ResourceId> + '_ {
        let stuck = self.scripts.iter().filter(move |(_, _, does, scope)| {
            *does == Behaviour::Stuck && scope.covers(node, EntryName::Terminate)
        });
        stuck.map(|(_, resource, ..)| *resource)
    }

    /// Returns the combined effect of all scripts on one call. If several set the result of a
    /// health check, the latest wins.
    #[must_use]
    pub fn of(&self, resource: ResourceId, node: NodeId, entry: EntryName) -> EntryScript {
        let mut script = EntryScript::default();
        for &(_, of, behaviour, scope) in &self.scripts {
            if of != resource || !scope.covers(node, entry) {
                continue;
            }
            match behaviour {
                Behaviour::Slow(by) => script.slow += by,
                Behaviour::Hung => script.hung = true,
                Behaviour::Stuck => (script.hung, script.stuck) = (true, true),
                Behaviour::Refusing(code) => script.refusal = script.refusal.or(Some(code)),
                Behaviour::Crashing => script.crashing = true,
                Behaviour::FailingRestore => script.fails_restore = true,
                Behaviour::Flapping => script.flapping = true,
                Behaviour::Answers {
                    looks_alive,
                    is_alive,
                } => {
                    let thorough = entry == EntryName::IsAlive;
                    script.is_healthy = Some(if thorough { is_alive } else { looks_alive });
                }
            }
        }
        script
    }
}
