//! A lab that runs on the wall clock, with machines that are processes or containers.
//!
//! It is the real-time counterpart of a simulated lab. It starts and ends machines and their parts
//! (cluster services and iSCSI targets), injects faults, and reports the nodes' states, the holders
//! of the disks' reservations, and the addresses and names that resources provide. As with real
//! machines, the end of one part ends no other.

mod administered;
mod assembly;
mod backend;
mod booting;
mod catch_up;
mod checkers;
mod commands;
mod directory;
mod disk_paths;
mod domain;
mod events;
mod fabric;
mod failures;
mod faults;
mod history;
mod holders;
mod hosts;
mod input;
mod inspect;
mod keeping;
mod machines;
pub(crate) mod nics;
mod options;
mod others;
mod outside;
mod own_disks;
mod packets;
mod processes;
mod publishing;
mod request_queue;
mod requests;
mod reservations;
pub(crate) mod resolver;
mod schedule;
mod server;
mod setup;
mod site;
mod stopping;
mod targets;
mod watchers;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs;
use std::sync::mpsc::{self, Receiver, Sender};

use admin_server::{Call, access};
use assembly::{connect, machines, mount_log, state};
use base::{DiskId, NodeId, RequestId, Timestamp};
use checkers::Checks;
use fabric::Fabric;
use faults::LunFaults;
use hosts::Connection;
use input::{ConnectionId, Input};
use lab_backend::LabState;
use lab_plan::Plan;
use nics::Nic;
use runtime::Clock;
use server::Server;
use setup::{begin, begin_again, lock_again, make_folder};
use targets::TargetProcess;

use crate::gate::{self, Gate};
use crate::kept::{Record, UpdateStep};
use crate::ledger::{Ledger, LedgerEntry};
use crate::load::LoadMonitor;
use crate::machine::{Machine, MachineFactory};
use crate::part_logs::Cutter;
use crate::ports::Published;
use crate::wanted::Wanted;
use crate::{LabError, LabFolder, external, requirements};

pub(crate) use keeping::RELEASE;
pub use keeping::ask_to_stop;
pub use options::{Backend, LiveOptions};
pub(crate) use publishing::ports_of;
use schedule::Later;
pub(crate) use setup::write_scripts;
pub(crate) use stopping::longest_stop;
pub(crate) use targets::{disk_file, iqn, lay_out};
use watchers::Watcher;

/// The machine of a storage array and, if the lab does not run the array's target, that external
/// array.
type ArrayParts = (Box<dyn Machine>, Option<external::Array>);

/// A lab on the wall clock.
#[derive(Debug)]
pub struct Live {
    state: LabState,
    options: LiveOptions,
    folder: LabFolder,
    ledger: Ledger,
    clock: Clock,
    inbox: Receiver<Input>,
    /// Inputs that were taken from `inbox` while another was looked for, and are not handled yet.
    put_aside: VecDeque<Input>,
    sender: Sender<Input>,
    servers: Vec<Server>,
    /// Machines that are not members, in the order of their station numbers on the lab's switch.
    others: Vec<Box<dyn Machine>>,
    nics: Vec<Nic>,
    watchers: Vec<Watcher>,
    targets: Vec<TargetProcess>,
    machines: Box<dyn MachineFactory>,
    fabric: Fabric,
    resolver: resolver::Resolver,
    controller: Option<domain::Controller>,
    connections: BTreeMap<ConnectionId, Connection>,
    /// The faults of each LUN as last sent to its target.
    applied_lun_faults: BTreeMap<DiskId, LunFaults>,
    holders: BTreeMap<DiskId, Option<NodeId>>,
    /// Requests that are being retried, and that an earlier attempt may already have executed.
    may_be_done: BTreeSet<RequestId>,
    later: Vec<(Timestamp, Later)>,
    checks: Checks,
    calls: VecDeque<Call>,
    /// The client that waits for the end of the lab.
    until_gone: Option<Sender<admin_api::Response>>,
    /// The lock file, held as long as this process runs the lab.
    _lock: fs::File,
    commands: commands::Commands,
    boots: booting::Boots,
    own_disks: own_disks::OwnDisks,
    ports: Vec<(publishing::Publisher, Published)>,
    /// The failures of the resources' programs, oldest first.
    failures: Vec<failures::Reported>,
    /// The service that mounts the file systems of clustered disks; absent if no disk is mounted.
    mounts: Option<crate::mounts::Mounts>,
    /// Whether a daemon keeps the lab running and serves its socket; false for a lab that only
    /// plays a scenario.
    is_kept: bool,
    /// Whether the lab continues with the data of an earlier daemon.
    pub(crate) is_resumed: bool,
    /// The step of an update that this start is.
    pub(crate) trial: Option<UpdateStep>,
    /// The members that were resumed without a cluster database.
    pub(crate) blank_members: BTreeSet<NodeId>,
    pub(crate) is_asked_to_stop: bool,
    /// The lab's tracing span, entered while the lab exists, on the thread that drives the lab.
    _span: tracing::span::EnteredSpan,
    _cutter: Cutter,
    load: LoadMonitor,
}

