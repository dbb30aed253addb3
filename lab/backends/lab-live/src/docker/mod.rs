//! Backend `docker`: machines are containers of Docker or Podman.
//!
//! A machine's image is either the user's, into which our program is injected, or the default
//! image, which has the running program with its libraries. With the default image, resources run
//! this computer's own programs, mounted read-only. Containers are attached to none of the engine's
//! networks unless they have `egress`; they reach the lab over sockets in the lab's folder, which
//! is mounted at the same path. Every container is labelled with the lab's unique id, so that the
//! leftovers of a killed lab can be found.

mod agent;
mod archive;
mod build;
mod commands;
mod container;
mod context;
pub(crate) mod egress;
mod engine;
mod identity;
mod image;
mod image_ledger;
mod inject;
pub(crate) mod kept;
mod line;
mod listing;
mod origins;
pub(crate) mod parts;
mod protocol;
mod pull;
pub(crate) mod relay;
mod saved;
mod spec;
mod start;
mod sweep;
mod tags;
mod transfer;
pub(crate) mod update;
mod users;
mod volumes;

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::thread;

use lab_plan::Plan;

use crate::ledger::Ledger;
use crate::live::Input;
use crate::machine::{Machine, MachineFactory, MachineId, Reach};

use crate::wanted::Wanted;
use crate::{LabError, LabFolder, Uid, part_logs};
pub use agent::{MachineOptions, run_machine};
pub use archive::{restore_volume, save_volume};
use container::Container;
use engine::{Engine, Nature};
pub use identity::check_engine;
pub use image::PROGRAM;
use kept::Origins;
use line::{Line, Lines};
pub use saved::{SavedImage, image_name, saved_image};
use spec::Spec;
use start::Bodies;
pub(crate) use sweep::{collect, halt, remove};

/// Label with the lab's unique id.
const LAB_LABEL: &str = "looksalive.lab";
/// Label with the root folder that contains the lab's folder.
const ROOT_LABEL: &str = "looksalive.root";
/// Label with the machine's name.
const MACHINE_LABEL: &str = "looksalive.machine";
/// Label of images: the hash of their content.
const IMAGE_LABEL: &str = "looksalive.image";

/// The device that a container needs in order to create virtual network adapters.
const TUN: &str = "/dev/net/tun";
/// The port of the first storage array's iSCSI target; later arrays count up from it. It is the
/// same on the array's machine and on each node's machine, where a relay listens at it.
const PORTAL: u16 = 3_260;

/// The address at which a container reaches a KDC on this computer, and the socket of that relay.
pub(crate) const KDC: &str = "127.0.0.88:88";
pub(crate) const KDC_SOCKET: &str = "kdc";

/// Checks that containers can have virtual NICs; the error has the fix.
pub(crate) fn check_adapters() -> Result<(), String> {
    Path::new(TUN)
        .exists()
        .then_some(())
        .ok_or_else(|| format!("there is no {TUN}; fix it with: modprobe tun"))
}

/// Returns the socket at which a container hands out sockets of its network.
pub(crate) fn network_socket(lab: &LabFolder, station: usize) -> Result<PathBuf, LabError> {
    lab.part_socket(&format!("network-{station}"))
}

/// Checks that a container engine answers on this computer.
///
/// # Errors
/// The sockets that were tried, each with its error.
pub fn missing_engine() -> Result<(), String> {
    match Engine::connect() {
        Ok(_) => Ok(()),
        Err(LabError::NoEngine(why)) => Err(why),
        Err(error) => Err(error.to_string()),
    }
}

/// Returns how many CPUs a container may use: the engine's count, or this process's if no engine
/// answers.
#[must_use]
pub fn processors() -> u32 {
    let told = Engine::connect().and_then(|engine| engine.nature());
    told.ok().and_then(|it| it.processors).unwrap_or_else(|| {
        let own = thread::available_parallelism().map_or(1, usize::from);
        u32::try_from(own).unwrap_or(u32::MAX)
    })
}

/// Returns the names of a lab's images that the engine would have to pull; empty if no engine
/// answers.
#[must_use]
pub fn missing_images(plan: &Plan) -> BTreeSet<&str> {
    let names = plan
        .machines()
        .filter(|it| it.software.build.is_none())
        .filter_map(|it| it.software.image.as_deref());
    let mut names: BTreeSet<&str> = names.collect();
    let engine = names.first().and_then(|_| Engine::connect().ok());
    names.retain(|name| engine.iter().any(|it| matches!(it.image(name), Ok(None))));
    names
}

/// Returns whether a rootless engine answers.
pub(crate) fn is_rootless() -> bool {
    let nature = Engine::connect().and_then(|engine| engine.nature());
    nature.is_ok_and(|it| it.is_rootless)
}

/// Returns whether this path of this computer is mounted into containers of the default image.
pub(crate) fn is_shared(path: &Path) -> bool {
    spec::PROGRAMS.iter().any(|it| path.starts_with(it))
}

