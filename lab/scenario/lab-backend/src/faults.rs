//! The rules of faults: what each one does, how long it lasts, and what heals it.
//!
//! These functions keep the list of active faults and send the backend a [`FaultCommand`] or a
//! [`MachineCommand`].

mod contents;

use std::mem::discriminant;

use base::{EntryName, EntryScript, EntryScripts, NodeId, NodeSet, ResourceId};
use lab_environment::script::{Behaviour, Scope};
use lab_environment::{Fault, FaultId, MachineFault, net, storage};
use lab_file::model::DatabaseDamage;
use lab_plan::Plan;
use middle::settings::Witness;
use top::restype::Runner;

use crate::backend::{
    ActiveMachineFault, Backend, FaultCommand, LabState, MachineCommand, Unable, apply, log_failure,
};
use crate::checkers::Change;
use crate::io_hold::update_paths;
use crate::log::WorldEvent;
use crate::lookup::disk_of;
use crate::machines;

/// Returns a new id for faults that are about to be injected. All faults with one id heal together.
pub fn next_id(lab: &mut dyn Backend) -> FaultId {
    let faults = &mut lab.state_mut().faults;
    faults.last_id += 1;
    FaultId(faults.last_id)
}

/// Injects a fault.
///
/// # Errors
/// The backend cannot do it.
pub fn inject(lab: &mut dyn Backend, id: FaultId, fault: Fault) -> Result<(), Unable> {
    refuse_on_external_array(lab, fault)?;
    lab.record(WorldEvent::Fault(id, fault));
    if let Fault::Resource(resource, ..) | Fault::BreakOnce(resource) = fault {
        lab.state_mut().faults.named.insert(resource);
    }
    match fault {
        Fault::Machine(node, fault) => break_machine(lab, id, node, fault)?,
        Fault::Network(rule) => change_networks(lab, FaultCommand::AddNetworkRules(id, &[rule])),
        Fault::Storage(rule) => break_disk(lab, id, rule),
        Fault::Resource(resource, behaviour, scope) => {
            break_resource(lab, id, resource, behaviour, scope)?
        }
        Fault::BreakOnce(resource) => until_restart(lab, id, resource, Behaviour::BROKEN)?,
        Fault::HangOnce(resource) => until_restart(lab, id, resource, Behaviour::Hung)?,
        Fault::WitnessUnreachable(from) => cut_witness(lab, id, from),
        Fault::Directory(fault) => {
            let clocks = lab.clocks();
            lab.state_mut()
                .outside
                .names_mut()
                .add_fault(id, fault, clocks);
        }
        Fault::Product(fault) => lab.state_mut().outside.products_mut().add_fault(id, fault),
        Fault::VolumeCorrupted(disk) => contents::mark_corrupt(lab, disk)?,
        Fault::RootCorrupted(disk) => contents::corrupt(lab, id, disk, &|it| it.corrupt_root())?,
        Fault::TableCorrupted(disk) => contents::corrupt(lab, id, disk, &|it| it.corrupt_table())?,
        Fault::FirstFileCorrupted(share, disk) => {
            contents::corrupt_first_file(lab, id, share, disk)?
        }
        Fault::Preempt(by, disk) => lab.apply(FaultCommand::Preempt(by, disk))?,
        Fault::ClearReservations(disk) => {
            lab.check(&Change::ReservationCleared { disk });
            lab.apply(FaultCommand::ClearReservations(disk))?;
        }
        Fault::ArrayPower(place) => lab.apply(FaultCommand::CycleArray(place))?,
        Fault::ShareRemoved(resource) => lab.apply(FaultCommand::RemoveShare(resource))?,
        Fault::Lost(resource, check) => lab.apply(FaultCommand::Lose(resource, check))?,
    }
    Ok(())
}

/// Injects many network faults at once.
pub fn add_network_rules(lab: &mut dyn Backend, id: FaultId, rules: &[net::Rule]) {
    for rule in rules {
        lab.record(WorldEvent::Fault(id, Fault::Network(*rule)));
    }
    change_networks(lab, FaultCommand::AddNetworkRules(id, rules));
}

/// Removes these network rules, whatever fault added them.
pub fn lift_network_rules(lab: &mut dyn Backend, rules: &[net::Rule]) {
    change_networks(lab, FaultCommand::LiftNetworkRules(rules));
}

/// Undoes everything that the faults with this id did.
pub fn heal(lab: &mut dyn Backend, id: FaultId) {
    lab.record(WorldEvent::Healed(id));
    let clocks = lab.clocks();
    let state = lab.state_mut();
    state.outside.names_mut().heal(id, clocks);
    state.outside.products_mut().heal(id);
    state.disk_paths.heal(id);
    apply(lab, FaultCommand::Heal(id));
    let restored = contents::restore(lab, id);
    log_failure(lab, restored);
    lab.state_mut().shares.heal(id);
    update_paths(lab);
    let active = &mut lab.state_mut().faults.machines;
    for ActiveMachineFault { fault, node, .. } in
        active.extract_if(.., |it| it.id == id).collect::<Vec<_>>()
    {
        let healed = heal_machine(lab, node, fault);
        log_failure(lab, healed);
    }
}

