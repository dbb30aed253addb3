//! The rules of the nodes' machines: power, starts and stops of the cluster service, hangs,
//! reboots.
//!
//! These functions change a machine's [`MachineState`] and send the backend a [`MachineCommand`].

use std::time::Duration;

use base::{Feature, Generation, HaltReason, NodeId, NodeSet, Notice, ServiceEvent, StartMode};
use lab_environment::RunState;
use middle::database::Hive;
use top::api::{HangPolicy, HangRecovery};

use crate::backend::{Backend, MachineCommand, Unable, control, log_failure};
use crate::checkers::{Change, Ended};
use crate::io_hold::update_paths;
use crate::log::WorldEvent;
use crate::machine_state::{Due, MachineState};

/// How long a machine that shuts down gracefully waits for the cluster service.
pub const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(120);
/// The shortest delay before a failed start of the service is retried.
const START_AGAIN: Duration = Duration::from_secs(1);

fn machine_if(
    lab: &mut dyn Backend,
    node: NodeId,
    wanted: impl FnOnce(&MachineState) -> bool,
) -> Option<&mut MachineState> {
    lab.state_mut()
        .machine_mut(node)
        .filter(|machine| wanted(machine))
}

/// Cuts the power of a node's machine.
pub fn power_off(lab: &mut dyn Backend, node: NodeId) {
    go_off(lab, node, WorldEvent::PowerOff(node));
}

fn go_off(lab: &mut dyn Backend, node: NodeId, how: WorldEvent) {
    let Some(machine) = machine_if(lab, node, |machine| machine.powered) else {
        return;
    };
    let was_running = machine.runs;
    machine.end_incarnation();
    machine.powered = false;
    machine.frozen = false;
    machine.hung = false;
    machine.start_after_stop = false;
    machine.next_start_request();
    control(lab, node, MachineCommand::PowerOff);
    lab.record(how);
    if was_running {
        let why = Ended::Power;
        lab.check(&Change::Ended { node, why });
    }
    update_paths(lab);
}

/// Powers a machine on; it boots, and its cluster service starts.
pub fn power_on(lab: &mut dyn Backend, node: NodeId) {
    let now = lab.now();
    let boot_time = lab.plan.times.boot;
    let Some(machine) = lab.state_mut().machine_mut(node) else {
        return;
    };
    machine.stays_off = false;
    if std::mem::replace(&mut machine.powered, true) {
        return;
    }
    machine.boots = machine.boots.wrapping_add(1);
    machine.booted_at = Some(now + boot_time);
    let starts = !machine.evicted;
    control(lab, node, MachineCommand::PowerOn);
    if starts {
        start_after(lab, node, boot_time);
    }
    lab.record(WorldEvent::PowerOn(node));
    update_paths(lab);
}

/// Stops a machine at once and boots it again, unless it was being shut down.
pub fn crash(lab: &mut dyn Backend, node: NodeId) {
    restart_at_once(lab, node, WorldEvent::PowerOff(node));
}

fn restart_at_once(lab: &mut dyn Backend, node: NodeId, how: WorldEvent) {
    if let Some(machine) = machine_if(lab, node, |machine| machine.powered) {
        machine.reboots = false;
        let boots = !machine.stays_off;
        go_off(lab, node, how);
        if boots {
            power_on(lab, node);
        }
    }
}

/// Shuts a machine down gracefully and boots it again.
pub fn reboot(lab: &mut dyn Backend, node: NodeId) {
    let Some(machine) = machine_if(lab, node, |machine| machine.powered) else {
        return;
    };
    machine.reboots = true;
    let timeout = if machine.runs {
        SHUTDOWN_TIMEOUT
    } else {
        Duration::ZERO
    };
    stop(lab, node);
    let start_request = lab.machine(node).map_or(0, |machine| machine.start_request);
    control(
        lab,
        node,
        MachineCommand::Schedule(timeout, Due::ForceOff { start_request }),
    );
}

/// Shuts a machine down gracefully and leaves it off.
pub(crate) fn shut_down(lab: &mut dyn Backend, node: NodeId) {
    if let Some(machine) = lab.state_mut().machine_mut(node) {
        machine.stays_off = true;
        reboot(lab, node);
    }
}

