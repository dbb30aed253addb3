//! TCP ports of machines that are published on this computer.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;

use file::model::Port;
use rustix::net::{Shutdown, shutdown};

use crate::LabError;
use crate::docker::relay;

/// A published port: this computer listens at it until this value is dropped.
#[derive(Debug)]
pub(crate) struct Published(Arc<TcpListener>);

impl Published {
    /// Publishes a port by relaying it to the socket at which a container offers it.
    pub(crate) fn of_container(port: Port, socket: PathBuf) -> Result<Self, LabError> {
        Self::new(port, move |near| {
            relay::join(near, &UnixStream::connect(&socket)?)
        })
    }

    /// Publishes a port by relaying it into the namespace `network`, or within this computer's own
    /// network if that is `None`.
    pub(crate) fn of_network(port: Port, network: Option<PathBuf>) -> Result<Self, LabError> {
        Self::new(port, move |near| {
            relay::join(near, &connect(port, network.as_deref())?)
        })
    }

    fn new(
        port: Port,
        carry: impl Fn(&TcpStream) -> io::Result<()> + Send + 'static,
    ) -> Result<Self, LabError> {
        let listener = Arc::new(listen(port).map_err(LabError::Missing)?);
        let shared = Arc::clone(&listener);
        thread::spawn(move || {
            let accepted = shared
                .incoming()
                .take_while(|_| Arc::strong_count(&shared) > 1);
            for near in accepted.filter_map(control::accepted) {
                // If nothing listens on the machine, the connection is closed at once.
                let _refused = carry(&near);
            }
        });
        Ok(Self(listener))
    }
}

impl Drop for Published {
    fn drop(&mut self) {
        // Frees the port and wakes the thread that accepts.
        let _closed = shutdown(&*self.0, Shutdown::Read);
    }
}

/// Listens at the port of this computer.
///
/// # Errors
/// A message for the user.
pub(crate) fn listen(port: Port) -> Result<TcpListener, String> {
    let host = port.host;
    let because = |why| format!("cannot publish a port at {host}: {why}; change `ports`");
    TcpListener::bind(host).map_err(because)
}

/// Returns the address of the port on its machine.
pub(crate) fn inside(port: Port) -> SocketAddr {
    SocketAddr::from((Ipv4Addr::LOCALHOST, port.machine))
}

/// Connects to the port on its machine. The machine gets a new network namespace at every power-on,
/// so the thread enters the namespace for each connection.
fn connect(port: Port, network: Option<&Path>) -> io::Result<TcpStream> {
    network.map_or(Ok(()), rhs::enter)?;
    TcpStream::connect(inside(port))
}
