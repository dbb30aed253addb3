//! Translates the faults and actions of a lab file into jobs for a real cluster, or refuses them.
//! Nothing is sent here, so a dry run and the run use the same translation.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::{MigrationType, Operation};
use base::{GroupId, NodeId, NodeSet};
use lab_file::ClusterKind;
use lab_file::model::{
    Action, Ending, FaultKind, Means, NodeFault, Partition, ResourceFault, Selector, Sides, Step,
    StepKind, UpDown,
};

use super::Binding;
use super::effects::Effect;
use crate::dialect;
use crate::operation::{Member, NodeAction, RemoteOperation};
use crate::roles::{ManualStep, Role, RoleCommand, RoleKind};

/// The owner of each role.
pub type Owners = BTreeMap<GroupId, NodeId>;

const NEVER: &str = "this is never done to a real cluster, whose objects are only moved, \
                     started, stopped and failed";
const NEEDS_MEANS: &str = "no command of ours does this to a real cluster; add `by` with your \
                           `command`, or `ask` the operator";

/// What one step does to a real cluster.
#[derive(Debug, Clone, Default)]
pub struct Job {
    /// The roles that it may interrupt.
    pub roles: BTreeSet<GroupId>,
    /// The nodes that it takes out of the cluster without notice.
    pub lost: NodeSet,
    pub(super) operations: Vec<RemoteOperation>,
    /// The operations that the user's own *means*, the command or instruction in `by`, stand for.
    pub(super) replaced: Vec<RemoteOperation>,
    pub(super) effects: Vec<Effect>,
    /// The nodes that it names.
    pub(super) nodes: NodeSet,
    /// The user's command that verifies it.
    pub(super) check: Option<String>,
    /// Whether it ends faults.
    pub(super) is_repair: bool,
    /// Whether only the user's own means can carry it out.
    needs_means: bool,
}

impl Job {
    /// Returns its commands, each after the place where it runs.
    #[must_use]
    pub fn commands(&self, binding: &Binding) -> Vec<String> {
        let line = |it: &RemoteOperation| {
            let place = match (it, it.place().or(it.sql_host())) {
                (
                    RemoteOperation::Manual(ManualStep {
                        is_command: false, ..
                    }),
                    _,
                ) => "the operator",
                (RemoteOperation::Manual(_), None) => "here",
                _ if it.is_hook() => "here",
                (_, node) => node.map_or("a member", |it| &it.alias),
            };
            format!(
                "{place}: {}",
                dialect::command(it, &binding.survey.file).unwrap_or_default()
            )
        };
        self.operations
            .iter()
            .map(line)
            .chain(self.check.iter().map(|it| format!("here: {it}")))
            .collect()
    }

    /// Returns whether it takes nodes away that hand their roles over first.
    #[must_use]
    pub fn is_graceful(&self) -> bool {
        self.lost.is_empty() && matches!(self.effects[..], [Effect::Gone { .. }])
    }

    /// Returns the operations that a forecast plays for it.
    pub(super) fn simulated(&self) -> Vec<RemoteOperation> {
        [&self.operations[..], &self.replaced].concat()
    }

    pub(super) fn is_manual(&self) -> bool {
        self.operations
            .iter()
            .any(|it| matches!(it, RemoteOperation::Manual(_)))
    }

    /// Returns whether it acts on single roles only.
    pub(super) fn is_confined(&self) -> bool {
        !self.is_repair
            && self
                .operations
                .iter()
                .all(|it| matches!(it, RemoteOperation::Role(..)))
    }

    /// Returns whether it breaks something, instead of asking the cluster for a change.
    pub(super) fn is_fault(&self) -> bool {
        let breaks = |it: &Effect| !it.is_outcome() && !matches!(it, Effect::Back(_));
        !self.is_repair && (self.effects.is_empty() || self.effects.iter().any(breaks))
    }

