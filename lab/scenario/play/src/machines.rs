//! How members' machines live: power, starts and stops of the cluster service, hangs, reboots.
//!
//! One set of rules for every backend. A [`MachineState`] is what a member's machine is in; what a
//! backend does to it, in virtual time or with processes, are the hands of [`Machines`].

use std::time::Duration;

use base::{Generation, HaltReason, NodeId, NodeSet, Notice, ServiceEvent, StartMode};
use middle::database::Hive;
use surroundings::Life;
use top::api::{HangPolicy, HangRecovery};

use crate::checkers::{Change, Ended};
use crate::faults::Backup;
use crate::log::WorldEvent;
use crate::machine_state::MachineState;
use crate::stage::{Stage, Unable};

/// How long a machine that shuts down in order waits for the cluster service.
pub(crate) const SHUTDOWN_PATIENCE: Duration = Duration::from_secs(120);
/// How soon a service is started again at the earliest that could not be started.
const START_AGAIN: Duration = Duration::from_secs(1);

/// What a machine does a while later, unless it is void by then.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Due {
    /// The service control manager, or whoever gave the order, starts the cluster service.
    Start {
        /// Which order it was.
        order: u32,
    },
    /// A machine that was asked to shut down has had enough time.
    ForceOff {
        /// Which order it was.
        order: u32,
    },
    /// A cluster service that hangs has hung for as long as it may.
    HungTooLong {
        /// Which life hangs.
        life: u32,
    },
    /// A machine that others need has had enough time to run.
    NotHealthy,
    /// A timer of the products ends, on any machine; see [`crate::update_products`].
    Products,
}

/// A backend's machines. What it has to provide are its hands; how machines live follows from them.
pub trait Machines: Stage {
    /// How long a machine takes from power to the start of the cluster service.
    const BOOT: Duration;

    /// A member's machine.
    fn machine(&self, node: NodeId) -> Option<&MachineState>;
    /// A member's machine.
    fn machine_mut(&mut self, node: NodeId) -> Option<&mut MachineState>;
    /// Calls [`Machines::is_due`] a while later.
    fn schedule(&mut self, after: Duration, node: NodeId, what: Due);
    /// Notes what has happened to a machine.
    fn say(&mut self, event: WorldEvent);

    /// Logs an event of a node's machine that its cluster service cannot log itself.
    fn log_event(&mut self, node: NodeId, event: ServiceEvent) {
        self.log_notice(node, Notice::OfService { event });
    }

