//! The lab's shared disks: one iSCSI target process for each array, and the nodes that hold the
//! reservations of its disks.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::SocketAddr;
use std::os::unix::fs::FileExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread;
use std::time::{Duration, Instant};

use base::DiskId;
use lab_backend::{Backend, io_hold};
use lab_file::model::CacheLoss;
use lab_plan::Plan;
use rhs::family;
use scsi::Lun;
use serde_json::{Value, json};

use super::Live;
use super::holders::{self, LOOK_MAX};
use super::input::Input;
use super::schedule::Later;
use crate::ledger::LedgerEntry;
use crate::machine::{Machine, MachineFactory, Part, Reach, array_machine};
use crate::{LabError, LabFolder, external, part_logs};

/// How long a target may take to answer and, in the next constant, for how long a target that timed
/// out gets no further requests, because each request blocks the lab's thread.
const ANSWER_MAX: Duration = Duration::from_secs(2);
const LEFT_ALONE: Duration = Duration::from_secs(10);
/// How long a target may take to start.
const START_MAX: Duration = Duration::from_secs(60);
/// How long an array that has died takes to come back.
const RESTART: Duration = Duration::from_secs(1);

/// A target process.
#[derive(Debug)]
pub(crate) struct TargetProcess {
    name: String,
    machine: Box<dyn Machine>,
    control: PathBuf,
    reach: Reach,
    disks: Vec<(DiskId, Lun)>,
    /// Whether its cache is lost with its power.
    loses_cache: bool,
    /// The number of times that its process has ended since it last listened.
    ends: u32,
    /// The number of the current start of the target's process; late messages from earlier starts
    /// are dropped.
    incarnation: u32,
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

/// The parts of the lab that starting a target needs.
#[derive(Debug)]
pub(crate) struct Lab<'a> {
    pub(crate) plan: &'a Plan,
    pub(crate) folder: &'a LabFolder,
    pub(crate) inbox: &'a Sender<Input>,
    pub(crate) environment: &'a [(&'static str, String)],
}

impl Lab<'_> {
    fn array(&self, place: usize) -> &str {
        self.plan.arrays.get(place).map_or("", |it| &it.name)
    }

    /// Starts the target of the array with index `place` on its machine. The target's readiness and
    /// its end arrive in `inbox`, the lab's queue of inputs; the returned channel gets the address
    /// at which the target listens.
    fn run(
        &self,
        (place, incarnation): (usize, u32),
        machine: &mut dyn Machine,
        control: &Path,
        listen: SocketAddr,
    ) -> Result<Receiver<SocketAddr>, LabError> {
        let part = Part {
            arguments: self.arguments(place, control, listen),
            environment: [
                vec![(family::LAB, self.folder.uid().to_string())],
                self.environment.to_vec(),
            ]
            .concat(),
            log: self.log(place),
        };
        let (ready, readiness) = mpsc::channel();
        let stdout = machine.start(&part)?;
        watch((place, incarnation), stdout, ready, self.inbox.clone());
        Ok(readiness)
    }

    fn log(&self, place: usize) -> PathBuf {
        self.folder.log(&array_machine(self.array(place)))
    }

    fn arguments(&self, place: usize, control: &Path, listen: SocketAddr) -> Vec<OsString> {
        let (name, array) = (self.array(place), self.plan.arrays.get(place));
        let mut arguments: Vec<OsString> = vec![
            "target".into(),
            "--format".into(),
            "json".into(),
            "--log-reservations".into(),
            "--prepared-disks".into(),
            "--iqn".into(),
            array.map(iqn).unwrap_or_default().into(),
            "--listen".into(),
            listen.to_string().into(),
            "--state".into(),
            self.folder.array(name).into(),
            "--control".into(),
            control.into(),
        ];
        let reservations = array.is_none_or(|it| it.reservations);
        for disk in self.plan.disks.iter().filter(|disk| disk.array == place) {
            arguments.extend(["--lun".into(), unit(disk, reservations).into()]);
        }
        if array.is_some_and(|it| it.chap) {
            arguments.push(self.folder.chap_file().into());
        }
        arguments
    }
}

impl TargetProcess {
    /// Starts the target of an array and waits until it listens. For an external array, whose
    /// target the lab does not run, formats the LUNs instead.
    pub(crate) fn start(
        lab: &Lab<'_>,
        place: usize,
        (mut machine, external): (Box<dyn Machine>, Option<external::Array>),
        machines: &mut dyn MachineFactory,
    ) -> Result<Self, LabError> {
        let name = lab.array(place);
        let listens = machines.listen(place);
        let state = lab.folder.array(name);
        lay_out(lab.plan, place, &state).map_err(LabError::path("make disks in", &state))?;
        let control = lab.folder.part_socket(&format!("array-{place}"))?;
        let here = lab.plan.disks.iter().filter(|disk| disk.array == place);
        let disks: Vec<(DiskId, Lun)> = here.map(|disk| (disk.id, Lun(disk.lun))).collect();
        let (looks, asked) = mpsc::channel();
        let reach = if let Some(array) = external {
            array.format(lab.folder, |lun| disk_file(&state, lun))?;
            holders::poll(array.holders(), asked, lab.inbox.clone());
            machines.reach_external(place, array.portal())?
        } else {
            let listens = lab.run((place, 0), machine.as_mut(), &control, listens)?;
            let listens = listens.recv_timeout(START_MAX).map_err(|_| {
                machine.kill();
                let what = format!("the target of array {name}");
                LabError::process(&what, reason(&lab.log(place)))
            })?;
            let (control, disks) = (control.clone(), disks.clone());
            holders::poll(
                move || holders::at_control(&control, &disks),
                asked,
                lab.inbox.clone(),
            );
            machines.reach(place, listens)?
        };
        let loss = lab.plan.arrays.get(place).and_then(|it| it.cache_loss);
        let target = Self {
            name: name.to_owned(),
            machine,
            control,
            reach,
            disks,
            loses_cache: loss == Some(CacheLoss::PowerOff),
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
            self.ask(&[("lun", lun.0.to_string()), ("do", "torn-writes".to_owned())])?;
        }
        Ok(())
    }

