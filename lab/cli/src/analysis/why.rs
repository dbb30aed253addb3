//! `looksalive why`: what has happened to a cluster, from its logs.

mod sources;

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Args, ValueEnum};
use logs::{Options, Reader};
use why::Report;

use crate::analysis::contact::Contact;
use crate::arguments::cluster_name::ClusterFlags;
use crate::arguments::units;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;
use crate::terminal::output::files::{self, Folder, Kind, Origin};
use crate::terminal::progress::{during, with_progress};

/// The name of the report in the folder of `--report`.
const JSON_FILE: &str = "why.json";
/// Logs do not say whether a lab has written them, so each report counts as evidence.
const PAGE: Kind = Kind::Page(Origin::Evidence);

/// Find in a cluster's logs what is still down, how to get it back, and why it failed
///
/// Reads cluster.log, events (copied, exported, printed or .evtx) and SQL Server's ERRORLOG, of any
/// number of nodes. First come what is still down and the commands that bring it back; `why` runs
/// none of them. Each incident then gets its cause, a timeline and a replay in the simulator. With
/// cluster.json among the files, commands and replays are played on a copy of your cluster. Exits
/// with 0 when it has read the input, and with 2 when it has understood nothing.
#[derive(Debug, Args)]
pub(crate) struct Why {
    /// Files, folders or zips, or `-` for standard input. Without one, standard input; on a Windows
    /// node, its cluster is asked if nothing comes from there
    #[arg(conflicts_with = "real_cluster")]
    files: Vec<PathBuf>,

    #[command(flatten)]
    cluster: ClusterFlags,

    /// How far back the logs of a cluster are gathered, such as 90m or 2d
    #[arg(long, value_name = "TIME", default_value = "24h", value_parser = units::duration)]
    last: Duration,

    /// Print the read-only PowerShell script that gathers logs and listings on a node
    #[arg(long, conflicts_with_all = ["files", "real_cluster"])]
    commands: bool,

    /// The zone of local times, such as -8 or +05:30, where the input leaves it open
    #[arg(long, value_name = "OFFSET", allow_hyphen_values = true, value_parser = utc_offset)]
    utc_offset: Option<i32>,

    /// How to read a date such as 1/12/2012, where the input leaves it open
    #[arg(long, value_enum, value_name = "ORDER")]
    dates: Option<DateOrder>,

    /// Simulate neither the incidents nor the steps of recovery
    #[arg(long)]
    no_replay: bool,

    /// Write the report as one web page to this file
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,

    /// Write why.json, the lab file of each replay and a zip of what was gathered into this folder
    #[arg(long, value_name = "FOLDER")]
    report: Option<PathBuf>,

    /// How to print the report
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum DateOrder {
    /// Day, month, year
    Dmy,
    /// Month, day, year
    Mdy,
}

fn utc_offset(text: &str) -> Result<i32, String> {
    logs::parse_utc_offset(text).ok_or_else(|| "write it as -8, +1 or +05:30".to_owned())
}

impl Why {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        if self.commands {
            output::print(&import::collector_with_logs(self.last))?;
            return Ok(Exit::Good);
        }
        self.files.iter().for_each(|it| files::protect(it));
        Contact::during("why", self.report.as_deref(), |it| self.explain(it))
    }

    fn explain(&self, contact: &mut Contact) -> anyhow::Result<Exit> {
        if let Some(path) = &self.html {
            files::check(path, PAGE)?;
        }
        if let Some(folder) = &self.report {
            Folder(folder).check(&[JSON_FILE])?;
        }
        let mut reader = Reader::default();
        if let Err(refusal) = self.read(&mut reader, contact)? {
            refusal.tell();
            return Ok(Exit::Usage);
        }
        let options = Options {
            utc_offset: self.utc_offset,
            is_day_first: self.dates.map(|order| order == DateOrder::Dmy),
        };
        let mut logs = during("ordering the rows", || reader.finish(options));
        let cluster = during("building the cluster", || why::listed_cluster(&mut logs));
        let mut report = during("finding incidents", || Report::of(&logs, cluster.as_ref()));
        if !self.no_replay {
            with_progress("replaying", |progress| {
                report.replay(&logs, cluster.as_ref(), progress)
            });
        }
        let json = serde_json::to_string_pretty(&report)? + "\n";
        output::print(&match self.format {
            Format::Text => format!(
                "{report:width$}{}",
                self.hint(&report),
                width = output::width()
            ),
            Format::Json => json.clone(),
        })?;
        if let Some(path) = &self.html {
            files::write(path, PAGE, during("writing the report", || report.html()))?;
        }
        if let Some(folder) = self.report.as_deref().map(Folder) {
            let mut written = Vec::from_iter(labs(&report));
            written.push((JSON_FILE.to_owned(), &json));
            folder.clear(&[JSON_FILE], |name| is_of_report(name.as_ref()))?;
            folder.write(Origin::Evidence, written)?;
        }
        if logs.is_empty() {
            output::error(why::NOTHING_UNDERSTOOD);
            return Ok(Exit::Inconclusive);
        }
        Ok(Exit::Good)
    }

    fn hint(&self, report: &Report) -> String {
        match (labs(report).next(), &self.report) {
            (None, _) => String::new(),
            (Some((name, _)), Some(folder)) => {
                format!(
                    "Watch a replay: looksalive open {}\n",
                    folder.join(name).display()
                )
            }
            (Some(_), None) => "`--report FOLDER` writes the lab file of each replay.\n".to_owned(),
        }
    }
}

/// Returns the name and the text of the lab file of each replay.
fn labs(report: &Report) -> impl Iterator<Item = (String, &String)> {
    (1..)
        .zip(&report.incidents)
        .flat_map(|(incident, it): (usize, _)| {
            let replays = (1..).zip(&it.replays);
            replays.map(move |(replay, it): (usize, _)| {
                (format!("incident-{incident}-{replay}.lab.yaml"), &it.lab)
            })
        })
}

/// Returns whether `--report` makes a file of this name. Read again, its quoted rows would count
/// as a log, and the lab of a replay as the user's cluster.
fn is_of_report(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let numbers = name
        .strip_prefix("incident-")
        .and_then(|it| it.strip_suffix(".lab.yaml"));
    let numbers = numbers.and_then(|it| it.split_once('-'));
    name == JSON_FILE
        || numbers
            .is_some_and(|(first, last)| [first, last].iter().all(|it| it.parse::<u32>().is_ok()))
}
