//! `looksalive gc` for a real cluster: shows what a killed run has left, and rolls it back.

use std::io::{self, IsTerminal};
use std::time::Duration;

use anyhow::{Context, Error, bail};
use lab_file::RealCluster;
use real_cluster::{Leftovers, Rollback, Services};
use serde_json::json;

use super::subject::print;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;

/// Names the ledgers that a `gc` without a cluster cannot roll back. Returns whether there are any.
pub(super) fn name_ledgers() -> anyhow::Result<bool> {
    let ledgers = real_cluster::all_ledgers().context("cannot look for the ledgers of clusters")?;
    for ledger in &ledgers {
        output::error(&format!(
            "{} has changes to a real cluster. Unless its test is still running, roll them back \
             with `looksalive gc --cluster NAME` or `--subject FILE`",
            ledger.display()
        ));
    }
    Ok(!ledgers.is_empty())
}

/// Rolls back the changes of a killed run. At a terminal it asks first, unless `is_agreed`.
pub(super) fn run(
    cluster: &RealCluster,
    format: Format,
    is_dry_run: bool,
    is_agreed: bool,
) -> anyhow::Result<Exit> {
    let mut leftovers = Leftovers::open(cluster, output::error).map_err(Error::msg)?;
    let age = leftovers.age();
    let doubts = leftovers.doubts();
    doubts.iter().for_each(|it| output::error(it));
    let asks = !is_agreed && age.is_some() && io::stdin().is_terminal();
    if is_dry_run || asks {
        let preview = leftovers.preview().map_err(Error::msg)?;
        let text = describe(
            age,
            &doubts,
            "would roll back, each where it is needed",
            &preview,
        );
        if is_dry_run {
            let document = json!({
                "age_s": age.map(|it| it.as_secs()),
                "would_take_back": preview.commands,
                "left_alone": preview.left_alone,
                "services": preview.services,
                "doubts": doubts,
            });
            print(format, document, &text)?;
            return Ok(Exit::Good);
        }
        if !preview.commands.is_empty() && !agrees(&text)? {
            output::error("nothing was changed");
            return Ok(Exit::Usage);
        }
    }
    let done = leftovers.take_back().map_err(Error::msg)?;
    let heading = match done.incomplete {
        None => "rolled back, each where it was needed",
        Some(_) => "tried, each where it was needed",
    };
    let text = describe(age, &doubts, heading, &done);
    let document = json!({
        "age_s": age.map(|it| it.as_secs()),
        "taken_back": done.commands,
        "left_alone": done.left_alone,
        "not_restored": done.not_restored,
        "warnings": done.warnings,
        "incomplete": done.incomplete,
        "services": done.services,
        "doubts": doubts,
    });
    if let (Some(why), None) = (&done.incomplete, &done.services) {
        bail!("{why}");
    }
    done.incomplete.iter().for_each(|it| output::error(it));
    print(format, document, &text)?;
    Ok(match done.services {
        _ if done.incomplete.is_some() || !doubts.is_empty() => Exit::NotBuilt,
        // Whoever has stopped a role since the test knows that it is down.
        Some(Services::Down { .. }) if done.left_alone.is_empty() => Exit::Failed,
        Some(Services::Unknown { .. }) => Exit::Inconclusive,
        _ => Exit::Good,
    })
}

fn agrees(preview: &str) -> io::Result<bool> {
    output::error_text(&format!(
        "{preview}Moving a role interrupts it. Roll back? [y/N] "
    ));
    let mut answer = String::new();
    io::stdin().read_line(&mut answer)?;
    Ok(["y", "yes"].contains(&answer.trim().to_lowercase().as_str()))
}

fn describe(
    age: Option<Duration>,
    doubts: &[String],
    heading: &str,
    rollback: &Rollback,
) -> String {
    let Rollback {
        commands,
        left_alone,
        services,
        ..
    } = rollback;
    let Some(age) = age else {
        let text = match doubts {
            [] => {
                "nothing was left behind by this account on this machine\n\
                   only another operator's own `gc` rolls their test back; `looksalive doctor` \
                   shows whether one holds the cluster's lock\n"
            }
            _ => "no ledger is known to be of this cluster, but changes may stand\n",
        };
        return text.to_owned();
    };
    let minutes = age.as_secs() / 60;
    let mut text = format!(
        "the ledger was last written {} h {} min ago\n",
        minutes / 60,
        minutes % 60
    );
    for (heading, lines) in [
        (heading, commands),
        ("changed since, and so left alone", left_alone),
        ("not restored", &rollback.not_restored),
        ("warnings", &rollback.warnings),
    ] {
        if !lines.is_empty() {
            text += &format!("{heading}:\n    {}\n", lines.join("\n    "));
        }
    }
    if commands.is_empty() && rollback.incomplete.is_none() {
        text += "no command is due\n";
    }
    text.extend(services.iter().map(|it| format!("{it}\n")));
    text
}
