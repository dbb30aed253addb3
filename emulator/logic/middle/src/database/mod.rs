//! The database manager, which stores this node's replica of the cluster database (the hive) and
//! its version, the Paxos tag (DM-1 to DM-10).
//!
//! `Prepare` is acknowledged after a log record is on disk, and `Commit` applies the update after a
//! second record. After a crash, the checkpoint and the records restore the same replica.
//!
//! A node that holds the witness disk also writes a copy there before it acknowledges, so the next
//! holder finds every acknowledged update. A witness share stores only the resulting tag. Without a
//! witness, the node acknowledges only while its view (the current membership) has quorum. A local
//! write failure ends the service; a failure of the copy unloads the copy and fails the witness.
//!
//! The manager publishes the hive, the tag, and the applied and prepared updates. The global update
//! manager (gum) orders the updates, the object manager keeps the volatile tables, and the
//! checkpoint manager handles resources' registry and crypto checkpoints.

mod hive;
mod install;
mod messages;
mod reconcile;
mod replica;
#[cfg(test)]
mod tests;
mod update;
mod values;
mod witness;

use std::collections::VecDeque;
use std::sync::Arc;

use base::limits::LOG_RECORDS_MAX;
use base::{Manager, Outbox, PaxosTag, Timestamp, UpdateKey, ViewId, WitnessLog};
use bottom::txlog;
use wire::Codec;

pub use hive::{Hive, HiveChange, Value};
pub use replica::{Checkpoint, is_behind, promise};

pub use messages::{Change, Input, Output, Snapshot, Update};
pub use values::Values;
pub use witness::{witness_garbage, witness_tag};

use crate::Context;
use install::{Installation, Request};
use reconcile::Reconcile;
use replica::{Record, Replica};
use witness::WitnessCopy;

/// Returns the content of the CLUSDB file that setup writes for `hive` and `tag`. The tag must
/// exceed the default tag, which a blank disk has.
#[must_use]
pub fn image(hive: &Hive, tag: PaxosTag) -> Vec<u8> {
    Checkpoint::new(hive, tag).image()
}

/// The life cycle of the manager.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
enum State {
    /// Waiting for `Start`.
    #[default]
    Closed,
    /// Waiting for the log to be read.
    ExpectRecovery,
    /// Running.
    Open,
    /// The local replica could not be read or written.
    Failed,
}

/// A write that the transaction log (txlog) has not completed yet.
#[derive(Clone, Debug)]
enum Pending {
    /// The record of a prepared update.
    Prepared { key: UpdateKey },
    /// The record of a commit.
    Committed { number: u64 },
    /// The record of a new epoch.
    Epoch { record: Record, installation: u64 },
    /// The checkpoint of a replacement replica. If the content is unchanged, only a record of the
    /// view that the replica is synchronised to.
    Replaced(Installation),
    /// A checkpoint of the local replica, to empty the log.
    Checkpoint,
}

/// A prepared update that is not acknowledged yet.
#[derive(Clone, Copy, Debug)]
struct Unanswered {
    key: UpdateKey,
    /// Whether its record is durable, or it needs none.
    logged: bool,
    /// The version of the witness copy that contains the update, or 0 if the update is volatile.
    version: u64,
}

/// The manager's state.
#[derive(Clone, Debug, Default)]
pub struct Database {
    state: State,
    replica: Replica,
    /// The checkpoint that the disk probably holds, already decoded. It saves decoding the file.
    expected: Option<Arc<Checkpoint>>,
    /// Whether the commit record of the prepared update is being written.
    committing: bool,
    /// The update to prepare after the current commit.
    next: Option<Update>,
    unanswered: Option<Unanswered>,
    /// The writes that txlog has not completed, oldest first.
    pending: VecDeque<Pending>,
    /// Records since the last checkpoint.
    records: usize,
    /// gum's latest request, which waits while the local replica is being replaced.
    request: Option<Request>,
    /// The view for which this run of the service has installed the replica that all members copy.
    installed_in: Option<ViewId>,
    /// The version that the witness copy must reach before `Installed` is emitted.
    unannounced: Option<u64>,
    /// The number of gum's latest request. Only that one is answered by `Installed`.
    installation: u64,
    witness: WitnessCopy,
    reconcile: Option<Reconcile>,
    /// The content of the witness share while this node has it open.
    share: Option<WitnessLog>,
    /// The content that the share was last asked to store.
    asked: Option<WitnessLog>,
    /// When to check whether the view still has quorum after this node lost the witness.
    recheck: Option<Timestamp>,
}

impl Database {
    /// Creates a manager that skips decoding its checkpoint if it equals `expected`.
    #[must_use]
    pub fn expecting(expected: Option<Arc<Checkpoint>>) -> Self {
        Self {
            expected,
            ..Self::default()
        }
    }

    /// Returns whether the witness disk's copy is loaded as the hive `0.Cluster`.
    #[must_use]
    pub fn has_witness_hive(&self) -> bool {
        self.witness.written().is_some()
    }

    fn log(&mut self, record: &Record, pending: Pending, out: &mut Outbox<Output>) {
        self.records += 1;
        self.pending.push_back(pending);
        let record = record.to_bytes();
        out.push(Output::Log(txlog::Input::Append { record }));
    }

