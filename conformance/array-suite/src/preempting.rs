//! Cases for PREEMPT that `matrix.rs` does not cover: shared keys, races, ignored types, and
//! registrants that are not involved.

use crate::Case;
use crate::answer::{
    GOOD, INVALID_FIELD_IN_CDB, REGISTRATIONS_PREEMPTED, RESERVATIONS_RELEASED, Want,
};
use crate::bench::{Bench, Role, TYPES, is_all};
use crate::initiator::{Out, PREEMPT, PREEMPT_AND_ABORT, REGISTER, RESERVE};
use conformance::{Mark, Source, Stop};

const SECTION: &[Source] = &[
    ("SPC-4 PERSISTENT RESERVE OUT", Mark::Stated),
    ("tests of libiscsi", Mark::Secondary),
];

pub(super) fn cases() -> Vec<Case> {
    let mut cases = vec![
        Case::new(
            "preempt/a-type-is-ignored-where-only-registrations-go",
            "PREEMPT of a registrant ignores scope and type",
            SECTION,
            type_ignored,
        ),
        Case::new(
            "preempt/a-type-that-does-not-exist-takes-nothing",
            "PREEMPT of the holder with a type that does not exist is an invalid field",
            SECTION,
            bad_type,
        ),
        Case::new(
            "preempt/every-registration-with-the-key-goes",
            "PREEMPT removes every registration with the key but the sender's",
            SECTION,
            shared_key,
        ),
        Case::new(
            "preempt/one-of-two-wins",
            "Of two that preempt each other the second is not registered any more",
            SECTION,
            race,
        ),
        Case::new(
            "preempt/without-abort-ends-no-session",
            "The victim's session stands, its reads and writes follow the new type",
            SECTION,
            victim_goes_on,
        ),
        Case::new(
            "preempt/with-abort-without-a-reservation",
            "PREEMPT AND ABORT removes registrations where nobody holds anything",
            SECTION,
            abort_without,
        ),
    ];
    cases.extend(TYPES.map(|kind| {
        let id = format!("preempt/the-same-type-again-under-type-{kind}");
        let title =
            format!("PREEMPT of the holder with type {kind} again tells those that stay nothing");
        Case::new(id, title, SECTION, move |bench| same_type(bench, kind))
    }));
    cases.extend(TYPES.map(|kind| {
        let id = format!("preempt/those-that-stay-learn-of-a-new-type-than-{kind}");
        let title = format!(
            "PREEMPT of type {kind} with another one tells those that stay registered 2A/04"
        );
        Case::new(id, title, SECTION, move |bench| new_type(bench, kind))
    }));
    cases
}

fn type_ignored(bench: &mut Bench<'_>) -> Result<(), Stop> {
    let holder = Role::Holder.key();
    let other = Role::Registrant.key();
    for kind in [0_u8, 2, 15] {
        bench.clean()?;
        bench.arrange(Some(5))?;
        let out = Out::new(PREEMPT, holder, other).of_type(kind);
        bench.out(Role::Holder, &out, Want::Good)?;
        bench.assert_state(&[holder], Some((holder, 5)))?;
        bench.assert_attentions(Role::Registrant, &[REGISTRATIONS_PREEMPTED])?;
    }
    Ok(())
}

fn bad_type(bench: &mut Bench<'_>) -> Result<(), Stop> {
    bench.arrange(Some(5))?;
    let holder = Role::Holder.key();
    let other = Role::Registrant.key();
    for kind in [0_u8, 2, 4, 9, 15] {
        let out = Out::new(PREEMPT, other, holder).of_type(kind);
        bench.out(Role::Registrant, &out, Want::Illegal(INVALID_FIELD_IN_CDB))?;
    }
    bench.assert_state(&[holder, other], Some((holder, 5)))
}

fn shared_key(bench: &mut Bench<'_>) -> Result<(), Stop> {
    let key = Role::Holder.key();
    bench.arrange(None)?;
    bench.out(Role::Outsider, &Out::new(REGISTER, 0, key), Want::Good)?;
    let other = Role::Registrant.key();
    bench.out(Role::Registrant, &Out::new(PREEMPT, other, key), Want::Good)?;
    bench.assert_state(&[other], None)?;
    bench.assert_attentions(Role::Holder, &[REGISTRATIONS_PREEMPTED])?;
    bench.assert_attentions(Role::Outsider, &[REGISTRATIONS_PREEMPTED])
}

