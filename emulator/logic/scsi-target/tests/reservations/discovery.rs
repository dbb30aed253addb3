//! What an initiator is told that asks which targets there are (RFC 7143 appendix C).

use scsi::iscsi::frame::{Cut, Framing};
use scsi::iscsi::initiator::Initiator;
use scsi::iscsi::login::{Identity, Policy};
use scsi::iscsi::negotiation::Parameters;
use scsi::iscsi::pdu::{Header, NO_TAG, Opcode};
use scsi::{InitiatorPort, Isid, Lun};
use scsi_target::{
    Config, Connection, MemoryStore, PortId, Portal, SaveFailed, Target, UnitConfig, Vault,
};

const NAME: &str = "iqn.2024-01.example:array";

struct NoVault;

impl Vault for NoVault {
    fn save(&mut self, _: Lun, _: &[u8]) -> Result<(), SaveFailed> {
        Err(SaveFailed)
    }
}

struct Lab {
    target: Target<MemoryStore>,
    connection: Connection,
}

impl Lab {
    fn new() -> Self {
        let config = Config {
            name: NAME.into(),
            port_groups: vec![1],
            units: vec![UnitConfig::disk(Lun(0), 64, "SERIAL")],
        };
        let portal = Portal {
            port: PortId(0),
            policy: Policy {
                target_name: NAME.into(),
                portal_group: 1,
                initiator: None,
                target: None,
                parameters: Parameters::default(),
            },
            addresses: vec!["192.0.2.1:3260,1".into()],
        };
        Self {
            target: Target::new(config, vec![MemoryStore::default()]).unwrap(),
            connection: Connection::new(portal, 1, [7; 17]),
        }
    }

    fn hear(&mut self, bytes: &[u8]) -> Vec<u8> {
        self.connection
            .receive(&mut self.target, &mut NoVault, bytes);
        self.connection.output().take()
    }
}

/// Logs in, and asks; returns whether there is an answer, and its text.
fn told(session: Option<&str>, asked: &str) -> (bool, String) {
    let mut lab = Lab::new();
    let identity = Identity {
        initiator: InitiatorPort::new("iqn.2024-01.example:n1", Isid::default()),
        target_name: session.map(str::to_owned),
        credentials: None,
        expected_of_target: None,
        parameters: Parameters::default(),
    };
    let mut initiator = Initiator::connect(identity, [3; 17]);
    while !initiator.is_logged_in() {
        let answer = lab.hear(&std::mem::take(&mut initiator.output));
        initiator.receive(&answer).unwrap();
    }
    let mut header = Header::new(Opcode::Text, 0x80, 9);
    header.0[0] |= 0x40;
    header.put32(20, NO_TAG);
    let mut asks = Vec::new();
    let text = format!("SendTargets={asked}\0");
    Framing::default().put(&mut asks, header, text.as_bytes());
    let answer = lab.hear(&asks);
    match Framing::default().cut(&answer, 8192) {
        Ok(Cut::Frame(frame)) => {
            let text = String::from_utf8_lossy(frame.data).into_owned();
            let answered = frame.header.opcode() == Some(Opcode::TextResponse);
            (answered && !text.ends_with("=Reject\0"), text)
        }
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_discovery_session_may_ask_for_all_targets_or_for_one() {
    let whole = format!("TargetName={NAME}\0TargetAddress=192.0.2.1:3260,1\0");
    assert_eq!(told(None, "All"), (true, whole.clone()));
    assert_eq!(told(None, NAME), (true, whole));
    assert_eq!(
        told(None, "iqn.2024-01.example:other"),
        (true, String::new())
    );
}

#[test]
fn any_other_session_is_told_of_its_own_target_only() {
    let (answered, text) = told(Some(NAME), "");
    assert!(answered && text.contains(NAME), "{text}");
    assert!(!told(Some(NAME), "All").0);
}
