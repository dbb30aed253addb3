//! The event loop of a lab that runs in real time.
//!
//! One thread drives the lab. All others only send it *inputs*, which this loop passes to the parts
//! that they concern, as it does with scheduled actions that are due. It counts in
//! `LabState::changes` whatever a scenario may be waiting for.

use std::path::PathBuf;
use std::thread;
use std::time::Duration;

use admin_server::regroup::should_wait_for_regroup;
use base::{NodeId, Notice, ResourceState, Timestamp, code};
use bottom::share::ShareOutcome;
use lab_backend::checkers::Change;
use lab_backend::log::EntryKind;
use lab_backend::{Backend, Stop, faults, io_hold, machines, update_products, words};
use lab_environment::share::SHARE_TIMEOUT;
use lab_plan::Plan;
use rhs::outside::{FromLab, ToLab};
use runtime::fabric::FromFabric;
use runtime::telemetry::{Record, RecordKind};

use super::Live;
use super::domain::FinishedJob;
use super::history::{Event, Instance};
use super::hosts::{self, Connection};
use super::input::{ConnectionId, Input};
use super::machines::Machines;
use super::nics::Nics;
use super::requests::AddedNode;
use super::schedule::Later;
use super::site::log_name;
use crate::machine::MachineId;
use crate::part_logs;

/// The delay before the agent of a machine that is not a member is restarted after it has died.
const RESTART_NIC: Duration = Duration::from_secs(1);

impl Live {
    /// Runs until something changes, or until `limit`.
    pub(super) fn run(&mut self, limit: Timestamp) -> Stop {
        let before = self.changes;
        update_products(self);
        loop {
            let heard_until = self.now();
            self.handle_inputs();
            self.checks.check_settled(heard_until, &mut self.state);
            for action in self.schedule.take_due() {
                self.on_due(action);
            }
            update_products(self);
            self.update_ports();
            if self.changes != before {
                return Stop::Changed;
            }
            let now = self.now();
            if now >= limit {
                return Stop::Time;
            }
            let until = self.schedule.next_due().unwrap_or(limit).min(limit);
            let wait = self.site.clock.real(until.since(now));
            if let Some(input) = self.inbox.wait(wait.min(self.checks.interval())) {
                self.on_input(input);
            }
        }
    }

    pub(super) fn handle_inputs(&mut self) {
        while let Some(input) = self.inbox.take() {
            self.on_input(input);
        }
    }

    fn on_input(&mut self, input: Input) {
        let Self {
            state,
            site,
            schedule,
            ..
        } = self;
        match input {
            Input::Record {
                node,
                incarnation,
                record,
            } => {
                if state
                    .machine(node)
                    .is_some_and(|it| it.incarnation == incarnation)
                {
                    self.on_record(node, *record);
                }
            }
            Input::Ended {
                node,
                incarnation,
                at,
            } => {
                if state
                    .machine(node)
                    .is_some_and(|it| it.incarnation == incarnation && it.runs)
                {
                    let halted = self.machines.servers[node.index()].halted;
                    self.checks.history.record(at, Event::Ended(node));
                    machines::service_ended(self, node, halted);
                }
            }
            Input::Share { node, io, request } => {
                let served = state
                    .shares
                    .serve(site.clock.mono(), node, request, &state.networks);
                let (outcome, after) = served.unwrap_or((ShareOutcome::Unreachable, SHARE_TIMEOUT));
                state.changes += 1;
                match after.is_zero() {
                    true => self.fabric.tell(node, &FromFabric::Share { io, outcome }),
                    false => schedule.add(after, Later::ShareAnswer { node, io, outcome }),
                }
            }
            Input::Connected(id, stream) => self.hosts.connect(id, stream),
            Input::Outside(id, message, at) => self.on_host_message(id, message, at),
            Input::CaughtUp(id, request) => self.answer_host(id, request, self.now()),
            Input::Registered(job) => self.on_finished_job(*job),
            Input::Gone(id, at) => self.hosts.close(id, at, state, &mut self.checks),
            Input::Reserved { place, logged } => {
                if let Some(event) = logged.event(place, &state.plan) {
                    self.checks
                        .history
                        .record(site.clock.at(logged.monotonic_ns), event);
                }
            }
            Input::Replied(request, reply) => {
                let added = self.requests.on_reply(request, reply, state, schedule);
                self.set_up(added);
            }
            Input::Unanswered { request, unheard } => {
                self.requests.on_silence(request, unheard, state, schedule);
            }
            Input::Holder(disk, holder) => self.targets.set_holder(disk, holder, state),
            Input::Call(call) => {
                state.changes += 1;
                self.calls.push_back(call);
            }
            Input::Power(MachineId::Node(node), true) => machines::power_on(self, node),
            Input::Power(MachineId::Node(node), false) => machines::power_off(self, node),
            // Nothing to do: the end of the array's target process is reported separately.
            Input::Power(MachineId::Array(_), _) => {}
            Input::Power(MachineId::Other(station), on) => self.on_power_of_other(station, on),
            Input::NicEnded {
                station,
                incarnation,
            } => self.on_nic_end(station, incarnation),
            Input::Log(station, text) => site.log_on(&log_name(&state.plan, station), &text),
            Input::NicError(station, text) => {
                let machine = log_name(&state.plan, station);
                site.report_on(state, &machine, &text);
            }
            Input::EngineError(machine, text) => site.report_on(state, &machine, &text),
            Input::Looked { name, look } => {
                state.changes += u64::from(self.watchers.add_look(&name, look))
            }
            Input::Stop => {
                self.keeping.is_asked_to_stop = true;
                self.note_step("the lab is asked to stop");
            }
            Input::Note(text) => site.note(state, text),
            Input::CommandEnded(id, at, finished) => {
                state.changes += u64::from(self.commands.on_end(id, at, *finished));
            }
            Input::TargetReady { place, incarnation } => {
                if self.targets.on_ready(place, incarnation, state) {
                    io_hold::update_paths(self);
                }
            }
            Input::TargetEnded { place, incarnation } => {
                self.targets.on_end(place, incarnation, state, schedule);
            }
        }
    }

