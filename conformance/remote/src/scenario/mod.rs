//! Plays the scenario of a lab file on the user's own roles in a real cluster.
//!
//! Start at [`Connection`]. A [`Binding`] maps the lab's objects to the cluster's, and `steps`
//! translates each fault or action into a job. [`RealTarget`] is the player's target. It never
//! blocks, because it also drives the clients: `jobs` sends the commands from one thread, and
//! `polls` has a thread for each node. `effects` reads from the polls whether a job has done what
//! it should.

mod binding;
mod effects;
mod jobs;
mod polls;
mod steps;
mod target;
mod view;

use std::sync::Arc;
use std::time::Duration;

use file::RealCluster;
use play::shell::{End, Finished};
use sessions::DIAGNOSIS_MAX;

use crate::cluster::Cluster;
use crate::dialect;
use crate::factory::{self, Shared};
use crate::look::Look;
use crate::survey::{self, Survey};

pub use binding::Binding;
pub use steps::{Job, Owners, Translator};
pub use target::{RealTarget, RoleState, Trace};

/// A real cluster that is locked against other runs, and has not been changed.
#[derive(Debug)]
pub struct Connection {
    shared: Shared,
    survey: Arc<Survey>,
    /// The roles as they were found.
    found: Look,
}

impl Connection {
    /// Connects to all nodes.
    ///
    /// # Errors
    /// A node is not up, another run has the cluster, or a killed run has left changes.
    pub fn open(file: &RealCluster, progress: fn(&str)) -> Result<Self, String> {
        let mut guarded = factory::guard(file, progress).map_err(|why| why.to_string())?;
        if !guarded
            .journal
            .owed()
            .map_err(|why| why.to_string())?
            .is_empty()
        {
            return Err(factory::CHANGES_STAND.to_owned());
        }
        let survey = Arc::new(survey::fit(&mut guarded.cluster)?);
        let found = polls::any(&mut guarded.cluster, &survey)?;
        Ok(Self {
            shared: factory::share(guarded),
            survey,
            found,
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
    let command = dialect::of(file).run_line(line);
    let answer = match Cluster::new(file.clone()).ask(alias, &command, timeout + DIAGNOSIS_MAX) {
        Ok(answer) => answer,
        Err(why) => return Finished::silent(End::NotStarted(why)),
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
