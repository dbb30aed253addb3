//! `looksalive fault` and `heal`: faults in a running lab, or in a standalone target or directory.
//!
//! The fault is written as in a lab file. A standalone service gets it through its control socket.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::time::Duration;

use admin::Request;
use anyhow::{Context, bail};
use clap::Args;

use crate::exit::Exit;
use crate::output;
use crate::real::local;

/// Inject a fault into a running lab, target or directory
#[derive(Debug, Args)]
#[command(after_help = format!(
    "Faults of a lab are those of lab files (docs/lab-file.md), for example:\n  \
     {{node: n1, do: power-off, for: 30s}}\n  \
     {{node: owner-of(app), do: freeze}}\n  \
     {{partition: [[n1], [n2, n3]]}}\n  \
     {{resource: app/prog, do: fail}}\n\n\
     Faults of a standalone target: {}\n\n\
     Faults of a standalone directory: {}", targetd::FORMS, directoryd::FORMS
))]
pub(crate) struct Fault {
    /// Control socket of a standalone `target` or `directory`, as given to its `--control`
    #[arg(long, value_name = "PATH")]
    control: Option<PathBuf>,
    /// The lab, optional if only one is running, and the fault as in a lab file
    #[arg(value_name = "[LAB] YAML", num_args = 1..=2, required = true)]
    words: Vec<String>,
}

/// End all faults of a running lab, target or directory
///
/// In a lab it then recovers the cluster for up to five minutes, as an administrator would: it
/// powers machines on, clears quarantine and brings failed resources online.
#[derive(Debug, Args)]
pub(crate) struct Heal {
    /// Control socket of a standalone `target` or `directory`, as given to its `--control`
    #[arg(long, value_name = "PATH")]
    control: Option<PathBuf>,
    /// The lab; optional if only one lab is running
    #[arg(conflicts_with = "control")]
    lab: Option<String>,
    /// Only end the faults of this node's machine, for example to power it on
    #[arg(long, conflicts_with = "control")]
    node: Option<String>,
}

impl Fault {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let (lab, fault) = match self.words.as_slice() {
            [lab, fault] => (Some(lab.as_str()), fault),
            [fault] => (None, fault),
            _ => bail!("clap lets one or two words through"),
        };
        let Some(control) = self.control else {
            return local::send_request(
                lab,
                &Request::Fault {
                    fault: fault.clone(),
                },
            );
        };
        if let Some(lab) = lab {
            output::error(&format!("a lab (`{lab}`) cannot be given with --control"));
            return Ok(Exit::Usage);
        }
        match file::words::words(fault) {
            Ok(words) => send(&control, &words),
            Err(problem) => {
                output::error(problem.trim_end());
                Ok(Exit::Usage)
            }
        }
    }
}

impl Heal {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        match self.control {
            Some(control) => send(&control, &[("heal".to_owned(), vec!["all".to_owned()])]),
            None => {
                let request = self
                    .node
                    .map_or(Request::Heal, |node| Request::HealNode { node });
                local::send_request(self.lab.as_deref(), &request)
            }
        }
    }
}

/// The timeout for a standalone service's answer.
const DEADLINE: Duration = Duration::from_secs(30);

fn send(control: &Path, words: &[file::words::Field]) -> anyhow::Result<Exit> {
    let where_ = || {
        format!(
            "cannot connect to {}: is the target or directory running?",
            control.display()
        )
    };
    let mut stream = UnixStream::connect(control).with_context(where_)?;
    stream.set_read_timeout(Some(DEADLINE))?;
    let words: BTreeMap<&str, &Vec<String>> = words
        .iter()
        .map(|(key, values)| (key.as_str(), values))
        .collect();
    writeln!(stream, "{}", serde_json::to_string(&words)?)?;
    let mut answer = String::new();
    BufReader::new(stream)
        .read_line(&mut answer)
        .with_context(where_)?;
    let answer: serde_json::Value = serde_json::from_str(&answer)
        .with_context(|| format!("{} is not a looksalive control socket", control.display()))?;
    if answer["ok"] == true {
        return Ok(Exit::Good);
    }
    match answer["error"].as_str() {
        Some(error) => {
            output::error(error);
            Ok(Exit::Usage)
        }
        None => bail!(
            "the service at {} refused without a reason",
            control.display()
        ),
    }
}
