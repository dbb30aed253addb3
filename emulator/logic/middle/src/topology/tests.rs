//! States follow from reports, reports from routes and links.

use std::collections::BTreeMap;
use std::sync::Arc;

use base::{Generation, Manager, ServiceEvent};
use proptest::prelude::*;

use super::*;
use crate::Facts;
use crate::object::ObjectTable;
use crate::settings::{NetworkSettings, NodeSettings, Settings};
use crate::test_context::{blank_facts, node, nodes, view, with_context};

const LAN: NetworkId = NetworkId(0);

struct Bench {
    topology: Topology,
    facts: Facts,
    /// Peers that some network leads to.
    reachable: NodeSet,
    now: Timestamp,
}

fn settings(mut settings: Settings) -> Settings {
    for number in 1..=4 {
        let known = NodeSettings {
            name: format!("n{number}"),
            weight: 1,
            dynamic_weight: 1,
            site: String::new(),
            interfaces: BTreeMap::from([(LAN, format!("10.0.0.{number}"))]),
            version: settings.generation,
        };
        settings.nodes.insert(node(number), known);
    }
    let lan = NetworkSettings {
        name: "lan".to_owned(),
        subnet: "10.0.0.0/24".to_owned(),
        role: NetworkRole::ClusterAndClient,
        metric: 5,
        auto_metric: true,
    };
    settings.networks.insert(LAN, lan);
    settings
}

impl Bench {
    /// Node 1 of four in an open view.
    fn new() -> Self {
        let mut facts = blank_facts(node(1));
        facts.settings = Arc::new(settings((*facts.settings).clone()));
        facts.view = Some(Arc::new(view(1, nodes(&[1, 2, 3, 4]))));
        facts.ready = true;
        facts.active = true;
        let mut bench = Self {
            topology: Topology::new(&[LAN]),
            facts,
            reachable: nodes(&[1, 2, 3, 4]),
            now: Timestamp::ZERO,
        };
        for peer in 2..=4 {
            bench.route(peer, true);
        }
        bench.expire();
        bench
    }

    fn call(&mut self, input: Option<Input>) -> Vec<Output> {
        let topology = &mut self.topology;
        let mut out = Outbox::default();
        let bottom = bottom::Facts {
            reachable: self.reachable,
            ..bottom::Facts::default()
        };
        with_context(&self.facts, self.now, |cx| {
            let cx = &mut Context {
                bottom: &bottom,
                facts: cx.facts,
                now: cx.now,
                rng: cx.rng,
            };
            match input {
                Some(input) => topology.handle(cx, input, &mut out),
                None => topology.expire(cx, &mut out),
            }
            topology.check(cx);
        });
        out.drain().collect()
    }

    fn tell(&mut self, input: Input) -> Vec<Output> {
        self.call(Some(input))
    }

    fn route(&mut self, peer: u8, up: bool) -> Vec<Output> {
        let network = LAN;
        let peer = node(peer);
        self.tell(Input::Route { network, peer, up })
    }

    fn unplug(&mut self) -> Vec<Output> {
        self.tell(Input::Interface {
            network: LAN,
            up: false,
        })
    }

    /// Lets the next deadline come.
    fn expire(&mut self) -> Vec<Output> {
        self.now = self.topology.deadline().unwrap_or(self.now);
        self.call(None)
    }

    /// Carries a proposal out.
    fn commit(&mut self, emitted: &[Output]) -> Vec<Output> {
        let mut objects = (*self.facts.objects).clone();
        for output in emitted {
            let Output::Propose { changes } = output else {
                continue;
            };
            for change in changes {
                if let Change::State(change) = change {
                    objects.apply(change);
                }
            }
        }
        self.facts.objects = Arc::new(objects);
        let told = self.tell(Input::ObjectsChanged);
        self.tell(Input::Done);
        told
    }
}

fn proposes(emitted: &[Output]) -> bool {
    emitted
        .iter()
        .any(|it| matches!(it, Output::Propose { .. }))
}

