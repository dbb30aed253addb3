//! Tests of the steps that a drill expands to.

use lab_file::model::DrillStep;

const FLAWS: &str =
    include_str!("../../../../../conformance/suites/applications/flaws/flaws.lab.yaml");

#[test]
fn the_default_drill_fails_writes_twice_and_a_named_round_is_played_once() {
    for (keys, count) in [("within: 40s", 2), ("rounds: [write-errors]", 1)] {
        let checked = lab_file::check("x", FLAWS.replace("within: 40s", keys).as_bytes());
        let lab = checked.lab.expect("a valid lab");
        // Only the round `write-errors` pauses the clients.
        let is_pause = |step: &&DrillStep| matches!(step, DrillStep::Pause { .. });
        assert_eq!(lab.drill_steps().filter(is_pause).count(), count, "{keys}");
    }
}
