//! Failback after a drain, spare servers, and evictions that are interrupted.

use std::collections::BTreeSet;
use std::time::Duration;

use base::{NodeId, NodeSet, StartMode, code};
use lab_backend::{Backend, machines, requests};
use middle::settings::{NodeSettings, Settings, votes};
use top::api::{AdminCommand, AdminReply};

use super::{Cluster, LAB, MINUTE, failure};

const DRAINED: &str = "
  - { do: drain, node: n1 }
  - run: 30s
";

#[test]
fn drained_groups_return_with_failback_also_after_a_reboot_and_not_without() {
    let with = |keys: &str| {
        let scenario = format!(
            "{DRAINED}  - fault: {{ node: n1, do: reboot }}
  - run: 3m
  - {{ do: resume, node: n1{keys} }}
  - expect: {{ group: all, is: online, node: n1, within: 1m }}
"
        );
        failure(LAB, &scenario)
    };
    assert_eq!(with(", failback: true"), None);
    assert!(with("").is_some_and(|why| why.contains("is owned by")));
}

#[test]
fn failback_by_policy_leaves_groups_that_never_fail_back() {
    let mut cluster = Cluster::of(LAB);
    cluster.step("set, group: app, property: AutoFailbackType, value: 1");
    cluster.step("drain, node: n1");
    cluster.step("resume, node: n1, failback: true, by-policy: true");
    let snapshot = cluster.snapshot();
    let is_back = |group| snapshot.group(group).unwrap().owner.as_deref() == Some("n1");
    assert_eq!((is_back("app"), is_back("fs")), (true, false));
}

#[test]
fn failback_follows_a_group_through_a_second_drain_and_happens_once() {
    let mut cluster = Cluster::of(LAB);
    let owner = |it: &mut Cluster| it.snapshot().group("app").unwrap().owner.clone().unwrap();
    cluster.step("drain, node: n1");
    let second = owner(&mut cluster);
    cluster.step(&format!("drain, node: {second}"));
    cluster.step("resume, node: n1, failback: true");
    assert_eq!(owner(&mut cluster), "n1");
    cluster.step(&format!("resume, node: {second}, failback: true"));
    cluster.step("resume, node: n1, failback: true");
    assert_eq!(owner(&mut cluster), second);
}

#[test]
fn failback_is_refused_while_the_drain_is_in_progress() {
    let mut cluster = Cluster::of(LAB);
    let program = cluster.0.world().plan.names.resource("app", "prog");
    let slow = Duration::from_secs(20);
    cluster.0.set_slow(program.unwrap(), slow).unwrap();
    let drain = cluster.0.parse_action("{ do: drain, node: n1 }").unwrap();
    cluster.0.act(&drain).unwrap();
    let until = cluster.0.world().now() + slow / 4;
    cluster.0.run_to(until);
    let resume = "resume, node: n1, failback: true";
    assert_eq!(cluster.refusal_of_step(resume), Some(code::GROUP_MOVING));
    cluster.step(resume);
}

#[test]
fn a_spare_server_is_no_member_until_it_is_added() {
    let scenario = "
  - expect: { node: all, is: up }
  - expect: { votes: { total: 3 } }
  - { do: add, node: n4 }
  - expect: { node: n4, is: up, within: 2m }
  - run: 10s
  - { do: move, group: fs, to: n4 }
  - expect: { group: fs, is: online, node: n4, within: 1m }
  - fault: { node: n4, do: power-off }
  - expect: { group: fs, is: online, node: changed, within: 2m }
";
    assert_eq!(failure(LAB, scenario), None);
    let early = failure(LAB, "\n  - { do: move, group: fs, to: n4 }\n").unwrap();
    assert!(early.contains("there is no node"), "{early}");
}

/// What is done to a node in the middle of an eviction.
#[derive(Clone, Copy, Debug)]
enum Interruption {
    Crash,
    Freeze,
}

/// A cluster of two nodes, the one that votes, and the other.
fn pair() -> (Cluster, NodeId, NodeId) {
    let cluster = Cluster::of(&LAB.replace("[n1, n2, n3]", "[n1, n2]"));
    let voters = votes::voters(&Settings::read(&cluster.database()));
    let others = cluster.0.world().plan.all().difference(voters);
    (cluster, voters.first().unwrap(), others.first().unwrap())
}

