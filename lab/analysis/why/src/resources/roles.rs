//! Explains bursts of related rows (log entries) about deadlocks, failed resources, network names,
//! and failover thresholds.

use std::collections::BTreeSet;

use audit::{Fault, ResourceFault};
use logs::{Kind, Provider};

use super::{Burst, is_witness};
use crate::finding::{BurstFinding, Facts, and, values};
use crate::objects::on;
use crate::reasons::words;

use crate::{Cause, Certainty, Class};

/// The maximum number of rows before a failed Online that are searched for the resource's earlier
/// state.
const HISTORY_MAX: usize = 2_000;

impl Burst<'_> {
    fn resources(&self) -> String {
        let first = self.facts[0];
        let kind = first.quote.as_ref().and_then(|it| it.resource_type());
        let server = (first.provider() == Provider::SqlServer).then_some("The SQL Server instance");
        self.resource().unwrap_or_else(|| {
            first
                .role
                .as_deref()
                .or(kind)
                .or(server)
                .unwrap_or("A resource")
                .to_owned()
        })
    }

    /// Returns the reasons that the phrases of the rows stand for, in brackets, or nothing.
    pub(super) fn reasons(&self) -> String {
        values(
            self.all().filter(|it| it.kind != Kind::ResourceState),
            |it| &it.object,
        )
        .map(|it| format!(" ({it})"))
        .unwrap_or_default()
    }

    fn roles(&self) -> String {
        values(self.all(), |fact| &fact.role).unwrap_or_else(|| "A role".to_owned())
    }
}

fn own_rows(resource: &str) -> String {
    format!("Read the rows `[RES] … <{resource}>` in the owner's cluster log just before that time")
}

pub(super) fn deadlock<'a>(burst: &Burst<'a>) -> BurstFinding<'a> {
    let resource = burst.resource().unwrap_or_else(|| "a resource".to_owned());
    let place = burst.place();
    let (certainty, summary) = match burst
        .all()
        .of(&[Kind::Deadlock])
        .min_by_key(|it| it.detail.is_none())
    {
        Some(row) => {
            let call = row
                .detail
                .as_deref()
                .map_or("A call".to_owned(), |it| format!("The call {it}"));
            (
                Certainty::Proven,
                format!("{call} of {resource} hung{place}, and its resource host (RHS) was ended."),
            )
        }
        None => (
            Certainty::Likely,
            format!("{resource} hung{place}, or crashed its resource host (RHS)."),
        ),
    };
    let restarted = burst
        .around(120)
        .of(&[Kind::HostRestarted, Kind::ResourceOnline]);
    let restarted = restarted.filter(|fact| fact.at >= burst.facts[0].at);
    let has_rows = burst.around(120).first_of(Kind::HostRestarted).is_some();
    let others = restarted.filter_map(|fact| fact.subject.as_deref());
    let others = and(others.filter(|name| has_rows && *name != resource));
    let others =
        others.map(|it| format!("The restart of the shared resource host took along {it}."));
    BurstFinding::new(
        &burst.facts,
        (Class::Deadlock, Cause::ResourceDeadlock, certainty),
        summary,
    )
    .detail(others)
    .check(format!(
        "Find what {resource} waited for; Windows Error Reporting has a dump of rhs.exe."
    ))
    .check("SeparateMonitor keeps an important resource out of the shared resource host.")
    .played_as(
        Fault::Resource(burst.resource(), ResourceFault::Hangs),
        None,
    )
}

/// Explains errors of a network name's computer account. The cause is only likely, because Windows
/// also logs these errors without an outage.
pub(super) fn name_account<'a>(burst: &Burst<'a>) -> BurstFinding<'a> {
    let name = burst.resource().map_or("A network name".to_owned(), |it| {
        format!("The network name {it}")
    });
    let what = values(burst.all(), |fact| &fact.object).unwrap_or_default();
    let errors = Vec::from_iter(burst.all().take(64).filter_map(|it| {
        it.code()
            .map(|it| it.to_string())
            .or(it.detail.as_deref().map(str::to_owned))
    }));
    let errors = and(errors.iter().map(String::as_str)).map(|it| format!(" ({it})"));
    let summary = format!("{name} {what}{}.", errors.unwrap_or_default());
    let withheld = burst.around(60).first_of(Kind::NameHeldElsewhere).map(|_| {
        "The cluster withheld a reset of the password, because the name seemed to belong to \
         another machine. A stale DNS record or a hosts file has the same effect."
            .to_owned()
    });
    BurstFinding::new(
        &burst.facts,
        (Class::Name, Cause::NameAccount, Certainty::Likely),
        summary,
    )
    .detail(withheld)
    .detail(
        burst
            .all()
            .find(|it| {
                it.entry().is_some_and(|it| it.values.contains(&"reason"))
                    && words(it).contains("]: ")
            })
            .map(|it| format!("{}.", words(it))),
    )
    .check(match burst.facts[0].event {
        Some(1194) => {
            "Let the cluster's account create computer objects in its OU, or create this one \
             and give the account full control of it."
        }
        _ => {
            "In Active Directory, check that the account exists and is enabled, and when its \
            password was set."
        }
    })
    .check(
        "Check what the name resolves to on the node, and that the node reaches a domain \
            controller.",
    )
}

