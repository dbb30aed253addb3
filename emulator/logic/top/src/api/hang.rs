//! What a machine does with a cluster service that hangs: the cluster's properties that its network
//! driver, which watches the service, goes by.
//!
//! Facts: reference section 1.5 (ClusSvcHangTimeout, HangRecoveryAction). The shells act on it,
//! because a service that hangs decides nothing.

use std::time::Duration;

use base::property::{HANG_ACTION, HANG_TIMEOUT, HANG_TIMEOUT_BEFORE_2012};
use base::{Feature, Generation};
use middle::database::Hive;
use middle::settings::functional_level;

/// What is done about it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HangRecovery {
    /// Nothing (0), or a debugger that nobody continues (5).
    Nothing,
    /// An event is logged (1).
    Log,
    /// The process is killed (2), maybe after a dump (6).
    KillService,
    /// The machine stops with a bug check (3 and 4).
    StopMachine,
}

/// How long a service may hang on a machine, and what is done then.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HangPolicy {
    /// The longest hang before the action is taken.
    pub timeout: Duration,
    /// What is done.
    pub recovery: HangRecovery,
}

impl HangPolicy {
    /// Reads what the cluster database of a node has of it; `generation` counts where that names
    /// no functional level.
    #[must_use]
    pub fn read(hive: &Hive, generation: Generation) -> Self {
        let generation = functional_level(hive).unwrap_or(generation);
        let name = match generation {
            older if older.has(Feature::HeartbeatTimeoutProperty) => HANG_TIMEOUT_BEFORE_2012,
            _ => HANG_TIMEOUT,
        };
        let defaults = generation.defaults();
        let timeout = hive
            .dword("", name)
            .map(|seconds| Duration::from_secs(seconds.into()));
        let action = hive.dword("", HANG_ACTION);
        Self {
            timeout: timeout.unwrap_or(defaults.hang_timeout),
            recovery: match action.unwrap_or(defaults.hang_recovery_action) {
                1 => HangRecovery::Log,
                2 | 6 => HangRecovery::KillService,
                3 | 4 => HangRecovery::StopMachine,
                _ => HangRecovery::Nothing,
            },
        }
    }
}
