//! Cases for dynamic quorum: the votes at each cluster size, and the losses that it survives.

use super::voters::Voters;
use super::votes::{falls, survives};
use super::{EVENTUALLY, SINCE_2008, SINCE_2012R2, SINCE_2016, secs};
use crate::case::{Case, Mark, Stop};
use crate::evidence::Evidence::Documented;
use crate::lab::{Lab, Witness};
use crate::subject::Of;
use crate::trial::Trial;
use base::Generation;

pub(super) fn cases() -> Vec<Case> {
    let mut cases: Vec<Case> = SURVIVALS.iter().map(survival).collect();
    cases.extend([
        the_voter_of_two_must_stay(),
        the_low_priority_half_loses_an_even_split(),
        a_vote_that_was_taken_away_stays_away(),
        a_witness_is_a_vote_before_it_is_dynamic(),
        without_dynamic_quorum_votes_are_fixed(),
    ]);
    cases
}

/// The rows of Microsoft's table of which node losses a cluster survives, combined where they have
/// the same losses and the same outcome.
struct Survival {
    /// The number of nodes that fail together, for each successive loss.
    losses: &'static [usize],
    survives: bool,
    /// The cluster sizes without a witness, and those with one.
    sizes: [&'static [u8]; 2],
}

const fn row(losses: &'static [usize], survives: bool, sizes: [&'static [u8]; 2]) -> Survival {
    Survival {
        losses,
        survives,
        sizes,
    }
}

/// The rows whose outcome is definite. Other cases cover those where the table gives a 50% chance.
const SURVIVALS: &[Survival] = &[
    row(&[1], true, [&[3, 4, 5], &[2, 3, 4]]),
    row(&[1, 1], true, [&[4, 5], &[3, 4, 5]]),
    row(&[2], true, [&[5, 6], &[4, 5]]),
    row(&[2, 1], true, [&[], &[6]]),
    row(&[2], false, [&[3], &[3]]),
];

fn survival(row: &'static Survival) -> Case {
    let losses: Vec<String> = row.losses.iter().map(usize::to_string).collect();
    let end = if row.survives { "goes on" } else { "falls" };
    let outcome = format!("{} {end}", losses.join(" then "));
    Case {
        id: format!("dynamic-quorum/less-{}", outcome.replace(' ', "-")),
        title: format!("Where the documented table says so, a cluster that loses {outcome}"),
        clauses: &["QRM-1", "QRM-2"],
        source: &[("4.2", Mark::Stated)],
        generations: SINCE_2016,
        run: Box::new(move |trial| {
            let kinds = [Witness::None, Witness::Share].into_iter().zip(row.sizes);
            let labs = kinds.flat_map(|(witness, sizes)| {
                let lab = move |nodes: &u8| Lab::of(*nodes).witness(witness).dynamic();
                sizes.iter().map(lab)
            });
            trial.on_each(labs, |trial| lose(trial, row))
        }),
    }
}

fn lose(trial: &mut Trial<'_>, row: &Survival) -> Result<(), Stop> {
    let mut left = trial.nodes();
    for count in row.losses {
        let voters = Voters::read(trial)?;
        let lost: Vec<String> = left.drain(..*count).collect();
        match row.survives {
            true => survives(trial, &voters, &lost)?,
            false => falls(trial, &voters, &lost)?,
        }
    }
    Ok(())
}

/// Forms two nodes, and returns the one whose DynamicWeight is 1 and the other.
fn voter(trial: &mut Trial<'_>) -> Result<(String, String), Stop> {
    trial.form(&Lab::of(2).dynamic().quorum("lower-priority-node: n1"))?;
    trial.run(secs(60));
    trial.shows(&Of::Node("n1".into()), "DynamicWeight", Documented.of("0"))?;
    trial.shows(&Of::Node("n2".into()), "DynamicWeight", Documented.of("1"))?;
    Ok(("n2".into(), "n1".into()))
}

fn the_voter_of_two_must_stay() -> Case {
    Case {
        id: "dynamic-quorum/the-voter-of-two-must-stay".into(),
        title: "Of two nodes without a witness one votes: without it the other stops, without \
                the other it goes on"
            .into(),
        clauses: &["QRM-1", "QRM-2", "QRM-7"],
        source: &[("4.2", Mark::Stated)],
        generations: SINCE_2012R2,
        run: Box::new(|trial| {
            let (voter, other) = voter(trial)?;
            trial.power_off(std::slice::from_ref(&voter))?;
            trial.within(secs(120), "the other stops", |seen| !seen.quorate())?;
            trial.stays(secs(120), "nobody has quorum", |seen| !seen.quorate())?;
            trial.act("{ do: heal }")?;
            trial.needs(EVENTUALLY, "both are members", |seen| {
                seen.all_up(["n1", "n2"])
            })?;
            trial.run(secs(60));
            let told = trial.property(None, &Of::Node(voter.clone()), "DynamicWeight")?;
            trial.equal("the vote of n2", told, crate::PlainReply::Value("1".into()))?;
            trial.power_off(&[other])?;
            trial.run(secs(60));
            trial.stays(secs(120), "the voter goes on", |seen| seen.up(&voter))
        }),
    }
}

