//! Access to clustered disks through the node's iSCSI initiator, with one path to each target, and
//! the effects of disk faults.

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use base::{DiskId, IoId, NodeId};
use bottom::clusdisk::node_of;
use initiator::{Path, Settings, Timeouts};
use node::Event;
use parking_lot::Mutex;
use scsi::iscsi::login::Identity;
use scsi::pr::{InAction, Out, Reservation};
use scsi::{Command, Lun, Outcome, Sense, SenseKey, asc};
use shares::Execute;
use tokio::sync::{mpsc, watch};

use crate::clock::Clock;
use crate::control::DiskCondition;
use crate::driver::Input;
use crate::options::{DiskPath, initiator_port};

/// The delay before an initiator reports that it has no path; the simulator's value, for which
/// there is no source.
const NO_PATH_AFTER: Duration = Duration::from_secs(1);
/// How long an initiator waits for an outcome; the simulator's value, for which there is no source.
const ANSWER_DEADLINE: Duration = Duration::from_secs(5);
/// How often the reservation is read after a hold; a new session begins with unit attentions.
const READS_MAX: usize = 8;

/// All clustered disks that the node knows.
#[derive(Debug)]
pub(crate) struct Disks {
    inbox: mpsc::Sender<Input>,
    ways: Ways,
}

impl Disks {
    /// Opens a path to every target; they connect in the background.
    pub(crate) fn open(
        node: NodeId,
        clock: Clock,
        disks: BTreeMap<DiskId, DiskPath>,
        inbox: mpsc::Sender<Input>,
    ) -> Self {
        let known = Known {
            node,
            clock,
            disks,
            paths: BTreeMap::new(),
            conditions: BTreeMap::new(),
            portals: BTreeMap::new(),
            stuck: watch::Sender::default(),
            held: watch::Sender::default(),
        };
        let ways = Ways(Arc::new(Mutex::new(known)));
        ways.0.lock().connect();
        Self { inbox, ways }
    }

    /// Returns a handle to the disks' paths, for tasks that read and write their contents.
    pub(crate) fn ways(&self) -> Ways {
        self.ways.clone()
    }

    /// Replaces the conditions of all disks. Closes the session of any target that has no reachable
    /// disk left.
    pub(crate) fn set_conditions(&mut self, conditions: Vec<(DiskId, DiskCondition)>) {
        let mut known = self.ways.0.lock();
        known.conditions.clear();
        let mut stuck = BTreeSet::new();
        let mut held = BTreeSet::new();
        for (disk, condition) in conditions {
            match condition {
                DiskCondition::Through(address) => known.use_portal(disk, address.into()),
                DiskCondition::Stuck => drop(stuck.insert(disk)),
                DiskCondition::Held => drop(held.insert(disk)),
                _ => drop(known.conditions.insert(disk, condition)),
            }
        }
        known.connect();
        known.held.send_replace(held);
        known.stuck.send_replace(stuck);
    }

    /// Starts a command, or a LUN reset if `command` is `None`. The outcome goes to the inbox.
    pub(crate) fn submit(&self, io: IoId, disk: DiskId, command: Option<Command>) {
        let outcome = self.ways.execute(disk, command);
        let inbox = self.inbox.clone();
        tokio::spawn(async move {
            let outcome = outcome.await;
            let event = Event::Scsi { io, outcome };
            let _ended = inbox.send(Input::Event(event)).await;
        });
    }
}

/// A shared handle to the paths to the clustered disks, and their current faults.
#[derive(Clone, Debug)]
pub(crate) struct Ways(Arc<Mutex<Known>>);

#[derive(Debug)]
struct Known {
    node: NodeId,
    clock: Clock,
    disks: BTreeMap<DiskId, DiskPath>,
    paths: BTreeMap<SocketAddr, Path>,
    conditions: BTreeMap<DiskId, DiskCondition>,
    /// The portal in use, for disks of arrays that have several.
    portals: BTreeMap<DiskId, watch::Sender<IpAddr>>,
    /// The disks whose reads and writes are blocked by a fault.
    stuck: watch::Sender<BTreeSet<DiskId>>,
    /// The disks whose commands wait for them to return.
    held: watch::Sender<BTreeSet<DiskId>>,
}

