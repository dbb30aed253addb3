//! The syntax of a lab file's top level: head, variables, backend, invariants and report.

use std::borrow::Cow;
use std::time::Duration;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::json;

use super::decode::{Decode, Decoder, to_schema};
use super::macros::{keywords, record};
use super::number::{Natural, Seed, VariableType};
use super::plain::{AnyScalar, Name, Text};
use super::quantity::{ByteSize, Wait};
use super::scenario::StepSpec;
use super::words::InvariantSet;
use super::{
    ArraySpec, At, ClusterSpec, DirectoryOrNone, DirectorySpec, EndpointSpec, LinkSpec, Named,
    NetworkSpec, NodeSpec, Objects, OneOrMany, RouterSpec, WorkloadSpec,
};
use crate::model::{
    BackendKind, Clock, Expose, Invariant, Keep, Level, ReportFormat, Skipped, Start,
    WorkingDirectory,
};
use crate::syntax::machines::SiteSpec;
use crate::yaml::{Node, Value};

record! {
    /// A lab file of looksalive: a lab, what goes wrong in it, what must then be true, and how the
    /// result is reported.
    LabFile {
        /// Version of the schema: 6. A file with 1 to 5 is upgraded as it is loaded.
        required lab: At<Natural>,
        /// Name of the lab.
        required name: At<Name>,
        /// The purpose of the lab: one line of text, or title, level and objectives.
        optional about: AboutSpec,
        /// Files to merge under this one, by paths relative to its folder. Mappings are merged;
        /// other values in this file replace included ones.
        optional include: OneOrMany<At<Text>>,
        /// Variables, used as `${var.name}`.
        optional vars: Named<VariableSpec>,
        /// The backend, clock and seed; command-line flags override them.
        optional backend: BackendSpec,
        /// Default settings of every node; its kind, its profile and the node itself override them.
        optional defaults: NodeSpec,
        /// Default settings of every node of a kind; its profile and the node itself override them.
        optional kinds: Named<NodeSpec>,
        /// Sets of node settings to be named by `profile`.
        optional profiles: Named<NodeSpec>,
        /// The machines. A range such as `n[1-4]` stands for several.
        required nodes: Named<NodeSpec>,
        /// Fault domains.
        optional sites: Named<SiteSpec>,
        /// Network segments.
        required networks: Objects<NetworkSpec>,
        /// Routers. They connect machines on two networks of the same role.
        optional routers: Named<RouterSpec>,
        /// Permanently impaired links between machines.
        optional links: Named<LinkSpec>,
        /// Storage arrays and their logical units.
        optional storage: Named<ArraySpec>,
        /// Shares outside the cluster that witnesses live on.
        optional endpoints: Named<EndpointSpec>,
        /// The directory services that network names register with, or `none`.
        optional directory: DirectoryOrNone,
        /// The cluster. Without it, all machines are standalone servers of kind `client`.
        required cluster: ClusterSpec,
        /// Clients that use the cluster all the time; the report says what they saw.
        optional workload: Vec<WorkloadSpec>,
        /// More clients, added to those of included files.
        optional plus_workload as "+workload": Vec<WorkloadSpec>,
        /// Rules that must hold all the time.
        optional invariants: InvariantsSpec,
        /// How long machines, services, databases and guests take to start on backend `sim`.
        optional times: TimesSpec,
        /// The state of the cluster at the first step; default settled. With cold it begins at
        /// power-on.
        optional start: At<Start>,
        /// The steps, in order.
        optional scenario: Vec<StepSpec>,
        /// Makes the lab an exercise in repair.
        optional ticket: super::ticket::TicketSpec,
        /// More steps, added to those of included files.
        optional plus_scenario as "+scenario": Vec<StepSpec>,
        /// The effect on the verdict of an expectation that the backend cannot check; default
        /// inconclusive.
        optional skipped: At<Skipped>,
        /// The reports and artifacts to write after the run.
        optional report: ReportSpec,
    }
    later { "clusters" }
}

keywords! {
    /// The effect on the verdict of an expectation that the backend cannot check.
    Skipped {
        "pass" => Self::Pass, "The run can still pass.";
        "inconclusive" => Self::Inconclusive, "The run is inconclusive at best.";
    }
    later {}
}

keywords! {
    /// The state of the cluster at the first step.
    Start {
        "settled" => Self::Settled, "It has formed, and its clients have been served.";
        "cold" => Self::Cold, "Its machines have just got power.";
    }
    later {}
}

record! {
    /// Start times on backend `sim`. The defaults are assumptions.
    TimesSpec {
        /// From power-on to the start of the cluster service; default 90 s.
        optional boot: At<Wait>,
        /// The start of a clustered Windows service; default 2 s.
        optional service_start: At<Wait>,
        /// The start of a SQL Server failover cluster instance; default 15 s.
        optional sql_server_start: At<Wait>,
        /// From then, or from a change of the primary replica, until databases answer; default 5 s.
        optional database_recovery: At<Wait>,
        /// From the start of a virtual machine until its guest answers; default 30 s.
        optional guest_boot: At<Wait>,
        /// Saving a guest, as in a quick migration, for each GiB of its memory; default 1 s.
        optional guest_save: At<Wait>,
        /// Restoring a saved guest, for each GiB of its memory; default 1 s.
        optional guest_restore: At<Wait>,
        /// The start of an IP address; default 400 ms.
        optional address_start: At<Wait>,
        /// The start of a network name; default 300 ms.
        optional name_start: At<Wait>,
    }
    later {}
}

