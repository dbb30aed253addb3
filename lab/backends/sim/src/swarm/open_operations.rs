//! Checks the invariant `operations-end` in runs with random faults: every administrator's request,
//! every task that a request starts and every stop of a cluster service ends, with whatever
//! outcome.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{NodeId, Timestamp};
use lab_backend::words::command_text;
use lab_report::report::FailureKind;
use lab_session::Session;

use super::Failure;

/// How long an operation may last while nothing is broken: longer than every timeout of a resource,
/// and shorter than ShutdownTimeoutInMinutes, which would hide a stop that makes no progress.
const END_MAX: Duration = Duration::from_secs(15 * 60);

/// Watches the operations of a run that have not ended.
#[derive(Clone, Debug, Default)]
pub(super) struct OpenOperations {
    /// For each node whose cluster service is stopping, when the stop began.
    stops: BTreeMap<NodeId, Timestamp>,
    /// Until when a fault was or will be in force.
    pub(super) broken_until: Timestamp,
}

impl OpenOperations {
    pub(super) fn is_empty(&self, session: &Session) -> bool {
        session.tried().is_empty() && self.stops.is_empty()
    }

    /// Returns a failure if an operation has been open for [`END_MAX`] without any fault.
    pub(super) fn check(&mut self, session: &Session) -> Option<Failure> {
        let world = session.world();
        let now = world.now();
        let stopping = world.those(|it| it.stopping);
        self.stops.retain(|node, _| stopping.contains(*node));
        for node in stopping.iter() {
            self.stops.entry(node).or_insert(now);
        }
        let is_late = |since: Timestamp| now >= since.max(self.broken_until) + END_MAX;
        let names = &world.plan.names;
        let request = session.tried().iter().find_map(|it| {
            let asked = world.asked(it.request).filter(|it| is_late(it.at))?;
            let command = command_text(&asked.command, names);
            let what = it.underway.waits_for(world);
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

#[cfg(test)]
mod tests {
    use lab_backend::Backend;

    use super::*;
    use crate::Options;

    /// The planted fault is a call that never returns, with timeouts too long to end it.
    #[test]
    fn an_operation_that_does_not_end_is_found_once_nothing_is_broken() {
        for (timeout, is_found) in [("10h", true), ("1m", false)] {
            let lab = format!(
                "lab: 6\nname: one\nnetworks: {{ lan: {{ subnet: 10.1.0.0/24 }} }}\n\
                 nodes: {{ n1: {{ networks: [lan] }} }}\n\
                 cluster:\n  name: C\n  address: 10.1.0.100\n  groups:\n    app:\n      \
                 resources:\n        prog: {{ type: generic-application, command: x, \
                 policy: {{ pending: {timeout}, deadlock: {timeout} }} }}\n"
            );
            let lab = lab_file::check("one.lab.yaml", lab.as_bytes()).lab.unwrap();
            let mut session = crate::open(lab, Options::new(1)).unwrap();
            session.run_to(Timestamp::ZERO + Duration::from_secs(60));
            let hang = session.parse_fault("{ resource: app/prog, do: hang }");
            session.fault(&hang.unwrap()).unwrap();
            let offline = session.parse_action("{ do: offline, role: app }");
            session.attempt(&offline.unwrap()).unwrap();
            let mut open = OpenOperations::default();
            let end = session.world().now() + END_MAX;
            while session.run_to_change(end) == lab_backend::Stop::Changed {
                assert_eq!(open.check(&session), None);
            }
            assert_eq!(open.check(&session).is_some(), is_found, "{timeout}");
            open.broken_until = end;
            assert_eq!(open.check(&session), None);
        }
    }
}
