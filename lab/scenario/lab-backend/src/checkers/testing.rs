//! A test harness that feeds a checker a made-up history of changes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use base::{
    Incarnation, NodeId, NodeSet, NodeState, Notice, PaxosTag, QuorumState, RequestId, ResourceId,
    Rng, Timestamp, ViewId,
};
use lab_environment::names::Clocks;
use lab_environment::net::{Networks, Segment};
use lab_environment::outside::Outside;
use lab_plan::Plan;
use middle::database::Hive;
use node::NodeSnapshot;
use top::api::{AdminCommand, AdminReply};
use top::rcm::ResourceParameters;

use super::{Change, Checker, Ended, Reason, Scene};
use crate::checkers::Asked;

/// A cluster with one resource of each kind that checkers distinguish.
const LAB: &str = "
lab: 6
name: made-up
networks:
  lan: { subnet: 10.0.0.0/24, role: cluster-and-client }
nodes:
  n[1-3]: { networks: [lan] }
storage:
  san: { kind: iscsi, luns: { quorum: 1GiB, data: 1GiB } }
cluster:
  name: CLU1
  address: 10.0.0.200
  witness: { disk: san/quorum }
  SameSubnetThreshold: 10
  regroup: { wait-for-lost-owner: true }
  groups:
    fs1:
      resources:
        ip: { type: ip-address, address: 10.0.0.201 }
        name: { type: network-name, name: FS9, depends: ip }
        disk: { type: physical-disk, lun: san/data }
        server: { type: file-server, depends: name and disk }
";

pub(super) fn node(number: u8) -> NodeId {
    NodeId::new(number).unwrap()
}

pub(super) fn set(numbers: &[u8]) -> NodeSet {
    numbers.iter().map(|number| node(*number)).collect()
}

pub(super) fn tag(epoch: u64, sequence: u64) -> PaxosTag {
    PaxosTag {
        next_epoch: epoch,
        last_epoch: epoch,
        sequence,
    }
}

fn view(epoch: u64) -> ViewId {
    ViewId {
        epoch,
        coordinator: node(1),
        incarnation: Incarnation(1),
    }
}

pub(super) fn installed(epoch: u64, members: &[u8]) -> Notice {
    Notice::ViewInstalled {
        view: view(epoch),
        members: set(members),
    }
}

pub(super) fn counted(have: u32, needed: u32, total: u32, held: bool) -> Notice {
    Notice::QuorumCounted {
        have,
        needed,
        total,
        held,
    }
}

/// Returns the snapshot of an active member of a quorate view.
pub(super) fn active(by: u8, epoch: u64, members: &[u8]) -> NodeSnapshot {
    NodeSnapshot {
        events: top::eventlog::Events::default(),
        node: node(by),
        incarnation: Incarnation(1),
        version: base::Generation::default(),
        state: NodeState::Up,
        standings: BTreeMap::new(),
        view: Some((view(epoch), set(members))),
        quorum: QuorumState::Held,
        ready: true,
        lock_owner: None,
        tag: PaxosTag::default(),
        applied: 0,
        hive: Arc::new(Hive::default()),
        groups: base::SharedMap::default(),
        running: base::SharedMap::default(),
        disks: base::SharedMap::default(),
        tally: None,
        witness_held: false,
        prepared_hive: None,
        networks: BTreeMap::new(),
        interfaces: BTreeMap::new(),
        volumes: BTreeMap::new(),
        witness_hive: false,
        reachable: NodeSet::EMPTY,
    }
}

/// Returns the resource of this name in the first group of the harness's plan.
pub(super) fn resource(name: &str) -> ResourceId {
    plan().names.resource("fs1", name).unwrap()
}

pub(super) fn plan() -> Plan {
    let lab = lab_file::check("made-up.lab.yaml", LAB.as_bytes()).lab;
    Plan::new(&lab.unwrap()).unwrap()
}

/// Feeds changes to one checker and keeps its first violation.
#[derive(Debug)]
pub(super) struct Harness<C> {
    checker: C,
    verdict: Result<(), String>,
    pub(super) plan: Plan,
    now: Timestamp,
    snapshots: Vec<Option<NodeSnapshot>>,
    outside: Outside,
    networks: Networks,
    asked: BTreeMap<RequestId, Asked>,
    frozen: NodeSet,
    pub(super) queued: usize,
}

impl<C: Checker> Harness<C> {
    pub(super) fn new(checker: C) -> Self {
        let segment = Segment {
            attached: NodeSet::EMPTY.into(),
            delay: Duration::ZERO,
        };
        Self {
            checker,
            verdict: Ok(()),
            plan: plan(),
            now: Timestamp::ZERO,
            snapshots: vec![None, None, None],
            outside: Outside::default(),
            networks: Networks::new(vec![segment], Rng::new(1, 0)),
            asked: BTreeMap::new(),
            frozen: NodeSet::EMPTY,
            queued: 0,
        }
    }

