//! The cluster that a scenario is played on: an emulated lab, which has a session, or a real one.

use std::collections::BTreeSet;
use std::time::Duration;

use base::{GroupId, Timestamp};
use lab_backend::backend::{Backend, Look, Stop, Unable};
use lab_backend::shell::Shell;
use lab_environment::net::Station;
use lab_file::model::{Lab, Selector, Step, Workload, WorkloadCommands};

use crate::claims::{ClusterView, Emulated, Mismatch, Truth};
use crate::operation::{Outcome, Underway};
use crate::session::{Pick, Session, Unfit};
use crate::settling::{Reaction, Rest};

/// A cluster that the player can observe, disturb, operate and wait for.
///
/// [`Emulated`] is one. A target without a session carries out its steps through [`Self::start`].
/// There, the steps that need the inside of a lab (`random`, drills and questions) are skipped.
pub trait ClusterUnderTest: ClusterView {
    /// Returns the name that `backends` of a step and messages use.
    fn name(&self) -> &'static str;
    /// Returns the lab to play.
    fn lab(&self) -> &Lab;
    /// Returns the current time.
    fn now(&self) -> Timestamp;

    /// Waits until an observation differs, at most to `limit`.
    fn run_to_change(&mut self, limit: Timestamp) -> Stop;
    /// Returns when to ask again whether the cluster has reached `rest`; `None` if it has.
    fn unsettled_until(&mut self, rest: Rest) -> Option<Timestamp>;

    /// Returns when the poll behind the current observation began.
    fn observed_at(&self) -> Timestamp {
        self.now()
    }
    /// Returns whether a fault or action may begin now. If not, it is asked for again later.
    fn is_ready_for(&mut self, _step: &Step) -> bool {
        true
    }
    /// Returns whether the target has ended the run, which leaves the open steps undecided.
    fn has_stopped(&self) -> bool {
        false
    }
    /// Learns of an attempt of a client on the workstation to reach its roles.
    fn note_client(&mut self, _name: &str, _roles: &BTreeSet<GroupId>, _look: Look) {}
    /// Undoes the steps of a target with a workstation, and calls `clients` often meanwhile. Its
    /// mark is of the latest command.
    fn roll_back(
        &mut self,
        _has_passed: bool,
        _clients: &mut dyn FnMut(&mut dyn ClusterUnderTest),
    ) {
    }
    /// Marks the state, and begins a fault or action; `id` identifies it from now on.
    fn start(&mut self, _id: usize, _step: &Step) {}
    /// Returns whether a fault or action has had its effect, once it has ended.
    fn result(&mut self, _id: usize) -> Option<Truth> {
        Some(Err(Mismatch::Unknown(
            "this cluster can only be observed".to_owned(),
        )))
    }
    /// Returns the machine that runs the clients of a target without a session.
    fn workstation(&mut self) -> Option<&mut dyn Workstation> {
        None
    }

    /// Returns the emulated lab, if the target is one.
    fn session(&self) -> Option<&Session> {
        None
    }
    /// Like [`Self::session`], for changes.
    fn session_mut(&mut self) -> Option<&mut Session> {
        None
    }
}

/// The operator's machine, on which the clients of a real cluster run.
pub trait Workstation: Shell {
    /// Returns the commands of a workload that writes, with the station to start them on.
    fn commands(&self, workload: &Workload) -> Option<(Station, WorkloadCommands)>;
    /// Takes the new results of a workload that only connects.
    fn probes(&mut self, workload: &str) -> Vec<Look>;
}

impl dyn ClusterUnderTest + '_ {
    /// Returns the shell of the lab's machines, or else of the operator's.
    pub fn shell(&mut self) -> Option<&mut dyn Shell> {
        match self.session() {
            Some(_) => self.world_mut()?.shell(),
            None => Some(self.workstation()?),
        }
    }

    /// Checks that commands can be run.
    pub fn can_run_commands(&mut self) -> Result<(), Unable> {
        match self.workstation() {
            Some(_) => Ok(()),
            None => self.emulated()?.world().can_run_commands(),
        }
    }

    /// Returns the machines on which the command of an action or expectation runs. The workstation
    /// stands for all machines outside a real cluster.
    pub fn command_machines(
        &mut self,
        nodes: &Selector,
        is_expected: bool,
    ) -> Result<Vec<Station>, Unfit> {
        match self.session_mut() {
            Some(session) if is_expected => session.picker().command_machines(nodes, Pick::Before),
            Some(session) => session.picker().command_machines(nodes, Pick::Anew),
            None => match (self.select(nodes), nodes) {
                (Err(_), Selector::Name(_)) => Ok(vec![Station(
                    self.plan().members.len().try_into().unwrap_or(u8::MAX),
                )]),
                (members, _) => Ok(members?.into_iter().map(Station::from).collect()),
            },
        }
    }

    /// Returns the backend of an emulated lab.
    pub fn world(&self) -> Option<&dyn Backend> {
        Some(self.session()?.world())
    }

    /// Returns that backend for modification.
    pub fn world_mut(&mut self) -> Option<&mut dyn Backend> {
        Some(self.session_mut()?.world_mut())
    }

    /// Returns the emulated lab, for a step that needs one.
    pub fn emulated(&mut self) -> Result<&mut Session, Unable> {
        let backend = self.name();
        self.session_mut().ok_or_else(|| Unable {
            backend,
            what: "a step that needs an emulated lab".to_owned(),
        })
    }

    /// Returns how late the backend of an emulated lab may notice a change.
    pub fn lateness(&self) -> Duration {
        self.world().map(|it| it.info.lateness).unwrap_or_default()
    }

    /// Returns the pending reaction. From outside, any fault may be undetected until it ends.
    pub fn reaction(&mut self) -> Option<Reaction> {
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
    pub fn outcome(&mut self, operation: &mut Underway) -> Option<Outcome> {
        operation.poll(self.world_mut()?)
    }

    /// Describes what an operation still waits for.
    pub fn waits_for(&self, operation: &Underway) -> String {
        self.world()
            .map_or("its end".to_owned(), |it| operation.waits_for(it))
    }
}

impl ClusterUnderTest for Emulated<'_> {
    fn name(&self) -> &'static str {
        self.0.world().info.name
    }

    fn lab(&self) -> &Lab {
        self.0.lab()
    }

    fn now(&self) -> Timestamp {
        self.0.world().now()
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
