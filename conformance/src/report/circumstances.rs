//! Says what a report has tested, for a reader who has not seen the command.

use std::collections::BTreeSet;

use serde::Serialize;

use super::{Report, counted};
use crate::case::Verdict;

/// The selection and the clock of a run on a cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Circumstances {
    /// The filter that selected the cases.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub filter: Option<String>,
    /// The shard that ran, as `(i, n)`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shard: Option<(u64, u64)>,
    /// How many times as fast as real time the cluster's clock ran; `None` in virtual time.
    pub speed: Option<u32>,
    /// The number of cases in the whole suite.
    pub cases_in_suite: usize,
}

impl Report {
    /// Returns the name of the real cluster, or else of the subject.
    #[must_use]
    pub fn name(&self) -> &str {
        self.cluster.as_ref().map_or(&self.subject, |it| &it.name)
    }

    /// Returns what was tested, as labelled facts. Only a run on a cluster has them.
    #[must_use]
    pub fn facts(&self) -> Vec<(&'static str, String)> {
        let Some(circumstances) = &self.circumstances else {
            return Vec::new();
        };
        let clock = match circumstances.speed {
            None => "virtual time".to_owned(),
            Some(1) => "real time".to_owned(),
            Some(speed) => {
                format!("{speed} times as fast as real time; all times are by that clock")
            }
        };
        vec![
            ("Subject", self.subject_in_words()),
            ("Release", self.release_in_words()),
            ("Selection", self.selection_in_words(circumstances)),
            ("Clock", clock),
        ]
    }

    /// Returns the facts as lines of text.
    pub(crate) fn fact_lines(&self) -> impl Iterator<Item = String> {
        let facts = self.facts().into_iter();
        facts.map(|(label, fact)| format!("{}: {fact}", label.to_lowercase()))
    }

    fn subject_in_words(&self) -> String {
        let Some(cluster) = &self.cluster else {
            let place = match self.subject.as_str() {
                "sim" => "in its simulator",
                "docker" => "in containers",
                _ => "as local processes",
            };
            return format!("the emulator of looksalive, {place}");
        };
        let witness = match cluster.witness.as_str() {
            "none" => "no witness".to_owned(),
            "device" => "quorum device".to_owned(),
            kind => format!("{kind} witness"),
        };
        let nodes = counted(cluster.nodes.len(), "node");
        format!(
            "a real cluster: {nodes} ({}), {witness}",
            cluster.nodes.join(", ")
        )
    }

    fn release_in_words(&self) -> String {
        if let Some(cluster) = &self.cluster {
            return cluster.release();
        }
        let releases = Vec::from_iter(self.releases().into_iter().flatten());
        match releases.as_slice() {
            [] => "none".to_owned(),
            [one] => format!("emulated Windows Server {one}"),
            [first, .., last] => {
                let count = releases.len();
                format!("emulated Windows Server {first} to {last}, {count} releases")
            }
        }
    }

    fn selection_in_words(&self, circumstances: &Circumstances) -> String {
        let filter = circumstances
            .filter
            .iter()
            .map(|it| format!("filter “{it}”"));
        let profile = self.profile.map(|it| format!("profile {it}"));
        let shard = circumstances
            .shard
            .map(|(i, n)| format!("shard {i} of {n}"));
        let mut by = Vec::from_iter(filter.chain(profile).chain(shard)).join(", ");
        let mut left_out = "left out";
        if by.is_empty() {
            (by, left_out) = ("no filter".to_owned(), "only for other releases of Windows");
        }
        let selected = BTreeSet::from_iter(self.cases.iter().map(|it| &it.case)).len();
        let ran = self
            .cases
            .iter()
            .filter(|it| it.verdict != Verdict::NotApplicable);
        let ran = BTreeSet::from_iter(ran.map(|it| &it.case)).len();
        let all = circumstances.cases_in_suite;
        let mut words = format!("{by}: {ran} of {all} cases ran");
        for (count, what) in [
            (all.saturating_sub(selected), left_out),
            (selected - ran, "not applicable"),
        ] {
            if count > 0 {
                words += &format!(", {count} {what}");
            }
        }
        words
    }

    /// Returns the releases of the runs, oldest first.
    pub(crate) fn releases(&self) -> BTreeSet<Option<&str>> {
        self.cases
            .iter()
            .map(|it| it.generation.as_deref())
            .collect()
    }
}
