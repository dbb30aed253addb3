//! The run state of a machine of a lab.

/// The run state of a member's machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RunState {
    /// The machine is off.
    Off,
    /// The machine runs, the cluster service does not.
    Stopped,
    /// The cluster service runs.
    Running,
    /// The machine is frozen with the cluster service on it.
    Frozen,
}
