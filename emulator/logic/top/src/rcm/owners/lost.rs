//! Computes by when a node outside the view (a lost node) has certainly stopped, and which groups
//! have to wait for that (RCM-8).
//!
//! In the worst case a lost node takes the full detection time, regroups, perhaps arbitrates for
//! the witness, and then stops for lack of votes. The module `fence` makes the lost node itself
//! keep these deadlines; docs/protocol/regroup.md has a table of them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use base::{GroupId, NodeId, NodeSet, QuorumModel, Timestamp};
use middle::Facts;
use middle::quorum::Configuration;
use middle::settings::{Settings, Witness};

use super::replaced::{Replaced, Version};
use crate::api::HangPolicy;

/// The margin that is added to the usual arbitration time of a working witness.
const WITNESS_SLACK: Duration = Duration::from_secs(1);

/// For each node, the time by which it has certainly stopped.
type StopTimes = BTreeMap<NodeId, Timestamp>;

/// A node that is missing from a newly opened view.
#[derive(Clone, Copy, Debug)]
struct Lost {
    node: NodeId,
    /// All nodes outside the view.
    missing: NodeSet,
    /// The latest time at which a member may have received a heartbeat from the lost node.
    heard: Timestamp,
    /// Whether no member reaches the lost node.
    is_silent: bool,
}

/// The stop deadlines of the nodes outside this node's view.
#[derive(Clone, Debug)]
pub(crate) struct LostNodes {
    /// ArbitrationDelay of a witness share.
    share_delay: Duration,
    /// The stop deadlines of the nodes that were outside the view when it opened.
    stopped_by: StopTimes,
    /// The deadlines of `stopped_by` without the extension by `allow_for_a_hang`; empty unless that
    /// extension applies.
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

    /// Records the cluster's `settings` after an update.
    pub(crate) fn update_applied(&mut self, settings: &Arc<Settings>, now: Timestamp) {
        self.replaced.update_applied(settings, now);
    }

    /// Returns how long each node outside the view may still run.
    pub(crate) fn deadlines(&self, now: Timestamp) -> BTreeMap<NodeId, Duration> {
        let nodes = self.stopped_by.iter();
        nodes.map(|(node, by)| (*node, by.since(now))).collect()
    }

    /// Records that this node has left its open view.
    pub(crate) fn regroup_began(&mut self, settings: &Arc<Settings>) {
        self.last_settings = Some(Arc::clone(settings));
    }

    /// Returns whether this node has left an open view and is not in another yet.
    pub(crate) fn is_regrouping(&self) -> bool {
        self.last_settings.is_some()
    }

    /// Computes the stop deadlines for a new view; `before` are the members of the previous view.
    /// An eviction does not change a node's deadline. Returns whether a group's wait may have
    /// become shorter.
    pub(crate) fn view_opened(
        &mut self,
        facts: &Facts,
        now: Timestamp,
        before: NodeSet,
        formed: bool,
    ) -> bool {
        let settings = &facts.settings;
        let present = facts.members();
        let configured = settings.configured();
        // A joining node learns of a node that was just evicted only from the other members'
        // reports, or because it still owns groups.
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
            // Vote weights change with each view, but a node that was away already still uses the
            // old weights, so its earlier deadline still counts.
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
        // If at most one node is missing, it cannot be kept running by the vote of a second, hung
        // node, so the extension for a hang ends.
        let usual = std::mem::take(&mut self.without_hang);
        for (node, usual) in &usual {
            self.limit(
                *node,
                *estimates.get(node).map_or(usual, |by| usual.max(by)),
            );
        }
        !usual.is_empty()
    }

    /// Extends the deadlines by the rest of the hang timeout if the cluster formed with the
    /// witness, because the witness may have been taken from a node whose service hangs. The hung
    /// node answers heartbeats until its watchdog acts, so the members of its view keep running
    /// until then.
    fn allow_for_a_hang(&mut self, facts: &Facts) {
        if let Some(age) = facts.formed_by_witness() {
            let timeout = HangPolicy::read(&facts.hive, facts.settings.generation).timeout;
            self.without_hang = self.stopped_by.clone();
            for by in self.stopped_by.values_mut() {
                *by = *by + timeout.saturating_sub(age);
            }
        }
    }

    /// Records a node's announcement that its service and resources will have stopped `by` this
    /// time.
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

    /// Records which lost nodes a group with a new owner has to wait for: its `previous` owner if
    /// that is lost, or every lost node if the previous owner is unknown.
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

    /// Returns the lost node with the latest deadline that may still run a group, and that
    /// deadline.
    pub(crate) fn awaited_by(&self, group: GroupId) -> Option<(NodeId, Timestamp)> {
        let owners = self.former_owners.get(&group)?.iter();
        let (node, until) = owners.max_by_key(|(_, until)| **until)?;
        Some((*node, *until))
    }

    /// Returns the stop deadline of `node`, which is one of the `missing` nodes: the latest
    /// deadline over all versions of the settings that `node` may be using.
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

    /// Returns the stop deadline of a lost node that uses the version `by` of the settings.
    fn estimate(&self, now: Timestamp, lost: Lost, by: Version<'_>, formed: bool) -> Timestamp {
        let Lost { missing, heard, .. } = lost;
        let settings = by.timers;
        let times = by.timers.regroup;
        let detected = settings.detection_by(lost.node);
        if lost.is_silent && self.cannot_have_quorum(by.votes, missing) {
            return heard + detected + times.halt;
        }
        let regroup = detected + times.undecided_max() + times.halt;
        let Some(arbitration) = self.arbitration_time(by.votes, missing, formed) else {
            return heard + regroup;
        };
        // The lost node's partition may be one vote short and arbitrate, or may have held the
        // witness until just now. In the latter case, the holder notices the loss of the witness at
        // its next check, and the other lost nodes must first notice that the holder has stopped.
        let check = settings.disk_arbitration_interval * 2 + times.halt;
        let holder = if missing.len() > 1 { regroup } else { check };
        (heard + regroup + arbitration).max(now + holder)
    }

    /// Returns whether the `missing` nodes cannot have quorum together, and so stop as soon as they
    /// detect the loss. False if this node has just joined, because it then does not know their
    /// settings.
    fn cannot_have_quorum(&self, settings: &Settings, missing: NodeSet) -> bool {
        let too_few = |settings: &Settings| {
            let known = missing.is_subset(settings.configured());
            known && !Configuration::of(settings).may_survive(missing)
        };
        self.last_settings.as_deref().is_some_and(too_few) && too_few(settings)
    }

    /// Returns how long the `missing` nodes may arbitrate for the witness, if the witness could
    /// give them quorum by the current votes or by the last votes that they received. If this node
    /// has just joined, it does not know those last votes, and assumes that the witness could give
    /// quorum.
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

    /// Returns how long the arbitration for a working witness can take.
    pub(crate) fn witness_time(&self, settings: &Settings) -> Duration {
        match settings.witness {
            Witness::None => Duration::ZERO,
            Witness::Disk(_) => settings.disk_challenge_wait + WITNESS_SLACK,
            Witness::Share | Witness::Cloud => self.share_delay + WITNESS_SLACK,
        }
    }
}

/// Returns whether `nodes` could have quorum with the witness, by the current votes or by the
/// configured ones, because weights may have been adjusted meanwhile. True if one of `nodes` was
/// evicted: its vote is unknown here, and its partition may still count that vote.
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
