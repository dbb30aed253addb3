//! The player on a target that is only polled, as a real cluster is.

use std::time::Duration;

use base::{GroupId, NodeId, NodeSet, ResourceId, ResourceState, Timestamp};
use lab_backend::Stop;
use lab_backend::observation::GroupSeen;
use lab_file::model::{Lab, Selector, Step, StepKind};
use lab_plan::Plan;
use lab_report::report::Verdict;
use lab_session::claims::{ClusterView, Emulated, Membership, NodeView, Observed, Truth};
use lab_session::operation::Underway;
use lab_session::session::{Mark, Unfit};
use lab_session::{ClusterUnderTest, Rest};

const POLL: Duration = Duration::from_secs(1);

/// A simulated cluster with only the required methods of a target.
struct Polled<'a>(Emulated<'a>, Option<Underway>);

impl ClusterView for Polled<'_> {
    fn plan(&self) -> &Plan {
        self.0.plan()
    }
    fn mark(&self) -> &Mark {
        self.0.mark()
    }
    fn select(&mut self, nodes: &Selector) -> Result<Vec<NodeId>, Unfit> {
        self.0.select(nodes)
    }
    fn members(&self, nodes: NodeSet, membership: Membership) -> Observed<NodeSet> {
        self.0.members(nodes, membership)
    }
    fn node(&self, node: NodeId) -> Observed<NodeView> {
        self.0.node(node)
    }
    fn group(&self, group: GroupId) -> Observed<GroupSeen> {
        self.0.group(group)
    }
    fn resource(&self, resource: ResourceId) -> Observed<Option<ResourceState>> {
        self.0.resource(resource)
    }
}

impl ClusterUnderTest for Polled<'_> {
    fn name(&self) -> &'static str {
        "sim"
    }
    fn lab(&self) -> &Lab {
        self.0.lab()
    }
    fn now(&self) -> Timestamp {
        self.0.now()
    }
    fn observed_at(&self) -> Timestamp {
        self.now() - POLL
    }
    fn start(&mut self, _: usize, step: &Step) {
        match &step.kind {
            StepKind::Fault(fault) => self.0.0.fault(fault).unwrap(),
            StepKind::Do(action, _) => self.1 = Some(self.0.0.act(action).unwrap()),
            _ => unreachable!(),
        }
    }
    fn result(&mut self, _: usize) -> Option<Truth> {
        let Some(underway) = &mut self.1 else {
            return Some(Ok(()));
        };
        Some(
            underway
                .poll(self.0.0.world_mut())?
                .error()
                .map_or(Ok(()), |it| Err(lab_session::claims::Mismatch::False(it))),
        )
    }
    fn run_to_change(&mut self, limit: Timestamp) -> Stop {
        self.0.0.run_to(limit.min(self.now() + POLL));
        Stop::Changed
    }
    fn unsettled_until(&mut self, rest: Rest) -> Option<Timestamp> {
        self.0.unsettled_until(rest)
    }
}

fn verdict(steps: &str) -> Verdict {
    let lab = super::lab(steps);
    let mut session = sim::open(lab.clone(), sim::Options::new(1)).unwrap();
    lab_player::play_on(&mut Polled(Emulated(&mut session), None), &mut |_| {})
        .conclude(&lab, &Plan::new(&lab).unwrap(), &[])
        .0
}

#[test]
fn what_polls_show_gets_the_verdict_of_the_simulator() {
    for (steps, right) in [
        (
            "- { fault: { node: n1, do: power-off }, expect: { role: fs, node: changed } }",
            Verdict::Passed,
        ),
        (
            "- { fault: { node: [n1, n2], do: power-off }, expect: { cluster: quorate } }",
            Verdict::Failed,
        ),
        (
            "- { do: move, role: fs, to: n2, expect: { role: fs, is: online, node: n2 } }",
            Verdict::Passed,
        ),
        (
            "- { do: pause, node: n2 }\n- { do: move, role: fs, to: n2 }",
            Verdict::Failed,
        ),
        (
            "- fault: { node: n1, do: power-off }",
            Verdict::Inconclusive,
        ),
    ] {
        assert_eq!(
            (verdict(steps), super::run(steps).verdict),
            (right, right),
            "{steps}"
        );
    }
}

#[test]
fn what_polls_do_not_show_is_inconclusive() {
    for steps in [
        "- expect: { lun: san/data, holder: n1 }",
        "- expect: { votes: { total: 3 }, for: 5s }",
        "- { do: move, role: fs, to: n2, run: 9s, expect: { role: fs, failovers: 0, within: 1s } }",
        "- { fault: { node: n1, do: power-off }, expect: { role: fs, is: online } }
          invariants: { limits: { failover-p99: 10m } }",
    ] {
        let both = (verdict(steps), super::run(steps).verdict);
        assert_eq!(both, (Verdict::Inconclusive, Verdict::Passed), "{steps}");
    }
}

#[test]
fn a_deadline_between_two_polls_is_inconclusive() {
    let within = |seconds| {
        verdict(&format!(
            "- fault: {{ node: n1, do: power-off }}\n\
     - expect: {{ role: fs, is: online, within: {seconds}s }}"
        ))
    };
    let mut verdicts = Vec::from_iter((1..45).map(within));
    verdicts.dedup();
    assert_eq!(
        verdicts,
        [Verdict::Failed, Verdict::Inconclusive, Verdict::Passed]
    );
}
