//! The syntax of a machine's services: either the user's services with their command lines, or a
//! list of those that are built into that kind of machine, such as a member or a domain controller.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::json;

use super::decode::{Decode, Decoder, to_schema};
use super::macros::keywords;
use super::plain::Text;
use super::{At, OneOrMany, Pairs};
use crate::yaml::{Node, Value};

/// A service that comes with a kind of machine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BuiltInService {
    Cluster,
    Server,
    Ldap,
    Kdc,
    Dns,
    Wins,
    Time,
}

impl BuiltInService {
    /// Returns its keyword in lab files.
    pub(crate) fn label(self) -> &'static str {
        match self {
            Self::Cluster => "clussvc",
            Self::Server => "smb",
            Self::Ldap => "ldap",
            Self::Kdc => "kdc",
            Self::Dns => "dns",
            Self::Wins => "wins",
            Self::Time => "ntp",
        }
    }
}

keywords! {
    /// A service that comes with a kind of machine.
    BuiltInService {
        "clussvc" => Self::Cluster, "The cluster service, on members.";
        "smb" => Self::Server, "The server service, on members.";
        "ldap" => Self::Ldap, "The directory, on controllers.";
        "kdc" => Self::Kdc, "Kerberos, on controllers.";
        "dns" => Self::Dns, "The name server, on controllers.";
        "wins" => Self::Wins, "The NetBIOS name server, on controllers.";
        "ntp" => Self::Time, "The time, on the machine that `directory.time.source` names.";
    }
    later {}
}

/// The services of a machine.
#[derive(Debug, Clone)]
pub(crate) enum ServicesSpec {
    /// The user's services: command lines by service name.
    Own(Pairs<At<Text>>),
    /// Services that come with the kind of machine; the machine has none of the user's.
    BuiltIn(OneOrMany<At<BuiltInService>>),
}

impl Decode for ServicesSpec {
    fn decode(node: &Node, decoder: &mut Decoder<'_>) -> Option<Self> {
        match node.value {
            Value::List(_) => OneOrMany::decode(node, decoder).map(Self::BuiltIn),
            Value::Scalar { .. } | Value::Map(_) => Pairs::decode(node, decoder).map(Self::Own),
        }
    }
}

impl JsonSchema for ServicesSpec {
    fn schema_name() -> Cow<'static, str> {
        "Services".into()
    }
    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let own = generator.subschema_for::<Pairs<At<Text>>>();
        let built_in = generator.subschema_for::<Vec<At<BuiltInService>>>();
        to_schema(json!({ "anyOf": [own, built_in] }))
    }
}
