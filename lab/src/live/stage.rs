//! The lab as the stage of a scenario.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Write;
use std::os::unix::fs::FileExt;
use std::time::Duration;

use base::{
    DiskId, Generation, IoId, NodeId, NodeSet, Notice, PaxosTag, RequestId, ResourceId,
    ResourceState, StartMode, Timestamp, WallTime,
};
use bottom::share::{ShareOutcome, ShareRequest};
use middle::settings::Witness;
use node::Picture;
use plan::Plan;
use play::checkers::{Change, Overlap, Violation, is_active};
use play::log::{Log, What, WorldEvent};
use play::shell::Shell;
use play::workload::{Client, Look};
use play::{Asked, Breakable, MachineState, Machines, Stage, Stop, Unable, words};
use rhs::registry::Registry;
use runtime::fabric::FromFabric;
use runtime::telemetry::{Said, Saying, Sent};
use surroundings::net::{Networks, Rule};
use surroundings::outside::Outside;
use surroundings::share::{SHARE_TIMEOUT, Share};
use surroundings::tap::{FrameSeen, Tap};
use surroundings::{Fault, FaultId, Life};
use top::api::AdminCommand;
use top::restype::CheckpointKey;

use super::Live;
use super::history::Event;
use super::input::Input;
use super::time::Later;
use crate::machine::MachineId;
use crate::start::REGISTRY_FOLDER;

/// How long what happens on a machine in order may take until it is seen.
const COMPUTING: Duration = Duration::from_millis(50);

/// [`COMPUTING`] by the clock of a lab.
pub(super) fn lateness(clock: runtime::Clock) -> Duration {
    COMPUTING * clock.speed()
}

