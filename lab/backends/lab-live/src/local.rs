//! Backend `local`: machines are processes of this computer, without privileges.
//!
//! A process of a lab is killed when the thread that runs the lab ends, so no lab outlives its
//! daemon, not even a frozen one.

use std::fs::{self, File};
use std::io::Read;
use std::net::SocketAddr;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use lab_file::model::Boot;
use rhs::launch::Launch;
use rhs::launch::mounts::View;
use rhs::launch::overlay::Overlays;
use rustix::process::Signal;

use crate::binds::Bind;
use crate::holder::Holder;
use crate::ledger::{Ledger, LedgerEntry};
use crate::machine::{Activity, Machine, Machines, Part, Reach};

use crate::programs::Programs;
use crate::wanted::Wanted;
use crate::{LabError, LabFolder, cgroup, mounts, shared_memory};

/// The directory of the lab's folder in which each machine sees the changes of its overlays.
const CHANGES: &str = "changes";

/// Machines that are processes.
#[derive(Debug)]
pub(crate) struct Local {
    /// The `looksalive` executable.
    pub(crate) program: PathBuf,
    /// Machines have virtual NICs.
    pub(crate) has_adapters: bool,
    /// Whether each machine has its own working directory and `/run`.
    pub(crate) has_own_directories: bool,
    /// Whether the lab tests an application's data. If so, what a machine writes outside its
    /// clustered disks is private to that machine.
    pub(crate) has_data: bool,
}

impl Local {
    fn machine(
        &self,
        lab: &LabFolder,
        wanted: &Wanted,
        cgroup: Option<&Path>,
    ) -> Result<Box<dyn Machine>, LabError> {
        let holder = self.holder(lab, wanted)?;
        let launch = Launch {
            network: self.has_adapters.then(|| lab.namespace(&wanted.name)),
            holder: holder.as_ref().map(Holder::process),
            cgroup: cgroup.map(|it| it.join(format!("machine-{}", wanted.name))),
            ..wanted.launch.clone()
        };
        wanted.install(lab, &launch)?;
        Ok(Box::new(Processes {
            name: wanted.name.clone(),
            program: self.program.clone(),

            programs: Programs {
                mark: lab.mark(&wanted.name),
                cgroup: launch.cgroup,
                part: None,
                has_boot: wanted.software.boot != Boot::default(),
            },
            holder,
            changes: lab.path().join(CHANGES),
        }))
    }

    fn binds(&self, lab: &LabFolder, wanted: &Wanted) -> Result<Vec<Bind>, LabError> {
        let targets = wanted.binds.iter().map(|it| &it.target);
        let needed = wanted
            .launch
            .reachable
            .iter()
            .chain(targets)
            .map(PathBuf::as_path);
        let needed: Vec<&Path> = needed.collect();
        let memory = self
            .has_data
            .then(|| shared_memory::create(lab, &wanted.name, &needed));
        let memory = memory
            .transpose()
            .map_err(LabError::path("create a folder in", lab.path()))?;
        Ok(wanted
            .binds
            .iter()
            .cloned()
            .chain(memory.flatten())
            .collect())
    }

    /// Starts the process that holds a machine's namespaces. A storage array gets no such process,
    /// and neither does a machine without bind mounts or NICs, so that it needs no privileges.
    fn holder(&self, lab: &LabFolder, wanted: &Wanted) -> Result<Option<Holder>, LabError> {
        if wanted.station().is_none() || (wanted.binds.is_empty() && !self.has_adapters) {
            return Ok(None);
        }
        let changes = lab.path().join(CHANGES);
        let view = View {
            binds: self.binds(lab, wanted)?,
            host_name: self.has_adapters.then(|| wanted.name.clone()),
            has_own_run: self.has_own_directories,
            // Only for root: a user namespace may not overlay a directory that has mounts below it.
            overlays: (self.has_data && mounts::is_root()).then(|| Overlays {
                changes: changes.clone(),
                kept: lab.path().to_owned(),
            }),
            staging: lab.path().join("staging"),
        };
        fs::create_dir_all(&changes).map_err(LabError::path("create", &changes))?;
        fs::create_dir_all(&view.staging).map_err(LabError::path("create", &view.staging))?;
        let holder = Holder::start(&self.program, Some(lab.uid()), &view);
        let what = format!("machine {}", wanted.name);
        holder
            .map(Some)
            .map_err(|why| LabError::process(&what, why))
    }
}

