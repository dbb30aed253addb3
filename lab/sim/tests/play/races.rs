//! A fault in the few milliseconds in which an update is on its way. Random faults rarely meet
//! one, so each test tries every millisecond.

use sim::{Options, play};

const DISK: &str = "witness: { disk: san/q }";
const DISK_ONLY: &str = "witness: { disk: san/q }, quorum: { model: disk-only }";
const SHARE: &str = "witness: { share: old }";

/// Asserts that no invariant breaks, whenever `fault` follows `action` within 12 ms.
fn assert_safe(nodes: u8, cluster: &str, action: &str, fault: &str) {
    assert_safe_after("run: 1s", (nodes, cluster), action, fault);
}

fn assert_safe_after(step: &str, (nodes, cluster): (u8, &str), action: &str, fault: &str) {
    for millis in 1..=12 {
        let text = format!(
            "lab: 2\nname: race\nnetworks: {{ lan: {{ subnet: 10.1.1.0/24 }} }}
nodes: {{ 'n[1-{nodes}]': {{ networks: [lan] }} }}
endpoints:
  old: {{ kind: smb-share, network: lan, address: 10.1.1.250 }}
  new: {{ kind: smb-share, network: lan, address: 10.1.1.251 }}
storage: {{ san: {{ kind: iscsi, luns: {{ q: 1GiB }} }} }}
cluster: {{ name: C1, address: 10.1.1.100, {cluster}, groups: {{ app: {{
  resources: {{ p: {{ type: generic-application, command: sleep 999 }} }} }} }} }}
scenario:
  - run: 30s
  - {step}
  - parallel: [{{ {action} }}, {{ run: {millis}ms, then: {{ fault: {{ {fault} }} }} }}]
  - run: 8m"
        );
        let lab = file::check("race.lab.yaml", text.as_bytes()).lab.unwrap();
        let violations = play(&lab, Options::new(1)).unwrap().violations;
        assert!(violations.is_empty(), "after {millis} ms: {violations:?}");
    }
}

#[test]
fn the_owner_of_a_quorum_disk_does_not_go_on_alone_with_a_change_to_a_majority() {
    let partition = "partition: { between: [n1, [n2, n3]] }, for: 5m";
    assert_safe(
        3,
        DISK_ONLY,
        "do: quorum, witness: { share: new }",
        partition,
    );
}

#[test]
fn two_halves_do_not_go_on_with_the_old_witness_and_the_new_one() {
    let cluster = format!("generation: 2012, {SHARE}");
    let partition = "partition: { between: [[n1, n2], [n3, n4]] }, for: 15s";
    assert_safe(
        4,
        &cluster,
        "do: quorum, witness: { share: new }",
        partition,
    );
}

#[test]
fn a_node_notices_its_pause_although_it_first_applies_new_settings() {
    let cluster = format!("generation: 2012r2, {DISK}");
    let action = format!("do: quorum, {DISK}, model: disk-only");
    assert_safe(3, &cluster, &action, "node: [n1, n2], do: pause, for: 100s");
}

#[test]
fn a_reachable_node_is_told_that_it_was_removed_although_another_view_follows_at_once() {
    let cluster = format!("generation: 2012r2, {DISK}");
    let away = "{ fault: { node: n1, do: power-off, for: 100s }, run: 100s }";
    let pause = "node: [n2, n3], do: pause, for: 5m";
    assert_safe_after(
        away,
        (3, &cluster),
        "do: offline, group: Cluster Group",
        pause,
    );
}