fn race(bench: &mut Bench<'_>) -> Result<(), Stop> {
    bench.arrange(Some(5))?;
    let holder = Role::Holder.key();
    let other = Role::Registrant.key();
    let first = Out::new(PREEMPT, other, holder).of_type(5);
    bench.out(Role::Registrant, &first, Want::Good)?;
    bench.assert_attentions(Role::Holder, &[REGISTRATIONS_PREEMPTED])?;
    let second = Out::new(PREEMPT, holder, other).of_type(5);
    bench.out(Role::Holder, &second, Want::Conflict)?;
    bench.assert_state(&[other], Some((other, 5)))
}

fn victim_goes_on(bench: &mut Bench<'_>) -> Result<(), Stop> {
    bench.arrange(Some(5))?;
    let holder = Role::Holder.key();
    let other = Role::Registrant.key();
    bench.out(
        Role::Registrant,
        &Out::new(PREEMPT, other, holder).of_type(5),
        Want::Good,
    )?;
    bench.assert_attentions(Role::Holder, &[REGISTRATIONS_PREEMPTED])?;
    let read = bench.actor(Role::Holder).read_block()?;
    bench.expect("the victim's read", &read, Want::Good)?;
    let block = read.data;
    let write = bench.actor(Role::Holder).write_block(&block)?;
    bench.expect("the victim's write", &write, Want::Conflict)
}

fn abort_without(bench: &mut Bench<'_>) -> Result<(), Stop> {
    bench.arrange(None)?;
    let holder = Role::Holder.key();
    let other = Role::Registrant.key();
    bench.out(
        Role::Holder,
        &Out::new(PREEMPT_AND_ABORT, holder, other),
        Want::Good,
    )?;
    bench.assert_state(&[holder], None)?;
    bench.assert_attentions(Role::Registrant, &[REGISTRATIONS_PREEMPTED])
}

/// Registers all three roles, and asserts that the registrant can preempt the holder's reservation
/// of type `old` with type `new`.
fn take_over(bench: &mut Bench<'_>, old: u8, new: u8) -> Result<(), Stop> {
    bench.arrange(Some(old))?;
    bench.register(Role::Outsider)?;
    // For types 7 and 8 this removes only the holder's key; key zero would take the reservation.
    let key = Role::Holder.key();
    let out = Out::new(PREEMPT, Role::Registrant.key(), key).of_type(new);
    let answer = bench.actor(Role::Registrant).reserve_out(&out)?;
    bench.expect("the preempt", &answer, Want::Good)?;
    bench.check(
        "the command is not answered with GOOD",
        answer.status == GOOD,
    )
}

fn same_type(bench: &mut Bench<'_>, kind: u8) -> Result<(), Stop> {
    take_over(bench, kind, kind)?;
    bench.assert_attentions(Role::Holder, &[REGISTRATIONS_PREEMPTED])?;
    bench.assert_attentions(Role::Outsider, &[])?;
    bench.assert_attentions(Role::Registrant, &[])
}

fn new_type(bench: &mut Bench<'_>, kind: u8) -> Result<(), Stop> {
    let new = super::action::other_type(kind);
    take_over(bench, kind, new)?;
    let taker = Role::Registrant.key();
    let third = Role::Outsider.key();
    bench.assert_attentions(Role::Holder, &[REGISTRATIONS_PREEMPTED])?;
    bench.assert_attentions(Role::Registrant, &[])?;
    if is_all(kind) {
        // Only a registration was removed: the remaining registrants keep the reservation and type.
        bench.assert_attentions(Role::Outsider, &[])?;
        return bench.assert_state(&[taker, third], Some((0, kind)));
    }
    bench.assert_attentions(Role::Outsider, &[RESERVATIONS_RELEASED])?;
    bench.assert_state(&[taker, third], Some((taker, new)))?;
    let again = Out::new(RESERVE, taker, 0).of_type(new);
    bench.out(Role::Registrant, &again, Want::Good)
}
