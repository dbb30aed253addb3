//! Builds the simulator's world (machines, networks and disks) from the plan of a lab.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{DiskId, Incarnation, NodeSet, Rng, Timestamp};
use bottom::txlog::FileName;
use lab_backend::backend::BackendInfo;
use lab_backend::log::Log;
use lab_backend::{Due, LabState};
use lab_environment::clock::Clock;
use lab_environment::names::Names;
use lab_environment::net::Networks;
use lab_environment::tap::Tap;
use lab_environment::volumes::{is_written, volume_of};
use lab_file::model::CacheLoss;
use lab_plan::{Member, Plan};
use node::Node;
use scsi::Lun;
use scsi_target::{Array, Config, UNITS_MAX, UnitConfig};
use volume::{RootReader, SharedFile, Step};

use super::server::Server;
use super::{Happening, World};
use crate::disk::NodeDisk;
use crate::files::Files;
use crate::hosts::Hosts;
use crate::queue::Queue;
use crate::service::{Boot, Service};
use crate::storage::Storage;
use crate::trace::Trace;

const INFO: BackendInfo = BackendInfo {
    name: "sim",
    is_simulated: true,
    has_virtual_nics: false,
    lateness: Duration::ZERO,
};
/// How long a datagram takes on a network without faults.
const NETWORK_DELAY: Duration = Duration::from_micros(200);
/// The time over which the starts of a lab's machines are spread.
const START_STAGGER: Duration = Duration::from_millis(500);

/// The largest initial offset of a drifting clock, in nanoseconds per ppm of drift. That makes an
/// hour at 50 ppm.
const OFFSET_PER_PPM: u64 = 72_000_000_000;

/// Random streams: one per concern, so that a new draw in one place does not change the draws in
/// other places.
mod stream {
    pub(super) const NETWORK: u64 = 1;
    pub(super) const HOSTS: u64 = 2;
    pub(super) const TIES: u64 = 3;
    pub(super) const CLOCKS: u64 = 4;
    pub(super) const START: u64 = 5;
    pub(super) const ENTROPY: u64 = 0x100;
    pub(super) const DISK: u64 = 0x200;
}

/// The options of a simulated run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Options {
    /// The seed of all random choices.
    pub seed: u64,
    /// Order simultaneous events randomly instead of by insertion.
    pub shuffle_ties: bool,
    /// The largest clock drift in either direction, in ppm. Drifting clocks also start with
    /// offsets.
    pub drift_ppm_max: u32,
    /// Keep every notice (log event of a node), for reports; otherwise only the recent ones.
    pub keep: bool,
    /// Keep a trace line for each state of each node; each line lists all groups with their owners.
    pub keep_states: bool,
    /// Nodes log every health check.
    pub trace_polls: bool,
    /// The components of the cluster service check their own invariants in release builds too.
    pub assertions: bool,
    /// Datagrams travel as bytes, signed or encrypted, where the cluster has at most eight nodes.
    pub by_bytes: bool,
    /// Record every frame that is not a heartbeat, for conformance cases about the protocol.
    pub record_frames: bool,
}

/// The most nodes for which datagrams may travel as bytes.
const BY_BYTES_MAX: usize = 8;

impl Options {
    /// Adds what the key `backend.sim` of a lab asks for.
    #[must_use]
    pub fn for_lab(self, lab: &lab_file::model::Lab) -> Self {
        let shuffle_ties = self.shuffle_ties || lab.backend.shuffles_ties;
        Self {
            shuffle_ties,
            // A multicast is one queue event as a frame (an unencoded message), but several events
            // as bytes. With shuffled ties that would change the random draws, so frames are used.
            by_bytes: self.by_bytes && !shuffle_ties,
            drift_ppm_max: self.drift_ppm_max.max(lab.backend.drift_ppm_max),
            ..self
        }
    }

    /// Returns the options that `run` uses: no clock drift, ties in insertion order, a full log.
    #[must_use]
    pub fn new(seed: u64) -> Self {
        Self {
            seed,
            shuffle_ties: false,
            drift_ppm_max: 0,
            keep: true,
            keep_states: false,
            trace_polls: false,
            assertions: false,
            by_bytes: true,
            record_frames: false,
        }
    }
}

