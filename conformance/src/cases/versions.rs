//! Cases for mixed releases: which nodes may join, mixed-mode behaviour, and the functional level.

use super::{EVENTUALLY, SINCE_2016, secs};
use crate::case::{Case, Mark, Source, Stop};
use crate::evidence::Evidence::{Documented, Inferred};
use crate::lab::Lab;
use crate::subject::Of;
use crate::trial::Trial;
use base::{ConnectionRefusal, Generation, Notice, ServiceEvent, code};

/// The releases whose clusters accept nodes of the next release.
const ROLLING: &[Generation] = &[Generation::V2012R2, Generation::V2016, Generation::V2019];
/// The releases whose clusters accept only nodes of the same release.
const CLOSED: &[Generation] = &[Generation::V2008, Generation::V2008R2, Generation::V2012];
const JOINING: &[Source] = &[("14", Mark::Stated)];
const LEVEL: &[Source] = &[("14", Mark::Stated), ("9", Mark::Stated)];

pub(super) fn cases() -> Vec<Case> {
    vec![
        a_node_of_the_next_release_joins(),
        a_node_two_releases_ahead_is_refused(),
        no_other_release_joins_before_2012_r2(),
        a_node_reaches_back_by_one_release(),
        the_level_has_the_number_of_its_release(),
        the_level_rises_once_every_node_is_new(),
        nobody_older_than_the_level_comes_back(),
        nobody_older_than_the_level_is_added(),
        hang_recovery_follows_the_level(),
        names_follow_the_level(),
        nodes_that_do_not_fit_form_no_cluster(),
    ]
}

fn after(release: Generation) -> Result<Generation, Stop> {
    let next = release.next();
    next.ok_or_else(|| Stop::Inconclusive(format!("no release after {release} is known")))
}

/// Starts upgrading a node to a release, and waits until the node has gone down for it.
fn upgrade(trial: &mut Trial<'_>, node: &str, to: Generation) -> Result<(), Stop> {
    trial.act(format!("{{ do: upgrade, node: {node}, to: {to} }}"))?;
    trial.needs(secs(60), "its machine shuts down", |seen| !seen.up(node))
}

/// Asserts that a node is kept out, and that an event gives its version as the reason.
fn is_refused(trial: &mut Trial<'_>, node: &str, mark: usize) -> Result<(), Stop> {
    trial.run(secs(120));
    let reason = ConnectionRefusal::Version;
    trial.equal("the event", reason.event_id(), Some(1547))?;
    let refused = trial.events(
        mark,
        |notice| matches!(notice, Notice::ConnectionRefused { reason: it, .. } if *it == reason),
    );
    trial.check(
        "a connection was refused for its version",
        !refused.is_empty(),
    )?;
    let up = trial.seen().up(node);
    trial.check("the node is no member", !up)
}

fn a_node_of_the_next_release_joins() -> Case {
    Case {
        id: "versions/a-node-of-the-next-release-joins".into(),
        title: "From 2012 R2 on a cluster takes a node of the next release, which logs event 1548"
            .into(),
        clauses: &["HM-3"],
        source: JOINING,
        generations: ROLLING,
        run: Box::new(|trial| {
            let release = trial.generation();
            trial.form(&Lab::of(3).program(""))?;
            let mark = trial.mark();
            upgrade(trial, "n1", after(release)?)?;
            trial.within(EVENTUALLY, "all three are members", |seen| {
                seen.all_up(["n1", "n2", "n3"]) && seen.online("app")
            })?;
            let event = ServiceEvent::VersionsMixed;
            let logged = trial.events(mark, |it| *it == Notice::OfService { event });
            trial.check("event 1548 is logged", !logged.is_empty())
        }),
    }
}

fn a_node_two_releases_ahead_is_refused() -> Case {
    Case {
        id: "versions/a-node-two-releases-ahead-is-refused".into(),
        title: "A cluster is upgraded one release at a time: the one after the next stays out"
            .into(),
        clauses: &["HM-3"],
        source: JOINING,
        generations: &[Generation::V2012R2, Generation::V2016],
        run: Box::new(|trial| {
            let release = trial.generation();
            trial.form(&Lab::of(3))?;
            let mark = trial.mark();
            upgrade(trial, "n3", after(after(release)?)?)?;
            is_refused(trial, "n3", mark)
        }),
    }
}

