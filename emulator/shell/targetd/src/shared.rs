//! The state that the threads of a target share.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU16};
use std::time::Duration;

use parking_lot::Mutex;
use scsi::{InitiatorPort, Isid, Lun, Outcome};
use scsi_target::{Fault, Intrusion, Obligation, PortId, Target, Vault};

use crate::cache::fates;
use crate::control::LostPath;
use crate::events::{Event, Listener};
use crate::file_store::FileStore;
use crate::options::Options;
use crate::portals::Portals;
use crate::registry::Registry;
use crate::server::open;
use crate::vault::FileVault;

/// The state that all connections share behind one lock.
pub(crate) struct Core {
    pub target: Target<FileStore>,
    pub vault: FileVault,
    /// The number of restarts with power loss; each one invalidates all earlier nexus ids.
    pub generation: u32,
    /// The holder of each unit, as last reported to the listener.
    pub reported: BTreeMap<Lun, Option<String>>,
}

/// The state that all threads share.
pub(crate) struct Shared {
    pub core: Mutex<Core>,
    pub registry: Registry,
    listener: Listener,
    pub stopping: AtomicBool,
    pub next_handle: AtomicU16,
    pub options: Options,
    pub portals: Portals,
    /// The active LUN faults, by number. Lock this before `core` when both are needed.
    pub faults: Mutex<BTreeMap<u64, Fault>>,
    /// The injected latency of each slow LUN.
    pub latencies: Mutex<BTreeMap<Lun, Duration>>,
    /// The paths that faults have taken away.
    pub paths: Mutex<Vec<LostPath>>,
}

impl Shared {
    /// Creates the shared state, without any faults.
    pub(crate) fn new(core: Core, listener: Listener, options: Options, portals: Portals) -> Self {
        let others = options.units.len() + options.listen.len();
        Self {
            core: Mutex::new(core),
            registry: Registry::new(others),
            listener,
            stopping: AtomicBool::new(false),
            next_handle: AtomicU16::new(1),
            options,
            portals,
            faults: Mutex::default(),
            latencies: Mutex::default(),
            paths: Mutex::default(),
        }
    }

    /// Parses a portal number; portals count from zero in the order of the options.
    pub(crate) fn portal(&self, number: &str) -> Result<PortId, String> {
        let count = self.options.listen.len();
        let known = number.parse().ok().filter(|it| usize::from(*it) < count);
        known
            .map(PortId)
            .ok_or_else(|| format!("there is no portal `{number}`: they are 0 to {}", count - 1))
    }

    /// Drops a path: closes its sessions and refuses new logins on it.
    pub(crate) fn drop_path(&self, lost: LostPath) {
        self.paths.lock().push(lost.clone());
        self.registry
            .close_sessions(|port, initiator| lost.is_of(port, initiator));
    }

    /// Preempts or clears a reservation as an outside initiator called `name`.
    pub(crate) fn intrude(&self, name: &str, lun: Lun, what: Intrusion) -> Result<(), String> {
        let core = &mut *self.core.lock();
        let reservation_state = core.target.reservation_state(lun);
        let held = reservation_state.kind.is_some() || reservation_state.reserved_by.is_some();
        if what == Intrusion::Preempt && !held {
            return Err(format!(
                "nobody has reserved LUN {}: there is nothing to preempt",
                lun.0
            ));
        }
        let outsider = InitiatorPort::new(name, Isid::default());
        let nexus = core
            .target
            .attach(&outsider, PortId(0))
            .ok_or("too many initiators")?;
        let response = core.target.intrude(nexus, lun, what);
        core.target.detach(nexus);
        self.report_holders(core, true);
        if let Obligation::Save(lun, record) = &response.obligation
            && (core.target.save_is_broken(*lun) || core.vault.save(*lun, record).is_err())
        {
            core.target.save_failed(*lun);
            return Err("the reservations could not be saved; the unit has failed closed".into());
        }
        match response.outcome(Vec::new()) {
            Outcome::Good(_) => Ok(()),
            refused => Err(format!("LUN {} refused it: {refused}", lun.0)),
        }
    }

    /// Restarts the target, which ends all sessions. With a `power_loss` seed the target reloads
    /// its saved state, and the seed decides which unsynced writes survive; without a seed all
    /// other state is kept.
    pub(crate) fn restart(&self, power_loss: Option<u64>) -> Result<(), String> {
        let mut standing = self.faults.lock();
        let mut core = self.core.lock();
        self.registry.close_all();
        if let Some(seed) = power_loss {
            standing.clear();
            let mut fate = fates(seed);
            for lun in core.target.luns() {
                if let Some(store) = core.target.store_mut(lun) {
                    store
                        .lose_power(&mut fate)
                        .map_err(|error| error.to_string())?;
                }
            }
            crate::stored::verify(&self.options, true).map_err(|error| error.to_string())?;
            let new = open(&self.options).map_err(|error| error.to_string())?;
            core.target = new.target;
            core.generation += 1;
        } else {
            core.target.restart();
        }
        self.report_holders(&mut core, true);
        Ok(())
    }

    /// Reports the units whose holder has changed. The caller holds the lock, so the reports are in
    /// the order of the commands.
    pub(crate) fn report_holders(&self, core: &mut Core, by_fault: bool) {
        for (lun, holder) in core.target.holders() {
            if core.reported.get(&lun).map(Option::as_deref) != Some(holder) {
                let Lun(number) = lun;
                let holder = holder.map(str::to_owned);
                core.reported.insert(lun, holder.clone());
                self.report(&Event::Reserved {
                    lun: number,
                    holder,
                    by_fault,
                });
            }
        }
    }

    pub(crate) fn report(&self, event: &Event) {
        tracing::debug!(?event);
        (self.listener)(event);
    }
}
