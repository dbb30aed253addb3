//! Whatever part of the listing of a weak cluster is lost or garbled, the audit does not pass it.

use std::ops::Range;
use std::rc::Rc;

use audit::{Audit, Options, Subject, Verdict};
use base::Rng;
use import::Input;
use serde_json::Value;

use super::designs::weak;
use super::seeds;
use super::windows::Cluster;

const NOISE: &str = "#?~";

/// A function that writes a damaged listing, and what was done to it, after `/SECTION`. There are
/// thousands for each cluster, so only those of the sample are written.
type Damaged<'a> = (Box<dyn Fn() -> String + 'a>, String);

/// The bytes to replace in a command's output, their replacement, and a description.
type Edit = (Range<usize>, String, String);

pub(crate) fn passes(text: &str, options: &Options) -> bool {
    let name = "cluster".to_owned();
    let bytes = text.into();
    let subject =
        import::read(&[Input { name, bytes }]).and_then(|it| Subject::of_listing(it, None));
    let audit = subject
        .ok()
        .and_then(|it| Audit::of(&it, options, &|_, _, _| {}).ok());
    audit.is_some_and(|it| it.report.verdict == Verdict::Passed)
}

/// Changes the value of `file` at the JSON pointer `path`.
fn changed<'a>(
    file: &'a Value,
    path: &str,
    what: &str,
    change: impl Fn(&mut Value) + 'a,
) -> Damaged<'a> {
    let what = format!("{path}{what}");
    let path = path.to_owned();
    let write = move || {
        let mut file = file.clone();
        change(file.pointer_mut(&path).unwrap());
        file.to_string()
    };
    (Box::new(write), what)
}

/// Without each section, row, property and item below `path`, and with noise for each name and
/// value.
fn damaged_json<'a>(file: &'a Value, path: &str) -> Vec<Damaged<'a>> {
    let value = file.pointer(path).unwrap();
    let mut all = vec![changed(file, path, " garbled", |it| *it = NOISE.into())];
    for (key, _) in value.as_object().into_iter().flatten() {
        let take = move |it: &mut Value| it.as_object_mut().unwrap().remove(key).unwrap();
        let delete = move |it: &mut Value| drop(take(it));
        let rename = move |it: &mut Value| it[NOISE] = take(it);
        all.push(changed(file, path, &format!("/{key} deleted"), delete));
        all.push(changed(file, path, &format!("/{key} renamed"), rename));
        all.extend(damaged_json(file, &format!("{path}/{key}")));
    }
    for at in 0..value.as_array().map_or(0, Vec::len) {
        let delete = move |it: &mut Value| drop(it.as_array_mut().unwrap().remove(at));
        all.push(changed(file, path, &format!("/{at} deleted"), delete));
        all.extend(damaged_json(file, &format!("{path}/{at}")));
    }
    all
}

fn range_of(part: &str, text: &str) -> Range<usize> {
    let start = part.as_ptr().addr() - text.as_ptr().addr();
    start..start + part.len()
}

/// Without each line.
fn without_lines(text: &str) -> Vec<Edit> {
    text.split_inclusive('\n')
        .filter(|it| !it.trim().is_empty())
        .map(|it| (range_of(it, text), String::new(), format!("without {it}")))
        .collect()
}

/// With noise in place of each word.
fn with_noise(text: &str) -> Vec<Edit> {
    let garble = |word: &str| {
        let range = range_of(word, text);
        let noise = NOISE.chars().cycle().take(word.len()).collect();
        let line = text[..range.start].rsplit('\n').next().unwrap();
        (range, noise, format!("{word} garbled after {line}"))
    };
    text.split_whitespace().map(garble).collect()
}

/// The sessions in tables and in lists, with each damage to the output of one command.
fn damaged_sessions(cluster: &Cluster, damage: fn(&str) -> Vec<Edit>) -> Vec<Damaged<'_>> {
    let mut all = Vec::<Damaged<'_>>::new();
    for in_tables in [true, false] {
        let session = Rc::new(cluster.session(in_tables));
        for (section, output) in cluster.outputs(in_tables) {
            let output = Rc::new(output);
            for (range, text, what) in damage(&output) {
                let session = Rc::clone(&session);
                let output = Rc::clone(&output);
                let write = move || {
                    let parts = [&output[..range.start], &text, &output[range.end..]];
                    session.replace(output.as_str(), &parts.concat())
                };
                all.push((Box::new(write), format!("/{section} {what}")));
            }
        }
    }
    all
}

/// Tries a sample of the damage to the section that has the weakness, and one of the rest.
fn none_passes(options: &Options, damage: impl Fn(&Cluster) -> Vec<Damaged<'_>>) {
    let mut passed = Vec::new();
    for (seed, (cause, _, cluster)) in test_depth::sample(6, (0..).zip(weak())) {
        let is_near = |it: &Damaged<'_>| it.1.split(['/', ' ']).nth(1) == Some(&cluster.changed);
        let (near, far): (Vec<_>, _) = damage(&cluster).into_iter().partition(is_near);
        let mut rng = Rng::new(seed, 0);
        for (mut all, step) in [(near, 1), (far, 4)] {
            for _ in seeds(8).step_by(step).take(all.len()) {
                let (text, what) = all.swap_remove(rng.below(all.len() as u64).try_into().unwrap());
                let what = Vec::from_iter(what.split_whitespace()).join(" ");
                passed.extend(passes(&text(), options).then(|| format!("{cause}: {what}")));
            }
        }
    }
    assert!(passed.is_empty(), "{passed:#?}");
}

#[test]
fn a_damaged_file_of_the_collector_does_not_pass() {
    none_passes(&Options::default(), |it| damaged_json(&it.file, ""));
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
        damaged_sessions(it, |it| {
            vec![(0..it.len(), String::new(), "lost".to_owned())]
        })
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
    for (cause, _, cluster) in test_depth::sample(3, weak()) {
        for (text, what) in damaged_sessions(&cluster, without_lines) {
            let has_clue = clues.iter().any(|it| what.contains(it));
            assert!(
                !has_clue || !passes(&text(), &Options::default()),
                "{cause}: {what}"
            );
        }
    }
}
