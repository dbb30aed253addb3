//! Builds the configuration with which the container of one machine is created.
//!
//! A container has either the user's image, into which our program (`looksalive`) is mounted, or
//! the default image, which has only our program and its libraries.

use std::collections::HashMap;
use std::fs;
use std::path::{Path, PathBuf};

use bollard::models::{
    ContainerCreateBody, DeviceMapping, HealthConfig, HostConfig, ImageConfig, Mount,
    MountBindOptions, MountBindOptionsPropagationEnum as Propagation, MountType, ResourcesUlimits,
};
use rhs::family;
use rhs::launch::{Launch, mount_table};
use rustix::process::{Resource, getrlimit};

use super::engine::Nature;
use super::{
    DockerOptions, LAB_LABEL, MACHINE_LABEL, MACHINES, ROOT, ROOT_LABEL, TUN, image, inject,
    portal, portal_socket, user,
};
use crate::binds::Bind;
use crate::live::nics;
use crate::machine::MachineId;
use crate::wanted::Wanted;
use crate::{LabError, LabFolder};

/// The directories with this computer's programs and libraries. They are mounted read-only into
/// containers of the default image.
pub(super) const PROGRAMS: [&str; 7] = [
    "/usr",
    "/bin",
    "/sbin",
    "/lib",
    "/lib32",
    "/lib64",
    "/etc/alternatives",
];
/// The name of the default image's `/etc/passwd` in the lab's folder.
pub(super) const ACCOUNTS: &str = "passwd";
/// The path at which a container sees the lab file's directory if it has the user's image or runs
/// programs as other users. At its original path that directory might hide files of the image, or
/// make a parent of the node's folder inaccessible.
const LAB_DIRECTORY: &str = "/.looksalive-lab";
/// Environment variables with which an image would load its libraries into our program. They are
/// withheld from our program, and passed to the image's own programs.
pub(super) const PRELOADS: [&str; 2] = ["LD_PRELOAD", "LD_AUDIT"];
/// The engine counts processors in billionths.
const NANO: i64 = 1_000_000_000;

/// The inputs for the configuration of one container.
pub(super) struct Spec<'a> {
    pub(super) lab: &'a LabFolder,
    pub(super) wanted: &'a Wanted,
    pub(super) docker_options: &'a DockerOptions,
    pub(super) nature: &'a Nature,
    /// The name of its image.
    pub(super) image: &'a str,
    /// The settings of that image, if it is the user's.
    pub(super) config: Option<&'a ImageConfig>,
}

