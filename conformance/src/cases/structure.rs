//! Groups and resources that administrators make, delete and move while the cluster runs.

use super::{EVENTUALLY, SAMPLE, secs};
use crate::case::{Case, Mark, Source, Stop};
use crate::evidence::Evidence::{Documented, Inferred};
use crate::lab::Lab;
use crate::subject::PlainReply;
use crate::trial::Trial;
use base::{GroupState, ResourceState};
use std::collections::BTreeMap;

/// The sources for the results of requests, and for the initial states of groups and resources.
const REQUESTS: &[Source] = &[("15", Mark::Stated)];
const STATES: &[Source] = &[("15", Mark::Stated), ("3", Mark::Stated)];

pub(super) fn cases() -> Vec<Case> {
    vec![
        a_new_group_is_on_every_node_and_fails_over(),
        a_new_resource_comes_online_by_its_own_request(),
        what_is_deleted_stays_away(),
        what_is_in_use_is_not_deleted(),
        names_and_types_are_checked(),
        dependencies_are_added_and_removed(),
        a_resource_moves_with_what_it_is_tied_to(),
    ]
}

const PROGRAM: &str = "{ type: generic-application, command: sleep 86400 }";

/// Runs an action, and asserts that the cluster accepts it.
pub(super) fn done(trial: &mut Trial<'_>, action: &str) -> Result<(), Stop> {
    let told = trial.answer(action)?;
    trial.equal(&format!("the answer to `{action}`"), told, PlainReply::Done)
}

/// Forms a cluster with a group `app`, then creates a group `web` in which `high` depends on `low`.
fn with_web(trial: &mut Trial<'_>) -> Result<(), Stop> {
    trial.form(&Lab::of(3).or_nodes(2..).program(""))?;
    make_web(trial)
}

fn make_web(trial: &mut Trial<'_>) -> Result<(), Stop> {
    let high = "{ type: generic-application, command: sleep 86400, depends: low }";
    let resources = format!("resources: {{ low: {PROGRAM}, high: {high} }}");
    done(trial, &format!("{{ do: create, group: web, {resources} }}"))
}

fn online(trial: &mut Trial<'_>) -> Result<(), Stop> {
    done(trial, "{ do: online, group: web }")?;
    trial.within(secs(60), "the new group is online", |seen| {
        seen.online("web")
    })
}

fn offline(trial: &mut Trial<'_>) -> Result<(), Stop> {
    done(trial, "{ do: offline, group: web }")?;
    trial.within(secs(60), "the new group is offline", |seen| {
        seen.group_state("web") == GroupState::Offline
    })
}

/// Returns the keys of groups and resources in a node's database, each with its values as text.
fn kept(trial: &mut Trial<'_>, node: &str) -> Result<BTreeMap<String, String>, Stop> {
    let all = trial.database(node)?;
    let is_theirs = |key: &String| key.starts_with("Groups\\") || key.starts_with("Resources\\");
    let theirs = all.into_iter().filter(|(key, _)| is_theirs(key));
    Ok(theirs
        .map(|(key, values)| (key, format!("{values:?}")))
        .collect())
}

fn every_node_keeps_the_same(trial: &mut Trial<'_>) -> Result<(), Stop> {
    let first = kept(trial, "n1")?;
    let names = |text: &&String| text.contains("web");
    let has = first.values().any(|it| names(&it));
    trial.check("n1 keeps the new group", has)?;
    for node in ["n2", "n3"] {
        let same = kept(trial, node)? == first;
        trial.check(&format!("{node} keeps what n1 keeps"), same)?;
    }
    Ok(())
}

