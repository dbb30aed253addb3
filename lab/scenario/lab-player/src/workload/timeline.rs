//! Records which node answers a client, and joins that with its outages to the console's timeline.

use base::{NodeId, Timestamp};
use lab_backend::backend::Backend;
use lab_report::report::clients::{ClientState, ClientTimeline, Period};

use super::{Path, Record, Worker};

/// A time in which one node has answered every request.
#[derive(Clone, Debug)]
pub(super) struct Served {
    from: Timestamp,
    last: Timestamp,
    node: Option<NodeId>,
    /// The acknowledged writes so far.
    saved: usize,
    /// How many of them that node lacks.
    lost: usize,
}

impl Record {
    pub(super) fn path(&self) -> Option<&Path> {
        match &self.worker {
            Worker::Probing(it) => Some(&it.path),
            Worker::Writing(it) => Some(&it.path),
            Worker::Sql(it) => Some(&it.path),
            _ => None,
        }
    }

    /// Records an answer, before [`Self::see`] ends the outage.
    pub(super) fn note_answer(&mut self, at: Timestamp, backend: &dyn Backend) {
        let node = self.path().and_then(|it| it.reached);
        let same = self.served.last().filter(|it| it.node == node);
        let (saved, lost) = match (&self.worker, same) {
            (Worker::Writing(writer), _) => writer.saved_and_lost(),
            (Worker::Sql(client), Some(same)) => (client.saved(), same.lost),
            (Worker::Sql(client), None) => {
                let lost = node.map_or(0, |it| client.missing_on(it, backend));
                (client.saved(), lost)
            }
            _ => (0, 0),
        };
        let goes_on = self.silent_since.is_none() && same.is_some_and(|it| it.lost == lost);
        match self.served.last_mut().filter(|_| goes_on) {
            Some(served) => (served.last, served.saved) = (at, saved),
            None => self.served.push(Served {
                from: at,
                last: at,
                node,
                saved,
                lost,
            }),
        }
    }

    /// Returns what the client has experienced so far.
    pub(crate) fn timeline(&self, backend: &dyn Backend) -> ClientTimeline {
        let first = self.all_outages().next().map(|it| it.start);
        let first = first
            .into_iter()
            .chain(self.served.first().map(|it| it.from));
        let first = first.min().unwrap_or(Timestamp::NEVER);
        let early = self.obstacles.iter().take_while(|it| it.at < first);
        let starting = early.map(|it| {
            let why = Some(it.obstacle.now());
            (it.at, ClientState::Starting { why })
        });
        let before = [0].into_iter().chain(self.served.iter().map(|it| it.saved));
        let served = self.served.iter().zip(before).map(|(it, before)| {
            let state = ClientState::Served {
                by: it.node.map(|it| backend.plan.names.of_node(it)),
                saved: (before, it.saved),
                last: it.last.into(),
                lost: it.lost,
            };
            (it.from, state)
        });
        let mut all = Vec::from_iter(starting.chain(served).chain(self.waits()));
        all.sort_by_key(|(from, _)| *from);
        let period = |(from, state): (Timestamp, _)| Period {
            from: from.into(),
            state,
        };
        ClientTimeline {
            name: Some(self.workload.name.clone()),
            role: self.path().map(|it| it.role.0),
            machine: Some(self.workload.from.clone()),
            writes: matches!(self.worker, Worker::Sql(_) | Worker::Writing(_)),
            periods: all.into_iter().map(period).collect(),
        }
    }

    /// Returns the outages, each divided by its reasons.
    fn waits(&self) -> impl Iterator<Item = (Timestamp, ClientState)> {
        self.all_outages().flat_map(|outage| {
            let known = self.obstacles.partition_point(|it| it.at <= outage.start);
            let (earlier, later) = self.obstacles.split_at(known);
            let later = later.iter().take_while(move |it| it.at < outage.end);
            let parts = [(outage.start, earlier.last().map(|it| it.obstacle))].into_iter();
            let parts = parts.chain(later.map(|it| (it.at, Some(it.obstacle))));
            parts.map(move |(at, why)| {
                let since = outage.start.into();
                let why = why.map(super::Obstacle::now);
                (at, ClientState::Waiting { since, why })
            })
        })
    }
}
