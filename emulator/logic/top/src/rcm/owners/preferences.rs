//! The site preferences of a group (2016 and later).
//!
//! Facts: reference section 16. The order of preference is: the site of a virtual machine's
//! storage; for a failover or a drain, the site of the old owner; the group's PreferredSite; the
//! cluster's PreferredSite. The last two also apply at a cold start.

use base::{Feature, GroupId, NodeId, NodeSet, PlacementRule};

use super::placement::Reason;
use crate::rcm::model::GroupSettings;
use crate::rcm::turn::Turn;

/// Returns the nodes of each site that is favoured for placing a group, best site first. `storage`
/// is the coordinator of the group's shared volume.
pub(super) fn sites(
    turn: &Turn<'_, '_>,
    group: GroupId,
    reason: Reason,
    storage: Option<NodeId>,
) -> Vec<(NodeSet, PlacementRule)> {
    let settings = &turn.middle().settings;
    if !settings.generation.has(Feature::Sites) {
        return Vec::new();
    }
    let site_of = |node: Option<NodeId>, rule| {
        let site = &settings.nodes.get(&node?)?.site;
        Some((settings.nodes_at(site), rule))
    };
    let storage = site_of(storage, PlacementRule::StorageSite);
    let same = site_of(reason.owner(), PlacementRule::SameSite);
    let preferred = preferred_sites(turn, group).map(|it| (it, PlacementRule::PreferredSite));
    storage.into_iter().chain(same).chain(preferred).collect()
}

/// Returns the nodes of the group's PreferredSite, then those of the cluster's, if these are set.
pub(super) fn preferred_sites(
    turn: &Turn<'_, '_>,
    group: GroupId,
) -> impl Iterator<Item = NodeSet> {
    let hive = &turn.middle().hive;
    let settings = &turn.middle().settings;
    let own = hive.text(&GroupSettings::key(group), "PreferredSite");
    let sites = [
        settings.nodes_at(own.unwrap_or_default()),
        settings.preferred_nodes(),
    ];
    let counts = settings.generation.has(Feature::Sites);
    sites.into_iter().filter(move |it| counts && !it.is_empty())
}
