//! Derives from a lab file the options that one of its nodes is started with.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::PathBuf;

use lab_plan::Plan;
use node::NodeConfig;
use runtime::{DiskPath, MountOptions, Options, ServerOptions};
use scsi::Lun;
use scsi::iscsi::chap::Credentials;

use crate::live::iqn;

/// The name of the folder with a machine's registry, in the folder of its database.
pub(crate) const REGISTRY_FOLDER: &str = "registry";

/// The node's settings that do not come from the lab file.
#[derive(Clone, Debug)]
pub struct NodeStart {
    /// The member's name.
    pub name: String,
    /// Folder of its database.
    pub folder: PathBuf,
    /// The socket of the fabric, the lab's software switch.
    pub fabric: PathBuf,
    /// The control socket at which it listens for administrators.
    pub control: PathBuf,
    /// The address of each array's iSCSI target, by the array's name.
    pub portals: BTreeMap<String, SocketAddr>,
    /// The credentials for each array that requires CHAP.
    pub chap: BTreeMap<String, Credentials>,
    /// The lab's socket to which resource hosts report what their resources provide, such as
    /// addresses and names.
    pub outside: Option<PathBuf>,
    /// The socket of the process that provides the machine's virtual NICs, at which IP addresses
    /// are added; absent without virtual NICs.
    pub adapters: Option<PathBuf>,
    /// The machine's network namespace, if it is not that of the node's process.
    pub namespace: Option<PathBuf>,
    /// The socket of the machine's server service (LanManServer); absent if it has none.
    pub server_service: Option<PathBuf>,
    /// The socket of the lab's service that mounts clustered disks; absent if no disk is mounted.
    pub mount_service: Option<PathBuf>,
    /// The `looksalive` executable.
    pub program: PathBuf,
    /// The value of the environment variable that marks the node's processes.
    pub mark: String,
    /// The instant from which the node's clock counts, in nanoseconds; absent for the node's start.
    pub epoch_nanos: Option<u64>,
    /// The speed of its clock, as a multiple of real time.
    pub speed: u32,
    /// Whether every health check is logged.
    pub trace_polls: bool,
    /// Whether every frame that it sends is reported to the lab.
    pub trace_frames: bool,
    /// The option that an administrator starts its service with.
    pub start: base::StartMode,
    /// The Windows Server release that the node emulates; absent for that in the lab file.
    pub release: Option<base::Generation>,
}

/// The error for a name that is not a member of the lab.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{name}` is not a member of the cluster; its members are {members}")]
pub struct UnknownNode {
    /// The requested name.
    pub name: String,
    /// A list of the members.
    pub members: String,
}

impl NodeStart {
    /// Returns the options of the node's process.
    ///
    /// # Errors
    /// When the lab has no such member.
    pub fn options(self, plan: &Plan) -> Result<Options, UnknownNode> {
        let found = plan.members.iter().find(|it| it.machine.name == self.name);
        let Some(member) = found else {
            return Err(UnknownNode {
                name: self.name,
                members: plan.names.nodes.join(", "),
            });
        };
        let adapters = member.machine.adapters.iter();
        let clock = runtime::Clock::start();
        let server = self.server_service.map(|socket| ServerOptions {
            socket,
            has_adapters: self.adapters.is_some(),
            namespace: self.namespace.clone(),
        });
        let mut rhs: Vec<OsString> = vec![self.program.into(), "rhs".into()];
        let about_machine = [
            ("--adapters", self.adapters),
            ("--namespace", self.namespace),
            ("--registry", Some(self.folder.join(REGISTRY_FOLDER))),
        ];
        for (flag, path) in about_machine {
            rhs.extend(path.into_iter().flat_map(|path| [flag.into(), path.into()]));
        }
        for (name, command) in &member.machine.services {
            rhs.extend(["--service".into(), format!("{name}={command}").into()]);
        }
        let can_mount = self.mount_service.is_some();
        let file_systems = crate::mounts::disks(plan).filter(|_| can_mount);
        let users = plan
            .disks
            .iter()
            .filter_map(|it| mount_user(it, &member.machine));
        Ok(Options {
            config: NodeConfig {
                me: member.id,
                interfaces: adapters.map(|(network, _)| *network).collect(),
                file_systems: file_systems.map(|it| it.id).collect(),
                generation: self.release.unwrap_or(member.version),
                start: self.start,
                trace_polls: self.trace_polls,
                defaults: plan.defaults.clone(),
                setup: None,
            },
            working_directory: plan.programs.start_at_node.then(|| self.folder.clone()),
            folder: self.folder,
            fabric: self.fabric,
            control: self.control,
            disks: disks(plan, &self.portals, &self.chap),
            mounts: MountOptions {
                service: self.mount_service,
                users: users.collect(),
                shared: crate::mounts::shared(plan).map(|it| it.id).collect(),
            },
            rhs,
            outside: self.outside,
            trace_frames: self.trace_frames,
            server,
            mark: self.mark,
            epoch_nanos: self.epoch_nanos.unwrap_or(clock.epoch_nanos()),
            speed: self.speed,
        })
    }
}

/// Returns the user of the programs that work on a mounted disk, if the lab file names one.
fn mount_user(
    disk: &lab_plan::Disk,
    machine: &lab_plan::Machine,
) -> Option<(base::DiskId, String)> {
    let user = disk.mount.as_ref()?.user.as_ref();
    Some((disk.id, user.or(machine.software.user.as_ref())?.clone()))
}

fn disks(
    plan: &Plan,
    portals: &BTreeMap<String, SocketAddr>,
    chap: &BTreeMap<String, Credentials>,
) -> BTreeMap<base::DiskId, DiskPath> {
    let path = |disk: &lab_plan::Disk| {
        let array = plan.arrays.get(disk.array)?;
        let path = DiskPath {
            portal: *portals.get(&array.name)?,
            target: iqn(array),
            credentials: chap.get(&array.name).cloned(),
            lun: Lun(disk.lun),
        };
        Some((disk.id, path))
    };
    plan.disks.iter().filter_map(path).collect()
}
