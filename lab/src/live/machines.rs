//! What a live lab does to its machines; how they live is decided for every backend by
//! [`Machines`].

use std::time::Duration;

use base::{NodeId, Timestamp};
use play::checkers::{Change, Scene};
use play::log::WorldEvent;
use play::{Backup, Due, MachineState, Machines, Unable};

use super::Live;
use super::history::Event;
use super::seat::{self, Seat, Start};
use super::time::Later;
use crate::LabError;
use crate::ledger::Deed;

impl Machines for Live {
    /// A process starts at once; this stands for the firmware and the operating system that it does
    /// not have.
    const BOOT: Duration = Duration::from_secs(2);

    fn machine(&self, node: NodeId) -> Option<&MachineState> {
        self.seat(node).map(|seat| &seat.state)
    }

    fn machine_mut(&mut self, node: NodeId) -> Option<&mut MachineState> {
        self.seat_mut(node).map(|seat| &mut seat.state)
    }

    fn schedule(&mut self, after: Duration, node: NodeId, what: Due) {
        self.do_later(after, Later::Due(node, what));
    }

    fn say(&mut self, event: WorldEvent) {
        self.changes += 1;
        let now = self.clock.mono();
        if let Some(event) = self.in_history(&event) {
            self.checks.history.record(now, event);
        }
        tracing::info!("{}", play::words::world_words(&event, &self.plan.names));
        self.log.world(now, event);
    }

    fn judge(&mut self, change: &Change<'_>) {
        // Lent, because a copy of all pictures for each word of each node grows with their cube.
        let pictures = self.seats.iter_mut().map(|seat| seat.picture.take());
        let pictures: Vec<_> = pictures.collect();
        let scene = Scene {
            now: self.clock.mono(),
            plan: &self.plan,
            pictures: &pictures,
            outside: &self.outside,
            asked: &self.asked,
            running: self.those(|it| it.runs),
            frozen: self.those(|it| it.frozen),
            hung: self.those(|it| it.hung),
            lateness: play::Stage::lateness(self),
            queued: 0,
        };
        self.checks.jury.see(&scene, change);
        self.checks.collect();
        for (seat, picture) in self.seats.iter_mut().zip(pictures) {
            seat.picture = picture;
        }
    }

    fn surroundings_changed(&mut self) {
        self.changes += 1;
        for place in 0..self.seats.len() {
            self.tell_disks(place);
        }
        self.tell_units();
        let awake = self.awake();
        self.shares
            .refresh(self.clock.mono(), awake, &self.networks);
    }

    fn cut_power(&mut self, node: NodeId) {
        if let Some(seat) = self.seat_mut(node) {
            seat.power_off();
        }
        self.power_nic_off(node.index());
        self.forget_hosts(node);
        self.stop_guests(node);
        let now = self.clock.mono();
        self.shares.abandon(now, node);
    }

    fn give_power(&mut self, node: NodeId) {
        if let Some(seat) = self.seat_mut(node) {
            seat.power_on();
        }
        self.power_nic_on(node.index());
    }

    fn bury(&mut self, node: NodeId) {
        if let Some(seat) = self.seat_mut(node) {
            seat.bury();
        }
        self.forget_hosts(node);
        self.shares.close(node);
        self.surroundings_changed();
    }

    fn ask_to_stop(&mut self, node: NodeId) {
        if let Some(seat) = self.seat_mut(node) {
            seat.ask_to_stop();
        }
    }

    fn boot(&mut self, node: NodeId) -> bool {
        let launched = self.launch(node);
        launched.map_err(|error| self.complain(&error)).is_ok()
    }

    fn log_notice(&mut self, node: NodeId, notice: base::Notice) {
        self.changes += 1;
        let now = self.clock.mono();
        self.log.notice(now, node, notice);
    }

    fn keep_for_later(&mut self, node: NodeId, what: Due) {
        if let Some(seat) = self.seat_mut(node) {
            seat.kept.push(what);
        }
    }