    /// Logs what a program on a node's machine says.
    fn log_notice(&mut self, node: NodeId, notice: Notice);
    /// Shows a change to the checkers.
    fn judge(&mut self, change: &Change<'_>);
    /// Power, processes or networks changed: sessions of shared disks and of the witness share may
    /// end.
    fn surroundings_changed(&mut self);

    /// Nothing runs on the machine any more, and what it had in memory is gone.
    fn cut_power(&mut self, node: NodeId);
    /// The machine has power again.
    fn give_power(&mut self, _node: NodeId) {}
    /// A life of the service is over; what is left of it ends too.
    fn bury(&mut self, node: NodeId);
    /// The service is asked to stop.
    fn ask_to_stop(&mut self, node: NodeId);
    /// Starts a life of the service with the options of its machine; whether that worked.
    fn boot(&mut self, node: NodeId) -> bool;
    /// A frozen machine keeps what was due on it until it goes on.
    fn keep_for_later(&mut self, node: NodeId, what: Due);
    /// Stops what runs on a machine, or with `alone` only its cluster service, or lets it go on.
    ///
    /// # Errors
    /// The backend has no way to do it.
    fn set_frozen(&mut self, node: NodeId, frozen: bool, alone: bool) -> Result<(), Unable>;
    /// Removes the cluster database from the machine's disk, as the clean-up after an eviction
    /// does.
    fn clean_up(&mut self, node: NodeId);
    /// Puts this file of the cluster database on the machine's disk in place of what is there.
    fn install_database(&mut self, node: NodeId, image: &[u8]);
    /// The newest cluster database that was shown before something happened to one.
    fn backup(&mut self) -> &mut Option<Backup>;

    /// Members whose machines answer others.
    fn awake(&self) -> NodeSet {
        self.those(MachineState::is_awake)
    }

    /// Members whose machines are like this.
    fn those(&self, wanted: impl Fn(&MachineState) -> bool) -> NodeSet {
        let all = self.plan().servers();
        let fits = |node: &NodeId| self.machine(*node).is_some_and(&wanted);
        all.iter().filter(fits).collect()
    }

    /// The power of a member goes.
    fn power_off(&mut self, node: NodeId) {
        let Some(machine) = self.machine_mut(node).filter(|it| it.powered) else {
            return;
        };
        let was_running = machine.runs;
        machine.end_life();
        machine.powered = false;
        machine.frozen = false;
        machine.hung = false;
        machine.start_after_stop = false;
        machine.next_order();
        self.cut_power(node);
        self.say(WorldEvent::PowerOff(node));
        if was_running {
            let why = Ended::Power;
            self.judge(&Change::Ended { node, why });
        }
        self.surroundings_changed();
    }

    /// The power of a member comes back; it boots, and its cluster service starts.
    fn power_on(&mut self, node: NodeId) {
        if let Some(machine) = self.machine_mut(node) {
            machine.stays_off = false;
        }
        let Some(machine) = self.machine_mut(node).filter(|it| !it.powered) else {
            return;
        };
        machine.powered = true;
        machine.boots = machine.boots.wrapping_add(1);
        let starts = !machine.evicted;
        self.give_power(node);
        if starts {
            self.order_start(node, Self::BOOT);
        }
        self.say(WorldEvent::PowerOn(node));
        self.surroundings_changed();
    }

    /// The machine stops at once and boots again, unless it was being shut down.
    fn crash(&mut self, node: NodeId) {
        if let Some(machine) = self.machine_mut(node).filter(|it| it.powered) {
            machine.reboots = false;
            let boots = !machine.stays_off;
            self.power_off(node);
            if boots {
                self.power_on(node);
            }
        }
    }

    /// The machine shuts down gracefully and boots again.
    fn reboot(&mut self, node: NodeId) {
        let Some(machine) = self.machine_mut(node).filter(|it| it.powered) else {
            return;
        };
        machine.reboots = true;
        let runs = machine.runs;
        self.stop(node);
        let order = self.machine(node).map_or(0, |it| it.order);
        let patience = if runs {
            SHUTDOWN_PATIENCE
        } else {
            Duration::ZERO
        };
        self.schedule(patience, node, Due::ForceOff { order });
    }

    /// The operating system shuts down: the service stops in order, and then the machine is off.
    fn shut_down(&mut self, node: NodeId) {
        if let Some(machine) = self.machine_mut(node) {
            machine.stays_off = true;
            self.reboot(node);
        }
    }

    /// The machine restarts with another release. What it keeps of the cluster stays.
    fn install(&mut self, node: NodeId, to: Generation) {
        if let Some(machine) = self.machine_mut(node) {
            machine.version = to;
            self.reboot(node);
        }
    }

    /// Nothing runs on the machine until it thaws.
    ///
    /// # Errors
    /// The backend has no way to do it.
    fn freeze(&mut self, node: NodeId) -> Result<(), Unable> {
        match self.machine(node) {
            Some(machine) if machine.powered && !machine.frozen => self.stand_still(node, false),
            _ => Ok(()),
        }
    }

    /// The process of the cluster service hangs; everything else on the machine goes on, and its
    /// network driver answers heartbeats. After ClusSvcHangTimeout the machine acts.
    ///
    /// # Errors
    /// The backend has no way to do it.
    fn hang(&mut self, node: NodeId) -> Result<(), Unable> {
        let hangs = |it: &&MachineState| it.runs && !it.frozen;
        let Some(life) = self.machine(node).filter(hangs).map(|it| it.life) else {
            return Ok(());
        };
        self.stand_still(node, true)?;
        let timeout = self.hang_policy(node).timeout;
        self.schedule(timeout, node, Due::HungTooLong { life });
        Ok(())
    }

    /// Does what [`Self::freeze`] and [`Self::hang`] have in common.
    ///
    /// # Errors
    /// The backend has no way to do it.
    fn stand_still(&mut self, node: NodeId, alone: bool) -> Result<(), Unable> {
        self.set_frozen(node, true, alone)?;
        if let Some(machine) = self.machine_mut(node) {
            machine.frozen = true;
            machine.hung = alone;
        }
        self.say(WorldEvent::Frozen(node));
        self.judge(&Change::Frozen { node });
        self.surroundings_changed();
        Ok(())
    }

    /// The machine goes on where it was.
    ///
    /// # Errors
    /// The backend has no way to do it.
    fn thaw(&mut self, node: NodeId) -> Result<(), Unable> {
        let Some(machine) = self.machine_mut(node).filter(|it| it.frozen) else {
            return Ok(());
        };
        machine.frozen = false;
        let alone = std::mem::take(&mut machine.hung);
        self.set_frozen(node, false, alone)?;
        self.say(WorldEvent::Thawed(node));
        self.judge(&Change::Thawed { node });
        self.surroundings_changed();
        Ok(())
    }

    /// What the database of a node has of a service that hangs.
    fn hang_policy(&self, node: NodeId) -> HangPolicy {
        let hive = self.picture(node).map(|picture| &*picture.hive);
        HangPolicy::read(hive.unwrap_or(&Hive::default()), self.plan().generation)
    }

    /// HangRecoveryAction: the machine stops and boots again, or the process is killed.
    ///
    /// # Errors
    /// The backend has no way to do it.
    fn hung_too_long(&mut self, node: NodeId, life: u32) -> Result<(), Unable> {
        let still = |it: &&MachineState| it.hung && it.life == life;
        if self.machine(node).filter(still).is_none() {
            return Ok(());
        }
        match self.hang_policy(node).recovery {
            HangRecovery::Nothing => {}
            HangRecovery::Log => self.log_event(node, ServiceEvent::ServiceHung),
            HangRecovery::StopMachine => {
                self.log_event(node, ServiceEvent::HangRecovery);
                self.crash(node);
            }
            HangRecovery::KillService => {
                self.log_event(node, ServiceEvent::HangRecovery);
                self.thaw(node)?;
                self.kill_service(node);
            }
        }
        Ok(())
    }

    /// The process of the cluster service dies; the machine stays, and the service control manager
    /// starts it again.
    fn kill_service(&mut self, node: NodeId) {
        let dies = |it: &&MachineState| it.runs && !it.frozen;
        if self.machine(node).filter(dies).is_some() {
            self.ended(node, None);
        }
    }

    /// A life of the service has ended, by its own decision or because its process died.
    fn ended(&mut self, node: NodeId, halted: Option<HaltReason>) {
        let Some(machine) = self.machine_mut(node) else {
            return;
        };
        machine.end_life();
        let (restart, reboots) = (machine.service_restart, machine.reboots);
        let start_again = std::mem::take(&mut machine.start_after_stop);
        machine.was_killed = halted.is_none();
        machine.evicted |= halted == Some(HaltReason::Evicted);
        machine.unreadable = halted == Some(HaltReason::DatabaseUnreadable);
        self.bury(node);
        let (event, why) = match halted {
            Some(why) => (WorldEvent::ServiceEnded(node, why), Ended::Halted(why)),
            None => (WorldEvent::ServiceKilled(node), Ended::Killed),
        };
        self.judge(&Change::Ended { node, why });
        self.say(event);
        if halted == Some(HaltReason::Evicted) {
            self.clean_up(node);
        }
        self.restore(node);
        if reboots {
            self.crash(node);
        } else if halted.is_none_or(HaltReason::is_unplanned) {
            self.order_start(node, restart);
        } else if start_again {
            self.order_start(node, Duration::ZERO);
        }
    }

    /// The service control manager asks the cluster service to stop; it stays stopped.
    fn stop(&mut self, node: NodeId) {
        self.say(WorldEvent::StopAsked(node));
        let Some(machine) = self.machine_mut(node) else {
            return;
        };
        machine.next_order();
        machine.start_after_stop = false;
        if machine.runs {
            machine.stopping = true;
            self.ask_to_stop(node);
        }
    }

    /// The cluster service is started, unless it runs.
    fn start(&mut self, node: NodeId) {
        self.order_start(node, Duration::ZERO);
    }

    /// The cluster service is started with an option; where it runs already, and only waits for
    /// others, it is stopped for that.
    fn start_with(&mut self, node: NodeId, start: StartMode) {
        if self.life(node) == Life::Running {
            self.stop(node);
        }
        if let Some(machine) = self.machine_mut(node) {
            machine.start = start;
        }
        self.start(node);
    }

    /// An administrator has set the machine up for the cluster that took it in.
    fn is_set_up(&mut self, node: NodeId) {
        if let Some(machine) = self.machine_mut(node) {
            machine.evicted = false;
        }
        self.start(node);
    }

    /// The cluster service starts a while later; earlier orders are void.
    fn order_start(&mut self, node: NodeId, after: Duration) {
        if let Some(machine) = self.machine_mut(node) {
            let order = machine.next_order();
            self.schedule(after, node, Due::Start { order });
        }
    }

    /// What was to be done later is due.
    ///
    /// # Errors
    /// The backend has no way to do it.
    fn is_due(&mut self, node: NodeId, what: Due) -> Result<(), Unable> {
        match what {
            Due::Start { order } => self.start_ordered(node, order),
            Due::ForceOff { order } => {
                let still = |it: &&MachineState| it.order == order && it.reboots;
                if self.machine(node).filter(still).is_some() {
                    self.crash(node);
                }
            }
            Due::HungTooLong { life } => self.hung_too_long(node, life)?,
            Due::NotHealthy => self.start_without(node),
            Due::Products => {}
        }
        Ok(())
    }

    /// An order to start is due.
    fn start_ordered(&mut self, node: NodeId, order: u32) {
        let fits = |it: &&mut MachineState| it.order == order && it.powered;
        let Some(machine) = self.machine_mut(node).filter(fits) else {
            return;
        };
        let restart = machine.service_restart;
        if machine.runs {
            machine.start_after_stop = machine.stopping;
        } else if machine.frozen {
            self.keep_for_later(node, Due::Start { order });
        } else if self.boot(node) {
            self.start_waiting();
        } else {
            // The disk may have room again by then.
            self.order_start(node, restart.max(START_AGAIN));
        }
    }

    /// Replaces a cluster database that cannot be read, once its damage was healed, by the newest
    /// one that there is, as an administrator does with a backup.
    fn restore(&mut self, node: NodeId) {
        let wanted = |it: &&mut MachineState| it.restores && it.unreadable && !it.runs;
        let Some(machine) = self.machine_mut(node).filter(wanted) else {
            return;
        };
        machine.restores = false;
        machine.unreadable = false;
        self.back_up();
        if let Some((tag, hive)) = self.backup().clone() {
            self.install_database(node, &middle::database::image(&hive, tag));
            let name = self.plan().names.of_node(node);
            let text = format!("the cluster database of {name} is restored from a backup");
            self.say(WorldEvent::Step(text));
        }
    }

    /// Keeps the newest cluster database that a member shows.
    fn back_up(&mut self) {
        let members = self.plan().all();
        let shown = members.iter().filter_map(|it| self.picture(it));
        let newest = shown.max_by_key(|it| it.tag);
        let newest = newest.map(|it| (it.tag, it.hive.clone()));
        let backup = self.backup();
        if newest.as_ref().map(|it| it.0) > backup.as_ref().map(|it| it.0) {
            *backup = newest;
        }
    }

    /// Starts the machines that have waited for others, which run now.
    fn start_waiting(&mut self) {
        let running = self.those(|it| it.runs);
        let ready = |it: &MachineState| !it.needs.is_empty() && it.needs.is_subset(running);
        for node in self.those(ready).iter() {
            if let Some(machine) = self.machine_mut(node) {
                machine.needs = NodeSet::EMPTY;
            }
            self.start(node);
        }
    }

    /// Machines that have waited for one that does not come wait for it no longer.
    fn start_without(&mut self, missing: NodeId) {
        for node in self.those(|it| it.needs.contains(missing)).iter() {
            let Some(machine) = self.machine_mut(node) else {
                continue;
            };
            machine.needs = machine.needs.without(missing);
            if machine.needs.is_empty() {
                self.start(node);
            }
        }
    }
}
