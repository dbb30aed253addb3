//! The syntax of arrays, logical units and endpoints.

use std::borrow::Cow;
use std::net::Ipv4Addr;
use std::time::Duration;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::json;

use super::decode::{Decode, Decoder, to_schema};
use super::macros::{keywords, record};
use super::number::Natural;
use super::plain::{Name, ObjectName, Text};
use super::quantity::{ByteSize, Seconds};
use super::{At, Named, OneOrMany, ReplicationSpec};
use crate::model::{
    BlockSize, CacheLoss, LunFormat, Overwrite, PoolFaultDomain, ReservationSupport,
};
use crate::yaml::{Node, Value};

/// The way in which nodes reach an array.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ArrayKind {
    Iscsi,
    /// Fibre Channel or SAS, which have no timers of iSCSI.
    HostAdapter,
    SpacesDirect,
}

keywords! {
    /// The way in which nodes reach an array.
    ArrayKind {
        "iscsi" => Self::Iscsi, "iSCSI.";
        "fibre-channel" => Self::HostAdapter, "Fibre Channel; emulated as iSCSI with MPIO.";
        "sas" => Self::HostAdapter, "Shared SAS; emulated as iSCSI with MPIO.";
        "spaces-direct" => Self::SpacesDirect,
            "A pool of Storage Spaces Direct on the drives of the members (2016 and later).";
    }
    later { "shared-disk", "nvme-tcp", "local" }
}

record! {
    /// A storage array that all nodes reach.
    ArraySpec {
        /// The way in which nodes reach it.
        required kind: At<ArrayKind>,
        /// Addresses under which it is reached, one path each; left out: one path that crosses no
        /// network of the lab.
        optional portals: Vec<PortalSpec>,
        /// The kind of reservations that it offers; default scsi3. With none, a disk never comes
        /// online.
        optional reservations: At<ReservationSupport>,
        /// Whether initiators must log in with the lab's CHAP secret, which `inspect` shows, on
        /// `local` and `docker`; default true.
        optional chap: At<bool>,
        /// Whether a node's I/O waits while a disk is out of reach; default true.
        optional hold_io: At<bool>,
        /// Whether the nodes use MPIO; default true with several portals, a timer of MPIO, Fibre
        /// Channel or SAS.
        optional mpio: At<bool>,
        /// With MPIO: how long I/O waits after the last path has failed; default 20 s.
        optional pdo_remove_period as "PDORemovePeriod": At<Seconds>,
        /// With MPIO: how long iSCSI takes to fail a path, which adds to PDORemovePeriod; left
        /// out: nothing is added.
        optional link_down_time as "LinkDownTime": At<Seconds>,
        /// Without MPIO: how long I/O waits for a lost connection; default 60 s.
        optional max_request_hold_time as "MaxRequestHoldTime": At<Seconds>,
        /// How long I/O waits for a disk that answers nothing; default 60 s. In the registry:
        /// TimeOutValue.
        optional disk_timeout_value as "DiskTimeoutValue": At<Seconds>,
        /// Its write cache.
        optional cache: CacheSpec,
        /// An iSCSI target of your own that stands in for the lab's on `local` and `docker`.
        optional external: ExternalSpec,
        /// For spaces-direct: the drives in each node; default 4.
        optional drives: At<Natural>,
        /// For spaces-direct: how long the repair of a virtual disk takes; default 5m.
        optional repair_time: At<Duration>,
        /// For spaces-direct: whether the drives of a paused node are in maintenance mode, so that
        /// a repair follows its resumption; default false.
        optional maintenance_on_pause: At<bool>,
        /// For spaces-direct: what copies are spread over; default node, and rack for two racks of
        /// Server 2025.
        optional fault_domain: At<PoolFaultDomain>,
        /// Its logical units, each as a size or a mapping.
        required luns: Named<LunSpec>,
    }
    later {}
}

record! {
    /// An iSCSI target outside the lab. The lab formats the logical units that the file lists.
    ExternalSpec {
        /// The address at which this computer reaches it: `HOST:PORT`.
        required portal: At<Text>,
        /// Its iSCSI name.
        required target: At<Text>,
        /// The CHAP account that initiators log in with.
        optional chap: ExternalChapSpec,
        /// The contents that the lab may destroy on its logical units; left out: a unit that holds
        /// data or reservation keys is refused.
        optional overwrite: OneOrMany<At<Overwrite>>,
    }
    later {}
}

record! {
    /// The CHAP account at an external target. The secret is never in the lab file.
    ExternalChapSpec {
        /// The user.
        required user: At<Text>,
        /// A file that holds the secret, by its path from the lab file.
        optional secret_file: At<Text>,
        /// An environment variable that holds the secret.
        optional secret_env: At<Text>,
    }
    later {}
}

