//! Resolves and checks the key `cluster` of a lab file: members, address, witness, heartbeats.

use std::time::Duration;

use base::property::Owner;
use base::{Generation, QuorumModel};

use super::addresses::{self, AddressBook};
use super::machines::check_netbios;
use super::{Names, Scope, group, name_list, quorum, settings, times};
use crate::diagnostic::Diagnostic;
use crate::model::{
    AccessPoint, Cluster, CommonProperties, DiskArbitration, EndpointKind, Lab, LunFormat, LunRef,
    NodeKind, Quorum, Regroup, ReservationSupport, Updates, Witness, witness_disk_min,
};
use crate::position::Position;
use crate::properties::{CLUSTER, NETWORK};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::{
    At, ClusterSpec, Decoder, HeartbeatPathSpec, LabFile, LunName, Name, Protection, WitnessSpec,
};

/// Returns a placeholder for a file without a `cluster` key. It is never run.
pub(crate) fn empty() -> Cluster {
    Cluster {
        name: String::new(),
        position: Position::default(),
        access_point: AccessPoint::default(),
        addresses: Vec::new(),
        generation: Generation::default(),
        members: Vec::new(),
        witness: Witness::None,
        quorum: Quorum {
            model: QuorumModel::NodeMajority,
            dynamic_witness: None,
            lower_priority_node: None,
        },
        properties: CommonProperties::default(),
        regroup: Regroup::default(),
        disk_arbitration: DiskArbitration::default(),
        service_restart: None,
        enforced_anti_affinity: false,
        resource_types: Vec::new(),
        groups: Vec::new(),
    }
}

pub(crate) fn resolve(
    file: &LabFile,
    lab: &mut Lab,
    scope: &mut Scope,
    book: &mut AddressBook,
    decoder: &mut Decoder<'_>,
) {
    let Some(spec) = &file.cluster else { return };
    head(spec, lab, scope, decoder);
    addresses::of_cluster(spec, lab, book, decoder);
    check_sites(file, lab, decoder);
    prefer_site(spec, lab, scope, decoder);
    check_networks(spec, lab, decoder);
    lab.cluster.witness = witness(spec, lab, scope, decoder);
    quorum::resolve(spec, lab, decoder);
    check_heartbeats(spec, lab, decoder);
    times::resolve(spec, lab, decoder);
    check_resiliency(spec, lab, decoder);
    check_protection(spec, lab, decoder);
    lab.cluster.properties = settings::of_keys(spec, Owner::Cluster, CLUSTER, lab, decoder);
    // Networks are resolved before the release is known, which their keys depend on.
    for network in file.networks.iter().flat_map(|it| &it.entries) {
        settings::of_keys(&network.value, Owner::Network, NETWORK, lab, decoder);
    }
    lab.cluster.resource_types = super::resource_type::registered(spec, lab, decoder);
    group::groups(spec, lab, decoder);
}

/// Checks `SecurityLevel`, which is read-only before 2012 (`conformance/reference.toml`, section
/// 6.1).
fn check_protection(spec: &ClusterSpec, lab: &Lab, decoder: &mut Decoder<'_>) {
    if let Some(security) = &spec.security
        && let Some(given) = &security.intra_cluster
        && given.value != Protection::Sign
    {
        let name = "a value other than `sign`";
        since(Generation::V2012, name, given.span, lab, decoder);
    }
}

