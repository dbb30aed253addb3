//! Runs the whole scenario of a lab, and gives the verdict. Start with [`play_in`].
//!
//! The player takes the steps in order, watches expectations, runs drills, and grades lessons and
//! tickets. [`workload`] has the clients that ask the cluster meanwhile.

mod player;
mod ticket;
pub mod workload;

pub use player::{
    Attempt, Downtime, Expecting, History, Nobody, Played, PosedQuestion, Pupil, RoleOutage,
    Watcher, ahead, picture, play_in, play_lesson, play_on, play_shown, play_watched, prepare,
};
pub use ticket::OpenTicket;
