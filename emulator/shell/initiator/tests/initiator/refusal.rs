//! A target that goes its own way: it keeps a command, and refuses to abort it.

use std::io::{Read, Write};
use std::net::TcpListener;
use std::time::Duration;

use initiator::{Path, PathState, Settings, Timeouts};
use scsi::iscsi::frame::{Cut, Framing};
use scsi::iscsi::login::{Identity, LoginProgress, Policy, Responder};
use scsi::iscsi::negotiation::Parameters;
use scsi::iscsi::target::{Ending, Managed, Step, TargetSession, Task};
use scsi::{Command, InitiatorPort, Isid, Lun, Outcome, Status};

const NAME: &str = "iqn.2024-01.example:array";
const GOOD: Ending = Ending {
    status: Status::Good,
    sense: Vec::new(),
    wanted: 0,
};

/// Serves one connection, and listens no more: whoever loses it has lost the target. The first
/// command is answered only after its abort was refused.
fn serve(listener: &TcpListener) {
    let (mut stream, _) = listener.accept().expect("a connection");
    let policy = Policy {
        target_name: NAME.into(),
        portal_group: 1,
        initiator: None,
        target: None,
        parameters: Parameters::default(),
    };
    let mut login = Responder::new(policy, 1, [9; 17]);
    let mut session: Option<TargetSession> = None;
    let mut kept: Option<Task> = None;
    let mut aborted = false;
    let mut input = Vec::new();
    let mut buffer = [0; 4096];
    loop {
        match stream.read(&mut buffer) {
            Ok(count @ 1..) => input.extend_from_slice(&buffer[..count]),
            _ => return,
        }
        let mut output = Vec::new();
        while let Ok(Cut::Frame(frame)) = Framing::default().cut(&input, 1 << 20) {
            let length = frame.length;
            match &mut session {
                None => {
                    if let LoginProgress::Done(done) = login.receive(&frame, &mut output) {
                        session = Some(TargetSession::new(&done));
                    }
                }
                Some(session) => {
                    match session.step(&input).1 {
                        Step::Command(command) if !aborted => kept = Some(command.task),
                        Step::Command(command) => {
                            let task = command.task;
                            let at = session.begin();
                            session.end(&task, at, &GOOD);
                        }
                        Step::Manage(request) => {
                            aborted = true;
                            session.managed(&request, Managed::NotSupported);
                            let task = kept.take().expect("a command to abort");
                            let at = session.begin();
                            session.end(&task, at, &GOOD);
                        }
                        Step::Close(_) => return,
                        _ => {}
                    }
                    output.append(&mut session.output.take());
                }
            }
            input.drain(..length);
        }
        stream.write_all(&output).expect("the initiator listens");
    }
}

#[tokio::test]
async fn a_command_whose_abort_was_refused_is_alive_and_may_still_be_answered() {
    let listener = TcpListener::bind("127.0.0.1:0").expect("bound");
    let address = listener.local_addr().expect("an address");
    std::thread::spawn(move || serve(&listener));
    let path = Path::open(Settings {
        portals: vec![address],
        identity: Identity {
            initiator: InitiatorPort::new("iqn.2024-01.example:n1", Isid::default()),
            target_name: Some(NAME.into()),
            credentials: None,
            expected_of_target: None,
            parameters: Parameters::default(),
        },
        timeouts: Timeouts::default(),
    });
    assert!(path.connected(Duration::from_secs(10)).await);
    let ready = || Command::TestUnitReady;
    let short = Duration::from_millis(100);
    assert_eq!(
        path.execute_within(Lun(0), ready(), short).await,
        Outcome::PathLost
    );
    // Its answer comes late and belongs to it: the connection goes on.
    assert_eq!(
        path.execute(Lun(0), ready()).await,
        Outcome::Good(Vec::new())
    );
    assert_eq!(path.state(), PathState::Connected);
}
