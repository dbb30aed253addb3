//! The virtual adapter: what travels through it survives the networks below it.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::sync::mpsc;
use std::time::Duration;

use crate::Test;
use crate::bench::wait;
use crate::nics::machine::Lab;

pub(crate) const TESTS: &[Test] = &[
    (
        "a_tcp_stream_survives_the_loss_of_either_network",
        a_tcp_stream_survives_the_loss_of_either_network,
    ),
    (
        "the_virtual_adapter_reaches_every_member_and_nobody_else",
        the_virtual_adapter_reaches_every_member_and_nobody_else,
    ),
];

/// The virtual adapter of n2.
const PEER: Ipv4Addr = Ipv4Addr::new(169, 254, 1, 2);
/// How long a stream may stand still: detection, what TCP takes to send again, and a busy machine.
const PAUSE_MAX: Duration = Duration::from_secs(60);
/// How long a connection is tried.
const CONNECT_MAX: Duration = Duration::from_secs(3);
/// Kilobytes that show where a stream goes: far more than heartbeats take meanwhile.
const ROUNDS: u64 = 200;

/// Bytes go from n1 to n2 and back on one connection, all the time; first the network that carries
/// them goes, silently, then it comes back and the other one is unplugged.
fn a_tcp_stream_survives_the_loss_of_either_network() {
    let lab = Lab::up();
    let n1 = lab.machine("n1");
    let (stop, stopped) = mpsc::channel::<()>();
    let (beat, beats) = mpsc::channel();
    std::thread::scope(|scope| {
        scope.spawn(|| n1.within(move || talk(&stopped, &beat)));
        let carrier = |when: &str| {
            let lan = n1.sent("lan");
            let heart = n1.sent("heart");
            while beats.try_recv().is_ok() {}
            for _ in 0..ROUNDS {
                beats.recv_timeout(PAUSE_MAX).expect(when);
            }
            match n1.sent("lan") - lan > n1.sent("heart") - heart {
                true => "lan",
                false => "heart",
            }
        };
        let first = carrier("before anything");
        let cut = "{ partition: { between: [n1, n2], networks: [NETWORK] } }";
        lab.does(&["fault", &cut.replace("NETWORK", first)]);
        let other = carrier("while its network is cut");
        assert_ne!(other, first);
        lab.does(&["heal"]);
        wait("it is back on the better network", || {
            (carrier("after the cut") == first).then_some(())
        });
        lab.does(&["fault", &format!("{{ network: {other}, do: down }}")]);
        assert_eq!(carrier("while the other network is down"), first);
        drop(stop);
    });
}

/// Sends a kilobyte there and back again and again on one connection.
fn talk(stopped: &mpsc::Receiver<()>, beat: &mpsc::Sender<()>) {
    let mut stream = wait("the route is up", || {
        TcpStream::connect_timeout(&(PEER, nic::ECHO_PORT).into(), CONNECT_MAX).ok()
    });
    stream.set_read_timeout(Some(PAUSE_MAX)).unwrap();
    let mut bytes = [7; 1_024];
    while stopped.try_recv() == Err(mpsc::TryRecvError::Empty) {
        stream.write_all(&bytes).unwrap();
        stream.read_exact(&mut bytes).unwrap();
        let _nobody_counts = beat.send(());
        std::thread::sleep(Duration::from_millis(1));
    }
}

fn the_virtual_adapter_reaches_every_member_and_nobody_else() {
    let lab = Lab::up();
    let n1 = lab.machine("n1");
    let cli = lab.machine("cli");
    let reaches = |address: &'static str| {
        move || {
            let address: std::net::IpAddr = address.parse().unwrap();
            TcpStream::connect_timeout(&(address, nic::ECHO_PORT).into(), CONNECT_MAX).is_ok()
        }
    };
    wait("it reaches a member", || {
        n1.within(reaches("169.254.1.2")).then_some(())
    });
    assert!(n1.has(Ipv4Addr::new(169, 254, 1, 1)));
    assert!(!n1.within(reaches("169.254.1.4")));
    assert!(!cli.within(reaches("169.254.1.2")));
}
