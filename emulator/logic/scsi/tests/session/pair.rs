//! Both ends, with a device that keeps one buffer of bytes.

use scsi::iscsi::chap::Credentials;
use scsi::iscsi::frame::{Cut, Framing};
use scsi::iscsi::initiator::{ConnectionError, Event, Initiator};
use scsi::iscsi::login::{Identity, LoginProgress, LoginStatus, Policy, Responder};
use scsi::iscsi::negotiation::Parameters;
use scsi::iscsi::target::{CloseReason, Ending, Managed, Step, TargetSession};
use scsi::{Command, InitiatorPort, Isid, Lun, Outcome, Status};

pub(crate) const TARGET: &str = "iqn.2024-01.example:array";

pub(crate) fn secret(name: &str, secret: &str) -> Credentials {
    Credentials {
        name: name.into(),
        secret: secret.into(),
    }
}

pub(crate) fn policy() -> Policy {
    Policy {
        target_name: TARGET.into(),
        portal_group: 1,
        initiator: None,
        target: None,
        parameters: Parameters::default(),
    }
}

pub(crate) fn identity() -> Identity {
    Identity {
        initiator: InitiatorPort::new("iqn.2024-01.example:n1", Isid([0x80, 0, 0, 0, 0, 1])),
        target_name: Some(TARGET.into()),
        credentials: None,
        expected_of_target: None,
        parameters: Parameters::default(),
    }
}

/// A target with one unit of bytes, 512 a block, behind the session machine.
pub(crate) struct Pair {
    pub(crate) initiator: Initiator,
    pub(crate) login: Responder,
    pub(crate) session: Option<TargetSession>,
    pub(crate) medium: Vec<u8>,
    pub(crate) refused: Option<LoginStatus>,
    pub(crate) closed: Option<CloseReason>,
}

impl Pair {
    pub(crate) fn new(policy: Policy, identity: Identity) -> Self {
        Self {
            initiator: Initiator::connect(identity, [3; 17]),
            login: Responder::new(policy, 1, [9; 17]),
            session: None,
            medium: vec![0; 1 << 20],
            refused: None,
            closed: None,
        }
    }

    /// Carries bytes both ways until neither end has anything to say.
    pub(crate) fn settle(&mut self) -> Result<Vec<Event>, ConnectionError> {
        let mut events = Vec::new();
        loop {
            let sent = std::mem::take(&mut self.initiator.output);
            let answered = self.hear(&sent);
            let done = self.initiator.receive(&answered)?;
            assert_eq!(done, answered.len(), "the target sent half a PDU");
            events.extend(self.initiator.events());
            if self.initiator.output.is_empty() {
                return Ok(events);
            }
        }
    }

    pub(crate) fn hear(&mut self, mut bytes: &[u8]) -> Vec<u8> {
        let mut out = Vec::new();
        while !bytes.is_empty() && self.refused.is_none() && self.closed.is_none() {
            match &mut self.session {
                None => {
                    let Ok(Cut::Frame(frame)) = Framing::default().cut(bytes, 8192) else {
                        break;
                    };
                    match self.login.receive(&frame, &mut out) {
                        LoginProgress::Continues => {}
                        LoginProgress::Done(login) => {
                            self.session = Some(TargetSession::new(&login))
                        }
                        LoginProgress::Refused(status) => self.refused = Some(status),
                    }
                    bytes = &bytes[frame.length..];
                }
                Some(session) => {
                    let (done, step) = session.step(bytes);
                    self.closed = serve(session, &mut self.medium, step);
                    bytes = &bytes[done..];
                }
            }
        }
        if let Some(session) = &mut self.session {
            out.append(&mut session.output.take());
        }
        out
    }

    pub(crate) fn run(&mut self, command: &Command) -> Outcome {
        let tag = self
            .initiator
            .submit(Lun(0), command)
            .expect("room for a command");
        let events = self.settle().expect("a connection");
        let mut done = events.into_iter().filter_map(|event| match event {
            Event::Done(it, outcome) if it == tag => Some(outcome),
            _ => None,
        });
        done.next().expect("an outcome")
    }
}

pub(crate) fn good(wanted: usize) -> Ending {
    Ending {
        status: Status::Good,
        sense: Vec::new(),
        wanted: wanted as u64,
    }
}

pub(crate) fn range(cdb: &[u8; 16]) -> std::ops::Range<usize> {
    let lba = usize::try_from(u64::from_be_bytes(cdb[2..10].try_into().unwrap())).unwrap();
    let blocks = usize::try_from(u32::from_be_bytes(cdb[10..14].try_into().unwrap())).unwrap();
    lba * 512..(lba + blocks) * 512
}

pub(crate) fn serve(
    session: &mut TargetSession,
    medium: &mut [u8],
    step: Step<'_>,
) -> Option<CloseReason> {
    match step {
        Step::Need(_) => panic!("half a PDU"),
        Step::Handled => {}
        Step::Command(command) => {
            let range = range(&command.cdb);
            let wanted = if command.task.writes { range.len() } else { 0 };
            if !TargetSession::is_complete(&command, wanted as u64) {
                session.gather(&command, wanted as u64);
                return None;
            }
            let at = session.begin();
            if command.task.reads {
                session.output.bytes.extend_from_slice(&medium[range]);
            } else if command.task.writes {
                // An initiator may send more than the command transfers.
                medium[range].copy_from_slice(&command.data[..wanted]);
            }
            session.end(&command.task, at, &good(wanted));
        }
        Step::Gathered(transfer) => {
            let range = range(&transfer.cdb);
            medium[range.clone()].copy_from_slice(transfer.data());
            let at = session.begin();
            session.end(&transfer.task, at, &good(range.len()));
        }
        Step::Garbled(transfer) => {
            let at = session.begin();
            let failed = Ending {
                status: Status::CheckCondition,
                ..good(0)
            };
            session.end(&transfer.task, at, &failed);
        }
        Step::Manage(request) => session.managed(&request, Managed::Complete),
        Step::SendTargets { .. } => {
            session.send_text(b"TargetName=a\0TargetAddress=1.2.3.4:3260,1\0TargetName=b\0");
        }
        Step::Close(reason) => return Some(reason),
    }
    None
}

pub(crate) fn write(lba: u64, data: Vec<u8>) -> Command {
    let blocks = u32::try_from(data.len() / 512).unwrap();
    Command::Write {
        lba,
        blocks,
        data,
        fua: false,
    }
}

pub(crate) fn read(lba: u64, blocks: u32) -> Command {
    Command::Read {
        lba,
        blocks,
        block_bytes: 512,
    }
}

pub(crate) fn pattern(bytes: usize) -> Vec<u8> {
    (0..bytes)
        .map(|at| (at * 7 + at / 251).to_le_bytes()[0])
        .collect()
}

pub(crate) fn logged_in() -> Pair {
    let mut pair = Pair::new(policy(), identity());
    pair.settle().unwrap();
    pair
}
