//! `looksalive cluster`: the administrator's client of a running lab.

mod commands;
pub(crate) mod request;

use std::collections::BTreeMap;

use admin_api::{ObjectEntry, Response};
use clap::Args;
use std::path::Path;

use commands::Action;

use crate::running::{requests, show};
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;
use crate::terminal::output::files::{Folder, Origin};

/// Administer the cluster of a running lab
#[derive(Debug, Args)]
pub(crate) struct Cluster {
    /// The lab; optional if only one lab is running
    #[arg(long, global = true)]
    lab: Option<String>,
    /// Output format
    #[arg(long, value_enum, global = true, default_value_t = Format::Text)]
    format: Format,
    /// Wait at most this long for the end of a move, start, stop, drain, online or offline; exit
    /// with 1 if it fails
    #[arg(long, global = true, value_name = "TIME")]
    #[arg(value_parser = crate::arguments::units::seconds::<u32>)]
    wait: Option<u32>,
    #[command(subcommand)]
    action: Action,
}

impl Cluster {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let request = match request::request(self.action.clone(), self.wait) {
            Ok(request) => request,
            Err(why) => {
                output::error(why);
                return Ok(Exit::Usage);
            }
        };
        match requests::send(self.lab.as_deref(), &request)? {
            Ok(response) => self.print(response),
            Err(exit) => Ok(exit),
        }
    }

    fn print(&self, mut response: Response) -> anyhow::Result<Exit> {
        match (&mut response, &self.action) {
            (
                Response::Snapshot {
                    failure: Some(failure),
                    ..
                },
                _,
            ) => {
                output::error(&failure.as_failure());
                return Ok(Exit::Failed);
            }
            (Response::Snapshot { settled: false, .. }, _) => {
                output::error("it has not settled in time, and may still go on");
                return Ok(Exit::Inconclusive);
            }
            (
                Response::ClusterLog { logs },
                Action::Log {
                    destination: Some(folder),
                    ..
                },
            ) => {
                return self.write_logs(folder, logs);
            }
            (Response::Objects { objects }, Action::List { kind: Some(kind) }) => {
                objects.retain(|it| it.kind == (*kind).into());
            }
            _ => {}
        }
        match self.render(response)? {
            Some(text) => output::print(&text)?,
            None if self.format == Format::Text => output::error(&self.confirmation()),
            None => {}
        }
        Ok(Exit::Good)
    }

    /// Says what an action without a result has done.
    fn confirmation(&self) -> String {
        let what = match &self.action {
            Action::Move {
                group,
                to: Some(to),
                ..
            }
            | Action::Migrate {
                group,
                to: Some(to),
                ..
            }
            | Action::Failover { group, to, .. } => format!("the move of {group} to {to}"),
            Action::Move { group, .. } | Action::Migrate { group, .. } => {
                format!("the move of {group}")
            }
            Action::Drain { node, .. }
            | Action::Pause {
                node, drain: true, ..
            } => format!("the drain of {node}"),
            Action::Online { what } => format!("the start of {what}"),
            Action::Offline { what } => format!("the stop of {what}"),
            Action::Start { nodes, .. } => format!("the start of {}", nodes.join(" ")),
            _ => return "the cluster has accepted the change".to_owned(),
        };
        match self.wait {
            Some(_) => format!("{what} is complete"),
            None => format!("{what} has begun; `--wait 1m` would wait for its outcome"),
        }
    }

    /// Writes each node's log into a folder, and prints the paths of the files.
    fn write_logs(&self, folder: &Path, logs: &BTreeMap<String, String>) -> anyhow::Result<Exit> {
        let logs = logs
            .iter()
            .map(|(node, it)| lab_report::cluster_log::windows_file(node, it));
        let logs = Vec::from_iter(logs);
        let paths = Vec::from_iter(
            logs.iter()
                .map(|(name, _)| folder.join(name).display().to_string()),
        );
        Folder(folder).write(Origin::Evidence, logs)?;
        output::print(&match self.format {
            Format::Json => output::json(paths)?,
            _ => paths.join("\n") + "\n",
        })?;
        Ok(Exit::Good)
    }

    fn render(&self, response: Response) -> serde_json::Result<Option<String>> {
        Ok(Some(match (response, self.format, &self.action) {
            (Response::Snapshot { snapshot, .. }, _, Action::Snapshot) => output::json(snapshot)?,
            (Response::Status { status }, Format::Json, _) => output::json(status)?,
            (Response::Status { status }, _, Action::Quorum) => show::quorum(&status),
            (Response::Status { status }, ..) => show::cluster(&status),
            (Response::ClusterLog { logs }, Format::Json, _) => output::json(logs)?,
            (Response::ClusterLog { logs }, ..) => concatenated(&logs),
            (Response::Objects { objects }, Format::Json, _) => output::json(objects)?,
            (Response::Objects { objects }, ..) => objects.iter().map(object).collect(),
            (Response::Properties { properties }, Format::Json, _) => output::json(properties)?,
            (Response::Properties { properties }, ..) => properties.iter().map(property).collect(),
            (Response::Value { value }, Format::Json, _) => output::json(value)?,
            (Response::Value { value }, ..) => value + "\n",
            _ => return Ok(None),
        }))
    }
}

/// Joins the logs of the nodes, each under its name if there are several.
fn concatenated(logs: &BTreeMap<String, String>) -> String {
    let log = |(node, text): (&String, &String)| match logs.len() {
        1 => text.clone(),
        _ => format!("[=== {node} ===]\n{text}"),
    };
    logs.iter().map(log).collect()
}

fn object(
    ObjectEntry {
        kind, name, state, ..
    }: &ObjectEntry,
) -> String {
    format!("{:<10} {name:<36} {state}\n", kind.label())
}

fn property((name, value): (&String, &String)) -> String {
    format!("{name} = {value}\n")
}
