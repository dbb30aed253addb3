//! Implements the interfaces through which scenarios drive a lab that runs in real time, and
//! observe it.
//!
//! [`lab_backend::machines`] and [`lab_backend::faults`] decide which commands a step results in.
//! This file passes each command to the parts that it concerns, in an order that matters: a
//! machine's processes end before its disks lose power.

use std::collections::BTreeMap;
use std::hash::Hasher;
use std::ops::Deref;
use std::time::Duration;

use base::{DiskId, NodeId, RequestId, ResourceId, Timestamp};
use lab_backend::backend::{Client, FaultCommand, Look, MachineCommand};
use lab_backend::checkers::Change;
use lab_backend::crash::CrashDisks;
use lab_backend::log::WorldEvent;
use lab_backend::shell::{Command, CommandId, Finished, Shell};
use lab_backend::{
    Applications, Backend, Due, LabState, MachineSeen, ProgramFailure, Stop, Unable, io_hold, words,
};
use lab_environment::names::Clocks;
use lab_environment::net::{Networks, Rule, Station};
use rhs::outside::FromLab;
use rhs::registry::Registry;
use runtime::control::Request;
use top::api::AdminCommand;
use top::restype::CheckpointKey;

use super::catch_up::ReportCounter;
use super::history::{Event, Instance};
use super::hosts::{self, Connection};
use super::schedule::Later;
use super::{Live, disk_paths, server, site};
use crate::start::REGISTRY_FOLDER;
use crate::{part_logs, shared_memory};

impl Deref for Live {
    type Target = LabState;

    fn deref(&self) -> &LabState {
        &self.state
    }
}

impl Backend for Live {
    fn untouched_state_mut(&mut self) -> &mut LabState {
        &mut self.state
    }

    fn now(&self) -> Timestamp {
        self.site.clock.mono()
    }

    fn clocks(&self) -> Clocks {
        self.site.clocks()
    }

    fn run_to_change(&mut self, limit: Timestamp) -> Stop {
        self.run(limit)
    }

    fn control(&mut self, node: NodeId, command: MachineCommand<'_>) -> Result<(), Unable> {
        let station = node.index();
        let Some(server) = self.machines.servers.get_mut(station) else {
            return Err(self.unable("control a machine that is not there"));
        };
        let state = &mut self.state;
        let folder = self.site.folder.node(&server.name);
        match command {
            MachineCommand::PowerOff => self.power_off(node),
            MachineCommand::PowerOn => {
                let mounted = self.own_disks.power_on(station, &state.plan);
                server.machine.power_on();
                self.site.report(state, mounted);
                self.restart_nic(station);
                self.boots.boot(station, &self.state.plan, false);
            }
            MachineCommand::StartService => {
                if let failed @ Err(_) = self.start_service(node) {
                    self.site.report(&mut self.state, failed);
                    return Err(self.unable("start the cluster service"));
                }
            }
            MachineCommand::StopService => server.machine.stop(),
            MachineCommand::ReapService => {
                server.kill_leftovers();
                state.snapshots[station] = None;
                self.forget_hosts(node);
                self.state.shares.close(node);
                io_hold::update_paths(self);
            }
            MachineCommand::Pause { service_only } => self.set_paused(node, true, service_only)?,
            MachineCommand::Resume { service_only } => {
                let deferred = std::mem::take(&mut server.deferred);
                self.set_paused(node, false, service_only)?;
                for due in deferred {
                    self.schedule.add(Duration::ZERO, Later::Due(node, due));
                }
            }
            MachineCommand::Schedule(after, due) => self.schedule.add(after, Later::Due(node, due)),
            MachineCommand::Defer(due) => server.deferred.push(due),
            MachineCommand::RemoveDatabase => self.site.report(state, server::wipe(&folder)),
            MachineCommand::InstallDatabase(image) => {
                let done = server::wipe(&folder).and_then(|()| server::install(&folder, image));
                let done = done.and_then(|()| self.keeping.keep_membership(node, &state.plan));
                self.site.report(state, done);
            }
            MachineCommand::DamageDatabase(damage) => {
                let damaged = server::damage(&folder, damage, &state.plan, node);
                damaged.map_err(|why| self.unable(&why.to_string()))?;
            }
            MachineCommand::KillHosts => server.tell(Request::EndHosts),
            MachineCommand::FailDisk(fails) => server.tell(Request::OwnDiskFails(fails)),
            MachineCommand::SetClockRate(_) | MachineCommand::SetWallClock(_) => {
                return Err(self.unable("set the clock of one node alone"));
            }
            MachineCommand::WriteRegistry(key, data) => {
                let written = Registry::of(&folder.join(REGISTRY_FOLDER)).write(key, data);
                written.map_err(|error| self.unable(&format!("write `{}`: {error}", key.name)))?;
            }
        }
        Ok(())
    }

