//! Checks, before anything starts, that this computer has what a lab and its programs need.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use lab_plan::command_line::is_relative_path;
use lab_plan::{Machine, Plan};
use rhs::launch::User;
use rhs::launch::mounts::View;
use rustix::fs::{Access, access};

use crate::holder::Holder;
use crate::{Backend, binds, cgroup, docker, external, mounts, ports};

/// The number of LUNs that one emulated iSCSI target has room for. It repeats
/// `scsi_target::UNITS_MAX`, because this crate may not import the target.
const LUNS_MAX: u16 = 256;

/// Lists what this computer lacks for a lab, each with advice. `ours` is the `looksalive` program,
/// and `folder` is the lab's folder or the one that will hold it.
#[must_use]
pub fn missing(plan: &Plan, backend: Backend, ours: &Path, folder: &Path) -> Vec<String> {
    let mut missing = BTreeSet::new();
    for machine in plan.machines() {
        missing.extend(of_binds(plan, machine, backend));
        missing.extend(
            users(plan, machine).filter_map(|it| of_user(it, plan, machine, backend).err()),
        );
        missing.extend(of_clients(plan, machine, backend));
        missing.extend(crate::env_files::environment(plan, machine).err());
        let ports = machine.software.ports.iter();
        missing.extend(ports.filter_map(|it| ports::listen(*it).err()));
    }
    missing.extend(
        plan.programs
            .role_ports
            .iter()
            .filter_map(|(_, port)| ports::listen(*port).err()),
    );
    let has_binds = plan.machines().any(|it| !it.software.binds.is_empty());
    if has_binds && backend == Backend::Local {
        let fix = "run the lab as root or on backend `docker`";
        missing.extend(
            mount_namespaces(ours)
                .err()
                .map(|why| format!("`binds`: {why}; {fix}")),
        );
    }
    let for_disks = of_disks(plan, backend, ours, folder).err();
    missing.extend(for_disks.map(|why| format!("`mount` is not available here: {why}")));
    let is_emulated = |it: &&lab_plan::Disk| plan.arrays[it.array].external.is_none();
    if let Some(disk) = (plan.disks.iter().filter(is_emulated)).find(|it| it.lun >= LUNS_MAX) {
        let array = &plan.arrays[disk.array].name;
        missing.insert(format!(
            "array `{array}` has more than {LUNS_MAX} LUNs, the limit outside the simulator; \
             spread them over several arrays"
        ));
    }
    missing.extend(plan.needs_nics.and_then(|it| of_nics(it, backend)));
    missing.extend(external::missing_secrets(plan));
    missing.into_iter().collect()
}

/// Fails unless a backend can run a lab, and nothing is [`missing`].
pub(crate) fn check(
    plan: &Plan,
    backend: Backend,
    ours: &Path,
    folder: &Path,
) -> Result<(), crate::LabError> {
    if let Some(what) = plan.only_simulated {
        let backend = backend.label();
        return Err(crate::LabError::NotHere { backend, what });
    }
    match missing(plan, backend, ours, folder) {
        lines if lines.is_empty() => Ok(()),
        lines => Err(crate::LabError::Missing(lines.join("\n"))),
    }
}

/// Finds a program on the PATH, or in the `sbin` directories, which an ordinary user's PATH often
/// lacks.
#[must_use]
pub fn find_program(program: &str) -> Option<std::path::PathBuf> {
    let in_sbin = |_| which::which_in(program, Some("/usr/sbin:/sbin"), "/");
    which::which(program).or_else(in_sbin).ok()
}

/// Checks that the containers of a lab can have virtual NICs.
///
/// # Errors
///
/// The reason why they cannot, with advice.
pub fn container_nics(plan: &Plan) -> Result<(), String> {
    match plan.controllers.len() {
        0 | 1 => docker::check_adapters(),
        _ => Err("they work with one domain controller only; name one in `controllers`".to_owned()),
    }
}

/// Returns why virtual NICs are not available for the feature `needed_by`, if they are not.
fn of_nics(needed_by: &str, backend: Backend) -> Option<String> {
    let possible = match backend {
        Backend::Local => nic::is_possible(),
        Backend::Docker => docker::check_adapters(),
    };
    let lacks =
        |why| format!("{needed_by} is not available here: it needs virtual NICs, and {why}");
    possible.err().map(lacks)
}

/// Checks that machines can mount clustered disks. The paths are those of [`missing`].
///
/// # Errors
/// The reason why they cannot, with advice.
pub fn mounted_disks(backend: Backend, ours: &Path, folder: &Path) -> Result<(), String> {
    mounts::missing(backend, folder)?;
    match backend {
        Backend::Local => {
            mount_namespaces(ours).map_err(|why| format!("{why}; run the lab as root"))
        }
        Backend::Docker => Ok(()),
    }
}