#[test]
fn netft_hears_whom_to_watch_over_the_networks_that_the_cluster_uses() {
    let mut bench = Bench::new();
    let emitted = bench.tell(Input::SettingsChanged);
    let [Output::Configure { peers, networks }] = emitted.as_slice() else {
        panic!("{emitted:?}");
    };
    assert_eq!((peers.len(), networks.len()), (4, 1));
    assert_eq!((networks[0].metric, networks[0].nodes.len()), (5, 4));
}

#[test]
fn where_nothing_is_wrong_nothing_is_proposed() {
    let mut bench = Bench::new();
    assert_eq!(bench.expire(), []);
    bench.route(2, false);
    bench.route(2, true);
    assert_eq!(bench.expire(), [], "it came back in time");
}

#[test]
fn an_interface_without_a_link_fails_here_and_for_all_at_once() {
    let mut bench = Bench::new();
    let network = LAN;
    let up = false;
    let emitted = bench.tell(Input::Interface { network, up });
    assert!(proposes(&emitted) && emitted.contains(&Output::Interface { network, up }));
    let told = bench.commit(&emitted);
    let failed = Notice::InterfaceState {
        node: node(1),
        network: LAN,
        state: InterfaceState::Failed,
    };
    assert_eq!(failed.event_id(), Some(1127));
    assert_eq!(
        told,
        [Output::Notice(failed)],
        "the network itself still works"
    );
    bench.tell(Input::Interface { network, up: true });
    let emitted = bench.expire();
    assert!(proposes(&emitted), "that it works again is told as well");
}

#[test]
fn an_interface_with_its_link_back_works_here_at_once_and_for_all_once_its_routes_are_up() {
    let mut bench = Bench::new();
    let network = LAN;
    let up = false;
    let emitted = bench.tell(Input::Interface { network, up });
    bench.commit(&emitted);
    for peer in 2..=4 {
        bench.route(peer, false);
    }
    bench.expire();
    let emitted = bench.tell(Input::Interface { network, up: true });
    assert!(emitted.contains(&Output::Interface { network, up: true }) && !proposes(&emitted));
    // Another one reports first, and what all know of this one is still old.
    let row = InterfaceRow {
        linked: false,
        ..InterfaceRow::SOUND
    };
    let node = node(2);
    let change = Change::State(StateChange::Interface { node, network, row });
    let changes = vec![change];
    let told = bench.commit(&[Output::Propose { changes }]);
    assert!(!told.contains(&Output::Interface { network, up }));
    for peer in 2..=4 {
        bench.route(peer, true);
    }
    assert!(proposes(&bench.expire()));
}

#[test]
fn a_member_that_stays_unplugged_ends_before_the_others_can_miss_it() {
    for (threshold, grace) in [(20, UNPLUGGED_MAX), (3, Duration::from_secs(2))] {
        let mut bench = Bench::new();
        let settings = Arc::make_mut(&mut bench.facts.settings);
        settings.same_subnet.threshold = threshold;
        let unplugged_at = bench.now;
        let emitted = bench.unplug();
        assert!(emitted.contains(&Output::Publish { unplugged: true }));
        let event = ServiceEvent::ConnectivityLost;
        let logged = Output::Notice(Notice::OfService { event });
        assert_eq!(bench.expire(), [logged, Output::ConnectivityLost]);
        assert_eq!(bench.now.since(unplugged_at), grace);
    }
}

#[test]
fn server_2003_notices_a_dead_link_after_two_heartbeats_and_ends_no_service() {
    let mut bench = Bench::new();
    bench.facts.settings = Arc::new(settings(Settings::blank(Generation::V2003)));
    let unplugged_at = bench.now;
    assert_eq!(bench.unplug(), []);
    let emitted = bench.expire();
    assert_eq!(bench.now.since(unplugged_at), Duration::from_millis(2_400));
    assert!(emitted.contains(&Output::Publish { unplugged: true }));
    assert!(!emitted.iter().any(|it| matches!(it, Output::Link { .. })));
    assert_eq!(bench.topology.deadline(), None);
}

#[test]
fn two_nodes_that_do_not_reach_each_other_partition_their_network() {
    let mut bench = Bench::new();
    bench.route(2, false);
    let emitted = bench.expire();
    let told = bench.commit(&emitted);
    let partitioned = Notice::NetworkState {
        network: LAN,
        state: NetworkState::Partitioned,
    };
    assert_eq!(partitioned.event_id(), Some(1129));
    assert_eq!(told, [Output::Notice(partitioned)]);
}

