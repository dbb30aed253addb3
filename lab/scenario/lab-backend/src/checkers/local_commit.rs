//! A node that cannot commit to its own replica of the cluster database stops (DM-7).

use std::collections::BTreeMap;
use std::time::Duration;

use base::{NodeId, Notice, Timestamp};

use super::{Change, Checker, Scene};

/// The time within which a node must stop its service after a write to its local disk has failed.
const STOP_MAX: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, Default)]
pub(super) struct LocalCommit {
    failed: BTreeMap<NodeId, Timestamp>,
}

impl Checker for LocalCommit {
    fn name(&self) -> &'static str {
        "local-commit"
    }

    fn clause(&self) -> &'static str {
        "DM-7"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        match change {
            Change::LocalDiskFailed { node } => {
                self.failed.entry(*node).or_insert(scene.now);
            }
            Change::Ended { node, .. } | Change::Frozen { node } => {
                self.failed.remove(node);
            }
            Change::Notice {
                node,
                notice: Notice::UpdateCommitted { tag },
            } if self.failed.contains_key(node) => {
                let node = scene.node(*node);
                return Err(format!(
                    "{node} committed {tag} after its own disk had refused"
                ));
            }
            _ => {}
        }
        let late = |(_, since): &(&NodeId, &Timestamp)| scene.now.since(**since) > STOP_MAX;
        match self.failed.iter().find(late) {
            None => Ok(()),
            Some((node, _)) => Err(format!(
                "{} still runs although its own disk refused to keep the database",
                scene.node(*node)
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{Harness, active, node, tag};
    use super::*;

    #[test]
    fn going_on_after_the_own_disk_refused_is_found() {
        let mut harness = Harness::new(LocalCommit::default());
        harness.sees(&Change::LocalDiskFailed { node: node(1) });
        harness.ends(1);
        harness.passes(5);
        harness.shows(active(2, 1, &[2]));
        assert_eq!(harness.verdict(), Ok(()));
        harness.sees(&Change::LocalDiskFailed { node: node(2) });
        harness.passes(5);
        harness.shows(active(2, 2, &[2]));
        assert!(harness.verdict().is_err());
    }

    #[test]
    fn committing_after_the_own_disk_refused_is_found_at_once() {
        let mut harness = Harness::new(LocalCommit::default());
        harness.sees(&Change::LocalDiskFailed { node: node(1) });
        harness.says(1, Notice::UpdateCommitted { tag: tag(1, 1) });
        assert!(harness.verdict().is_err());
    }
}