    fn apply(&mut self, command: FaultCommand<'_>) -> Result<(), Unable> {
        self.apply_fault(command).map_err(|what| self.unable(&what))
    }

    fn send(&mut self, node: NodeId, request: RequestId, command: AdminCommand) {
        self.requests
            .send(node, request, command, &self.state, &self.machines);
    }

    fn record(&mut self, event: WorldEvent) {
        let now = self.now();
        if let Some(event) = Event::of(&event, self) {
            self.checks.history.record(now, event);
        }
        site::log_event(&mut self.state, now, event);
    }

    fn note_step(&mut self, text: &str) {
        self.site.note(&mut self.state, text.to_owned());
    }

    fn check(&mut self, change: &Change<'_>) {
        self.state.show_checkers(self.site.clock.mono(), 0, change);
    }

    fn finish_checks(&mut self) {
        self.machines
            .reports(self)
            .iter()
            .for_each(ReportCounter::catch_up);
        self.handle_inputs();
        self.checks.check_all(&mut self.state);
    }

    /// Takes the lab down, and checks that nothing is left of it.
    fn end_lab(&mut self) {
        self.hosts.close_all(
            Connection::is_closed,
            self.site.clock.mono(),
            &mut self.state,
            &mut self.checks,
        );
        self.machines
            .servers
            .iter_mut()
            .for_each(|it| it.machine.power_off());
        let mut leftovers = Vec::from_iter(self.take_down().err().map(|it| it.to_string()));
        leftovers.extend(self.checks.processes.kill_survivors());
        let folder = self.folder().path();
        if folder.exists() {
            leftovers.push(format!("folder {}", folder.display()));
        }
        self.check(&Change::LabEnded {
            leftovers: &leftovers,
        });
    }

    /// Hashes the text of the lab's log, without routine entries such as health checks, and without
    /// the times, which differ in every run on the wall clock.
    fn trace_hash(&self) -> String {
        let entries = self
            .log
            .entries()
            .iter()
            .filter(|entry| !entry.is_routine());
        let mut hash = fnv::FnvHasher::default();
        for entry in entries {
            hash.write(words::event(entry, &self.plan.names).text.as_bytes());
        }
        format!("{:016x}", hash.finish())
    }

    fn inspect(&self, machine: Station) -> MachineSeen {
        self.machines.inspect(machine, self, &self.hosts)
    }

    fn holder(&self, disk: DiskId) -> Option<NodeId> {
        self.targets.holder(disk)
    }

    fn read_disk(&self, disk: DiskId, offset: u64, count: usize) -> Option<Vec<u8>> {
        self.targets.read(disk, offset, count, &self.plan)
    }

    fn is_broken(&self, node: NodeId, resource: ResourceId) -> bool {
        self.scripts.is_broken(resource, node) || self.hosts.is_broken(Instance { node, resource })
    }

    fn is_open(&self, resource: ResourceId) -> bool {
        self.hosts.is_open(resource)
    }

    fn registry(&self, node: NodeId) -> Option<BTreeMap<CheckpointKey, Vec<u8>>> {
        let folder = self.folder().node(&self.machines.server(node)?.name);
        let registry = Registry::of(&folder.join(REGISTRY_FOLDER));
        let resources = self.state.plan.model.resources.values();
        let keys = resources.flat_map(|it| it.checkpoints.iter());
        let read = keys.filter_map(|key| Some((key.clone(), registry.read(key)?)));
        Some(read.collect())
    }

    fn node_memory(&self) -> Result<u64, Unable> {
        let nodes = self.state.plan.servers();
        let processes = nodes
            .iter()
            .filter_map(|node| self.machines.process_of(node, self));
        let most = processes
            .filter_map(|pid| lab_backend::memory::most_of(Some(pid)))
            .max();
        most.ok_or_else(|| self.unable("tell how much memory the process of a node has used"))
    }

    fn probes(&mut self, client: &Client) -> Option<Vec<Look>> {
        let namespace = self
            .nics
            .sockets(client.station.0.into(), &self.plan)?
            .namespace?;
        let started = self.watchers.start(client, &namespace, &mut self.ledger);
        self.site.report(&mut self.state, started);
        Some(self.watchers.take_looks(&client.workload.name))
    }

    fn unconfirmed(&self) -> Option<String> {
        let mut nodes = self.machines.servers.iter().zip(&self.state.machines);
        if let Some((server, _)) =
            nodes.find(|(server, state)| state.is_awake() && server.has_unconfirmed_faults())
        {
            return Some(format!("the cluster service of {}", server.name));
        }
        let mut disks = self.state.plan.disks.iter();
        let disk = disks.find(|it| self.targets.unapplied_faults(it.id, self).is_some())?;
        let array = self.state.plan.names.of_array(disk.array);
        Some(format!("the target of array {array}"))
    }

