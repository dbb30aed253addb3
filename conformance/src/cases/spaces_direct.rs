//! Storage Spaces Direct: Microsoft's table of what a pool survives, copies, and the refused pause.

use base::ProductEvent::{
    PoolQuorumLost, SpaceDegraded, SpaceDetached, SpaceHealthy, SpaceInService,
};
use base::{Generation, code};

use super::products::{count_is, reports};
use super::{EVENTUALLY, SINCE_2016, secs};
use crate::case::{Case, Mark, Stop};
use crate::lab::{Lab, Witness};
use crate::trial::Trial;

/// The columns of Microsoft's table. Each has a name, and the number of nodes that fail together in
/// each successive loss.
const LOSSES: [(&str, &[usize]); 3] = [
    ("one", &[1]),
    ("one-and-then-another", &[1, 1]),
    ("two-at-once", &[2]),
];

/// The rows of Microsoft's table: the number of nodes, the witness, and whether the pool survives
/// each of [`LOSSES`].
const TABLE: [(u8, Witness, [bool; 3]); 7] = [
    (2, Witness::None, [false, false, false]),
    (2, Witness::Share, [true, false, false]),
    (3, Witness::None, [true, false, false]),
    (3, Witness::Share, [true, false, false]),
    (4, Witness::None, [true, false, false]),
    (4, Witness::Share, [true, true, true]),
    (5, Witness::None, [true, true, true]),
];

pub(super) fn cases() -> Vec<Case> {
    let mut cases = vec![
        a_pause_waits_for_the_repair(),
        three_nodes_with_a_failed_drive(),
        a_campus_cluster(),
    ];
    for (nodes, witness, outcomes) in TABLE {
        let cells = LOSSES.into_iter().zip(outcomes);
        cases.extend(cells.map(|(loss, survives)| outcome(nodes, witness, loss, survives)));
    }
    cases
}

fn pool(lab: Lab) -> Lab {
    lab.dynamic().spaces_direct().shared_volumes(&["vol"])
}

/// Powers off the nodes with the highest numbers, in groups of these sizes.
fn lose(trial: &mut Trial<'_>, lab: &Lab, groups: &[usize]) -> Result<(), Stop> {
    let mut names = lab.names();
    for size in groups {
        trial.power_off(&names.split_off(names.len() - size))?;
        trial.run(secs(90));
    }
    Ok(())
}

fn is_available(trial: &mut Trial<'_>, expected: bool) -> Result<(), Stop> {
    let what = if expected {
        "the volume is online"
    } else {
        "the volume is down"
    };
    trial.within(EVENTUALLY, what, |seen| seen.online("vol") == expected)?;
    trial.stays(secs(60), what, |seen| seen.online("vol") == expected)
}

fn outcome(
    nodes: u8,
    witness: Witness,
    (loss, groups): (&str, &'static [usize]),
    survives: bool,
) -> Case {
    let lab = pool(Lab::of(nodes).witness(witness));
    let with = if witness == Witness::None {
        ""
    } else {
        "-and-witness"
    };
    let verb = if survives {
        "survives"
    } else {
        "does not survive"
    };
    Case {
        id: format!("spaces-direct/{nodes}-nodes{with}-lose-{loss}"),
        title: format!(
            "The pool of {} {verb} the loss of {}",
            lab.summary(),
            loss.replace('-', " ")
        ),
        clauses: &["RCM-8"],
        source: &[("16", Mark::Stated)],
        generations: &[Generation::V2016, Generation::V2025],
        run: Box::new(move |trial| {
            trial.form(&lab)?;
            trial.run(secs(30));
            lose(trial, &lab, groups)?;
            let last = format!("n{nodes}");
            trial.within(secs(60), "the last node is down", |seen| !seen.up(&last))?;
            is_available(trial, survives)
        }),
    }
}

fn a_pause_waits_for_the_repair() -> Case {
    Case {
        id: "spaces-direct/a-pause-waits-for-the-repair".into(),
        title: "A node cannot be paused while a virtual disk is degraded (5987); the repair \
                starts by itself when the missing node is back"
            .into(),
        clauses: &["RCM-7"],
        source: &[("16", Mark::Stated)],
        generations: SINCE_2016,
        run: Box::new(|trial| {
            trial.form(&pool(Lab::of(4)))?;
            let mark = trial.mark();
            trial.fault("{ node: n4, do: power-off, for: 1m }")?;
            for event in [SpaceDegraded, SpaceInService] {
                reports(trial, mark, event)?;
                trial.refused("{ do: drain, node: n3 }", code::SPACE_DEGRADED)?;
            }
            trial.run(secs(60));
            reports(trial, mark, SpaceHealthy)?;
            trial.act("{ do: drain, node: n3 }")
        }),
    }
}

fn three_nodes_with_a_failed_drive() -> Case {
    Case {
        id: "spaces-direct/nodes-count-and-not-drives".into(),
        title: "A three-way mirror survives failed drives in two nodes, and not in three".into(),
        clauses: &["RCM-8"],
        source: &[("16", Mark::Stated)],
        generations: SINCE_2016,
        run: Box::new(|trial| {
            trial.form(&pool(Lab::of(5)))?;
            let mark = trial.mark();
            trial.fault("{ array: san, do: fail-drives, on: [n1, n2], count: 2 }")?;
            is_available(trial, true)?;
            trial.fault("{ array: san, do: fail-drives, on: n3, count: 1 }")?;
            reports(trial, mark, SpaceDetached)?;
            is_available(trial, false)?;
            count_is(trial, mark, PoolQuorumLost, 0)
        }),
    }
}

fn a_campus_cluster() -> Case {
    Case {
        id: "spaces-direct/a-campus-cluster-outlives-a-rack-and-a-node".into(),
        title: "Four copies on two racks of two nodes outlive the loss of a rack and a node".into(),
        clauses: &["RCM-8"],
        source: &[("16", Mark::Stated)],
        generations: &[Generation::V2025],
        run: Box::new(|trial| {
            let lab = pool(Lab::of(4).witness(Witness::Share).campus());
            trial.form(&lab)?;
            trial.run(secs(30));
            lose(trial, &lab, &[2, 1])?;
            trial.within(secs(60), "only n1 is left", |seen| {
                seen.up("n1") && !seen.up("n2")
            })?;
            is_available(trial, true)
        }),
    }
}
