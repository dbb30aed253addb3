//! Carries out single steps on a lab, and evaluates claims about it. Start with [`Session`].
//!
//! - [`session`] injects faults and sends operations, which [`operation`] then waits for.
//! - [`claims`] says whether a claim is true, false or unknown on a [`ClusterUnderTest`].
//! - [`Rest`] is how far the cluster has finished reacting, and [`recovery`] what must come back.
//! - [`description`] is the cluster as an administrator sees it.
//! - [`random`] draws steps.

pub mod claims;
pub mod description;
pub mod fault_domains;
pub mod operation;
pub mod random;
pub mod recovery;
pub mod session;
pub mod settling;
mod target;
mod unfit;

pub use session::Session;
pub use settling::Rest;
pub use target::{ClusterUnderTest, Workstation};
