//! Votes on a cluster of any shape: how many there are, and what the loss of nodes does to them.

use super::voters::{Configured, Voters, has_working_witness, is_cluster, votes};
use super::{EVENTUALLY, SINCE_2012R2, secs, stop_all};
use crate::case::{Case, Mark, Source, Stop};
use crate::evidence::Evidence::{Documented, Observed};
use crate::lab::{Lab, Witness};
use crate::observation::{Observation, Sign};
use crate::subject::Of;
use crate::trial::Trial;
use base::{NodeState, QuorumModel};

const RULES: &[Source] = &[("4.1", Mark::Stated), ("4.2", Mark::Stated)];

pub(super) fn cases() -> Vec<Case> {
    vec![
        votes_follow_from_the_configuration(),
        the_spare_votes_can_be_lost_at_once(),
        too_few_votes_end_the_cluster_service(),
        dynamic_quorum_follows_sequential_losses(),
        a_stopped_node_gets_its_vote_back(),
        a_crashed_node_gets_its_vote_back(),
        a_drained_node_keeps_its_vote(),
        a_stopped_cluster_forms_again_with_its_votes(),
    ]
}

/// Returns the default labs of four nodes, with and without dynamic quorum. A real cluster can
/// stand in for them if it has at least `nodes` nodes.
fn usual(nodes: usize) -> [Lab; 2] {
    let lab = Lab::of(4).or_nodes(nodes..);
    [lab.clone().witness(Witness::Share).dynamic(), lab]
}

/// Reads the configured votes. Requires a majority model and an online witness: the vote count of
/// the disk-only model is not documented, and sources disagree about a failed witness.
fn configured(trial: &mut Trial<'_>) -> Result<Configured, Stop> {
    let model = votes(trial.seen(), "n1").map(|it| it.model);
    trial.requires("a majority model", model != Some(QuorumModel::DiskOnly))?;
    trial.needs(secs(120), "the witness is online", has_working_witness)?;
    Configured::read(trial)
}

fn votes_follow_from_the_configuration() -> Case {
    Case {
        id: "quorum/votes-follow-from-the-configuration".into(),
        title: "Every node counts the configured votes; with dynamic quorum their total is odd, \
                and the witness votes only beside an even number of nodes"
            .into(),
        clauses: &["QRM-1"],
        source: RULES,
        generations: SINCE_2012R2,
        run: Box::new(|trial| {
            let sizes = |witness| (1..=6).map(move |it| Lab::at_least(it).witness(witness));
            let labs = [Witness::None, Witness::Disk, Witness::Share].map(sizes);
            let labs = labs.into_iter().flatten().map(Lab::dynamic);
            trial.on_each(labs.chain([Lab::of(4).or_nodes(1..)]), counts_its_votes)
        }),
    }
}

fn counts_its_votes(trial: &mut Trial<'_>) -> Result<(), Stop> {
    let configured = configured(trial)?;
    let nodes = trial.nodes();
    configured.shown(trial, &nodes)?;
    trial.claim();
    let expected = configured.witness_weight(&nodes);
    let witness = Voters::read(trial)?.witness;
    trial.equal("the votes that no node has", witness, expected)?;
    if configured.is_dynamic && trial.seen().witness.is_some() {
        trial.shows(
            &Of::Cluster,
            "WitnessDynamicWeight",
            Documented.of(&expected.to_string()),
        )?;
    }
    Ok(())
}

fn the_spare_votes_can_be_lost_at_once() -> Case {
    Case {
        id: "quorum/the-spare-votes-can-be-lost-at-once".into(),
        title: "The cluster survives losing at once as many nodes as its votes allow, the owner \
                of the witness among them"
            .into(),
        clauses: &["QRM-1", "QRM-3"],
        source: RULES,
        generations: SINCE_2012R2,
        run: Box::new(|trial| {
            trial.on_each(usual(2), |trial| {
                let voters = Voters::read(trial)?;
                let lost = voters.spare();
                trial.requires("a node that quorum can do without", !lost.is_empty())?;
                survives(trial, &voters, &lost)
            })
        }),
    }
}

/// Powers or cuts the nodes `lost` off, and asserts that the others keep quorum.
pub(super) fn survives(trial: &mut Trial<'_>, of: &Voters, lost: &[String]) -> Result<(), Stop> {
    let rest = of.without(lost);
    trial.fault(of.silence(trial, lost)?)?;
    let what = format!("{} have quorum without the others", rest.join(", "));
    trial.within(EVENTUALLY, &what, |seen| is_cluster(seen, &rest))?;
    trial.stays(secs(60), &what, |seen| is_cluster(seen, &rest))
}

fn too_few_votes_end_the_cluster_service() -> Case {
    Case {
        id: "quorum/too-few-votes-end-the-cluster-service".into(),
        title: "Nodes that are left with one vote less than is needed give up quorum".into(),
        clauses: &["QRM-1", "QRM-2"],
        source: RULES,
        generations: SINCE_2012R2,
        run: Box::new(|trial| {
            trial.on_each(usual(2), |trial| {
                let voters = Voters::read(trial)?;
                let names = voters.names();
                let mut losses = (1..names.len()).map(|count| &names[..count]);
                let lost = losses.find(|it| !voters.may_win(&voters.without(it)));
                trial.requires("a node that cannot keep quorum alone", lost.is_some())?;
                falls(trial, &voters, lost.unwrap_or(&names[..1]))
            })
        }),
    }
}

