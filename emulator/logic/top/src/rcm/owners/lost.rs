//! When a node outside the view has certainly stopped, and which groups wait for that (RCM-8).
//!
//! A lost node detects its loss as late as anybody, regroups, perhaps tries the witness, and stops
//! for lack of votes. `fence` keeps that node to the same deadlines; docs/protocol/regroup.md has a
//! table of them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use base::{GroupId, NodeId, NodeSet, QuorumModel, Timestamp};
use middle::Facts;
use middle::quorum::Configuration;
use middle::settings::{Settings, Witness};

use super::replaced::{Replaced, Version};
use crate::api::HangPolicy;

/// How much longer than its usual wait a working witness takes to be won or lost.
const WITNESS_SLACK: Duration = Duration::from_secs(1);

/// For each node, the time by which it has certainly stopped.
type StopTimes = BTreeMap<NodeId, Timestamp>;

/// A node outside a view that opens.
#[derive(Clone, Copy, Debug)]
struct Lost {
    node: NodeId,
    /// All nodes outside the view.
    missing: NodeSet,
    /// When a member may last have heard it.
    heard: Timestamp,
    /// No member reaches it.
    is_silent: bool,
}

/// What this node knows of the nodes outside its view.
#[derive(Clone, Debug)]
pub(crate) struct LostNodes {
    /// ArbitrationDelay of a witness share.
    share_delay: Duration,
    /// The nodes that were outside the view when it opened.
    stopped_by: StopTimes,
    /// The same without the allowance for a hung witness holder, while that is made.
    without_hang: StopTimes,
    /// The nodes that have just announced that their service ends.
    announced: StopTimes,
    /// The lost nodes that may still run each group. Every member tracks this, because a group may
    /// move on before it has started anywhere.
    former_owners: BTreeMap<GroupId, StopTimes>,
    /// During a regroup: the settings with which this node left its last open view.
    last_settings: Option<Arc<Settings>>,
    replaced: Replaced,
}

impl LostNodes {
    pub(crate) fn new(share_delay: Duration) -> Self {
        Self {
            share_delay,
            stopped_by: StopTimes::new(),
            without_hang: StopTimes::new(),
            announced: StopTimes::new(),
            former_owners: BTreeMap::new(),
            last_settings: None,
            replaced: Replaced::default(),
        }
    }

    /// An update was applied, after which the cluster has `settings`.
    pub(crate) fn update_applied(&mut self, settings: &Arc<Settings>, now: Timestamp) {
        self.replaced.update_applied(settings, now);
    }

    /// Returns how long each node outside the view may still run.
    pub(crate) fn deadlines(&self, now: Timestamp) -> BTreeMap<NodeId, Duration> {
        let nodes = self.stopped_by.iter();
        nodes.map(|(node, by)| (*node, by.since(now))).collect()
    }

    /// This node has left its open view.
    pub(crate) fn regroup_began(&mut self, settings: &Arc<Settings>) {
        self.last_settings = Some(Arc::clone(settings));
    }

    /// Whether this node has left an open view and is in no other yet.
    pub(crate) fn is_regrouping(&self) -> bool {
        self.last_settings.is_some()
    }

