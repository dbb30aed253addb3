//! What the observers see: notices, states, truths; each change goes to trace, log and checkers.

use base::{DiskId, NodeId, Notice, RequestId, ResourceState};
use play::checkers::{Change, is_active};
use play::log::WorldEvent;
use play::{Breakable, Machines};
use top::api::{AdminCommand, AdminReply};

use super::World;
use crate::service::Service;

impl<S: Service> World<S> {
    /// Looks at everything that was touched since the last look.
    pub(super) fn observe(&mut self) {
        for run in self.outside.take_changes() {
            self.changes += 1;
            self.judge(&Change::Runs(run));
        }
        for node in std::mem::take(&mut self.touched).iter() {
            self.look_at(node);
        }
    }

    fn look_at(&mut self, node: NodeId) {
        let Some(service) = &self.seats[node.index()].service else {
            return;
        };
        let picture = service.picture();
        let shown = &mut self.pictures[node.index()];
        if shown.as_ref() == Some(&picture) {
            return;
        }
        self.outside.names_mut().follow(&picture.hive);
        self.trace.state(self.now, shown.as_ref(), &picture);
        self.changes += 1;
        if is_active(&picture) {
            self.plan.follow(&picture.hive, picture.tag);
        }
        // The picture is lent to the checkers and then shown, so that they can still see the one
        // before in the scene.
        self.judge(&Change::Picture(&picture));
        self.pictures[node.index()] = Some(picture);
    }

    pub(super) fn noticed(&mut self, node: NodeId, notice: Notice) {
        let routine = matches!(
            notice,
            Notice::LooksAliveAsked { .. } | Notice::IsAliveAsked { .. }
        );
        // Polls are noted on request, and the run is the same with them.
        if !routine {
            self.trace.notice(self.now, node, &notice);
            self.touched.insert(node);
            self.changes += 1;
        }
        if let Notice::ResourceState {
            resource,
            to: ResourceState::OnlinePending,
            ..
        } = notice
        {
            self.repair(resource);
        }
        self.judge(&Change::Notice {
            node,
            notice: &notice,
        });
        self.log.notice(self.now, node, notice);
    }

    pub(super) fn replied(&mut self, node: NodeId, request: RequestId, reply: AdminReply) {
        self.trace
            .world(self.now, &format!("{request:?} {reply:?}"));
        self.changes += 1;
        self.judge(&Change::Replied {
            node,
            request,
            reply: &reply,
        });
        let Some(asked) = self.asked.get_mut(&request) else {
            return;
        };
        let added = match asked.command {
            AdminCommand::AddNode { node, .. } if reply == AdminReply::Done => Some(node),
            _ => None,
        };
        asked.reply = Some(reply);
        if let Some(added) = added {
            self.set_up(node, added);
        }
    }

    /// The target was asked to change a reservation.
    pub(super) fn holder_seen(&mut self, disk: DiskId, holder: Option<NodeId>) {
        if self.holders.insert(disk, holder) != Some(holder) {
            self.changes += 1;
            self.trace.world(self.now, &format!("{disk:?} {holder:?}"));
            self.judge(&Change::Holder { disk, holder });
        }
    }

    /// The witness share may have another holder.
    pub(super) fn share_seen(&mut self) {
        let holder = self.share().and_then(surroundings::share::Share::holder);
        if self.share_holder != holder {
            self.share_holder = holder;
            self.changes += 1;
            self.judge(&Change::ShareHolder { holder });
        }
    }

    /// Notes what a scenario does, in its own words.
    pub fn note_step(&mut self, text: &str) {
        self.trace.world(self.now, text);
        self.log.world(self.now, WorldEvent::Step(text.to_owned()));
    }
}
