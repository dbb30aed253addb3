//! Carries out the operations of a failover test on a simulated cluster, as the agent for Windows
//! does with cmdlets.

use std::collections::{BTreeMap, VecDeque};

use admin_api::{MigrationType, Operation};
use base::{GroupId, GroupState, NodeId, NodeState, ResourceState, Timestamp};
use lab_backend::machines;
use lab_session::Session;
use lab_session::operation::Underway;
use real_cluster::environment::{
    FaultProbe, Member, NodeAction, RemoteOperation, Role, RoleCommand, RoleKind,
};

use crate::status::role_name;

/// A part of a command, which begins when the one before has ended.
#[derive(Debug)]
enum Part {
    Operate(Operation),
    /// Waits until the role is not pending.
    Rest(GroupId),
    /// Moves the role unless it is there.
    Return(GroupId, Role, Member),
    /// Starts or stops a resource unless it has that state.
    Switch(GroupId, String, bool),
    /// Fails unless the role is on this node.
    Check(GroupId, Member),
}

/// A command that is being carried out.
#[derive(Debug, Default)]
pub(crate) struct Command {
    parts: VecDeque<Part>,
    underway: Option<Underway>,
    output: String,
    error: Option<String>,
}

/// The firewall rules of partitions, each by its node.
#[derive(Debug, Default)]
pub(crate) struct Firewalls {
    rules: BTreeMap<String, lab_environment::FaultId>,
}

/// The holder of each node's lock, and when that was renewed.
#[derive(Debug, Default)]
pub(crate) struct Locks(BTreeMap<String, (String, Timestamp)>);

impl Locks {
    pub(crate) fn holder(&self, node: &str, now: Timestamp) -> &str {
        let lock = self
            .0
            .get(node)
            .filter(|it| now < it.1 + real_cluster::LOCK_TIME);
        lock.map_or("", |it| &it.0)
    }

    pub(crate) fn take(&mut self, node: &str, holder: &str, now: Timestamp) -> String {
        if ["", holder].contains(&self.holder(node, now)) {
            self.0.insert(node.to_owned(), (holder.to_owned(), now));
        }
        self.holder(node, now).to_owned()
    }

    pub(crate) fn renew(&mut self, node: &str, holder: &str, now: Timestamp) {
        if let Some(lock) = self.0.get_mut(node).filter(|it| it.0 == holder) {
            lock.1 = now;
        }
    }

    pub(crate) fn release(&mut self, node: &str, holder: &str) {
        self.0.retain(|name, it| name != node || it.0 != holder);
    }
}

impl Command {
    pub(crate) fn begin(
        session: &mut Session,
        firewalls: &mut Firewalls,
        operation: &RemoteOperation,
    ) -> Self {
        let mut command = Self::default();
        match operation {
            RemoteOperation::Role(role, what) => {
                command.parts = of_role(session, role, what).into()
            }
            RemoteOperation::Node(node, turn) => command
                .parts
                .extend(of_node(session, node, *turn).map(Part::Operate)),
            RemoteOperation::Verify(node, FaultProbe::Boot) => {
                command.output = session
                    .world()
                    .machine(id(session, node))
                    .unwrap()
                    .boots
                    .to_string();
            }
            RemoteOperation::Verify(node, FaultProbe::Cut(..))
                if !firewalls.rules.contains_key(&node.name) =>
            {
                command.error = Some("the firewall rule is not active".to_owned());
            }
            RemoteOperation::Cut { node, from, .. } => firewalls.cut(session, node, from),
            RemoteOperation::Reconnect { node, .. } => firewalls.reconnect(session, node),
            RemoteOperation::Verify(..)
            | RemoteOperation::Expire { .. }
            | RemoteOperation::Manual(_) => {}
            other => panic!("a failover test does not send {other:?}"),
        }
        command
    }

    /// Goes on as far as possible, and returns the output or the first error at the end.
    pub(crate) fn poll(&mut self, session: &mut Session) -> Option<Result<String, String>> {
        loop {
            if let Some(underway) = &mut self.underway {
                let error = underway.poll(session.world_mut())?.error();
                (self.error, self.underway) = (self.error.take().or(error), None);
            }
            let state = |role| session.observer().group(role);
            let operation = match self.parts.pop_front() {
                None => return Some(self.error.take().map_or(Ok(self.output.clone()), Err)),
                Some(Part::Rest(role)) if state(role).state == Some(GroupState::Pending) => {
                    self.parts.push_front(Part::Rest(role));
                    return None;
                }
                Some(Part::Operate(operation)) => operation,
                Some(Part::Return(group, role, to))
                    if state(group).owner() != Some(id(session, &to)) =>
                {
                    moving(session, group, &role, Some(&to))
                }
                Some(Part::Switch(role, name, on)) if is_online(session, role, &name) != on => {
                    switch(
                        format!("{}/{name}", session.world().plan.names.of_group(role)),
                        on,
                    )
                }
                Some(Part::Check(role, node))
                    if state(role).owner() != Some(id(session, &node)) =>
                {
                    self.error
                        .get_or_insert(format!("the role is not on {}", node.name));
                    continue;
                }
                Some(_) => continue,
            };
            match session.operate(&operation) {
                Ok(underway) => self.underway = Some(underway),
                Err(why) => drop(self.error.get_or_insert(why.to_string())),
            }
        }
    }
}

