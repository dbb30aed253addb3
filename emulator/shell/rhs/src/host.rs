//! The resource host's main loop: reads commands, passes each to its resource's thread, and writes
//! reports.

use std::collections::BTreeMap;
use std::io;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Sender};
use std::sync::{Arc, Weak};
use std::thread;
use std::time::Duration;

use base::{CallId, EntryName, EntryScript, EntryScripts, HostId, NodeId, ResourceId, code};
use parking_lot::Mutex;
use resdll::protocol::Call;
use rustix::process::{Signal, set_parent_process_death_signal};
use top::rcm::{EntryPoint, EntryResult, HostCommand, HostReport, ResourceSpec};

use crate::instance::{Instance, Work};
use crate::monitor::Monitor;
use crate::outside::{FromLab, ToLab};
use crate::registry::{Registry, Watched};
use crate::{family, frames};

/// The start-up options of a resource host.
#[derive(Clone, Debug)]
pub struct Options {
    /// The node that it runs for.
    pub node: NodeId,
    /// The host's id on that node.
    pub host: HostId,
    /// The lab's socket, where resources acquire addresses and names; without it every request
    /// succeeds.
    pub outside: Option<PathBuf>,
    /// The socket of the machine's NIC agent; without it addresses exist only in the lab's model.
    pub adapters: Option<PathBuf>,
    /// The folder of the machine's registry; absent: it has none.
    pub registry: Option<PathBuf>,
    /// The command line of each service that is installed on the machine, by name.
    pub services: BTreeMap<String, String>,
    /// The socket of the machine's server service; without it shares exist only in the lab's model.
    pub server_service: Option<PathBuf>,
    /// The machine's network namespace, in which programs run; absent: that of this process.
    pub namespace: Option<PathBuf>,
    /// The user's cache directory, for the tools of resource DLLs.
    pub caches: Option<PathBuf>,
}

/// The state that the threads of a host share.
#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) options: Options,
    scripts: Mutex<EntryScripts>,
    /// Whether Offline waits for a program for as long as the node does.
    pub(crate) is_patient: AtomicBool,
    instances: Mutex<BTreeMap<ResourceId, Opened>>,
    watched: Mutex<Watched>,
    /// The monitor process of the host's resource DLL. There is at most one, because a DLL resource
    /// never shares a host.
    pub(crate) monitor: Mutex<Weak<Monitor>>,
}

/// Serves the node on standard input and output until the node closes them, then kills all programs
/// that this host has started.
///
/// # Errors
/// When the lab cannot be reached, or the node sends an invalid command.
pub fn run(options: Options) -> io::Result<()> {
    // Even a frozen host ends when its node does.
    set_parent_process_death_signal(Some(Signal::KILL))?;
    let shared = Arc::new(Shared {
        options,
        scripts: Mutex::default(),
        is_patient: AtomicBool::new(false),
        instances: Mutex::default(),
        watched: Mutex::default(),
        monitor: Mutex::default(),
    });
    watch_registry(&shared);
    listen_to_lab(&shared)?;
    shared.report(&HostReport::Started);
    let mut commands = io::stdin().lock();
    let served = loop {
        match frames::read(&mut commands) {
            Ok(Some(command)) => serve(&shared, command),
            Ok(None) => break Ok(()),
            Err(error) => break Err(error),
        }
    };
    if let Ok(mark) = std::env::var(family::HOST) {
        family::kill(family::HOST, &mark);
    }
    served
}

fn serve(shared: &Arc<Shared>, command: HostCommand) {
    match command {
        HostCommand::Call {
            call,
            resource,
            entry,
        } => pass_on(shared, call, resource, entry),
        HostCommand::Restore {
            resource,
            checkpoints,
        } => {
            let fails = shared.script(resource, EntryName::Online).fails_restore;
            let registry = shared.registry().filter(|_| !fails);
            let failed = shared
                .watched
                .lock()
                .restore(registry.as_ref(), resource, checkpoints);
            shared.report(&HostReport::Restored { resource, failed });
        }
        HostCommand::VirtualServer(server) => {
            for instance in shared.instances.lock().values() {
                let _closed = instance.work.send(Work::VirtualServer(server.clone()));
            }
        }
        HostCommand::DllReply { ticket, reply } => {
            if let Some(monitor) = shared.monitor.lock().upgrade() {
                monitor.send(ticket, Call::Reply(&reply));
            }
        }
        // The node handles these itself.
        HostCommand::Start | HostCommand::Kill => {}
    }
}

/// Hands a call to the thread of its resource.
fn pass_on(shared: &Arc<Shared>, call: CallId, resource: ResourceId, entry: EntryPoint) {
    if let EntryPoint::Open(spec) = &entry
        && let Err(error) = open(shared, resource, spec.clone())
    {
        eprintln!("{} cannot be opened: {error}", spec.name);
    }
    let mut instances = shared.instances.lock();
    let close = entry == EntryPoint::Close;
    let told = instances
        .get(&resource)
        .is_some_and(|it| it.work.send(Work::Call(call, entry)).is_ok());
    if close && let Some(closed) = instances.remove(&resource) {
        closed.closing.store(true, Ordering::Relaxed);
    }
    drop(instances);
    if !told {
        let result = EntryResult::Failure {
            code: code::RESOURCE_NOT_FOUND,
        };
        shared.returned(call, resource, result);
    }
}

