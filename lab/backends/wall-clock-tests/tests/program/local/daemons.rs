//! Daemons of resources, and health checks that are commands. None of this needs privileges.

use std::fs;

use crate::local::bench::{shown_group, wait};
use crate::local::software::{bench, faults_reach_the_daemon, shell, succeeds};

#[test]
fn faults_reach_the_daemons_of_applications_and_scripts_without_cgroups() {
    for resource in ["generic-application, command", "generic-script, script"] {
        let bench = bench("local", "", "", &format!("type: {resource}: ./daemon"));
        let mut up = bench.command(&bench.up_line());
        assert!(
            up.env("LOOKSALIVE_CGROUPS", "off")
                .output()
                .unwrap()
                .status
                .success()
        );
        let shown = bench.json(&["inspect"]);
        faults_reach_the_daemon(&bench, shown["uid"].as_str().unwrap());
    }
}

#[test]
fn online_is_pending_until_is_alive_succeeds_and_a_check_that_hangs_fails_the_resource() {
    let resource = "type: generic-application, command: sleep 600, check-timeout: 2s,
        looks-alive: test ! -e stuck,
        is-alive: \"sh -c 'echo asked; test -e stuck && sleep 600; test -e ready'\",
        policy: { poll: { looks-alive: 100ms }, restart: { on-failure: do-nothing } }";
    let bench = bench("local", "", "", resource);
    bench.up();
    let log = || String::from_utf8_lossy(&bench.run(&["logs", "n1"]).stdout).into_owned();
    wait("three checks", || {
        (log().matches("asked\n").count() >= 3).then_some(())
    });
    assert_eq!(
        shown_group(&bench.json(&["inspect"]), "app")["state"],
        "Pending"
    );
    shell(&bench, "n1", "touch ready").unwrap();
    bench.online("app");
    shell(&bench, "n1", "touch stuck").unwrap();
    bench.told("app/prog is Failed");
    assert!(log().contains("did not finish within 2s"), "{}", log());
}

#[test]
fn a_program_that_never_becomes_healthy_fails_when_it_ends_or_at_the_pending_timeout() {
    for (command, pending) in [("sleep 0.5", "10m"), ("sleep 600", "1s")] {
        let resource = format!(
            "type: generic-application, command: {command}, is-alive: 'false',
            policy: {{ pending: {pending}, restart: {{ on-failure: do-nothing }} }}"
        );
        let bench = bench("local", "", "", &resource);
        bench.up();
        bench.told("app/prog is Failed");
        assert!(!bench.events().contains("app/prog is Online\n"));
    }
}

#[test]
fn killing_a_command_kills_what_it_started_and_its_end_does_not() {
    let bench = bench(
        "local",
        "",
        "",
        "type: generic-application, command: sleep 600",
    );
    let file = bench.root().join(bench.up()).join("nodes/n1/pid");
    let daemon = || {
        let read = || fs::read_to_string(&file).ok()?.trim().parse().ok();
        let pid: u32 = wait("the daemon starts", read);
        fs::remove_file(&file).unwrap();
        pid
    };
    let program = bench.file("daemon").display().to_string();
    succeeds(&bench, &["exec", "n1", "--", &program, "Online"]);
    let left = daemon();
    let mut command = bench
        .command(&["exec", "n1", "--", &program])
        .spawn()
        .unwrap();
    let started = daemon();
    command.kill().unwrap();
    command.wait().unwrap();
    wait("its daemon ends", || {
        rhs::family::is_ending(started).then_some(())
    });
    assert!(!rhs::family::is_ending(left));
    succeeds(&bench, &["down"]);
    assert!(rhs::family::is_ending(left));
}

#[test]
fn a_user_that_this_computer_lacks_is_named_before_anything_starts() {
    let resource = "type: generic-application, command: sleep 600, user: no-such-user";
    let bench = bench("local", "", "", resource);
    crate::local::software::is_named_and_refused(&bench, "there is no user `no-such-user`");
}
