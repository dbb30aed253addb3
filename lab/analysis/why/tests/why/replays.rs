//! Incidents are replayed, compared, and prevented.

use why::{Replay, Report};

use super::labs::{files_of, logs_of};
use super::logs_of_files;
use super::rows::{LOST, WARNING, log};

const LAB: &str = lab_of!(
    "sql[1-3]",
    "  roles:
    app:
      PreferredOwners: [sql2]
      resources: { prog: { type: Generic Application, command: sleep 9999 } }
"
);

pub(super) fn replayed(files: &[(String, Vec<u8>)]) -> Report {
    let mut logs = logs_of_files(files);
    let cluster = why::listed_cluster(&mut logs);
    let mut report = Report::of(&logs, cluster.as_ref());
    report.replay(&logs, cluster.as_ref(), &|_, _, _| {});
    report
}

/// Plays `fault` on `real`, and replays its logs on the cluster of `listed`.
fn replay_of(real: &str, fault: &str, listed: &str) -> Replay {
    replay_of_steps(
        real,
        &format!("{{ fault: {fault} }}, {{ run: 5m }}"),
        listed,
    )
}

fn replay_of_steps(real: &str, steps: &str, listed: &str) -> Replay {
    let lab = format!("{real}scenario: [{{ run: 2m }}, {steps}]");
    let mut files = files_of(&lab, 5);
    files.push(("real.lab.yaml".to_owned(), listed.as_bytes().to_vec()));
    let report = replayed(&files);
    let [replay] = &report.incidents[0].replays[..] else {
        panic!("{report}")
    };
    replay.clone()
}

#[test]
fn a_pause_is_replayed_with_its_length_and_a_longer_threshold_survives_it() {
    let replay = replay_of(LAB, "{ node: sql2, do: freeze, for: 25s }", LAB);
    assert!(
        replay.differences.is_empty() && replay.milestones.len() >= 5,
        "{replay:#?}"
    );
    let [remedy] = &replay.remedies[..] else {
        panic!("{replay:#?}")
    };
    assert!(
        remedy
            .text
            .starts_with("With SameSubnetThreshold 40 this pause of 2"),
        "{remedy:?}"
    );
    assert!(
        remedy
            .text
            .ends_with("a real loss is then noticed 20 s later.")
    );
    assert!(
        remedy
            .powershell
            .contains("(Get-Cluster).SameSubnetThreshold = 40")
    );
}

#[test]
fn a_pause_that_is_too_long_to_replay_is_permanent_and_not_a_short_one() {
    let steps = "{ fault: { node: sql2, do: freeze, for: 16m } }, { run: 18m }";
    let replay = replay_of_steps(LAB, steps, LAB);
    assert_eq!(replay.fault, "pause of sql2");
    assert!(replay.remedies.is_empty(), "{replay:#?}");
}

#[test]
fn a_cluster_that_does_not_obey_its_listed_threshold_differs() {
    let tuned = LAB.replace("  roles:", "  SameSubnetThreshold: 10\n  roles:");
    let replay = replay_of(&tuned, "{ node: sql2, do: power-off }", LAB);
    let wanted = "In the logs a route or a node is lost 6.0 s earlier than in the simulator.";
    assert!(
        replay.differences.iter().any(|it| it == wanted),
        "{replay:#?}"
    );
}

#[test]
fn the_fixes_of_the_audit_are_tried_on_a_role_that_stays_down() {
    let pinned = LAB.replace("PreferredOwners: [sql2]", "owners: { possible: [sql2] }");
    let replay = replay_of(&pinned, "{ node: sql2, do: power-off }", &pinned);
    assert!(
        replay
            .remedies
            .iter()
            .any(|it| it.powershell.contains("Set-ClusterOwnerNode")),
        "{replay:#?}"
    );
}

#[test]
fn each_fault_that_fits_is_played_on_an_assumed_cluster_and_its_lab_runs() {
    let report = replayed(&[("log".to_owned(), log(&[WARNING, LOST]))]);
    let incident = &report.incidents[0];
    let faults = Vec::from_iter(incident.replays.iter().map(|it| it.fault.as_str()));
    assert_eq!(
        faults,
        [
            "power-off of n2",
            "network cut of n2",
            "pause of n2 for 25 s"
        ],
        "{report}"
    );
    assert!(incident.assumptions[0].contains("SameSubnetThreshold 20 as the rows imply"));
    assert_eq!(
        report.to_string().matches("Replay (").count(),
        2,
        "{report}"
    );
    for replay in &incident.replays {
        assert!(
            replay
                .remedies
                .iter()
                .all(|it| !it.text.contains("Threshold"))
        );
        assert!(replay.differences.is_empty(), "{replay:#?}");
        let again = logs_of(&replay.lab, 1);
        assert!(
            again
                .iter()
                .any(|(_, log)| log.contains("Lost connection to node n2"))
        );
    }
}

#[test]
fn a_replay_is_compared_only_with_the_time_of_its_own_incident() {
    let power_off = "{ fault: { node: sql2, do: power-off } }";
    let crash = "{ fault: { resource: other/tool, do: fail, for: 6s } }";
    let lab = format!(
        "{LAB}    other:
      PreferredOwners: [sql1]
      resources: {{ tool: {{ type: Generic Application, command: sleep 9999 }} }}\n"
    );
    let lab = lab.replace(
        "  roles:",
        r"  witness: { share: '\\files\witness' }
  roles:",
    );
    for steps in [
        // The logs end before the resource of the witness fails.
        "{ fault: { witness: all, do: unreachable }, run: 4s }".to_owned(),
        format!("{power_off}, {{ run: 23s }}, {crash}, {{ run: 5m }}"),
    ] {
        let played = format!("{lab}scenario: [{{ run: 2m }}, {steps}]");
        let mut files = files_of(&played, 5);
        files.push(("real.lab.yaml".to_owned(), lab.as_bytes().to_vec()));
        let report = replayed(&files);
        let mut replays = report.incidents.iter().flat_map(|it| &it.replays);
        assert!(replays.clone().next().is_some(), "{report}");
        assert!(replays.all(|it| it.differences.is_empty()), "{report}");
    }
}

