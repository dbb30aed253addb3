//! The votes add up (QRM-1). In every vote count that a node reports, the votes needed are a
//! majority of the total, and quorum is claimed exactly when they are present. The count of an
//! active node equals a recount from its database and its membership view, and that recount has a
//! majority unless quorum was forced.
//!
//! The recount shares no code with the quorum manager.

use std::sync::Arc;

use base::{NodeId, NodeSet, Notice};
use middle::database::Hive;
use middle::quorum::Tally;
use middle::settings::functional_level;
use node::NodeSnapshot;

use super::{Change, Checker, Scene, is_active};

#[derive(Clone, Debug, Default)]
pub(super) struct Votes {
    /// Nodes whose view has had forced quorum.
    forced: NodeSet,
}

impl Checker for Votes {
    fn name(&self) -> &'static str {
        "votes"
    }

    fn clause(&self) -> &'static str {
        "QRM-1"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        match *change {
            Change::Notice { node, notice } => self.check_notice(scene, node, notice),
            Change::NodeSnapshot(snapshot)
                if is_active(snapshot) && !is_checked(scene, snapshot) =>
            {
                self.recount(scene, snapshot)
            }
            _ => Ok(()),
        }
    }
}

impl Votes {
    fn check_notice(
        &mut self,
        scene: &Scene<'_>,
        node: NodeId,
        notice: &Notice,
    ) -> Result<(), String> {
        match *notice {
            Notice::ViewInstalled { .. } => self.forced.remove(node),
            Notice::QuorumForced { .. } => self.forced.insert(node),
            Notice::QuorumCounted {
                have,
                needed,
                total,
                held,
            } if have > total || needed != total / 2 + 1 || held != (have >= needed) => {
                return Err(format!(
                    "{} counts {have} of {total} votes, needs {needed}, and says {}",
                    scene.node(node),
                    if held { "quorum" } else { "no quorum" }
                ));
            }
            _ => {}
        }
        Ok(())
    }

    fn recount(&self, scene: &Scene<'_>, snapshot: &NodeSnapshot) -> Result<(), String> {
        let (Some((_, members)), Some(Tally { have, total, .. })) = (snapshot.view, snapshot.tally)
        else {
            return Ok(());
        };
        let (voters, witness) = voters(&snapshot.hive);
        let present = voters.intersection(members).len();
        let configured = voters.len() + witness;
        let node = || scene.node(snapshot.node);
        if total != configured || !(present..=present + witness).contains(&have) {
            return Err(format!(
                "{} counts {have} of {total} votes, but its database has {configured}: {present} \
                 of members and {witness} of the witness",
                node()
            ));
        }
        if have * 2 <= total && !self.forced.contains(snapshot.node) {
            return Err(format!("{} is active with {have} of {total} votes", node()));
        }
        Ok(())
    }
}

/// Returns whether the node's last snapshot had the same count, view and settings.
fn is_checked(scene: &Scene<'_>, snapshot: &NodeSnapshot) -> bool {
    scene.snapshot(snapshot.node).is_some_and(|before| {
        is_active(before)
            && (before.view, before.tally) == (snapshot.view, snapshot.tally)
            && (Arc::ptr_eq(&before.hive, &snapshot.hive)
                || snapshot.hive.has_settings_of(&before.hive))
    })
}

/// Returns the nodes that have a vote, and the number of witness votes.
fn voters(hive: &Hive) -> (NodeSet, u32) {
    if hive.text("Quorum", "Type") == Some("No Majority") {
        return (NodeSet::EMPTY, 1);
    }
    let defaults = functional_level(hive).unwrap_or_default().defaults();
    let flag = |key: &str, name, default| hive.dword(key, name).map_or(default, |value| value > 0);
    let dynamic = flag("", "DynamicQuorum", defaults.dynamic_quorum);
    let has_vote = |number: &&str| {
        let key = format!("Nodes\\{number}");
        flag(&key, "NodeWeight", true)
            && !flag(&key, "Newcomer", false)
            && (!dynamic || flag(&key, "DynamicWeight", true))
    };
    let nodes = hive.subkeys("Nodes").filter(has_vote);
    let nodes = nodes.filter_map(|number| NodeId::new(number.parse().ok()?));
    let kinds = ["Disk", "Share", "Cloud"];
    let witness = kinds
        .iter()
        .any(|kind| hive.dword("Quorum", kind).is_some())
        && (!dynamic || !defaults.dynamic_witness || flag("", "WitnessDynamicWeight", true));
    (nodes.collect(), witness.into())
}

#[cfg(test)]
mod tests {
    use middle::database::Value;

    use super::super::testing::{Harness, active, counted};
    use super::*;

    #[test]
    fn counts_that_do_not_add_up_are_found() {
        let counts = [
            (counted(2, 2, 3, true), true),
            (counted(1, 2, 3, false), true),
            (counted(4, 2, 3, true), false),
            (counted(2, 1, 3, true), false),
            (counted(1, 2, 3, true), false),
            (counted(2, 2, 3, false), false),
        ];
        for (notice, adds_up) in counts {
            let mut harness = Harness::new(Votes::default());
            harness.says(1, notice.clone());
            assert_eq!(harness.verdict().is_ok(), adds_up, "{notice:?}");
        }
    }

    /// Returns the snapshot of node 1, active with `members`, of three nodes with a vote each.
    fn counting(members: &[u8], have: u32, total: u32) -> NodeSnapshot {
        let mut snapshot = active(1, 5, members);
        for number in 1..=3 {
            let key = format!("Nodes\\{number}");
            Arc::make_mut(&mut snapshot.hive).set(&key, "NodeWeight", Value::Dword(1));
        }
        let needed = total / 2 + 1;
        snapshot.tally = Some(Tally {
            have,
            needed,
            total,
        });
        snapshot
    }

    #[test]
    fn counts_that_add_up_but_are_not_those_of_the_database_are_found() {
        let counts = [
            (counting(&[1, 2], 2, 3), true),
            (counting(&[1, 2], 2, 2), false),
            (counting(&[1], 2, 3), false),
        ];
        for (snapshot, is_right) in counts {
            let mut harness = Harness::new(Votes::default());
            harness.shows(snapshot);
            assert_eq!(harness.verdict().is_ok(), is_right);
        }
    }

    #[test]
    fn a_minority_is_active_only_on_forced_quorum() {
        for is_forced in [false, true] {
            let mut harness = Harness::new(Votes::default());
            if is_forced {
                let have = 1;
                let needed = 2;
                let total = 3;
                harness.says(
                    1,
                    Notice::QuorumForced {
                        have,
                        needed,
                        total,
                    },
                );
            }
            harness.shows(counting(&[1], 1, 3));
            assert_eq!(harness.verdict().is_ok(), is_forced);
        }
    }
}
