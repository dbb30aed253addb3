//! No cell and no line of the input is dropped.

use std::collections::BTreeMap;

use audit::{Options, Verdict};
use base::Rng;
use import::Input;

use super::damaged::passes;
use super::designs::{sound, weak};
use super::seeds;
use super::windows::Cluster;

/// The columns of the sound clusters in which an unknown value cannot change the verdict, and why.
#[rustfmt::skip]
const HARMLESS: [(&str, &str, &str); 22] = [
    ("Cluster", "ClusterEnforcedAntiAffinity", "it is played with its worst value"),
    ("Cluster", "DynamicQuorum", "it is played with its worst value"),
    ("VMHost", "MemoryCapacity", "it is played with its worst value"),
    ("VMHost", "Name", "the memory of its node is played with its worst value"),
    ("VirtualDisk", "FriendlyName", "a renamed volume is taken for the worst virtual disk"),
    ("Cluster", "Name", "any text is a name"),
    ("ClusterNetworkInterface", "Name", "any text is a name"),
    ("ClusterNode", "Id", "it only breaks ties, which are played both ways"),
    ("ClusterNetwork", "Address", "the networks of the adapters are listed"),
    ("ClusterNetwork", "AddressMask", "the networks of the adapters are listed"),
    ("ClusterNetworkInterface", "Address", "it is asked for where it locates the witness"),
    ("ClusterQuorum", "QuorumType", "it is played with its worst value"),
    ("ClusterGroup", "AntiAffinityClassNames", "any text is a class"),
    ("ClusterGroup", "Priority", "it is played with its worst value"),
    ("ClusterGroup", "FailoverThreshold", "it is played with its worst value"),
    ("ClusterResource", "RestartAction", "it is played with its worst value"),
    ("ClusterResource", "ResourceType", "any text is a type, which is named"),
    ("ClusterNode", "NodeWeight", "it is played with its worst value"),
    ("ClusterParameter", "Name", "other private properties are named"),
    ("ClusterParameter", "Value", "those that locate things are played with their worst value"),
    ("ClusterParameter", "ClusterObject", "a lost parameter is played with its worst value"),
    ("ClusterSharedVolume", "Path", "all nodes reach any path below ClusterStorage"),
];

#[test]
fn an_unknown_value_or_column_prevents_a_pass_unless_it_is_harmless() {
    let sound = sound();
    let mut cells = BTreeMap::<_, Vec<_>>::new();
    for (_, cluster) in &sound {
        for (section, rows) in cluster.file.as_object().unwrap() {
            for (row, object) in rows.as_array().into_iter().flatten().enumerate() {
                let names = object.as_object().unwrap().keys().map(String::as_str);
                for name in names.chain(["Verdict"]) {
                    cells
                        .entry((section.as_str(), name))
                        .or_default()
                        .push((cluster, row));
                }
            }
        }
    }
    cells.retain(|column, _| !HARMLESS.iter().any(|it| (it.0, it.1) == *column));
    let mut passed = Vec::new();
    for seed in seeds(1) {
        let mut rng = Rng::new(seed, 0);
        for ((section, name), rows) in test_depth::sample(6, &cells) {
            let (cluster, row) = *rng.pick(rows).unwrap();
            let mut changed = cluster.clone();
            let value = if *name == "Verdict" {
                "Failed"
            } else {
                "Bogus"
            };
            changed.file[section][row][name] = value.into();
            // Tables take their columns from the first row, so lists and JSON are changed.
            let text = [changed.session(false), changed.file.to_string()];
            let is_passed = passes(rng.pick(&text).unwrap(), &Options::default());
            passed.extend(
                is_passed.then(|| format!("{section}/{name} of {}", changed.file[section][row])),
            );
        }
    }
    assert!(passed.is_empty(), "{}", passed.join("\n"));
}

#[test]
fn new_properties_are_named_and_prevent_only_a_strict_pass() {
    let sound = sound();
    for seed in seeds(4) {
        let mut rng = Rng::new(seed, 0);
        let mut cluster = rng.pick(&sound).unwrap().1.clone();
        for noun in [
            "",
            "Node",
            "Network",
            "NetworkInterface",
            "Group",
            "Resource",
        ] {
            for row in cluster.file[format!("Cluster{noun}")]
                .as_array_mut()
                .unwrap()
            {
                row[format!("Future{noun}Mode")] =
                    (*rng.pick(&["0", "4294967295", "True", "Auto"]).unwrap()).into();
            }
        }
        let texts = [cluster.session(false), cluster.file.to_string()];
        let text = rng.pick(&texts).unwrap();
        for (strict, right) in [(false, Verdict::Passed), (true, Verdict::Inconclusive)] {
            let report = super::audit_with(
                super::read(text),
                &Options {
                    strict,
                    ..Options::default()
                },
            )
            .report;
            let note = report
                .notes
                .iter()
                .find(|it| it.text == import::UNKNOWN_PROPERTIES)
                .unwrap();
            assert_eq!((report.verdict, note.about.len()), (right, 6), "{report}");
            assert_eq!(note.kind == import::NoteKind::Inconclusive, strict);
        }
    }
}

