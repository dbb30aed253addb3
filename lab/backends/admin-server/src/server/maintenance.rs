//! Storage maintenance mode. The request goes to the lab's simulation of Storage Spaces Direct, not
//! to the cluster.
//!
//! Source: Microsoft's page on Enable-StorageMaintenanceMode.

use admin_api::VirtualDiskState;
use lab_backend::Backend;

/// Turns maintenance mode on or off for these drives of the pool `name`. After an error, no drive
/// has changed.
pub(super) fn set(
    world: &mut dyn Backend,
    name: &str,
    drives: &[u32],
    on: bool,
    ignores_detached: bool,
) -> Result<(), String> {
    let names = &world.plan.names;
    let spaces = world.outside.products().spaces();
    let mut pools = world.plan.products.pools.iter();
    let pool = pools.find(|it| names.of_array(it.array) == name).cloned();
    let pool = pool.ok_or_else(|| format!("there is no pool `{name}`"))?;
    let known = spaces.drives(pool.array);
    let is_unknown = |number: &&u32| !known.iter().any(|it| it.number == **number);
    if let Some(number) = drives.iter().find(is_unknown) {
        return Err(format!("pool `{name}` has no drive {number}"));
    }
    let mut lost = spaces.lost_without(&pool, drives);
    lost.retain(|it| !ignores_detached || spaces.disk(*it) != VirtualDiskState::Detached);
    if let Some(disk) = lost.first().filter(|_| on) {
        return Err(format!(
            "maintenance mode would leave virtual disk {} without a current copy of its data",
            names.of_disk(*disk)
        ));
    }
    let change = if on { "begins" } else { "ends" };
    world.note_step(&format!(
        "storage maintenance {change} for drives {drives:?} of {name}"
    ));
    let products = world.state_mut().outside.products_mut();
    products.set_maintenance(&pool, drives, on);
    Ok(())
}
