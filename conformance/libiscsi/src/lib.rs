//! iSCSI sessions through libiscsi, a third-party initiator that is loaded at run time. Start
//! reading at [`InitiatorSession`].
//!
//! The conformance suite uses it so that the emulator's target is not tested by the emulator's own
//! initiator. The library is not needed to build: its functions and task layouts come from bindings
//! that `generate` made, one for each known layout. The caller interprets the SCSI bytes.

mod library;
mod session;

#[allow(
    unsafe_code,
    unsafe_op_in_unsafe_fn,
    unreachable_pub,
    missing_debug_implementations,
    non_camel_case_types,
    non_snake_case,
    non_upper_case_globals,
    dead_code,
    clippy::all,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    clippy::undocumented_unsafe_blocks,
    clippy::use_self,
    reason = "generated"
)]
mod generated {
    pub mod v1_19;
    pub mod v1_20;
}

pub use library::{Library, LoadError};
pub use session::{Answer, Error, Function, InitiatorSession, Login};