/// Reboots a machine into another release. It keeps its cluster database.
pub fn install(lab: &mut dyn Backend, node: NodeId, to: Generation) {
    if let Some(machine) = lab.state_mut().machine_mut(node) {
        machine.version = to;
        reboot(lab, node);
    }
}

/// Pauses the whole machine until [`thaw`].
///
/// # Errors
/// The backend cannot do it.
pub fn freeze(lab: &mut dyn Backend, node: NodeId) -> Result<(), Unable> {
    match lab.machine(node) {
        Some(machine) if machine.powered && !machine.frozen => pause(lab, node, false),
        _ => Ok(()),
    }
}

/// Pauses only the cluster service's process; the machine's drivers still answer heartbeats and
/// defend disks. HangRecoveryAction applies after ClusSvcHangTimeout.
pub(crate) fn hang(lab: &mut dyn Backend, node: NodeId) -> Result<(), Unable> {
    let Some(machine) = machine_if(lab, node, |machine| machine.runs && !machine.frozen) else {
        return Ok(());
    };
    let due = Due::HungTooLong {
        incarnation: machine.incarnation,
    };
    pause(lab, node, true)?;
    lab.control(
        node,
        MachineCommand::Schedule(hang_policy(lab, node).timeout, due),
    )
}

fn pause(lab: &mut dyn Backend, node: NodeId, service_only: bool) -> Result<(), Unable> {
    lab.control(node, MachineCommand::Pause { service_only })?;
    if let Some(machine) = lab.state_mut().machine_mut(node) {
        machine.frozen = true;
        machine.hung = service_only;
    }
    lab.record(WorldEvent::Frozen(node));
    lab.check(&Change::Frozen { node });
    update_paths(lab);
    Ok(())
}

/// Ends a freeze or a hang.
///
/// # Errors
/// The backend cannot do it.
pub fn thaw(lab: &mut dyn Backend, node: NodeId) -> Result<(), Unable> {
    let Some(machine) = machine_if(lab, node, |machine| machine.frozen) else {
        return Ok(());
    };
    machine.frozen = false;
    let service_only = std::mem::take(&mut machine.hung);
    lab.control(node, MachineCommand::Resume { service_only })?;
    lab.record(WorldEvent::Thawed(node));
    lab.check(&Change::Thawed { node });
    update_paths(lab);
    Ok(())
}

/// Returns what a node does about a hung cluster service, by its copy of the database.
pub fn hang_policy(lab: &dyn Backend, node: NodeId) -> HangPolicy {
    let hive = lab.snapshot(node).map(|snapshot| &*snapshot.hive);
    HangPolicy::read(hive.unwrap_or(&Hive::default()), lab.plan.generation)
}

/// The bug check with which the cluster's watchdog stops a machine (reference section 1.5).
const USER_MODE_HEALTH_MONITOR: u32 = 0x9E;

fn bug_check(lab: &mut dyn Backend, node: NodeId) {
    let how = WorldEvent::BugCheck(node, USER_MODE_HEALTH_MONITOR);
    restart_at_once(lab, node, how);
}

/// Applies HangRecoveryAction: nothing, a log entry, a bug check, or killing the service.
fn recover_from_hang(lab: &mut dyn Backend, node: NodeId) -> Result<(), Unable> {
    let recovery = hang_policy(lab, node).recovery;
    let now = lab.now();
    let event = match recovery {
        HangRecovery::Nothing => return Ok(()),
        HangRecovery::Log => ServiceEvent::ServiceHung,
        HangRecovery::StopMachine | HangRecovery::KillService => ServiceEvent::HangRecovery,
    };
    lab.state_mut()
        .log_notice(now, node, Notice::OfService { event });
    match recovery {
        HangRecovery::Nothing | HangRecovery::Log => {}
        HangRecovery::StopMachine => bug_check(lab, node),
        HangRecovery::KillService => {
            thaw(lab, node)?;
            kill_service(lab, node);
        }
    }
    Ok(())
}

