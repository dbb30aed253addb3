//! Runs on a disk array: the Windows profile alone, or the SPC cases with the profile before them.
//!
//! The *Windows profile* tests whether a LUN is fit for a Windows cluster. The *SPC cases* test it
//! against the SCSI standard.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use libiscsi::Library;

use crate::address::{Accounts, Address};
use crate::findings::Findings;
use crate::iscsi::{self, Unreachable};
use crate::lun::Lun;
use crate::options::Options;
use crate::port::Port;
use crate::safety::{self, Announce, Protection, SCRATCH_BLOCK, Unprepared};
use crate::windows::{self, Validation};
use crate::{Array, Case, Earlier, Harm, all, chosen, run_case};
use conformance::Row;
use conformance::Verdict;

/// The storage to test.
#[derive(Debug)]
pub enum Subject {
    /// One or more LUNs, each at one or more portals.
    Iscsi(Vec<Address>, Accounts),
    /// One port for each host and LUN. They are sorted into LUNs by their identities.
    Hosts(Vec<Box<dyn Port>>),
}

/// Probes the portals, and returns the loaded libiscsi or the reason why it is missing.
fn library(addresses: &[Address]) -> Result<Result<Library, String>, Unreachable> {
    addresses.iter().try_for_each(iscsi::probe)?;
    Ok(Library::load().map_err(|error| error.to_string()))
}

/// Runs the Windows profile, and restores the LUNs.
///
/// # Errors
/// When a LUN cannot be reached at the start; nothing has been changed then.
pub fn validate(
    subject: Subject,
    options: &Options,
    announce: Announce<'_>,
) -> Result<Validation, Unreachable> {
    options.transcript.heading("identifying");
    let mut luns = match subject {
        Subject::Hosts(ports) => Lun::of_ports(ports, options)?,
        Subject::Iscsi(addresses, accounts) => match library(&addresses)? {
            Ok(library) => iscsi::connect(&library, (&addresses, &accounts), options)?,
            Err(why) => return Ok(Validation::not_started(why)),
        },
    };
    Ok(windows::validate(&mut luns, options, announce))
}

/// Returns whether a filter selects every SPC case.
#[must_use]
pub fn is_full(filter: Option<&str>) -> bool {
    chosen(filter).len() == all().len()
}

/// Runs the SPC cases whose id contains the filter, one after the other, and restores the LUN.
/// `windows` is the result of the profile, if that ran before; it counts for the verdict.
///
/// # Errors
/// When the LUN cannot be reached at the start; nothing has been changed then.
pub fn run_cases(
    filter: Option<&str>,
    (address, accounts): (&Address, &Accounts),
    windows: Option<Validation>,
    (options, announce): (&Options, Announce<'_>),
) -> Result<Findings, Unreachable> {
    let cases = chosen(filter);
    let addresses = std::slice::from_ref(address);
    let mut array = Array {
        address: address.clone(),
        accounts: accounts.clone(),
        library: library(addresses)?,
        options: options.clone(),
        scratch: Err(READ_ONLY.to_owned()),
        may_clear_foreign_keys: false,
    };
    let mut rows = None;
    let mut protection = Protection::default();
    if let Ok(library) = &array.library {
        let mut luns = iscsi::connect(library, (addresses, accounts), options)?;
        if options.may_write && cases.iter().any(|case| case.harm != Harm::None) {
            protection = safety::protect(&mut luns, (options, announce), |luns, mut scratches| {
                array.may_clear_foreign_keys = safety::is_named(&luns[0], options);
                array.scratch = Ok(scratches.remove(0));
                rows = Some(run_all(&cases, &array, announce));
            });
        }
    }
    match protection.unprepared.take() {
        None | Some(Unprepared::ReadOnly) => {}
        Some(Unprepared::Refused(why)) => array.scratch = Err(why),
        Some(Unprepared::Problem(_, problem)) => array.scratch = Err(problem.summary()),
    }
    let rows = rows.unwrap_or_else(|| run_all(&cases, &array, announce));
    let is_proof =
        |(case, row): (&Case, &Row)| case.harm != Harm::None && row.verdict == Verdict::Passed;
    let gap = match cases.iter().zip(&rows).any(is_proof) {
        _ if options.interrupt.load(Ordering::SeqCst) => Some("the run was interrupted"),
        _ if !protection.errors.is_empty() => Some("the LUN could not be restored"),
        false => Some("no reservation was tested successfully"),
        true => None,
    };
    let not_restored = [protection.lost, protection.errors].concat();
    Ok(Findings::new(address, rows, windows, gap, not_restored))
}

const READ_ONLY: &str = "it registers keys and writes a block: allow that with --destructive";

/// The interval between progress messages.
const PROGRESS: Duration = Duration::from_secs(20);

fn run_all(cases: &[Case], array: &Array, announce: Announce<'_>) -> Vec<Row> {
    let mut rows = Vec::new();
    let mut printed_at = Instant::now();
    let mut earlier = Earlier::default();
    for case in cases {
        if array.options.interrupt.load(Ordering::SeqCst) {
            break;
        }
        if printed_at.elapsed() > PROGRESS {
            announce(&format!("{} of {} cases done", rows.len(), cases.len()));
            printed_at = Instant::now();
        }
        array.options.transcript.heading(&case.id);
        rows.push(run_case(case, array, &mut earlier));
    }
    rows
}

/// One step of a run, for `--dry-run`.
#[derive(Debug, Clone, serde::Serialize)]
pub struct Planned {
    /// The name of a test, or the id of a case.
    pub name: String,
    /// The commands that it sends.
    pub sends: String,
}

/// Returns the steps of a run, without connecting to anything: the Windows profile if
/// `with_profile` is set, and then the SPC cases. `cases` is `None` for no SPC cases, and otherwise
/// holds their optional filter.
#[must_use]
pub fn plan(with_profile: bool, cases: Option<Option<&str>>, options: &Options) -> Vec<Planned> {
    let survey = format!(
        "INQUIRY, READ CAPACITY, READ KEYS, READ RESERVATION, and READ of the blocks where \
         partition tables and file systems start. A LUN in use is refused unless --serial names \
         it. Every WRITE below goes to block {SCRATCH_BLOCK}"
    );
    let cases = cases.map(chosen).unwrap_or_default();
    let mut steps = vec![("Safety checks", survey.as_str())];
    for test in windows::plan(options.may_write).filter(|_| with_profile) {
        steps.push(test);
    }
    let allowed = cases.iter().filter(|case| case.harm.is_allowed(options));
    steps.extend(allowed.map(|case| (case.id.as_str(), case.title.as_str())));
    if options.may_write {
        steps.push(("Restoring", RESTORING));
    }
    let planned = |(name, sends): (&str, &str)| Planned {
        name: name.to_owned(),
        sends: sends.to_owned(),
    };
    steps.into_iter().map(planned).collect()
}

const RESTORING: &str = "CLEAR or PREEMPT of the test's keys, and WRITE of the block's original \
                         contents. Keys of other hosts, which --serial lets the test remove, \
                         cannot be restored";
