//! The lab's shared disks: one iSCSI target process for each array, the faults of its LUNs, and the
//! nodes that hold their reservations.
//!
//! A target whose process ends is an array that has lost power. It is started again at the same
//! address, and has forgotten its faults by then. An array's *place* is its index in the plan.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{BufRead, BufReader, Read};
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::os::unix::fs::FileExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread;
use std::time::{Duration, Instant};

use base::{DiskId, NodeId};
use lab_backend::LabState;
use lab_environment::storage::Rule;
use lab_file::model::CacheLoss;
use lab_plan::Plan;
use rhs::family;
use runtime::Clock;
use scsi::Lun;
use serde_json::Value;

use super::holders::{self, LOOK_MAX, request};
use super::input::{Inbox, Input};
use super::schedule::{Later, Schedule};
use super::site::Site;
use crate::ledger::Ledger;
use crate::machine::{Machine, MachineFactory, Part, Reach, array_machine};
use crate::{LabError, external, part_logs};

/// How long a target may take to answer and, in the next constant, for how long a target that timed
/// out gets no further requests, because each request blocks the lab's thread.
const ANSWER_MAX: Duration = Duration::from_secs(2);
const LEFT_ALONE: Duration = Duration::from_secs(10);
/// How long a target may take to start.
const START_MAX: Duration = Duration::from_secs(60);
/// How long an array that has died takes to come back.
const RESTART: Duration = Duration::from_secs(1);
/// The delay before LUN faults are sent again to a target that did not answer.
const SEND_AGAIN: Duration = Duration::from_secs(2);

/// The machine of a storage array and, if the lab does not run the array's target, that external
/// array.
pub(super) type ArrayParts = (Box<dyn Machine>, Option<external::Array>);

/// The targets of all arrays.
#[derive(Debug)]
pub(crate) struct Targets {
    site: Rc<Site>,
    processes: Vec<TargetProcess>,
    /// The faults of each LUN that its target has confirmed.
    applied: BTreeMap<DiskId, LunFaults>,
    holders: BTreeMap<DiskId, Option<NodeId>>,
}

impl Targets {
    pub(super) fn new(site: Rc<Site>) -> Self {
        Self {
            site,
            processes: Vec::new(),
            applied: BTreeMap::new(),
            holders: BTreeMap::new(),
        }
    }

    pub(super) fn start(
        &mut self,
        arrays: Vec<ArrayParts>,
        plan: &Plan,
        factory: &mut dyn MachineFactory,
        ledger: &mut Ledger,
    ) -> Result<(), LabError> {
        for (place, (array, parts)) in plan.arrays.iter().zip(arrays).enumerate() {
            let launcher = Launcher {
                site: &self.site,
                plan,
                place,
            };
            let start = || TargetProcess::start(&launcher, parts, factory);
            self.processes
                .push(ledger.start_process(format!("target {}", array.name), start)?);
        }
        Ok(())
    }

    pub(super) fn clear(&mut self) {
        self.processes.clear();
    }

    /// Returns the targets in the order of their places.
    pub(crate) fn all(&self) -> &[TargetProcess] {
        &self.processes
    }

    /// Returns the initial portal of each array for a starting node, as `ARRAY=ADDRESS:PORT`.
    pub(super) fn first_portals(&self, plan: &Plan) -> Vec<String> {
        let portal = |(place, target): (usize, &TargetProcess)| {
            let on_adapters =
                crate::nic_start::portal(plan, place).filter(|_| self.site.options.expose_tun);
            format!(
                "{}={}",
                target.name,
                on_adapters.unwrap_or(target.reach.from_nodes)
            )
        };
        self.processes.iter().enumerate().map(portal).collect()
    }

    /// Handles the end of a target's process, and schedules a restart.
    pub(super) fn on_end(
        &mut self,
        place: usize,
        incarnation: u32,
        state: &mut LabState,
        schedule: &mut Schedule,
    ) {
        let Some(target) = self
            .processes
            .get_mut(place)
            .filter(|it| it.incarnation == incarnation)
        else {
            return;
        };
        target.silent_at.set(None);
        // Other processes of the machine may remain.
        target.machine.kill();
        target.incarnation = incarnation.wrapping_add(1);
        target.ends = target.ends.saturating_add(1);
        let name = &target.name;
        match target.ends {
            1 => self
                .site
                .note(state, format!("array {name} has lost power")),
            2 => {
                let why = reason(&self.site.folder.log(&array_machine(name)));
                self.site.note(
                    state,
                    format!("array {name} does not start, and is retried: {why}"),
                );
            }
            _ => {}
        }
        schedule.add(RESTART, Later::StartTarget(place));
    }