impl Firewalls {
    /// A rule cuts only its own node off from the addresses that it names.
    fn cut(&mut self, session: &mut Session, node: &Member, from: &[String]) {
        let machines = session.world().plan.members.iter().map(|it| &it.machine);
        let others = machines.filter(|it| from.contains(&it.adapters[0].1.to_string()));
        let own = &node.name;
        let others = Vec::from_iter(others.map(|it| it.name.as_str())).join(", ");
        inject(
            session,
            &format!("{{ partition: {{ between: [[{own}], [{others}]] }} }}"),
        );
        let fault = session.world().log.active_faults().last().unwrap().0;
        self.rules.insert(own.clone(), fault);
    }

    fn reconnect(&mut self, session: &mut Session, node: &Member) {
        if let Some(fault) = self.rules.remove(&node.name) {
            lab_backend::faults::heal(session.world_mut(), fault);
        }
    }

    pub(crate) fn is_open(&self) -> bool {
        self.rules.is_empty()
    }
}

pub(crate) fn inject(session: &mut Session, fault: &str) {
    let fault = session.parse_fault(fault).unwrap();
    session.fault(&fault).unwrap();
}

fn id(session: &Session, node: &Member) -> NodeId {
    session.world().plan.names.node(&node.name).unwrap()
}

fn is_online(session: &Session, role: GroupId, resource: &str) -> bool {
    let names = &session.world().plan.names;
    let resource = names.resource(&names.of_group(role), resource).unwrap();
    session.observer().resource(resource).state() == Some(ResourceState::Online)
}

fn switch(resource: String, on: bool) -> Operation {
    match on {
        true => Operation::OnlineResource { resource },
        false => Operation::OfflineResource { resource },
    }
}

fn moving(session: &Session, id: GroupId, role: &Role, to: Option<&Member>) -> Operation {
    let group = session.world().plan.names.of_group(id);
    let to = to.map(|it| it.name.clone());
    match role.kind {
        RoleKind::Guest if session.observer().group(id).state == Some(GroupState::Online) => {
            Operation::MigrateVirtualMachine {
                group,
                to,
                migration: MigrationType::Live,
            }
        }
        RoleKind::Replicated => Operation::FailOverAvailabilityGroup {
            group,
            to: to.unwrap(),
            allow_data_loss: false,
        },
        _ => Operation::move_group(group, to),
    }
}

fn of_role(session: &Session, role: &Role, command: &RoleCommand) -> Vec<Part> {
    let world = session.world();
    let mut groups = world.plan.model.groups.keys().copied();
    let id = groups
        .find(|it| role_name(world, *it) == role.name)
        .unwrap();
    let group = world.plan.names.of_group(id);
    vec![Part::Operate(match command {
        RoleCommand::Move(to) => moving(session, id, role, to.as_ref()),
        RoleCommand::Switch(None, true) => Operation::OnlineGroup { group },
        RoleCommand::Switch(None, false) => Operation::OfflineGroup { group },
        RoleCommand::Switch(Some(name), on) => switch(format!("{group}/{name}"), *on),
        RoleCommand::Fail(name) => Operation::FailResource {
            resource: format!("{group}/{name}"),
        },
        RoleCommand::Revive(_) => panic!("only Pacemaker needs {command:?}"),
        RoleCommand::Restore {
            owner,
            online,
            offline,
        } => {
            let mut parts = vec![
                Part::Rest(id),
                Part::Return(id, role.clone(), owner.clone()),
            ];
            parts.extend(online.iter().map(|it| Part::Switch(id, it.clone(), true)));
            parts.push(Part::Check(id, owner.clone()));
            parts.extend(offline.iter().map(|it| Part::Switch(id, it.clone(), false)));
            return parts;
        }
    })]
}

/// Acts on a node's machine, or returns the operation for the cluster.
fn of_node(session: &mut Session, member: &Member, turn: NodeAction) -> Option<Operation> {
    let id = id(session, member);
    let node = member.name.clone();
    let resume = |node, failback| Operation::ResumeNode {
        node,
        failback,
        by_policy: false,
    };
    let is_paused = session.observer().node(id).state == NodeState::Paused;
    let world = session.world_mut();
    match turn {
        NodeAction::Pause => return Some(Operation::PauseNode { node }),
        NodeAction::Drain | NodeAction::DrainAndWait => {
            return Some(Operation::DrainNode { node, to: None });
        }
        NodeAction::Resume => return Some(resume(node, false)),
        NodeAction::FailBack => return Some(resume(node, true)),
        NodeAction::Unpause => return is_paused.then(|| resume(node, false)),
        NodeAction::Stop | NodeAction::StopCluster => {
            return Some(Operation::StopNodes { nodes: vec![node] });
        }
        NodeAction::Start if world.live().contains(id) => {}
        NodeAction::Start => machines::start(world, id),
        NodeAction::Readmit => machines::start_with(world, id, base::StartMode::ClearQuarantine),
        NodeAction::Kill => machines::kill_service(world, id),
        NodeAction::Reboot => machines::reboot(world, id),
        NodeAction::PowerOff => machines::power_off(world, id),
        NodeAction::PowerOn => machines::power_on(world, id),
    }
    None
}
