//! The topology manager, which tracks the cluster's networks and interfaces (TM-1 to TM-7;
//! reference sections 1.3, 6.1 and 9).
//!
//! It gives the heartbeat driver (netft) its peers, networks and thresholds, and learns from netft
//! which routes work. Each node reports its unhealthy interfaces by global update, so all nodes
//! compute the same states. The manager tells resource control when a local interface fails, which
//! decides the health of IP Address resources. It publishes whether the node is unplugged.
//!
//! netft retries failed routes and chooses among working ones. Resource control validates
//! administrators' changes of roles and metrics.

mod links;
mod messages;
mod state;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::time::Duration;

use base::{
    Feature, InterfaceState, Manager, NetworkId, NetworkState, NodeId, NodeSet, Notice, Outbox,
    Timers, Timestamp, ViewId,
};
use bottom::netft::{Network, Peer};

pub use links::UNPLUGGED_MAX;
pub use messages::{Input, Output};
use state::Segment;

use crate::database::Change;
use crate::object::{InterfaceRow, StateChange};
use crate::settings::{NetworkRole, Settings};
use crate::{Context, Facts};

/// The delay that batches route failures into one report. Unsourced: a setting of this emulator,
/// never asserted.
const REPORT_AFTER: Duration = Duration::from_millis(100);
/// The delay before recovered routes are reported, because they come up one by one and may fail
/// again. Also unsourced.
const SETTLED_AFTER: Duration = Duration::from_secs(3);

base::timers! {
    enum Timer {
        /// Report what has changed of the interfaces.
        Report,
        /// A node without media sense notices a dead link.
        DeadLink,
        /// The service of an unplugged member ends.
        Unplugged,
    }
}

/// The reports of unhealthy interfaces.
type Rows = BTreeMap<(NodeId, NetworkId), InterfaceRow>;

/// The states of networks and interfaces that are not up, as every member works them out.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct States {
    /// Networks.
    pub networks: BTreeMap<NetworkId, NetworkState>,
    /// Interfaces.
    pub interfaces: BTreeMap<(NodeId, NetworkId), InterfaceState>,
}

/// Returns the networks and interfaces that are not up, among the networks that the cluster uses
/// (TM-3).
#[must_use]
pub fn states(facts: &Facts) -> States {
    states_with(facts, &attached(&facts.settings))
}

/// Returns the nodes on each network that the cluster uses.
#[must_use]
pub fn attached(settings: &Settings) -> Vec<(NetworkId, NodeSet)> {
    let networks = settings.networks.iter();
    let used = networks.filter(|(_, known)| known.role != NetworkRole::None);
    used.map(|(id, _)| (*id, settings.attached(*id))).collect()
}

/// Works like [`states`], given the result of [`attached`] for the node's settings.
#[must_use]
pub fn states_with(facts: &Facts, attached: &[(NetworkId, NodeSet)]) -> States {
    let mut states = States::default();
    let view = facts.view.as_ref();
    let members = view.map_or(NodeSet::EMPTY, |view| view.members);
    for (network, attached) in attached {
        let segment = Segment {
            network: *network,
            members: attached.intersection(members),
            view: members,
            objects: &facts.objects,
        };
        // Usually no node has reported a problem.
        let mut reports = facts.objects.interfaces.keys();
        let quiet = !reports.any(|(node, on)| on == network && segment.members.contains(*node));
        let up = if quiet { members } else { NodeSet::EMPTY };
        for node in attached.difference(up).iter() {
            let state = match members.contains(node) {
                false => InterfaceState::Unavailable,
                true => segment.interface(node),
            };
            if state != InterfaceState::Up {
                states.interfaces.insert((node, *network), state);
            }
        }
        if !quiet || segment.members.is_empty() {
            let state = segment.network();
            if state != NetworkState::Up {
                states.networks.insert(*network, state);
            }
        }
    }
    states
}

/// An interface of this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Interface {
    /// Whether it has a link, as far as this node knows.
    linked: bool,
    /// When a node without media sense notices, at the latest, that the link is dead.
    noticed_at: Option<Timestamp>,
    /// The state that was last reported to resource control.
    works: bool,
    /// Peers whose heartbeats are answered on it.
    routes: NodeSet,
    /// The peers that have ever answered on this interface. A peer behind a router counts as
    /// unreachable only if it is among them, because two subnets need not be connected at all.
    answered: NodeSet,
    /// Whether all hosts outside the cluster have stopped answering pings.
    silent: bool,
}

