//! The sentences about what is down and about the way back, for all forms of the report.

use std::collections::BTreeMap;

use serde::Serialize;

use super::{Step, StepOutcome};
use crate::finding::and;
use crate::{Down, DownKind, Evidence, Report};

/// The first part of a report, as sentences.
#[derive(Clone, Debug, Serialize)]
pub struct Overview {
    /// The heading of what is down.
    pub heading: &'static str,
    /// A sentence for each object, or for several of one kind, state and incident.
    pub down: Vec<String>,
    /// What the sentences rest on, if they may be out of date.
    pub caveat: Option<String>,
    /// For each step of the recovery, its text with the result of its trial.
    pub steps: Vec<String>,
}

impl Step {
    fn sentence(&self, is_played: bool) -> String {
        let remark = self.remark.as_deref().unwrap_or_default();
        let trial = match self.trial {
            StepOutcome::Worked => " On the copy this worked.".to_owned(),
            StepOutcome::Failed => format!(" On the copy this did NOT work: {remark}."),
            StepOutcome::Untested if is_played => format!(" Untested: {remark}."),
            StepOutcome::Untested | StepOutcome::Outside => String::new(),
        };
        format!("{}{trial}", self.text)
    }
}

/// Describes objects of one kind, state and incident.
fn sentence(alike: &[&Down]) -> String {
    let first = alike[0];
    let noun = match first.kind {
        DownKind::Cluster => "cluster",
        DownKind::Node | DownKind::QuarantinedNode => "node",
        DownKind::Witness => "witness",
        DownKind::Volume => "volume",
        DownKind::Role => "role",
        DownKind::Resource => "resource",
        DownKind::SqlInstance => "SQL Server instance",
        DownKind::Database => "database",
        DownKind::DisconnectedReplica => "replica on",
        DownKind::SuspendedReplica if first.is_database => "database",
        DownKind::SuspendedReplica => "replica of",
    };
    let names = and(alike.iter().filter_map(|it| it.name.as_deref()));
    let state = &first.state;
    let mut text = match names {
        None if noun == "node" => format!("A node {state}"),
        None => format!("The {noun} {state}"),
        Some(names) if alike.len() > 1 && !noun.contains(' ') => {
            format!("Each of {} {noun}s ({names}) {state}", alike.len())
        }
        Some(name) if name.starts_with("node ") => format!("The {name} {state}"),
        Some(name) => format!("The {noun} {name} {state}"),
    };
    let since = alike.iter().filter_map(|it| it.since).min();
    let facts = [
        since.map(|it| format!("since {it}")),
        first.incident.map(|it| format!("incident {it}")),
    ];
    let facts = Vec::from_iter(facts.into_iter().flatten());
    text.extend((!facts.is_empty()).then(|| format!(" ({})", facts.join(", "))));
    text + "."
}

/// Returns why some objects may be back.
fn caveat(down: &[Down]) -> Option<String> {
    let disputed = |is_listed: bool| {
        let all = down.iter().filter(|it| it.is_disputed);
        let all = all.filter(|it| (it.evidence == Evidence::Listing) == is_listed);
        and(all.map(|it| match it.kind {
            DownKind::Cluster => "the cluster",
            DownKind::Witness => "the witness",
            _ => it.name.as_deref().unwrap_or("a node"),
        }))
    };
    let is_extract = down.iter().any(|it| it.evidence == Evidence::Extract);
    let sentences = [
        is_extract.then(|| {
            "No row shows a return, but events, extracts and other nodes' logs need not have one."
                .to_owned()
        }),
        disputed(false)
            .map(|it| format!("The listing shows {it} running, but may be older than the logs.")),
        disputed(true).map(|it| {
            let caveat = "and may be older than the return in the logs";
            format!("Only the listing shows {it} down, {caveat}.")
        }),
    ];
    let sentences = Vec::from_iter(sentences.into_iter().flatten());
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

impl Report {
    /// Returns what is still down and the way back; `None` if nothing was down at any time.
    #[must_use]
    pub fn overview(&self) -> Option<Overview> {
        let has_failure = self.incidents.iter().any(|it| it.class.is_failure());
        let mut alike = BTreeMap::<_, Vec<_>>::new();
        for down in &self.down {
            alike
                .entry((down.kind, down.incident, &down.state))
                .or_default()
                .push(down);
        }
        let heading = match () {
            () if self.down.is_empty() && !has_failure => return None,
            () if self.down.is_empty() => "Nothing is known to be down at the end of the logs.",
            () if self.down.iter().all(|it| it.evidence == Evidence::Listing) => {
                "Still down, as the listing shows:"
            }
            () => "Still down at the end of the logs:",
        };
        let is_played = self.recovery.steps.iter().any(|it| it.remark.is_some());
        Some(Overview {
            heading,
            down: alike.values().map(|it| sentence(it)).collect(),
            caveat: caveat(&self.down),
            steps: self
                .recovery
                .steps
                .iter()
                .map(|it| it.sentence(is_played))
                .collect(),
        })
    }
}
