//! Arrays, logical units and endpoints.

use std::time::Duration;

use super::addresses::check_inside;
use super::{Names, Scope};
use crate::diagnostic::Diagnostic;
use crate::model::{
    Array, BlockSize, CacheLoss, Endpoint, EndpointHost, EndpointKind, Lab, Lun, Portal,
    ReservationSupport,
};
use crate::rule::Rule;
use crate::syntax::{ArraySpec, Decoder, EndpointKeyword, EndpointSpec, Entry, LabFile};

pub(crate) fn arrays(
    file: &LabFile,
    lab: &Lab,
    scope: &Scope,
    decoder: &mut Decoder<'_>,
) -> Vec<Array> {
    let entries = file.storage.iter().flat_map(|named| &named.entries);
    entries
        .map(|entry| array(entry, lab, scope, decoder))
        .collect()
}

/// Reports pools and replicated units that the cluster cannot have.
pub(super) fn check(file: &LabFile, lab: &Lab, decoder: &mut Decoder<'_>) {
    super::pools::check(file, lab, decoder);
    super::replication::check(file, lab, decoder);
}

fn array(entry: &Entry<ArraySpec>, lab: &Lab, scope: &Scope, decoder: &mut Decoder<'_>) -> Array {
    let spec = &entry.value;
    let units = spec.luns.iter().flat_map(|named| &named.entries);
    let luns: Vec<Lun> = units
        .map(|unit| {
            // Keep a LUN whose size is invalid, so that references to it still resolve.
            let size = unit
                .value
                .size
                .as_ref()
                .map_or(u64::MAX, |size| size.value.0);
            Lun {
                name: unit.name.clone(),
                position: decoder.position(unit.span),
                size_bytes: size,
                block: unit
                    .value
                    .block
                    .as_ref()
                    .map_or(BlockSize::B512e, |block| block.value),
                format: unit.value.format.as_ref().map(|it| it.value),
                replication: (unit.value.replication.as_ref())
                    .and_then(|it| super::replication::resolve(it, lab, scope, decoder)),
            }
        })
        .collect();
    Array {
        name: entry.name.clone(),
        position: decoder.position(entry.span),
        luns,
        external: super::external::resolve(spec, decoder),
        chap: spec.external.is_none() && spec.chap.as_ref().is_none_or(|it| it.value),
        cache_loss: cache_loss(spec, decoder),
        reservations: spec
            .reservations
            .as_ref()
            .map_or(ReservationSupport::Scsi3, |support| support.value),
        portals: portals(spec, lab, scope, decoder),
        pool: super::pools::resolve(spec, decoder),
        io_hold: None,
    }
}

/// Resolves when an array loses its cache. A write-through array never does.
fn cache_loss(spec: &ArraySpec, decoder: &mut Decoder<'_>) -> Option<CacheLoss> {
    let cache = spec.cache.as_ref()?;
    let writes_through = cache.write_back.as_ref().is_some_and(|it| !it.value);
    match &cache.lost_on {
        Some(lost) if writes_through && lost.value == CacheLoss::PowerOff => {
            let message = "an array with `write-back: false` has no cached writes to lose";
            decoder.sink.error(Rule::BadValue, lost.span, message);
            Some(CacheLoss::Never)
        }
        _ if writes_through => Some(CacheLoss::Never),
        lost => lost.as_ref().map(|lost| lost.value),
    }
}

fn portals(spec: &ArraySpec, lab: &Lab, scope: &Scope, decoder: &mut Decoder<'_>) -> Vec<Portal> {
    let mut portals = Vec::new();
    for portal in spec.portals.iter().flatten() {
        let (Some(network), Some(address)) = (&portal.network, &portal.address) else {
            continue;
        };
        scope
            .networks
            .check(&network.value.0, network.span, decoder);
        let Some(known) = lab.network(&network.value.0) else {
            continue;
        };
        check_inside(address, known, decoder);
        if lab
            .nodes
            .iter()
            .all(|node| node.adapter(&known.name).is_none())
        {
            let message = format!(
                "no node is on network `{}`, so no node can reach this address",
                known.name
            );
            decoder
                .sink
                .error(Rule::UnreachableNetwork, network.span, message);
        }
        portals.push(Portal {
            network: known.name.clone(),
            address: address.value,
        });
    }
    portals
}