fn a_new_group_is_on_every_node_and_fails_over() -> Case {
    Case {
        id: "structure/a-new-group-is-on-every-node-and-fails-over".into(),
        title: "A group that is made stays offline until it is asked for, is known to nodes that \
                join later and to a cluster that was off, and fails over"
            .into(),
        clauses: &["RCM-3", "OM-5", "DM-1"],
        source: STATES,
        generations: SAMPLE,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3).program(""))?;
            trial.fault("{ node: n3, do: power-off, for: 3m }")?;
            trial.needs(secs(120), "n3 is gone", |seen| {
                seen.nodes.get("n1").is_some_and(|it| it.view.len() == 2)
            })?;
            make_web(trial)?;
            trial.stays(secs(60), "the new group stays offline", |seen| {
                seen.group_state("web") == GroupState::Offline
            })?;
            online(trial)?;
            let all = ["n1", "n2", "n3"];
            trial.needs(EVENTUALLY, "n3 is back", |seen| seen.all_up(all))?;
            trial.run(secs(10));
            every_node_keeps_the_same(trial)?;
            trial.fault("{ node: all, do: power-off, for: 30s }")?;
            trial.run(secs(31));
            trial.within(
                EVENTUALLY * 2,
                "the group starts with the cluster",
                |seen| seen.all_up(all) && seen.online("web"),
            )?;
            let owner = trial.owner("web")?;
            trial.power_off(std::slice::from_ref(&owner))?;
            trial.within(EVENTUALLY, "another node runs the group", |seen| {
                seen.online("web") && seen.owner("web") != Some(owner.as_str())
            })
        }),
    }
}

fn a_new_resource_comes_online_by_its_own_request() -> Case {
    Case {
        id: "structure/a-new-resource-comes-online-by-its-own-request".into(),
        title: "A resource that is made in a group that is online stays offline until it is asked \
                for, and then moves with the group"
            .into(),
        clauses: &["RCM-3"],
        source: STATES,
        generations: SAMPLE,
        run: Box::new(|trial| {
            trial.form(&Lab::redundant().program(""))?;
            done(
                trial,
                &format!("{{ do: create, resource: app/more, as: {PROGRAM} }}"),
            )?;
            trial.stays(secs(60), "the new resource stays offline", |seen| {
                seen.state("app/more") == ResourceState::Offline
                    && seen.state("app/prog") == ResourceState::Online
            })?;
            trial.claim();
            done(trial, "{ do: online, resource: app/more }")?;
            trial.within(secs(60), "it is online", |seen| {
                seen.state("app/more") == ResourceState::Online
            })?;
            let owner = trial.owner("app")?;
            trial.power_off(std::slice::from_ref(&owner))?;
            trial.within(EVENTUALLY, "it is online on another node", |seen| {
                seen.online("app") && seen.owner("app") != Some(owner.as_str())
            })
        }),
    }
}

fn what_is_deleted_stays_away() -> Case {
    Case {
        id: "structure/what-is-deleted-stays-away".into(),
        title: "A group and resources that are deleted are gone from every node, and no failover \
                brings them back"
            .into(),
        clauses: &["RCM-3", "OM-5"],
        source: REQUESTS,
        generations: SAMPLE,
        run: Box::new(|trial| {
            with_web(trial)?;
            online(trial)?;
            offline(trial)?;
            done(trial, "{ do: delete, resource: web/high }")?;
            done(trial, "{ do: delete, resource: web/low }")?;
            done(trial, "{ do: delete, group: web }")?;
            let gone = !trial.seen().groups.contains_key("web");
            trial.check("nobody shows the group", gone)?;
            let owner = trial.owner("app")?;
            trial.fault(format!("{{ node: {owner}, do: power-off, for: 3m }}"))?;
            trial.needs(EVENTUALLY, "the other group fails over", |seen| {
                seen.online("app") && seen.owner("app") != Some(owner.as_str())
            })?;
            trial.needs(EVENTUALLY, "all are back", |seen| {
                seen.nodes.keys().all(|node| seen.up(node))
            })?;
            for node in &trial.nodes() {
                let objects = trial.objects(node)?;
                let left = objects.iter().any(|it| it.starts_with("web"));
                trial.check(&format!("{node} has nothing of it"), !left)?;
            }
            make_web(trial)
        }),
    }
}

fn what_is_in_use_is_not_deleted() -> Case {
    Case {
        id: "structure/what-is-in-use-is-not-deleted".into(),
        title: "What is online or has dependents or resources is not deleted".into(),
        clauses: &["RCM-3", "RCM-11"],
        source: REQUESTS,
        generations: SAMPLE,
        run: Box::new(|trial| {
            with_web(trial)?;
            trial.refuses("{ do: delete, resource: web/low }", Documented.of(5001))?;
            trial.refuses("{ do: delete, group: web }", Documented.of(145))?;
            online(trial)?;
            trial.refuses("{ do: delete, resource: web/high }", Documented.of(5019))?;
            trial.stays(secs(30), "nothing has happened to it", |seen| {
                seen.online("web")
            })
        }),
    }
}

