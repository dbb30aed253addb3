//! Keeps a process and its descendants from restarting or shutting down this computer by mistake.

use std::fs;
use std::io;
use std::os::fd::AsRawFd;
use std::path::Path;

use rustix::fs::{Mode, OFlags};
use rustix::mount::mount_bind;
use rustix::thread::{CapabilitySet, remove_capability_from_bounding_set};

use super::context;
use super::mounts::mount_tmpfs;

/// The programs that restart or shut down Linux.
pub const PROGRAMS: [&str; 7] = [
    "halt",
    "init",
    "poweroff",
    "reboot",
    "shutdown",
    "systemctl",
    "telinit",
];
const FOLDERS: [&str; 6] = [
    "/sbin",
    "/bin",
    "/usr/sbin",
    "/usr/bin",
    "/usr/local/sbin",
    "/usr/local/bin",
];
/// Where other programs ask systemd, logind, System V's init and the kernel for the same.
const CHANNELS: [&str; 4] = [
    "/run/systemd/private",
    "/run/dbus/system_bus_socket",
    "/run/initctl",
    "/proc/sysrq-trigger",
];
/// The sockets through which WSL starts programs of Windows, such as `shutdown.exe`.
const WSL: &str = "/run/WSL";

/// Mounts `stand_in` over each of [`PROGRAMS`], and closes the other ways to this computer's power.
/// The process must be in a mount namespace of its own.
///
/// # Errors
/// Something that exists cannot be covered.
pub fn withdraw(stand_in: &Path) -> io::Result<()> {
    for folder in FOLDERS
        .map(Path::new)
        .into_iter()
        .filter(|it| !it.is_symlink())
    {
        PROGRAMS
            .iter()
            .try_for_each(|it| cover(&folder.join(it), stand_in))?;
    }
    CHANNELS
        .iter()
        .try_for_each(|it| cover(it.as_ref(), "/dev/null".as_ref()))?;
    if fs::exists(WSL)? {
        mount_tmpfs(WSL.as_ref()).map_err(context(format!("cannot cover {WSL}")))?;
    }
    remove_capability_from_bounding_set(CapabilitySet::SYS_BOOT)
        .map_err(context("cannot give up CAP_SYS_BOOT"))
}

/// Covers a link itself, because its target may be BusyBox, which is also the shell.
fn cover(path: &Path, by: &Path) -> io::Result<()> {
    let flags = OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    // What this user cannot reach needs no cover.
    let Ok(place) = rustix::fs::open(path, flags, Mode::empty()) else {
        return Ok(());
    };
    let covered = mount_bind(by, format!("/proc/self/fd/{}", place.as_raw_fd()));
    covered.map_err(context(format!("cannot cover {}", path.display())))
}
