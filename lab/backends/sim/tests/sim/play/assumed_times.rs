//! The times of saved guests, addresses and names.

use super::held_io::{passed, text};

/// Returns the length of a client's only outage and its assumed part, in whole seconds.
fn outage(text: &str, client: usize) -> (u64, u64) {
    let report = passed(text);
    let [outage] = &report.workloads[client].outages[..] else {
        panic!("{:#?}", report.workloads);
    };
    let assumed = outage.assumed.map_or(0, |it| it.duration().as_secs());
    (outage.took.duration().as_secs(), assumed)
}

#[test]
fn a_quick_migration_takes_time_by_memory_even_beyond_the_pending_timeout() {
    let steps = "
  - { do: migrate, role: vm, to: n1, type: quick, expect: { vm: vm, is: running, boots: 1 } }";
    for (memory, times, seconds) in [
        ("2GiB", "times: { guest-save: 10s, guest-restore: 5s }", 30),
        ("16GiB", "", 32),
        ("512GiB", "", 1_024),
    ] {
        let (took, assumed) = outage(&(text("", steps).replace("16GiB", memory) + times), 1);
        assert_eq!(took, seconds);
        assert!(seconds.abs_diff(assumed) <= 1, "{assumed}");
    }
}

#[test]
fn a_guest_boots_if_its_host_fails_while_saving_it() {
    let steps = "
  - { do: migrate, role: vm, to: n1, type: quick, wait: false, run: 5s }
  - { fault: { node: n2, do: power-off }, expect: { vm: vm, is: running, boots: 2 } }";
    passed(&text("", steps));
}

#[test]
fn the_start_of_addresses_and_names_is_settable_and_counts_as_assumed() {
    let steps = "\n  - { do: move, role: fs, to: n2, expect: { role: fs, is: online } }";
    let times = "times: { address-start: 4s, name-start: 6s }";
    assert_eq!(outage(&(text("", steps) + times), 0), (10, 10));
}

#[test]
fn starts_that_fail_count_as_assumed() {
    let steps = "
  - { do: move, role: fs, to: n2 }
  - fault: { resource: fs/name, do: fail, entry: online, on: n2 }
  - fault: { resource: fs/name, do: fail }
    expect: { role: fs, is: online, node: n1, within: 10m }";
    let assumed = |start: u64| {
        let times = format!("times: {{ name-start: {start}s }}");
        let report = passed(&(text("", steps) + &times));
        let outage = report.workloads[0].outages.last().unwrap();
        let took = outage.took.duration();
        let assumed = outage.assumed.unwrap().duration();
        (took.as_secs(), assumed.as_secs())
    };
    let short = assumed(10);
    let long = assumed(30);
    assert!(long.0 - short.0 >= 40, "{short:?} {long:?}");
    assert_eq!(long.1 - short.1, long.0 - short.0);
}

#[test]
fn a_guest_that_was_only_paused_is_not_restored() {
    let steps = "
  - fault: { network: all, do: down, for: 2m }
    expect: { vm: vm, is: running, boots: 1, within: 20m }";
    assert_eq!(outage(&text("", steps), 1).1, 0);
}

#[test]
fn the_cmdlets_of_hyper_v_save_start_and_move_a_guest() {
    let steps = "
  - { do: Save-VM, Name: vm, expect: { vm: vm, is: saved } }
  - { do: Start-VM, VMName: vm }
  - { do: Move-VM, VM: vm, DestinationHost: n1 }
  - expect: [{ vm: vm, is: running, boots: 1 }, { role: vm, node: n1 }]";
    passed(&text("", steps));
}
