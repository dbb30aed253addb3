//! Runs the lab's models of SQL Server, Hyper-V, Storage Spaces Direct and replicated disks (the
//! products), in the same way on every backend.

use std::time::Duration;

use base::{NodeId, Notice, Timestamp};
use lab_environment::products::{Effects, Inputs, Products};
use lab_environment::storage::Rule;

use crate::backend::{self, Backend, MachineCommand};
use crate::checkers::{Change, is_active};
use crate::doubts::Doubt;
use crate::{Due, io_hold, requests};

/// Updates the product models if the lab has changed or a timer is due. A backend calls it before
/// time passes and after each of its actions.
#[inline]
pub fn update_products(world: &mut impl Backend) {
    let products = world.outside.products();
    let has_any = !world.plan.products.is_empty()
        || !world.plan.probes.addresses.is_empty()
        || !products.is_empty();
    if has_any && products.is_due(world.now(), world.changes) {
        update(world);
    }
}

fn update(world: &mut dyn Backend) {
    let mut products = std::mem::take(world.untouched_state_mut().outside.products_mut());
    let effects = effects_of_update(world, world.now(), &mut products);
    for call in effects.calls {
        let request = requests::call(world, call.node, call.command.clone());
        products.called(&call.command, request);
    }
    wake_at(world, products.deadline());
    *world.untouched_state_mut().outside.products_mut() = products;
    if effects.rests_on_pool_votes {
        let now = world.now();
        let doubts = &mut world.untouched_state_mut().doubts;
        doubts.note(Doubt::PoolVotes, now, Duration::ZERO);
    }
    if effects.changes_held_writes {
        world.untouched_state_mut().touch_all();
    }
    if let Some(disks) = effects.detached {
        world.state_mut().disk_paths.set_detached(disks);
        io_hold::update_paths(world);
    }
    if let Some(sources) = effects.sources {
        world.state_mut().disk_paths.set_sources(sources);
        io_hold::update_paths(world);
    }
    for (node, resource, event) in effects.events {
        let now = world.now();
        let notice = Notice::OfProduct { resource, event };
        world.untouched_state_mut().log_notice(now, node, notice);
    }
    world.check(&Change::Products);
}

fn effects_of_update(world: &dyn Backend, now: Timestamp, products: &mut Products) -> Effects {
    let is_member = |it: &NodeId| world.snapshot(*it).is_some_and(is_active);
    let named = &world.faults.named;
    products.update(Inputs {
        now,
        changes: world.changes,
        plan: &world.plan,
        networks: &world.networks,
        powered: world.those(|it| it.powered),
        awake: world.awake(),
        killed: world.those(|it| it.was_killed && !it.runs),
        active: world.live().iter().filter(is_member).collect(),
        snapshot: &|node| world.snapshot(node),
        named,
        is_broken: &|node, id| named.contains(&id) && world.is_broken(node, id),
        has_path: &|node, disk| {
            world
                .disk_paths
                .has_working_path(node, disk, &world.networks)
        },
        is_full: &|disk| world.disk_paths.has(Rule::Full(disk)),
        is_stuck: &|node, disk| world.is_stuck(node, disk),
        reply: &|request| world.asked(request)?.reply.as_ref(),
    })
}

/// Schedules a wake-up for `deadline`, unless an earlier one is pending: waking early is cheaper
/// than rescheduling at each update.
fn wake_at(world: &mut dyn Backend, deadline: Option<Timestamp>) {
    let now = world.now();
    let any = world.plan.all().first();
    let armed = world.products_wake_at.filter(|it| *it > now);
    if let Some((at, node)) = deadline
        .zip(any)
        .filter(|(at, _)| armed.is_none_or(|it| *at < it))
    {
        world.untouched_state_mut().products_wake_at = Some(at);
        backend::control(
            world,
            node,
            MachineCommand::Schedule(at.since(now), Due::Products),
        );
    }
}
