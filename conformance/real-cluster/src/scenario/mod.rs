//! Plays the scenario of a lab file on the user's own roles in a real cluster.
//!
//! Start at [`Connection`]. A [`Binding`] maps the lab's objects to the cluster's, and `steps`
//! translates each fault or action into a job. [`RealTarget`] is the player's target, and
//! supervises the run. It runs in one thread and does not wait for answers, because it also drives
//! the clients: `jobs` sends the commands while the nodes are polled. `effects` reads from the
//! polls whether a job has done what it should.
//!
//! The supervisor's rules have a file each: `sight` says what the polls prove, `ready` when a step
//! may begin, `unplanned` and `clients` which changes and silences no step explains, and `limit`
//! when an outage is too long. They also apply during the `rollback`; `ending` sums the run up.

mod binding;
mod clients;
mod effects;
mod ending;
mod forecast;
mod jobs;
mod limit;
mod progress;
mod ready;
mod rollback;
mod settling;
mod sight;
mod steps;
mod target;
mod unplanned;
mod view;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use lab_backend::shell::{End, Finished};
use lab_file::RealCluster;
use remote_sessions::connect_timeout;

use crate::cluster::Cluster;
use crate::environment::{Environment, Request};
use crate::look::Look;
use crate::survey::{Paused, Survey};
use crate::undo::{CHANGES_STAND, Guarded};

pub use binding::Binding;
pub use ending::Trace;
pub use forecast::Consequences;
pub use ready::REPAIR_MAX;
pub use rollback::RollbackStep;
pub use steps::{Job, Owners, Translator};
pub use target::{RealTarget, RoleState, Terms};

/// A real cluster that is locked against other runs, and has not been changed.
#[derive(Debug)]
pub struct Connection {
    guarded: Guarded,
    survey: Arc<Survey>,
    /// The roles as they were found.
    found: Look,
}

impl Connection {
    /// Connects to all nodes.
    ///
    /// # Errors
    /// A node is no member, another run has the cluster, or a killed run has left changes.
    pub fn open(file: &RealCluster, progress: fn(&str)) -> Result<Self, String> {
        Self::of(Guarded::open(file, progress)?)
    }

    /// Connects like [`Self::open`] in any environment, with the ledgers below `root`.
    ///
    /// # Errors
    /// As for [`Self::open`].
    pub fn within(
        file: &RealCluster,
        environment: Arc<dyn Environment>,
        root: &Path,
    ) -> Result<Self, String> {
        Self::of(Guarded::within(file, environment, root)?)
    }

    fn of(mut guarded: Guarded) -> Result<Self, String> {
        guarded.check_ledgers()?;
        if !guarded.owed()?.is_empty() {
            return Err(CHANGES_STAND.to_owned());
        }
        let mut survey = guarded.survey(Paused::Accepted)?;
        survey.read_roles(&mut guarded.cluster)?;
        let found = survey.reports.values().next();
        Ok(Self {
            guarded,
            found: found.ok_or("the cluster has no node")?.clone(),
            survey: Arc::new(survey),
        })
    }

    /// Returns the cluster as it was found.
    #[must_use]
    pub fn survey(&self) -> &Survey {
        &self.survey
    }
}

/// Runs a command line on a node, which is named as in the subject file, in a session of its own.
#[must_use]
pub fn run_on_node(file: &RealCluster, alias: &str, line: &str, timeout: Duration) -> Finished {
    let answer =
        match Cluster::new(file).ask(alias, Request::Line(line), timeout + connect_timeout()) {
            Ok(answer) => answer,
            Err(why) => return Finished::silent(End::NotStarted(why.into())),
        };
    let failure = answer
        .text
        .strip_prefix("exit code ")
        .and_then(|it| it.split_once(':'));
    let (code, output) = match failure.filter(|_| !answer.ok) {
        Some((code, output)) => (code.parse().unwrap_or(1), output),
        None => ((!answer.ok).into(), answer.text.as_str()),
    };
    Finished {
        stdout: output.to_owned(),
        ..Finished::silent(End::Exited(code))
    }
}
