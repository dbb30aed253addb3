//! The environment of a lab's nodes, shared by all backends: networks and their faults, the witness
//! share, Active Directory and DNS, scripted resource faults, models of SQL Server, Hyper-V and
//! Storage Spaces Direct, and the initial contents of disks. Start at [`Fault`], [`net::Networks`]
//! and [`outside::Outside`].
//!
//! Everything here is a plain value. The simulator drives it with virtual time, real labs with the
//! wall clock.

pub mod clock;
pub mod contents;
pub mod damage;
mod fault;
pub mod files;
pub mod flags;
mod machine;
pub mod names;
pub mod net;
pub mod outside;
pub mod products;
pub mod script;
pub mod share;
pub mod storage;
pub mod tap;
pub mod volumes;

pub use fault::{Fault, FaultId, MachineFault};
pub use machine::RunState;
pub use top::restype::Check;
