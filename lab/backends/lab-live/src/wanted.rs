//! The backend-independent description of the machines that a lab needs.

use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;

use lab_file::model::{NodeKind, Software};
use lab_plan::Plan;
use rhs::family;
use rhs::launch::Launch;

use crate::binds::{self, Bind};
use crate::machine::{MachineId, array_machine};
use crate::{Backend, LabError, LabFolder, LiveOptions};

/// The description of a machine to create.
#[derive(Clone, Debug)]
pub(crate) struct Wanted {
    pub(crate) id: MachineId,
    /// Its name; an array's begins with `array-`.
    pub(crate) name: String,
    /// Its own working folder.
    pub(crate) folder: PathBuf,
    /// How many processors it may use; absent: all. Processes of this computer have no such limit.
    pub(crate) processors: Option<u32>,
    /// Its software settings from the lab file.
    pub(crate) software: Software,
    /// The files and directories of this computer that are mounted into it.
    pub(crate) binds: Vec<Bind>,
    /// Whether the lab file names a user for the machine, or for a resource that the machine may
    /// run.
    pub(crate) has_users: bool,
    /// Whether it is a member of the cluster from the start.
    pub(crate) is_in_cluster: bool,
    /// The STOPSIGNAL of its image.
    pub(crate) stop_signal: Option<String>,
    /// The settings for starting commands on it, before the backend adds its own. No commands run
    /// on a storage array.
    pub(crate) launch: Launch,
}

impl Wanted {
    /// Describes the cluster's members in the order of their numbers, then the arrays, then all
    /// other machines. With containers, the other machines are left out if the lab has no virtual
    /// NICs and they are all domain controllers without software settings.
    pub(crate) fn all(
        plan: &Plan,
        folder: &LabFolder,
        options: &LiveOptions,
    ) -> Result<Vec<Self>, LabError> {
        let of = |id, machine| Self::of(id, machine, plan, folder, options);
        let members = plan.members.iter();
        let members = members.map(|it| of(MachineId::Node(it.id), &it.machine));
        let arrays = plan.arrays.iter().enumerate();
        let arrays = arrays.map(|(place, array)| Ok(Self::array(place, &array.name, folder)));
        let has_software = plan
            .others
            .iter()
            .any(|it| it.software != Software::default() || it.kind != Some(NodeKind::Controller));
        let with_others = options.backend == Backend::Local || options.expose_tun || has_software;
        let others = (plan.members.len()..)
            .zip(&plan.others)
            .filter(|_| with_others);
        let others = others.map(|(station, it)| of(MachineId::Other(station), it));
        members.chain(arrays).chain(others).collect()
    }

    /// Returns its index among the machines that are not arrays.
    pub(crate) fn station(&self) -> Option<usize> {
        match self.id {
            MachineId::Node(node) => Some(node.index()),
            MachineId::Other(station) => Some(station),
            MachineId::Array(_) => None,
        }
    }

    /// Creates its folder and stores the settings for starting commands on it.
    pub(crate) fn install(&self, lab: &LabFolder, launch: &Launch) -> Result<(), LabError> {
        let folder = &self.folder;
        fs::create_dir_all(folder).map_err(LabError::path("create", folder))?;
        if self.has_users || launch.user.is_some() {
            // Other users of this computer still cannot reach this folder: the lab's folder above
            // it is closed to them.
            let opened = fs::set_permissions(folder, Permissions::from_mode(0o1777));
            opened.map_err(LabError::path("change the mode of", folder))?;
        }
        let file = lab.launch_file(&self.name);
        let created = file.parent().map_or(Ok(()), fs::create_dir_all);
        let written = created.and_then(|()| launch.write(&file));
        written.map_err(LabError::path("write to", &file))
    }

    fn of(
        id: MachineId,
        machine: &lab_plan::Machine,
        plan: &Plan,
        folder: &LabFolder,
        options: &LiveOptions,
    ) -> Result<Self, LabError> {
        let runs_resources = matches!(id, MachineId::Node(_));
        let software = machine.software.clone();
        Ok(Self {
            is_in_cluster: machine.kind == Some(NodeKind::Member),
            id,
            name: machine.name.clone(),
            folder: folder.node(&machine.name),
            processors: machine.processors,
            binds: binds::of(plan, machine, folder),
            has_users: software.user.is_some()
                || (runs_resources && !plan.programs.users.is_empty()),
            launch: launch(machine, plan, folder, options)?,
            software,
            stop_signal: None,
        })
    }

    fn array(place: usize, name: &str, folder: &LabFolder) -> Self {
        Self {
            id: MachineId::Array(place),
            name: array_machine(name),
            folder: folder.array(name),
            processors: None,
            software: Software::default(),
            binds: Vec::new(),
            has_users: false,
            is_in_cluster: false,
            stop_signal: None,
            launch: Launch::default(),
        }
    }
}

fn launch(
    machine: &lab_plan::Machine,
    plan: &Plan,
    lab: &LabFolder,
    options: &LiveOptions,
) -> Result<Launch, LabError> {
    let own_disk = crate::mounts::own::directory(plan, machine, lab);
    let is_directory_of_programs = own_disk.is_some();
    let directory = own_disk.unwrap_or_else(|| lab.node(&machine.name));
    let beside = &plan.programs.lab_directory;
    let mut environment =
        crate::env_files::environment(plan, machine).map_err(LabError::Missing)?;
    let path = |it: &PathBuf| (base::LAB_DIRECTORY.to_owned(), it.display().to_string());
    environment.extend(beside.as_ref().map(path));
    let own = [directory.clone(), options.program.clone()];
    Ok(Launch {
        reachable: own.into_iter().chain(beside.clone()).collect(),
        directory,
        is_directory_of_programs,
        environment,
        marks: BTreeMap::from([
            (family::LAB.to_owned(), lab.uid().to_string()),
            (family::NODE.to_owned(), lab.mark(&machine.name)),
        ]),
        user: machine.software.user.clone(),
        owner: std::process::id(),
        ..Launch::default()
    })
}