    /// Returns whether it gives back a node, a path or a service that an earlier step took away.
    pub(super) fn gives_back(&self) -> bool {
        let gives = |it: &Effect| {
            matches!(
                it,
                Effect::Back(_) | Effect::Paused(_, false) | Effect::Switched(_, _, true)
            )
        };
        self.is_repair || self.effects.iter().any(gives)
    }

    /// Returns the job that ends these faults.
    fn repair(faults: impl Iterator<Item = Self>) -> Self {
        let mut job = Self {
            is_repair: true,
            ..Self::default()
        };
        for fault in faults {
            job.operations.extend(
                fault
                    .operations
                    .iter()
                    .filter_map(RemoteOperation::opposite),
            );
            job.replaced
                .extend(fault.replaced.iter().filter_map(RemoteOperation::opposite));
            job.effects
                .extend(fault.effects.iter().filter_map(Effect::reversed));
        }
        job
    }
}

#[derive(Clone, Debug)]
struct StandingFault {
    /// The id of the step that has injected it.
    step: usize,
    job: Job,
}

/// Translates the steps of one run, in their order.
#[derive(Debug, Clone)]
pub struct Translator<'b> {
    binding: &'b Binding,
    owners: Owners,
    // The number of partitions so far, which names their firewall rules.
    partitions: u32,
    /// The faults in force, each with the id of its step.
    standing: Vec<StandingFault>,
    /// The roles that a step has brought online, wholly or in part.
    pub(super) started: BTreeSet<GroupId>,
}

impl<'b> Translator<'b> {
    /// Creates the translator for a run that has not begun.
    #[must_use]
    pub fn new(binding: &'b Binding) -> Self {
        Self {
            binding,
            owners: Owners::new(),
            partitions: 0,
            standing: Vec::new(),
            started: BTreeSet::new(),
        }
    }

    /// Returns the job of a step, given the owners at its start.
    ///
    /// # Errors
    /// The step cannot be done on this cluster, or the subject file does not allow it.
    pub fn job(&mut self, id: usize, step: &Step, owners: Owners) -> Result<Job, String> {
        self.owners = owners;
        let mut job = match &step.kind {
            StepKind::Fault(fault) if !fault.may_miss => self.fault(&fault.kind)?,
            StepKind::Do(action, Ending::Succeeds | Ending::Accepted) => self.action(action)?,
            _ => {
                return Err(
                    "`random`, `drill`, `ask`, `try`, `fails` and `refused` are only for labs"
                        .to_owned(),
                );
            }
        };
        match &step.by {
            Some(means) => self.by(&mut job, means)?,
            None if job.needs_means => return Err(NEEDS_MEANS.to_owned()),
            None => {}
        }
        job.operations.iter().try_for_each(|it| self.admit(it))?;
        if !job.is_confined()
            && !job.operations.is_empty()
            && !self.binding.is_windows()
            && let Some(role) = self.binding.unknown_roles().first()
        {
            return Err(format!(
                "it may interrupt {role}, which the file lacks; add that role"
            ));
        }
        if let [Effect::Switched(role, _, true)] = job.effects[..] {
            self.started.insert(role);
        }
        if matches!(step.kind, StepKind::Fault(_)) && !job.is_repair {
            self.standing.push(StandingFault {
                step: id,
                job: job.clone(),
            });
        }
        Ok(job)
    }

    /// Returns the job that ends the fault of a step.
    pub fn heal(&mut self, id: usize) -> Job {
        Job::repair(
            self.standing
                .extract_if(.., |it| it.step == id)
                .map(|it| it.job),
        )
    }

    /// Returns whether a fault is in force that may reach a role at any time, such as one of an
    /// array.
    pub(super) fn has_latent_fault(&self) -> bool {
        let is_prompt = |it: &Effect| matches!(it, Effect::Gone { .. } | Effect::Split(_));
        let mut faults = self.standing.iter().map(|it| &it.job);
        faults.any(|it| it.is_manual() && !it.effects.iter().any(is_prompt))
    }

    /// Returns whether a fault is in force that has to be undone.
    pub(super) fn has_lasting_fault(&self) -> bool {
        let mut faults = self.standing.iter().map(|it| &it.job);
        faults.any(|it| it.is_manual() || it.effects.iter().any(Effect::lasts))
    }

