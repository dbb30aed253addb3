//! Machines with virtual NICs (`expose: tun`): each has an agent process that provides the
//! machine's adapters, in a network namespace that ends with the agent.
//!
//! The namespace has no name in the system, so it cannot be left behind: it is gone with its last
//! process, and every process is in the ledger (the lab's list of things to remove). A link in the
//! lab's folder points to the namespace while it exists.

use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Stdio};
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread;
use std::time::Duration;

use base::NodeId;
use lab_backend::Backend;
use rhs::family;
use rustix::process::{Pid, Signal, kill_process_group};

use super::Live;
use super::fabric::STATIONS_MAX;
use super::input::Input;
use super::schedule::Later;
use crate::ledger::LedgerEntry;
use crate::machine::{Activity, array_machine};
use crate::{Capture, LabError, LabFolder, every_machine, part_logs};

/// How long an agent may take to create its adapters.
const START_MAX: Duration = Duration::from_secs(60);
/// The delay before the agent of a machine that is not a member is restarted after it has died.
const RESTART: Duration = Duration::from_secs(1);

/// The agent of one machine.
#[derive(Debug)]
pub(super) struct Nic {
    name: String,
    station: usize,
    child: Option<Child>,
    /// The number of this start of the agent; late messages from earlier starts are dropped.
    incarnation: u32,
    namespace: PathBuf,
    sockets: Sockets,
    /// The agent's arguments.
    arguments: Vec<OsString>,
}

/// Returns the arguments for the agent of a machine.
pub(crate) fn agent_arguments(
    folder: &LabFolder,
    name: &str,
    station: usize,
) -> Result<Vec<OsString>, LabError> {
    let Sockets {
        node, addresses, ..
    } = Sockets::of(folder, station)?;
    let sockets = [
        "--node".into(),
        node.into(),
        "--addresses".into(),
        addresses.into(),
    ];
    serve(folder, name, &sockets)
}

/// Returns the arguments for the agent of an array whose target listens at `target`.
pub(crate) fn array_arguments(
    folder: &LabFolder,
    name: &str,
    target: SocketAddr,
) -> Result<Vec<OsString>, LabError> {
    serve(
        folder,
        name,
        &["--target".into(), target.to_string().into()],
    )
}

fn serve(folder: &LabFolder, name: &str, more: &[OsString]) -> Result<Vec<OsString>, LabError> {
    let common = [
        "nic".into(),
        "serve".into(),
        folder.lab_file().into(),
        name.into(),
        "--fabric".into(),
        folder.part_socket("fabric")?.into(),
    ];
    Ok([&common, more].concat())
}

/// An agent's sockets, and the path of its machine's network namespace.
#[derive(Clone, Debug)]
pub(super) struct Sockets {
    pub(super) node: PathBuf,
    pub(super) addresses: PathBuf,
    /// The path of the machine's network namespace; `None` if the machine's processes already start
    /// in that namespace.
    pub(super) namespace: Option<PathBuf>,
}

impl Sockets {
    /// Returns the sockets of the machine with this station number, its number on the lab's
    /// software switch.
    fn of(folder: &LabFolder, station: usize) -> Result<Self, LabError> {
        Ok(Self {
            node: folder.part_socket(&format!("nic-{station}"))?,
            addresses: folder.part_socket(&format!("addresses-{station}"))?,
            namespace: None,
        })
    }

    /// Returns the arguments that connect the machine's cluster service to its agent.
    pub(super) fn arguments(&self) -> Vec<OsString> {
        let mut argv: Vec<OsString> = vec![
            "--fabric".into(),
            (&self.node).into(),
            "--adapters".into(),
            (&self.addresses).into(),
        ];
        if let Some(namespace) = &self.namespace {
            argv.extend(["--namespace".into(), namespace.into()]);
        }
        argv
    }
}

/// An agent that is starting.
struct Readiness {
    /// Signals that the agent has printed its first line, and so is ready.
    signal: Receiver<()>,
    /// The length in bytes of its machine's log before the agent started.
    log_length: u64,
}

