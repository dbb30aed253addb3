//! Follows which part of a drill is under way, so that reports can name it.

use std::ops::Range;

use base::Timestamp;
use file::model::{DrillPart, Selector};
use file::position::Position;

use super::Player;
use crate::report::Step;

#[derive(Default)]
pub(super) struct Parts {
    /// The number of rounds that have begun, in all drills.
    rounds: usize,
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
        self.drill.current = Some(Part {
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

    /// Returns the last lines that the server's machine has printed, each after a line break.
    pub(super) fn server_output(&mut self) -> String {
        let machines = self
            .drill
            .current
            .as_ref()
            .and_then(|it| self.target.command_machines(&it.server, true).ok());
        let (applications, mut text) = (
            self.target.world().and_then(|it| it.applications()),
            String::new(),
        );
        for machine in machines.into_iter().flatten() {
            let name = self.target.plan().names.of_machine(machine.0.into());
            text.extend(
                applications
                    .iter()
                    .flat_map(|it| it.last_output(&name))
                    .map(|line| format!("\n{name} | {line}")),
            );
        }
        text
    }
}
