//! More visitors than a target can have.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::os::unix::net::UnixStream;
use std::time::Duration;

use scsi::pr::Out;
use scsi::{Command, Outcome, ReservationKey};

use super::process::{LUN, Target, identity};

#[test]
fn reservations_are_saved_however_many_connect() {
    let state = tempfile::tempdir().unwrap();
    let target = Target::start_limited(state.path(), &[], 48);
    let mut client = target.connect(1);
    let connect = |_| TcpStream::connect(target.address).unwrap();
    let crowd: Vec<TcpStream> = (0..60).map(connect).collect();
    let register = Out::register_and_ignore(ReservationKey::new(5)).persistent();
    let registered = client.insist(LUN, &Command::PersistentReserveOut(register));
    assert_eq!(registered.unwrap(), Outcome::Good(Vec::new()));
    drop(crowd);
    let mut late = once_there_is_room(|| target.connect_as(&identity(2)).ok());
    let ready = late.insist(LUN, &Command::TestUnitReady);
    assert_eq!(ready.unwrap(), Outcome::Good(Vec::new()));
}

/// Two limits, as each connection takes two descriptors: with one of them none is left at last.
#[test]
fn a_control_socket_that_could_not_accept_is_reached_again() {
    for limit in [40, 41] {
        let state = tempfile::tempdir().unwrap();
        let control = state.path().join("control");
        let argv = ["--control", control.to_str().unwrap()];
        let _target = Target::start_limited(state.path(), &argv, limit);
        let connect = |_| UnixStream::connect(&control).unwrap();
        let mut crowd: Vec<UnixStream> = (0..limit).map(connect).collect();
        let last = crowd.last_mut().unwrap();
        last.set_read_timeout(Some(Duration::from_millis(300)))
            .unwrap();
        let answered = last.read(&mut [0]);
        assert!(!matches!(answered, Ok(1..)), "{answered:?}");
        drop(crowd);
        let answer = once_there_is_room(|| {
            let mut socket = UnixStream::connect(&control).ok()?;
            socket.write_all(b"{\"heal\":[\"all\"]}\n").ok()?;
            BufReader::new(socket).lines().next()?.ok()
        });
        assert_eq!(answer, "{\"ok\":true}");
    }
}

/// Until the target has seen that the crowd is gone, it may turn one more away.
fn once_there_is_room<T>(visit: impl Fn() -> Option<T>) -> T {
    let let_in = (0..1_200).find_map(|_| {
        std::thread::sleep(Duration::from_millis(50));
        visit()
    });
    let_in.expect("it is let in")
}
