//! Who is let in, and what an initiator may say in a login.

use scsi::iscsi::frame::Framing;
use scsi::iscsi::initiator::Event;
use scsi::iscsi::login::{Identity, LoginError, LoginStatus, Policy};
use scsi::iscsi::pdu::{Header, Opcode};

use crate::pair::{Pair, identity, policy, secret};

#[test]
fn one_way_and_mutual_chap_let_the_right_ones_in() {
    let own = Policy {
        initiator: Some(secret("user", "open sesame")),
        target: Some(secret("array", "close sesame")),
        ..policy()
    };
    let right = Identity {
        credentials: Some(secret("user", "open sesame")),
        ..identity()
    };
    assert_eq!(
        Pair::new(own.clone(), right.clone()).settle(),
        Ok(vec![Event::LoggedIn])
    );
    let both = Identity {
        expected_of_target: Some(secret("array", "close sesame")),
        ..right
    };
    assert_eq!(
        Pair::new(own.clone(), both.clone()).settle(),
        Ok(vec![Event::LoggedIn])
    );
    for wrong in [secret("user", "guess"), secret("other", "open sesame")] {
        let mut pair = Pair::new(
            own.clone(),
            Identity {
                credentials: Some(wrong),
                ..identity()
            },
        );
        assert_eq!(pair.settle(), Err(LoginError::Refused(0x0201).into()));
    }
    let mut without = Pair::new(own.clone(), identity());
    assert_eq!(without.settle(), Err(LoginError::Refused(0x0201).into()));
    let doubting = Identity {
        expected_of_target: Some(secret("array", "guess")),
        ..both
    };
    assert_eq!(
        Pair::new(own, doubting).settle(),
        Err(LoginError::TargetNotProven.into())
    );
}

#[test]
fn a_target_that_needs_no_proof_cannot_pass_for_one_that_gives_it() {
    let both = Identity {
        credentials: Some(secret("user", "open sesame")),
        expected_of_target: Some(secret("array", "close sesame")),
        ..identity()
    };
    assert_eq!(
        Pair::new(policy(), both).settle(),
        Err(LoginError::TargetNotProven.into())
    );
}

#[test]
fn an_unknown_target_is_not_found() {
    let lost = Identity {
        target_name: Some("iqn.2024-01.example:other".into()),
        ..identity()
    };
    assert_eq!(
        Pair::new(policy(), lost).settle(),
        Err(LoginError::Refused(0x0203).into())
    );
}

/// A login PDU by hand, for what our own initiator never sends.
fn login_pdu(flags: u8, text: &[u8], change: impl FnOnce(&mut Header)) -> Vec<u8> {
    let mut header = Header::new(Opcode::Login, flags, 1);
    header.0[0] |= 0x40;
    change(&mut header);
    let mut out = Vec::new();
    Framing::default().put(&mut out, header, text);
    out
}

fn refusal(pdu: &[u8]) -> Option<LoginStatus> {
    let mut pair = Pair::new(policy(), identity());
    pair.hear(pdu);
    pair.refused
}

#[test]
fn logins_that_make_no_sense_are_refused_with_their_status() {
    let named = b"InitiatorName=iqn.a\0TargetName=iqn.2024-01.example:array\0";
    let refused = |flags, text: &[u8]| refusal(&login_pdu(flags, text, |_| {}));
    assert_eq!(refused(0x87, named), None);
    assert_eq!(
        refused(0x87, b"TargetName=x\0"),
        Some(LoginStatus::NotFound)
    );
    assert_eq!(
        refused(0x87, b"InitiatorName=iqn.a\0"),
        Some(LoginStatus::MissingParameter)
    );
    assert_eq!(
        refused(0x87, b"SessionType=Strange\0"),
        Some(LoginStatus::SessionType)
    );
    assert_eq!(
        refused(0x85, named),
        Some(LoginStatus::InitiatorError),
        "to the same stage"
    );
    assert_eq!(
        refused(0x8f, named),
        Some(LoginStatus::InvalidDuringLogin),
        "from the last"
    );
    assert_eq!(
        refused(0x8b, named),
        Some(LoginStatus::InitiatorError),
        "from no stage"
    );
    assert_eq!(
        refused(0xc7, named),
        Some(LoginStatus::InitiatorError),
        "to be continued, done"
    );
    assert_eq!(refused(0x87, &[0xff; 9]), Some(LoginStatus::InitiatorError));
    let version = login_pdu(0x87, named, |header| header.0[3] = 1);
    assert_eq!(refusal(&version), Some(LoginStatus::UnsupportedVersion));
    let joining = login_pdu(0x87, named, |header| header.put16(14, 7));
    assert_eq!(refusal(&joining), Some(LoginStatus::NoSuchSession));
}

#[test]
fn text_may_be_spread_over_several_login_pdus() {
    let mut pair = Pair::new(policy(), identity());
    pair.hear(&login_pdu(0x44, b"InitiatorName=iqn.a\0TargetNa", |_| {}));
    pair.hear(&login_pdu(0x87, b"me=iqn.2024-01.example:array\0", |_| {}));
    assert_eq!(pair.refused, None);
    assert!(pair.session.is_some());
}

/// What a login comes to that says these texts one after the other, with these flags.
fn sent(pdus: &[(u8, &str)]) -> (Option<LoginStatus>, bool) {
    let mut pair = Pair::new(policy(), identity());
    for (flags, text) in pdus {
        pair.hear(&login_pdu(*flags, text.as_bytes(), |_| {}));
    }
    (pair.refused, pair.session.is_some())
}

const NAMES: &str = "InitiatorName=iqn.a\0TargetName=iqn.2024-01.example:array\0";
const REFUSED: (Option<LoginStatus>, bool) = (Some(LoginStatus::InitiatorError), false);

/// RFC 7143 6.3.
#[test]
fn a_key_that_comes_twice_ends_the_login() {
    let twice = format!("{NAMES}HeaderDigest=None\0HeaderDigest=None\0");
    assert_eq!(sent(&[(0x87, &twice)]), REFUSED);
    let once = format!("{NAMES}HeaderDigest=None\0");
    assert_eq!(
        sent(&[(0x04, &once), (0x87, "HeaderDigest=None\0")]),
        REFUSED
    );
    assert_eq!(
        sent(&[(0x04, &once), (0x87, "DataDigest=None\0")]),
        (None, true)
    );
}

/// As libiscsi does that has credentials which the target does not ask for.
#[test]
fn names_may_be_reported_again_in_the_next_stage_but_not_changed() {
    let first = format!("{NAMES}AuthMethod=CHAP,None\0");
    assert_eq!(sent(&[(0x81, &first), (0x87, NAMES)]), (None, true));
    let other = NAMES.replace("iqn.a", "iqn.b");
    assert_eq!(sent(&[(0x81, &first), (0x87, &other)]), REFUSED);
}

/// RFC 7143 13.14.
#[test]
fn a_first_burst_longer_than_any_burst_ends_the_login() {
    let bursts = |first: u32, most: u32| {
        let text = format!("{NAMES}FirstBurstLength={first}\0MaxBurstLength={most}\0");
        sent(&[(0x87, &text)])
    };
    assert_eq!(bursts(65_536, 65_536), (None, true));
    assert_eq!(bursts(65_537, 65_536), REFUSED);
}