    /// Restarts a target that has ended. Its readiness, or its next end, arrives as an input.
    pub(super) fn restart(
        &mut self,
        place: usize,
        state: &mut LabState,
        ledger: &mut Ledger,
        schedule: &mut Schedule,
    ) {
        let Some(target) = self.processes.get_mut(place) else {
            return;
        };
        let launcher = Launcher {
            site: &self.site,
            plan: &state.plan,
            place,
        };
        let started = ledger.start_process(format!("target {}", target.name), || {
            launcher.run(
                target.incarnation,
                target.machine.as_mut(),
                &target.control,
                target.reach.from_nodes,
            )
        });
        if let Err(error) = started {
            self.site.report(state, Err(error));
            schedule.add(RESTART, Later::StartTarget(place));
        }
    }

    /// Handles a target beginning to listen; returns whether that ends a restart.
    pub(super) fn on_ready(
        &mut self,
        place: usize,
        incarnation: u32,
        state: &mut LabState,
    ) -> bool {
        let is_restart = |it: &&mut TargetProcess| it.incarnation == incarnation && incarnation > 0;
        let Some(target) = self.processes.get_mut(place).filter(is_restart) else {
            return false;
        };
        target.ends = 0;
        self.site
            .report(state, target.watch_cache().map_err(lost(&target.name)));
        self.applied.clear();
        self.site
            .note(state, format!("array {} has power again", target.name));
        true
    }

    pub(super) fn holder(&self, disk: DiskId) -> Option<NodeId> {
        *self.holders.get(&disk)?
    }

    pub(super) fn set_holder(
        &mut self,
        disk: DiskId,
        holder: Option<NodeId>,
        state: &mut LabState,
    ) {
        state.changes += 1;
        self.holders.insert(disk, holder);
    }

    /// Polls for the holder of a disk's reservation at once, so that the lab sees a new holder
    /// together with the event that has changed it.
    pub(super) fn poll_holder(&mut self, disk: DiskId, inbox: &mut Inbox, state: &mut LabState) {
        if let Some((target, _)) = self.of_disk(disk) {
            target.look_now();
        }
        while let Some((disk, holder)) = inbox.take_holder() {
            self.set_holder(disk, holder, state);
        }
    }

    /// Changes the reservations of a disk as a foreign initiator would; `how` is the target's word
    /// for that.
    pub(super) fn intrude(
        &mut self,
        disk: DiskId,
        how: &str,
        inbox: &mut Inbox,
        state: &mut LabState,
    ) -> Result<(), String> {
        let (target, lun) = self
            .of_disk(disk)
            .ok_or(format!("there is no target for {disk}"))?;
        let done = target.fault(&lun_request(lun, how));
        self.poll_holder(disk, inbox, state);
        done.map_err(|why| why.to_string())
    }

    /// Takes the power of an array and gives it back, while its target's process goes on.
    pub(super) fn cycle_power(&self, place: usize) -> Result<(), String> {
        let target = self
            .processes
            .get(place)
            .ok_or(format!("there is no array {place}"))?;
        let words = [
            ("target", "restart".to_owned()),
            ("power-loss", "true".to_owned()),
        ];
        target.fault(&words).map_err(|why| why.to_string())
    }

    /// Sends each LUN's faults to its target, if they have changed, and again later to a target
    /// that does not answer.
    pub(super) fn send_faults(&mut self, state: &LabState, schedule: &mut Schedule) {
        let mut is_left = false;
        for disk in &state.plan.disks {
            if let Some(wanted) = self.unapplied_faults(disk.id, state)
                && let Some((target, lun)) = self.of_disk(disk.id)
            {
                match wanted.send(target, lun) {
                    Ok(()) => drop(self.applied.insert(disk.id, wanted)),
                    Err(_) => is_left = true,
                }
            }
        }
        if is_left && !schedule.has(|it| *it == Later::SendLunFaults) {
            schedule.add(SEND_AGAIN, Later::SendLunFaults);
        }
    }

