//! Bringing the local replica and the copy on the witness disk together by their
//! Paxos tags (QRM-11, QRM-12).

use base::{DiskId, Feature, Outbox, StartMode, WitnessLog};
use bottom::clusdisk;

use super::install::Installation;
use super::replica::Replica;
use super::witness::Progress;
use super::{Database, Output};
use crate::Context;
use crate::membership::Reconciliation;
use crate::settings::Settings;

/// What is missing until both are one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Reconcile {
    /// The slots are being read.
    Reading,
    /// This was read, and the local replica it is compared with has to be settled.
    Found { copy: Option<Replica> },
    /// The copy was newer: the local replica has to become durably what it says.
    Adopting,
    /// The copy was older or absent: this version has to be on the disk.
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
            let (tag, adopted) = (self.replica.tag, false);
            return out.push(Output::WitnessReplica { tag, adopted });
        }
        self.witness.load(disk);
        self.reconcile = Some(Reconcile::Reading);
    }

    pub(super) fn witness_released(&mut self, cx: &Context<'_>) {
        self.witness.unload();
        self.reconcile = None;
        // Quorum hears of the loss in this same moment; look when it has decided.
        self.recheck = Some(cx.now.mono);
    }

    /// The witness share was opened or written by this node, or is its no longer.
    pub(super) fn share_remembers(&mut self, cx: &Context<'_>, log: Option<WitnessLog>) {
        if self.share.is_some() && log.is_none() {
            // Quorum hears of the loss in this same moment; look when it has decided.
            self.recheck = Some(cx.now.mono);
        }
        self.share = log;
    }

    /// The copy is unloaded, the node goes on (DM-8).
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

    /// Compares what was read with the local replica.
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

    /// Has the local replica written to the disk, unless the copy there is the same.
    fn overwrite(&mut self, copy: Option<&Replica>) {
        let version = if copy == Some(&self.replica.durable()) {
            self.witness.is_current()
        } else {
            self.witness.changed()
        };
        self.reconcile = Some(Reconcile::Writing { version });
    }

    /// Whether this node has taken over the replica of its view's source: from then on that is the
    /// truth, whatever was agreed to elsewhere before.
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

    /// Says so once nothing is missing.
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

/// Whether the copy is of a cluster from which this node was evicted, while its own replica has it
/// in: with that copy it could neither form a cluster nor be let in by those that added it again.
fn leaves_out(cx: &Context<'_>, copy: &Replica) -> bool {
    let me = &cx.facts.me;
    let knows = |settings: &Settings| settings.nodes.contains_key(me);
    copy.tag > cx.facts.tag && knows(&cx.facts.settings) && !knows(&Settings::read(&copy.hive))
}

/// Whether this node brought an active member's replica into the view.
fn was_active(cx: &Context<'_>) -> bool {
    let view = cx.facts.view.as_deref();
    view.and_then(|view| view.reports.get(&cx.facts.me))
        .is_some_and(|report| report.active)
}