impl Spec<'_> {
    pub(super) fn body(&self) -> Result<ContainerCreateBody, LabError> {
        let program = match self.is_injected() {
            true => inject::PROGRAM,
            false => image::PROGRAM,
        };
        let mut body = ContainerCreateBody {
            hostname: Some(self.wanted.name.clone()),
            user: Some(if self.switches_user() {
                ROOT.to_owned()
            } else {
                user(self.nature)
            }),
            env: Some(self.environment()),
            entrypoint: Some(vec![program.to_owned()]),
            cmd: Some(self.command()?),
            image: Some(self.image.to_owned()),
            working_dir: Some("/".to_owned()),
            labels: Some(self.labels()),
            network_disabled: Some(true),
            healthcheck: Some(self.health(program)),
            host_config: Some(self.host_config()),
            ..ContainerCreateBody::default()
        };
        if self.wanted.software.egress {
            super::egress::connect(&mut body, self.lab);
        }
        Ok(body)
    }

    /// Returns whether our program is mounted into the container, and is not that of its image.
    fn is_injected(&self) -> bool {
        self.config.is_some() || self.docker_options.is_kept
    }

    /// Returns whether the agent starts as root to get capabilities, and then becomes the lab's
    /// user.
    fn switches_user(&self) -> bool {
        user(self.nature) != ROOT
    }

    /// Returns the engine's health check. The lab runs the user's, and this one shows its result in
    /// `docker ps`.
    fn health(&self, program: &str) -> HealthConfig {
        let Some(check) = self.wanted.software.boot.active_healthcheck() else {
            return HealthConfig {
                test: Some(vec!["NONE".to_owned()]),
                ..HealthConfig::default()
            };
        };
        let file = self
            .lab
            .health_file(&self.wanted.name)
            .display()
            .to_string();
        HealthConfig {
            test: Some(
                ["CMD", program, "supervise", "--exists", &file]
                    .map(str::to_owned)
                    .into(),
            ),
            interval: check.interval.as_nanos().try_into().ok(),
            start_period: check.start_period.as_nanos().try_into().ok(),
            retries: Some(check.retries.into()),
            ..HealthConfig::default()
        }
    }

    /// Returns the settings with which commands are started in the container.
    pub(super) fn launch(&self) -> Result<Launch, LabError> {
        let mut launch = self.wanted.launch.clone();
        launch.container = self.socket("exec")?;
        launch.reachable.clear();
        let beside = launch.environment.get_mut(base::LAB_DIRECTORY);
        if let Some(directory) = beside.filter(|_| !self.is_plain()) {
            LAB_DIRECTORY.clone_into(directory);
        }
        let Some(config) = self.config else {
            return Ok(launch);
        };
        let options = self.docker_options;
        let is_root = user(self.nature) == ROOT;
        // A disk that an ordinary user has mounted is closed to all other users.
        let has_mounts = options.has_mounts && self.wanted.is_in_cluster;
        let is_foreign = !is_root && !has_mounts;
        let of_image = config
            .user
            .clone()
            .filter(|it| (is_root || is_foreign) && !it.is_empty());
        launch.user = launch
            .user
            .or(of_image)
            .or(is_foreign.then(|| "0".to_owned()));
        // The lab's user could not remove what other users leave in the node's directory.
        let workdir = config.working_dir.as_deref().filter(|it| !it.is_empty());
        if let Some(directory) = workdir.or(is_foreign.then_some("/")) {
            (launch.directory, launch.is_directory_of_programs) = (directory.into(), true);
        }
        for (name, value) in self.preloads() {
            launch
                .environment
                .entry(name.to_owned())
                .or_insert(value.to_owned());
        }
        Ok(launch)
    }

    fn socket(&self, what: &str) -> Result<Option<PathBuf>, LabError> {
        let socket = |station| self.lab.part_socket(&format!("{what}-{station}"));
        self.wanted.station().map(socket).transpose()
    }

    fn preloads(&self) -> impl Iterator<Item = (&str, &str)> {
        let variables = self.config.iter().flat_map(|it| it.env.iter().flatten());
        let variables = variables.filter_map(|it| it.split_once('='));
        variables.filter(|(name, _)| PRELOADS.contains(name))
    }

    fn environment(&self) -> Vec<String> {
        let mut environment = vec![
            format!("{}={}", family::LAB, self.lab.uid()),
            format!("{}={}", family::NODE, self.lab.mark(&self.wanted.name)),
        ];
        environment.extend(self.preloads().map(|(name, _)| format!("{name}=")));
        // The image of a snapshot may be an export, which has only files.
        let is_free = |variable: &&String| {
            let name = variable.split('=').next().unwrap_or_default();
            !PRELOADS.contains(&name) && ![family::LAB, family::NODE].contains(&name)
        };
        let of_image = self.config.iter().flat_map(|it| it.env.iter().flatten());
        environment.extend(of_image.filter(is_free).cloned());
        let path = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
        environment.extend(self.config.is_none().then(|| path.to_owned()));
        environment
    }

    /// Returns the arguments of the container's first process.
    fn command(&self) -> Result<Vec<String>, LabError> {
        let lab = self.lab;
        let wanted = self.wanted;
        let path = |path: PathBuf| path.display().to_string();
        let socket = |array: usize| path(portal_socket(&lab.sockets(), array));
        let mut protocol = vec!["machine".to_owned(), wanted.name.clone()];
        let mut add = |flag: &str, value| protocol.extend([flag.to_owned(), value]);
        add("--lab", path(lab.sockets().join(MACHINES)));
        let reach = |array| format!("{}={}", portal(array), socket(array));
        match wanted.id {
            MachineId::Node(_) if !self.docker_options.adapters => {
                (0..self.docker_options.arrays).for_each(|array| add("--reach", reach(array)));
            }
            MachineId::Array(array) if self.docker_options.external.get(array) == Some(&true) => {
                add("--reach", reach(array));
            }
            MachineId::Array(array) => {
                add("--offer", format!("{}={}", socket(array), portal(array)))
            }
            MachineId::Other(_) => {
                let directories = wanted.software.tmpfs.keys();
                directories.for_each(|it| add("--tmpfs", it.clone()));
            }
            MachineId::Node(_) => {}
        }
        for (directory, options) in &wanted.software.tmpfs {
            let mode = options.split(',').find_map(|it| it.strip_prefix("mode="));
            add("--mode", format!("{}={directory}", mode.unwrap_or("1777")));
        }
        add("--log", path(lab.log(&wanted.name)));
        if let Some(station) = wanted.station() {
            add("--network", path(super::network_socket(lab, station)?));
        }
        if self.docker_options.relays_kdc {
            add(
                "--reach",
                format!(
                    "{}={}",
                    super::KDC,
                    path(lab.part_socket(super::KDC_SOCKET)?)
                ),
            );
        }
        if self.switches_user() {
            add("--user", user(self.nature));
        }
        if let Some(socket) = self.socket("exec")? {
            add("--commands", path(socket));
        }
        if self.docker_options.adapters {
            protocol.push("--".to_owned());
            let agent = match wanted.id {
                MachineId::Node(node) => nics::agent_arguments(lab, &wanted.name, node.index()),
                MachineId::Other(station) => nics::agent_arguments(lab, &wanted.name, station),
                MachineId::Array(array) => nics::array_arguments(lab, &wanted.name, portal(array)),
            }?;
            protocol.extend(agent.iter().map(|it| it.to_string_lossy().into_owned()));
        }
        Ok(protocol)
    }

    fn labels(&self) -> HashMap<String, String> {
        let root = self.lab.path().parent().unwrap_or(Path::new("/"));
        HashMap::from([
            (LAB_LABEL.to_owned(), self.lab.uid().to_string()),
            (ROOT_LABEL.to_owned(), root.display().to_string()),
            (MACHINE_LABEL.to_owned(), self.wanted.name.clone()),
        ])
    }

    fn host_config(&self) -> HostConfig {
        // Only a plain container is confined. Any other keeps the default capabilities, since the
        // user's software may switch users and change the owners of files.
        let is_confined = self.is_plain();
        let mut options = vec!["label=disable".to_owned()];
        options.extend(is_confined.then(|| "no-new-privileges".to_owned()));
        let mut needed = vec!["NET_ADMIN"];
        needed.extend(self.docker_options.adapters.then_some("NET_RAW"));
        needed.extend(["SETUID", "SETGID"].iter().filter(|_| self.switches_user()));
        let mut sysctls = self
            .docker_options
            .adapters
            .then(sysctls)
            .unwrap_or_default();
        sysctls.extend(self.wanted.software.sysctls.clone());
        let added = self.wanted.software.capabilities.iter().cloned();
        HostConfig {
            network_mode: Some("none".to_owned()),
            mounts: Some(self.mounts()),
            cap_drop: is_confined.then(|| vec!["ALL".to_owned()]),
            cap_add: Some(needed.into_iter().map(str::to_owned).chain(added).collect()),
            devices: Path::new(TUN).exists().then(|| vec![tun()]),
            privileged: Some(false),
            security_opt: Some(options),
            ulimits: Some(limits()),
            nano_cpus: self.processors().map(|it| i64::from(it) * NANO),
            // Opt out of user remapping, or the container's files would not belong to the lab's
            // user.
            userns_mode: self.nature.is_remapped.then(|| "host".to_owned()),
            sysctls: Some(sysctls),
            tmpfs: Some(self.wanted.software.tmpfs.clone().into_iter().collect()),
            shm_size: self
                .wanted
                .software
                .shared_memory
                .and_then(|it| it.try_into().ok()),
            ..HostConfig::default()
        }
    }

    /// Returns the container's mounts. A bind of the machine replaces a standard mount with the
    /// same target, because an engine refuses two mounts on one target.
    fn mounts(&self) -> Vec<Mount> {
        let lab = self.lab;
        let wanted = self.wanted;
        let written = [lab.sockets(), wanted.folder.clone(), lab.log(&wanted.name)];
        let read = [
            lab.lab_file(),
            lab.launch_file(&wanted.name),
            lab.chap_file(),
            lab.keytab(),
        ];
        let mut own: Vec<Bind> = written.iter().map(|it| bind(it, it, false)).collect();
        own.extend(
            read.iter()
                .filter(|it| it.exists())
                .map(|it| bind(it, it, true)),
        );
        let external = lab.external();
        let logs_in = matches!(wanted.id, MachineId::Node(_)) && external.exists();
        own.extend(logs_in.then(|| bind(&external, &external, true)));
        own.extend(self.programs());
        own.retain(|own| wanted.binds.iter().all(|it| it.target != own.target));
        let table = mount_table::read().unwrap_or_default();
        let binds = wanted.binds.iter();
        let binds = binds.map(|it| mount(it, it.source.is_dir() && propagates(&table, &it.source)));
        own.iter().map(|it| mount(it, false)).chain(binds).collect()
    }

    /// Returns the bind mounts for the programs that the image lacks, and for the lab file's
    /// directory.
    fn programs(&self) -> Vec<Bind> {
        let injected = || bind(&self.lab.injected(), inject::DIRECTORY, true);
        let mut binds = Vec::from_iter(self.is_injected().then(injected));
        if self.config.is_none() {
            let shared = PROGRAMS.iter().chain(&["/etc/group"]).map(Path::new);
            binds.extend(shared.filter(|it| it.exists()).map(|it| bind(it, it, true)));
            binds.push(bind(&self.lab.path().join(ACCOUNTS), "/etc/passwd", true));
        }
        binds.extend(self.docker_options.lab_directory.as_deref().and_then(|it| {
            if !self.is_plain() {
                return Some(bind(it, LAB_DIRECTORY, true));
            }
            // Skip `/`, over which an engine cannot mount anything.
            (it.parent().is_some() && !super::is_shared(it)).then(|| bind(it, it, true))
        }));
        binds
    }

    /// Returns whether the container uses the default image and runs no programs as other users.
    fn is_plain(&self) -> bool {
        self.config.is_none() && !self.wanted.has_users
    }

    /// Returns the container's CPU limit, capped because Docker refuses more CPUs than there are.
    fn processors(&self) -> Option<u32> {
        let wants = self.wanted.processors?;
        let name = &self.wanted.name;
        match self.nature.processors {
            _ if !self.nature.limits_processors => {
                let text = format!("{name} asks for {wants} CPUs, but this engine limits none");
                (self.docker_options.progress)(&text);
                None
            }
            Some(most) if wants > most => {
                let text = format!("{name} asks for {wants} CPUs and gets the {most} that exist");
                (self.docker_options.progress)(&text);
                Some(most)
            }
            _ => Some(wants),
        }
    }
}

