//! Cases for the time to detect a lost node, and to fail over afterwards.

use super::timers::{Timers, form_with_program, witness_start};
use super::voters::{Voters, is_cluster, is_two_node};
use super::{SAMPLE, SINCE_2008, SINCE_2008R2, SINCE_2012, secs, starts_on};
use crate::case::{Case, Mark, Source, Stop};
use crate::lab::{Lab, Witness};
use crate::observation::{Observation, WitnessState};
use crate::subject::Of;
use crate::trial::{Stopwatch, Trial};
use base::{Generation, Notice};
use std::time::Duration;

pub(super) fn cases() -> Vec<Case> {
    vec![
        default_detection(),
        configured_detection(),
        a_short_silence_is_forgiven(),
        a_silent_node_is_removed_in_time(),
        a_raised_threshold_delays_the_removal(),
        node_loss_moves_the_group(),
        the_witness_is_taken_over_in_time(),
        a_split_is_decided_in_time(),
    ]
}

/// Returns the documented SameSubnetDelay and SameSubnetThreshold (reference 6.1). The values are
/// repeated here, not taken from the emulator's table of defaults, so that the cases check that
/// table.
fn documented(generation: Generation) -> (Duration, u32) {
    let threshold = match generation {
        it if it >= Generation::V2019 => 20,
        Generation::V2016 => 10,
        _ => 5,
    };
    (secs(1), threshold)
}

/// Powers the last node off, and asserts how long the others take to detect the loss.
fn detection(trial: &mut Trial<'_>, delay: Duration, missed: u32) -> Result<(), Stop> {
    let mark = trial.mark();
    let start = trial.seen().at;
    trial.power_off(&["n3".into()])?;
    let expected = delay * missed;
    trial.run(expected + delay * 2);
    let lost = |notice: &Notice| matches!(notice, Notice::PeerLost { .. });
    let lost = trial.first(mark, "the loss of the node", lost)?;
    let bounds = (expected.saturating_sub(delay), expected + delay);
    trial.between("noticing the loss", lost.saturating_sub(start), bounds)
}

fn default_detection() -> Case {
    Case {
        id: "failover-timing/default-detection".into(),
        title: "A silent node is noticed after delay times threshold of its generation".into(),
        clauses: &["MM-5", "BOT-3"],
        source: &[("6.1", Mark::Stated), ("10", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3))?;
            let (delay, missed) = documented(trial.generation());
            detection(trial, delay, missed)
        }),
    }
}

fn configured_detection() -> Case {
    Case {
        id: "failover-timing/configured-detection".into(),
        title: "Configured SameSubnetDelay and SameSubnetThreshold decide when a node is missed"
            .into(),
        clauses: &["MM-5"],
        source: &[("6.1", Mark::Stated)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3).heartbeat("{ every: 2s, missed: 4 }"))?;
            detection(trial, secs(2), 4)
        }),
    }
}

fn a_short_silence_is_forgiven() -> Case {
    Case {
        id: "failover-timing/a-short-silence-is-forgiven".into(),
        title: "A node that is silent for less than the threshold stays a member".into(),
        clauses: &["MM-6"],
        source: &[("6.1", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3))?;
            let (delay, missed) = documented(trial.generation());
            let silence = delay * (missed - 2);
            let mark = trial.mark();
            let cut = "{ partition: { between: [[n1, n2], n3] }";
            trial.fault(format!("{cut}, for: {}s }}", silence.as_secs()))?;
            trial.run(secs(60));
            let lost = trial.events(mark, |notice| {
                matches!(notice, Notice::PeerLost { .. } | Notice::NodeRemoved { .. })
            });
            trial.equal("the number of losses", lost.len(), 0)?;
            let up = trial.seen().all_up(["n1", "n2", "n3"]);
            trial.check("all nodes are members", up)
        }),
    }
}

const SETTINGS: &[Source] = &[("6.1", Mark::Stated), ("6.2", Mark::Stated)];
const REMOVED: &str = "the others have removed the node";

/// Silences a node and measures how long the others take to go on without it.
fn removal(
    trial: &mut Trial<'_>,
    (voters, node): (&Voters, &str),
    timers: &Timers,
) -> Result<Stopwatch, Stop> {
    let lost = [node.to_owned()];
    let bound = match voters.witness_owner.as_deref() == Some(node) {
        true => timers.arbitrated(),
        false => timers.removal.clone(),
    };
    let rest = voters.without(&lost);
    let fault = match voters.silence(trial, &lost) {
        Err(_) if is_two_node(trial) => voters.cut(&lost, ""),
        silence => silence?,
    };
    let mut watch = trial.timed_fault(fault)?;
    trial.measure(&mut watch, (REMOVED, &bound), |seen| {
        is_cluster(seen, &rest)
    })?;
    Ok(watch)
}

fn removes_a_node(trial: &mut Trial<'_>) -> Result<(), Stop> {
    let voters = Voters::read(trial)?;
    let timers = Timers::read(trial)?;
    removal(trial, (&voters, &voters.victim(trial)?), &timers).map(drop)
}

fn a_silent_node_is_removed_in_time() -> Case {
    Case {
        id: "failover-timing/a-silent-node-is-removed-in-time".into(),
        title: "A silent node is removed no sooner and no later than the cluster's settings say"
            .into(),
        clauses: &["MM-5", "MM-8"],
        source: SETTINGS,
        generations: SINCE_2008,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3).or_nodes(2..))?;
            removes_a_node(trial)
        }),
    }
}