impl World {
    /// Builds the world of a plan; every machine starts within the first half second.
    ///
    /// # Panics
    /// When the SCSI target rejects a disk of the plan; lab file validation prevents that.
    #[must_use]
    pub fn new(plan: Plan, options: Options) -> Self {
        Self::with_service::<Node>(plan, options)
    }

    /// Builds a world like [`Self::new`], with `S` in place of the real cluster service.
    #[must_use]
    pub fn with_service<S: Service + 'static>(plan: Plan, options: Options) -> Self {
        let boot: Boot = |config, incarnation, entropy, now| {
            Box::new(S::boot(config, incarnation, entropy, now))
        };
        Self::build(plan, options, boot, S::has_bytes())
    }

    fn build(plan: Plan, options: Options, boot: Boot, has_bytes: bool) -> Self {
        let rng = |stream| Rng::new(options.seed, stream);
        let networks = Networks::planned(&plan, NETWORK_DELAY, rng(stream::NETWORK));
        let ties = options.shuffle_ties.then(|| rng(stream::TIES));
        let mut clocks = rng(stream::CLOCKS);
        let storage = storage(&plan);
        let checkpoint = plan.checkpoint();
        let image = checkpoint.image();
        let mut server = |member: &Member| server(member, &image, options, &mut clocks);
        let is_small = plan.settings.nodes.len() <= BY_BYTES_MAX;
        let names = Names::of(&plan);
        let mut world = Self {
            now: Timestamp::ZERO,
            queue: Queue::new(networks.count(), ties),
            servers: plan.members.iter().map(&mut server).collect(),
            boot,
            setup: node::SetupDatabase::parse(checkpoint),
            shared_files: shared_files(&plan, &storage),
            stuck_io: Vec::new(),
            held_io: Vec::new(),
            files: Files {
                places: written_files(&plan, &storage),
                ..Files::default()
            },
            storage,
            hosts_rng: rng(stream::HOSTS),
            holders: BTreeMap::new(),
            share_holder: None,
            touched: NodeSet::EMPTY,
            deliveries: 0,
            trace_polls: options.trace_polls,
            assertions: options.assertions,
            by_bytes: has_bytes && (plan.has_narrow_lines || options.by_bytes && is_small),
            review_at: Timestamp::ZERO,
            event_times: None,
            stops_at_reviews: false,
            trace: Trace::new(options.keep_states),
            effects: Vec::new(),
            arrivals: Vec::new(),
            state: LabState::new(INFO, plan, networks, names, Log::new(options.keep)),
        };
        let state = &mut world.state;
        state.tap = options.record_frames.then(Tap::default);
        world.start_all(&mut rng(stream::START));
        world.arm_clocks();
        world
    }

    fn start_all(&mut self, rng: &mut Rng) {
        let stagger = u64::try_from(START_STAGGER.as_micros()).unwrap_or(0);
        for machine in &self.state.machines {
            let at = Timestamp::ZERO + Duration::from_micros(rng.below(stagger));
            let node = machine.id;
            let what = machine.first_start();
            if machine.starts_with_lab() {
                self.queue.push(at, Happening::Due { node, what });
            }
        }
        for member in &self.state.plan.members {
            if let Some(timeout) = member.health_timeout {
                let node = member.id;
                let what = Due::NotHealthy;
                let given_up = Happening::Due { node, what };
                self.queue.push(Timestamp::ZERO + timeout, given_up);
            }
        }
    }
}

