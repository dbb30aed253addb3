//! Explains why the resource DLL of SQL Server failed its resource, from the rows (entries) of the
//! logs.

use audit::{Fault, ResourceFault};
use logs::{Fact, Kind, Logs, Provider};

use super::Burst;
use crate::finding::{BurstFinding, Facts, values};
use crate::objects::{backwards, forwards, may_share_node};
use crate::reasons::words;
use crate::{Cause, Certainty, Class};

/// From this CPU load on, in percent, a lease may have expired because SQL Server got no CPU time.
const BUSY: u32 = 80;
/// The longest start of SQL Server, in seconds.
const START_TAKES: i64 = 600;

/// Explains a burst of related log rows by its first row, because a server that has failed one
/// check then fails others as well.
pub(super) fn explain<'a>(burst: &Burst<'a>) -> BurstFinding<'a> {
    let first = burst.facts[0];
    let resource = burst.all().find_map(|fact| fact.subject.as_deref());
    let name = resource.unwrap_or(if first.text().contains("[sqsrvres]") {
        "A SQL Server instance"
    } else {
        "An availability group"
    });
    let (cause, fault, reason, check) = match first.kind {
        Kind::LeaseExpired if burst.all().any(|it| it.event == Some(19421)) => (
            Cause::LeaseTimeout,
            ResourceFault::SqlStalls,
            "its lease timed out: the cluster did not signal SQL Server (error 19421)".to_owned(),
            "In the cluster log look for lost quorum, and else for what kept the resource host \
             from running: busy processors, paging or a dump.",
        ),
        Kind::LeaseExpired => (
            Cause::LeaseTimeout,
            ResourceFault::SqlStalls,
            "its lease timed out".to_owned(),
            "Look for what kept SQL Server from running for half of LeaseTimeout: busy processors, \
             paging, a memory dump (ERRORLOG), or a pause of the virtual machine.",
        ),
        Kind::HealthReportMissing => (
            Cause::HealthCheckTimeout,
            ResourceFault::SqlUnresponsive,
            "SQL Server stopped answering its health check for HealthCheckTimeout".to_owned(),
            "In ERRORLOG and the SQLDIAG files, look for non-yielding schedulers, dumps and \
             exhausted worker threads.",
        ),
        Kind::SqlNotRunning => (
            Cause::SqlServiceStopped,
            ResourceFault::SqlDown,
            "the SQL Server service was not running".to_owned(),
            "The end of the previous ERRORLOG, and events 7034 and 7036 in the System log, say \
             whether it crashed or was stopped.",
        ),
        _ => (
            Cause::SqlInternalError,
            ResourceFault::SqlError,
            format!(
                "SQL Server itself reported an error in its component `{}`",
                first.detail.as_deref().unwrap_or("system")
            ),
            "The SQLDIAG files in SQL Server's Log folder have that component's report; compare it \
             with FailureConditionLevel.",
        ),
    };
    let summary = format!("{name} failed{} because {reason}.", burst.place());
    BurstFinding::new(
        &burst.facts,
        (Class::SqlHealth, cause, Certainty::Proven),
        summary,
    )
    .detail(processor(burst))
    .check(check)
    .played_as(Fault::Resource(resource.map(str::to_owned), fault), None)
}

fn processor(burst: &Burst<'_>) -> Option<String> {
    let samples = burst
        .around(5)
        .of(&[Kind::ProcessorSample])
        .filter(|it| may_share_node(it, burst.facts[0]));
    let percent = Vec::from_iter(samples.filter_map(|it| it.detail.as_ref()?.parse::<u32>().ok()));
    // The CPU percentages are read without their fractions, so the upper bound is rounded up.
    let low = percent.iter().min()?;
    let high = percent.iter().max()?.saturating_add(1);
    let verdict = match high > BUSY {
        true => "which is a likely reason",
        false => "which does not explain it",
    };
    Some(format!(
        "The processors had been {low} to {} % busy, {verdict}.",
        high.min(100)
    ))
}

