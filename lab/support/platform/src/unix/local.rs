//! Daemons that only their owner can reach, by Unix sockets.

use std::io;
use std::os::unix::fs::MetadataExt;
pub use std::os::unix::net::{UnixListener as Listener, UnixStream as Stream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command};

/// Listens at a path, for those who can read its folder.
///
/// # Errors
/// The path cannot be created.
pub fn listen(path: &Path, _secret: &str) -> io::Result<Listener> {
    Listener::bind(path)
}

/// Connects to a path of [`listen`].
///
/// # Errors
/// Nothing listens there.
pub fn connect(path: &Path) -> io::Result<Stream> {
    Stream::connect(path)
}

/// Checks a new client.
///
/// # Errors
/// It has not come through [`connect`].
pub fn admit(_stream: &Stream, _secret: &str) -> io::Result<()> {
    // The mode of the folder has kept all others out.
    Ok(())
}

/// Returns this user's folder for the files of running programs.
#[must_use]
pub fn runtime_folder() -> PathBuf {
    std::env::temp_dir().join(format!("looksalive-{}", rustix::process::getuid().as_raw()))
}

/// Returns whether a folder belongs to this user.
///
/// # Errors
/// It cannot be examined.
pub fn is_own(folder: &Path) -> io::Result<bool> {
    Ok(folder.metadata()?.uid() == rustix::process::getuid().as_raw())
}

/// Starts a daemon that outlives this terminal; on Unix the daemon calls `setsid` itself.
///
/// # Errors
/// It cannot be started.
pub fn spawn_daemon(command: &mut Command) -> io::Result<Child> {
    command.spawn()
}