    fn set_frozen(&mut self, node: NodeId, frozen: bool, alone: bool) -> Result<(), Unable> {
        let Some(seat) = self.seat_mut(node) else {
            return Ok(());
        };
        let done = match alone {
            true => {
                seat.set_hung(frozen);
                Ok(())
            }
            false => seat.set_frozen(frozen),
        };
        let kept = if frozen {
            Vec::new()
        } else {
            std::mem::take(&mut seat.kept)
        };
        done.map_err(|why| self.unable(&why.to_string()))?;
        if !alone {
            self.freeze_nic(node, frozen);
        }
        for what in kept {
            self.schedule(Duration::ZERO, node, what);
        }
        Ok(())
    }

    fn clean_up(&mut self, node: NodeId) {
        let folder = self.seat(node).map(|seat| self.folder.node(&seat.name));
        let wiped = folder.map_or(Ok(()), |folder| seat::wipe(&folder));
        if let Err(error) = wiped {
            self.complain(&error);
        }
    }

    fn install_database(&mut self, node: NodeId, image: &[u8]) {
        let Some(folder) = self.seat(node).map(|seat| self.folder.node(&seat.name)) else {
            return;
        };
        let done = seat::wipe(&folder).and_then(|()| seat::install(&folder, image));
        if let Err(error) = done {
            self.complain(&error);
        }
    }

    fn backup(&mut self) -> &mut Option<Backup> {
        &mut self.standing.backup
    }
}

impl Live {
    pub(super) fn seat(&self, node: NodeId) -> Option<&Seat> {
        self.seats.get(node.index())
    }

    pub(super) fn seat_mut(&mut self, node: NodeId) -> Option<&mut Seat> {
        self.seats.get_mut(node.index())
    }

    /// What the checkers of the history have to know of something that happened to a machine.
    fn in_history(&self, event: &WorldEvent) -> Option<Event> {
        Some(match *event {
            WorldEvent::PowerOff(node) | WorldEvent::ServiceKilled(node) => Event::Ended(node),
            WorldEvent::Frozen(node) => {
                let hung = self.machine(node)?.hung;
                Event::Paused { node, hung }
            }
            WorldEvent::Thawed(node) => Event::Resumed(node),
            _ => return None,
        })
    }

    /// Whether a cluster service was asked to stop and has not ended yet.
    pub(crate) fn is_stopping(&self) -> bool {
        self.seats.iter().any(|seat| seat.state.stopping)
    }

    /// Whether a cluster service that does not run is about to be started.
    pub(crate) fn is_starting(&self) -> bool {
        let starts = |it: &Later| matches!(it, Later::Due(_, Due::Start { .. }));
        self.later.iter().any(|(_, it)| starts(it))
    }

    /// Starts the machines that need no others; nobody waits longer for one than its health says.
    pub(super) fn start_all(&mut self) -> Result<(), LabError> {
        let members = self.plan.members.iter();
        let limits = members.filter_map(|it| Some((it.id, it.health_timeout?)));
        for (node, timeout) in limits.collect::<Vec<_>>() {
            self.schedule(timeout, node, Due::NotHealthy);
        }
        for node in self.those(MachineState::starts_with_lab).iter() {
            self.launch(node)?;
        }
        self.start_waiting();
        Ok(())
    }

    /// Starts a life of a node's cluster service.
    fn launch(&mut self, node: NodeId) -> Result<(), LabError> {
        let nic = self.sockets_of(node.index());
        let start = Start {
            folder: &self.folder,
            nic,
            portals: self.first_portals(),
            clock: self.clock,
            names: &self.plan.names.nodes,
            environment: &self.options.environment,
            trace_polls: self.options.trace_polls,
            trace_frames: self.options.record_frames,
            inbox: &self.sender,
        };
        let Some(seat) = self.seats.get_mut(node.index()) else {
            return Ok(());
        };
        let what = format!("node {}", seat.name);
        let deed = Deed::Process { what };
        let started = self.ledger.enter(&deed, || Ok(seat.start(&start)));
        started.map_err(LabError::system("cannot write the ledger"))??;
        self.say(WorldEvent::ServiceStarted(node));
        self.surroundings_changed();
        Ok(())
    }

    /// The process of a life is gone.
    pub(super) fn life_ended(&mut self, node: NodeId, life: u32, at: Timestamp) {
        let current = |seat: &&Seat| seat.state.life == life && seat.state.runs;
        let halted = self.seat(node).filter(current).map(|seat| seat.halted);
        if let Some(halted) = halted {
            self.checks.history.record(at, Event::Ended(node));
            self.ended(node, halted);
        }
    }
}