fn the_low_priority_half_loses_an_even_split() -> Case {
    Case {
        id: "dynamic-quorum/the-low-priority-half-loses-an-even-split".into(),
        title: "Of two equal halves the one with the node of LowerQuorumPriorityNodeID stops"
            .into(),
        clauses: &["QRM-1", "QRM-2", "MM-10"],
        source: &[("4.2", Mark::Stated)],
        generations: SINCE_2012R2,
        run: Box::new(|trial| {
            let lab = Lab::of(4).dynamic();
            trial.form(&lab.quorum("lower-priority-node: n2"))?;
            trial.run(secs(60));
            trial.fault("{ partition: { between: [[n1, n2], [n3, n4]] } }")?;
            trial.within(secs(120), "only n3 and n4 have quorum", |seen| {
                seen.all_up(["n3", "n4"]) && !seen.up("n1") && !seen.up("n2")
            })?;
            trial.stays(secs(120), "only n3 and n4 have quorum", |seen| {
                seen.all_up(["n3", "n4"]) && !seen.up("n1") && !seen.up("n2")
            })
        }),
    }
}

fn a_vote_that_was_taken_away_stays_away() -> Case {
    Case {
        id: "dynamic-quorum/a-vote-that-was-taken-away-stays-away".into(),
        title: "A node of NodeWeight 0 never votes, whatever dynamic quorum does with the others"
            .into(),
        clauses: &["QRM-1"],
        source: &[("4.2", Mark::Stated)],
        generations: SINCE_2012R2,
        run: Box::new(|trial| {
            trial.form(&Lab::of(4).dynamic().voteless("n4"))?;
            trial.run(secs(60));
            let of = Of::Node("n4".into());
            trial.keeps(&of, "NodeWeight", "0")?;
            trial.shows(&of, "DynamicWeight", Documented.of("0"))?;
            let votes = trial.seen().nodes.get("n1").and_then(|node| node.votes);
            trial.equal("all votes", votes.map(|it| it.total), Some(3))?;
            trial.power_off(&["n1".into()])?;
            trial.run(secs(90));
            trial.shows(&of, "DynamicWeight", Documented.of("0"))?;
            let votes = trial.seen().nodes.get("n4").and_then(|node| node.votes);
            trial.equal("all votes after a loss", votes.map(|it| it.total), Some(1))
        }),
    }
}

fn a_witness_is_a_vote_before_it_is_dynamic() -> Case {
    Case {
        id: "dynamic-quorum/a-witness-is-a-vote-before-it-is-dynamic".into(),
        title: "In 2012 the witness keeps its vote whatever the number of nodes that vote".into(),
        clauses: &["QRM-1", "QRM-8"],
        source: &[("4.2", Mark::Stated)],
        generations: &[Generation::V2012],
        run: Box::new(|trial| {
            trial.form(&Lab::of(3).witness(Witness::Disk).dynamic())?;
            trial.run(secs(60));
            let votes = trial.seen().nodes.get("n1").and_then(|node| node.votes);
            trial.equal("all votes", votes.map(|it| it.total), Some(4))
        }),
    }
}

fn without_dynamic_quorum_votes_are_fixed() -> Case {
    Case {
        id: "dynamic-quorum/without-it-votes-are-fixed".into(),
        title: "Without dynamic quorum a cluster counts all configured votes after every loss"
            .into(),
        clauses: &["QRM-1", "QRM-7"],
        source: &[("4.1", Mark::Stated), ("4.2", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            trial.form(&Lab::of(5))?;
            for lost in ["n1", "n2"] {
                trial.power_off(&[lost.into()])?;
                trial.run(secs(90));
                let votes = trial.seen().nodes.get("n5").and_then(|node| node.votes);
                let counted = votes.map(|it| (it.total, it.needed));
                trial.equal("all votes and those needed", counted, Some((5, 3)))?;
            }
            trial.power_off(&["n3".into()])?;
            trial.within(secs(120), "nobody has quorum", |seen| !seen.quorate())
        }),
    }
}