/// Powers or cuts these nodes off, and asserts that the others lose quorum.
pub(super) fn falls(trial: &mut Trial<'_>, of: &Voters, lost: &[String]) -> Result<(), Stop> {
    let rest = of.without(lost);
    let mark = trial.mark();
    let has_events = trial.shape().is_none_or(|it| !it.is_pacemaker());
    let silence = of.silence(trial, lost);
    trial.fault(silence.unwrap_or_else(|_| of.cut(lost, "")))?;
    let is_out = |seen: &Observation| !rest.iter().any(|node| seen.up(node));
    let what = format!("{} have no quorum", rest.join(", "));
    trial.within(EVENTUALLY, &what, is_out)?;
    if has_events {
        trial.mark_value("event 1177".to_owned(), Some(Observed));
        trial.within(secs(60), "each of them logs event 1177", |seen| {
            let ended = seen.showing(mark, Sign::Logged(1177));
            rest.iter().all(|node| ended.contains(node))
        })?;
    }
    trial.stays(secs(120), &what, is_out)
}

fn dynamic_quorum_follows_sequential_losses() -> Case {
    Case {
        id: "quorum/dynamic-quorum-follows-sequential-losses".into(),
        title:
            "With dynamic quorum the votes follow as nodes are lost one by one, down to the last"
                .into(),
        clauses: &["QRM-1"],
        source: &[("4.2", Mark::Stated), ("13", Mark::Stated)],
        generations: SINCE_2012R2,
        run: Box::new(|trial| {
            let lab = Lab::of(5).or_nodes(2..).dynamic();
            trial.on_each([lab.clone(), lab.witness(Witness::Disk)], |trial| {
                let configured = configured(trial)?;
                let can_power_off = trial.shape().is_none_or(|it| it.can_power_off);
                for _ in 1..trial.nodes().len() {
                    let voters = Voters::read(trial)?;
                    let lost = voters.victim(trial)?;
                    match can_power_off {
                        true => trial.power_off(std::slice::from_ref(&lost))?,
                        false => trial.act(format!("{{ do: stop, node: {lost} }}"))?,
                    }
                    configured.shown(trial, &voters.without(&[lost]))?;
                    trial.run(secs(10));
                }
                Ok(())
            })
        }),
    }
}

/// Stops one node's service with `end`, and asserts the votes after it leaves and after it rejoins.
fn leaves_and_returns(
    trial: &mut Trial<'_>,
    end: fn(&mut Trial<'_>, &str) -> Result<(), Stop>,
) -> Result<(), Stop> {
    trial.on_each(usual(2), |trial| {
        let configured = configured(trial)?;
        let voters = Voters::read(trial)?;
        let node = voters.victim(trial)?;
        end(trial, &node)?;
        configured.shown(trial, &voters.without(std::slice::from_ref(&node)))?;
        trial.act(format!("{{ do: start, node: {node} }}"))?;
        configured.shown(trial, &voters.names())
    })
}

fn a_stopped_node_gets_its_vote_back() -> Case {
    Case {
        id: "quorum/a-stopped-node-gets-its-vote-back".into(),
        title: "The others keep quorum while a node is stopped, and it votes again when it is back"
            .into(),
        clauses: &["QRM-1", "MM-4"],
        source: RULES,
        generations: SINCE_2012R2,
        run: Box::new(|trial| {
            leaves_and_returns(trial, |trial, node| {
                trial.act(format!("{{ do: stop, node: {node} }}"))
            })
        }),
    }
}

fn a_crashed_node_gets_its_vote_back() -> Case {
    Case {
        id: "quorum/a-crashed-node-gets-its-vote-back".into(),
        title: "The others keep quorum when a cluster service is killed, and its node votes again \
                when it is back"
            .into(),
        clauses: &["QRM-1", "MM-11"],
        source: RULES,
        generations: SINCE_2012R2,
        run: Box::new(|trial| {
            let is_missed = trial.shape().is_none_or(|it| !it.detects_slowly());
            trial.requires(
                "heartbeats that miss a killed service before it restarts",
                is_missed,
            )?;
            leaves_and_returns(trial, |trial, node| {
                trial.fault(format!("{{ node: {node}, do: kill-service }}"))
            })
        }),
    }
}

fn a_drained_node_keeps_its_vote() -> Case {
    Case {
        id: "quorum/a-drained-node-keeps-its-vote".into(),
        title: "A node that is drained stays a member, and the votes stay the same".into(),
        clauses: &["QRM-1"],
        source: &[("1.3", Mark::Stated), ("4.2", Mark::Inferred)],
        generations: SINCE_2012R2,
        run: Box::new(|trial| {
            trial.on_each(usual(2), |trial| {
                let nodes = Voters::read(trial)?.names();
                let before = votes(trial.seen(), "n1");
                trial.act("{ do: drain, node: n2 }")?;
                trial.needs(secs(60), "n2 is paused", |seen| {
                    let node = seen.nodes.get("n2");
                    node.is_some_and(|it| it.state == NodeState::Paused)
                })?;
                // Assert only membership at first: the witness's vote is missing for a moment if
                // the core group has to move.
                trial.stays(secs(30), "it is a member", |seen| is_cluster(seen, &nodes))?;
                trial.within(secs(60), "all nodes count as before", |seen| {
                    nodes.iter().all(|it| votes(seen, it) == before)
                })?;
                trial.claim();
                Ok(())
            })
        }),
    }
}

fn a_stopped_cluster_forms_again_with_its_votes() -> Case {
    Case {
        id: "quorum/a-stopped-cluster-forms-again-with-its-votes".into(),
        title: "After a stop of all nodes the cluster forms again with the same votes".into(),
        clauses: &["QRM-1", "MM-4"],
        source: RULES,
        generations: SINCE_2012R2,
        run: Box::new(|trial| {
            trial.on_each(usual(1), |trial| {
                let configured = configured(trial)?;
                let voters = Voters::read(trial)?;
                stop_all(trial)?;
                trial.act("{ do: start, node: all }")?;
                configured.shown(trial, &voters.names())
            })
        }),
    }
}
