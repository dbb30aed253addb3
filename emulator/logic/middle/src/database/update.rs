//! Prepares and commits one update on this node's replica of the cluster database.

use std::time::Duration;

use base::limits::LOG_RECORDS_MAX;
use base::{Outbox, QuorumState, UpdateKey};

use super::replica::{Record, promise};
use super::{Database, Output, Pending, Unanswered};
use crate::Context;
use crate::database::Update;

/// How often a node without quorum checks whether it has regained quorum, while it withholds the
/// acknowledgement of an update.
const RECHECK_INTERVAL: Duration = Duration::from_millis(250);

/// The log of a large hive may have one record for this many keys.
const KEYS_PER_RECORD: usize = 4;

impl Database {
    /// Prepares an update. This implies the commit of the previous one.
    pub(super) fn prepare(&mut self, update: Update, out: &mut Outbox<Output>) {
        if let Some(before) = self.replica.prepared_number()
            && before + 1 == update.key.number
        {
            self.commit(before, out);
        }
        if self.committing {
            self.next = Some(update);
        } else {
            self.agree(update, out);
        }
    }

    /// Stores an update as prepared. An update that is out of order is ignored and not
    /// acknowledged.
    fn agree(&mut self, update: Update, out: &mut Outbox<Output>) {
        let due = self.replica.applied + 1;
        if update.key.number != due || self.replica.prepared.is_some() {
            return;
        }
        let key = update.key;
        let persistent = update.is_persistent();
        self.replica.prepared = Some(update.clone());
        self.publish(out);
        self.unanswered = Some(Unanswered {
            key,
            logged: !persistent,
            version: if persistent {
                self.witness.changed()
            } else {
                0
            },
        });
        if persistent {
            self.log(&Record::Prepared { update }, Pending::Prepared { key }, out);
        }
    }

    /// Notes that the record of a prepared update is durable.
    pub(super) fn logged(&mut self, key: UpdateKey) {
        let unanswered = self.unanswered.as_mut();
        if let Some(unanswered) = unanswered.filter(|unanswered| unanswered.key == key) {
            unanswered.logged = true;
        }
    }

    /// Acknowledges the prepared update once that is safe.
    ///
    /// The local log must have the update, and so must the copy on a witness disk. A witness share
    /// must have the update's Paxos tag, so that the next holder of the share can tell that its own
    /// replica is behind. A node that has lost the witness may also have lost quorum, and waits
    /// until quorum is confirmed.
    pub(super) fn answer(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let Some(unanswered) = self.unanswered.filter(|unanswered| unanswered.logged) else {
            return;
        };
        let safe = match (self.witness.written(), self.share) {
            (Some(written), _) => written >= unanswered.version,
            (None, Some(file)) => {
                !promise(self.replica.tag, self.replica.prepared.as_ref()).is_news_to(&file)
            }
            (None, None) if self.recheck.is_some() => return,
            // This partition's quorum depends on the witness, so the copy there must get the update
            // first.
            (None, None) if self.witness.is_loading() && cx.facts.needs_witness() => return,
            (None, None) => cx.facts.quorum == QuorumState::Held,
        };
        if safe {
            self.unanswered = None;
            let number = unanswered.key.number;
            out.push(Output::Prepared { number });
        } else if self.witness.written().is_none() && self.share.is_none() {
            self.recheck = Some(cx.now.mono + RECHECK_INTERVAL);
        }
    }

    /// Writes the tag of the durable local replica to the witness share. Writing it earlier could
    /// leave the share, after a crash, with a tag that no replica has.
    pub(super) fn inform_share(&mut self, out: &mut Outbox<Output>) {
        let Some(file) = self.share else {
            self.asked = None;
            return;
        };
        let is_durable = self.unanswered.is_none_or(|unanswered| unanswered.logged);
        let agreed = self.replica.prepared.as_ref().filter(|_| is_durable);
        let log = promise(self.replica.tag, agreed);
        if log.is_news_to(&self.asked.unwrap_or(file)) {
            self.asked = Some(log);
            out.push(Output::Remember { log });
        }
    }

    /// Commits the prepared update with this number. An update that is already applied is ignored.
    pub(super) fn commit(&mut self, number: u64, out: &mut Outbox<Output>) {
        let prepared = self.replica.prepared.as_ref();
        let Some(update) = prepared.filter(|update| update.key.number == number) else {
            return;
        };
        if !update.is_persistent() {
            self.apply(out);
        } else if !self.committing {
            self.committing = true;
            let pending = Pending::Committed { number };
            self.log(&Record::Committed { number }, pending, out);
        }
    }

    /// Applies an update whose commit record is durable, unless the replica was replaced meanwhile.
    pub(super) fn committed(&mut self, number: u64, out: &mut Outbox<Output>) {
        if self.committing && self.replica.prepared_number() == Some(number) {
            self.committing = false;
            self.apply(out);
        }
    }

    fn apply(&mut self, out: &mut Outbox<Output>) {
        self.unanswered = None;
        let Some(update) = self.replica.commit() else {
            return;
        };
        if update.is_persistent() {
            self.witness.changed();
        }
        self.publish(out);
        out.push(Output::Applied { update });
        // A checkpoint takes time in proportion to the hive, so a large hive gets a longer log.
        let records_max = LOG_RECORDS_MAX.max(self.replica.hive.keys().len() / KEYS_PER_RECORD);
        if self.records >= records_max && self.pending.is_empty() {
            let replica = self.replica.clone();
            self.checkpoint(&replica, Pending::Checkpoint, out);
        }
        if let Some(next) = self.next.take() {
            self.agree(next, out);
        }
    }
}
