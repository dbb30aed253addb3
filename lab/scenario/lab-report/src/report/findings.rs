//! Findings: overlaps (periods in which several nodes run one resource or serve one address) that
//! follow from the cluster's settings. They do not fail a run, and Windows has them too.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use lab_backend::backend::Backend;
use lab_backend::checkers::{Overlap, Reason};
use lab_backend::millis::Millis;
use serde::Serialize;

/// A period in which a node still ran something that another node had already taken over.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct LateStop {
    /// The reason why the node had not stopped.
    pub reason: Reason,
    /// The node that was late to stop.
    pub node: String,
    /// The description of the main overlap: two primary replicas of SQL Server if there were such,
    /// or else the resource that overlapped longest.
    pub what: String,
    /// The other overlaps in that period.
    pub also: BTreeSet<String>,
    /// When the first overlap began.
    pub at: Millis,
    /// The time until the last overlap ended, at most to the end of the run.
    pub took: Millis,
    /// The settings that decide the length, with their values.
    pub settings: BTreeMap<String, String>,
    /// A sentence with the main overlap, its length and its reason.
    pub text: String,
}

impl LateStop {
    /// Returns the findings of a run so far, in the order in which they began.
    #[must_use]
    pub fn all(world: &dyn Backend) -> Vec<Self> {
        let all = world.checkers.overlaps();
        let mut overlaps: Vec<_> = all.filter(|it| it.exempt.reason.is_finding()).collect();
        let cause = |it: &Overlap| (it.exempt.late, it.exempt.reason);
        overlaps.sort_by_key(|it| (cause(it), it.from));
        let mut episodes: Vec<(Vec<&Overlap>, base::Timestamp)> = Vec::new();
        for overlap in overlaps {
            let end = overlap.until.unwrap_or(world.now());
            match episodes.last_mut() {
                Some((parts, until))
                    if cause(parts[0]) == cause(overlap) && overlap.from <= *until =>
                {
                    parts.push(overlap);
                    *until = end.max(*until);
                }
                _ => episodes.push((vec![overlap], end)),
            }
        }
        episodes.sort_by_key(|(parts, _)| parts[0].from);
        let episodes = episodes.iter();
        episodes
            .filter_map(|(parts, until)| Self::of(parts, *until, world))
            .collect()
    }

    fn of(parts: &[&Overlap], until: base::Timestamp, world: &dyn Backend) -> Option<Self> {
        // Two primary replicas matter more than two owners of their listener's address.
        let rank = |it: &&&Overlap| {
            let is_replica = it.checker == "one-primary-replica";
            let length = it.length(until);
            (is_replica, it.exempt.resource.is_some(), length)
        };
        let first = parts.first()?;
        let main = parts.iter().max_by_key(rank)?;
        let node = world.plan.names.of_node(main.exempt.late?);
        let what = &main.exempt.what;
        let why = match main.exempt.reason {
            Reason::Lease => format!("the lease of {node} had not expired"),
            _ => format!("{node} was lost and had not stopped yet"),
        };
        let settings = main.settings.iter();
        let settings: Vec<_> = settings
            .map(|(name, value)| format!("{name} {value}"))
            .collect();
        let text = format!(
            "{what} for {:.1} s: {why} ({})",
            main.length(until).as_secs_f64(),
            settings.join(", ")
        );
        let others = parts
            .iter()
            .map(|it| &it.exempt.what)
            .filter(|it| *it != what);
        Some(Self {
            reason: main.exempt.reason,
            node,
            what: what.clone(),
            also: others.cloned().collect(),
            at: first.from.into(),
            took: until.since(first.from).into(),
            settings: main.settings.iter().cloned().collect(),
            text,
        })
    }
}

impl fmt::Display for LateStop {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "at {:.1} s, {}", self.at.seconds(), self.text)
    }
}
