//! The managers that leave a trace in the cluster log alone.

use sim::Options;

/// The logs of all nodes after these steps.
fn log(generation: &str, steps: &str) -> String {
    let text = format!(
        "lab: 6\nname: log\nnetworks: {{ lan: {{ subnet: 10.1.1.0/24 }} }}
nodes: {{ 'n[1-3]': {{ networks: [lan] }} }}
storage: {{ san: {{ kind: iscsi, luns: {{ q: 1GiB }} }} }}
cluster: {{ name: C1, address: 10.1.1.100, generation: {generation}, witness: {{ disk: san/q }} }}
scenario: [{{ run: 2m }}, {steps}]"
    );
    let lab = lab_file::check("log.lab.yaml", text.as_bytes())
        .lab
        .unwrap();
    let mut session = sim::open(lab, Options::new(1)).unwrap();
    lab_player::prepare(&mut session);
    let world = session.world();
    let logs = lab_report::cluster_log::of_all(&world.plan, world.log.entries(), base::WallTime(0));
    logs.into_iter().map(|it| it.1).collect()
}

const UPDATE: &str = "{ do: set, property: Description, value: new, run: 5s }";

#[test]
fn the_log_manager_of_2003_tells_of_checkpoints_and_replays() {
    let reboot = "{ fault: { node: n3, do: power-off, for: 30s }, run: 5m }";
    let replays = |log: &str| {
        let mut rows = log.lines().filter(|it| it.contains("[LM] log replayed"));
        rows.any(|it| !it.contains(": 0 records"))
    };
    let restarted = log("2003", &format!("{UPDATE}, {reboot}"));
    for row in ["[LM] checkpoint written", "[LM] quorum log read"] {
        assert!(restarted.contains(row), "{row}: {restarted}");
    }
    assert!(replays(&restarted) && !replays(&log("2003", UPDATE)));
}

#[test]
fn gossip_is_logged_and_a_request_is_repaired_only_if_a_reply_is_missing() {
    let healthy = log("2022", UPDATE);
    assert!(
        healthy.contains("INFO  [RGP] gossip of epoch 1 heard from n1, n2, n3"),
        "{healthy}"
    );
    assert!(!healthy.contains("[MRR]"), "{healthy}");
    let slow = log(
        "2022",
        &format!("{{ fault: {{ node: n3, do: pause, for: 2s }} }}, {UPDATE}"),
    );
    assert!(slow.contains("INFO  [MRR] request id "), "{slow}");
}

/// Returns the second of the day at which the last row with these words was written.
fn second_of(log: &str, words: &str) -> f64 {
    let row = log.lines().rfind(|it| it.contains(words)).expect(words);
    let time = row[30..42].split(':');
    time.fold(0.0, |sum, it| {
        sum * 60.0 + it.trim().parse::<f64>().unwrap()
    })
}

#[test]
fn the_warning_comes_at_two_fifths_of_the_heartbeats_and_before_2016_at_two() {
    let releases = [
        ("2012r2", "has missed two consecutive", 3.0),
        ("2016", "has missed two-fifth consecutive", 6.0),
        (
            "2022",
            "[NETWORK] Missed 40% of the heart beats with node n3",
            12.0,
        ),
    ];
    for (release, warning, seconds) in releases {
        let log = log(release, "{ fault: { node: n3, do: power-off }, run: 1m }");
        let took = second_of(&log, "as down") - second_of(&log, warning);
        assert!((took - seconds).abs() < 0.01, "{release}: {took}");
    }
}
