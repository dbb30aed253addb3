//! The steps of a lab file as operations of the administration API: selectors become names.

use admin::{Kind, Operation, Target, Value};
use base::RequestId;
use file::model::{self, Action, PropertyOwner, Selector};
use top::restype::{CheckpointKey, CheckpointKind};

use super::{Session, Unfit};
use crate::stage::Stage;

impl<W: Stage> Session<W> {
    /// Carries out a step at the lowest node that is an active member. Returns the requests that
    /// were made; [`Session::answer`] has their replies.
    ///
    /// # Errors
    /// It selects nothing at the moment, or no node can be asked.
    pub fn act(&mut self, action: &Action) -> Result<Vec<RequestId>, Unfit> {
        if let Action::MoveGroup { group, .. }
        | Action::Operation(
            Operation::MigrateVirtualMachine { group, .. }
            | Operation::FailOverAvailabilityGroup { group, .. },
        ) = action
        {
            self.mark_move(group);
        }
        let mut commands = Vec::new();
        match action {
            Action::Refused { action, .. } => return self.act(action),
            Action::Heal => self.heal(),
            Action::Exec { .. } => {
                let why = "`do: exec` is a step of scenarios; use `looksalive exec` here";
                return Err(Unfit::Unplanned(why.to_owned()));
            }
            Action::WriteRegistry { nodes, key, value } => self.write_key(nodes, key, value)?,
            Action::CreateGroup(group) => commands.push(self.defined_group(group)?),
            Action::CreateResource { group, resource } => {
                commands.push(self.defined_resource(group, resource)?);
            }
            _ => {
                for operation in self.operations(action)? {
                    commands.extend(self.commands(&operation)?);
                }
            }
        }
        self.send(commands)
    }

    /// The operations that a step stands for now; none for one that [`Self::act`] does itself.
    fn operations(&mut self, action: &Action) -> Result<Vec<Operation>, Unfit> {
        match self.single(action)? {
            Some(operation) => Ok(vec![operation]),
            None => self.one_for_each(action),
        }
    }

    /// The operation of a step that is exactly one.
    fn single(&mut self, action: &Action) -> Result<Option<Operation>, Unfit> {
        let path = |group: String, resource: String| format!("{group}/{resource}");
        Ok(Some(match action.clone() {
            Action::MoveGroup { group, to, how } => Operation::MoveGroup {
                group,
                to: to.map(|it| self.names(&it)).transpose()?.and_then(first),
                queue: how.queue,
                ignore_lock: how.ignore_lock,
                return_on_error: how.return_on_error,
                ignore_anti_affinity: how.ignore_anti_affinity,
            },
            Action::OnlineGroup(group) => Operation::OnlineGroup { group },
            Action::OfflineGroup(group) => Operation::OfflineGroup { group },
            Action::DeleteGroup {
                group,
                with_resources,
            } => Operation::DeleteGroup {
                group,
                with_resources,
            },
            Action::OnlineResource { group, resource } => Operation::OnlineResource {
                resource: path(group, resource),
            },
            Action::OfflineResource { group, resource } => Operation::OfflineResource {
                resource: path(group, resource),
            },
            Action::FailResource { group, resource } => Operation::FailResource {
                resource: path(group, resource),
            },
            Action::RepairResource { group, resource } => Operation::RepairResource {
                resource: path(group, resource),
            },
            Action::DeleteResource { group, resource } => Operation::DeleteResource {
                resource: path(group, resource),
            },
            Action::Maintenance {
                group,
                resource,
                on,
            } => Operation::SetMaintenance {
                resource: path(group, resource),
                on,
            },
            Action::ChangeGroup {
                group,
                resource,
                to,
            } => Operation::MoveResource {
                resource: path(group, resource),
                group: to,
            },
            Action::Depend {
                group,
                resource,
                provider,
                adds,
            } => Operation::SetDependency {
                resource: path(group, resource),
                provider,
                remove: !adds,
            },
            Action::Own {
                group,
                resource,
                nodes,
                adds,
            } => Operation::SetPossibleOwners {
                resource: path(group, resource),
                nodes: self.names(&nodes)?,
                remove: !adds,
            },
            Action::Start { nodes, option } => Operation::StartNodes {
                nodes: self.names(&nodes)?,
                option: Some(option),
                service_switch: None,
            },
            Action::Stop(nodes) => Operation::StopNodes {
                nodes: self.names(&nodes)?,
            },
            Action::Evict(nodes) => Operation::EvictNodes {
                nodes: self.names(&nodes)?,
            },
            Action::Add(nodes) => Operation::AddNodes {
                nodes: self.names(&nodes)?,
            },
            Action::Upgrade { nodes, to } => Operation::UpgradeNodes {
                nodes: self.names(&nodes)?,
                release: to.to_string(),
            },
            Action::Operation(operation) => operation,
            Action::UpdateFunctionalLevel => Operation::UpdateFunctionalLevel,
            Action::Quorum { witness, disk_only } => Operation::SetQuorum {
                witness: named(witness),
                disk_only,
            },
            _ => return Ok(None),
        }))
    }