    pub(super) fn verdict(&self) -> Result<(), &String> {
        self.verdict.as_ref().copied()
    }

    /// Returns the reasons of the current exemptions.
    pub(super) fn exempt(&self) -> Vec<Reason> {
        let exempt = self.checker.exempt().into_iter().flatten();
        exempt.map(|(_, it)| it.reason).collect()
    }

    pub(super) fn sees(&mut self, change: &Change<'_>) {
        let scene = Scene {
            now: self.now,
            plan: &self.plan,
            snapshots: &self.snapshots,
            outside: &self.outside,
            asked: &self.asked,
            running: set(&[1, 2, 3]),
            frozen: self.frozen,
            hung: NodeSet::EMPTY,
            lateness: Duration::ZERO,
            queued: self.queued,
        };
        let seen = self.checker.see(&scene, change);
        if self.verdict.is_ok() {
            self.verdict = seen;
        }
    }

    pub(super) fn passes(&mut self, seconds: u64) {
        self.now = self.now + Duration::from_secs(seconds);
    }

    pub(super) fn records_deadline(&mut self, by: u8, lost: u8, seconds: u64) {
        let nodes = [(node(lost), Duration::from_secs(seconds))].into();
        self.says(by, Notice::StopDeadlines { nodes });
    }

    pub(super) fn says(&mut self, by: u8, notice: Notice) {
        self.sees(&Change::Notice {
            node: node(by),
            notice: &notice,
        });
    }

    pub(super) fn shows(&mut self, snapshot: NodeSnapshot) {
        self.sees(&Change::NodeSnapshot(&snapshot));
        let place = snapshot.node.index();
        self.snapshots[place] = Some(snapshot);
    }

    /// Sets a node's snapshot without notifying the checker.
    pub(super) fn has(&mut self, snapshot: NodeSnapshot) {
        let place = snapshot.node.index();
        self.snapshots[place] = Some(snapshot);
    }

    pub(super) fn starts(&mut self, which: u8, incarnation: u64) {
        self.sees(&Change::Started {
            node: node(which),
            incarnation: Incarnation(incarnation),
        });
    }

    pub(super) fn ends(&mut self, which: u8) {
        self.snapshots[node(which).index()] = None;
        self.sees(&Change::Ended {
            node: node(which),
            why: Ended::Killed,
        });
    }

    pub(super) fn freezes(&mut self, which: u8) {
        self.frozen.insert(node(which));
        self.sees(&Change::Frozen { node: node(which) });
    }

    pub(super) fn thaws(&mut self, which: u8) {
        self.frozen.remove(node(which));
        self.sees(&Change::Thawed { node: node(which) });
    }

    pub(super) fn runs(&mut self, on: u8, number: u16, runs: bool) {
        let program =
            ResourceParameters::hosted_of(base::restype::ResourceKind::GenericApplication);
        if runs {
            self.takes(on, number, &program);
        } else {
            self.outside.release(node(on), ResourceId(number), &program);
            self.show_runs();
        }
    }

    pub(super) fn takes_address(&mut self, on: u8, number: u16, address: &str) {
        let parameters = ResourceParameters::IpAddress {
            network: base::NetworkId(9),
            address: address.to_owned(),
        };
        // Bypass duplicate address detection, as a missing link would: the checker must catch it.
        self.outside
            .serve(node(on), ResourceId(number), &parameters);
        self.show_runs();
    }

    pub(super) fn takes_name(&mut self, on: u8, number: u16, name: &str) {
        let parameters = ResourceParameters::NetworkName {
            name: name.to_owned(),
            addresses: Vec::new(),
            settings: Box::default(),
        };
        self.takes(on, number, &parameters);
    }

    pub(super) fn asks(&mut self, on: u8, command: AdminCommand, reply: AdminReply) {
        let request = RequestId(self.asked.len() as u64 + 1);
        let asked = Asked {
            at: self.now,
            node: node(on),
            command,
            reply: None,
        };
        self.asked.insert(request, asked);
        self.sees(&Change::Replied {
            node: node(on),
            request,
            reply: &reply,
        });
    }

    pub(super) fn takes(&mut self, on: u8, number: u16, parameters: &ResourceParameters) {
        let networks = &self.networks;
        let awake = NodeSet::EMPTY;
        let outside = &mut self.outside;
        let id = ResourceId(number);
        let clocks = Clocks::right(Timestamp::ZERO);
        let taken = outside.acquire(node(on), id, parameters, networks, awake, clocks);
        assert_eq!(taken, Ok(()));
        self.show_runs();
    }

    fn show_runs(&mut self) {
        for run in self.outside.take_changes() {
            self.sees(&Change::Runs(run));
        }
    }
}
