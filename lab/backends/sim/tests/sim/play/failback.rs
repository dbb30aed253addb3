//! A guest returns to its host once that host has the guest's shared volume.

use super::events::{hosts, logged};

const FAILBACK: &str = "AutoFailbackType: 1";
const AWAY: &str = "\n  - fault: { node: n2, do: power-off }
    expect: { role: vm, is: online, node: changed, within: 10m }";
/// The last check has no time, so it is about the settled cluster.
const BACK: &str = "expect: { node: n2, is: up, within: 5m }
  - expect: { role: vm, is: online, node: n2 }";

fn assert_no_failure(lab: &str) {
    let events = logged(lab);
    assert!(events.is_disjoint(&[1069, 21502].into()), "{events:?}");
}

#[test]
fn a_guest_fails_back_by_live_or_quick_migration() {
    let steps = format!("{AWAY}\n  - fault: {{ node: n2, do: power-on }}\n    {BACK}");
    for release in ["2008r2", "2012r2", "2025"] {
        assert_no_failure(&hosts(release, FAILBACK, &steps));
    }
}

#[test]
fn a_guest_runs_on_for_as_long_as_its_host_lacks_the_volume() {
    let steps = format!(
        "{AWAY}
  - fault: {{ lun: san/v, do: slow, latency: 1s }}
  - fault: {{ node: n2, do: power-on }}
    {BACK}"
    );
    assert_no_failure(&hosts("2022", FAILBACK, &steps));
}

#[test]
fn a_queued_move_waits_for_the_volume_too() {
    let steps = format!(
        "{AWAY}
  - {{ do: move, role: vm, to: n2, queue: true, wait: false }}
  - fault: {{ node: n2, do: power-on }}
    {BACK}"
    );
    assert_no_failure(&hosts("2022", "", &steps));
}

#[test]
fn a_resume_with_failback_right_after_a_reboot_brings_the_guest_back() {
    let steps = "\n  - { do: drain, node: n2 }
  - fault: { node: n2, do: reboot }
  - expect: { node: n2, is: down, within: 1m, once: true }
  - expect: { node: n2, is: paused, within: 5m, once: true }
  - { do: resume, node: n2, failback: true }
  - expect: { role: vm, is: online, node: n2 }";
    assert_no_failure(&hosts("2022", "", steps));
}
