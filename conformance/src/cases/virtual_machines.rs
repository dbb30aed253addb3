//! Virtual machines: kinds of move, a migration that fails, and the loss of their volume.
//!
//! A *mark* is a position in the list of the cluster's events; what comes after it is new.

use base::ProductEvent::{
    self, GuestBooted, GuestPausedCritical, GuestResumed, GuestSaved, GuestTurnedOff,
    LiveMigrationCompleted, MigrationFailed,
};
use base::code;

use super::products::{count_is, reports, runs_on};
use super::{SINCE_2008R2, SINCE_2012, SINCE_2016, secs};
use crate::case::{Case, Mark, Stop};
use crate::lab::Lab;
use crate::trial::Trial;

/// Each kind of move, and what the guest does on the target.
const MOVES: [(&str, ProductEvent); 3] = [
    ("live", LiveMigrationCompleted),
    ("quick", GuestResumed),
    ("turn-off", GuestBooted),
];

pub(super) fn cases() -> Vec<Case> {
    let mut cases = vec![
        a_migration_fails(),
        a_migration_needs_the_cluster_name(),
        a_drain_goes_by_priority(),
        the_volume_returns(),
        the_site_of_the_volume(),
        the_volume_stays_away(),
    ];
    cases.extend(MOVES.map(a_migration));
    cases
}

fn machine(lab: Lab, name: &str, group: &str, settings: &str) -> Lab {
    let resources = format!("resources: {{ vm: {{ type: virtual-machine, {settings} }} }}");
    lab.group(
        name,
        &format!("{{ owners: {{ preferred: [n1, n2] }}, {group} {resources} }}"),
    )
}

