//! A disk array for the simulator: a target over sparse memory, with its persistent state.
//!
//! The work that must precede a status (a sync, a sanitize or saving reservations) is done
//! immediately, so a command is one call from [`Command`] to [`Outcome`]. The caller models slow
//! and lost paths.

use std::collections::BTreeMap;

use scsi::{
    Command, InitiatorPort, Lun, NexusId, Outcome, ReservationKey, ReservationType, Status,
};

use crate::config::{Config, ConfigError, PortId};
use crate::fault::Fault;
use crate::outsider::Intrusion;
use crate::response::{Obligation, Response};
use crate::store::{Fate, MemoryStore, Store, Unsynced};
use crate::target::{Request, Target};
use crate::task::Function;

/// A disk array: a target, its media, and the store for reservations that survive power loss.
#[derive(Debug, Clone)]
pub struct Array {
    target: Target<MemoryStore>,
    config: Config,
    saved: BTreeMap<Lun, Vec<u8>>,
    powered: bool,
}

/// The registrations and the reservation of a unit, for checkers and reports.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ReservationState {
    /// PRGENERATION.
    pub generation: u32,
    /// The reservation's type, if there is one.
    pub kind: Option<ReservationType>,
    /// Every registration, in order.
    pub registrations: Vec<Holding>,
    /// The initiator that holds an SPC-2 reservation.
    pub reserved_by: Option<InitiatorPort>,
}

/// One registration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Holding {
    /// The nexus, as [`Array::attach`] numbered it.
    pub nexus: NexusId,
    /// The initiator's iSCSI name.
    pub initiator: String,
    /// Its key.
    pub key: ReservationKey,
    /// Whether it holds the reservation.
    pub is_holder: bool,
}

impl Array {
    /// Creates a powered array with empty disks.
    pub fn new(config: Config) -> Result<Self, ConfigError> {
        let stores = config
            .units
            .iter()
            .map(|_| MemoryStore::default())
            .collect();
        let target = Target::new(config.clone(), stores)?;
        Ok(Self {
            target,
            config,
            saved: BTreeMap::new(),
            powered: true,
        })
    }

    /// Starts a session of `initiator` at `port`. Returns `None` if the power is off or the port
    /// does not exist. The session's first command gets a unit attention.
    pub fn attach(&mut self, initiator: &InitiatorPort, port: PortId) -> Option<NexusId> {
        if self.powered {
            self.target.attach(initiator, port)
        } else {
            None
        }
    }

    /// Returns the nexus of `initiator` at `port` if it has a session.
    pub fn session(&self, initiator: &InitiatorPort, port: PortId) -> Option<NexusId> {
        self.target.session(initiator, port)
    }

    /// Ends a session, as after a logout or a lost connection. Its registrations stay.
    pub fn detach(&mut self, nexus: NexusId) {
        if self.target.is_attached(nexus) {
            self.target.detach(nexus);
        }
    }

    /// Executes a command. A nexus without a session gets [`Outcome::PathLost`].
    pub fn execute(&mut self, nexus: NexusId, lun: Lun, command: &Command) -> Outcome {
        self.send(nexus, lun, command.cdb().as_bytes(), &command.data_out())
    }

    /// Executes a command given as bytes.
    pub fn send(&mut self, nexus: NexusId, lun: Lun, cdb: &[u8], data_out: &[u8]) -> Outcome {
        if !self.powered || !self.target.is_attached(nexus) {
            return Outcome::PathLost;
        }
        let offered = data_out.len() as u64;
        let request = Request {
            nexus,
            lun: Some(lun),
            cdb,
            data_out,
            offered,
        };
        let mut data_in = Vec::new();
        let mut response = self.target.execute(request, &mut data_in);
        response = self.fulfil(response);
        debug_assert!(response.status == Status::Good || data_in.is_empty());
        response.outcome(data_in)
    }

