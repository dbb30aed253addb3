//! Machines with virtual NICs (`expose: tun`): each has an agent process that provides the
//! machine's adapters, in a network namespace that ends with the agent.
//!
//! The namespace has no name in the system, so it cannot be left behind: it is gone with its last
//! process, and every process is in the ledger (the lab's list of things to remove). A link in the
//! lab's folder points to the namespace while it exists.

use std::ffi::OsString;
use std::fs;
use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Stdio};
use std::rc::Rc;
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread;
use std::time::Duration;

use lab_plan::Plan;
use rhs::family;
use rustix::process::{Pid, Signal, kill_process_group};

use super::fabric::{Fabric, STATIONS_MAX};
use super::input::Input;
use super::machines::Machines;
use super::site::Site;
use super::targets::Targets;
use crate::ledger::Ledger;
use crate::machine::{Activity, array_machine};
use crate::nic_start::adapter_names;
use crate::{Capture, LabError, LabFolder, part_logs};

/// How long an agent may take to create its adapters.
const START_MAX: Duration = Duration::from_secs(60);

/// The agents that the lab starts itself, by station number: first those of machines, and then
/// those of arrays. There are none without virtual NICs, or if containers bring their own.
#[derive(Debug)]
pub(super) struct Nics {
    site: Rc<Site>,
    agents: Vec<Agent>,
}

impl Nics {
    pub(super) fn new(site: Rc<Site>) -> Self {
        let agents = Vec::new();
        Self { site, agents }
    }

    /// Gives every machine its adapters.
    pub(super) fn start_machines(
        &mut self,
        plan: &Plan,
        machines: &Machines,
        fabric: &Fabric,
        ledger: &mut Ledger,
    ) -> Result<(), LabError> {
        let Site {
            options, folder, ..
        } = &*self.site;
        if !options.expose_tun {
            return Ok(());
        }
        if plan.array_station(plan.arrays.len()) > usize::from(STATIONS_MAX) {
            let why = format!("a lab can have {STATIONS_MAX} machines and arrays with adapters");
            return Err(LabError::NoAdapters(why));
        }
        if let Some(capture) = &options.capture {
            capture.start(adapter_names(plan));
            fabric.record(capture.clone());
        }
        if options.has_own_networks() {
            // Containers are created with their adapters.
            let mut stations = 0..plan.machines().count();
            return stations.try_for_each(|it| self.find_network(it, plan, machines).map(drop));
        }
        for (station, machine) in plan.machines().enumerate() {
            self.agents
                .push(Agent::new(&machine.name, station, folder)?);
        }
        self.start(0..self.agents.len(), ledger)
    }

    /// Gives every storage array its adapters, once its iSCSI target listens.
    pub(super) fn start_arrays(
        &mut self,
        targets: &Targets,
        ledger: &mut Ledger,
    ) -> Result<(), LabError> {
        let folder = &self.site.folder;
        let first = self.agents.len();
        for (station, target) in (first..).zip(targets.all()).filter(|_| first > 0) {
            let name = array_machine(&target.name);
            let mut agent = Agent::new(&name, station, folder)?;
            agent.arguments = array_arguments(folder, &name, target.reach.from_nodes)?;
            self.agents.push(agent);
        }
        self.start(first..self.agents.len(), ledger)
    }

    /// Starts the agents of these stations, and waits until they are ready.
    pub(super) fn start(
        &mut self,
        stations: Range<usize>,
        ledger: &mut Ledger,
    ) -> Result<(), LabError> {
        let mut starting = Vec::new();
        for agent in &mut self.agents[stations] {
            let what = format!("adapters and network namespace of {}", agent.name);
            let readiness = ledger.start_process(what, || agent.start(&self.site))?;
            starting.push((agent, readiness));
        }
        starting
            .iter()
            .try_for_each(|(agent, readiness)| agent.wait(readiness, &self.site.folder))
    }

