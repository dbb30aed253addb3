//! Runs the scenario of a lab on a [`Backend`] and checks the result.
//!
//! The simulator and real-time labs are backends, and share the same steps, checkers, observations
//! and expectations. Start with [`backend`] for that interface, [`Session`] for single steps, and
//! [`play_in`] for a whole run.

mod applications;
mod assumed;
pub mod backend;
pub mod checkers;
pub mod claims;
pub mod cluster_log;
pub mod crash;
mod database_text;
pub mod description;
pub mod down;
mod fault_domains;
pub mod faults;
pub mod io_hold;
pub mod log;
pub mod lookup;
mod machine_state;
pub mod machines;
pub mod memory;
pub mod millis;
pub mod observation;
pub mod operation;
mod player;
mod products;
pub mod random;
pub mod recovery;
pub mod report;
pub mod requests;
pub mod serving;
pub mod session;
mod settling;
pub mod shell;
pub mod state_dump;
pub mod statistics;
pub mod story;
pub mod summary;
mod target;
pub mod words;
pub mod workload;

pub use applications::{Applications, LostFile, OwnFiles, PowerLoss, ProgramFailure};
pub use assumed::assumed_part;
pub use backend::{Backend, LabState, MachineSeen, Stop, Unable};
pub use machine_state::{Due, MachineState};
pub use node::NodeSnapshot;
pub use player::{
    Act, Acts, Asking, Attempt, Downtime, Expecting, Nobody, OpenTicket, Played, Pupil, RoleOutage,
    Watcher, ahead, picture, play_in, play_lesson, play_on, play_until, play_watched, play_with,
    prepare,
};
pub use products::update_products;
pub use session::Session;
pub use settling::Rest;
pub use target::{ClusterUnderTest, Workstation};
pub use top::api::AdminCommand;
pub use top::eventlog::EventRecord;
pub use top::rcm::is_elsewhere;
pub use top::rcm::model::CORE_GROUP;