fn no_other_release_joins_before_2012_r2() -> Case {
    Case {
        id: "versions/no-other-release-joins-before-2012-r2".into(),
        title: "Nodes of 2016 were the first that could join a cluster of the release before"
            .into(),
        clauses: &["HM-3"],
        source: JOINING,
        generations: CLOSED,
        run: Box::new(|trial| {
            let release = trial.generation();
            trial.form(&Lab::of(3))?;
            let mark = trial.mark();
            upgrade(trial, "n1", after(release)?)?;
            is_refused(trial, "n1", mark)
        }),
    }
}

/// Returns the functional level of the nodes' release. Clusters newer than 2025 run the cases of
/// 2025, but their level is unknown, so the case does not apply to them.
fn level_of_nodes(trial: &mut Trial<'_>) -> Result<u32, Stop> {
    let is_windows = trial.shape().is_none_or(|it| !it.is_pacemaker());
    trial.requires("Windows", is_windows)?;
    let build = trial.number(&Of::Node("n1".into()), "BuildNumber")?;
    let is_known = build <= 20_348 || build == 26_100;
    trial.requires("a build whose functional level is known", is_known)?;
    Ok(match trial.generation() {
        Generation::V2025 => 12,
        Generation::V2022 => 11,
        Generation::V2019 => 10,
        Generation::V2016 => 9,
        older => older.functional_level(),
    })
}

fn a_node_reaches_back_by_one_release() -> Case {
    Case {
        id: "versions/a-node-reaches-back-by-one-release".into(),
        title: "NodeHighestVersion is what a node runs, NodeLowestVersion the release before"
            .into(),
        clauses: &["MM-13"],
        source: JOINING,
        generations: super::SINCE_2008,
        run: Box::new(|trial| {
            trial.form(&Lab::of(2).or_nodes(1..))?;
            let release = trial.generation();
            let node = Of::Node("n1".into());
            let before = Generation::ALL.into_iter().rev().find(|it| *it < release);
            let lowest = before.map(Generation::highest_version).unwrap_or_default();
            if trial.shape().is_none() {
                let highest = release.highest_version();
                trial.has(&node, "NodeHighestVersion", &highest.to_string())?;
                return trial.has(&node, "NodeLowestVersion", &lowest.to_string());
            }
            // No source gives the lower 16 bits of a real node's version for every release, so
            // ignore them.
            let level = level_of_nodes(trial)?;
            let highest = trial.number(&node, "NodeHighestVersion")? >> 16;
            trial.equal_to(
                "the major version in NodeHighestVersion",
                highest,
                Documented.of(level),
            )?;
            // By the documentation, NodeLowestVersion is the previous release; the only transcript
            // of a real cluster shows the node's own release. So accept both.
            let lowest = trial.number(&node, "NodeLowestVersion")? >> 16;
            let what =
                format!("the major version {lowest} in NodeLowestVersion is at most one back");
            let value = Inferred.of("NodeLowestVersion".to_owned());
            trial.check_exact(value, &what, lowest == level || lowest + 1 == level)
        }),
    }
}

fn the_level_has_the_number_of_its_release() -> Case {
    Case {
        id: "versions/the-level-has-the-number-of-its-release".into(),
        title: "ClusterFunctionalLevel and ClusterUpgradeVersion are the numbers of the metadata"
            .into(),
        clauses: &["MID-2"],
        source: &[("14", Mark::Inferred)],
        generations: SINCE_2016,
        run: Box::new(|trial| {
            trial.form(&Lab::of(2).or_nodes(1..))?;
            let expected = level_of_nodes(trial)?;
            let level = trial.number(&Of::Cluster, "ClusterFunctionalLevel")?;
            if trial.shape().is_some() && level + 1 == expected {
                trial.note(format!(
                    "the level is {level}, and can be raised to {expected}"
                ));
            } else {
                trial.equal_to("ClusterFunctionalLevel", level, Documented.of(expected))?;
            }
            let upgrade = match level {
                9 => "8",
                10 => "3",
                11 => "4",
                _ => return Ok(()),
            };
            trial.shows(&Of::Cluster, "ClusterUpgradeVersion", Inferred.of(upgrade))
        }),
    }
}

