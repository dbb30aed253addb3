//! Polls each node from a thread of its own, so that a dead node delays no other, and chooses the
//! report that stands for the cluster.

use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::{Duration, Instant};

use base::{NodeId, Timestamp};

use super::Binding;
use crate::cluster::Cluster;
use crate::dialect;
use crate::look::{Logged, Look, Records};
use crate::survey::Survey;

/// The least pause between two polls of a node.
const REST: Duration = Duration::from_millis(200);
/// After this time a node counts as silent, and gets a new session.
const POLL_MAX: Duration = Duration::from_secs(45);
/// A report that is this much older than another member's no longer stands for the cluster.
const LAG_MAX: Duration = Duration::from_secs(3);
/// How many reports may wait for the player.
const QUEUED_MAX: usize = 64;

/// The result of one poll of one node.
#[derive(Debug)]
pub(super) struct Report {
    pub(super) began: Timestamp,
    pub(super) look: Result<Look, String>,
}

/// The latest report of each node.
#[derive(Debug)]
pub(super) struct Polls {
    receiver: Receiver<(NodeId, Report)>,
    pub(super) reports: BTreeMap<NodeId, Report>,
    /// The member whose report stands for the cluster. It changes rarely, because the reports of
    /// two nodes are in no order.
    pub(super) speaker: Option<NodeId>,
}

impl Polls {
    /// Starts the threads, which end with this value. Times count from `zero`.
    pub(super) fn start(binding: &Binding, zero: Instant) -> Self {
        let (sender, receiver) = sync_channel(QUEUED_MAX);
        for (node, alias) in binding.aliases() {
            let (survey, sender) = (binding.survey.clone(), sender.clone());
            std::thread::spawn(move || watch(&survey, (node, &alias), zero, &sender));
        }
        Self {
            receiver,
            reports: BTreeMap::new(),
            speaker: None,
        }
    }

    /// Takes the next report, and returns its node and its new events; `None` after `wait`.
    pub(super) fn next(&mut self, wait: Duration) -> Option<(NodeId, Vec<Logged>)> {
        let (node, mut report) = self.receiver.recv_timeout(wait).ok()?;
        let events = report
            .look
            .as_mut()
            .map(|it| std::mem::take(&mut it.events))
            .unwrap_or_default();
        self.reports.insert(node, report);
        self.speaker = self.choose_speaker();
        Some((node, events))
    }

    fn choose_speaker(&self) -> Option<NodeId> {
        // After the loss of a node the smallest view is the newest.
        let rank =
            |(node, look): &(NodeId, &Look)| (look.view().count(), Some(*node) != self.speaker);
        Some(self.members().min_by_key(rank)?.0)
    }

    /// Returns the current reports of the nodes that have quorum.
    pub(super) fn members(&self) -> impl Iterator<Item = (NodeId, &Look)> + Clone {
        let all = self.reports.iter().filter_map(|(node, it)| {
            Some((
                *node,
                it.began,
                it.look.as_ref().ok().filter(|it| it.member().is_some())?,
            ))
        });
        let newest = all.clone().map(|it| it.1).max().unwrap_or_default();
        all.filter(move |it| it.1 + LAG_MAX >= newest)
            .map(|it| (it.0, it.2))
    }

    pub(super) fn of(&self, node: NodeId) -> Option<&Look> {
        self.reports.get(&node)?.look.as_ref().ok()
    }

    /// Returns the report that stands for the cluster; `None` without quorum.
    pub(super) fn cluster(&self) -> Option<&Look> {
        self.of(self.speaker?)
    }

    /// Returns a time after which all that the polls show was true.
    pub(super) fn observed_at(&self) -> Timestamp {
        let reports = self
            .reports
            .iter()
            .filter(|it| self.speaker.is_none_or(|speaker| speaker == *it.0));
        reports.map(|it| it.1.began).min().unwrap_or_default()
    }
}

fn watch(
    survey: &Survey,
    (node, alias): (NodeId, &str),
    zero: Instant,
    reports: &SyncSender<(NodeId, Report)>,
) {
    let (mut cluster, mut records) = (
        Cluster::new(survey.file.clone()),
        survey.records.get(alias).copied().unwrap_or_default(),
    );
    loop {
        let began = zero.elapsed();
        let look = poll(&mut cluster, alias, &mut records);
        // A node is never polled for more than half of the time.
        let (began, rest) = match look {
            Ok(_) => (
                began,
                zero.elapsed().saturating_sub(began).clamp(REST, REST * 5),
            ),
            Err(_) => (zero.elapsed(), REST * 10),
        };
        if reports
            .send((
                node,
                Report {
                    began: Timestamp::ZERO + began,
                    look,
                },
            ))
            .is_err()
        {
            return;
        }
        std::thread::sleep(rest);
    }
}

/// Polls a node; the groups of the result are sorted by name.
fn poll(cluster: &mut Cluster, alias: &str, records: &mut Records) -> Result<Look, String> {
    let answer = cluster.ask(
        alias,
        &dialect::of(&cluster.file).ask_roles(*records),
        POLL_MAX,
    )?;
    let mut look = cluster.read_look(alias, answer)?;
    look.groups.sort_by(|one, other| one.name.cmp(&other.name));
    for event in &look.events {
        if let Some(last) = records.get_mut(event.log) {
            *last = event.record.max(*last);
        }
    }
    Ok(look)
}

/// Polls one member once.
pub(super) fn any(cluster: &mut Cluster, survey: &Survey) -> Result<Look, String> {
    let (alias, records) = survey
        .records
        .first_key_value()
        .ok_or("the cluster has no node")?;
    poll(cluster, alias, &mut records.clone())
}
