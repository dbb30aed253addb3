//! Opens a view (a new membership) with quorum: chooses one member as the source, and synchronises
//! all members to the source's replica of the cluster database.

use std::sync::Arc;

use base::{NodeId, NodeSet, Outbox, UpdateKey, WallTime};

use super::{Gum, Message, Output, Own, Phase, Snapshot, Standing, choose_source};
use crate::Context;
use crate::database::Update;
use crate::membership::{Synchronised, View};

impl Gum {
    /// Starts the synchronisation of a view with quorum. `witness` is the member that reconciled
    /// its replica with the witness copy after it reported the replica's state in the regroup.
    pub(super) fn quorate(
        &mut self,
        cx: &Context<'_>,
        witness: Option<NodeId>,
        out: &mut Outbox<Output>,
    ) {
        if self.phase != Phase::Closed {
            return;
        }
        match witness {
            None => self.choose_source(cx, None, out),
            Some(node) => {
                self.phase = Phase::ExpectReconciled { node };
                if node == cx.facts.me {
                    let standing = Standing {
                        tag: cx.facts.tag,
                        applied: cx.facts.applied,
                        prepared: cx.facts.prepared.as_ref().map(|update| update.key),
                        synchronised: cx.facts.synchronised,
                    };
                    Self::to_all(cx, Message::Reconciled { standing }, out);
                }
            }
        }
        self.replay(cx, out);
    }

    pub(super) fn choose_source(
        &mut self,
        cx: &Context<'_>,
        fresh: Option<(NodeId, Standing)>,
        out: &mut Outbox<Output>,
    ) {
        let Some(view) = Self::view(cx) else { return };
        let own = Own {
            node: cx.facts.me,
            configuration: cx.facts.configuration(),
            last_members: cx.facts.synchronised.members,
            is_forced: self.forced,
        };
        let source = match choose_source(view, fresh, &own) {
            Ok(source) => source,
            Err(nodes) => {
                self.phase = Phase::Closed;
                return out.push(Output::Remove { nodes });
            }
        };
        self.source = Some(source);
        self.number = Self::next_number(cx, view, fresh);
        self.formed = view.active().is_empty();
        let forced = self.forced_epoch(cx, view);
        // A replica that was synchronised to another view meanwhile must not appear newer.
        self.number = self.number.max(forced.unwrap_or_default());
        if source != cx.facts.me {
            self.phase = Phase::ExpectSnapshot;
        } else if self.formed || forced.is_some() {
            self.phase = Phase::ExpectEpoch;
            out.push(Output::BeginEpoch { forced });
        } else {
            self.bring_together(cx, out);
        }
    }

    /// Returns the epoch that this view begins because quorum was forced, if any.
    ///
    /// A forced start makes the forced node's replica the source even if the votes suffice, so that
    /// replica must outrank all others. A cluster that runs without enough votes may split, and
    /// every partition then continues. Each partition gets its own epoch, so that one of them
    /// yields when they meet.
    fn forced_epoch(&self, cx: &Context<'_>, view: &View) -> Option<u64> {
        let has_shrunk = !cx.facts.synchronised.members.is_subset(view.members);
        let wall = match self.formed {
            true => view.forced().map(|_| cx.now.wall)?,
            // No administrator has forced quorum again. Use the earliest time, so that a later
            // forced start elsewhere outranks this epoch.
            false => (self.forced && has_shrunk).then_some(WallTime(0))?,
        };
        let tags = view.reports.values().map(|report| report.tag);
        let newest = tags.fold(cx.facts.tag, Ord::max);
        Some(newest.forced_epoch(wall, cx.facts.me))
    }

    /// Returns a synchronisation number above all that the members and the witness know.
    fn next_number(cx: &Context<'_>, view: &View, fresh: Option<(NodeId, Standing)>) -> u64 {
        let reported = view.reports.values().map(|report| report.synchronised);
        let known = reported.chain(fresh.map(|(_, standing)| standing.synchronised));
        let known = known.chain([cx.facts.synchronised]);
        1 + known.map(|view| view.epoch).max().unwrap_or_default()
    }

