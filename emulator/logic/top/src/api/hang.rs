//! What a machine does with a cluster service that hangs: the cluster's properties that its network
//! driver, which watches the service, goes by.
//!
//! Facts: reference section 1.5 (ClusSvcHangTimeout, HangRecoveryAction). The shells act on it,
//! because a service that hangs decides nothing.

use std::time::Duration;

use base::{Feature, Generation};
use middle::database::Hive;
use middle::settings::functional_level;

use super::property::{Form, Property, Unset};

/// How long the service may hang, under its name of the generation.
pub(super) const TIMEOUT: &str = "ClusSvcHangTimeout";
/// That name up to 2008 R2.
pub(super) const TIMEOUT_BEFORE_2012: &str = "ClusSvcHeartbeatTimeout";
/// What happens then.
pub(super) const ACTION: &str = "HangRecoveryAction";

/// HangRecoveryAction up to the last action that a generation knows.
pub(super) const fn recovery(max: u32) -> Property {
    let form = Form::Dword {
        min: 0,
        max,
        also: max,
    };
    Property::of(ACTION, form, Unset::Of(|d| d.hang_recovery_action))
}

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
            older if older.has(Feature::HeartbeatTimeoutProperty) => TIMEOUT_BEFORE_2012,
            _ => TIMEOUT,
        };
        let defaults = generation.defaults();
        let timeout = hive
            .dword("", name)
            .map(|seconds| Duration::from_secs(seconds.into()));
        let action = hive.dword("", ACTION);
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
