//! Cases for behaviour seen in logs and reports of real clusters (reference section 13).

use super::{ALL, EVENTUALLY, SAMPLE, SINCE_2008, SINCE_2012R2, all_answer, secs};
use crate::case::{Case, Mark, Stop};
use crate::lab::{Lab, Witness};
use crate::observation::{Observation, Votes, WitnessState};
use crate::subject::Of;
use crate::trial::Trial;
use base::{Generation, Notice, ResourceState};
use std::time::Duration;

pub(super) fn cases() -> Vec<Case> {
    vec![
        the_last_node_and_the_witness_are_two_of_three(),
        a_failed_witness_has_no_vote(),
        a_share_that_is_back_waits_for_its_retry(),
        the_share_of_2003_counts_as_soon_as_it_is_back(),
        others_try_the_disk_that_counts_alone(),
        a_planned_stop_is_announced(),
        a_regroup_takes_ticks(),
        one_of_two_addresses_is_enough(),
        two_nodes_that_miss_each_other_both_lose_the_interface(),
        two_nodes_on_one_subnet_ping_outside_hosts(),
        an_address_needs_a_network_for_clients(),
        any_node_forms_from_a_disk_and_none_from_a_share(),
    ]
}

fn votes(seen: &Observation, node: &str) -> Option<Votes> {
    seen.nodes.get(node).and_then(|node| node.votes)
}

fn witness_is(seen: &Observation, state: WitnessState) -> bool {
    seen.witness.as_ref().is_some_and(|it| it.state == state)
}

fn with_witness(trial: &mut Trial<'_>, lab: &Lab) -> Result<(), Stop> {
    trial.form(lab)?;
    trial.needs(secs(120), "the witness is online", |seen| {
        witness_is(seen, WitnessState::Online)
    })
}

fn the_last_node_and_the_witness_are_two_of_three() -> Case {
    Case {
        id: "observed/the-last-node-and-the-witness-are-two-of-three".into(),
        title: "With a witness the votes never go below three, and the last node ends with it"
            .into(),
        clauses: &["QRM-1", "QRM-8"],
        source: &[("13", Mark::Stated)],
        generations: SINCE_2012R2,
        run: Box::new(|trial| {
            with_witness(trial, &Lab::of(2).witness(Witness::Disk).dynamic())?;
            trial.act("{ do: stop, node: n2 }")?;
            trial.run(secs(60));
            let counted = votes(trial.seen(), "n1").map(|it| (it.have, it.needed, it.total));
            trial.check("two of three votes", counted == Some((2, 2, 3)))?;
            trial.fault("{ lun: san/witness, do: offline }")?;
            trial.within(EVENTUALLY, "the cluster ends", |seen| !seen.quorate())
        }),
    }
}

fn a_failed_witness_has_no_vote() -> Case {
    Case {
        id: "observed/a-failed-witness-has-no-vote".into(),
        title:
            "A witness that failed has no vote, and of an even number of nodes one loses its own"
                .into(),
        clauses: &["QRM-1"],
        source: &[("13", Mark::Secondary)],
        generations: SINCE_2012R2,
        run: Box::new(|trial| {
            with_witness(trial, &Lab::of(4).witness(Witness::Share).dynamic())?;
            let total = |seen: &Observation| votes(seen, "n1").map(|it| it.total);
            trial.within(secs(60), "five votes", |seen| total(seen) == Some(5))?;
            trial.fault("{ witness: all, do: unreachable, for: 5m }")?;
            trial.within(EVENTUALLY, "three votes", |seen| total(seen) == Some(3))
        }),
    }
}

/// Makes the witness share unreachable for five minutes, then powers a node off.
fn share_lost_and_back(trial: &mut Trial<'_>) -> Result<(), Stop> {
    with_witness(trial, &Lab::of(2).witness(Witness::Share))?;
    trial.fault("{ witness: all, do: unreachable, for: 5m }")?;
    trial.run(secs(360));
    trial.power_off(&["n1".into()])?;
    trial.run(secs(120));
    Ok(())
}

fn a_share_that_is_back_waits_for_its_retry() -> Case {
    Case {
        id: "observed/a-share-that-is-back-waits-for-its-retry".into(),
        title: "A witness share that failed has no vote before its retry, though it can be reached"
            .into(),
        clauses: &["QRM-3", "QRM-9"],
        source: &[("13", Mark::Stated)],
        generations: &[Generation::V2008, Generation::V2008R2],
        run: Box::new(|trial| {
            share_lost_and_back(trial)?;
            let quorate = trial.seen().quorate();
            trial.check("the loss of a node ends the cluster", !quorate)
        }),
    }
}

