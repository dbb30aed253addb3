//! Backend `local`: machines are processes of this computer, without privileges.
//!
//! A process of a lab is killed when the thread that runs the lab ends, so no lab outlives its
//! daemon, not even a frozen one.

use std::fs;
use std::io::Read;
use std::net::SocketAddr;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use lab_file::model::Boot;
use rhs::launch::Launch;
use rhs::launch::mounts::View;
use rhs::launch::overlay::{self, Overlays};
use rustix::process::Signal;

use crate::binds::Bind;
use crate::holder::Holder;
use crate::kept::Record;
use crate::ledger::{Ledger, LedgerEntry};
use crate::machine::{Activity, Machine, MachineFactory, Part, Reach};
use crate::overlays::Store;
use crate::programs::Programs;
use crate::wanted::Wanted;
use crate::{LabError, LabFolder, cgroup, mounts, shared_memory};

/// The directory in which each machine of a lab that is not kept sees the changes of its overlays.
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
    /// Whether the overlays outlast the lab's daemon.
    pub(crate) is_kept: bool,
}

impl Local {
    fn machine(
        &self,
        lab: &LabFolder,
        wanted: &Wanted,
        cgroup: Option<&Path>,
        store: Option<Store>,
    ) -> Result<Processes, LabError> {
        let is_private = store.is_some() || self.needs_overlays(wanted);
        let overlays = is_private.then(|| Overlays {
            changes: store
                .as_ref()
                .map_or_else(|| lab.path().join(CHANGES), Store::changes),
            is_lasting: store.is_some(),
            shared: lab.path().to_owned(),
        });
        let holder = self.holder(lab, wanted, overlays.clone())?;
        let launch = Launch {
            network: self.has_adapters.then(|| lab.namespace(&wanted.name)),
            holder: holder.as_ref().map(Holder::process),
            cgroup: cgroup.map(|it| it.join(format!("machine-{}", wanted.name))),
            ..wanted.launch.clone()
        };
        wanted.install(lab, &launch)?;
        Ok(Processes {
            name: wanted.name.clone(),
            program: self.program.clone(),

            programs: Programs {
                mark: lab.mark(&wanted.name),
                cgroup: launch.cgroup,
                part: None,
                has_boot: wanted.software.boot != Boot::default(),
            },
            holder,
            overlays,
            store,
        })
    }

    fn needs_holder(&self, wanted: &Wanted) -> bool {
        wanted.station().is_some() && (!wanted.binds.is_empty() || self.has_adapters)
    }

    fn needs_overlays(&self, wanted: &Wanted) -> bool {
        // Only for root: a user namespace may not overlay a directory that has mounts below it.
        self.has_data && mounts::is_root() && self.needs_holder(wanted)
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
    fn holder(
        &self,
        lab: &LabFolder,
        wanted: &Wanted,
        overlays: Option<Overlays>,
    ) -> Result<Option<Holder>, LabError> {
        if overlays.is_none() && !self.needs_holder(wanted) {
            return Ok(None);
        }
        if let Some(Overlays { changes, .. }) = &overlays {
            fs::create_dir_all(changes).map_err(LabError::path("create", changes))?;
        }
        let view = View {
            binds: self.binds(lab, wanted)?,
            host_name: self.has_adapters.then(|| wanted.name.clone()),
            has_own_run: self.has_own_directories,
            overlays,
            staging: lab.path().join("staging"),
        };
        fs::create_dir_all(&view.staging).map_err(LabError::path("create", &view.staging))?;
        let holder = Holder::start(&self.program, Some(lab.uid()), &view);
        let what = format!("machine {}", wanted.name);
        holder
            .map(Some)
            .map_err(|why| LabError::process(&what, why))
    }
}

impl MachineFactory for Local {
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
        let mut recorded = Record::read(folder)?
            .map(|it| it.overlays)
            .unwrap_or_default();
        let mut machines = Vec::<Box<dyn Machine>>::new();
        for wanted in wanted {
            let has_store = recorded.contains_key(&wanted.name)
                || (self.is_kept && self.needs_overlays(wanted));
            let store = has_store.then(|| Store::open(folder, &wanted.name, ledger));
            let machine = self.machine(folder, wanted, cgroup.as_deref(), store.transpose()?)?;
            if let Some(store) = &machine.store {
                recorded.insert(wanted.name.clone(), store.parts()?);
            }
            machines.push(Box::new(machine));
        }
        if !recorded.is_empty() {
            // The record must not promise folders that a crash of this computer would lose.
            durable::sync_all(folder.path()).map_err(LabError::path("sync", folder.path()))?;
            Record::update(folder, |record| record.overlays = recorded)?;
        }
        Ok(machines)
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
    let errors = crate::part_logs::open(&part.log)?;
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

    // The process that keeps the machine's namespaces alive.
    holder: Option<Holder>,
    // The layers over this computer's files that keep the machine's writes private.
    overlays: Option<Overlays>,
    /// Keeps the overlays of a kept lab. It comes after the holder, which must end first.
    store: Option<Store>,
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
        let holder = self.holder.as_ref().map(Holder::process);
        holder.map_or_else(Vec::new, |it| overlay::written(it, self.overlays.as_ref()))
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
