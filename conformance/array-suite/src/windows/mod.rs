//! The Windows profile: whether a failover cluster of Windows Server will work on a LUN.
//!
//! It is a reconstruction of Microsoft's storage validation, whose exact steps are not published.
//! It demands what the hardware requirements list: READ KEYS, READ RESERVATION, REGISTER, REGISTER
//! AND IGNORE EXISTING KEY, RESERVE with type 5, RELEASE, CLEAR and PREEMPT, as in SPC-3 and alike
//! through every port. It asserts nothing about other types, unit attentions or APTPL.

mod arbitration;
mod controller;
mod disks;
mod failover;
mod multipath;
mod node;
mod page;
mod reconnect;
mod report;
mod reservation;
mod tool;

use std::panic::resume_unwind;
use std::thread;

use super::answer::Want;
use super::command::Command;
use super::host::{Failure, IN_TIME, Problem};
use super::lun::Lun;
use super::options::Options;
use super::safety::{self, Announce, ONE_DISK, Scratch, Unprepared};
pub use report::{Fitness, LunFailure, LunSummary, Status, TestResult, ToolResult, Validation};

/// A LUN under test.
struct Disk<'a> {
    lun: &'a mut Lun,
    /// The scratch block, the one block that tests may write; only valid in tests that write.
    scratch: Scratch,
    options: &'a Options,
}

/// The remark of a test that found no failure.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Remark {
    None,
    Note(String),
    Warning(String),
    /// The test does not apply here; that does not affect the verdict.
    NotTested(&'static str),
    /// A test that was asked for could not be carried out, so there is no verdict.
    Undecided(String),
}

