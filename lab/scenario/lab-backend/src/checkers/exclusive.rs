//! Shared logic of the checkers that allow only one node at a time to run a resource or to serve an
//! address or name. An overlap is a period in which several nodes do.
//!
//! The exemptions of [`Grace`] apply. Windows fails a role over without waiting for its lost owner
//! to stop, so Windows has overlaps too. Such overlaps are reported as findings (mere consequences
//! of the settings), not as violations, until the stop deadline: the time by which the survivors
//! expect the lost owner to have stopped.

use std::collections::BTreeMap;

use base::{NodeId, NodeSet, ResourceId, SharedMap};

use super::deadlines::Deadlines;
use super::grace::Grace;
use super::{Change, Exempt, Exemptions, Reason, Scene};
use crate::lookup::data_disks;

/// A resource, address or name that is active on several nodes at once.
#[derive(Clone, Debug)]
pub(super) struct Shared {
    pub(super) nodes: NodeSet,
    /// The text to report if it is a violation.
    pub(super) what: String,
    /// The resource; `None` for an address or a name.
    pub(super) resource: Option<ResourceId>,
    /// The nodes that remain active only because of an unexpired SQL Server lease.
    pub(super) by_lease: NodeSet,
}

impl Shared {
    pub(super) fn new(nodes: NodeSet, what: String, resource: Option<ResourceId>) -> Self {
        Self {
            nodes,
            what,
            resource,
            by_lease: NodeSet::default(),
        }
    }

    fn is_on_disk(&self, scene: &Scene<'_>) -> bool {
        self.resource
            .is_some_and(|it| scene.plan.model.is_fenced_by_disk(it))
    }

    /// Enters this overlap among the exemptions, unless it is there with this excuse.
    fn exempt(&self, (reason, late): Excuse, all: &mut Exemptions) {
        if all.get(&self.what).map(|it| (it.reason, it.late)) != Some((reason, late)) {
            let exempt = Exempt {
                what: self.what.clone(),
                reason,
                late,
                resource: self.resource,
            };
            all.insert(self.what.clone(), exempt);
        }
    }
}

/// Why an overlap is exempt, and the node that has yet to stop, if that is the reason.
type Excuse = (Reason, Option<NodeId>);

/// The overlaps on the same nodes. A frozen node can have thousands, nearly always with one excuse,
/// so they are checked as one where that is so.
#[derive(Clone, Debug)]
struct Alike<K> {
    all: BTreeMap<K, Shared>,
    /// The excuse of all of them at the last check, if they had to have the same.
    excuse: Option<Excuse>,
}

/// One checker's overlaps. A `K` identifies what is shared, and a `V` says where.
#[derive(Clone, Debug)]
pub(super) struct Exclusive<K, V = NodeSet> {
    rules: Rules,
    /// The overlaps at the last check.
    seen: SharedMap<K, V>,
    /// By their nodes, the nodes with a lease, and whether a disk fences the resource.
    alike: BTreeMap<(NodeSet, NodeSet, bool), Alike<K>>,
    /// How many overlaps have each description; a name and its server have the same.
    descriptions: BTreeMap<String, usize>,
    exempt: Exemptions,
}

impl<K, V> Default for Exclusive<K, V> {
    fn default() -> Self {
        Self {
            rules: Rules::default(),
            seen: SharedMap::default(),
            alike: BTreeMap::new(),
            descriptions: BTreeMap::new(),
            exempt: Exemptions::default(),
        }
    }
}

impl<K: Clone + Ord, V: PartialEq> Exclusive<K, V> {
    /// Fails if an overlap is not exempt. `overlaps` are those that exist after the change;
    /// `describe` returns `None` for one that belongs to another checker.
    pub(super) fn check(
        &mut self,
        scene: &Scene<'_>,
        change: &Change<'_>,
        overlaps: &SharedMap<K, V>,
        describe: impl Fn(&K, &V) -> Option<Shared>,
    ) -> Result<(), String> {
        // The overlaps from before this change have lasted until now, so check whether they have
        // outlasted their exemptions.
        for Alike { all, .. } in self.alike.values() {
            if self.rules.common_excuse(scene, all).is_none() {
                all.values()
                    .try_for_each(|it| self.rules.excuse(scene, it).map(drop))?;
            }
        }
        self.rules.grace.see(scene, change);
        self.rules.deadlines.see(scene, change);
        if overlaps.is_empty() && self.seen.is_empty() {
            return Ok(());
        }
        let before = std::mem::replace(&mut self.seen, overlaps.clone());
        for (key, _, place) in before.diff(overlaps) {
            self.replace(scene, key, place.and_then(|it| describe(key, it)));
        }
        self.alike.retain(|_, it| !it.all.is_empty());
        for Alike { all, excuse } in self.alike.values_mut() {
            let before = std::mem::replace(excuse, self.rules.common_excuse(scene, all));
            if excuse.is_none() || before != *excuse {
                for shared in all.values() {
                    shared.exempt(self.rules.excuse(scene, shared)?, &mut self.exempt);
                }
            }
        }
        Ok(())
    }