fn the_level_rises_once_every_node_is_new() -> Case {
    Case {
        id: "versions/the-level-rises-once-every-node-is-new".into(),
        title: "The functional level stays until an administrator raises it; unless all nodes are \
                new, that fails with event 1664"
            .into(),
        clauses: &["MID-2"],
        source: LEVEL,
        generations: &[Generation::V2016, Generation::V2019],
        run: Box::new(|trial| {
            let release = trial.generation();
            let next = after(release)?;
            let old = release.functional_level();
            let new = next.functional_level();
            let is = |trial: &mut Trial<'_>, level: u32| {
                trial.has(&Of::Cluster, "ClusterFunctionalLevel", &level.to_string())
            };
            trial.form(&Lab::of(2).program(""))?;
            upgrade(trial, "n1", next)?;
            trial.needs(EVENTUALLY, "n1 is back", |seen| seen.all_up(["n1", "n2"]))?;
            trial.run(secs(10));
            let mark = trial.mark();
            trial.refused(
                "{ do: update-functional-level }",
                code::UPGRADE_INCOMPATIBLE_VERSIONS,
            )?;
            let event = ServiceEvent::FunctionalLevelKept;
            let logged = trial.events(mark, |it| *it == Notice::OfService { event });
            trial.equal("how often event 1664 is logged", logged.len(), 1)?;
            upgrade(trial, "n2", next)?;
            trial.needs(EVENTUALLY, "n2 is back", |seen| seen.all_up(["n1", "n2"]))?;
            trial.run(secs(10));
            is(trial, old)?;
            let mark = trial.mark();
            trial.act("{ do: update-functional-level }")?;
            trial.run(secs(10));
            is(trial, new)?;
            let event = ServiceEvent::FunctionalLevelRaised;
            let logged = trial.events(mark, |it| *it == Notice::OfService { event });
            trial.check("event 1594 is logged", !logged.is_empty())?;
            let online = trial.seen().online("app");
            trial.check("the group is online", online)
        }),
    }
}

fn nobody_older_than_the_level_comes_back() -> Case {
    Case {
        id: "versions/nobody-older-than-the-level-comes-back".into(),
        title: "Once the functional level is raised, a node of the release before stays out".into(),
        clauses: &["HM-3"],
        source: &[("14", Mark::Inferred)],
        generations: &[Generation::V2016, Generation::V2019],
        run: Box::new(|trial| {
            let release = trial.generation();
            let next = after(release)?;
            trial.form(&Lab::of(3))?;
            for node in ["n1", "n2", "n3"] {
                upgrade(trial, node, next)?;
                trial.needs(EVENTUALLY, "it is back", |seen| {
                    seen.all_up(["n1", "n2", "n3"])
                })?;
            }
            trial.run(secs(10));
            trial.act("{ do: update-functional-level }")?;
            trial.run(secs(10));
            let mark = trial.mark();
            upgrade(trial, "n3", release)?;
            is_refused(trial, "n3", mark)
        }),
    }
}

fn nobody_older_than_the_level_is_added() -> Case {
    Case {
        id: "versions/nobody-older-than-the-level-is-added".into(),
        title: "A server is added only once it runs a release that fits the level".into(),
        clauses: &["HM-3"],
        source: &[("14", Mark::Inferred)],
        generations: &[Generation::V2016, Generation::V2019],
        run: Box::new(|trial| {
            let next = after(trial.generation())?;
            form_upgraded(trial, &Lab::of(3), false)?;
            trial.act("{ do: evict, node: n3 }")?;
            trial.run(secs(90));
            trial.act("{ do: update-functional-level }")?;
            trial.refused("{ do: add, node: n3 }", code::INCOMPATIBLE_VERSIONS)?;
            upgrade(trial, "n3", next)?;
            trial.run(secs(60));
            trial.act("{ do: add, node: n3 }")?;
            trial.within(EVENTUALLY, "it is a member", |seen| seen.up("n3"))
        }),
    }
}

