//! Text requests after login.

use scsi::Command;
use scsi::Lun;
use scsi::iscsi::frame::{Cut, Framing};
use scsi::iscsi::initiator::{ConnectionError, Event};
use scsi::iscsi::login::Identity;
use scsi::iscsi::pdu::{Header, NO_TAG, Opcode};

use crate::pair::{Pair, identity, logged_in, policy};

#[test]
fn discovery_tells_targets_and_takes_no_commands() {
    let mut pair = Pair::new(
        policy(),
        Identity {
            target_name: None,
            ..identity()
        },
    );
    assert_eq!(pair.settle(), Ok(vec![Event::LoggedIn]));
    pair.initiator.send_targets();
    let address = vec!["1.2.3.4:3260,1".to_owned()];
    let told = vec![("a".to_owned(), address), ("b".to_owned(), Vec::new())];
    assert_eq!(pair.settle(), Ok(vec![Event::Targets(told)]));
    pair.initiator
        .submit(Lun(0), &Command::TestUnitReady)
        .unwrap();
    assert_eq!(pair.settle(), Err(ConnectionError::Rejected(4)));
}

const FINAL: u8 = 0x80;
const CONTINUE: u8 = 0x40;

/// Sends a text request by hand; returns the header of what comes back, and its text.
fn ask(pair: &mut Pair, flags: u8, transfer: u32, text: &str) -> (Header, String) {
    let mut header = Header::new(Opcode::Text, flags, 7);
    header.0[0] |= 0x40;
    header.put32(20, transfer);
    let mut out = Vec::new();
    Framing::default().put(&mut out, header, text.as_bytes());
    let sent = pair.hear(&out);
    match Framing::default().cut(&sent, 1 << 20) {
        Ok(Cut::Frame(frame)) => {
            let text = String::from_utf8_lossy(frame.data).into_owned();
            (frame.header, text)
        }
        other => panic!("{other:?}"),
    }
}

/// RFC 7143 6.2, 11.10.2, 11.11.1.
#[test]
fn a_request_in_parts_is_answered_when_it_is_whole() {
    let mut pair = logged_in();
    let (first, text) = ask(&mut pair, CONTINUE, NO_TAG, "SendTar");
    assert_eq!((first.flags(), text.as_str()), (0, ""));
    let transfer = first.get32(20);
    assert_ne!(transfer, NO_TAG);
    let (last, text) = ask(&mut pair, FINAL, transfer, "gets=\0");
    assert_eq!((last.flags(), last.get32(20)), (FINAL, NO_TAG));
    assert!(text.starts_with("TargetName=a\0"), "{text}");
}

/// RFC 7143 6.4: what is agreed on holds when the negotiation has ended.
#[test]
fn a_negotiation_goes_on_until_the_initiator_has_nothing_to_add() {
    let mut pair = logged_in();
    let sent = "MaxRecvDataSegmentLength=512\0X-com.example.a=1\0InitiatorName=x\0";
    let (first, text) = ask(&mut pair, 0, NO_TAG, sent);
    assert_eq!(
        text,
        "X-com.example.a=NotUnderstood\0InitiatorName=Reject\0"
    );
    assert_eq!(first.flags(), 0);
    let long = format!("X-{}=1\0", "a".repeat(600));
    let (second, text) = ask(&mut pair, FINAL, first.get32(20), &long);
    assert_eq!((second.flags(), text.len()), (FINAL, 617));
    let (third, text) = ask(&mut pair, FINAL, NO_TAG, &long);
    assert_eq!((third.flags(), text.len()), (CONTINUE, 512));
    let (last, text) = ask(&mut pair, FINAL, third.get32(20), "");
    assert_eq!((last.flags(), text.len()), (FINAL, 105));
}

/// RFC 7143 6.4, 7.12: the negotiation has failed, and the session goes on.
#[test]
fn requests_that_make_no_sense_are_rejected_and_end_no_session() {
    let mut pair = logged_in();
    for (flags, transfer, text) in [
        (FINAL, NO_TAG, "X-a=1\0X-a=1\0"),
        (FINAL, NO_TAG, "no pair\0"),
        (FINAL | CONTINUE, NO_TAG, "X-a=1\0"),
        (FINAL, 77, "X-a=1\0"),
    ] {
        let (answer, _) = ask(&mut pair, flags, transfer, text);
        assert_eq!(answer.opcode(), Some(Opcode::Reject), "{text}");
        assert_eq!(answer.0[2], 4, "a protocol error: {text}");
    }
    let (answer, _) = ask(&mut pair, FINAL, NO_TAG, "SendTargets=\0");
    assert_eq!(answer.opcode(), Some(Opcode::TextResponse));
}
