//! Rule: the logic packages ask whether a Windows Server release has a feature, and never compare
//! releases.

use super::{Config, Problem};
use crate::tree::Tree;

const OPERATORS: [&str; 6] = ["==", "!=", ">=", "<=", " >", " <"];

pub(super) fn check(tree: &Tree, config: &Config) -> Vec<Problem> {
    let advice = "ask `has(Feature::…)` instead of comparing releases";
    let logic = tree.ending(".rs");
    let logic = logic.filter(|(path, _)| path.starts_with(&config.purity.below));
    let problems = logic.flat_map(|(path, text)| {
        let lines = (1..).zip(text.lines()).filter(|(_, line)| compares(line));
        lines.map(move |(number, _)| Problem::new(path, number, "release-comparison", advice))
    });
    problems.collect()
}

fn compares(line: &str) -> bool {
    line.match_indices("Generation::V").any(|(at, _)| {
        let before = line[..at].trim_end_matches("base::").trim_end();
        OPERATORS.iter().any(|it| before.ends_with(it))
    })
}