/// Boots a machine that is off, and drops the faults that keep it off. Other machines that the same
/// faults have hit stay off.
pub fn switch_on(lab: &mut dyn Backend, node: NodeId) {
    let active = &mut lab.state_mut().faults.machines;
    active.retain(|it| it.node != node || !keeps_off(it.fault));
    machines::power_on(lab, node);
}

/// Heals the faults that last until this resource is restarted.
pub fn on_restart(lab: &mut dyn Backend, resource: ResourceId) {
    let active = &mut lab.untouched_state_mut().faults.until_restart;
    for (id, _) in active
        .extract_if(.., |(_, of)| *of == resource)
        .collect::<Vec<_>>()
    {
        lab.state_mut().disk_paths.heal(id);
        lab.state_mut().shares.heal(id);
        update_paths(lab);
    }
}

fn change_networks(lab: &mut dyn Backend, command: FaultCommand<'_>) {
    apply(lab, command);
    update_paths(lab);
}

fn break_disk(lab: &mut dyn Backend, id: FaultId, rule: storage::Rule) {
    lab.state_mut().disk_paths.add(id, rule);
    update_paths(lab);
}

/// Refuses a fault on an array with an external iSCSI target if only the lab's own SCSI target can
/// produce the fault. The simulator refuses nothing, because it uses the lab's own target for
/// external arrays too.
fn refuse_on_external_array(lab: &dyn Backend, fault: Fault) -> Result<(), Unable> {
    let place = match fault {
        Fault::ArrayPower(place) => Some(place),
        Fault::Storage(storage::Rule::Slow(disk, _) | storage::Rule::Full(disk))
        | Fault::Storage(storage::Rule::BadBlocks(disk, ..) | storage::Rule::Tearing(disk))
        | Fault::Preempt(_, disk)
        | Fault::ClearReservations(disk)
        | Fault::VolumeCorrupted(disk)
        | Fault::RootCorrupted(disk)
        | Fault::TableCorrupted(disk)
        | Fault::FirstFileCorrupted(_, disk) => lab
            .plan
            .disks
            .iter()
            .find(|it| it.id == disk)
            .map(|it| it.array),
        _ => None,
    };
    match place.and_then(|place| lab.plan.arrays.get(place)) {
        Some(array) if array.external.is_some() && !lab.info.is_simulated => {
            let name = &array.name;
            Err(lab.unable(&format!("inject this fault into external array `{name}`")))
        }
        _ => Ok(()),
    }
}

fn break_machine(
    lab: &mut dyn Backend,
    id: FaultId,
    node: NodeId,
    fault: MachineFault,
) -> Result<(), Unable> {
    begin_machine_fault(lab, node, fault)?;
    lab.state_mut()
        .faults
        .machines
        .push(ActiveMachineFault { id, fault, node });
    Ok(())
}

fn begin_machine_fault(
    lab: &mut dyn Backend,
    node: NodeId,
    fault: MachineFault,
) -> Result<(), Unable> {
    match fault {
        MachineFault::PowerOff => machines::power_off(lab, node),
        MachineFault::Crash => machines::crash(lab, node),
        MachineFault::Freeze => machines::freeze(lab, node)?,
        MachineFault::Reboot => machines::reboot(lab, node),
        MachineFault::ShutDown => machines::shut_down(lab, node),
        MachineFault::StopService => machines::stop(lab, node),
        MachineFault::KillService => machines::kill_service(lab, node),
        MachineFault::ServiceHangs => machines::hang(lab, node)?,
        MachineFault::DatabaseDamaged(damage) => {
            machines::back_up_database(lab);
            if let Some(machine) = lab.state_mut().machine_mut(node) {
                machine.restores = false;
            }
            lab.control(node, MachineCommand::DamageDatabase(damage))?;
            if matches!(damage, DatabaseDamage::Truncated | DatabaseDamage::Stale) {
                lab.check(&Change::DatabaseRolledBack { node });
            }
        }
        MachineFault::KillMonitors => lab.control(node, MachineCommand::KillHosts)?,
        MachineFault::DiskFails => lab.control(node, MachineCommand::FailDisk(true))?,
        MachineFault::ClockRuns(ppm) => lab.control(node, MachineCommand::SetClockRate(ppm))?,
        MachineFault::ClockJumps(by) => lab.control(node, MachineCommand::SetWallClock(by))?,
    }
    Ok(())
}