    fn on_due(&mut self, action: Later) {
        let Self {
            state, schedule, ..
        } = self;
        match action {
            Later::ShareAnswer { node, io, outcome } => {
                self.fabric.tell(node, &FromFabric::Share { io, outcome });
            }
            Later::SetUp { asked, node, until } => {
                let added = self
                    .requests
                    .await_added(asked, node, until, state, schedule);
                self.set_up(added);
            }
            Later::Replied(held) => {
                let added = self.requests.release(held, state, schedule);
                self.set_up(added);
            }
            Later::AskAgain(request) => {
                let may_wait = self
                    .asked(request)
                    .is_some_and(|it| should_wait_for_regroup(self, it.at));
                self.requests.ask_again(
                    request,
                    may_wait,
                    &mut self.state,
                    &self.machines,
                    &mut self.schedule,
                );
            }
            Later::Due(node, due) => machines::on_due(self, node, due),
            Later::StartNic(station) => self.restart_nic(station),
            Later::SendLunFaults => self.targets.send_faults(state, schedule),
            Later::StartTarget(place) => {
                self.targets
                    .restart(place, state, &mut self.ledger, schedule)
            }
            Later::NameReport {
                node,
                resource,
                report,
            } => {
                self.hosts.tell(node, &FromLab::Name { resource, report });
            }
            Later::Register(id) => {
                if self.start_job(id, None).is_none() {
                    self.register_again(id);
                }
            }
        }
    }

    fn set_up(&mut self, added: Option<AddedNode>) {
        if let Some(AddedNode { node, database }) = added {
            machines::set_up(self, node, &database);
        }
    }

    /// Handles a report of the current incarnation of a node's cluster service.
    fn on_record(&mut self, node: NodeId, Record { at, what }: Record) {
        match what {
            RecordKind::Notice(notice) => self.on_notice(node, at, notice),
            RecordKind::NodeSnapshot(snapshot) => {
                self.state.follow(&snapshot);
                if self.keeping.is_resumed {
                    self.state.outside.names_mut().resume(&self.state.plan);
                }
                self.check(&Change::NodeSnapshot(&snapshot));
                // A service that has halted has no state, although its process is still exiting.
                if self.machines.servers[node.index()].halted.is_none() {
                    self.checks
                        .history
                        .record(at, Event::State(snapshot.clone()));
                    self.state.snapshots[node.index()] = Some(*snapshot);
                }
            }
            RecordKind::DiskRefused => self.state.changes += 1,
            RecordKind::Sent(sent) => {
                let at = self.clamp_to_log(at);
                if let Some(tap) = &mut self.state.tap {
                    let name = self.state.plan.settings.node_name(node);
                    tap.see(at, (node, sent.to), &sent.frame, Some(&sent.bytes), &name);
                }
            }
        }
    }