impl Ways {
    /// Executes a command, or a LUN reset if `command` is `None`. A command that meets a hold
    /// waits for its end and is not sent again: see [`Outcome::PathRestored`].
    pub(crate) fn execute(
        &self,
        disk: DiskId,
        command: Option<Command>,
    ) -> impl Future<Output = Outcome> + Send + 'static {
        let ways = self.clone();
        let mut held = self.0.lock().held.subscribe();
        let was_held = held.borrow().contains(&disk);
        let sent = self.send(disk, command);
        async move {
            if !was_held {
                tokio::select! {
                    biased;
                    _ = held.wait_for(|it| it.contains(&disk)) => {}
                    outcome = sent => return outcome,
                }
            }
            ways.await_return(disk).await
        }
    }

    /// Waits for the end of a hold, and for the new session if the disk is back.
    async fn await_return(&self, disk: DiskId) -> Outcome {
        let mut held = self.0.lock().held.subscribe();
        // The sender lives as long as `self`.
        let _is_over = held.wait_for(|it| !it.contains(&disk)).await.is_ok();
        let route = self.0.lock().route(disk);
        match (route.condition, route.path) {
            (None | Some(DiskCondition::Broken), Some((path, _))) => {
                // Without a session the next command fails, or meets the next hold.
                path.connected(route.clock.real(ANSWER_DEADLINE)).await;
                Outcome::PathRestored
            }
            _ => Outcome::PathLost,
        }
    }

    /// Returns a function that executes the commands of a volume that has no lease. After a hold
    /// they go on only if this node still has the reservation; otherwise all of them fail.
    pub(crate) fn for_owner(&self, disk: DiskId) -> Execute {
        let ways = self.clone();
        let is_lost = Arc::new(AtomicBool::new(false));
        Arc::new(move |command| {
            let ways = ways.clone();
            let is_lost = is_lost.clone();
            Box::pin(async move {
                while !is_lost.load(Ordering::Relaxed) {
                    match ways.execute(disk, Some(command.clone())).await {
                        Outcome::PathRestored if ways.is_holder(disk).await => {}
                        Outcome::PathRestored => is_lost.store(true, Ordering::Relaxed),
                        outcome => return outcome,
                    }
                }
                Outcome::ReservationConflict
            })
        })
    }

    async fn is_holder(&self, disk: DiskId) -> bool {
        for _ in 0..READS_MAX {
            let read = Command::PersistentReserveIn(InAction::ReadReservation);
            let outcome = self.execute(disk, Some(read)).await;
            if outcome != Outcome::PathRestored && !outcome.is_unit_attention() {
                let key = outcome
                    .good()
                    .and_then(|it| Reservation::parse(it).ok()?.holder());
                return key.and_then(node_of) == Some(self.0.lock().node);
            }
        }
        false
    }

    /// Sends a command. If the disk changes portals meanwhile, the command is sent again through
    /// the new portal, as MPIO does.
    fn send(
        &self,
        disk: DiskId,
        command: Option<Command>,
    ) -> impl Future<Output = Outcome> + Send + 'static {
        let ways = self.clone();
        let mut route = self.0.lock().route(disk);
        let moves_data = matches!(
            command,
            Some(Command::Read { .. } | Command::Write { .. } | Command::SynchronizeCache)
        );
        let mut stuck = self.0.lock().stuck.subscribe();
        async move {
            if moves_data && stuck.borrow().contains(&disk) {
                // The sender lives as long as `ways`.
                let _is_free = stuck.wait_for(|it| !it.contains(&disk)).await.is_ok();
                route = ways.0.lock().route(disk);
            }
            while let Some(mut portal) = route.portal.take() {
                tokio::select! {
                    outcome = route.execute(command.clone()) => return outcome,
                    Ok(()) = portal.changed() => route = ways.0.lock().route(disk),
                }
            }
            route.execute(command).await
        }
    }
}

