//! The invariant `operations-end`: every request, every task that follows from one and every stop
//! of a cluster service comes to an end, with whatever outcome.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{NodeId, RequestId, Timestamp};
use play::Backend;
use play::operation::Underway;
use play::report::FailureKind;
use play::words::command_text;

use super::Failure;

/// How long an operation may last while nothing is broken: longer than every timeout of a resource,
/// and shorter than ShutdownTimeoutInMinutes, which would hide a stop that makes no progress.
const END_MAX: Duration = Duration::from_secs(15 * 60);

#[derive(Clone, Debug)]
struct Open {
    request: RequestId,
    /// The start of the asked node's service; a request dies with it.
    incarnation: u32,
    underway: Underway,
}

/// The operations of a run that have not ended.
#[derive(Clone, Debug, Default)]
pub(super) struct OpenOperations {
    requests: Vec<Open>,
    /// Since when each service is stopping.
    stops: BTreeMap<NodeId, Timestamp>,
    /// When a fault was last in force.
    broken_at: Timestamp,
}

impl OpenOperations {
    /// Follows a request that was just made at a node.
    pub(super) fn follow(&mut self, world: &dyn Backend, node: NodeId, request: RequestId) {
        self.requests.push(Open {
            request,
            incarnation: world.machine(node).map_or(0, |it| it.incarnation),
            underway: Underway::of_requests(vec![request]),
        });
    }

    pub(super) fn is_empty(&self) -> bool {
        self.requests.is_empty() && self.stops.is_empty()
    }

    /// When it has to be polled even if nothing changes.
    pub(super) fn deadline(&self) -> Timestamp {
        let deadlines = self.requests.iter().filter_map(|it| it.underway.deadline());
        deadlines.min().unwrap_or(Timestamp::NEVER)
    }

    /// Drops what has ended. Fails for an operation that has had [`END_MAX`] without any fault.
    pub(super) fn poll(&mut self, world: &mut dyn Backend, is_broken: bool) -> Option<Failure> {
        let now = world.now();
        if is_broken {
            self.broken_at = now;
        }
        self.requests
            .retain_mut(|it| !it.is_lost(world) && it.underway.poll(world).is_none());
        let stopping = world.those(|it| it.stopping);
        self.stops.retain(|node, _| stopping.contains(*node));
        for node in stopping.iter() {
            self.stops.entry(node).or_insert(now);
        }
        let is_late = |since: Timestamp| now >= since.max(self.broken_at) + END_MAX;
        let names = &world.plan.names;
        let request = self.requests.iter().find_map(|it| {
            let asked = world.asked(it.request).filter(|it| is_late(it.at))?;
            let (command, what) = (
                command_text(&asked.command, names),
                it.underway.waits_for(world),
            );
            Some(format!("the request to {command} still waits for {what}"))
        });
        let stop = || {
            let (node, _) = self.stops.iter().find(|(_, since)| is_late(**since))?;
            Some(format!("{} is still stopping", names.of_node(*node)))
        };
        request.or_else(stop).map(|what| Failure {
            kind: FailureKind::Liveness,
            invariant: Some("operations-end".to_owned()),
            clause: Some("docs/verdicts.md".to_owned()),
            at: now.into(),
            what,
        })
    }
}

impl Open {
    /// Whether the node that was asked has ended without an answer.
    fn is_lost(&self, world: &dyn Backend) -> bool {
        let unanswered = world.asked(self.request).filter(|it| it.reply.is_none());
        unanswered.is_some_and(|it| {
            world
                .machine(it.node)
                .is_none_or(|it| it.incarnation != self.incarnation)
        })
    }
}

#[cfg(test)]
mod tests {
    use base::GroupId;
    use top::api::AdminCommand;

    use play::requests;

    use super::*;
    use crate::Options;

    /// The planted fault: a resource host that never returns, and timeouts that let it be.
    #[test]
    fn an_operation_that_does_not_end_is_found_once_nothing_is_broken() {
        for (timeout, is_found) in [("10h", true), ("1m", false)] {
            let lab = format!(
                "lab: 3\nname: one\nnetworks: {{ lan: {{ subnet: 10.1.0.0/24 }} }}\n\
                 nodes: {{ n1: {{ networks: [lan] }} }}\n\
                 cluster:\n  name: C\n  address: 10.1.0.100\n  groups:\n    app:\n      \
                 resources:\n        prog: {{ type: generic-application, command: x, \
                 policy: {{ pending: {timeout}, deadlock: {timeout} }} }}\n"
            );
            let lab = file::check("one.lab.yaml", lab.as_bytes()).lab.unwrap();
            let mut session = crate::open(lab, Options::new(1)).unwrap();
            session.run_to(Timestamp::ZERO + Duration::from_secs(60));
            let hang = session.parse_fault("{ resource: app/prog, do: hang }");
            session.fault(&hang.unwrap()).unwrap();
            let world = session.world_mut();
            let (node, group) = (world.live().first().unwrap(), GroupId(1));
            let request = requests::ask(world, node, AdminCommand::OfflineGroup { group });
            let mut open = OpenOperations::default();
            open.follow(world, node, request);
            let end = world.now() + END_MAX;
            while world.run_to_change(end) == play::Stop::Changed {
                assert_eq!(open.poll(world, false), None);
            }
            assert_eq!(open.poll(world, false).is_some(), is_found, "{timeout}");
            assert_eq!(open.poll(world, true), None);
        }
    }
}
