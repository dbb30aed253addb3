//! The drives that vote in the quorum of a pool, and how their votes move.
//!
//! Facts: reference section 16. A few drives hold the pool's metadata, spread evenly over the fault
//! domains, and only these vote. Which drives Windows chooses is not published, so a tally also
//! gives the results of the best and of the worst choice.

use std::collections::BTreeSet;
use std::time::Duration;

use base::{NodeSet, Timestamp};
use lab_plan::products::Pool;

use super::inputs::Update;
use super::spaces::Drive;

/// The period in which Windows moves votes. Its phase is unknown, so a move takes a whole period.
const MOVE_AFTER: Duration = Duration::from_secs(300);
/// Up to this many nodes, an absent node keeps its votes. Microsoft's table of outcomes needs that:
/// three nodes do not survive the loss of one and then another.
const FIXED_NODES_MAX: u32 = 4;

#[derive(Clone, Debug, Default)]
pub(super) struct Votes {
    /// The numbers of the drives that were passed over when the votes last moved.
    unfit: BTreeSet<u32>,
    moves_at: Option<Timestamp>,
}

/// Whether a pool has quorum.
#[derive(Clone, Copy, Debug)]
pub(super) struct Tally {
    pub has_quorum: bool,
    /// Whether another choice of voting drives gives the other result.
    pub is_in_doubt: bool,
}

/// The drives that are preferred as voters.
#[derive(Clone, Copy, Debug)]
enum Choice {
    /// The emulator's, which ignores what has become of the drives.
    Own,
    /// The best case: drives that work.
    Sound,
    /// The worst case: drives that have failed or are absent.
    Lost,
}

impl Votes {
    /// Counts the votes, and moves them if that is due. `wins_tie` says whether half is enough.
    pub(super) fn update(
        &mut self,
        pool: &Pool,
        drives: &[Drive],
        wins_tie: bool,
        update: &mut Update<'_>,
    ) -> Tally {
        let tally = self.tally(pool, drives, wins_tie);
        let leaves_absent_nodes = pool.nodes().len() > FIXED_NODES_MAX;
        let unfit: BTreeSet<u32> = drives
            .iter()
            .filter(|drive| drive.has_failed || (leaves_absent_nodes && !drive.is_connected))
            .map(|drive| drive.number)
            .collect();
        // A pool without quorum cannot change its metadata.
        if !tally.has_quorum || unfit == self.unfit {
            self.moves_at = None;
        } else if update.has_reached(*self.moves_at.get_or_insert(update.now + MOVE_AFTER)) {
            self.unfit = unfit;
            self.moves_at = None;
        }
        tally
    }

    fn tally(&self, pool: &Pool, drives: &[Drive], wins_tie: bool) -> Tally {
        let fit = drives.iter().filter(|it| !self.unfit.contains(&it.number));
        let fit: Vec<&Drive> = fit.collect();
        let is_whole = fit.iter().all(|drive| drive.is_sound());
        let has_quorum = |choice| {
            is_whole || {
                let voters = choose(pool, &fit, choice);
                let sound = voters.iter().filter(|drive| drive.is_sound()).count();
                2 * sound + usize::from(wins_tie) > voters.len()
            }
        };
        Tally {
            has_quorum: has_quorum(Choice::Own),
            is_in_doubt: has_quorum(Choice::Sound) != has_quorum(Choice::Lost),
        }
    }
}

/// Returns the voters among the `fit` drives. Each goes to a fault domain with the fewest so far.
fn choose<'d>(pool: &Pool, fit: &[&'d Drive], choice: Choice) -> Vec<&'d Drive> {
    let count = match pool.domains.len() {
        2 | 3 => 6,
        4 => 8,
        _ => 5,
    };
    let mut voters: Vec<&Drive> = Vec::new();
    for _ in 0..count {
        let votes_in = |nodes: NodeSet| voters.iter().filter(|it| nodes.contains(it.node)).count();
        let rank = |drive: &&&Drive| {
            let domain = pool.domains.iter().find(|it| it.contains(drive.node));
            let is_avoided = match choice {
                Choice::Own => false,
                Choice::Sound => !drive.is_sound(),
                Choice::Lost => drive.is_sound(),
            };
            let in_node = votes_in(NodeSet::one(drive.node));
            // Faults fail the first drives of a node. So that they meet both voters and others,
            // a node's votes go to its last and its first drives in turn.
            let place = match in_node % 2 {
                0 => u32::MAX - drive.number,
                _ => drive.number,
            };
            let in_domain = domain.copied().map(votes_in);
            (in_domain, is_avoided, in_node, drive.node, place)
        };
        let is_free = |drive: &&&Drive| voters.iter().all(|it| it.number != drive.number);
        let next = fit.iter().filter(is_free).min_by_key(rank).copied();
        voters.extend(next);
    }
    voters
}