fn tun() -> DeviceMapping {
    DeviceMapping {
        path_on_host: Some(TUN.to_owned()),
        path_in_container: Some(TUN.to_owned()),
        cgroup_permissions: Some("rw".to_owned()),
    }
}

/// Returns the sysctls that make a machine answer ARP only on the adapter that has the address, as
/// Windows does, and that let its echo service use a privileged port.
fn sysctls() -> HashMap<String, String> {
    let sysctls = [
        ("net.ipv4.conf.all.arp_ignore", "1"),
        ("net.ipv4.ip_unprivileged_port_start", "0"),
    ];
    HashMap::from(sysctls.map(|(name, value)| (name.to_owned(), value.to_owned())))
}

/// Returns this process's limits as ulimits, since an engine's defaults may exceed what the engine
/// can grant. For Podman's sake, the limit on processes is capped at the kernel's `pid_max`.
pub(super) fn limits() -> Vec<ResourcesUlimits> {
    let numbers = fs::read_to_string("/proc/sys/kernel/pid_max");
    let numbers = numbers.ok().and_then(|it| it.trim().parse().ok());
    let limit = |(name, which, most): (&str, Resource, i64)| {
        let limit = getrlimit(which);
        let count = |it: u64| i64::try_from(it).map_or(most, |it| it.min(most));
        let hard = limit.maximum.map(count);
        Some(ResourcesUlimits {
            name: Some(name.to_owned()),
            soft: limit.current.map(count).or(hard),
            hard: Some(hard?),
        })
    };
    let processes = ("nproc", Resource::Nproc, numbers.unwrap_or(i64::MAX));
    let files = ("nofile", Resource::Nofile, i64::MAX);
    [files, processes].into_iter().filter_map(limit).collect()
}