/// Explains a crash of SQL Server's service. The cause is only likely, because the cluster also
/// ends that process when its resource has failed for another reason.
pub(super) fn crashed<'a>(burst: &Burst<'a>) -> BurstFinding<'a> {
    let service = values(burst.all().of(&[Kind::WindowsServiceCrashed]), |fact| {
        &fact.subject
    });
    let summary = format!(
        "The service {} ended unexpectedly.",
        service.unwrap_or_default()
    );
    BurstFinding::new(
        &burst.facts,
        (Class::Failure, Cause::SqlServiceStopped, Certainty::Likely),
        summary,
    )
    .check(
        "Read the end of the previous ERRORLOG, and the cluster log: the cluster may have \
            ended it.",
    )
}

/// Returns whether SQL Server shuts down right after an error, without having been told to.
pub(super) fn follows_error(logs: &Logs, end: &Fact) -> bool {
    let before = |seconds: i64| {
        backwards(logs, end.at.plus(-seconds), end.at).filter(|it| it.file == end.file)
    };
    before(300).first_of(Kind::SqlStopping).is_none() && before(5).any(|it| it.kind.is_problem())
}

/// Returns whether a row of SQL Server says that its instance has failed and ends.
pub(crate) fn ends_instance(logs: &Logs, fact: &Fact) -> bool {
    match fact.kind {
        Kind::SqlCrashed => true,
        Kind::OnlineFailed => fact.provider() == Provider::SqlServer,
        Kind::SqlEnded => follows_error(logs, fact),
        _ => false,
    }
}

/// Returns whether SQL Server went on with its start after an `error`, before the row of the `end`
/// of its instance.
pub(crate) fn went_on_starting(logs: &Logs, error: &Fact, end: &Fact) -> bool {
    const PROGRESS: [Kind; 4] = [
        Kind::SqlStarting,
        Kind::DatabaseStarting,
        Kind::DatabaseReady,
        Kind::SqlReady,
    ];
    let is_between = |it: &Fact| it.file == end.file && (error.line..end.line).contains(&it.line);
    error.file == end.file
        && ends_instance(logs, end)
        && forwards(logs, error.at, end.at)
            .of(&PROGRESS)
            .any(is_between)
}

/// Returns whether SQL Server had not finished its start when it wrote a row.
pub(super) fn is_starting(logs: &Logs, row: &Fact) -> bool {
    backwards(logs, row.at.plus(-START_TAKES), row.at)
        .filter(|it| it.file == row.file && it.line < row.line)
        .of(&[Kind::SqlStarting, Kind::SqlReady])
        .next()
        .is_some_and(|it| it.kind == Kind::SqlStarting)
}

/// Explains an exception that SQL Server cannot handle. Only a row of its end proves that it did
/// not go on.
pub(super) fn exception<'a>(class: Class, burst: &Burst<'a>) -> BurstFinding<'a> {
    let first = burst.facts[0];
    let has_ended = (burst.around(60).of(&[Kind::SqlEnded]))
        .any(|it| it.file == first.file && it.line > first.line);
    let (cause, when) = match class {
        Class::Online => (Cause::OnlineFailed, " at its start"),
        _ => (Cause::SqlServiceStopped, ""),
    };
    let certainty = if has_ended {
        Certainty::Proven
    } else {
        Certainty::Likely
    };
    let place = burst.place();
    let reasons = burst.reasons();
    let summary = format!(
        "SQL Server crashed{when}{place}{reasons}: {}.",
        words(first)
    );
    let mut finding = BurstFinding::new(&burst.facts, (class, cause, certainty), summary).check(
        "Read the newest SQLDump file beside ERRORLOG, and events 1000 and 7034 of that node. Look \
         for what changed before: an update of SQL Server or Windows, a filter driver, or the \
         disks.",
    );
    finding.reason = Some(first);
    finding
}
