//! Events of the cluster service: membership, networks, database, quorum and witness.

use super::{Logged, act, consequences, fault, logged};
use crate::case::Stop;
use crate::cases::{EVENTUALLY, SINCE_2008, SINCE_2012R2, SINCE_2016, has_stopped, secs};
use crate::evidence::Evidence::{Documented, Inferred, Observed};
use crate::lab::{Lab, Witness};
use crate::trial::Trial;

const MEMBER: &[&str] = &["SVC-3", "MM-5"];
const NETWORK: &[&str] = &["SVC-3", "TM-5"];
const QUORUM: &[&str] = &["SVC-3", "QRM-2"];
const DATABASE: &[&str] = &["SVC-3", "DM-7"];
const WITNESS: &[&str] = &["SVC-3", "QRM-9"];

fn three() -> Lab {
    Lab::of(3).or_nodes(3..=3)
}

fn networks() -> Lab {
    Lab::of(3).or_nodes(3..=3).second_network()
}

fn witness_disk() -> Lab {
    Lab::of(2).witness(Witness::Disk).program("")
}

fn witness_share() -> Lab {
    Lab::of(2).witness(Witness::Share)
}

/// Makes the disk with n2's database replica fail all writes, then changes a property.
fn full_disk(trial: &mut Trial<'_>) -> Result<(), Stop> {
    trial.own_disk("n2", true)?;
    trial.answer("{ do: set, group: app, property: FailoverPeriod, value: 7 }")?;
    Ok(())
}

/// Fills the witness disk, then changes the database.
fn witness_full(trial: &mut Trial<'_>) -> Result<(), Stop> {
    trial.run(secs(60));
    trial.fault("{ lun: san/witness, do: full }")?;
    act(trial, "{ do: offline, group: app }")
}

/// Takes the witness disk offline, then changes the database.
fn witness_fails(trial: &mut Trial<'_>) -> Result<(), Stop> {
    trial.run(secs(60));
    trial.fault("{ lun: san/witness, do: offline }")?;
    // I/O to the disk is held for a minute.
    trial.run(secs(60));
    act(trial, "{ do: offline, group: app }")
}

/// Restarts n1 while n2 is off and the witness disk is offline.
fn alone_without_witness(trial: &mut Trial<'_>) -> Result<(), Stop> {
    trial.run(secs(60));
    trial.fault("{ lun: san/witness, do: offline }")?;
    trial.fault("{ node: n1, do: power-off, for: 30s }")?;
    trial.fault("{ node: n2, do: power-off }")
}

/// Powers off all nodes but n1.
fn left_alone(trial: &mut Trial<'_>) -> Result<(), Stop> {
    fault(trial, "{ node: [n2, n3], do: power-off }")
}

/// Powers off all nodes but n1, and disconnects n1's only adapter once n1 is no longer a member.
fn unplugged_outside(trial: &mut Trial<'_>) -> Result<(), Stop> {
    trial.fault("{ node: [n2, n3], do: power-off }")?;
    trial.needs(EVENTUALLY, "n1 is no member any more", |seen| {
        !seen.up("n1")
    })?;
    trial.run(secs(60));
    fault(trial, "{ nic: n1/lan, do: down }")
}