    fn shell(&mut self) -> Option<&mut dyn Shell> {
        Some(self)
    }

    fn crash_disks(&mut self) -> Option<&mut dyn CrashDisks> {
        Some(&mut self.mounts.as_mut()?.states)
    }

    fn is_starting(&self) -> bool {
        self.schedule
            .has(|it| matches!(it, Later::Due(_, Due::Start { .. })))
    }

    fn clock_speed(&self) -> u32 {
        self.site.clock.speed()
    }

    fn shut_down(&mut self, station: usize) {
        self.stop_commands(std::iter::once(station));
        self.own_disks.shut_down(station);
    }

    fn applications(&self) -> Option<&dyn Applications> {
        Some(self)
    }
}

impl Live {
    /// Ends the hangs that faults have injected into the entry points of resources, so that those
    /// calls return.
    pub(crate) fn end_hangs(&self) {
        for resource in self.plan.model.resources.keys() {
            self.hosts.tell_all(&FromLab::Recover(*resource));
        }
    }

    /// Applies a fault; an error says what the lab is unable to do.
    fn apply_fault(&mut self, command: FaultCommand<'_>) -> Result<(), String> {
        let Self {
            state,
            targets,
            inbox,
            ..
        } = self;
        match command {
            FaultCommand::AddNetworkRules(id, rules) => {
                self.change_networks(|networks| networks.add_all(id, rules.to_vec()))
            }
            FaultCommand::LiftNetworkRules(rules) => {
                self.change_networks(|networks| networks.retain(|_, rule| !rules.contains(rule)))
            }
            FaultCommand::Heal(id) => {
                self.change_networks(|networks| networks.heal(id));
                for resource in self.state.scripts.heal(id) {
                    self.tell_script(resource);
                }
            }
            FaultCommand::UpdatePaths => {
                state.changes += 1;
                for server in &mut self.machines.servers {
                    disk_paths::update(server, state, &self.fabric);
                }
                targets.send_faults(state, &mut self.schedule);
            }
            FaultCommand::WriteDisk(disk, offset, bytes) => {
                targets.write(disk, offset, bytes, &state.plan)?
            }
            FaultCommand::Preempt(_, disk) => {
                targets.intrude(disk, "preempt-reservation", inbox, state)?
            }
            FaultCommand::ClearReservations(disk) => {
                targets.intrude(disk, "clear-reservations", inbox, state)?
            }
            FaultCommand::CycleArray(place) => targets.cycle_power(place)?,
            FaultCommand::Script(id, resource, behaviour, scope) => {
                state.scripts.add(id, resource, behaviour, scope);
                self.tell_script(resource);
            }
            FaultCommand::BreakOnce(resource) => {
                state.changes += 1;
                self.hosts.break_resource(resource);
            }
            FaultCommand::HangOnce(resource) => self.hosts.tell_all(&FromLab::Hang(resource)),
            FaultCommand::RemoveShare(resource) => {
                state.outside.remove_share(resource);
                self.hosts.tell_all(&FromLab::RemoveShare(resource));
            }
            FaultCommand::Lose(..) => {
                return Err("take away what one health check looks at".to_owned());
            }
        }
        Ok(())
    }

    /// Sends a resource's current fault script to every host and cluster service.
    fn tell_script(&self, resource: ResourceId) {
        for node in self.plan.all().iter() {
            self.hosts.tell(
                node,
                &hosts::script_of(resource, node, self, self.site.clock),
            );
            self.machines.tell_faults(node, self);
        }
    }

    /// Applies a change to the network model, and passes it on to the lab's software switch. The
    /// model also records whether a machine that is not a member is off or paused, so this kills or
    /// suspends the processes of those machines to match.
    fn change_networks(&mut self, change: impl FnOnce(&mut Networks)) {
        let networks = &mut self.state.networks;
        let before = networks.clone();
        change(networks);
        self.fabric.set(networks.clone());
        let changed = |rule| Some(networks.has(rule)).filter(|it| *it != before.has(rule));
        let mut results = Vec::new();
        let mut powered_on = Vec::new();
        let mut powered_off = Vec::new();
        for (station, machine) in (self.machines.servers.len()..).zip(&mut self.machines.others) {
            let paused = Rule::Paused(Station::at(station));
            results.extend(changed(paused).map(|it| machine.set_frozen(it)));
            match changed(Rule::Off(Station::at(station))) {
                Some(false) => powered_on.push(station),
                // Kill only the machine's processes and keep its network namespace, because the
                // lab's Active Directory may have its listening sockets there.
                Some(true) => {
                    // A paused container would not execute the kill command.
                    if networks.has(paused) {
                        results.push(machine.set_frozen(false));
                    }
                    self.boots.power_off(station);
                    machine.kill();
                    powered_off.push(station);
                }
                None => {}
            }
        }
        for station in powered_off {
            shared_memory::clear(self.folder(), &self.plan.names.of_machine(station));
            self.power_own_disk_off(station);
        }
        for station in powered_on {
            results.push(self.own_disks.power_on(station, &self.state.plan));
            self.boots.boot(station, &self.state.plan, false);
        }
        for result in results {
            self.site.report(&mut self.state, result);
        }
    }

