use logs::Options;

use super::{lines, read, read_with};

const LOST: &str = "0a.0b::2024/03/04-14:05:09.500 WARN  [QUORUM] Node 1: Lost quorum (1)\n";

fn event(time: &str) -> String {
    format!("Critical {time} Microsoft-Windows-FailoverClustering 1177 None It ends.\n")
}

fn times(logs: &logs::Logs) -> Vec<String> {
    lines(logs).iter().map(|it| it[..19].to_owned()).collect()
}

#[test]
fn zone_and_order_of_dates_follow_from_rows_that_coincide() {
    let cases = [
        ("3/4/2024 6:05:09 AM", "UTC-08:00"),
        ("4/3/2024 19:35:09", "UTC+05:30"),
        ("5/3/2024 1:05:09 AM", "UTC+11:00"),
    ];
    for (local, zone) in cases {
        let logs = read(LOST.to_owned() + &event(local));
        assert_eq!(times(&logs), ["2024-03-04 14:05:09"; 2], "{local}");
        assert!(
            logs.notes.len() == 1 && logs.notes[0].contains(zone),
            "{:?}",
            logs.notes
        );
    }
}

#[test]
fn what_is_ambiguous_is_noted_and_an_option_settles_it() {
    let text = LOST.to_owned() + &event("3/4/2024 6:12:00 AM");
    let notes = read(&text).notes.join(" ");
    assert!(
        notes.contains("--utc-offset settles") && notes.contains("--dates settles"),
        "{notes}"
    );
    let options = Options {
        utc_offset: logs::parse_utc_offset("-8"),
        is_day_first: Some(true),
    };
    let logs = read_with(&[("log", text.as_bytes())], options);
    assert_eq!(times(&logs)[1], "2024-04-03 14:12:00");
    assert!(logs.notes.is_empty() && logs.is_utc, "{:?}", logs.notes);
}

#[test]
fn the_heads_of_cluster_log_and_errorlog_give_their_offsets() {
    let local = format!(
        "[=== Cluster ===]\nUTC = localtime + time zone offset;the time zone offset of this \
         machine is 480 minutes, or 8 hours\nThe logs were generated using local time.\n[=== \
         Cluster Logs ===]\n{LOST}"
    );
    let errorlog = "2024-03-04 09:00:00.00 Server      UTC adjustment: 2:00\n\
        2024-03-04 09:00:00.10 spid5s      Server name is 'n2\\INST'.\n\
        2024-03-04 09:30:00.25 Server      Error: 19407, Severity: 16, State: 1.";
    let logs = read_with(
        &[("a", local.as_bytes()), ("b", errorlog.as_bytes())],
        Options::default(),
    );
    assert_eq!(times(&logs), ["2024-03-04 07:30:00", "2024-03-04 22:05:09"]);
    assert_eq!(logs.facts[0].node.as_deref(), Some("n2"));
}

#[test]
fn rows_without_a_date_go_on_after_midnight_and_join_dated_ones() {
    let rows = "23:59:58.000 INFO  [RGP] node 1: Node Disconnected 2\n\
        00:00:02.000 WARN  [QUORUM] Node 1: Lost quorum (1)\n";
    let alone = read(rows);
    assert_eq!(alone.facts[1].at.since(alone.facts[0].at), 4.0);
    let joined = read(rows.to_owned() + &event("3/25/2024 12:00:02 AM"));
    assert_eq!(times(&joined)[0], "2024-03-24 23:59:58");
}

#[test]
fn a_log_is_moved_only_for_the_same_object_and_not_against_the_option() {
    for (resource, utc_offset, time) in [
        ("r", None, "03:00"),
        ("other", None, "14:15"),
        ("r", Some(0), "14:15"),
    ] {
        let text = format!(
            "<Event><EventID>1069</EventID><TimeCreated SystemTime='2024-03-04T03:00:20Z'/>\
             <Data>{resource}</Data></Event>
             0a.0b::2024/03/04-14:15:20.500 ERR [RHS] Online for resource r failed."
        );
        let logs = read_with(
            &[("log", text.as_bytes())],
            Options {
                utc_offset,
                is_day_first: None,
            },
        );
        assert_eq!(times(&logs)[1], format!("2024-03-04 {time}:20"));
    }
}
