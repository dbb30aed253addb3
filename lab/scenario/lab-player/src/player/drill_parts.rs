//! Follows which part of a drill is under way, so that reports can name it.

use std::ops::Range;

use base::Timestamp;
use lab_file::model::{DrillPart, Selector};
use lab_file::position::Position;
use lab_report::report::Step;

use super::{Player, lost_files};

#[derive(Default)]
pub(super) struct Parts {
    /// The number of rounds that have begun, in all drills.
    rounds: usize,
    /// When the first drill began.
    began: Option<Timestamp>,
    current: Option<Part>,
    /// The time in which the latest `checkpoint` command ran.
    pub(super) checkpoint: Range<Timestamp>,
    /// The server's output at a failure whose step is decided later.
    pub(super) output: Option<String>,
}

struct Part {
    name: String,
    position: Position,
    first_row: usize,
    began: Timestamp,
    server: Selector,
}

impl Parts {
    /// Returns the name of the current part, if the step at this position is its drill.
    pub(super) fn name_at(&self, position: Position) -> Option<String> {
        self.current
            .as_ref()
            .filter(|it| it.position == position)
            .map(|it| it.name.clone())
    }
}

impl Player<'_> {
    pub(super) fn begin_part(&mut self, part: DrillPart, server: &Selector, position: Position) {
        let name = match part {
            DrillPart::Start => "before the rounds".to_owned(),
            DrillPart::CrashStates => "crash states".to_owned(),
            DrillPart::Round(round) => {
                self.drill.rounds += 1;
                format!("round {} ({})", self.drill.rounds, round.label())
            }
        };
        let began = self.now();
        self.drill.began.get_or_insert(began);
        self.drill.current = Some(Part {
            began,
            name,
            position,
            first_row: self.rows.len(),
            server: server.clone(),
        });
    }

    /// Reports the result of the current part, if there is one.
    pub(super) fn end_part(&mut self) {
        if let Some(summary) = self
            .drill
            .current
            .take()
            .and_then(|it| Step::of_round(&self.rows[it.first_row..]))
        {
            (self.progress)(&summary);
        }
    }

    /// Returns the files that the current part has damaged, and the last output of the machines
    /// whose command has failed, or else of the server's machine. Each line follows a line break.
    pub(super) fn server_output(&mut self) -> String {
        let Some(part) = &self.drill.current else {
            return String::new();
        };
        let servers = self.target.command_machines(&part.server, true);
        let Some(applications) = self.target.world().and_then(|it| it.applications()) else {
            return String::new();
        };
        let mut machines = applications.failed_machines();
        if machines.is_empty() {
            let (names, servers) = (&self.target.plan().names, servers.into_iter().flatten());
            machines.extend(servers.map(|it| names.of_machine(it.0.into())));
        }
        let lost = applications.lost_files().iter();
        let lost = lost.filter(|it| it.lost >= part.began);
        let mut text = lost_files::describe(lost, self.drill.began.unwrap_or(part.began));
        for name in machines {
            let lines = applications.last_output(&name).into_iter();
            text.extend(lines.map(|line| format!("\n{name} | {line}")));
        }
        text
    }
}