/// The host's handle to an open resource.
#[derive(Debug)]
struct Opened {
    work: Sender<Work>,
    /// Set when the resource is closed; script calls that are still running are then killed.
    closing: Arc<AtomicBool>,
}

fn open(shared: &Arc<Shared>, resource: ResourceId, spec: ResourceSpec) -> io::Result<()> {
    let (to_instance, work) = mpsc::channel();
    let to_myself = to_instance.clone();
    let closing = Arc::new(AtomicBool::new(false));

    let instance = Instance::open(
        Arc::clone(shared),
        resource,
        spec,
        to_myself,
        Arc::clone(&closing),
    )?;
    shared.instances.lock().insert(
        resource,
        Opened {
            work: to_instance,
            closing,
        },
    );
    thread::spawn(move || instance.serve(&work));
    Ok(())
}

/// Receives faults from the lab on a thread, and exits the process when the lab disconnects.
fn listen_to_lab(shared: &Arc<Shared>) -> io::Result<()> {
    let Options {
        node,
        host,
        outside,
        ..
    } = &shared.options;
    let Some(path) = outside else {
        return Ok(());
    };
    let mut lab = UnixStream::connect(path)?;
    let node = *node;
    let host = *host;
    frames::write(&mut lab, &ToLab::Host { node, host })?;
    // Receive the active faults before accepting any call, or the first call would miss them.
    loop {
        match frames::read(&mut lab)?.ok_or(io::ErrorKind::UnexpectedEof)? {
            FromLab::Answer(_) => break,
            message => shared.handle_lab_message(message),
        }
    }
    let shared = Arc::clone(shared);
    thread::spawn(move || {
        while let Ok(Some(message)) = frames::read(&mut lab) {
            shared.handle_lab_message(message);
        }
        std::process::exit(1);
    });
    Ok(())
}

/// Starts a thread that reports changes to the checkpointed registry keys of online resources.
fn watch_registry(shared: &Arc<Shared>) {
    let Some(registry) = shared.registry() else {
        return;
    };
    let shared = Arc::clone(shared);
    thread::spawn(move || {
        loop {
            thread::sleep(LOOK_EVERY);
            for report in shared.watched.lock().look(&registry, None) {
                shared.report(&report);
            }
        }
    });
}

/// The polling interval for checkpoints; Windows Server is notified of every write instead.
const LOOK_EVERY: Duration = Duration::from_millis(200);

impl Shared {
    fn registry(&self) -> Option<Registry> {
        self.options.registry.as_deref().map(Registry::of)
    }

    /// Reports the changed checkpoints of a resource, and stops watching them.
    pub(crate) fn save(&self, resource: ResourceId) {
        if let Some(registry) = self.registry() {
            let mut watched = self.watched.lock();
            for report in watched.look(&registry, Some(resource)) {
                self.report(&report);
            }
            watched.forget(resource);
        }
    }

    /// Returns the fault script that the lab has set for an entry point of the resource.
    pub(crate) fn script(&self, resource: ResourceId, entry: EntryName) -> EntryScript {
        let scripts = self.scripts.lock();
        scripts.get(&(resource, entry)).copied().unwrap_or_default()
    }

    pub(crate) fn returned(&self, call: CallId, resource: ResourceId, result: EntryResult) {
        self.report(&HostReport::Returned {
            call,
            resource,
            result,
        });
    }

    /// Reports the result of a pending Online or Offline.
    pub(crate) fn finished(&self, resource: ResourceId, result: EntryResult) {
        self.report(&HostReport::Status {
            resource,
            result: Some(result),
        });
    }

    pub(crate) fn report(&self, report: &HostReport) {
        if frames::write(&mut io::stdout().lock(), report).is_err() {
            // The node is gone: standard input ends as well, and with it this process.
        }
    }

    fn handle_lab_message(&self, message: FromLab) {
        let tell = |resource: ResourceId, work: Work| {
            if let Some(instance) = self.instances.lock().get(&resource) {
                // The resource may have just been closed.
                let _closed = instance.work.send(work);
            }
        };
        match message {
            FromLab::Script { resource, script } => {
                let of_entry = |(entry, script)| ((resource, entry), script);
                self.scripts.lock().extend(script.into_iter().map(of_entry));
                tell(resource, Work::GoOn);
            }
            FromLab::Break(resource) => tell(resource, Work::Break),
            FromLab::Hang(resource) => tell(resource, Work::Hang),
            FromLab::Recover(resource) => tell(resource, Work::Recover),
            FromLab::RemoveShare(resource) => tell(resource, Work::RemoveShare),
            FromLab::Stopping => self.is_patient.store(true, Ordering::Relaxed),
            FromLab::Name { resource, report } => {
                // All hosts of the node receive the report; only the host that has the resource
                // acts.
                if self.instances.lock().contains_key(&resource) {
                    if let Some(account) = &report.account {
                        tell(resource, Work::Account(account.clone()));
                    }
                    let report = Box::new(report);
                    self.report(&HostReport::Name { resource, report });
                }
            }
            FromLab::Answer(_) | FromLab::Controlled(_) | FromLab::LogonReply(_) => {}
        }
    }
}