/// Times from before the first update of an eviction until after its second.
fn moments() -> impl Iterator<Item = Duration> {
    (0..24).map(|step| Duration::from_micros(500) * step)
}

/// Whether the database of `at` has the first update of the eviction of `node`, and not the second.
fn is_marked(world: &sim::World, at: NodeId, node: NodeId) -> bool {
    let hive = world.snapshot(at).map(|it| &it.hive);
    hive.is_some_and(|it| it.dword(&NodeSettings::key(node), "Evicting").is_some())
}

/// Evicts the only voter of two nodes, and interrupts that so much later. Returns whether the first
/// of the two updates had been committed alone, and whether the node was evicted in the end.
fn interrupt(after: Duration, how: Interruption, hits_evicted: bool) -> (bool, bool) {
    let (mut cluster, node, other) = pair();
    let world = cluster.0.world_mut();
    let request = requests::ask(world, other, AdminCommand::EvictNode { node });
    world.run_to(world.now() + after);
    let is_half_done = is_marked(world, node, node) || is_marked(world, other, node);
    let victim = if hits_evicted { node } else { other };
    match how {
        Interruption::Crash => machines::crash(world, victim),
        Interruption::Freeze => machines::freeze(world, victim).unwrap(),
    }
    world.run_to(world.now() + MINUTE);
    machines::thaw(world, victim).unwrap();
    (0..5).for_each(|_| cluster.settle());

    let settings = Settings::read(&cluster.database());
    let context = (after, how, victim);
    let is_evicted = !settings.nodes.contains_key(&node);
    assert!(settings.newcomers.is_empty(), "{context:?}");
    let members = settings.nodes.keys().copied().collect();
    assert_eq!(cluster.0.observe().quorate(), members, "{context:?}");
    match cluster.0.answer(request) {
        Some(AdminReply::Done | AdminReply::Accepted { .. }) => assert!(is_evicted, "{context:?}"),
        Some(AdminReply::Refused { definite: true, .. }) => assert!(!is_evicted, "{context:?}"),
        _ => {}
    }
    (is_half_done, is_evicted)
}

#[test]
fn an_eviction_that_is_interrupted_at_any_step_is_completed_or_has_not_begun() {
    let mut seen = BTreeSet::new();
    for after in moments() {
        for how in [Interruption::Crash, Interruption::Freeze] {
            seen.extend([true, false].map(|evicted| interrupt(after, how, evicted)));
        }
    }
    // Before the first update, after the second, and between them.
    assert_eq!(seen, [(false, false), (false, true), (true, true)].into());
}

/// The other node is lost so long into the eviction of the only voter, whose quorum is then forced.
/// Returns whether that node found its eviction half done, and was a whole member in the end.
fn force_quorum_on_evicted(after: Duration) -> bool {
    let (mut cluster, node, other) = pair();
    let world = cluster.0.world_mut();
    requests::ask(world, other, AdminCommand::EvictNode { node });
    world.run_to(world.now() + after);
    machines::power_off(world, other);
    cluster.settle();
    let world = cluster.0.world_mut();
    let nodes = NodeSet::one(node);
    machines::start_with(world, node, StartMode::ForceQuorum { nodes });
    let was_marked = world.run_until(world.now() + MINUTE, |it| is_marked(it, node, node));
    cluster.settle();
    // It had logged the second update too, and has completed it.
    if cluster.0.observe().quorate().is_empty() {
        return false;
    }
    assert!(!is_marked(cluster.0.world(), node, node), "{after:?}");
    assert!(Settings::read(&cluster.database()).newcomers.is_empty());
    machines::power_on(cluster.0.world_mut(), other);
    (0..3).for_each(|_| cluster.settle());
    assert_eq!(cluster.0.observe().quorate().len(), 2, "{after:?}");
    was_marked
}

#[test]
fn a_half_done_eviction_is_rolled_back_where_its_node_is_all_that_is_left() {
    let rolled_back = moments().filter(|after| force_quorum_on_evicted(*after));
    assert!(rolled_back.count() > 0);
}