/// Heals a machine fault, unless another active fault has the same effect.
fn heal_machine(lab: &mut dyn Backend, node: NodeId, fault: MachineFault) -> Result<(), Unable> {
    let active = lab.faults.machines.iter().filter(|it| it.node == node);
    let mut others = active.map(|it| it.fault);
    if others
        .clone()
        .any(|other| other == fault || (keeps_off(other) && keeps_off(fault)))
    {
        return Ok(());
    }
    let same_kind = others.rfind(|other| discriminant(other) == discriminant(&fault));
    let mut reset = |command| {
        lab.control(node, command)?;
        same_kind.map_or(Ok(()), |other| begin_machine_fault(lab, node, other))
    };
    match fault {
        MachineFault::DiskFails => reset(MachineCommand::FailDisk(false))?,
        MachineFault::ClockRuns(_) => reset(MachineCommand::SetClockRate(0))?,
        MachineFault::ClockJumps(_) => reset(MachineCommand::SetWallClock(0))?,
        MachineFault::PowerOff | MachineFault::ShutDown => machines::power_on(lab, node),
        // A watchdog or a reboot may have ended this pause already. A pause of the other kind (a
        // freeze instead of a hang, or the reverse) may have begun since, and must go on.
        MachineFault::Freeze | MachineFault::ServiceHangs => {
            let is_hung = lab.machine(node).is_some_and(|machine| machine.hung);
            if is_hung == (fault == MachineFault::ServiceHangs) {
                machines::thaw(lab, node)?;
            }
        }
        MachineFault::StopService => machines::start(lab, node),
        MachineFault::DatabaseDamaged(_) => {
            if let Some(machine) = lab.state_mut().machine_mut(node) {
                machine.restores = true;
            }
            // If the service is running, the database is restored at its next start instead.
            machines::restore_database(lab, node);
        }
        MachineFault::Crash
        | MachineFault::Reboot
        | MachineFault::KillService
        | MachineFault::KillMonitors => {}
    }
    Ok(())
}

/// Injects a resource fault. A fault that affects all calls of a disk resource becomes a fault of
/// its disk; such a fault of the witness share makes the share unreachable. Any other fault becomes
/// a script that overrides the resource's entry points.
fn break_resource(
    lab: &mut dyn Backend,
    id: FaultId,
    resource: ResourceId,
    behaviour: Behaviour,
    scope: Scope,
) -> Result<(), Unable> {
    if has_host(&lab.plan, resource) || scope != Scope::ALL || behaviour == Behaviour::Stuck {
        lab.apply(FaultCommand::Script(id, resource, behaviour, scope))?;
        if behaviour == Behaviour::Stuck {
            update_paths(lab);
        }
        return Ok(());
    }
    let all = lab.plan.all();
    match (disk_of(&lab.plan, resource), behaviour) {
        (Some(disk), Behaviour::Hung) => break_disk(lab, id, storage::Rule::Silent(disk)),
        (Some(disk), Behaviour::Slow(by)) => break_disk(lab, id, storage::Rule::Slow(disk, by)),
        (Some(disk), _) => break_disk(lab, id, storage::Rule::Broken(disk)),
        (None, _) => cut_witness(lab, id, all),
    }
    Ok(())
}

/// Breaks a resource until it is restarted. A disk or a witness share has no resource host to
/// notice the restart, so the backend calls [`on_restart`].
fn until_restart(
    lab: &mut dyn Backend,
    id: FaultId,
    resource: ResourceId,
    behaviour: Behaviour,
) -> Result<(), Unable> {
    if !has_host(&lab.plan, resource) {
        lab.state_mut().faults.until_restart.push((id, resource));
        return break_resource(lab, id, resource, behaviour, Scope::ALL);
    }
    lab.apply(match behaviour {
        Behaviour::Hung => FaultCommand::HangOnce(resource),
        _ => FaultCommand::BreakOnce(resource),
    })
}

/// Makes the witness unreachable from these nodes.
fn cut_witness(lab: &mut dyn Backend, id: FaultId, from: NodeSet) {
    let state = lab.state_mut();
    let settings = &state.plan.settings;
    match settings.witness {
        Witness::Disk(disk) => state
            .disk_paths
            .add(id, storage::Rule::UnitUnreachable(disk, from)),
        _ => state.shares.cut_off(id, settings.witness_endpoint, from),
    }
    update_paths(lab);
}

/// Returns the scripted faults that a node's cluster service applies itself, instead of a resource
/// host: stuck I/O, and the faults of disks and witnesses. See [`node::Event::Faults`].
#[must_use]
pub fn scripts_of_service(lab: &LabState, node: NodeId) -> EntryScripts {
    let mut scripts = EntryScripts::new();
    for resource in lab.scripts.resources() {
        let is_device = !has_host(&lab.plan, resource);
        for entry in EntryName::ALL {
            let script = lab.scripts.of(resource, node, entry);
            if script.stuck || (is_device && script != EntryScript::default()) {
                scripts.insert((resource, entry), script);
            }
        }
    }
    scripts
}

/// Returns whether a resource runs in a resource host process. All do, except disks and the
/// witness.
fn has_host(plan: &Plan, resource: ResourceId) -> bool {
    disk_of(plan, resource).is_none() && !is_share(plan, resource)
}

/// Returns whether a resource is the witness share.
fn is_share(plan: &Plan, resource: ResourceId) -> bool {
    let settings = plan.model.resources.get(&resource);
    settings.is_some_and(|it| it.kind().runner() == Runner::Witness)
}

/// Returns whether a machine stays off until this fault ends.
pub fn keeps_off(fault: MachineFault) -> bool {
    matches!(fault, MachineFault::PowerOff | MachineFault::ShutDown)
}