    /// A view has opened; `before` are the members of the last one. An eviction changes nothing
    /// about when a node stops. Returns whether a group may have less time to wait now.
    pub(crate) fn view_opened(
        &mut self,
        facts: &Facts,
        now: Timestamp,
        before: NodeSet,
        formed: bool,
    ) -> bool {
        let (settings, present) = (&facts.settings, facts.members());
        let configured = settings.configured();
        // A node that joins knows of one that was just evicted only from the other members, or as
        // the owner of its groups.
        let reports = facts.reports();
        let unheard = reports.flat_map(|(_, report)| report.silent.keys().copied());
        let owners = facts.objects.groups.values().map(|row| row.owner);
        let hinted = unheard.chain(owners).filter(|_| !self.is_regrouping());
        let missing = configured
            .union(before)
            .union(hinted.collect())
            .difference(present);
        let may_run = |node: NodeId, until: Timestamp| until > now && !present.contains(node);
        // An announcement that came during the regroup still counts.
        let regroup = settings.regroup.undecided_max();
        self.announced
            .retain(|node, by| may_run(*node, *by + regroup));
        let arbitration = self.arbitration_time(settings, missing, formed);
        let estimate = |node| {
            (
                node,
                self.latest_estimate(facts, now, node, (missing, formed)),
            )
        };
        let estimates: StopTimes = missing.iter().map(estimate).collect();
        self.replaced = Replaced::new(settings);
        // Nodes that were evicted earlier may not have stopped yet.
        let earlier = self.stopped_by.clone();
        self.stopped_by.retain(|node, by| may_run(*node, *by));
        for (node, estimate) in &estimates {
            // Weights follow each view, but a node that was already away goes by older ones.
            let known = earlier.get(node).filter(|_| !before.contains(*node));
            let by = *known.map_or(estimate, |known| estimate.max(known));
            let announced = self.announced.get(node).copied();
            self.stopped_by
                .insert(*node, by.min(announced.unwrap_or(by)));
        }
        let is_first = self.last_settings.take().is_none();
        if missing.len() > 1 {
            if is_first && arbitration.is_some() {
                self.allow_for_a_hang(facts);
            }
            return false;
        }
        // No missing node can rely on a hung one any more.
        let usual = std::mem::take(&mut self.without_hang);
        for (node, usual) in &usual {
            self.limit(
                *node,
                *estimates.get(node).map_or(usual, |by| usual.max(by)),
            );
        }
        !usual.is_empty()
    }

    /// A cluster that forms with the witness may have taken it from a node whose service hangs.
    /// That node answers heartbeats until its watchdog acts, and its members go on for as long. A
    /// node that joins meanwhile waits for the rest of that time.
    fn allow_for_a_hang(&mut self, facts: &Facts) {
        if let Some(age) = facts.formed_by_witness() {
            let timeout = HangPolicy::read(&facts.hive, facts.settings.generation).timeout;
            self.without_hang = self.stopped_by.clone();
            for by in self.stopped_by.values_mut() {
                *by = *by + timeout.saturating_sub(age);
            }
        }
    }

    /// A node has announced that its service ends, and with it all that it runs, `by` this time.
    pub(crate) fn announces_end(&mut self, node: NodeId, by: Timestamp) {
        self.announced.insert(node, by);
        self.limit(node, by);
    }

    fn limit(&mut self, node: NodeId, by: Timestamp) {
        let tables = self
            .former_owners
            .values_mut()
            .chain([&mut self.stopped_by]);
        for until in tables.filter_map(|nodes| nodes.get_mut(&node)) {
            *until = by.min(*until);
        }
    }

    /// A group has another owner. It waits for its `previous` one if that is lost, and for every
    /// lost node if this one does not know the previous owner.
    pub(crate) fn owner_changed(
        &mut self,
        now: Timestamp,
        group: GroupId,
        previous: Option<NodeId>,
    ) {
        let mut owners = self.former_owners.remove(&group).unwrap_or_default();
        for (node, by) in &self.stopped_by {
            if previous.is_none_or(|previous| previous == *node) {
                let until = owners.entry(*node).or_insert(*by);
                *until = *by.max(until);
            }
        }
        owners.retain(|_, until| *until > now);
        if !owners.is_empty() {
            self.former_owners.insert(group, owners);
        }
    }

    pub(crate) fn group_deleted(&mut self, group: GroupId) {
        self.former_owners.remove(&group);
    }

    /// The last node to stop that may still run a group, and when it certainly has.
    pub(crate) fn awaited_by(&self, group: GroupId) -> Option<(NodeId, Timestamp)> {
        let owners = self.former_owners.get(&group)?.iter();
        let (node, until) = owners.max_by_key(|(_, until)| **until)?;
        Some((*node, *until))
    }