impl Stage for Live {
    fn backend(&self) -> &'static str {
        self.machines.backend()
    }

    fn plan(&self) -> &Plan {
        &self.plan
    }

    fn now(&self) -> Timestamp {
        self.clock.mono()
    }

    fn wall_start(&self) -> WallTime {
        let now = self.clock.now();
        WallTime(now.wall.0.saturating_sub(now.mono.as_millis()))
    }

    fn lateness(&self) -> Duration {
        lateness(self.clock)
    }

    fn changes(&self) -> u64 {
        self.changes
    }

    fn run_to_change(&mut self, limit: Timestamp) -> Stop {
        self.run(limit)
    }

    fn life(&self, node: NodeId) -> Life {
        self.machine(node).map_or(Life::Off, MachineState::life)
    }

    fn live(&self) -> NodeSet {
        self.those(|it| it.life() == Life::Running)
    }

    fn picture(&self, node: NodeId) -> Option<&Picture> {
        self.seat(node)?.picture.as_ref()
    }

    fn networks(&self) -> &Networks {
        &self.networks
    }

    fn outside(&self) -> &Outside {
        &self.outside
    }

    fn share(&self) -> Option<&Share> {
        self.shares.get(self.plan.settings.witness_endpoint)
    }

    fn holder(&self, disk: DiskId) -> Option<NodeId> {
        self.holders.get(&disk).copied().flatten()
    }

    fn serves(&self, node: NodeId, disk: DiskId) -> bool {
        self.condition(node, disk).is_none()
    }

    fn witness_tag(&self) -> Option<PaxosTag> {
        let Witness::Disk(disk) = self.plan.settings.witness else {
            return None;
        };
        // What the target has written is in the system's cache of this file.
        let file = File::open(self.disk_path(disk)?).ok()?;
        middle::database::witness_tag(|offset, bytes| {
            let mut read = vec![0; bytes];
            file.read_exact_at(&mut read, offset).ok()?;
            Some(read)
        })
    }

    fn is_broken(&self, node: NodeId, resource: ResourceId) -> bool {
        self.is_faulted(node, resource)
    }

    fn node_memory(&self) -> Result<u64, Unable> {
        let processes = self.seats.iter().filter_map(super::Seat::pid);
        let most = processes.filter_map(|it| play::memory::most_of(Some(it)));
        most.max()
            .ok_or_else(|| self.unable("tell how much memory the process of a node has used"))
    }

    fn log(&self) -> &Log {
        &self.log
    }

    fn frames(&self) -> Option<&[FrameSeen]> {
        self.tap.as_ref().map(Tap::frames)
    }

    fn note_step(&mut self, text: &str) {
        self.note(text);
    }

    fn keep_checkers(&mut self, keep: &dyn Fn(&str) -> bool) {
        self.checks.keep(keep);
    }

    fn violations(&self) -> &[Violation] {
        &self.checks.violations
    }

    fn unchecked(&self) -> Vec<&'static str> {
        self.checks.unchecked()
    }

    fn finish_checks(&mut self) {
        self.check_all();
    }

    fn overlaps(&self) -> Vec<Overlap> {
        self.checks.history.jury.overlaps().cloned().collect()
    }

    fn end_lab(&mut self) {
        self.check_for_leaks();
    }

    /// Of what was said, without the times: runs on the wall clock are never the same twice, but
    /// those that go the same way say the same.
    fn trace_hash(&self) -> String {
        let entries = self
            .log
            .entries()
            .iter()
            .filter(|entry| !entry.is_routine());
        let mut hash: u64 = 0xcbf2_9ce4_8422_2325;
        for entry in entries {
            for byte in words::event(entry, &self.plan.names).text.bytes() {
                hash = (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3);
            }
        }
        format!("{hash:016x}")
    }

    fn next_fault(&mut self) -> FaultId {
        self.standing().number()
    }

    fn make(&mut self, id: FaultId, fault: Fault) -> Result<(), Unable> {
        self.refuse_on_external(fault)?;
        self.break_it(id, fault)
    }

    fn make_rules(&mut self, id: FaultId, rules: Vec<Rule>) {
        self.break_all(id, rules);
    }

    fn lift_network_rules(&mut self, rules: &[Rule]) {
        self.change_networks(|it| it.retain(|_, rule| !rules.contains(rule)));
        self.surroundings_changed();
    }

    fn switch_on(&mut self, node: NodeId) {
        self.end_power_faults(node);
    }

    fn heal(&mut self, id: FaultId) {
        self.heal_it(id);
    }

    fn registry(&self, node: NodeId) -> Option<BTreeMap<CheckpointKey, Vec<u8>>> {
        let folder = self.folder.node(&self.seat(node)?.name);
        let registry = Registry::of(&folder.join(REGISTRY_FOLDER));
        let resources = self.plan.model.resources.values();
        let keys = resources.flat_map(|it| it.checkpoints.iter());
        let read = keys.filter_map(|key| Some((key.clone(), registry.read(key)?)));
        Some(read.collect())
    }

    fn write_registry(
        &mut self,
        node: NodeId,
        key: CheckpointKey,
        data: Vec<u8>,
    ) -> Result<(), Unable> {
        let seat = self.seat(node);
        let folder = seat.map(|seat| self.folder.node(&seat.name).join(REGISTRY_FOLDER));
        let written = folder.map(|folder| Registry::of(&folder).write(&key, &data));
        match written {
            Some(Ok(())) => Ok(()),
            Some(Err(error)) => Err(self.unable(&format!("write `{}`: {error}", key.name))),
            None => Err(self.unable("write into the registry of a machine that is not there")),
        }
    }

    fn start_service(&mut self, node: NodeId, start: StartMode) -> Result<(), Unable> {
        self.start_with(node, start);
        Ok(())
    }

    fn stop_service(&mut self, node: NodeId) -> Result<(), Unable> {
        self.stop(node);
        Ok(())
    }

    fn upgrade(&mut self, node: NodeId, to: Generation) -> Result<(), Unable> {
        self.install(node, to);
        Ok(())
    }

    fn can_run_commands(&self) -> Result<(), Unable> {
        Ok(())
    }

    fn shell(&mut self) -> Option<&mut dyn Shell> {
        Some(self)
    }

    fn applications(&self) -> Option<&dyn play::Applications> {
        Some(self)
    }

    fn version(&self, node: NodeId) -> Generation {
        let machine = self.machine(node);
        machine.map_or(self.plan().generation, |it| it.version)
    }

    fn look(&mut self, client: &Client) -> Vec<Look> {
        let now = self.now();
        self.seen_by(client)
            .unwrap_or_else(|| vec![(now, client.is_answered(self))])
    }

    fn ask(&mut self, node: NodeId, command: AdminCommand) -> RequestId {
        self.say(WorldEvent::Asked(node, command.clone()));
        self.plan.expect_changes(&command);
        self.call(node, command)
    }

    fn call(&mut self, node: NodeId, command: AdminCommand) -> RequestId {
        self.requests += 1;
        let request = RequestId(self.requests);
        let asked = Asked {
            at: self.clock.mono(),
            node,
            command: command.clone(),
            reply: None,
        };
        self.asked.insert(request, asked);
        self.put_to(node, request, command);
        request
    }

    fn forget(&mut self, request: RequestId) {
        self.asked.remove(&request);
    }

    fn asked(&self, request: RequestId) -> Option<&Asked> {
        self.asked.get(&request)
    }
}

