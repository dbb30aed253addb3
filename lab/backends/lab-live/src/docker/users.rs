//! The lab's user in a container.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use rustix::process::{DumpableBehavior, Gid, Uid, getgid, getuid, set_dumpable_behavior};
use rustix::thread::{
    capabilities, configure_capability_in_ambient_set, set_capabilities, set_keep_capabilities,
    set_thread_gid, set_thread_groups, set_thread_uid,
};

/// Makes this process, which has one thread and is root, another user with the same capabilities.
///
/// An engine gives capabilities only to root, but the lab's files must belong to the lab's user.
pub(super) fn switch_to((user, group): (u32, u32)) -> io::Result<()> {
    // The device node is the container's own copy, which has the mode of the host's.
    let _absent = fs::set_permissions(super::TUN, Permissions::from_mode(0o666));
    let mut sets = capabilities(None)?;
    set_keep_capabilities(true)?;
    set_thread_groups(&[])?;
    set_thread_gid(Gid::from_raw(group))?;
    set_thread_uid(Uid::from_raw(user))?;
    sets.inheritable = sets.permitted;
    set_capabilities(None, sets)?;
    sets.permitted
        .iter()
        .try_for_each(|it| configure_capability_in_ambient_set(it, true))?;
    Ok(set_dumpable_behavior(DumpableBehavior::Dumpable)?)
}

/// Writes the `/etc/passwd` of the default image: that of this computer, which lacks the lab's user
/// if a directory service has that.
pub(super) fn write_accounts(path: &Path) -> io::Result<()> {
    let mut text = fs::read_to_string("/etc/passwd").unwrap_or_default();
    let user = getuid().as_raw().to_string();
    let group = getgid().as_raw();
    if text.lines().all(|it| it.split(':').nth(2) != Some(&user)) {
        text.insert_str(0, &format!("lab:x:{user}:{group}::/tmp:/bin/sh\n"));
    }
    fs::write(path, text)?;
    fs::set_permissions(path, Permissions::from_mode(0o644))
}