/// A snapshot of the path to a disk and its condition.
struct Route {
    condition: Option<DiskCondition>,
    path: Option<(Path, Lun)>,
    clock: Clock,
    /// Signals a change of portal, if the array has several.
    portal: Option<watch::Receiver<IpAddr>>,
}

impl Route {
    async fn execute(self, command: Option<Command>) -> Outcome {
        let deadline = self.clock.real(ANSWER_DEADLINE);
        match (self.condition, self.path) {
            (Some(DiskCondition::Silent), _) => lost_after(deadline).await,
            (Some(DiskCondition::Broken), Some(_)) => Outcome::CheckCondition(Sense::new(
                SenseKey::HardwareError,
                asc::INTERNAL_TARGET_FAILURE,
            )),
            (Some(DiskCondition::Unreachable | DiskCondition::Held), _) | (_, None) => {
                lost_after(self.clock.real(NO_PATH_AFTER)).await
            }
            (None | Some(DiskCondition::Through(_) | DiskCondition::Stuck), Some((path, lun))) => {
                match command {
                    Some(Command::PersistentReserveOut(out)) if out.aptpl => {
                        register(&path, lun, out, deadline).await
                    }
                    Some(command) => path.execute_within(lun, command, deadline).await,
                    None if path.reset(lun).await => Outcome::Good(Vec::new()),
                    None => Outcome::PathLost,
                }
            }
        }
    }
}

impl Known {
    fn route(&self, disk: DiskId) -> Route {
        let place = self.disks.get(&disk);
        Route {
            condition: self.conditions.get(&disk).copied(),
            path: place.and_then(|it| Some((self.paths.get(&it.portal)?.clone(), it.lun))),
            clock: self.clock,
            portal: self.portals.get(&disk).map(watch::Sender::subscribe),
        }
    }

    fn use_portal(&mut self, disk: DiskId, address: IpAddr) {
        if let Some(path) = self.disks.get_mut(&disk) {
            path.portal.set_ip(address);
        }
        let portal = self.portals.entry(disk);
        let portal = portal.or_insert_with(|| watch::Sender::new(address));
        portal.send_if_modified(|it| std::mem::replace(it, address) != address);
    }

    /// Opens paths to all targets that have a reachable disk, and closes all others.
    fn connect(&mut self) {
        let conditions = &self.conditions;
        let usable = |(disk, _): &(&DiskId, &DiskPath)| {
            conditions.get(disk) != Some(&DiskCondition::Unreachable)
        };
        let wanted: BTreeMap<SocketAddr, &DiskPath> = self
            .disks
            .iter()
            .filter(usable)
            .map(|(_, path)| (path.portal, path))
            .collect();
        self.paths.retain(|portal, _| wanted.contains_key(portal));
        for (portal, disk) in wanted {
            let node = self.node;
            let open = || Path::open(settings(node, disk));
            self.paths.entry(portal).or_insert_with(open);
        }
    }
}

/// Registers a key with APTPL, so that it survives a power loss of the array. If the target refuses
/// APTPL, which SPC-4 makes optional, registers the key without it. The Linux target tgt refuses
/// APTPL.
async fn register(path: &Path, lun: Lun, out: Out, deadline: Duration) -> Outcome {
    let send = |out| path.execute_within(lun, Command::PersistentReserveOut(out), deadline);
    match send(out.clone()).await {
        Outcome::CheckCondition(sense) if sense.key == SenseKey::IllegalRequest => {
            send(Out {
                aptpl: false,
                ..out
            })
            .await
        }
        outcome => outcome,
    }
}

async fn lost_after(time: Duration) -> Outcome {
    tokio::time::sleep(time).await;
    Outcome::PathLost
}

fn settings(node: NodeId, disk: &DiskPath) -> Settings {
    Settings {
        portals: vec![disk.portal],
        identity: Identity {
            initiator: initiator_port(node),
            target_name: Some(disk.target.clone()),
            credentials: disk.credentials.clone(),
            expected_of_target: None,
            parameters: Default::default(),
        },
        timeouts: Timeouts {
            command: ANSWER_DEADLINE,
            ..Timeouts::default()
        },
    }
}
