//! The matrix of cases: every reservation action, by each role (holder, registrant and outsider),
//! under each reservation type and without a reservation.

use crate::action::{self, Action};
use crate::answer::{INVALID_FIELD_IN_CDB, Want};
use crate::bench::{Bench, ROLES, Role, TYPES, type_text};
use crate::expect::{Standing, outcome};
use crate::{Case, answer};
use conformance::{Mark, Source, Stop};

const SECTION: &[Source] = &[
    ("SPC-4 PERSISTENT RESERVE OUT", Mark::Stated),
    ("SPC-2 annex B", Mark::Stated),
    ("SPC-4 unit attentions", Mark::Stated),
];

pub(super) fn cases() -> Vec<Case> {
    let kinds = [None].into_iter().chain(TYPES.map(Some));
    let cells = kinds.flat_map(|kind| {
        let actions = action::all().into_iter();
        actions.flat_map(move |(action, name)| ROLES.map(|role| cell(action, &name, role, kind)))
    });
    cells.collect()
}

fn cell(action: Action, name: &str, role: Role, kind: Option<u8>) -> Case {
    let who = role.word();
    let (place, words) = match kind {
        None => (
            "no-reservation".to_owned(),
            "without a reservation".to_owned(),
        ),
        Some(kind) => (
            format!("type-{kind}"),
            format!("under {} (type {kind})", type_text(kind)),
        ),
    };
    let verb = name.replace('-', " ");
    Case::new(
        format!("{place}/{name}-by-the-{who}"),
        format!("What comes of {verb} by the {who} {words}"),
        SECTION,
        move |bench| run(bench, action, role, kind),
    )
}

fn run(bench: &mut Bench<'_>, action: Action, role: Role, kind: Option<u8>) -> Result<(), Stop> {
    bench.arrange(kind)?;
    let before = bench.state()?;
    let standing = Standing::before(kind);
    if (&before.keys, before.held) != (&standing.registered(), standing.reservation()) {
        let why = "registrations or the reservation are not as they were just set up";
        return Err(Stop::Inconclusive(why.to_owned()));
    }
    let wanted = outcome(action, role, kind);
    let answer = action.perform(bench, role, kind)?;
    if action.is_optional() && Want::Illegal(INVALID_FIELD_IN_CDB).takes(&answer) {
        let words = answer::explained(&answer);
        let why = format!("the unit does not know this service action: {words}");
        return Err(Stop::NotApplicable(why));
    }
    bench.expect(&action.command(), &answer, wanted.answer)?;
    if let Some(after) = wanted.standing {
        for one in ROLES {
            let told: Vec<u16> = wanted.told[one as usize].into_iter().collect();
            bench.assert_attentions(one, &told)?;
        }
        bench.assert_state(&after.registered(), after.reservation())?;
    }
    let Some(counted) = wanted.counted else {
        return Ok(());
    };
    let now = bench.state()?.generation;
    let grown = now.wrapping_sub(before.generation);
    bench.check(
        &format!("PRGENERATION grows by {grown} instead of {counted}"),
        grown == counted,
    )
}
