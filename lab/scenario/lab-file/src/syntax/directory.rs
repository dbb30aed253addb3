//! The syntax of a lab's directory services.

use std::borrow::Cow;
use std::time::Duration;

use base::Generation;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::json;

use super::decode::{Decode, Decoder, to_schema};
use super::macros::{keywords, record};
use super::number::Natural;
use super::plain::{Name, Text};
use super::words::UpdatesKeyword;
use super::{At, Named, OneOrMany};
use crate::model::NetbiosMode;
use crate::yaml::Node;

/// The directory services, or the word `none`, which also removes those of an included file.
#[derive(Debug, Clone)]
pub(crate) struct DirectoryOrNone(pub(crate) Option<DirectorySpec>);

impl Decode for DirectoryOrNone {
    fn respell(node: &mut Node) {
        DirectorySpec::respell(node);
    }

    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        if node.is_word("none") {
            return Some(Self(None));
        }
        DirectorySpec::decode(node, decoder).map(|spec| Self(Some(spec)))
    }
}

impl JsonSchema for DirectoryOrNone {
    fn schema_name() -> Cow<'static, str> {
        "DirectoryOrNone".into()
    }
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let spec = generator.subschema_for::<DirectorySpec>();
        to_schema(json!({ "anyOf": [spec, { "const": "none" }] }))
    }
}

record! {
    /// The directory services that network names register with.
    DirectorySpec {
        /// The domain; with it network names have computer objects.
        optional ad: AdSpec,
        /// The name server.
        optional dns: DnsSpec,
        /// The NetBIOS name service.
        optional netbios: NetbiosSpec,
        /// Clock synchronization.
        optional time: TimeSpec,
        /// Prestaged computer accounts, by name.
        optional accounts: Named<AccountSpec>,
        /// The offset added to the services' standard ports on this computer, on backends where you
        /// can connect to them; left out: the lab chooses one.
        optional port_base as "port-base": At<Natural>,
    }
    later {}
}

record! {
    /// The domain.
    AdSpec {
        /// Its name, below which network names are registered. Without `ad` it is cluster.example.
        required domain: At<Text>,
        /// The machines of the lab that are domain controllers. Nodes that reach none of them do
        /// not reach the directory. Changes replicate between them at once.
        optional controllers: OneOrMany<At<Name>>,
        /// Functional level of the forest, as its root DSE reports it; default 2016, the highest.
        optional forest_level: At<Generation>,
        /// Whether tickets and keys may be of RC4; default true. Hardened domains have it off.
        optional rc4: At<bool>,
        /// Whether clients of LDAP have to sign or seal; default false. Windows: the policy "LDAP
        /// server signing requirements".
        optional ldap_signing: At<bool>,
        /// The users of the domain, each as `NAME: PASSWORD`. Administrator exists anyway.
        optional users: super::Pairs<At<super::AnyScalar>>,
    }
    later { "replication" }
}

record! {
    /// The name server.
    DnsSpec {
        /// The policy for dynamic updates; default any.
        optional updates: At<UpdatesKeyword>,
        /// Its zones: the domain's, which is the only one.
        optional zones: OneOrMany<At<Text>>,
        /// The TTL of network names that do not set their own; default 20m. Windows: HostRecordTTL.
        optional ttl: At<Duration>,
        /// Whether records that nobody renews are removed.
        optional scavenging: At<Scavenging>,
    }
    later {}
}

/// Whether records that nobody renews are removed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scavenging {
    Disabled,
}

keywords! {
    /// Whether records that nobody renews are removed.
    Scavenging {
        "disabled" => Self::Disabled, "They stay, as always here.";
    }
    later { "enabled" }
}

record! {
    /// The NetBIOS name service.
    NetbiosSpec {
        /// The way in which names are registered.
        optional mode: At<NetbiosMode>,
        /// The domain controllers that are name servers as well; default all.
        optional wins: OneOrMany<At<Name>>,
    }
    later {}
}

record! {
    /// Clock synchronization.
    TimeSpec {
        /// The domain controller that members synchronize their clocks with while they reach it;
        /// left out: clocks are not synchronized.
        optional source: At<Name>,
        /// The synchronization interval; default 1h.
        optional every: At<Duration>,
        /// The largest clock skew allowed at logon; default 5m. Windows: Maximum tolerance for
        /// computer clock synchronization.
        optional max_skew: At<Duration>,
    }
    later {}
}

record! {
    /// An account that exists before the cluster is created.
    AccountSpec {
        /// True creates the computer object in advance, for the cluster to take over. That of the
        /// cluster's name is disabled; those of network names grant permissions to the cluster.
        required prestaged: At<bool>,
        /// Its organizational unit as a distinguished name, created if missing; default the
        /// Computers container. If this is the cluster's account, new objects of network names go
        /// there too.
        optional ou: At<Text>,
    }
    later { "groups" }
}