/// The options for a lab's containers.
#[derive(Debug)]
pub(crate) struct DockerOptions {
    /// The `looksalive` executable.
    pub(crate) program: PathBuf,
    /// The number of arrays.
    pub(crate) arrays: usize,
    /// The users that resources run their programs as.
    pub(crate) users: BTreeSet<String>,
    /// For each array, whether its iSCSI target is one that the lab does not run.
    pub(crate) external: Vec<bool>,
    /// Whether nodes have a NIC for each of their networks, and the cluster's virtual adapter.
    pub(crate) adapters: bool,
    /// The subnets of the lab, each after the name of its network.
    pub(crate) subnets: Vec<(String, (Ipv4Addr, u8))>,
    /// The directory of the lab file, if machines have to see it.
    pub(crate) lab_directory: Option<PathBuf>,
    /// The base of relative paths in the lab file.
    pub(crate) file_directory: Option<PathBuf>,
    /// Whether members mount disks.
    pub(crate) has_mounts: bool,
    /// Whether machines must see file systems that the lab mounts after their start.
    pub(crate) needs_propagation: bool,
    /// Whether the containers outlast the lab's daemon, and so may meet a later release.
    pub(crate) is_kept: bool,
    /// Whether machines reach the KDC at [`KDC`].
    pub(crate) relays_kdc: bool,
    /// Receives progress messages about slow steps.
    pub(crate) progress: fn(&str),
}

/// Machines that are containers.
#[derive(Debug)]
pub(crate) struct Docker {
    engine: Engine,
    docker_options: DockerOptions,
    /// The lab's queue for what happens to a machine without the lab causing it.
    inbox: Sender<Input>,
    sockets: PathBuf,
    /// The address at which this computer reaches each array, by the array's index.
    portals: BTreeMap<usize, SocketAddr>,
}

impl Docker {
    /// Connects to the first engine that answers.
    ///
    /// # Errors
    /// None answers.
    pub(crate) fn new(
        docker_options: DockerOptions,
        inbox: Sender<Input>,
    ) -> Result<Self, LabError> {
        Ok(Self {
            engine: Engine::connect()?,
            docker_options,
            inbox,
            sockets: PathBuf::new(),
            portals: BTreeMap::new(),
        })
    }

    /// Creates the files that the containers mount, and returns their configurations.
    fn prepare(
        &self,
        lab: &LabFolder,
        wanted: &mut [Wanted],
        origins: &Origins,
    ) -> Result<Bodies, LabError> {
        let nature = self.engine.nature()?;
        let program = &self.docker_options.program;
        let accounts = lab.path().join(spec::ACCOUNTS);
        users::write_accounts(&accounts).map_err(LabError::path("write to", &accounts))?;
        if self.docker_options.is_kept || origins.values().any(|it| it.config.is_some()) {
            inject::prepare(program, &lab.injected()).map_err(LabError::path("copy", program))?;
        }
        let mut bodies = Vec::new();
        for wanted in wanted {
            let unknown = || LabError::process(&wanted.name, "its image is not recorded");
            let origin = origins.get(&wanted.name).ok_or_else(unknown)?;
            let config = origin.config.as_ref();
            let boot = &mut wanted.software.boot;
            wanted.stop_signal = config.and_then(|it| it.stop_signal.clone());
            let runs_image = !wanted.is_in_cluster;
            if let Some(config) = config.filter(|_| runs_image || !boot.command().is_empty()) {
                commands::complete(boot, config);
            }
            let spec = Spec {
                lab,
                wanted,
                docker_options: &self.docker_options,
                nature: &nature,
                image: &origin.image,
                config,
            };
            wanted.install(lab, &spec.launch()?)?;
            part_logs::open(&lab.log(&wanted.name))?;
            bodies.push((wanted.name.clone(), spec.body()?));
        }
        Ok(bodies)
    }

    /// Checks inside the running containers that the configured users exist. A resource's user has
    /// to exist on only one member, since the other members may not be possible owners of the
    /// resource.
    fn check_users(
        &self,
        lab: &LabFolder,
        wanted: &[Wanted],
        lines: &Lines,
    ) -> Result<(), LabError> {
        let has = |machine: &Wanted, user: &String| {
            let (Some(image), Some((_, line))) =
                (&machine.software.image, lines.get(&machine.name))
            else {
                return Ok(());
            };
            line.begun(container::START_MAX);
            let mut launch = lab.launch(&machine.name, vec![inject::PROGRAM.to_owned()])?;
            launch.user = Some(user.clone());
            let because =
                |why| LabError::Missing(format!("`user: {user}` in image {image}: {why}"));
            launch.check(&self.docker_options.program).map_err(because)
        };
        for machine in wanted {
            machine
                .software
                .user
                .iter()
                .try_for_each(|it| has(machine, it))?;
        }
        self.docker_options.users.iter().try_for_each(|user| {
            let members = wanted
                .iter()
                .filter(|it| matches!(it.id, MachineId::Node(_)));
            let mut answers = members.map(|it| has(it, user));
            let first = answers.next().unwrap_or(Ok(()));
            first.or_else(|why| answers.find(Result::is_ok).unwrap_or(Err(why)))
        })
    }
}