    pub(super) fn exempt(&self) -> &Exemptions {
        &self.exempt
    }

    /// Ends the overlap of a key, and begins its `next` one.
    fn replace(&mut self, scene: &Scene<'_>, key: &K, next: Option<Shared>) {
        for ended in self.alike.values_mut().filter_map(|it| it.all.remove(key)) {
            let count = self.descriptions.remove(&ended.what);
            if let Some(others @ 1..) = count.map(|it| it - 1) {
                self.descriptions.insert(ended.what, others);
            } else {
                self.exempt.remove(&ended.what);
            }
        }
        let Some(shared) = next else { return };
        *self.descriptions.entry(shared.what.clone()).or_default() += 1;
        let kind = (shared.nodes, shared.by_lease, shared.is_on_disk(scene));
        let alike = self.alike.entry(kind).or_insert(Alike {
            all: BTreeMap::new(),
            excuse: None,
        });
        if let Some(excuse) = alike.excuse {
            shared.exempt(excuse, &mut self.exempt);
        }
        alike.all.insert(key.clone(), shared);
    }
}

/// The state that decides on exemptions.
#[derive(Clone, Debug, Default)]
struct Rules {
    grace: Grace,
    deadlines: Deadlines,
}

impl Rules {
    /// Returns the excuse of overlaps that are [`Alike`], if they are sure to have the same.
    fn common_excuse<K: Ord>(
        &self,
        scene: &Scene<'_>,
        all: &BTreeMap<K, Shared>,
    ) -> Option<Excuse> {
        let (_, first) = all.first_key_value()?;
        let excuse = self.reason(scene, first)?;
        let is_about_nodes = matches!(excuse, (_, None));
        (is_about_nodes || !self.grace.displaced.knows_disks()).then_some(excuse)
    }

    /// Returns why an overlap is exempt, or else its description.
    fn excuse(&self, scene: &Scene<'_>, shared: &Shared) -> Result<Excuse, String> {
        self.reason(scene, shared)
            .ok_or_else(|| shared.what.clone())
    }

    fn reason(&self, scene: &Scene<'_>, shared: &Shared) -> Option<Excuse> {
        let paused = |node| self.grace.paused(scene, node);
        let mut left: NodeSet = shared
            .nodes
            .iter()
            .filter(|it| paused(*it).is_none())
            .collect();
        if left.len() < 2 {
            return Some((shared.nodes.iter().filter_map(paused).min()?, None));
        }
        if self.are_all_apart(scene, left) {
            return Some((Reason::ForcedQuorum, None));
        }
        let lost = self.lost_owners(scene, shared);
        let held = shared
            .nodes
            .iter()
            .filter(|it| self.is_displaced(scene, shared, *it));
        let cleared = shared.nodes.iter().filter(|node| {
            let mut disks = shared
                .resource
                .iter()
                .flat_map(|it| data_disks(scene.plan, *it));
            disks.any(|it| self.grace.displaced.awaits_check(scene.now, *node, it))
        });
        let late = shared
            .by_lease
            .iter()
            .map(|it| (it, Reason::Lease))
            .chain(lost)
            .chain(held.map(|it| (it, Reason::IoHeld)))
            .chain(cleared.map(|it| (it, Reason::ReservationCleared)));
        let mut first = None;
        for (node, reason) in late {
            if left.contains(node) {
                left.remove(node);
                first = first.or(Some((reason, Some(node))));
            }
            if self.are_all_apart(scene, left) {
                return first;
            }
        }
        None
    }

    /// Returns the lost owners in an overlap that are within their stop deadlines, most recently
    /// lost first. Empty if survivors wait for lost owners, or a disk should have prevented the
    /// overlap.
    fn lost_owners(&self, scene: &Scene<'_>, shared: &Shared) -> Vec<(NodeId, Reason)> {
        if shared.is_on_disk(scene) || scene.plan.settings.regroup.awaits_lost_owner {
            return Vec::new();
        }
        let since = |node| Some((self.deadlines.lost_since(node, scene.now)?, node));
        let mut lost: Vec<_> = shared.nodes.iter().filter_map(since).collect();
        lost.sort_unstable();
        let latest_first = lost.into_iter().rev();
        latest_first
            .map(|(_, node)| (node, Reason::LostOwner))
            .collect()
    }

    /// Returns whether held I/O hides from a node that it has lost the witness, or a disk of the
    /// resource.
    fn is_displaced(&self, scene: &Scene<'_>, shared: &Shared, node: NodeId) -> bool {
        let displaced = &self.grace.displaced;
        let mut disks = shared
            .resource
            .iter()
            .flat_map(|it| data_disks(scene.plan, *it));
        displaced.lacks_witness(scene.now, node)
            || disks.any(|it| displaced.lacks_disk(scene.now, node, it))
    }

    fn are_all_apart(&self, scene: &Scene<'_>, nodes: NodeSet) -> bool {
        nodes.iter().all(|one| {
            let mut others = nodes.without(one).iter();
            others.all(|other| self.grace.are_apart(scene, one, other))
        })
    }
}