impl Machines for Local {
    fn backend(&self) -> &'static str {
        "local"
    }

    fn make(
        &mut self,
        folder: &LabFolder,
        wanted: &mut [Wanted],
        ledger: &mut Ledger,
    ) -> Result<Vec<Box<dyn Machine>>, LabError> {
        if self.has_adapters {
            nic::is_possible().map_err(LabError::NoAdapters)?;
        }
        let cgroup = cgroup::of_lab(folder.uid()).ok();
        if let Some(path) = cgroup.clone() {
            let entered = ledger.enter(&LedgerEntry::Cgroup { path }, || Ok(()));
            entered.map_err(LabError::system("cannot write the ledger"))?;
        }
        let machine = |it| self.machine(folder, it, cgroup.as_deref());
        wanted.iter().map(machine).collect()
    }

    fn listen(&self, _array: usize) -> SocketAddr {
        SocketAddr::from(([127, 0, 0, 1], 0))
    }

    fn reach(&mut self, _array: usize, listens: SocketAddr) -> Result<Reach, LabError> {
        Ok(Reach {
            from_nodes: listens,
            from_here: listens,
        })
    }
}

/// Returns whether a lab tests an application's data: it has a mounted disk, or a workload of kind
/// `command`, which writes through a real client program.
pub(crate) fn has_data(plan: &lab_plan::Plan) -> bool {
    plan.programs.have_workload || mounts::disks(plan).next().is_some()
}

/// Returns a command that runs `program`, the `looksalive` executable, and is killed when the
/// calling thread ends. It leads its own process group, so that signals from the terminal do not
/// reach it.
pub(crate) fn bound_to_this(program: &Path) -> Command {
    let mut command = Command::new(program);
    command
        .args(["rhs", "--execute", &std::process::id().to_string(), "--"])
        .arg(program)
        .process_group(0);
    command
}

/// Returns the command that runs a node or an iSCSI target, and is killed when the calling thread
/// ends.
pub(crate) fn command(program: &Path, part: &Part) -> Result<Command, LabError> {
    let errors = File::options().create(true).append(true).open(&part.log);
    let errors = errors.map_err(LabError::path("write to", &part.log))?;
    let mut command = bound_to_this(program);
    command
        .args(&part.arguments)
        .envs(part.environment.iter().map(|(name, value)| (name, value)))
        .stdin(Stdio::null())
        .stderr(errors);
    Ok(command)
}

/// A machine that consists only of its processes.
#[derive(Debug)]
struct Processes {
    name: String,
    program: PathBuf,
    programs: Programs,

    holder: Option<Holder>,
    changes: PathBuf,
}

impl Machine for Processes {
    fn power_on(&mut self) {}

    fn power_off(&mut self) {
        self.programs.of_boot().iter_mut().for_each(Programs::kill);
        self.kill();
    }

    fn start(&mut self, part: &Part) -> Result<Box<dyn Read + Send>, LabError> {
        let mut command = command(&self.program, part)?;
        let child = command.stdout(Stdio::piped()).spawn();
        let mut child = child.map_err(|why| LabError::process(&self.name, why))?;
        let part_output = child.stdout.take();
        self.programs.part = Some(child);
        let part_output =
            part_output.ok_or_else(|| LabError::process(&self.name, "it has no output"))?;
        Ok(Box::new(part_output))
    }

    fn stop(&mut self) {
        self.programs.signal_part(Signal::TERM);
    }

    fn kill(&mut self) {
        self.programs.kill();
    }

    fn set_frozen(&mut self, frozen: bool) -> Result<(), LabError> {
        match frozen {
            true => self.programs.pause(),
            false => self.programs.resume(),
        }
        Ok(())
    }

    fn activity(&self) -> Activity {
        self.programs.activity()
    }

    fn private_files(&self) -> Vec<(PathBuf, PathBuf)> {
        self.holder
            .iter()
            .flat_map(|it| Overlays::written(it.process(), &self.changes))
            .collect()
    }

    fn process(&self) -> Option<u32> {
        self.programs.part.as_ref().map(Child::id)
    }
}

impl Drop for Processes {
    fn drop(&mut self) {
        self.power_off();
    }
}
