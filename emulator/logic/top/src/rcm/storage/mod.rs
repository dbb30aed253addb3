//! Disks, shared volumes and the witness, which no resource host runs.

pub(super) mod devices;
pub(super) mod mount;
pub(super) mod replicated;
pub(super) mod volumes;
pub(super) mod witness;
