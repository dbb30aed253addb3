//! Counts the work of a simulated cluster: the messages of a regroup (the protocol that agrees on
//! new members), and the applied updates of the cluster's state.
//!
//! The counts are deterministic, so tests can bound them. The benchmarks measure their CPU time.

use std::time::Duration;

use base::{GroupId, NodeId, QuorumModel, Timestamp};
use lab_backend::{Backend, machines, requests};
use lab_plan::{Plan, PlanError};
use top::api::AdminCommand;

use crate::shape::Shape;
use crate::world::{Options, World};

/// Virtual time in which a cluster forms and settles before anything is counted.
const SETTLING: Duration = Duration::from_secs(60);

/// Returns a simulated cluster without a witness, which has formed and settled.
///
/// # Errors
/// A lab with these numbers of nodes and groups cannot be built.
pub fn settled(nodes: u8, groups: u8, record_frames: bool) -> Result<World, PlanError> {
    let shape = Shape {
        nodes,
        model: QuorumModel::NodeMajority,
        fenced_groups: groups,
        ..Shape::default()
    };
    let options = Options {
        keep: false,
        record_frames,
        ..Options::new(1)
    };
    let mut world = World::new(Plan::new(&shape.lab())?, options);
    world.run_to(Timestamp::ZERO + SETTLING);
    Ok(world)
}

/// Returns the number of membership datagrams in the regroup that follows one node's power loss.
///
/// # Errors
/// A lab with this number of nodes cannot be built.
pub fn regroup_messages(nodes: u8) -> Result<usize, PlanError> {
    let mut world = settled(nodes, 0, true)?;
    let before = world.frames().len();
    if let Some(last) = NodeId::new(nodes) {
        machines::power_off(&mut world, last);
    }
    let until = world.now() + SETTLING;
    world.run_to(until);
    let frames = world.frames().iter().skip(before);
    Ok(frames.filter(|it| it.service == "membership").count())
}

/// Moves a group every two seconds for `span` of virtual time; returns the number of updates that
/// were applied.
pub fn updates(world: &mut World, span: Duration) -> u64 {
    let applied = |world: &World| {
        let first = world.live().first();
        let snapshot = first.and_then(|node| world.snapshot(node));
        snapshot.map_or(0, |snapshot| snapshot.applied)
    };
    let before = applied(world);
    let end = world.now() + span;
    let group = GroupId(1);
    while world.now() < end {
        if let Some(node) = world.live().first() {
            requests::ask(world, node, AdminCommand::MoveGroup { group, to: None });
        }
        let next = world.now() + Duration::from_secs(2);
        world.run_to(next.min(end));
    }
    applied(world) - before
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_regroup_takes_no_more_messages_than_the_square_of_the_nodes() {
        let counts: Vec<(u64, u64)> = [4, 8, 16, 32]
            .into_iter()
            .map(|nodes| {
                let messages = regroup_messages(nodes).expect("a cluster");
                // The lost node sends no messages.
                (
                    u64::from(nodes) - 1,
                    u64::try_from(messages).expect("a number"),
                )
            })
            .collect();
        for pair in counts.windows(2) {
            let (few, before) = pair[0];
            let (many, after) = pair[1];
            assert!(before > 0, "nothing was counted of {few} nodes");
            // after / before <= (many / few)^2, with a tenth for what depends on timing.
            assert!(
                after * few * few * 10 <= before * many * many * 11,
                "{before} messages of {few} nodes and {after} of {many}"
            );
        }
    }

    #[test]
    fn updates_are_carried_out_while_a_group_is_moved_to_and_fro() {
        let mut world = settled(3, 1, false).expect("a cluster");
        assert!(updates(&mut world, Duration::from_secs(60)) > 30);
    }
}
