//! Relays connections between a TCP port and a Unix socket.
//!
//! Machines without any network but loopback reach the iSCSI targets of arrays like this: the
//! target's machine relays a socket in the lab's folder to the target's port, and each node's
//! machine relays a local port to that socket.

use std::io::{self, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::thread::{self, JoinHandle};

use loopback::{Gate, Protocol, Users};

/// Relays connections from a new Unix socket to `port`, in the background.
///
/// # Errors
/// The socket cannot be created.
pub(crate) fn offer(socket: &Path, port: SocketAddr) -> io::Result<()> {
    let listener = listen(socket)?;
    let accept = move || listener.accept().map(|(stream, _)| stream);
    spawn_relay("offer", accept, move || TcpStream::connect(port))
}

/// Listens at a Unix socket, replacing any socket file left from before the machine lost power.
pub(crate) fn listen(socket: &Path) -> io::Result<UnixListener> {
    let _absent = std::fs::remove_file(socket);
    UnixListener::bind(socket)
}

/// Relays connections from `port` to `socket`, in the background; returns the port's address.
/// It checks the users of clients, since the service sees only the relay.
///
/// # Errors
/// When the port is not free.
pub(crate) fn reach(port: SocketAddr, socket: PathBuf, users: Users) -> io::Result<SocketAddr> {
    let listener = TcpListener::bind(port)?;
    let address = listener.local_addr()?;
    let gate = Gate::new(users, Protocol::Tcp, address)?;
    let accept = move || loop {
        let (stream, peer) = listener.accept()?;
        if gate.admits(peer) {
            return Ok(stream);
        }
    };
    spawn_relay("reach", accept, move || UnixStream::connect(&socket))?;
    Ok(address)
}

/// A TCP or Unix stream.
pub(crate) trait Stream: Read + Write + Send + Sized + 'static {
    fn duplicate(&self) -> io::Result<Self>;
    fn end(&self, how: Shutdown) -> io::Result<()>;
    /// Disables Nagle's algorithm, if the stream has it.
    fn disable_nagle(&self) -> io::Result<()>;
}

impl Stream for TcpStream {
    fn duplicate(&self) -> io::Result<Self> {
        self.try_clone()
    }

    fn end(&self, how: Shutdown) -> io::Result<()> {
        self.shutdown(how)
    }

    fn disable_nagle(&self) -> io::Result<()> {
        self.set_nodelay(true)
    }
}

impl Stream for UnixStream {
    fn duplicate(&self) -> io::Result<Self> {
        self.try_clone()
    }

    fn end(&self, how: Shutdown) -> io::Result<()> {
        self.shutdown(how)
    }

    fn disable_nagle(&self) -> io::Result<()> {
        Ok(())
    }
}

fn spawn_relay<A: Stream, B: Stream>(
    name: &str,
    accept: impl Fn() -> io::Result<A> + Send + 'static,
    connect: impl Fn() -> io::Result<B> + Send + 'static,
) -> io::Result<()> {
    let serve = move || {
        for near in std::iter::repeat_with(accept).filter_map(control::accepted) {
            // If the far side is not listening, close the connection; the client will retry.
            if let Ok(far) = connect() {
                let _ended = join(&near, &far);
            }
        }
    };
    thread::Builder::new().name(name.to_owned()).spawn(serve)?;
    Ok(())
}

/// Relays both directions, each in a thread that ends on its own.
pub(crate) fn join<A: Stream, B: Stream>(near: &A, far: &B) -> io::Result<[JoinHandle<()>; 2]> {
    near.disable_nagle()?;
    far.disable_nagle()?;
    Ok([
        one_way(near.duplicate()?, far.duplicate()?)?,
        one_way(far.duplicate()?, near.duplicate()?)?,
    ])
}

fn one_way<A: Stream, B: Stream>(mut from: A, mut to: B) -> io::Result<JoinHandle<()>> {
    thread::Builder::new().spawn(move || {
        let carried = io::copy(&mut from, &mut to);
        // An error on one side shuts down both directions of both sides.
        let how = if carried.is_ok() {
            Shutdown::Write
        } else {
            Shutdown::Both
        };
        let _ended = to.end(how);
        if carried.is_err() {
            let _ended = from.end(Shutdown::Both);
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_come_through_both_relays_and_so_does_the_end() {
        let folder = tempfile::tempdir().unwrap();
        let socket = folder.path().join("portal");
        let any = SocketAddr::from(([127, 0, 0, 1], 0));
        let service = TcpListener::bind(any).unwrap();
        offer(&socket, service.local_addr().unwrap()).unwrap();
        let port = reach(any, socket, Users::Owner).unwrap();
        let mut client = TcpStream::connect(port).unwrap();
        client.write_all(b"ping").unwrap();
        let (mut server, _) = service.accept().unwrap();
        let mut heard = [0; 4];
        server.read_exact(&mut heard).unwrap();
        assert_eq!(&heard, b"ping");
        server.write_all(b"pong").unwrap();
        drop(server);
        let mut answer = Vec::new();
        client.read_to_end(&mut answer).unwrap();
        assert_eq!(answer, b"pong");
    }

    #[test]
    fn a_connection_to_nobody_ends_at_once() {
        let folder = tempfile::tempdir().unwrap();
        let any = SocketAddr::from(([127, 0, 0, 1], 0));
        let port = reach(any, folder.path().join("nobody"), Users::Owner).unwrap();
        let mut client = TcpStream::connect(port).unwrap();
        assert_eq!(client.read(&mut [0; 1]).unwrap_or_default(), 0);
    }
}
