//! Storage that answers too late, or lets a reservation expire.

use std::sync::Mutex;
use std::thread::sleep;
use std::time::{Duration, Instant};

use super::{ARBITRATION, LATENCY, each, failures, holder};
use crate::array::{Array, Nexus, options, pass};

/// Runs with a time limit, and with a delay for each command, both in milliseconds.
fn slow(limit: u64, delay: fn(&[Nexus], &[u8], &[u8]) -> u64) -> Vec<&'static str> {
    let array = Array::new("one");
    let (mut options, _folder) = options();
    options.timing.limit = Duration::from_millis(limit);
    let delayed = move |paths: &[Nexus], cdb: &[u8], data: &[u8]| {
        sleep(Duration::from_millis(delay(paths, cdb, data)));
        pass(paths, cdb, data)
    };
    failures(
        &array,
        each(array.hosts(2), |it| it.with(delayed)),
        &options,
    )
}

#[test]
fn writes_are_too_slow() {
    assert_eq!(
        slow(200, |_, cdb, _| 250 * u64::from(cdb[0] == 0x2a)),
        [LATENCY]
    );
}

#[test]
fn reservation_commands_are_too_slow() {
    let failed = slow(200, |_, cdb, _| {
        110 * u64::from(matches!(cdb[0], 0x5e | 0x5f))
    });
    assert_eq!(failed, [LATENCY]);
}

#[test]
fn the_defence_is_too_slow() {
    let failed = slow(2000, |paths, cdb, data| {
        let is_owner = || holder(&paths[0]).is_some_and(|it| it.to_be_bytes() == data[..8]);
        2100 * u64::from(cdb.starts_with(&[0x5f, 4]) && is_owner())
    });
    assert!(failed.contains(&ARBITRATION), "{failed:?}");
}

#[test]
fn a_reservation_expires_while_the_challenger_waits() {
    static LAST: Mutex<Option<Instant>> = Mutex::new(None);
    let array = Array::new("one");
    let (mut options, _folder) = options();
    options.timing.interval = Duration::from_millis(600);
    let expiring = |paths: &[Nexus], cdb: &[u8], data: &[u8]| {
        let last = LAST.lock().unwrap().replace(Instant::now());
        if last.is_some_and(|it| it.elapsed() > Duration::from_secs(1)) {
            let timer = paths[0].array.nexus(50, 0);
            timer.out(6, 0, [0, 1]);
            timer.out(3, 0, [1, 0]);
        }
        pass(paths, cdb, data)
    };
    let hosts = each(array.hosts(2), |it| it.with(expiring));
    assert!(failures(&array, hosts, &options).contains(&ARBITRATION));
}
