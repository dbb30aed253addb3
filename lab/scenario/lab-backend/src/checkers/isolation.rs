//! The exit of a resource host process fails only that host's resources (RCM-12): an online
//! resource that fails on the same node at the same instant was opened in that host, or depends on
//! a resource that was. If several hosts exit at one instant, as when a frozen machine resumes, any
//! of them may be the cause. So each instant is checked after it has ended.

use std::collections::{BTreeMap, BTreeSet};

use base::{HostId, NodeId, Notice, ResourceId, ResourceState, Timestamp};

use super::{Change, Checker, Scene};

/// Checks the invariant `isolation`.
#[derive(Clone, Debug, Default)]
pub(super) struct Isolation {
    opened: BTreeMap<(NodeId, HostId), BTreeSet<ResourceId>>,
    /// The hosts that ended at this instant.
    ended: Vec<(NodeId, HostId)>,
    /// The resources that failed at this instant, after the first host had ended.
    failed: Vec<(NodeId, ResourceId)>,
    /// The resources whose IsAlive failed at this instant, which explains their failure.
    failed_is_alive: Vec<(NodeId, ResourceId)>,
    /// Resources that run outside resource hosts, such as witnesses, and whose own call has timed
    /// out. Such a resource fails when its stuck I/O completes, and a host may happen to end at the
    /// same instant.
    deadlocked: BTreeSet<(NodeId, ResourceId)>,
    /// Nodes whose service ended at this instant, and its hosts with it.
    stopped: Vec<NodeId>,
    at: Timestamp,
}

impl Checker for Isolation {
    fn name(&self) -> &'static str {
        "isolation"
    }

    fn clause(&self) -> &'static str {
        "RCM-12"
    }

    fn see(&mut self, scene: &Scene<'_>, change: &Change<'_>) -> Result<(), String> {
        let verdict = self.check_previous_instant(scene);
        match change {
            Change::Opened {
                node,
                host,
                resource,
            } => {
                let opened = self.opened.entry((*node, *host)).or_default();
                opened.insert(*resource);
            }
            Change::Ended { node, .. } => self.stopped.push(*node),
            Change::Notice {
                node,
                notice: Notice::HostExited { host },
            } => self.ended.push((*node, *host)),
            Change::Notice {
                node,
                notice: Notice::IsAliveFailed { resource },
            } => self.failed_is_alive.push((*node, *resource)),
            Change::Notice {
                node,
                notice: Notice::EntryPointTimedOut { resource, .. },
            } if !self.is_opened(*node, *resource) => {
                self.deadlocked.insert((*node, *resource));
            }
            Change::Notice {
                node,
                notice:
                    Notice::ResourceState {
                        resource, from, to, ..
                    },
            } => {
                let it = (*node, *resource);
                let has_own_cause =
                    self.deadlocked.remove(&it) || self.failed_is_alive.contains(&it);
                let fails = (*from, *to) == (ResourceState::Online, ResourceState::Failed);
                if fails && !has_own_cause && self.ended.iter().any(|(on, _)| on == node) {
                    self.failed.push(it);
                }
            }
            _ => {}
        }
        verdict
    }
}

impl Isolation {
    fn is_opened(&self, node: NodeId, resource: ResourceId) -> bool {
        let mut hosts = self.opened.iter();
        hosts.any(|((on, _), opened)| *on == node && opened.contains(&resource))
    }

    /// Checks the previous instant if time has advanced.
    fn check_previous_instant(&mut self, scene: &Scene<'_>) -> Result<(), String> {
        if self.at == scene.now {
            return Ok(());
        }
        self.at = scene.now;
        self.failed_is_alive.clear();
        let failed = std::mem::take(&mut self.failed);
        let mut verdicts = failed
            .iter()
            .map(|(node, it)| self.check(scene, *node, *it));
        let verdict = verdicts.find(Result::is_err).unwrap_or(Ok(()));
        for gone in self.ended.drain(..) {
            self.opened.remove(&gone);
        }
        for gone in self.stopped.drain(..) {
            self.opened.retain(|(node, _), _| *node != gone);
            self.deadlocked.retain(|(node, _)| *node != gone);
        }
        verdict
    }