/// Forms two nodes and upgrades both to the next release; raises the functional level if `raised`.
fn form_upgraded(trial: &mut Trial<'_>, lab: &Lab, raised: bool) -> Result<(), Stop> {
    let next = after(trial.generation())?;
    trial.form(lab)?;
    for node in ["n1", "n2"] {
        upgrade(trial, node, next)?;
        trial.needs(EVENTUALLY, "it is back", |seen| seen.all_up(["n1", "n2"]))?;
    }
    trial.run(secs(10));
    if raised {
        trial.act("{ do: update-functional-level }")?;
        trial.run(secs(10));
    }
    let groups: Vec<&str> = lab.group_names().collect();
    trial.needs(EVENTUALLY, "all groups are online", |seen| {
        groups.iter().all(|group| seen.online(group))
    })
}

fn hang_recovery_follows_the_level() -> Case {
    Case {
        id: "versions/hang-recovery-follows-the-level".into(),
        title: "Nodes of 2019 in a cluster of 2016 stop with a cluster service that hangs, as \
                that release does, until the functional level is raised"
            .into(),
        clauses: &["BOT-3"],
        source: &[("1.5", Mark::Stated), ("14", Mark::Stated)],
        generations: &[Generation::V2016],
        run: Box::new(|trial| {
            let group = "{ resources: { machine: { type: virtual-machine } } }";
            let lab = Lab::of(2).group("vm", group);
            for raised in [false, true] {
                form_upgraded(trial, &lab, raised)?;
                let owner = trial.owner("vm")?;
                trial.fault(format!("{{ node: {owner}, do: hang }}"))?;
                trial.run(secs(61));
                let machine = trial.seen().resource("vm/machine");
                let goes = machine.is_some_and(|it| it.running_on.contains(&owner));
                trial.equal("whether the virtual machine goes on", goes, raised)?;
            }
            Ok(())
        }),
    }
}

fn names_follow_the_level() -> Case {
    Case {
        id: "versions/names-follow-the-level".into(),
        title: "Names look after their computer objects from 2016 on: in a cluster of 2012 R2 \
                once its functional level is raised"
            .into(),
        clauses: &["OS-4"],
        source: &[("9", Mark::Stated), ("14", Mark::Stated)],
        generations: &[Generation::V2012R2],
        run: Box::new(|trial| {
            let lab = Lab::of(2).domain().file_group();
            for raised in [false, true] {
                form_upgraded(trial, &lab, raised)?;
                let mark = trial.mark();
                trial.fault("{ directory: ad, do: disable, account: FS1 }")?;
                trial.run(secs(150));
                let of_object = |notice: &Notice| {
                    let event = notice.event_id();
                    event.is_some_and(|event| (1683..=1688).contains(&event))
                };
                let told = !trial.events(mark, of_object).is_empty();
                trial.equal("whether the trouble is told", told, raised)?;
            }
            Ok(())
        }),
    }
}

fn nodes_that_do_not_fit_form_no_cluster() -> Case {
    Case {
        id: "versions/nodes-that-do-not-fit-form-no-cluster".into(),
        title: "Two nodes whose releases do not fit form no cluster, and event 1546 says why"
            .into(),
        clauses: &["HM-3"],
        source: &[("9", Mark::Stated)],
        generations: &[Generation::V2012, Generation::V2012R2, Generation::V2016],
        run: Box::new(|trial| {
            let release = trial.generation();
            let last = Generation::V2022;
            trial.form(&Lab::of(2))?;
            trial.act("{ do: stop, node: [n1, n2] }")?;
            trial.needs(secs(120), "both services have ended", |seen| {
                !seen.up("n1") && !seen.up("n2")
            })?;
            trial.act(format!("{{ do: upgrade, node: n1, to: {last} }}"))?;
            trial.run(secs(120));
            let mark = trial.mark();
            trial.act("{ do: start, node: n2 }")?;
            trial.stays(secs(120), "they form no cluster", |seen| !seen.quorate())?;
            let reason = ConnectionRefusal::FormingVersion;
            trial.equal("the event", reason.event_id(), Some(1546))?;
            let refused = |it: &Notice| match it {
                Notice::ConnectionRefused { reason: why, .. } => *why == reason,
                _ => false,
            };
            let told = !trial.events(mark, refused).is_empty();
            trial.check(&format!("{last} and {release} do not fit"), told)
        }),
    }
}
