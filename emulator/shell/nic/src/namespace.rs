//! Creates the network namespace of a machine.

use std::fs::File;
use std::io;

use rustix::thread::{UnshareFlags, unshare_unsafe};

/// Moves this thread, and those that it starts, into a new network namespace, which ends with the
/// last thread in it.
#[expect(
    unsafe_code,
    reason = "the system call can take memory away, with other flags"
)]
pub(crate) fn leave() -> io::Result<()> {
    // SAFETY: only the network namespace is unshared; memory and open files are unaffected.
    unsafe { unshare_unsafe(UnshareFlags::NEWNET) }?;
    Ok(())
}

/// Checks that this process can create network namespaces and virtual NICs.
///
/// # Errors
/// A message that names the missing device or privilege, and the fix.
pub fn is_possible() -> Result<(), String> {
    let open = File::options().read(true).write(true).open(TUN);
    if let Err(error) = open {
        let fix = match error.kind() {
            io::ErrorKind::PermissionDenied => "sudo",
            _ => "modprobe tun",
        };
        return Err(format!("{TUN}: {error}; fix it with: {fix}"));
    }
    // Test in a separate thread, so that the namespace ends with that thread.
    let left = std::thread::spawn(leave).join();
    match left {
        Ok(Ok(())) => Ok(()),
        Ok(Err(error)) => Err(format!(
            "no network namespace can be made: {error}; fix it with: sudo, for CAP_SYS_ADMIN and \
             CAP_NET_ADMIN"
        )),
        Err(_) => Err("the test for network namespaces failed".to_owned()),
    }
}

/// The device file that creates TAP and TUN devices.
const TUN: &str = "/dev/net/tun";
