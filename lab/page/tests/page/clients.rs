//! The clients that the console shows: the lab's own, and those that it adds.

use lab_report::report::clients::{ClientState, ClientTimeline};
use page::shipped::{FILES, labs};
use page::{Recording, RunRequest, course};
use serde_json::json;

use crate::managed::Managed;

fn play(lab: &str, acts: serde_json::Value) -> Recording {
    let request: RunRequest = serde_json::from_value(json!({ "lab": lab, "acts": acts })).unwrap();
    request.play(&|| true).unwrap()
}

/// Returns the start and the end of each outage, in milliseconds.
fn outages(client: &ClientTimeline, end: f64) -> Vec<(f64, f64)> {
    let mut all: Vec<(f64, f64)> = Vec::new();
    for (place, period) in client.periods.iter().enumerate() {
        if let ClientState::Waiting { since, .. } = period.state {
            all.pop_if(|it| it.0.to_bits() == since.0.to_bits());
            all.push((
                since.0,
                client.periods.get(place + 1).map_or(end, |it| it.from.0),
            ));
        }
    }
    all
}

#[test]
fn added_clients_change_no_run_and_the_own_ones_have_the_outages_of_the_report() {
    for lab in test_depth::sample(12, labs(&FILES).into_iter().chain(course::labs())) {
        let shown = play(&lab.text, json!([]));
        let seed = shown.report.seed;
        // The page gets the text with its includes merged, and so reports other lines.
        let lab = lab_file::check("the lab", lab.text.as_bytes()).lab.unwrap();
        let options = page::recording::sim_options(&lab, seed);
        let mut session = sim::open(lab, options).unwrap();
        session.world_mut().stop_while_idle();
        let plain = lab_player::play_in(&mut session, seed, &mut |_| {});
        assert!(json!(shown.report) == json!(plain), "{}", plain.lab);
        for (workload, client) in plain.workloads.iter().zip(&shown.clients) {
            let drawn = outages(client, plain.elapsed.0);
            assert_eq!(drawn.len(), workload.outages.len(), "{}", plain.lab);
            for ((from, to), outage) in drawn.into_iter().zip(&workload.outages) {
                let error = (from - outage.at.0).abs() + (to - from - outage.took.0).abs();
                assert!(error < 0.01 || !outage.ended, "{}: {outage:?}", plain.lab);
            }
        }
    }
}

fn last(client: &ClientTimeline) -> &ClientState {
    &client.periods.last().unwrap().state
}

#[test]
fn each_side_of_a_partition_has_a_client_of_its_own() {
    let cut = "{ partition: { between: [[n1, n2], [n3, n4, n5]] } }";
    let run = play(course::LESSONS[9], json!([{ "at": 8_000, "fault": cut }]));
    let [minority, majority] = &run.clients[..] else {
        panic!("{:?}", run.clients);
    };
    assert!(matches!(last(minority), ClientState::Waiting { .. }));
    assert!(matches!(last(majority), ClientState::Served { by: Some(node), .. } if node == "n3"));
}

#[test]
fn the_shop_of_ticket_8_waits_after_a_failover_and_is_not_told_why() {
    let mut lab = Managed::ticket(8);
    lab.wait(1_500);
    lab.operate(json!({ "action": "fail-over-availability-group", "group": "AG1", "to": "SQL1" }));
    lab.wait(60);
    let shop = &lab.recording().clients[0];
    assert!(
        matches!(last(shop), ClientState::Waiting { why: None, .. }),
        "{shop:?}"
    );
}

#[test]
fn the_tour_loses_confirmed_orders_only_if_quorum_is_forced() {
    let tour = labs(&FILES)
        .into_iter()
        .find(|it| it.name == "split-brain")
        .unwrap();
    let lost = |run: &Recording| {
        let shops = run.clients.iter().filter(|it| it.name.is_some());
        Vec::from_iter(shops.map(|it| match last(it) {
            ClientState::Served { lost, .. } => *lost,
            other => panic!("{other:?}"),
        }))
    };
    let forced = play(&tour.text, json!([]));
    let reported = forced.report.workloads.iter();
    let reported = Vec::from_iter(reported.map(|it| it.writes.as_ref().unwrap().lost.unwrap()));
    assert!(lost(&forced) == reported && reported[0] > 0, "{reported:?}");
    let ask = &json!(forced.asks)[0];
    let unforced = play(
        &tour.text,
        json!([{ "at": ask["at"], "offer": [ask["line"], 0] }]),
    );
    assert_eq!(lost(&unforced), [0, 0]);
}
