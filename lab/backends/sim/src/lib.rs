//! The simulator: a virtual clock, disks and machines that run a lab deterministically from one
//! seed.
//!
//! Like the real-time runtime, it wraps the node logic, which does no I/O itself. It performs the
//! I/O that nodes request in virtual time, injects every failure that the node logic must expect
//! from its runtime, and makes no cluster decisions. Start with [`world`] for the event loop, and
//! [`swarm`] for runs with random faults.

pub mod cost;
mod disk;
mod files;
mod hosts;
mod queue;
mod service;
pub mod shape;
pub mod storage;
pub mod swarm;
pub mod trace;
pub mod world;

use lab_file::model::Lab;
use lab_plan::{Plan, PlanError};
use lab_report::report::RunReport;

pub use service::Service;
pub use world::{Options, World};

/// A lab in the simulator.
pub type Session = lab_session::Session<World>;

/// Builds the world of a lab; its machines start at once.
///
/// # Errors
/// The lab file is valid, but describes something that this version cannot build.
pub fn open(lab: Lab, options: Options) -> Result<Session, PlanError> {
    let world = World::new(Plan::new(&lab)?, options.for_lab(&lab));
    Ok(Session::on(lab, world, options.seed))
}

/// Plays a lab with a seed.
///
/// # Errors
/// The lab file is valid, but describes something that this version cannot build.
pub fn play(lab: &Lab, options: Options) -> Result<RunReport, PlanError> {
    let mut session = open(lab.clone(), options)?;
    Ok(lab_player::play_in(&mut session, options.seed, &mut |_| {}))
}