/// The manager's state.
#[derive(Clone, Debug, Default)]
pub struct Topology {
    interfaces: BTreeMap<NetworkId, Interface>,
    /// Whether a report is pending.
    proposed: bool,
    /// The view and the reports from which the states below were computed.
    told: Option<(ViewId, Rows)>,
    /// The states that were last logged.
    networks: BTreeMap<NetworkId, NetworkState>,
    states: BTreeMap<(NodeId, NetworkId), InterfaceState>,
    /// Whether this node has no link on any network that the cluster uses, as last published.
    unplugged: bool,
    timers: Timers<Timer, { Timer::COUNT }>,
}

impl Topology {
    /// Creates the manager for a machine with linked interfaces on these networks.
    #[must_use]
    pub fn new(interfaces: &[NetworkId]) -> Self {
        let interface = Interface {
            linked: true,
            noticed_at: None,
            works: true,
            routes: NodeSet::EMPTY,
            answered: NodeSet::EMPTY,
            silent: false,
        };
        Self {
            interfaces: interfaces.iter().map(|it| (*it, interface)).collect(),
            ..Self::default()
        }
    }

    fn configure(&self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let settings = &cx.facts.neighbourhood();
        let interface_threshold = settings.generation.defaults().interface_threshold;
        // The heartbeat driver (netft) takes a route down one period after the last request that it
        // counts. For releases in which a heartbeat counts as missed as soon as it is sent, the
        // threshold is one lower to make up for that period.
        let early = u32::from(settings.generation.has(Feature::HeartbeatDueAtOnce));
        let counted = |threshold: u32| threshold.saturating_sub(early).max(1);
        // When the cluster log warns of missed heartbeats depends on the release (reference section
        // 17).
        let is_proportional = settings
            .generation
            .has(Feature::ProportionalHeartbeatWarning);
        let peer = |node: NodeId| {
            let beat = settings.heartbeat(cx.facts.me, node);
            Peer {
                node,
                delay: beat.delay,
                threshold: counted(beat.threshold),
                interface_threshold: interface_threshold.map(counted),
                warning_threshold: match is_proportional {
                    true => (beat.threshold.saturating_mul(2) / 5).max(1),
                    false => 2,
                },
            }
        };
        let networks = settings.networks.iter().filter_map(|(network, known)| {
            let interface = self.interfaces.get(network)?;
            (known.role != NetworkRole::None).then(|| Network {
                network: *network,
                metric: known.metric,
                nodes: settings.peers_over(cx.facts.me, *network),
                up: interface.linked || !links::has_media_sense(cx),
            })
        });
        out.push(Output::Configure {
            peers: settings.nodes.keys().copied().map(peer).collect(),
            networks: networks.collect(),
        });
    }

    /// Schedules a report, unless one is scheduled or pending.
    fn arm(&mut self, cx: &Context<'_>, after: Duration) {
        if cx.facts.ready && !self.proposed && !self.timers.is_set(Timer::Report) {
            self.timers.set(Timer::Report, cx.now.mono + after);
        }
    }

    /// Passes the state of a local interface, as all members compute it, to resource control. An
    /// interface with a link may still have failed. The state is ignored if the link has changed
    /// since `linked` was reported.
    fn note_state(
        &mut self,
        network: NetworkId,
        (linked, state): (bool, InterfaceState),
        out: &mut Outbox<Output>,
    ) {
        let interface = self.interfaces.get_mut(&network);
        if let Some(interface) = interface.filter(|it| it.linked == linked) {
            let up = linked && state != InterfaceState::Failed;
            if up != std::mem::replace(&mut interface.works, up) {
                out.push(Output::Interface { network, up });
            }
        }
    }

    fn route(&mut self, cx: &Context<'_>, network: NetworkId, peer: NodeId, up: bool) {
        if let Some(interface) = self.interfaces.get_mut(&network) {
            if up {
                interface.routes.insert(peer);
                interface.answered.insert(peer);
            } else {
                interface.routes.remove(peer);
            }
            self.arm(cx, if up { SETTLED_AFTER } else { REPORT_AFTER });
        }
    }

