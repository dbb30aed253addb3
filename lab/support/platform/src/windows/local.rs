//! Daemons that only their owner can reach. Windows Server 2016 has no AF_UNIX, so they listen on
//! loopback. The file at their path has `PORT SECRET`, and a client sends the secret as its first
//! line.

use std::fs;
use std::io::{self, Read, Write};
use std::net::Ipv4Addr;
pub use std::net::{TcpListener as Listener, TcpStream as Stream};
use std::os::windows::io::AsRawHandle;
use std::os::windows::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::Duration;

use windows_sys::Win32::Foundation::{HANDLE_FLAG_INHERIT, SetHandleInformation};
use windows_sys::Win32::System::Threading::CREATE_NO_WINDOW;

/// Listens at a path, for those who can read its folder.
///
/// # Errors
/// The path cannot be created.
pub fn listen(path: &Path, secret: &str) -> io::Result<Listener> {
    let listener = Listener::bind((Ipv4Addr::LOCALHOST, 0))?;
    fs::write(path, format!("{} {secret}", listener.local_addr()?.port()))?;
    Ok(listener)
}

/// Connects to a path of [`listen`].
///
/// # Errors
/// Nothing listens there.
pub fn connect(path: &Path) -> io::Result<Stream> {
    let text = fs::read_to_string(path)?;
    let (port, secret) = text.split_once(' ').unwrap_or_default();
    let mut stream =
        Stream::connect((Ipv4Addr::LOCALHOST, port.parse().map_err(io::Error::other)?))?;
    stream.set_nodelay(true)?;
    writeln!(stream, "{secret}")?;
    Ok(stream)
}

/// Checks a new client.
///
/// # Errors
/// It has not come through [`connect`].
pub fn admit(stream: &Stream, secret: &str) -> io::Result<()> {
    let mut reader = stream;
    let mut line = vec![0; secret.len() + 1];
    stream.set_read_timeout(Some(Duration::from_secs(10)))?;
    reader.read_exact(&mut line)?;
    // Every byte is compared, so that the time does not tell how many were right.
    match line
        .iter()
        .zip(secret.bytes())
        .fold(0, |all, (one, other)| all | (one ^ other))
    {
        0 => Ok(()),
        _ => Err(io::ErrorKind::PermissionDenied.into()),
    }
}

/// Returns this user's folder for the files of running programs.
#[must_use]
pub fn runtime_folder() -> PathBuf {
    super::user_state()
        .unwrap_or_else(std::env::temp_dir)
        .join(r"looksalive\labs")
}

/// Returns whether a folder belongs to this user.
///
/// # Errors
/// It cannot be examined.
pub fn is_own(folder: &Path) -> io::Result<bool> {
    // Only the profile is closed to other users by default.
    let profile = crate::variable("USERPROFILE").ok_or(io::ErrorKind::NotFound)?;
    Ok(folder.canonicalize()?.starts_with(profile.canonicalize()?))
}

/// Starts a daemon that outlives this terminal; on Unix the daemon calls `setsid` itself.
///
/// # Errors
/// It cannot be started.
pub fn spawn_daemon(command: &mut Command) -> io::Result<Child> {
    // A caller that reads our output would otherwise wait until the daemon ends.
    for handle in [io::stdout().as_raw_handle(), io::stderr().as_raw_handle()] {
        #[expect(
            unsafe_code,
            reason = "the standard library does not wrap this function"
        )]
        // SAFETY: the function only changes a flag, and fails for an invalid handle.
        unsafe {
            SetHandleInformation(handle, HANDLE_FLAG_INHERIT, 0);
        }
    }
    command
        .stderr(std::process::Stdio::null())
        .creation_flags(CREATE_NO_WINDOW)
        .spawn()
}