    /// Returns the faults that a disk should have, if its target has confirmed others.
    pub(super) fn unapplied_faults(&self, disk: DiskId, state: &LabState) -> Option<LunFaults> {
        let wanted = LunFaults::of(disk, state, self.site.clock);
        (wanted != self.applied.get(&disk).cloned().unwrap_or_default()).then_some(wanted)
    }

    /// Reads a disk's backing file, whose page cache has all that the target has written.
    pub(super) fn read(
        &self,
        disk: DiskId,
        offset: u64,
        count: usize,
        plan: &Plan,
    ) -> Option<Vec<u8>> {
        let mut bytes = vec![0; count];
        let file = File::open(self.path_of(disk, plan)?).ok()?;
        file.read_exact_at(&mut bytes, offset).ok()?;
        Some(bytes)
    }

    /// Writes directly to a disk's backing file, from which the target reads.
    pub(super) fn write(
        &self,
        disk: DiskId,
        offset: u64,
        bytes: &[u8],
        plan: &Plan,
    ) -> Result<(), String> {
        let file = self
            .path_of(disk, plan)
            .and_then(|it| File::options().write(true).open(it).ok());
        let written = file
            .ok_or("open the file of the disk")?
            .write_all_at(bytes, offset);
        written.map_err(|why| format!("write to a disk: {why}"))
    }

    fn path_of(&self, disk: DiskId, plan: &Plan) -> Option<PathBuf> {
        let disk = plan.disks.iter().find(|it| it.id == disk)?;
        let array = &plan.arrays.get(disk.array)?.name;
        Some(disk_file(&self.site.folder.array(array), disk.lun))
    }

    fn of_disk(&self, disk: DiskId) -> Option<(&TargetProcess, Lun)> {
        self.processes.iter().find_map(|target| {
            let (_, lun) = target.disks.iter().find(|(id, _)| *id == disk)?;
            Some((target, *lun))
        })
    }
}

/// The faults of a LUN that its target has to apply.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct LunFaults {
    /// The delay added to every command.
    latency: Duration,
    /// Whether writes to unallocated blocks fail for lack of space.
    full: bool,
    bad_blocks: Vec<RangeInclusive<u64>>,
    /// Whether a power loss drops or tears the writes that were not flushed.
    tears: bool,
}

impl LunFaults {
    fn of(disk: DiskId, state: &LabState, clock: Clock) -> Self {
        let paths = &state.disk_paths;
        Self {
            latency: clock.real(paths.latency(disk)),
            full: paths.has(Rule::Full(disk)),
            bad_blocks: paths.bad_blocks(disk).collect(),
            tears: paths.has(Rule::Tearing(disk)),
        }
    }

    /// Replaces the faults of a LUN at its target by these.
    fn send(&self, target: &TargetProcess, lun: Lun) -> std::io::Result<()> {
        let say = |what, more: &[_]| target.fault(&[&lun_request(lun, what), more].concat());
        say("heal", &[])?;
        if self.full {
            say("full", &[])?;
        }
        if self.tears {
            say("torn-writes", &[])?;
        }
        for blocks in &self.bad_blocks {
            say(
                "medium-error",
                &[blocks.start(), blocks.end()].map(|it| ("blocks", it.to_string())),
            )?;
        }
        if !self.latency.is_zero() {
            say(
                "slow",
                &[("latency", format!("{}ms", self.latency.as_millis()))],
            )?;
        }
        Ok(())
    }
}

/// Returns the keys and values of a request that does something to a LUN.
fn lun_request(lun: Lun, what: &str) -> [(&'static str, String); 2] {
    [("lun", lun.0.to_string()), ("do", what.to_owned())]
}

/// A target process.
#[derive(Debug)]
pub(crate) struct TargetProcess {
    pub(super) name: String,
    machine: Box<dyn Machine>,
    control: PathBuf,
    pub(crate) reach: Reach,
    disks: Vec<(DiskId, Lun)>,
    /// Whether its cache is lost with its power.
    loses_cache: bool,
    /// The number of times that its process has ended since it last listened.
    ends: u32,
    /// The number of the current start of the target's process; late messages from earlier starts
    /// are dropped.
    incarnation: u32,
    // Asks the thread that polls the holders of its disks for a poll now.
    looks: Sender<Sender<()>>,
    /// The last time that a request to the target timed out.
    silent_at: Cell<Option<Instant>>,
}

/// Returns the iSCSI name of an array.
pub(crate) fn iqn(array: &lab_plan::Array) -> String {
    match &array.external {
        Some(external) => external.target.clone(),
        None => format!("iqn.2026-01.example.looksalive:{}", array.name),
    }
}

/// Starts the process of one array's target.
struct Launcher<'a> {
    site: &'a Site,
    plan: &'a Plan,
    place: usize,
}

