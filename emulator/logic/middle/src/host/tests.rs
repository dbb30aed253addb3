//! Sound connections go to security and then to netft; all others are refused.

use std::sync::Arc;

use bottom::security::Secret;

use super::*;
use crate::Facts;
use crate::settings::Settings;
use crate::test_context::{blank_facts, call, configured, node};

const LAN: NetworkId = NetworkId(0);

struct Bench {
    host: Host,
    facts: Facts,
    now: Timestamp,
}

impl Bench {
    fn new(me: u8) -> Self {
        let mut facts = blank_facts(node(me));
        let mut settings: Settings = (*facts.settings).clone();
        settings.cluster_name = "CLU1".to_owned();
        for number in 1..=3 {
            settings.nodes.insert(node(number), configured(number));
        }
        facts.settings = Arc::new(settings);
        Self {
            host: Host::default(),
            facts,
            now: Timestamp::ZERO,
        }
    }

    fn call(&mut self, input: Option<Input>) -> Vec<Output> {
        call(&mut self.host, &self.facts, self.now, input)
    }

    fn stranger(&mut self, peer: u8, incarnation: u64) -> Vec<Output> {
        self.call(Some(Input::Stranger {
            network: LAN,
            peer: node(peer),
            incarnation: Incarnation(incarnation),
        }))
    }

    fn hear(&mut self, from: u8, message: Message) -> Vec<Output> {
        self.call(Some(Input::Message {
            network: LAN,
            from: node(from),
            message,
        }))
    }
}

fn ends(incarnation: u64) -> Ends {
    Ends {
        connector: (node(1), Incarnation(incarnation)),
        acceptor: (node(2), Incarnation(1)),
    }
}

fn connect(incarnation: u64, attempt: u64) -> Message {
    Message::Connect {
        version: VERSION,
        release: Generation::V2022,
        level: Generation::V2022,
        active: false,
        cluster: "CLU1".to_owned(),
        name: "n1".to_owned(),
        ends: ends(incarnation),
        attempt,
    }
}

fn secures(emitted: &[Output]) -> bool {
    emitted.iter().any(|it| matches!(it, Output::Secure { .. }))
}

#[test]
fn the_lower_node_connects_to_an_incarnation_that_turns_up() {
    let emitted = Bench::new(1).stranger(2, 1);
    assert!(secures(&emitted));
    let message = connect(1, 1);
    let network = LAN;
    let to = node(2);
    assert!(emitted.contains(&Output::Send {
        network,
        to,
        message
    }));
    assert_eq!(Bench::new(3).stranger(2, 1), [], "the higher one waits");
}

#[test]
fn a_request_is_repeated_once_a_second_and_not_with_every_heartbeat() {
    let mut bench = Bench::new(1);
    bench.stranger(2, 1);
    assert_eq!(bench.stranger(2, 1), []);
    bench.now = bench.now + Duration::from_secs(1);
    assert!(secures(&bench.stranger(2, 1)));
    assert!(secures(&bench.stranger(2, 2)), "another life at once");
}

#[test]
fn a_sound_connection_goes_to_security_and_once_secured_to_netft() {
    let mut bench = Bench::new(2);
    assert!(secures(&bench.hear(1, connect(1, 1))));
    let peer = node(1);
    let incarnation = Incarnation(1);
    let emitted = bench.call(Some(Input::Secured { peer, incarnation }));
    assert!(emitted.contains(&Output::Admit { peer, incarnation }));
    assert_eq!(bench.host.deadline(), None);
}

#[test]
fn a_copy_of_a_request_that_comes_late_is_passed_over() {
    let mut bench = Bench::new(2);
    bench.hear(1, connect(1, 1));
    assert_eq!(bench.hear(1, connect(1, 1)), []);
    assert!(secures(&bench.hear(1, connect(1, 2))));
    let peer = node(1);
    let incarnation = Incarnation(5);
    bench.call(Some(Input::Secured { peer, incarnation }));
    assert_eq!(
        bench.hear(1, connect(4, 1)),
        [],
        "a life before the proven one"
    );
}

#[test]
fn another_version_cluster_or_name_is_refused_with_the_reason() {
    let changed = |change: &dyn Fn(&mut u32, &mut String, &mut String)| {
        let mut message = connect(1, 1);
        if let Message::Connect {
            version,
            cluster,
            name,
            ..
        } = &mut message
        {
            change(version, cluster, name);
        }
        let emitted = Bench::new(2).hear(1, message);
        assert!(!secures(&emitted));
        emitted.iter().find_map(|it| match it {
            Output::Send {
                message: Message::Refused { reason, .. },
                ..
            } => Some(*reason),
            _ => None,
        })
    };
    use ConnectionRefusal::{ClusterName, FormingVersion, NodeName};
    assert_eq!(
        changed(&|version, _, _| *version += 1),
        Some(FormingVersion)
    );
    assert_eq!(
        changed(&|_, cluster, _| cluster.push('X')),
        Some(ClusterName)
    );
    assert_eq!(changed(&|_, _, name| name.push('X')), Some(NodeName));
}

