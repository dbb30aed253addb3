//! Planted faults in how the cluster treats availability groups, virtual machines, pools and
//! replicated disks.

use lab_backend::checkers::Reason;
use lab_backend::{Backend, faults, requests};
use lab_environment::products::ProductFault;
use lab_environment::{Fault, MachineFault};
use lab_file::model::SqlFault;
use sim::{Options, World};
use top::api::AdminCommand;

use crate::cheat::{self, Cheated};
use crate::{Plant, node, runs};

pub(crate) const PLANTS: &[Plant] = &[
    Plant {
        name: "a primary replica runs on after offline",
        checkers: &["one-primary-replica"],
        play: primary_outlives_offline,
    },
    Plant {
        name: "a lease outlasts the failover",
        checkers: &["one-primary-replica"],
        play: lease_is_too_long,
    },
    Plant {
        name: "a lease is renewed after its node was cut off",
        checkers: &["one-primary-replica"],
        play: lease_counts_from_the_kill,
    },
    Plant {
        name: "a secondary that is behind stays recorded as synchronized",
        checkers: &["no-lost-commit"],
        play: record_is_not_written,
    },
    Plant {
        name: "the destination of a replicated disk is not locked",
        checkers: &["one-writable-copy"],
        play: destination_is_not_locked,
    },
    Plant {
        name: "a host's refusal of a migration is taken for consent",
        checkers: &["failed-migration"],
        play: refusal_is_ignored,
    },
    Plant {
        name: "a pause does not look at the virtual disks",
        checkers: &["degraded-pause"],
        play: pause_ignores_the_pool,
    },
];

const LAB: &str = "
lab: 6
name: replicas
networks: { lan: { subnet: 10.1.1.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
storage: { pool: { kind: spaces-direct, luns: { data: 1GiB } } }
cluster:
  name: C1
  address: 10.1.1.100
  groups:
    db:
      resources:
        ag:
          type: SQL Server Availability Group
          replicas: { n1: {}, n2: {} }
          properties: { LeaseTimeout: 20000 }
    web: { resources: { vm: { type: virtual-machine } } }
";

fn formed<const WHAT: u8>(lease: &str) -> (World, base::ResourceId) {
    let text = LAB.replace("20000", lease);
    let plan = lab_plan::Plan::new(&lab_file::check("lab", text.as_bytes()).lab.unwrap()).unwrap();
    let resource = plan.names.resource("db", "ag").unwrap();
    let mut world = World::with_service::<Cheated<WHAT>>(plan, Options::new(1));
    runs(&mut world, 60);
    (world, resource)
}

fn inject(world: &mut World, fault: Fault, seconds: u64) {
    let id = faults::next_id(world);
    faults::inject(world, id, fault).unwrap();
    runs(world, seconds);
    faults::heal(world, id);
}

fn primary_outlives_offline() -> Vec<&'static str> {
    let (mut world, resource) = formed::<{ cheat::HOSTS_GO_ON }>("20000");
    let to = node(2);
    let allow_data_loss = false;
    requests::ask(
        &mut world,
        to,
        AdminCommand::FailOverReplica {
            resource,
            to,
            allow_data_loss,
        },
    );
    runs(&mut world, 30);
    crate::found(&world)
}

/// Returns the checkers that have reported an overlap as the finding of a lease, which is no
/// violation.
fn found_leases(world: &World) -> Vec<&'static str> {
    assert_eq!(crate::found(world), [""; 0]);
    let overlaps = world.checkers.overlaps();
    let leases = overlaps.filter(|it| it.exempt.reason == Reason::Lease);
    leases.map(|it| it.checker).collect()
}

/// Half of the lease is longer than the cluster takes to miss a node.
fn lease_is_too_long() -> Vec<&'static str> {
    let found = |lease| {
        let (mut world, _) = formed::<{ cheat::NONE }>(lease);
        inject(
            &mut world,
            Fault::Machine(node(1), MachineFault::KillService),
            55,
        );
        found_leases(&world)
    };
    assert_eq!(found("20000"), [""; 0]);
    found("400000")
}

