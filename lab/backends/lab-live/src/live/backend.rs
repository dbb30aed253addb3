//! Implements the interface through which scenarios drive a lab (`Backend`) for labs that run in
//! real time.

use std::collections::BTreeMap;
use std::fs::File;
use std::hash::Hasher;
use std::ops::Deref;
use std::os::unix::fs::FileExt;

use base::{DiskId, NodeId, RequestId, ResourceId, Timestamp};
use lab_backend::backend::{Client, FaultCommand, Look, MachineCommand};
use lab_backend::checkers::Change;
use lab_backend::crash::CrashDisks;
use lab_backend::log::WorldEvent;
use lab_backend::shell::Shell;
use lab_backend::{Backend, LabState, MachineSeen, Stop, Unable, words};
use lab_environment::names::Clocks;
use lab_environment::net::Station;
use rhs::registry::Registry;
use top::api::AdminCommand;
use top::restype::CheckpointKey;

use super::Live;
use crate::start::REGISTRY_FOLDER;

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
        self.clock.mono()
    }

    /// Returns this computer's clock, which all nodes share.
    fn clocks(&self) -> Clocks {
        let now = self.clock.now();
        Clocks {
            node: now.wall,
            directory: now.wall,
            mono: now.mono,
        }
    }

    fn run_to_change(&mut self, limit: Timestamp) -> Stop {
        self.run(limit)
    }

    fn control(&mut self, node: NodeId, command: MachineCommand<'_>) -> Result<(), Unable> {
        self.control_machine(node, command)
    }

    fn apply(&mut self, command: FaultCommand<'_>) -> Result<(), Unable> {
        self.apply_fault(command)
    }

    fn send(&mut self, node: NodeId, request: RequestId, command: AdminCommand) {
        self.send_request(node, request, command);
    }

    fn record(&mut self, event: WorldEvent) {
        self.state.changes += 1;
        let now = self.clock.mono();
        if let Some(event) = self.in_history(&event) {
            self.checks.history.record(now, event);
        }
        tracing::info!("{}", words::world_text(&event, &self.state.plan.names));
        self.state.log_event(now, event);
    }

    fn note_step(&mut self, text: &str) {
        self.record(WorldEvent::Step(text.to_owned()));
    }

    fn check(&mut self, change: &Change<'_>) {
        self.state.show_checkers(self.clock.mono(), 0, change);
    }

    fn finish_checks(&mut self) {
        self.check_all();
    }

    fn end_lab(&mut self) {
        self.check_for_leaks();
    }

    /// Hashes the text of the lab's log, without routine entries such as health checks, and without
    /// the times, which differ in every run on the wall clock.
    fn trace_hash(&self) -> String {
        let entries = self
            .state
            .log
            .entries()
            .iter()
            .filter(|entry| !entry.is_routine());
        let mut hash = fnv::FnvHasher::default();
        for entry in entries {
            hash.write(words::event(entry, &self.state.plan.names).text.as_bytes());
        }
        format!("{:016x}", hash.finish())
    }

    fn inspect(&self, machine: Station) -> MachineSeen {
        let place = usize::from(machine.0);
        match self.servers.get(place).zip(self.state.machines.get(place)) {
            Some((server, state)) => self.inspect_node(server, state),
            None => self.inspect_other(machine),
        }
    }

    fn holder(&self, disk: DiskId) -> Option<NodeId> {
        self.holders.get(&disk).copied().flatten()
    }

    /// Reads the iSCSI target's backing file, whose page cache has all that the target has written.
    fn read_disk(&self, disk: DiskId, offset: u64, count: usize) -> Option<Vec<u8>> {
        let mut bytes = vec![0; count];
        let file = File::open(self.disk_path(disk)?).ok()?;
        file.read_exact_at(&mut bytes, offset).ok()?;
        Some(bytes)
    }

    fn is_broken(&self, node: NodeId, resource: ResourceId) -> bool {
        self.is_faulted(node, resource)
    }

    fn is_open(&self, resource: ResourceId) -> bool {
        self.has_connection_of(resource)
    }

    fn registry(&self, node: NodeId) -> Option<BTreeMap<CheckpointKey, Vec<u8>>> {
        let folder = self.folder.node(&self.server(node)?.name);
        let registry = Registry::of(&folder.join(REGISTRY_FOLDER));
        let resources = self.state.plan.model.resources.values();
        let keys = resources.flat_map(|it| it.checkpoints.iter());
        let read = keys.filter_map(|key| Some((key.clone(), registry.read(key)?)));
        Some(read.collect())
    }

    fn node_memory(&self) -> Result<u64, Unable> {
        let nodes = self.state.plan.servers();
        let processes = nodes.iter().filter_map(|node| self.process_of(node));
        let most = processes
            .filter_map(|pid| lab_backend::memory::most_of(Some(pid)))
            .max();
        most.ok_or_else(|| self.unable("tell how much memory the process of a node has used"))
    }

    fn probes(&mut self, client: &Client) -> Option<Vec<Look>> {
        self.seen_by(client)
    }

    fn unconfirmed(&self) -> Option<String> {
        let mut nodes = self.servers.iter().zip(&self.state.machines);
        if let Some((server, _)) =
            nodes.find(|(server, state)| state.is_awake() && server.has_unconfirmed_faults())
        {
            return Some(format!("the cluster service of {}", server.name));
        }
        let told = |disk| {
            self.applied_lun_faults
                .get(&disk)
                .cloned()
                .unwrap_or_default()
        };
        let mut disks = self.state.plan.disks.iter();
        let disk = disks.find(|it| told(it.id) != self.lun_faults(it.id))?;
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
        self.has_scheduled_start()
    }

    fn clock_speed(&self) -> u32 {
        self.clock.speed()
    }

    fn shut_down(&mut self, station: usize) {
        self.stop_commands(std::iter::once(station));
        self.own_disks.shutting_down.insert(station);
    }

    fn overload(&self) -> Option<lab_backend::backend::Overload> {
        self.load.overload()
    }

    fn applications(&self) -> Option<&dyn lab_backend::Applications> {
        Some(self)
    }
}
