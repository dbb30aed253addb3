//! Sessions with the nodes of a real cluster, over SSH or by PowerShell remoting.
//!
//! Each session has an [`Agent`] on its node, which runs one command for each line of input.
//! [`Sessions`] opens them on demand; start reading there. The audit fetches listings through a
//! [`Reader`], and the crate `real-cluster` sends the commands of conformance cases.

mod agent;
mod diagnosis;
mod discovery;
mod link;
mod pool;
pub mod powershell;
mod reader;
mod secrets;
pub mod transcript;
mod transport;

#[cfg(test)]
mod tests;

pub use agent::Agent;
pub use diagnosis::{Requirement, advice, connect_timeout};
pub use discovery::{THIS_NODE, discover, discover_stopped};
pub use link::{Answer, Link};
pub use pool::{Session, Sessions};
pub use reader::Reader;
pub use secrets::Secrets;
