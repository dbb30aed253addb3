//! Implements the interface through which scenarios drive a lab (`Backend`) for the simulator.

use std::any::Any;
use std::collections::BTreeMap;
use std::ops::Deref;
use std::time::Duration;

use base::{DiskId, NodeClusterState, NodeId, RequestId, ResourceId, Timestamp};
use bottom::txlog::FileName;
use lab_backend::backend::{FaultCommand, MachineCommand};
use lab_backend::checkers::Change;
use lab_backend::log::WorldEvent;
use lab_backend::{Backend, LabState, MachineSeen, Stop, Unable, memory};
use lab_environment::files::{FileAnswer, FileIo};
use lab_environment::names::Clocks;
use lab_environment::net::{Rule, Station};
use lab_session::Session;
use lab_session::session::{SessionCopy, SessionHooks};
use node::Event;
use top::api::AdminCommand;
use top::restype::CheckpointKey;

use super::{ForNode, World};

/// How long an administrator's request takes to reach a node.
const ADMIN_DELAY: Duration = Duration::from_millis(1);

impl Deref for World {
    type Target = LabState;

    fn deref(&self) -> &LabState {
        &self.state
    }
}

impl Backend for World {
    fn untouched_state_mut(&mut self) -> &mut LabState {
        &mut self.state
    }

    fn now(&self) -> Timestamp {
        self.now
    }

    fn clocks(&self) -> Clocks {
        Clocks::right(self.now)
    }

    fn run_to_change(&mut self, limit: Timestamp) -> Stop {
        let stop = self.run(limit);
        self.state.touch_pending();
        stop
    }

    fn control(&mut self, node: NodeId, command: MachineCommand<'_>) -> Result<(), Unable> {
        if !matches!(command, MachineCommand::Schedule(..)) {
            self.state.touch_all();
        }
        if node.index() < self.servers.len() {
            self.control_machine(node, command);
        }
        Ok(())
    }

    fn apply(&mut self, command: FaultCommand<'_>) -> Result<(), Unable> {
        self.state.touch_all();
        self.apply_fault(command);
        Ok(())
    }

    fn send(&mut self, node: NodeId, request: RequestId, command: AdminCommand) {
        let event = Event::Admin { request, command };
        self.send_to_node(node, ADMIN_DELAY, ForNode::Event(event));
    }

    fn record(&mut self, event: WorldEvent) {
        self.trace.world(self.now, &format!("{event:?}"));
        self.state.changes += 1;
        self.state.log_event(self.now, event);
    }

    fn note_step(&mut self, text: &str) {
        self.trace.world(self.now, text);
        self.state
            .log
            .world(self.now, WorldEvent::Step(text.to_owned()));
    }

    fn check(&mut self, change: &Change<'_>) {
        self.state.show_checkers(self.now, self.queue.len(), change);
    }

    fn finish_checks(&mut self) {
        self.check(&Change::Time);
    }

    fn end_lab(&mut self) {
        self.check(&Change::LabEnded { leftovers: &[] });
    }

    fn trace_hash(&self) -> String {
        self.trace.hash()
    }

    fn inspect(&self, station: Station) -> MachineSeen {
        let place = usize::from(station.0);
        let Some((server, machine)) = self.servers.get(place).zip(self.state.machines.get(place))
        else {
            return MachineSeen {
                boot: (!self.state.networks.has(Rule::Off(station))).then_some(0),
                is_paused: self.state.networks.has(Rule::Paused(station)),
                ..MachineSeen::default()
            };
        };
        let cluster_state = match server.service {
            Some(_) => NodeClusterState::Running,
            None if server.disk.content(FileName::Hive).is_empty() => {
                NodeClusterState::NotConfigured
            }
            None => NodeClusterState::NotRunning,
        };
        MachineSeen {
            boot: (machine.powered || server.service.is_some()).then_some(machine.boots),
            is_paused: machine.frozen && !machine.hung,
            is_hung: machine.hung,
            services: server
                .service
                .iter()
                .map(|_| machine.incarnation.into())
                .collect(),
            hosts: server.hosts.ids().map(|host| host.0.into()).collect(),
            cluster_state: machine.powered.then_some(cluster_state),
        }
    }

    fn holder(&self, disk: DiskId) -> Option<NodeId> {
        self.storage.holder(disk)
    }

    fn read_disk(&self, disk: DiskId, offset: u64, count: usize) -> Option<Vec<u8>> {
        self.storage.peek(disk, offset, count)
    }

    fn is_broken(&self, node: NodeId, resource: ResourceId) -> bool {
        let server = self.servers.get(node.index());
        server.is_some_and(|server| server.hosts.is_broken(resource, &self.state.scripts))
    }

    fn is_open(&self, resource: ResourceId) -> bool {
        self.servers
            .iter()
            .any(|server| server.hosts.has_opened(resource))
    }

    fn registry(&self, node: NodeId) -> Option<BTreeMap<CheckpointKey, Vec<u8>>> {
        Some(self.servers.get(node.index())?.hosts.registry().clone())
    }

    /// Returns an equal share of this process's peak memory, because all simulated nodes run in
    /// this process.
    fn node_memory(&self) -> Result<u64, Unable> {
        let nodes = u64::try_from(self.servers.len()).unwrap_or(u64::MAX);
        let share = memory::most_of(None).map(|all| all / nodes.max(1));
        share.ok_or_else(|| self.unable("tell how much memory this process has used"))
    }

    fn file_io(
        &mut self,
        share: ResourceId,
        at: NodeId,
        io: FileIo,
    ) -> Result<Option<FileAnswer>, Unable> {
        Ok(self.serve_file(share, at, io))
    }
}

impl SessionHooks for World {
    fn copy(session: &Session) -> Option<SessionCopy> {
        let world: &Self = (session.world() as &dyn Any).downcast_ref()?;
        Some(Box::new(session.with_backend(world.clone())))
    }
}
