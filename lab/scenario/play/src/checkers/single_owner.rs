//! At most one node runs a resource (RCM-8).
//!
//! With a disk in the group that is so because survivors online an orphaned group only after they
//! have won its disk, without one because they wait until the loser must have stopped. The
//! exemptions are those of [`Exclusive`].

use super::grace::Exclusive;
use super::{Change, Checker, Exempt, Scene};

/// See the module.
#[derive(Clone, Debug, Default)]
pub(super) struct SingleOwner {
    exclusive: Exclusive,
}

impl Checker for SingleOwner {
    fn name(&self) -> &'static str {
        "single-owner"
    }

    fn clause(&self) -> &'static str {
        "RCM-8"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        let overlaps = scene.outside.running_twice().map(|(resource, nodes)| {
            let (name, on) = (scene.plan.names.of_resource(resource), scene.nodes(nodes));
            (nodes, format!("{name} runs on {on} at once"))
        });
        self.exclusive.check(scene, change, overlaps)
    }

    fn exempt(&self) -> &[Exempt] {
        self.exclusive.exempt()
    }
}

#[cfg(test)]
mod tests {
    use super::super::Reason;
    use super::super::testing::{Stage, active, tag};
    use super::*;

    /// Node 1 goes on by votes, nodes 2 and 3 by an administrator's word.
    fn two_sides() -> Stage<SingleOwner> {
        let mut stage = Stage::new(SingleOwner::default());
        stage.shows(active(1, 5, &[1]));
        for by in [2, 3] {
            let mut forced = active(by, 6, &[2, 3]);
            forced.tag = tag(1 << 62 | 1 << 20, 9);
            stage.shows(forced);
        }
        stage
    }

    #[test]
    fn two_sides_are_not_held_against_each_other() {
        let mut stage = two_sides();
        stage.runs(1, 0, true);
        stage.runs(2, 0, true);
        stage.passes(600);
        stage.runs(2, 1, true);
        assert_eq!(stage.verdict(), Ok(()));
        assert_eq!(stage.exempt(), [Reason::ForcedQuorum]);
    }

    #[test]
    fn a_resource_that_runs_twice_on_one_side_is_found() {
        let mut stage = two_sides();
        stage.runs(2, 0, true);
        stage.runs(3, 0, true);
        assert!(stage.verdict().is_err());
    }

    #[test]
    fn what_still_runs_on_a_side_that_ended_is_found_once_it_had_time_to_stop() {
        let mut stage = two_sides();
        stage.runs(1, 0, true);
        stage.runs(2, 0, true);
        stage.ends(1);
        stage.runs(2, 1, true);
        assert_eq!(stage.verdict(), Ok(()));
        stage.passes(600);
        stage.runs(2, 1, false);
        assert!(stage.verdict().is_err());
    }

    #[test]
    fn a_resource_that_runs_on_two_nodes_is_found() {
        let mut stage = Stage::new(SingleOwner::default());
        stage.runs(1, 0, true);
        stage.runs(1, 0, false);
        stage.runs(2, 0, true);
        assert_eq!(stage.verdict(), Ok(()));
        stage.runs(1, 0, true);
        assert!(stage.verdict().is_err());
    }

    /// The first node is paused, the second takes over, and the first resumes.
    fn resumed() -> Stage<SingleOwner> {
        let mut stage = Stage::new(SingleOwner::default());
        stage.runs(1, 0, true);
        stage.freezes(1);
        stage.runs(2, 0, true);
        stage.passes(600);
        assert_eq!(stage.exempt(), [Reason::Paused]);
        stage.thaws(1);
        assert_eq!(stage.exempt(), [Reason::Resuming]);
        stage
    }

    #[test]
    fn a_node_that_resumes_is_exempt_for_its_detection_time_and_its_time_to_stop() {
        // Ten missed heartbeats, two more on their way, and one second to stop.
        for (seconds, is_exempt) in [(13, true), (14, false)] {
            let mut stage = resumed();
            stage.passes(seconds);
            stage.runs(1, 0, false);
            assert_eq!(stage.verdict().is_ok(), is_exempt);
        }
    }

    #[test]
    fn the_next_view_ends_the_exemption_but_an_outdated_one_does_not() {
        for (epoch, is_exempt) in [(6, true), (8, false)] {
            let mut stage = resumed();
            stage.shows(active(2, 7, &[2, 3]));
            stage.shows(active(1, epoch, &[1, 2, 3]));
            stage.passes(2);
            stage.runs(1, 0, false);
            assert_eq!(stage.verdict().is_ok(), is_exempt);
        }
    }

    #[test]
    fn a_short_pause_does_not_exempt_what_happens_long_after_it() {
        let mut stage = Stage::new(SingleOwner::default());
        stage.runs(1, 0, true);
        stage.freezes(1);
        stage.thaws(1);
        stage.passes(20);
        stage.runs(2, 0, true);
        assert!(stage.verdict().is_err());
    }
}
