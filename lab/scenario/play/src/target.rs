//! The cluster that a scenario is played on.

use std::time::Duration;

use base::Timestamp;
use file::model::{Action, Fault, Lab};

use crate::backend::{Backend, Stop, Unable};
use crate::claims::ClusterView;
use crate::operation::{Outcome, Underway};
use crate::session::{Injection, Session, Unfit};
use crate::settling::{Reaction, Rest};

/// A cluster that the player can observe, disturb, operate and wait for.
///
/// [`Emulated`] is one. On a target without a session, the steps that need the inside of a lab
/// (`random`, `exec`, drills and questions) are reported as skipped, and no client runs.
pub trait Target: ClusterView {
    /// Returns the name that `backends` of a step and messages use.
    fn name(&self) -> &'static str;
    /// Returns the lab to play.
    fn lab(&self) -> &Lab;
    /// Returns the time of the latest observation.
    fn now(&self) -> Timestamp;
    /// Marks the state, and injects a fault; an error if that cannot be done.
    fn inject(&mut self, fault: &Fault) -> Result<Injection, Unfit>;
    /// Begins an action; an error if that cannot be done. Without a session the action has to
    /// end in this call; see [`Underway::ended`].
    fn act(&mut self, action: &Action) -> Result<Underway, Unfit>;
    /// Waits until an observation differs, at most to `limit`.
    fn run_to_change(&mut self, limit: Timestamp) -> Stop;
    /// Returns when to ask again whether the cluster has reached `rest`; `None` if it has.
    fn unsettled_until(&mut self, rest: Rest) -> Option<Timestamp>;

    /// Returns the emulated lab, if the target is one.
    fn session(&self) -> Option<&Session> {
        None
    }
    /// Like [`Self::session`], for changes.
    fn session_mut(&mut self) -> Option<&mut Session> {
        None
    }
}

impl dyn Target + '_ {
    pub(crate) fn world(&self) -> Option<&dyn Backend> {
        Some(self.session()?.world())
    }

    pub(crate) fn world_mut(&mut self) -> Option<&mut dyn Backend> {
        Some(self.session_mut()?.world_mut())
    }

    /// Returns the emulated lab, for a step that needs one.
    pub(crate) fn emulated(&mut self) -> Result<&mut Session, Unable> {
        let backend = self.name();
        self.session_mut().ok_or_else(|| Unable {
            backend,
            what: "a step that needs an emulated lab".to_owned(),
        })
    }

    /// Returns how late the backend of an emulated lab may notice a change.
    pub(crate) fn lateness(&self) -> Duration {
        self.world().map(|it| it.info.lateness).unwrap_or_default()
    }

    /// Returns the pending reaction. From outside, any fault may be undetected until it ends.
    pub(crate) fn reaction(&mut self) -> Option<Reaction> {
        if let Some(session) = self.session_mut() {
            return session.reaction();
        }
        Some(Reaction {
            next_check: self.unsettled_until(Rest::Settled)?,
            is_undetected: true,
            follows_repair: true,
        })
    }

    /// Returns the outcome of an operation once it has ended.
    pub(crate) fn outcome(&mut self, operation: &mut Underway) -> Option<Outcome> {
        match self.world_mut() {
            Some(world) => operation.poll(world),
            None => operation.outcome(),
        }
    }

    /// Describes what an operation still waits for.
    pub(crate) fn waits_for(&self, operation: &Underway) -> String {
        self.world()
            .map_or("its end".to_owned(), |it| operation.waits_for(it))
    }
}

/// The lab of a session, on any backend, as a target.
#[derive(Debug)]
pub struct Emulated<'a>(pub &'a mut Session);

impl Target for Emulated<'_> {
    fn name(&self) -> &'static str {
        self.0.world().info.name
    }

    fn lab(&self) -> &Lab {
        self.0.lab()
    }

    fn now(&self) -> Timestamp {
        self.0.world().now()
    }

    fn inject(&mut self, fault: &Fault) -> Result<Injection, Unfit> {
        self.0.inject(fault)
    }

    fn act(&mut self, action: &Action) -> Result<Underway, Unfit> {
        self.0.act(action)
    }

    fn run_to_change(&mut self, limit: Timestamp) -> Stop {
        self.0.run_to_change(limit)
    }

    fn unsettled_until(&mut self, rest: Rest) -> Option<Timestamp> {
        self.0.unsettled_until(rest)
    }

    fn session(&self) -> Option<&Session> {
        Some(self.0)
    }

    fn session_mut(&mut self) -> Option<&mut Session> {
        Some(self.0)
    }
}
