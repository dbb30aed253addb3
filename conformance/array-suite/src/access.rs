//! Cases for read and write access under each reservation type. A conflict must leave the medium
//! unchanged.

use crate::Case;
use crate::answer::Want;
use crate::bench::{Bench, ROLES, Role, TYPES, is_for_registrants, is_write_exclusive, type_text};
use conformance::{Mark, Source, Stop};

const SECTION: &[Source] = &[
    ("SPC-4 reservation types", Mark::Stated),
    ("tests of libiscsi", Mark::Secondary),
];

pub(super) fn cases() -> Vec<Case> {
    let cells = TYPES.into_iter().flat_map(|kind| {
        ROLES.into_iter().flat_map(move |role| {
            [false, true].map(|writes| {
                let verb = if writes { "writes" } else { "reads" };
                let who = role.word();
                let id = format!("access/type-{kind}-the-{who}-{verb}");
                let title = format!("The {who} {verb} as {} says", type_text(kind));
                Case::new(id, title, SECTION, move |bench| {
                    cell(bench, kind, role, writes)
                })
            })
        })
    });
    cells.collect()
}

/// Returns whether the reservation type lets a role read or write.
fn is_allowed(kind: u8, role: Role, writes: bool) -> bool {
    match role {
        Role::Holder => true,
        _ if !writes && is_write_exclusive(kind) => true,
        Role::Registrant => is_for_registrants(kind),
        Role::Outsider => false,
    }
}

fn cell(bench: &mut Bench<'_>, kind: u8, role: Role, writes: bool) -> Result<(), Stop> {
    bench.arrange(Some(kind))?;
    let first = bench.actor(Role::Holder).read(0)?;
    bench.expect("the holder's read of block 0", &first, Want::Good)?;
    let before = bench.actor(Role::Holder).read_block()?;
    bench.expect("the holder's read", &before, Want::Good)?;
    let wanted = match is_allowed(kind, role, writes) {
        true => Want::Good,
        false => Want::Conflict,
    };
    if !writes {
        let read = bench.actor(role).read_block()?;
        bench.expect("the read", &read, wanted)?;
        let same = wanted != Want::Good || read.data == before.data;
        return bench.check("two initiators read different data", same);
    }
    let other = bench.mark();
    let write = bench.actor(role).write_block(&other)?;
    bench.expect("the write", &write, wanted)?;
    let after = bench.actor(Role::Holder).read_block()?;
    let now = if wanted == Want::Good {
        &other
    } else {
        &before.data
    };
    bench.check(
        "the block's contents contradict the status of the WRITE",
        after.data == *now,
    )
}
