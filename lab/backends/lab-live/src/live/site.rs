//! The surroundings that all parts of a lab share: its options, folder, clock and inbox. Parts also
//! write to the lab's logs here.
//!
//! An *error* is a failure of the lab's own machinery. After one the lab may not be in the state
//! that its scenario describes, so the run does not pass.

use std::cell::Cell;
use std::sync::mpsc::Sender;
use std::time::{Duration, SystemTime};

use admin_server::access;
use base::Timestamp;
use lab_backend::log::WorldEvent;
use lab_backend::{LabState, words};
use lab_environment::names::Clocks;
use lab_environment::net::Station;
use lab_plan::Plan;
use runtime::Clock;

use super::LiveOptions;
use super::input::Input;
use crate::machine::array_machine;
use crate::{LabError, LabFolder, part_logs};

/// The most distinct errors that a report lists; the timeline has all.
const ERRORS_MAX: usize = 20;

/// Where and how a lab runs.
#[derive(Debug)]
pub(super) struct Site {
    pub(super) options: LiveOptions,
    pub(super) folder: LabFolder,
    pub(super) clock: Clock,
    /// The queue through which threads report to the lab.
    pub(super) inbox: Sender<Input>,
    /// Whether a daemon keeps the lab running and serves its socket; false for a lab that only
    /// plays a scenario. It is set once, after the lab is built.
    pub(super) has_daemon: Cell<bool>,
}

impl Site {
    /// Returns this computer's clock, which all nodes and the directory share.
    pub(super) fn clocks(&self) -> Clocks {
        let now = self.clock.now();
        Clocks {
            node: now.wall,
            directory: now.wall,
            mono: now.mono,
        }
    }

    /// Returns the lab's time after this much real time.
    pub(super) fn after(&self, real: Duration) -> Timestamp {
        self.clock.mono() + real * self.clock.speed()
    }

    /// Converts a past time of the wall clock to the lab's time.
    pub(super) fn time_of(&self, wall: SystemTime) -> Timestamp {
        self.clock.mono() - wall.elapsed().unwrap_or_default() * self.clock.speed()
    }

    /// Passes the requests that clients send to this socket on to the inbox.
    pub(super) fn listen_at(&self, socket: &str) -> Result<(), LabError> {
        let socket = self.folder.socket(socket)?;
        let inbox = self.inbox.clone();
        let accept = move |call| inbox.send(Input::Call(call)).is_ok();
        access::listen(&socket, accept).map_err(LabError::path("listen at", &socket))
    }

    /// Adds a line to the lab's log.
    pub(super) fn note(&self, state: &mut LabState, text: String) {
        log_event(state, self.clock.mono(), WorldEvent::Step(text));
    }

    /// Adds a line to a machine's log.
    pub(super) fn log_on(&self, machine: &str, text: &str) {
        part_logs::append_at(&self.folder.log(machine), self.clock.mono().into(), text);
    }

    /// Records an error of the lab as a whole, if there is one, also in the log of every machine.
    pub(super) fn report(&self, state: &mut LabState, result: Result<(), LabError>) {
        if let Err(error) = result {
            for machine in state.plan.machines() {
                self.log_on(&machine.name, &format!("lab error: {error}"));
            }
            self.keep_error(state, error.to_string());
        }
    }

    /// Records an error of one machine.
    pub(super) fn report_on(&self, state: &mut LabState, machine: &str, error: &str) {
        self.log_on(machine, &format!("lab error: {error}"));
        self.keep_error(state, format!("{machine}: {error}"));
    }

    fn keep_error(&self, state: &mut LabState, error: String) {
        self.note(state, format!("lab error: {error}"));
        if state.errors.len() < ERRORS_MAX && !state.errors.contains(&error) {
            state.errors.push(error);
        }
    }
}

/// Adds an event to the lab's log.
pub(super) fn log_event(state: &mut LabState, at: Timestamp, event: WorldEvent) {
    state.changes += 1;
    tracing::info!("{}", words::world_text(&event, &state.plan.names));
    state.log_event(at, event);
}

/// Iterates over the names of the logs of all machines and arrays, in the order of their stations.
pub(super) fn log_names(plan: &Plan) -> impl Iterator<Item = String> {
    let arrays = plan.arrays.iter().map(|it| array_machine(&it.name));
    plan.machines().map(|it| it.name.clone()).chain(arrays)
}

pub(super) fn log_name(plan: &Plan, station: Station) -> String {
    let name = log_names(plan).nth(station.0.into());
    name.unwrap_or_else(|| "lab".to_owned())
}
