//! What is around the nodes of a lab, alike for every backend: networks and their faults, the
//! witness share, names, scripts of resources, machines, disks as setup leaves them.
//!
//! Everything here is a plain value. The simulator moves it with its own clock, real labs with that
//! of the wall.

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
