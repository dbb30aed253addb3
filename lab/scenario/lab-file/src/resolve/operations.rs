//! Converts steps to operations of the administration API. Checks that depend on the cluster's
//! state are left to the running cluster.

use admin_api::{FaultDomain, FaultDomainKind, Operation};
use base::{Feature, Generation, QuorumModel};

use super::cluster::{self, witness_of};
use super::scenario;
use super::selector::{Domain, Selecting};
use crate::diagnostic::Diagnostic;
use crate::model::core::AVAILABLE_STORAGE;
use crate::model::{Action, Lab, Selector, Witness};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{
    AnyScalar, At, Decoder, LunName, ModelKeyword, Name, ObjectName, ResourceName, SelectorSpec,
    Text, WitnessSpec,
};

/// Checks a node selector, then calls [`Action::selected`].
pub(super) fn on_nodes(
    nodes: &SelectorSpec,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
    operation: impl FnOnce(String) -> Operation,
) -> Option<Action> {
    Some(Action::selected(
        cx.check(nodes, Domain::Nodes, decoder),
        operation,
    ))
}

/// Builds an action on a group.
pub(super) fn on_group(
    group: &At<ObjectName>,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
    operation: impl FnOnce(String) -> Operation,
) -> Option<Action> {
    Some(Action::Operation(operation(cx.group(group, decoder)?)))
}

/// Builds an action on a resource; `operation` gets its [`path`].
pub(super) fn on_resource(
    resource: &At<ResourceName>,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
    operation: impl FnOnce(String) -> Operation,
) -> Option<Action> {
    Some(Action::Operation(operation(path(resource, cx, decoder)?)))
}

