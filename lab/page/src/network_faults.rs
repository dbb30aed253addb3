//! Describes the network faults of a lab, for the page's map.

use std::collections::{BTreeMap, BTreeSet};

use base::NetworkId;
use lab_backend::Backend;
use lab_environment::net::{Networks, Rule, Station, Stations, components};
use serde::Serialize;

/// The current faults of all networks of a lab.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct NetworkFaults {
    /// The sets of machines that can exchange packets; empty if all machines can.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    islands: Vec<Vec<String>>,
    /// The sides of a partition between nodes: their nodes, and the machines that reach only those.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    sides: Vec<Vec<String>>,
    /// The faults of each affected network.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    networks: BTreeMap<String, NetworkFault>,
    /// For each router that is cut, by its index: the sets of its networks that still reach each
    /// other.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    routers: BTreeMap<usize, Vec<Vec<String>>>,
    /// Machines outside the cluster that are `off` or `frozen`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    stopped: BTreeMap<String, &'static str>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
struct NetworkFault {
    /// No packet gets through.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    down: bool,
    /// Packets on it are late or get lost.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    slow: bool,
    /// Some links on it are cut, which need not partition it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    cut: bool,
    /// The two ends of each of those links.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    links: Vec<[Vec<String>; 2]>,
    /// Machines whose adapter on it is down.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unplugged: Vec<String>,
    /// The sets of machines that reach each other on it; empty if all do.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    islands: Vec<Vec<String>>,
}

impl NetworkFaults {
    /// Returns the current faults.
    pub(crate) fn of(world: &dyn Backend) -> Self {
        let networks = &world.networks;
        let names = &world.plan.names;
        let count = names.nodes.len() + names.others.len();
        let all = (0..count).filter_map(|place| u8::try_from(place).ok());
        let all: Vec<Station> = all.map(Station).collect();
        let machine = |it: &Station| names.of_machine(usize::from(it.0));
        let named = |islands: Vec<Vec<Station>>| -> Vec<Vec<String>> {
            let islands = islands.iter().map(|it| it.iter().map(machine).collect());
            islands.collect()
        };
        let stopped = all.iter().filter_map(|station| {
            let states = [
                (Rule::Off(*station), "off"),
                (Rule::Paused(*station), "frozen"),
            ];
            let (_, state) = states.into_iter().find(|(rule, _)| networks.has(*rule))?;
            Some((names.of_machine(usize::from(station.0)), state))
        });
        let mut network_faults = Self {
            stopped: stopped.collect(),
            islands: named(components(&all, |a, b| networks.exchange(a, b))),
            sides: named(sides(world, &all)),
            networks: BTreeMap::new(),
            routers: cut_routers(world),
        };
        for (network, name) in (0..).map(NetworkId).zip(&names.networks) {
            let on_it = |it: &Station| networks.of(*it).any(|other| other == network);
            let attached: Vec<Station> = all.iter().copied().filter(on_it).collect();
            let reaches = |a, b| networks.reaches(network, a, b) && networks.reaches(network, b, a);
            let unplugged = attached
                .iter()
                .filter(|it| !networks.is_linked(**it, network));
            let network_fault = NetworkFault {
                unplugged: unplugged
                    .map(|it| names.of_machine(usize::from(it.0)))
                    .collect(),
                islands: named(components(&attached, reaches)),
                links: cut_links(networks, network, &all)
                    .iter()
                    .map(|ends| ends.each_ref().map(|end| end.iter().map(machine).collect()))
                    .collect(),
                ..network_fault(networks, network)
            };
            if network_fault != NetworkFault::default() {
                network_faults.networks.insert(name.clone(), network_fault);
            }
        }
        network_faults
    }
}

fn sides(world: &dyn Backend, all: &[Station]) -> Vec<Vec<Station>> {
    let sides = world.networks.sides(world.plan.all());
    let reaches = |one, side: &Stations| side.iter().any(|it| world.networks.exchange(one, it));
    let is_on = |one: Station, side: &Stations| {
        side.contains(one) || sides.iter().all(|it| reaches(one, it) == (it == side))
    };
    let machines = |side| all.iter().copied().filter(|it| is_on(*it, side)).collect();
    sides.iter().map(machines).collect()
}

fn network_fault(networks: &Networks, network: NetworkId) -> NetworkFault {
    let mut network_fault = NetworkFault::default();
    for (_, rule) in networks.rules() {
        match rule {
            Rule::NetworkDown(it) if *it == network => network_fault.down = true,
            Rule::Cut { network: it, .. } if *it == network => network_fault.cut = true,
            Rule::Impair { network: it, .. } if *it == network => network_fault.slow = true,
            _ => {}
        }
    }
    network_fault
}

/// Returns the machines at the two ends of each link of a network that is cut in any direction.
fn cut_links(networks: &Networks, network: NetworkId, all: &[Station]) -> Vec<[Vec<Station>; 2]> {
    let machines = |end: Stations| all.iter().copied().filter(|it| end.contains(*it)).collect();
    let cuts = networks.rules().iter().filter_map(|(_, rule)| rule.cut());
    let links = cuts.filter(|(.., on)| *on == network).map(|(from, to, _)| {
        let mut ends: [Vec<Station>; 2] = [machines(from), machines(to)];
        ends.sort_unstable();
        ends
    });
    links.collect::<BTreeSet<_>>().into_iter().collect()
}

/// Returns the parts into which each router's networks are partitioned. A partition between the
/// cluster's nodes counts even if a witness or a client still reaches both sides.
fn cut_routers(world: &dyn Backend) -> BTreeMap<usize, Vec<Vec<String>>> {
    let nodes = world.plan.members.len();
    let mut cuts = cuts_among(world, &|it| usize::from(it.0) < nodes);
    cuts.extend(cuts_among(world, &|_| true));
    cuts
}

/// Returns the parts of each router's networks like [`cut_routers`], but considers only the
/// machines that `counts` selects. A network on which none of them has a link is in no part.
fn cuts_among(
    world: &dyn Backend,
    counts: &dyn Fn(Station) -> bool,
) -> BTreeMap<usize, Vec<Vec<String>>> {
    let networks = &world.networks;
    let plan = &world.plan;
    let linked = |network| {
        let attached = networks.attached(network).iter();
        attached.filter(move |it| counts(*it) && networks.is_linked(*it, network))
    };
    // A machine on both networks does not need the router, so it is left out.
    let only_on =
        |one, other| linked(one).filter(move |it| !networks.attached(other).contains(*it));
    let are_joined = |one, other| {
        let mut pairs = only_on(one, other)
            .flat_map(|a| only_on(other, one).map(move |b| (a, b)))
            .peekable();
        pairs.peek().is_none()
            || pairs.any(|(a, b)| networks.reaches(one, a, b) && networks.reaches(other, b, a))
    };
    let parts = plan.routers.iter().enumerate().map(|(place, router)| {
        let mut used = router.joins.clone();
        used.retain(|it| linked(*it).next().is_some());
        let named =
            |part: Vec<NetworkId>| part.iter().map(|it| plan.names.of_network(*it)).collect();
        let parts: Vec<Vec<String>> = components(&used, are_joined)
            .into_iter()
            .map(named)
            .collect();
        (place, parts)
    });
    parts.filter(|(_, parts)| !parts.is_empty()).collect()
}