pub(super) const EVENTS: &[Logged] = &[
    logged(
        Inferred.of(1006),
        "some members are not reached",
        MEMBER,
        || Lab::at_least(3),
        |trial| fault(trial, "{ partition: { between: [n1, n2] } }"),
    )
    .then(consequences::SERVICE_ENDS),
    logged(
        Documented.of(1011),
        "a node is evicted",
        MEMBER,
        three,
        |trial| act(trial, "{ do: evict, node: n3 }"),
    )
    .then(consequences::N3_IS_NO_MEMBER),
    logged(
        Documented.of(1073),
        "the service ends rather than differ",
        DATABASE,
        || Lab::of(3).program(""),
        full_disk,
    )
    .then(consequences::SERVICE_ENDS),
    logged(
        Documented.of(1080),
        "the database cannot be written",
        DATABASE,
        || Lab::of(3).program(""),
        full_disk,
    ),
    logged(
        Inferred.of(1092),
        "no cluster can be formed",
        QUORUM,
        three,
        left_alone,
    )
    .then(consequences::NO_CLUSTER),
    logged(
        Inferred.of(1126),
        "an interface is not reached",
        NETWORK,
        networks,
        |trial| {
            let sides = "between: [n1, [n2, n3]], networks: [heart]";
            fault(trial, &format!("{{ partition: {{ {sides} }} }}"))
        },
    ),
    logged(
        Documented.of(1127),
        "an interface failed",
        NETWORK,
        networks,
        |trial| fault(trial, "{ nic: n1/heart, do: down }"),
    ),
    logged(
        Observed.of(1129),
        "a network is partitioned",
        NETWORK,
        || Lab::of(4).or_nodes(4..=4).second_network(),
        |trial| {
            let halves = "between: [[n1, n2], [n3, n4]], networks: [heart]";
            fault(trial, &format!("{{ partition: {{ {halves} }} }}"))
        },
    ),
    logged(
        Documented.of(1130),
        "a network is down",
        NETWORK,
        networks,
        |trial| fault(trial, "{ network: heart, do: down }"),
    ),
    logged(
        Observed.of(1135),
        "a node was removed from the active membership",
        MEMBER,
        Lab::redundant,
        |trial| fault(trial, "{ node: n2, do: power-off }"),
    )
    .then(consequences::N2_IS_NO_MEMBER)
    .of(SINCE_2008),
    logged(
        Observed.of(1177),
        "quorum was lost",
        QUORUM,
        three,
        |trial| fault(trial, "{ node: [n2, n3], do: power-off }"),
    )
    .then(consequences::SERVICE_ENDS)
    .of(SINCE_2008),
    logged(
        Documented.of(1553),
        "a node outside loses its network",
        NETWORK,
        three,
        unplugged_outside,
    )
    .then(consequences::STAYS_OUTSIDE),
    logged(
        Documented.of(1554),
        "a member loses all networks",
        NETWORK,
        three,
        |trial| fault(trial, "{ nic: n1/lan, do: down }"),
    )
    .then(consequences::SERVICE_ENDS),
    logged(
        Documented.of(1557),
        "the witness is not updated",
        WITNESS,
        witness_disk,
        witness_full,
    )
    .then(consequences::WITNESS_IS_BEHIND),
    logged(
        Documented.of(1558),
        "the witness failed",
        &["SVC-3", "DM-9"],
        witness_disk,
        witness_fails,
    )
    .then(consequences::WITNESS_FAILS_OVER),
    logged(
        Documented.of(1562),
        "the share witness is unhealthy",
        WITNESS,
        witness_share,
        |trial| {
            trial.run(secs(60));
            fault(trial, "{ witness: all, do: unreachable }")
        },
    )
    .then(consequences::WITNESS_FAILS),
    logged(
        Documented.of(1563),
        "the share witness is not online",
        WITNESS,
        witness_share,
        |trial| {
            trial.run(secs(60));
            fault(trial, "{ witness: all, do: unreachable }")
        },
    )
    .then(consequences::WITNESS_FAILS),
    logged(
        Documented.of(1564),
        "the share witness is not got",
        WITNESS,
        witness_share,
        // The cluster does not contact a witness that it knows has failed. So separate the nodes
        // instead, of which one then loses the arbitration.
        |trial| fault(trial, "{ partition: { between: [n1, n2] } }"),
    )
    .then(consequences::CLUSTER_GOES_ON_WITHOUT_IT),
    logged(
        Documented.of(1569),
        "only a restricted network is left",
        NETWORK,
        || Lab::of(3).restricted_network(),
        |trial| fault(trial, "{ nic: n1/lan, do: down }"),
    ),
    logged(
        Documented.of(1573),
        "the witness is not reached at forming",
        WITNESS,
        witness_disk,
        alone_without_witness,
    )
    .then(consequences::NO_CLUSTER),
    logged(
        Documented.of(1592),
        "a member was lost and is back",
        MEMBER,
        || Lab::of(3).heartbeat("{ every: 1s, missed: 5 }"),
        |trial| fault(trial, "{ partition: { between: [n1, n2] }, for: 8s }"),
    )
    .then(consequences::ALL_STAY_MEMBERS),
    logged(
        Observed.of(1652),
        "a joining node does not reach every member",
        MEMBER,
        three,
        |trial| {
            act(trial, "{ do: stop, node: n3 }")?;
            trial.needs(EVENTUALLY, "n3 has stopped", |seen| has_stopped(seen, "n3"))?;
            fault(trial, "{ partition: { between: [n2, n3] } }")?;
            act(trial, "{ do: start, node: n3 }")
        },
    )
    .then(consequences::CLUSTER_GOES_ON_WITHOUT_IT),
    logged(
        Inferred.of(1653),
        "a node reaches nobody",
        MEMBER,
        three,
        left_alone,
    )
    .then(consequences::STAYS_OUTSIDE),
    logged(
        Documented.of(1093),
        "a node is not known as a member any more",
        &["SVC-3", "MM-13"],
        three,
        |trial| {
            // The node is evicted while it is stopped, so it is not notified.
            act(trial, "{ do: stop, node: n3 }")?;
            trial.run(secs(30));
            act(trial, "{ do: evict, node: n3 }")?;
            trial.run(secs(10));
            act(trial, "{ do: start, node: n3 }")
        },
    )
    .then(consequences::N3_IS_NO_MEMBER),
    logged(
        Documented.of(1561),
        "a node has not got the newest configuration",
        &["SVC-3", "DM-4"],
        || Lab::of(2).witness(Witness::Share).program(""),
        |trial| {
            trial.fault("{ node: n1, do: power-off, for: 5m }")?;
            trial.run(secs(60));
            act(trial, "{ do: set, property: Description, value: newer }")?;
            trial.run(secs(10));
            act(trial, "{ do: stop, node: n2 }")?;
            // n1 is off until then.
            trial.run(secs(230));
            Ok(())
        },
    )
    .then(consequences::NO_CLUSTER),
    logged(
        Inferred.of(1658),
        "the cloud witness is not reached",
        &["SVC-3", "QRM-1"],
        || Lab::of(2).witness(Witness::Cloud).program(""),
        |trial| {
            trial.run(secs(60));
            fault(trial, "{ witness: all, do: unreachable }")
        },
    )
    .of(SINCE_2016),
    logged(
        Observed.of(5398),
        "a cluster cannot start for want of the newest configuration",
        QUORUM,
        three,
        |trial| {
            // Stop n1 first: with dynamic quorum, the last node to stop could start alone.
            act(trial, "{ do: stop, node: n1 }")?;
            trial.run(secs(30));
            act(trial, "{ do: stop, node: [n2, n3] }")?;
            trial.run(secs(60));
            act(trial, "{ do: start, node: n1 }")
        },
    )
    .then(consequences::NO_CLUSTER)
    .of(SINCE_2012R2),
];
