//! Checkpoints: the registry keys and cryptographic key containers that follow a resource from node
//! to node.
//!
//! Facts: reference section 7 (registry checkpoint rules, crypto checkpoints).

/// The kind of a checkpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum CheckpointKind {
    /// A key of the node's registry with all below it.
    Registry,
    /// A key container.
    Crypto,
}

impl CheckpointKind {
    /// Returns the name of the subkey for this kind of checkpoint in the cluster database.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Registry => "Registry",
            Self::Crypto => "Crypto",
        }
    }
}

/// The kind and name of a checkpoint.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct CheckpointKey {
    /// Whether it is a registry key or a key container.
    pub kind: CheckpointKind,
    /// The registry key or the name of the container.
    pub name: String,
}

/// A checkpoint with its saved content, which only the resource host interprets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checkpoint {
    /// The registry key or key container that was saved.
    pub key: CheckpointKey,
    /// Its content; `None` if nothing has been saved yet.
    pub data: Option<Vec<u8>>,
}

wire::codec!(enum CheckpointKind {
    0 = Registry,
    1 = Crypto,
});
wire::codec!(struct CheckpointKey { kind, name });
wire::codec!(struct Checkpoint { key, data });