/// The service dies just before it would have noticed the cut and ended the lease.
fn lease_counts_from_the_kill() -> Vec<&'static str> {
    let found = |faults: &[MachineFault]| {
        let (mut world, _) = formed::<{ cheat::NONE }>("20000");
        crate::cluster::isolate(&mut world, node(1));
        runs(&mut world, 18);
        for fault in faults {
            inject(&mut world, Fault::Machine(node(1), *fault), 10);
        }
        runs(&mut world, 30);
        found_leases(&world)
    };
    assert_eq!(found(&[]), [""; 0]);
    found(&[MachineFault::KillService])
}

fn record_is_not_written() -> Vec<&'static str> {
    assert_eq!(falls_behind::<{ cheat::NONE }>(), [""; 0]);
    falls_behind::<{ cheat::KEEPS_SYNCHRONIZED }>()
}

/// The secondary misses writes, and the primary dies before it has caught up.
fn falls_behind<const WHAT: u8>() -> Vec<&'static str> {
    let (mut world, resource) = formed::<WHAT>("20000");
    let down = ProductFault::Sql(resource, node(2), SqlFault::ServiceDown);
    inject(&mut world, Fault::Product(down), 30);
    inject(
        &mut world,
        Fault::Machine(node(1), MachineFault::PowerOff),
        60,
    );
    crate::found(&world)
}

fn refusal_is_ignored() -> Vec<&'static str> {
    assert_eq!(fails_to_migrate::<{ cheat::NONE }>(), [""; 0]);
    fails_to_migrate::<{ cheat::HEARS_NO_REFUSAL }>()
}

fn fails_to_migrate<const WHAT: u8>() -> Vec<&'static str> {
    let (mut world, _) = formed::<WHAT>("20000");
    let machine = world.plan.names.resource("web", "vm").unwrap();
    let group = world.plan.model.resources[&machine].group;
    let migration = base::migration::Migration::Live;
    requests::ask(
        &mut world,
        node(1),
        AdminCommand::MigrateMachine {
            group,
            to: None,
            migration,
        },
    );
    inject(
        &mut world,
        Fault::Product(ProductFault::Migration(machine)),
        30,
    );
    crate::found(&world)
}

fn pause_ignores_the_pool() -> Vec<&'static str> {
    assert_eq!(pauses_while_degraded::<{ cheat::NONE }>(), [""; 0]);
    pauses_while_degraded::<{ cheat::FORGETS_DEGRADED }>()
}

fn pauses_while_degraded<const WHAT: u8>() -> Vec<&'static str> {
    let (mut world, _) = formed::<WHAT>("20000");
    inject(
        &mut world,
        Fault::Product(ProductFault::Drives(0, node(3), 1)),
        10,
    );
    let node = node(1);
    let drain = false;
    requests::ask(&mut world, node, AdminCommand::PauseNode { node, drain });
    runs(&mut world, 10);
    crate::found(&world)
}

const REPLICATED: &str = "
lab: 6
name: replicated
networks: { lan: { subnet: 10.1.1.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
storage:
  san:
    kind: sas
    luns: { data: { size: 1GiB, replication: { source: n1, destination: n2, state: behind } } }
cluster:
  name: C1
  address: 10.1.1.100
  roles:
    fs: { PreferredOwners: [n1, n2], resources: { disk: { type: physical-disk, lun: san/data } } }
";

fn destination_is_not_locked() -> Vec<&'static str> {
    let found = |is_locked: bool| {
        let lab = lab_file::check("lab", REPLICATED.as_bytes()).lab.unwrap();
        let mut world = World::new(lab_plan::Plan::new(&lab).unwrap(), Options::new(1));
        runs(&mut world, 60);
        if !is_locked {
            world.state_mut().disk_paths.set_sources([].into());
        }
        let group = world.plan.names.group("fs").unwrap();
        let to = Some(node(2));
        requests::ask(&mut world, node(1), AdminCommand::MoveGroup { group, to });
        runs(&mut world, 60);
        crate::found(&world)
    };
    assert_eq!(found(true), [""; 0]);
    found(false)
}
