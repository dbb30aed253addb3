//! The state that all backends (the simulator, or real processes) share, and queries on it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use base::{
    DiskId, Generation, NodeId, NodeSet, Notice, PaxosTag, RequestId, ResourceId, Timestamp,
};
use lab_environment::contents::Corruption;
use lab_environment::names::Names;
use lab_environment::net::Networks;
use lab_environment::outside::Outside;
use lab_environment::script::Scripts;
use lab_environment::share::{Share, Shares};
use lab_environment::storage::DiskPaths;
use lab_environment::tap::Tap;
use lab_environment::{FaultId, MachineFault, RunState};
use lab_file::model::AssumedTimes;
use lab_plan::{Followed, Plan};
use middle::database::Hive;
use middle::settings::{Witness, functional_level};
use node::{DatabaseVersion, NodeSnapshot};
use top::api::AdminCommand;

use super::Unable;
use super::touched::Touched;
use crate::MachineState;
use crate::backend::IoHolds;
use crate::checkers::{Asked, Change, Checkers, Scene, is_active};
use crate::log::Log;
use crate::lookup::disk_of;
use crate::trouble::{Meter, Trouble};

/// The boot of a machine that is a process or container, and so could start at once.
const PROCESS_BOOT: Duration = Duration::from_secs(2);

/// The fixed properties of a backend.
#[derive(Clone, Copy, Debug)]
pub struct BackendInfo {
    /// Its name in commands and reports.
    pub name: &'static str,
    /// Whether it is the simulator.
    pub is_simulated: bool,
    /// Whether machines have virtual NICs that carry real packets. Without them, the only traffic
    /// is that between cluster nodes.
    pub has_virtual_nics: bool,

    /// The longest delay, in lab time, that real CPU time may add before an event is observed.
    pub lateness: Duration,
}

/// The actual state of a lab, as opposed to what its nodes believe.
#[derive(Clone, Debug)]
pub struct LabState {
    /// The properties of the backend.
    pub info: BackendInfo,
    /// The plan that the lab was built from.
    pub plan: Plan,
    /// The machines of the nodes, by index.
    pub machines: Vec<MachineState>,
    /// Each node's latest snapshot, by index; `None` while its service is not running.
    pub snapshots: Vec<Option<NodeSnapshot>>,
    /// The networks and their faults.
    pub networks: Networks,
    /// The paths to shared disks and their faults.
    pub disk_paths: DiskPaths,
    /// The disks whose I/O nodes hold.
    pub io_holds: IoHolds,
    /// The rules without a source that have acted.
    pub doubts: crate::doubts::Doubts,
    /// The servers of file share and cloud witnesses.
    pub shares: Shares,
    /// The addresses, names and applications that resources serve.
    pub outside: Outside,
    /// The resource behaviour that faults have scripted.
    pub scripts: Scripts,
    /// Administrators' requests with their replies.
    pub asked: BTreeMap<RequestId, Asked>,
    /// The log of the nodes and of the lab.
    pub log: Log,
    /// The frames that nodes have sent, if they are recorded.
    pub tap: Option<Tap>,
    /// The invariant checkers and the violations that they have found.
    pub checkers: Checkers,
    /// The errors of the lab's own machinery, such as an address that could not be removed.
    pub errors: Vec<String>,
    /// The measurement of this computer's trouble; absent in virtual time.
    pub meter: Option<Arc<dyn Meter>>,
    /// A counter of observable changes.
    pub changes: u64,
    pub(super) touched: Touched,
    /// The version of the cluster database that the plan was last updated from.
    followed: Option<DatabaseVersion>,
    pub(crate) faults: ActiveFaults,
    /// The number of administrator requests so far.
    pub(crate) requests: u64,
    /// When the models of SQL Server, Hyper-V and Storage Spaces Direct are updated next.
    pub(crate) products_wake_at: Option<Timestamp>,
}

