//! `looksalive fault` and `heal`: faults in a running lab, or in a standalone target or directory.
//!
//! The fault is written as in a lab file. A standalone service gets it through its control socket.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use admin_api::Request;

use clap::Args;

use crate::real::control::{self, send};
use crate::running::requests;
use crate::terminal::exit::Exit;
use crate::terminal::output;

/// Inject a fault into a running lab, target or directory
#[derive(Debug, Args)]
#[command(after_help = format!(
    "Faults of a lab are those of lab files (docs/lab-file.md), for example:\n  \
     {{node: n1, do: power-off, for: 30s}}\n  \
     {{node: owner-of(app), do: freeze}}\n  \
     {{partition: {{between: [n1, [n2, n3]]}}}}\n  \
     {{resource: app/prog, do: fail}}{}",
    control::help()
))]
pub(crate) struct Fault {
    /// Control socket of a standalone `target` or `directory`, as given to its `--control`
    #[arg(long, value_name = "PATH")]
    control: Option<PathBuf>,
    /// The lab, optional if only one is running, and the fault: `NODE ACTION`, `KIND NAME ACTION`,
    /// or YAML as in a lab file
    #[arg(value_name = "[LAB] FAULT", num_args = 1..=4, required = true)]
    words: Vec<String>,
    /// End a fault that is given in words after this time
    #[arg(long = "for", value_name = "TIME", value_parser = crate::arguments::units::duration)]
    length: Option<Duration>,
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
    /// Return when the nodes and roles are back and the cluster has settled; with --node, other
    /// nodes need not be up. What an administrator has stopped or taken offline stays so
    #[arg(long, conflicts_with = "control")]
    wait: bool,
    /// Exit with 3 if they are not back after this time
    #[arg(long, value_name = "TIME", requires = "wait")]
    #[arg(default_value = "5m", value_parser = crate::arguments::units::duration)]
    timeout: Duration,
}

/// The keys of a fault's target that may stand before its name.
const KINDS: [&str; 9] = [
    "node",
    "site",
    "resource",
    "network",
    "nic",
    "lun",
    "array",
    "witness",
    "directory",
];

impl Fault {
    /// Returns the lab and the fault as YAML; `None` if the words have no known form.
    pub(crate) fn parse(&self) -> Option<(Option<&str>, String)> {
        let words = Vec::from_iter(self.words.iter().map(String::as_str));
        let is_word = |it: &str| it.chars().all(|it| it.is_ascii_alphabetic() || it == '-');
        let yaml = |kind: &str, name: &str, action: &str| {
            let length = self.length.map(|it| format!(", for: {}ms", it.as_millis()));
            format!(
                "{{ {kind}: {}, do: {action}{} }}",
                lab_file::edit::quote(name),
                length.unwrap_or_default()
            )
        };
        let (lab, fault) = match &words[..] {
            [lab @ .., kind, name, action] if is_word(action) && KINDS.contains(kind) => {
                (lab, yaml(kind, name, action))
            }
            [lab @ .., name, action] if is_word(action) => (
                lab,
                yaml(
                    if name.contains('/') {
                        "resource"
                    } else {
                        "node"
                    },
                    name,
                    action,
                ),
            ),
            [lab @ .., fault] if self.length.is_none() => (lab, (*fault).to_owned()),
            _ => return None,
        };
        (lab.len() <= 1).then(|| (lab.first().copied(), fault))
    }

    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let Some((lab, fault)) = self.parse() else {
            output::error(
                "write `n1 power-off --for 30s`, or '{ node: n1, do: power-off, for: 30s }'",
            );
            return Ok(Exit::Usage);
        };
        let done = format!("injected {fault}");
        let Some(control) = &self.control else {
            return requests::send_request(lab, &Request::Fault { fault }, &done);
        };
        if let Some(lab) = lab {
            output::error(&format!("a lab (`{lab}`) cannot be given with --control"));
            return Ok(Exit::Usage);
        }
        match lab_file::words::words(&fault) {
            Ok(words) => send(control, &words, &done),
            Err(problem) => {
                output::error(problem.trim_end());
                Ok(Exit::Usage)
            }
        }
    }
}

impl Heal {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let done = self
            .node
            .as_ref()
            .map_or("ended all faults".to_owned(), |it| {
                format!("ended the faults of {it}")
            });
        if let Some(control) = &self.control {
            let words = [("heal".to_owned(), vec!["all".to_owned()])];
            return send(control, &words, &done);
        }
        let node = self.node.clone();
        let request = node.map_or(Request::Heal, |node| Request::HealNode { node });
        match requests::send_request(self.lab.as_deref(), &request, &done)? {
            Exit::Good if self.wait => self.await_recovery(),
            exit => Ok(exit),
        }
    }

    fn await_recovery(self) -> anyhow::Result<Exit> {
        let began = Instant::now();
        let folder = match requests::find(self.lab.as_deref()) {
            Ok(folder) => folder,
            Err(exit) => return Ok(exit),
        };
        output::error("waiting until the nodes and roles are back");
        let request = Request::Recovery { node: self.node };
        let pending = requests::await_readiness(&folder, &request, self.timeout)?;
        anyhow::ensure!(
            pending.is_empty(),
            "the lab has not recovered within {}; allow more time with --timeout, or repair \
             this:\n{}",
            lab_file::span_text(self.timeout),
            pending.join("\n")
        );
        let seconds = began.elapsed().as_secs_f64();
        output::error(&format!("the lab has recovered after {seconds:.1} s"));
        Ok(Exit::Good)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_become_the_fault_of_a_lab_file() {
        for (words, lab, yaml) in [
            ("n1|power-off", None, "{ node: n1, do: power-off }"),
            (
                "mine|network|lan|down",
                Some("mine"),
                "{ network: lan, do: down }",
            ),
            ("mine|{ a: b }", Some("mine"), "{ a: b }"),
        ] {
            let fault = Fault {
                control: None,
                words: words.split('|').map(str::to_owned).collect(),
                length: None,
            };
            assert_eq!(fault.parse(), Some((lab, yaml.to_owned())));
        }
    }
}
