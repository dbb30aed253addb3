//! Runs the models of SQL Server, Hyper-V and Storage Spaces Direct, alike on every backend.

use std::collections::BTreeSet;

use base::{DiskId, NodeId, Notice, Timestamp};
use surroundings::products::{Effects, Products, Sight};
use surroundings::{FaultId, storage};

use crate::checkers::{Change, is_active};
use crate::{Breakable, Due};

/// Stands for virtual disks that are detached; the numbers of faults begin at 1.
const DETACHED: FaultId = FaultId(0);

/// Brings the products of a lab up to date, if anything has changed or is due. A backend calls it
/// before time passes and after everything that it has done.
#[inline]
pub fn update_products(world: &mut impl Breakable) {
    let products = world.outside().products();
    let has_any = !world.plan().products.is_empty() || !products.is_empty();
    if has_any && products.is_due(world.now(), world.changes()) {
        update(world);
    }
}

fn update(world: &mut impl Breakable) {
    let mut products = std::mem::take(world.outside_mut().products_mut());
    let effects = look(world, &mut products);
    for call in effects.calls {
        let request = world.call(call.node, call.command.clone());
        products.called(&call.command, request);
    }
    wake_at(world, products.deadline());
    *world.outside_mut().products_mut() = products;
    if let Some(disks) = effects.detached {
        detach(world, &disks);
    }
    for (node, resource, event) in effects.events {
        world.log_notice(node, Notice::OfProduct { resource, event });
    }
    world.judge(&Change::Products);
}

fn look(world: &impl Breakable, products: &mut Products) -> Effects {
    let is_member = |it: &NodeId| world.picture(*it).is_some_and(is_active);
    products.update(Sight {
        now: world.now(),
        changes: world.changes(),
        plan: world.plan(),
        networks: world.networks(),
        outside: world.outside(),
        powered: world.those(|it| it.powered),
        awake: world.awake(),
        killed: world.those(|it| it.was_killed && !it.runs),
        hung: world.those(|it| it.hung),
        active: world.live().iter().filter(is_member).collect(),
        picture: &|node| world.picture(node),
        reply: &|request| world.asked(request)?.reply.as_ref(),
    })
}

/// A wake-up that comes too early is cheaper than one for each update.
fn wake_at(world: &mut impl Breakable, deadline: Option<Timestamp>) {
    let (now, any) = (world.now(), world.plan().all().first());
    let armed = world.standing().products_wake_at.filter(|it| *it > now);
    if let Some((at, node)) = deadline
        .zip(any)
        .filter(|(at, _)| armed.is_none_or(|it| *at < it))
    {
        world.standing().products_wake_at = Some(at);
        world.schedule(at.since(now), node, Due::Products);
    }
}

fn detach(world: &mut impl Breakable, disks: &BTreeSet<DiskId>) {
    let all = world.plan().servers();
    world.heal_disks(DETACHED);
    for disk in disks {
        world.break_disk(DETACHED, storage::Rule::UnitUnreachable(*disk, all));
    }
    world.surroundings_changed();
}
