//! What a rollback asks Pacemaker before it moves a role, and the failures that it clears.

use std::collections::BTreeSet;

use super::Restoration;
use super::entry::{Entry, Status};
use crate::error::Error;
use crate::look::{Held, Look, Task};
use crate::operation::RemoteOperation;
use crate::pacemaker::forecast;
use crate::roles::{FailedOn, Role, RoleCommand, RoleKind};
use crate::states::State;
use crate::undo::Supervisor;

/// Returns whether Pacemaker is starting or stopping something, or about to, which no poll shows.
/// `calm` is the state that it would reach. It may wait for ever for the fencing of a lost node.
pub(super) fn is_busy(look: &Look, calm: &Look) -> bool {
    let running = |look: &Look| {
        let all = look
            .groups
            .iter()
            .chain(&look.resources)
            .chain(&look.instances);
        let online = all.filter(|it| it.state == State::Online);
        BTreeSet::from_iter(online.map(|it| (it.name.clone(), it.by.clone())))
    };
    look.is_whole() && running(look) != running(calm)
}

/// Returns whether a node may get the primary's promotion score once it is promoted. A forecast
/// runs no agent, so it would have the present primary take over again once our constraint is gone.
fn scores_follow_primary(found: Option<&Look>, look: &Look, role: &str, node: &str) -> bool {
    let best = |look: &Look, node: &str| {
        let own = look.scores.iter();
        let own = own.filter(|((resource, at), _)| at == node && look.role_of(resource) == role);
        own.map(|(_, score)| *score).max()
    };
    let present = look.group(role).and_then(|it| best(look, &it.by));
    present.is_some() && found.is_none_or(|it| present <= best(it, node))
}

impl Restoration {
    /// Clears the failures that keep a service down, and returns whether it has sent a command.
    /// After a fatal error, such as a bad configuration, Pacemaker starts a resource on no node.
    /// `calm` is the state that it would reach by itself.
    pub(super) fn revive(
        &mut self,
        supervisor: &mut dyn Supervisor,
        (look, calm): (&Look, &Look),
        failures: &[FailedOn],
    ) -> bool {
        let stays_down = |it: &&Held| {
            it.state == State::Failed
                && calm
                    .group(&it.name)
                    .is_some_and(|it| it.state != State::Online)
        };
        for role in look.groups.iter().filter(stays_down) {
            let entry = self.entries.iter().find(|it| it.role.name == role.name);
            let is_ours = entry.is_some_and(|it| !it.online.is_empty())
                || failures.iter().any(|it| it.role == role.name);
            let own = look.failures.iter();
            let own = Vec::from_iter(own.filter(|it| look.role_of(&it.resource) == role.name));
            // What has failed to stop may still run, and must not be started elsewhere.
            let may_run = own.iter().any(|it| it.task == Task::Stop);
            if !is_ours || may_run || own.is_empty() || !self.revived.insert(role.name.clone()) {
                continue;
            }
            let has_failed = |node: &String| own.iter().any(|it| it.node == *node);
            let mut banned = Vec::from_iter(look.view().map(|it| it.name.clone()));
            let is_everywhere = banned.iter().all(has_failed);
            let is_spared = |node: &String| entry.is_none_or(|it| it.is_owner(node));
            banned.retain(|it| has_failed(it) && !(is_everywhere && is_spared(it)));
            let name = role.name.clone();
            let notes = own.iter().map(|it| {
                RemoteOperation::Failed(FailedOn {
                    role: name.clone(),
                    node: it.node.clone(),
                })
            });
            let _unnoted = supervisor.guarded().owe(&Vec::from_iter(notes));
            let failure = Vec::from_iter(own.iter().map(|it| it.text.as_str())).join("; ");
            let kind = RoleKind::Plain;
            let operation = RemoteOperation::Role(Role { name, kind }, RoleCommand::Revive(banned));
            let name = &role.name;
            match supervisor.run(&operation) {
                Ok(output) => {
                    self.warnings.push(format!(
                        "the rollback has cleared a failure that kept {name} down: {failure}"
                    ));
                    let bans = output.split("warning: ").skip(1);
                    self.warnings.extend(bans.map(|it| it.trim().to_owned()));
                }
                Err(why) => self
                    .warnings
                    .push(format!("the failure of {name} could not be cleared: {why}")),
            }
            return true;
        }
        false
    }

    /// Returns the status of an entry whose role must not be moved to a node. An error says what
    /// the move has to wait for.
    pub(super) fn objection(
        &self,
        supervisor: &mut dyn Supervisor,
        look: &Look,
        index: usize,
        node: &str,
    ) -> Result<Option<Status>, Error> {
        let Some(entry) = self.entries.get(index) else {
            return Ok(None);
        };
        let name = &entry.role.name;
        let stays = |why: &str| match look.group(name).filter(|it| it.state.runs()) {
            Some(role) => format!("{name} stays on {}, because {why}", role.by),
            None => format!("{name} stays down, because {why}"),
        };
        if let Some(it) = look.hindrances.iter().find(|it| it.is_maintenance) {
            return Ok(Some(Status::Postponed(stays(&it.text))));
        }
        if look.is_catching_up(name, node) {
            let why = format!("its replica on {node} is not ready to be promoted");
            return Err(Error::Hindered(why));
        }
        let to = entry.member(node, supervisor);
        let operation = match scores_follow_primary(supervisor.found(), look, name, node) {
            true => RemoteOperation::Role(entry.role.clone(), RoleCommand::Move(Some(to))),
            false => entry.restore(to),
        };
        let after = supervisor.forecast(&[operation])?;
        let owner = |look: &Look, role: &str| look.group(role).map(|it| it.by.clone());
        let is_dragged = |it: &&Entry| {
            let was = owner(look, &it.role.name);
            let will = owner(&after, &it.role.name);
            (it.has_moved || was.as_ref().is_some_and(|was| it.is_owner(was)))
                && it.role.name != *name
                && was != will
        };
        let why = if owner(&after, name).as_deref() != Some(node) {
            let reasons = look.hindrances_of(name);
            format!("Pacemaker would not keep it on {node}{reasons}")
        } else if !entry.runs(&after) {
            format!("Pacemaker would not start it{}", look.hindrances_of(name))
        } else if let Some(other) = self.entries.iter().find(is_dragged) {
            format!("its move would take {} along again", other.role.name)
        } else if let Some(other) = forecast::stranded(look, &after).next() {
            format!("{other} would run nowhere afterwards")
        } else if let Some((role, node)) = forecast::unready_primary(look, &after) {
            let why = format!("the replica of {role} on {node} is not ready to be promoted");
            return Err(Error::Hindered(why));
        } else {
            return Ok(None);
        };
        Ok(Some(Status::Stays(stays(&why))))
    }
}
