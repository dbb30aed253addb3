//! `looksalive lessons check`: grades the ticket of a running lab.

use admin_api::{Request, Response, TicketInfo};
use clap::Args;

use super::requests;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;

/// Test your repair of a running ticket, on a copy of its lab
#[derive(Debug, Args)]
pub(crate) struct Check {
    /// The lab; optional if only one lab is running
    lab: Option<String>,
    /// Also print the hints
    #[arg(long)]
    hints: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
}

impl Check {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let (grade, hints) =
            match requests::send(self.lab.as_deref(), &Request::Ticket { grade: true })? {
                Ok(Response::Ticket {
                    ticket:
                        Some(TicketInfo {
                            grade: Some(grade),
                            hints,
                            ..
                        }),
                }) => (grade, if self.hints { hints } else { Vec::new() }),
                Ok(_) => {
                    output::error(
                        "this lab has no ticket; start one with `looksalive up ticket-1`",
                    );
                    return Ok(Exit::Usage);
                }
                Err(exit) => return Ok(exit),
            };
        let is_solved = grade.failure.is_none();
        match self.format {
            Format::Json => output::print(&output::json(serde_json::json!({
                "version": 1,
                "solved": is_solved,
                "failure": grade.failure,
                "harm": grade.harm,
                "hints": hints,
                "cause": is_solved.then_some(grade.cause),
            }))?)?,
            Format::Text => {
                let first = grade
                    .failure
                    .map_or(format!("solved. {}\n", grade.cause), |why| {
                        format!("not solved. On a copy of the cluster, this did not hold: {why}\n")
                    });
                let text: String = [first]
                    .into_iter()
                    .chain(grade.harm.iter().map(|it| format!("harm: {it}\n")))
                    .chain(hints.iter().map(|it| format!("hint: {it}\n")))
                    .collect();
                output::print_text(&text)?;
            }
        }
        Ok(if is_solved { Exit::Good } else { Exit::Failed })
    }
}
