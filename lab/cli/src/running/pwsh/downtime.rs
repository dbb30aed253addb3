//! `looksalive pwsh --downtime`: measures how long each role was not served while a script ran.

use std::io;
use std::path::Path;
use std::process::Command;

use admin_api::{Request, Response, RoleDowntime};
use admin_server::access::Folder;
use anyhow::{Context, bail};

use crate::running::requests;
use crate::terminal::exit::Exit;
use crate::terminal::output;
use crate::terminal::output::files::{self, Kind, Origin};

/// Runs the shell and prints the outages. The inner error says why the shell did not start.
pub(super) fn measure(
    shell: &mut Command,
    lab: &Folder,
    report: Option<&Path>,
) -> anyhow::Result<io::Result<Exit>> {
    if let Some(path) = report {
        files::clear(path, Kind::Report(Origin::Lab))?;
    }
    restart_measurement(lab)?;
    let status = match shell.status() {
        Ok(status) => status,
        Err(error) => return Ok(Err(error)),
    };
    let roles = restart_measurement(lab).context("the downtime is not known")?;
    if let Some(path) = report {
        let document = serde_json::json!({ "exit-code": status.code(), "roles": roles });
        files::write(path, Kind::Report(Origin::Lab), output::json(document)?)?;
    }
    output::print(&table(&roles))?;
    if !status.success() {
        output::error(&format!("the script ended with {status}"));
    }
    let is_good = status.success() && roles.iter().all(|role| !role.is_down);
    Ok(Ok(if is_good { Exit::Good } else { Exit::Failed }))
}

/// Begins a measurement, and returns the result of the previous one.
fn restart_measurement(lab: &Folder) -> anyhow::Result<Vec<RoleDowntime>> {
    match requests::ask(lab, &Request::Downtime)? {
        Response::Downtime { roles } => Ok(roles),
        other => bail!("unexpected response from the lab: {other:?}"),
    }
}

fn table(roles: &[RoleDowntime]) -> String {
    if roles.is_empty() {
        return "\nNo role was online while the script ran.\n".to_owned();
    }
    let names = roles.iter().map(|role| role.role.chars().count());
    let width = names.max().unwrap_or(0).max("role".len());
    let seconds = |millis: u64| format!("{}.{} s", millis / 1000, millis % 1000 / 100);
    let row = |role: &RoleDowntime| {
        let name = role.role.replace(char::is_control, "?");
        let outages = &role.outages_ms;
        let total = seconds(outages.iter().sum());
        let longest = seconds(outages.iter().copied().max().unwrap_or(0));
        let state = if role.is_down { "  still down" } else { "" };
        format!(
            "{name:width$}  {:>7}  {total:>9}  {longest:>9}{state}\n",
            outages.len()
        )
    };
    let rows: String = roles.iter().map(row).collect();
    format!("\n{:width$}  outages   downtime    longest\n{rows}", "role")
}
