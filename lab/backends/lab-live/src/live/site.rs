//! Errors of the lab's own machinery. After one the lab may not be in the state that its scenario
//! describes, so the run does not pass.

use lab_backend::Backend;
use lab_backend::millis::Millis;
use lab_environment::net::Station;

use super::Live;
use crate::machine::array_machine;
use crate::{LabError, every_machine, part_logs};

/// The most distinct errors that a report lists; the timeline has all.
const ERRORS_MAX: usize = 20;

impl Live {
    /// Records an error of the lab as a whole, and writes it to the log of every machine.
    pub(super) fn report_error(&mut self, error: &LabError) {
        for machine in every_machine(&self.state.plan) {
            self.log_on(&machine.name, &format!("lab error: {error}"));
        }
        self.keep_error(error.to_string());
    }

    /// Records an error of one machine.
    pub(super) fn report_error_on(&mut self, machine: &str, error: &str) {
        self.log_on(machine, &format!("lab error: {error}"));
        self.keep_error(format!("{machine}: {error}"));
    }

    /// Adds a line to a machine's log.
    pub(super) fn log_on(&self, machine: &str, text: &str) {
        part_logs::append_at(&self.folder.log(machine), Millis::from(self.now()), text);
    }

    /// Returns the names of the logs of all machines and arrays, in the order of their stations.
    pub(super) fn log_names(&self) -> impl Iterator<Item = String> {
        let plan = &self.state.plan;
        let arrays = plan.arrays.iter().map(|it| array_machine(&it.name));
        every_machine(plan).map(|it| it.name.clone()).chain(arrays)
    }

    pub(super) fn log_name(&self, station: Station) -> String {
        let name = self.log_names().nth(station.0.into());
        name.unwrap_or_else(|| "lab".to_owned())
    }

    fn keep_error(&mut self, error: String) {
        self.note_step(&format!("lab error: {error}"));
        let errors = &mut self.state.errors;
        if errors.len() < ERRORS_MAX && !errors.contains(&error) {
            errors.push(error);
        }
    }
}