impl LabFile {
    /// Returns the directory services, if the file has any.
    pub(crate) fn directory(&self) -> Option<&DirectorySpec> {
        self.directory.as_ref()?.0.as_ref()
    }
}

record! {
    /// The purpose of the lab.
    AboutMap {
        /// One line.
        required title: At<Text>,
        /// The level of the intended reader.
        optional level: At<Level>,
        /// The learning objectives of the lab.
        optional objectives: Vec<At<Text>>,
    }
    later {}
}

/// The value of `about`: a line of text, or a mapping.
#[derive(Debug, Clone)]
pub(crate) enum AboutSpec {
    Line(At<Text>),
    Map(AboutMap),
}

impl Decode for AboutSpec {
    fn respell(node: &mut Node) {
        AboutMap::respell(node);
    }

    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        match node.value {
            Value::Map(_) => AboutMap::decode(node, decoder).map(Self::Map),
            Value::Scalar { .. } | Value::List(_) => At::decode(node, decoder).map(Self::Line),
        }
    }
}

impl JsonSchema for AboutSpec {
    fn schema_name() -> Cow<'static, str> {
        "About".into()
    }
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let line = generator.subschema_for::<At<Text>>();
        let map = generator.subschema_for::<AboutMap>();
        to_schema(json!({ "anyOf": [line, map] }))
    }
}

record! {
    /// A variable.
    VariableSpec {
        /// Its value.
        required default: At<AnyScalar>,
        /// Its type; text when left out.
        optional r#type as "type": At<VariableType>,
        /// The values that it may have.
        optional r#enum as "enum": Vec<At<AnyScalar>>,
        /// Lowest value, for `type: int`.
        optional min: At<Natural>,
        /// Highest value, for `type: int`.
        optional max: At<Natural>,
    }
    later {}
}

record! {
    /// The backend, clock and seed.
    BackendSpec {
        /// The backend when no flag names one; default sim.
        optional default: At<BackendKind>,
        /// The clock; `virtual` goes with `sim`.
        optional clock: At<Clock>,
        /// The seed of all randomness, or `random`; default 1.
        optional seed: At<Seed>,
        /// The working directory of programs on `local` and `docker`; default node.
        optional working_directory: At<WorkingDirectory>,
        /// Extra randomization on backend `sim`.
        optional sim: SimSpec,
        /// Options of backend `local`.
        optional local: LocalSpec,
        /// Options of backend `docker`.
        optional docker: DockerSpec,
    }
    later {}
}

record! {
    /// Extra randomization on backend `sim`, derived from the seed.
    SimSpec {
        /// Whether events of the same instant happen in a random order; default false.
        optional shuffle_ties: At<bool>,
        /// The nodes' clocks start with different offsets, and each drifts by up to this rate.
        optional drift: At<super::Drift>,
    }
    later {}
}

keywords! {
    /// The working directory of programs.
    WorkingDirectory {
        "node" => Self::Node,
            "In their own node's directory; `./program` is also looked for beside the lab file.";
        "inherit" => Self::Inherit, "Where the lab was started; in a container at its root.";
    }
    later {}
}

record! {
    /// Options of backend `docker`.
    DockerSpec {
        /// The image of all machines.
        optional image: At<ImageKeyword>,
    }
    later {}
}

/// The image of all machines.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ImageKeyword {
    Own,
}

keywords! {
    /// The image of all machines.
    ImageKeyword {
        "self" => Self::Own, "Made from the program that runs the lab, always; nothing is pulled.";
    }
    later {}
}

record! {
    /// Options of backend `local`.
    LocalSpec {
        /// `tun` gives each machine a network namespace with virtual NICs; needs root.
        optional expose: At<Expose>,
    }
    later { "networks" }
}

record! {
    /// Rules that must hold all the time.
    InvariantsSpec {
        /// The set to start from.
        optional r#use as "use": At<InvariantSet>,
        /// Rules taken out of the set.
        optional except: OneOrMany<At<Invariant>>,
        /// Figures that must not be exceeded.
        optional limits: LimitsSpec,
    }
    later {}
}

record! {
    /// Figures that a run must not exceed.
    LimitsSpec {
        /// The limit for the 99th percentile of failover time, from the fault until the role is
        /// online again.
        optional failover_p99 as "failover-p99": At<Duration>,
        /// The memory limit of a node's process. On backend `sim` all nodes are one process, and
        /// each is charged a share of it.
        optional node_memory: At<ByteSize>,
    }
    later {}
}

record! {
    /// The reports and artifacts to write after the run.
    ReportSpec {
        /// Formats besides JSON and JUnit. A bundle is one archive with all of them and the lab.
        optional formats: OneOrMany<At<ReportFormat>>,
        /// The conditions for saving each artifact of a run.
        optional keep: KeptSpec,
    }
    later {}
}

record! {
    /// The conditions for saving each artifact of a run.
    KeptSpec {
        /// The cluster log of each node.
        optional logs: At<Keep>,
        /// events.ndjson: everything that happened.
        optional trace: At<Keep>,
        /// The cluster database of each node that runs at the end, as a registry file; default
        /// never.
        optional db: At<Keep>,
        /// capture.pcapng: the frames of all virtual NICs. Asking for it gives the lab virtual
        /// NICs. Default always where it has them.
        optional pcap: At<Keep>,
    }
    later {}
}
