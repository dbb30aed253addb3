//! The syntax of expectations.

use std::borrow::Cow;
use std::time::Duration;

use base::{GroupState, InterfaceState, NetworkState, NodeStanding, NodeState, ResourceState};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::json;

use super::At;
use super::decode::{Decode, Decoder, to_schema};
use super::macros::{keywords, record};
use super::number::Natural;
use crate::model::{ClusterState, NodeClaim, ResourceClaim, VolumeKeyword, WitnessState};
use crate::resolve::Claims;
use crate::yaml::{Node, Value};

record! {
    /// Something that must be true. Without a time it must be true once the cluster has settled.
    ExpectationSpec {
        /// It is true after this time at most, and from then on until the cluster has settled.
        /// The time counts from the latest fault, action or wait.
        optional within: At<Duration>,
        /// For a passing state: it is enough that it is true at some time up to its deadline.
        optional once: At<bool>,
        /// Is true from here to the end of the scenario; does not block.
        optional always: At<bool>,
        /// The time for which it must stay true without a break.
        optional r#for as "for": At<Duration>,
    }
    later {}
    rest { claim: Claims }
}

record! {
    /// The bounds of a duration.
    PauseSpec {
        /// No shorter than this.
        optional at_least: At<Duration>,
        /// No longer than this.
        optional at_most: At<Duration>,
    }
    later {}
}

keywords! {
    /// The state of the cluster.
    ClusterState {
        "quorate" => Self::Quorate, "It has quorum.";
        "not-quorate" => Self::NotQuorate, "It has no quorum.";
        "mixed-version" => Self::MixedVersion,
            "Its members run more than one release. Windows: ClusVersion.MixedVersion.";
    }
    later {}
}

/// The value of `is` in a cluster expectation; `false` negates it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Truth {
    True,
    False,
}

keywords! {
    /// Whether the cluster is in the given state.
    Truth {
        "true" => Self::True, "Cluster: as it is without `is`.";
        "false" => Self::False, "Cluster: the opposite.";
    }
    later {}
}

keywords! {
    /// The state of a group.
    GroupState {
        "online" => Self::Online, "All its resources are.";
        "offline" => Self::Offline, "Nothing of it runs.";
        "failed" => Self::Failed, "A resource has failed.";
        "partial-online" => Self::PartialOnline, "Some resources are online, none is pending.";
        "pending" => Self::Pending, "A resource is pending, none has failed.";
    }
    later {}
}

keywords! {
    /// The state of a resource.
    ResourceClaim {
        "online" => Self::State(ResourceState::Online), "It runs.";
        "offline" => Self::State(ResourceState::Offline), "It does not run.";
        "failed" => Self::State(ResourceState::Failed), "It has failed.";
        "online-pending" => Self::State(ResourceState::OnlinePending), "It is coming online.";
        "offline-pending" => Self::State(ResourceState::OfflinePending), "It is going offline.";
        "pending" => Self::Pending, "It is coming online or going offline.";
    }
    later {}
}

keywords! {
    /// The state of a node.
    NodeClaim {
        "up" => Self::State(NodeState::Up), "An active member.";
        "down" => Self::State(NodeState::Down), "No member at the moment.";
        "paused" => Self::State(NodeState::Paused), "An active member that takes no roles.";
        "joining" => Self::State(NodeState::Joining), "On its way in.";
        "isolated" => Self::Standing(NodeStanding::Isolated),
            "Lost, and its virtual machines are left to it (2016 and later).";
        "quarantined" => Self::Standing(NodeStanding::Quarantined),
            "Left too often and may not join (2016 and later).";
    }
    later {}
}

keywords! {
    /// The state of the witness.
    WitnessState {
        "online" => Self::Online, "It can vote.";
        "offline" => Self::Offline, "It is offline.";
        "failed" => Self::Failed, "It has failed.";
    }
    later {}
}

keywords! {
    /// The access mode of a node to a cluster shared volume.
    VolumeKeyword {
        "direct" => Self::Direct, "The node reads and writes the disk by itself.";
        "file-system-redirected" => Self::FileSystemRedirected,
            "Everything goes through the coordinator, as an administrator wants it.";
        "block-redirected" => Self::BlockRedirected,
            "The node has no way to the disk and goes through the coordinator.";
        "paused" => Self::Paused, "Reads and writes wait for a coordinator.";
        "in-maintenance" => Self::Maintenance, "The coordinator alone uses it.";
        "inaccessible" => Self::Inaccessible, "Paused for too long.";
        "disk-failed" => Self::DiskFailed, "Its disk failed on this node.";
        "offline" => Self::Offline, "It is offline.";
    }
    later {}
}

keywords! {
    /// The state of a network in the cluster's view.
    NetworkState {
        "up" => Self::Up, "It works.";
        "down" => Self::Down, "Nobody can communicate over it.";
        "partitioned" => Self::Partitioned,
            "Some of its nodes cannot communicate with each other.";
        "unavailable" => Self::Unavailable, "No member is attached.";
    }
    later {}
}

keywords! {
    /// The state of an adapter in the cluster's view.
    InterfaceState {
        "up" => Self::Up, "It works.";
        "failed" => Self::Failed, "It has failed.";
        "unreachable" => Self::Unreachable, "It has a link and reaches nobody.";
        "unavailable" => Self::Unavailable, "Its node is not a member at the moment.";
    }
    later {}
}

record! {
    /// The votes that the cluster counts.
    VotesSpec {
        /// The total number of votes.
        optional total: At<Natural>,
        /// The votes present.
        optional have: At<Natural>,
        /// The votes that quorum needs.
        optional need: At<Natural>,
    }
    later {}
}

record! {
    /// A number between two bounds.
    BoundsMap {
        /// Lowest.
        optional at_least: At<Natural>,
        /// Highest.
        optional at_most: At<Natural>,
    }
    later {}
}

/// A number, or bounds of one.
#[derive(Debug, Clone)]
pub(crate) enum BoundsSpec {
    Exactly(At<Natural>),
    Between(BoundsMap),
}

impl Decode for BoundsSpec {
    fn respell(node: &mut Node) {
        BoundsMap::respell(node);
    }

    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        match node.value {
            Value::Scalar { .. } if !node.is_null() => At::decode(node, decoder).map(Self::Exactly),
            _ => BoundsMap::decode(node, decoder).map(Self::Between),
        }
    }
}

impl JsonSchema for BoundsSpec {
    fn schema_name() -> Cow<'static, str> {
        "Bounds".into()
    }
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let exactly = generator.subschema_for::<At<Natural>>();
        let between = generator.subschema_for::<BoundsMap>();
        to_schema(json!({ "anyOf": [exactly, between] }))
    }
}

/// A value, or the keyword `none`.
#[derive(Debug, Clone)]
pub(crate) struct NoneOr<T>(pub(crate) Option<T>);

impl<T: Decode> Decode for NoneOr<T> {
    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        if node.is_text("none") {
            return Some(Self(None));
        }
        T::decode(node, decoder).map(|some| Self(Some(some)))
    }
}

impl<T: JsonSchema> JsonSchema for NoneOr<T> {
    fn schema_name() -> Cow<'static, str> {
        format!("{}OrNone", T::schema_name()).into()
    }
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let some = generator.subschema_for::<T>();
        to_schema(json!({ "anyOf": [some, { "const": "none" }] }))
    }
}