/// Resolves a resource name to `GROUP/RESOURCE`.
pub(super) fn path(
    resource: &At<ResourceName>,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<String> {
    let (group, name) = scenario::resource(resource, cx, decoder)?;
    Some(format!("{group}/{name}"))
}

/// Builds the action that moves a group. `flags` are the options of the move, each with its key in
/// the lab file. The option `queue` excludes the others.
pub(super) fn move_group(
    group: &At<ObjectName>,
    to: Option<&SelectorSpec>,
    flags: [(&str, Option<At<bool>>); 4],
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Action> {
    let group = cx.group(group, decoder)?;
    let to = to.map(|to| cx.check(to, Domain::Nodes, decoder));
    let flags = flags.map(|(key, at)| at.filter(|it| it.value).map(|it| (key, it.span)));
    let [queue, ignore_lock, return_on_error, ignore_anti_affinity] = flags.map(|it| it.is_some());
    let mut given = flags.into_iter().flatten();
    if let Some((key, span)) = given.next() {
        cluster::since(
            Generation::V2012,
            &format!("`{key}`"),
            span,
            cx.lab,
            decoder,
        );
        if let Some((other, _)) = given.next().filter(|_| queue) {
            let message = format!("`queue` cannot be combined with `{other}`");
            decoder.sink.error(Rule::BadStep, span, message);
            return None;
        }
    }
    let operation = |to| Operation::MoveGroup {
        group,
        to,
        queue,
        ignore_lock,
        return_on_error,
        ignore_anti_affinity,
    };
    Some(match to {
        Some(to) => Action::selected(to, |it| operation(Some(it))),
        None => Action::Operation(operation(None)),
    })
}

pub(super) fn resume(
    nodes: Selector,
    failback: bool,
    by_policy: Option<At<bool>>,
    decoder: &mut Decoder<'_>,
) -> Option<Action> {
    let by_policy = by_policy.filter(|it| it.value);
    if let Some(given) = by_policy.as_ref().filter(|_| !failback) {
        let message = "`by-policy` needs `failback: true`";
        decoder.sink.error(Rule::BadStep, given.span, message);
        return None;
    }
    Some(Action::selected(nodes, |node| Operation::ResumeNode {
        node,
        failback,
        by_policy: by_policy.is_some(),
    }))
}

/// Makes an operation a request to one node.
pub(super) fn sent_via(
    action: Action,
    node: &At<Name>,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Action> {
    let (Action::Operation(operation) | Action::Request { operation, .. }) = action else {
        let message = "`via` does not go with this action; one that names a node goes to its side";
        decoder.sink.error(Rule::BadStep, node.span, message);
        return None;
    };
    let is_known = cx.scope.nodes.check(&node.value.0, node.span, decoder);
    is_known.then(|| Action::Request {
        operation,
        via: Some(node.value.0.clone()),
    })
}

pub(super) fn add_disk(
    lun: &At<LunName>,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Action> {
    let lun = cluster::lun(&lun.value, lun.span, cx.lab, &cx.scope.arrays, decoder)?;
    let disk = lun.to_string();
    Some(Action::Operation(Operation::AddDisk { disk }))
}

pub(super) fn volume(
    disk: &At<ResourceName>,
    shared: bool,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Action> {
    // For `add-volume`, the disk's group defaults to Available Storage. The step moves the disk to
    // a new group, so the disk's name is known in two groups and would be ambiguous without one of
    // them.
    let mut disk = disk.clone();
    if shared {
        let group = &mut disk.value.group;
        group.get_or_insert_with(|| AVAILABLE_STORAGE.to_owned());
    }
    on_resource(&disk, cx, decoder, |resource| match shared {
        true => Operation::AddSharedVolume { resource },
        false => Operation::RemoveSharedVolume { resource },
    })
}

pub(super) fn create_fault_domain(
    name: At<Text>,
    kind: FaultDomainKind,
    parent: Option<At<Text>>,
) -> Action {
    let domain = FaultDomain {
        name: name.value.0,
        kind,
        parent: parent.map(|it| it.value.0),
        description: None,
        location: None,
    };
    Action::Operation(Operation::CreateFaultDomain { domain })
}

pub(super) fn set_fault_domain(
    name: At<Text>,
    parent: Option<At<AnyScalar>>,
    rename: Option<At<Text>>,
) -> Action {
    Action::Operation(Operation::SetFaultDomain {
        name: name.value.0,
        new_name: rename.map(|it| it.value.0),
        parent: parent.map(|it| it.value.0),
        description: None,
        location: None,
    })
}

pub(super) fn delete_fault_domain(name: At<Text>) -> Action {
    let name = name.value.0;
    Action::Operation(Operation::DeleteFaultDomain { name })
}

pub(super) fn quorum(
    witness: &WitnessSpec,
    model: Option<&At<ModelKeyword>>,
    span: Span,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Action {
    let witness = witness_of(witness, cx.lab, cx.scope, decoder);
    let is_disk = matches!(witness, Witness::Disk(_));
    check_witness_change(&witness, span, cx.lab, decoder);
    let disk_only = model.is_some_and(|at| at.value.model() == QuorumModel::DiskOnly);
    if let Some(model) = model.filter(|_| !(disk_only && is_disk)) {
        let message = "`model` can only be `disk-only` here, and that needs a disk witness";
        let problem = Diagnostic::error(Rule::QuorumModel, model.span, message);
        decoder
            .sink
            .report(problem.hint("leave `model` out: it follows from the witness"));
    }
    let witness = witness.into();
    Action::Operation(Operation::SetQuorum { witness, disk_only })
}

/// Checks a witness change against the rules of Windows Server 2003, which the cluster would
/// enforce only at run time.
fn check_witness_change(to: &Witness, span: Span, lab: &Lab, decoder: &mut Decoder<'_>) {
    let cluster = &lab.cluster;
    let replaces = matches!(to, Witness::Disk(_)) && cluster.quorum.model == QuorumModel::DiskOnly;
    if cluster.generation.has(Feature::QuorumDevice) && !replaces {
        let message =
            "in 2003 the only quorum change is to replace a quorum disk with another disk";
        decoder.sink.error(Rule::BadStep, span, message);
    }
}

/// Parses a boolean: `true`, `on`, `yes` or `1`, or their opposites.
pub(super) fn parse_bool(at: &At<AnyScalar>, decoder: &mut Decoder<'_>) -> Option<bool> {
    let truth = match at.value.0.to_ascii_lowercase().as_str() {
        "true" | "on" | "yes" | "1" => Some(true),
        "false" | "off" | "no" | "0" => Some(false),
        _ => None,
    };
    if truth.is_none() {
        let message = format!("`value` must be true or false here, not `{}`", at.value.0);
        decoder.sink.error(Rule::BadStep, at.span, message);
    }
    truth
}

/// Parses `property` as the page number of a volume; the default is 0.
pub(super) fn page(property: Option<&At<AnyScalar>>, decoder: &mut Decoder<'_>) -> Option<u32> {
    let Some(at) = property else { return Some(0) };
    let page = at.value.0.parse().ok();
    if page.is_none() {
        let message = "`property` must be a page number here";
        decoder.sink.error(Rule::BadStep, at.span, message);
    }
    page
}