fn the_share_of_2003_counts_as_soon_as_it_is_back() -> Case {
    Case {
        id: "observed/the-share-of-2003-counts-as-soon-as-it-is-back".into(),
        title: "The share of a majority node set is asked when its vote is needed".into(),
        clauses: &["QRM-9"],
        source: &[("13", Mark::Stated)],
        generations: &[Generation::V2003],
        run: Box::new(|trial| {
            share_lost_and_back(trial)?;
            let up = trial.seen().all_up(["n2"]);
            trial.check("the other node goes on", up)
        }),
    }
}

fn others_try_the_disk_that_counts_alone() -> Case {
    Case {
        id: "observed/others-try-the-disk-that-counts-alone".into(),
        title: "When its owner loses the quorum disk another node brings it online and all go on"
            .into(),
        clauses: &["QRM-10", "QRM-5"],
        source: &[("13", Mark::Excerpt)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            with_witness(trial, &Lab::of(3).witness(Witness::DiskOnly))?;
            let owner = |seen: &Observation| seen.witness.as_ref().and_then(|it| it.owner.clone());
            let first = owner(trial.seen()).unwrap_or_default();
            trial.fault(format!(
                "{{ path: {{ array: san, from: {first} }}, do: drop }}"
            ))?;
            trial.within(EVENTUALLY, "another node has it", |seen| {
                owner(seen).is_some_and(|now| now != first)
            })?;
            trial.stays(secs(120), "all go on", |seen| {
                seen.all_up(["n1", "n2", "n3"])
            })
        }),
    }
}

fn a_planned_stop_is_announced() -> Case {
    Case {
        id: "observed/a-planned-stop-is-announced".into(),
        title: "A service that is stopped in order is not missed, and its groups move at once"
            .into(),
        clauses: &["MM-5", "SVC-8", "RCM-8"],
        source: &[("5.1", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3).program(""))?;
            let owner = trial.owner("app")?;
            let mark = trial.mark();
            trial.act(format!("{{ do: stop, node: {owner} }}"))?;
            trial.within(secs(5), "the group runs elsewhere", |seen| {
                seen.online("app") && seen.owner("app") != Some(owner.as_str())
            })?;
            trial.run(secs(30));
            let missed =
                |it: &Notice| matches!(it, Notice::PeerLost { .. }) || it.event_id() == Some(1135);
            let missed = trial.events(mark, missed);
            trial.equal("the number of times it is missed", missed.len(), 0)
        }),
    }
}

/// Powers off `lost` of `nodes` nodes, and returns the time from when n1 detects the last loss
/// until it next counts the votes.
fn regroup(trial: &mut Trial<'_>, nodes: u8, lost: u8) -> Result<Duration, Stop> {
    let lab = Lab::of(nodes);
    trial.form(&lab)?;
    let mark = trial.mark();
    trial.power_off(&lab.names()[usize::from(nodes - lost)..])?;
    trial.run(secs(60));
    let missed = trial.events(mark, |it| matches!(it, Notice::PeerLost { .. }));
    let missed = missed.iter().filter(|event| event.node == "n1");
    let missed = missed.map(|event| event.at).max().unwrap_or_default();
    let counted = |it: &Notice| matches!(it, Notice::QuorumCounted { .. });
    let counted = trial.events(mark, counted);
    let counted = counted.iter().filter(|event| event.node == "n1");
    let counted = counted.map(|event| event.at).find(|at| *at >= missed);
    Ok(counted.unwrap_or_default().saturating_sub(missed))
}

fn a_regroup_takes_ticks() -> Case {
    Case {
        id: "observed/a-regroup-takes-ticks".into(),
        title: "One survivor of three takes 0.6 seconds to the verdict on its votes".into(),
        clauses: &["MM-5", "MM-8"],
        source: &[("13", Mark::Stated)],
        generations: &[Generation::V2012, Generation::V2019],
        run: Box::new(|trial| {
            let took = regroup(trial, 3, 2)?;
            let bounds = (Duration::from_millis(500), Duration::from_millis(700));
            trial.between("the regroup", took, bounds)
        }),
    }
}

fn one_of_two_addresses_is_enough() -> Case {
    Case {
        id: "observed/one-of-two-addresses-is-enough".into(),
        title: "A program that depends on either of two goes on while one of them is online".into(),
        clauses: &["RCM-11"],
        source: &[("13", Mark::Stated)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            let program = |name, more| {
                format!("{name}: {{ type: generic-application, command: sleep 86400{more} }}")
            };
            let resources = [
                program("one", ""),
                program("other", ""),
                program("both", ", depends: one or other"),
            ];
            let group = format!("{{ resources: {{ {} }} }}", resources.join(", "));
            trial.form(&Lab::of(2).group("app", &group))?;
            trial.needs(secs(120), "the group is online", |seen| seen.online("app"))?;
            let owner = trial.owner("app")?;
            trial.health("app/one", false, false)?;
            trial.within(secs(120), "one of them is failed", |seen| {
                seen.state("app/one") == ResourceState::Failed
            })?;
            trial.stays(secs(120), "the dependent goes on where it is", |seen| {
                seen.state("app/both") == ResourceState::Online
                    && seen.owner("app") == Some(owner.as_str())
            })
        }),
    }
}