/// Returns the user that containers run as, so that their files belong to the lab's user.
fn user(nature: &Nature) -> String {
    if nature.is_rootless {
        return ROOT.to_owned();
    }
    let user = rustix::process::getuid();
    let group = rustix::process::getgid();
    format!("{}:{}", user.as_raw(), group.as_raw())
}

/// The root user and group. Only a container that runs as root gets capabilities.
const ROOT: &str = "0:0";
/// The name of the socket at which the lab listens for its containers.
const MACHINES: &str = "machines";

impl MachineFactory for Docker {
    fn make(
        &mut self,
        folder: &LabFolder,
        wanted: &mut [Wanted],
        ledger: &mut Ledger,
    ) -> Result<Vec<Box<dyn Machine>>, LabError> {
        self.engine.claim(folder)?;
        self.sockets = folder.sockets();
        if self.docker_options.adapters {
            check_adapters().map_err(LabError::NoAdapters)?;
        }
        let origins = self.origins(folder, wanted, ledger)?;
        let bodies = self.prepare(folder, wanted, &origins)?;
        self.check_egress(folder, &bodies, ledger)?;
        let line = |it: &Wanted| (it.name.clone(), (it.id, Arc::new(Line::default())));
        let lines: Lines = wanted.iter().map(line).collect();
        let socket = folder.part_socket(MACHINES)?;
        line::listen(&socket, lines.clone(), self.inbox.clone())
            .map_err(LabError::path("listen at", &socket))?;
        self.start_all(folder, bodies, &origins, ledger)?;
        if self.docker_options.is_kept {
            kept::note_created(&self.engine, folder, origins)?;
        }
        self.check_users(folder, wanted, &lines)?;
        let machine = |wanted: &Wanted| -> Option<Box<dyn Machine>> {
            let (_, line) = lines.get(&wanted.name)?;
            let name = container_name(folder.uid(), &wanted.name);
            let inbox = self.inbox.clone();
            let machine = wanted.name.clone();
            let report = move |why| drop(inbox.send(Input::EngineError(machine.clone(), why)));
            Some(Box::new(Container::new(
                name,
                folder.mark(&wanted.name),
                self.engine.clone(),
                Arc::clone(line),
                report,
            )))
        };
        Ok(wanted.iter().filter_map(machine).collect())
    }

    fn listen(&self, array: usize) -> SocketAddr {
        portal(array)
    }

    fn reach(&mut self, array: usize, listens: SocketAddr) -> Result<Reach, LabError> {
        let from_here = match self.portals.get(&array) {
            Some(known) => *known,
            None => {
                let any = SocketAddr::from(([127, 0, 0, 1], 0));
                let socket = portal_socket(&self.sockets, array);
                let made = relay::reach(any, socket, loopback::Users::from_environment());
                made.map_err(LabError::system("cannot offer an array on loopback"))?
            }
        };
        self.portals.insert(array, from_here);
        Ok(Reach {
            from_nodes: listens,
            from_here,
        })
    }

    fn reach_external(&mut self, array: usize, from_here: SocketAddr) -> Result<Reach, LabError> {
        let socket = portal_socket(&self.sockets, array);
        relay::offer(&socket, from_here).map_err(LabError::path("listen at", &socket))?;
        Ok(Reach {
            from_nodes: portal(array),
            from_here,
        })
    }
}

/// Returns the loopback address at which an array's target listens on the array's machine. Nodes
/// reach the target at the same address on their own machines, through a relay.
fn portal(array: usize) -> SocketAddr {
    let port = u16::try_from(array).map_or(PORTAL, |it| PORTAL.saturating_add(it));
    SocketAddr::from(([127, 0, 0, 1], port))
}

/// Calls the engine for each item at once. Returns all results, or the first error.
fn in_parallel<T: Send, R: Send>(
    items: impl IntoIterator<Item = T>,
    call: impl Fn(T) -> Result<R, LabError> + Sync,
) -> Result<Vec<R>, LabError> {
    thread::scope(|scope| {
        let threads = Vec::from_iter(items.into_iter().map(|it| scope.spawn(|| call(it))));
        let ended = threads.into_iter().map(|it| match it.join() {
            Ok(result) => result,
            Err(panic) => std::panic::resume_unwind(panic),
        });
        ended.collect()
    })
}

fn portal_socket(sockets: &Path, array: usize) -> PathBuf {
    sockets.join(format!("portal-{array}"))
}

fn container_name(lab: &Uid, machine: &str) -> String {
    format!("looksalive-{lab}-{machine}")
}
