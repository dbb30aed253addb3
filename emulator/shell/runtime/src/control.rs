//! The node's control socket: administrators' requests, and faults of its own machine.
//!
//! Each connection carries requests and their answers in turn.

use std::io;
use std::os::unix::net::UnixStream as BlockingStream;
use std::path::Path;
use std::time::Duration;

use base::{DiskId, EntryScripts, RequestId};
use rhs::frames;
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::{mpsc, oneshot};
use top::api::{AdminCommand, AdminReply};

use crate::driver::Input;
use crate::stream;

/// A request to a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// An administrator's command, with the id that [`node::Event::Admin`] describes.
    Admin {
        request: RequestId,
        command: AdminCommand,
    },
    /// Sets the conditions of these disks; all other disks become healthy.
    Disks(Vec<(DiskId, DiskCondition)>),
    /// Sets whether every write to the node's local disk fails.
    OwnDiskFails(bool),
    /// Kills the node's resource hosts and their child processes.
    EndHosts,
    /// Passes [`node::Event::Vacate`] to the node.
    Vacate,
    /// Asks for the number of telemetry records sent to the node's standard output.
    CountReports,
    /// Sets whether the cluster service hangs. Its drivers keep running during a hang.
    Hang(bool),
    /// Sets the faults of resource entry points; see [`node::Event::Faults`].
    Faults(EntryScripts),
}

/// The condition of a clustered disk, as seen from this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskCondition {
    /// There is no path to the disk.
    Unreachable,
    /// The disk does not respond to commands.
    Silent,
    /// The disk fails every command with a hardware error.
    Broken,
    /// The disk's array has several portals, and the portal at this IPv4 address is to be used. A
    /// disk can have another condition as well.
    Through([u8; 4]),
    /// The disk's reads and writes wait in a driver, without a timeout. A disk can have another
    /// condition as well.
    Stuck,
    /// All commands to the disk wait until this condition ends. The disk is `Unreachable` or
    /// `Silent` as well.
    Held,
}

/// A node's response to a [`Request`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The reply to an administrator's command.
    Admin(AdminReply),
    /// The fault was injected or healed.
    Done,
    /// The number of telemetry records.
    Reports(u64),
}

wire::codec!(enum Request {
    0 = Admin { request, command },
    1 = Disks(disks),
    2 = OwnDiskFails(fails),
    3 = EndHosts,
    4 = CountReports,
    5 = Hang(hung),
    6 = Faults(scripts),
    7 = Vacate,
});
wire::codec!(enum DiskCondition {
    0 = Unreachable,
    1 = Silent,
    2 = Broken,
    3 = Through(address),
    4 = Stuck,
    5 = Held,
});
wire::codec!(enum Answer { 0 = Admin(reply), 1 = Done, 2 = Reports(count) });

/// Sends a request to a node and waits up to `timeout` for the response.
///
/// # Errors
/// When the connection fails or no response arrives. The outcome is then unknown.
pub fn ask(path: &Path, request: &Request, timeout: Duration) -> io::Result<Answer> {
    let mut stream = BlockingStream::connect(path)?;
    stream.set_read_timeout(Some(timeout))?;
    frames::write(&mut stream, request)?;
    let gone = || io::Error::new(io::ErrorKind::UnexpectedEof, "the node ended");
    frames::read(&mut stream)?.ok_or_else(gone)
}

/// Listens for requests.
pub(crate) fn listen(path: &Path, inbox: mpsc::Sender<Input>) -> io::Result<()> {
    match std::fs::remove_file(path) {
        // A stale socket from an earlier incarnation of this node.
        Ok(()) => {}
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => return Err(error),
    }
    let listener = UnixListener::bind(path)?;
    tokio::spawn(async move {
        loop {
            let stream = stream::accept(&listener).await;
            tokio::spawn(serve(stream, inbox.clone()));
        }
    });
    Ok(())
}

async fn serve(mut stream: UnixStream, inbox: mpsc::Sender<Input>) {
    while let Ok(Some(request)) = stream::read(&mut stream).await {
        let (answer, answered) = oneshot::channel();
        if inbox.send(Input::Asked(request, answer)).await.is_err() {
            return;
        }
        let Ok(answer) = answered.await else {
            return;
        };
        if stream::write(&mut stream, &answer).await.is_err() {
            return;
        }
    }
}