fn names_and_types_are_checked() -> Case {
    Case {
        id: "structure/a-name-is-taken-once".into(),
        title: "A group or resource whose name is in use is not made, whatever its case".into(),
        clauses: &["RCM-3"],
        source: REQUESTS,
        generations: SAMPLE,
        run: Box::new(|trial| {
            with_web(trial)?;
            trial.refuses("{ do: create, group: APP }", Documented.of(5010))?;
            let again = format!("{{ do: create, resource: web/LOW, as: {PROGRAM} }}");
            trial.refuses(again, Documented.of(5010))?;
            trial.claim();
            done(trial, "{ do: delete, group: web, with-resources: true }")?;
            make_web(trial)
        }),
    }
}

fn dependencies_are_added_and_removed() -> Case {
    Case {
        id: "structure/dependencies-are-added-and-removed".into(),
        title:
            "A dependency that is added takes the dependent offline with its provider; one that \
                was removed does not"
                .into(),
        clauses: &["RCM-10", "RCM-11"],
        source: &[("15", Mark::Stated), ("3.2", Mark::Stated)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            with_web(trial)?;
            let depend = "do: depend, resource: web/high, provider: low";
            trial.refuses(format!("{{ {depend} }}"), Documented.of(5003))?;
            let circle = "{ do: depend, resource: web/low, provider: high }";
            trial.refuses(circle, Documented.of(1059))?;
            done(trial, &format!("{{ {depend}, remove: true }}"))?;
            trial.refuses(format!("{{ {depend}, remove: true }}"), Documented.of(5002))?;
            online(trial)?;
            done(trial, "{ do: offline, resource: web/low }")?;
            trial.stays(secs(30), "what depended on it stays online", |seen| {
                seen.state("web/high") == ResourceState::Online
            })?;
            done(trial, "{ do: online, resource: web/low }")?;
            trial.needs(secs(60), "both are online", |seen| seen.online("web"))?;
            done(trial, &format!("{{ {depend} }}"))?;
            done(trial, "{ do: offline, resource: web/low }")?;
            trial.within(secs(60), "its dependent goes with it", |seen| {
                seen.state("web/high") == ResourceState::Offline
            })
        }),
    }
}

fn a_resource_moves_with_what_it_is_tied_to() -> Case {
    Case {
        id: "structure/a-resource-moves-to-a-group-of-its-owner".into(),
        title: "A resource goes to another group only where both groups have one owner".into(),
        clauses: &["RCM-3", "RCM-10"],
        source: REQUESTS,
        generations: SAMPLE,
        run: Box::new(|trial| {
            with_web(trial)?;
            done(trial, "{ do: create, group: other }")?;
            let change = "{ do: move, resource: web/low, group: other }";
            trial.refuses(
                "{ do: move, resource: web/low, group: web }",
                Documented.of(183),
            )?;
            let target = if trial.owner("web")? == "n1" {
                "n2"
            } else {
                "n1"
            };
            done(
                trial,
                &format!("{{ do: move, group: other, to: {target} }}"),
            )?;
            trial.needs(secs(60), "the groups are apart", |seen| {
                seen.owner("other") == Some(target)
            })?;
            // The refusal is only inferred: MS-CMRP allows the change if the target group's node is
            // a possible owner of the resource.
            trial.refuses(change, Inferred.of(5015))?;
            done(trial, &format!("{{ do: move, group: web, to: {target} }}"))?;
            trial.needs(secs(60), "they are together", |seen| {
                seen.owner("web") == Some(target)
            })?;
            done(trial, change)?;
            done(trial, "{ do: online, group: other }")?;
            trial.within(secs(60), "it runs in the other group", |seen| {
                seen.state("other/low") == ResourceState::Online
                    && seen.resource("web/low").is_none()
            })
        }),
    }
}
