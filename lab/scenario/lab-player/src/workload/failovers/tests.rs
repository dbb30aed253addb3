//! Tests the detection of failovers and their causes on hand-written logs.

use std::fmt::Debug;

use ResourceState::{Online, OnlinePending};
use lab_environment::{Fault, FaultId, MachineFault};
use lab_report::report::writes::StepRef;

use super::*;
use crate::workload::Disruption;

const LAB: &str = "
lab: 6
name: small
networks: { lan: { subnet: 10.1.1.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
cluster:
  name: C1
  address: 10.1.1.100
  groups:
    db: { resources: { store: { type: generic-application, command: store } } }
";
const N1: NodeId = NodeId::FIRST;
const N2: NodeId = NodeId::new(2).unwrap();
const N3: NodeId = NodeId::new(3).unwrap();

/// A log in which each entry comes a second after the last.
struct Run {
    plan: Plan,
    role: GroupId,
    program: ResourceId,
    entries: Vec<Entry>,
    steps: Vec<Disruption>,
    /// When writes were acknowledged.
    writes: Vec<Timestamp>,
}

impl Run {
    /// Creates a log in which the server runs on n1.
    fn new() -> Self {
        let plan = Plan::new(&lab_file::check("lab", LAB.as_bytes()).lab.unwrap()).unwrap();
        let program = plan.names.resource("db", "store").unwrap();
        let mut run = Self {
            role: plan.model.resources.get(&program).unwrap().group,
            plan,
            program,
            entries: Vec::new(),
            steps: Vec::new(),
            writes: Vec::new(),
        };
        run.goes_to(N1).starts(N1);
        run
    }

    fn now(&self) -> Timestamp {
        Timestamp::ZERO + Duration::from_secs(self.entries.len() as u64)
    }

    fn log(&mut self, what: EntryKind) -> &mut Self {
        let at = self.now();
        self.entries.push(Entry { at, what });
        self
    }

    fn goes_to(&mut self, to: NodeId) -> &mut Self {
        let group = self.role;
        let from = None;
        let cause = StateChangeCause::Failover;
        self.log(EntryKind::Notice(
            to,
            Notice::GroupMoved {
                group,
                from,
                to,
                cause,
            },
        ))
    }

    fn state(&mut self, node: NodeId, to: ResourceState) -> &mut Self {
        let resource = self.program;
        let from = ResourceState::Offline;
        let cause = Default::default();
        self.log(EntryKind::Notice(
            node,
            Notice::ResourceState {
                resource,
                from,
                to,
                cause,
            },
        ))
    }

    fn starts(&mut self, node: NodeId) -> &mut Self {
        self.state(node, OnlinePending).state(node, Online)
    }

    fn writes(&mut self) -> &mut Self {
        self.writes.push(self.now());
        self.log(EntryKind::World(WorldEvent::Step(String::new())))
    }

    fn fault(&mut self, fault: Fault) -> &mut Self {
        let at = self.now();
        let id = FaultId(self.steps.len() as u64);
        let place = String::new();
        let text = text(fault);
        let step = StepRef {
            row: 0,
            at: at.into(),
            place,
            text,
        };
        self.steps.push(Disruption {
            at,
            is_fault: true,
            step,
        });
        self.log(EntryKind::World(WorldEvent::Fault(id, fault)))
    }

    fn heals(&mut self) -> &mut Self {
        let id = FaultId(self.steps.len() as u64 - 1);
        self.log(EntryKind::World(WorldEvent::Healed(id)))
    }

    fn failovers(&self) -> Failovers {
        let mut failovers = Failovers::of([self.role], None, &self.plan);
        failovers.read(&self.entries, &self.plan);
        failovers
    }

    fn doubt(&self) -> String {
        let has_write = |time: Range<Timestamp>| self.writes.iter().any(|it| time.contains(it));
        let doubt = self.failovers().unverified(&self.plan, has_write);
        doubt.map(|it| it.0).unwrap_or_default()
    }

    fn cause(&self) -> Option<String> {
        let last = self.failovers().all.pop().unwrap();
        let cause = cause::of(&last, (&self.entries, &self.plan), &self.steps);
        cause.map(|it| it.step.text.clone())
    }

    fn expects_failover(&self) -> bool {
        self.failovers()
            .expected_until(&self.entries, &self.plan)
            .is_some()
    }
}

fn text(fault: impl Debug) -> String {
    format!("{fault:?}")
}

#[test]
fn each_failover_needs_a_write_before_and_after_it() {
    for (silent, doubt) in [
        (0, "before the failover of db from n1 to n2"),
        (
            1,
            "between the failover of db from n1 to n2 at 5.000 s and the failover of db from n2",
        ),
        (2, "after the failover of db from n2 to n3"),
        (3, ""),
    ] {
        let mut run = Run::new();
        for (period, next) in [Some(N2), Some(N3), None].into_iter().enumerate() {
            if period != silent {
                run.writes();
            }
            next.map(|it| run.goes_to(it).starts(it));
        }
        assert!(run.doubt().contains(doubt), "{}", run.doubt());
        assert_eq!(run.doubt().is_empty(), doubt.is_empty());
    }
}

#[test]
fn a_restart_needs_a_write_after_it_too_but_a_first_start_may_take_several() {
    let mut run = Run::new();
    assert_eq!(run.starts(N1).starts(N1).writes().doubt(), "");
    let doubt = run.starts(N1).goes_to(N2).starts(N2).writes().doubt();
    assert!(doubt.contains("between the restart of db on n1"), "{doubt}");
}

#[test]
fn a_start_that_hangs_until_the_next_fault_counts_but_a_retry_of_the_cluster_does_not() {
    let off = Fault::Machine(N2, MachineFault::PowerOff);
    let hanging = |is_restart: bool| {
        let mut run = Run::new();
        run.writes().goes_to(N2);
        if is_restart {
            run.starts(N2).writes();
        }
        run.state(N2, OnlinePending);
        run
    };
    assert_eq!(hanging(false).starts(N2).writes().doubt(), "");
    assert_eq!(hanging(true).goes_to(N3).starts(N3).writes().doubt(), "");
    let doubt = hanging(false).fault(off).starts(N2).writes().doubt();
    assert!(doubt.contains("between the failover"), "{doubt}");
    let doubt = hanging(true)
        .fault(off)
        .goes_to(N3)
        .starts(N3)
        .writes()
        .doubt();
    assert!(doubt.contains("between the restart"), "{doubt}");
}

#[test]
fn a_node_counts_once_the_server_has_begun_to_start_there() {
    let mut run = Run::new();
    run.writes().goes_to(N2).goes_to(N3).starts(N3).writes();
    // A frozen former owner resumes.
    assert_eq!(run.starts(N1).doubt(), "");
    run.goes_to(N2).state(N2, OnlinePending);
    let doubt = run.goes_to(N1).starts(N1).writes().doubt();
    assert!(
        doubt.contains("between the failover of db from n3 to n2"),
        "{doubt}"
    );
}

#[test]
fn the_cause_is_the_fault_that_hit_the_owner_whatever_came_before_or_after() {
    let off = |node| Fault::Machine(node, MachineFault::PowerOff);
    let mut run = Run::new();
    let broken = Fault::BreakOnce(run.program);
    run.fault(off(N3))
        .heals()
        .fault(off(N1))
        .fault(broken)
        .fault(off(N3));
    assert_eq!(run.goes_to(N2).starts(N2).cause(), Some(text(off(N1))));
    // The owner outlives a short pause.
    run.fault(broken)
        .fault(Fault::Machine(N2, MachineFault::Freeze))
        .heals();
    assert_eq!(run.starts(N2).cause(), Some(text(broken)));
    assert_eq!(run.fault(off(N1)).starts(N2).cause(), None);
    // The owner is hit again before the server has started anywhere.
    run.fault(off(N2))
        .log(EntryKind::World(WorldEvent::PowerOff(N2)))
        .heals();
    run.fault(Fault::Machine(N2, MachineFault::Crash));
    assert_eq!(run.goes_to(N3).starts(N3).cause(), Some(text(off(N2))));
}

#[test]
fn a_failover_is_expected_from_a_fault_of_the_owner_until_it_has_come() {
    let frozen = |node| Fault::Machine(node, MachineFault::Freeze);
    let mut run = Run::new();
    assert!(!run.fault(frozen(N3)).expects_failover());
    assert!(run.fault(frozen(N1)).goes_to(N2).expects_failover());
    assert!(!run.starts(N2).expects_failover());
}
