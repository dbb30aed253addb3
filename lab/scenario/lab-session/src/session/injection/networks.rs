//! Checks whether a fault has hit (had its effect on) networks, adapters, or the machines at the
//! ends of links. A fault that misses makes its step inconclusive.

use std::collections::BTreeMap;

use base::NetworkId;
use lab_backend::backend::Backend;
use lab_environment::net::{Networks, Rule, Station, Stations};
use lab_file::model::{FaultKind, Selector, Sides};
use middle::settings::NetworkRole;

use super::{Impact, Target};

/// The most machines that the description of a result lists by name.
const NAMES_MAX: usize = 8;

const NO_LINK: &str = "it has no link to the other end on these networks";
const NO_PACKETS: &str = "this backend sends no packets there, so only `down` and `loss: 100%` \
                          have an effect";

#[derive(Clone, Debug)]
pub(super) struct Probe {
    /// The network rules that implement the fault at this target.
    rules: Vec<Rule>,
    /// Whether the rules are added; otherwise they are removed.
    is_made: bool,
    observed: String,
}

/// The data collected from the fault's rules for one target: a network, an adapter or a machine.
#[derive(Default)]
struct Draft {
    rules: Vec<Rule>,
    /// The machines at the other ends of the target's links.
    peers: Stations,
    /// Whether the fault can have an effect on the target.
    is_affected: bool,
}

/// The identity of a target: a network alone, a machine and a network for an adapter, or a machine
/// alone for one end of links.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    station: Option<Station>,
    network: Option<NetworkId>,
}

/// Returns the targets of these network rules. A target that the fault
/// cannot affect is omitted if only a pattern has picked it and other targets remain.
pub(super) fn of(
    rules: &[Rule],
    is_made: bool,
    kind: &FaultKind,
    world: &dyn Backend,
) -> Vec<Target> {
    let mut drafts: BTreeMap<Key, Draft> = BTreeMap::new();
    for rule in rules {
        for (key, peers) in targets(*rule) {
            let draft = drafts.entry(key).or_default();
            draft.rules.push(*rule);
            draft.peers = draft.peers.union(peers);
            draft.is_affected |= affects(*rule, key.station, peers, world);
        }
    }
    if drafts.values().any(|it| it.is_affected) {
        drafts.retain(|key, it| it.is_affected || is_named(*key, kind, world));
    }
    let named = |(key, draft)| Target::new(name(key, world), probe(draft, is_made, world));
    drafts.into_iter().map(named).collect()
}

/// Returns the targets of a rule, each with the other ends of its links.
fn targets(rule: Rule) -> Vec<(Key, Stations)> {
    let all = Stations::ALL;
    let one = |station, network| vec![(Key { station, network }, all)];
    match rule {
        Rule::NetworkDown(network) => one(None, Some(network)),
        Rule::NicDown(station, network) => one(Some(station), Some(network)),
        Rule::Off(station) | Rule::Paused(station) => one(Some(station), None),
        Rule::Cut { from, to, network }
        | Rule::Impair {
            from, to, network, ..
        } => {
            let each = |ends: Stations, network, peers| {
                ends.iter()
                    .map(Some)
                    .map(move |station| (Key { station, network }, peers))
            };
            match (from == all, to == all) {
                (true, true) => one(None, Some(network)),
                (true, false) => each(to, Some(network), all).collect(),
                (false, true) => each(from, Some(network), all).collect(),
                (false, false) => each(from, None, to).chain(each(to, None, from)).collect(),
            }
        }
    }
}

fn affects(rule: Rule, station: Option<Station>, peers: Stations, world: &dyn Backend) -> bool {
    let (Rule::Cut { network, .. } | Rule::Impair { network, .. }) = rule else {
        return true;
    };
    let networks = &world.networks;
    let linked = |it, on| Stations(networks.wired(it, on).0 & peers.0);
    if rule.cut().is_some() {
        // A machine that no network connects to its peers counts as cut off, although it would be
        // so without this fault.
        let all = || world.plan.settings.networks.keys();
        let is_apart = |it| all().all(|on| linked(it, *on).0 == 0);
        return station.is_none_or(|it| linked(it, network).0 != 0 || is_apart(it));
    }
    let senders = senders(network, world);
    let ends = station.map_or(networks.attached(network), Stations::one);
    let mut ends = ends.iter().filter(|it| senders.contains(*it));
    ends.any(|it| linked(it, network).0 & senders.0 != 0)
}

