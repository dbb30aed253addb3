//! SQL Server: which failovers an availability group allows, its lease, and its health check.

use base::ProductEvent::{
    ComponentFailed, DataLost, DiagnosticsLost, LeaseExpired, NeedsForcedFailover,
    NotFailoverReady, ReplicaPrimary, ReplicaResolving, Suspended, Synchronized,
};
use base::code;

use super::products::{count_is, reports, runs_on};
use super::{SINCE_2016, secs};
use crate::case::{Case, Mark, Stop};
use crate::lab::Lab;
use crate::trial::Trial;

const AG: &str = "SQL Server Availability Group";
const AUTOMATIC: &str = "{ commit: synchronous, failover: automatic }";
const FORCE: &str = "{ do: failover, group: db, to: n2, allow-data-loss: true }";
const PLANNED: &str = "{ do: failover, group: db, to: n2 }";

/// A row of Microsoft's table of failover modes, for the secondary on n2.
struct Pair {
    name: &'static str,
    secondary: &'static str,
    is_behind: bool,
    automatic: bool,
    planned: bool,
}

#[rustfmt::skip]
const PAIRS: [Pair; 4] = [
    Pair { name: "asynchronous", secondary: "{ commit: asynchronous }",
           is_behind: false, automatic: false, planned: false },
    Pair { name: "unsynchronized", secondary: AUTOMATIC,
           is_behind: true, automatic: false, planned: false },
    Pair { name: "manual", secondary: "{ commit: synchronous, failover: manual }",
           is_behind: false, automatic: false, planned: true },
    Pair { name: "automatic", secondary: AUTOMATIC,
           is_behind: false, automatic: true, planned: true },
];

/// The components of SQL Server's health check, each with the lowest FailureConditionLevel at which
/// an error in that component fails the resource.
const COMPONENTS: [(&str, u32); 3] = [("system", 3), ("resource", 4), ("query-processing", 5)];

pub(super) fn cases() -> Vec<Case> {
    let mut cases = vec![
        the_lease_expires(),
        reports_are_missed(),
        forced_quorum(),
        an_instance_at_level_zero(),
    ];
    cases.extend(
        PAIRS
            .iter()
            .flat_map(|it| [loss_of_the_primary(it), planned_failover(it)]),
    );
    cases.extend(COMPONENTS.map(an_error_counts_from_its_level));
    cases
}