    /// Iterates over all networks with their attached members.
    fn segments<'a>(cx: &Context<'a>) -> impl Iterator<Item = Segment<'a>> {
        let settings = &cx.facts.settings;
        let objects = &*cx.facts.objects;
        let view = cx.facts.view.as_ref();
        let members = view.map_or(NodeSet::EMPTY, |view| view.members);
        settings.networks.keys().map(move |network| Segment {
            network: *network,
            members: settings.attached(*network).intersection(members),
            view: members,
            objects,
        })
    }

    /// Proposes this node's changed interface reports. A peer that is unreachable on all networks
    /// is left to the next regroup.
    fn report(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        if !cx.facts.ready || self.proposed {
            return;
        }
        let me = cx.facts.me;
        let mut changes = Vec::new();
        for segment in Self::segments(cx) {
            let Some(interface) = self.interfaces.get(&segment.network) else {
                continue;
            };
            let routed = interface.answered.intersection(segment.view);
            let others = match segment.is_routed_pair() {
                true => routed.intersection(cx.facts.settings.peers_over(me, segment.network)),
                false => segment.members.without(me),
            };
            // For a network without heartbeats, only the link is reported. Virtual machines depend
            // on that link.
            let unreached = if interface.linked && is_used(cx, segment.network) {
                let missed = others.difference(interface.routes);
                missed.intersection(cx.bottom.reachable)
            } else {
                NodeSet::EMPTY
            };
            let row = InterfaceRow {
                linked: interface.linked,
                unreached,
                cut_off: interface.silent && !unreached.is_empty(),
            };
            if cx.facts.objects.interface(me, segment.network) != row {
                changes.push(Change::State(StateChange::Interface {
                    node: me,
                    network: segment.network,
                    row,
                }));
            }
        }
        if !changes.is_empty() {
            self.proposed = true;
            out.push(Output::Propose { changes });
        }
    }

    /// Logs the changed states of networks and interfaces.
    fn tell(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        let Some(view) = cx.facts.view.as_ref().filter(|_| cx.facts.ready) else {
            return;
        };
        let rows = &cx.facts.objects.interfaces;
        // Most updates do not concern interfaces.
        if matches!(&self.told, Some((of, known)) if *of == view.id && known == rows) {
            return;
        }
        self.told = Some((view.id, rows.clone()));
        for segment in Self::segments(cx).filter(|it| is_used(cx, it.network)) {
            let network = segment.network;
            for node in segment.members.iter() {
                let state = segment.interface(node);
                if node == cx.facts.me {
                    let row = cx.facts.objects.interface(node, network);
                    self.note_state(network, (row.linked, state), out);
                }
                let known = self.states.insert((node, network), state);
                if known.unwrap_or(InterfaceState::Up) != state {
                    out.push(Output::Notice(Notice::InterfaceState {
                        node,
                        network,
                        state,
                    }));
                }
            }
            let state = segment.network();
            let known = self.networks.insert(network, state);
            if known.unwrap_or(NetworkState::Up) != state {
                out.push(Output::Notice(Notice::NetworkState { network, state }));
            }
        }
    }
}

/// Returns whether cluster traffic may use a network.
fn is_used(cx: &Context<'_>, network: NetworkId) -> bool {
    let known = cx.facts.settings.networks.get(&network);
    known.is_some_and(|it| it.role != NetworkRole::None)
}

impl Manager for Topology {
    type Context<'a> = Context<'a>;
    type Input = Input;
    type Output = Output;

    fn handle(&mut self, cx: &mut Context<'_>, input: Input, out: &mut Outbox<Output>) {
        match input {
            Input::SettingsChanged => {
                self.configure(cx, out);
                self.publish_unplugged(cx, out);
            }
            Input::Interface { network, up } => self.link_changed(cx, network, up, out),
            Input::OutsideHosts { network, silent } => {
                self.interfaces
                    .entry(network)
                    .and_modify(|it| it.silent = silent);
                self.arm(cx, SETTLED_AFTER);
            }
            Input::Route { network, peer, up } => {
                if !up {
                    self.notice_if_dead(cx, network, out);
                }
                self.route(cx, network, peer, up);
            }
            Input::Opened => {
                self.proposed = false;
                self.timers.clear(Timer::Report);
                self.arm(cx, SETTLED_AFTER);
                self.tell(cx, out);
            }
            Input::ObjectsChanged => self.tell(cx, out),
            Input::Done => {
                self.proposed = false;
                self.arm(cx, SETTLED_AFTER);
            }
        }
    }

    #[inline]
    fn deadline(&self) -> Option<Timestamp> {
        self.timers.deadline()
    }

    fn expire(&mut self, cx: &mut Context<'_>, out: &mut Outbox<Output>) {
        while let Some(timer) = self.timers.pop_due(cx.now.mono) {
            match timer {
                Timer::Report => self.report(cx, out),
                Timer::DeadLink => self.notice_dead_links(cx, out),
                Timer::Unplugged => links::end_service(out),
            }
        }
    }

    fn check(&self, cx: &Context<'_>) {
        let mut interfaces = self.interfaces.values();
        assert!(
            interfaces.all(|it| !it.routes.contains(cx.facts.me)),
            "a route to itself"
        );
    }
}