pub(super) fn health_check<'a>(class: Class, burst: &Burst<'a>) -> BurstFinding<'a> {
    let resources = burst.resources();
    let reasons = burst.reasons();
    if class == Class::Witness {
        let summary = format!("The witness failed{reasons}.");
        let advice = logs::checks_for("witness").unwrap_or_default();
        return BurstFinding::unknown(&burst.facts, class, summary)
            .check(format!("Check {advice}."))
            .played_as(Fault::Witness, None);
    }
    let place = on(values(burst.all(), |fact| &fact.node).as_deref());
    let summary = format!("{resources} failed while it was online{place}{reasons}.");
    let writers = BTreeSet::from_iter(burst.all().filter_map(|it| it.node.as_deref()));
    let comes_back = writers.len() < 2 && burst.around(300).first_of(Kind::OnlineFailed).is_none();
    let fault = if comes_back {
        ResourceFault::Fails
    } else {
        ResourceFault::StaysBroken
    };
    BurstFinding::unknown(&burst.facts, class, summary)
        .check(format!(
            "{}, and the application's own log.",
            own_rows(&resources)
        ))
        .played_as(Fault::Resource(burst.resource(), fault), None)
}

pub(super) fn online_failed<'a>(burst: &Burst<'a>) -> BurstFinding<'a> {
    let first = burst.facts[0];
    let resources = burst.resources();
    // If the resource was online earlier and has not been moved since, the failed Online is a
    // restart, and the resource first failed for another reason.
    let earlier = burst
        .logs
        .between(logs::Time(i64::MIN), first.at)
        .iter()
        .rev()
        .take(HISTORY_MAX);
    let mut earlier = earlier.take_while(|fact| {
        fact.kind != Kind::MoveRequested || first.role.is_some() && fact.role != first.role
    });
    let was_online = earlier.any(|fact| {
        let states = [fact.object.as_deref(), fact.detail.as_deref()];
        let is_online = fact.kind == Kind::ResourceOnline || states.contains(&Some("Online"));
        is_online && fact.subject == first.subject
    });
    let certainty = if was_online {
        Certainty::Likely
    } else {
        Certainty::Proven
    };
    let summary = format!(
        "{resources} did not come online{}{}.",
        burst.place(),
        burst.reasons()
    );
    let flagged = burst
        .around(120)
        .of(&[Kind::DiskFlagged])
        .find(|it| it.subject == first.subject);
    let flagged = flagged.map(|_| {
        "The cluster marked the disk for chkdsk. It does so whenever it cannot read the volume, so \
         that is no proof of corruption."
            .to_owned()
    });
    BurstFinding::new(
        &burst.facts,
        (Class::Online, Cause::OnlineFailed, certainty),
        summary,
    )
    .detail(flagged)
    .check(format!(
        "{}: they have the step that failed.",
        own_rows(&resources)
    ))
}

pub(super) fn threshold<'a>(burst: &Burst<'a>) -> BurstFinding<'a> {
    let count = burst.all().find_map(|fact| fact.detail.as_deref());
    let count = count
        .filter(|it| *it != "0")
        .map(|it| format!(" (count: {it})"))
        .unwrap_or_default();
    let summary = format!(
        "{} was not moved, because it had failed too often{count}.",
        burst.roles()
    );
    BurstFinding::new(
        &burst.facts,
        (
            Class::Threshold,
            Cause::FailoverThreshold,
            Certainty::Proven,
        ),
        summary,
    )
    .check("Find why it failed each time: event 1069 names the resource.")
    .check(
        "Compare FailoverThreshold and FailoverPeriod. The default, shown as 4294967295, \
            is the number of nodes minus one.",
    )
}

pub(super) const MORE_LOGS: &str =
    "Add the cluster logs of all nodes, and the application's own log, for that time.";

pub(super) fn failure<'a>(burst: &Burst<'a>) -> BurstFinding<'a> {
    let failed = burst.all().of(&[
        Kind::ResourceFailed,
        Kind::DatabaseUnavailable,
        Kind::ResourceState,
        Kind::OtherError,
    ]);
    let names = and(failed.filter_map(|it| it.subject.as_deref().or(it.detail.as_deref())));
    let summary = match names.or_else(|| values(burst.all(), |fact| &fact.role)) {
        Some(names) if is_witness(burst.logs, burst.facts[0]) && !names.contains("Witness") => {
            format!("The witness {names} failed{}.", burst.place())
        }
        Some(names) => format!("{names} failed{}.", burst.place()),
        None if burst.facts[0].kind == Kind::HostEnded => "A resource host (RHS) ended.".to_owned(),
        None if burst.facts[0].kind == Kind::SqlEnded => format!(
            "The SQL Server instance shut down by itself{}.",
            burst.place()
        ),
        None => "A resource failed.".to_owned(),
    };
    BurstFinding::unknown(&burst.facts, Class::Failure, summary).check(MORE_LOGS)
}
