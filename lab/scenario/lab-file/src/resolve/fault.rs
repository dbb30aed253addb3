//! Resolves faults. Each fault has exactly one target, such as a node, a network or a LUN, and an
//! effect that applies to that target.

mod words;

use base::restype::{ResourceKind as Kind, Runner};

use super::scenario::resource;
use super::selector::{Domain, Selecting};
use crate::diagnostic::Diagnostic;
use crate::model::{
    Array, ArrayFault, CacheLoss, CallFault, Fault, FaultKind, Lab, LunFault, NodeFault, Partition,
    PartitionShape, PathEnds, ProductFault, Resource, ResourceFault, ResourceKind, Selector, Sides,
    UpDown, Ways, Witness,
};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{
    At, Decoder, DirectoryKeyword, FaultSpec, Name, OneOrMany, PartitionSpec, PathSpec,
    ResourceName, SelectorSpec, Text, WitnessFrom,
};
pub(crate) use words::{
    ArrayFaults, DatabaseFaults, DnsFaults, DomainFaults, LunFaults, NetbiosFaults, NodeFaults,
    PathFaults, ResourceFaults, WayFaults, WitnessFaults,
};
use words::{OfArray, OfResource, OnTheWay};

/// Resolves a fault.
pub(crate) fn resolve(
    spec: &FaultSpec,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Fault> {
    check_target(spec, decoder)?;
    let kind = kind(spec, cx, decoder)?;
    super::external::check_fault(&kind, spec.span, cx.lab, decoder);
    if let (Some(time), Some(what)) = (&spec.r#for, permanent_damage(&kind)) {
        let message = format!("{what} does not heal by itself: leave `for` out");
        decoder.sink.error(Rule::BadFault, time.span, message);
    }
    if let Some(time) = spec.r#for.as_ref().filter(|_| is_over_at_once(&kind)) {
        let message = "this fault is over at once, so `for` has no effect";
        let problem = Diagnostic::error(Rule::BadFault, time.span, message);
        decoder.sink.report(problem.hint(
            "leave `for` out, or use a fault that lasts, such as `power-off` or `stop-service`",
        ));
    }
    Some(Fault {
        position: decoder.position(spec.span),
        heal_after: spec.r#for.as_ref().map(|one| one.value),
        ..Fault::of(kind)
    })
}

pub(crate) fn is_over_at_once(kind: &FaultKind) -> bool {
    use NodeFault::{KillMonitors, KillService, PowerOn, Reboot};
    matches!(
        kind,
        FaultKind::Node {
            fault: PowerOn | Reboot | KillService | KillMonitors,
            ..
        } | FaultKind::Array {
            fault: ArrayFault::Restart,
            ..
        } | FaultKind::Lun {
            fault: LunFault::PreemptReservation { .. } | LunFault::ClearReservations,
            ..
        } | FaultKind::Resource {
            fault: ResourceFault::RemoveShare,
            ..
        } | FaultKind::Network { to: UpDown::Up, .. }
            | FaultKind::Nic { to: UpDown::Up, .. }
            | FaultKind::Link { to: UpDown::Up, .. }
    )
}

/// Returns a description of the fault if it is permanent damage. Such a fault cannot have `for`,
/// the key that heals a fault after a time.
fn permanent_damage(kind: &FaultKind) -> Option<&'static str> {
    match kind {
        FaultKind::Node {
            fault: NodeFault::Database(_),
            ..
        } => Some("a damaged database"),
        FaultKind::Lun {
            fault: LunFault::Corrupt,
            ..
        } => Some("a corrupt file system"),
        _ => None,
    }
}

