//! Steps that change the quorum, the use of disks or fault domains. What depends on the state of
//! the cluster is left to the cluster to refuse.

use admin::{FaultDomain, FaultDomainKind, Operation};
use base::{Feature, QuorumModel};

use super::cluster::{self, witness_of};
use super::scenario;
use super::selector::Selecting;
use crate::diagnostic::Diagnostic;
use crate::model::core::AVAILABLE_STORAGE;
use crate::model::{Action, Lab, Selector, Witness};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{
    AnyScalar, At, Decoder, LunName, ModelWord, Natural, ResourceName, Text, WitnessSpec,
};

/// An action as one that the cluster has to refuse, if the step has `refused`.
pub(super) fn refused(
    action: Action,
    code: Option<&At<Natural>>,
    decoder: &mut Decoder<'_>,
) -> Option<Action> {
    let Some(code) = code else {
        return Some(action);
    };
    if matches!(action, Action::Heal | Action::Exec { .. }) {
        let message = "this step asks nothing of the cluster";
        decoder.sink.error(Rule::BadStep, code.span, message);
        return None;
    }
    let (action, code) = (Box::new(action), code.value.0);
    Some(Action::Refused { action, code })
}

pub(super) fn resume(
    nodes: Selector,
    failback: bool,
    by_policy: Option<At<bool>>,
    decoder: &mut Decoder<'_>,
) -> Option<Action> {
    match (failback, by_policy.filter(|it| it.value)) {
        (false, None) => Some(Action::Resume(nodes)),
        (true, given) => {
            let by_policy = given.is_some();
            Some(Action::FailBack { nodes, by_policy })
        }
        (false, Some(given)) => {
            let message = "`by-policy` needs `failback: true`";
            decoder.sink.error(Rule::BadStep, given.span, message);
            None
        }
    }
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
    // The step itself puts the name into a second group, so the name alone would be ambiguous.
    let mut disk = disk.clone();
    if shared {
        let group = &mut disk.value.group;
        group.get_or_insert_with(|| AVAILABLE_STORAGE.to_owned());
    }
    let (group, name) = scenario::resource(&disk, cx, decoder)?;
    let resource = format!("{group}/{name}");
    Some(Action::Operation(match shared {
        true => Operation::AddSharedVolume { resource },
        false => Operation::RemoveSharedVolume { resource },
    }))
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
    model: Option<&At<ModelWord>>,
    span: Span,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Action {
    let witness = witness_of(witness, cx.lab, cx.scope, decoder);
    let is_disk = matches!(witness, Witness::Disk(_));
    check_witness_change(&witness, span, cx.lab, decoder);
    let disk_only = model.is_some_and(|at| at.value.model() == QuorumModel::DiskOnly);
    if let Some(model) = model.filter(|_| !(disk_only && is_disk)) {
        let message = "only `disk-only` is given, and it needs a disk as witness";
        let problem = Diagnostic::error(Rule::QuorumModel, model.span, message);
        decoder
            .sink
            .report(problem.hint("leave `model` out: it follows from the witness"));
    }
    Action::Quorum { witness, disk_only }
}

/// The cluster refuses this too; here it is found before the lab runs.
fn check_witness_change(to: &Witness, span: Span, lab: &Lab, decoder: &mut Decoder<'_>) {
    let cluster = &lab.cluster;
    let replaces = matches!(to, Witness::Disk(_)) && cluster.quorum.model == QuorumModel::DiskOnly;
    if cluster.generation.has(Feature::QuorumDevice) && !replaces {
        let message = "in 2003 only a quorum disk is replaced, by another disk";
        decoder.sink.error(Rule::BadStep, span, message);
    }
}