pub(crate) fn endpoints(
    file: &LabFile,
    lab: &Lab,
    scope: &Scope,
    decoder: &mut Decoder<'_>,
) -> Vec<Endpoint> {
    let entries = file.endpoints.iter().flat_map(|named| &named.entries);
    entries
        .filter_map(|entry| endpoint(entry, lab, scope, decoder))
        .collect()
}

fn endpoint(
    entry: &Entry<EndpointSpec>,
    lab: &Lab,
    scope: &Scope,
    decoder: &mut Decoder<'_>,
) -> Option<Endpoint> {
    let host = endpoint_host(entry, lab, scope, decoder)?;
    let path = entry.value.path.as_ref();
    let keyword = entry.value.kind.as_ref().map(|kind| kind.value);
    let kind = match (keyword, path) {
        (Some(EndpointKeyword::CloudBlob), Some(path)) => {
            let message = "a cloud blob cannot have a `path`: the cluster chooses its name";
            decoder.sink.error(Rule::BadValue, path.span, message);
            EndpointKind::CloudBlob
        }
        (Some(EndpointKeyword::CloudBlob), None) => EndpointKind::CloudBlob,
        (_, path) => EndpointKind::SmbShare {
            path: path.map_or(entry.name.clone(), |path| path.value.0.clone()),
        },
    };
    Some(Endpoint {
        name: entry.name.clone(),
        position: decoder.position(entry.span),
        kind,
        latency: latency(&entry.value, &host, decoder),
        host,
    })
}

/// The limit on the latency of an endpoint (a server that hosts a witness): the time after which
/// nodes give up waiting for a witness.
const LATENCY_MAX: Duration = Duration::from_secs(2);

fn latency(spec: &EndpointSpec, host: &EndpointHost, decoder: &mut Decoder<'_>) -> Duration {
    if let (Some(via), EndpointHost::Node(node)) = (&spec.via, host) {
        let message = format!("`via` has no effect: the endpoint uses the networks of `{node}`");
        decoder.sink.error(Rule::NoEffect, via.span, message);
    }
    let Some(latency) = &spec.latency else {
        return Duration::ZERO;
    };
    if latency.value >= LATENCY_MAX {
        let message = "`latency` is too long: nodes wait only 2 s for a witness";
        decoder.sink.error(Rule::BadNumber, latency.span, message);
    }
    latency.value
}

/// Resolves an endpoint's `via` key: the router that all traffic to the endpoint crosses. The
/// router must be connected to the endpoint's network.
fn via(spec: &EndpointSpec, network: &str, lab: &Lab, decoder: &mut Decoder<'_>) -> Option<String> {
    let via = spec.via.as_ref()?;
    let routers = Names::of("router", lab.routers.iter().map(|it| it.name.clone()));
    if !routers.check(&via.value.0, via.span, decoder) {
        return None;
    }
    let router = lab.routers.iter().find(|it| it.name == via.value.0)?;
    if !router.joins.iter().any(|it| it == network) {
        let message = format!("router `{}` does not join network `{network}`", router.name);
        decoder.sink.error(Rule::BadValue, via.span, message);
    }
    Some(router.name.clone())
}

fn endpoint_host(
    entry: &Entry<EndpointSpec>,
    lab: &Lab,
    scope: &Scope,
    decoder: &mut Decoder<'_>,
) -> Option<EndpointHost> {
    let spec = &entry.value;
    match (&spec.node, &spec.network, &spec.address) {
        (None, None, None)
            if spec.via.is_none()
                && spec
                    .kind
                    .as_ref()
                    .is_some_and(|it| it.value == EndpointKeyword::CloudBlob) =>
        {
            Some(EndpointHost::Internet)
        }
        (Some(node), None, None) => {
            let known = scope.nodes.check(&node.value.0, node.span, decoder);
            known.then(|| EndpointHost::Node(node.value.0.clone()))
        }
        (None, Some(network), Some(address)) => {
            scope
                .networks
                .check(&network.value.0, network.span, decoder);
            let known = lab.network(&network.value.0)?;
            check_inside(address, known, decoder);
            let network = known.name.clone();
            Some(EndpointHost::Address {
                via: via(spec, &network, lab, decoder),
                network,
                address: address.value,
            })
        }
        _ => {
            decoder.sink.report(
                Diagnostic::error(
                    Rule::BadValue,
                    entry.span,
                    "an endpoint must be either on a node or at an address of a network",
                )
                .hint("give `node`, or `network` and `address`"),
            );
            None
        }
    }
}