impl Live {
    /// Builds a lab from `plan`, the resolved form of its lab file, and from that file's text, and
    /// starts the lab's machines.
    ///
    /// # Errors
    /// This version or backend cannot build the lab, or a system call fails.
    pub fn build(mut plan: Plan, text: &str, options: LiveOptions) -> Result<Self, LabError> {
        let folder = LabFolder::new(&options.root)?;
        prepare(&mut plan, &options, &folder)?;
        let gate = Gate::of(&folder);
        make_folder(&folder, &gate)?;
        let begun = begin(&plan, text, &options, &folder, gate);
        let built = begun.and_then(|it| Self::build_in(plan, options, folder.clone(), it, false));
        built.inspect_err(|_| gate::end(&folder))
    }

    /// Starts a kept lab again, with the data in its folder. If its last daemon was killed, its
    /// machines start as after a power loss.
    ///
    /// # Errors
    /// The lab runs already, or as for [`Self::build`]. Its data stays.
    pub fn resume(
        mut plan: Plan,
        options: LiveOptions,
        folder: LabFolder,
    ) -> Result<Self, LabError> {
        let lock = lock_again(&folder)?;
        let built = begin_again(&folder, Gate::of(&folder)).and_then(|ledger| {
            prepare(&mut plan, &options, &folder)?;
            let lock = lock.try_clone().map_err(LabError::system("cannot lock"))?;
            let lab = Self::build_in(plan, options, folder.clone(), (lock, ledger), true)?;
            lab.begin_keeping().map(|()| lab)
        });
        built.inspect_err(|_| gate::end(&folder))
    }

    fn build_in(
        plan: Plan,
        options: LiveOptions,
        folder: LabFolder,
        (lock, mut ledger): (fs::File, Ledger),
        is_resumed: bool,
    ) -> Result<Self, LabError> {
        let span = tracing::info_span!("lab", name = plan.lab, uid = %folder.uid()).entered();
        let external = external::check(&plan, &folder, options.progress)?;
        let trial = Record::read(&folder)?.and_then(|it| it.trial);
        let (sender, inbox) = mpsc::channel();
        let clock = Clock::start().at_speed(options.speed);
        let checks = Checks::new(plan.members.len());
        let (networks, fabric) = connect(&plan, &folder, &options, clock, &sender)?;
        let mounts = crate::mounts::start(&plan, &folder, &mut ledger, clock, mount_log(&sender))?;
        let own_disks =
            own_disks::OwnDisks::create(&plan, &folder, &mut ledger, options.keeps_data)?;
        let mut machines = machines(&options, &plan, &folder, &sender)?;
        let mut wanted = Wanted::all(&plan, &folder, &options)?;
        let mut made = machines.make(&folder, &mut wanted, &mut ledger)?;
        let mut arrays = made.split_off(plan.members.len().min(made.len()));
        let others = arrays.split_off(plan.arrays.len().min(arrays.len()));
        let servers = plan.members.iter().zip(made);
        let servers = servers.map(|(member, machine)| Server::new(member, machine, &folder));
        let mut lab = Self {
            load: LoadMonitor::start(),
            _cutter: Cutter::start(folder.path().join("logs")),
            servers: servers.collect::<Result<_, _>>()?,
            state: state(plan, networks, &options, clock),
            options,
            folder,
            ledger,
            clock,
            inbox,
            put_aside: VecDeque::new(),
            sender,
            others,
            nics: Vec::new(),
            watchers: Vec::new(),
            targets: Vec::new(),
            machines,
            fabric,
            resolver: resolver::Resolver::default(),
            controller: None,
            connections: BTreeMap::new(),
            applied_lun_faults: BTreeMap::new(),
            holders: BTreeMap::new(),
            may_be_done: BTreeSet::new(),
            later: Vec::new(),
            checks,
            calls: VecDeque::new(),
            until_gone: None,
            _lock: lock,
            commands: commands::Commands::default(),
            failures: Vec::new(),
            boots: booting::Boots::default(),
            ports: Vec::new(),
            own_disks,
            mounts,
            is_kept: false,
            is_resumed,
            trial,
            blank_members: BTreeSet::new(),
            is_asked_to_stop: false,
            _span: span,
        };
        lab.start_parts(arrays.into_iter().zip(external).collect(), &wanted)
            .map(|()| lab)
    }

