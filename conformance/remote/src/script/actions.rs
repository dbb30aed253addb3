//! What administrators do in cases.

use base::ResourceState;
use conformance::{Observation, Refusal};
use file::model::{Action, MoveHow, PropertyOwner, Selector, StartOption};

use super::{Deeds, Script, groups, never, of_networks};
use crate::deed::{Deed, Object, Own, Turn, Verify};
use crate::unfit;

/// Not even tried: a cluster that took them would have another quorum.
const OF_QUORUM: [&str; 6] = [
    "DynamicQuorum",
    "FixQuorum",
    "PreventQuorum",
    "NeedsPreventQuorum",
    "QuorumType",
    "QuorumTypeValue",
];

impl Script {
    pub(super) fn of_action(&mut self, action: &Action, seen: &Observation) -> Deeds {
        match action {
            Action::MoveGroup { group, to, how } => self.move_to(group, to.as_ref(), *how, seen),
            Action::Pause(nodes) => self.turn(nodes, Turn::Pause, seen),
            Action::Drain(nodes) => self.turn(nodes, Turn::Drain, seen),
            Action::Resume(nodes) => self.turn(nodes, Turn::Resume, seen),
            Action::Stop(nodes) => self.stop(nodes, seen),
            Action::Start {
                nodes,
                option: StartOption::Plain,
            } => self.turn(nodes, Turn::Start, seen),
            Action::Start { .. } => Err(never("starts a node with a switch such as ForceQuorum")),
            Action::Evict(_) | Action::Add(_) => Err(never("evicts or adds a node")),
            Action::Upgrade { .. } | Action::UpdateFunctionalLevel => Err(never("upgrades")),
            Action::Quorum { .. } => Err(never("changes the quorum")),
            Action::CreateGroup(group) => self.group(group),
            Action::CreateResource { group, resource } => {
                let made = self.resource(group, resource)?.into_iter();
                Ok(made.chain(groups::dependencies(group, resource)).collect())
            }
            Action::Heal => Ok(self.standing.drain(..).map(|(_, it)| it).collect()),
            Action::SetProperty {
                of,
                property,
                value,
            } => self.set(of, property, value, seen),
            other => Ok(vec![order(other, seen)?]),
        }
    }

    pub(super) fn turn(&self, nodes: &Selector, turn: Turn, seen: &Observation) -> Deeds {
        let nodes = self.picked(nodes, seen)?.into_iter();
        Ok(nodes.map(|it| Deed::Node(it, turn)).collect())
    }

    /// Stopped one after the other, the last node would get all groups and the newest database.
    fn stop(&self, nodes: &Selector, seen: &Observation) -> Deeds {
        let picked = self.picked(nodes, seen)?;
        let is_whole = seen.nodes.keys().all(|node| seen.up(node));
        match picked.as_slice() {
            [first, _, ..] if is_whole && picked.len() == self.survey.members.len() => {
                let stop = Deed::Node(first.clone(), Turn::StopCluster);
                let verify = picked
                    .into_iter()
                    .map(|it| Deed::Verify(it, Verify::Stopped));
                Ok([stop].into_iter().chain(verify).collect())
            }
            _ => self.turn(nodes, Turn::Stop, seen),
        }
    }

    fn move_to(
        &self,
        group: &str,
        to: Option<&Selector>,
        how: MoveHow,
        seen: &Observation,
    ) -> Deeds {
        if how.queue || how.return_on_error || how.ignore_anti_affinity {
            return Err(no_command());
        }
        let to = to.map(|it| self.picked(it, seen)).transpose()?;
        Ok(vec![Deed::Move {
            group: Own::group(group),
            to: to.into_iter().flatten().next(),
            ignore_lock: how.ignore_lock,
        }])
    }

    fn set(&self, of: &PropertyOwner, name: &str, value: &str, seen: &Observation) -> Deeds {
        if OF_QUORUM.iter().any(|it| it.eq_ignore_ascii_case(name)) {
            return Err(never("changes the quorum"));
        }
        let objects = match of {
            PropertyOwner::Cluster => vec![Object::Cluster],
            PropertyOwner::Group(group) => vec![Object::Group(Own::group(group))],
            PropertyOwner::Resource(group, it) => vec![Object::Resource(Own::resource(group, it))],
            PropertyOwner::Type(name) => vec![Object::Type(name.clone())],
            PropertyOwner::Networks(_) => return Err(of_networks()),
            PropertyOwner::Nodes(nodes) => self
                .picked(nodes, seen)?
                .into_iter()
                .map(Object::Node)
                .collect(),
        };
        let set = |of| Ok(Deed::Set(self.property(of, name)?, value.to_owned()));
        objects.into_iter().map(set).collect()
    }
}

/// An order about one group or resource.
fn order(action: &Action, seen: &Observation) -> Result<Deed, Refusal> {
    let own = Own::resource;
    let is_offline = |group, name| seen.state(&format!("{group}/{name}")) == ResourceState::Offline;
    Ok(match action {
        Action::OnlineGroup(group) => Deed::SwitchGroup(Own::group(group), true),
        Action::OfflineGroup(group) => Deed::SwitchGroup(Own::group(group), false),
        Action::OnlineResource { group, resource } => {
            Deed::SwitchResource(own(group, resource), true)
        }
        Action::OfflineResource { group, resource } => {
            Deed::SwitchResource(own(group, resource), false)
        }
        Action::FailResource { group, resource } => Deed::Fail(own(group, resource)),
        Action::DeleteGroup {
            group,
            with_resources,
        } => Deed::RemoveGroup {
            group: Own::group(group),
            with_resources: *with_resources,
        },
        // The cmdlet takes others offline first, so what the cluster says to them cannot be seen.
        Action::DeleteResource { group, resource } if is_offline(group, resource) => {
            Deed::RemoveResource(own(group, resource))
        }
        Action::Depend {
            group,
            resource,
            provider,
            adds,
        } => Deed::Depend {
            resource: own(group, resource),
            provider: own(group, provider),
            adds: *adds,
        },
        _ => return Err(no_command()),
    })
}

fn no_command() -> Refusal {
    unfit("it needs an operation that this subject has no command for")
}
