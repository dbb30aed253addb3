//! The context of one call into the resource control manager.
//!
//! The facts are the state that lower tiers publish for all managers to read. The model is the
//! typed form of the groups and resources in the cluster database.

use base::{Defaults, NodeId, Notice, Outbox, ResourceId, ResourceState, Timestamp};

use super::Output;
use super::config::Config;
use super::deadlines::Deadlines;
use super::model::Model;
use super::owners::memory_use::MemoryUse;
use super::report::Report;
use crate::Context;

/// The facts and the configuration that every part of the manager reads during one call, and the
/// outbox, timers and proposal queue that they all write to.
pub(crate) struct Turn<'t, 'c> {
    pub cx: &'t mut Context<'c>,
    pub config: &'t Config,
    /// The model of `config`.
    pub model: &'t Model,
    /// The defaults of `config`.
    pub defaults: &'t Defaults,
    pub deadlines: &'t mut Deadlines,
    pub report: &'t mut Report,
    pub memory_use: &'t mut MemoryUse,
    pub out: &'t mut Outbox<Output>,
}

impl<'c> Turn<'_, 'c> {
    /// Returns the monotonic time of the call.
    pub(crate) fn now(&self) -> Timestamp {
        self.cx.now.mono
    }

    /// Returns this node's ID.
    pub(crate) fn me(&self) -> NodeId {
        self.cx.me
    }

    /// Returns the facts of the middle tier.
    pub(crate) fn middle(&self) -> &'c middle::Facts {
        self.cx.middle
    }

    /// Returns a resource's state as its owner last reported it to the cluster, or else Offline.
    pub(crate) fn reported_state(&self, id: ResourceId) -> ResourceState {
        let row = self.middle().objects.resources.get(&id);
        row.map_or(ResourceState::Offline, |row| row.state)
    }

    /// Adds an output to the outbox.
    pub(crate) fn emit(&mut self, output: Output) {
        self.out.push(output);
    }

    /// Logs a notice.
    pub(crate) fn notice(&mut self, notice: Notice) {
        self.out.push(Output::Notice(notice));
    }
}
