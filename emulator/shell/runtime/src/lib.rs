//! Runs one cluster node as a process: a driver (the event loop) around the node's logic, and ports
//! (the modules that do the I/O). Start reading at [`run`].
//!
//! The node's logic is the same that the simulator runs. One task owns it, and the ports make no
//! decisions: datagrams and requests to the witness share go over a Unix socket to the fabric (the
//! lab's software switch), the database is files with real syncs, clustered disks are reached by
//! the node's iSCSI initiator, resource hosts are child processes, a server service offers the
//! shares of virtual servers, administrators connect over a Unix socket, and telemetry goes to
//! standard output. Restarting a node that has exited is left to the service control manager.
//!
//! `mounts` is the FUSE file below a mounted disk, and `volumes` shows shared volumes as folders.

mod between;
mod clock;
pub mod control;
mod database;
mod disks;
mod driver;
pub mod fabric;
mod hosts;
mod incarnation;
mod logons;
pub mod mounts;
mod options;
mod server;
pub mod stream;
pub mod telemetry;
pub mod volumes;

pub use between::Interceptor;
pub use clock::Clock;
pub use driver::{run, run_behind};
pub use options::{DiskPath, INITIATOR_NAME, MountOptions, Options, ServerOptions, initiator_port};
