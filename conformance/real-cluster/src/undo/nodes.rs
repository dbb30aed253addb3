//! Rolls back all but the user's roles: power first, then firewalls and services, and the rest
//! once all nodes are members again.

use std::time::Duration;

use lab_file::May;

use super::roles::Restoration;
use super::{AGAIN, Guarded, Supervisor, UNDO_MAX, is_last};
use crate::cluster::{Cluster, Looks};
use crate::look::Look;
use crate::operation::{Member, NodeAction, RemoteOperation};
use crate::states::NodeStatus;

impl dyn Supervisor + '_ {
    /// Tries undo operations until all are complete; returns why some are not at the time limit.
    pub(super) fn repeat_until_done(
        &mut self,
        owed: Vec<RemoteOperation>,
        roles: &mut Restoration,
    ) -> Option<String> {
        let Guarded {
            cluster, progress, ..
        } = &*self.guarded();
        let boot = cluster.file.boot_timeout;
        let clock = cluster.clock.clone();
        let progress = *progress;
        let boots = owed.iter().any(|it| it.needs() == May::Reboot) || !cluster.away.is_empty();
        let limit = UNDO_MAX + if boots { boot } else { Duration::ZERO };
        let mut left = owed.clone();
        let began = clock.now();
        left.retain(|it| !self.heals_at_once(it));
        let mut tell_at = AGAIN * 15;
        let why = loop {
            if left.is_empty() {
                break None;
            }
            let looks = self.look();
            if let Some(look) = looks.values().flatten().find(|it| it.member().is_some()) {
                roles.claim(self, look);
            }
            let why = self.attempt(&mut left, &looks, clock.since(began) + UNDO_MAX / 2 > limit);
            let Some(why) = why else {
                break None;
            };
            roles.rescue(self);
            if clock.since(began) > limit {
                break Some(why);
            }
            if clock.since(began) > tell_at {
                tell_at *= 2;
                let minutes = limit.saturating_sub(clock.since(began)).as_secs() / 60 + 1;
                progress(&format!(
                    "still taking changes back, for at most {minutes} min more; after a kill, \
                     `looksalive gc` continues: {why}"
                ));
            }
            self.pause(AGAIN);
        };
        // A later `gc` must not undo what somebody does to these nodes in the meantime.
        let done = owed
            .into_iter()
            .filter(|it| !roles.is_empty() && !left.contains(it) && *it != RemoteOperation::Unpin);
        let done = Vec::from_iter(done.map(|it| RemoteOperation::Done(Box::new(it))));
        why.or(self.guarded().owe(&done).err().map(String::from))
    }

    /// Tries to end a partition before nodes are polled, because a poll may block for as long as
    /// the partition lasts. Returns whether `operation` has removed a firewall rule.
    fn heals_at_once(&mut self, operation: &RemoteOperation) -> bool {
        let RemoteOperation::Reconnect { node, .. } = operation else {
            return false;
        };
        let Cluster { known, away, .. } = &self.guarded().cluster;
        known.contains(&node.alias)
            && !away.contains(&node.alias)
            && self.succeeds(operation, &mut None)
    }

    /// Runs the undo operations that are possible now, and returns why any are left. If `late`, a
    /// node that has not come back does not delay the clean-up of the others.
    fn attempt(
        &mut self,
        left: &mut Vec<RemoteOperation>,
        looks: &Looks,
        late: bool,
    ) -> Option<String> {
        let absent = looks
            .iter()
            .find(|(_, it)| !it.as_ref().is_ok_and(Look::is_whole));
        let mut why = absent.map(|(alias, look)| match look {
            Ok(_) => format!("{alias} does not see all nodes as members"),
            Err(why) => format!("{alias}: {why}"),
        });
        why = why.or_else(|| Some(format!("{} has yet to restart", self.restarting().first()?)));
        left.retain(|operation| match operation.place() {
            // Uninstall the recording script last: its resources need the script in order to go
            // offline.
            Some(_) if is_last(operation) => why.is_some() || !self.succeeds(operation, &mut why),
            Some(node) => !self.on_node(operation, node, looks, &mut why),
            None if looks.values().all(Result::is_err) => true,
            None if is_resumed(operation, looks) => false,
            None if why.is_some() && !late && !frees_survivor(operation, looks) => true,
            None => !self.succeeds(operation, &mut why),
        });
        why.filter(|_| !left.is_empty())
    }

    /// Runs an undo operation on its node if needed, and returns whether it is complete.
    fn on_node(
        &mut self,
        operation: &RemoteOperation,
        node: &Member,
        looks: &Looks,
        why: &mut Option<String>,
    ) -> bool {
        let Some(look) = looks.get(&node.alias) else {
            *why = Some(format!("the file has no node {} any more", node.alias));
            return false;
        };
        match (operation, look) {
            // The user's power hook may refuse to power on a node that is already on.
            _ if operation.is_hook() => look.is_ok() || self.succeeds(operation, why),
            (_, Err(_)) => false,
            (RemoteOperation::Reconnect { .. } | RemoteOperation::Recorder(..), _) => {
                self.succeeds(operation, why)
            }
            (_, Ok(look)) => {
                let mut kept_out = looks.values().flatten().flat_map(Look::quarantined);
                if kept_out.any(|it| *it == node.name) {
                    self.succeeds(
                        &RemoteOperation::Node(node.clone(), NodeAction::Readmit),
                        why,
                    );
                } else if look.member().is_none() {
                    self.succeeds(operation, why);
                }
                why.is_none()
            }
        }
    }

    fn succeeds(&mut self, operation: &RemoteOperation, why: &mut Option<String>) -> bool {
        let done = self.run(operation);
        done.map_err(|failure| *why = Some(failure.into())).is_ok()
    }
}

/// Returns whether an operation resumes a node that all nodes report as up.
fn is_resumed(operation: &RemoteOperation, looks: &Looks) -> bool {
    let RemoteOperation::Node(node, NodeAction::Unpause) = operation else {
        return false;
    };
    let is_up = |it: &Look| it.member().is_some() && it.state_of(&node.name) == NodeStatus::Up;
    looks.values().all(|it| it.as_ref().is_ok_and(is_up))
}

/// Returns whether an operation lets a member run roles again, which must not wait for other nodes.
fn frees_survivor(operation: &RemoteOperation, looks: &Looks) -> bool {
    let mut members = looks.values().flatten().filter(|it| it.member().is_some());
    match operation {
        RemoteOperation::Node(node, NodeAction::Unpause) => {
            members.any(|it| it.view().any(|it| it.name == node.name))
        }
        RemoteOperation::Unpin => members.next().is_some(),
        _ => false,
    }
}
