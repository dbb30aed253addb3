//! Reports the programs and workloads that the simulator does not run, so that its results are not
//! mistaken for those of the user's application.

use std::fmt;

use file::model::Lab;
use serde::{Deserialize, Serialize};

use crate::backend::Backend;
use crate::exit::Exit;

/// Programs and workloads that a simulation did not run, and limits that it did not check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct LeftOut {
    /// Their names, in a phrase.
    what: String,
    /// Whether the lab is meant to test them: it has a real client, or names a backend that runs
    /// them.
    inconclusive: bool,
}

impl LeftOut {
    /// Returns what the simulator omits of a lab's scenario, or, with `is_swarm`, of a run of
    /// `looksalive swarm`, which runs no workloads at all and checks no limit.
    pub(crate) fn of(lab: &Lab, is_swarm: bool) -> Option<Self> {
        let session = sim::open(lab.clone(), sim::Options::new(0)).ok()?;
        let programs = session.world().plan.program_names();
        let workloads = lab.workloads.iter();
        let workloads = workloads.filter(|it| is_swarm || it.commands.is_some());
        let workloads: Vec<&str> = workloads.map(|it| it.name.as_str()).collect();
        let has_limit = is_swarm && lab.invariants.failover_max.is_some();
        let limits = if has_limit { "failover-p99" } else { "" };
        let parts = [
            ("programs", programs),
            ("workloads", workloads.join(", ")),
            ("limits", limits.to_owned()),
        ];
        let parts = parts.into_iter().filter(|(_, names)| !names.is_empty());
        let parts: Vec<String> = parts
            .map(|(kind, it)| format!("the {kind} ({it})"))
            .collect();
        (!parts.is_empty()).then(|| Self {
            what: parts.join(" and "),
            inconclusive: Backend::live(lab, None).is_some()
                || lab.workloads.iter().any(|it| it.commands.is_some()),
        })
    }

    /// Turns a good `exit` into an inconclusive one if the simulator has omitted the programs that
    /// the lab is meant to test.
    pub(crate) fn limit(left_out: Option<&Self>, exit: Exit) -> Exit {
        match exit {
            Exit::Good if left_out.is_some_and(|it| it.inconclusive) => Exit::Inconclusive,
            other => other,
        }
    }
}

/// Formats the omission as one line.
impl fmt::Display for LeftOut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "not tested: backend `sim` leaves out {}", self.what)?;
        if self.inconclusive {
            f.write_str(
                ", so this says nothing about the application; use `--backend local` or `docker`",
            )?;
        }
        writeln!(f)
    }
}
