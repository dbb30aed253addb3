//! The commands that no other part of the swarm draws: on resources, moves with options, control
//! codes, reads, and objects that come and go.
//!
//! What is created, linked and deleted lives in a group of its own, so that the groups of the lab
//! can still recover. Seeds with forced quorum have none of these commands: two partitions would
//! give the same numbers to different objects.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{GroupId, NodeId, ResourceId, Rng};
use middle::database::Value;
use plan::Plan;
use surroundings::{Fault, MachineFault};
use top::api::fault_domains::FaultDomainChange;
use top::api::{AdminCommand, MoveRules, Object};
use top::rcm::model::{GroupSettings, ResourceSettings};
use top::restype::{ResourceKind, Runner};

use super::draw::QUIET;
use super::{Act, AdminAction};

const STREAM: u64 = 0x460;
/// The name of the group and of the resource type that are created and deleted.
const SCRATCH: &str = "scratch";
const SCRATCH_RESOURCES: [&str; 2] = ["first", "second"];
/// CLUSCTL_RESOURCE_GET_NAME.
const RESOURCE_CODE: u32 = 0x0100_0029;
/// CLUSCTL_RESOURCE_TYPE_GET_CHARACTERISTICS.
const TYPE_CODE: u32 = 0x0200_0005;
/// CLUSCTL_CLUSTER_GET_GUM_LOCK_OWNER.
const CLUSTER_CODE: u32 = 0x0700_02B9;

/// What a command does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    QueueMove,
    MoveWithRules,
    DrainTo,
    SwitchResource,
    Maintenance,
    Control,
    Read,
    PrivateProperty,
    PlaceStorage,
    RemoveSites,
    ScratchGroup,
    ScratchResource,
    ScratchDependency,
    ScratchOwner,
    ScratchType,
}

const KINDS: [Kind; 15] = [
    Kind::QueueMove,
    Kind::MoveWithRules,
    Kind::DrainTo,
    Kind::SwitchResource,
    Kind::Maintenance,
    Kind::Control,
    Kind::Read,
    Kind::PrivateProperty,
    Kind::PlaceStorage,
    Kind::RemoveSites,
    Kind::ScratchGroup,
    Kind::ScratchResource,
    Kind::ScratchDependency,
    Kind::ScratchOwner,
    Kind::ScratchType,
];

/// One command of a plan. Each kind uses the fields that it needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Command {
    kind: Kind,
    nodes: [NodeId; 2],
    group: GroupId,
    resource: ResourceId,
    /// Chooses among the variants of a kind.
    flags: [bool; 3],
}

impl Command {
    /// The command for the cluster as it is now; nothing if its object does not exist.
    pub(super) fn command(self, plan: &Plan) -> Option<AdminCommand> {
        let (
            Self {
                group, resource, ..
            },
            [node, other],
        ) = (self, self.nodes);
        let (object, to, input) = (Object::Resource { resource }, Some(node), Vec::new());
        Some(match (self.kind, self.flags) {
            (Kind::QueueMove, _) => AdminCommand::QueueMove { group, to },
            (Kind::MoveWithRules, [ignores_lock, returns, ignores_affinity]) => {
                let rules = MoveRules {
                    ignores_lock,
                    returns,
                    ignores_affinity,
                };
                AdminCommand::MoveGroupBy { group, to, rules }
            }
            (Kind::DrainTo, _) => AdminCommand::DrainTo { node, to: other },
            (Kind::SwitchResource, [true, true, _]) => AdminCommand::OnlineGroup { group },
            (Kind::SwitchResource, [true, ..]) => AdminCommand::OnlineResource { resource },
            (Kind::SwitchResource, [_, true, _]) => AdminCommand::OfflineGroup { group },
            (Kind::SwitchResource, _) => AdminCommand::OfflineResource { resource },
            (Kind::Maintenance, [on, ..]) => AdminCommand::SetMaintenanceMode {
                resource,
                on,
                at: None,
            },
            (Kind::Control, [true, ..]) => AdminCommand::ControlResource {
                resource,
                code: RESOURCE_CODE,
                input,
            },
            (Kind::Control, [_, true, _]) => {
                let label = plan.model.resources.get(&resource)?.type_name().to_owned();
                AdminCommand::ControlType {
                    label,
                    code: TYPE_CODE,
                    input,
                }
            }
            (Kind::Control, _) => AdminCommand::ControlCluster {
                code: CLUSTER_CODE,
                input,
            },
            (Kind::Read, [true, true, _]) => AdminCommand::ListObjects,
            (Kind::Read, [true, ..]) => AdminCommand::ListProperties { object },
            (Kind::Read, [_, true, own]) => AdminCommand::Describe { own },
            (Kind::Read, _) => AdminCommand::GetProperty {
                object,
                name: "StatusInformation".to_owned(),
            },
            (Kind::PrivateProperty, [create, ..]) => {
                let (name, value) = (SCRATCH.to_owned(), create.then_some(Value::Dword(1)));
                AdminCommand::SetPrivate {
                    object,
                    name,
                    value,
                    create,
                }
            }
            (Kind::PlaceStorage, _) => AdminCommand::PlaceAvailableStorage { to },
            (Kind::RemoveSites, [all, ..]) => {
                let change = if all {
                    FaultDomainChange::Replace(Vec::new())
                } else {
                    FaultDomainChange::Delete("east".to_owned())
                };
                AdminCommand::ChangeFaultDomains { change }
            }
            (Kind::ScratchType, [true, ..]) => {
                let [name, display_name, dll] = [SCRATCH; 3].map(str::to_owned);
                AdminCommand::CreateResourceType {
                    name,
                    display_name,
                    dll,
                }
            }
            (Kind::ScratchType, _) => AdminCommand::DeleteResourceType {
                name: SCRATCH.to_owned(),
            },
            (
                Kind::ScratchGroup
                | Kind::ScratchResource
                | Kind::ScratchDependency
                | Kind::ScratchOwner,
                _,
            ) => self.of_scratch_group(plan)?,
        })
    }