impl Live {
    /// Takes in what has happened.
    pub(super) fn take(&mut self, input: Input) {
        match input {
            Input::Said { node, life, said } => self.said(node, life, *said),
            Input::Ended { node, life, at } => self.life_ended(node, life, at),
            Input::Share { node, io, request } => self.share_asked(node, io, request),
            Input::Connected(id, stream) => self.connected(id, stream),
            Input::Outside(id, message, at) => self.heard(id, message, at),
            Input::CaughtUp(id, request) => self.answer(id, request, self.clock.mono()),
            Input::Registered(registered) => self.registered(*registered),
            Input::Gone(id, at) => self.gone(id, at),
            Input::Reserved { place, logged } => self.reserved(place, &logged),
            Input::Replied(request, reply) => self.heard_reply(request, reply),
            Input::Unanswered { request, unheard } => self.unanswered(request, unheard),
            Input::Holder(disk, holder) => {
                self.changes += 1;
                self.holders.insert(disk, holder);
            }
            Input::Call(call) => {
                self.changes += 1;
                self.calls.push_back(call);
            }
            Input::Power(MachineId::Node(node), true) => self.power_on(node),
            Input::Power(MachineId::Node(node), false) => self.power_off(node),
            // Its target says so too.
            Input::Power(MachineId::Array(_), _) => {}
            Input::Power(MachineId::Other(station), on) => self.other_has_power(station, on),
            Input::NicEnded { station, life } => self.nic_ended(station, life),
            Input::Looked { name, look } => self.looked(&name, look),
            Input::MountEvent(text) => self.note(&text),
            Input::CommandEnded(id, at, finished) => self.command_ended(id, at, *finished),
            Input::TargetReady { place, life } => self.target_ready(place, life),
            Input::TargetEnded { place, life } => self.target_ended(place, life),
        }
    }

    fn said(&mut self, node: NodeId, life: u32, said: Said) {
        if self.seat(node).is_none_or(|seat| seat.state.life != life) {
            return;
        }
        match said.what {
            Saying::Notice(notice) => self.noticed(node, said.at, notice),
            Saying::Picture(picture) => {
                self.changes += 1;
                if is_active(&picture) {
                    self.plan.follow(&picture.hive, picture.tag);
                }
                self.outside.names_mut().follow(&picture.hive);
                self.judge(&Change::Picture(&picture));
                let seat = self.seats.get_mut(node.index());
                // A service that has halted is nothing any more, though its process still ends.
                if let Some(seat) = seat.filter(|it| it.halted.is_none()) {
                    let state = Event::State(picture.clone());
                    self.checks.history.record(said.at, state);
                    seat.picture = Some(*picture);
                }
            }
            Saying::DiskRefused => self.changes += 1,
            Saying::Sent(sent) => self.sent(node, said.at, &sent),
        }
    }

