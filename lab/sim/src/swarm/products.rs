//! Availability groups, virtual machines and pools in a third of the generated labs.
//!
//! They come last in the lab, their acts come last in the plan, and both have a random stream of
//! their own. A plan without any of these acts plays on the lab without them
//! ([`SwarmPlan::only`](super::SwarmPlan::only)), so stored plans replay as they were found.

use std::time::Duration;

use base::migration::Migration;
use base::restype::Hosted;
use base::{Feature, Generation, NodeId, Rng};
use file::model::{
    Array, Lab, LunRef, Pool, Replica, ResourceKind, SqlComponent, SqlFault, Witness,
};
use plan::Plan;
use surroundings::Fault;
use surroundings::products::ProductFault;

use super::draw::QUIET;
use super::{Act, AdminAction};
use crate::shape::{array, group, resource};

const STREAM: u64 = 0x440;
const SQL_FAULTS: [SqlFault; 4] = [
    SqlFault::ServiceDown,
    SqlFault::Unresponsive,
    SqlFault::Stalled,
    SqlFault::Error(SqlComponent::System),
];

/// A generated lab with products, and what is done to them; nothing for a seed without.
pub(super) fn draw(seed: u64, lab: &Lab, length: Duration) -> Option<(Lab, Vec<(Duration, Act)>)> {
    let (mut rng, mut lab) = (Rng::new(seed, STREAM), lab.clone());
    if rng.below(3) > 0 || !lab.cluster.generation.has(Feature::SharedVolumes) {
        return None;
    }
    add_availability_group(&mut lab, &mut rng);
    if rng.chance(500_000) {
        add_machines(&mut lab, &mut rng);
    }
    let plan = Plan::new(&lab).ok()?;
    let gap_max = rng.pick(&[30, 120, 600]).copied()?;
    let (mut at, mut acts) = (QUIET, Vec::new());
    while at < length {
        acts.extend(act(&plan, &mut rng).map(|it| (at, it)));
        at += Duration::from_millis(rng.between(200, gap_max * 1_000));
    }
    Some((lab, acts))
}

fn add_availability_group(lab: &mut Lab, rng: &mut Rng) {
    let replicas = lab
        .cluster
        .members
        .iter()
        .take(4)
        .enumerate()
        .map(|(place, node)| {
            let is_synchronous = rng.chance(800_000);
            let is_automatic = is_synchronous && place < 3 && rng.chance(800_000);
            let node = node.clone();
            Replica {
                node,
                is_synchronous,
                is_automatic,
            }
            .to_string()
        });
    // Half of it has to be shorter than the time in which the cluster misses a node.
    let lease = if lab.cluster.generation < Generation::V2016 {
        "8000"
    } else {
        "18000"
    };
    let hosted = Hosted::new("SQL Server Availability Group")
        .with(Hosted::REPLICAS, &replicas.collect::<Vec<_>>().join(" "))
        .with(Hosted::LEASE_TIMEOUT, lease);
    let resources = vec![resource("ag", ResourceKind::Hosted(hosted), &[])];
    lab.cluster.groups.push(group("sql".to_owned(), resources));
}

/// Two of them on a shared volume, which is in a pool where the cluster can have one. The last
/// network is their protected one.
fn add_machines(lab: &mut Lab, rng: &mut Rng) {
    let has_pool = lab.cluster.generation >= Generation::V2016
        && !matches!(lab.cluster.witness, Witness::Disk(_));
    let pool = has_pool.then(|| Pool {
        drives: 4,
        repair_time: Duration::from_secs(rng.between(1, 120)),
        fault_domain: None,
        copies: Vec::new(),
    });
    lab.storage.push(Array {
        pool,
        ..array("store", ["vms".to_owned()].into_iter())
    });
    let lun = LunRef {
        array: "store".to_owned(),
        lun: "vms".to_owned(),
    };
    let volume = resource("csv", ResourceKind::ClusterSharedVolume { lun }, &[]);
    lab.cluster
        .groups
        .push(group("vms".to_owned(), vec![volume]));
    let network = lab.networks.last().map_or("", |it| &it.name);
    for name in ["vm1", "vm2"] {
        let hosted = Hosted::new("Virtual Machine")
            .with(Hosted::VOLUME, "vms/csv")
            .with(Hosted::NETWORK, network)
            .with(Hosted::MIGRATION_TIME, &rng.below(20_000).to_string());
        let resources = vec![resource("vm", ResourceKind::Hosted(hosted), &[])];
        lab.cluster.groups.push(group(name.to_owned(), resources));
    }
}

fn act(plan: &Plan, rng: &mut Rng) -> Option<Act> {
    let (sql, server) = plan.products.sql.first_key_value()?;
    let replica = rng.pick(&server.replicas)?.node;
    let node = *rng.pick(&plan.all().iter().collect::<Vec<NodeId>>())?;
    let machine = rng
        .pick(&plan.products.machines.keys().collect::<Vec<_>>())
        .map(|it| **it);
    let fault = match (rng.below(8), machine, plan.products.pools.first()) {
        (0, ..) => {
            return Some(Act::AdminAction(AdminAction::FailOver(
                *sql,
                replica,
                rng.chance(300_000),
            )));
        }
        (1, ..) => return Some(Act::AdminAction(AdminAction::ResumeReplica(*sql, replica))),
        (2 | 3, Some(machine), _) => {
            let kind = rng.pick(&[
                Migration::Live,
                Migration::Live,
                Migration::Quick,
                Migration::Restart,
            ])?;
            return Some(Act::AdminAction(AdminAction::Migrate(
                plan.model.resources.get(&machine)?.group,
                *kind,
            )));
        }
        (4, Some(machine), _) => ProductFault::Migration(machine),
        (5, _, Some(pool)) => ProductFault::Drives(pool.array, node, 1),
        _ => ProductFault::Sql(*sql, replica, *rng.pick(&SQL_FAULTS)?),
    };
    let (faults, lasts) = (
        vec![Fault::Product(fault)],
        Duration::from_millis(rng.between(500, 120_000)),
    );
    Some(Act::Break { faults, lasts })
}