/// Each command with its output, the latter also as rows of cells.
fn wrapped(cluster: &Cluster, wrap: fn(&str, &[Vec<&str>], &str) -> String) -> String {
    let each = |(_, output): (&str, String)| {
        let (command, table) = output.split_once("\n\n").unwrap();
        let rows = table
            .lines()
            .filter(|it| !it.is_empty() && !it.starts_with('-'));
        let cells = |row| {
            (0..str::len(row))
                .step_by(70)
                .map(move |at| row[at..row.len().min(at + 70)].trim())
        };
        let mut rows: Vec<Vec<&str>> = rows.map(|row| cells(row).collect()).collect();
        let width = rows.first().map_or(0, Vec::len);
        rows.iter_mut().for_each(|row| row.resize(width, ""));
        wrap(command, &rows, table.trim_end())
    };
    cluster.outputs(true).into_iter().map(each).collect()
}

fn joined(rows: &[Vec<&str>], [before, between, after]: [&str; 3]) -> String {
    rows.iter()
        .map(|row| format!("{before}{}{after}\n", row.join(between)))
        .collect()
}

type Wrap = fn(&str, &[Vec<&str>], &str) -> String;

/// As tickets, wikis, mail and chats pass listings on, and whether nothing is lost by that.
const WRAPS: [(&str, bool, Wrap); 8] = [
    ("fences", true, |command, _, table| {
        format!("```\n{command}\n\n{table}\n```\n---\n")
    }),
    ("Jira", true, |command, _, table| {
        format!("{{code}}\n{command}\n{table}\n{{code}}\n----\n")
    }),
    ("mail", true, |command, _, table| {
        format!("{command}\n\n{table}\n")
            .lines()
            .map(|it| format!("> > {it}\n"))
            .collect()
    }),
    ("Markdown", true, |command, rows, _| {
        let (head, rows) = rows.split_at(rows.len().min(1));
        let rule = head
            .first()
            .map(|it| format!("|{}\n", "---|".repeat(it.len())));
        let [head, rows] = [head, rows].map(|it| joined(it, ["| ", " | ", " |"]));
        format!("{command}\n\n{head}{}{rows}\n", rule.unwrap_or_default())
    }),
    ("grid", true, |command, rows, _| {
        format!("{command}\n{}\n", joined(rows, ["", "\t", ""]))
    }),
    ("quoted CSV", true, |command, rows, _| {
        format!("{command}\n{}\n", joined(rows, ["\"", "\",\"", "\""]))
    }),
    ("collapsed spaces", false, |command, rows, _| {
        format!("{command}\n{}\n", joined(rows, ["", " ", ""]))
    }),
    ("short lines", false, |command, _, table| {
        let lines = table.lines().flat_map(|it| it.as_bytes().chunks(76));
        let lines: String = lines
            .map(|it| format!("{}\n", String::from_utf8_lossy(it)))
            .collect();
        format!("{command}\n\n{lines}\n")
    }),
];

#[test]
fn a_wrapped_listing_keeps_its_verdict_or_does_not_pass() {
    let sound = sound();
    let weak = weak();
    let options = Options::default();
    for (seed, (name, is_whole, wrap)) in test_depth::sample(3, (0..).zip(WRAPS)) {
        let mut rng = Rng::new(seed, 0);
        for _ in seeds(2) {
            let (kind, good) = rng.pick(&sound).unwrap();
            let (cause, _, bad) = rng.pick(&weak).unwrap();
            assert!(!passes(&wrapped(bad, wrap), &options), "{name}: {cause}");
            let text = wrapped(good, wrap);
            assert!(
                !is_whole || passes(&text, &options),
                "{name}: {kind}: {}",
                super::audit(&text)
            );
        }
    }
}

#[test]
fn a_row_that_has_left_its_table_prevents_a_pass() {
    let session = sound()[0].1.session(true);
    assert!(passes(
        &format!("This is our cluster.\n{session}"),
        &Options::default()
    ));
    for row in ["web N2 Failed", "> web N2 Failed", "| web | N2 | Online |"] {
        assert!(
            !passes(&format!("{session}\nAnd:\n{row}\n"), &Options::default()),
            "{row}"
        );
    }
}

#[test]
fn logs_and_the_output_of_cluster_exe_are_named() {
    let log = "0a10.0b24::2024/03/25-14:05:19.000 WARN  [RHS] Resource d IsAlive has indicated \
        failure.\n";
    let status = "Listing status for all available nodes:\n\nNode Status\n---- ------\nN1   Up\n";
    for (text, hint) in [
        (log, "looksalive why"),
        (status, "looksalive import --commands"),
    ] {
        let name = "in".to_owned();
        let bytes = text.into();
        let problem = import::read(&[Input { name, bytes }]).unwrap_err();
        assert!(problem.hint.contains(hint), "{problem}");
    }
}
