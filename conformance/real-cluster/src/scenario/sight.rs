//! Says what the polls prove about the cluster. Silence proves nothing, because it may be this
//! machine's connection that has failed.

use std::time::Duration;

use base::{NodeId, NodeSet, Timestamp};
use lab_session::claims::{Mismatch, Observed};

use super::RealTarget;
use crate::look::Look;

/// The least time for which a run goes on without contact. Polls block during a regroup.
pub(super) const BLIND_MIN: Duration = Duration::from_secs(60);

impl RealTarget<'_> {
    /// Returns the report that stands for the cluster, or `None` if the cluster has no quorum.
    ///
    /// # Errors
    /// A node is silent that may have quorum.
    pub(super) fn sight(&self) -> Observed<Option<&Look>> {
        self.sight_without(self.planned.gone)
    }

    /// Answers like [`Self::sight`], given that these nodes are out of the cluster.
    pub(super) fn sight_without(&self, gone: NodeSet) -> Observed<Option<&Look>> {
        if let Some(look) = self.polls.cluster() {
            return Ok(Some(look));
        }
        let binding = self.binding;
        let is_silent = |it: &NodeId| self.polls.of(binding.alias(*it)).is_none();
        let Some(node) = binding.plan.all().difference(gone).iter().find(is_silent) else {
            return Ok(None);
        };
        let alias = binding.alias(node);
        let none = "it has not answered yet".to_owned();
        let why = self
            .polls
            .reports
            .get(alias)
            .and_then(|it| it.look.as_ref().err().map(ToString::to_string));
        Err(Mismatch::Unknown(format!(
            "there is no contact with {alias}: {}",
            why.unwrap_or(none)
        )))
    }

    /// Returns whether a node has answered its last poll, and the next is not overdue.
    pub(super) fn answers(&self, node: NodeId) -> bool {
        self.polls.answers(self.binding.alias(node), self.now)
    }

    /// Returns whether the polls show the cluster as it is now.
    pub(super) fn has_contact(&self) -> bool {
        match &self.polls.speaker {
            Some(speaker) => self.polls.answers(speaker, self.now),
            None => self
                .binding
                .plan
                .all()
                .difference(self.planned.gone)
                .iter()
                .all(|it| self.answers(it)),
        }
    }

    /// Returns whether each node that no step has taken away has answered a poll since a time.
    pub(super) fn has_all_reports_since(&self, since: Timestamp) -> bool {
        let present = self.binding.plan.all().difference(self.planned.absent());
        present.iter().all(|node| {
            let report = self.polls.reports.get(self.binding.alias(node));
            report.is_some_and(|it| it.look.is_ok() && it.began >= since)
        })
    }

    /// Notes each loss of contact with a node that no step has taken away.
    fn follow_contact(&mut self) {
        let binding = self.binding;
        let now = self.now;
        for node in binding.plan.all().difference(self.planned.leaving).iter() {
            let alias = binding.alias(node);
            if !self.polls.is_prompt(alias, now) {
                self.seen.troubled_at = now;
            }
            if self.answers(node) {
                self.note_lost_contact(node);
            } else if self.polls.reports.contains_key(alias) {
                let since = self.planned.heard_at.get(&node).copied().unwrap_or(now);
                self.seen.silent_since.entry(node).or_insert(since);
            }
        }
    }

    /// Ends the silence of a node, if there is one, with a note in the record.
    pub(super) fn note_lost_contact(&mut self, node: NodeId) {
        if let Some(since) = self.seen.silent_since.remove(&node) {
            let alias = self.binding.alias(node);
            let time = self.now.since(since).as_secs();
            self.note(since, format!("contact with {alias} was lost for {time} s"));
        }
    }

    /// Ends a run that has been out of contact for longer than an outage may last.
    pub(super) fn check_contact(&mut self) {
        self.follow_contact();
        if self.has_contact() {
            return;
        }
        self.seen.blind_at = self.now;
        let limit = self.terms.outage_max.max(BLIND_MIN);
        if self.now > self.seen.at + limit {
            let why = self
                .sight()
                .err()
                .map(|it| format!("; {it}"))
                .unwrap_or_default();
            let time = lab_file::span_text(limit);
            self.raise(
                Mismatch::Unknown(format!("the cluster could not be observed for {time}{why}")),
                true,
            );
        }
    }
}