    fn checkpoint(&mut self, replica: &Replica, pending: Pending, out: &mut Outbox<Output>) {
        self.records = 0;
        self.pending.push_back(pending);
        let content = replica.durable().to_bytes();
        out.push(Output::Log(txlog::Input::Checkpoint { content }));
    }

    fn publish(&self, out: &mut Outbox<Output>) {
        out.push(Output::Publish {
            hive: Arc::clone(&self.replica.hive),
            tag: self.replica.tag,
            applied: self.replica.applied,
            prepared: self.replica.prepared.clone(),
            synchronised: self.replica.synchronised,
        });
    }

    fn log_output(&mut self, output: txlog::Output, out: &mut Outbox<Output>) {
        match output {
            txlog::Output::Recovered {
                checkpoint,
                records,
            } => self.recovered(checkpoint.as_deref(), &records, out),
            txlog::Output::Durable | txlog::Output::CheckpointDone => self.kept(out),
            txlog::Output::Unreadable => self.fail(false, out),
            txlog::Output::Failed => self.fail(true, out),
            // The node's message router passes disk requests to the I/O layer, so none arrives
            // here.
            txlog::Output::Disk { .. } => {}
        }
    }

    fn recovered(
        &mut self,
        checkpoint: Option<&[u8]>,
        records: &[Vec<u8>],
        out: &mut Outbox<Output>,
    ) {
        let Ok(replica) = Replica::recover(checkpoint, records, self.expected.as_deref()) else {
            return self.fail(false, out);
        };
        self.replica = replica;
        self.records = records.len();
        self.state = State::Open;
        self.publish(out);
        out.push(Output::Opened);
    }

    /// Handles the completion of the oldest pending write.
    fn kept(&mut self, out: &mut Outbox<Output>) {
        match self.pending.pop_front() {
            Some(Pending::Prepared { key }) => self.logged(key),
            Some(Pending::Committed { number }) => self.committed(number, out),
            Some(Pending::Epoch {
                record,
                installation,
            }) => self.epoch_begun(&record, installation, out),
            Some(Pending::Replaced(installation)) => self.installed(installation, out),
            Some(Pending::Checkpoint) | None => {}
        }
    }

    fn fail(&mut self, readable: bool, out: &mut Outbox<Output>) {
        self.state = State::Failed;
        out.push(Output::LocalFailed { readable });
    }

    /// Starts the work that no longer has to wait, and emits the acknowledgements that have become
    /// safe.
    fn settle(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        if !self.is_being_replaced() {
            self.serve(cx, out);
            self.compare(cx, out);
        }
        self.reconciled(out);
        // Do not overwrite a newer witness copy before the local replica has caught up.
        let compared = matches!(self.reconcile, None | Some(Reconcile::Writing { .. }));
        if compared && !self.witness.write(&self.replica) {
            self.witness_failed(cx, out);
        }
        for (disk, request) in self.witness.take() {
            out.push(Output::WitnessRequest { disk, request });
        }
        self.inform_share(out);
        self.answer(cx, out);
        self.announce_installed(out);
    }
}

impl Manager for Database {
    type Context<'a> = Context<'a>;
    type Input = Input;
    type Output = Output;

    fn handle(&mut self, cx: &mut Context<'_>, input: Input, out: &mut Outbox<Output>) {
        match (self.state, input) {
            (State::Closed, Input::Start) => {
                self.state = State::ExpectRecovery;
                out.push(Output::Log(txlog::Input::Open));
            }
            (State::ExpectRecovery | State::Open, Input::Log(output)) => {
                self.log_output(output, out)
            }
            (State::Open, Input::Prepare { update }) => self.prepare(update, out),
            (State::Open, Input::Commit { number }) => self.commit(number, out),
            (State::Open, Input::Install { snapshot }) => self.ask(Request::Install(snapshot)),
            (State::Open, Input::BeginEpoch { forced }) => {
                self.ask(Request::BeginEpoch { forced });
            }
            (State::Open, Input::WitnessHeld { disk }) => self.witness_held(cx, disk, out),
            (State::Open, Input::WitnessReleased) => self.witness_released(cx),
            (_, Input::ShareRemembers { log }) => self.share_remembers(cx, log),
            (State::Open, Input::WitnessReport { disk, report }) => {
                self.witness_report(cx, disk, report, out);
            }
            (_, _) => {}
        }
        if self.state == State::Open {
            self.settle(cx, out);
        }
    }

    fn deadline(&self) -> Option<Timestamp> {
        self.recheck
    }

    fn expire(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        if self.recheck.take_if(|at| *at <= cx.now.mono).is_some() && self.state == State::Open {
            self.settle(cx, out);
        }
    }

    fn check(&self, _cx: &Context<'_>) {
        let prepared = self.replica.prepared_number();
        assert!(prepared.is_none_or(|number| number == self.replica.applied + 1));
        assert!(!self.committing || prepared.is_some(), "committing nothing");
        assert!(
            self.next.is_none() || self.committing,
            "nothing to wait for"
        );
        assert!(
            self.unanswered
                .is_none_or(|unanswered| prepared == Some(unanswered.key.number)),
            "an answer for an update that is gone"
        );
        assert!(
            self.pending.len() <= LOG_RECORDS_MAX,
            "txlog does not answer"
        );
    }
}