keywords! {
    /// The contents that a lab may destroy on an external logical unit.
    Overwrite {
        "data" => Self::Data, "Whatever is stored on it.";
        "keys" => Self::Keys, "Its reservation and all keys, even those of a running cluster.";
    }
    later {}
}

record! {
    /// The write cache of an array.
    CacheSpec {
        /// Writes are acknowledged before they are on a medium; default true.
        optional write_back: At<bool>,
        /// The faults on which acknowledged but unflushed writes are lost; default power-off with
        /// `sim`, never with real backends.
        optional lost_on: At<CacheLoss>,
    }
    later {}
}

keywords! {
    /// The faults on which an array loses the unflushed writes in its cache.
    CacheLoss {
        "power-off" => Self::PowerOff, "When it loses its power.";
        "never" => Self::Never, "Never: its cache has a battery.";
    }
    later {}
}

record! {
    /// An iSCSI portal of an array.
    PortalSpec {
        /// The network that it is on.
        required network: At<ObjectName>,
        /// Its address.
        required address: At<Ipv4Addr>,
    }
    later {}
}

record! {
    /// A logical unit.
    LunMap {
        /// Its size.
        required size: At<ByteSize>,
        /// Its LUN at an `external` target.
        optional number: At<Natural>,
        /// Its sector sizes; default 512e.
        optional block: BlockKeyword,
        /// Its file system.
        optional format: At<LunFormat>,
        /// For spaces-direct: 2, 3 or 4 copies of its data; default 3, and 2 with two nodes or
        /// racks. Single parity survives as much as 2, dual parity as 3.
        optional copies: At<Natural>,
        /// Makes it two copies in two sites, of which only the source is writable.
        optional replication: ReplicationSpec,
    }
    later { "replica-of", "mode", "lag" }
}

/// A block size, which YAML may take for a number.
#[derive(Debug, Clone)]
pub(crate) struct BlockKeyword(pub(crate) At<BlockSize>);

impl Decode for BlockKeyword {
    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        At::decode(node, decoder).map(Self)
    }
}

impl JsonSchema for BlockKeyword {
    fn schema_name() -> Cow<'static, str> {
        "BlockWord".into()
    }
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let keyword = generator.subschema_for::<At<BlockSize>>();
        to_schema(json!({ "anyOf": [keyword, { "const": 512 }] }))
    }
}

/// A logical unit, given as a size or as a mapping.
#[derive(Debug, Clone)]
pub(crate) struct LunSpec {
    pub(crate) size: Option<At<ByteSize>>,
    pub(crate) number: Option<At<Natural>>,
    pub(crate) block: Option<At<BlockSize>>,
    pub(crate) format: Option<At<LunFormat>>,
    pub(crate) copies: Option<At<Natural>>,
    pub(crate) replication: Option<ReplicationSpec>,
}

impl Decode for LunSpec {
    fn respell(node: &mut Node) {
        LunMap::respell(node);
    }

    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        if let Value::Scalar { .. } = node.value {
            return Some(Self {
                size: At::decode(node, decoder),
                number: None,
                block: None,
                format: None,
                copies: None,
                replication: None,
            });
        }
        let map = LunMap::decode(node, decoder)?;
        Some(Self {
            size: map.size,
            number: map.number,
            block: map.block.map(|keyword| keyword.0),
            format: map.format,
            copies: map.copies,
            replication: map.replication,
        })
    }
}

impl JsonSchema for LunSpec {
    fn schema_name() -> Cow<'static, str> {
        "Lun".into()
    }
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let size = generator.subschema_for::<At<ByteSize>>();
        let map = generator.subschema_for::<LunMap>();
        to_schema(json!({ "anyOf": [size, map] }))
    }
}

/// The kind of service that an endpoint offers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum EndpointKeyword {
    SmbShare,
    CloudBlob,
}

keywords! {
    /// The kind of service that an endpoint offers.
    EndpointKeyword {
        "smb-share" => Self::SmbShare, "A file share.";
        "cloud-blob" => Self::CloudBlob, "A blob in a storage account of a cloud.";
    }
    later {}
}

record! {
    /// A service outside the cluster that hosts a witness: on a non-member node of the lab, or at
    /// an address of a network.
    EndpointSpec {
        /// The kind of service.
        required kind: At<EndpointKeyword>,
        /// The machine that hosts it; it fails when that machine does.
        optional node: At<Name>,
        /// The network that it is reached on, for a machine that the lab does not model.
        optional network: At<ObjectName>,
        /// Its address on that network.
        optional address: At<Ipv4Addr>,
        /// For `smb-share`: name of the share. Windows: SharePath.
        optional path: At<Text>,
        /// For an address: the router that all traffic to it crosses, even from its own network.
        optional via: At<Name>,
        /// The latency added to each response.
        optional latency: At<Duration>,
    }
    later {}
}