impl Nic {
    fn new(name: &str, station: usize, folder: &LabFolder) -> Result<Self, LabError> {
        let namespace = folder.namespace(name);
        let sockets = Sockets {
            namespace: Some(namespace.clone()),
            ..Sockets::of(folder, station)?
        };
        Ok(Self {
            namespace,
            name: name.to_owned(),
            station,
            child: None,
            incarnation: 0,
            sockets,
            arguments: agent_arguments(folder, name, station)?,
        })
    }

    fn start(
        &mut self,
        program: &Path,
        folder: &LabFolder,
        inbox: &Sender<Input>,
    ) -> Result<Readiness, LabError> {
        let log = folder.log(&self.name);
        let errors = File::options().create(true).append(true).open(&log);
        let errors = errors.map_err(LabError::path("write to", &log))?;
        let log_length = errors.metadata().map_or(0, |it| it.len());
        let mut command = crate::local::bound_to_this(program);
        command
            .args(&self.arguments)
            .arg("--own-namespace")
            .env(family::LAB, folder.uid().as_str())
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(errors);
        let what = format!("the agent of {}", self.name);
        let mut child = command
            .spawn()
            .map_err(|why| LabError::process(&what, why))?;
        self.incarnation = self.incarnation.wrapping_add(1);
        let (ready, signal) = mpsc::channel();
        if let Some(stdout) = child.stdout.take() {
            watch(
                (self.station, self.incarnation),
                stdout,
                ready,
                inbox.clone(),
            );
        }
        let namespace = format!("/proc/{}/ns/net", child.id());
        self.child = Some(child);
        link(Path::new(&namespace), &self.namespace)?;
        Ok(Readiness { signal, log_length })
    }

    fn wait(&self, readiness: &Readiness, folder: &LabFolder) -> Result<(), LabError> {
        readiness.signal.recv_timeout(START_MAX).map_err(|_| {
            let log = folder.log(&self.name);
            let why = part_logs::last_line(&log, readiness.log_length);
            let why = why.unwrap_or_else(|| "it gave no reason".to_owned());
            LabError::process(&format!("the agent of {}", self.name), why)
        })
    }

    fn stop(&mut self) {
        if let Some(mut child) = self.child.take() {
            signal(&child, Signal::KILL);
            let _ended = child.kill();
            let _reaped = child.wait();
        }
        self.incarnation = self.incarnation.wrapping_add(1);
        let _absent = fs::remove_file(&self.namespace);
    }

    fn set_frozen(&self, frozen: bool) {
        if let Some(child) = &self.child {
            signal(child, if frozen { Signal::STOP } else { Signal::CONT });
        }
    }
}

impl Drop for Nic {
    fn drop(&mut self) {
        self.stop();
    }
}

fn signal(child: &Child, signal: Signal) {
    let pid = i32::try_from(child.id()).ok().and_then(Pid::from_raw);
    if let Some(pid) = pid {
        // An agent that has already ended needs no signal.
        let _gone = kill_process_group(pid, signal);
    }
}

/// Creates a symbolic link, replacing an earlier one.
fn link(to: &Path, at: &Path) -> Result<(), LabError> {
    let _absent = fs::remove_file(at);
    let folder = at.parent().unwrap_or(Path::new("."));
    fs::create_dir_all(folder).map_err(LabError::path("make", folder))?;
    std::os::unix::fs::symlink(to, at).map_err(LabError::path("make", at))
}

/// Starts a thread that reports when an agent is ready, and when it has ended.
fn watch(
    (station, incarnation): (usize, u32),
    stdout: ChildStdout,
    ready: Sender<()>,
    inbox: Sender<Input>,
) {
    thread::spawn(move || {
        for _ready in BufReader::new(stdout).lines().map_while(Result::ok) {
            let _waited = ready.send(());
        }
        drop(ready);
        let _closing = inbox.send(Input::NicEnded {
            station,
            incarnation,
        });
    });
}