type Outcome = Result<Remark, Problem>;
/// A test's steps; they give an outcome for each LUN.
type Steps = fn(&mut [Disk<'_>]) -> Vec<Outcome>;

const LIST: &str = "List Disks To Be Validated";
const VPD: &str = "Validate SCSI device Vital Product Data (VPD)";
const LATENCY: &str = "Validate Disk Access Latency";
const RESERVATION: &str = "Validate SCSI-3 Persistent Reservation";
/// The test of features that only Storage Spaces need. Microsoft's validation only warns if it
/// fails.
const SPACES: &str = "Validate Storage Spaces Persistent Reservation";

/// One test, under its name in Microsoft's validation if it has one.
struct Test {
    name: &'static str,
    /// The commands that it sends, for `--dry-run`.
    sends: &'static str,
    /// Steps that only read.
    reads: Option<Steps>,
    /// Steps that start and end on a LUN without keys.
    writes: Option<Steps>,
}

const TESTS: [Test; 12] = [
    Test {
        name: LIST,
        sends: "nothing; it checks the bus type of each node",
        reads: Some(|disks| in_parallel(disks, disks::list)),
        writes: None,
    },
    Test {
        name: VPD,
        sends: "INQUIRY with VPD pages 80h and 83h on each path; with several paths or LUNs, \
                WRITE on one and READ on the others",
        reads: Some(|disks| in_parallel(disks, disks::identity)),
        writes: Some(disks::one_disk_each),
    },
    Test {
        name: LATENCY,
        sends: "timed READ KEYS, REGISTER AND IGNORE EXISTING KEY, WRITE and READ",
        reads: None,
        writes: Some(|disks| in_parallel(disks, disks::latency)),
    },
    Test {
        name: RESERVATION,
        sends: "REGISTER AND IGNORE EXISTING KEY, RESERVE, PREEMPT, RELEASE, CLEAR, READ and WRITE \
                from each node, as owner and as non-owner; INQUIRY and READ CAPACITY as non-owner",
        reads: None,
        writes: Some(|disks| in_parallel(disks, reservation::ownership)),
    },
    Test {
        name: SPACES,
        sends: "REGISTER with right and wrong keys; up to 12 keys, READ KEYS with small buffers",
        reads: None,
        writes: Some(|disks| in_parallel(disks, reservation::pool)),
    },
    Test {
        name: "Validate Microsoft MPIO-based disks",
        sends: "WRITE on each path and in a second session, before and after a PREEMPT",
        reads: None,
        writes: Some(|disks| in_parallel(disks, multipath::paths_and_sessions)),
    },
    Test {
        name: "Validate Disk Arbitration",
        sends: "a challenge that the owner defeats with PREEMPT, then one that it leaves \
                unanswered; 6 s each",
        reads: None,
        writes: Some(|disks| in_parallel(disks, arbitration::against_the_clock)),
    },
    Test {
        name: "Validate Multiple Arbitration",
        sends: "rounds of REGISTER AND IGNORE EXISTING KEY, RESERVE and PREEMPT from all nodes at \
                once, each ended by CLEAR",
        reads: None,
        writes: Some(|disks| in_parallel(disks, arbitration::contest)),
    },
    Test {
        name: "Validate Disk Failover",
        sends: "WRITE by the owner, then PREEMPT and READ by the next node",
        reads: None,
        writes: Some(|disks| disks.iter_mut().map(failover::data_survives).collect()),
    },
    Test {
        name: "Validate Simultaneous Failover",
        sends: "the same on all LUNs at once, if there are several",
        reads: None,
        writes: Some(failover::simultaneous),
    },
    Test {
        name: "Reconnect",
        sends: "RESERVE and WRITE, a new login of every node, READ RESERVATION, READ and WRITE",
        reads: None,
        writes: Some(reconnect::all_nodes),
    },
    Test {
        name: "Controller Failover",
        sends: "with --controller-failover: READ RESERVATION, READ and WRITE while it happens",
        reads: None,
        writes: Some(controller::failover),
    },
];

/// Returns the name of each test that would run, with the commands that it sends.
pub(super) fn plan(may_write: bool) -> impl Iterator<Item = (&'static str, &'static str)> {
    let runs = move |test: &&Test| may_write || test.reads.is_some();
    TESTS
        .iter()
        .filter(runs)
        .map(|test| (test.name, test.sends))
}

/// Runs `work` for each item in a thread of its own.
fn in_parallel<T: Send, R: Send>(items: &mut [T], work: impl Fn(&mut T) -> R + Sync) -> Vec<R> {
    thread::scope(|scope| {
        let threads = items.iter_mut().map(|item| scope.spawn(|| work(item)));
        let threads: Vec<_> = threads.collect();
        let results = threads.into_iter().map(|thread| thread.join());
        results
            .map(|it| it.unwrap_or_else(|panic| resume_unwind(panic)))
            .collect()
    })
}

/// Runs the profile, and restores the LUNs.
pub(super) fn validate(luns: &mut [Lun], options: &Options, announce: Announce<'_>) -> Validation {
    let mut report = Validation::new(TESTS.iter().map(|test| test.name));
    let unprepared = vec![Scratch::default(); luns.len()];
    let mut read_only = disks(luns, unprepared, options);
    for test in &TESTS {
        for (at, problem) in run(test.name, test.reads, &mut read_only, &mut report) {
            record(test.name, read_only[at].lun, problem, &mut report);
        }
    }
    if report.reason.is_some() {
        return report.finish(luns, safety::Protection::default());
    }
    let is_alone = luns.is_empty() || luns.iter().any(|lun| lun.hosts.len() < 2);
    let options = &Options {
        may_write: options.may_write && !is_alone,
        ..options.clone()
    };
    let mut protection = safety::protect(luns, (options, announce), |luns, scratches| {
        let disks = &mut disks(luns, scratches, options);
        run_writing(disks, &mut report);
        if report.fitness() == Fitness::Fit {
            report.host_tool = tool::validate(disks);
        }
    });
    match protection.unprepared.take() {
        None => {}
        Some(Unprepared::ReadOnly) if is_alone => report.stop(ALONE),
        Some(Unprepared::ReadOnly) => report.stop(READ_ONLY),
        Some(Unprepared::Refused(why)) => report.stop(why),
        Some(Unprepared::Problem(at, problem)) => {
            record(
                test_of(&problem),
                &mut luns[at],
                problem.fatal(),
                &mut report,
            );
        }
    }
    report.finish(luns, protection)
}

const ALONE: &str = "a cluster needs two hosts: give --subject with a device of each host, or \
                     --initiator with the name of each";
const READ_ONLY: &str = "no reservation was tested; add --profile windows or --destructive";

fn disks<'a>(luns: &'a mut [Lun], scratches: Vec<Scratch>, options: &'a Options) -> Vec<Disk<'a>> {
    let disk = |(lun, scratch)| Disk {
        lun,
        scratch,
        options,
    };
    luns.iter_mut().zip(scratches).map(disk).collect()
}

fn run_writing(disks: &mut [Disk<'_>], report: &mut Validation) {
    for test in &TESTS {
        for (at, problem) in run(test.name, test.writes, disks, report) {
            let lun = &mut *disks[at].lun;
            let problem = match problem {
                Problem::Failed(_) => match safety::reset(lun) {
                    Ok(None) => problem,
                    // Another host's keys may have caused the failure.
                    Ok(Some(newcomer)) => return report.stop(newcomer),
                    Err(_) => problem.fatal(),
                },
                other => other,
            };
            record(test.name, lun, problem, report);
        }
    }
}

/// Runs steps, unless the run has been stopped. Returns the problems, with their LUNs' indexes.
fn run(
    name: &str,
    steps: Option<Steps>,
    disks: &mut [Disk<'_>],
    report: &mut Validation,
) -> Vec<(usize, Problem)> {
    let Some(steps) = steps.filter(|_| report.reason.is_none() && !disks.is_empty()) else {
        return Vec::new();
    };
    disks[0].options.transcript.heading(name);
    let mut problems = Vec::new();
    for (at, outcome) in steps(disks).into_iter().enumerate() {
        match outcome {
            Ok(remark) => report.remark(name, remark),
            Err(problem) => problems.push((at, problem)),
        }
    }
    problems
}

/// Returns the test that a problem before the first write belongs to.
fn test_of(problem: &Problem) -> &'static str {
    match problem.failure() {
        Some(it) if it.rule == ONE_DISK => VPD,
        Some(it) if it.cdb.starts_with("5e") || it.cdb.starts_with("5f") => RESERVATION,
        _ => LIST,
    }
}

fn record(name: &str, lun: &mut Lun, problem: Problem, report: &mut Validation) {
    let failure = match problem {
        Problem::Failed(failure) => return report.fail(name, lun, *failure),
        Problem::Fatal(failure) => failure,
        Problem::NoReply(ref failure) if was_swallowed(lun, failure) => failure.clone(),
        Problem::NoReply(_) | Problem::Interrupted => return report.stop(problem.summary()),
    };
    // Report some failures under another test. A LUN that hangs, or keeps keys that nothing
    // removes, is of no use to any cluster, so that must not count as a mere Storage Spaces
    // warning.
    let name = match name {
        _ if failure.rule == IN_TIME => LATENCY,
        SPACES => RESERVATION,
        name => name,
    };
    report.fail(name, lun, *failure);
    report.stop("the remaining tests cannot run after this failure");
}

/// Returns whether the storage is to blame for a missing reply, rather than a lost connection: all
/// hosts still get replies, or a host hangs on a command that should have conflicted.
fn was_swallowed(lun: &mut Lun, failure: &Failure) -> bool {
    let probe = Command::test_unit_ready();
    let alive = in_parallel(&mut lun.hosts, |host| host.send(&probe).is_ok());
    let is_conflict = failure.expected == Want::Conflict.to_string();
    !alive.contains(&false) || is_conflict && alive.contains(&true)
}
