//! The virtual world: a clock, disks and machines that play a lab from one seed.
//!
//! A second shell around the very same node: it performs effects in virtual time and breaks
//! whatever the shell's contract allows to break. Decides nothing that a node decides.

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

use file::model::Lab;
use plan::{Plan, PlanError};
use play::report::RunReport;

pub use service::Service;
pub use world::{Options, World};

/// A lab in the virtual world.
pub type Session = play::Session<World>;

/// Builds the world of a lab; its machines start at once.
///
/// # Errors
/// What the lab file may say and this version cannot build.
pub fn open(lab: Lab, options: Options) -> Result<Session, PlanError> {
    let world = World::new(Plan::new(&lab)?, options.for_lab(&lab));
    Ok(Session::on(lab, world, options.seed))
}

/// Plays a lab with a seed.
///
/// # Errors
/// What the lab file may say and this version cannot build.
pub fn play(lab: &Lab, options: Options) -> Result<RunReport, PlanError> {
    let mut session = open(lab.clone(), options)?;
    Ok(play::play_in(&mut session, options.seed, &mut |_| {}))
}
