//! `looksalive lessons`: lists the built-in lessons, runs one in the terminal, or grades the
//! answers of a class.

mod csv;
mod grade;
mod hand_in;

use anyhow::Context;
use clap::{Args, Subcommand};
use page::course;

use crate::run;
use crate::terminal::exit::Exit;
use crate::terminal::output;

/// List the lessons, take one in the terminal, or grade a class
#[derive(Debug, Args)]
pub(crate) struct Lessons {
    #[command(subcommand)]
    what: Option<What>,
}

#[derive(Debug, Subcommand)]
enum What {
    /// Take a lesson in the terminal
    Ask {
        /// Its number or its name
        lesson: String,
    },
    /// Print the lab file of a lesson, to change it or to write another one
    Show {
        /// Its number or its name
        lesson: String,
    },
    Grade(grade::Grade),
    #[cfg(feature = "suite")]
    Check(crate::running::ticket::Check),
}

impl Lessons {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        match self.what {
            None => list(),
            Some(What::Ask { lesson }) => {
                let Some(lab) = known(&lesson) else {
                    return Ok(Exit::Usage);
                };
                let seed = run::seed(&lab, None);
                let report = run::teach(lab, seed)?;
                output::print_text(&run::lesson::score(&report))?;
                Ok(run::exit(report.verdict))
            }
            Some(What::Show { lesson }) => {
                let Some(lab) = known(&lesson) else {
                    return Ok(Exit::Usage);
                };
                output::print(&lab.text)?;
                Ok(Exit::Good)
            }
            Some(What::Grade(command)) => command.run(),
            #[cfg(feature = "suite")]
            Some(What::Check(command)) => command.run(),
        }
    }
}

fn named(lesson: &str) -> anyhow::Result<lab_file::model::Lab> {
    let found = course::lesson(lesson);
    found.with_context(|| format!("there is no lesson `{lesson}`; `looksalive lessons` lists them"))
}

/// Finds a lesson, and prints an error if there is none.
fn known(lesson: &str) -> Option<lab_file::model::Lab> {
    let found = named(lesson);
    found
        .inspect_err(|why| output::error(&why.to_string()))
        .ok()
}

fn list() -> anyhow::Result<Exit> {
    for card in course::cards() {
        let title = card.title.unwrap_or_default();
        let level = card.level.unwrap_or_default();
        output::print(&format!("{title:<45} {level:<13} {}\n", card.name))?;
    }
    output::print(
        "\n`looksalive open` shows them in the console, `looksalive lessons ask 1` asks here.\n",
    )?;
    output::print("\nTickets, for `looksalive open NAME` or `looksalive up NAME`:\n\n")?;
    for lab in page::shipped::labs(&page::shipped::TICKETS) {
        output::print(&format!(
            "{:<10} {}\n",
            lab.name,
            lab.about.title.unwrap_or_default()
        ))?;
    }
    Ok(Exit::Good)
}
