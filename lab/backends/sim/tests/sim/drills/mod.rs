//! The drills for two nodes, with the default settings of the releases.

mod table;

use lab_report::report::Verdict;
use sim::{Options, play};

use table::{Case, Pace, Witness};

const DEFAULTS: Pace = Pace {
    lab: "",
    cluster: "",
    array: "",
    within: "4m",
    lasts: "2m",
    crash: "do: crash",
};

fn assert_passed(release: &str, applies: impl Fn(&Case) -> bool) {
    let failure = |case: Case| {
        let checked = lab_file::check("drill.lab.yaml", case.lab(release, &DEFAULTS).as_bytes());
        let problems = lab_file::render::render(&checked, false);
        let report = play(&checked.lab.expect(&problems), Options::new(1)).unwrap();
        (report.verdict != Verdict::Passed).then(|| case.name())
    };
    let cases = table::cases().into_iter().filter(applies);
    let failures = Vec::from_iter(cases.filter_map(failure));
    assert!(failures.is_empty(), "{release}: {failures:#?}");
}

#[test]
fn two_nodes_pass_the_drills_with_each_witness_on_either_node() {
    assert_passed("2022", |_| true);
}

#[test]
fn so_do_the_releases_that_miss_a_node_after_five_seconds() {
    assert_passed("2008", |case| case.witness != Witness::Cloud);
    assert_passed("2012r2", |case| case.witness != Witness::Cloud);
}

/// A cluster of 2003 ends with its quorum disk, which a conformance case shows.
#[test]
fn so_does_server_2003_while_it_has_its_quorum_disk() {
    assert_passed("2003", |case| match case.witness {
        Witness::Disk => case.drill.name != "witness",
        Witness::Share => true,
        Witness::Cloud => false,
    });
}
