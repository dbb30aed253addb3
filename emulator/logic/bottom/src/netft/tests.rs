//! Routes come and go with replies, never with requests alone.

use std::time::Duration;

use base::{Incarnation, Manager, NetworkId, NodeSet, Timestamp};

use super::{Heartbeat, Input, Netft, Network, Output, Peer};
use crate::testing::{call, node};

const LAN: NetworkId = NetworkId(0);
const PRIVATE: NetworkId = NetworkId(1);

struct Bench {
    netft: Netft,
    now: Timestamp,
}

impl Bench {
    /// Node 1 watching node 2 over two networks, one beat a second, five may be missed.
    fn new() -> Self {
        let mut bench = Self {
            netft: Netft::default(),
            now: Timestamp::ZERO,
        };
        let nodes = NodeSet::one(node(1)).with(node(2));
        let network = |network, metric| Network {
            network,
            metric,
            nodes,
            up: true,
        };
        bench.handle(Input::Configure {
            incarnation: Incarnation(1),
            peers: vec![Peer {
                interface_threshold: None,
                warning_threshold: 2,
                node: node(2),
                delay: Duration::from_secs(1),
                threshold: 5,
            }],
            networks: vec![network(LAN, 20), network(PRIVATE, 10)],
        });
        bench.admit(1);
        bench
    }

    fn call(&mut self, input: Option<Input>) -> Vec<Output> {
        call(&mut self.netft, node(1), self.now, input)
    }

    fn handle(&mut self, input: Input) -> Vec<Output> {
        self.call(Some(input))
    }

    fn reply(&mut self, network: NetworkId, incarnation: u64) -> Vec<Output> {
        self.reply_after(network, incarnation, 0)
    }

    /// A reply of a peer that has declared the route down so many times.
    fn reply_after(&mut self, network: NetworkId, incarnation: u64, losses: u32) -> Vec<Output> {
        let asked = self.now;
        self.reply_to(network, incarnation, asked, losses)
    }

    /// A reply to the request that was sent then.
    fn reply_to(
        &mut self,
        network: NetworkId,
        incarnation: u64,
        asked: Timestamp,
        losses: u32,
    ) -> Vec<Output> {
        let heartbeat = Heartbeat {
            incarnation: Incarnation(incarnation),
            asked,
            reply: true,
            losses,
            partings: 0,
        };
        self.handle(Input::Heartbeat {
            network,
            from: node(2),
            heartbeat,
        })
    }

    fn admit(&mut self, incarnation: u64) -> Vec<Output> {
        self.handle(Input::Admit {
            peer: node(2),
            incarnation: Incarnation(incarnation),
        })
    }

    fn beats(&mut self, count: u64) -> Vec<Output> {
        let mut emitted = Vec::new();
        for _ in 0..count {
            self.now = self.netft.deadline().expect("a beat is armed");
            emitted.extend(self.call(None));
        }
        emitted
    }
}

fn lost(outputs: &[Output]) -> usize {
    outputs
        .iter()
        .filter(|output| matches!(output, Output::PeerLost { .. }))
        .count()
}

#[test]
fn a_reply_raises_the_route_and_finds_the_peer_once() {
    let mut bench = Bench::new();
    bench.beats(1);
    let first = bench.reply(LAN, 1);
    assert!(first.contains(&Output::RouteUp {
        network: LAN,
        peer: node(2)
    }));
    assert!(first.contains(&Output::PeerFound { peer: node(2) }));
    let second = bench.reply(PRIVATE, 1);
    assert!(second.contains(&Output::RouteUp {
        network: PRIVATE,
        peer: node(2)
    }));
    assert!(!second.contains(&Output::PeerFound { peer: node(2) }));
    assert_eq!(
        bench.netft.best_route(node(2)),
        Some(PRIVATE),
        "the lowest metric wins"
    );
}