    /// When one of the `missing` nodes has certainly stopped, whichever settings it goes by.
    fn latest_estimate(
        &self,
        facts: &Facts,
        now: Timestamp,
        node: NodeId,
        (missing, formed): (NodeSet, bool),
    ) -> Timestamp {
        let silence = facts.view.as_ref().and_then(|it| it.silence_to_all(node));
        let heard = facts.view_at - silence.unwrap_or_default();
        let lost = Lost {
            node,
            missing,
            heard,
            is_silent: silence.is_some(),
        };
        let versions = self.replaced.versions(&facts.settings, node, heard);
        let estimates = versions.map(|version| self.estimate(now, lost, version, formed));
        estimates.max().unwrap_or(now)
    }

    /// When a lost node has certainly stopped if it goes by this version of the settings.
    fn estimate(&self, now: Timestamp, lost: Lost, by: Version<'_>, formed: bool) -> Timestamp {
        let Lost { missing, heard, .. } = lost;
        let (settings, times) = (by.timers, by.timers.regroup);
        let detected = settings.detection_by(lost.node);
        if lost.is_silent && self.cannot_have_quorum(by.votes, missing) {
            return heard + detected + times.halt;
        }
        let regroup = detected + times.undecided_max() + times.halt;
        let Some(arbitration) = self.arbitration_time(by.votes, missing, formed) else {
            return heard + regroup;
        };
        // Its partition may be one vote short, or may have had the witness until a moment ago: then
        // it notices that at its next check, or has to detect the loss of the holder first.
        let check = settings.disk_arbitration_interval * 2 + times.halt;
        let holder = if missing.len() > 1 { regroup } else { check };
        (heard + regroup + arbitration).max(now + holder)
    }

    /// Whether the `missing` nodes cannot have quorum together, and know that as soon as they miss
    /// the others. A node that has just joined does not know by which settings they count.
    fn cannot_have_quorum(&self, settings: &Settings, missing: NodeSet) -> bool {
        let too_few = |settings: &Settings| {
            let known = missing.is_subset(settings.configured());
            known && !Configuration::of(settings).may_survive(missing)
        };
        self.last_settings.as_deref().is_some_and(too_few) && too_few(settings)
    }

    /// How long the `missing` nodes may arbitrate for the witness, if it could give them quorum by
    /// the present votes or by those that they last heard of. A node that joins does not know
    /// these.
    fn arbitration_time(
        &self,
        settings: &Settings,
        missing: NodeSet,
        formed: bool,
    ) -> Option<Duration> {
        let joins = !self.is_regrouping() && !formed && settings.witness != Witness::None;
        [settings]
            .into_iter()
            .chain(self.last_settings.as_deref())
            .filter(|settings| joins || may_win_with_witness(settings, missing))
            .map(|settings| self.witness_time(settings))
            .max()
    }

    /// How long a working witness takes to be won or lost.
    pub(crate) fn witness_time(&self, settings: &Settings) -> Duration {
        match settings.witness {
            Witness::None => Duration::ZERO,
            Witness::Disk(_) => settings.disk_challenge_wait + WITNESS_SLACK,
            Witness::Share | Witness::Cloud => self.share_delay + WITNESS_SLACK,
        }
    }
}

/// Whether `nodes` could have quorum with the witness: by the present votes, or by the configured
/// ones, because weights may have been adjusted meanwhile. The vote of an evicted node is not known
/// any more, and the nodes that are with it may still count it.
fn may_win_with_witness(settings: &Settings, nodes: NodeSet) -> bool {
    if settings.witness == Witness::None {
        return false;
    }
    let configured = Settings {
        dynamic_quorum: false,
        ..settings.clone()
    };
    let enough = |settings| Configuration::of(settings).has_quorum(nodes, true);
    let evicted = !nodes.is_subset(settings.configured());
    evicted || settings.model == QuorumModel::DiskOnly || enough(settings) || enough(&configured)
}
