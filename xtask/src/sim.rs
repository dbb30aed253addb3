//! Task: runs the simulator on a range of seeds twice, in two processes. The traces must be equal,
//! and only known seeds may fail.
//!
//! `fixtures/known-seeds.toml` lists each known failure, with the rule that it breaks and why it is
//! not fixed yet. A known seed that passes also fails the task, so the list has no stale entries.

use crate::{built, flags};
use anyhow::{Context, Result, bail};
use serde::Deserialize;
use std::process::Command;

/// The output of `looksalive swarm --format json`; other keys are ignored.
#[derive(Debug, Deserialize)]
struct Swarm {
    seeds: u64,
    failures: Vec<Failure>,
    traces: Vec<Trace>,
}

#[derive(Debug, Deserialize)]
struct Failure {
    seed: u64,
    failure: Reason,
}

#[derive(Debug, Deserialize)]
struct Reason {
    kind: String,
    invariant: Option<String>,
}

impl Failure {
    /// Returns the rule that was broken, or else the kind of the failure.
    fn rule(&self) -> &str {
        self.failure
            .invariant
            .as_deref()
            .unwrap_or(&self.failure.kind)
    }
}

/// The list of known failures.
#[derive(Debug, Deserialize)]
struct KnownSeeds {
    #[serde(default)]
    seed: Vec<Known>,
}

#[derive(Debug, Deserialize)]
struct Known {
    number: u64,
    rule: String,
    why: String,
}

#[derive(Debug, Deserialize, PartialEq, Eq)]
struct Trace {
    seed: u64,
    /// The trace hash, in whatever form the program prints it.
    trace: serde_json::Value,
}

/// Runs the sample twice and compares.
pub(crate) fn command(args: &[String]) -> Result<()> {
    let [seeds, first] = flags::numbers(args, [("--seeds", 200), ("--first-seed", 1)])?;
    built::build()?;
    let program = built::binary("looksalive")?;
    let swarm = || {
        let mut swarm = Command::new(&program);
        swarm.args(["swarm", "--format", "json"]);
        swarm.args(["--seeds", &seeds.to_string()]);
        swarm.args(["--first-seed", &first.to_string()]);
        printed(&mut swarm)
    };
    let runs = (swarm()?, swarm()?);
    let list = std::fs::read_to_string("fixtures/known-seeds.toml")
        .context("read fixtures/known-seeds.toml")?;
    let known: KnownSeeds = toml::from_str(&list).context("read fixtures/known-seeds.toml")?;
    println!("sim: {}", verdict(&runs.0, &runs.1, &known.seed)?);
    Ok(())
}

/// Runs a swarm and returns its output. Exit code 1 means that seeds failed, and is accepted here,
/// because the caller compares the failed seeds with the known failures.
fn printed(swarm: &mut Command) -> Result<String> {
    let output = swarm.output()?;
    match output.status.code() {
        Some(0 | 1) => Ok(String::from_utf8(output.stdout)?),
        _ => bail!("the swarm ended with {}", output.status),
    }
}

/// Compares two runs of the same seeds, and returns a sentence for the log.
fn verdict(one: &str, two: &str, known: &[Known]) -> Result<String> {
    let read = |text| serde_json::from_str::<Swarm>(text).context("read the output of swarm");
    let one = read(one)?;
    let two = read(two)?;
    if one.traces.is_empty() || one.traces.len() as u64 != one.seeds {
        bail!(
            "asked for {} seeds, got {} traces: nothing was proven",
            one.seeds,
            one.traces.len()
        );
    }
    let pairs = one.traces.iter().zip(&two.traces);
    if let Some((left, right)) = pairs.into_iter().find(|(left, right)| left != right) {
        let Trace { seed, trace } = left;
        bail!(
            "seed {seed} left trace {trace} and then {}; it is not reproducible",
            right.trace
        );
    }
    if one.traces.len() != two.traces.len() {
        bail!("the two runs left different numbers of traces");
    }
    let listed = |seed: u64| known.iter().find(|known| known.number == seed);
    for failure in &one.failures {
        if listed(failure.seed).is_none_or(|known| known.rule != failure.rule()) {
            bail!("seed {} broke {}", failure.seed, failure.rule());
        }
    }
    let ran = |known: &&Known| one.traces.iter().any(|trace| trace.seed == known.number);
    let fails = |known: &&Known| one.failures.iter().any(|it| it.seed == known.number);
    if let Some(fixed) = known.iter().filter(ran).find(|known| !fails(known)) {
        bail!(
            "seed {} passes now; take it out of fixtures/known-seeds.toml ({})",
            fixed.number,
            fixed.why
        );
    }
    Ok(format!(
        "{} seeds, run twice: equal traces, {} failed as known, none besides",
        one.seeds,
        one.failures.len()
    ))
}

#[cfg(test)]
mod tests {
    use super::{Known, verdict};

    fn swarm(failures: &str, traces: [&str; 2]) -> String {
        let [one, two] = traces;
        format!(
            r#"{{"version":1,"seeds":2,"failed":0,"failures":[{failures}],
            "traces":[{{"seed":1,"trace":"{one}"}},{{"seed":2,"trace":"{two}"}}]}}"#
        )
    }

    const BROKEN: &str =
        r#"{"seed":2,"failure":{"kind":"safety","invariant":"single-owner","what":"x"}}"#;

    fn known(rule: &str) -> [Known; 1] {
        [Known {
            number: 2,
            rule: rule.to_owned(),
            why: "a reason".to_owned(),
        }]
    }

    #[test]
    fn equal_runs_without_failures_pass() {
        let run = swarm("", ["a", "b"]);
        assert!(verdict(&run, &run, &[]).is_ok());
    }

    #[test]
    fn a_trace_that_changes_between_runs_is_caught_with_its_seed() {
        let error = verdict(&swarm("", ["a", "b"]), &swarm("", ["a", "c"]), &[]).unwrap_err();
        assert!(error.to_string().contains("seed 2"), "{error}");
    }

    #[test]
    fn a_failed_seed_is_caught_unless_it_is_known_to_break_that_rule() {
        let run = swarm(BROKEN, ["a", "b"]);
        assert!(verdict(&run, &run, &[]).is_err());
        assert!(verdict(&run, &run, &known("one-primary")).is_err());
        assert!(verdict(&run, &run, &known("single-owner")).is_ok());
    }

    #[test]
    fn a_known_seed_that_passes_and_an_empty_sample_are_caught() {
        let run = swarm("", ["a", "b"]);
        assert!(verdict(&run, &run, &known("single-owner")).is_err());
        let empty = r#"{"seeds":2,"failures":[],"traces":[]}"#;
        assert!(verdict(empty, empty, &[]).is_err());
    }
}