fn case(
    id: &str,
    title: &str,
    run: impl Fn(&mut Trial<'_>) -> Result<(), Stop> + Send + Sync + 'static,
) -> Case {
    Case {
        id: format!("sql-server/{id}"),
        title: title.to_owned(),
        clauses: &["RCM-8"],
        source: &[("16", Mark::Stated)],
        generations: SINCE_2016,
        run: Box::new(run),
    }
}

/// Forms three nodes, with the primary replica on n1 and a secondary on n2.
fn form(trial: &mut Trial<'_>, secondary: &str, settings: &str) -> Result<(), Stop> {
    let replicas = format!("replicas: {{ n1: {AUTOMATIC}, n2: {secondary} }}");
    let resource = format!("{{ type: {AG}, {replicas}, {settings} }}");
    trial.form(&Lab::of(3).group("db", &format!("{{ resources: {{ ag: {resource} }} }}")))?;
    trial.run(secs(10));
    Ok(())
}

fn form_pair(trial: &mut Trial<'_>, pair: &Pair) -> Result<(), Stop> {
    form(trial, pair.secondary, "catch-up: 1h")?;
    if pair.is_behind {
        trial.fault("{ resource: db/ag, do: service-down, on: n2, for: 20s }")?;
        trial.run(secs(25));
    }
    Ok(())
}

fn loss_of_the_primary(pair: &'static Pair) -> Case {
    let outcome = match (pair.automatic, pair.planned) {
        (true, _) => "takes over and loses nothing",
        (_, true) => "stays RESOLVING; forcing it loses nothing",
        _ => "stays RESOLVING; forcing it loses acknowledged writes",
    };
    let title = format!(
        "When the primary dies, a secondary that is {} {outcome}",
        pair.name
    );
    case(
        &format!("the-primary-dies-{}", pair.name),
        &title,
        move |trial| {
            form_pair(trial, pair)?;
            let mark = trial.mark();
            trial.power_off(&["n1".into()])?;
            if !pair.automatic {
                reports(
                    trial,
                    mark,
                    if pair.is_behind {
                        NotFailoverReady
                    } else {
                        ReplicaResolving
                    },
                )?;
                trial.stays(secs(60), "the group is not online", |seen| {
                    !seen.online("db")
                })?;
                trial.refused(PLANNED, code::INVALID_STATE)?;
                trial.act(FORCE)?;
            }
            runs_on(trial, "db", "n2")?;
            reports(trial, mark, ReplicaPrimary)?;
            trial.run(secs(5));
            count_is(trial, mark, DataLost, usize::from(!pair.planned))
        },
    )
}

fn planned_failover(pair: &'static Pair) -> Case {
    let outcome = match pair.planned {
        true => "loses nothing, and the old primary follows",
        false => "is refused; a forced one suspends the old primary until it is resumed",
    };
    let title = format!(
        "A planned failover to a secondary that is {} {outcome}",
        pair.name
    );
    case(
        &format!("planned-failover-{}", pair.name),
        &title,
        move |trial| {
            form_pair(trial, pair)?;
            let mark = trial.mark();
            if !pair.planned {
                trial.refused(PLANNED, code::INVALID_STATE)?;
            }
            trial.act(if pair.planned { PLANNED } else { FORCE })?;
            runs_on(trial, "db", "n2")?;
            reports(
                trial,
                mark,
                if pair.planned {
                    Synchronized
                } else {
                    Suspended
                },
            )?;
            // A loss is reported only once the cluster has recorded the new primary.
            if !pair.planned {
                reports(trial, mark, DataLost)?;
            }
            trial.run(secs(5));
            count_is(trial, mark, DataLost, usize::from(!pair.planned))
        },
    )
}

fn the_lease_expires() -> Case {
    let title = "A primary that stalls loses its lease within half of LeaseTimeout, logs \
                 19407, and is replaced";
    case("the-lease-expires", title, |trial| {
        form(trial, AUTOMATIC, "")?;
        let mark = trial.mark();
        let began = trial.seen().at;
        trial.fault("{ resource: db/ag, do: stall }")?;
        let took = reports(trial, mark, LeaseExpired)?.saturating_sub(began);
        trial.between("the expiry", took, (secs(0), secs(10)))?;
        runs_on(trial, "db", "n2")
    })
}

fn reports_are_missed() -> Case {
    let title = "Without health reports the resource fails once HealthCheckTimeout has passed \
                 since the last one";
    case("health-reports-are-missed", title, |trial| {
        form(trial, AUTOMATIC, "")?;
        let mark = trial.mark();
        let began = trial.seen().at;
        trial.fault("{ resource: db/ag, do: unresponsive }")?;
        let took = reports(trial, mark, DiagnosticsLost)?.saturating_sub(began);
        trial.between("the timeout", took, (secs(20), secs(30)))?;
        runs_on(trial, "db", "n2")
    })
}

fn an_error_counts_from_its_level((component, level): (&'static str, u32)) -> Case {
    let title = format!(
        "An error in `{component}` fails the resource at FailureConditionLevel {level}, \
         and not below"
    );
    case(&format!("error-in-{component}"), &title, move |trial| {
        let set = |level| {
            format!(
                "{{ do: set, resource: db/ag, property: FailureConditionLevel, value: {level} }}"
            )
        };
        form(trial, AUTOMATIC, "")?;
        trial.act(set(level - 1))?;
        trial.run(secs(1));
        let mark = trial.mark();
        trial.fault(format!(
            "{{ resource: db/ag, do: health-error, component: {component} }}"
        ))?;
        trial.stays(secs(40), "the group is online", |seen| seen.online("db"))?;
        trial.act(set(level))?;
        reports(trial, mark, ComponentFailed)?;
        runs_on(trial, "db", "n2")
    })
}

fn forced_quorum() -> Case {
    let title = "After forced quorum only a forced failover brings an availability group back";
    case("forced-quorum", title, |trial| {
        form(trial, AUTOMATIC, "")?;
        trial.power_off(&["n1".into(), "n3".into()])?;
        trial.run(secs(120));
        let mark = trial.mark();
        trial.act("{ do: start, node: n2, force-quorum: true }")?;
        reports(trial, mark, NeedsForcedFailover)?;
        trial.stays(secs(30), "the group is not online", |seen| {
            !seen.online("db")
        })?;
        trial.act(FORCE)?;
        runs_on(trial, "db", "n2")
    })
}

fn an_instance_at_level_zero() -> Case {
    let title = "A failover cluster instance whose service is down fails over at \
                 FailureConditionLevel 1, and not at 0";
    case("an-instance-at-level-0", title, |trial| {
        let set = |level| {
            format!(
                "{{ do: set, resource: db/sql, property: FailureConditionLevel, value: {level} }}"
            )
        };
        let group = "{ owners: { preferred: [n1, n2] }, resources: { sql: { type: SQL Server } } }";
        trial.form(&Lab::of(3).group("db", group))?;
        trial.act(set(0))?;
        trial.run(secs(1));
        trial.fault("{ resource: db/sql, do: service-down }")?;
        trial.stays(secs(90), "the group is online on n1", |seen| {
            seen.online("db") && seen.owner("db") == Some("n1")
        })?;
        trial.act(set(1))?;
        runs_on(trial, "db", "n2")
    })
}
