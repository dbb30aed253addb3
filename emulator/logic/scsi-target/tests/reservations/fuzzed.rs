//! Plays the inputs of the fuzz target `commands` that are kept by name.

use arbitrary::{Arbitrary, Unstructured};

#[path = "../../../../../fuzz/src/commands.rs"]
#[expect(
    unreachable_pub,
    clippy::disallowed_types,
    reason = "shared by path with the fuzz target, whose inputs count their depth in a cell"
)]
mod commands;
#[path = "../../../../../fuzz/src/kept.rs"]
#[expect(
    unreachable_pub,
    clippy::print_stdout,
    reason = "shared by path with the fuzz target"
)]
mod kept;

#[test]
fn a_unit_tells_its_registrations_alike_in_both_ways() {
    kept::each("commands", |bytes| {
        let steps = Vec::<commands::Step>::arbitrary_take_rest(Unstructured::new(bytes));
        commands::play(steps.expect("steps"));
    });
}
