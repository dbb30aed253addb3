//! The order of a run that writes: survey, refuse or announce, prepare, test, restore.

use std::fs;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use super::{Announce, Guard, Scratch, Survey, Usage, is_named};
use crate::answer::Want;
use crate::host::Problem;
use crate::lun::Lun;
use crate::options::Options;

/// The reason why the tests that write did not run.
#[derive(Debug)]
pub(crate) enum Unprepared {
    /// The run may only read.
    ReadOnly,
    /// It would not be safe.
    Refused(String),
    /// The LUN with this index gave a wrong reply, or none.
    Problem(usize, Problem),
}

impl Unprepared {
    /// Classifies a problem that arose while surveying a LUN. A RESERVATION CONFLICT means that the
    /// LUN is in use: reading keys conflicts only with a reservation of SPC-2.
    pub(super) fn of(at: usize, problem: Problem) -> Self {
        match problem.failure() {
            Some(it) if it.actual == Want::Conflict.to_string() => Self::Refused(format!(
                "another host has reserved the LUN, perhaps with RESERVE(6): {}",
                problem.summary()
            )),
            _ => Self::Problem(at, problem),
        }
    }
}

/// The outcome of surveying and restoring the LUNs.
#[derive(Debug, Default)]
pub(crate) struct Protection {
    /// The usage of each LUN that was surveyed.
    pub usages: Vec<Usage>,
    pub unprepared: Option<Unprepared>,
    /// Messages about the removed keys of other hosts. The user was told before that these cannot
    /// be restored.
    pub lost: Vec<String>,
    /// The changes that could not be restored.
    pub errors: Vec<String>,
}

/// Removes the keys from the LUNs, runs `tests` on them, and restores the LUNs. `tests` also gets
/// each LUN's scratch block, the one block that it may write. If one LUN is refused, none is
/// touched.
pub(crate) fn protect(
    luns: &mut [Lun],
    context: (&Options, Announce<'_>),
    tests: impl FnOnce(&mut [Lun], Vec<Scratch>),
) -> Protection {
    let mut protection = Protection::default();
    let mut guards = Vec::new();
    context.0.transcript.heading("safety checks");
    let ran = catch_unwind(AssertUnwindSafe(|| {
        let scratches = prepare(luns, context, &mut protection.usages, &mut guards);
        scratches.map(|scratches| tests(luns, scratches))
    }));
    context.0.transcript.heading("restoring");
    let mut copies = Vec::new();
    for (guard, lun) in guards.into_iter().zip(luns) {
        let restored = guard.restore(lun);
        protection.errors.extend(restored.errors);
        protection.lost.extend(restored.lost);
        copies.extend(restored.copy);
    }
    for copy in copies.iter().filter(|_| protection.errors.is_empty()) {
        let _a_stale_copy_does_no_harm = fs::remove_file(copy);
    }
    protection.unprepared = ran.unwrap_or_else(|panic| resume_unwind(panic)).err();
    protection
}

fn prepare(
    luns: &mut [Lun],
    (options, announce): (&Options, Announce<'_>),
    usages: &mut Vec<Usage>,
    guards: &mut Vec<Guard>,
) -> Result<Vec<Scratch>, Unprepared> {
    let mut surveys = Vec::new();
    for (at, lun) in luns.iter_mut().enumerate() {
        let survey = Survey::take(lun).map_err(|it| Unprepared::of(at, it))?;
        usages.push(survey.usage());
        surveys.push(survey);
    }
    if !options.may_write {
        return Err(Unprepared::ReadOnly);
    }
    refuse(luns, &surveys, options).map_err(Unprepared::Refused)?;
    let guard = |(lun, survey)| Guard::new(lun, survey, options, announce);
    let all: Result<_, _> = luns.iter().zip(&surveys).map(guard).collect();
    *guards = all.map_err(Unprepared::Refused)?;
    let all = guards.iter_mut().zip(luns).zip(surveys).enumerate();
    all.map(|(at, ((guard, lun), survey))| guard.prepare((at, lun), survey, (options, announce)))
        .collect()
}

fn refuse(luns: &[Lun], surveys: &[Survey], options: &Options) -> Result<(), String> {
    // A serial number that matches nothing suggests that the address is not the intended one.
    if !options.serials.is_empty() && !luns.iter().any(|lun| is_named(lun, options)) {
        let serials: Vec<&str> = luns.iter().map(|it| it.identity.serial.as_str()).collect();
        let given = options.serials.join(", ");
        let found = serials.join(", ");
        return Err(format!(
            "--serial says {given}, but the serial number is {found}; check the address"
        ));
    }
    let refusals = luns.iter().zip(surveys);
    let refusals: Vec<_> = refusals
        .flat_map(|(lun, survey)| survey.refusal(lun, options))
        .collect();
    match refusals.is_empty() {
        true => Ok(()),
        false => Err(refusals.join(". ")),
    }
}
