//! A node arbitrates for the witness only when it is exactly one vote short of quorum (QRM-3,
//! QRM-4), by the vote count that the node had at that time. The count may differ afterwards,
//! because the witness's copy of the database may be newer than the node's own replica.

use base::Notice;

use super::{Change, Checker, Scene};

/// Checks the invariant `witness-rule`.
#[derive(Clone, Debug, Default)]
pub(super) struct WitnessRule;

impl Checker for WitnessRule {
    fn name(&self) -> &'static str {
        "witness-rule"
    }

    fn clause(&self) -> &'static str {
        "QRM-3, QRM-4"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        let Change::Notice {
            node,
            notice: Notice::WitnessNeeded { have, needed },
        } = change
        else {
            return Ok(());
        };
        if have + 1 == *needed {
            return Ok(());
        }
        Err(format!(
            "{} tried the witness with {have} votes, {needed} needed",
            scene.node(*node)
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::Harness;
    use super::*;

    fn tries(have: u32) -> Result<(), String> {
        let mut harness = Harness::new(WitnessRule);
        harness.says(1, Notice::WitnessNeeded { have, needed: 3 });
        harness.verdict().map_err(Clone::clone)
    }

    #[test]
    fn trying_the_witness_with_other_than_one_vote_missing_is_found() {
        assert_eq!(tries(2), Ok(()));
        assert!(tries(1).is_err());
        assert!(tries(3).is_err());
    }
}
