//! The steps that bring back what is down, the safest first, and their trial on a copy of the
//! cluster. Nothing here changes a real cluster.

mod last_resorts;
mod plan;
mod repairs;
mod text;

use std::collections::BTreeSet;

use admin_api::Snapshot;
use audit::{Action, Attempt, DamagedCopy, DownObject, Progress, Simulated};
use logs::{Logs, Time};
use serde::Serialize;

use crate::finding::and;
use crate::objects::is_clustered_instance;
use crate::{Down, DownKind, Incident, present};

pub use text::Overview;

/// What came of a step on the copy of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Trial {
    /// It was not played.
    Untested,
    /// It is a repair outside the cluster, which the copy takes as done.
    Outside,
    /// It brought its objects back.
    Worked,
    /// It did not.
    Failed,
}

/// One step of a [`Recovery`].
#[derive(Clone, Debug, Serialize)]
pub struct Step {
    /// What to do, and when.
    pub text: String,
    /// Its commands, each a line of PowerShell.
    pub commands: Vec<String>,
    /// Whether it is only for the case that the steps before it cannot be taken.
    pub is_alternative: bool,
    /// What it can lose, and what to check before.
    pub risk: Option<String>,
    /// What came of it on the copy.
    pub trial: Trial,
    /// Why it failed on the copy, or was not played there.
    pub remark: Option<String>,
    #[serde(skip)]
    actions: Vec<Action>,
    /// For an alternative, the commands of earlier steps that give it quorum if there is none.
    #[serde(skip)]
    prerequisites: Vec<Action>,
    /// The objects that it brings back.
    #[serde(skip)]
    restores: Vec<DownObject>,
}

/// The way back from the present state.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Recovery {
    /// The steps, in their order.
    pub steps: Vec<Step>,
    /// Whether and how they were tested, as a sentence; empty without steps.
    pub testing: String,
}

impl Step {
    fn new(text: impl Into<String>, actions: Vec<Action>, restores: Vec<DownObject>) -> Self {
        Self {
            text: text.into(),
            commands: actions.iter().map(Action::powershell).collect(),
            is_alternative: false,
            risk: None,
            trial: Trial::Untested,
            remark: None,
            actions,
            prerequisites: Vec::new(),
            restores,
        }
    }

    /// Returns a step that checks or repairs something outside the cluster.
    fn outside(text: impl Into<String>, commands: impl IntoIterator<Item = String>) -> Self {
        Self {
            commands: commands.into_iter().collect(),
            trial: Trial::Outside,
            ..Self::new(text, Vec::new(), Vec::new())
        }
    }

    fn into_alternative(mut self, risk: Option<String>) -> Self {
        (self.is_alternative, self.risk) = (true, risk);
        self
    }

    /// Plays the step, unless the copy does not have its objects down.
    fn play(&mut self, copy: &DamagedCopy<'_>, attempt: &mut Attempt<'_, '_>) {
        let mut refusal = None;
        let prerequisites = self.prerequisites.iter().filter(|_| !copy.has_quorum());
        for action in prerequisites.chain(&self.actions) {
            match attempt.act(action) {
                Ok(reason) => refusal = refusal.or(reason),
                Err(why) => self.remark = Some(why.to_string()),
            }
        }
        if self.restores.is_empty() || !self.restores.iter().all(|it| copy.has_down(it)) {
            self.remark
                .get_or_insert("the copy does not reproduce that state".to_owned());
        }
        let down = attempt.wait_for(&self.restores);
        match and(down.iter().map(String::as_str)) {
            _ if self.remark.is_some() => {}
            None => self.trial = Trial::Worked,
            Some(names) => {
                let refusal = refusal.map(|it| format!(": {it}")).unwrap_or_default();
                (self.trial, self.remark) =
                    (Trial::Failed, Some(format!("{names} stayed down{refusal}")));
            }
        }
    }
}

impl Recovery {
    pub(crate) fn of(
        logs: &Logs,
        down: &[Down],
        incidents: &[Incident],
        listing: Option<&Snapshot>,
    ) -> Self {
        let has_clustered_instance = down.iter().any(|it| it.kind == DownKind::SqlInstance)
            && logs.facts.iter().any(|it| is_clustered_instance(logs, it));
        // A gathered listing says which nodes are paused.
        let drained = match down.is_empty() || logs.is_gathered && listing.is_some() {
            true => BTreeSet::new(),
            false => present::drained(logs, Time(i64::MAX)),
        };
        let steps = plan::Plan {
            down,
            incidents,
            listing,
            has_clustered_instance,
            drained,
        }
        .steps();
        let testing = match listing {
            _ if steps.is_empty() => "",
            Some(_) => "These steps are untested.",
            None => {
                "These steps are untested; with the cluster's listing (`looksalive import \
                 --commands`) among the files, they are played on a copy of it."
            }
        };
        Self {
            steps,
            testing: testing.to_owned(),
        }
    }

    /// Plays the steps in order on a copy of `cluster` with these objects `down`. Each alternative
    /// is played on the damaged copy by itself.
    pub(crate) fn play(&mut self, cluster: &Simulated, down: &[Down], progress: Progress<'_>) {
        let count = self.steps.len();
        if self.steps.iter().all(|it| it.actions.is_empty()) {
            if count > 0 {
                self.testing = "These steps are untested: a copy cannot play them.".to_owned();
            }
            return;
        }
        progress("playing the way back", 0, count);
        let copy = match DamagedCopy::of(
            cluster,
            &Vec::from_iter(down.iter().filter_map(Down::target)),
            &[],
            self.steps.iter().flat_map(|it| &it.actions),
        ) {
            Ok(copy) => copy,
            Err(why) => return self.testing = format!("These steps are untested: {why}."),
        };
        let mut attempt = copy.attempt();
        for (index, step) in self.steps.iter_mut().enumerate() {
            progress("playing the way back", index, count);
            match step.is_alternative {
                _ if step.trial == Trial::Outside => {}
                true => step.play(&copy, &mut copy.attempt()),
                false => step.play(&copy, &mut attempt),
            }
        }
        let testing = "These steps were played on a copy of the cluster. The copy takes the cause \
                       of each failure as repaired, and runs none of your programs.";
        self.testing = testing.to_owned();
    }
}
