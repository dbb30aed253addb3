//! Switches with which an administrator starts the cluster service.

use super::{EVENTUALLY, PROGRAM, SINCE_2008, secs, stop_all};
use crate::case::{Case, Mark, Stop};
use crate::lab::{Lab, Witness};
use crate::observation::Observation;
use crate::trial::Trial;
use base::{Generation, Notice, ServiceEvent};

pub(super) fn cases() -> Vec<Case> {
    vec![
        a_cluster_starts_without_its_quorum_disk(),
        fq_is_force_quorum_since_2008(),
        a_node_leaves_the_quorum_log_alone(),
        a_corrupt_quorum_log_is_reset(),
    ]
}

const ONLY_2003: &[Generation] = &[Generation::V2003];

/// Asserts that the cluster's object list contains this line of name and state.
fn is_listed(trial: &mut Trial<'_>, through: &str, line: &str) -> Result<(), Stop> {
    let objects = trial.objects(through)?;
    let listed = objects.iter().any(|object| object == line);
    trial.check(&format!("`{line}` is listed"), listed)
}

fn a_cluster_starts_without_its_quorum_disk() -> Case {
    Case {
        id: "start/a-cluster-starts-without-its-quorum-disk".into(),
        title: "With its quorum disk broken a cluster starts by FixQuorum: only its own address \
                and name come online, until its administrator names another disk"
            .into(),
        clauses: &["QRM-6", "QRM-10"],
        source: &[("4.3", Mark::Stated)],
        generations: ONLY_2003,
        run: Box::new(|trial| {
            trial.form(&Lab::of(2).witness(Witness::Disk).spare_disk().program(""))?;
            trial.fault("{ lun: san/witness, do: offline }")?;
            trial.needs(secs(120), "the cluster ends", |seen| !seen.quorate())?;
            trial.stays(secs(240), "it does not form again by itself", |seen| {
                !seen.quorate()
            })?;
            trial.act("{ do: start, node: n1, switch: /fq }")?;
            trial.within(EVENTUALLY, "n1 is a cluster", |seen| seen.up("n1"))?;
            trial.run(secs(120));
            is_listed(trial, "n1", "Cluster Group/Cluster IP Address: Online")?;
            is_listed(trial, "n1", "Cluster Group/Cluster Name: Online")?;
            let idle = |seen: &Observation| {
                let program = seen.resource(PROGRAM);
                program.is_some_and(|it| it.running_on.is_empty())
            };
            trial.stays(secs(60), "no other resource runs", idle)?;
            trial.act("{ do: quorum, witness: { disk: san/spare } }")?;
            trial.within(secs(120), "the other disk is the quorum disk", |seen| {
                let holder = seen.holders.get("san/spare");
                holder.is_some_and(Option::is_some)
            })?;
            trial.act("{ do: online, group: app }")?;
            trial.within(secs(60), "the group is online", |seen| seen.online("app"))?;
            let owner = trial.owner("app")?;
            trial.power_off(&[owner])?;
            trial.within(EVENTUALLY, "the other node has the new disk", |seen| {
                seen.quorate() && seen.online("app")
            })
        }),
    }
}

fn fq_is_force_quorum_since_2008() -> Case {
    Case {
        id: "start/fq-is-force-quorum-since-2008".into(),
        title: "The letters /fq force quorum, and with /pq a node only joins".into(),
        clauses: &["QRM-1", "MM-10"],
        source: &[("4.3", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3).program(""))?;
            stop_all(trial)?;
            trial.act("{ do: start, node: [n2, n3], switch: /pq }")?;
            trial.stays(secs(300), "two of three nodes form nothing", |seen| {
                !seen.quorate()
            })?;
            trial.act("{ do: start, node: n1, switch: /fq }")?;
            trial.within(EVENTUALLY, "n1 forms and the others join", |seen| {
                seen.all_up(["n1", "n2", "n3"]) && seen.online("app")
            })
        }),
    }
}

fn a_node_leaves_the_quorum_log_alone() -> Case {
    Case {
        id: "start/a-node-leaves-the-quorum-log-alone".into(),
        title: "A cluster that starts with NoQuorumLogging does not learn what only the log on \
                its quorum disk knows"
            .into(),
        clauses: &["DM-3"],
        source: &[("7", Mark::Stated)],
        generations: ONLY_2003,
        run: Box::new(|trial| {
            for (switch, knows) in [("", true), (", switch: /NoQuorumLogging", false)] {
                trial.form(&Lab::of(2).witness(Witness::Disk).program(""))?;
                trial.act("{ do: stop, node: n2 }")?;
                trial.needs(secs(60), "n1 is alone", |seen| !seen.up("n2"))?;
                // Wait for the new view: commands are not accepted during a regroup.
                trial.run(secs(10));
                let before = trial.seen().tag("n1");
                trial.act("{ do: offline, group: app }")?;
                trial.needs(secs(60), "n1 has changed the database", |seen| {
                    seen.tag("n1") > before
                })?;
                trial.run(secs(10));
                trial.power_off(&["n1".into()])?;
                trial.act(format!("{{ do: start, node: n2{switch} }}"))?;
                trial.within(EVENTUALLY, "n2 forms a cluster", |seen| seen.up("n2"))?;
                trial.run(secs(120));
                let offline = !trial.seen().online("app");
                let what = format!("that the group was taken offline is known: {knows}");
                trial.check(&what, offline == knows)?;
            }
            // Losing a committed change is the documented effect of NoQuorumLogging, so declare
            // that this invariant is violated on purpose.
            trial.violates("durability")
        }),
    }
}

fn a_corrupt_quorum_log_is_reset() -> Case {
    Case {
        id: "start/a-corrupt-quorum-log-is-reset".into(),
        title:
            "A node that finds the log on its quorum disk corrupt logs event 1019, resets it and \
                forms"
                .into(),
        clauses: &["DM-3"],
        source: &[("7", Mark::Stated)],
        generations: ONLY_2003,
        run: Box::new(|trial| {
            trial.form(&Lab::of(2).witness(Witness::Disk).program(""))?;
            stop_all(trial)?;
            trial.fault("{ lun: san/witness, do: corrupt }")?;
            let mark = trial.mark();
            trial.act("{ do: start, node: [n1, n2] }")?;
            trial.within(EVENTUALLY, "the cluster forms", |seen| {
                seen.all_up(["n1", "n2"]) && seen.online("app")
            })?;
            let event = ServiceEvent::QuorumLogCorrupt;
            let logged = trial.events(mark, |it| *it == Notice::OfService { event });
            trial.equal("how often event 1019 is logged", logged.len(), 1)
        }),
    }
}