impl Live {
    /// Gives every machine its adapters.
    pub(super) fn start_nics(&mut self) -> Result<(), LabError> {
        if !self.options.expose_tun {
            return Ok(());
        }
        if self.state.plan.array_station(self.state.plan.arrays.len()) > usize::from(STATIONS_MAX) {
            let why = format!("a lab can have {STATIONS_MAX} machines and arrays with adapters");
            return Err(LabError::NoAdapters(why));
        }
        if let Some(capture) = &self.options.capture {
            capture.start(crate::nic_start::adapter_names(&self.state.plan));
            self.fabric.record(capture.clone());
        }
        if self.options.has_own_networks() {
            // Containers are created with their adapters.
            let others = self.servers.len()..every_machine(&self.state.plan).count();
            return others
                .into_iter()
                .try_for_each(|it| self.find_network(it).map(drop));
        }
        let names = every_machine(&self.state.plan).map(|it| it.name.clone());
        let nics = (0..)
            .zip(names)
            .map(|(at, name)| Nic::new(&name, at, &self.folder));
        self.nics = nics.collect::<Result<_, _>>()?;
        self.start_agents(0)
    }

    /// Lets `looksalive capture` read the frames of the virtual NICs, if there are any.
    pub(super) fn serve_captures(&self) -> Result<(), LabError> {
        if !self.options.expose_tun {
            return Ok(());
        }
        let socket = self.folder.capture_socket()?;
        let capture = Capture::serve(&socket, crate::nic_start::adapter_names(&self.state.plan));
        self.fabric
            .record(capture.map_err(LabError::path("listen at", &socket))?);
        Ok(())
    }

    /// Gives every storage array its adapters, once its iSCSI target listens. Containers have
    /// theirs already.
    pub(super) fn start_portals(&mut self) -> Result<(), LabError> {
        let first = self.nics.len();
        for (station, target) in (first..).zip(&self.targets).filter(|_| first > 0) {
            let name = array_machine(target.name());
            let mut nic = Nic::new(&name, station, &self.folder)?;
            nic.arguments = array_arguments(&self.folder, &name, target.reach().from_nodes)?;
            self.nics.push(nic);
        }
        self.start_agents(first)
    }

    /// Starts the agents of the machines with index `first` and above, and waits until they are
    /// ready.
    fn start_agents(&mut self, first: usize) -> Result<(), LabError> {
        let started = (first..self.nics.len()).map(|station| self.begin_nic(station));
        let started: Vec<Readiness> = started.collect::<Result<_, _>>()?;
        for (nic, readiness) in self.nics.iter().skip(first).zip(&started) {
            nic.wait(readiness, &self.folder)?;
        }
        Ok(())
    }

    /// Links the network namespace of a non-member's container into the lab's folder, for the
    /// clients and services that run in that namespace; returns whether the link has changed. A
    /// rootless container engine's namespaces cannot be entered: then the lab simulates those
    /// clients, and the lab's Active Directory stays on loopback.
    fn find_network(&self, station: usize) -> Result<bool, LabError> {
        let place = station.checked_sub(self.servers.len());
        let machine = place.and_then(|it| self.others.get(it));
        let Some((machine, name)) = machine.zip(self.station_name(station)) else {
            return Ok(false);
        };
        let network = match machine.network() {
            Some(network) => network,
            None if machine.activity() != Activity::None => return Ok(false),
            None => return Err(LabError::process(name, "it has no network")),
        };
        let at = self.folder.namespace(name);
        if fs::read_link(&at).is_ok_and(|known| known == network) {
            return Ok(false);
        }
        let inside = network.clone();
        let entered = thread::spawn(move || rhs::enter(&inside)).join();
        if !matches!(entered, Ok(Ok(()))) {
            return Ok(false);
        }
        link(&network, &at)?;
        Ok(true)
    }