#[test]
fn a_request_alone_raises_nothing_but_is_answered() {
    let mut bench = Bench::new();
    let heartbeat = Heartbeat {
        incarnation: Incarnation(3),
        asked: Timestamp(9),
        reply: false,
        losses: 0,
        partings: 0,
    };
    bench.admit(3);
    let emitted = bench.handle(Input::Heartbeat {
        network: LAN,
        from: node(2),
        heartbeat,
    });
    let answer = Heartbeat {
        incarnation: Incarnation(1),
        asked: Timestamp(9),
        reply: true,
        losses: 0,
        partings: 0,
    };
    assert_eq!(
        emitted,
        [
            Output::Send {
                network: LAN,
                to: NodeSet::one(node(2)),
                heartbeat: answer
            },
            Output::PeerSeen {
                peer: node(2),
                at: bench.now,
            }
        ]
    );
}

#[test]
fn a_route_that_the_peer_calls_down_is_down_here_too_and_comes_back() {
    let mut bench = Bench::new();
    bench.beats(1);
    bench.reply(LAN, 1);
    assert_eq!(lost(&bench.reply_after(LAN, 1, 1)), 1);
    let again = bench.reply_after(LAN, 1, 1);
    assert!(again.contains(&Output::PeerFound { peer: node(2) }));
    // What was sent before and arrives late tells nothing new.
    assert_eq!(lost(&bench.reply(LAN, 1)), 0);
}

#[test]
fn a_peer_that_has_lost_this_node_is_lost_although_another_route_seems_up() {
    let mut bench = Bench::new();
    bench.beats(1);
    bench.reply(LAN, 1);
    bench.reply(PRIVATE, 1);
    let heartbeat = Heartbeat {
        incarnation: Incarnation(1),
        asked: bench.now,
        reply: true,
        losses: 1,
        partings: 1,
    };
    let network = LAN;
    let from = node(2);
    let mut hear = || {
        lost(&bench.handle(Input::Heartbeat {
            network,
            from,
            heartbeat,
        }))
    };
    assert_eq!([hear(), hear(), hear()], [1, 0, 0]);
}

#[test]
fn a_peer_that_was_lost_on_its_report_is_told_once_a_view_leaves_it_out() {
    let mut bench = Bench::new();
    bench.beats(1);
    bench.reply(LAN, 1);
    let asked = bench.now;
    let of_peer = |reply| Input::Heartbeat {
        network: LAN,
        from: node(2),
        heartbeat: Heartbeat {
            incarnation: Incarnation(1),
            asked,
            reply,
            losses: 0,
            partings: u32::from(reply),
        },
    };
    assert_eq!(lost(&bench.handle(of_peer(true))), 1);
    let alone = NodeSet::one(node(1));
    let told = [alone.with(node(2)), alone, alone].map(|members| {
        bench.handle(Input::Proposed { members });
        match bench.handle(of_peer(false)).first() {
            Some(Output::Send { heartbeat, .. }) => heartbeat.partings,
            other => panic!("{other:?}"),
        }
    });
    assert_eq!(told, [0, 1, 1]);
}

#[test]
fn five_missed_replies_lower_the_route_and_the_last_route_loses_the_peer() {
    let mut bench = Bench::new();
    bench.beats(1);
    bench.reply(LAN, 1);
    let quiet = bench.beats(5);
    assert_eq!(lost(&quiet), 0, "the fifth request has not been missed yet");
    let emitted = bench.beats(1);
    assert_eq!(lost(&emitted), 1);
    assert_eq!(bench.now, Timestamp::ZERO + Duration::from_secs(6));
    assert_eq!(lost(&bench.beats(9)), 0, "a lost peer is lost once");
}

#[test]
fn a_peer_with_one_network_left_is_not_lost() {
    let mut bench = Bench::new();
    bench.beats(1);
    bench.reply(LAN, 1);
    bench.reply(PRIVATE, 1);
    let mut emitted = Vec::new();
    for _ in 0..9 {
        emitted.extend(bench.beats(1));
        bench.reply(PRIVATE, 1);
    }
    assert!(
        emitted
            .iter()
            .any(|o| matches!(o, Output::RouteDown { network: LAN, .. }))
    );
    assert_eq!(lost(&emitted), 0);
}