    /// Starts the NICs, the Active Directory, the targets (on the machines in `arrays`) and the
    /// nodes.
    fn start_parts(&mut self, arrays: Vec<ArrayParts>, wanted: &[Wanted]) -> Result<(), LabError> {
        if self.is_resumed {
            self.resume_machines();
        }
        self.own_disks.power_on_all()?;
        self.start_nics()?;
        self.start_directory()?;
        self.start_targets(arrays)?;
        self.start_portals()?;
        if self
            .state
            .plan
            .arrays
            .iter()
            .any(|it| it.external.is_some())
        {
            // The `reservation` checker needs the target's log of reservations, which an external
            // array lacks.
            self.state.checkers.keep(|name| name != "reservation");
        }
        self.publish_ports()?;
        if self.trial != Some(UpdateStep::Configure) {
            self.boot_all(wanted)?;
        }
        self.start_all()
    }

    /// Returns the lab's folder.
    #[must_use]
    pub fn folder(&self) -> &LabFolder {
        &self.folder
    }

    /// Makes the lab accept requests, for [`crate::serve`].
    ///
    /// # Errors
    /// When its socket cannot be made.
    pub fn listen(&mut self) -> Result<(), LabError> {
        self.is_kept = true;
        self.serve_captures()?;
        self.listen_at(access::SOCKET)
    }

    fn listen_at(&self, socket: &str) -> Result<(), LabError> {
        let socket = self.folder.socket(socket)?;
        let sender = self.sender.clone();
        let accept = move |call| sender.send(Input::Call(call)).is_ok();
        access::listen(&socket, accept).map_err(LabError::path("listen at", &socket))
    }

    /// Takes the oldest request that has not been handled.
    pub(crate) fn next_call(&mut self) -> Option<Call> {
        self.calls.pop_front()
    }

    /// Holds a client's channel open until the lab is removed, so that the channel's closing tells
    /// the client that the lab is gone.
    pub(crate) fn keep_until_gone(&mut self, answers: Sender<admin_api::Response>) {
        self.until_gone = Some(answers);
    }

    /// Returns the process id of a node's cluster service.
    pub(crate) fn process_of(&self, node: NodeId) -> Option<u32> {
        self.machine(node).filter(|machine| machine.runs)?;
        self.server(node)?.pid()
    }

    /// Returns the name of a node's container.
    pub(crate) fn container_of(&self, node: NodeId) -> Option<&str> {
        self.server(node).and_then(Server::container)
    }

    /// Returns the address at which this computer reaches the target of a disk.
    pub(crate) fn portal_of(&self, disk: &lab_plan::Disk) -> Option<std::net::SocketAddr> {
        let target = self.targets.get(disk.array)?;
        Some(target.reach().from_here)
    }

    /// Returns the iSCSI name of a disk's target.
    pub(crate) fn target_name_of(&self, disk: &lab_plan::Disk) -> Option<String> {
        self.state.plan.arrays.get(disk.array).map(iqn)
    }

    /// Ends everything but the nodes, and removes what it has created, except the data of a kept
    /// lab.
    fn take_down(&mut self) -> Result<(), LabError> {
        self.boots.running.clear();
        self.ports.clear();
        self.targets.clear();
        self.watchers.clear();
        self.others.clear();
        self.nics.clear();
        self.own_disks.clear();
        crate::remove::end(&self.folder)
    }

    fn start_targets(&mut self, machines: Vec<ArrayParts>) -> Result<(), LabError> {
        let lab = targets::Lab {
            plan: &self.state.plan,
            folder: &self.folder,
            inbox: &self.sender,
            environment: &self.options.environment,
        };
        for (place, (array, machine)) in self.state.plan.arrays.iter().zip(machines).enumerate() {
            let what = format!("target {}", array.name);
            let made_by = self.machines.as_mut();
            let start = || Ok(TargetProcess::start(&lab, place, machine, made_by));
            let started = self.ledger.enter(&LedgerEntry::Process { what }, start);
            let started = started.map_err(LabError::system("cannot write the ledger"))?;
            self.targets.push(started?);
        }
        Ok(())
    }
}

/// Checks that a lab can run here, and completes its plan.
fn prepare(plan: &mut Plan, options: &LiveOptions, folder: &LabFolder) -> Result<(), LabError> {
    requirements::check(plan, options.backend, &options.program, folder.path())?;
    rhs::family::adopt();
    if !plan.programs.scripts.is_empty() {
        plan.programs.lab_directory = Some(folder.scripts());
    }
    Ok(())
}

impl Drop for Live {
    fn drop(&mut self) {
        self.servers.clear();
        gate::warn_if_not_removed(self.take_down());
        gate::forget(&self.folder);
        self.until_gone = None;
    }
}
