//! Fault domains as administrators read and change them; `api::fault_domains` has the rules.

use base::Feature;
use middle::database::Change;

use super::commands::Refusal;
use crate::api::fault_domains::{FaultDomain, FaultDomainChange, FaultDomains};
use crate::rcm::turn::Turn;

/// Returns all fault domains with their numbers; none in a release without them.
pub(super) fn list(turn: &Turn<'_, '_>) -> Vec<(u32, FaultDomain)> {
    let tree = read(turn).into_iter();
    tree.flat_map(|it| it.domains).collect()
}

/// Returns the update that applies a change to the tree of fault domains.
pub(super) fn change(
    turn: &Turn<'_, '_>,
    change: &FaultDomainChange,
) -> Result<Vec<Change>, Refusal> {
    let tree = read(turn)?.changed(change);
    let tree = tree.map_err(|(code, reason)| Refusal(code, reason))?;
    let before = &turn.middle().hive;
    let mut hive = (**before).clone();
    tree.write(&mut hive);
    Ok(before.changes_to(&hive).map(Change::Hive).collect())
}

fn read(turn: &Turn<'_, '_>) -> Result<FaultDomains, Refusal> {
    super::require(turn, Feature::Sites, "fault domains")?;
    Ok(FaultDomains::read(&turn.middle().hive))
}