    fn on_notice(&mut self, node: NodeId, at: Timestamp, notice: Notice) {
        match notice {
            Notice::StopDeadlines { .. } => {
                let event = Event::Recorded(node, Box::new(notice.clone()));
                self.checks.history.record(at, event);
            }
            Notice::Halted { reason } => {
                self.checks.history.record(at, Event::Halted(node));
                self.machines.servers[node.index()].halted = Some(reason);
                self.state.snapshots[node.index()] = None;
            }
            Notice::ResourceState { resource, to, .. } => match to {
                ResourceState::OnlinePending => faults::on_restart(self, resource),
                ResourceState::Online => self.failures.forget_start(Instance { node, resource }),
                _ => {}
            },
            Notice::DiskHeld { disk }
            | Notice::DiskLost { disk }
            | Notice::DiskReleased { disk } => {
                self.targets
                    .poll_holder(disk, &mut self.inbox, &mut self.state);
            }
            _ => {}
        }
        let is_poll = matches!(
            notice,
            Notice::LooksAliveAsked { .. } | Notice::IsAliveAsked { .. }
        );
        self.state.changes += u64::from(!is_poll);
        if let Notice::ServiceStarted { incarnation } = notice {
            self.check(&Change::Started { node, incarnation });
        }
        self.check(&Change::Notice {
            node,
            notice: &notice,
        });
        let at = self.clamp_to_log(at);
        self.state.log_service_notice(at, node, notice);
        let Some(entry) = self.log.entries().last().filter(|it| !it.is_routine()) else {
            return;
        };
        let event = words::event(entry, &self.plan.names);
        if entry.at == at {
            let _node = tracing::info_span!("node", name = self.plan.names.of_node(node)).entered();
            tracing::info!("{}", event.text);
        }
        if matches!(entry.what, EntryKind::Notice(..)) {
            let log = self.folder().log(&self.machines.servers[node.index()].name);
            part_logs::append_at(&log, event.at, &event.text);
        }
    }

    /// Returns `at`, or the time of the last log entry if that is later. This keeps the log in
    /// order although nodes' reports arrive out of order.
    fn clamp_to_log(&self, at: Timestamp) -> Timestamp {
        at.max(self.log.entries().last().map_or(at, |last| last.at))
    }

    /// Answers a resource host, at once or after what its request has to wait for.
    fn on_host_message(&mut self, id: ConnectionId, message: ToLab, at: Timestamp) {
        let connection = self.hosts.connections.get(&id);
        // The lab's simulated SQL Server decides by the node's cluster database whether an
        // availability group's replica comes online, and the host's request can overtake the node's
        // report of the database change that caused the request.
        let is_replica = matches!(&message, ToLab::Acquire(it) if it.kind().is_replicated());
        let node = connection.and_then(Connection::node).filter(|_| is_replica);
        if let ToLab::Failed(failure) = message {
            if let Some(open) = self.hosts.resource(id) {
                self.failures.add(open.instance, failure, at);
            }
        } else if let ToLab::Logon { node, request } = message {
            let namespace = |node, plan: &Plan| namespace(&self.nics, &self.machines, node, plan);
            let route = self.domain.route(node, &self.state, namespace);
            if let Some(connection) = self.hosts.connections.remove(&id) {
                route.pass(request, connection);
            }
        } else if let Some(reports) = node.and_then(|it| self.machines.server(it)?.reports.clone())
        {
            let inbox = self.site.inbox.clone();
            thread::spawn(move || {
                reports.catch_up();
                let _closing = inbox.send(Input::CaughtUp(id, message));
            });
        } else if self.start_job(id, Some(&message)).is_none() {
            self.answer_host(id, message, at);
        } else if message == ToLab::Release
            && let Some(open) = self.hosts.resource(id)
            && let Some(name) = &open.serves
        {
            // The resource counts as stopped at once, however long its deregistration takes.
            hosts::stop_serving(open.instance, name, at, &mut self.state, &mut self.checks);
        }
    }

