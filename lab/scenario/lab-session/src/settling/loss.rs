//! Estimates whether lost heartbeats will remove a node. While they may, a cluster never settles.

use base::NodeId;
use lab_backend::backend::Backend;
use lab_environment::net::Impairment;
use middle::settings::NetworkRole;

/// Loss is heavy if it removes a node within this many seconds, on average.
const HORIZON_S: f64 = 12.0 * 3_600.0;

/// Returns whether the present packet loss is likely to remove a node within hours.
pub fn is_heavy(world: &dyn Backend) -> bool {
    if !world.networks.may_lose_packets() {
        return false;
    }
    let members = world
        .awake()
        .iter()
        .filter(|it| world.plan.settings.nodes.contains_key(it));
    let members = Vec::from_iter(members);
    let pairs = members
        .iter()
        .flat_map(|one| members.iter().map(move |other| (*one, *other)));
    let pairs = Vec::from_iter(pairs.filter(|(one, other)| one != other));
    // Each pair sends a request and a reply in an interval.
    let datagrams = 2.0 * pairs.len() as f64;
    let rate: f64 = pairs
        .iter()
        .map(|it| losses_per_second(world, *it, datagrams))
        .sum();
    rate * HORIZON_S >= 1.0
}

/// Returns how often a node loses all routes to a peer: an answered heartbeat is followed by as
/// many missed ones as the threshold, on every network.
fn losses_per_second(world: &dyn Backend, (node, peer): (NodeId, NodeId), datagrams: f64) -> f64 {
    let settings = &world.plan.settings;
    let networks = &world.networks;
    let heartbeat = settings.heartbeat(node, peer);
    let mut misses_one = 1.0;
    let mut misses_all = 1.0;
    for network in networks.of(peer.into()) {
        let is_used = settings
            .networks
            .get(&network)
            .is_some_and(|it| it.role != NetworkRole::None);
        if is_used && networks.exchange_at(node.into(), peer.into(), network) {
            let way = networks.round_trip(node.into(), peer.into(), Some(network));
            misses_one *= chance_to_miss(way, 1, datagrams);
            misses_all *= chance_to_miss(way, heartbeat.threshold, datagrams);
        }
    }
    (1.0 - misses_one) * misses_all / heartbeat.delay.as_secs_f64()
}

/// Returns the chance that `count` heartbeats in a row get no reply, on a network that carries
/// so many `datagrams` in an interval.
fn chance_to_miss(round_trip: Impairment, count: u32, datagrams: f64) -> f64 {
    let chance = |per_million: u32| f64::from(per_million) / 1e6;
    let count = f64::from(count);
    let (in_burst, burst_lasts) = round_trip.burst.map_or((0.0, 0.0), |it| {
        let share = chance(it.begins) / chance(it.begins + it.ends);
        (
            share * chance(it.loss),
            (1.0 - chance(it.ends)).powf((count - 1.0) * datagrams),
        )
    });
    let arrives =
        (1.0 - chance(round_trip.loss)) * (1.0 - chance(round_trip.corrupt)) * (1.0 - in_burst);
    (1.0 - arrives).powf(count).max(in_burst * burst_lasts)
}
