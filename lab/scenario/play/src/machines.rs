//! The rules of the nodes' machines: power, starts and stops of the cluster service, hangs,
//! reboots.
//!
//! They change a machine's [`MachineState`] and send the backend a [`MachineCommand`].

use std::time::Duration;

use base::{Feature, Generation, HaltReason, NodeId, NodeSet, Notice, ServiceEvent, StartMode};
use middle::database::Hive;
use surroundings::RunState;
use top::api::{HangPolicy, HangRecovery};

use crate::backend::{Backend, MachineCommand, Unable, log_failure};
use crate::checkers::{Change, Ended};
use crate::faults::update_paths;
use crate::log::WorldEvent;
use crate::machine_state::MachineState;

/// How long a machine that shuts down gracefully waits for the cluster service.
pub(crate) const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(120);
/// How soon a service is started again at the earliest that could not be started.
const START_AGAIN: Duration = Duration::from_secs(1);

/// What a machine does a while later, unless it is void by then.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Due {
    /// The service control manager, or whoever gave the command, starts the cluster service.
    Start {
        /// The number of the request; a later one cancels it.
        start_request: u32,
    },
    /// A machine that was asked to shut down has had enough time.
    ForceOff {
        /// The number of the request; a later one cancels it.
        start_request: u32,
    },
    /// A cluster service that hangs has hung for as long as it may.
    HungTooLong {
        /// Which incarnation hangs.
        incarnation: u32,
    },
    /// A machine that others need has had enough time to run.
    NotHealthy,
    /// A timer of the products ends, on any machine; see [`crate::update_products`].
    Products,
}

/// A node's machine, if it is like this.
fn machine_if(
    lab: &mut dyn Backend,
    node: NodeId,
    wanted: impl FnOnce(&MachineState) -> bool,
) -> Option<&mut MachineState> {
    lab.state_mut()
        .machine_mut(node)
        .filter(|machine| wanted(machine))
}

/// Sends a command whose failure is only logged.
pub(crate) fn control(lab: &mut dyn Backend, node: NodeId, command: MachineCommand<'_>) {
    let result = lab.control(node, command);
    log_failure(lab, result);
}

/// The machine loses its power.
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

/// The machine gets its power back; it boots, and its cluster service starts.
pub fn power_on(lab: &mut dyn Backend, node: NodeId) {
    let Some(machine) = lab.state_mut().machine_mut(node) else {
        return;
    };
    machine.stays_off = false;
    if std::mem::replace(&mut machine.powered, true) {
        return;
    }
    machine.boots = machine.boots.wrapping_add(1);
    let starts = !machine.evicted;
    control(lab, node, MachineCommand::PowerOn);
    if starts {
        let boot_time = lab.info.boot_time;
        start_after(lab, node, boot_time);
    }
    lab.record(WorldEvent::PowerOn(node));
    update_paths(lab);
}

/// The machine stops at once and boots again, unless it was being shut down.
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

/// The machine shuts down gracefully and boots again.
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

/// The machine shuts down gracefully and stays off.
pub(crate) fn shut_down(lab: &mut dyn Backend, node: NodeId) {
    if let Some(machine) = lab.state_mut().machine_mut(node) {
        machine.stays_off = true;
        reboot(lab, node);
    }
}

/// The machine restarts with another release, and keeps its cluster database.
pub fn install(lab: &mut dyn Backend, node: NodeId, to: Generation) {
    if let Some(machine) = lab.state_mut().machine_mut(node) {
        machine.version = to;
        reboot(lab, node);
    }
}

/// Nothing runs on the machine until [`thaw`].
///
/// # Errors
/// The backend cannot do it.
pub fn freeze(lab: &mut dyn Backend, node: NodeId) -> Result<(), Unable> {
    match lab.machine(node) {
        Some(machine) if machine.powered && !machine.frozen => pause(lab, node, false),
        _ => Ok(()),
    }
}

/// The process of the cluster service hangs; everything else on the machine goes on, and its
/// drivers answer heartbeats and defend disks. After ClusSvcHangTimeout the machine acts.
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

pub(crate) fn hang_policy(lab: &dyn Backend, node: NodeId) -> HangPolicy {
    let hive = lab.snapshot(node).map(|snapshot| &*snapshot.hive);
    HangPolicy::read(hive.unwrap_or(&Hive::default()), lab.plan.generation)
}

/// The bug check with which the cluster's watchdog stops a machine (reference section 1.5).
const USER_MODE_HEALTH_MONITOR: u32 = 0x9E;

fn bug_check(lab: &mut dyn Backend, node: NodeId) {
    let how = WorldEvent::BugCheck(node, USER_MODE_HEALTH_MONITOR);
    restart_at_once(lab, node, how);
}

