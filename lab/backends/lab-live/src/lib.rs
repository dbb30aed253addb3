//! The orchestrator: labs that run in real time on this computer, as processes or as containers.
//!
//! A lab file becomes a folder, a fabric (the software switch), and iSCSI targets and cluster
//! nodes, each on a machine of its own. The same scenarios run on them as in the simulator, with
//! the same checks. Whatever a lab creates outside its folder is first written to its ledger (a
//! file that lists things to remove), so that the leftovers of a killed lab can be removed. This
//! crate makes no cluster decisions and checks no expectations. Start with [`Live`], the running
//! lab, and [`serve`], its daemon.
//!
//! Machines are processes (`local`) or containers (`docker`), and `boot` runs their own commands.
//! `kept` stops, saves and restores labs (decisions 0113 and 0125), and `overlays` stores the
//! files of their machines on `local`. `ports` publishes ports, `mounts` mounts clustered and own
//! disks, `external` prepares arrays that are not ours, and `capture` records frames.

mod binds;
mod boot;
mod capacity;
mod capture;
mod cgroup;
pub mod chap;
pub mod cluster_exe;
mod daemon;
pub mod docker;
mod env_files;
mod error;
mod external;
mod folder;
mod gate;
mod hash;
mod holder;
pub mod kept;
mod ledger;
mod live;
mod load;
mod local;
mod machine;
mod mounts;
mod nic_start;
mod overlays;
pub mod parity;
mod part_logs;
mod ports;
mod programs;
mod remove;
pub mod requirements;
mod shared_memory;
mod start;
mod wanted;

pub use admin_server::access::{Uid, client, kept_root, root, roots};
pub use capacity::Capacity;
pub use capture::Capture;
pub use daemon::{NotStarted, Recorder, Startup, serve};
pub use env_files::{variables_in_files, variables_of_machines};
pub use error::LabError;
pub use folder::LabFolder;
pub use gate::{before_end, take_all_down};
pub use live::{Backend, Live, LiveOptions, ask_to_stop};
pub use nic_start::{NicStart, UnknownMachine};
pub use part_logs::{copy_log, follow_log};
pub use remove::{Collected, Removed, collect, remove};
pub use start::{NodeStart, UnknownNode};
