//! Handles what nodes, resource hosts, iSCSI targets and clients send to the lab.

use base::{DiskId, IoId, NodeId, Notice, ResourceState, Timestamp};
use bottom::share::{ShareOutcome, ShareRequest};
use lab_backend::checkers::Change;
use lab_backend::log::What;
use lab_backend::{Backend, faults, machines, words};
use lab_environment::share::SHARE_TIMEOUT;
use runtime::fabric::FromFabric;
use runtime::telemetry::{Record, RecordKind, Sent};

use super::Live;
use super::history::Event;
use super::input::Input;
use super::schedule::Later;
use crate::machine::MachineId;

impl Live {
    /// Handles one input.
    pub(super) fn take(&mut self, input: Input) {
        match input {
            Input::Record {
                node,
                incarnation,
                record,
            } => self.record(node, incarnation, *record),
            Input::Ended {
                node,
                incarnation,
                at,
            } => self.incarnation_ended(node, incarnation, at),
            Input::Share { node, io, request } => self.share_asked(node, io, request),
            Input::Connected(id, stream) => self.connected(id, stream),
            Input::Outside(id, message, at) => self.on_host_message(id, message, at),
            Input::CaughtUp(id, request) => self.answer(id, request, self.clock.mono()),
            Input::Registered(registered) => self.registered(*registered),
            Input::Gone(id, at) => self.on_host_closed(id, at),
            Input::Reserved { place, logged } => self.reserved(place, &logged),
            Input::Replied(request, reply) => self.heard_reply(request, reply),
            Input::Unanswered { request, unheard } => self.unanswered(request, unheard),
            Input::Holder(disk, holder) => {
                self.state.changes += 1;
                self.holders.insert(disk, holder);
            }
            Input::Call(call) => {
                self.state.changes += 1;
                self.calls.push_back(call);
            }
            Input::Power(MachineId::Node(node), true) => machines::power_on(self, node),
            Input::Power(MachineId::Node(node), false) => machines::power_off(self, node),
            // Nothing to do: the end of the array's target process is reported separately.
            Input::Power(MachineId::Array(_), _) => {}
            Input::Power(MachineId::Other(station), on) => self.other_has_power(station, on),
            Input::NicEnded {
                station,
                incarnation,
            } => self.nic_ended(station, incarnation),
            Input::Log(station, text) => self.log_on(&self.log_name(station), &text),
            Input::NicError(station, text) => self.report_error_on(&self.log_name(station), &text),
            Input::EngineError(machine, text) => self.report_error_on(&machine, &text),
            Input::Looked { name, look } => self.looked(&name, look),
            Input::Stop => {
                self.is_asked_to_stop = true;
                self.note_step("the lab is asked to stop");
            }
            Input::Note(text) => self.note_step(&text),
            Input::CommandEnded(id, at, finished) => self.command_ended(id, at, *finished),
            Input::TargetReady { place, incarnation } => self.target_ready(place, incarnation),
            Input::TargetEnded { place, incarnation } => self.target_ended(place, incarnation),
        }
    }

    fn record(&mut self, node: NodeId, incarnation: u32, record: Record) {
        if self
            .machine(node)
            .is_none_or(|machine| machine.incarnation != incarnation)
        {
            return;
        }
        match record.what {
            RecordKind::Notice(notice) => self.noticed(node, record.at, notice),
            RecordKind::NodeSnapshot(snapshot) => {
                self.state.follow(&snapshot);
                if self.is_resumed {
                    self.state.outside.names_mut().resume(&self.state.plan);
                }
                self.check(&Change::NodeSnapshot(&snapshot));
                // A service that has halted has no state, although its process is still exiting.
                if self.servers[node.index()].halted.is_none() {
                    let state = Event::State(snapshot.clone());
                    self.checks.history.record(record.at, state);
                    self.state.snapshots[node.index()] = Some(*snapshot);
                }
            }
            RecordKind::DiskRefused => self.state.changes += 1,
            RecordKind::Sent(sent) => self.sent(node, record.at, &sent),
        }
    }

