//! The steps that bring back what is down, the safest first, and their trial on a copy of the
//! cluster. Nothing here changes a real cluster.

mod copies;
mod failovers;
mod last_resorts;
mod plan;
mod repairs;
mod replicas;
mod text;

use std::collections::BTreeSet;

use audit::{
    Action, DamagedCopy, DownObject, GroupHistory, Progress, RepairAttempt, ReplicationReversal,
    SimulatedCluster,
};
use logs::{Logs, Time};
use serde::Serialize;

use crate::finding::and;
use crate::objects::is_clustered_instance;
use crate::present::Past;
use crate::{Down, DownKind, Incident, present};

pub use text::Overview;

/// What came of a step on the copy of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum StepOutcome {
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
    pub trial: StepOutcome,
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
    /// Why a copy cannot show whether it works.
    #[serde(skip)]
    doubt: Option<&'static str>,
}

/// The way back from the present state.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Recovery {
    /// The steps, in their order.
    pub steps: Vec<Step>,
    /// Whether and how they were tested, as a sentence; empty without steps.
    pub testing: String,
    /// What the copy has to go through to be like the cluster.
    #[serde(skip)]
    histories: Vec<GroupHistory>,
    /// The replications whose source is lost, each with the roles and volumes that need it.
    #[serde(skip)]
    turns: Vec<(ReplicationReversal, Vec<DownObject>)>,
}

impl Step {
    fn new(text: impl Into<String>, actions: Vec<Action>, restores: Vec<DownObject>) -> Self {
        Self {
            text: text.into(),
            commands: actions.iter().map(Action::powershell).collect(),
            is_alternative: false,
            risk: None,
            trial: StepOutcome::Untested,
            remark: None,
            actions,
            prerequisites: Vec::new(),
            restores,
            doubt: None,
        }
    }

    /// Returns a step that checks or repairs something outside the cluster.
    fn outside(text: impl Into<String>, commands: impl IntoIterator<Item = String>) -> Self {
        Self {
            commands: commands.into_iter().collect(),
            trial: StepOutcome::Outside,
            ..Self::new(text, Vec::new(), Vec::new())
        }
    }

    fn into_alternative(mut self, risk: Option<String>) -> Self {
        (self.is_alternative, self.risk) = (true, risk);
        self
    }

    /// Plays the step. It stays untested unless the copy has its objects down, and in their real
    /// state. Of the objects that are `unreplicated`, the copy lacks the replication.
    fn play(
        &mut self,
        copy: &DamagedCopy<'_>,
        attempt: &mut RepairAttempt<'_, '_>,
        unreplicated: &[&DownObject],
    ) {
        let lacks_history =
            |it: &DownObject| matches!(it, DownObject::Role(role) if copy.lacks_history(role));
        let needs_copy = |it: &DownObject| unreplicated.contains(&it);
        // A forced failover takes a replica in any state.
        let is_forced = self
            .actions
            .iter()
            .any(|it| matches!(it, Action::ForceFailover(_)));
        let doubt = match () {
            () if self.restores.iter().any(needs_copy) => Some("the copy lacks the replication"),
            () if !is_forced && self.restores.iter().any(lacks_history) => {
                Some("the copy does not know which replica was the primary")
            }
            () => self.doubt,
        };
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
        self.remark = doubt.map(str::to_owned).or(self.remark.take());
        let down = attempt.wait_for(&self.restores);
        match and(down.iter().map(String::as_str)) {
            _ if self.remark.is_some() => {}
            None => self.trial = StepOutcome::Worked,
            Some(names) => {
                let refusal = refusal.map(|it| format!(": {it}")).unwrap_or_default();
                (self.trial, self.remark) = (
                    StepOutcome::Failed,
                    Some(format!("{names} stayed down{refusal}")),
                );
            }
        }
    }
}

impl Recovery {
    pub(crate) fn of(
        logs: &Logs,
        past: &Past<'_>,
        down: &[Down],
        incidents: &[Incident],
        cluster: Option<&SimulatedCluster>,
    ) -> Self {
        if down.is_empty() {
            return Self::default();
        }
        let listed = cluster.and_then(|it| it.subject().listing());
        let listing = listed.or_else(|| cluster?.snapshot());
        let has_clustered_instance = down.iter().any(|it| it.kind == DownKind::SqlInstance)
            && logs.facts.iter().any(|it| is_clustered_instance(logs, it));
        // A gathered listing says which nodes are paused.
        let drained = match logs.is_gathered && listing.is_some() {
            true => BTreeSet::new(),
            false => present::drained(logs, Time(i64::MAX)),
        };
        let mut plan = plan::Plan {
            down,
            incidents,
            listing,
            is_listed: listed.is_some(),
            past,
            groups: Vec::new(),
            lost_sources: Vec::new(),
            has_copies: false,
            has_clustered_instance,
            drained,
        };
        plan.groups = plan.availability_groups(logs);
        plan.find_lost_sources(logs, cluster);
        let steps = plan.steps();
        let testing = match listing {
            _ if steps.is_empty() => "",
            Some(_) => "These steps are untested.",
            None => {
                "These steps are untested; with the cluster's listing (`looksalive import \
                 --commands`) among the files, they are tried on a copy of it."
            }
        };
        Self {
            steps,
            testing: testing.to_owned(),
            histories: plan
                .groups
                .iter()
                .filter_map(replicas::Replicas::history)
                .collect(),
            turns: plan
                .lost_sources
                .into_iter()
                .map(|it| (it.turn, it.users))
                .collect(),
        }
    }

    /// Plays the steps in order on a copy of `cluster` with these objects `down`. Each alternative
    /// is played on the damaged copy by itself.
    pub(crate) fn play(
        &mut self,
        cluster: &SimulatedCluster,
        down: &[Down],
        progress: Progress<'_>,
    ) {
        let count = self.steps.len();
        if self.steps.iter().all(|it| it.actions.is_empty()) {
            if count > 0 {
                self.testing = "These steps are untested: a copy cannot run them.".to_owned();
            }
            return;
        }
        progress("trying the way back", 0, count);
        let copy = match DamagedCopy::of(
            cluster,
            &Vec::from_iter(down.iter().filter_map(Down::target)),
            &self.histories,
            self.steps.iter().flat_map(|it| &it.actions),
        ) {
            Ok(copy) => copy,
            Err(why) => return self.testing = format!("These steps are untested: {why}."),
        };
        let unplayable = self.turns.iter().filter(|(turn, _)| !copy.can_turn(turn));
        let unreplicated = Vec::from_iter(unplayable.flat_map(|(_, users)| users));
        let mut attempt = copy.attempt();
        for (index, step) in self.steps.iter_mut().enumerate() {
            progress("trying the way back", index, count);
            match step.is_alternative {
                _ if step.trial == StepOutcome::Outside => {}
                true => step.play(&copy, &mut copy.attempt(), &unreplicated),
                false => step.play(&copy, &mut attempt, &unreplicated),
            }
        }
        let testing = "These steps were tried on a copy of the cluster. The copy takes the cause \
                       of each failure as repaired, and runs none of your programs.";
        self.testing = testing.to_owned();
    }
}
