//! Compares what `why` calls down with the state of the simulator at the end of seeded labs.

use std::collections::BTreeSet;

use base::Rng;
use lab_backend::{Backend, serving};
use why::{DownKind, Evidence};

use super::labs::{lab, logs_of, logs_of_session, open, report, seeds};

/// Further faults, of which a lab gets two after its own.
const MORE: [&str; 8] = [
    "{ fault: { node: n1, do: power-off } }",
    "{ fault: { node: n2, do: power-off } }",
    "{ fault: { node: n2, do: stop-service } }",
    "{ fault: { node: n1, do: crash } }",
    "{ fault: { node: [n1, n2], do: power-off, for: 3m } }",
    "{ fault: { lun: san/data, do: offline } }",
    "{ do: heal }",
    "{ run: 1s }",
];

/// Returns `cluster` if there is no quorum, and else the nodes and roles that are down.
fn truth(session: &sim::Session) -> BTreeSet<String> {
    let world: &dyn Backend = session.world();
    let members = session.observer().quorate();
    if members.is_empty() {
        return BTreeSet::from(["cluster".to_owned()]);
    }
    let names = &world.plan.names;
    let nodes = world.plan.all().difference(members);
    let is_down = |it: &&str| serving::group(world, names.group(it).unwrap()).is_err();
    let roles = ["app", "db"].into_iter().filter(is_down).map(str::to_owned);
    nodes
        .iter()
        .map(|it| names.of_node(it))
        .chain(roles)
        .collect()
}

#[test]
fn what_is_called_down_is_down_in_the_simulator() {
    let mut all = 0;
    let mut right = 0;
    for seed in seeds(20, 300) {
        let mut rng = Rng::new(seed, 112);
        let more = [(); 2].map(|()| format!("  - {}\n  - run: 8m\n", rng.pick(&MORE).unwrap()));
        let text = lab(seed).0 + &more.concat();
        let mut session = open(&text, seed);
        lab_player::prepare(&mut session);
        let truth = truth(&session);
        let logs = logs_of_session(&session);
        // Logs cannot show that all nodes have lost their power.
        if session.world().live().is_empty() {
            continue;
        }
        let report = report(&logs, || true);
        let found = match report.down.first() {
            Some(it) if it.kind == DownKind::Cluster => BTreeSet::from(["cluster".to_owned()]),
            _ => {
                let down = report.down.iter().filter(|it| it.kind != DownKind::Witness);
                down.filter_map(|it| it.name.clone())
                    .filter(|it| it != "Cluster Group")
                    .collect()
            }
        };
        (all, right) = (all + 1, right + u32::from(found == truth));
        if found != truth {
            eprintln!("seed {seed}: {found:?}, not {truth:?}");
        }
    }
    eprintln!("{right} of {all} labs are right");
    // No log shows that the last member has lost its power, even if another node runs.
    assert!(right * 100 >= all * 99);
}

/// n3 is cut off for a while, and its role goes to n1. At the end everything runs.
fn logs_of_a_healed_partition() -> Vec<(String, String)> {
    let lab = lab_of!(
        "n[1-3]",
        "  roles:
    app: { PreferredOwners: [n3, n1], resources: { svc: { type: generic-service, service: a } } }
scenario:
  - { run: 1m }
  - { fault: { partition: { between: [n3, [n1, n2]] }, for: 2m }, run: 6m }"
    );
    logs_of(lab, 1)
}

#[test]
fn a_log_that_is_cut_off_does_not_take_the_other_nodes_down() {
    let whole = logs_of_a_healed_partition();
    for percent in (40..100).step_by(10) {
        let mut logs = whole.clone();
        let text = &mut logs[2].1;
        text.truncate(text.len() * percent / 100);
        assert_eq!(report(&logs, || true).down, [], "{percent} %");
    }
}

#[test]
fn a_role_is_not_known_to_be_down_without_the_log_of_its_new_owner() {
    let down = report(&logs_of_a_healed_partition()[1..], || true).down;
    let app = down.iter().find(|it| it.name.as_deref() == Some("app"));
    assert_eq!(app.map(|it| it.evidence), Some(Evidence::Extract));
}