/// HangRecoveryAction: the machine stops and boots again, or the process is killed.
fn recover_from_hang(lab: &mut dyn Backend, node: NodeId) -> Result<(), Unable> {
    let (recovery, now) = (hang_policy(lab, node).recovery, lab.now());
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

/// The process of the cluster service dies, and the service control manager starts it again.
pub fn kill_service(lab: &mut dyn Backend, node: NodeId) {
    if lab.run_state(node) == RunState::Running {
        service_ended(lab, node, None);
    }
}

/// The cluster service has ended: for the reason `halted`, or because its process died.
pub fn service_ended(lab: &mut dyn Backend, node: NodeId, halted: Option<HaltReason>) {
    let Some(machine) = lab.state_mut().machine_mut(node) else {
        return;
    };
    let (restart, reboots) = (machine.service_restart, machine.reboots);
    if halted == Some(HaltReason::HostNotEnded) {
        bug_check(lab, node);
        // The wait after any unplanned end adds to the boot, as writing a dump does on Windows.
        let after = lab.info.boot_time + restart;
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
        crash(lab, node);
    } else if halted.is_none_or(HaltReason::is_unplanned) {
        start_after(lab, node, restart);
    } else if start_again {
        start(lab, node);
    }
}

/// The service control manager asks the cluster service to stop; it stays stopped.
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

/// The cluster service is started, unless it runs.
pub fn start(lab: &mut dyn Backend, node: NodeId) {
    start_after(lab, node, Duration::ZERO);
}

/// The cluster service is started with an option; one that runs is stopped for that.
pub fn start_with(lab: &mut dyn Backend, node: NodeId, mode: StartMode) {
    if lab.run_state(node) == RunState::Running {
        stop(lab, node);
    }
    if let Some(machine) = lab.state_mut().machine_mut(node) {
        machine.start = mode;
    }
    start(lab, node);
}

/// Sets up a node that was added, unless its service runs: it gets this file of the cluster
/// database, and its service starts.
pub fn set_up(lab: &mut dyn Backend, node: NodeId, image: &[u8]) {
    if let Some(machine) = machine_if(lab, node, |machine| !machine.runs) {
        machine.evicted = false;
        control(lab, node, MachineCommand::InstallDatabase(image));
        start(lab, node);
    }
}

/// Cancels earlier starts and stops that are still to come.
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

/// Does what was scheduled, unless it has been cancelled.
pub fn on_due(lab: &mut dyn Backend, node: NodeId, due: Due) {
    let Some(machine) = lab.machine(node) else {
        return;
    };
    match due {
        Due::Start { start_request } if machine.start_request == start_request => {
            start_now(lab, node, due)
        }
        Due::ForceOff { start_request }
            if machine.start_request == start_request && machine.reboots =>
        {
            crash(lab, node)
        }
        Due::HungTooLong { incarnation } if machine.incarnation == incarnation && machine.hung => {
            let result = recover_from_hang(lab, node);
            log_failure(lab, result);
        }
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
        // The disk may have room again by then.
        start_after(lab, node, restart);
    }
}

/// Replaces a cluster database that cannot be read, once its damage was healed, by the newest one
/// that there is, as an administrator does with a backup.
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

/// Keeps the newest cluster database that a member has.
pub(crate) fn back_up_database(lab: &mut dyn Backend) {
    let members = lab.plan.all();
    let shown = members.iter().filter_map(|node| lab.snapshot(node));
    let newest = shown
        .max_by_key(|it| it.tag)
        .map(|it| (it.tag, it.hive.clone()));
    let backup = &mut lab.state_mut().faults.backup;
    if newest.as_ref().map(|it| it.0) > backup.as_ref().map(|it| it.0) {
        *backup = newest;
    }
}

/// Starts the machines that have waited for others, which run now.
pub fn start_waiting(lab: &mut dyn Backend) {
    let running = lab.those(|machine| machine.runs);
    let ready = lab.those(|machine| !machine.needs.is_empty() && machine.needs.is_subset(running));
    for node in ready.iter() {
        lab.state_mut().machines[node.index()].needs = NodeSet::EMPTY;
        start(lab, node);
    }
}

/// Machines that have waited for one that does not come wait for it no longer.
fn start_without(lab: &mut dyn Backend, missing: NodeId) {
    for node in lab.those(|machine| machine.needs.contains(missing)).iter() {
        let needs = &mut lab.state_mut().machines[node.index()].needs;
        needs.remove(missing);
        if needs.is_empty() {
            start(lab, node);
        }
    }
}