    fn station_name(&self, station: usize) -> Option<&str> {
        let machine = every_machine(&self.state.plan).nth(station);
        machine.map(|it| it.name.as_str())
    }

    /// Handles a non-member's container being stopped or started from outside the lab.
    pub(super) fn other_has_power(&mut self, station: usize, on: bool) {
        let name = self.station_name(station).unwrap_or_default().to_owned();
        match on {
            true => self.boot(station, false),
            false => drop(self.boots.running.remove(&station)),
        }
        match on.then(|| self.find_network(station)) {
            None => {
                self.network_lost(station);
                self.end_watchers(station);
                self.note_step(&format!("{name} has lost power"));
            }
            Some(Ok(true)) => {
                self.end_watchers(station);
                self.note_step(&format!("{name} has power again"));
            }
            Some(Ok(false)) => {}
            Some(Err(error)) => self.report_error(&error),
        }
    }

    fn begin_nic(&mut self, station: usize) -> Result<Readiness, LabError> {
        let (program, folder) = (&self.options.program, &self.folder);
        let Some(nic) = self.nics.get_mut(station) else {
            return Err(LabError::process("an agent", "there is no such machine"));
        };
        let what = format!("adapters and network namespace of {}", nic.name);
        let inbox = &self.sender;
        let start = || Ok(nic.start(program, folder, inbox));
        let started = self.ledger.enter(&LedgerEntry::Process { what }, start);
        started.map_err(LabError::system("cannot write the ledger"))?
    }

    /// Restarts the agent of a machine that has power again.
    pub(super) fn power_nic_on(&mut self, station: usize) {
        if self.nics.get(station).is_none_or(|it| it.child.is_some()) {
            return;
        }
        self.end_watchers(station);
        let started = self.begin_nic(station);
        let ready = started.and_then(|readiness| match self.nics.get(station) {
            Some(nic) => nic.wait(&readiness, &self.folder),
            None => Ok(()),
        });
        if let Err(error) = ready {
            self.report_error(&error);
        }
    }

    /// Stops the agent of a machine that has lost power, which removes its adapters and addresses.
    pub(super) fn power_nic_off(&mut self, station: usize) {
        if let Some(nic) = self.nics.get_mut(station) {
            nic.stop();
        }
        if let Some(member) = self.state.plan.members.get(station) {
            self.end_sessions(member.id);
        }
    }

    pub(super) fn freeze_nic(&self, node: NodeId, frozen: bool) {
        if let Some(nic) = self.nics.get(node.index()) {
            nic.set_frozen(frozen);
        }
    }

    /// Handles the unexpected end of an agent. A member's machine crashes and boots again; for any
    /// other machine, only the agent is restarted.
    pub(super) fn nic_ended(&mut self, station: usize, incarnation: u32) {
        let Some(nic) = self
            .nics
            .get_mut(station)
            .filter(|it| it.incarnation == incarnation)
        else {
            return;
        };
        nic.stop();
        let text = format!("the adapters of {} are gone; it starts again", nic.name);
        self.note_step(&text);
        self.network_lost(station);
        match self.state.plan.members.get(station).map(|member| member.id) {
            Some(node) => lab_backend::machines::crash(self, node),
            None => self.do_later(RESTART, Later::StartNic(station)),
        }
    }

    /// Returns the sockets of a machine's agent, if it has virtual NICs.
    pub(super) fn sockets_of(&self, station: usize) -> Option<Sockets> {
        if self.options.has_own_networks() {
            let sockets = Sockets::of(&self.folder, station).ok()?;
            // Only non-members have a link to their namespace, because the lab starts their clients
            // and services outside the container and moves them into the namespace.
            let network = self.folder.namespace(self.station_name(station)?);
            let namespace = Some(network).filter(|it| it.is_symlink());
            return Some(Sockets {
                namespace,
                ..sockets
            });
        }
        self.nics.get(station).map(|nic| nic.sockets.clone())
    }
}
