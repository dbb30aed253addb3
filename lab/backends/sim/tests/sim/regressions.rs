//! Defects of the cluster that the swarm found and that were repaired. Each lab in
//! `fixtures/regressions` says in its first line what must hold.

use std::collections::BTreeSet;
use std::path::Path;

use lab_file::model::Seed;
use sim::swarm::{SwarmPlan, run_caught};

#[test]
fn plans_that_once_broke_a_rule_break_none() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../fixtures/regressions");
    let mut count = 0;
    let mut failures = Vec::new();
    let entries = std::fs::read_dir(folder).unwrap();
    let paths = BTreeSet::from_iter(entries.map(|it| it.unwrap().path()));
    for path in test_depth::sample(20, paths) {
        let name = path.file_name().unwrap().to_string_lossy();
        let checked = lab_file::check(&name, &std::fs::read(&path).unwrap());
        let problems = lab_file::render::render(&checked, false);
        let lab = checked.lab.unwrap_or_else(|| panic!("{problems}"));
        let Some(Seed::Fixed(seed)) = lab.backend.seed else {
            panic!("{name} has no seed");
        };
        let plan = SwarmPlan::of_scenario(&lab, seed).unwrap();
        failures.extend(
            run_caught(&plan)
                .failure
                .map(|it| format!("{name}: {it:?}")),
        );
        count += 1;
    }
    assert!(count > 0);
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
