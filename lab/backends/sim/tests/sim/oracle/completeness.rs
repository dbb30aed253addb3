//! The generator draws everything that the schema of lab files has.

use serde_json::Value;

use crate::oracle::{generator, trial};

/// How many seeds are searched for each word.
const SEEDS: usize = 20_000;

/// What is not drawn, with the reason.
#[rustfmt::skip]
const LEFT_OUT: &[(&str, &str)] = &[
    ("do: exec", "the simulator runs no commands"),
    ("exec", "the simulator runs no commands"),
    ("exit", "it goes with `exec`"),
    ("timeout", "it goes with `exec`"),
    ("kind: command", "the simulator runs no commands"),
    ("node-memory", "it measures the process that plays all labs of the search"),
    ("group", "it is another spelling of `role`"),
];

/// The drawn labs, in which words are looked for.
struct Drawn {
    labs: Vec<String>,
    missing: Vec<String>,
}

impl Drawn {
    /// Searches the labs in the order of their seeds, and draws as many as that takes.
    fn search<T>(&mut self, test: impl Fn(&str) -> Option<T>) -> Option<T> {
        (0..SEEDS).find_map(|place| {
            if place == self.labs.len() {
                self.labs.push(generator::lab(place as u64 + 1));
            }
            test(&self.labs[place])
        })
    }

    /// Requires each key, or key with its value, in a valid lab: on one line, between two texts.
    fn require(&mut self, (start, end): (&str, &str), words: impl IntoIterator<Item = String>) {
        for word in words {
            let is_word = |pair: &str| {
                let rest = pair.trim().strip_prefix(&word);
                rest.is_some_and(|it| it.is_empty() || it.starts_with(':'))
            };
            let has_word = |line: &str| {
                let rest = line.split_once(start).map_or("", |it| it.1);
                let rest = rest.split(end).next().unwrap_or_default();
                rest.split([',', '{', '}']).any(is_word)
            };
            let is_drawn = |lab: &str| {
                let has_word = lab.contains(&word) && lab.lines().any(has_word);
                has_word.then(|| trial::read(lab).ok())?
            };
            if LEFT_OUT.iter().all(|it| it.0 != word) && self.search(is_drawn).is_none() {
                self.missing.push(format!("`{word}` behind `{start}`"));
            }
        }
    }
}

/// Returns the words of `do` for a target, by the hint for an unknown word. The schema has those
/// of all targets in one list.
fn faults_of(start: &str, lab: &str) -> Option<Vec<String>> {
    let (before, after) = lab.split_once(start)?;
    let (keys, after) = after.split_once('\n')?;
    let keys = keys.replacen("do: ", "do: unknown-", 1);
    let error = trial::read(&format!("{before}{start}{keys}\n{after}")).err()?;
    let hint = error.hint?;
    let allowed = hint.split_once("allowed: ")?.1.split(", ");
    Some(allowed.map(|it| format!("do: {it}")).collect())
}

#[test]
fn every_fault_operation_and_expectation_is_drawn() {
    let schema: Value = serde_json::from_str(&lab_file::schema::json_schema()).unwrap();
    let types = &schema["$defs"];
    let keys = |of: &str| types[of]["properties"].as_object().unwrap().keys().cloned();
    let words = |key: &str, of: &Value| -> Vec<String> {
        let all = of["anyOf"][0]["oneOf"].as_array().unwrap().iter();
        let all = all.filter_map(|it| it["const"].as_str());
        all.map(|it| format!("{key}: {it}")).collect()
    };
    let mut drawn = Drawn {
        labs: Vec::new(),
        missing: Vec::new(),
    };
    let fault = ("fault: ", "expect: ");
    drawn.require(fault, keys("FaultSpec"));
    drawn.require(fault, words("do", &types["FaultSpec"]["properties"]["do"]));
    drawn.require(fault, words("entry", &types["EntryName"]));
    let named = keys("FaultSpec").filter(|it| it != "directory" && it != "partition");
    let targets = named.map(|it| format!("{it}:"));
    for target in targets.chain(words("directory", &types["DirectoryKeyword"])) {
        // The templates have the target as the first key, and no other key stands there.
        let start = format!("fault: {{ {target}");
        if drawn.labs.iter().any(|it| it.contains(&start)) {
            let faults = drawn.search(|lab| faults_of(&start, lab));
            drawn.require(
                (&start, "expect: "),
                faults.expect("the hint lists the words"),
            );
        }
    }
    let actions = words("do", &types["StepSpec"]["properties"]["do"]);
    drawn.require(("  - ", "fault: "), actions);
    drawn.require(("expect: ", "\n"), keys("ExpectationSpec"));
    drawn.require(("expect: ", "\n"), keys("PauseSpec"));
    drawn.require(("limits: ", "\n"), keys("LimitsSpec"));
    drawn.require(("workload: ", "\n"), words("kind", &types["WorkloadKind"]));
    drawn.require(("        ", "\n"), words("type", &types["ResourceType"]));
    let missing = drawn.missing.join("\n");
    assert!(missing.is_empty(), "no template draws:\n{missing}");
}
