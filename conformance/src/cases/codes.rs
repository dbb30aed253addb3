//! Cases for control codes of the cluster and its resources, other than those for properties.

use super::{SINCE_2008, SINCE_2012, secs};
use crate::case::{Case, Mark, Stop};
use crate::lab::Lab;
use crate::subject::{Of, PlainReply};
use crate::trial::Trial;
use base::{Notice, ResourceState};

pub(super) fn cases() -> Vec<Case> {
    vec![
        the_owner_of_the_lock_can_be_asked_for(),
        the_cluster_knows_what_it_takes_to_lose_quorum(),
        an_evicted_voter_is_not_one_that_is_down(),
        a_name_registers_again_on_request(),
    ]
}

/// CLUSCTL_CLUSTER_CHECK_VOTER_DOWN
const CHECK_VOTER_DOWN: u32 = 0x0700_0049;
const CHECK_VOTER_EVICT: u32 = 0x0700_0045;
/// CLUSCTL_CLUSTER_GET_GUM_LOCK_OWNER
const GET_GUM_LOCK_OWNER: u32 = 0x0700_02B9;
/// CLUSCTL_RESOURCE_NETNAME_REGISTER_DNS_RECORDS
const REGISTER_DNS_RECORDS: u32 = 0x0100_0172;

/// Encodes text as NUL-terminated UTF-16.
fn wide(text: &str) -> Vec<u8> {
    let units = text.encode_utf16().chain([0]);
    units.flat_map(u16::to_le_bytes).collect()
}

fn the_owner_of_the_lock_can_be_asked_for() -> Case {
    Case {
        id: "codes/the-owner-of-the-lock-can-be-asked-for".into(),
        title: "GET_GUM_LOCK_OWNER names the node that may send updates".into(),
        clauses: &["GUM-9"],
        source: &[("6.2", Mark::Stated)],
        generations: SINCE_2012,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3).program(""))?;
            trial.run(secs(10));
            let told = trial.control(&Of::Cluster, GET_GUM_LOCK_OWNER, &[])?;
            let moves = trial.events(0, |it| matches!(it, Notice::LockOwner { .. }));
            let owner = moves.last().and_then(|event| match event.notice {
                Notice::LockOwner { owner } => Some(format!("n{}", owner.number())),
                _ => None,
            });
            let name = hex::encode(wide(&owner.unwrap_or_default()));
            // The first four bytes (eight hex digits) are the update's number.
            let named =
                matches!(&told, PlainReply::Value(it) if it.get(8..) == Some(name.as_str()));
            trial.check("the answer names it", named)
        }),
    }
}

fn the_cluster_knows_what_it_takes_to_lose_quorum() -> Case {
    Case {
        id: "codes/the-cluster-knows-what-it-takes-to-lose-quorum".into(),
        title: "CHECK_VOTER_DOWN says whether quorum is lost without a node, and it is right"
            .into(),
        clauses: &["QRM-1"],
        source: &[("4.3", Mark::Stated)],
        generations: SINCE_2012,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3))?;
            let asks = |trial: &mut Trial<'_>, expected: u32| -> Result<(), Stop> {
                let told = trial.control(&Of::Cluster, CHECK_VOTER_DOWN, &wide("2"))?;
                let expected = PlainReply::Value(hex::encode(expected.to_le_bytes()));
                trial.equal("whether quorum is lost without n2", told, expected)
            };
            asks(trial, 0)?;
            trial.power_off(&["n3".into()])?;
            trial.needs(secs(60), "two nodes go on", |seen| {
                let view = seen.nodes.get("n1").map(|node| node.view.len());
                view == Some(2) && seen.all_up(["n1", "n2"]) && seen.quorate()
            })?;
            trial.run(secs(5));
            asks(trial, 1)?;
            trial.power_off(&["n2".into()])?;
            trial.within(secs(60), "quorum is lost", |seen| !seen.quorate())
        }),
    }
}

fn an_evicted_voter_is_not_one_that_is_down() -> Case {
    Case {
        id: "codes/an-evicted-voter-is-not-one-that-is-down".into(),
        title: "With three of four nodes up the loss of one ends the cluster, and its eviction \
                does not: CHECK_VOTER_DOWN and CHECK_VOTER_EVICT tell them apart"
            .into(),
        clauses: &["QRM-1"],
        source: &[("4.3", Mark::Stated)],
        generations: SINCE_2012,
        run: Box::new(|trial| {
            trial.form(&Lab::of(4))?;
            trial.power_off(&["n4".into()])?;
            trial.needs(secs(60), "three nodes go on", |seen| {
                let view = seen.nodes.get("n1").map(|node| node.view.len());
                view == Some(3) && seen.all_up(["n1", "n2", "n3"])
            })?;
            trial.run(secs(5));
            for (code, loses) in [(CHECK_VOTER_DOWN, 1_u32), (CHECK_VOTER_EVICT, 0)] {
                let told = trial.control(&Of::Cluster, code, &wide("3"))?;
                let expected = PlainReply::Value(hex::encode(loses.to_le_bytes()));
                trial.equal("whether quorum is lost without n3", told, expected)?;
            }
            trial.act("{ do: evict, node: n3 }")?;
            trial.stays(secs(120), "the cluster goes on without it", |seen| {
                seen.all_up(["n1", "n2"])
            })
        }),
    }
}

fn a_name_registers_again_on_request() -> Case {
    Case {
        id: "codes/a-name-registers-again-on-request".into(),
        title: "REGISTER_DNS_RECORDS has a network name send its records again at once".into(),
        clauses: &["OS-3"],
        source: &[("8", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            let resources = "ip: { type: ip-address, address: 10.10.1.101 }, \
                             name: { type: network-name, name: FS1, depends: ip }";
            let group = format!("{{ resources: {{ {resources} }} }}");
            trial.form(&Lab::of(2).domain().group("fs", &group))?;
            // Wait until the cluster's own name is registered too.
            trial.run(secs(60));
            trial.fault("{ directory: dns, do: refuse-updates }")?;
            let refused = |notice: &Notice| matches!(notice, Notice::NetworkName { .. });
            let mark = trial.mark();
            trial.run(secs(120));
            let early = trial.events(mark, refused).len();
            trial.equal("registrations that failed by themselves", early, 0)?;
            let name = Of::Resource("fs".into(), "name".into());
            let told = trial.control(&name, REGISTER_DNS_RECORDS, &[])?;
            trial.equal("the answer", told, PlainReply::Value(String::new()))?;
            trial.within(secs(10), "a registration fails", |seen| {
                seen.since(mark).any(|logged| refused(&logged.notice))
            })?;
            let state = trial.seen().state("fs/name");
            trial.equal("the state of the name", state, ResourceState::Online)
        }),
    }
}