fn server(member: &Member, image: &[u8], options: Options, clocks: &mut Rng) -> Server {
    let number = u64::from(member.id.number());
    let mut disk = NodeDisk::new(Rng::new(options.seed, stream::DISK + number));
    if member.spare.is_none() {
        disk.install(FileName::Hive, image.to_vec());
    }
    let drift_max = u64::from(options.drift_ppm_max) * 1_000;
    let drift = i64::try_from(clocks.below(2 * drift_max + 1)).unwrap_or(0);
    let drift = drift - i64::try_from(drift_max).unwrap_or(0);
    Server {
        networks: member
            .machine
            .adapters
            .iter()
            .map(|(network, _)| *network)
            .collect(),
        unlinked: Vec::new(),
        silent: Vec::new(),
        faults: base::EntryScripts::new(),
        service: None,
        incarnation: Incarnation(0),
        clock: Clock {
            offset_nanos: i64::try_from(
                clocks.below(u64::from(options.drift_ppm_max) * OFFSET_PER_PPM + 1),
            )
            .unwrap_or(0),
            drift_ppb: i32::try_from(drift)
                .unwrap_or(0)
                .saturating_add(member.clock_ppm.saturating_mul(1_000)),
            jump_millis: 0,
        },
        disk,
        hosts: Hosts::new(member.id),
        entropy: Rng::new(options.seed, stream::ENTROPY + number),
        wake_at: Timestamp::NEVER,
        wake_generation: 0,
        held: Vec::new(),
        frames_held: 0,
    }
}

/// Gives a disk its partition table and an empty volume. A disk that is too small stays blank.
fn lay_out(array: &mut Array, plan: &Plan, disk: &lab_plan::Disk) {
    for piece in volume_of(plan, disk) {
        array.poke(lun_of(disk), piece.offset, &piece.bytes);
    }
}

/// Returns the location of a disk's shared file, a preallocated file that clients or nodes write in
/// place; `None` if the disk has no such file.
fn shared_file(storage: &Storage, disk: &lab_plan::Disk) -> Option<SharedFile> {
    let block = u64::from(disk.block_bytes);
    let (mut reader, mut step) = RootReader::new(disk.block_bytes);
    while let Step::Read { lba, blocks } = step {
        let bytes = usize::try_from(u64::from(blocks) * block).ok()?;
        step = reader.take(&storage.peek(disk.id, lba * block, bytes)?);
    }
    match step {
        Step::Listed(root) => SharedFile::find(&root, disk.block_bytes),
        Step::Read { .. } | Step::Damaged(_) => None,
    }
}

/// Returns the shared file of each disk, with the disk's block size.
fn shared_files(plan: &Plan, storage: &Storage) -> BTreeMap<DiskId, (SharedFile, u32)> {
    let file = |disk: &lab_plan::Disk| {
        let file = shared_file(storage, disk)?;
        Some((disk.id, (file, disk.block_bytes)))
    };
    plan.disks.iter().filter_map(file).collect()
}

/// Returns the file on each disk that clients of shares write to.
fn written_files(plan: &Plan, storage: &Storage) -> BTreeMap<DiskId, SharedFile> {
    let disks = plan.disks.iter().filter(|disk| is_written(plan, disk.id));
    let file = |disk: &lab_plan::Disk| Some((disk.id, shared_file(storage, disk)?));
    disks.filter_map(file).collect()
}

fn storage(plan: &Plan) -> Storage {
    let mut storage = Storage::default();
    let mut targets: BTreeMap<(usize, usize), Vec<&lab_plan::Disk>> = BTreeMap::new();
    for disk in &plan.disks {
        let target = (disk.array, usize::from(disk.lun) / UNITS_MAX);
        targets.entry(target).or_default().push(disk);
    }
    for ((place, _), here) in targets {
        let unit = |disk: &&lab_plan::Disk| UnitConfig {
            block_bytes: disk.block_bytes,
            physical_exponent: disk.physical_exponent,
            ..UnitConfig::disk(lun_of(disk), disk.blocks, format!("{place}-{}", disk.lun))
        };
        let shelf = &plan.arrays[place];
        let config = Config {
            name: format!("iqn.2026-01.example.looksalive:{}", shelf.name),
            port_groups: vec![1],
            units: here.iter().map(unit).collect(),
        };
        let mut array = Array::new(config).expect("the lab file's rules keep disks possible");
        here.iter().for_each(|disk| lay_out(&mut array, plan, disk));
        storage.add_array(place, array, here.iter().map(|it| (it.id, lun_of(it))));
        if !shelf.reservations {
            storage.refuse_reservations();
        }
        if shelf.cache_loss == Some(CacheLoss::Never) {
            storage.keep_cache();
        }
    }
    storage
}

/// Returns the number of a disk on its target.
fn lun_of(disk: &lab_plan::Disk) -> Lun {
    Lun(disk.lun % u16::try_from(UNITS_MAX).expect("a target has few units"))
}