fn of_disks(plan: &Plan, backend: Backend, ours: &Path, folder: &Path) -> Result<(), String> {
    let lacks_image = plan
        .members
        .iter()
        .any(|it| it.machine.software.image.is_none());
    let mut paths = plan
        .disks
        .iter()
        .filter_map(|disk| disk.mount.as_ref().map(|mount| Path::new(&mount.path)));
    let is_refused =
        |it: &&Path| backend == Backend::Docker && lacks_image && docker::is_shared(it);
    match paths.clone().find(is_refused) {
        Some(path) => Err(format!(
            "without `image`, {} is this computer's and read-only; choose a directory below /srv",
            path.display()
        )),
        None if mounts::shared(plan).next().is_some() && !mounts::is_root() => {
            Err("only root can mount a cluster shared volume; use sudo".to_owned())
        }
        None if paths.next().is_some() => mounted_disks(backend, ours, folder),
        None => Ok(()),
    }
}

/// Checks that machines on backend `local` can have mount namespaces. `ours` is the `looksalive`
/// program.
///
/// # Errors
/// The reason why they cannot.
pub fn mount_namespaces(ours: &Path) -> Result<(), String> {
    Holder::start(ours, None, &View::default()).map(drop)
}

/// Checks that labs on backend `local` can have cgroups.
///
/// # Errors
/// The reason why they cannot.
pub fn cgroups() -> Result<(), String> {
    cgroup::own().map(drop)
}

/// Checks that programs can run as other users.
///
/// # Errors
/// The reason why they cannot.
pub fn other_users(backend: Backend) -> Result<(), String> {
    let is_root = rustix::process::geteuid().is_root();
    match backend {
        _ if is_root => Ok(()),
        Backend::Local => Err("only root can run programs as another user".to_owned()),
        Backend::Docker if docker::is_rootless() => Ok(()),
        Backend::Docker => {
            Err("containers change users only for root or on a rootless engine".into())
        }
    }
}

fn of_binds(plan: &Plan, machine: &Machine, backend: Backend) -> impl Iterator<Item = String> {
    let has_own_programs = backend == Backend::Local || machine.software.image.is_some();
    binds::of_lab_file(plan, machine).filter_map(move |bind| {
        let source = bind.source.display();
        let target = bind.target.display();
        if let Err(why) = bind.source.metadata() {
            return Some(format!("cannot bind {source} to {target}: {why}"));
        }
        let is_refused = !has_own_programs && docker::is_shared(&bind.target);
        (is_refused && !bind.target.exists()).then(|| {
            format!(
                "cannot bind {source} to {target}: without `image`, that directory is this \
                 computer's and read-only; choose another target, such as one below /opt"
            )
        })
    })
}

/// Returns a message for each client program of a machine's workloads that is missing. Programs on
/// the PATH are not checked if the machine has its own image, binds or `PATH`.
fn of_clients(plan: &Plan, machine: &Machine, backend: Backend) -> impl Iterator<Item = String> {
    let software = &machine.software;
    let name = &machine.name;
    let has_image = backend == Backend::Docker && software.image.is_some();
    let is_known = !has_image
        && software.binds.is_empty()
        && software.boot.exec.is_empty()
        && software.environment_files.is_empty()
        && !software.environment.contains_key("PATH");
    let clients = plan
        .programs
        .clients
        .iter()
        .filter(move |(machine, _)| machine == name);
    clients.filter_map(move |(_, program)| {
        if is_relative_path(program) {
            let path = plan.programs.file_directory.as_ref()?.join(program);
            let why = access(&path, Access::EXEC_OK).err()?;
            return Some(format!(
                "a workload on {name} cannot run {}: {why}; put the script beside the lab file, \
                 and make it executable",
                path.display()
            ));
        }
        // Ask the shell, which also finds its keywords and built-in commands.
        let mut shell = Command::new("sh");
        shell.args(["-c", "command -v \"$0\"", program]);
        let lacks = is_known && shell.output().is_ok_and(|it| !it.status.success());
        lacks.then(|| format!("a workload on {name} runs `{program}`, which is not installed here"))
    })
}

fn users<'a>(plan: &'a Plan, machine: &'a Machine) -> impl Iterator<Item = &'a String> {
    let is_member = plan
        .members
        .iter()
        .any(|it| it.machine.name == machine.name);
    let of_resources = plan.programs.users.iter().filter(move |_| is_member);
    machine.software.user.iter().chain(of_resources)
}

fn of_user(name: &str, plan: &Plan, machine: &Machine, backend: Backend) -> Result<(), String> {
    let software = &machine.software;
    let covers_users =
        |it: &lab_file::model::Bind| Path::new("/etc/passwd").starts_with(&it.target);
    let has_image = backend == Backend::Docker && software.image.is_some();
    if has_image && mounts::disks(plan).next().is_none() {
        return Ok(());
    }
    if !has_image && !software.binds.iter().any(covers_users) {
        let user = User::find(name).map_err(|why| format!("`user`: {why} on this computer"))?;
        if user.is_caller() {
            return Ok(());
        }
    }
    other_users(backend).map_err(|why| format!("`user: {name}`: {why}; run the lab with sudo"))
}
