//! Resolves the `do` key of a step: each action, its keys, and the operation that it becomes.

use std::time::Duration;

use admin_api::{FaultDomainKind, Kind, MigrationType, ObjectRef, Operation, Value};
use base::Generation;

use super::operations::{on_group, on_nodes, on_resource, page, parse_bool, path};
use super::scenario::resource;
use super::selector::{Domain, Selecting};
use super::{ending, operations, products, replication, start, structure};
use crate::diagnostic::Diagnostic;
use crate::model::{Action, Ending, ReplicationChange};
use crate::rule::Rule;
use crate::syntax::forms::forms;
use crate::syntax::{
    AnyScalar, At, Decoder, LunName, ModelKeyword, Name, ObjectName, Objects, OperationSpec,
    ResourceName, ResourceSpec, SelectorSpec, StepSpec, Text, WitnessSpec,
};
use crate::write::Yaml;

/// Resolves a step's `do` and its keys; reports action keys without a `do`.
pub(super) fn action(
    spec: &StepSpec,
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<(Action, Ending)> {
    if spec.act.get("do").is_some() {
        let action = Actions::read(&spec.act, selecting, decoder)?;
        let action = match &spec.via {
            Some(node) => operations::sent_via(action, node, selecting, decoder)?,
            None => action,
        };
        let ending = ending::resolve(spec, &action, decoder)?;
        return Some((action, ending));
    }
    let stray = spec.act.entries.first().map(|(_, it)| it.span);
    let via = spec.via.as_ref().map(|it| it.span);
    if let Some(stray) = stray.or(via).or(ending::first_key(spec)) {
        let message = "this key needs a `do` in the same step";
        let problem = Diagnostic::error(Rule::BadStep, stray, message);
        decoder.sink.report(problem.hint(
            "put the keys of a fault inside `fault: { }`, those of a check inside `expect: { }`",
        ));
    }
    None
}

forms! {
    /// An action of an administrator.
    Actions("be done in a step", BadStep, rest, cx, decoder) -> Action {
        /// Moves a group. Windows: Move-ClusterGroup.
        "move" {
            /// The role.
            required group: At<ObjectName>,
            /// The target node; left out: the best possible one.
            optional to: SelectorSpec,
            /// True queues the move when the target cannot take the role now (2012 and later).
            optional queue: At<bool>,
            /// True moves a role that is locked from moving (2012 and later).
            optional ignore_lock: At<bool>,
            /// True moves the role back if it does not come online at its target (2012 and later).
            optional return_on_error: At<bool>,
            /// True lets the role run beside roles that it avoids, even where that is enforced
            /// (2012 and later).
            optional ignore_anti_affinity: At<bool>,
        } => {
            let flags = [
                ("queue", queue),
                ("ignore-lock", ignore_lock),
                ("return-on-error", return_on_error),
                ("ignore-anti-affinity", ignore_anti_affinity),
            ];
            operations::move_group(&group, to.as_ref(), flags, cx, decoder)
        };
        /// Puts a resource into another group. Windows: Move-ClusterResource.
        "move" {
            /// The resource.
            required resource: At<ResourceName>,
            /// The target role.
            required group: At<ObjectName>,
        } => {
            let resource = path(&resource, cx, decoder)?;
            on_group(&group, cx, decoder, |group| Operation::MoveResource { resource, group })
        };
        /// Moves a virtual machine. Windows: Move-ClusterVirtualMachineRole.
        "migrate" {
            /// The role.
            required group: At<ObjectName>,
            /// The target node; left out: the best possible one.
            optional to: At<Name>,
            /// The migration type; default live.
            optional of_type as "type": At<MigrationType>,
        } => products::migrate(&group, to, of_type, cx, decoder);
        /// Makes a replica the primary of an availability group. SQL Server: FAILOVER.
        /// Windows: Switch-SqlAvailabilityGroup.
        "failover" {
            /// The role.
            required group: At<ObjectName>,
            /// The node of the replica.
            required to: At<Name>,
            /// True forces the failover even if data may be lost. SQL Server:
            /// FORCE_FAILOVER_ALLOW_DATA_LOSS.
            optional allow_data_loss: At<bool>,
        } => products::fail_over(&group, to, is_set(allow_data_loss.as_ref()), cx, decoder);
        /// Resumes a replica after a forced failover. SQL Server: SET HADR RESUME.
        /// Windows: Resume-SqlAvailabilityDatabase.
        "resume-replica" {
            /// The role.
            required group: At<ObjectName>,
            /// The node of the replica.
            required node: At<Name>,
        } => products::resume_replica(&group, node, cx, decoder);
        /// Makes a copy of a replicated disk the source, even if writes are lost. Windows:
        /// Set-SRPartnership.
        "force-source" {
            /// The disk, as `array/lun`.
            required lun: At<LunName>,
            /// Nodes of that copy, such as `site(west)`.
            required to: SelectorSpec,
        } => replication::force(&lun, &to, cx, decoder);
        /// Stops the replication of a disk. Windows: Suspend-SRGroup.
        "suspend-replication" {
            /// The disk, as `array/lun`.
            required lun: At<LunName>,
        } => replication::change(&lun, ReplicationChange::Suspend, cx, decoder);
        /// Lets the suspended copy of a disk catch up. Windows: Sync-SRGroup.
        "resume-replication" {
            /// The disk, as `array/lun`.
            required lun: At<LunName>,
        } => replication::change(&lun, ReplicationChange::Resume, cx, decoder);
        /// Brings a group online. Windows: Start-ClusterGroup.
        "online" {
            /// The role.
            required group: At<ObjectName>,
        } => on_group(&group, cx, decoder, |group| Operation::OnlineGroup { group });
        /// Brings a resource online. Windows: Start-ClusterResource.
        "online" {
            /// The resource.
            required resource: At<ResourceName>,
        } => {
            on_resource(&resource, cx, decoder, |resource| Operation::OnlineResource { resource })
        };
        /// Takes a group offline. Windows: Stop-ClusterGroup.
        "offline" {
            /// The role.
            required group: At<ObjectName>,
        } => on_group(&group, cx, decoder, |group| Operation::OfflineGroup { group });
        /// Takes a resource offline. Windows: Stop-ClusterResource.
        "offline" {
            /// The resource.
            required resource: At<ResourceName>,
        } => {
            on_resource(&resource, cx, decoder, |resource| Operation::OfflineResource { resource })
        };
        /// Declares a resource failed; its policy runs. Windows: Test-ClusterResourceFailure.
        "fail" {
            /// The resource.
            required resource: At<ResourceName>,
        } => on_resource(&resource, cx, decoder, |resource| Operation::FailResource { resource });
        /// Repairs a network name's computer object. Windows: Repair Active Directory Object.
        "repair" {
            /// The resource.
            required resource: At<ResourceName>,
        } => {
            on_resource(&resource, cx, decoder, |resource| {
                Operation::RepairResource { resource, dns_only: false }
            })
        };
        /// Pauses nodes, so that they accept no more groups. Windows: Suspend-ClusterNode.
        "pause" {
            /// The nodes.
            required node: SelectorSpec,
        } => on_nodes(&node, cx, decoder, |node| Operation::PauseNode { node });
        /// As pause, and their groups move away. Windows: Suspend-ClusterNode -Drain.
        "drain" {
            /// The nodes.
            required node: SelectorSpec,
        } => on_nodes(&node, cx, decoder, |node| Operation::DrainNode { node, to: None });
        /// Ends pause and drain. Windows: Resume-ClusterNode.
        "resume" {
            /// The nodes.
            required node: SelectorSpec,
            /// True moves the roles back that were drained. Windows: -Failback Immediate.
            optional failback: At<bool>,
            /// True moves back only the roles whose policy allows it now. Windows: -Failback
            /// Policy.
            optional by_policy: At<bool>,
        } => {
            let nodes = cx.check(&node, Domain::Nodes, decoder);
            operations::resume(nodes, is_set(failback.as_ref()), by_policy, decoder)
        };
        /// Starts the cluster service on nodes where it is stopped. Windows: Start-ClusterNode.
        "start" {
            /// The nodes.
            required node: SelectorSpec,
            /// Form a cluster without enough votes if there is none to join; this node's database
            /// becomes authoritative. Windows: Start-ClusterNode -FixQuorum.
            optional force_quorum: At<bool>,
            /// Only join, never form. Windows: Start-ClusterNode -PreventQuorum.
            optional prevent_quorum: At<bool>,
            /// End the quarantine of the node and join (2016 and later). Windows: Start-ClusterNode
            /// -ClearQuarantine.
            optional clear_quarantine: At<bool>,
            /// A switch of `net start clussvc`, in long or short form. Its meaning depends on the
            /// generation: `/fq` is FixQuorum in 2003, later ForceQuorum.
            optional switch: At<Text>,
        } => {
            let nodes = cx.check(&node, Domain::Nodes, decoder);
            let keys = [force_quorum, prevent_quorum, clear_quarantine];
            let option = start::option(keys, switch.as_ref(), cx.lab, decoder)?;
            let (option, service_switch) = (Some(option), None);
            let start = |it| Operation::StartNodes { nodes: vec![it], option, service_switch };
            Some(Action::selected(nodes, start))
        };
        /// Stops the cluster service of nodes gracefully. Windows: Stop-ClusterNode.
        "stop" {
            /// The nodes.
            required node: SelectorSpec,
        } => on_nodes(&node, cx, decoder, |it| Operation::StopNodes { nodes: vec![it] });
        /// Takes nodes out of the configuration. Windows: Remove-ClusterNode.
        "evict" {
            /// The nodes.
            required node: SelectorSpec,
        } => on_nodes(&node, cx, decoder, |it| Operation::EvictNodes { nodes: vec![it] });
        /// Cleans up nodes that were evicted while they were down. Windows: Clear-ClusterNode.
        "clear" {
            /// The nodes.
            required node: SelectorSpec,
        } => on_nodes(&node, cx, decoder, |it| Operation::ClearNodes { nodes: vec![it] });
        /// Adds evicted nodes or spare servers to the cluster. Windows: Add-ClusterNode.
        "add" {
            /// The nodes.
            required node: SelectorSpec,
        } => on_nodes(&node, cx, decoder, |it| Operation::AddNodes { nodes: vec![it] });
        /// Restarts nodes with another release; they stay members of the cluster.
        "upgrade" {
            /// The nodes.
            required node: SelectorSpec,
            /// The release.
            required to: At<Generation>,
        } => on_nodes(&node, cx, decoder, |it| {
            Operation::UpgradeNodes { nodes: vec![it], release: to.value.to_string() }
        });
        /// Raises the functional level to the nodes' release. Windows:
        /// Update-ClusterFunctionalLevel.
        "update-functional-level" {} => Some(Action::Operation(Operation::UpdateFunctionalLevel));
        /// Makes a group, which stays offline. Windows: Add-ClusterGroup.
        "create" {
            /// Its name.
            required group: At<ObjectName>,
            /// Its resources, which may also come later.
            optional resources: Objects<ResourceSpec>,
        } => {
            let definition = rest.get("resources").map_or(Yaml::EMPTY, Yaml::of_filled);
            Some(structure::new_group(&group, resources, definition, cx.lab, decoder))
        };
        /// Makes a resource, which stays offline. Windows: Add-ClusterResource.
        "create" {
            /// Its name, as `role/resource`.
            required resource: At<ResourceName>,
            /// Its definition, with the keys of a resource in a role.
            required as_ as "as": ResourceSpec,
        } => {
            let (group, _) = self::resource(&resource, cx, decoder)?;
            let definition = Yaml::of_filled(rest.get("as")?);
            structure::new_resource(group, &resource, as_, definition, cx.lab, decoder)
        };
        /// Deletes a group that is offline. Windows: Remove-ClusterGroup.
        "delete" {
            /// The role.
            required group: At<ObjectName>,
            /// True deletes its resources as well. Windows: Remove-ClusterGroup -RemoveResources.
            optional with_resources: At<bool>,
        } => on_group(&group, cx, decoder, |group| {
            Operation::DeleteGroup { group, with_resources: is_set(with_resources.as_ref()) }
        });
        /// Deletes a resource that is offline. Windows: Remove-ClusterResource.
        "delete" {
            /// The resource.
            required resource: At<ResourceName>,
        } => {
            on_resource(&resource, cx, decoder, |resource| Operation::DeleteResource { resource })
        };
        /// Adds a dependency to a resource. Windows: Add-ClusterResourceDependency.
        "depend" {
            /// The resource.
            required resource: At<ResourceName>,
            /// The resource of the same role that has to be online first.
            required provider: At<ObjectName>,
            /// True removes the dependency. Windows: Remove-ClusterResourceDependency.
            optional remove: At<bool>,
        } => on_resource(&resource, cx, decoder, |resource| {
            let (provider, remove) = (provider.value.0, is_set(remove.as_ref()));
            Operation::SetDependency { resource, provider, remove }
        });
        /// Adds nodes to a resource's possible owners. Windows: Set-ClusterOwnerNode.
        "own" {
            /// The resource.
            required resource: At<ResourceName>,
            /// The nodes.
            required node: SelectorSpec,
            /// True removes the nodes instead.
            optional remove: At<bool>,
        } => {
            let (resource, remove) = (path(&resource, cx, decoder)?, is_set(remove.as_ref()));
            let own = |it| Operation::SetPossibleOwners { resource, nodes: vec![it], remove };
            on_nodes(&node, cx, decoder, own)
        };
        /// Changes the witness and the model of the quorum. Windows: Set-ClusterQuorum.
        "quorum" {
            /// The new witness.
            required witness: WitnessSpec,
            /// `disk-only` gives the witness disk the only vote. If left out, the model follows
            /// from the kind of witness.
            optional model: At<ModelKeyword>,
        } => Some(operations::quorum(&witness, model.as_ref(), rest.keyword_span(), cx, decoder));
        /// Adds a disk to Available Storage. Windows: Add-ClusterDisk.
        "add-disk" {
            /// The disk, as `array/lun`.
            required lun: At<LunName>,
        } => operations::add_disk(&lun, cx, decoder);
        /// Makes a disk of Available Storage a shared volume, in a group that is named after it.
        /// Windows: Add-ClusterSharedVolume.
        "add-volume" {
            /// The disk.
            required resource: At<ResourceName>,
        } => operations::volume(&resource, true, cx, decoder);
        /// Returns a shared volume to Available Storage. Windows: Remove-ClusterSharedVolume.
        "remove-volume" {
            /// The volume.
            required resource: At<ResourceName>,
        } => operations::volume(&resource, false, cx, decoder);
        /// Creates a site, rack or chassis (2016 and later). Windows: New-ClusterFaultDomain.
        "create-fault-domain" {
            /// Its name.
            required fault_domain: At<Text>,
            /// The kind of fault domain.
            required of_type as "type": At<FaultDomainKind>,
            /// The fault domain that it is in.
            optional parent: At<Text>,
        } => Some(operations::create_fault_domain(fault_domain, of_type.value, parent));
        /// Moves or renames a fault domain. Windows: Set-ClusterFaultDomain.
        "set-fault-domain" {
            /// The site, rack, chassis or node.
            required fault_domain: At<Text>,
            /// The fault domain that it is in from now on; `""` for none.
            optional parent: At<AnyScalar>,
            /// Its new name.
            optional rename: At<Text>,
        } => Some(operations::set_fault_domain(fault_domain, parent, rename));
        /// Deletes an empty site, rack or chassis. Windows: Remove-ClusterFaultDomain.
        "delete-fault-domain" {
            /// The fault domain.
            required fault_domain: At<Text>,
        } => Some(operations::delete_fault_domain(fault_domain));
        /// Sends any operation of the administration API; its names are looked up when it runs.
        "request" {
            /// The operation, as in the API's JSON.
            required operation: OperationSpec,
        } => Some(Action::Request { operation: operation.0, via: None });
        /// Undoes every fault still in force.
        "heal" {} => Some(Action::Heal);
        /// Runs a shell command, which must exit with 0. Backends `local` and `docker`.
        "exec" {
            /// The machines that it runs on.
            required node: SelectorSpec,
            /// The command; it starts in the machine's directory.
            required command: At<Text>,
            /// It is killed after this time; default 10 s.
            optional timeout: At<Duration>,
        } => Some(Action::Exec {
            nodes: cx.check(&node, Domain::Nodes, decoder),
            command: command.value.0,
            timeout: timeout.map(|it| it.value),
        });
        /// Sets a property of a group, a resource, a resource type, nodes, networks or else of the
        /// cluster.
        "set" {
            /// The property by its documented name.
            required property: At<Text>,
            /// Its value.
            required value: At<AnyScalar>,
            /// The role that has it.
            optional group: At<ObjectName>,
            /// The resource that has it.
            optional resource: At<ResourceName>,
            /// The nodes that have it.
            optional node: SelectorSpec,
            /// The networks that have it.
            optional network: SelectorSpec<true>,
            /// The resource type that has it, by its name in Windows Server.
            optional of_type as "type": At<Text>,
        } => {
            let set = |kind, name| Operation::SetProperty {
                target: ObjectRef { kind, name },
                name: property.value.0.clone(),
                value: Value::Text(value.value.0.clone()),
            };
            let named = |kind| move |it| set(kind, Some(it));
            let networks = network.map(|it| cx.check(&it, Domain::Networks, decoder));
            let owners = [
                group.map(|it| on_group(&it, cx, decoder, named(Kind::Group))),
                resource.map(|it| on_resource(&it, cx, decoder, named(Kind::Resource))),
                node.map(|it| on_nodes(&it, cx, decoder, named(Kind::Node))),
                networks.map(|it| Some(Action::selected(it, named(Kind::Network)))),
                of_type.map(|it| Some(Action::Operation(set(Kind::Type, Some(it.value.0))))),
            ];
            let mut owners = owners.into_iter().flatten();
            let of_cluster = || Some(Action::Operation(set(Kind::Cluster, None)));
            let action = owners.next().unwrap_or_else(of_cluster)?;
            if owners.next().is_some() {
                let message = "name only one of `role`, `resource`, `type`, `node` and \
                               `network`, or none for a cluster property";
                decoder.sink.error(Rule::BadStep, rest.keyword_span(), message);
            }
            Some(action)
        };
        /// Turns maintenance mode of a disk on or off. Windows: MaintenanceMode.
        "maintenance" {
            /// The disk.
            required resource: At<ResourceName>,
            /// True for on, false for off.
            required value: At<AnyScalar>,
        } => {
            let (resource, on) = (path(&resource, cx, decoder)?, parse_bool(&value, decoder)?);
            Some(Action::Operation(Operation::SetMaintenance { resource, on }))
        };
        /// Writes into a node's registry, as a program would.
        "write-registry" {
            /// The nodes.
            required node: SelectorSpec,
            /// The key.
            required property: At<Text>,
            /// The value.
            required value: At<AnyScalar>,
        } => Some(Action::WriteRegistry {
            nodes: cx.check(&node, Domain::Nodes, decoder),
            key: property.value.0,
            value: value.value.0,
        });
        /// A program on a node writes to a cluster shared volume.
        "write-volume" {
            /// The nodes.
            required node: SelectorSpec,
            /// The volume.
            required resource: At<ResourceName>,
            /// The text to write.
            required value: At<AnyScalar>,
            /// The page; default 0.
            optional property: At<AnyScalar>,
        } => {
            let resource = path(&resource, cx, decoder)?;
            let nodes = cx.check(&node, Domain::Nodes, decoder);
            let (page, text) = (page(property.as_ref(), decoder)?, value.value.0);
            let write = |node| Operation::WriteVolume { resource, node, page, text };
            Some(Action::selected(nodes, write))
        };
        /// A program on a node reads a cluster shared volume.
        "read-volume" {
            /// The nodes.
            required node: SelectorSpec,
            /// The volume.
            required resource: At<ResourceName>,
            /// The expected text.
            required value: At<AnyScalar>,
            /// The page; default 0.
            optional property: At<AnyScalar>,
        } => {
            let resource = path(&resource, cx, decoder)?;
            let nodes = cx.check(&node, Domain::Nodes, decoder);
            let (page, value) = (page(property.as_ref(), decoder)?, value.value.0);
            Some(Action::ExpectPage { nodes, resource, page, value })
        };
    }
}

fn is_set(at: Option<&At<bool>>) -> bool {
    at.is_some_and(|at| at.value)
}
