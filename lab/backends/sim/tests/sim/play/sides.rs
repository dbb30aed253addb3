//! Who stands on which side of a cut.

use base::NodeId;
use lab_environment::net::Station;
use lab_file::model::{PartitionShape, Selector};
use lab_session::session::{Cut, Unfit};
use sim::{Options, Session};

const LAB: &str = "
lab: 6
name: five
networks:
  lan: { subnet: 10.10.1.0/24, role: cluster-and-client }
nodes:
  n[1-5]: { networks: [lan] }
cluster:
  name: CLU1
  address: 10.10.1.100
";

fn session(seed: u64) -> Session {
    let lab = lab_file::check("five.lab.yaml", LAB.as_bytes())
        .lab
        .unwrap();
    let mut session = sim::open(lab, Options::new(seed)).unwrap();
    session.run_until(std::time::Duration::from_secs(60), |it| {
        let seen = it.observe();
        seen.quorate().len() == 5 && seen.owner(lab_backend::CORE_GROUP).is_some()
    });
    session
}

fn counts(selectors: &[Selector]) -> Vec<Vec<usize>> {
    let mut counts = Vec::new();
    for seed in 1..20 {
        let sides = session(seed).sides(selectors).unwrap();
        let mut seen: Vec<Station> = sides.concat();
        seen.sort_unstable();
        let all = seen.len();
        seen.dedup();
        assert_eq!(seen.len(), all, "seed {seed}: a node on two sides");
        counts.push(sides.iter().map(Vec::len).collect());
    }
    counts
}

#[test]
fn minority_and_majority_of_one_fault_are_the_two_halves_of_one_draw() {
    let sides = counts(&[Selector::Majority, Selector::Minority]);
    assert!(sides.iter().all(|side| *side == [3, 2]), "{sides:?}");
}

#[test]
fn what_is_drawn_for_a_side_is_on_no_other() {
    let named = ["n1", "n2"].map(|name| Selector::Name(name.to_owned()));
    let sides = counts(&[Selector::Any(3), Selector::List(named.to_vec())]);
    assert!(sides.iter().all(|side| *side == [3, 2]), "{sides:?}");
    let sides = counts(&[Selector::Coordinator, Selector::Any(2), Selector::Any(2)]);
    assert!(sides.iter().all(|side| *side == [1, 2, 2]), "{sides:?}");
}

/// Whom each of the five members reaches, itself included, after one draw of a shape.
fn reached(shape: PartitionShape, seed: u64) -> Vec<usize> {
    let mut session = session(seed);
    let cuts = session.shaped(shape).unwrap();
    let all = session.world().plan.all();
    let hears = |from: NodeId, to: NodeId| {
        let (from, to) = (Station::from(from), Station::from(to));
        let cut = |cut: &Cut| cut.from.contains(from) && cut.to.contains(to);
        assert_eq!(
            cuts.iter().any(cut),
            cuts.iter()
                .any(|it| it.from.contains(to) && it.to.contains(from)),
            "both directions alike"
        );
        !cuts.iter().any(cut)
    };
    let reach = |from| all.iter().filter(|to| hears(from, *to)).count();
    let mut reached: Vec<usize> = all.iter().map(reach).collect();
    reached.sort_unstable();
    reached
}

#[test]
fn shapes_of_partitions_leave_each_member_the_others_that_they_say() {
    for seed in 1..10 {
        for (shape, reach) in [
            (PartitionShape::One, [1, 4, 4, 4, 4]),
            (PartitionShape::Minority, [2, 2, 3, 3, 3]),
            (PartitionShape::MajoritiesRing, [3; 5]),
            (PartitionShape::Bridge, [3, 3, 3, 3, 5]),
        ] {
            assert_eq!(reached(shape, seed), reach, "{shape:?}, seed {seed}");
        }
    }
}

#[test]
fn a_node_that_the_cluster_puts_on_two_sides_fits_neither() {
    let mut session = session(1);
    let owner = session.nodes(&Selector::Coordinator).unwrap()[0];
    let name = Selector::Name(session.world().plan.names.of_node(owner));
    let refused = session.sides(&[name, Selector::Coordinator]);
    assert!(matches!(refused, Err(Unfit::TwoSides(_))), "{refused:?}");
}