/// What a node of 2019 in a cluster at level 2019 answers to a node of `release` whose database
/// says `level`.
fn answer(release: Generation, level: Generation) -> bool {
    let mut bench = Bench::new(2);
    let mut settings = (*bench.facts.settings).clone();
    settings.generation = Generation::V2019;
    bench.facts.settings = Arc::new(settings);
    bench.facts.version = Generation::V2019;
    let mut message = connect(1, 1);
    if let Message::Connect {
        release: runs,
        level: knows,
        ..
    } = &mut message
    {
        (*runs, *knows) = (release, level);
    }
    secures(&bench.hear(1, message))
}

#[test]
fn releases_meet_from_the_functional_level_to_the_one_after_it() {
    use Generation::{V2016, V2019, V2022};
    assert!(answer(V2019, V2019));
    assert!(answer(V2022, V2019), "a rolling upgrade");
    assert!(!answer(V2016, V2016), "the level was raised meanwhile");
    assert!(!answer(V2016, V2019));
    assert!(answer(V2022, V2016), "a database that is behind");
    assert!(!answer(V2022, V2022), "this node is the one left behind");
}

#[test]
fn a_node_that_is_refused_says_so_and_once_that_it_cannot_join() {
    let mut bench = Bench::new(1);
    let outputs = bench.stranger(2, 1);
    let ends = outputs.iter().find_map(|it| match it {
        Output::Secure { ends } => Some(*ends),
        _ => None,
    });
    let ends = ends.expect("the lower one connects");
    let reason = ConnectionRefusal::NodeName;
    let emitted = bench.hear(2, Message::Refused { ends, reason });
    let refused = Notice::ConnectionRefused {
        peer: node(2),
        reason,
    };
    assert_eq!(refused.event_id(), Some(1571));
    assert!(emitted.contains(&Output::Notice(refused)));
    let event = ServiceEvent::JoinFailed;
    assert_eq!(event.id(), 1070);
    let failed = Output::Notice(Notice::OfService { event });
    assert!(emitted.contains(&failed));
    let again = bench.hear(2, Message::Refused { ends, reason });
    assert!(!again.contains(&failed));
}

#[test]
fn a_node_that_is_not_configured_is_not_connected() {
    assert!(!secures(&Bench::new(1).stranger(9, 1)));
    let mut message = connect(1, 1);
    if let Message::Connect { ends, .. } = &mut message {
        ends.connector.0 = node(1);
    }
    assert!(
        !secures(&Bench::new(3).hear(1, message)),
        "it was meant for node 2"
    );
}

#[test]
fn what_is_not_secured_in_time_is_dropped_and_told() {
    let mut bench = Bench::new(2);
    bench.hear(1, connect(1, 1));
    bench.now = bench.host.deadline().expect("a time-out");
    let emitted = bench.call(None);
    assert!(emitted.contains(&Output::Abandon { peer: node(1) }));
    let late = Notice::HandshakeTimedOut { peer: node(1) };
    assert_eq!(late.event_id(), Some(1282));
    assert!(emitted.contains(&Output::Notice(late)));
    assert_eq!(bench.host.deadline(), None);
}

#[test]
fn a_node_that_was_added_meanwhile_introduces_itself_and_is_connected_to() {
    let mut away = Bench::new(1);
    let asked = |emitted: &[Output]| {
        let question = |it: &Output| {
            matches!(
                it,
                Output::Send {
                    message: Message::Unknown,
                    ..
                }
            )
        };
        emitted.iter().any(question)
    };
    assert!(asked(&away.stranger(4, 1)));
    let mut added = Bench::new(4);
    let mut settings = (*added.facts.settings).clone();
    let known = configured(4);
    settings.nodes.insert(node(4), known.clone());
    added.facts.settings = Arc::new(settings);
    let emitted = added.hear(1, Message::Unknown);
    let [Output::Send { message, .. }] = &emitted[..] else {
        panic!("{emitted:?}");
    };
    let introduced = Output::Introduced {
        node: node(4),
        settings: known.clone(),
    };
    assert_eq!(away.hear(4, message.clone()), [introduced]);
    away.facts.introduced.insert(node(4), known);
    assert!(secures(&away.stranger(4, 1)));
}

#[test]
fn a_member_takes_nobodys_word_for_who_is_in_the_cluster() {
    let mut member = Bench::new(1);
    member.facts.active = true;
    let known = member.facts.settings.nodes[&node(3)].clone();
    let introduction = |cluster: &str| Message::Introduction {
        cluster: cluster.to_owned(),
        node: known.clone(),
    };
    assert_eq!(member.hear(4, introduction("CLU1")), []);
    assert_eq!(Bench::new(1).hear(4, introduction("CLU2")), []);
}

#[test]
fn a_node_cleans_up_only_on_the_word_of_a_newer_database_of_its_own_cluster() {
    let cleans_up = |cluster: &str, sequence| {
        let mut bench = Bench::new(2);
        Arc::make_mut(&mut bench.facts.settings).secret = Secret::from_passphrase("CLU1");
        bench.facts.tag.sequence = 5;
        let tag = base::PaxosTag {
            sequence,
            ..bench.facts.tag
        };
        let ends = ends(1);
        let proof = Secret::from_passphrase(cluster).sign(&(ends, tag));
        let emitted = bench.hear(1, Message::NoMember { ends, tag, proof });
        emitted.contains(&Output::Evicted)
    };
    assert!(cleans_up("CLU1", 6));
    assert!(!cleans_up("CLU1", 4), "a member that has missed its return");
    assert!(!cleans_up("CLU2", 6));
}