fn check_target(spec: &FaultSpec, decoder: &mut Decoder<'_>) -> Option<()> {
    let targets = [
        ("node", spec.node.is_some()),
        ("site", spec.site.is_some()),
        ("network", spec.network.is_some()),
        ("nic", spec.nic.is_some()),
        ("link", spec.link.is_some()),
        ("partition", spec.partition.is_some()),
        ("lun", spec.lun.is_some()),
        ("array", spec.array.is_some()),
        ("path", spec.path.is_some()),
        ("database", spec.database.is_some()),
        ("resource", spec.resource.is_some()),
        ("witness", spec.witness.is_some()),
        ("directory", spec.directory.is_some()),
    ];
    let of_links = [
        spec.networks.as_ref().map(|one| one.span),
        spec.one_way.as_ref().map(|at| at.span),
    ];
    for span in of_links.into_iter().flatten() {
        if spec.link.is_none() {
            let message = "this key is only valid with `link`";
            decoder.sink.error(Rule::BadFault, span, message);
        }
    }
    let count = targets.iter().filter(|(_, given)| *given).count();
    // A target that could not be parsed was reported already, so do not also report it as missing.
    if count > 1 || (count == 0 && !spec.broken) {
        let message = format!("a fault needs exactly one target, but this has {count}");
        let known = targets.map(|(target, _)| target).join(", ");
        let problem = Diagnostic::error(Rule::BadFault, spec.span, message);
        decoder.sink.report(problem.hint(format!("one of {known}")));
    }
    (count == 1).then_some(())
}

fn kind(spec: &FaultSpec, cx: &Selecting<'_>, decoder: &mut Decoder<'_>) -> Option<FaultKind> {
    let happens = &spec.happens;
    if let Some(nodes) = &spec.node {
        let nodes = cx.check(nodes, Domain::Nodes, decoder);
        let fault = NodeFaults::read(happens, cx, decoder)?;
        return Some(FaultKind::Node { nodes, fault });
    }
    if let Some(sites) = &spec.site {
        let nodes = machines_of_sites(sites, cx, decoder);
        let fault = NodeFaults::read(happens, cx, decoder)?;
        return Some(FaultKind::Node {
            nodes: nodes?,
            fault,
        });
    }
    if let Some(networks) = &spec.network {
        let networks = cx.check(networks, Domain::Networks, decoder);
        return Some(match WayFaults::read(happens, cx, decoder)? {
            OnTheWay::Turned(to) => FaultKind::Network { networks, to },
            OnTheWay::Impaired(impairment) => FaultKind::ImpairNetwork {
                networks,
                impairment,
            },
        });
    }
    if let Some(nic) = &spec.nic {
        let nic = &nic.read(decoder)?;
        let nics = cx.check_nics(&nic.value.0, nic.span, decoder);
        return Some(match WayFaults::read(happens, cx, decoder)? {
            OnTheWay::Turned(to) => FaultKind::Nic { nics, to },
            OnTheWay::Impaired(impairment) => FaultKind::ImpairNic { nics, impairment },
        });
    }
    if let Some(ends) = &spec.link {
        let ways = ways(ends, spec, cx, decoder)?;
        return Some(match WayFaults::read(happens, cx, decoder)? {
            OnTheWay::Turned(to) => FaultKind::Link { ways, to },
            OnTheWay::Impaired(impairment) => FaultKind::ImpairLink { ways, impairment },
        });
    }
    if let Some(partition) = &spec.partition {
        if let Some((key, _)) = happens.entries.first() {
            let message = format!("a partition takes no `{}`", key.text);
            decoder.sink.error(Rule::BadFault, key.span, message);
        }
        return resolve_partition(partition, cx, decoder).map(FaultKind::Partition);
    }
    if let Some(name) = &spec.resource {
        let name = &name.read(decoder)?;
        return match ResourceFaults::read(happens, cx, decoder)? {
            OfResource::Plain(fault) => of_resource(name, fault, cx, decoder),
            OfResource::Calls(fault) => of_calls(name, fault, cx, decoder),
            OfResource::Product(fault) => of_product(name, fault, cx, decoder),
        };
    }
    if let Some(service) = &spec.directory {
        let fault = match service.value {
            DirectoryKeyword::Dns => DnsFaults::read(happens, cx, decoder),
            DirectoryKeyword::Ad => DomainFaults::read(happens, cx, decoder),
            DirectoryKeyword::Netbios => NetbiosFaults::read(happens, cx, decoder),
        };
        return fault.map(FaultKind::Directory);
    }
    if let Some(from) = &spec.witness {
        WitnessFaults::read(happens, cx, decoder)?;
        let (from, named) = of_witness(from, cx, decoder)?;
        return Some(FaultKind::WitnessUnreachable { from, named });
    }
    of_storage(spec, cx, decoder)
}