/// Returns the machines whose traffic on a network can be delayed, damaged or partly lost.
fn senders(network: NetworkId, world: &dyn Backend) -> Stations {
    // With virtual NICs, all send packets but the stations that only stand for a witness. Without
    // them, only the cluster's servers and the clients of workloads do.
    let plan = &world.plan;
    if world.info.has_virtual_nics {
        let witnesses = plan.witness_shares.iter().map(|it| Station::at(it.station));
        let is_witness_only = |&Station(number): &Station| {
            let machine = plan.machines().nth(number.into());
            machine.is_none_or(|it| it.kind.is_none())
        };
        return Stations(!witnesses.filter(is_witness_only).collect::<Stations>().0);
    }
    let machines = plan.machines().enumerate();
    let clients: Stations = machines
        .filter(|(_, machine)| plan.clients.contains(&machine.name))
        .map(|(number, _)| Station::at(number))
        .collect();
    if clients.0 & world.networks.attached(network).0 != 0 {
        return clients.union(plan.servers().into());
    }
    let role = plan.settings.networks.get(&network).map(|it| it.role);
    match role {
        None | Some(NetworkRole::None) => Stations::default(),
        Some(_) => plan.servers().into(),
    }
}

/// Returns whether the fault gives the target's machine and network by name, not by a pattern.
fn is_named(Key { station, network }: Key, kind: &FaultKind, world: &dyn Backend) -> bool {
    let (machines, networks): (Vec<&Selector>, _) = match kind {
        FaultKind::ImpairNetwork { networks, .. } => (Vec::new(), Some(networks)),
        FaultKind::ImpairNic { nics, .. } => (vec![&nics.node], Some(&nics.network)),
        FaultKind::Link { ways, .. } | FaultKind::ImpairLink { ways, .. } => {
            let (one, other) = &ways.between;
            (vec![one, other], None)
        }
        FaultKind::Partition(partition) => match &partition.sides {
            Sides::Between(sides) => (sides.iter().collect(), None),
            Sides::Drawn(_) => return false,
        },
        _ => return true,
    };
    let names = &world.plan.names;
    let machine = station.map(|Station(number)| names.of_machine(number.into()));
    let network = network.map(|it| names.of_network(it));
    machine.is_none_or(|name| machines.iter().any(|it| it.names(&name)))
        && network.is_none_or(|name| networks.is_some_and(|it| it.names(&name)))
}

fn name(Key { station, network }: Key, world: &dyn Backend) -> String {
    let names = &world.plan.names;
    let machine = station.map(|Station(number)| names.of_machine(number.into()));
    let parts = [machine, network.map(|it| names.of_network(it))];
    parts.into_iter().flatten().collect::<Vec<_>>().join("/")
}

fn probe(draft: Draft, is_made: bool, world: &dyn Backend) -> super::Probe {
    let is_impairment = |it: &Rule| matches!(it, Rule::Impair { .. }) && it.cut().is_none();
    let is_impaired = draft.rules.iter().any(is_impairment);
    if !draft.is_affected {
        let why = if is_impaired { NO_PACKETS } else { NO_LINK };
        return super::Probe::Known(Impact::missed(why));
    }
    let state = match (is_made, is_impaired) {
        (false, _) => "up",
        (true, true) => "impaired",
        (true, false) => "down",
    };
    let observed = match draft.peers == Stations::ALL {
        true => format!("it is {state}"),
        false => format!("links with {} are {state}", listed(draft.peers, world)),
    };
    super::Probe::Network(Probe {
        rules: draft.rules,
        is_made,
        observed,
    })
}

fn listed(stations: Stations, world: &dyn Backend) -> String {
    match stations.iter().count() {
        count if count > NAMES_MAX => format!("{count} machines"),
        _ => lab_backend::words::stations_text(stations, &world.plan.names),
    }
}

impl Probe {
    pub(super) fn check(&self, world: &dyn Backend) -> Impact {
        let networks = &world.networks;
        let mut rules = self.rules.iter().copied();
        match self.is_made {
            true => Impact::shown(rules.all(|it| shows(it, networks)), &self.observed),
            false if rules.any(|it| stays(it, networks)) => {
                Impact::missed("another fault keeps it down; end that with `for` or `do: heal`")
            }
            false => Impact::Unconfirmed(self.observed.clone()),
        }
    }
}

/// Returns whether a rule is in effect on the networks.
fn shows(rule: Rule, networks: &Networks) -> bool {
    let is_unlinked = |it, network| !networks.is_linked(it, network);
    match (rule, rule.cut()) {
        (_, Some((from, to, network))) => from
            .iter()
            .all(|it| networks.reached(network, it).0 & to.0 == 0),
        (Rule::NetworkDown(network), _) => networks
            .attached(network)
            .iter()
            .all(|it| is_unlinked(it, network)),
        (Rule::NicDown(station, network), _) => is_unlinked(station, network),
        _ => networks.has(rule),
    }
}

/// Returns whether the effect of a removed rule persists, because of another rule.
fn stays(rule: Rule, networks: &Networks) -> bool {
    match rule.cut() {
        Some((from, to, on)) => from
            .iter()
            .any(|it| networks.cut_from(it, on).0 & to.0 != 0),
        None => networks.has(rule),
    }
}
