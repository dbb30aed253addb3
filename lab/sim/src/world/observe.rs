//! What the observers see: notices, states, truths; each change goes to trace, log and checkers.

use base::{DiskId, NodeId, Notice, RequestId, ResourceState};
use play::checkers::Change;
use play::{Backend, faults, machines};
use top::api::{AdminCommand, AdminReply};

use super::World;

impl World {
    /// Looks at everything that was touched since the last look.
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
        // The snapshot is lent to the checkers and then shown, so that they can still see the one
        // before in the scene.
        self.check(&Change::NodeSnapshot(&snapshot));
        self.state.snapshots[node.index()] = Some(snapshot);
    }

    pub(super) fn noticed(&mut self, node: NodeId, notice: Notice) {
        let routine = matches!(
            notice,
            Notice::LooksAliveAsked { .. }
                | Notice::IsAliveAsked { .. }
                | Notice::Diagnostic { .. }
        );
        // Polls and diagnostics change nothing, so the run is the same with them.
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
        self.check(&Change::Notice {
            node,
            notice: &notice,
        });
        self.state.log.notice(self.now, node, notice);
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
        // The new node gets the cluster database as the member that was asked has it.
        if let Some((added, service)) = added.zip(self.servers[node.index()].service.as_ref()) {
            let snapshot = service.snapshot();
            machines::set_up(
                self,
                added,
                &middle::database::image(&snapshot.hive, snapshot.tag),
            );
        }
    }

    /// The target was asked to change a reservation.
    pub(super) fn holder_seen(&mut self, disk: DiskId, holder: Option<NodeId>) {
        if self.holders.insert(disk, holder) != Some(holder) {
            self.state.changes += 1;
            self.trace.world(self.now, &format!("{disk:?} {holder:?}"));
            self.check(&Change::Holder { disk, holder });
        }
    }

    /// The witness share may have another holder.
    pub(super) fn share_seen(&mut self) {
        let holder = self.share().and_then(surroundings::share::Share::holder);
        if self.share_holder != holder {
            self.share_holder = holder;
            self.state.changes += 1;
            self.check(&Change::ShareHolder { holder });
        }
    }
}
