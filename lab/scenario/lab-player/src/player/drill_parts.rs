//! Follows which part of a drill is under way, so that reports can name it. A drill is a
//! ready-made scenario: a start, rounds with a fault each, and crash states.

use std::ops::Range;

use base::Timestamp;
use lab_file::model::{DrillPart, Selector};
use lab_file::position::Position;
use lab_report::report::crash::CrashState;
use lab_session::ClusterUnderTest;

use super::lost_files;

/// The state that the steps of a run's drills share.
#[derive(Default)]
pub(super) struct DrillProgress {
    /// The number of rounds that have begun, in all drills.
    rounds: usize,
    /// When the first drill began.
    began: Option<Timestamp>,
    current: Option<Part>,
    /// The time in which the latest `checkpoint` command ran.
    pub(super) checkpoint: Range<Timestamp>,
    /// The server's output at a failure whose step is decided later.
    pub(super) output: Option<String>,
    /// The first crash state that has failed.
    pub(super) failed_state: Option<CrashState>,
}

struct Part {
    name: String,
    position: Position,
    first_row: usize,
    began: Timestamp,
    server: Selector,
}

impl DrillProgress {
    /// Returns the name of the current part, if the step at this position is its drill.
    pub(super) fn name_at(&self, position: Position) -> Option<String> {
        self.current
            .as_ref()
            .filter(|it| it.position == position)
            .map(|it| it.name.clone())
    }

    /// Ends the current part, if there is one, and returns its first row.
    pub(super) fn end_part(&mut self) -> Option<usize> {
        Some(self.current.take()?.first_row)
    }

    pub(super) fn begin_part(
        &mut self,
        part: DrillPart,
        server: &Selector,
        position: Position,
        first_row: usize,
        began: Timestamp,
    ) {
        let name = match part {
            DrillPart::Start => "before the rounds".to_owned(),
            DrillPart::CrashStates => "crash states".to_owned(),
            DrillPart::Round(round) => {
                self.rounds += 1;
                format!("round {} ({})", self.rounds, round.label())
            }
        };

        self.began.get_or_insert(began);
        self.current = Some(Part {
            began,
            name,
            position,
            first_row,
            server: server.clone(),
        });
    }

    /// Returns the files that the current part has damaged, and the last output of the machines
    /// whose command has failed, or else of the server's machine. Each line follows a line break.
    pub(super) fn server_output(&self, target: &mut dyn ClusterUnderTest) -> String {
        let Some(part) = &self.current else {
            return String::new();
        };
        let servers = target.command_machines(&part.server, true);
        let Some(applications) = target.world().and_then(|it| it.applications()) else {
            return String::new();
        };
        let mut machines = applications.failed_machines();
        if machines.is_empty() {
            let names = &target.plan().names;
            let servers = servers.into_iter().flatten();
            machines.extend(servers.map(|station| names.of_machine(station.0.into())));
        }
        let lost = applications.lost_files().iter();
        let lost = lost.filter(|it| it.lost >= part.began);
        let mut text = lost_files::describe(lost, self.began.unwrap_or(part.began));
        for name in machines {
            let lines = applications.last_output(&name).into_iter();
            text.extend(lines.map(|line| format!("\n{name} | {line}")));
        }
        text
    }
}
