//! What an administrator does to nodes and quorum of a lab that is up.

use std::{fs, thread};

use crate::local::bench::{Bench, LAB, shown_group, shown_node};

fn done(bench: &Bench, argv: &[&str]) {
    let output = bench.run(&[&["cluster"], argv].concat());
    let why = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(output.status.success(), "{argv:?}: {why}");
}

fn refused(bench: &Bench, argv: &[&str]) -> String {
    let output = bench.run(&[&["cluster"], argv].concat());
    assert_eq!(output.status.code(), Some(64), "{argv:?}");
    String::from_utf8_lossy(&output.stderr).into_owned()
}

fn wait_for(bench: &Bench, node: &str, state: &str) {
    bench.wait(&format!("{node} is {state}"), |shown| {
        shown_node(shown, node)["state"] == state
    });
}

/// Each operation ends when the next one can rely on it, also on a machine without spare time.
#[test]
fn operations_follow_each_other_without_pauses_under_load() {
    let bench = Bench::new("local");
    bench.up();
    bench.online("app");
    bench.all_are_members();
    let round: [&[&str]; 10] = [
        &["stop", "n3"],
        &["start", "n3"],
        &["move", "app", "n3"],
        &["pause", "n3", "--drain"],
        &["resume", "n3"],
        &["offline", "app"],
        &["move", "app", "n2"],
        &["online", "app"],
        &["stop", "n2"],
        &["start", "n2"],
    ];
    thread::scope(|scope| {
        let until_its_end = |argv: &&[&str]| done(&bench, &[argv, &["--wait", "60"][..]].concat());
        let rounds = scope.spawn(move || round.repeat(3).iter().for_each(until_its_end));
        while !rounds.is_finished() {
            std::hint::spin_loop();
        }
    });
    bench.online("app");
}

#[test]
fn a_node_is_stopped_started_evicted_and_added() {
    let bench = Bench::new("local");
    bench.up();
    bench.online("app");
    // `stop` returns when the service has ended, so that it can be started at once.
    done(&bench, &["stop", "n3"]);
    done(&bench, &["start", "n3"]);
    bench.all_are_members();
    let why = refused(&bench, &["start", "n3"]);
    assert!(why.contains("n3"), "{why}");

    done(&bench, &["evict", "n3"]);
    // The others regroup now, and a change waits for the end of that.
    done(&bench, &["set", "cluster", "AddEvictDelay", "0"]);
    wait_for(&bench, "n3", "Down");
    bench.wait("its vote is gone", |shown| {
        shown["quorate"] == true && shown["votes"]["total"] != 3
    });
    let folder = bench.json(&["inspect"])["folder"]
        .as_str()
        .unwrap()
        .to_owned();
    let database = || {
        let folder = std::path::Path::new(&folder).join("nodes").join("n3");
        fs::read_dir(folder).unwrap().filter(|it| {
            let path = it.as_ref().unwrap().path();
            path.is_file() && !path.ends_with("incarnation")
        })
    };
    bench.wait("its database is gone", |_| database().count() == 0);
    done(&bench, &["add", "n3"]);
    bench.all_are_members();
    bench.wait("three votes count", |shown| shown["votes"]["total"] == 3);
    for argv in [
        &["evict", "n9"][..],
        &["pause", "n9"],
        &["move", "app", "n9"],
        &["fail", "app"],
        &["witness", "disk"],
        &["witness", "none", "san/data"],
    ] {
        let why = refused(&bench, argv);
        let named = argv.iter().any(|word| why.contains(word));
        assert!(named, "{argv:?}: {why}");
    }
    for path in ["", "..", "n1/..", "../n1"] {
        let output = bench.run(&["exec", path, "--", "true"]);
        assert_eq!(output.status.code(), Some(64), "{path}");
    }
}

#[test]
fn a_minority_goes_on_by_force_and_the_others_join_it() {
    let bench = Bench::new("local");
    bench.up();
    bench.online("app");
    let off = "{ node: [n1, n2], do: power-off }";
    assert!(bench.run(&["fault", off]).status.success());
    bench.wait("quorum is lost", |shown| shown["quorate"] == false);
    bench.wait("n3 looks for others", |shown| {
        shown_node(shown, "n3")["state"] == "Joining"
    });
    let why = refused(&bench, &["list"]);
    assert!(why.contains("no running node"), "{why}");
    done(&bench, &["start", "n3", "--force-quorum"]);
    bench.wait("n3 goes on alone", |shown| {
        shown["quorate"] == true && shown_node(shown, "n3")["state"] == "Up"
    });
    bench.online("app");
    assert!(bench.run(&["heal"]).status.success());
    wait_for(&bench, "n1", "Up");
    wait_for(&bench, "n2", "Up");
}

