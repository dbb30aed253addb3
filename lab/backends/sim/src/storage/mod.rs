//! Simulates shared disks: the project's real SCSI target, with its reservations, behind a model of
//! the paths to it.
//!
//! A command travels to the array, the target executes it, and its outcome travels back. A missing
//! path or a LUN that does not answer ends in `PathLost` after the initiator's timeout, whether or
//! not the command was executed. No source gives an initiator's timeouts, so both are constants of
//! this model and no test asserts them.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::time::Duration;

use base::{DiskId, NodeId};
use lab_backend::LabState;
use lab_environment::net::Networks;
use lab_environment::storage::{ANSWER_DEADLINE, DiskPaths, Rule};
use scsi::{Command, InitiatorPort, Isid, Lun, NexusId, Outcome, Sense, SenseKey, asc};
use scsi_target::{Array, Intrusion, PortId};

/// The one-way latency between a node and an array.
pub(crate) const PATH_DELAY: Duration = Duration::from_micros(150);
/// The time that an initiator takes to report that it has no path.
pub(crate) const NO_PATH_AFTER: Duration = Duration::from_secs(1);

/// Returns the sense data of a read or write that touches a bad block.
fn medium_error(paths: &DiskPaths, disk: DiskId, command: &Command) -> Option<Sense> {
    let (first, blocks, code) = match *command {
        Command::Read { lba, blocks, .. } => (lba, blocks, asc::UNRECOVERED_READ_ERROR),
        Command::Write { lba, blocks, .. } => (lba, blocks, asc::WRITE_ERROR),
        _ => return None,
    };
    let end = first.saturating_add(blocks.into());
    let mut bad = paths.bad_blocks(disk);
    let is_hit = bad.any(|it| *it.start() < end && first <= *it.end());
    is_hit.then(|| Sense::new(SenseKey::MediumError, code))
}

fn is_persistent_reserve(command: &Command) -> bool {
    matches!(
        command,
        Command::PersistentReserveIn(_) | Command::PersistentReserveOut(_)
    )
}

const NODE_NAME: &str = "iqn.2026-01.example.looksalive:node-";

/// A simulated target with its sessions. An array has one for every 256 LUNs.
#[derive(Clone, Debug)]
struct Shelf {
    /// The index of its array in the plan.
    of_array: usize,
    array: Array,
    sessions: BTreeMap<NodeId, NexusId>,
    /// Whether it rejects all persistent reservation commands.
    refuses_reservations: bool,
    /// Whether its write cache survives a power loss.
    keeps_cache: bool,
}

/// The result of a command at the array.
#[derive(Debug)]
pub(crate) struct Executed {
    /// The outcome that the node receives.
    pub(crate) outcome: Outcome,
    /// The time from the command's arrival to its completion.
    pub(crate) after: Duration,
    /// The holder of the disk's reservation, if the command may have changed it.
    pub(crate) holder: Option<Option<NodeId>>,
}

/// All arrays of the world.
#[derive(Clone, Debug, Default)]
pub struct Storage {
    shelves: Vec<Shelf>,
    disks: BTreeMap<DiskId, (usize, Lun)>,
}

impl Storage {
    /// Adds a target to the array with the index `of_array`. Its disks are numbered by the caller.
    pub fn add_array(
        &mut self,
        of_array: usize,
        array: Array,
        disks: impl IntoIterator<Item = (DiskId, Lun)>,
    ) {
        let place = self.shelves.len();
        self.disks
            .extend(disks.into_iter().map(|(disk, lun)| (disk, (place, lun))));
        self.shelves.push(Shelf {
            of_array,
            array,
            sessions: BTreeMap::new(),
            refuses_reservations: false,
            keeps_cache: false,
        });
    }

    /// Makes the array added last reject PERSISTENT RESERVE IN and OUT.
    pub fn refuse_reservations(&mut self) {
        if let Some(shelf) = self.shelves.last_mut() {
            shelf.refuses_reservations = true;
        }
    }

    /// Makes the cache of the array added last survive a power loss.
    pub fn keep_cache(&mut self) {
        if let Some(shelf) = self.shelves.last_mut() {
            shelf.keeps_cache = true;
        }
    }

