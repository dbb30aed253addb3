//! Injected interference by an initiator outside the cluster, which takes or clears a reservation.

use scsi::pr::Out;
use scsi::{Command, Lun, NexusId, ReservationKey, ReservationType, asc};

use crate::response::Response;
use crate::store::Store;
use crate::target::{Request, Target};
use crate::task::Function;

/// The action of an outside initiator.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Intrusion {
    /// Takes the reservation away from its holder: by PREEMPT, or as [`Intrusion::Reserve`] where
    /// the holder has a reservation of SPC-2, which PERSISTENT RESERVE OUT cannot touch.
    Preempt,
    /// Resets the unit and reserves it, as SPC-2 has it.
    Reserve,
    /// Clears the reservation and all registrations.
    Clear,
}

/// The key that outsiders register with.
pub const OUTSIDER_KEY: ReservationKey = match ReservationKey::new(0x6f75_7473_6964_6572) {
    Some(key) => key,
    None => unreachable!(),
};

/// A bound above the number of unit attentions that can be pending for a nexus.
const ATTENTIONS_MAX: usize = 16;

impl<S: Store> Target<S> {
    /// Lets the attached `outsider` register and then perform `what`. The response's `obligation`
    /// (the state to save before the status is sent) covers both commands.
    pub fn intrude(&mut self, outsider: NexusId, lun: Lun, what: Intrusion) -> Response {
        let reservation_state = self.reservation_state(lun);
        if what == Intrusion::Reserve || reservation_state.reserved_by.is_some() {
            return self.reset_and_reserve(outsider, lun, what);
        }
        let key = OUTSIDER_KEY;
        // Keep the unit's APTPL setting.
        let persist = self
            .unit(Some(lun))
            .is_some_and(|unit| unit.reservations.persist);
        let register = Out {
            aptpl: persist,
            ..Out::register_and_ignore(Some(key))
        };
        let held = reservation_state
            .kind
            .unwrap_or(ReservationType::WriteExclusiveRegistrantsOnly);
        let holder = reservation_state
            .registrations
            .iter()
            .find(|it| it.is_holder)
            .map(|it| it.key);
        let victim = holder.filter(|_| !held.is_all_registrants());
        let registered = self.insist(outsider, lun, &register);
        if registered.status != scsi::Status::Good {
            return registered;
        }
        match what {
            Intrusion::Clear => self.insist(outsider, lun, &Out::clear(key)),
            Intrusion::Preempt | Intrusion::Reserve => {
                self.insist(outsider, lun, &Out::preempt(key, victim, held))
            }
        }
    }

    /// Resets the unit, which clears an SPC-2 reservation, and reserves it unless `what` only
    /// clears.
    fn reset_and_reserve(&mut self, outsider: NexusId, lun: Lun, what: Intrusion) -> Response {
        self.manage(outsider, Function::LogicalUnitReset(lun));
        let next = match what {
            Intrusion::Clear => Command::TestUnitReady,
            Intrusion::Preempt | Intrusion::Reserve => Command::Reserve6,
        };
        self.insist_on(outsider, lun, next.cdb().as_bytes(), &[])
    }

    /// Sends a command, and retries it after each unit attention.
    fn insist(&mut self, nexus: NexusId, lun: Lun, out: &Out) -> Response {
        self.insist_on(nexus, lun, out.cdb().as_bytes(), &out.data_out())
    }

    fn insist_on(&mut self, nexus: NexusId, lun: Lun, cdb: &[u8], data_out: &[u8]) -> Response {
        let offered = data_out.len() as u64;
        for _ in 0..ATTENTIONS_MAX {
            let request = Request {
                nexus,
                lun: Some(lun),
                cdb,
                data_out,
                offered,
            };
            let response = self.execute(request, &mut Vec::new());
            if !response
                .sense
                .is_some_and(|sense| sense.is_unit_attention())
            {
                return response;
            }
        }
        Response::check(scsi::Sense::attention(asc::POWER_ON_OR_RESET))
    }
}
