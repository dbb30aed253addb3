//! Stops a machine's ext4 file system as a power loss does.

use std::fs::File;
use std::io;
use std::path::Path;

use rustix::ioctl::{Opcode, Setter, ioctl, opcode};

/// `EXT4_IOC_SHUTDOWN` and `EXT4_GOING_FLAGS_NOLOGFLUSH` of `linux/ext4.h`.
const SHUTDOWN: Opcode = opcode::read::<u32>(b'X', 125);
const WITHOUT_FLUSH: u32 = 2;

/// Makes the file system that is mounted at a directory drop its cache and fail all further I/O.
///
/// # Errors
/// The directory is no mount point of ext4, or the caller is not root.
#[expect(unsafe_code, reason = "rustix has no wrapper for this request")]
pub fn without_flush(mount_point: &Path) -> io::Result<()> {
    let root = File::open(mount_point)?;
    // On a plain directory the request would stop this computer's own file system.
    if rustix::fs::fstat(&root)?.st_dev == rustix::fs::stat(mount_point.join(".."))?.st_dev {
        return Err(io::Error::other("it is not mounted"));
    }
    // SAFETY: the request reads one `u32` through its pointer, and writes nothing.
    Ok(unsafe { ioctl(root, Setter::<SHUTDOWN, u32>::new(WITHOUT_FLUSH)) }?)
}
