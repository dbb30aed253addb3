//! One cluster node as a state machine without I/O.
//!
//! [`Node`] owns the managers of the `bottom`, `middle` and `top` crates, their shared facts, and
//! the router that delivers each manager's outputs to other managers. The simulator and the real
//! process drive the same type. Start reading at `machine.rs`; `route/mod.rs` has the router.
//!
//! After every call, drain [`Node::effects`], then wait until [`Node::deadline`] or the next event.

mod codec;
mod config;
mod effect;
mod event;
mod frame;
mod hung;
mod machine;
mod route;
mod snapshot;
mod tunnel;

pub use config::{NodeConfig, SetupDatabase};
pub use effect::Effect;
pub use event::Event;
pub use frame::{Frame, Payload};
pub use machine::Node;
pub use snapshot::{DatabaseVersion, NodeSnapshot};
