//! The state and the rules that a lab has on every [`Backend`]: the simulator, or real processes.
//!
//! - [`backend`] has the interface, and the state that all backends share.
//! - [`machines`], [`faults`], [`io_hold`] and [`requests`] are the rules that change that state.
//! - [`observation`] reads the ground truth, [`serving`] says whether a client gets an answer, and
//!   [`checkers`] hold the invariants.
//! - [`log`] is what has happened, and [`words`] says it in English. [`doubts`] are the rules
//!   without a source.
//! - [`shell`] and [`crash`] are what only a backend with real programs offers, and [`trouble`] is
//!   what the computer can do to such a backend.

mod applications;
pub mod backend;
pub mod checkers;
pub mod crash;
pub mod doubts;
pub mod faults;
pub mod io_hold;
pub mod log;
pub mod lookup;
mod machine_state;
pub mod machines;
pub mod memory;
pub mod millis;
pub mod observation;
mod products;
pub mod requests;
pub mod serving;
pub mod shell;
pub mod trouble;
pub mod words;

pub use applications::{Applications, LostFile, OwnFiles, PowerLoss, ProgramFailure};
pub use backend::{Backend, LabState, MachineSeen, Stop, Unable};
pub use machine_state::{Due, MachineState};
pub use node::NodeSnapshot;
pub use products::update_products;
pub use top::api::AdminCommand;
pub use top::eventlog::EventRecord;
pub use top::rcm::is_elsewhere;
pub use top::rcm::model::CORE_GROUP;