#[test]
fn a_node_that_no_network_leads_to_is_the_next_views_business() {
    let mut bench = Bench::new();
    bench.reachable.remove(node(2));
    bench.route(2, false);
    assert_eq!(bench.expire(), []);
}

#[test]
fn of_two_nodes_that_miss_each_other_only_one_without_outside_hosts_loses_its_interface() {
    let mut bench = Bench::new();
    bench.facts.view = Some(Arc::new(view(2, nodes(&[1, 2]))));
    bench.tell(Input::Opened);
    let network = LAN;
    let agreed = |bench: &mut Bench| {
        let emitted = bench.expire();
        bench.commit(&emitted)
    };
    let is = |number, state| {
        let node = node(number);
        Output::Notice(Notice::InterfaceState {
            node,
            network,
            state,
        })
    };
    let [lost, back] = [false, true].map(|up| Output::Interface { network, up });
    bench.route(2, false);
    let told = agreed(&mut bench);
    assert!(told.contains(&is(1, InterfaceState::Unreachable)) && !told.contains(&lost));
    bench.tell(Input::OutsideHosts {
        network,
        silent: true,
    });
    let told = agreed(&mut bench);
    assert!(told.contains(&is(1, InterfaceState::Failed)) && told.contains(&lost));
    assert!(told.contains(&is(2, InterfaceState::Up)));
    bench.route(2, true);
    assert!(agreed(&mut bench).contains(&back));
}

#[test]
fn a_report_waits_until_the_one_before_has_ended() {
    let mut bench = Bench::new();
    bench.route(2, false);
    assert!(proposes(&bench.expire()));
    bench.route(3, false);
    assert_eq!(bench.topology.deadline(), None);
    bench.tell(Input::Done);
    assert!(proposes(&bench.expire()));
}

#[test]
fn outside_an_open_view_nothing_is_proposed() {
    let mut bench = Bench::new();
    bench.facts.ready = false;
    bench.route(2, false);
    assert_eq!(bench.expire(), []);
    bench.facts.ready = true;
    bench.tell(Input::Opened);
    assert!(proposes(&bench.expire()), "it is made up for");
}

/// Second, naive version: the states as the reference words them.
fn naive(linked: u8, missed: &[(u8, u8)]) -> NetworkState {
    let on: Vec<u8> = (1..=4).filter(|it| linked & (1 << it) != 0).collect();
    let apart = |a: u8, b: u8| missed.contains(&(a, b)) || missed.contains(&(b, a));
    let pairs = || on.iter().flat_map(|a| on.iter().map(move |b| (*a, *b)));
    let somebody_talks = on.len() == 1 || pairs().any(|(a, b)| a != b && !apart(a, b));
    let everybody_talks = !pairs().any(|(a, b)| a != b && apart(a, b));
    match (on.is_empty() || !somebody_talks, everybody_talks) {
        (true, _) => NetworkState::Down,
        (false, true) => NetworkState::Up,
        (false, false) => NetworkState::Partitioned,
    }
}

proptest! {
    #[test]
    fn the_state_of_a_network_is_as_the_reference_words_it(
        linked in 0..16_u8,
        missed in prop::collection::vec((1..=4_u8, 1..=4_u8), 0..8),
    ) {
        let linked = linked << 1;
        let missed: Vec<_> = missed.into_iter().filter(|(a, b)| a != b).collect();
        let mut objects = ObjectTable::default();
        for number in 1..=4 {
            let of = missed.iter().filter(|(from, _)| *from == number);
            let row = InterfaceRow {
                linked: linked & (1 << number) != 0,
                unreached: of.map(|(_, to)| node(*to)).collect(),
                cut_off: false,
            };
            objects.apply(&StateChange::Interface { node: node(number), network: LAN, row });
        }
        let segment = Segment {
            network: LAN,
            members: nodes(&[1, 2, 3, 4]),
            view: nodes(&[1, 2, 3, 4]),
            objects: &objects,
        };
        prop_assert_eq!(segment.network(), naive(linked, &missed));
    }
}
