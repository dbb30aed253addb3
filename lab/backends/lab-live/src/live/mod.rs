//! A lab that runs on the wall clock, with machines that are processes or containers.
//!
//! It is the real-time counterpart of a simulated lab. It starts and ends machines and their parts
//! (cluster services and iSCSI targets), injects faults, and reports the nodes' states, the holders
//! of the disks' reservations, and the addresses and names that resources provide. As with real
//! machines, the end of one part ends no other.
//!
//! [`Live`] only coordinates. This file builds a lab and takes it down, `events` passes inputs and
//! due actions to the parts, `backend` implements what scenarios ask for, and `stopping` stops a
//! kept lab in order. Every other module is a part that owns its state, and does not know [`Live`].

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
mod history;
mod holders;
mod hosts;
mod input;
mod keeping;
mod logons;
mod machines;
pub(crate) mod nics;
mod options;
mod own_disks;
mod packets;
mod processes;
mod publishing;
mod request_queue;
mod requests;
pub(crate) mod resolver;
mod schedule;
mod server;
mod setup;
mod site;
mod stopping;
mod targets;
mod watchers;

use std::cell::Cell;
use std::collections::VecDeque;
use std::fs;
use std::rc::Rc;
use std::sync::mpsc::{self, Sender};

use admin_server::{Call, access};
use base::NodeId;
use lab_backend::log::WorldEvent;
use lab_backend::{Backend as _, Due, LabState, MachineState, io_hold};
use lab_plan::Plan;
use runtime::Clock;

use crate::gate::{self, Gate};
use crate::kept::{Record, UpdateStep};
use crate::ledger::Ledger;
use crate::load::LoadMonitor;
use crate::machine::MachineFactory;
use crate::mounts::{self, Mounts};
use crate::part_logs::Cutter;
use crate::wanted::Wanted;
use crate::{LabError, LabFolder, external};
use booting::Boots;
use checkers::Checks;
use commands::Commands;
use domain::Domain;
use fabric::Fabric;
use failures::Failures;
use hosts::Hosts;
use input::Inbox;
use keeping::Keeping;
use machines::Machines;
use nics::Nics;
use own_disks::OwnDisks;
use publishing::Ports;
use requests::Requests;
use schedule::{Later, Schedule};
use server::{Server, Start};
use site::Site;
use targets::{ArrayParts, Targets};
use watchers::Watchers;

pub(crate) use booting::BootState;
pub(crate) use input::Input;
pub(crate) use keeping::RELEASE;
pub use keeping::ask_to_stop;
pub(crate) use keeping::stops_in_order;
pub use options::{Backend, LiveOptions};
pub(crate) use publishing::ports_of;
pub(crate) use setup::write_scripts;
pub(crate) use stopping::longest_stop;
pub(crate) use targets::{disk_file, iqn, lay_out};

/// A lab on the wall clock.
// Fields are dropped in this order, after `drop` has ended all processes. The directory, whose
// services write to the lab's folder, is dropped while the lock is still held.
#[derive(Debug)]
pub struct Live {
    state: LabState,
    // The options, folder and clock that all parts share; not a site of the cluster.
    site: Rc<Site>,
    ledger: Ledger,
    inbox: Inbox,
    schedule: Schedule,
    pub(crate) machines: Machines,
    nics: Nics,
    // The processes of the clients that send real probes.
    watchers: Watchers,
    pub(crate) targets: Targets,
    factory: Box<dyn MachineFactory>,
    fabric: Fabric,
    pub(crate) domain: Domain,
    hosts: Hosts,
    requests: Requests,
    pub(crate) checks: Checks,
    /// The requests of clients that the daemon has not taken yet, oldest first.
    pub(crate) calls: VecDeque<Call>,
    /// The channel of a client that waits for the end of the lab. Its closing tells the client that
    /// the lab is gone.
    pub(crate) until_gone: Option<Sender<admin_api::Response>>,
    /// The lock file, held as long as this process runs the lab.
    _lock: fs::File,
    pub(crate) commands: Commands,
    // The commands that machines run when they get power.
    pub(crate) boots: Boots,
    own_disks: OwnDisks,
    pub(crate) ports: Ports,
    failures: Failures,
    /// The service that mounts the file systems of clustered disks; absent if no disk is mounted.
    mounts: Option<Mounts>,
    // Stores what lets the lab be resumed after its daemon has ended.
    pub(crate) keeping: Keeping,
    /// The lab's tracing span, entered while the lab exists, on the thread that drives the lab.
    _span: tracing::span::EnteredSpan,
    // Rotates the logs while the lab exists.
    _cutter: Cutter,
}

