//! Reconciles the local replica with the copy on the witness disk by their Paxos tags (QRM-11,
//! QRM-12).
//!
//! This follows each acquisition of the disk. A node that is not yet a member adopts a newer copy,
//! which has updates that it missed. An older or missing copy is overwritten. If the copy shows
//! that the cluster has continued without a member, that member must rejoin instead.

use base::{DiskId, Feature, Outbox, StartMode, WitnessLog};
use bottom::clusdisk;

use super::install::Installation;
use super::replica::Replica;
use super::witness::Progress;
use super::{Database, Output};
use crate::Context;
use crate::membership::Reconciliation;
use crate::settings::Settings;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Reconcile {
    /// The two slots that store the copy on the witness disk are being read.
    Reading,
    /// The copy was read, and waits until the local replica is stable enough to compare.
    Found { copy: Option<Replica> },
    /// The copy was newer and is being written as the local replica.
    Adopting,
    /// The copy was older or missing, and this version is being written to the witness disk.
    Writing { version: u64 },
}

impl Database {
    pub(super) fn witness_held(
        &mut self,
        cx: &Context<'_>,
        disk: DiskId,
        out: &mut Outbox<Output>,
    ) {
        if cx.facts.start == StartMode::NoQuorumLogging {
            let tag = self.replica.tag;
            let adopted = false;
            return out.push(Output::WitnessReplica { tag, adopted });
        }
        self.witness.load(disk);
        self.reconcile = Some(Reconcile::Reading);
    }

    pub(super) fn witness_released(&mut self, cx: &Context<'_>) {
        self.witness.unload();
        self.reconcile = None;
        // Schedule the check for quorum instead of making it here: the quorum manager learns of the
        // lost witness in the same step and must decide first.
        self.recheck = Some(cx.now.mono);
    }

    /// Records the content of the witness share, or `None` when this node has lost the share.
    pub(super) fn share_remembers(&mut self, cx: &Context<'_>, log: Option<WitnessLog>) {
        if self.share.is_some() && log.is_none() {
            // Schedule the check for quorum instead of making it here: the quorum manager learns of
            // the lost share in the same step and must decide first.
            self.recheck = Some(cx.now.mono);
        }
        self.share = log;
    }

    /// Unloads the witness copy. The node keeps running (DM-8).
    pub(super) fn witness_failed(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        self.witness_released(cx);
        out.push(Output::WitnessFailed);
    }

    pub(super) fn witness_report(
        &mut self,
        cx: &Context<'_>,
        disk: DiskId,
        report: clusdisk::Report,
        out: &mut Outbox<Output>,
    ) {
        match self.witness.report(disk, report) {
            Progress::None | Progress::Written => {}
            Progress::Found(copy) => {
                let reset = cx.facts.start == StartMode::ResetQuorumLog && !cx.facts.active;
                let copy = copy.filter(|_| !reset);
                let needs_log = cx.facts.settings.generation.has(Feature::QuorumDevice);
                if copy.is_none() && self.witness.is_garbled() && needs_log {
                    out.push(Output::QuorumLogCorrupt);
                }
                self.reconcile = Some(Reconcile::Found { copy });
            }
            Progress::Failed => self.witness_failed(cx, out),
        }
    }

    /// Compares the witness copy with the local replica and starts to update the older one.
    pub(super) fn compare(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let found = |reconcile: &mut Reconcile| matches!(reconcile, Reconcile::Found { .. });
        let Some(Reconcile::Found { copy }) = self.reconcile.take_if(found) else {
            return;
        };
        self.reconcile = Some(Reconcile::Adopting);
        let is_member = self.is_installed(cx) || was_active(cx);
        let Some(copy) = copy else {
            return self.overwrite(None);
        };
        if !is_member && leaves_out(cx, &copy) {
            self.witness_released(cx);
            return out.push(Output::WitnessBeyond);
        }
        let own = self.replica.standing();
        match own.reconcile(cx.facts.me, is_member, &copy.standing()) {
            Reconciliation::Rejoin => {
                self.witness_released(cx);
                out.push(Output::LeftBehind);
            }
            Reconciliation::Commit => self.commit(copy.applied, out),
            Reconciliation::Adopt => self.adopt(copy, out),
            Reconciliation::AdoptView => {
                let mut replica = self.replica.clone();
                replica.synchronised = copy.synchronised;
                self.adopt(replica, out);
            }
            Reconciliation::Overwrite => self.overwrite(Some(&copy)),
        }
    }

    /// Writes the local replica to the witness disk, unless the copy there is identical.
    fn overwrite(&mut self, copy: Option<&Replica>) {
        let version = if copy == Some(&self.replica.durable()) {
            self.witness.is_current()
        } else {
            self.witness.changed()
        };
        self.reconcile = Some(Reconcile::Writing { version });
    }

    /// Returns whether this node has installed the replica that all members of its view (the
    /// current membership) copy. That replica overrides any update that was prepared elsewhere
    /// before.
    fn is_installed(&self, cx: &Context<'_>) -> bool {
        let view = cx.facts.view.as_ref().map(|view| view.id);
        view.is_some() && self.installed_in == view
    }

    fn adopt(&mut self, mut copy: Replica, out: &mut Outbox<Output>) {
        copy.synchronised = copy.synchronised.max(self.replica.synchronised);
        let installation = Installation {
            replica: copy,
            request: None,
        };
        self.replace(installation, out);
    }

    /// Emits `WitnessReplica` once the reconciliation is complete.
    pub(super) fn reconciled(&mut self, out: &mut Outbox<Output>) {
        let done = match &self.reconcile {
            None | Some(Reconcile::Reading | Reconcile::Found { .. }) => false,
            Some(Reconcile::Adopting) => self.pending.is_empty(),
            Some(Reconcile::Writing { version }) => self.witness.written() >= Some(*version),
        };
        if done {
            let adopted = self.reconcile.take() == Some(Reconcile::Adopting);
            out.push(Output::WitnessReplica {
                tag: self.replica.tag,
                adopted,
            });
        }
    }
}

/// Returns whether this node is evicted in a newer copy but not in its own replica. If the node
/// adopted that copy, it could neither form a cluster nor join a cluster that has added the node
/// again.
fn leaves_out(cx: &Context<'_>, copy: &Replica) -> bool {
    let me = &cx.facts.me;
    let knows = |settings: &Settings| settings.nodes.contains_key(me);
    copy.tag > cx.facts.tag && knows(&cx.facts.settings) && !knows(&Settings::read(&copy.hive))
}

/// Returns whether this node entered the view as an active member.
fn was_active(cx: &Context<'_>) -> bool {
    let view = cx.facts.view.as_deref();
    view.and_then(|view| view.reports.get(&cx.facts.me))
        .is_some_and(|report| report.active)
}