#[test]
fn a_node_that_is_drained_twice_gets_back_what_it_had_at_first() {
    let bench = Bench::new("local");
    bench.up();
    let owner = bench.online("app");
    let drain = ["pause", &owner, "--drain", "--wait", "60"];
    done(&bench, &drain);
    bench.wait("the group has left", |shown| {
        let app = shown_group(shown, "app");
        app["owner"] != owner.as_str() && app["state"] == "Online"
    });
    // Whether the cluster takes it or not, it has nothing left to give.
    let _again = bench.run(&[&["cluster"], &drain[..]].concat());
    done(&bench, &["resume", &owner, "--failback"]);
    bench.wait("it has the group again", |shown| {
        let app = shown_group(shown, "app");
        app["owner"] == owner.as_str() && app["state"] == "Online"
    });
    let why = refused(&bench, &["log", "n9"]);
    assert!(why.contains("n9"), "{why}");
}

/// Gives commands of several kinds side by side, and sees that each was carried out.
fn operations_are_carried_out(bench: &Bench) {
    thread::scope(|scope| {
        for argv in [
            &["set", "cluster", "AddEvictDelay", "7"][..],
            &["create", "new"],
            &["list"],
            &["snapshot"],
        ] {
            scope.spawn(move || done(bench, argv));
        }
    });
    let delay = bench.json(&["cluster", "show", "cluster", "--property", "AddEvictDelay"]);
    assert_eq!(delay, "7");
    done(bench, &["delete", "new"]);
}

#[test]
fn orders_wait_for_the_end_of_a_regroup() {
    let bench = Bench::new("local");
    // One of two has to win the witness disk, and is not active for the six seconds of that.
    let two = LAB.replace("n[1-3]", "n[2-3]").replace("64MiB", "512MiB");
    let two = two.replace("  groups:", "  witness: { disk: san/data }\n  groups:");
    fs::write(bench.file("small.lab.yaml"), two).unwrap();
    bench.up();
    bench.online("app");
    if bench.online("Cluster Group") != "n2" {
        done(&bench, &["move", "Cluster Group", "n2"]);
    }
    bench.wait("n2 has the witness", |shown| {
        shown["witness"]["holder"] == "n2" && shown["votes"]["total"] == 3
    });
    let off = bench.run(&["fault", "{ node: n2, do: power-off }"]);
    assert!(off.status.success());
    bench.wait("n3 regroups", |shown| shown["regrouping"] == true);
    operations_are_carried_out(&bench);
}

#[test]
fn orders_are_carried_out_though_a_node_is_lost_that_nobody_misses_yet() {
    let bench = Bench::new("local");
    bench.up();
    bench.online("app");
    let off = bench.run(&["fault", "{ node: n2, do: power-off }"]);
    assert!(off.status.success());
    operations_are_carried_out(&bench);
}

#[test]
fn orders_go_to_another_node_than_the_one_that_was_just_evicted() {
    let bench = Bench::new("local");
    bench.up();
    bench.online("app");
    done(&bench, &["evict", "n1"]);
    operations_are_carried_out(&bench);
}

#[test]
fn a_spare_server_is_added_and_its_drained_group_fails_back() {
    let bench = Bench::new("local");
    let lab = LAB.replace("n[1-3]", "n[1-4]");
    let lab = lab.replace("  groups:", "  members: [n1, n2, n3]\n  groups:");
    fs::write(bench.file("small.lab.yaml"), lab).unwrap();
    bench.up();
    bench.online("app");
    assert_eq!(
        bench.json(&["inspect"])["nodes"].as_array().unwrap().len(),
        3
    );
    done(&bench, &["add", "n4", "--wait", "60"]);
    wait_for(&bench, "n4", "Up");
    let owner = || shown_group(&bench.json(&["inspect"]), "app")["owner"].clone();
    done(&bench, &["move", "app", "n4", "--wait", "60"]);
    done(&bench, &["pause", "n4", "--drain", "--wait", "60"]);
    assert_ne!(owner(), "n4");
    done(&bench, &["resume", "n4", "--failback", "--wait", "60"]);
    assert_eq!(owner(), "n4");
}

#[test]
fn an_operation_that_is_waited_for_exits_with_its_outcome() {
    let bench = Bench::new("local");
    bench.up();
    bench.online("app");
    bench.all_are_members();
    done(&bench, &["move", "app", "n1", "--wait", "60"]);
    done(&bench, &["pause", "n2", "--drain", "--wait", "60"]);
    done(&bench, &["pause", "n3", "--drain", "--wait", "60"]);
    let output = bench.run(&["cluster", "pause", "n1", "--drain", "--wait", "60"]);
    let why = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{why}");
    assert!(why.contains("not every group could leave it: app"), "{why}");
}