/// Resolves a fault of a logical unit, an array, a path to an array, or a node's database.
fn of_storage(
    spec: &FaultSpec,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<FaultKind> {
    let happens = &spec.happens;
    let arrays = &cx.scope.arrays;
    if let Some(name) = &spec.lun {
        let lun = super::cluster::lun(&name.value, name.span, cx.lab, arrays, decoder);
        let fault = LunFaults::read(happens, cx, decoder)?;
        let lun = lun?;
        let writes_through = |it: &Array| it.cache_loss == Some(CacheLoss::Never);
        let mut arrays = cx.lab.storage.iter().filter(|it| it.name == lun.array);
        if fault == LunFault::TornWrites && arrays.any(writes_through) {
            let message = "this array never loses its cache, so no write can tear";
            decoder.sink.error(Rule::NoEffect, name.span, message);
        }
        return Some(FaultKind::Lun { lun, fault });
    }
    if let Some(name) = &spec.array {
        let known = arrays.check(&name.value.0, name.span, decoder);
        let fault = ArrayFaults::read(happens, cx, decoder)?;
        let array = name.value.0.clone();
        return known.then(|| match fault {
            OfArray::Whole(fault) => FaultKind::Array { array, fault },
            OfArray::Drives(nodes, count) => {
                super::pools::check_is_pool(&array, name.span, cx.lab, decoder);
                FaultKind::Drives {
                    array,
                    nodes,
                    count,
                }
            }
        });
    }
    if let Some(nodes) = &spec.database {
        let nodes = cx.check(nodes, Domain::Nodes, decoder);
        let fault = DatabaseFaults::read(happens, cx, decoder).map(NodeFault::Database)?;
        return Some(FaultKind::Node { nodes, fault });
    }
    let path = spec.path.as_ref()?;
    PathFaults::read(happens, cx, decoder)?;
    path_ends(path, cx, decoder).map(FaultKind::PathDrop)
}

fn path_ends(spec: &PathSpec, cx: &Selecting<'_>, decoder: &mut Decoder<'_>) -> Option<PathEnds> {
    let array = spec.array.as_ref()?;
    cx.scope.arrays.check(&array.value.0, array.span, decoder);
    let known = cx.lab.array(&array.value.0)?;
    let portals = known.portals.len().max(1);
    if let Some(portal) = &spec.portal
        && usize::try_from(portal.value.0).unwrap_or(usize::MAX) >= portals
    {
        let name = &known.name;
        let message = format!("array `{name}` has {portals} portals, counted from 0");
        decoder.sink.error(Rule::UnknownName, portal.span, message);
    }
    let from = spec.from.as_ref();
    Some(PathEnds {
        array: known.name.clone(),
        portal: spec.portal.as_ref().map(|portal| portal.value.0),
        from: from.map(|one| cx.check(one, Domain::Nodes, decoder)),
    })
}

fn of_resource(
    name: &At<ResourceName>,
    fault: ResourceFault,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<FaultKind> {
    let (group, resource) = resource(name, cx, decoder)?;
    let is_share = |it: &Resource| matches!(it.kind, ResourceKind::FileShare { .. });
    let known = cx.lab.group(&group).and_then(|it| it.resource(&resource));
    // `known` is `None` for a resource that a step creates, which is not checked here.
    let in_file = fault == ResourceFault::CorruptFirstFile;
    let disk = cx.lab.group(&group).and_then(|it| it.disk_of(&resource));
    if (in_file || fault == ResourceFault::RemoveShare) && !known.is_none_or(is_share) {
        let message = format!("`{group}/{resource}` is not a file-share");
        decoder.sink.error(Rule::BadFault, name.span, message);
    } else if in_file && known.is_some() && disk.is_none() {
        let message =
            format!("`{group}/{resource}` has no files to damage: let it depend on a disk");
        decoder.sink.error(Rule::BadFault, name.span, message);
    }
    Some(FaultKind::Resource {
        group,
        resource,
        fault,
    })
}

fn of_calls(
    name: &At<ResourceName>,
    fault: CallFault,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<FaultKind> {
    let (group, resource) = resource(name, cx, decoder)?;
    Some(FaultKind::Calls {
        group,
        resource,
        fault,
    })
}

fn of_product(
    name: &At<ResourceName>,
    fault: ProductFault,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<FaultKind> {
    let fits: fn(Kind) -> bool = match fault {
        ProductFault::Sql(..) => |it| matches!(it.runner(), Runner::SqlServer { .. }),
        ProductFault::MigrationFails => Kind::is_machine,
    };
    let (group, resource) = super::products::typed(name, fits, cx, decoder)?;
    Some(FaultKind::Product {
        group,
        resource,
        fault,
    })
}

/// Resolves the nodes that lose access to the witness: all nodes if the step names the witness
/// itself. Also returns the witness's disk or endpoint, if the step names that.
fn of_witness(
    from: &WitnessFrom,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<(Selector, Option<String>)> {
    let span = from.span();
    let witness = &cx.lab.cluster.witness;
    let names = [
        match witness {
            Witness::None => {
                let message = "the cluster has no witness";
                decoder.sink.error(Rule::UnknownName, span, message);
                return None;
            }
            Witness::Disk(disk) => disk.to_string(),
            Witness::Share(endpoint) | Witness::Cloud(endpoint) => endpoint.clone(),
        },
        cx.lab.witness_resource().unwrap_or_default(),
    ];
    let is_witness = |name: &str| {
        let name = name.strip_prefix("Cluster Group/").unwrap_or(name);
        names.iter().any(|it| it == name)
    };
    let all = |name: &str| {
        (
            Selector::All,
            Some(names[0].clone()).filter(|it| it == name),
        )
    };
    match from {
        WitnessFrom::Nodes(spec) => match &spec.selector {
            Selector::Name(name) if cx.lab.node(name).is_none() && is_witness(name) => {
                Some(all(name))
            }
            _ => Some((cx.check(spec, Domain::Nodes, decoder), None)),
        },
        WitnessFrom::Named(name) if is_witness(&name.value.0) => Some(all(&name.value.0)),
        WitnessFrom::Named(name) => {
            let message = format!("the witness is not called `{}`", name.value.0);
            let problem = Diagnostic::error(Rule::UnknownName, span, message);
            let hint = format!(
                "write `{}`, or name the nodes that lose the witness",
                names[0]
            );
            decoder.sink.report(problem.hint(hint));
            None
        }
    }
}

/// Checks that `account` is the cluster's name or one of its network names, and returns it.
fn network_name(account: &At<Text>, lab: &Lab, decoder: &mut Decoder<'_>) -> Option<String> {
    let name = &account.value.0;
    let names = network_names(lab);
    if names.iter().any(|known| known.eq_ignore_ascii_case(name)) {
        return Some(name.clone());
    }
    let message = format!("nothing in the cluster is called `{name}`");
    let problem = Diagnostic::error(Rule::BadFault, account.span, message);
    let hint = format!("network names: {}", names.join(", "));
    decoder.sink.report(problem.hint(hint));
    None
}

fn network_names(lab: &Lab) -> Vec<&str> {
    let resources = lab.cluster.groups.iter().flat_map(|group| &group.resources);
    let names = resources.filter_map(|resource| match &resource.kind {
        ResourceKind::NetworkName { name } => Some(name.as_str()),
        _ => None,
    });
    let cluster = (!lab.cluster.addresses.is_empty()).then_some(lab.cluster.name.as_str());
    cluster.into_iter().chain(names).collect()
}

/// Selects the sites with all that is there.
fn machines_of_sites(
    sites: &OneOrMany<At<Name>>,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Selector> {
    for site in &sites.items {
        let selector = Selector::Site(site.value.0.clone());
        cx.check_selector(&selector, site.span, Domain::Nodes, decoder);
    }
    if sites.items.is_empty() {
        decoder
            .sink
            .error(Rule::BadFault, sites.span, "name at least one site");
        return None;
    }
    let names = sites.items.iter().map(|site| site.value.0.clone());
    Some(Selector::WholeSites(names.collect()))
}

const APART_HINT: &str = "put each node on one side at most; a node on no side reaches all sides";

/// Resolves the two ends of a link, with its networks and direction.
fn ways(
    ends: &[SelectorSpec],
    spec: &FaultSpec,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Ways> {
    let [left, right] = ends else {
        let problem = Diagnostic::error(Rule::BadFault, spec.span, "a link needs exactly two ends");
        decoder.sink.report(problem.hint("write `link: [n1, n2]`"));
        return None;
    };
    let span = right.span;
    let left = cx.check(left, Domain::Nodes, decoder);
    let right = cx.check(right, Domain::Nodes, decoder);
    check_apart(&[&left, &right], span, cx, decoder);
    Some(Ways {
        between: (left, right),
        networks: networks(spec.networks.as_ref(), cx, decoder),
        one_way: spec.one_way.as_ref().is_some_and(|at| at.value),
    })
}

fn resolve_partition(
    spec: &PartitionSpec,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Partition> {
    let networks = networks(spec.networks.as_ref(), cx, decoder);
    let sides = match (&spec.between, &spec.shape) {
        (Some(sets), None) => between(sets, spec.span, cx, decoder),
        (None, Some(shape)) => self::shape(shape, cx, decoder),
        (given, _) => {
            if given.is_some() || !spec.broken {
                let message = "a partition needs either `between` or `shape`";
                decoder.sink.error(Rule::BadFault, spec.span, message);
            }
            return None;
        }
    };
    Some(Partition { sides, networks })
}

fn networks(
    spec: Option<&SelectorSpec<true>>,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Selector> {
    spec.map(|spec| cx.check(spec, Domain::Networks, decoder))
}

fn shape(shape: &At<PartitionShape>, cx: &Selecting<'_>, decoder: &mut Decoder<'_>) -> Sides {
    let least = shape.value.members_min();
    let members = cx.lab.cluster.members.len();
    if members < least {
        let message =
            format!("this shape needs at least {least} members, but the cluster has {members}");
        decoder.sink.error(Rule::BadFault, shape.span, message);
    }
    Sides::Drawn(shape.value)
}

fn between(
    sets: &[SelectorSpec],
    span: Span,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Sides {
    if sets.len() < 2 {
        let message = "a partition needs at least two sides";
        decoder.sink.error(Rule::BadFault, span, message);
    }
    let sets = sets.iter();
    let between: Vec<Selector> = sets
        .map(|set| cx.check(set, Domain::Nodes, decoder))
        .collect();
    check_apart(&between.iter().collect::<Vec<_>>(), span, cx, decoder);
    Sides::Between(between)
}

/// Reports an error if two sides are certain to have a node in common, as far as that can be
/// determined without running the lab.
fn check_apart(sides: &[&Selector], span: Span, cx: &Selecting<'_>, decoder: &mut Decoder<'_>) {
    let lab = cx.lab;
    let mut named: Vec<&str> = Vec::new();
    let mut drawn = 0;
    let mut refuse = |message: String| {
        let problem = Diagnostic::error(Rule::BadFault, span, message);
        decoder.sink.report(problem.hint(APART_HINT));
    };
    for side in sides {
        let picks = |node: &&crate::model::Node| {
            side.surely_picks(&node.name, node.site.as_deref(), lab.kind_of(node))
        };
        let here = lab.nodes.iter().filter(picks);
        let here: Vec<&str> = here.map(|node| node.name.as_str()).collect();
        if let Some(twice) = here.iter().find(|node| named.contains(node)) {
            return refuse(format!("node `{twice}` is on two sides"));
        }
        drawn += side.drawn_count().saturating_sub(here.len());
        named.extend(here);
    }
    let members = lab.cluster.members.iter();
    let left = members.filter(|it| !named.contains(&it.as_str())).count();
    if drawn > left {
        refuse(format!(
            "the sides have a node in common: {drawn} must be picked from the {left} members that \
             no side names"
        ));
    }
}
