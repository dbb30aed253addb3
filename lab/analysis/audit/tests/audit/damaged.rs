//! Whatever part of the listing of a weak cluster is lost or garbled, the audit does not pass it.

use audit::{Audit, Options, Subject, Verdict};
use base::Rng;
use import::Input;
use serde_json::Value;

use super::designs::weak;
use super::seeds;
use super::windows::Cluster;

const NOISE: &str = "#?~";

/// A damaged listing, and what was done to it, after `/SECTION`.
type Damaged = (String, String);

pub(crate) fn passes(text: &str, options: &Options) -> bool {
    let (name, bytes) = ("cluster".to_owned(), text.into());
    let subject =
        import::read(&[Input { name, bytes }]).and_then(|it| Subject::of_listing(it, None));
    let audit = subject
        .ok()
        .and_then(|it| Audit::of(&it, options, &|_, _, _| {}).ok());
    audit.is_some_and(|it| it.report.verdict == Verdict::Passed)
}

/// Without each section, row, property and item, and with noise for each name and value.
fn damaged_json(value: &Value) -> Vec<(Value, String)> {
    let mut all = vec![(NOISE.into(), " garbled".to_owned())];
    for (key, part) in value.as_object().into_iter().flatten() {
        let with = |name: &str, part: Option<Value>| {
            let mut object = value.as_object().unwrap().clone();
            object.remove(key);
            object.extend(part.map(|it| (name.to_owned(), it)));
            Value::Object(object)
        };
        all.push((with(key, None), format!("/{key} deleted")));
        all.push((with(NOISE, Some(part.clone())), format!("/{key} renamed")));
        all.extend(
            damaged_json(part)
                .into_iter()
                .map(|it| (with(key, Some(it.0)), format!("/{key}{}", it.1))),
        );
    }
    for (at, part) in value.as_array().into_iter().flatten().enumerate() {
        let with = |part: Option<Value>| {
            let mut items = value.as_array().unwrap().clone();
            items.splice(at..=at, part);
            Value::Array(items)
        };
        all.push((with(None), format!("/{at} deleted")));
        all.extend(
            damaged_json(part)
                .into_iter()
                .map(|it| (with(Some(it.0)), format!("/{at}{}", it.1))),
        );
    }
    all
}

/// Without each line.
fn without_lines(text: &str) -> Vec<Damaged> {
    let parts: Vec<&str> = text.split_inclusive('\n').collect();
    let without = |at: usize| {
        (
            parts[..at].concat() + &parts[at + 1..].concat(),
            format!("without {}", parts[at]),
        )
    };
    (0..parts.len())
        .filter(|it| !parts[*it].trim().is_empty())
        .map(without)
        .collect()
}

/// With noise in place of each word.
fn with_noise(text: &str) -> Vec<Damaged> {
    let garble = |word: &str| {
        let at = word.as_ptr().addr() - text.as_ptr().addr();
        let noise: String = NOISE.chars().cycle().take(word.len()).collect();
        let line = text[..at].rsplit('\n').next().unwrap();
        (
            [&text[..at], &noise, &text[at + word.len()..]].concat(),
            format!("{word} garbled after {line}"),
        )
    };
    text.split_whitespace().map(garble).collect()
}

/// The sessions in tables and in lists, with each damage to the output of one command.
fn damaged_sessions(cluster: &Cluster, damage: fn(&str) -> Vec<Damaged>) -> Vec<Damaged> {
    let mut all = Vec::new();
    for in_tables in [true, false] {
        let session = cluster.session(in_tables);
        for (section, output) in cluster.outputs(in_tables) {
            let whole = |(text, what): Damaged| {
                (
                    session.replace(&output, &text),
                    format!("/{section} {what}"),
                )
            };
            all.extend(damage(&output).into_iter().map(whole));
        }
    }
    all
}

/// Tries a sample of the damage to the section that has the weakness, and one of the rest.
fn none_passes(options: &Options, damage: impl Fn(&Cluster) -> Vec<Damaged>) {
    let mut passed = Vec::new();
    for (seed, (cause, _, cluster)) in (0..).zip(weak()) {
        let is_near = |it: &Damaged| it.1.split(['/', ' ']).nth(1) == Some(&cluster.changed);
        let (near, far): (Vec<_>, _) = damage(&cluster).into_iter().partition(is_near);
        let mut rng = Rng::new(seed, 0);
        for (mut all, step) in [(near, 1), (far, 4)] {
            for _ in seeds(8).step_by(step).take(all.len()) {
                let (text, what) = all.swap_remove(rng.below(all.len() as u64).try_into().unwrap());
                let what = Vec::from_iter(what.split_whitespace()).join(" ");
                passed.extend(passes(&text, options).then(|| format!("{cause}: {what}")));
            }
        }
    }
    assert!(passed.is_empty(), "{passed:#?}");
}

#[test]
fn a_damaged_file_of_the_collector_does_not_pass() {
    none_passes(&Options::default(), |it| {
        Vec::from_iter(
            damaged_json(&it.file)
                .into_iter()
                .map(|it| (it.0.to_string(), it.1)),
        )
    });
}

#[test]
fn a_damaged_session_does_not_pass() {
    none_passes(&Options::default(), |it| {
        damaged_sessions(it, |it| [without_lines(it), with_noise(it)].concat())
    });
}

/// Nothing tells such a session from one in which the command was never typed.
#[test]
fn a_session_that_has_lost_a_command_with_its_output_does_not_pass_if_strict() {
    let outside = Some("outside".to_owned());
    let options = Options {
        strict: true,
        array_at: outside,
        ..Options::default()
    };
    none_passes(&options, |it| {
        damaged_sessions(it, |_| vec![(String::new(), "lost".to_owned())])
    });
    let (_, _, cluster) = weak().swap_remove(1);
    let repaired = cluster.with(
        "PossibleOwners",
        "Data of SALES",
        "OwnerNodes",
        ["N1", "N2"],
    );
    assert!(passes(&repaired.session(true), &options));
}

#[test]
fn a_session_without_the_very_line_of_its_weakness_does_not_pass() {
    let clues = [
        "NOT SYNCHRONIZING",
        r"\\10.2.0.2",
        r"\\VM2",
        r"D:\",
        "DiskOnly",
        "{N1}",
    ];
    for (cause, _, cluster) in weak() {
        for (text, what) in damaged_sessions(&cluster, without_lines) {
            let has_clue = clues.iter().any(|it| what.contains(it));
            assert!(
                !has_clue || !passes(&text, &Options::default()),
                "{cause}: {what}"
            );
        }
    }
}
