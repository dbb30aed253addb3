//! The result of a command, as its initiator sees it.

use crate::sense::Sense;

/// A SCSI status byte (SAM-5 5.3.1).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum Status {
    /// The command succeeded.
    Good = 0x00,
    /// The command failed or has a condition to report. Sense data follows.
    CheckCondition = 0x02,
    /// A condition was met; for PRE-FETCH, all blocks fit in the cache.
    ConditionMet = 0x04,
    /// Try again later.
    Busy = 0x08,
    /// Another nexus holds a conflicting reservation. There is no sense data and no effect.
    ReservationConflict = 0x18,
    /// The unit's queue is full.
    TaskSetFull = 0x28,
    /// Another nexus aborted the command, and the unit is set to report that (TAS = 1).
    TaskAborted = 0x40,
}

impl Status {
    /// Decodes a status byte.
    pub fn from_byte(byte: u8) -> Option<Self> {
        Some(match byte {
            0x00 => Self::Good,
            0x02 => Self::CheckCondition,
            0x04 => Self::ConditionMet,
            0x08 => Self::Busy,
            0x18 => Self::ReservationConflict,
            0x28 => Self::TaskSetFull,
            0x40 => Self::TaskAborted,
            _ => return None,
        })
    }
}

/// The result of a command. Each command sent has exactly one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// The command succeeded, with its data if it returns any.
    Good(Vec<u8>),
    /// Refused because of a reservation. Nothing was transferred or changed.
    ReservationConflict,
    /// Refused, failed or interrupted by a unit attention.
    CheckCondition(Sense),
    /// The unit cannot take the command now; nothing was done.
    Busy,
    /// The unit's queue is full; nothing was done.
    TaskSetFull,
    /// Aborted on behalf of another nexus. It may or may not have been carried out.
    TaskAborted,
    /// The path was lost before a response arrived. The command may or may not have run.
    PathLost,
    /// The command waited in the initiator while the unit was out of reach, and the unit is back.
    /// The command may have run before that pause, but was not sent after it.
    PathRestored,
}

/// Formats the result as the last clause of an error message.
impl std::fmt::Display for Outcome {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Good(_) => f.write_str("done"),
            Self::ReservationConflict => f.write_str("someone else has reserved it"),
            Self::CheckCondition(sense) => sense.additional.fmt(f),
            Self::PathRestored => f.write_str("its path was interrupted"),
            Self::Busy => f.write_str("it is busy"),
            Self::TaskSetFull => f.write_str("its queue is full"),
            Self::TaskAborted => f.write_str("the command was aborted"),
            Self::PathLost => f.write_str("the path is lost"),
        }
    }
}

impl Outcome {
    /// Builds the result from a status, sense data and data. CHECK CONDITION without sense data is
    /// reported as an aborted command.
    pub fn from_parts(status: Status, sense: Option<Sense>, data_in: Vec<u8>) -> Self {
        match status {
            Status::Good | Status::ConditionMet => Self::Good(data_in),
            Status::CheckCondition => Self::CheckCondition(sense.unwrap_or(Sense::UNKNOWN)),
            Status::Busy => Self::Busy,
            Status::ReservationConflict => Self::ReservationConflict,
            Status::TaskSetFull => Self::TaskSetFull,
            Status::TaskAborted => Self::TaskAborted,
        }
    }

    /// Returns the data if the command succeeded.
    pub fn good(&self) -> Option<&[u8]> {
        match self {
            Self::Good(data) => Some(data),
            _ => None,
        }
    }

    /// Returns whether this is a unit attention. The command did not run and should be retried.
    pub fn is_unit_attention(&self) -> bool {
        matches!(self, Self::CheckCondition(sense) if sense.is_unit_attention())
    }

    /// Returns whether the unit does not support the operation code.
    pub fn is_invalid_operation(&self) -> bool {
        let unknown = crate::sense::asc::INVALID_OPERATION_CODE;
        matches!(self, Self::CheckCondition(sense) if sense.additional == unknown)
    }
}