#[test]
fn another_incarnation_of_a_peer_is_first_lost_and_then_found() {
    let mut bench = Bench::new();
    bench.beats(1);
    bench.reply(LAN, 1);
    let emitted = bench.reply(LAN, 2);
    assert_eq!(lost(&emitted), 1);
    let stranger = Output::Stranger {
        network: LAN,
        peer: node(2),
        incarnation: Incarnation(2),
    };
    assert!(
        emitted.contains(&stranger),
        "host has to connect to it first"
    );
    assert_eq!(
        bench.admit(2).len(),
        2,
        "it is asked at once on both networks"
    );
    assert!(
        bench
            .reply(LAN, 2)
            .contains(&Output::PeerFound { peer: node(2) })
    );
}

#[test]
fn an_interface_that_goes_down_takes_its_routes_along_at_once() {
    let mut bench = Bench::new();
    bench.beats(1);
    bench.reply(LAN, 1);
    assert_eq!(
        lost(&bench.handle(Input::Interface {
            network: LAN,
            up: false
        })),
        1
    );
}

#[test]
fn a_reply_that_comes_late_counts_for_the_moment_of_its_request() {
    let mut bench = Bench::new();
    bench.beats(1);
    let asked = bench.now;
    bench.reply(LAN, 1);
    bench.beats(3);
    // As long under way as three beats: as if it had come then, so that three more may be missed.
    bench.reply_to(LAN, 1, asked, 0);
    assert_eq!(lost(&bench.beats(2)), 0);
    assert_eq!(lost(&bench.beats(1)), 1);
}

#[test]
fn replies_that_come_after_the_route_was_lost_for_want_of_them_do_not_raise_it() {
    let mut bench = Bench::new();
    bench.beats(1);
    let asked = bench.now;
    bench.beats(5);
    let raised = |emitted: &[Output]| {
        emitted
            .iter()
            .any(|it| matches!(it, Output::RouteUp { .. }))
    };
    assert!(!raised(&bench.reply_to(LAN, 1, asked, 0)));
    let asked = bench.now + Duration::from_secs(1);
    assert!(
        !raised(&bench.reply_to(LAN, 1, asked, 0)),
        "of another life"
    );
}

#[test]
fn a_lost_peer_that_still_asks_is_reported_to_be_seen() {
    let mut bench = Bench::new();
    bench.beats(1);
    bench.reply(LAN, 1);
    bench.beats(9);
    let heartbeat = Heartbeat {
        incarnation: Incarnation(1),
        asked: Timestamp(9),
        reply: false,
        losses: 0,
        partings: 0,
    };
    let emitted = bench.handle(Input::Heartbeat {
        network: LAN,
        from: node(2),
        heartbeat,
    });
    let peer = node(2);
    let at = bench.now;
    assert!(emitted.contains(&Output::PeerSeen { peer, at }));
}

#[test]
fn a_peer_that_stops_in_order_is_gone_at_once_and_misses_no_heartbeat() {
    let mut bench = Bench::new();
    bench.reply(LAN, 1);
    bench.reply(PRIVATE, 1);
    let peer = node(2);
    let incarnation = Incarnation(1);
    let another = Incarnation(7);
    let late = bench.handle(Input::Left {
        peer,
        incarnation: another,
    });
    assert_eq!(late, [], "the word of another life");
    let emitted = bench.handle(Input::Left { peer, incarnation });
    assert!(
        emitted
            .iter()
            .any(|it| matches!(it, Output::PeerLeft { .. }))
    );
    let lost = |it: &Output| matches!(it, Output::PeerLost { .. } | Output::RouteDown { .. });
    assert!(!emitted.iter().any(lost), "{emitted:?}");
    assert_eq!(bench.reply(LAN, 1), [], "what was still under way");
    assert!(
        matches!(bench.reply(LAN, 2)[..], [Output::Stranger { .. }]),
        "its next life"
    );
}
