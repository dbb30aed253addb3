//! Passes each observable change, such as a notice (a node's log event), a snapshot of a node's
//! state or a new disk holder, to the trace, the log and the invariant checkers.

use base::{DiskId, NodeId, Notice, RequestId, ResourceState};
use lab_backend::checkers::Change;
use lab_backend::{Backend, faults, machines};
use top::api::{AdminCommand, AdminReply};

use super::World;

impl World {
    /// Observes the resources and nodes that may have changed since the last call.
    pub(super) fn observe(&mut self) {
        for run in self.state.outside.take_changes() {
            self.state.changes += 1;
            self.check(&Change::Runs(run));
        }
        for node in std::mem::take(&mut self.touched).iter() {
            self.look_at(node);
        }
    }

    fn look_at(&mut self, node: NodeId) {
        let Some(service) = &self.servers[node.index()].service else {
            return;
        };
        let snapshot = service.snapshot();
        let shown = &mut self.state.snapshots[node.index()];
        if shown.as_ref() == Some(&snapshot) {
            return;
        }
        self.trace.state(self.now, shown.as_ref(), &snapshot);
        self.state.follow(&snapshot);
        // Store the snapshot only after the checkers have run, so that they can compare it with the
        // previous one.
        self.check(&Change::NodeSnapshot(&snapshot));
        let before = self.state.snapshots[node.index()].take();
        self.state.touch_differences(before.as_ref(), &snapshot);
        self.state.snapshots[node.index()] = Some(snapshot);
    }

    pub(super) fn noticed(&mut self, node: NodeId, notice: Notice) {
        let routine = matches!(
            notice,
            Notice::LooksAliveAsked { .. }
                | Notice::IsAliveAsked { .. }
                | Notice::Diagnostic { .. }
        );
        // Keep polls and diagnostics out of the trace, so that enabling them does not change the
        // run.
        if !routine {
            self.trace.notice(self.now, node, &notice);
            self.touched.insert(node);
            self.state.changes += 1;
        }
        if let Notice::ResourceState {
            resource,
            to: ResourceState::OnlinePending,
            ..
        } = notice
        {
            faults::on_restart(self, resource);
        }
        if let Notice::GroupMoved { group, .. } = notice {
            self.state.touch_role(group);
        }
        self.check(&Change::Notice {
            node,
            notice: &notice,
        });
        self.state.log_service_notice(self.now, node, notice);
    }

    pub(super) fn replied(&mut self, node: NodeId, request: RequestId, reply: AdminReply) {
        self.trace
            .world(self.now, &format!("{request:?} {reply:?}"));
        self.state.changes += 1;
        self.check(&Change::Replied {
            node,
            request,
            reply: &reply,
        });
        let Some(asked) = self.state.asked.get_mut(&request) else {
            return;
        };
        let added = match asked.command {
            AdminCommand::AddNode { node, .. } if reply == AdminReply::Done => Some(node),
            _ => None,
        };
        asked.reply = Some(reply);
        // The new node gets a copy of the cluster database from the member that was asked to add
        // it.
        if let Some((added, service)) = added.zip(self.servers[node.index()].service.as_ref()) {
            let snapshot = service.snapshot();
            machines::set_up(
                self,
                added,
                &middle::database::image(&snapshot.hive, snapshot.tag),
            );
        }
    }

    /// Records the holder of a disk's reservation after a command that may have changed it.
    pub(super) fn holder_seen(&mut self, disk: DiskId, holder: Option<NodeId>) {
        if self.holders.insert(disk, holder) != Some(holder) {
            self.state.changes += 1;
            self.state.touch_disk(disk);
            self.trace.world(self.now, &format!("{disk:?} {holder:?}"));
            self.check(&Change::Holder { disk, holder });
        }
    }

    /// Records the holder of the witness share, if it has changed.
    pub(super) fn share_seen(&mut self) {
        let holder = self.share().and_then(lab_environment::share::Share::holder);
        if self.share_holder != holder {
            self.share_holder = holder;
            self.state.changes += 1;
            self.state.touch_all();
            self.check(&Change::ShareHolder { holder });
        }
    }
}