/// Kills the process of the cluster service; the service control manager starts it again.
pub fn kill_service(lab: &mut dyn Backend, node: NodeId) {
    if lab.run_state(node) == RunState::Running {
        service_ended(lab, node, None);
    }
}

/// Handles the end of a cluster service: it halted for the reason `halted`, or its process died.
pub fn service_ended(lab: &mut dyn Backend, node: NodeId, halted: Option<HaltReason>) {
    let Some(machine) = lab.state_mut().machine_mut(node) else {
        return;
    };
    let restart = machine.service_restart;
    let reboots = machine.reboots;
    if halted == Some(HaltReason::HostNotEnded) {
        bug_check(lab, node);
        // Add the service's restart delay to the boot time. The delay stands in for the time that
        // Windows takes to write a crash dump.
        let after = lab.plan.times.boot + restart;
        return start_after(lab, node, after);
    }
    machine.end_incarnation();
    let start_again = std::mem::take(&mut machine.start_after_stop);
    machine.was_killed = halted.is_none();
    machine.evicted |= halted == Some(HaltReason::Evicted);
    machine.unreadable = halted == Some(HaltReason::DatabaseUnreadable);
    control(lab, node, MachineCommand::ReapService);
    let (event, why) = match halted {
        Some(why) => (WorldEvent::ServiceEnded(node, why), Ended::Halted(why)),
        None => (WorldEvent::ServiceKilled(node), Ended::Killed),
    };
    lab.check(&Change::Ended { node, why });
    lab.record(event);
    if halted == Some(HaltReason::Evicted) {
        control(lab, node, MachineCommand::RemoveDatabase);
    }
    restore_database(lab, node);
    if reboots {
        lab.shut_down(node.index());
        crash(lab, node);
    } else if halted.is_none_or(HaltReason::is_unplanned) {
        start_after(lab, node, restart);
    } else if start_again {
        start(lab, node);
    }
}

/// Asks the cluster service to stop, as the service control manager does. It stays stopped.
pub fn stop(lab: &mut dyn Backend, node: NodeId) {
    lab.record(WorldEvent::StopAsked(node));
    let Some(machine) = lab.state_mut().machine_mut(node) else {
        return;
    };
    machine.next_start_request();
    machine.start_after_stop = false;
    if machine.runs {
        machine.stopping = true;
        control(lab, node, MachineCommand::StopService);
    }
}

/// Starts the cluster service, unless it is running.
pub fn start(lab: &mut dyn Backend, node: NodeId) {
    start_after(lab, node, Duration::ZERO);
}

/// Starts the cluster service with an option, stopping it first if it is running.
pub fn start_with(lab: &mut dyn Backend, node: NodeId, mode: StartMode) {
    if lab.run_state(node) == RunState::Running {
        stop(lab, node);
    }
    if let Some(machine) = lab.state_mut().machine_mut(node) {
        machine.start = mode;
    }
    start(lab, node);
}

/// Removes the cluster database of a node whose service has ended, as an eviction does.
pub fn clear(lab: &mut dyn Backend, node: NodeId) {
    if let Some(machine) = machine_if(lab, node, |machine| !machine.runs) {
        machine.evicted = true;
        control(lab, node, MachineCommand::RemoveDatabase);
    }
}

/// Installs this cluster database file on a newly added node and starts its service. Does nothing
/// if the service is running.
pub fn set_up(lab: &mut dyn Backend, node: NodeId, image: &[u8]) {
    if let Some(machine) = machine_if(lab, node, |machine| !machine.runs) {
        machine.evicted = false;
        control(lab, node, MachineCommand::InstallDatabase(image));
        start(lab, node);
    }
}

/// Schedules a start of the service, and cancels pending starts and stops.
fn start_after(lab: &mut dyn Backend, node: NodeId, after: Duration) {
    if let Some(machine) = lab.state_mut().machine_mut(node) {
        let start_request = machine.next_start_request();
        control(
            lab,
            node,
            MachineCommand::Schedule(after, Due::Start { start_request }),
        );
    }
}