    fn sent(&mut self, from: NodeId, at: Timestamp, sent: &Sent) {
        let Sent {
            to, frame, bytes, ..
        } = sent;
        let at = self.clamp_to_log(at);
        if let Some(tap) = &mut self.state.tap {
            let name = self.state.plan.settings.node_name(from);
            tap.see(at, (from, *to), frame, Some(bytes), &name);
        }
    }

    /// Returns `at`, or the time of the last log entry if that is later. This keeps the log in
    /// order although nodes' reports arrive out of order.
    fn clamp_to_log(&self, at: Timestamp) -> Timestamp {
        at.max(self.state.log.entries().last().map_or(at, |last| last.at))
    }

    fn noticed(&mut self, node: NodeId, at: Timestamp, notice: Notice) {
        match &notice {
            Notice::StopDeadlines { .. } => {
                let event = Event::Recorded(node, Box::new(notice.clone()));
                self.checks.history.record(at, event);
            }
            Notice::Halted { reason } => {
                self.checks.history.record(at, Event::Halted(node));
                if let Some(server) = self.servers.get_mut(node.index()) {
                    server.halted = Some(*reason);
                    self.state.snapshots[node.index()] = None;
                }
            }
            Notice::ResourceState {
                resource,
                to: ResourceState::OnlinePending,
                ..
            } => faults::on_restart(self, *resource),
            Notice::ResourceState {
                resource,
                to: ResourceState::Online,
                ..
            } => self.forget_start((node, *resource)),
            Notice::DiskHeld { disk }
            | Notice::DiskLost { disk }
            | Notice::DiskReleased { disk } => self.poll_holder(*disk),
            _ => {}
        }
        if !matches!(
            notice,
            Notice::LooksAliveAsked { .. } | Notice::IsAliveAsked { .. }
        ) {
            self.state.changes += 1;
        }
        if let Notice::ServiceStarted { incarnation } = notice {
            self.check(&Change::Started { node, incarnation });
        }
        let record = Change::Notice {
            node,
            notice: &notice,
        };
        self.check(&record);
        let at = self.clamp_to_log(at);
        self.state.log_service_notice(at, node, notice);
        if let Some(entry) = self
            .state
            .log
            .entries()
            .last()
            .filter(|it| it.at == at && !it.is_routine())
        {
            let _node =
                tracing::info_span!("node", name = self.state.plan.names.of_node(node)).entered();
            tracing::info!(
                "{}",
                lab_backend::words::event(entry, &self.state.plan.names).text
            );
        }
        self.write_last(node);
    }

    /// Polls the iSCSI target for the holder of a disk's reservation at once, so that the lab sees
    /// a new holder together with the node's notice about the disk.
    pub(super) fn poll_holder(&mut self, disk: DiskId) {
        let target = self.targets.iter().find(|it| it.lun(disk).is_some());
        if let Some(target) = target {
            target.look_now();
        }
        while let Ok(input) = self.inbox.try_recv() {
            match input {
                Input::Holder(disk, holder) => {
                    self.state.changes += 1;
                    self.holders.insert(disk, holder);
                }
                // Keep other inputs in order, to be handled after the current one.
                other => self.put_aside.push_back(other),
            }
        }
    }

    fn share_asked(&mut self, node: NodeId, io: IoId, request: ShareRequest) {
        let now = self.clock.mono();
        let served = self
            .state
            .shares
            .serve(now, node, request, &self.state.networks);
        let (outcome, after) = served.unwrap_or((ShareOutcome::Unreachable, SHARE_TIMEOUT));
        self.state.changes += 1;
        if after.is_zero() {
            self.fabric.tell(node, &FromFabric::Share { io, outcome });
        } else {
            self.do_later(after, Later::ShareAnswer { node, io, outcome });
        }
    }

    /// Appends the last entry of the lab's log to the log file of `node`, if it is a node's notice
    /// and not routine detail such as a health check.
    fn write_last(&self, node: NodeId) {
        let (Some(entry), Some(server)) = (self.state.log.entries().last(), self.server(node))
        else {
            return;
        };
        if entry.is_routine() || !matches!(entry.what, What::Notice(..)) {
            return;
        }
        let event = words::event(entry, &self.state.plan.names);
        crate::part_logs::append_at(&self.folder.log(&server.name), event.at, &event.text);
    }
}
