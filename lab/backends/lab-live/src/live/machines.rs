//! Applies machine commands, such as power-off, in a lab that runs in real time.
//! [`lab_backend::machines`] decides when each command is given.

use std::time::Duration;

use base::{NodeId, Timestamp};
use lab_backend::backend::MachineCommand;
use lab_backend::log::WorldEvent;
use lab_backend::{Backend, Due, MachineState, Unable, io_hold, machines};
use rhs::registry::Registry;

use super::Live;
use super::history::Event;
use super::schedule::Later;
use super::server::{self, Server, Start};
use crate::LabError;
use crate::ledger::LedgerEntry;
use crate::start::REGISTRY_FOLDER;

impl Live {
    pub(super) fn control_machine(
        &mut self,
        node: NodeId,
        command: MachineCommand<'_>,
    ) -> Result<(), Unable> {
        let Some(server) = self.servers.get_mut(node.index()) else {
            return Err(self.unable("control a machine that is not there"));
        };
        let folder = self.folder.node(&server.name);
        match command {
            MachineCommand::PowerOff => self.take_power(node),
            MachineCommand::PowerOn => {
                let mounted = self.power_own_disk_on(node.index());
                self.servers[node.index()].power_on();
                mounted.unwrap_or_else(|error| self.report_error(&error));
                self.power_nic_on(node.index());
                self.boot(node.index(), false);
            }
            MachineCommand::StartService => {
                if let Err(error) = self.launch(node) {
                    self.report_error(&error);
                    return Err(self.unable("start the cluster service"));
                }
            }
            MachineCommand::StopService => server.ask_to_stop(),
            MachineCommand::ReapService => {
                server.kill_leftovers();
                self.state.snapshots[node.index()] = None;
                self.forget_hosts(node);
                self.state.shares.close(node);
                io_hold::update_paths(self);
            }
            MachineCommand::Pause { service_only } => self.set_paused(node, true, service_only)?,
            MachineCommand::Resume { service_only } => {
                let deferred = std::mem::take(&mut server.kept);
                self.set_paused(node, false, service_only)?;
                for due in deferred {
                    self.do_later(Duration::ZERO, Later::Due(node, due));
                }
            }
            MachineCommand::Schedule(after, due) => self.do_later(after, Later::Due(node, due)),
            MachineCommand::Defer(due) => server.kept.push(due),
            MachineCommand::RemoveDatabase => {
                server::wipe(&folder).unwrap_or_else(|error| self.report_error(&error))
            }
            MachineCommand::InstallDatabase(image) => {
                let done = server::wipe(&folder).and_then(|()| server::install(&folder, image));
                let done = done.and_then(|()| self.keep_membership(node));
                done.unwrap_or_else(|error| self.report_error(&error));
            }
            MachineCommand::DamageDatabase(damage) => {
                let damaged = self.damage_database(node, damage);
                damaged.map_err(|why| self.unable(&why.to_string()))?;
            }
            MachineCommand::KillHosts => server.end_hosts(),
            MachineCommand::FailDisk(fails) => server.tell_own_disk(fails),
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

    fn take_power(&mut self, node: NodeId) {
        self.boots.running.remove(&node.index());
        let server = &mut self.servers[node.index()];
        server.power_off();
        crate::shared_memory::clear(&self.folder, &server.name);
        self.power_own_disk_off(node.index());
        self.mounts.iter().for_each(|it| it.note_power_loss(node));
        self.state.snapshots[node.index()] = None;
        self.power_nic_off(node.index());
        self.forget_hosts(node);
        self.stop_guests(node);
        self.state.shares.abandon(self.clock.mono(), node);
    }

    fn set_paused(&mut self, node: NodeId, paused: bool, service_only: bool) -> Result<(), Unable> {
        let server = &mut self.servers[node.index()];
        if service_only {
            server.set_hung(paused);
        } else {
            let done = server.set_frozen(paused);
            done.map_err(|why| self.unable(&why.to_string()))?;
            self.freeze_nic(node, paused);
        }
        Ok(())
    }

    pub(super) fn server(&self, node: NodeId) -> Option<&Server> {
        self.servers.get(node.index())
    }

    /// Converts an event of a machine to an event for the checkers that need events in time order;
    /// `None` if they do not need it.
    pub(super) fn in_history(&self, event: &WorldEvent) -> Option<Event> {
        Some(match *event {
            WorldEvent::PowerOff(node)
            | WorldEvent::BugCheck(node, _)
            | WorldEvent::ServiceKilled(node) => Event::Ended(node),
            WorldEvent::Frozen(node) => {
                let hung = self.machine(node)?.hung;
                Event::Paused { node, hung }
            }
            WorldEvent::Thawed(node) => Event::Resumed(node),
            WorldEvent::IoHold(node, disk, event) => Event::IoHold(node, disk, event),
            _ => return None,
        })
    }

    /// Returns whether the start of a cluster service is scheduled.
    pub(crate) fn has_scheduled_start(&self) -> bool {
        let starts = |it: &Later| matches!(it, Later::Due(_, Due::Start { .. }));
        self.later.iter().any(|(_, it)| starts(it))
    }

    /// Starts the cluster services of the members that depend on no other machine. The rest wait
    /// until the services that they depend on have started; this schedules the timeouts of those
    /// waits.
    pub(super) fn start_all(&mut self) -> Result<(), LabError> {
        let members = self.state.plan.members.iter();
        let limits = members.filter_map(|it| Some((it.id, it.health_timeout?)));
        for (node, timeout) in limits.collect::<Vec<_>>() {
            self.do_later(timeout, Later::Due(node, Due::NotHealthy));
        }
        for node in self.those(MachineState::starts_with_lab).iter() {
            self.launch(node)?;
        }
        machines::start_waiting(self);
        Ok(())
    }

    /// Starts a new incarnation (run) of a node's cluster service.
    fn launch(&mut self, node: NodeId) -> Result<(), LabError> {
        self.keep_release(node)?;
        let nic = self.sockets_of(node.index());
        let start = Start {
            folder: &self.folder,
            nic,
            portals: self.first_portals(),
            clock: self.clock,
            names: &self.state.plan.names.nodes,
            environment: &self.options.environment,
            trace_polls: self.options.trace_polls,
            trace_frames: self.options.record_frames,
            inbox: &self.sender,
        };
        let Some(server) = self.servers.get_mut(node.index()) else {
            return Ok(());
        };
        let what = format!("node {}", server.name);
        let ledger_entry = LedgerEntry::Process { what };
        let started = self.ledger.enter(&ledger_entry, || {
            Ok(server.start(&mut self.state.machines[node.index()], &start))
        });
        started.map_err(LabError::system("cannot write the ledger"))??;
        self.record(WorldEvent::ServiceStarted(node));
        if !self.state.scripts.resources().is_empty() {
            self.tell_faults(node);
        }
        io_hold::update_paths(self);
        Ok(())
    }

    /// Handles the exit of the process of one incarnation (run) of a node's cluster service.
    pub(super) fn incarnation_ended(&mut self, node: NodeId, incarnation: u32, at: Timestamp) {
        if self
            .machine(node)
            .is_some_and(|machine| machine.incarnation == incarnation && machine.runs)
        {
            let halted = self.servers[node.index()].halted;
            self.checks.history.record(at, Event::Ended(node));
            machines::service_ended(self, node, halted);
        }
    }
}
