//! Entry points that fail or hang on one node, and I/O that is stuck below the resource host.

use base::ResourceState;

use super::products::runs_on;
use super::witness::in_use;
use super::{EVENTUALLY, PROGRAM, SAMPLE, enters, secs, starts_on};
use crate::case::{Case, Mark, Stop};
use crate::lab::{Lab, Witness};
use crate::observation::WitnessState;
use crate::trial::Trial;

const DISK: &str = "app/disk";

pub(super) fn cases() -> Vec<Case> {
    vec![
        stuck_io_stops_the_node("disk", DISK),
        stuck_io_stops_the_node("program", PROGRAM),
        stuck_io_completes(),
        terminate_overlaps(),
        a_disk_fails_on_some_nodes(),
        a_witness_fails_its_check(),
    ]
}

/// Forms three nodes, with a disk and a program in the group `app` on n1.
fn form(trial: &mut Trial<'_>) -> Result<(), Stop> {
    let group = "{ owners: { preferred: [n1, n2, n3] }, resources: { \
                 disk: { type: physical-disk, lun: san/spare }, \
                 prog: { type: generic-application, command: sleep 86400 } } }";
    trial.form(&Lab::of(3).spare_disk().group("app", group))?;
    starts_on(trial, "n1")
}

/// Lets the I/O of a resource get stuck on n1, and waits until its call has timed out.
fn deadlock(trial: &mut Trial<'_>, resource: &str, lasts: &str) -> Result<(), Stop> {
    form(trial)?;
    let mark = trial.mark();
    trial.fault(format!(
        "{{ resource: {resource}, do: stuck-io, on: n1, for: {lasts} }}"
    ))?;
    trial.within(secs(370), "event 1230 is logged", |seen| {
        seen.since(mark)
            .any(|it| it.notice.event_id() == Some(1230))
    })
}

fn stuck_io_stops_the_node(kind: &str, resource: &'static str) -> Case {
    Case {
        id: format!("entry-points/stuck-io-of-a-{kind}-stops-the-node"),
        title: format!(
            "A host with stuck I/O of a {kind} cannot be ended: 1,200 s after event 1230 the node \
             stops, and only then does the group fail over"
        ),
        clauses: &["RCM-12"],
        source: &[("1.5", Mark::Secondary)],
        generations: SAMPLE,
        run: Box::new(move |trial| {
            deadlock(trial, resource, "1h")?;
            trial.stays(secs(1_190), "n1 is up and owns the group", |seen| {
                seen.up("n1") && seen.owner("app") == Some("n1")
            })?;
            trial.within(secs(20), "n1 is down", |seen| !seen.up("n1"))?;
            runs_on(trial, "app", "n2")
        }),
    }
}

fn stuck_io_completes() -> Case {
    Case {
        id: "entry-points/a-host-that-ends-in-time-spares-the-node".into(),
        title: "If stuck I/O completes before the watchdog expires, the resource is restarted and \
                the node stays up"
            .into(),
        clauses: &["RCM-12"],
        source: &[("1.5", Mark::Secondary)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            for resource in [DISK, PROGRAM] {
                deadlock(trial, resource, "10m")?;
                let id = trial.id(resource)?;
                let mark = trial.mark();
                trial.stays(secs(1_260), "n1 is up", |seen| seen.up("n1"))?;
                trial.first(mark, "the restart", enters(id, ResourceState::Online))?;
                runs_on(trial, "app", "n1")?;
            }
            Ok(())
        }),
    }
}

fn terminate_overlaps() -> Case {
    Case {
        id: "entry-points/terminate-overlaps-a-call-that-hangs".into(),
        title: "Terminate ends a resource whose health check has not returned".into(),
        clauses: &["RCM-12"],
        source: &[("1.2", Mark::Stated)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            form(trial)?;
            trial.fault(format!(
                "{{ resource: {PROGRAM}, do: hang, entry: looks-alive, for: 1m }}"
            ))?;
            trial.stays(secs(10), "it runs", |seen| seen.running(PROGRAM) == 1)?;
            trial.act(format!("{{ do: fail, resource: {PROGRAM} }}"))?;
            trial.within(secs(10), "it has ended", |seen| seen.running(PROGRAM) == 0)?;
            trial.within(secs(90), "it is back after the check", |seen| {
                seen.online("app")
            })
        }),
    }
}

fn a_disk_fails_on_some_nodes() -> Case {
    Case {
        id: "entry-points/a-disk-goes-to-the-node-where-it-works".into(),
        title: "A disk that fails IsAlive on one node and Online on the next ends up on the third"
            .into(),
        clauses: &["RCM-7"],
        source: &[("1.2", Mark::Stated), ("3.1", Mark::Stated)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            form(trial)?;
            for call in ["entry: online, on: n2", "entry: is-alive, on: n1"] {
                trial.fault(format!("{{ resource: {DISK}, do: fail, {call} }}"))?;
            }
            runs_on(trial, "app", "n3")?;
            trial.stays(secs(130), "it is online", |seen| seen.online("app"))
        }),
    }
}

fn a_witness_fails_its_check() -> Case {
    Case {
        id: "entry-points/a-witness-leaves-the-node-where-it-fails".into(),
        title: "A witness whose health checks fail on one node takes the core group to another"
            .into(),
        clauses: &["RCM-7"],
        source: &[("1.2", Mark::Stated)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            for (witness, name) in [
                (Witness::Disk, "Cluster Disk 1"),
                (Witness::Share, "File Share Witness"),
            ] {
                let owner = in_use(trial, &Lab::of(2).witness(witness))?;
                trial.fault(format!(
                    "{{ resource: Cluster Group/{name}, do: fail, on: {owner} }}"
                ))?;
                trial.within(EVENTUALLY, "it is online on the other node", |seen| {
                    seen.witness.as_ref().is_some_and(|it| {
                        it.state == WitnessState::Online && it.owner.as_ref() != Some(&owner)
                    })
                })?;
            }
            Ok(())
        }),
    }
}
