//! Checks that the simulator's event queue stays bounded: ever-growing traffic is a bug even if
//! every result is right. The nodes assert the bounds of their own queues.

use super::{Change, Checker, Scene};

/// The allowance for events whose number does not depend on the number of node pairs.
const WAITING_BASE: usize = 20_000;
/// The allowance for datagrams in flight from one node to another.
const WAITING_PER_PAIR: usize = 200;

/// Checks the invariant `bounds`.
#[derive(Clone, Debug, Default)]
pub(super) struct Bounds;

impl Checker for Bounds {
    fn name(&self) -> &'static str {
        "bounds"
    }

    fn clause(&self) -> &'static str {
        "docs/verdicts.md"
    }

    fn see(&mut self, scene: &Scene<'_>, _: &Change<'_>) -> Result<(), String> {
        let nodes = scene.plan.members.len();
        let most = WAITING_BASE + nodes * nodes * WAITING_PER_PAIR;
        if scene.queued > most {
            return Err(format!("{} things wait, at most {most} may", scene.queued));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{Harness, active};
    use super::*;

    #[test]
    fn a_queue_that_runs_full_is_found() {
        let mut harness = Harness::new(Bounds);
        harness.queued = 10_000;
        harness.shows(active(1, 1, &[1]));
        assert_eq!(harness.verdict(), Ok(()));
        harness.queued = 1_000_000;
        harness.shows(active(1, 2, &[1]));
        assert!(harness.verdict().is_err());
    }
}
