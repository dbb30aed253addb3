//! Votes of the four models for one to six nodes: how many there are, how many are needed, and
//! exactly how many nodes can be lost at one moment.
//!
//! Votes are fixed here (2012 and later: dynamic quorum off), so the arithmetic is the model's.

use super::voters::{Voters, votes};
use super::votes::{falls, survives};
use crate::case::{Case, Mark, Stop};
use crate::lab::{Lab, Witness};
use crate::trial::Trial;
use base::Generation::{V2008, V2016, V2019, V2022, V2025};
use base::QuorumModel;

/// A quorum model with its expected numbers, computed independently of the emulator's code.
struct Model {
    name: &'static str,
    witness: Witness,
    model: QuorumModel,
    clauses: &'static [&'static str],
    /// For one to six nodes: how many can fail at once while the witness works.
    spare: [usize; 6],
}

const MODELS: &[Model] = &[
    Model {
        name: "node-majority",
        witness: Witness::None,
        model: QuorumModel::NodeMajority,
        clauses: &["QRM-1", "QRM-2", "QRM-7"],
        spare: [0, 0, 1, 1, 2, 2],
    },
    Model {
        name: "node-and-disk",
        witness: Witness::Disk,
        model: QuorumModel::NodeAndDiskMajority,
        clauses: &["QRM-1", "QRM-2", "QRM-8"],
        spare: [0, 1, 1, 2, 2, 3],
    },
    Model {
        name: "node-and-share",
        witness: Witness::Share,
        model: QuorumModel::NodeAndFileShareMajority,
        clauses: &["QRM-1", "QRM-2", "QRM-9"],
        spare: [0, 1, 1, 2, 2, 3],
    },
    Model {
        name: "disk-only",
        witness: Witness::DiskOnly,
        model: QuorumModel::DiskOnly,
        clauses: &["QRM-1", "QRM-10"],
        spare: [0, 1, 2, 3, 4, 5],
    },
];

pub(super) fn cases() -> Vec<Case> {
    let with_majority = MODELS.iter().filter(|it| it.witness != Witness::DiskOnly);
    let surviving = MODELS.iter().map(|it| case(it, false));
    surviving
        .chain(with_majority.map(|it| case(it, true)))
        .collect()
}

fn case(model: &'static Model, is_too_many: bool) -> Case {
    let (end, title) = match is_too_many {
        false => ("survives", "as many nodes as the votes allow can be lost"),
        true => (
            "falls",
            "losing one node more than the votes allow ends quorum",
        ),
    };
    let lost = move |nodes: usize| model.spare[nodes - 1] + usize::from(is_too_many);
    Case {
        id: format!("quorum-arithmetic/{}-{end}", model.name),
        title: format!("{}: {title}", model.model.label()),
        clauses: model.clauses,
        source: &[("4.1", Mark::Stated)],
        generations: &[V2008, V2016, V2019, V2022, V2025],
        run: Box::new(move |trial| {
            // At least one node must remain to observe the outcome.
            let sizes = (1..=6).filter(|it| lost(usize::from(*it)) < usize::from(*it));
            let labs = sizes.map(|it| Lab::of(it).witness(model.witness));
            trial.on_each(labs, |trial| {
                let voters = Voters::read(trial)?;
                counts(trial, model)?;
                let mut names = voters.names();
                names.truncate(lost(names.len()));
                match is_too_many {
                    _ if names.is_empty() => Ok(()),
                    false => survives(trial, &voters, &names),
                    true => falls(trial, &voters, &names),
                }
            })
        }),
    }
}

fn counts(trial: &mut Trial<'_>, model: &Model) -> Result<(), Stop> {
    let nodes = trial.nodes();
    let total = nodes.len() + usize::from(model.witness != Witness::None);
    let total = u32::try_from(total).unwrap_or_default();
    for name in nodes {
        let votes = votes(trial.seen(), &name);
        let shown = votes.map(|it| it.model);
        trial.equal(&format!("the model of {name}"), shown, Some(model.model))?;
        // The vote count of the disk-only model is not documented.
        if model.witness != Witness::DiskOnly {
            let what = format!("votes needed and total of {name}");
            let counted = votes.map(|it| (it.needed, it.total));
            trial.equal(&what, counted, Some((total / 2 + 1, total)))?;
        }
    }
    Ok(())
}
