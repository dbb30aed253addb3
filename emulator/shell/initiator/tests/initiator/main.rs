//! The integration tests of the iSCSI initiator.

mod path;
mod refusal;
