//! The response to a command.

use scsi::{Lun, Outcome, Sense, SenseKey, Status, asc};

use crate::reservation::Refusal;
use crate::store::StoreError;

/// The work that the caller must finish before it sends a status, so that no acknowledged state can
/// be lost.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub enum Obligation {
    /// Nothing: the status may be sent at once.
    #[default]
    None,
    /// Make all writes of the unit so far durable first.
    Sync(Lun),
    /// Wait until the unit's sanitize has ended, then ask [`crate::Target::sanitized`].
    Sanitize(Lun),
    /// Replace the unit's saved reservations by this record first, atomically and durably; an
    /// empty record means that nothing is to survive.
    Save(Lun, Vec<u8>),
}

/// The response to a command, without its data.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Response {
    /// The status.
    pub status: Status,
    /// The sense data of CHECK CONDITION.
    pub sense: Option<Sense>,
    /// Whether the sense data goes out in descriptor format (D_SENSE).
    pub descriptor_sense: bool,
    /// What must be done before the status is sent.
    pub obligation: Obligation,
}

impl Response {
    pub(crate) const GOOD: Self = Self::with_status(Status::Good);

    pub(crate) const fn with_status(status: Status) -> Self {
        Self {
            status,
            sense: None,
            descriptor_sense: false,
            obligation: Obligation::None,
        }
    }

    pub(crate) const fn check(sense: Sense) -> Self {
        Self {
            status: Status::CheckCondition,
            sense: Some(sense),
            descriptor_sense: false,
            obligation: Obligation::None,
        }
    }

    /// Returns the response for a failed sync.
    pub fn sync_failed(error: StoreError) -> Self {
        Self::check(crate::unit::medium_sense(error))
    }

    /// Returns the response for a failure to save the reservations.
    pub(crate) fn save_failed() -> Self {
        Self::check(Sense::new(
            SenseKey::HardwareError,
            asc::INTERNAL_TARGET_FAILURE,
        ))
    }

    /// Encodes the sense data, if any.
    pub fn sense_bytes(&self) -> Vec<u8> {
        match &self.sense {
            Some(sense) if self.descriptor_sense => sense.to_descriptor(),
            Some(sense) => sense.to_fixed().to_vec(),
            None => Vec::new(),
        }
    }

    /// Converts the response to the initiator's result.
    pub fn outcome(self, data_in: Vec<u8>) -> Outcome {
        Outcome::from_parts(self.status, self.sense, data_in)
    }
}

impl From<Refusal> for Response {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::Conflict => Self::with_status(Status::ReservationConflict),
            Refusal::Check(sense) => Self::check(sense),
        }
    }
}
