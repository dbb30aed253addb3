//! Planted faults that cost an availability group its one primary, or acknowledged writes.

use file::model::SqlFault;
use play::Stage;
use sim::{Options, World};
use surroundings::products::ProductFault;
use surroundings::{Fault, MachineFault};
use top::api::AdminCommand;

use crate::cheat::{self, Cheated};
use crate::{node, runs};

const LAB: &str = "
lab: 2
name: replicas
networks: { lan: { subnet: 10.1.1.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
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
";

fn formed<const WHAT: u8>(lease: &str) -> (World<Cheated<WHAT>>, base::ResourceId) {
    let text = LAB.replace("20000", lease);
    let plan = plan::Plan::new(&file::check("lab", text.as_bytes()).lab.unwrap()).unwrap();
    let resource = plan.names.resource("db", "ag").unwrap();
    let mut world = World::new(plan, Options::new(1));
    runs(&mut world, 60);
    (world, resource)
}

fn inject<const WHAT: u8>(world: &mut World<Cheated<WHAT>>, fault: Fault, seconds: u64) {
    let id = world.next_fault();
    world.make(id, fault).unwrap();
    runs(world, seconds);
    world.heal(id);
}

pub(crate) fn primary_outlives_offline() -> Vec<&'static str> {
    let (mut world, resource) = formed::<{ cheat::HOSTS_GO_ON }>("20000");
    let (to, allow_data_loss) = (node(2), false);
    world.ask(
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

/// Half of the lease is longer than the cluster takes to miss a node.
pub(crate) fn lease_is_too_long() -> Vec<&'static str> {
    let found = |lease| {
        let (mut world, _) = formed::<{ cheat::NONE }>(lease);
        inject(
            &mut world,
            Fault::Machine(node(1), MachineFault::KillService),
            55,
        );
        crate::found(&world)
    };
    assert_eq!(found("20000"), [""; 0]);
    found("400000")
}

pub(crate) fn record_is_not_written() -> Vec<&'static str> {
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
