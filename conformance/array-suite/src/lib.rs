//! The reservation suite: tests the SCSI-3 persistent reservations of a disk array. Start reading
//! at [`validate`] and [`run_cases`].
//!
//! The SPC cases test the rules of SPC-4 through libiscsi on any iSCSI unit, with up to four
//! initiators. Expectations are derived here from the standard and share no code with the
//! emulator's own reservation machine. A case whose rule was not verified in a standard cannot fail
//! an array: it is inconclusive instead.
//!
//! `windows` is the much shorter test of what a Windows cluster needs, on any transport; `safety`
//! protects the LUN during both.
//!
//! Not tested: behaviour that needs physical access (power loss) or load (commands in flight at a
//! PREEMPT AND ABORT). The tests of our own target cover both.

mod access;
mod action;
mod address;
mod answer;
mod attentions;
mod bench;
pub mod block;
mod clustering;
mod command;
mod conflicts;
mod expect;
mod findings;
mod host;
mod identity;
mod initiator;
mod iscsi;
mod legacy;
mod lun;
mod matrix;
mod options;
mod port;
mod preempting;
mod registering;
mod relocating;
mod reports;
mod run;
mod safety;
mod survival;
#[cfg(test)]
mod tests;
mod transcript;
mod windows;

pub use address::{Accounts, Address, AddressError, Secret, without_secret};
pub use findings::{Cause, Findings};
pub use host::Failure;
pub use iscsi::Unreachable;
pub use options::{ControllerFailover, Options, Timing};
pub use port::{Answer, Bus, Port, Tool};
pub use run::{Planned, Subject, is_full, plan, run_cases, validate};
pub use safety::{Announce, Usage};
pub use transcript::Transcript;
pub use windows::{Fitness, LunFailure, LunSummary, Status, TestResult, ToolResult, Validation};

use std::time::Instant;

use libiscsi::{Function, Library};

use bench::Bench;
use conformance::ListedCase;
use conformance::Row;
use conformance::{Source, Stop, Verdict};
use safety::Scratch;

/// The changes that a case may make to the unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Harm {
    /// Reads only.
    None,
    /// Registers keys, and may write the scratch block, the one block that tests write to.
    Destructive,
    /// Also resets the target, with all its LUNs.
    TargetReset,
}

impl Harm {
    fn is_allowed(self, options: &Options) -> bool {
        match self {
            Self::None => true,
            Self::Destructive => options.may_write,
            Self::TargetReset => options.may_write && options.may_reset_target,
        }
    }
}

/// The reliability of the rules that a case rests on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Basis {
    /// A standard, a manual, or several sources that agree.
    Sourced,
    /// General knowledge only: a deviation is reported, for the user to check in the standard.
    Hearsay,
}

