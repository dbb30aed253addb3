//! Reports the programs and workloads that the simulator does not run, so that its results are not
//! mistaken for those of the user's application.

use std::fmt;

use lab_file::model::{Lab, Workload};
use serde::{Deserialize, Serialize};

use crate::arguments::backend::Backend;
use crate::terminal::exit::Exit;

/// Programs and workloads that a simulation did not run.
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
    /// `looksalive swarm`, which runs no workload that nothing checks.
    pub(crate) fn of(lab: &Lab, is_swarm: bool) -> Option<Self> {
        let session = sim::open(lab.clone(), sim::Options::new(0)).ok()?;
        let programs = session.world().plan.program_names();
        let workloads = lab.workloads.iter();
        let lasting = lab_file::edit::lasting_workloads(&lab.text).unwrap_or_default();
        let is_checked = |it: &Workload| !it.verify.is_empty() || lasting.contains(&it.name);
        let workloads =
            workloads.filter(|it| it.commands.is_some() || (is_swarm && !is_checked(it)));
        let workloads: Vec<&str> = workloads.map(|it| it.name.as_str()).collect();
        let parts = [("programs", programs), ("workloads", workloads.join(", "))];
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
