//! Updates that a majority commits (DatabaseReadWriteMode 1 and 2) without an active member.

use sim::{Options, play};

/// n1 commits `change` with the agreement of n2 and is cut off. n2 restarts before it hears of the
/// commit, and meets n3, which is still active and never got the update.
fn assert_survives(mode: u8, change: &str, end: &str) {
    let text = format!(
        "lab: 6\nname: majority\nnetworks: {{ lan: {{ subnet: 10.1.1.0/24 }} }}
nodes: {{ 'n[1-3]': {{ networks: [lan] }} }}
storage: {{ san: {{ kind: iscsi, luns: {{ q: 1GiB }} }} }}
cluster: {{ name: C1, address: 10.1.1.100, witness: {{ disk: san/q }}, groups: {{ app: {{
  owners: {{ preferred: [n1] }},
  resources: {{ p: {{ type: generic-application, command: sleep 3600 }} }} }} }} }}
scenario:
  - expect: {{ group: app, is: online, within: 2m }}
  - {{ do: set, property: DatabaseReadWriteMode, value: {mode} }}
  - run: 10s
  - fault: {{ link: [n1, n2], one-way: true, impair: {{ delay: 100ms }} }}
  - fault: {{ link: [n1, n3], do: down }}
  - {{ {change} }}
  - fault: {{ link: [n1, n2], do: down }}
  - fault: {{ node: n2, do: crash }}
  - run: 10m
  - expect: {{ {end} }}"
    );
    let checked = lab_file::check("majority.lab.yaml", text.as_bytes());
    let report = play(&checked.lab.unwrap(), Options::new(1)).unwrap();
    assert_eq!(report.failure, None, "mode {mode}");
    assert!(report.violations.is_empty(), "{:?}", report.violations);
}

#[test]
fn a_change_of_the_quorum_model_that_an_active_member_missed_does_not_split_the_cluster() {
    for mode in [1, 2] {
        let change = "do: quorum, witness: { disk: san/q }, model: disk-only";
        assert_survives(mode, change, "group: app, owners: { at-most: 1 }");
    }
}