/// The steps and assertions of a case.
type Steps = Box<dyn Fn(&mut Bench<'_>) -> Result<(), Stop> + Send + Sync>;

/// One case of the suite.
struct Case {
    /// `storage/group/behaviour`.
    id: String,
    title: String,
    /// The sources that it rests on.
    section: &'static [Source],
    harm: Harm,
    basis: Basis,
    run: Steps,
}

impl Case {
    /// Creates a case that may change the unit.
    fn new(
        id: impl Into<String>,
        title: impl Into<String>,
        section: &'static [Source],
        run: impl Fn(&mut Bench<'_>) -> Result<(), Stop> + Send + Sync + 'static,
    ) -> Self {
        Self {
            id: format!("storage/{}", id.into()),
            title: sentence(&title.into()),
            section,
            harm: Harm::Destructive,
            basis: Basis::Sourced,
            run: Box::new(run),
        }
    }

    /// Marks the case as read-only.
    fn harmless(mut self) -> Self {
        self.harm = Harm::None;
        self
    }

    /// Marks the case as sending this task management function, which may reset the target.
    fn sending(mut self, function: Function) -> Self {
        if let Function::TargetWarmReset | Function::TargetColdReset = function {
            self.harm = Harm::TargetReset;
        }
        self
    }

    /// Marks the case as resting on rules that were not verified in a standard.
    fn unverified(mut self) -> Self {
        self.basis = Basis::Hearsay;
        self
    }
}

/// Capitalises the first letter.
fn sentence(words: &str) -> String {
    let mut letters = words.chars();
    let first = letters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(letters).collect()
}

/// Returns every case, in reading order.
fn all() -> Vec<Case> {
    let groups = [
        reports::cases(),
        registering::cases(),
        matrix::cases(),
        preempting::cases(),
        relocating::cases(),
        access::cases(),
        conflicts::cases(),
        attentions::cases(),
        legacy::cases(),
        survival::cases(),
        clustering::cases(),
    ];
    groups.into_iter().flatten().collect()
}

fn chosen(filter: Option<&str>) -> Vec<Case> {
    let mut cases = all();
    cases.retain(|case| filter.is_none_or(|filter| case.id.contains(filter)));
    cases
}

/// Lists the cases whose id contains the filter, in reading order.
#[must_use]
pub fn list(filter: Option<&str>) -> Vec<ListedCase> {
    let listed = |case: Case| ListedCase {
        id: case.id,
        title: case.title,
        clauses: &[],
        source: case.section,
        generations: Vec::new(),
    };
    chosen(filter).into_iter().map(listed).collect()
}

/// The LUN that the cases run on.
#[derive(Debug)]
struct Array {
    address: Address,
    accounts: Accounts,
    /// The loaded libiscsi, or the reason why it cannot be used.
    library: Result<Library, String>,
    options: Options,
    /// The block that cases write, or the reason why they must not change anything.
    scratch: Result<Scratch, String>,
    may_clear_foreign_keys: bool,
}

/// The number of consecutive failed preparations after which the remaining cases are skipped.
const UNPREPARED_MAX: usize = 3;

/// The state that one case passes on to the next.
#[derive(Default)]
struct Earlier<'a> {
    /// The sessions for reuse. A login takes a second on some targets, which would add up to hours
    /// over all cases.
    bench: Option<Bench<'a>>,
    /// The reasons why the last consecutive cases could not be prepared.
    unprepared: Vec<String>,
}

/// Runs one case, and returns its row of the report.
fn run_case<'a>(case: &Case, array: &'a Array, earlier: &mut Earlier<'a>) -> Row {
    let start = Instant::now();
    let (verdict, why) = match attempt(case, array, earlier) {
        Ok(()) => (Verdict::Passed, None),
        Err(Stop::Failed(why)) if case.basis == Basis::Hearsay => {
            let why = format!("{why} (no standard text was read for this: check it against yours)");
            (Verdict::Inconclusive, Some(why))
        }
        Err(Stop::Failed(why)) => (Verdict::Failed, Some(why)),
        Err(Stop::Inconclusive(why)) => (Verdict::Inconclusive, Some(why)),
        Err(Stop::NotApplicable(why)) => (Verdict::NotApplicable, Some(why)),
    };
    Row::plain(
        (&case.id, &case.title),
        case.section,
        (verdict, why),
        start.elapsed(),
    )
}

fn attempt<'a>(case: &Case, array: &'a Array, earlier: &mut Earlier<'a>) -> Result<(), Stop> {
    let library = array.library.as_ref();
    let library = library.map_err(|why| Stop::NotApplicable(why.clone()))?;
    if let (Harm::Destructive | Harm::TargetReset, Err(why)) = (case.harm, &array.scratch) {
        return Err(Stop::NotApplicable(why.clone()));
    }
    if !case.harm.is_allowed(&array.options) {
        let why = "it resets the target, which disturbs other LUNs: allow that with --reset-target";
        return Err(Stop::NotApplicable(why.to_owned()));
    }
    if let Some(why) = earlier.unprepared.get(UNPREPARED_MAX - 1) {
        let why = format!(
            "not run, because {UNPREPARED_MAX} cases in a row could not be prepared: {why}"
        );
        return Err(Stop::Inconclusive(why));
    }
    let reused = earlier.bench.take().and_then(Bench::reused);
    let reused = reused.and_then(|it| prepare(case, it).ok());
    let log_in = || prepare(case, Bench::open(library, array)?);
    let bench = reused.map_or_else(log_in, Ok).map_err(|stop| match stop {
        Stop::Failed(why) | Stop::Inconclusive(why) => {
            earlier.unprepared.push(why.clone());
            Stop::Inconclusive(format!("the case could not be prepared: {why}"))
        }
        Stop::NotApplicable(_) => stop,
    })?;
    earlier.unprepared.clear();
    let bench = earlier.bench.insert(bench);
    let outcome = (case.run)(bench);
    if case.id.contains("spc-2") {
        legacy::release_all(bench);
    }
    outcome?;
    if bench.assertions() == 0 {
        return Err(Stop::Inconclusive("the case asserted nothing".into()));
    }
    Ok(())
}

/// Removes the keys of earlier cases.
fn prepare<'a>(case: &Case, mut bench: Bench<'a>) -> Result<Bench<'a>, Stop> {
    if case.harm != Harm::None {
        bench.clean()?;
    }
    Ok(bench)
}