    /// Sends this node's replica, as the source, to all members including itself.
    fn bring_together(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        // In a newly formed cluster, no group has an owner.
        let objects = if self.formed {
            Arc::default()
        } else {
            Arc::clone(&cx.facts.objects)
        };
        let snapshot = Snapshot {
            hive: Arc::clone(&cx.facts.hive),
            tag: cx.facts.tag,
            objects,
            applied: cx.facts.applied,
            prepared: self.carried(cx),
            synchronised: self.synchronised_now(cx),
        };
        self.phase = Phase::ExpectSnapshot;
        self.awaiting = cx.facts.members();
        self.arm(cx);
        Self::to_all(cx, Message::Synchronise { snapshot }, out);
    }

    fn synchronised_now(&self, cx: &Context<'_>) -> Synchronised {
        Synchronised {
            epoch: self.number,
            members: cx.facts.members(),
        }
    }

    /// Returns this node's prepared update for the snapshot. The update keeps its original key
    /// until all members have durably recorded this view, and then gets this view's epoch.
    ///
    /// If the update kept the old epoch, a node outside this view could hold another update with
    /// the same number and a higher epoch, which would later override this committed one. If the
    /// update got the new epoch at once, a member that forgets this view in a crash could join
    /// another view whose update has a lower epoch.
    fn carried(&self, cx: &Context<'_>) -> Option<Update> {
        let agreed = cx.facts.prepared.clone()?;
        if cx.facts.synchronised != self.synchronised_now(cx) {
            return Some(agreed);
        }
        let key = UpdateKey {
            number: agreed.key.number,
            epoch: self.number,
            sender: cx.facts.me,
        };
        Some(Update { key, ..agreed })
    }

    pub(super) fn snapshot(&mut self, from: NodeId, snapshot: Snapshot, out: &mut Outbox<Output>) {
        if self.source == Some(from) {
            self.phase = Phase::ExpectInstalled;
            out.push(Output::Install { snapshot });
        }
    }

    /// Continues the synchronisation once the snapshot or the new epoch is durable.
    pub(super) fn installed(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        match (&self.phase, self.source) {
            (Phase::ExpectEpoch, _) => self.bring_together(cx, out),
            (Phase::ExpectInstalled, Some(source)) => {
                self.phase = Phase::ExpectOpen;
                let message = Message::Synchronised;
                out.push(Output::Send {
                    to: NodeSet::one(source),
                    message,
                });
            }
            _ => {}
        }
        self.replay(cx, out);
    }

    /// Records, on the source, that a member has installed the snapshot.
    pub(super) fn synchronised(
        &mut self,
        cx: &Context<'_>,
        from: NodeId,
        out: &mut Outbox<Output>,
    ) {
        self.awaiting.remove(from);
        if !self.awaiting.is_empty() {
            return;
        }
        let agreed = cx.facts.prepared.as_ref();
        if agreed.is_some_and(|update| update.key.epoch != self.number) {
            self.bring_together(cx, out);
        } else {
            self.timers.clear(super::Timer::Reply);
            let agreed = u64::from(cx.facts.prepared.is_some());
            let next = cx.facts.applied + agreed + 1;
            Self::to_all(cx, Message::Open { next }, out);
        }
    }

    /// Commits the snapshot's prepared update, if any, and opens the view.
    pub(super) fn open(&mut self, cx: &Context<'_>, next: u64, out: &mut Outbox<Output>) {
        if self.source == Some(cx.facts.me) {
            // The source gets the lock first. Queue it until the view is open here.
            self.early.push_front((
                cx.facts.me,
                Message::Lock {
                    served: Default::default(),
                    waiting: Vec::new(),
                    next,
                },
            ));
        }
        match &cx.facts.prepared {
            Some(update) => {
                let number = update.key.number;
                self.phase = Phase::ExpectLast { number };
                out.push(Output::Commit { number });
            }
            None => self.opened(cx, out),
        }
    }

    /// Marks the view as open on this member.
    pub(super) fn opened(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        self.phase = Phase::Open;
        out.push(Output::Publish {
            ready: true,
            lock_owner: self.source,
        });
        out.push(Output::Opened {
            formed: self.formed,
        });
        self.replay(cx, out);
    }
}