/// Executes a scheduled action, unless it has been cancelled.
pub fn on_due(lab: &mut dyn Backend, node: NodeId, due: Due) {
    let Some(machine) = lab.machine(node) else {
        return;
    };
    match due {
        // Each start, stop and power-off changes `start_request`, which cancels earlier actions.
        Due::Start { start_request } if machine.start_request == start_request => {
            start_now(lab, node, due)
        }
        Due::ForceOff { start_request }
            if machine.start_request == start_request && machine.reboots =>
        {
            lab.shut_down(node.index());
            crash(lab, node)
        }
        Due::HungTooLong { incarnation } if machine.incarnation == incarnation && machine.hung => {
            let result = recover_from_hang(lab, node);
            log_failure(lab, result);
        }
        Due::IoHold => update_paths(lab),
        Due::NotHealthy => start_without(lab, node),
        Due::Start { .. } | Due::ForceOff { .. } | Due::HungTooLong { .. } | Due::Products => {}
    }
}

fn start_now(lab: &mut dyn Backend, node: NodeId, due: Due) {
    let Some(machine) = machine_if(lab, node, |machine| machine.powered) else {
        return;
    };
    let restart = machine.service_restart.max(START_AGAIN);
    let needs_controller = machine.version.has(Feature::NeedsControllerToStart);
    if !machine.runs {
        machine.started_with = machine.start;
    }
    if machine.runs {
        machine.start_after_stop = machine.stopping;
    } else if machine.frozen {
        control(lab, node, MachineCommand::Defer(due));
    } else if needs_controller
        && lab
            .outside
            .names()
            .lacks_controller(node.into(), &lab.networks)
    {
        let name = lab.plan.names.of_node(node);
        let text =
            format!("the cluster service of {name} does not start: no domain controller answers");
        lab.record(WorldEvent::Step(text));
        start_after(lab, node, restart);
    } else if lab.control(node, MachineCommand::StartService).is_ok() {
        start_waiting(lab);
    } else {
        // Retry later, when the disk may have free space again.
        start_after(lab, node, restart);
    }
}

/// Restores an unreadable cluster database from the newest backup once its damage has been healed,
/// as an administrator would.
pub(crate) fn restore_database(lab: &mut dyn Backend, node: NodeId) {
    let is_due = |machine: &MachineState| machine.restores && machine.unreadable && !machine.runs;
    let Some(machine) = machine_if(lab, node, is_due) else {
        return;
    };
    machine.restores = false;
    machine.unreadable = false;
    back_up_database(lab);
    if let Some((tag, hive)) = &lab.faults.backup {
        let image = middle::database::image(hive, *tag);
        control(lab, node, MachineCommand::InstallDatabase(&image));
        let name = lab.plan.names.of_node(node);
        let text = format!("the cluster database of {name} is restored from a backup");
        lab.record(WorldEvent::Step(text));
    }
}

/// Saves the newest cluster database that any member has as the backup.
pub(crate) fn back_up_database(lab: &mut dyn Backend) {
    let members = lab.plan.all();
    let shown = members.iter().filter_map(|node| lab.snapshot(node));
    let newest = shown
        .max_by_key(|it| it.tag)
        .map(|it| (it.tag, it.hive.clone()));
    let backup = &mut lab.state_mut().faults.backup;
    if newest.as_ref().map(|(tag, _)| *tag) > backup.as_ref().map(|(tag, _)| *tag) {
        *backup = newest;
    }
}

/// Starts the service of each machine whose needed machines are all running.
pub fn start_waiting(lab: &mut dyn Backend) {
    let running = lab.those(|machine| machine.runs);
    let ready = lab.those(|machine| !machine.needs.is_empty() && machine.needs.is_subset(running));
    for node in ready.iter() {
        lab.state_mut().machines[node.index()].needs = NodeSet::EMPTY;
        start(lab, node);
    }
}

/// Stops all machines from waiting for `missing`, and starts the cluster service of those that wait
/// for no other machine.
fn start_without(lab: &mut dyn Backend, missing: NodeId) {
    for node in lab.those(|machine| machine.needs.contains(missing)).iter() {
        let needs = &mut lab.state_mut().machines[node.index()].needs;
        needs.remove(missing);
        if needs.is_empty() {
            start(lab, node);
        }
    }
}
