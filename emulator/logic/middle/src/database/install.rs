//! Replaces the local replica of the cluster database, at the request of the global update manager
//! (gum) or with a newer copy from the witness disk, and begins the database's epochs.
//!
//! An epoch here is not that of a view, but the part of the Paxos tag (the replica's version) that
//! is compared first. When a cluster forms, the node whose replica the others copy raises it, so
//! that the new cluster's updates outrank what absent nodes have from earlier epochs. A ForceQuorum
//! start takes an epoch above all ordinary ones, which counts even before the first update.

use std::sync::Arc;

use base::Outbox;
use base::limits::LOG_RECORDS_MAX;

use super::replica::{Record, Replica};
use super::{Database, Output, Pending, Snapshot};
use crate::Context;
use crate::database::{Change, Update};
use crate::object::ObjectTable;

/// A replica that is to become the local one.
#[derive(Clone, Debug)]
pub(super) struct Installation {
    pub replica: Replica,
    /// The number of gum's request and the object tables of its snapshot. `None` for a copy from
    /// the witness.
    pub request: Option<(u64, Arc<ObjectTable>)>,
}

/// A request of gum that `Installed` answers. A later request replaces an earlier one.
#[derive(Clone, Debug)]
pub(super) enum Request {
    /// Replace the local replica with this snapshot.
    Install(Snapshot),
    /// Begin a new epoch; `forced` is the epoch of a ForceQuorum start.
    BeginEpoch { forced: Option<u64> },
}

impl Database {
    /// Returns whether a replacement replica is being written. Until it is durable, nothing may be
    /// compared with the local replica.
    pub(super) fn is_being_replaced(&self) -> bool {
        let replaced = |pending: &Pending| matches!(pending, Pending::Replaced(_));
        self.pending.iter().any(replaced)
    }

    /// Records a request of gum. Earlier requests are no longer answered.
    pub(super) fn ask(&mut self, request: Request) {
        self.installation += 1;
        self.unannounced = None;
        self.request = Some(request);
    }

    pub(super) fn serve(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        match self.request.take() {
            Some(Request::Install(snapshot)) => self.install(cx, snapshot, out),
            Some(Request::BeginEpoch { forced }) => self.begin_epoch(forced, out),
            None => {}
        }
    }

    fn begin_epoch(&mut self, forced: Option<u64>, out: &mut Outbox<Output>) {
        let next_epoch = self.replica.tag.next_epoch + 1;
        let record = match forced {
            Some(epoch) => Record::Forced { epoch },
            None => Record::Epoch { next_epoch },
        };
        let pending = Pending::Epoch {
            record: record.clone(),
            installation: self.installation,
        };
        self.log(&record, pending, out);
    }

    /// Applies a new epoch once its log record is durable.
    pub(super) fn epoch_begun(
        &mut self,
        record: &Record,
        installation: u64,
        out: &mut Outbox<Output>,
    ) {
        self.replica.begin(record);
        self.witness.changed();
        self.publish(out);
        // `installation` numbers gum's requests, and only the latest is answered.
        if installation == self.installation {
            out.push(Output::Installed);
        }
    }

    /// Installs the replica of the source, which is the member that all other members of a new view
    /// (membership) copy from.
    fn install(&mut self, cx: &Context<'_>, snapshot: Snapshot, out: &mut Outbox<Output>) {
        self.installed_in = cx.facts.view.as_ref().map(|view| view.id);
        let (replica, objects) = self.target(snapshot);
        let request = Some((self.installation, objects));
        self.replace(Installation { replica, request }, out);
    }

    /// Returns the replica and tables to install for a snapshot.
    ///
    /// If this node has already applied the snapshot's prepared update, it keeps its own replica,
    /// so that committed content never rolls back.
    fn target(&self, snapshot: Snapshot) -> (Replica, Arc<ObjectTable>) {
        let ours = &self.replica;
        if let Some(update) = &snapshot.prepared {
            let after = update.tag_after(snapshot.tag);
            let same = (ours.tag.last_epoch, ours.tag.sequence);
            if ours.applied == update.key.number && same == (after.last_epoch, after.sequence) {
                let replica = Replica {
                    tag: after,
                    prepared: None,
                    synchronised: snapshot.synchronised,
                    ..ours.clone()
                };
                return (replica, with_states(snapshot.objects, update));
            }
        }
        let replica = Replica {
            hive: snapshot.hive,
            tag: snapshot.tag,
            applied: snapshot.applied,
            prepared: snapshot.prepared,
            synchronised: snapshot.synchronised,
        };
        (replica, snapshot.objects)
    }

    /// Writes `installation` after all pending log writes, and cancels a commit among them.
    pub(super) fn replace(&mut self, installation: Installation, out: &mut Outbox<Output>) {
        self.committing = false;
        self.next = None;
        self.unanswered = None;
        let ours = &self.replica;
        let theirs = &installation.replica;
        let view = theirs.synchronised;
        // A pending write may still change the durable replica, so it cannot be assumed equal.
        if !self.pending.is_empty() || !theirs.is_durably(ours) || self.records >= LOG_RECORDS_MAX {
            let replica = theirs.clone();
            self.checkpoint(&replica, Pending::Replaced(installation), out);
        } else if view != ours.synchronised {
            let record = Record::Synchronised { view };
            self.log(&record, Pending::Replaced(installation), out);
        } else {
            self.installed(installation, out);
        }
    }

    pub(super) fn installed(&mut self, installation: Installation, out: &mut Outbox<Output>) {
        self.replica = installation.replica;
        self.publish(out);
        let version = self.witness.changed();
        // Replace the object tables along with the replica even if gum has sent a newer request,
        // because this node's next report to the membership protocol describes both.
        if let Some((number, objects)) = installation.request {
            out.push(Output::Replaced { objects });
            self.unannounced = Some(version).filter(|_| number == self.installation);
        }
    }

    /// Emits `Installed` once the witness copy also records the new view.
    pub(super) fn announce_installed(&mut self, out: &mut Outbox<Output>) {
        let written = self.witness.written();
        let kept = |version: &mut u64| written.is_none_or(|written| written >= *version);
        if self.unannounced.take_if(kept).is_some() {
            out.push(Output::Installed);
        }
    }
}

fn with_states(mut objects: Arc<ObjectTable>, update: &Update) -> Arc<ObjectTable> {
    for change in update.changes.iter() {
        if let Change::State(change) = change {
            Arc::make_mut(&mut objects).apply(change);
        }
    }
    objects
}