impl Live {
    /// Builds a lab from `plan`, the resolved form of its lab file, and from that file's text, and
    /// starts the lab's machines.
    ///
    /// # Errors
    /// This version or backend cannot build the lab, or a system call fails.
    pub fn build(mut plan: Plan, text: &str, options: LiveOptions) -> Result<Self, LabError> {
        let folder = LabFolder::new(&options.root)?;
        setup::prepare(&mut plan, &options, &folder)?;
        let gate = Gate::of(&folder);
        setup::make_folder(&folder, &gate)?;
        let begun = setup::begin(&plan, text, &options, &folder, gate);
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
        let lock = setup::lock_again(&folder)?;
        let built = setup::begin_again(&folder, Gate::of(&folder)).and_then(|ledger| {
            setup::prepare(&mut plan, &options, &folder)?;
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
        let (sender, receiver) = mpsc::channel();
        let clock = Clock::start().at_speed(options.speed);
        let checks = Checks::new(&plan, &folder, clock);
        let site = Rc::new(Site {
            options,
            folder,
            clock,
            inbox: sender.clone(),
            has_daemon: Cell::new(false),
        });
        let folder = &site.folder;
        let (networks, fabric) = setup::connect(&plan, &site)?;
        let log = move |text| drop(sender.send(Input::Note(text)));
        let mounts = mounts::start(&plan, folder, &mut ledger, clock, log)?;
        let own_disks = OwnDisks::create(site.clone(), &plan, &mut ledger)?;
        let mut factory = setup::machine_factory(&plan, &site)?;
        let mut wanted = Wanted::all(&plan, folder, &site.options)?;
        let mut made = factory.make(folder, &mut wanted, &mut ledger)?;
        let mut arrays = made.split_off(plan.members.len().min(made.len()));
        let others = arrays.split_off(plan.arrays.len().min(arrays.len()));
        let servers = plan.members.iter().zip(made);
        let servers = servers.map(|(member, machine)| Server::new(member, machine, folder));
        let servers = servers.collect::<Result<_, _>>()?;
        let mut state = setup::state(plan, networks, &site);
        state.meter = Some(LoadMonitor::start(folder, clock));
        let mut lab = Self {
            _cutter: Cutter::start(folder.path().join("logs")),
            machines: Machines { servers, others },
            state,
            ledger,
            inbox: Inbox::new(receiver),
            schedule: Schedule::new(clock),
            nics: Nics::new(site.clone()),
            watchers: Watchers::new(site.clone()),
            targets: Targets::new(site.clone()),
            factory,
            fabric,
            domain: Domain::new(site.clone()),
            hosts: Hosts::default(),
            requests: Requests::new(site.clone()),
            checks,
            calls: VecDeque::new(),
            until_gone: None,
            _lock: lock,
            commands: Commands::new(site.clone()),
            boots: Boots::new(site.clone()),
            own_disks,
            ports: Ports::new(site.clone()),
            failures: Failures::default(),
            mounts,
            keeping: Keeping::new(site.clone(), is_resumed, trial),
            _span: span,
            site,
        };
        lab.start_parts(arrays.into_iter().zip(external).collect(), &wanted)
            .map(|()| lab)
    }

    /// Starts the parts, each after those that it needs, and last the cluster services.
    fn start_parts(&mut self, arrays: Vec<ArrayParts>, wanted: &[Wanted]) -> Result<(), LabError> {
        let Self { state, ledger, .. } = self;
        if self.keeping.is_resumed {
            self.keeping.resume_machines(state);
        }
        for station in 0..state.plan.machines().count() {
            self.own_disks.power_on(station, &state.plan)?;
        }
        self.nics
            .start_machines(&state.plan, &self.machines, &self.fabric, ledger)?;
        self.domain.start(state, &self.nics)?;
        self.targets
            .start(arrays, &state.plan, self.factory.as_mut(), ledger)?;
        self.nics.start_arrays(&self.targets, ledger)?;
        if state.plan.arrays.iter().any(|it| it.external.is_some()) {
            // The `reservation` checker needs the target's log of reservations, which an external
            // array lacks.
            state.checkers.keep(|name| name != "reservation");
        }
        self.ports.publish(&state.plan)?;
        self.update_ports();
        if self.keeping.trial != Some(UpdateStep::Configure) {
            self.boots
                .boot_all(wanted, &self.state.plan, !self.keeping.is_resumed)?;
        }
        self.start_services()
    }

    /// Starts the cluster services of the members that depend on no other machine. The rest wait
    /// until the services that they depend on have started; this schedules the timeouts of those
    /// waits.
    fn start_services(&mut self) -> Result<(), LabError> {
        for member in &self.state.plan.members {
            if let Some(timeout) = member.health_timeout {
                self.schedule
                    .add(timeout, Later::Due(member.id, Due::NotHealthy));
            }
        }
        for node in self.those(MachineState::starts_with_lab).iter() {
            self.start_service(node)?;
        }
        lab_backend::machines::start_waiting(self);
        Ok(())
    }

    /// Starts a new incarnation (run) of a node's cluster service.
    fn start_service(&mut self, node: NodeId) -> Result<(), LabError> {
        self.keeping.keep_release(node, &self.state)?;
        let LabState { plan, machines, .. } = &mut self.state;
        let start = Start {
            site: &self.site,
            nic: self
                .nics
                .sockets(node.index(), plan)
                .map(|it| it.arguments()),
            portals: self.targets.first_portals(plan),
            names: &plan.names.nodes,
        };
        let server = &mut self.machines.servers[node.index()];
        let what = format!("node {}", server.name);
        self.ledger
            .start_process(what, || server.start(&mut machines[node.index()], &start))?;
        self.record(WorldEvent::ServiceStarted(node));
        if !self.scripts.resources().is_empty() {
            self.machines.tell_faults(node, &self.state);
        }
        io_hold::update_paths(self);
        Ok(())
    }

    /// Returns the lab's folder.
    #[must_use]
    pub fn folder(&self) -> &LabFolder {
        &self.site.folder
    }

    /// Makes the lab accept requests, for [`crate::serve`].
    ///
    /// # Errors
    /// When its socket cannot be made.
    pub fn listen(&mut self) -> Result<(), LabError> {
        self.site.has_daemon.set(true);
        self.nics.serve_captures(&self.plan, &self.fabric)?;
        self.keeping.accept_stop();
        self.site.listen_at(access::SOCKET)
    }

    /// Protects the lab's data from `gc`, and makes it outlast this process if the lab is kept.
    pub(crate) fn begin_keeping(&self) -> Result<(), LabError> {
        self.keeping.begin(&self.state, self.ports.numbers())
    }

    /// Records that this step of an update has succeeded.
    pub(crate) fn end_trial(&mut self) -> Result<(), LabError> {
        self.keeping.end_trial().map(|()| self.update_ports())
    }

    fn update_ports(&self) {
        self.ports.update(self, self.keeping.trial.is_some());
    }

    /// Ends everything but the nodes, and removes what it has created, except the data of a kept
    /// lab.
    fn take_down(&mut self) -> Result<(), LabError> {
        self.boots.clear();
        self.ports.clear();
        self.targets.clear();
        self.watchers.clear();
        self.machines.others.clear();
        self.nics.clear();
        self.own_disks.clear();
        gate::remove_alone(self.folder())
    }
}

impl Drop for Live {
    fn drop(&mut self) {
        let announced = gate::announce_end(self.folder(), Some(self));
        if let (Err(why), Some(client)) = (announced, &self.until_gone) {
            let _gone = client.send(admin_api::Response::refused(why));
        }
        self.machines.servers.clear();
        gate::warn_if_not_removed(self.take_down());
        gate::forget(self.folder());
        self.until_gone = None;
    }
}
