//! Tests how a client's probes add up to outages.

use std::time::Duration;

use super::*;

fn at(millis: u64) -> Timestamp {
    Timestamp::ZERO + Duration::from_millis(millis)
}

fn record(looks: &[(u64, bool)]) -> Record {
    let workload = Workload {
        name: "pings".to_owned(),
        position: lab_file::position::Position::default(),
        from: "cli".to_owned(),
        kind: lab_file::model::WorkloadKind::Ping,
        target: Some(("app".to_owned(), "ip".to_owned())),
        every: Duration::from_millis(100),
        multi_subnet_failover: false,
        port: None,
        via: None,
        mix: (9, 1),
        verify: Vec::new(),
        commands: None,
    };

    let mut record = Record::new(workload, Worker::Unable);
    for (millis, answers) in looks {
        record.see((at(*millis), *answers));
    }
    record
}

#[test]
fn an_outage_lasts_from_the_first_look_without_an_answer_to_the_next_with_one() {
    let record = record(&[
        (0, true),
        (100, false),
        (200, false),
        (300, true),
        (400, true),
    ]);
    assert_eq!(record.all_outages().next(), Some(at(100)..at(300)));
    assert_eq!(record.longest(), Some(Duration::from_millis(200)));
}

#[test]
fn what_comes_before_the_first_answer_is_no_outage() {
    assert_eq!(record(&[(0, false), (500, false)]).longest(), None);
    let later = record(&[(0, false), (500, true)]);
    assert_eq!(later.longest(), Some(Duration::ZERO));
}

#[test]
fn an_outage_that_goes_on_counts_as_well() {
    let record = record(&[(0, true), (100, false), (900, false)]);
    assert_eq!(record.longest(), Some(Duration::from_millis(800)));
    assert_eq!(record.seen().outages.len(), 1);
}