#[test]
fn the_start_of_a_role_before_the_fault_is_no_milestone() {
    let lab = format!(
        "{LAB}scenario: [{{ run: 3s }}, {{ fault: {{ node: sql2, do: power-off }}, run: 2m }}]"
    );
    let report = replayed(&files_of(&lab, 5));
    let milestones = &report.incidents[0].replays[0].milestones;
    assert!(milestones.iter().all(|it| it.real >= Some(0.0)), "{report}");
}

#[test]
fn a_role_that_starts_later_than_in_the_simulator_is_not_called_agreement() {
    let mut replay = replay_of(LAB, "{ node: sql2, do: power-off }", LAB);
    assert!(replay.heading().ends_with("agrees with the logs"));
    let online = replay.milestones.last_mut().unwrap();
    online.real = online.real.map(|it| it + 60.0);
    assert!(replay.heading().ends_with("not all at the same time"));
}

#[test]
fn unrelated_files_do_not_hide_the_cluster() {
    let files = [
        ("log", log(&[WARNING, LOST])),
        ("real.lab.yaml", LAB.into()),
        ("empty.log", Vec::new()),
        (
            "audit.json",
            b"{\n  \"lab\": \"lab: 6\\nname: real\"\n}".to_vec(),
        ),
        ("notes.txt", b"Called the vendor.\n".to_vec()),
        (
            "report.json",
            br#"{ "lab": "real", "verdict": "passed" }"#.to_vec(),
        ),
    ];
    let mut logs = logs_of_files(&files.map(|(name, bytes)| (name.to_owned(), bytes)));
    assert!(why::listed_cluster(&mut logs).is_some());
    let notes = logs.notes.join("\n");
    assert!(
        notes.contains("listing were found in audit.json, notes.txt, report.json."),
        "{notes}"
    );
    assert!(notes.contains("is as real.lab.yaml describes"), "{notes}");
    assert!(
        notes.contains("empty.log was not read: it is empty."),
        "{notes}"
    );
}

#[test]
fn a_note_names_the_lab_files_that_are_not_used() {
    let listing = super::recovery::fixture("listings/witness-failed.txt");
    for (other, is_found, note) in [
        (
            listing.as_str(),
            true,
            "real.lab.yaml was not used, since there is a listing.",
        ),
        (LAB, false, "there are several lab files; name only one"),
    ] {
        let files = [("real.lab.yaml", LAB), ("other", other)];
        let mut logs = logs_of_files(&files.map(|(name, text)| (name.to_owned(), text.into())));
        assert_eq!(why::listed_cluster(&mut logs).is_some(), is_found);
        assert!(logs.notes[0].ends_with(note), "{:?}", logs.notes);
    }
}

#[test]
fn the_logs_are_explained_without_a_listing_that_exceeds_a_limit() {
    let mut listing = "\
Name State NodeWeight
---- ----- ----------
n1   Up    1

Name State Role
---- ----- ----
lan  Up    ClusterAndClient

Name State  OwnerGroup ResourceType
---- -----  ---------- ------------
app  Online r0         Generic Service

Name  OwnerNode State
----  --------- -----
"
    .to_owned();
    listing.extend((0..8193).map(|it| format!("r{it:<5}n1        Online\n")));
    let report = replayed(&[
        ("log".to_owned(), log(&[WARNING, LOST])),
        ("big.txt".to_owned(), listing.into()),
    ]);
    assert_eq!(report.incidents.len(), 1, "{report}");
    let note = "big.txt was not used, as a log or as the cluster: the input: a cluster has at most \
                8192 roles and 32768 resources, and these listings have 8193 and 1; pass only the \
                listings of one cluster.";
    assert!(report.notes.iter().any(|it| it == note), "{report}");
}

#[test]
fn a_replay_lacks_the_nodes_that_were_out_before_its_incident() {
    let loss =
        |node, lasts| format!("{{ fault: {{ node: {node}, do: power-off{lasts} }}, run: 9m }}");
    for (lasts, fault) in [
        ("", "power-off of sql2, after the loss of sql3"),
        (", for: 2m", "power-off of sql2"),
    ] {
        let steps = [loss("sql3", lasts), loss("sql2", "")].join(", ");
        let mut files = files_of(&format!("{LAB}scenario: [{{ run: 2m }}, {steps}]"), 5);
        // The second time it is played on the cluster of the lab file.
        for _ in 0..2 {
            let report = replayed(&files);
            let mut replays = report.incidents.iter().flat_map(|it| &it.replays);
            assert!(replays.clone().any(|it| it.fault == fault), "{report}");
            assert!(replays.all(|it| it.differences.is_empty()), "{report}");
            files.push(("real.lab.yaml".to_owned(), LAB.into()));
        }
    }
}

#[test]
fn a_program_that_fails_on_each_node_is_replayed_as_broken() {
    let replay = replay_of(LAB, "{ resource: app/prog, do: fail, for: 5m }", LAB);
    assert_eq!(replay.fault, "lasting resource failure in prog");
    assert!(replay.differences.is_empty(), "{replay:#?}");
}
