//! The migration types of a virtual machine, and the control codes that announce a move to its
//! resource host.
//!
//! Source: reference section 16 (migration types). The control codes are our own.

use crate::NodeId;

/// Asks a virtual machine's resource whether it can move now; the input is [`Migration::input`].
pub const PREPARE_MOVE: u32 = 0x0160_1004;
/// Tells a virtual machine's resource that the coming stop is a graceful Offline, not a Terminate
/// or the end of its resource host.
pub const PREPARE_OFFLINE: u32 = 0x0160_1008;

/// What happens to the guest when its virtual machine moves (-MigrationType).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Migration {
    /// The guest keeps running.
    Live,
    /// The guest is saved and restored.
    Quick,
    /// The guest is shut down or turned off, and boots on the target.
    Restart,
}

impl Migration {
    /// Encodes the input of [`PREPARE_MOVE`].
    #[must_use]
    pub fn input(self, to: NodeId) -> Vec<u8> {
        vec![self as u8, to.number()]
    }

    /// Decodes the input of [`PREPARE_MOVE`].
    #[must_use]
    pub fn from_input(input: &[u8]) -> Option<(Self, NodeId)> {
        let [kind, to] = *input else { return None };
        let mut all = [Self::Live, Self::Quick, Self::Restart].into_iter();
        Some((all.find(|it| *it as u8 == kind)?, NodeId::new(to)?))
    }
}