fn a_raised_threshold_delays_the_removal() -> Case {
    Case {
        id: "failover-timing/a-raised-threshold-delays-the-removal".into(),
        title: "With SameSubnetThreshold ten higher, a silent node stays ten heartbeats longer"
            .into(),
        clauses: &["MM-5", "GUM-1"],
        source: SETTINGS,
        generations: SINCE_2012,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3).or_nodes(2..))?;
            let raised = trial.number(&Of::Cluster, "SameSubnetThreshold")? + 10;
            trial.requires("a SameSubnetThreshold of at most 110", raised <= 120)?;
            // Raise CrossSubnetThreshold first, because it must not be lower than
            // SameSubnetThreshold.
            for name in ["CrossSubnetThreshold", "SameSubnetThreshold"] {
                let value = trial.number(&Of::Cluster, name)?.max(raised);
                trial.act(format!("{{ do: set, property: {name}, value: {value} }}"))?;
            }
            trial.run(secs(10));
            trial.keeps(&Of::Cluster, "SameSubnetThreshold", &raised.to_string())?;
            removes_a_node(trial)
        }),
    }
}

fn node_loss_moves_the_group() -> Case {
    Case {
        id: "failover-timing/node-loss-moves-the-group".into(),
        title: "When its node is lost a group comes online on a surviving node, after detection"
            .into(),
        clauses: &["RCM-8", "RCM-2", "MM-5", "SVC-4"],
        source: &[("3.1", Mark::Stated), ("6.1", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            let start = form_with_program(trial)?;
            let voters = Voters::read(trial)?;
            let timers = Timers::read(trial)?;
            let lost = [voters.victim(trial)?];
            starts_on(trial, &lost[0])?;
            let mut watch = trial.timed_fault(voters.silence(trial, &lost)?)?;
            let is_moved = |seen: &Observation| seen.owner("app").is_some_and(|it| it != lost[0]);
            let moved = timers.moved(&timers.removal);
            trial.measure(
                &mut watch,
                ("another node owns the group", &moved),
                is_moved,
            )?;
            trial.measure_start(&mut watch, ("the group is online there", start), |seen| {
                is_moved(seen) && seen.runs_on_owner("app")
            })?;
            // A node that was only cut off may still be arbitrating.
            let (_, stopped) = timers.disturbed(&timers.arbitrated()).range();
            trial.within(stopped, "it runs nowhere else", |seen| seen.online("app"))
        }),
    }
}

fn the_witness_is_taken_over_in_time() -> Case {
    Case {
        id: "failover-timing/the-witness-is-taken-over-in-time".into(),
        title: "Losing the owner of the witness costs at most an arbitration more".into(),
        clauses: &["QRM-5", "MM-5"],
        source: &[("6.1", Mark::Stated), ("4.3", Mark::Stated)],
        generations: SINCE_2008R2,
        run: Box::new(|trial| {
            trial.form(&Lab::at_least(2).witness(Witness::Disk))?;
            let voters = Voters::read(trial)?;
            let timers = Timers::read(trial)?;
            let lost = voters.owner_as_victim(trial)?;
            let start = witness_start(trial)?;
            let mut watch = removal(trial, (&voters, &lost), &timers)?;
            trial.measure_start(&mut watch, ("the witness is online again", start), |seen| {
                let witness = seen.witness.as_ref();
                let witness = witness.filter(|it| it.state == WitnessState::Online);
                witness.is_some_and(|it| it.owner.as_ref().is_some_and(|now| *now != lost))
            })
        }),
    }
}

fn a_split_is_decided_in_time() -> Case {
    Case {
        id: "failover-timing/a-split-is-decided-in-time".into(),
        title: "When a group's owner is cut off, one side gives up and the other runs the group \
                in the time that the settings allow"
            .into(),
        clauses: &["MM-10", "QRM-2", "RCM-8"],
        source: &[("6.1", Mark::Stated), ("4.3", Mark::Stated)],
        generations: SINCE_2008R2,
        run: Box::new(|trial| {
            let start = form_with_program(trial)?;
            let voters = Voters::read(trial)?;
            let timers = Timers::read(trial)?;
            let side = [voters.victim(trial)?];
            trial.requires("a split that one side loses", !is_two_node(trial))?;
            starts_on(trial, &side[0])?;
            let mut watch = trial.timed_fault(voters.cut(&side, ""))?;
            let is_decided = |seen: &Observation| voters.is_decided(seen, &side);
            let decided = timers.disturbed(&timers.arbitrated()).or_sooner();
            trial.measure(
                &mut watch,
                ("only one side has quorum", &decided),
                is_decided,
            )?;
            let is_owned = |seen: &Observation| seen.owner("app").is_some_and(|it| seen.up(it));
            trial.measure(
                &mut watch,
                ("that side owns the group", &timers.moved(&decided)),
                is_owned,
            )?;
            trial.measure_start(&mut watch, ("that side runs the group", start), |seen| {
                is_decided(seen) && seen.runs_on_owner("app")
            })?;
            // Windows starts the group without waiting for the losing side, which may still be
            // arbitrating and running the group.
            let (setting, limit) = start;
            let stopped = timers.moved(&decided).plus(setting, limit);
            trial.measure(
                &mut watch,
                ("only that side runs the group", &stopped),
                |seen| is_decided(seen) && seen.online("app"),
            )
        }),
    }
}
