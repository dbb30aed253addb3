//! Draws lab files from seeds, over role type, fault, operation and expectation.

mod cluster;
mod steps;
mod template;

use steps::{CLAIMS, COMMON, FAULTS, MOVES, OPERATIONS, RESOURCE_FAULTS, SERVICE_CLAIMS};
use template::{Table, Words};

/// Scenarios by their weights. Each entry of a scenario is a table that one template is drawn from.
const SCENARIOS: &[(u64, &[Table])] = &[
    (5, &[FAULTS]),
    (6, &[RESOURCE_FAULTS]),
    (1, &[OPERATIONS]),
    (1, &[MOVES]),
    (4, &[RESOURCE_FAULTS, MOVES]),
    (1, &[RESOURCE_FAULTS, OPERATIONS]),
    (2, &[FAULTS, OPERATIONS]),
    (1, &[FAULTS, MOVES]),
    (1, &[OPERATIONS, FAULTS]),
    (1, &[MOVES, FAULTS]),
    (1, &[FAULTS, FAULTS]),
    (1, &[RESOURCE_FAULTS, FAULTS]),
];

#[rustfmt::skip]
const TIMINGS: Table = &[
    (7, ""),
    (8, ", within: <1s|5s|30s|1m|2m|2m>"),
    (2, ", for: <2s|30s>"),
    (1, ", within: <5s|1m>, for: <2s|30s>"),
    (1, ", always: true"),
    (2, ", once: true<|, within: 5s|, within: 1m>"),
];

/// Draws the lab file of a seed.
pub(crate) fn lab(seed: u64) -> String {
    let mut words = Words::new(seed);
    for (name, values) in COMMON {
        words.define(name, values);
    }
    let head = cluster::draw(&mut words);
    // The health checks are at another point of their intervals in each lab.
    let mut steps = vec![format!("run: {}s", words.rng.between(20, 50))];
    // With `always` or a limit a lab tests something even if no expectation follows its faults.
    let is_watched = words.has("limit") || words.chance(15);
    if words.has("limit") {
        steps.push("expect: { role: app, is: online }".to_owned());
    } else if is_watched {
        let claim = words.draw(SERVICE_CLAIMS);
        steps.push(format!("expect: {{ {claim}, always: true }}"));
    }
    let tables = words.weighted(SCENARIOS);
    for (place, table) in (1..).zip(tables) {
        steps.extend(words.draw(table).split("; ").map(str::to_owned));
        let expects = match place == tables.len() {
            true => !is_watched || words.chance(30),
            false => words.chance(25),
        };
        follow_step(&mut steps, expects, &mut words);
    }
    let steps = steps.iter().map(|it| format!("  - {{ {it} }}\n"));
    format!("{head}scenario:\n{}", steps.collect::<String>())
}

/// Draws what follows a fault or an action: time and an expectation, in its step or in later ones.
fn follow_step(steps: &mut Vec<String>, expects: bool, words: &mut Words) {
    let run = words.chance(if words.has("limit") { 70 } else { 30 });
    let run = run.then(|| words.fill("run: <200ms|3s|15s|45s|2m>"));
    let expectation = expects.then(|| draw_expectation(words));
    if let (None, Some(expectation), Some(step)) = (&run, &expectation, steps.last_mut())
        && !step.contains("run:")
        && words.chance(20)
    {
        let mut branches = [step.as_str(), expectation];
        branches.rotate_left(words.weighted(&[(1, 0), (1, 1)]));
        *step = format!("parallel: [{{ {} }}]", branches.join(" }, { "));
        return;
    }
    for key in run.into_iter().chain(expectation) {
        match steps
            .last_mut()
            .filter(|it| words.chance(60) && !it.starts_with("random"))
        {
            Some(step) => *step = format!("{step}, {key}"),
            None => steps.push(key),
        }
    }
    if expects && words.chance(25) {
        steps.push(draw_expectation(words));
    }
}

fn draw_expectation(words: &mut Words) -> String {
    let table = words.weighted(&[(3, SERVICE_CLAIMS), (2, CLAIMS)]);
    let claim = words.draw(table);
    let timing = words.draw(TIMINGS);
    format!("expect: {{ {claim}{timing} }}")
}
