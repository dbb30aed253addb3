//! The permissions and settings of a run on a disk array.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use crate::transcript::Transcript;

/// The settings of a run on a disk array. The default only reads.
#[derive(Debug, Clone, Default)]
pub struct Options {
    /// Whether the run may register keys and write one scratch block, which it restores afterwards.
    pub may_write: bool,
    /// Whether SPC cases may reset the whole target, which disturbs its other LUNs.
    pub may_reset_target: bool,
    /// Serial numbers of LUNs that are tested even if they hold data or foreign keys.
    pub serials: Vec<String>,
    /// The folder for locks, and for copies of blocks that must survive `kill -9`.
    pub folder: PathBuf,
    /// The timing of disk arbitration.
    pub timing: Timing,
    /// The controller failover that the Windows profile tests, if any.
    pub controller_failover: Option<ControllerFailover>,
    /// The log of commands and replies.
    pub transcript: Transcript,
    /// Set this to stop the run; it restores the LUN and returns.
    pub interrupt: Arc<AtomicBool>,
}

/// A failover of the array's controller, which the user causes.
#[derive(Clone)]
pub struct ControllerFailover {
    /// Causes it; an error says why it has not.
    pub trigger: Arc<dyn Fn() -> Result<(), String> + Send + Sync>,
    /// The longest pause that the hosts' disk driver waits for.
    pub disk_timeout: Duration,
}

impl std::fmt::Debug for ControllerFailover {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ControllerFailover").finish_non_exhaustive()
    }
}

/// The timing of disk arbitration. Only looksalive's own tests change it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timing {
    /// How long an owner waits between checks of its disk; a challenger waits twice as long.
    pub interval: Duration,
    /// The time limit for a reply, and for an owner's defence of its disk: what is left of the
    /// challenger's wait after one `interval`.
    pub limit: Duration,
}

impl Default for Timing {
    /// Returns the timing of Windows: DiskArbInterval is 3 s (MS-CSVP), and Server 2022 is reported
    /// to wait 6 s as a challenger.
    fn default() -> Self {
        Self {
            interval: Duration::from_secs(3),
            limit: Duration::from_secs(3),
        }
    }
}
