//! Compares what `why` calls down with the state of the simulator at the end of seeded labs.

use std::collections::BTreeSet;

use base::Rng;
use lab_backend::{Backend, serving};
use why::DownKind;

use super::labs::{lab, logs_of_session, open, report, seeds};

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
    let (world, members): (&dyn Backend, _) = (session.world(), session.observer().quorate());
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
    let (mut all, mut right) = (0, 0);
    for seed in seeds(20, 300) {
        let mut rng = Rng::new(seed, 112);
        let more = [(); 2].map(|()| format!("  - {}\n  - run: 8m\n", rng.pick(&MORE).unwrap()));
        let text = lab(seed).0 + &more.concat();
        let mut session = open(&text, seed);
        lab_player::prepare(&mut session);
        let (truth, logs) = (truth(&session), logs_of_session(&session));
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
