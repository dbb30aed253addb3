//! Polls the nodes of a real cluster, and chooses the report that stands for the cluster.
//!
//! A node that does not answer has no report, only the reason for its silence: that says nothing
//! about its state. Conformance cases poll all nodes in rounds, through `Cluster::poll`. A failover
//! test polls each node at its own pace, through [`Polls::advance`], so that a dead node delays no
//! other.

use std::collections::BTreeMap;
use std::time::Duration;

use base::Timestamp;

use crate::cluster::{Cluster, Looks};
use crate::environment::{Channel, Request};
use crate::error::Error;
use crate::look::{Logged, Look, Records};

/// The least pause between two polls of a node.
const REST: Duration = Duration::from_millis(200);
/// After this time a node counts as silent, and gets a new session.
pub(crate) const POLL_MAX: Duration = Duration::from_secs(45);
/// A report that is this much older than another member's no longer stands for the cluster.
const LAG_MAX: Duration = Duration::from_secs(3);
/// A poll is overdue when it takes this much longer than three times the one before.
const OVERDUE: Duration = Duration::from_secs(5);

/// The result of one poll of one node.
#[derive(Debug)]
pub(crate) struct Report {
    pub(crate) began: Timestamp,
    ended: Timestamp,
    pub(crate) look: Result<Look, Error>,
}

impl Report {
    fn took(&self) -> Duration {
        self.ended.since(self.began)
    }

    /// Returns when the next poll is due. A node is never polled for more than half of the time.
    fn next_at(&self) -> Timestamp {
        match self.look {
            Ok(_) => self.ended + self.took().clamp(REST, REST * 5),
            Err(_) => self.ended + REST * 10,
        }
    }
}

/// The polls on one channel, with the latest report of each node, by its name in the subject file.
#[derive(Debug)]
pub(crate) struct Polls {
    channel: Channel,
    /// The nodes whose answer is awaited, each with the time of its request.
    asked: BTreeMap<String, Timestamp>,
    pub(crate) reports: BTreeMap<String, Report>,
    /// The member whose report stands for the cluster. It changes rarely, because the reports of
    /// two nodes are in no order.
    pub(crate) speaker: Option<String>,
}

impl Polls {
    pub(crate) fn on(channel: Channel) -> Self {
        Self {
            channel,
            asked: BTreeMap::new(),
            reports: BTreeMap::new(),
            speaker: None,
        }
    }

    /// Begins a poll of a node at the time `now`.
    pub(crate) fn ask(
        &mut self,
        cluster: &Cluster,
        alias: &str,
        request: Request<'_>,
        now: Timestamp,
    ) {
        self.asked.insert(alias.to_owned(), now);
        if let Err(why) = cluster.send(alias, self.channel, request) {
            self.note(alias, Err(why), now);
        }
    }

    /// Returns the nodes whose answer is awaited, each with the time of its request.
    pub(crate) fn awaited(&self) -> Vec<(String, Timestamp)> {
        self.asked.clone().into_iter().collect()
    }

    /// Waits for a node's answer until some time, and returns whether its poll has ended. At
    /// `limit` it ends without an answer.
    pub(crate) fn receive(
        &mut self,
        cluster: &Cluster,
        alias: &str,
        until: Timestamp,
        limit: Timestamp,
    ) -> bool {
        let Some(answer) = cluster.receive(alias, self.channel, until, limit) else {
            return false;
        };
        let look = answer.and_then(|it| cluster.read_look(it));
        self.note(alias, look, cluster.clock.now());
        true
    }

    /// Ends a node's poll with this result.
    pub(crate) fn note(&mut self, alias: &str, look: Result<Look, Error>, ended: Timestamp) {
        let began = self.asked.remove(alias).unwrap_or(ended);
        self.reports
            .insert(alias.to_owned(), Report { began, ended, look });
        // After the loss of a node the smallest view is the newest.
        let rank = |(node, look): &(&String, &Look)| {
            (look.view().count(), Some(*node) != self.speaker.as_ref())
        };
        self.speaker = self
            .members()
            .min_by_key(rank)
            .map(|(alias, _)| alias.clone());
    }

    /// Begins the polls of the user's objects that are due, and takes one answer that has come.
    /// Returns its node, and that node's events after its `records`, which it advances.
    pub(crate) fn advance(
        &mut self,
        cluster: &Cluster,
        records: &mut BTreeMap<String, Records>,
        with_storage: bool,
    ) -> Option<(String, Vec<Logged>)> {
        let now = cluster.clock.now();
        for (alias, read) in records {
            let Some(began) = self.asked.get(alias).copied() else {
                if self.reports.get(alias).is_none_or(|it| it.next_at() <= now) {
                    self.ask(
                        cluster,
                        alias,
                        Request::Roles {
                            after: *read,
                            with_storage,
                            holder: cluster.own_lock(),
                        },
                        now,
                    );
                }
                continue;
            };
            if self.receive(cluster, alias, now, began + POLL_MAX) {
                let look = self.reports.get_mut(alias)?.look.as_mut();
                let events = look
                    .map(|it| std::mem::take(&mut it.events))
                    .unwrap_or_default();
                for event in &events {
                    if let Some(last) = read.get_mut(event.log) {
                        *last = event.record.max(*last);
                    }
                }
                return Some((alias.clone(), events));
            }
        }
        None
    }

    /// Returns the current reports of the nodes that have quorum.
    pub(crate) fn members(&self) -> impl Iterator<Item = (&String, &Look)> + Clone {
        let all = self.reports.iter().filter_map(|(node, it)| {
            let look = it.look.as_ref().ok().filter(|it| it.member().is_some())?;
            Some((node, it.began, look))
        });
        let newest = all
            .clone()
            .map(|(_, began, _)| began)
            .max()
            .unwrap_or_default();
        all.filter(move |(_, began, _)| *began + LAG_MAX >= newest)
            .map(|(alias, _, look)| (alias, look))
    }

    pub(crate) fn of(&self, alias: &str) -> Option<&Look> {
        self.reports.get(alias)?.look.as_ref().ok()
    }

    /// Returns the report that stands for the cluster; `None` if no node that answers has quorum.
    pub(crate) fn cluster(&self) -> Option<&Look> {
        self.of(self.speaker.as_ref()?)
    }

    /// Returns whether a node has answered its last poll, and the next is not overdue.
    pub(crate) fn answers(&self, alias: &str, now: Timestamp) -> bool {
        self.answers_within(alias, now, |took| OVERDUE + took * 3)
    }

    /// Returns whether a node answers as quickly as it has before.
    pub(crate) fn is_prompt(&self, alias: &str, now: Timestamp) -> bool {
        self.answers_within(alias, now, |took| REST * 5 + took * 2)
    }

    /// `limit` gives the time that a poll may take, from the time of the last one.
    fn answers_within(&self, alias: &str, now: Timestamp, limit: fn(Duration) -> Duration) -> bool {
        self.reports.get(alias).is_some_and(|last| {
            let is_late = |at: &Timestamp| now > *at + limit(last.took());
            last.look.is_ok() && !self.asked.get(alias).is_some_and(is_late)
        })
    }

    /// Returns whether a node's last poll has failed, and the others report the loss of a node.
    pub(crate) fn has_lost(&self, alias: &str) -> bool {
        self.of(alias).is_none() && self.cluster().is_some_and(|it| !it.is_whole())
    }

    pub(crate) fn looks(&self) -> Looks {
        let all = self.reports.iter();
        all.map(|(alias, it)| (alias.clone(), it.look.clone()))
            .collect()
    }
}
