//! The program's labs of processes and its iSCSI target. Tests that need a harness of their own are
//! in `machines`.

mod damages;
mod help;
mod local;
mod target;
