//! The syntax tree: Rust types that mirror a lab file key for key. The parser decodes into them,
//! and the JSON Schema is generated from them.
//!
//! Every field is an `Option`, even for required keys. A missing key is reported and decoding
//! continues, so that all errors are reported at once.

mod acceptance;
mod address;
mod ask;
mod cluster;
mod container;
pub(crate) mod decode;
mod deferred;
mod directory;
mod drift;
mod drill;
mod expectation;
pub(crate) mod fields;
pub(crate) mod forms;
mod lab;
mod machines;
mod macros;
mod number;
mod pairs;
mod plain;
mod products;
mod quantity;
mod random;
mod replication;
mod request;
mod resource;
mod resource_type;
mod scenario;
pub(crate) mod schemas;
mod selector;
mod services;
mod software;
mod storage;
mod subject;
mod ticket;
pub(crate) mod unknown_key;
mod words;
mod workload;

pub(crate) use acceptance::{AcceptanceFile, AcceptedSpec, LeftOutSpec};
pub(crate) use ask::{AnswerSpec, AskSpec};
pub(crate) use cluster::{
    AfterSpec, ClusterSpec, DiskArbitrationSpec, FailbackKeyword, FailbackSpec, GroupSpec,
    HeartbeatPathSpec, Protection, QuorumSpec, RegroupSpec, WitnessSpec,
};
pub(crate) use decode::{
    At, Decode, Decoder, Entry, KeyValue, Named, Objects, OneOrMany, Plain, Problem, Scalar,
};
pub(crate) use deferred::Deferred;
pub(crate) use directory::{AccountSpec, DirectoryOrNone, DirectorySpec, DnsSpec};
pub(crate) use drift::Drift;
pub(crate) use drill::DrillSpec;
pub(crate) use expectation::{BoundsSpec, ExpectationSpec, NoneOr, PauseSpec, Truth, VotesSpec};
pub(crate) use lab::{AboutSpec, BackendSpec, LabFile, VariableSpec};
pub(crate) use machines::{LinkSpec, NetworkSpec, NodeSpec, RouterSpec};
pub(crate) use number::is_number_or_boolean;
pub(crate) use number::{Count, ErrorNumber, Natural, VariableType, whole as whole_number};
pub(crate) use pairs::Pairs;
pub(crate) use plain::{AnyScalar, LunName, Name, ObjectName, ResourceName, Text};
pub(crate) use products::{CommitMode, FailoverMode, ReplicaSpec};
pub(crate) use quantity::{ByteSize, Fraction, Period, Seconds, Wait};
pub use quantity::{parse_duration, span_text};
pub(crate) use random::{BetweenSpec, HealSpec, PickSpec, RandomSpec};
pub(crate) use replication::{ReplicationMode, ReplicationSpec, Takeover};
pub(crate) use request::OperationSpec;
#[cfg(test)]
pub(crate) use request::to_json;
pub(crate) use resource::{PollSpec, ResourceSpec, RestartSpec};
pub(crate) use resource_type::{ResourceType, ResourceTypeSpec, ResourceTypes, TypeName};
pub(crate) use scenario::{
    FaultSpec, ForEachSpec, ImpairmentSpec, NicKeyword, PartitionSpec, PathSpec, RepeatSpec,
    StepSpec, WitnessFrom,
};
pub(crate) use selector::{
    GroupsSpec, SelectorSpec, is_word as is_selector, parse as selector_word,
};
pub(crate) use services::{BuiltInService, ServicesSpec};
pub(crate) use storage::{ArrayKind, ArraySpec, EndpointKeyword, EndpointSpec, ExternalChapSpec};
pub(crate) use subject::SubjectFile;
pub(crate) use words::{
    DirectoryKeyword, InvariantSet, ModelKeyword, PublishKeyword, UpdatesKeyword,
};
pub(crate) use workload::{TargetKeyword, WorkloadSpec};
