//! The NetBIOS names of virtual servers: registered on the owning node, at the IP address that the
//! name depends on, defended there, and released when the name goes offline.
//!
//! Facts: RFC 1001 section 15, KB 195462. Packets are exchanged between the hosts' handlers and the
//! name server until none is left. Waiting for a silent server advances only the local time of the
//! exchange. Suffixes beyond <00> and <20> are not confirmed.

use std::collections::{BTreeMap, VecDeque};
use std::net::{Ipv4Addr, SocketAddrV4};

use base::{ResourceId, Timestamp};
use nameservice::netbios::{
    Destination, Host, NameState, NetbiosName, NodeType, Outcome, Outgoing, PORT, Timing,
    conflict_demand,
};

use super::Services;

/// The NetBIOS suffixes of the workstation and file server services.
const SUFFIXES: [u8; 2] = [0x00, 0x20];
/// A bound on the packets of one exchange; no registration needs that many.
const PACKETS_MAX: usize = 256;
/// A bound on a host's timer rounds, enough for its retries, the server's waits and a challenge.
const TURNS_MAX: usize = 32;

/// The holder of NetBIOS names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Owner {
    /// A network name of the cluster.
    Resource(ResourceId),
    /// A host outside the cluster that a fault has made take a name.
    Stranger(Ipv4Addr),
}

/// The result of registering a virtual server's names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Registered {
    /// All names are registered.
    Fully,
    /// The name server is silent; the names are used all the same.
    ServerSilent,
    /// Another system has one of the names.
    Taken,
}

/// The hosts that have NetBIOS names, each at one address. A name with several addresses is
/// registered at the first that is online.
#[derive(Clone, Debug)]
pub(super) struct Netbios {
    node_type: fn(Ipv4Addr) -> NodeType,
    hosts: BTreeMap<Owner, (Host, Ipv4Addr)>,
    generation: u16,
}

/// The state of one packet exchange.
struct Exchange<'a> {
    services: &'a mut dyn Services,
    at: Timestamp,
    /// The host whose registration or release this is.
    owner: Owner,
    under_way: VecDeque<(Ipv4Addr, Outgoing)>,
    /// The results that the owner's host has produced.
    outcomes: Vec<Outcome>,
}

impl Exchange<'_> {
    fn send(&mut self, from: Ipv4Addr, sent: Vec<Outgoing>) {
        self.under_way.extend(sent.into_iter().map(|it| (from, it)));
    }
}

impl Netbios {
    /// Creates an empty state. `node_type` gives the hosts' NetBIOS node type (such as broadcast or
    /// hybrid) from the WINS server's address.
    pub(super) fn new(node_type: fn(Ipv4Addr) -> NodeType) -> Self {
        Self {
            node_type,
            hosts: BTreeMap::new(),
            generation: 0,
        }
    }

    /// Registers the NetBIOS names of `label` (a network name without a suffix) at an address.
    pub(super) fn register(
        &mut self,
        services: &mut dyn Services,
        at: Timestamp,
        owner: Owner,
        label: &str,
        address: Ipv4Addr,
    ) -> Registered {
        let wins = services.wins();
        self.generation = self.generation.wrapping_add(0x100);
        let node_type = (self.node_type)(*wins.ip());
        let mut host = Host::new(node_type, wins.port(), Timing::WINDOWS, self.generation);
        let mut exchange = Exchange {
            services,
            at,
            owner,
            under_way: VecDeque::new(),
            outcomes: Vec::new(),
        };
        for suffix in SUFFIXES {
            let name = NetbiosName::new(label, suffix);
            let (sent, outcomes) = host.register(at, name, false, address);
            exchange.send(address, sent);
            exchange.outcomes.extend(outcomes);
        }
        self.hosts.insert(owner, (host, address));
        self.settle(&mut exchange);
        self.wait(&mut exchange);
        registration_result(&exchange.outcomes)
    }

    /// Releases the names of a virtual server.
    pub(super) fn release(
        &mut self,
        services: &mut dyn Services,
        at: Timestamp,
        owner: Owner,
        label: &str,
    ) {
        let Some((mut host, address)) = self.hosts.remove(&owner) else {
            return;
        };
        let mut exchange = Exchange {
            services,
            at,
            owner,
            under_way: VecDeque::new(),
            outcomes: Vec::new(),
        };
        for suffix in SUFFIXES {
            let sent = host.release(&NetbiosName::new(label, suffix));
            exchange.send(address, sent);
        }
        self.settle(&mut exchange);
    }

