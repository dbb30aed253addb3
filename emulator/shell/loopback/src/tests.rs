//! Tests with sockets of one user. The suite `other-users` has clients of another.

use std::net::{TcpListener, TcpStream, UdpSocket};

use super::*;

/// Returns a gate that takes the user of this test for another user.
fn of_somebody_else(protocol: Protocol, at: SocketAddr) -> Gate {
    let gate = Gate::new(Users::Owner, protocol, at).unwrap();
    let own = rustix::process::geteuid().as_raw();
    gate.0.as_ref().unwrap().lock().admitted = vec![own + 1];
    gate
}

/// The address of a server, and that by which a client names it.
const ADDRESSES: [(&str, &str); 4] = [
    ("127.0.0.1", "127.0.0.1"),
    ("127.0.0.9", "127.0.0.9"),
    ("::1", "::1"),
    ("127.0.0.1", "::ffff:127.0.0.1"),
];

#[test]
fn a_connection_is_admitted_by_its_user_and_only_while_it_is_open() {
    for (server, named) in ADDRESSES {
        let listener = TcpListener::bind((server, 0)).unwrap();
        let at = listener.local_addr().unwrap();
        let gate = Gate::new(Users::Owner, Protocol::Tcp, at).unwrap();
        let client = TcpStream::connect((named, at.port())).unwrap();
        let (_stream, peer) = listener.accept().unwrap();
        assert!(gate.admits(peer), "{named}");
        assert!(!of_somebody_else(Protocol::Tcp, at).admits(peer), "{named}");
        drop(client);
        assert!(!gate.admits(peer), "{named}");
        assert!(!gate.admits(at), "a listener is no client");
    }
}

#[test]
fn a_datagram_is_admitted_by_the_user_of_its_socket() {
    for ((server, named), connects) in ADDRESSES
        .into_iter()
        .flat_map(|it| [(it, true), (it, false)])
    {
        let socket = UdpSocket::bind((server, 0)).unwrap();
        let at = socket.local_addr().unwrap();
        let gate = Gate::new(Users::Owner, Protocol::Udp, at).unwrap();
        let any = if named.contains(':') { "::" } else { "0.0.0.0" };
        let client = UdpSocket::bind((any, 0)).unwrap();
        if connects {
            client.connect((named, at.port())).unwrap();
        }
        client.send_to(b"?", (named, at.port())).unwrap();
        let (_, peer) = socket.recv_from(&mut [0]).unwrap();
        assert!(gate.admits(peer), "{named}");
        assert!(!of_somebody_else(Protocol::Udp, at).admits(peer), "{named}");
        drop(client);
        assert!(!gate.admits(peer), "{named}");
    }
}

#[test]
fn the_option_and_an_address_of_the_network_admit_everybody() {
    let unknown = "127.0.0.1:1".parse().unwrap();
    for (users, at) in [(Users::All, "127.0.0.1:2"), (Users::Owner, "0.0.0.0:2")] {
        let gate = Gate::new(users, Protocol::Tcp, at.parse().unwrap()).unwrap();
        assert!(gate.admits(unknown));
    }
}