    /// Returns the job that ends all faults and restores these roles, as the rollback does.
    #[must_use]
    pub fn rollback(self, roles: &BTreeSet<GroupId>) -> Job {
        let mut job = Job::repair(self.standing.into_iter().map(|it| it.job));
        job.operations
            .extend(self.binding.restoration(roles, &self.started));
        job
    }

    fn admit(&self, operation: &RemoteOperation) -> Result<(), String> {
        let survey = &self.binding.survey;
        dialect::command(operation, &survey.file).map_err(|why| match operation.is_hook() {
            true => format!("{why}; or add `by` with your own command"),
            false => "no command of ours does this on Pacemaker; add `by` with your own".to_owned(),
        })?;
        if !survey.allows(operation.needs()) {
            return Err(format!(
                "it needs `{}` in `may` of the subject file",
                operation.needs().label()
            ));
        }
        survey
            .for_fault(operation.needs())
            .and_then(|it| it.complaint())
            .map_or(Ok(()), |it| Err(format!("it {it}")))
    }

    fn by(&self, job: &mut Job, means: &Means) -> Result<(), String> {
        let nodes = self.binding.plan.names.of_nodes(job.nodes);
        let fill = |it: &String| it.replace("{node}", &nodes);
        if job.is_repair {
            return Err("give the fault an `undo`, and leave `by` out here".to_owned());
        }
        if job.effects.is_empty() && means.check.is_none() {
            return Err("polls do not show this fault; add a `check` command to `by`".to_owned());
        }
        let lasts = job.effects.iter().any(Effect::lasts);
        if lasts && means.undo.is_none() {
            return Err("`by` needs an `undo`, so that the fault can be rolled back".to_owned());
        }
        let places = match &means.on {
            Some(nodes) => self.members(self.select(nodes)?).map(Some).collect(),
            None => vec![None],
        };
        let manual = |on| {
            RemoteOperation::Manual(ManualStep {
                text: fill(&means.text),
                is_command: means.is_command,
                on,
                undo: means.undo.as_ref().map(fill),
            })
        };
        job.replaced = std::mem::take(&mut job.operations);
        (job.operations, job.check) = (
            places.into_iter().map(manual).collect(),
            means.check.as_ref().map(fill),
        );
        Ok(())
    }

    fn fault(&mut self, fault: &FaultKind) -> Result<Job, String> {
        let by_hand = |effects| Job {
            roles: self.binding.roles.keys().copied().collect(),
            effects,
            needs_means: true,
            ..Job::default()
        };
        Ok(match fault {
            FaultKind::Node { nodes, fault } => self.node_fault(self.select(nodes)?, fault)?,
            _ if fault.is_repair() => {
                return Err("end the fault with `for` or `do: heal`".to_owned());
            }
            FaultKind::Partition(Partition {
                sides: Sides::Between(sides),
                networks: None,
            }) => self.partition(sides)?,
            FaultKind::Nic {
                nics,
                to: UpDown::Down,
            } => {
                let nodes = self.select(&nics.node)?;
                Job {
                    nodes,
                    ..by_hand(vec![Effect::Unplugged(nodes, nics.network.clone())])
                }
            }
            FaultKind::Network { networks, .. } => by_hand(vec![Effect::Unplugged(
                self.binding.plan.all(),
                networks.clone(),
            )]),
            FaultKind::WitnessUnreachable { .. } => by_hand(vec![Effect::WitnessLost]),
            FaultKind::Resource {
                group, resource, ..
            }
            | FaultKind::Product {
                group, resource, ..
            } => Job {
                needs_means: !matches!(
                    fault,
                    FaultKind::Resource {
                        fault: ResourceFault::Fail,
                        ..
                    }
                ),
                ..self.fail(&format!("{group}/{resource}"))?
            },
            _ => by_hand(Vec::new()),
        })
    }