    /// Lets `looksalive capture` read the frames of the virtual NICs, if there are any.
    pub(super) fn serve_captures(&self, plan: &Plan, fabric: &Fabric) -> Result<(), LabError> {
        if self.site.options.expose_tun {
            let socket = self.site.folder.capture_socket()?;
            let capture = Capture::serve(&socket, adapter_names(plan));
            fabric.record(capture.map_err(LabError::path("listen at", &socket))?);
        }
        Ok(())
    }

    /// Links the network namespace of a non-member's container into the lab's folder, for the
    /// clients and services that run in that namespace; returns whether the link has changed. A
    /// rootless container engine's namespaces cannot be entered: then the lab simulates those
    /// clients, and the lab's Active Directory stays on loopback.
    pub(super) fn find_network(
        &self,
        station: usize,
        plan: &Plan,
        machines: &Machines,
    ) -> Result<bool, LabError> {
        let Some((machine, name)) = machines.other(station).zip(plan.machine_name(station)) else {
            return Ok(false);
        };
        let network = match machine.network() {
            Some(network) => network,
            None if machine.activity() != Activity::None => return Ok(false),
            None => return Err(LabError::process(name, "it has no network")),
        };
        let at = self.site.folder.namespace(name);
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

    /// Returns whether a station has an agent that does not run.
    pub(super) fn is_stopped(&self, station: usize) -> bool {
        self.agents
            .get(station)
            .is_some_and(|it| it.child.is_none())
    }

    /// Stops an agent, which removes its machine's adapters and addresses.
    pub(super) fn stop(&mut self, station: usize) {
        if let Some(agent) = self.agents.get_mut(station) {
            agent.stop();
        }
    }

    pub(super) fn clear(&mut self) {
        self.agents.clear();
    }

    pub(super) fn set_frozen(&self, station: usize, frozen: bool) {
        if let Some(child) = self.agents.get(station).and_then(|it| it.child.as_ref()) {
            signal(child, if frozen { Signal::STOP } else { Signal::CONT });
        }
    }

    /// Cleans up after an agent that has ended, and returns its machine's name; `None` if the lab
    /// has stopped that incarnation itself.
    pub(super) fn on_end(&mut self, station: usize, incarnation: u32) -> Option<&str> {
        let agent = self
            .agents
            .get_mut(station)
            .filter(|it| it.incarnation == incarnation)?;
        agent.stop();
        Some(&agent.name)
    }

    /// Returns the sockets of a machine's agent, if it has virtual NICs.
    pub(super) fn sockets(&self, station: usize, plan: &Plan) -> Option<Sockets> {
        if !self.site.options.has_own_networks() {
            return self.agents.get(station).map(|it| it.sockets.clone());
        }
        let mut sockets = Sockets::of(&self.site.folder, station).ok()?;
        // Only non-members have a link to their namespace, because the lab starts their clients and
        // services outside the container and moves them into the namespace.
        let link = self.site.folder.namespace(plan.machine_name(station)?);
        sockets.namespace = link.is_symlink().then_some(link);
        Some(sockets)
    }
}

/// The agent of one machine.
#[derive(Debug)]
struct Agent {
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
    node: PathBuf,
    addresses: PathBuf,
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

impl Agent {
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

    fn start(&mut self, site: &Site) -> Result<Readiness, LabError> {
        let folder = &site.folder;
        let errors = part_logs::open(&folder.log(&self.name))?;
        let log_length = errors.metadata().map_or(0, |it| it.len());
        let mut command = crate::local::bound_to_this(&site.options.program);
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
                self.station,
                self.incarnation,
                stdout,
                ready,
                site.inbox.clone(),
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
}

impl Drop for Agent {
    fn drop(&mut self) {
        self.stop();
    }
}

fn signal(child: &Child, signal: Signal) {
    // An agent that has already ended needs no signal.
    let _gone = kill_process_group(Pid::from_child(child), signal);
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
    station: usize,
    incarnation: u32,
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