    /// Steps that are one operation for each node or network that they select.
    fn one_for_each(&mut self, action: &Action) -> Result<Vec<Operation>, Unfit> {
        match action {
            Action::Pause(nodes) => self.each(nodes, |node| Operation::PauseNode { node }),
            Action::Drain(nodes) => {
                self.each(nodes, |node| Operation::DrainNode { node, to: None })
            }
            Action::Resume(nodes) => self.each(nodes, |node| Operation::ResumeNode {
                node,
                failback: false,
                by_policy: false,
            }),
            Action::FailBack { nodes, by_policy } => {
                self.each(nodes, |node| Operation::ResumeNode {
                    node,
                    failback: true,
                    by_policy: *by_policy,
                })
            }
            Action::ReadVolume {
                nodes,
                group,
                resource,
                page,
                ..
            } => self.each(nodes, |node| Operation::ReadVolume {
                resource: format!("{group}/{resource}"),
                node,
                page: *page,
            }),
            Action::WriteVolume {
                nodes,
                group,
                resource,
                page,
                value,
            } => self.each(nodes, |node| Operation::WriteVolume {
                resource: format!("{group}/{resource}"),
                node,
                page: *page,
                text: value.clone(),
            }),
            Action::SetProperty {
                of,
                property,
                value,
            } => {
                let set = |target| Operation::SetProperty {
                    target,
                    name: property.clone(),
                    value: Value::Text(value.clone()),
                };
                Ok(self.targets(of)?.into_iter().map(set).collect())
            }
            other => Err(Unfit::Unplanned(format!("{other:?} is not an operation"))),
        }
    }

    fn targets(&mut self, of: &PropertyOwner) -> Result<Vec<Target>, Unfit> {
        let (kind, names) = match of {
            PropertyOwner::Cluster => (Kind::Cluster, vec![String::new()]),
            PropertyOwner::Group(group) => (Kind::Group, vec![group.clone()]),
            PropertyOwner::Resource(group, it) => (Kind::Resource, vec![format!("{group}/{it}")]),
            PropertyOwner::Type(name) => (Kind::Type, vec![name.clone()]),
            PropertyOwner::Nodes(nodes) => (Kind::Node, self.names(nodes)?),
            PropertyOwner::Networks(networks) => {
                let networks = self.networks(Some(networks))?.into_iter();
                let names = &self.world.plan().names;
                (
                    Kind::Network,
                    networks.map(|it| names.of_network(it)).collect(),
                )
            }
        };
        let target = |name| Target {
            kind,
            name: Some(name),
        };
        Ok(names.into_iter().map(target).collect())
    }

    fn each(
        &mut self,
        nodes: &Selector,
        operation: impl Fn(String) -> Operation,
    ) -> Result<Vec<Operation>, Unfit> {
        Ok(self.names(nodes)?.into_iter().map(operation).collect())
    }

    fn names(&mut self, nodes: &Selector) -> Result<Vec<String>, Unfit> {
        let nodes = self.nodes(nodes)?.into_iter();
        Ok(nodes
            .map(|it| self.world.plan().names.of_node(it))
            .collect())
    }

    fn write_key(&mut self, nodes: &Selector, key: &str, value: &str) -> Result<(), Unfit> {
        for node in self.nodes(nodes)? {
            let (kind, name) = (CheckpointKind::Registry, key.to_owned());
            let key = CheckpointKey { kind, name };
            self.world.write_registry(node, key, value.into())?;
        }
        Ok(())
    }
}

fn first(names: Vec<String>) -> Option<String> {
    names.into_iter().next()
}

fn named(witness: model::Witness) -> admin::Witness {
    match witness {
        model::Witness::None => admin::Witness::None,
        model::Witness::Disk(lun) => admin::Witness::Disk {
            disk: lun.to_string(),
        },
        model::Witness::Share(endpoint) => admin::Witness::Share { endpoint },
        model::Witness::Cloud(endpoint) => admin::Witness::Cloud { endpoint },
    }
}
