//! The last steps before a command starts: enters the machine, switches user and changes directory.

use std::ffi::OsString;
use std::fs::{self, File};
use std::os::fd::AsFd;
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, io};

use rustix::fs::{Access, access};
use rustix::process::{Pid, Signal, getppid, set_parent_process_death_signal};
use rustix::thread::move_into_link_name_space;

use super::{LAUNCH, Launch, User, context, mounts};

/// Replaces this process with the command, which dies with `parent`. Only a dry run returns `Ok`.
pub(super) fn execute(launch: &Launch, parent: Pid) -> io::Result<()> {
    enter_machine(launch)?;
    if launch.has_terminal {
        rustix::process::setsid()?;
        rustix::process::ioctl_tiocsctty(io::stdin())?;
    }
    let user = launch.user.as_deref().map(User::find).transpose()?;
    let other = user.filter(|it| !it.is_caller());
    if let Some(user) = &other {
        mounts::make_reachable(&launch.reachable, user)?;
        user.switch_to()?;
        // The kernel drops them by itself only if the caller was root.
        rustix::thread::clear_ambient_capability_set()?;
    }
    let program = find_program(launch)?;
    env::set_current_dir(&launch.directory).map_err(no_directory(launch))?;
    // Set the parent-death signal last, because a change of user clears it.
    set_parent_process_death_signal(Some(Signal::KILL))?;
    if getppid() != Some(parent) {
        return Err(io::Error::other("the supervisor has ended"));
    }
    if launch.is_dry_run {
        return Ok(());
    }
    let mut command = Command::new(&program);
    command.args(launch.argv.iter().skip(1)).env_remove(LAUNCH);
    command.envs(other.iter().flat_map(User::environment));
    command.env("PWD", &launch.directory);
    let error = command.envs(&launch.environment).exec();
    Err(context(format!("cannot run `{}`", program.display()))(
        error,
    ))
}

/// Returns the program to execute: a name that is on the `PATH`, or an absolute path.
pub(super) fn find_program(launch: &Launch) -> io::Result<PathBuf> {
    fs::metadata(&launch.directory).map_err(no_directory(launch))?;
    let name = launch.argv.first().map_or("", String::as_str);
    let has_path = name.contains('/');
    let folders: Vec<PathBuf> = if has_path {
        let beside_lab = variable(launch, base::LAB_DIRECTORY).map(PathBuf::from);
        [PathBuf::new()].into_iter().chain(beside_lab).collect()
    } else {
        env::split_paths(&variable(launch, "PATH").unwrap_or("/bin:/usr/bin".into())).collect()
    };
    let path = |folder: &PathBuf| launch.directory.join(folder).join(name);
    let Some(found) = folders.iter().map(path).find(|it| it.is_file()) else {
        let why = format!("there is no program `{name}`");
        return Err(io::Error::new(io::ErrorKind::NotFound, why));
    };
    if !has_path {
        return Ok(name.into());
    }
    access(&found, Access::EXEC_OK).map_err(context(format!("cannot run `{name}`")))?;
    Ok(found.components().collect())
}

fn variable(launch: &Launch, name: &str) -> Option<OsString> {
    let own = launch.environment.get(name).map(OsString::from);
    own.or_else(|| env::var_os(name))
}

fn no_directory(launch: &Launch) -> impl FnOnce(io::Error) -> io::Error {
    context(format!("cannot work in {}", launch.directory.display()))
}

fn enter_machine(launch: &Launch) -> io::Result<()> {
    if let Some(cgroup) = launch.cgroup.as_ref().filter(|_| !launch.is_dry_run) {
        let join = |()| fs::write(cgroup.join("cgroup.procs"), "0");
        // Without a cgroup the supervisor still keeps track of the command.
        let _refused = fs::create_dir_all(cgroup).and_then(join);
    }
    if let Some(network) = &launch.network {
        if !network.exists() {
            return Err(io::Error::other("the machine has no power"));
        }
        crate::enter(network)?;
    }
    let entered = launch.holder.map_or(Ok(()), enter_holder);
    entered.map_err(context("cannot enter the machine's mounts"))
}

fn enter_holder(holder: u32) -> io::Result<()> {
    // `holder` is the process that keeps the machine's namespaces alive. Enter its user namespace
    // first, which gives the right to enter the others.
    for kind in ["user", "uts", "mnt"] {
        let Ok(own) = fs::metadata(Path::new("/proc/self/ns").join(kind)) else {
            continue;
        };
        let theirs = File::open(format!("/proc/{holder}/ns/{kind}"))?;
        if theirs.metadata()?.ino() != own.ino() {
            move_into_link_name_space(theirs.as_fd(), None)?;
        }
    }
    Ok(())
}
