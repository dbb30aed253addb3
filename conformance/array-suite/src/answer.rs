//! Expected SCSI responses, and their names from the standard for messages.

use std::fmt;

use libiscsi::Answer;

/// Status codes (SAM-5 5.3).
pub(super) const GOOD: u8 = 0;
pub(super) const RESERVATION_CONFLICT: u8 = 0x18;
const CHECK_CONDITION: u8 = 2;

/// Sense keys (SPC-4 4.5.6).
const NOT_READY: u8 = 2;
pub(super) const MEDIUM_ERROR: u8 = 3;
pub(super) const ILLEGAL_REQUEST: u8 = 5;
pub(super) const UNIT_ATTENTION: u8 = 6;

/// Additional sense codes with their qualifiers.
pub(super) const PARAMETER_LIST_LENGTH: u16 = 0x1a00;
pub(super) const INVALID_OPERATION_CODE: u16 = 0x2000;
pub(super) const INVALID_FIELD_IN_CDB: u16 = 0x2400;
pub(super) const INVALID_FIELD_IN_LIST: u16 = 0x2600;
pub(super) const INVALID_RELEASE: u16 = 0x2604;
pub(super) const RESERVATIONS_PREEMPTED: u16 = 0x2a03;
pub(super) const RESERVATIONS_RELEASED: u16 = 0x2a04;
pub(super) const REGISTRATIONS_PREEMPTED: u16 = 0x2a05;

/// An expected response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Want {
    /// GOOD.
    Good,
    /// RESERVATION CONFLICT.
    Conflict,
    /// ILLEGAL REQUEST with this additional sense code.
    Illegal(u16),
    /// ILLEGAL REQUEST, whatever the code.
    AnyIllegal,
    /// The sources disagree: RESERVATION CONFLICT or ILLEGAL REQUEST.
    ConflictOrIllegal,
    /// Anything but RESERVATION CONFLICT.
    NoConflict,
    /// Anything but GOOD.
    Failure,
}

impl Want {
    pub(super) fn takes(self, answer: &Answer) -> bool {
        let is_conflict = answer.status == RESERVATION_CONFLICT;
        let illegal = matches!(answer.sense, Some((ILLEGAL_REQUEST, _)));
        match self {
            Self::Good => answer.status == GOOD,
            Self::Conflict => is_conflict,
            Self::Illegal(code) => answer.sense == Some((ILLEGAL_REQUEST, code)),
            Self::AnyIllegal => illegal,
            Self::ConflictOrIllegal => is_conflict || illegal,
            Self::NoConflict => !is_conflict,
            Self::Failure => answer.status != GOOD,
        }
    }
}

impl fmt::Display for Want {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Good => f.write_str("GOOD"),
            Self::Conflict => f.write_str("RESERVATION CONFLICT"),
            Self::Illegal(code) => write!(
                f,
                "CHECK CONDITION {}{}",
                sense(ILLEGAL_REQUEST, *code),
                meaning(Some((ILLEGAL_REQUEST, *code)))
            ),
            Self::AnyIllegal => f.write_str("CHECK CONDITION with ILLEGAL REQUEST"),
            Self::ConflictOrIllegal => f.write_str("RESERVATION CONFLICT or ILLEGAL REQUEST"),
            Self::NoConflict => f.write_str("anything but RESERVATION CONFLICT"),
            Self::Failure => f.write_str("RESERVATION CONFLICT or another error"),
        }
    }
}

fn sense(key: u8, code: u16) -> String {
    format!("{key:X}/{}", additional(code))
}

fn additional(code: u16) -> String {
    format!("{:02X}/{:02X}", code >> 8, code & 0xff)
}

/// Formats the additional sense code of a unit attention, with its meaning.
pub(super) fn attention(code: u16) -> String {
    additional(code) + &meaning(Some((UNIT_ATTENTION, code)))
}

/// Formats a response's status and sense code.
pub(super) fn words(answer: &Answer) -> String {
    match (answer.status, answer.sense) {
        (GOOD, _) => "GOOD".to_owned(),
        (RESERVATION_CONFLICT, _) => "RESERVATION CONFLICT".to_owned(),
        (CHECK_CONDITION, Some((key, code))) => format!("CHECK CONDITION {}", sense(key, code)),
        (CHECK_CONDITION, None) => "CHECK CONDITION without sense data".to_owned(),
        (8, _) => "BUSY".to_owned(),
        (0x28, _) => "TASK SET FULL".to_owned(),
        (0x40, _) => "TASK ABORTED".to_owned(),
        (status, _) => format!("status {status:02X}h"),
    }
}

/// Formats a response like [`words`], with the meaning of common sense codes.
pub(super) fn explained(answer: &Answer) -> String {
    words(answer) + &meaning(answer.sense)
}

/// Returns the meaning of a sense code, in brackets after a space; empty if it is unknown.
fn meaning(sense: Option<(u8, u16)>) -> String {
    let meaning = match sense {
        Some((ILLEGAL_REQUEST, INVALID_OPERATION_CODE)) => "the command is not supported",
        Some((ILLEGAL_REQUEST, INVALID_FIELD_IN_CDB)) => "invalid field in CDB",
        Some((ILLEGAL_REQUEST, INVALID_FIELD_IN_LIST)) => "invalid field in parameter list",
        Some((ILLEGAL_REQUEST, PARAMETER_LIST_LENGTH)) => "parameter list length error",
        Some((ILLEGAL_REQUEST, INVALID_RELEASE)) => "invalid release of persistent reservation",
        Some((_, 0x2500)) => "logical unit not supported",
        Some((_, 0x2900..=0x2907)) => "power on, reset or loss of the nexus",
        Some((_, 0x4400)) => "internal target failure",
        Some((_, 0x5502)) => "insufficient reservation resources",
        Some((_, 0x5503)) => "insufficient resources",
        Some((_, 0x5504)) => "insufficient registration resources",
        Some((_, RESERVATIONS_PREEMPTED)) => "reservations preempted",
        Some((_, RESERVATIONS_RELEASED)) => "reservations released",
        Some((_, REGISTRATIONS_PREEMPTED)) => "registrations preempted",
        Some((ILLEGAL_REQUEST, _)) => "illegal request",
        Some((NOT_READY, _)) => "not ready",
        Some((MEDIUM_ERROR, _)) => "medium error",
        Some((4, _)) => "hardware error",
        Some((UNIT_ATTENTION, _)) => "unit attention",
        Some((7, _)) => "write protected",
        Some((0x0b, _)) => "aborted command",
        _ => return String::new(),
    };
    format!(" ({meaning})")
}

/// Returns whether the command should be retried shortly: BUSY, TASK SET FULL, becoming ready, or a
/// port that is changing its access state.
pub(super) fn is_busy(answer: &Answer) -> bool {
    matches!(answer.status, 8 | 0x28) || matches!(answer.sense, Some((NOT_READY, 0x0401 | 0x040a)))
}

/// Returns whether the target port is on standby or unavailable (ALUA).
pub(super) fn is_standby(answer: &Answer) -> bool {
    matches!(answer.sense, Some((NOT_READY, 0x040b | 0x040c)))
}

/// Returns whether the unit does not support the operation code.
pub(super) fn is_unknown(answer: &Answer) -> bool {
    answer.sense == Some((ILLEGAL_REQUEST, INVALID_OPERATION_CODE))
}
