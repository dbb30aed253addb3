//! The SCSI-3 target as a state machine without I/O: logical units, persistent reservations, block
//! commands, unit attentions, task management and power loss.
//!
//! The simulator and `looksalive target` run the same code. Start reading at [`Target::execute`]. A
//! [`Store`] keeps the blocks, an [`Obligation`] says what must be durable before a status is sent,
//! and a [`Connection`] handles iSCSI. The caller models delays. Sources: SPC-4, SBC-4 and SAM-5.

mod array;
mod attention;
mod config;
mod connection;
mod device;
mod fault;
mod nexus;
mod outsider;
mod reservation;
mod response;
mod store;
mod target;
mod task;
mod unit;

pub use array::{Array, Holding, ReservationState};
pub use attention::Attention;
pub use config::{Config, ConfigError, PORTS_MAX, PortId, UNITS_MAX, UnitConfig};
pub use connection::{Closed, Connection, Portal, Progress, SaveFailed, Vault};
pub use fault::{BAD_RANGES_MAX, Fault};
pub use nexus::NEXUSES_MAX;
pub use outsider::{Intrusion, OUTSIDER_KEY};
pub use reservation::REGISTRANTS_MAX;
pub use reservation::image::ImageError;
pub use response::{Obligation, Response};
pub use store::{Extent, Fate, MemoryStore, Store, StoreError, UNSYNCED_MAX, Unsynced};
pub use target::{Request, Target};
pub use task::{Function, TaskTag};