    fn sent(&mut self, from: NodeId, at: Timestamp, sent: &Sent) {
        let Sent {
            network,
            to,
            frame,
            bytes,
        } = sent;
        let at = self.forward(at);
        if let Some(tap) = &mut self.tap {
            let name = self.plan.settings.node_name(from);
            tap.see(at, *network, (from, *to), frame, Some(bytes), &name);
        }
    }

    /// Nodes are heard one after the other; what is seen goes forward all the same.
    fn forward(&self, at: Timestamp) -> Timestamp {
        at.max(self.log.entries().last().map_or(at, |last| last.at))
    }

    fn noticed(&mut self, node: NodeId, at: Timestamp, notice: Notice) {
        match &notice {
            Notice::Halted { reason } => {
                self.checks.history.record(at, Event::Halted(node));
                if let Some(seat) = self.seats.get_mut(node.index()) {
                    seat.halted = Some(*reason);
                    seat.picture = None;
                }
            }
            Notice::ResourceState {
                resource,
                to: ResourceState::OnlinePending,
                ..
            } => self.repair(*resource),
            Notice::ResourceState {
                resource,
                to: ResourceState::Online,
                ..
            } => self.forget_start((node, *resource)),
            Notice::DiskHeld { disk }
            | Notice::DiskLost { disk }
            | Notice::DiskReleased { disk } => self.look_at(*disk),
            _ => {}
        }
        if !matches!(
            notice,
            Notice::LooksAliveAsked { .. } | Notice::IsAliveAsked { .. }
        ) {
            self.changes += 1;
        }
        if let Notice::ServiceStarted { incarnation } = notice {
            self.judge(&Change::Started { node, incarnation });
        }
        let said = Change::Notice {
            node,
            notice: &notice,
        };
        self.judge(&said);
        let at = self.forward(at);
        self.log.notice(at, node, notice);
        if let Some(entry) = self
            .log
            .entries()
            .last()
            .filter(|it| it.at == at && !it.is_routine())
        {
            let _node = tracing::info_span!("node", name = self.plan.names.of_node(node)).entered();
            tracing::info!("{}", play::words::event(entry, &self.plan.names).text);
        }
        self.write_last(node);
    }

    /// What a node says about a disk is seen together with what its target says.
    pub(super) fn look_at(&mut self, disk: DiskId) {
        let target = self.targets.iter().find(|it| it.lun(disk).is_some());
        if let Some(target) = target {
            target.look_now();
        }
        while let Ok(input) = self.inbox.try_recv() {
            match input {
                Input::Holder(disk, holder) => {
                    self.changes += 1;
                    self.holders.insert(disk, holder);
                }
                // In the order in which they came, after what is being taken in now.
                other => self.put_aside.push_back(other),
            }
        }
    }

    fn share_asked(&mut self, node: NodeId, io: IoId, request: ShareRequest) {
        let now = self.clock.mono();
        let served = self.shares.serve(now, node, request, &self.networks);
        let (outcome, after) = served.unwrap_or((ShareOutcome::Unreachable, SHARE_TIMEOUT));
        self.changes += 1;
        if after.is_zero() {
            self.fabric.tell(node, &FromFabric::Share { io, outcome });
        } else {
            self.do_later(after, Later::ShareAnswer { node, io, outcome });
        }
    }

    pub(super) fn note(&mut self, text: &str) {
        self.say(WorldEvent::Step(text.to_owned()));
    }

    /// Writes the last entry of the log to its node's own.
    fn write_last(&self, node: NodeId) {
        let (Some(entry), Some(seat)) = (self.log.entries().last(), self.seat(node)) else {
            return;
        };
        if entry.is_routine() || !matches!(entry.what, What::Notice(..)) {
            return;
        }
        let event = words::event(entry, &self.plan.names);
        let line = format!("{:>12.3}  {}\n", event.at.0, event.text);
        let file = File::options()
            .append(true)
            .create(true)
            .open(self.folder.log(&seat.name));
        // A log that cannot be written is no reason to stop a lab.
        let _unwritten = file.and_then(|mut file| file.write_all(line.as_bytes()));
    }
}