impl Launcher<'_> {
    fn array(&self) -> &lab_plan::Array {
        &self.plan.arrays[self.place]
    }

    fn disks(&self) -> impl Iterator<Item = &lab_plan::Disk> {
        self.plan.disks.iter().filter(|it| it.array == self.place)
    }

    /// Starts the target on its machine. Its readiness and its end arrive in the lab's inbox; the
    /// returned channel gets the address at which it listens.
    fn run(
        &self,
        incarnation: u32,
        machine: &mut dyn Machine,
        control: &Path,
        listen: SocketAddr,
    ) -> Result<Receiver<SocketAddr>, LabError> {
        let part = Part {
            arguments: self.arguments(control, listen),
            environment: [
                vec![(family::LAB, self.site.folder.uid().to_string())],
                self.site.options.environment.clone(),
            ]
            .concat(),
            log: self.log(),
        };
        let (ready, readiness) = mpsc::channel();
        let stdout = machine.start(&part)?;
        watch(
            self.place,
            incarnation,
            stdout,
            ready,
            self.site.inbox.clone(),
        );
        Ok(readiness)
    }

    fn log(&self) -> PathBuf {
        self.site.folder.log(&array_machine(&self.array().name))
    }

    fn arguments(&self, control: &Path, listen: SocketAddr) -> Vec<OsString> {
        let array = self.array();
        let mut arguments: Vec<OsString> = vec![
            "target".into(),
            "--format".into(),
            "json".into(),
            "--log-reservations".into(),
            "--prepared-disks".into(),
            "--iqn".into(),
            iqn(array).into(),
            "--listen".into(),
            listen.to_string().into(),
            "--state".into(),
            self.site.folder.array(&array.name).into(),
            "--control".into(),
            control.into(),
        ];
        for disk in self.disks() {
            arguments.extend(["--lun".into(), unit(disk, array.reservations).into()]);
        }
        if array.chap {
            arguments.push(self.site.folder.chap_file().into());
        }
        arguments
    }
}

impl TargetProcess {
    /// Starts the target of an array and waits until it listens. For an external array, whose
    /// target the lab does not run, formats the LUNs instead.
    fn start(
        launcher: &Launcher<'_>,
        (mut machine, external): ArrayParts,
        factory: &mut dyn MachineFactory,
    ) -> Result<Self, LabError> {
        let Launcher { site, plan, place } = *launcher;
        let name = &launcher.array().name;
        let listens = factory.listen(place);
        let state = site.folder.array(name);
        lay_out(plan, place, &state).map_err(LabError::path("make disks in", &state))?;
        let control = site.folder.part_socket(&format!("array-{place}"))?;
        let disks = Vec::from_iter(launcher.disks().map(|it| (it.id, Lun(it.lun))));
        let (looks, asked) = mpsc::channel();
        let reach = if let Some(array) = external {
            array.format(&site.folder, |lun| disk_file(&state, lun))?;
            holders::poll(array.holders(), asked, site.inbox.clone());
            factory.reach_external(place, array.portal())?
        } else {
            let listens = launcher.run(0, machine.as_mut(), &control, listens)?;
            let listens = listens.recv_timeout(START_MAX).map_err(|_| {
                machine.kill();
                let what = format!("the target of array {name}");
                LabError::process(&what, reason(&launcher.log()))
            })?;
            let control = control.clone();
            let disks = disks.clone();
            holders::poll(
                move || holders::at_control(&control, &disks),
                asked,
                site.inbox.clone(),
            );
            factory.reach(place, listens)?
        };
        let target = Self {
            name: name.to_owned(),
            machine,
            control,
            reach,
            disks,
            loses_cache: launcher.array().cache_loss == Some(CacheLoss::PowerOff),
            ends: 0,
            incarnation: 0,
            looks,
            silent_at: Cell::default(),
        };
        target.watch_cache().map_err(lost(name))?;
        Ok(target)
    }

