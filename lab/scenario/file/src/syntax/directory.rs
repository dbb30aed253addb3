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
    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        if node.is_text("none") {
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
        /// What machines set their clocks by.
        optional time: TimeSpec,
        /// Accounts that are there before the cluster, by name.
        optional accounts: Named<AccountSpec>,
        /// What is added to the ports of the services on this computer, for backends whose services
        /// people may connect to; chosen by the lab if nothing is said.
        optional port_base as "port-base": At<Natural>,
    }
    later {}
}

record! {
    /// The domain.
    AdSpec {
        /// Its name, below which network names are registered; default cluster.example.
        required domain: At<Text>,
        /// The machines of the lab that are domain controllers. Nodes that reach none of them do
        /// not reach the directory. What one of them hears the others know at once.
        optional controllers: OneOrMany<At<Name>>,
        /// Functional level of the forest, which its root tells whoever asks; default 2016, the
        /// highest.
        optional forest_level: At<Generation>,
        /// Whether tickets and keys may be of RC4; default true. Hardened domains have it off.
        optional rc4: At<bool>,
        /// Whether clients of LDAP have to sign or seal; default false. Windows: the policy "LDAP
        /// server signing requirements".
        optional ldap_signing: At<bool>,
    }
    later { "replication" }
}

record! {
    /// The name server.
    DnsSpec {
        /// Who may register names.
        optional updates: At<UpdatesKeyword>,
        /// Its zones: the domain's, which is the only one.
        optional zones: OneOrMany<At<Text>>,
        /// How long others may remember the addresses of network names that say nothing themselves;
        /// default 20m. Windows: HostRecordTTL.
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
        /// How names are made known.
        optional mode: At<NetbiosMode>,
        /// The domain controllers that are name servers as well; default all.
        optional wins: OneOrMany<At<Name>>,
    }
    later {}
}

record! {
    /// What machines set their clocks by.
    TimeSpec {
        /// The domain controller that members set their clocks by, while they reach it; left out:
        /// clocks go as they go.
        optional source: At<Name>,
        /// How often they do; default 1h.
        optional every: At<Duration>,
        /// How far the clock of who logs on may be off; default 5m. Windows: Maximum tolerance for
        /// computer clock synchronization.
        optional max_skew: At<Duration>,
    }
    later {}
}

record! {
    /// An account that is there before the cluster.
    AccountSpec {
        /// The computer object of the cluster or of a network name, which the cluster takes over:
        /// disabled for the cluster's own name, with rights for the cluster for the others.
        required prestaged: At<bool>,
        /// The organizational unit that it is in, as a distinguished name, which is made if it is
        /// missing; default the container of computers. New objects of other names go there too if
        /// this is the cluster's own.
        optional ou: At<Text>,
    }
    later { "groups" }
}