    /// Does the work that must precede a response's status (its obligation) immediately.
    fn fulfil(&mut self, mut response: Response) -> Response {
        match std::mem::take(&mut response.obligation) {
            Obligation::None => {}
            Obligation::Sanitize(lun) => {
                while self.target.sanitize_slice() {}
                response = self.target.sanitized(lun).unwrap_or(response);
            }
            Obligation::Sync(lun) => {
                self.target
                    .store_mut(lun)
                    .into_iter()
                    .for_each(MemoryStore::sync);
            }
            Obligation::Save(lun, _) if self.target.save_is_broken(lun) => {
                response = self.target.save_failed(lun);
            }
            Obligation::Save(lun, record) => {
                self.saved.insert(lun, record);
            }
        }
        response
    }

    /// Executes a task management function. Returns `false` if the task or unit does not exist, or
    /// the power is off.
    pub fn manage(&mut self, nexus: NexusId, function: Function) -> bool {
        self.powered && self.target.is_attached(nexus) && self.target.manage(nexus, function)
    }

    /// Cuts the power. `fate` decides whether each unsynced write is kept, lost or torn.
    pub fn power_off(&mut self, mut fate: impl FnMut(Lun, &Unsynced) -> Fate) {
        for lun in self.target.luns() {
            if let Some(store) = self.target.store_mut(lun) {
                store.power_loss(|write| fate(lun, write));
            }
        }
        self.powered = false;
    }

    /// Restores the power. Only saved reservations survive, every nexus must attach again, and the
    /// units' faults are healed.
    pub fn power_on(&mut self) {
        let stores = self.target.take_stores();
        let target = Target::new(self.config.clone(), stores);
        self.target = target.expect("the configuration was good before");
        for (lun, record) in &self.saved {
            // A record that this array wrote is valid. An invalid one would leave its unit not
            // ready.
            let _restored = self.target.restore(*lun, record);
        }
        self.powered = true;
    }

    /// Restarts the controller without power loss. Sessions end; data, cache and persistent
    /// reservations stay.
    pub fn restart(&mut self) {
        self.target.restart();
    }

    /// Injects a fault.
    pub fn fault(&mut self, fault: Fault) {
        self.target.fault(fault);
    }

    /// Undoes every fault of a unit.
    pub fn heal(&mut self, lun: Lun) {
        self.target.heal(lun);
    }

    /// Returns the iSCSI name of the initiator that holds either kind of reservation on a unit.
    pub fn holder(&self, lun: Lun) -> Option<&str> {
        self.target.holder(lun)
    }

    /// Returns a unit's registrations and reservation, which are empty if the unit does not exist.
    pub fn reservation_state(&self, lun: Lun) -> ReservationState {
        self.target.reservation_state(lun)
    }

    /// Reads bytes of a unit, including cached writes, without side effects. Returns `None` if the
    /// unit does not exist.
    pub fn peek(&self, lun: Lun, offset: u64, bytes: usize) -> Option<Vec<u8>> {
        let mut read = vec![0; bytes];
        self.target.store(lun)?.peek(offset, &mut read);
        Some(read)
    }

    /// Writes bytes durably without a command, to prepare a unit before the lab starts. Returns
    /// `false` if the unit does not exist or the write fails.
    pub fn poke(&mut self, lun: Lun, offset: u64, bytes: &[u8]) -> bool {
        let Some(store) = self.target.store_mut(lun) else {
            return false;
        };
        let written = store.write(offset, bytes).is_ok();
        store.sync();
        written
    }

    /// Like [`Self::poke`], but writes only to the cache.
    pub fn put(&mut self, lun: Lun, offset: u64, bytes: &[u8]) -> bool {
        let store = self.target.store_mut(lun);
        store.is_some_and(|store| store.write(offset, bytes).is_ok())
    }

    /// Lets an attached initiator outside the cluster take or clear a unit's reservation.
    pub fn intrude(&mut self, outsider: NexusId, lun: Lun, what: Intrusion) -> Outcome {
        if !self.powered || !self.target.is_attached(outsider) {
            return Outcome::PathLost;
        }
        let response = self.target.intrude(outsider, lun, what);
        self.fulfil(response).outcome(Vec::new())
    }
}

impl Target<MemoryStore> {
    /// Takes the stores, which survive a power loss.
    fn take_stores(&mut self) -> Vec<MemoryStore> {
        let luns: Vec<Lun> = self.config.units.iter().map(|unit| unit.lun).collect();
        luns.into_iter()
            .filter_map(|lun| self.store_mut(lun).map(std::mem::take))
            .collect()
    }
}