/// Checks the settings for node isolation and quarantine.
fn check_resiliency(spec: &ClusterSpec, lab: &Lab, decoder: &mut Decoder<'_>) {
    let Some(given) = &spec.resiliency else {
        return;
    };
    since(Generation::V2016, "`resiliency`", given.span, lab, decoder);
    let quarantine = given.quarantine.as_ref();
    if let Some(within) = quarantine.and_then(|it| it.within.as_ref())
        && within.value != Duration::from_secs(3_600)
    {
        let message = "`within` must be 1h: the period in which node failures count is fixed";
        decoder.sink.error(Rule::BadValue, within.span, message);
    }
    let lasts = quarantine.and_then(|it| it.r#for.as_ref());
    for At { value, span } in given.period.iter().chain(lasts) {
        if value.0.subsec_nanos() != 0 {
            let message = "this must be a whole number of seconds";
            decoder.sink.error(Rule::BadNumber, *span, message);
        }
    }
}

fn head(spec: &ClusterSpec, lab: &mut Lab, scope: &Scope, decoder: &mut Decoder<'_>) {
    lab.cluster.generation = spec
        .generation
        .as_ref()
        .map(|one| one.value)
        .unwrap_or_default();
    if let Some(name) = &spec.name {
        check_netbios(&name.value.0, name.span, decoder);
        lab.cluster.name.clone_from(&name.value.0);
        lab.cluster.position = decoder.position(name.span);
        if lab
            .nodes
            .iter()
            .any(|node| node.name.eq_ignore_ascii_case(&name.value.0))
        {
            let message = format!("`{}` is the name of a node already", name.value.0);
            decoder.sink.error(Rule::DuplicateName, name.span, message);
        }
    }
    lab.cluster.service_restart = spec.service_restart.as_ref().map(|restart| restart.value);
    lab.cluster.members = members(spec, lab, scope, decoder);
    lab.cluster.access_point = access_point(spec, lab, decoder);
}

/// Resolves the administrative access point (where the cluster's names are registered). A cluster
/// without computer objects, or without a name for clients, needs 2012 R2 or later; no source
/// confirms that this is the first such release.
fn access_point(spec: &ClusterSpec, lab: &Lab, decoder: &mut Decoder<'_>) -> AccessPoint {
    let Some(given) = &spec.access_point else {
        return AccessPoint::default();
    };
    let directory = lab.directory.as_ref();
    let has_domain = directory.is_some_and(|it| it.has_accounts);
    let signs = directory.is_some_and(|it| it.updates == Updates::Secure);
    let mut refuse = |message: &str, hint: &str| {
        let report = Diagnostic::error(Rule::BadValue, given.span, message);
        decoder.sink.report(report.hint(hint));
    };
    match given.value {
        AccessPoint::AdAndDns if !has_domain => refuse(
            "this access point needs an Active Directory domain, and the lab has none",
            "add one: `directory: { ad: { domain: corp.example } }`",
        ),
        AccessPoint::Dns if signs => refuse(
            "names without computer objects cannot make secure DNS updates",
            "set `updates: any` in `directory.dns`",
        ),
        AccessPoint::Dns if has_domain => {
            let what = "a cluster without computer objects in its domain";
            since(Generation::V2012R2, what, given.span, lab, decoder);
        }
        AccessPoint::None => {
            let what = "a cluster without a name for clients";
            since(Generation::V2012R2, what, given.span, lab, decoder);
        }
        AccessPoint::AdAndDns | AccessPoint::Dns => {}
    }
    given.value
}

fn members(spec: &ClusterSpec, lab: &Lab, scope: &Scope, decoder: &mut Decoder<'_>) -> Vec<String> {
    match &spec.members {
        None => {
            let members = lab.nodes.iter().filter(|it| it.kind == NodeKind::Member);
            let names = members.map(|node| node.name.clone());
            names
                .filter(|it| !decoder.witness_servers.contains(it))
                .collect()
        }
        Some(list) => {
            if list.items.is_empty() {
                decoder
                    .sink
                    .error(Rule::MissingKey, list.span, "the cluster has no member");
            }
            let names = name_list(&list.items, &scope.nodes, decoder);
            for (name, span) in &names {
                let node = lab.node(name).filter(|it| it.kind != NodeKind::Member);
                if let Some(node) = node {
                    let message = format!(
                        "`{name}` is a {}, so it cannot be a cluster member",
                        node.kind.label()
                    );
                    decoder.sink.error(Rule::BadValue, *span, message);
                }
            }
            names.into_iter().map(|(name, _)| name).collect()
        }
    }
}

fn prefer_site(spec: &ClusterSpec, lab: &mut Lab, scope: &Scope, decoder: &mut Decoder<'_>) {
    let Some(At {
        value: Name(name),
        span,
    }) = &spec.preferred_site
    else {
        return;
    };
    scope.sites.check(name, *span, decoder);
    since(Generation::V2016, "a preferred site", *span, lab, decoder);
    for site in &mut lab.sites {
        if site.name == *name {
            site.preferred = true;
        } else if site.preferred {
            let message = format!("only one site can be preferred, and `{}` is", site.name);
            decoder.sink.error(Rule::BadValue, *span, message);
        }
    }
}

fn check_sites(file: &LabFile, lab: &Lab, decoder: &mut Decoder<'_>) {
    let preferred = file
        .sites
        .iter()
        .flat_map(|named| &named.entries)
        .filter_map(|entry| {
            entry
                .value
                .preferred
                .as_ref()
                .filter(|preferred| preferred.value)
        });
    for (index, preferred) in preferred.enumerate() {
        if index > 0 {
            let message = "only one site can be preferred";
            decoder.sink.error(Rule::BadValue, preferred.span, message);
        }
        since(
            Generation::V2016,
            "a preferred site",
            preferred.span,
            lab,
            decoder,
        );
    }
}

/// Checks that every member is on a network that carries heartbeats, and that every pair of members
/// is connected.
fn check_networks(spec: &ClusterSpec, lab: &Lab, decoder: &mut Decoder<'_>) {
    let span = spec
        .members
        .as_ref()
        .map_or(spec.span, |members| members.span);
    for member in &lab.cluster.members {
        let Some(node) = lab.node(member) else {
            continue;
        };
        let carries = node.adapters.iter().any(|adapter| {
            let network = lab.network(&adapter.network);
            network.is_some_and(|network| network.role != crate::model::NetworkRole::None)
        });
        if !carries && !node.adapters.is_empty() && !decoder.networks_incomplete {
            let message = format!("member `{member}` is on no network that the cluster may use");
            decoder.sink.report(
                Diagnostic::error(Rule::NoClusterNetwork, span, message)
                    .hint("it needs a network with `role: cluster` or `cluster-and-client`"),
            );
        }
    }
    if !decoder.networks_incomplete && !decoder.sink.has_errors() {
        super::routers::check_pairs(lab, span, decoder);
    }
}

fn witness(spec: &ClusterSpec, lab: &Lab, scope: &Scope, decoder: &mut Decoder<'_>) -> Witness {
    match &spec.witness {
        Some(witness) => witness_of(witness, lab, scope, decoder),
        None => Witness::None,
    }
}

/// Resolves a witness, and reports one that is invalid.
pub(crate) fn witness_of(
    spec: &WitnessSpec,
    lab: &Lab,
    scope: &Scope,
    decoder: &mut Decoder<'_>,
) -> Witness {
    let WitnessSpec::Map(map) = spec else {
        return Witness::None;
    };
    let mut endpoint = |name: &At<Name>, witness: fn(String) -> Witness| {
        scope.endpoints.check(&name.value.0, name.span, decoder);
        (witness(name.value.0.clone()), name.span)
    };
    let (witness, span) = match (&map.disk, &map.share, &map.cloud) {
        (Some(disk), None, None) => {
            let lun = lun(&disk.value, disk.span, lab, &scope.arrays, decoder);
            (lun.map_or(Witness::None, Witness::Disk), disk.span)
        }
        (None, Some(share), None) => endpoint(share, Witness::Share),
        (None, None, Some(cloud)) => endpoint(cloud, Witness::Cloud),
        _ if map.broken => return Witness::None,
        _ => {
            decoder.sink.report(
                Diagnostic::error(
                    Rule::BadValue,
                    map.span,
                    "a witness must be exactly one of `disk`, `share` and `cloud`",
                )
                .hint("write `none`, or `disk: array/lun`, `share: endpoint` or `cloud: endpoint`"),
            );
            return Witness::None;
        }
    };
    check_witness(&witness, span, lab, decoder);
    witness
}

pub(super) fn check_witness(witness: &Witness, span: Span, lab: &Lab, decoder: &mut Decoder<'_>) {
    match witness {
        Witness::None => {}
        Witness::Disk(lun) => check_witness_disk(lun, span, lab, decoder),
        Witness::Share(name) => check_endpoint(name, false, span, lab, decoder),
        Witness::Cloud(name) => {
            since(Generation::V2016, "a cloud witness", span, lab, decoder);
            check_endpoint(name, true, span, lab, decoder);
        }
    }
}

/// Checks that a witness endpoint has the right kind and is not hosted on a member.
fn check_endpoint(name: &str, cloud: bool, span: Span, lab: &Lab, decoder: &mut Decoder<'_>) {
    let Some(endpoint) = lab.endpoint(name) else {
        return;
    };
    if cloud != (endpoint.kind == EndpointKind::CloudBlob) {
        let (is, wants) = if cloud {
            ("a share", "cloud-blob")
        } else {
            ("a cloud blob", "smb-share")
        };
        let message = format!("endpoint `{}` is {is}", endpoint.name);
        decoder.sink.report(
            Diagnostic::error(Rule::BadValue, span, message).hint(format!(
                "this witness needs an endpoint with `kind: {wants}`"
            )),
        );
    }
    super::witness_host::check(endpoint, span, lab, decoder);
}

fn check_witness_disk(lun: &LunRef, span: Span, lab: &Lab, decoder: &mut Decoder<'_>) {
    let (least, words) = witness_disk_min(lab.cluster.generation);
    if lab.lun(lun).is_some_and(|unit| unit.size_bytes < least) {
        let message = format!("`{lun}` is too small for a witness");
        decoder.sink.report(
            Diagnostic::error(Rule::SmallWitness, span, message)
                .hint(format!("a disk witness needs at least {words}")),
        );
    }
    if lab.array(&lun.array).is_some_and(|it| it.pool.is_some()) {
        let message = "a virtual disk of Storage Spaces Direct cannot be the witness";
        let problem = Diagnostic::error(Rule::BadValue, span, message);
        decoder
            .sink
            .report(problem.hint("use a share or a cloud witness"));
    }
    check_reservations(lun, span, lab, decoder);
    check_format(lun, span, lab, decoder);
}

/// Resolves the name of a logical unit; reports an error if there is none.
pub(crate) fn lun(
    name: &LunName,
    span: Span,
    lab: &Lab,
    arrays: &Names,
    decoder: &mut Decoder<'_>,
) -> Option<LunRef> {
    if !arrays.check(&name.array, span, decoder) {
        return None;
    }
    let array = lab.array(&name.array)?;
    let units = array.luns.iter().map(|unit| unit.name.clone());
    let known = array.luns.iter().any(|unit| unit.name == name.lun)
        || Names::of("logical unit", units).check(&name.lun, span, decoder);
    known.then(|| LunRef {
        array: name.array.clone(),
        lun: name.lun.clone(),
    })
}

/// Warns if a disk's array has no persistent reservations. This is not an error, so that a lab can
/// test how the cluster rejects the disk.
pub(crate) fn check_reservations(lun: &LunRef, span: Span, lab: &Lab, decoder: &mut Decoder<'_>) {
    let none = lab
        .array(&lun.array)
        .is_some_and(|one| one.reservations == ReservationSupport::None);
    if none {
        let message = format!("array `{}` offers no reservations", lun.array);
        decoder.sink.report(
            Diagnostic::warning(Rule::NoReservations, span, message)
                .hint("the disk will not come online; leave `reservations` out"),
        );
    }
}

/// Reports a disk for exclusive use that is formatted as a cluster shared volume.
pub(crate) fn check_format(lun: &LunRef, span: Span, lab: &Lab, decoder: &mut Decoder<'_>) {
    if lab.lun(lun).and_then(|unit| unit.format) == Some(LunFormat::Csvfs) {
        let message = format!("`{lun}` is formatted as a cluster shared volume");
        decoder.sink.report(
            Diagnostic::error(Rule::BadValue, span, message)
                .hint("use it in a resource of type cluster-shared-volume"),
        );
    }
}

/// Reports an error if the cluster's Windows Server release is older than `generation`, the release
/// that introduced the setting `what`.
pub(crate) fn since(
    generation: Generation,
    what: &str,
    span: Span,
    lab: &Lab,
    decoder: &mut Decoder<'_>,
) {
    since_for(generation, what, span, lab.cluster.generation, decoder);
}

/// Reports an error like [`since`], but takes the cluster's release from `release`, because an
/// upgrade in the scenario may have raised it.
pub(super) fn since_for(
    generation: Generation,
    what: &str,
    span: Span,
    release: Generation,
    decoder: &mut Decoder<'_>,
) {
    if release < generation {
        let message =
            format!("{what} needs release {generation} or later, but the cluster is {release}");
        decoder.sink.report(
            Diagnostic::error(Rule::Generation, span, message)
                .hint("remove the setting, or raise `cluster.generation`"),
        );
    }
}

fn check_heartbeats(spec: &ClusterSpec, lab: &Lab, decoder: &mut Decoder<'_>) {
    let Some(given) = &spec.heartbeat else { return };
    if let Some(site) = &given.cross_site {
        since(Generation::V2016, "`cross-site`", site.span, lab, decoder);
    }
    let paths = [&given.same_subnet, &given.cross_subnet, &given.cross_site];
    for path in paths.into_iter().flatten() {
        check_heartbeat(path, decoder);
    }
}

fn check_heartbeat(spec: &HeartbeatPathSpec, decoder: &mut Decoder<'_>) {
    let bounds = Duration::from_millis(50)..=Duration::from_secs(60);
    if let Some(every) = spec
        .every
        .as_ref()
        .filter(|every| !bounds.contains(&every.value))
    {
        let message = "the heartbeat interval must be 50ms to 60s";
        decoder.sink.error(Rule::BadNumber, every.span, message);
    }
    if let Some(missed) = spec
        .missed
        .as_ref()
        .filter(|one| !(2..=1_000).contains(&one.value.0))
    {
        let message = "the number of missed heartbeats must be 2 to 1000";
        decoder.sink.error(Rule::BadNumber, missed.span, message);
    }
}
