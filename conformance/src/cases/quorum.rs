//! Cases for quorum beyond vote counts: when the witness is tried, which side wins a split, and
//! rejoining.

use super::timers::Timers;
use super::voters::{Voters, is_cluster, votes};
use super::{EVENTUALLY, PROGRAM, SAMPLE, SINCE_2008, has_stopped, secs};
use crate::case::{Case, Mark, Stop};
use crate::lab::{Lab, Witness};
use crate::observation::{Observation, WitnessState};
use crate::trial::Trial;
use crate::words::Worded;
use base::Notice;
use std::collections::BTreeSet;

pub(super) fn cases() -> Vec<Case> {
    vec![
        witness_is_tried_when_one_vote_short(),
        witness_is_not_tried_when_two_votes_short(),
        a_split_leaves_the_majority(),
        an_even_split_is_decided_by_the_witness(),
        an_even_split_without_a_witness_ends_both_sides(),
        never_two_owners(),
        a_failed_witness_does_not_end_the_cluster(),
        the_witness_moves_with_its_owner(),
        one_lost_network_costs_no_vote(),
    ]
}

/// Forms five nodes with a disk witness (four of six votes needed) and powers off `lost` nodes,
/// including the disk's holder. Returns how often the witness was needed, and whether another node
/// has taken it.
fn needs_of_the_witness(trial: &mut Trial<'_>, lost: usize) -> Result<(usize, bool), Stop> {
    let lab = Lab::of(5).witness(Witness::Disk);
    trial.form(&lab)?;
    let holder = |seen: &Observation| seen.holders.get("san/witness").cloned().flatten();
    let mut first = None;
    trial.needs(secs(60), "the witness is held", |seen| {
        first = holder(seen);
        first.is_some()
    })?;
    let mut nodes = lab.names();
    nodes.sort_by_key(|it| Some(it) != first.as_ref());
    let mark = trial.mark();
    let (gone, rest) = nodes.split_at(lost);
    trial.power_off(gone)?;
    let mut ended = BTreeSet::new();
    trial.stays(secs(120), "the lost nodes are off", |seen| {
        ended.extend(rest.iter().filter(|it| has_stopped(seen, it)));
        gone.iter().all(|it| has_stopped(seen, it))
    })?;
    let needed = trial.events(mark, |notice| {
        matches!(notice, Notice::WitnessNeeded { .. })
    });
    let has_quorum = trial.seen().all_up(rest.iter().map(String::as_str));
    let is_taken = holder(trial.seen()) != first;
    trial.equal("whether the rest has quorum", has_quorum, is_taken)?;
    let expected = if has_quorum { 0 } else { rest.len() };
    trial.equal("the number of services that ended", ended.len(), expected)?;
    Ok((needed.len(), is_taken))
}

fn witness_is_tried_when_one_vote_short() -> Case {
    Case {
        id: "quorum/witness-is-tried-when-one-vote-short".into(),
        title: "With exactly one vote missing the witness disk is brought online and decides"
            .into(),
        clauses: &["QRM-3"],
        source: &[("4.1", Mark::Secondary)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            let (needed, is_taken) = needs_of_the_witness(trial, 2)?;
            trial.check("the witness is tried", needed > 0)?;
            trial.check("the rest has taken the reservation", is_taken)
        }),
    }
}

fn witness_is_not_tried_when_two_votes_short() -> Case {
    Case {
        id: "quorum/witness-is-not-tried-when-two-votes-short".into(),
        title: "With more than one vote missing the witness disk is not tried".into(),
        clauses: &["QRM-4", "QRM-2"],
        source: &[("4.1", Mark::Secondary)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            let (needed, is_taken) = needs_of_the_witness(trial, 3)?;
            trial.check("the lost node still has the reservation", !is_taken)?;
            trial.equal("the number of times the witness was tried", needed, 0)?;
            let quorate = trial.seen().quorate();
            trial.check("nobody claims quorum", !quorate)
        }),
    }
}

/// Cuts these nodes off from the others; the split must end as the votes demand, and stay so.
fn splits(trial: &mut Trial<'_>, voters: &Voters, side: &[String]) -> Result<(), Stop> {
    trial.fault(voters.cut(side, ""))?;
    let what = format!("the votes decide between {} and the rest", side.join(", "));
    trial.within(EVENTUALLY, &what, |seen| voters.is_decided(seen, side))?;
    trial.stays(secs(120), &what, |seen| voters.is_decided(seen, side))?;
    let seen = trial.seen();
    let going_on = Vec::from_iter(seen.nodes.keys().filter(|it| seen.up(it)).cloned());
    if let Some(it) = trial.headline.last().cloned() {
        let measured = format!("{}; quorum on {}", it.measured, going_on.words());
        trial.outcome(&what, it.expected, measured);
    }
    trial.claim();
    Ok(())
}

fn heals(trial: &mut Trial<'_>) -> Result<(), Stop> {
    let nodes = trial.nodes();
    trial.act("{ do: heal }")?;
    trial.within(EVENTUALLY * 2, "all nodes have joined again", |seen| {
        is_cluster(seen, &nodes) && seen.online("app")
    })
}

fn a_split_leaves_the_majority() -> Case {
    Case {
        id: "quorum/a-split-leaves-the-majority".into(),
        title: "A side of a split cluster goes on only with enough votes, and all join again later"
            .into(),
        clauses: &["MM-10", "MM-11", "MM-6", "QRM-2", "GUM-7"],
        source: &[("4.1", Mark::Stated), ("6.2", Mark::Secondary)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3).or_nodes(2..).program(""))?;
            let voters = Voters::read(trial)?;
            splits(trial, &voters, &[voters.victim(trial)?])?;
            heals(trial)
        }),
    }
}

