//! Labs of real processes, driven by the commands that people use. They take the time that they
//! take: heartbeats are short, so that it is little.

#[path = "local/administered.rs"]
mod administered;
#[path = "local/agreement.rs"]
mod agreement;
#[path = "local/bench.rs"]
mod bench;
#[path = "local/broken.rs"]
mod broken;
#[path = "local/checked.rs"]
mod checked;
#[path = "local/clean.rs"]
mod clean;
#[path = "local/commands.rs"]
mod commands;
#[path = "local/completed.rs"]
mod completed;
#[path = "local/daemons.rs"]
mod daemons;
#[path = "local/driven.rs"]
mod driven;
#[path = "local/killed.rs"]
mod killed;
#[path = "local/logged.rs"]
mod logged;
#[path = "local/played.rs"]
mod played;
#[path = "local/plug_ins.rs"]
mod plug_ins;
#[path = "local/programs.rs"]
mod programs;
#[path = "local/random.rs"]
mod random;
#[path = "local/software.rs"]
#[expect(dead_code, reason = "shared with the tests that need root")]
mod software;
#[path = "local/targets.rs"]
mod targets;
#[path = "local/versions.rs"]
mod versions;