    fn partition(&mut self, sides: &[Selector]) -> Result<Job, String> {
        let sides = sides
            .iter()
            .map(|it| self.select(it))
            .collect::<Result<Vec<_>, _>>()?;
        let members = Vec::from_iter(sides.iter().map(|it| self.members(*it).collect()));
        let lost = sides
            .iter()
            .copied()
            .min_by_key(|it| it.len())
            .unwrap_or_default();
        self.partitions += 1;
        let operations = self
            .binding
            .survey
            .partition(self.partitions, &members, &|_| true)
            .map_err(|why| why.to_string())?;
        Ok(Job {
            operations,
            lost,
            roles: self.binding.roles.keys().copied().collect(),
            effects: vec![Effect::Split(self.binding.plan.all())],
            ..Job::default()
        })
    }

    fn node_fault(&mut self, nodes: NodeSet, fault: &NodeFault) -> Result<Job, String> {
        let (turn, returns, is_sudden) = match fault {
            NodeFault::PowerOn => return Ok(self.power_on(nodes)),
            NodeFault::PowerOff => (Some(NodeAction::PowerOff), false, true),
            NodeFault::Reboot => (Some(NodeAction::Reboot), true, false),
            NodeFault::StopService => (Some(NodeAction::Stop), false, false),
            NodeFault::KillService => (Some(NodeAction::Kill), true, true),
            NodeFault::Crash => (None, true, true),
            NodeFault::Pause => (None, false, true),
            NodeFault::ShutDown => (None, false, false),
            _ => return Err(NEVER.to_owned()),
        };
        let mut job = self.on_nodes(nodes, turn, Effect::Gone { nodes, returns });
        job.roles = self.roles_on(nodes);
        job.lost = if is_sudden { nodes } else { NodeSet::EMPTY };
        Ok(job)
    }

    fn power_on(&mut self, nodes: NodeSet) -> Job {
        let ended = Job::repair(
            self.standing
                .extract_if(.., |it| {
                    !it.job.nodes.is_empty() && it.job.nodes.difference(nodes).is_empty()
                })
                .map(|it| it.job),
        );
        match ended.operations.is_empty() {
            true => Job {
                is_repair: true,
                ..self.on_nodes(nodes, Some(NodeAction::PowerOn), Effect::Back(nodes))
            },
            false => ended,
        }
    }

    fn on_nodes(&self, nodes: NodeSet, turn: Option<NodeAction>, effect: Effect) -> Job {
        // Otherwise an earlier move would bring its role back when the node returns.
        let unpin = turn
            .filter(|it| {
                self.binding.survey.file.kind == ClusterKind::Pacemaker
                    && *it == NodeAction::DrainAndWait
            })
            .map(|_| RemoteOperation::Unpin);
        let operations = self
            .members(nodes)
            .filter_map(|it| Some(RemoteOperation::Node(it, turn?)))
            .chain(unpin)
            .collect();
        Job {
            operations,
            effects: vec![effect],
            nodes,
            needs_means: turn.is_none(),
            ..Job::default()
        }
    }

    fn roles_on(&self, nodes: NodeSet) -> BTreeSet<GroupId> {
        self.owners
            .iter()
            .filter(|(_, owner)| nodes.contains(**owner))
            .map(|(role, _)| *role)
            .collect()
    }

    fn select(&self, nodes: &Selector) -> Result<NodeSet, String> {
        Ok(self
            .binding
            .select(nodes, &self.owners)?
            .into_iter()
            .collect())
    }

    fn members(&self, nodes: NodeSet) -> impl Iterator<Item = Member> {
        nodes
            .iter()
            .filter_map(|it| self.binding.members.get(&it).cloned())
    }

    fn action(&mut self, action: &Action) -> Result<Job, String> {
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

    fn fail(&self, path: &str) -> Result<Job, String> {
        let (id, role, resource) = self.object(path)?;
        let resource = resource.unwrap_or_default();
        let nodes = NodeSet::from_iter(self.owners.get(&id).copied());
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
        let names = &self.binding.plan.names;
        let (group, resource) = path.split_once('/').unwrap_or((path, ""));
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
