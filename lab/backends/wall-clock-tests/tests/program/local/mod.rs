//! Labs of real processes, driven by the commands that people use. They take the time that they
//! take: heartbeats are short, so that it is little.

mod administered;
mod agreement;
pub(crate) mod bench;
mod broken;
mod checked;
mod clean;
mod commands;
mod completed;
mod daemons;
mod defaults;
mod driven;
pub(crate) mod kept;
mod killed;
mod logged;
mod overloaded;
mod played;
mod plug_ins;
mod programs;
mod random;
mod secrets;
#[expect(dead_code, reason = "shared with the tests that need root")]
mod software;
mod targets;
mod temporary;
mod updates;
