//! The types and encodings of SCSI and iSCSI: commands, results, sense data, reservation parameter
//! lists and identifiers. Start reading at [`Command`] and [`Outcome`].
//!
//! Serves DISK-1 and DISK-2 by SPC-4 (PERSISTENT RESERVE IN and OUT) and RFC 7143. The `target`
//! crate implements a logical unit's behaviour, and the cluster disk driver decides which commands
//! a node sends.

mod bytes;
pub mod cdb;
mod command;
mod identity;
pub mod iscsi;
mod outcome;
pub mod pr;
mod sense;

pub use bytes::{Malformed, be16, be32, be64};
pub use cdb::Cdb;
pub use command::{Capacity, Command};
pub use identity::{InitiatorPort, Isid, Lun, NexusId, TargetPort, TransportId, TransportIdError};
pub use outcome::{Outcome, Status};
pub use pr::{ReservationKey, ReservationType};
pub use sense::{Additional, Sense, SenseKey, asc};