    /// Creates what the command needs if that is missing, so that most draws have an effect.
    fn of_scratch_group(self, plan: &Plan) -> Option<AdminCommand> {
        let Some(group) = scratch_group(plan) else {
            let settings = Box::new(GroupSettings::new(SCRATCH, &plan.defaults));
            return Some(AdminCommand::CreateGroup {
                settings,
                resources: BTreeMap::new(),
            });
        };
        let ([adds, ..], node) = (self.flags, self.nodes[0]);
        if self.kind == Kind::ScratchGroup {
            return self
                .flags
                .iter()
                .all(|flag| *flag)
                .then(|| delete_scratch_group(plan))?;
        }
        let find = |name| {
            plan.model
                .of_group(group)
                .find(|(_, settings)| settings.name == name)
                .map(|(id, _)| id)
        };
        let [Some(provider), Some(resource)] = SCRATCH_RESOURCES.map(find) else {
            let name = SCRATCH_RESOURCES
                .into_iter()
                .find(|name| find(name).is_none())?;
            let settings = ResourceSettings::bare(name, group, program_type(), &plan.defaults);
            return Some(AdminCommand::CreateResource {
                settings: Box::new(settings),
            });
        };
        Some(match (self.kind, adds) {
            (Kind::ScratchDependency, true) => AdminCommand::AddDependency { resource, provider },
            (Kind::ScratchDependency, false) => {
                AdminCommand::RemoveDependency { resource, provider }
            }
            (Kind::ScratchOwner, true) => AdminCommand::AddPossibleOwner { resource, node },
            (Kind::ScratchOwner, false) => AdminCommand::RemovePossibleOwner { resource, node },
            (_, true) => AdminCommand::OnlineGroup { group },
            (_, false) => AdminCommand::DeleteResource { resource },
        })
    }

    /// For the printed plan.
    pub(super) fn words(self, plan: Option<&Plan>) -> String {
        let what = match self.kind {
            Kind::ScratchGroup => "existence",
            Kind::ScratchResource => "resources",
            Kind::ScratchDependency => "dependencies",
            Kind::ScratchOwner => "possible owners",
            _ => {
                let words = |plan: &Plan| {
                    Some(play::words::command_text(&self.command(plan)?, &plan.names))
                };
                return plan.and_then(words).unwrap_or_else(|| "nothing".to_owned());
            }
        };
        format!("change the {what} of group {SCRATCH}")
    }
}

/// The command with which the cluster can recover from this one, if it needs any.
pub(super) fn undo(command: &AdminCommand) -> Option<AdminCommand> {
    match *command {
        AdminCommand::RemovePossibleOwner { resource, node } => {
            Some(AdminCommand::AddPossibleOwner { resource, node })
        }
        _ => None,
    }
}

/// The resource type that runs a program, which needs no other resource.
pub(super) fn program_type() -> &'static str {
    let mut kinds = ResourceKind::ALL.iter();
    let kind = kinds.find(|kind| matches!(kind.runner(), Runner::Program { .. }));
    kind.map_or("", |kind| kind.label())
}

fn scratch_group(plan: &Plan) -> Option<GroupId> {
    let mut groups = plan.model.groups.iter();
    groups.find_map(|(id, settings)| (settings.name == SCRATCH).then_some(*id))
}

fn delete_scratch_group(plan: &Plan) -> Option<AdminCommand> {
    scratch_group(plan).map(|group| AdminCommand::DeleteGroup {
        group,
        with_resources: true,
    })
}

/// Appends commands to the acts of one seed in four, and now and then a stop of the whole cluster.
pub(super) fn draw(seed: u64, plan: &Plan, length: Duration, acts: &mut Vec<(Duration, Act)>) {
    let mut rng = Rng::new(seed, STREAM);
    let is_forced =
        |(_, act): &(Duration, Act)| matches!(act, Act::AdminAction(AdminAction::ForceQuorum(_)));
    if rng.below(4) != 0 || acts.iter().any(is_forced) {
        return;
    }
    let mut at = QUIET;
    loop {
        at += Duration::from_millis(rng.between(200, 60_000));
        if at >= length {
            return;
        }
        acts.extend(pick(plan, &mut rng).map(|act| (at, act)));
    }
}

fn pick(plan: &Plan, rng: &mut Rng) -> Option<Act> {
    let nodes: Vec<NodeId> = plan.all().iter().collect();
    if rng.below(40) == 0 {
        let stop = |node| Fault::Machine(node, MachineFault::StopService);
        let lasts = Duration::from_millis(rng.between(1_000, 120_000));
        return Some(Act::Break {
            faults: nodes.into_iter().map(stop).collect(),
            lasts,
        });
    }
    let resources: Vec<_> = plan.model.resources.iter().collect();
    let (resource, settings) = *rng.pick(&resources)?;
    Some(Act::AdminAction(AdminAction::Command(Command {
        kind: *rng.pick(&KINDS)?,
        nodes: [*rng.pick(&nodes)?, *rng.pick(&nodes)?],
        group: settings.group,
        resource: *resource,
        flags: [(); 3].map(|()| rng.chance(500_000)),
    })))
}
