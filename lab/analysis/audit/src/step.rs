//! Builds the steps that the audit plays, and writes them into lab files.

use admin_api::snapshot::ResourceInfo;
use admin_api::{Kind, ObjectRef, Operation, Snapshot, StartOption, Value};
pub(crate) use lab_file::model::SimpleStep as Step;
use lab_file::model::{
    Action, CallEffect, CallFault, FaultKind, LunFault, LunRef, NicSelector, NodeFault, Partition,
    Selector, Sides, UpDown,
};
use lab_file::write;

/// Returns an overlay of a lab file that adds `steps` to its scenario. More items may follow.
pub(crate) fn overlay<'s>(steps: impl IntoIterator<Item = &'s Step>) -> String {
    let steps = write::steps(steps.into_iter().map(Step::yaml));
    format!("+scenario:\n{steps}")
}

pub(crate) fn name(name: &str) -> Selector {
    Selector::Name(name.to_owned())
}

pub(crate) fn on_nodes(nodes: Selector, fault: NodeFault) -> Step {
    FaultKind::Node { nodes, fault }.into()
}

pub(crate) fn partition(inside: Selector, outside: Selector) -> Step {
    let sides = Sides::Between(vec![inside, outside]);
    FaultKind::Partition(Partition {
        sides,
        networks: None,
    })
    .into()
}

pub(crate) fn adapter_down(node: &str, network: &str) -> Step {
    let nics = NicSelector {
        node: name(node),
        network: name(network),
    };
    FaultKind::Nic {
        nics,
        to: UpDown::Down,
    }
    .into()
}

/// `disk` is `ARRAY/LUN`.
pub(crate) fn on_disk(disk: &str, fault: LunFault) -> Step {
    FaultKind::Lun {
        lun: LunRef::of(disk),
        fault,
    }
    .into()
}

/// Returns the fault after which a resource does not work on these nodes.
pub(crate) fn broken_on(group: String, resource: String, nodes: Selector) -> Step {
    let fault = CallFault {
        effect: CallEffect::Fail,
        entry: None,
        on: Some(nodes),
    };
    FaultKind::Calls {
        group,
        resource,
        fault,
    }
    .into()
}

pub(crate) fn witness_unreachable(from: Selector) -> Step {
    FaultKind::WitnessUnreachable { from, named: None }.into()
}

/// Returns the step that takes the witness away, if the cluster has one.
pub(crate) fn witness_fault(snapshot: &Snapshot) -> Option<Step> {
    Some(match &snapshot.witness()?.disk {
        Some(disk) => on_disk(disk, LunFault::Offline),
        None => witness_unreachable(Selector::All),
    })
}

pub(crate) fn operate(operation: Operation) -> Step {
    Action::Operation(operation).into()
}

pub(crate) fn start(nodes: Selector, option: StartOption) -> Step {
    let start = |name| Operation::StartNodes {
        nodes: vec![name],
        option: Some(option),
        service_switch: None,
    };
    Action::selected(nodes, start).into()
}

pub(crate) fn stop(node: &str) -> Step {
    Action::selected(name(node), |name| Operation::StopNodes {
        nodes: vec![name],
    })
    .into()
}

pub(crate) fn drain(nodes: Selector) -> Step {
    Action::selected(nodes, |node| Operation::DrainNode { node, to: None }).into()
}

pub(crate) fn resume(nodes: Selector) -> Step {
    let resume = |node| Operation::ResumeNode {
        node,
        failback: false,
        by_policy: false,
    };
    Action::selected(nodes, resume).into()
}

pub(crate) fn online_role(role: &str) -> Step {
    operate(Operation::OnlineGroup {
        group: role.to_owned(),
    })
}

pub(crate) fn offline_role(role: &str) -> Step {
    operate(Operation::OfflineGroup {
        group: role.to_owned(),
    })
}

pub(crate) fn online(resource: &ResourceInfo) -> Step {
    operate(Operation::OnlineResource {
        resource: path(resource),
    })
}

pub(crate) fn move_role(role: &str, to: Option<&String>) -> Step {
    operate(Operation::move_group(role.to_owned(), to.cloned()))
}

pub(crate) fn fail_over(role: &str, to: &str, allow_data_loss: bool) -> Step {
    operate(Operation::FailOverAvailabilityGroup {
        group: role.to_owned(),
        to: to.to_owned(),
        allow_data_loss,
    })
}

/// Returns the step that adds possible owners to a resource.
pub(crate) fn allow(resource: &ResourceInfo, nodes: Selector) -> Step {
    let allow = |name| Operation::SetPossibleOwners {
        resource: path(resource),
        nodes: vec![name],
        remove: false,
    };
    Action::selected(nodes, allow).into()
}

/// Returns the step that sets a property of an object; the cluster needs no `object`.
pub(crate) fn set(kind: Kind, object: Option<&str>, property: &str, value: impl ToString) -> Step {
    operate(Operation::SetProperty {
        target: ObjectRef {
            kind,
            name: object.map(str::to_owned),
        },
        name: property.to_owned(),
        value: Value::Text(value.to_string()),
    })
}

/// Returns the name of a resource in an operation.
pub(crate) fn path(resource: &ResourceInfo) -> String {
    format!("{}/{}", resource.group, resource.name)
}