    fn check(&self, scene: &Scene<'_>, node: NodeId, failed: ResourceId) -> Result<(), String> {
        let here = self.ended.iter().filter(|(on, _)| *on == node);
        let opened: Vec<_> = here.filter_map(|it| self.opened.get(it)).collect();
        let mine = |resource: &ResourceId| opened.iter().any(|it| it.contains(resource));
        let settings = scene.plan.model.resources.get(&failed);
        let depends = settings.is_some_and(|it| it.dependencies.providers().any(|id| mine(&id)));
        if mine(&failed) || depends {
            return Ok(());
        }
        Err(format!(
            "on {} the end of a host failed {}, which another host runs",
            scene.node(node),
            scene.plan.names.of_resource(failed)
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::super::Ended;
    use super::super::testing::{Harness, node};
    use super::*;

    fn fails(number: u16) -> Notice {
        Notice::ResourceState {
            resource: ResourceId(number),
            from: ResourceState::Online,
            to: ResourceState::Failed,
            cause: base::StateChangeCause::Unknown,
        }
    }

    /// Opens resources on node 1, each given as the number of its host process and its own.
    fn opens(harness: &mut Harness<Isolation>, resources: &[(u16, u16)]) {
        for (host, number) in resources {
            harness.sees(&Change::Opened {
                node: node(1),
                host: HostId(*host),
                resource: ResourceId(*number),
            });
        }
    }

    #[test]
    fn a_host_that_takes_a_stranger_with_it_is_found() {
        let mut harness = Harness::new(Isolation::default());
        opens(&mut harness, &[(1, 0), (2, 9)]);
        harness.says(1, Notice::HostExited { host: HostId(1) });
        harness.says(1, fails(0));
        assert_eq!(harness.verdict(), Ok(()));
        harness.says(1, fails(9));
        harness.passes(1);
        harness.says(1, fails(0));
        assert!(harness.verdict().is_err());
    }

    #[test]
    fn only_a_resource_outside_of_hosts_fails_by_its_own_timeout_and_only_once() {
        for (number, failures, is_sound) in [(4, 1, true), (4, 2, false), (9, 1, false)] {
            let mut harness = Harness::new(Isolation::default());
            opens(&mut harness, &[(1, 0), (2, 9)]);
            let timed_out = Notice::EntryPointTimedOut {
                resource: ResourceId(number),
                entry: base::EntryName::LooksAlive,
                waited: std::time::Duration::from_secs(300),
            };
            harness.says(1, timed_out);
            harness.passes(1);
            harness.says(1, Notice::HostExited { host: HostId(1) });
            (0..failures).for_each(|_| harness.says(1, fails(number)));
            harness.passes(1);
            harness.says(1, fails(0));
            assert_eq!(harness.verdict().is_ok(), is_sound, "{number} {failures}");
        }
    }

    #[test]
    fn hosts_that_end_at_one_instant_take_what_each_of_them_ran_with_them() {
        let mut harness = Harness::new(Isolation::default());
        opens(&mut harness, &[(1, 0), (2, 5), (3, 9)]);
        harness.says(1, Notice::HostExited { host: HostId(2) });
        harness.says(1, Notice::HostExited { host: HostId(1) });
        harness.says(1, fails(5));
        harness.says(1, fails(0));
        assert_eq!(harness.verdict(), Ok(()));
        harness.says(1, fails(9));
        harness.passes(1);
        harness.says(1, fails(0));
        assert!(harness.verdict().is_err());
    }

    #[test]
    fn a_host_whose_end_is_told_after_the_failure_is_not_forgotten() {
        let mut harness = Harness::new(Isolation::default());
        opens(&mut harness, &[(1, 0), (2, 9)]);
        harness.says(1, Notice::HostExited { host: HostId(1) });
        harness.says(1, fails(9));
        harness.says(1, Notice::HostExited { host: HostId(2) });
        harness.passes(1);
        harness.says(1, fails(9));
        assert_eq!(harness.verdict(), Ok(()));
    }

    #[test]
    fn a_service_that_ends_at_the_same_instant_is_checked_by_what_its_hosts_ran() {
        for (stranger, verdict) in [(0, true), (9, false)] {
            let mut harness = Harness::new(Isolation::default());
            opens(&mut harness, &[(1, 0), (2, 9)]);
            harness.says(1, Notice::HostExited { host: HostId(1) });
            harness.says(1, fails(stranger));
            let node = node(1);
            let why = Ended::Killed;
            harness.sees(&Change::Ended { node, why });
            harness.passes(1);
            harness.sees(&Change::Time);
            assert_eq!(harness.verdict().is_ok(), verdict);
        }
    }

    #[test]
    fn what_says_itself_that_it_is_not_alive_fails_for_that() {
        let mut harness = Harness::new(Isolation::default());
        opens(&mut harness, &[(1, 0), (2, 9)]);
        harness.says(1, Notice::HostExited { host: HostId(1) });
        let resource = ResourceId(9);
        harness.says(1, Notice::IsAliveFailed { resource });
        harness.says(1, fails(9));
        harness.passes(1);
        harness.says(1, fails(0));
        assert_eq!(harness.verdict(), Ok(()));
    }

    #[test]
    fn the_end_of_a_host_does_not_excuse_what_fails_later() {
        let mut harness = Harness::new(Isolation::default());
        opens(&mut harness, &[(1, 0), (2, 9)]);
        harness.says(1, Notice::HostExited { host: HostId(1) });
        harness.passes(1);
        harness.says(1, Notice::HostExited { host: HostId(2) });
        harness.says(1, fails(0));
        harness.passes(1);
        harness.says(1, fails(9));
        assert!(harness.verdict().is_err());
    }
}
