//! Two moments of a run, compared.

use std::time::Duration;

use lab_report::state_dump::StateDump;
use sim::Options;

const LAB: &str = "
lab: 6
name: two
networks:
  lan: { subnet: 10.10.1.0/24, role: cluster-and-client }
nodes:
  n[1-2]: { networks: [lan] }
storage:
  san: { kind: iscsi, luns: { quorum: 1GiB } }
cluster:
  name: CLU1
  address: 10.10.1.100
  witness: { disk: san/quorum }
";

#[test]
fn two_moments_differ_by_what_happened_between_them() {
    let lab = lab_file::check("two.lab.yaml", LAB.as_bytes()).lab.unwrap();
    let mut session = sim::open(lab, Options::new(1)).unwrap();
    let before = StateDump::of(session.world());
    assert_eq!(before.changes_since(&before), Vec::<String>::new());
    assert_eq!(before.about("n1"), ["n1: cluster service stopped"]);
    let bound = Duration::from_secs(60);
    session.run_until(bound, |it| {
        it.observe().holders.values().any(Option::is_some)
    });
    let after = StateDump::of(session.world());
    let changes = after.changes_since(&before);
    let has = |line: &str| changes.iter().any(|it| it == line);
    assert!(has("n1: cluster service stopped -> Up"), "{changes:?}");
    assert!(has("n2 view: - -> 1 of n1, n2, open"), "{changes:?}");
    assert!(has("san/quorum held by: nobody -> n1"), "{changes:?}");
    assert!(
        after
            .about("n1")
            .iter()
            .any(|it| it == "n1 votes: 2 of 3, 2 needed")
    );
    assert!(after.about("n").is_empty());
}
