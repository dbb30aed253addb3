//! The error type of directory operations.

use rasn_ldap::ResultCode;

/// A failed operation: the LDAP result code, the Win32 status that clients look for, and a message.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{status:08X}: {what}")]
pub struct Refusal {
    /// Result code of the operation (RFC 4511 section 4.1.9).
    pub result: ResultCode,
    /// Win32 status, printed as eight hex digits in front (`winerror.h`).
    pub status: u32,
    /// The description of the failure, naming the object.
    pub what: String,
}

impl Refusal {
    pub(crate) fn new(result: ResultCode, status: u32, what: impl Into<String>) -> Self {
        let what = what.into();
        Self {
            result,
            status,
            what,
        }
    }

    /// Creates a refusal for a missing right.
    pub(crate) fn access(what: impl Into<String>) -> Self {
        Self::new(ResultCode::InsufficientAccessRights, 5, what)
    }

    /// Creates a refusal for an object that does not exist.
    pub(crate) fn no_object(what: impl Into<String>) -> Self {
        Self::new(ResultCode::NoSuchObject, 0x208d, what)
    }

    /// Creates a refusal for a value that breaks a rule of the schema or of accounts.
    pub(crate) fn constraint(status: u32, what: impl Into<String>) -> Self {
        Self::new(ResultCode::ConstraintViolation, status, what)
    }

    /// Creates an `unwillingToPerform` refusal.
    pub(crate) fn unwilling(status: u32, what: impl Into<String>) -> Self {
        Self::new(ResultCode::UnwillingToPerform, status, what)
    }
}