impl LabState {
    /// Creates a lab whose machines have power and run nothing yet.
    #[must_use]
    pub fn new(
        info: BackendInfo,
        mut plan: Plan,
        networks: Networks,
        names: Names,
        log: Log,
    ) -> Self {
        if !info.is_simulated {
            plan.times = AssumedTimes::only_boot(PROCESS_BOOT);
        }
        Self {
            info,
            machines: plan.members.iter().map(MachineState::new).collect(),
            snapshots: vec![None; plan.members.len()],
            networks,
            disk_paths: DiskPaths::of(&plan),
            io_holds: IoHolds::default(),
            doubts: crate::doubts::Doubts::default(),
            shares: Shares::of(&plan),
            outside: Outside::with(names).beside(&plan),
            scripts: Scripts::default(),
            asked: BTreeMap::new(),
            log,
            tap: None,
            checkers: Checkers::standard(),
            errors: Vec::new(),
            meter: None,
            changes: 0,
            touched: Touched::default(),
            followed: None,
            faults: ActiveFaults::default(),
            requests: 0,
            products_wake_at: None,
            plan,
        }
    }

    /// Returns why nothing can pass on this lab, if its own machinery has had an error.
    #[must_use]
    pub fn malfunction(&self) -> Option<String> {
        let first = self.errors.first()?;
        Some(format!("the lab itself did not work: {first}"))
    }

    /// Returns the trouble that this computer has made so far; `None` in virtual time.
    pub(crate) fn trouble(&self) -> Option<Arc<Trouble>> {
        self.meter.as_ref().map(|it| it.read())
    }

    /// Returns a node's machine.
    #[inline]
    #[must_use]
    pub fn machine(&self, node: NodeId) -> Option<&MachineState> {
        self.machines.get(node.index())
    }

    /// Returns a node's machine for modification.
    pub fn machine_mut(&mut self, node: NodeId) -> Option<&mut MachineState> {
        self.machines.get_mut(node.index())
    }

    /// Returns the nodes whose machines satisfy `wanted`.
    pub fn those(&self, wanted: impl Fn(&MachineState) -> bool) -> NodeSet {
        let machines = self.machines.iter().filter(|machine| wanted(machine));
        machines.map(|machine| machine.id).collect()
    }

    /// Returns the nodes whose machines respond on the network.
    #[must_use]
    pub fn awake(&self) -> NodeSet {
        self.those(MachineState::is_awake)
    }

    /// Returns the nodes whose cluster service runs on a machine that is not frozen.
    #[must_use]
    pub fn live(&self) -> NodeSet {
        self.those(|machine| machine.run_state() == RunState::Running)
    }

    /// Returns the run state of a node's machine.
    #[must_use]
    pub fn run_state(&self, node: NodeId) -> RunState {
        self.machine(node)
            .map_or(RunState::Off, MachineState::run_state)
    }

    /// Returns the release that is installed on a node's machine.
    #[must_use]
    pub fn version(&self, node: NodeId) -> Generation {
        self.machine(node)
            .map_or(self.plan.generation, |machine| machine.version)
    }

    /// Returns a node's latest snapshot; `None` while its service is not running.
    #[must_use]
    #[inline]
    pub fn snapshot(&self, node: NodeId) -> Option<&NodeSnapshot> {
        self.snapshots.get(node.index())?.as_ref()
    }

    /// Returns the cluster's functional level according to its running members.
    #[must_use]
    pub fn functional_level(&self) -> Generation {
        let live = self.live();
        let shown = live.iter().filter_map(|node| self.snapshot(node));
        let levels = shown.filter_map(|it| functional_level(&it.hive));
        levels.max().unwrap_or(self.plan.generation)
    }

    /// Returns the witness share, if the lab has one.
    #[must_use]
    pub fn share(&self) -> Option<&Share> {
        self.shares.get(self.plan.settings.witness_endpoint)
    }

    /// Returns whether a node can reach a disk and the disk is healthy.
    #[must_use]
    pub fn serves(&self, node: NodeId, disk: DiskId) -> bool {
        self.disk_paths.reaches(node, disk, &self.networks) && self.disk_paths.is_healthy(disk)
    }