    /// Replaces one owner's state by that in `copy`, on which a background job has registered or
    /// released names.
    pub(super) fn adopt(&mut self, owner: Owner, mut copy: Self) {
        self.hosts.remove(&owner);
        self.hosts.extend(copy.hosts.remove_entry(&owner));
        self.generation = copy.generation;
    }

    /// Removes a host without releasing its names.
    pub(super) fn forget(&mut self, owner: Owner) {
        self.hosts.remove(&owner);
    }

    /// Returns whether a virtual server's names are still registered without conflict; true if it
    /// has none.
    pub(super) fn has(&self, owner: Owner, label: &str) -> bool {
        let Some((host, address)) = self.hosts.get(&owner) else {
            return true;
        };
        let state = |suffix| host.state(&NetbiosName::new(label, suffix), *address);
        let mut states = SUFFIXES.into_iter().map(state);
        states.all(|state| state == Some(NameState::Registered))
    }

    /// Sends the owner of a label a name conflict demand, after which NetBT no longer uses the
    /// name.
    pub(super) fn contest(&mut self, at: Timestamp, owner: Owner, label: &str) {
        if let Some((host, address)) = self.hosts.get_mut(&owner) {
            let from = SocketAddrV4::new(*address, PORT);
            for suffix in SUFFIXES {
                let demand = conflict_demand(&NetbiosName::new(label, suffix), *address);
                let _answers = host.handle(at, from, &demand);
            }
        }
    }

    /// Returns whether a host outside the cluster has registered this label.
    pub(super) fn is_taken(&self, label: &str) -> bool {
        let name = NetbiosName::new(label, SUFFIXES[0]);
        self.hosts.iter().any(|(owner, (host, address))| {
            let has = host.state(&name, *address) == Some(NameState::Registered);
            matches!(owner, Owner::Stranger(_)) && has
        })
    }

    /// Runs the host's retry timers until all its registrations have finished.
    fn wait(&mut self, exchange: &mut Exchange<'_>) {
        for _ in 0..TURNS_MAX {
            let Some((host, address)) = self.hosts.get_mut(&exchange.owner) else {
                return;
            };
            if !host.is_registering() {
                return;
            }
            let due = host.deadline().unwrap_or(exchange.at);
            exchange.at = due.max(exchange.at);
            let (sent, outcomes) = host.expire(exchange.at);
            exchange.outcomes.extend(outcomes);
            exchange.send(*address, sent);
            self.settle(exchange);
        }
    }

    /// Delivers packets until none is left.
    fn settle(&mut self, exchange: &mut Exchange<'_>) {
        let wins = exchange.services.wins();
        for _ in 0..PACKETS_MAX {
            let Some((from, packet)) = exchange.under_way.pop_front() else {
                return;
            };
            // Packets from the name server carry its actual port: in a real-time lab it does not
            // listen on the standard port, and the answers to its challenges must reach it.
            let port = if from == *wins.ip() {
                wins.port()
            } else {
                PORT
            };
            let sender = SocketAddrV4::new(from, port);
            match packet.to {
                Destination::Host(to) if to == wins => {
                    let answers = exchange
                        .services
                        .netbios(exchange.at, sender, &packet.bytes);
                    exchange.send(*wins.ip(), answers);
                }
                Destination::Host(to) => {
                    self.deliver(exchange, sender, &packet.bytes, |it| it == *to.ip());
                }
                Destination::Network(..) => {
                    exchange.services.broadcast(sender, &packet.bytes);
                    self.deliver(exchange, sender, &packet.bytes, |it| it != from);
                }
            }
        }
    }

    fn deliver(
        &mut self,
        exchange: &mut Exchange<'_>,
        sender: SocketAddrV4,
        packet: &[u8],
        hears: impl Fn(Ipv4Addr) -> bool,
    ) {
        for (owner, (host, address)) in &mut self.hosts {
            if !hears(*address) {
                continue;
            }
            let (answers, outcomes) = host.handle(exchange.at, sender, packet);
            exchange.send(*address, answers);
            if *owner == exchange.owner {
                exchange.outcomes.extend(outcomes);
            }
        }
    }
}

fn registration_result(outcomes: &[Outcome]) -> Registered {
    let has = |wanted: fn(&Outcome) -> bool| outcomes.iter().any(wanted);
    if has(|it| matches!(it, Outcome::Taken(_))) {
        Registered::Taken
    } else if has(|it| matches!(it, Outcome::ServerSilent(_))) {
        Registered::ServerSilent
    } else {
        Registered::Fully
    }
}
