//! Translates the actions of an administrator.

use admin_api::{MigrationType, Operation};
use base::{GroupId, NodeSet};
use lab_file::model::{Action, Selector};

use super::{Effect, Job, NEVER, Translator};
use crate::operation::{NodeAction, RemoteOperation};
use crate::roles::{Role, RoleCommand, RoleKind};

impl Translator<'_> {
    pub(super) fn action(&mut self, action: &Action) -> Result<Job, String> {
        let operations = match action {
            Action::Heal => return Ok(Job::repair(self.standing.drain(..).map(|it| it.job))),
            Action::Operation(operation)
            | Action::Request {
                operation,
                via: None,
            } => vec![operation.clone()],
            Action::Selected {
                operation: Operation::SetProperty { .. },
                ..
            } => return Err(NEVER.to_owned()),
            Action::Selected {
                operation,
                selector,
            } => operation.applied_to(&Vec::from_iter(
                self.select(selector)?
                    .iter()
                    .map(|it| self.binding.plan.names.of_node(it)),
            )),
            _ => return Err(NEVER.to_owned()),
        };
        let mut all = Job::default();
        for operation in &operations {
            let job = self.operation(operation)?;
            all.operations.extend(job.operations);
            all.effects.extend(job.effects);
            all.roles.extend(job.roles);
            all.nodes = all.nodes.union(job.nodes);
        }
        Ok(all)
    }

    fn operation(&mut self, operation: &Operation) -> Result<Job, String> {
        let named = |names: &[String]| {
            self.select(&Selector::List(
                names.iter().cloned().map(Selector::Name).collect(),
            ))
        };
        let pause = |name: &String, turn, is_paused| {
            let nodes = named(std::slice::from_ref(name))?;
            if !nodes.intersection(self.binding.paused()).is_empty() {
                return Err(format!(
                    "{name} was paused before the test, which leaves it so"
                ));
            }
            Ok::<_, String>(self.on_nodes(nodes, Some(turn), Effect::Paused(nodes, is_paused)))
        };
        match operation {
            Operation::MoveGroup { group, to, .. } => {
                self.moving(group, to.as_ref(), RoleKind::Plain)
            }
            Operation::MigrateVirtualMachine {
                group,
                to,
                migration: MigrationType::Live,
            } => self.moving(group, to.as_ref(), RoleKind::Guest),
            Operation::FailOverAvailabilityGroup {
                group,
                to,
                allow_data_loss: false,
            } => self.moving(group, Some(to), RoleKind::Replicated),
            Operation::FailOverAvailabilityGroup { .. } => {
                Err("a real availability group is never failed over by force".to_owned())
            }
            Operation::MigrateVirtualMachine { .. } => {
                Err("a real guest only migrates live".to_owned())
            }
            Operation::OnlineGroup { group: path }
            | Operation::OnlineResource { resource: path } => self.switch(path, true),
            Operation::OfflineGroup { group: path }
            | Operation::OfflineResource { resource: path } => self.switch(path, false),
            Operation::FailResource { resource } => self.fail(resource),
            Operation::PauseNode { node } => pause(node, NodeAction::Pause, true),
            Operation::ResumeNode { node, failback, .. } => pause(
                node,
                if *failback {
                    NodeAction::FailBack
                } else {
                    NodeAction::Resume
                },
                false,
            ),
            Operation::DrainNode { node, to: None } => {
                self.draining(pause(node, NodeAction::DrainAndWait, true)?)
            }
            Operation::StopNodes { nodes } => {
                self.node_fault(named(nodes)?, &lab_file::model::NodeFault::StopService)
            }
            Operation::StartNodes {
                nodes,
                option: None | Some(admin_api::StartOption::Plain),
                service_switch: None,
            } => {
                let nodes = named(nodes)?;
                Ok(self.on_nodes(nodes, Some(NodeAction::Start), Effect::Back(nodes)))
            }
            _ => Err(NEVER.to_owned()),
        }
    }

    fn draining(&self, mut job: Job) -> Result<Job, String> {
        job.roles = self.roles_on(job.nodes);
        if let Some(role) = job
            .roles
            .iter()
            .filter_map(|it| self.binding.roles.get(it))
            .find(|it| it.kind == RoleKind::Replicated)
        {
            return Err(format!(
                "a drain would move the availability group {} past SQL Server; \
                 put a `do: failover` before it",
                role.name
            ));
        }
        job.effects.push(Effect::Drained(job.nodes));
        Ok(job)
    }

    fn moving(&self, role: &str, to: Option<&String>, how: RoleKind) -> Result<Job, String> {
        let (id, mut role, _) = self.object(role)?;
        match (role.kind, how) {
            _ if self.binding.found.clones.contains(&role.name) => {
                return Err(format!(
                    "{} runs on several nodes at once, so it cannot be moved",
                    role.name
                ));
            }
            (RoleKind::Replicated, RoleKind::Plain) => {
                return Err(
                    "an availability group fails over through SQL Server; write `do: failover`"
                        .to_owned(),
                );
            }
            (RoleKind::Guest, RoleKind::Plain) => role.kind = how,
            _ => {}
        }
        let from = NodeSet::from_iter(self.owners.get(&id).copied());
        let nodes = to
            .map(|it| self.select(&Selector::Name(it.clone())))
            .transpose()?;
        let operation = RemoteOperation::Role(
            role,
            RoleCommand::Move(nodes.and_then(|it| self.members(it).next())),
        );
        let effects = vec![Effect::Arrived(
            id,
            nodes.unwrap_or(self.binding.plan.all().difference(from)),
        )];
        Ok(Job {
            operations: Vec::from_iter((nodes != Some(from)).then_some(operation)),
            effects,
            roles: [id].into(),
            nodes: nodes.unwrap_or_default(),
            ..Job::default()
        })
    }

    fn switch(&self, path: &str, on: bool) -> Result<Job, String> {
        let (id, role, resource) = self.object(path)?;
        if !self.binding.is_service(id) {
            return Err("the core group and shared volumes are only moved".to_owned());
        }
        Ok(Job {
            effects: vec![Effect::Switched(id, resource.clone(), on)],
            operations: vec![RemoteOperation::Role(
                role,
                RoleCommand::Switch(resource, on),
            )],
            roles: [id].into(),
            ..Job::default()
        })
    }

    pub(super) fn fail(&self, path: &str) -> Result<Job, String> {
        let (id, role, resource) = self.object(path)?;
        let (resource, nodes) = (
            resource.unwrap_or_default(),
            NodeSet::from_iter(self.owners.get(&id).copied()),
        );
        Ok(Job {
            effects: vec![Effect::Failure(id, resource.clone())],
            operations: vec![RemoteOperation::Role(role, RoleCommand::Fail(resource))],
            roles: [id].into(),
            nodes,
            ..Job::default()
        })
    }

    /// Finds a role, or a resource given as `role/resource`.
    fn object(&self, path: &str) -> Result<(GroupId, Role, Option<String>), String> {
        let (names, (group, resource)) = (
            &self.binding.plan.names,
            path.split_once('/').unwrap_or((path, "")),
        );
        let find = || {
            let id = names.group(group)?;
            let resource = match resource {
                "" => None,
                name => Some(
                    self.binding
                        .resources
                        .get(&names.resource(group, name)?)?
                        .clone(),
                ),
            };
            Some((id, self.binding.roles.get(&id)?.clone(), resource))
        };
        find().ok_or_else(|| format!("the cluster has no {path}"))
    }
}
