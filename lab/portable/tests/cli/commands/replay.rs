//! Looking into a run with `replay`.

use super::{GOOD, looksalive, text, typed};

const STEP: [&str; 3] = ["replay", GOOD, "--step"];

#[test]
fn a_replay_steps_breaks_and_compares() {
    let output = looksalive(&["replay", GOOD, "--break", "group fs1 goes from n1 to n2"]);
    assert_eq!(output.status.code(), Some(0));
    let shown = text(&output.stdout);
    assert!(
        shown.contains("n2    group fs1 goes from n1 to n2 (failover)\n"),
        "{shown}"
    );
    assert!(
        shown.contains("\nn1: Off\n"),
        "the picture follows: {shown}"
    );
    let never = looksalive(&["replay", GOOD, "--break", "nobody says this"]);
    assert_eq!(never.status.code(), Some(2));
    let output = looksalive(&["replay", GOOD, "--diff", "4s", "40s"]);
    let shown = text(&output.stdout);
    assert!(shown.contains("san/data held by: n1 -> n2\n"), "{shown}");
    assert!(
        shown.contains("group fs1: Offline, owner n1 -> Online, owner n2\n"),
        "{shown}"
    );
}

#[test]
fn a_stepped_replay_obeys_its_commands() {
    let commands = "s 2\nb group fs1 is online\nc\np fs1\nt 25s\nd\np nobody\nq\n";
    let shown = typed(&STEP, commands);
    assert!(
        shown.contains("group fs1 is Online\n"),
        "the break: {shown}"
    );
    assert!(shown.contains("fs1/srv: "), "the picture: {shown}");
    assert!(
        shown.contains(" -> 2 of n2, not open\n"),
        "the difference: {shown}"
    );
    assert!(
        shown.contains("there is nothing called nobody\n"),
        "{shown}"
    );
}

#[test]
fn a_replay_stops_at_the_very_time_and_goes_back_even_from_its_end() {
    let shown = typed(&STEP, "c\nt 5s\np san/data\nt 40s\np san/data\n");
    let both = "at 5000.000 ms\nsan/data held by: n1\nat 40000.000 ms\nsan/data held by: n2\n";
    assert!(shown.ends_with(both), "{shown}");
    let last = |commands| typed(&STEP, commands).lines().last().map(str::to_owned);
    assert_eq!(last("s 9\nr 4\n"), last("s 5\n"));
    assert_ne!(last("s 9\n"), last("s 5\n"));
}

#[test]
fn a_fault_by_hand_changes_what_follows_until_it_is_undone() {
    let commands = "t 5s\nf node: n9, do: crash\nf node: n2, do: power-off\nt 40s\np n2\nu\n\
                    t 40s\np n2\no do: offline, group: fs1\nt 50s\np fs1/srv\n";
    let shown = typed(&STEP, commands);
    let parts = [
        "n9",
        "at 40000.000 ms\nn2: Off\n",
        "at 40000.000 ms\nn2: Up\n",
        "fs1/srv: Offline\n",
    ];
    for part in parts {
        assert!(shown.contains(part), "{part}: {shown}");
    }
}

#[test]
fn a_seed_of_the_swarm_takes_a_fault_by_hand() {
    let swarm = ["replay", GOOD, "--step", "--seed", "2", "--for", "20s"];
    let shown = typed(&swarm, "t 2s\nf node: all, do: power-off\nt 2001ms\np\n");
    assert!(shown.contains("\nn1: Off\nn2: Off\n"), "{shown}");
}

#[test]
fn a_breakpoint_is_a_part_of_a_line() {
    let labs = [
        (GOOD, "starts, incarnation 1"),
        ("name-events", "take role fs3 offline"),
    ];
    for (lab, words) in labs {
        let output = looksalive(&["replay", lab, "--break", words]);
        assert_eq!(output.status.code(), Some(0), "{words}");
    }
}