fn two_nodes_that_miss_each_other_both_lose_the_interface() -> Case {
    Case {
        id: "observed/two-nodes-that-miss-each-other-both-lose-the-interface".into(),
        title: "Of two nodes on a broken routed network nobody can tell whose side fails: both do"
            .into(),
        clauses: &["TM-1", "TM-5"],
        source: &[("13", Mark::Stated)],
        generations: SINCE_2012R2,
        run: Box::new(|trial| {
            trial.form(&Lab::of(2).two_sites().second_network())?;
            trial.run(secs(10));
            trial.fault("{ nic: n2/west-lan, do: down }")?;
            interfaces_become(trial, [("east-lan", "Failed"), ("west-lan", "Failed")])
        }),
    }
}

fn two_nodes_on_one_subnet_ping_outside_hosts() -> Case {
    Case {
        id: "observed/two-nodes-on-one-subnet-ping-outside-hosts".into(),
        title:
            "Of two nodes that lose each other on one subnet, the one that reaches an outside host \
                keeps its interface; if neither can tell, both are Unreachable"
                .into(),
        clauses: &["TM-1", "TM-5"],
        source: &[("13", Mark::Excerpt)],
        generations: ALL,
        run: Box::new(|trial| {
            trial.form(&Lab::of(2).second_network().controller())?;
            trial.fault("{ nic: n2/lan, impair: { loss: 100% } }")?;
            interfaces_become(trial, [("lan", "Up"), ("lan", "Failed")])?;
            trial.act("{ do: heal }")?;
            trial.fault("{ partition: { between: [n1, n2], networks: [lan] } }")?;
            interfaces_become(trial, [("lan", "Unreachable"), ("lan", "Unreachable")])
        }),
    }
}

/// Waits for heartbeats to time out, then asserts the state of one interface each of `n1` and `n2`.
fn interfaces_become(trial: &mut Trial<'_>, expected: [(&str, &str); 2]) -> Result<(), Stop> {
    const NODES: [&str; 2] = ["n1", "n2"];
    trial.run(secs(40));
    for (node, (network, state)) in NODES.into_iter().zip(expected) {
        let interface = Of::Interface(node.into(), network.into());
        all_answer(trial, &NODES, (&interface, "State"), state)?;
    }
    Ok(())
}

fn an_address_needs_a_network_for_clients() -> Case {
    Case {
        id: "observed/an-address-needs-a-network-for-clients".into(),
        title: "An address on a network that is closed to clients fails with event 1223".into(),
        clauses: &["ADDR-1"],
        source: &[("13", Mark::Stated)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            trial.form(&Lab::of(2).second_network().file_group())?;
            trial.owner("fs")?;
            trial.act("{ do: set, network: lan, property: Role, value: 1 }")?;
            trial.act("{ do: offline, group: fs }")?;
            trial.run(secs(10));
            let mark = trial.mark();
            trial.act("{ do: online, group: fs }")?;
            trial.run(secs(60));
            let told = trial.logged(mark, 1223);
            trial.check("event 1223", !told.is_empty())?;
            let runs = trial.seen().running("fs/ip") > 0;
            trial.check("the address is not online", !runs)
        }),
    }
}

fn any_node_forms_from_a_disk_and_none_from_a_share() -> Case {
    Case {
        id: "observed/any-node-forms-from-a-disk-and-none-from-a-share".into(),
        title: "After a full stop a node with an old database forms with a disk witness only"
            .into(),
        clauses: &["DM-4", "QRM-3"],
        source: &[("13", Mark::Secondary)],
        generations: SINCE_2012R2,
        run: Box::new(|trial| {
            for (witness, forms) in [(Witness::Disk, true), (Witness::Share, false)] {
                with_witness(trial, &Lab::of(2).witness(witness).dynamic())?;
                for action in [
                    "stop, node: n1",
                    "set, property: AddEvictDelay, value: 7",
                    "stop, node: n2",
                    "start, node: n1",
                ] {
                    trial.act(format!("{{ do: {action} }}"))?;
                    trial.run(secs(30));
                }
                let formed = trial.seen().quorate();
                trial.check("the kind of witness decides", formed == forms)?;
            }
            Ok(())
        }),
    }
}
