//! Plays the scenario of a lab on a [`Stage`] and judges what comes of it.
//!
//! Simulator and real labs are stages; both are driven with the same words and judged by the same
//! checkers, observations and expectations.

mod applications;
pub mod checkers;
pub mod cluster_log;
mod database_text;
pub mod description;
mod fault_domains;
mod faults;
mod inspect;
pub mod log;
mod machine_state;
mod machines;
pub mod memory;
pub mod observation;
pub mod operation;
mod player;
mod products;
pub mod report;
pub mod session;
pub mod shell;
pub mod snapshot;
pub mod stage;
pub mod story;
pub mod words;
pub mod workload;

pub use applications::Applications;
pub use faults::{Backup, Breakable, Standing};
pub use inspect::{Inspect, MachineSeen};
pub use machine_state::MachineState;
pub use machines::{Due, Machines};
pub use node::Picture;
pub use player::{
    Act, Acts, Answered, Asking, Attempt, Expecting, Nobody, Pupil, ahead, is_disruptive, picture,
    play_in, play_lesson, play_watched, play_with, prepare, status_messages,
};
pub use products::update_products;
pub use session::Session;
pub use stage::{Asked, Stage, Stop, Unable};
pub use top::api::AdminCommand;
pub use top::eventlog::EventRecord;
pub use top::rcm::is_elsewhere;
pub use top::rcm::model::CORE_GROUP;
