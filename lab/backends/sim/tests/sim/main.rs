//! The integration tests of the simulator and of the scenario player on it.

mod balancers;
mod bytes;
mod clusters;
mod drills;
mod evidence;
mod oracle;
mod play;
mod published;
mod quorum_tables;
mod regressions;
mod scenarios;
mod sweep;
mod topologies;
mod touched;
mod words;
