//! Describes availability group replicas, virtual machine guests and storage pools for a snapshot
//! of the cluster.

use admin_api::snapshot::{DriveInfo, GuestInfo, PoolInfo, ReplicaInfo, VirtualDiskInfo};
use base::ResourceId;
use lab_backend::backend::Backend;
use lab_environment::products::Drive;
use lab_plan::products::{Pool, Replica};

pub(super) fn replicas(world: &dyn Backend, resource: ResourceId) -> Option<Vec<ReplicaInfo>> {
    let plan = &world.plan;
    let products = world.outside.products();
    let model = products.availability_group(resource)?;
    let server = plan.products.sql.get(&resource)?;
    let info = |replica: &Replica| {
        // A replica in a failover cluster instance of SQL Server has several possible nodes. It is
        // listed once, on the node that runs the instance.
        let node = replica.node;
        let instance = server.instances.get(&replica.node);
        let hosts = server.hosts(node);
        let running = instance.and_then(|it| products.sql_host(*it));
        let shown = running.filter(|it| hosts.contains(*it)).or(hosts.first());
        let role = instance.and_then(|it| plan.model.resources.get(it));
        (shown == Some(node)).then(|| ReplicaInfo {
            node: plan.names.of_node(node),
            instance: role.map(|it| plan.names.of_group(it.group)),
            synchronous: replica.is_synchronous,
            automatic: replica.is_automatic,
            role: model.role(node),
            state: model.state(node),
        })
    };
    Some(server.replicas.iter().filter_map(info).collect())
}

pub(super) fn required_secondaries(world: &dyn Backend, resource: ResourceId) -> Option<u32> {
    let required = world.plan.products.sql.get(&resource)?.required_secondaries;
    u32::try_from(required).ok().filter(|it| *it > 0)
}

pub(super) fn guest(world: &dyn Backend, resource: ResourceId) -> Option<GuestInfo> {
    let guest = world.outside.products().guest(resource)?;
    let volume = world
        .plan
        .products
        .machines
        .get(&resource)
        .and_then(|it| it.volume);
    Some(GuestInfo {
        volume: volume.map(|it| world.plan.names.of_disk(it)),
        state: guest.state(),
        boots: guest.boots(),
        memory: world.plan.memory.get(&resource).copied(),
    })
}

pub(super) fn pools(world: &dyn Backend) -> Vec<PoolInfo> {
    let plan = &world.plan;
    let spaces = world.outside.products().spaces();
    let disk = |(id, copies): (&_, &u32)| VirtualDiskInfo {
        disk: plan.names.of_disk(*id),
        copies: *copies,
        state: spaces.disk(*id),
    };
    let drive = |it: &Drive| DriveInfo {
        number: it.number,
        node: plan.names.of_node(it.node),
        connected: it.is_connected,
        failed: it.has_failed,
        maintenance: it.is_in_maintenance,
    };
    let pool = |it: &Pool| PoolInfo {
        name: plan.names.of_array(it.array),
        state: spaces.pool(it.array),
        virtual_disks: it.disks.iter().map(disk).collect(),
        drives: spaces.drives(it.array).iter().map(drive).collect(),
    };
    plan.products.pools.iter().map(pool).collect()
}