fn a_migration((kind, arrival): (&'static str, ProductEvent)) -> Case {
    Case {
        id: format!("virtual-machine/migration-{kind}"),
        title: format!("After a migration of type {kind}, {}", arrival.label()),
        clauses: &["RCM-7"],
        source: &[("16", Mark::Stated)],
        generations: SINCE_2008R2,
        run: Box::new(move |trial| {
            trial.form(&machine(Lab::of(3), "web", "", ""))?;
            let mark = trial.mark();
            trial.act(format!(
                "{{ do: migrate, group: web, to: n2, type: {kind} }}"
            ))?;
            runs_on(trial, "web", "n2")?;
            reports(trial, mark, arrival)?;
            count_is(
                trial,
                mark,
                GuestBooted,
                usize::from(arrival == GuestBooted),
            )
        }),
    }
}

fn a_migration_fails() -> Case {
    Case {
        id: "virtual-machine/a-failed-migration-leaves-it-running".into(),
        title: "A live migration to a node without enough memory fails with event 21502, and \
                the guest runs on where it was"
            .into(),
        clauses: &["RCM-7"],
        source: &[("16", Mark::Stated)],
        generations: SINCE_2012,
        run: Box::new(|trial| {
            let big = "{ owners: { preferred: [n2] }, \
                       resources: { vm: { type: virtual-machine, memory: 7GiB } } }";
            trial.form(&machine(
                Lab::of(3).memory("8GiB").group("big", big),
                "web",
                "",
                "memory: 1536MiB",
            ))?;
            let mark = trial.mark();
            trial.refused(
                "{ do: migrate, group: web, to: n2 }",
                code::NO_SYSTEM_RESOURCES,
            )?;
            reports(trial, mark, MigrationFailed)?;
            trial.stays(secs(30), "it is online on n1", |seen| {
                seen.online("web") && seen.owner("web") == Some("n1")
            })?;
            count_is(trial, mark, GuestBooted, 0)
        }),
    }
}

fn a_migration_needs_the_cluster_name() -> Case {
    Case {
        id: "virtual-machine/a-live-migration-needs-the-cluster-name".into(),
        title: "While the cluster's computer object cannot log on, a live migration fails with \
                event 1228, and a quick one works"
            .into(),
        clauses: &["RCM-7"],
        source: &[("16", Mark::Secondary)],
        generations: SINCE_2012,
        run: Box::new(|trial| {
            trial.form(&machine(Lab::of(2).domain(), "web", "", ""))?;
            // Wait for the cluster's name to come online, which creates its computer object.
            trial.run(secs(30));
            trial.fault("{ directory: ad, do: change-password, account: CLU1 }")?;
            let mark = trial.mark();
            trial.refused("{ do: migrate, group: web, to: n2 }", code::LOGON_FAILURE)?;
            trial.run(secs(5));
            let logged = trial.logged(mark, 1228);
            trial.check("event 1228 is logged", !logged.is_empty())?;
            trial.act("{ do: migrate, group: web, to: n2, type: quick }")?;
            runs_on(trial, "web", "n2")
        }),
    }
}

fn a_drain_goes_by_priority() -> Case {
    Case {
        id: "virtual-machine/a-drain-goes-by-priority".into(),
        title: "A drain migrates machines of medium priority live, and saves those of low priority"
            .into(),
        clauses: &["RCM-7"],
        source: &[("16", Mark::Stated)],
        generations: &[base::Generation::V2012],
        run: Box::new(|trial| {
            trial.form(&machine(
                machine(Lab::of(3), "web", "", ""),
                "test",
                "priority: low,",
                "",
            ))?;
            let mark = trial.mark();
            trial.act("{ do: drain, node: n1 }")?;
            runs_on(trial, "web", "n2")?;
            runs_on(trial, "test", "n2")?;
            trial.run(secs(1));
            count_is(trial, mark, LiveMigrationCompleted, 1)?;
            count_is(trial, mark, GuestSaved, 1)
        }),
    }
}

fn the_site_of_the_volume() -> Case {
    Case {
        id: "virtual-machine/it-goes-to-the-site-of-its-volume".into(),
        title: "A drained virtual machine goes to the site of its volume's owner".into(),
        clauses: &["RCM-7"],
        source: &[("16", Mark::Secondary)],
        generations: SINCE_2016,
        run: Box::new(|trial| {
            let group = "{ resources: { vm: { type: virtual-machine, volume: vol/csv } } }";
            trial.form(&Lab::of(4).two_sites().shared_volume().group("web", group))?;
            trial.act("{ do: move, group: web, to: n4 }")?;
            runs_on(trial, "web", "n4")?;
            trial.act("{ do: drain, node: n4 }")?;
            trial.within(secs(60), "it is online at the other site", |seen| {
                seen.online("web") && matches!(seen.owner("web"), Some("n1" | "n2"))
            })
        }),
    }
}

/// Powers off the array of a guest's volume, and waits for the guest to pause. Returns the mark
/// before the fault.
fn freeze(trial: &mut Trial<'_>, outage: &str) -> Result<usize, Stop> {
    trial.form(&machine(
        Lab::of(3).shared_volume(),
        "web",
        "",
        "volume: vol/csv",
    ))?;
    let mark = trial.mark();
    trial.fault(format!("{{ array: san, do: power-off, for: {outage} }}"))?;
    reports(trial, mark, GuestPausedCritical)?;
    trial.within(secs(300), "the volume is down", |seen| !seen.online("vol"))?;
    Ok(mark)
}

fn the_volume_returns() -> Case {
    Case {
        id: "virtual-machine/it-freezes-without-its-volume".into(),
        title: "A guest without its volume is Paused-Critical, and goes on when that is back"
            .into(),
        clauses: &["RCM-2"],
        source: &[("16", Mark::Secondary)],
        generations: SINCE_2016,
        run: Box::new(|trial| {
            let mark = freeze(trial, "2m")?;
            trial.stays(secs(120), "its group is online", |seen| seen.online("web"))?;
            trial.act("{ do: online, group: vol }")?;
            reports(trial, mark, GuestResumed)?;
            count_is(trial, mark, GuestBooted, 0)
        }),
    }
}

fn the_volume_stays_away() -> Case {
    Case {
        id: "virtual-machine/it-is-turned-off-after-30-minutes".into(),
        title: "A guest that has been Paused-Critical for 30 minutes loses its state".into(),
        clauses: &["RCM-2"],
        source: &[("16", Mark::Secondary)],
        generations: SINCE_2016,
        run: Box::new(|trial| {
            let mark = freeze(trial, "1h")?;
            trial.stays(secs(28 * 60), "its group is online", |seen| {
                seen.online("web")
            })?;
            reports(trial, mark, GuestTurnedOff)?;
            trial.within(secs(60), "its group is down", |seen| !seen.online("web"))
        }),
    }
}