    /// Makes the target track unflushed writes, if the array loses its cache with its power.
    fn watch_cache(&self) -> std::io::Result<()> {
        let disks = self.disks.iter().filter(|_| self.loses_cache);
        for (_, lun) in disks {
            self.ask(&lun_request(*lun, "torn-writes"))?;
        }
        Ok(())
    }

    /// Polls the holders of its disks now. Any change is in the inbox when this returns.
    fn look_now(&self) {
        let (done, looked) = mpsc::channel();
        if !self.is_silent() && self.looks.send(done).is_ok() {
            let _late = looked.recv_timeout(LOOK_MAX);
        }
    }

    fn is_silent(&self) -> bool {
        let silent_at = self.silent_at.get();
        silent_at.is_some_and(|it| it.elapsed() < LEFT_ALONE)
    }

    /// Injects or heals a fault; `words` are the keys and values of a request to the target's
    /// control socket.
    fn fault(&self, words: &[(&str, String)]) -> std::io::Result<()> {
        self.ask(words)?;
        // Healing a LUN also turns off its tracking of unflushed writes, so turn that on again.
        self.watch_cache()
    }

    fn ask(&self, words: &[(&str, String)]) -> std::io::Result<()> {
        if self.is_silent() {
            return Err(std::io::Error::other("the target does not answer"));
        }
        let answer = request(UnixStream::connect(&self.control)?, words, ANSWER_MAX);
        let silent = |_: &_| self.silent_at.set(Some(Instant::now()));
        let answer: Value = serde_json::from_str(&answer.inspect_err(silent)?)?;
        if answer["ok"] == true {
            return Ok(());
        }
        let why = answer["error"]
            .as_str()
            .unwrap_or("the target gave no reason");
        Err(std::io::Error::other(why.to_owned()))
    }
}

fn lost(array: &str) -> impl FnOnce(std::io::Error) -> LabError {
    let what = format!("the target of array {array}");
    move |why| LabError::process(&what, why)
}

fn unit(disk: &lab_plan::Disk, reservations: bool) -> String {
    let bytes = disk.blocks * u64::from(disk.block_bytes);
    let physical = 1_u32 << disk.physical_exponent;
    let lun = disk.lun;
    let block = disk.block_bytes;
    let more = if reservations { "" } else { ",no-reservations" };
    format!("{lun}={bytes},block={block},physical={physical}{more}")
}

/// Returns the file, below a target's state folder, that has the blocks of a LUN.
pub(crate) fn disk_file(folder: &Path, lun: u16) -> PathBuf {
    folder.join(format!("lun-{lun}.disk"))
}

/// Creates the files of an array's disks, each with an empty volume; existing ones are kept.
pub(crate) fn lay_out(plan: &Plan, place: usize, folder: &Path) -> std::io::Result<()> {
    fs::create_dir_all(folder)?;
    for disk in plan.disks.iter().filter(|disk| disk.array == place) {
        let path = disk_file(folder, disk.lun);
        if path.exists() {
            continue;
        }
        let file = durable::private::create(&path)?;
        file.set_len(disk.blocks * u64::from(disk.block_bytes))?;
        for piece in lab_environment::volumes::volume_of(plan, disk) {
            file.write_all_at(&piece.bytes, piece.offset)?;
        }
    }
    Ok(())
}

/// Starts a thread that reads a target's output, and reports its address once it listens, its
/// reservation log, and its end.
fn watch(
    place: usize,
    incarnation: u32,
    stdout: Box<dyn Read + Send>,
    ready: Sender<SocketAddr>,
    inbox: Sender<Input>,
) {
    thread::spawn(move || {
        for line in BufReader::new(stdout).lines().map_while(Result::ok) {
            let event: Value = serde_json::from_str(&line).unwrap_or_default();
            if event["event"] == "ready" {
                let address = event["addresses"][0]
                    .as_str()
                    .and_then(|it| it.parse().ok());
                address.into_iter().for_each(|it| {
                    let _nobody_waits = ready.send(it);
                    let _closing = inbox.send(Input::TargetReady { place, incarnation });
                });
            } else if let Ok(logged) = serde_json::from_value(event) {
                let _closing = inbox.send(Input::Reserved { place, logged });
            }
        }
        let _closing = inbox.send(Input::TargetEnded { place, incarnation });
    });
}

/// Returns the last log line of a process that did not start.
fn reason(log: &Path) -> String {
    part_logs::last_line(log, 0).unwrap_or_else(|| "its log is empty".to_owned())
}
