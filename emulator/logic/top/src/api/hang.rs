//! The cluster properties that tell a machine's network driver how to handle a hung cluster
//! service.
//!
//! Facts: reference section 1.5 (ClusSvcHangTimeout, HangRecoveryAction). The code that runs the
//! node (the simulator or the real runtime) applies the policy, because a hung service cannot.

use std::time::Duration;

use base::property::{HANG_ACTION, HANG_TIMEOUT, HANG_TIMEOUT_BEFORE_2012};
use base::{Feature, Generation};
use middle::database::Hive;
use middle::settings::functional_level;

/// The action taken when the service hangs (HangRecoveryAction).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HangRecovery {
    /// No action (0), or a break into a debugger that is never continued (5).
    Nothing,
    /// An event is logged (1).
    Log,
    /// The process is killed (2), maybe after a dump (6).
    KillService,
    /// The machine stops with a bug check (3 and 4).
    StopMachine,
}

/// The hang timeout of the cluster service, and the action taken when it expires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HangPolicy {
    /// The longest hang before the action is taken.
    pub timeout: Duration,
    /// The action.
    pub recovery: HangRecovery,
}

impl HangPolicy {
    /// Reads the policy from a node's cluster database. `generation` applies if the database has no
    /// functional level.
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
