//! Serves the cluster API functions that resource DLLs import: access to their key in the cluster
//! database, and look-up of their providers.
//!
//! Clauses: PLUG-1. Facts: reference section 1.4; the manual is docs/resource-dlls.md. Not done
//! here: committing changes, which resource control does before it replies.

mod registry;
#[cfg(test)]
mod tests;
mod values;

use base::{ResourceId, code};
use middle::database::{Hive, HiveChange};

use crate::rcm::model::{Model, ResourceSettings};
use crate::restype::{ResourceKind, ResourceParameters, Runner};

pub use values::{property_list, text};

/// ERROR_NO_MORE_ITEMS
const NO_MORE_ITEMS: u32 = 259;
/// RPC_S_SERVER_UNAVAILABLE
const SERVER_UNAVAILABLE: u32 = 1722;

/// A DLL's request to the cluster. A `key` is a path below the key of the DLL's own resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Check that a key exists.
    OpenKey { key: String },
    /// Create a key. The reply's number is 1 if it is new, otherwise 2.
    CreateKey { key: String },
    /// Read a value. The reply's number is its registry type.
    QueryValue { key: String, name: String },
    /// As `QueryValue` for the value at an index. The reply also has its name.
    EnumValue { key: String, index: u32 },
    /// Set a value of the registry type `kind`.
    SetValue {
        key: String,
        name: String,
        kind: u32,
        data: Vec<u8>,
    },
    /// Delete a value.
    DeleteValue { key: String, name: String },
    /// Check that the cluster has this name; the empty name means the node's own cluster.
    OpenCluster { name: String },
    /// Look up the ID of a resource.
    OpenResource { name: String },
    /// Look up the ID of the nearest provider of a type.
    ProviderOfType {
        of: ResourceId,
        name: String,
        recurse: bool,
    },
    /// Look up the ID of the nearest provider of a class.
    ProviderOfClass {
        of: ResourceId,
        class: u32,
        recurse: bool,
    },
    /// Look up the network name that a resource depends on.
    NetworkName { of: ResourceId },
}

/// The reply to a [`Request`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reply {
    /// A Windows error number, or 0.
    pub error: u32,
    /// The numeric result, such as a resource ID or a registry type.
    pub number: u32,
    /// The name of a value, or a network name.
    pub name: String,
    /// The bytes of a value.
    pub data: Vec<u8>,
}

impl Reply {
    /// Creates a reply with a Windows error number.
    #[must_use]
    pub fn error(error: u32) -> Self {
        Self {
            error,
            ..Self::default()
        }
    }

    fn number(number: impl Into<u32>) -> Self {
        Self {
            number: number.into(),
            ..Self::default()
        }
    }
}

/// The cluster as the DLL of one resource sees it.
#[derive(Clone, Copy, Debug)]
pub struct Cluster<'a> {
    /// Its name.
    pub name: &'a str,
    /// Its database.
    pub hive: &'a Hive,
    /// Its groups and resources.
    pub model: &'a Model,
    /// The resource whose DLL makes the requests.
    pub resource: ResourceId,
}

impl Cluster<'_> {
    /// Returns the reply to a request, and the changes that must be committed before it is sent.
    #[must_use]
    pub fn serve(&self, request: &Request) -> (Reply, Vec<HiveChange>) {
        let mut changes = Vec::new();
        let reply = self.reply(request, &mut changes);
        (reply.unwrap_or_else(Reply::error), changes)
    }

    fn reply(&self, request: &Request, changes: &mut Vec<HiveChange>) -> Result<Reply, u32> {
        match request {
            Request::OpenKey { key } => self.existing(key).map(|_| Reply::default()),
            Request::CreateKey { key } => self.create_key(key, changes),
            Request::QueryValue { key, name } => self.query(key, name),
            Request::EnumValue { key, index } => {
                let found = self.values(key)?.into_iter().nth(*index as usize);
                found.ok_or(NO_MORE_ITEMS)
            }
            Request::SetValue {
                key,
                name,
                kind,
                data,
            } => {
                changes.push(self.set(key, name, *kind, data)?);
                Ok(Reply::default())
            }
            Request::DeleteValue { key, name } => {
                let name = self.query(key, name)?.name;
                let key = self.writable(key)?;
                changes.push(HiveChange::Unset { key, name });
                Ok(Reply::default())
            }
            Request::OpenCluster { name } => {
                let is_own = name.is_empty() || is_same(name, self.name);
                is_own.then(Reply::default).ok_or(SERVER_UNAVAILABLE)
            }
            Request::OpenResource { name } => {
                self.named(name).map(|ResourceId(id)| Reply::number(id))
            }
            Request::ProviderOfType { of, name, recurse } => {
                self.provider(*of, *recurse, |it| is_same(it.type_name(), name))
            }
            Request::ProviderOfClass {
                of,
                class: wanted,
                recurse,
            } => self.provider(*of, *recurse, |it| class(it.kind()) == *wanted),
            Request::NetworkName { of } => self.network_name(*of),
        }
    }

    fn settings(&self, id: ResourceId) -> Result<&ResourceSettings, u32> {
        self.model
            .resources
            .get(&id)
            .ok_or(code::RESOURCE_NOT_FOUND)
    }

    /// Finds a resource by name. Names are unique only within a group, so the caller's group is
    /// searched first.
    fn named(&self, name: &str) -> Result<ResourceId, u32> {
        let near = self.model.of_group(self.settings(self.resource)?.group);
        let all = self.model.resources.iter().map(|(id, it)| (*id, it));
        let found = near
            .chain(all)
            .find(|(_, settings)| is_same(&settings.name, name));
        found.map(|(id, _)| id).ok_or(code::RESOURCE_NOT_FOUND)
    }

    fn provider(
        &self,
        of: ResourceId,
        recurse: bool,
        is_wanted: impl Fn(&ResourceSettings) -> bool,
    ) -> Result<Reply, u32> {
        let direct = &self.settings(of)?.dependencies;
        let counts = |id| recurse || direct.providers().any(|it| it == id);
        let mut providers = self.model.providers_of(of, counts).into_iter();
        let found = providers.find(|it| self.settings(*it).is_ok_and(&is_wanted));
        found
            .map(|ResourceId(id)| Reply::number(id))
            .ok_or(NO_MORE_ITEMS)
    }

    fn network_name(&self, of: ResourceId) -> Result<Reply, u32> {
        for provider in self.model.providers_of(of, |_| true) {
            if let ResourceParameters::NetworkName { name, .. } =
                &self.settings(provider)?.parameters
            {
                return Ok(Reply {
                    name: name.clone(),
                    ..Reply::default()
                });
            }
        }
        Err(code::DEPENDENCY_NOT_FOUND)
    }
}

/// Returns the CLUSTER_RESOURCE_CLASS: storage 1, network 2, otherwise unknown 0.
pub(crate) fn class(kind: ResourceKind) -> u32 {
    match kind.runner() {
        Runner::Disk => 1,
        Runner::Network => 2,
        _ => 0,
    }
}

fn is_same(one: &str, other: &str) -> bool {
    one.to_lowercase() == other.to_lowercase()
}

wire::codec!(enum Request {
    0 = OpenKey { key },
    1 = CreateKey { key },
    2 = QueryValue { key, name },
    3 = EnumValue { key, index },
    4 = SetValue { key, name, kind, data },
    5 = DeleteValue { key, name },
    6 = OpenCluster { name },
    7 = OpenResource { name },
    8 = ProviderOfType { of, name, recurse },
    9 = ProviderOfClass { of, class, recurse },
    10 = NetworkName { of },
});
wire::codec!(struct Reply { error, number, name, data });
