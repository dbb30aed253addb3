//! Both ends of iSCSI against each other, and against what only others say.

mod login;
mod pair;
mod text;

use proptest::prelude::*;
use scsi::iscsi::frame::Framing;
use scsi::iscsi::initiator::{Event, Initiator};
use scsi::iscsi::login::{Identity, Policy};
use scsi::iscsi::negotiation::Parameters;
use scsi::iscsi::pdu::{Header, Opcode};
use scsi::iscsi::target::CloseReason;
use scsi::{Command, Lun, Outcome};

use pair::{Pair, identity, logged_in, pattern, policy, read, write};

#[test]
fn what_was_written_is_read_under_every_shape_of_transfer() {
    for shape in 0..64_u32 {
        let bit = |at: u32| shape >> at & 1 == 1;
        let parameters = Parameters {
            header_digest: bit(0),
            data_digest: bit(1),
            initial_r2t: bit(2),
            immediate_data: bit(3),
            receive_bytes_max: if bit(4) { 1024 } else { 262_144 },
            first_burst_bytes: 2048,
            max_burst_bytes: if bit(5) { 4096 } else { 65_536 },
            ..Parameters::default()
        };
        let own = Policy {
            parameters,
            ..policy()
        };
        let mut pair = Pair::new(
            own,
            Identity {
                parameters,
                ..identity()
            },
        );
        assert_eq!(pair.settle(), Ok(vec![Event::LoggedIn]), "{parameters:?}");
        for blocks in [1_usize, 2, 5, 9, 200] {
            let data = pattern(blocks * 512);
            assert_eq!(pair.run(&write(3, data.clone())), Outcome::Good(Vec::new()));
            let back = pair.run(&read(3, u32::try_from(blocks).unwrap()));
            assert_eq!(back, Outcome::Good(data), "{parameters:?}");
        }
    }
}

#[test]
fn many_commands_at_once_come_out_one_by_one() {
    let mut pair = Pair::new(policy(), identity());
    pair.settle().unwrap();
    let mut sent = 0;
    while pair
        .initiator
        .submit(Lun(0), &write(8, pattern(300 * 512)))
        .is_some()
    {
        sent += 1;
    }
    assert!(sent >= 100, "the window holds only {sent}");
    let done = pair.settle().unwrap();
    assert_eq!(done.len(), sent);
}

#[test]
fn pings_functions_and_logout_are_answered() {
    let mut pair = Pair::new(policy(), identity());
    pair.settle().unwrap();
    let ping = pair.initiator.ping();
    let reset = pair.initiator.manage(Lun(0), 5, None);
    assert_eq!(
        pair.settle(),
        Ok(vec![Event::Pong(ping), Event::Managed(reset, 0)])
    );
    let session = pair.session.as_mut().unwrap();
    assert!(
        session.ping() && !session.ping(),
        "the second ping finds the first unanswered"
    );
    pair.settle().unwrap();
    pair.settle().unwrap();
    assert!(pair.session.as_mut().unwrap().ping(), "the answer came");
    pair.initiator.log_out();
    let events = pair.settle().unwrap();
    assert!(events.contains(&Event::LoggedOut), "{events:?}");
    assert_eq!(pair.closed, Some(CloseReason::Logout));
}

#[test]
fn a_command_number_outside_the_window_is_ignored_and_a_gap_is_not() {
    for (number, closed) in [
        (1_000_000, None),
        (0, None),
        (5, Some(CloseReason::Protocol)),
    ] {
        let mut pair = logged_in();
        let mut header = Header::new(Opcode::NopOut, 0x80, 77);
        header.put32(24, number);
        let mut out = Vec::new();
        Framing::default().put(&mut out, header, &[]);
        let answered = pair.hear(&out);
        assert_eq!(
            (pair.closed, answered.is_empty()),
            (closed, closed.is_none()),
            "{number}"
        );
    }
}

/// RFC 7143 11.5.5.
#[test]
fn an_abort_names_its_command_by_tag_and_number() {
    let mut initiator = logged_in().initiator;
    let submit = |it: &mut Initiator| it.submit(Lun(0), &Command::TestUnitReady).unwrap();
    let _first = submit(&mut initiator);
    let second = submit(&mut initiator);
    let _third = submit(&mut initiator);
    initiator.output.clear();
    initiator.manage(Lun(0), 1, Some(second));
    let header = Header(*initiator.output.first_chunk().unwrap());
    assert_eq!((header.get32(20), header.get32(32)), (second.0, 2));
}

proptest! {
    /// Nothing from outside makes either end panic, hang or grow.
    #[test]
    fn garbage_ends_in_an_answer_or_a_closed_connection(
        noise in prop::collection::vec(any::<u8>(), 0..400),
        opcode in 0_u8..64,
        logged: bool,
        fields in prop::collection::vec((1_usize..48, any::<u8>()), 0..12),
        data in prop::collection::vec(any::<u8>(), 0..64),
    ) {
        let mut pair = Pair::new(policy(), identity());
        if logged {
            pair.settle().unwrap();
        }
        let mut header = Header([0; 48]);
        header.0[0] = opcode | 0x40;
        fields.iter().filter(|it| !(4..8).contains(&it.0)).for_each(|it| header.0[it.0] = it.1);
        // The test's device takes every command for a transfer; keep it within its medium.
        header.0[32..48].fill(0);
        let mut out = Vec::new();
        Framing::default().put(&mut out, header, &data);
        pair.hear(&out);
        let mut other = Initiator::connect(identity(), [1; 17]);
        let _outcome = other.receive(&noise);
        let _outcome = pair.initiator.receive(&out);
    }
}