    fn power_off(&mut self, node: NodeId) {
        let station = node.index();
        self.boots.power_off(station);
        let server = &mut self.machines.servers[station];
        server.power_off();
        shared_memory::clear(&self.site.folder, &server.name);
        self.power_own_disk_off(station);
        self.mounts.iter().for_each(|it| it.note_power_loss(node));
        self.state.snapshots[station] = None;
        self.nics.stop(station);
        disk_paths::end_sessions(node, &self.plan, &self.fabric);
        self.forget_hosts(node);
        hosts::stop_guests(node, self.site.clock, &mut self.state, &mut self.checks);
        self.state.shares.abandon(self.site.clock.mono(), node);
    }

    pub(super) fn power_own_disk_off(&mut self, station: usize) {
        let had_command = self.boots.has_commands(station);
        let done = self
            .own_disks
            .power_off(station, had_command, &self.state.plan);
        self.site.report(&mut self.state, done);
    }

    /// Removes all connections of a node whose resource hosts have ended.
    fn forget_hosts(&mut self, node: NodeId) {
        self.hosts.close_all(
            |it| it.node() == Some(node),
            self.site.clock.mono(),
            &mut self.state,
            &mut self.checks,
        );
    }

    /// Freezes or resumes a machine, or only its service, which still answers heartbeats.
    fn set_paused(&mut self, node: NodeId, paused: bool, service_only: bool) -> Result<(), Unable> {
        let server = &mut self.machines.servers[node.index()];
        if service_only {
            server.tell(Request::Hang(paused));
        } else {
            let done = server.machine.set_frozen(paused);
            done.map_err(|why| self.unable(&why.to_string()))?;
            self.nics.set_frozen(node.index(), paused);
        }
        Ok(())
    }
}

impl Shell for Live {
    fn start(&mut self, machine: Station, command: Command) -> CommandId {
        self.commands.start(machine, command, &self.state)
    }

    fn result(&mut self, id: CommandId) -> Option<(Timestamp, Finished)> {
        self.commands.take_result(id)
    }

    fn cancel(&mut self, id: CommandId) {
        self.commands.cancel(id);
    }
}

impl Applications for Live {
    fn failures(&self) -> Vec<ProgramFailure> {
        self.failures.rows(&self.plan)
    }

    fn is_booting(&self) -> bool {
        self.boots
            .states(&self.plan)
            .any(|it| it.stage.is_pending())
    }

    fn machine_problem(&self, machine: &str, age: Duration) -> Option<(String, bool)> {
        self.boots.problem(machine, age, &self.plan)
    }

    fn last_output(&self, machine: &str) -> Vec<String> {
        let mut lines = part_logs::output_tail(&self.folder().log(machine));
        // Checks fail during every start; those that matter are among the failures.
        lines.retain(|it| !it.contains(": health check `"));
        lines
    }

    fn failed_machines(&self) -> Vec<String> {
        self.boots
            .failed(&self.plan)
            .map(|it| it.machine.name.clone())
            .collect()
    }

    fn lost_files(&self) -> &[lab_backend::LostFile] {
        &self.own_disks.lost
    }

    fn shared_bind_change(&self) -> Option<(Timestamp, String)> {
        self.own_disks.last_change_in_shared_binds(&self.plan)
    }

    fn own_files(&self) -> Result<lab_backend::OwnFiles, String> {
        self.own_disks.own_files(&self.plan, &self.machines)
    }

    fn logs(&self) -> Vec<(String, Vec<u8>)> {
        let log = |name: String| {
            let mut bytes = Vec::new();
            part_logs::copy_log(&self.folder().log(&name), &mut bytes).ok()?;
            (!bytes.is_empty()).then_some((name, bytes))
        };
        site::log_names(&self.plan).filter_map(log).collect()
    }

    fn file_changes(&self, disk: DiskId) -> Vec<Timestamp> {
        let changes = self.mounts.iter().flat_map(|it| it.file_changes(disk));
        changes.map(|it| self.site.time_of(it)).collect()
    }

    fn has_dropped_cache(&self, disk: DiskId) -> bool {
        self.mounts
            .as_ref()
            .is_some_and(|it| it.has_dropped_cache(disk))
    }
}
