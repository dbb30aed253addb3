//! The cases, from Microsoft's pages "Implementing Resource DLLs" and those of the control codes.
//! Each gets a monitor that has not called Startup yet.

mod controls;
mod instances;
mod states;

use conformance::{Mark, Source, Stop};
use resdll::protocol::Call;

use crate::monitor::Monitor;

type Outcome = Result<(), Stop>;

pub(crate) struct Case {
    pub(crate) id: &'static str,
    pub(crate) title: &'static str,
    pub(crate) source: &'static [Source],
    pub(crate) run: fn(&mut Monitor<'_>) -> Outcome,
}

const STATED: &[Source] = &[("1.4", Mark::Stated)];
/// The source for cases that use IsAlive to learn the resource's state. Microsoft documents the
/// state, but that IsAlive reflects it is inferred.
const INFERRED: &[Source] = &[("1.4", Mark::Inferred)];

pub(crate) fn all() -> impl Iterator<Item = &'static Case> {
    [states::CASES, instances::CASES, controls::CASES]
        .into_iter()
        .flatten()
}

fn check(holds: bool, otherwise: impl Into<String>) -> Outcome {
    holds
        .then_some(())
        .ok_or_else(|| Stop::Failed(otherwise.into()))
}

fn applies(holds: bool, otherwise: &str) -> Outcome {
    holds
        .then_some(())
        .ok_or_else(|| Stop::NotApplicable(otherwise.to_owned()))
}

/// Opens the resource and brings it online, with IsAlive as the proof.
fn running(it: &mut Monitor<'_>) -> Outcome {
    it.open()?;
    it.switch(Call::Online)?;
    let is_alive = it.is_alive()?;
    it.needs(is_alive)
}