fn bind(source: &Path, target: impl AsRef<Path>, read_only: bool) -> Bind {
    Bind {
        source: source.to_owned(),
        target: target.as_ref().to_owned(),
        read_only,
    }
}

fn mount(bind: &Bind, is_slave: bool) -> Mount {
    Mount {
        target: Some(bind.target.display().to_string()),
        source: Some(bind.source.display().to_string()),
        typ: Some(MountType::BIND),
        read_only: Some(bind.read_only),
        bind_options: is_slave.then(|| MountBindOptions {
            propagation: Some(Propagation::RSLAVE),
            ..MountBindOptions::default()
        }),
        ..Mount::default()
    }
}

/// Returns whether a path is on a shared or slave mount. Engines refuse `rslave` for any other
/// mount, from which nothing could propagate anyway.
fn propagates(table: &[mount_table::Mount], path: &Path) -> bool {
    mount_table::containing(table, path).is_some_and(|it| it.is_shared || it.is_slave)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_nearest_mount_above_a_path_decides_whether_mounts_propagate() {
        let table = [("/", false), ("/lab", true), ("/lab/private", false)];
        let table = table.map(|(path, is_shared)| mount_table::Mount {
            path: path.into(),
            is_shared,
            is_slave: false,
        });
        assert!(propagates(&table, Path::new("/lab/disk")));
        assert!(!propagates(&table, Path::new("/lab/private/disk")));
        assert!(!propagates(&table, Path::new("/labs")));
    }
}