    /// Iterates over all disks.
    pub fn disks(&self) -> impl Iterator<Item = DiskId> + '_ {
        self.disks.keys().copied()
    }

    /// Ends the sessions of nodes that have lost their path.
    pub fn drop_sessions(&mut self, paths: &DiskPaths, networks: &Networks) {
        for place in 0..self.shelves.len() {
            let nodes: Vec<NodeId> = self.shelves[place].sessions.keys().copied().collect();
            for node in nodes {
                if paths
                    .open_portal(node, self.shelves[place].of_array, networks)
                    .is_none()
                {
                    self.logout(node, place);
                }
            }
        }
    }

    /// Ends the sessions of a node that has lost its power or its cluster service.
    pub fn lose_node(&mut self, node: NodeId) {
        (0..self.shelves.len()).for_each(|place| self.logout(node, place));
    }

    /// Executes a command that has arrived at the array; `None` is a logical unit reset.
    pub(crate) fn execute(
        &mut self,
        paths: &DiskPaths,
        node: NodeId,
        disk: DiskId,
        command: Option<&Command>,
    ) -> Executed {
        let lost = Executed {
            outcome: Outcome::PathLost,
            after: ANSWER_DEADLINE,
            holder: None,
        };
        let Some((place, lun)) = self.disks.get(&disk).copied() else {
            return lost;
        };
        let Some(nexus) = self.login(node, place) else {
            return lost;
        };
        if paths.has(Rule::Silent(disk)) {
            return lost;
        }
        let outcome = if paths.has(Rule::Broken(disk)) {
            Outcome::CheckCondition(Sense::new(
                SenseKey::HardwareError,
                asc::INTERNAL_TARGET_FAILURE,
            ))
        } else if let Some(sense) = command.and_then(|it| medium_error(paths, disk, it)) {
            Outcome::CheckCondition(sense)
        } else if paths.has(Rule::Full(disk)) && matches!(command, Some(Command::Write { .. })) {
            Outcome::CheckCondition(Sense::new(
                SenseKey::DataProtect,
                asc::SPACE_ALLOCATION_FAILED,
            ))
        } else if self.shelves[place].refuses_reservations
            && command.is_some_and(is_persistent_reserve)
        {
            Outcome::CheckCondition(Sense::new(
                SenseKey::IllegalRequest,
                asc::INVALID_OPERATION_CODE,
            ))
        } else {
            match command {
                Some(command) => self.shelves[place].array.execute(nexus, lun, command),
                None => self.reset(place, nexus, lun),
            }
        };
        let changes = matches!(
            command,
            None | Some(Command::PersistentReserveOut(_) | Command::Reserve6 | Command::Release6)
        );
        let holder = changes.then(|| self.holder(disk));
        let after = paths.latency(disk);
        if after >= ANSWER_DEADLINE {
            return Executed { holder, ..lost };
        }
        Executed {
            outcome,
            after,
            holder,
        }
    }

    fn reset(&mut self, place: usize, nexus: NexusId, lun: Lun) -> Outcome {
        let function = scsi_target::Function::LogicalUnitReset(lun);
        if self.shelves[place].array.manage(nexus, function) {
            Outcome::Good(Vec::new())
        } else {
            Outcome::PathLost
        }
    }

    /// Returns the holder of a disk's reservation, according to the target.
    #[must_use]
    pub fn holder(&self, disk: DiskId) -> Option<NodeId> {
        let (place, lun) = self.disks.get(&disk)?;
        node_of(self.shelves[*place].array.holder(*lun)?)
    }

    /// Reads the bytes of a disk at `offset`, without side effects.
    #[must_use]
    pub fn peek(&self, disk: DiskId, offset: u64, bytes: usize) -> Option<Vec<u8>> {
        let (place, lun) = self.disks.get(&disk)?;
        self.shelves[*place].array.peek(*lun, offset, bytes)
    }

    /// Overwrites bytes of a disk directly, bypassing SCSI and reservations.
    pub fn write(&mut self, disk: DiskId, offset: u64, bytes: &[u8]) {
        if let Some((place, lun)) = self.disks.get(&disk).copied() {
            self.shelves[place].array.poke(lun, offset, bytes);
        }
    }

    /// Writes to a disk for a node, durably or into the array's cache. Returns false unless the
    /// node holds the reservation.
    pub(crate) fn put(
        &mut self,
        node: NodeId,
        disk: DiskId,
        offset: u64,
        bytes: &[u8],
        durably: bool,
    ) -> bool {
        if self.holder(disk) != Some(node) {
            return false;
        }
        let Some((place, lun)) = self.disks.get(&disk).copied() else {
            return false;
        };
        let array = &mut self.shelves[place].array;
        match durably {
            true => array.poke(lun, offset, bytes),
            false => array.put(lun, offset, bytes),
        }
    }

    /// Preempts or clears a disk's reservation, as an administrator's tool on the node `by` would.
    pub fn intrude(&mut self, by: NodeId, disk: DiskId, what: Intrusion) {
        let Some((place, lun)) = self.disks.get(&disk).copied() else {
            return;
        };
        let tool = InitiatorPort::new(initiator_name(by), Isid([0x80, 0, 0, 0, 0, 2]));
        let array = &mut self.shelves[place].array;
        if let Some(nexus) = array.attach(&tool, PortId(0)) {
            let _outcome = array.intrude(nexus, lun, what);
        }
    }

    /// Power-cycles an array. Unsaved reservations are lost, and cached writes too unless the cache
    /// is non-volatile. Every node must log in again.
    pub fn power_cycle(&mut self, place: usize) {
        for shelf in self.shelves.iter_mut().filter(|it| it.of_array == place) {
            let keeps = shelf.keeps_cache;
            shelf.array.power_off(|_, _| match keeps {
                true => scsi_target::Fate::Kept,
                false => scsi_target::Fate::Lost,
            });
            shelf.array.power_on();
            shelf.sessions.clear();
        }
    }

    fn login(&mut self, node: NodeId, place: usize) -> Option<NexusId> {
        let shelf = self.shelves.get_mut(place)?;
        if let Some(nexus) = shelf.sessions.get(&node) {
            return Some(*nexus);
        }
        let port = InitiatorPort::new(initiator_name(node), Isid([0x80, 0, 0, 0, 0, 1]));
        let nexus = shelf.array.attach(&port, PortId(0))?;
        shelf.sessions.insert(node, nexus);
        Some(nexus)
    }

    fn logout(&mut self, node: NodeId, place: usize) {
        let shelf = &mut self.shelves[place];
        if let Some(nexus) = shelf.sessions.remove(&node) {
            shelf.array.detach(nexus);
        }
    }
}

/// Returns the round-trip time of a node's I/O to a disk; `None` if the disk does not serve the
/// node, or only after the initiator's timeout.
pub(crate) fn served_after(lab: &LabState, node: NodeId, disk: DiskId) -> Option<Duration> {
    let after = lab.disk_paths.latency(disk) + 2 * PATH_DELAY;
    (lab.serves(node, disk) && after < ANSWER_DEADLINE).then_some(after)
}

fn initiator_name(node: NodeId) -> String {
    format!("{NODE_NAME}{node}")
}

fn node_of(initiator: &str) -> Option<NodeId> {
    NodeId::new(initiator.strip_prefix(NODE_NAME)?.parse().ok()?)
}
