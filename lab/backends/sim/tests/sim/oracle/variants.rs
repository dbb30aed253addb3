//! Properties of the verdicts: idle time changes none unless a timer of the cluster explains it,
//! and neither a stricter expectation nor an added one turns a failure into a pass.

use lab_report::report::Verdict;

use super::trial::{self, Class, Outcome};

/// Words of an expectation, each with words that ask for more.
const STRICTER: [(&str, &str); 10] = [
    ("at-most: 2m", "at-most: 40s"),
    ("at-most: 40s", "at-most: 10s"),
    ("at-most: 10s", "at-most: 3s"),
    ("at-least: 1s", "at-least: 10s"),
    (", once: true", ""),
    ("within: 2m", "within: 1m"),
    ("within: 1m", "within: 30s"),
    ("for: 2s", "for: 30s"),
    (
        "role: app, is: online,",
        "role: app, is: online, node: changed,",
    ),
    ("role: app, node:", "role: app, is: online, node:"),
];

/// Plays the variants of a lab that has ended as `class`, and returns the first that disagrees.
pub(super) fn inconsistency(text: &str, class: Class, seed: u64) -> Option<Outcome> {
    if !matches!(class, Class::Passed | Class::Failed) {
        return None;
    }
    let found = |kind: &str, variant: &str| {
        Outcome::unplayed(
            Class::Inconsistent,
            kind.to_owned(),
            variant.lines().last().unwrap().to_owned(),
        )
    };
    if class == Class::Failed
        && let Some(variant) = stricter(text, seed)
        && verdict(&variant) == Some(Verdict::Passed)
    {
        return Some(found("a stricter expectation passes", &variant));
    }
    if class == Class::Failed {
        for (line, variant) in with_true_expectation(text, seed) {
            if verdict(&variant).expect("the variant is valid") == Verdict::Passed {
                return Some(found(
                    "an added expectation makes it pass",
                    &format!("in line {line}"),
                ));
            }
        }
    }
    let expected = if class == Class::Passed {
        Verdict::Passed
    } else {
        Verdict::Failed
    };
    if seed.is_multiple_of(2) {
        let later = format!("{text}  - {{ run: 3m }}\n");
        return (verdict(&later) != Some(expected)).then(|| found("idle time after it", &later));
    }
    // The faults meet other phases of the timers. The oracle tells whether that is the reason.
    let earlier = text.replacen("scenario:\n", "scenario:\n  - { run: 1m }\n", 1);
    let is_wrong =
        verdict(&earlier) != Some(expected) && trial::compare(&earlier).class >= Class::FalseAlarm;
    is_wrong.then(|| found("idle time before it", &earlier))
}

/// Returns the lab with a claim that is always true, and the line of that: once before any step,
/// and once among the last expectations. Only there may it wait for the cluster to settle, because
/// elsewhere that would delay a fault or a `run`.
fn with_true_expectation(text: &str, seed: u64) -> Vec<(usize, String)> {
    let lines = Vec::from_iter(text.lines());
    let first = lines.iter().position(|it| *it == "scenario:").unwrap() + 1;
    let any = first + usize::try_from(seed).unwrap() % (lines.len() - first);
    let last = lines
        .iter()
        .rposition(|it| !it.starts_with("  - { expect:"))
        .unwrap()
        + 1;
    let places = [(any, "once: true"), (last, "within: 1m")].into_iter();
    let insert = |(place, timing)| {
        let step = format!("  - expect: {{ role: app, failovers: {{ at-most: 9999 }}, {timing} }}");
        let mut all = lines.clone();
        all.insert(place, &step);
        (place + 1, all.join("\n"))
    };
    places.filter(|it| it.0 < lines.len()).map(insert).collect()
}

/// Returns the lab with more asked of its last step, if that ends in an expectation.
fn stricter(text: &str, seed: u64) -> Option<String> {
    let (before, last) = text
        .rsplit_once("expect: ")
        .filter(|it| it.1.lines().count() == 1)?;
    let fitting: Vec<_> = STRICTER.iter().filter(|it| last.contains(it.0)).collect();
    let (from, to) = fitting[usize::try_from(seed).ok()?.checked_rem(fitting.len())?];
    Some(format!("{before}expect: {}", last.replacen(from, to, 1)))
}

fn verdict(text: &str) -> Option<Verdict> {
    let options = sim::Options {
        by_bytes: false,
        ..sim::Options::new(1)
    };
    Some(sim::play(&trial::read(text).ok()?, options).ok()?.verdict)
}