fn an_even_split_is_decided_by_the_witness() -> Case {
    Case {
        id: "quorum/an-even-split-is-decided-by-the-witness".into(),
        title: "Of two halves that lose each other the one that gets the witness goes on".into(),
        clauses: &["QRM-3", "QRM-8", "MM-10", "DISK-2"],
        source: &[("4.1", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            trial.form(&Lab::at_least(2).witness(Witness::Disk).program(""))?;
            let voters = Voters::read(trial)?;
            let mut half = voters.names();
            half.truncate(half.len() / 2);
            let is_even = voters.may_win(&half) && voters.may_win(&voters.without(&half));
            trial.requires("two halves with as many votes", is_even)?;
            splits(trial, &voters, &half)?;
            trial.within(EVENTUALLY, "the group is online", |seen| seen.online("app"))
        }),
    }
}

fn an_even_split_without_a_witness_ends_both_sides() -> Case {
    Case {
        id: "quorum/an-even-split-without-a-witness-ends-both-sides".into(),
        title: "Without a witness and with fixed votes neither half of a cluster goes on".into(),
        clauses: &["QRM-2", "QRM-7", "MM-10"],
        source: &[("4.1", Mark::Stated)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            trial.form(&Lab::of(4).program(""))?;
            trial.fault("{ partition: { between: [[n1, n2], [n3, n4]] } }")?;
            let ended = |seen: &Observation| {
                let prog = seen.resource("app/prog");
                !seen.quorate() && prog.is_none_or(|it| it.running_on.is_empty())
            };
            trial.within(secs(120), "no node has quorum and nothing runs", ended)?;
            trial.stays(secs(300), "no node has quorum and nothing runs", ended)
        }),
    }
}

fn never_two_owners() -> Case {
    Case {
        id: "quorum/never-two-owners".into(),
        title: "When its owner is cut off from the others, a resource never runs twice".into(),
        clauses: &["QRM-2", "MM-10"],
        source: &[("4.1", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            trial.form(&Lab::at_least(2).program(""))?;
            let owner = trial.owner("app")?;
            let mut rest = trial.nodes();
            rest.retain(|it| *it != owner);
            let between = format!("between: [{owner}, [{}]]", rest.join(", "));
            trial.fault(format!("{{ partition: {{ {between} }} }}"))?;
            let once = |seen: &Observation| seen.running(PROGRAM) <= 1;
            trial.needs(secs(120), "all have noticed the cut", |seen| {
                !once(seen)
                    || seen
                        .nodes
                        .values()
                        .all(|node| node.view.len() <= rest.len())
            })?;
            trial.stays(secs(30), "the program runs on one node at most", once)
        }),
    }
}

fn a_failed_witness_does_not_end_the_cluster() -> Case {
    Case {
        id: "quorum/a-failed-witness-does-not-end-the-cluster".into(),
        title: "When the witness disk can no longer be written it is failed and the nodes go on"
            .into(),
        clauses: &["DM-9", "QRM-1"],
        source: &[("4.3", Mark::Stated), ("4.3", Mark::Secondary)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            trial.form(&Lab::of(2).witness(Witness::Disk).program(""))?;
            trial.fault("{ lun: san/witness, do: offline }")?;
            // Cause a database write: the cluster detects that the witness has failed only when it
            // uses the witness.
            trial.act("{ do: offline, group: app }")?;
            trial.within(EVENTUALLY, "the witness is failed", |seen| {
                let witness = seen.witness.as_ref();
                witness.is_some_and(|witness| witness.state == WitnessState::Failed)
            })?;
            trial.stays(secs(120), "both nodes go on", |seen| {
                seen.all_up(["n1", "n2"])
            })
        }),
    }
}

fn the_witness_moves_with_its_owner() -> Case {
    Case {
        id: "quorum/the-witness-moves-with-its-owner".into(),
        title: "When the owner of the witness is lost another member owns it".into(),
        clauses: &["QRM-5"],
        source: &[("4.1", Mark::Stated)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3).or_nodes(2..).witness(Witness::Disk))?;
            let voters = Voters::read(trial)?;
            let first = voters.owner_as_victim(trial)?;
            trial.fault(voters.silence(trial, std::slice::from_ref(&first))?)?;
            let owner = |seen: &Observation| seen.witness.as_ref().and_then(|it| it.owner.clone());
            trial.within(EVENTUALLY, "another node owns the witness", |seen| {
                owner(seen).is_some_and(|now| now != first && seen.all_up([now.as_str()]))
            })
        }),
    }
}

fn one_lost_network_costs_no_vote() -> Case {
    Case {
        id: "quorum/one-lost-network-costs-no-vote".into(),
        title: "A node that is cut off on one network keeps its vote, until it loses the others"
            .into(),
        clauses: &["MM-6", "QRM-2", "BOT-3"],
        source: &[("6.1", Mark::Stated)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3).or_nodes(2..).second_network())?;
            let voters = Voters::read(trial)?;
            let timers = Timers::read(trial)?;
            let side = [voters.victim(trial)?];
            let nodes = trial.nodes();
            // Let updates finish: an unacknowledged message can remove a node before its route
            // fails.
            trial.run(secs(5));
            let before = votes(trial.seen(), "n1");
            trial.fault(voters.cut(&side, ", networks: [heart]"))?;
            let (_, removal) = timers.disturbed(&timers.removal).range();
            trial.stays(removal, "all nodes count as before", |seen| {
                is_cluster(seen, &nodes) && nodes.iter().all(|it| votes(seen, it) == before)
            })?;
            splits(trial, &voters, &side)
        }),
    }
}
