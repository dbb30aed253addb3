//! Assertions that are made for each node, so that a report can show all nodes side by side.

use std::collections::BTreeMap;

use super::Trial;
use crate::case::Stop;
use crate::measurement::{Measurement, NodeMeasurement, Weight};

/// The maximum number of problems in a failure's reason; the report's table has all.
const PROBLEMS_MAX: usize = 3;

/// The measurement on one node.
#[derive(Debug)]
pub(crate) struct NodeResult {
    pub(crate) node: String,
    /// The value with its unit, or what happened instead.
    pub(crate) measured: String,
    /// The problem, as a phrase that can follow "On NODE,".
    pub(crate) problem: Option<String>,
}

impl Trial<'_> {
    /// Records one measurement for each node. [`Self::all_nodes_are_right`] asserts the results.
    pub(crate) fn on_nodes(
        &mut self,
        (what, expected): (&str, &str),
        results: impl IntoIterator<Item = NodeResult>,
    ) {
        for mut result in results {
            if self.is_cut_short && result.problem.take().is_some() {
                "not finished".clone_into(&mut result.measured);
            }
            let holds = result.problem.is_none();
            let measurement = Measurement {
                what: what.to_owned(),
                expected: expected.to_owned(),
                measured: result.measured,
            };
            let measured = format!("{} on {}", measurement.measured, result.node);
            self.offer((Weight::Time, holds), what, expected.to_owned(), measured);
            self.on_nodes.push(NodeMeasurement {
                node: result.node,
                measurement,
                problem: result.problem,
            });
        }
    }

    /// Asserts that no measurement of a node has a problem.
    ///
    /// # Errors
    /// Failed with each problem and its nodes.
    pub(crate) fn all_nodes_are_right(&mut self) -> Result<(), Stop> {
        self.assertions += 1;
        let mut problems: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for NodeMeasurement { node, problem, .. } in &self.on_nodes {
            if let Some(problem) = problem {
                problems.entry(problem).or_default().push(node);
            }
        }
        if problems.is_empty() && self.is_cut_short {
            return Err(Stop::Inconclusive(
                "the case ended before all nodes were measured".to_owned(),
            ));
        }
        if problems.is_empty() || self.rehearsing {
            return Ok(());
        }
        let sentence = |(problem, nodes): (&&str, &Vec<&str>)| {
            let (others, last) = nodes.split_at(nodes.len() - 1);
            let and = if others.is_empty() { "" } else { " and " };
            format!("On {}{and}{}, {problem}.", others.join(", "), last.concat())
        };
        let mut text: Vec<String> = problems.iter().take(PROBLEMS_MAX).map(sentence).collect();
        if let more @ 1.. = problems.len().saturating_sub(PROBLEMS_MAX) {
            text.push(format!("Further problems: {more}."));
        }
        Err(Stop::Failed(text.join(" ")))
    }
}