    /// Returns whether a node's reads and writes of a disk are stuck in a driver. The node's
    /// reservation commands still get through. A witness disk, which holds a copy of the cluster
    /// database, is never stuck.
    #[must_use]
    pub fn is_stuck(&self, node: NodeId, disk: DiskId) -> bool {
        let mut stuck = self.scripts.stuck_on(node);
        stuck.any(|it| disk_of(&self.plan, it) == Some(disk))
            && self.plan.settings.witness != Witness::Disk(disk)
    }

    /// Returns an administrator's request with its reply.
    #[must_use]
    pub fn asked(&self, request: RequestId) -> Option<&Asked> {
        self.asked.get(&request)
    }

    /// Returns the command that adds a server of the lab to the cluster, with the Windows release
    /// that is installed on that server. `None` if the lab has no such server.
    #[must_use]
    pub fn addition(&self, node: NodeId) -> Option<AdminCommand> {
        let mut settings = self.plan.node_settings(node)?.clone();
        settings.version = self.version(node);
        Some(AdminCommand::AddNode { node, settings })
    }

    /// Creates the error for an action that this backend cannot do, or has failed to do.
    #[must_use]
    pub fn unable(&self, what: &str) -> Unable {
        Unable {
            backend: self.info.name,
            what: what.to_owned(),
        }
    }

    /// Updates the plan and the name services from the database in a node's new snapshot.
    pub fn follow(&mut self, snapshot: &NodeSnapshot) {
        self.changes += 1;
        self.outside.names_mut().follow(&snapshot.hive);
        if !is_active(snapshot) {
            return;
        }
        let before = self.snapshot(snapshot.node);
        let last = before.and_then(|it| it.database_at(self.followed?).map(|it| Hive::clone(it)));
        let Some(followed) = self.plan.follow(&snapshot.hive, snapshot.tag, last) else {
            return;
        };
        self.followed = Some(snapshot.database_version());
        match followed {
            Followed::Policies(roles) => roles.into_iter().for_each(|it| self.touch_role(it)),
            Followed::Anything => {
                self.outside.set_memory_needs(&self.plan.memory);
                self.touch_all();
            }
        }
    }

    /// Logs a notice (a structured log event) that comes from a node's machine, not from its
    /// cluster service.
    pub(crate) fn log_notice(&mut self, now: Timestamp, node: NodeId, notice: Notice) {
        self.changes += 1;
        self.log.notice(now, node, notice);
    }

    /// Passes a change to the checkers. `queued` is the length of the simulator's event queue.
    pub fn show_checkers(&mut self, now: Timestamp, queued: usize, change: &Change<'_>) {
        let scene = Scene {
            now,
            plan: &self.plan,
            snapshots: &self.snapshots,
            outside: &self.outside,
            asked: &self.asked,
            running: self.those(|machine| machine.runs),
            frozen: self.those(|machine| machine.frozen),
            hung: self.those(|machine| machine.hung),
            lateness: self.info.lateness,
            queued,
        };
        self.checkers.see(&scene, change);
    }
}

#[derive(Clone, Debug)]
pub(crate) struct ActiveMachineFault {
    pub(crate) id: FaultId,
    pub(crate) fault: MachineFault,
    pub(crate) node: NodeId,
}

/// The state needed to heal the active faults.
#[derive(Clone, Debug, Default)]
pub(crate) struct ActiveFaults {
    pub(crate) last_id: u64,
    pub(crate) machines: Vec<ActiveMachineFault>,
    /// Faults of disks and shares that end when their resource is started again.
    pub(crate) until_restart: Vec<(FaultId, ResourceId)>,
    /// The resources that faults have targeted so far; no other resource can be broken.
    pub(crate) named: BTreeSet<ResourceId>,
    /// The disk contents that faults have overwritten.
    pub(crate) corruptions: Vec<(FaultId, DiskId, Corruption)>,
    /// A backup of the newest cluster database, taken before a fault damaged a node's copy.
    pub(crate) backup: Option<(PaxosTag, Arc<Hive>)>,
}