    /// Restarts a target that has ended, at the same address, without waiting for it.
    fn restart(&mut self, lab: &Lab<'_>, place: usize) -> Result<(), LabError> {
        let incarnation = (place, self.incarnation);
        let machine = self.machine.as_mut();
        lab.run(incarnation, machine, &self.control, self.reach.from_nodes)?;
        Ok(())
    }

    /// Returns the array's name.
    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Returns the addresses at which it is reached.
    pub(crate) fn reach(&self) -> Reach {
        self.reach
    }

    /// Returns the LUN of a disk, if this target has it.
    pub(crate) fn lun(&self, disk: DiskId) -> Option<Lun> {
        self.disks
            .iter()
            .find(|(it, _)| *it == disk)
            .map(|(_, lun)| *lun)
    }

    /// Polls the holders of its disks now. Any change is in the inbox when this returns.
    pub(crate) fn look_now(&self) {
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
    pub(crate) fn fault(&self, words: &[(&str, String)]) -> std::io::Result<()> {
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

    /// Kills the processes that remain after the target's process has ended.
    fn reap(&mut self) {
        self.silent_at.set(None);
        self.machine.kill();
        self.incarnation = self.incarnation.wrapping_add(1);
    }
}

impl Live {
    fn target_of(&mut self, place: usize, incarnation: u32) -> Option<&mut TargetProcess> {
        let target = self.targets.get_mut(place);
        target.filter(|it| it.incarnation == incarnation)
    }

    /// Handles the death of a target process as a power loss of its array, and schedules a restart.
    pub(super) fn target_ended(&mut self, place: usize, incarnation: u32) {
        let Some(target) = self.target_of(place, incarnation) else {
            return;
        };
        target.reap();
        target.ends = target.ends.saturating_add(1);
        let (name, ends) = (target.name().to_owned(), target.ends);
        match ends {
            1 => self.note_step(&format!("array {name} has lost power")),
            2 => {
                let why = reason(&self.folder.log(&array_machine(&name)));
                self.note_step(&format!(
                    "array {name} does not start, and is retried: {why}"
                ));
            }
            _ => {}
        }
        self.do_later(RESTART, Later::StartTarget(place));
    }

    /// Restarts a target that has ended. Its readiness, or its next end, arrives as an input.
    pub(super) fn restart_target(&mut self, place: usize) {
        let lab = Lab {
            plan: &self.state.plan,
            folder: &self.folder,
            inbox: &self.sender,
            environment: &self.options.environment,
        };
        let Some(target) = self.targets.get_mut(place) else {
            return;
        };
        let what = format!("target {}", target.name());
        let start = || Ok(target.restart(&lab, place));
        let started = self.ledger.enter(&LedgerEntry::Process { what }, start);
        let started = started.map_err(LabError::system("cannot write the ledger"));
        if let Err(error) = started.and_then(|it| it) {
            self.report_error(&error);
            self.do_later(RESTART, Later::StartTarget(place));
        }
    }

    /// Handles a restarted target beginning to listen.
    pub(super) fn target_ready(&mut self, place: usize, incarnation: u32) {
        let Some(target) = self
            .target_of(place, incarnation)
            .filter(|it| it.incarnation > 0)
        else {
            return;
        };
        target.ends = 0;
        let name = target.name().to_owned();
        if let Err(error) = target.watch_cache().map_err(lost(&name)) {
            self.report_error(&error);
        }
        self.applied_lun_faults.clear();
        self.note_step(&format!("array {name} has power again"));
        io_hold::update_paths(self);
    }
}

/// Sends one request to a target's control socket, and returns its answer. A repeated key is a
/// list.
pub(super) fn request(
    mut stream: UnixStream,
    words: &[(&str, String)],
    timeout: Duration,
) -> std::io::Result<String> {
    let mut lists: BTreeMap<&str, Vec<&String>> = BTreeMap::new();
    for (key, word) in words {
        lists.entry(key).or_default().push(word);
    }
    stream.set_read_timeout(Some(timeout))?;
    writeln!(stream, "{}", json!(lists))?;
    let mut answer = String::new();
    BufReader::new(stream).read_line(&mut answer)?;
    Ok(answer)
}

fn lost(array: &str) -> impl FnOnce(std::io::Error) -> LabError {
    let what = format!("the target of array {array}");
    move |why| LabError::process(&what, why)
}

fn unit(disk: &lab_plan::Disk, reservations: bool) -> String {
    let bytes = disk.blocks * u64::from(disk.block_bytes);
    let physical = 1_u32 << disk.physical_exponent;
    let (lun, block) = (disk.lun, disk.block_bytes);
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
    (place, incarnation): (usize, u32),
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
