//! Resolves expectations: the object that each is about, what must be true of it, and when.

use std::net::IpAddr;
use std::time::Duration;

use base::restype::ResourceKind as Kind;
use base::{Generation, GroupState, InterfaceState, NetworkState};

use super::cluster::since;
use super::patterns;
use super::pools::check_is_pool;
use super::products::typed;
use super::scenario::{one_line, resource};
use super::selector::{Domain, Selecting};
use crate::diagnostic::Diagnostic;
use crate::model::{
    Bounds, Claim, ClusterState, CopyState, Expectation, GroupClaim, GuestState, NodeChange,
    NodeClaim, PoolState, ReplicaRole, ReplicaState, ResourceClaim, ResourceKind, Selector,
    VirtualDiskState, VolumeKeyword, Witness, WitnessState,
};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::forms::forms;
use crate::syntax::{
    At, BoundsSpec, Decoder, ExpectationSpec, GroupsSpec, LunName, Name, Natural, NicKeyword,
    NoneOr, OneOrMany, PauseSpec, ResourceName, SelectorSpec, Text, Truth, VotesSpec,
};

const BACKWARDS: &str = "`at-least` is more than `at-most`";

/// Resolves an expectation into one for each resource or adapter that it names.
pub(crate) fn resolve_each(
    spec: &ExpectationSpec,
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Vec<Expectation> {
    let keys = ["resource", "vm", "replica", "volume", "nic"];
    let each = patterns::expand_rest(&spec.claim, &keys, selecting, decoder).into_iter();
    each.filter_map(|(claim, name)| {
        let mut one = resolve(
            &ExpectationSpec {
                claim,
                ..spec.clone()
            },
            selecting,
            decoder,
        )?;
        patterns::add_name(&mut one.text, name.as_deref());
        Some(one)
    })
    .collect()
}

/// Resolves an expectation that names at most one resource or adapter.
pub(crate) fn resolve(
    spec: &ExpectationSpec,
    selecting: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> Option<Expectation> {
    let mut timing = super::mode::timing(spec, decoder);
    if spec.broken && spec.claim.entries.is_empty() {
        return None;
    }
    if let (None, Some(keyword @ ("changed" | "unchanged"))) =
        (spec.claim.get("group"), spec.claim.text("node"))
    {
        let message = format!("`node: {keyword}` needs the `group` whose owner is meant");
        decoder.sink.error(Rule::BadExpectation, spec.span, message);
        return None;
    }
    let claim = Claims::read(&spec.claim, selecting, decoder)?;
    if spec.broken {
        // The invalid keys were already reported. Without them the expectation may mean something
        // else, so drop it.
        return None;
    }
    timing.mode = super::mode::of(spec, &claim, timing, decoder);
    Some(Expectation {
        position: decoder.position(spec.span),
        text: one_line(decoder.source.slice(spec.span)),
        timing,
        clock: Default::default(),
        claim,
    })
}

forms! {
    /// A condition that must be true.
    Claims("be expected", BadExpectation, rest, cx, decoder) -> Claim {
        /// The cluster.
        "" {
            /// The cluster's state.
            required cluster: At<ClusterState>,
            /// Only these nodes are asked.
            optional asked as "where": SelectorSpec,
            /// False negates the expectation.
            optional is: At<Truth>,
        } => {
            let at = asked.map(|nodes| cx.check(&nodes, Domain::Nodes, decoder));
            let is = match is.map(|keyword| keyword.value) {
                None | Some(Truth::True) => cluster.value,
                Some(Truth::False) => cluster.value.opposite(),
            };
            Some(Claim::Cluster { is, at })
        };
        /// Groups.
        "" {
            /// The roles.
            required group: GroupsSpec,
            /// Their state.
            optional is: At<GroupState>,
            /// Their owner, or changed, or unchanged (since the latest fault began).
            optional node: SelectorSpec,
            /// The site of their owner.
            optional site: At<Name>,
            /// The number of nodes that own them.
            optional owners: BoundsSpec,
            /// The number of failovers of each since the lab began; moves by administrators do not
            /// count.
            optional failovers: BoundsSpec,
        } => {
            if rest.entries.len() == 1 {
                says_nothing("is, node, site, owners, failovers", rest.span, decoder);
            }
            let site = site.filter(|it| cx.scope.sites.check(&it.value.0, it.span, decoder));
            Some(Claim::Group(GroupClaim {
                groups: cx.check(&group, Domain::Groups, decoder),
                is: is.map(|keyword| keyword.value),
                node: node.map(|node| change(&node, cx, decoder)),
                site: site.map(|site| site.value.0),
                owners: owners.and_then(|owners| bounds(&owners, decoder)),
                failovers: failovers.and_then(|failovers| bounds(&failovers, decoder)),
            }))
        };
        /// A resource.
        "" {
            /// The resource, as `role/resource`.
            required resource: At<ResourceName>,
            /// Its state.
            optional is: At<ResourceClaim>,
            /// Words in its status text.
            optional status_contains: At<Text>,
        } => {
            if rest.entries.len() == 1 {
                says_nothing("is, status-contains", rest.span, decoder);
            }
            let (group, resource) = self::resource(&resource, cx, decoder)?;
            let (is, status) = (is.map(|it| it.value), status_contains.map(|it| it.value.0));
            Some(Claim::Resource { group, resource, is, status_contains: status })
        };
        /// Nodes.
        "" {
            /// The nodes.
            required node: SelectorSpec,
            /// Their state.
            required is: At<NodeClaim>,
            /// The nodes whose view is checked; left out: each node's own report and the cluster's
            /// state.
            optional asked as "where": SelectorSpec,
        } => {
            if let NodeClaim::Standing(standing) = is.value {
                let what = format!("`{}`", standing.label().to_lowercase());
                since(Generation::V2016, &what, is.span, cx.lab, decoder);
            }
            Some(Claim::Node {
                nodes: cx.check(&node, Domain::Nodes, decoder),
                is: is.value,
                at: asked.map(|nodes| cx.check(&nodes, Domain::Nodes, decoder)),
            })
        };
        /// The votes of nodes.
        "" {
            /// The nodes.
            required node: SelectorSpec,
            /// The vote that each has now, 0 or 1. Windows: DynamicWeight.
            required vote: At<Natural>,
        } => {
            if vote.value.0 > 1 {
                decoder.sink.error(Rule::BadNumber, vote.span, "a node's vote must be 0 or 1");
            }
            let nodes = cx.check(&node, Domain::Nodes, decoder);
            Some(Claim::Vote { nodes, has_vote: vote.value.0 == 1 })
        };
        /// The state of networks in the cluster's view.
        "" {
            /// The networks.
            required network: SelectorSpec<true>,
            /// Their state.
            required is: At<NetworkState>,
        } => Some(Claim::Network {
            networks: cx.check(&network, Domain::Networks, decoder),
            is: is.value,
        });
        /// The state of adapters in the cluster's view.
        "" {
            /// The adapters, as `node/network`.
            required nic: At<NicKeyword>,
            /// Their state.
            required is: At<InterfaceState>,
        } => {
            let nics = cx.check_nics(&nic.value.0, nic.span, decoder);
            Some(Claim::Nic { nics, is: is.value })
        };
        /// A cluster shared volume.
        "" {
            /// Its disk, as `role/resource`.
            required volume: At<ResourceName>,
            /// The access mode of the nodes.
            required is: At<VolumeKeyword>,
            /// The nodes to check; left out: all live members.
            optional node: SelectorSpec,
        } => {
            let (group, resource) = self::resource(&volume, cx, decoder)?;
            let known = cx.lab.group(&group).and_then(|group| group.resource(&resource));
            let kind = known.map(|disk| &disk.kind);
            if kind.is_some_and(|kind| !matches!(kind, ResourceKind::ClusterSharedVolume { .. })) {
                let message = format!("`{group}/{resource}` is not a cluster-shared-volume");
                decoder.sink.error(Rule::BadExpectation, volume.span, message);
            }
            let nodes = node.map(|node| cx.check(&node, Domain::Nodes, decoder));
            Some(Claim::Volume { group, resource, nodes, is: is.value })
        };
        /// Replicas of an availability group.
        "" {
            /// The availability group, as `role/resource`.
            required replica: At<ResourceName>,
            /// The nodes of the replicas.
            required node: SelectorSpec,
            /// The roles. With `replica`: the role of the replicas.
            optional role: At<ReplicaRole>,
            /// Their synchronization state.
            optional is: At<ReplicaState>,
        } => {
            if rest.entries.len() == 2 {
                says_nothing("role, is", rest.span, decoder);
            }
            let (group, resource) = typed(&replica, Kind::is_replicated, cx, decoder)?;
            let nodes = cx.check(&node, Domain::Nodes, decoder);
            let (role, is) = (role.map(|it| it.value), is.map(|it| it.value));
            Some(Claim::Replica { group, resource, nodes, role, is })
        };
        /// The guest of a virtual machine.
        "" {
            /// The virtual machine, as `role/resource`.
            required vm: At<ResourceName>,
            /// Its state.
            optional is: At<GuestState>,
            /// The number of times that it has booted since the lab began.
            optional boots: BoundsSpec,
        } => {
            if rest.entries.len() == 1 {
                says_nothing("is, boots", rest.span, decoder);
            }
            let (group, resource) = typed(&vm, Kind::is_machine, cx, decoder)?;
            let boots = boots.and_then(|boots| bounds(&boots, decoder));
            Some(Claim::Guest { group, resource, is: is.map(|it| it.value), boots })
        };
        /// A pool of Storage Spaces Direct.
        "" {
            /// The array.
            required pool: At<Name>,
            /// Its state.
            required is: At<PoolState>,
        } => {
            cx.scope.arrays.check(&pool.value.0, pool.span, decoder);
            check_is_pool(&pool.value.0, pool.span, cx.lab, decoder);
            Some(Claim::Pool { array: pool.value.0, is: is.value })
        };
        /// A virtual disk of Storage Spaces Direct.
        "" {
            /// The virtual disk, as `array/lun`.
            required virtual_disk: At<LunName>,
            /// Its state.
            required is: At<VirtualDiskState>,
        } => {
            let At { value, span } = virtual_disk;
            let lun = super::cluster::lun(&value, span, cx.lab, &cx.scope.arrays, decoder)?;
            check_is_pool(&lun.array, span, cx.lab, decoder);
            Some(Claim::VirtualDisk { lun, is: is.value })
        };
        /// A replicated disk.
        "" {
            /// The replicated disk, as `array/lun`.
            required replicated_disk: At<LunName>,
            /// Nodes of the writable copy, such as `site(west)`.
            optional source: SelectorSpec,
            /// The state of the other copy.
            optional is: At<CopyState>,
        } => {
            if rest.entries.len() == 1 {
                says_nothing("source, is", rest.span, decoder);
            }
            let is = is.map(|it| it.value);
            super::replication::claim(&replicated_disk, source.as_ref(), is, cx, decoder)
        };
        /// The witness.
        "" {
            /// Its state.
            required witness: At<WitnessState>,
        } => {
            if cx.lab.cluster.witness == Witness::None {
                let message = "the cluster has no witness";
                decoder.sink.error(Rule::UnknownName, witness.span, message);
            }
            Some(Claim::Witness(witness.value))
        };
        /// Votes.
        "" {
            /// The votes that the cluster counts.
            required votes: VotesSpec,
        } => {
            let number = |one: &Option<At<Natural>>| one.as_ref().map(|at| at.value.0);
            let [total, have, need] = [&votes.total, &votes.have, &votes.need].map(number);
            if total.is_none() && have.is_none() && need.is_none() {
                says_nothing("total, have, need", votes.span, decoder);
            }
            Some(Claim::Votes { total, have, need })
        };
        /// The reservation of a logical unit.
        "" {
            /// The unit, as `array/lun`.
            required lun: At<LunName>,
            /// The node that holds its reservation, or none.
            required holder: NoneOr<SelectorSpec>,
        } => {
            let (name, arrays) = (&lun.value, &cx.scope.arrays);
            let lun = super::cluster::lun(name, lun.span, cx.lab, arrays, decoder)?;
            let holder = holder.0.map(|node| cx.check(&node, Domain::Nodes, decoder));
            Some(Claim::LunHolder { lun, holder })
        };
        /// A name in DNS.
        "" {
            /// The name.
            required dns: At<Text>,
            /// Every address that it resolves to, or none.
            required resolves: NoneOr<OneOrMany<At<IpAddr>>>,
        } => {
            let addresses = resolves.0.map(|list| list.items).unwrap_or_default();
            let resolves = addresses.into_iter().map(|at| at.value).collect();
            Some(Claim::Dns { name: dns.value.0, resolves })
        };
        /// The neighbour table (ARP cache) of machines.
        "" {
            /// The address of a resource.
            required neighbour: At<IpAddr>,
            /// The machines whose tables are asked.
            required asked as "where": SelectorSpec,
            /// The node that last announced the address to them, or none.
            required holder: NoneOr<SelectorSpec>,
        } => Some(Claim::Neighbour {
            address: neighbour.value,
            at: cx.check(&asked, Domain::Nodes, decoder),
            holder: holder.0.map(|node| cx.check(&node, Domain::Nodes, decoder)),
        });
        /// A background client.
        "" {
            /// The client.
            required workload: At<Name>,
            /// The limits of its longest outage.
            required pause: PauseSpec,
        } => {
            let name = workload.value.0;
            if cx.lab.workloads.iter().all(|it| it.name != name) {
                let message = format!("there is no workload `{name}`");
                decoder.sink.error(Rule::UnknownName, workload.span, message);
            }
            let [least, pause_max] = [pause.at_least, pause.at_most].map(|it| Some(it?.value));
            if least.is_none() && pause_max.is_none() && !pause.broken {
                says_nothing("at-least, at-most", pause.span, decoder);
            }
            let pause_min = least.unwrap_or_default();
            if pause_max.is_some_and(|most| most < pause_min) {
                decoder.sink.error(Rule::BadDuration, pause.span, BACKWARDS);
            }
            Some(Claim::Workload { name, pause_min, pause_max })
        };
        /// The event log.
        "" {
            /// An id of the Windows event log, seen since the latest fault began.
            required event: At<Natural>,
            /// The nodes whose log is searched.
            optional node: SelectorSpec,
        } => Some(Claim::Event {
            id: event.value.0,
            node: node.map(|node| cx.check(&node, Domain::Nodes, decoder)),
        });
        /// The cluster log.
        "" {
            /// A text in the cluster log, seen since the latest fault began.
            required log: At<Text>,
            /// The nodes whose log is searched.
            optional node: SelectorSpec,
        } => Some(Claim::Log {
            text: log.value.0,
            node: node.map(|node| cx.check(&node, Domain::Nodes, decoder)),
        });
        /// A command. Backends `local` and `docker`.
        "" {
            /// A shell command; it starts in the machine's directory.
            required exec: At<Text>,
            /// The machines that it runs on.
            required node: SelectorSpec,
            /// The exit code; default 0.
            optional exit: At<Natural>,
            /// It is killed after this time; default 10 s, or the rest of `within` if that is more.
            optional timeout: At<Duration>,
        } => {
            let (code, span) = exit.map_or((0, exec.span), |exit| (exit.value.0, exit.span));
            if code > 255 {
                let message = "an exit code must be 0 to 255";
                decoder.sink.error(Rule::BadNumber, span, message);
            }
            Some(Claim::Exec {
                command: exec.value.0,
                nodes: cx.check(&node, Domain::Nodes, decoder),
                exit: i32::try_from(code).unwrap_or(i32::MAX),
                timeout: timeout.map(|it| it.value),
            })
        };
    }
}

fn says_nothing(keys: &str, span: Span, decoder: &mut Decoder<'_>) {
    let message = "this expectation names an object, but nothing to check";
    let problem = Diagnostic::error(Rule::BadExpectation, span, message);
    decoder
        .sink
        .report(problem.hint(format!("add one of {keys}")));
}

fn change(node: &SelectorSpec, cx: &Selecting<'_>, decoder: &mut Decoder<'_>) -> NodeChange {
    match &node.selector {
        Selector::Name(keyword) if keyword == "changed" => NodeChange::Changed,
        Selector::Name(keyword) if keyword == "unchanged" => NodeChange::Unchanged,
        _ => NodeChange::Is(cx.check(node, Domain::Nodes, decoder)),
    }
}

fn bounds(spec: &BoundsSpec, decoder: &mut Decoder<'_>) -> Option<Bounds> {
    let map = match spec {
        BoundsSpec::Exactly(count) => {
            return Some(Bounds {
                at_least: count.value.0,
                at_most: Some(count.value.0),
            });
        }
        BoundsSpec::Between(map) => map,
    };
    let at_least = map.at_least.as_ref().map_or(0, |least| least.value.0);
    let at_most = map.at_most.as_ref().map(|most| most.value.0);
    if at_most.is_some_and(|most| most < at_least) {
        decoder.sink.error(Rule::BadNumber, map.span, BACKWARDS);
    }
    Some(Bounds { at_least, at_most })
}