    /// Serves a message of a resource host. Its connection is not among the hosts' meanwhile, so it
    /// is not closed with the others of its resource.
    fn answer_host(&mut self, id: ConnectionId, message: ToLab, at: Timestamp) {
        let Some(mut connection) = self.hosts.connections.remove(&id) else {
            return;
        };
        if !connection.identify(&message, &self.state, self.site.clock) {
            let Some(open) = connection.resource_mut() else {
                return;
            };
            let changes_serving = matches!(message, ToLab::Acquire(_) | ToLab::Release);
            if changes_serving {
                let is_gone = |it: &Connection| it.is_of(open.instance.resource) && it.is_closed();
                self.hosts
                    .close_all(is_gone, at, &mut self.state, &mut self.checks);
                update_products(self);
            }
            let answer = open.serve(message, &mut self.state, self.site.clocks());
            if changes_serving {
                self.checks
                    .record_serving(at, open.instance, open.serves.as_ref(), &self.state);
            }
            self.domain
                .follow_up(id, open, &mut self.state, &mut self.schedule);
            connection.say(&answer.unwrap_or_else(FromLab::Answer));
        }
        self.hosts.connections.insert(id, connection);
        hosts::count_change(&mut self.state);
    }

    /// Starts a network name's exchange of packets with the directory; `None` if it needs none.
    fn start_job(&mut self, id: ConnectionId, request: Option<&ToLab>) -> Option<()> {
        let namespace = |node, plan: &Plan| namespace(&self.nics, &self.machines, node, plan);
        let open = self.hosts.resource(id)?;
        self.domain
            .start_job(id, open, request, &mut self.state, namespace)
    }

    /// Serves the request that has waited for a network name's exchange with the directory.
    fn on_finished_job(
        &mut self,
        FinishedJob {
            connection,
            request,
            done,
        }: FinishedJob,
    ) {
        let Some(done) = done else {
            if let Some(waiting) = request.and(self.hosts.connections.get(&connection)) {
                waiting.say(&FromLab::Answer(code::NETWORK_NOT_AVAILABLE));
            }
            return;
        };
        let open = self.hosts.resource(connection);
        let is_wanted = open.is_some_and(|it| request.is_some() || it.serves.is_some());
        if !is_wanted {
            return self.state.outside.names_mut().abandon(&done);
        }
        self.state.outside.names_mut().finish(done);
        match request {
            Some(request) => self.answer_host(connection, request, self.now()),
            None => self.register_again(connection),
        }
        self.state.outside.names_mut().discard_result();
    }

    /// Repeats the daily registration of the network name behind a connection.
    fn register_again(&mut self, id: ConnectionId) {
        let clocks = self.clocks();
        let state = &mut self.state;
        if let Some(open) = self
            .hosts
            .connections
            .get_mut(&id)
            .and_then(Connection::resource_mut)
            && let Some(serves) = &mut open.serves
        {
            let Instance { node, resource } = open.instance;
            state
                .outside
                .register_again(node, resource, serves, &state.networks, clocks);
            self.domain.follow_up(id, open, state, &mut self.schedule);
        }
    }

    /// Handles a non-member's container being stopped or started from outside the lab.
    fn on_power_of_other(&mut self, station: usize, on: bool) {
        let plan = &self.state.plan;
        let name = plan.machine_name(station).unwrap_or_default();
        let news = if on {
            self.boots.boot(station, plan, false);
            match self.nics.find_network(station, plan, &self.machines) {
                Ok(true) => format!("{name} has power again"),
                unchanged => return self.site.report(&mut self.state, unchanged.map(drop)),
            }
        } else {
            self.boots.power_off(station);
            self.domain.network_lost(station);
            format!("{name} has lost power")
        };
        self.watchers.stop(station);
        self.note_step(&news);
    }

    /// Handles the unexpected end of the agent of a machine's virtual NICs. A member's machine
    /// crashes and boots again; for any other machine, only the agent is restarted.
    fn on_nic_end(&mut self, station: usize, incarnation: u32) {
        let Some(name) = self.nics.on_end(station, incarnation) else {
            return;
        };
        self.site.note(
            &mut self.state,
            format!("the adapters of {name} are gone; it starts again"),
        );
        self.domain.network_lost(station);
        match self.plan.members.get(station).map(|it| it.id) {
            Some(node) => machines::crash(self, node),
            None => self.schedule.add(RESTART_NIC, Later::StartNic(station)),
        }
    }

    /// Gives a machine its virtual NICs back, if it has lost them.
    pub(super) fn restart_nic(&mut self, station: usize) {
        if self.nics.is_stopped(station) {
            self.watchers.stop(station);
            let started = self.nics.start(station..station + 1, &mut self.ledger);
            self.site.report(&mut self.state, started);
        }
    }
}

/// Returns the network namespace of a node, if it has one of its own.
fn namespace(nics: &Nics, machines: &Machines, node: NodeId, plan: &Plan) -> Option<PathBuf> {
    let own = nics.sockets(node.index(), plan)?.namespace;
    own.or_else(|| machines.server(node)?.machine.network())
}
