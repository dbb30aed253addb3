//! The clients of a failover test, which measure the outages of roles.

use admin_api::Value;
use admin_api::snapshot::GroupInfo;
use base::restype::{ResourceKind, Runner};
use lab_file::write::{Yaml, list, map, raw, text};

use crate::model::{Model, kind_of};

/// The machine of a plan that stands for the one that looksalive runs on.
pub const OPERATOR: &str = "operator";

/// A client that connects to a role.
#[derive(Clone, Debug)]
pub struct PlanClient {
    /// The role's name in the lab.
    pub role: String,
    /// The role's name in DNS.
    pub host: String,
    /// The TCP port.
    pub port: u16,
}

/// Returns the default TCP port of a role with resources of these types.
pub fn usual_port(kinds: impl Iterator<Item = ResourceKind>) -> Option<u16> {
    kinds
        .filter_map(|it| match it.runner() {
            Runner::SqlServer { .. } => Some(1433),
            _ => matches!(it, ResourceKind::FileServer | ResourceKind::FileShare).then_some(445),
        })
        .max()
}

impl Model {
    /// Returns a client for each running role with a name and a known port.
    #[must_use]
    pub fn plan_clients(&self) -> Vec<PlanClient> {
        let resources = self.resources_by_group();
        let domain = self
            .snapshot
            .cluster
            .domain
            .iter()
            .filter(|it| !it.is_empty())
            .map(|it| format!(".{it}"))
            .collect::<String>();
        let client = |group: &GroupInfo| {
            let own = resources.get(group.name.as_str())?;
            let name = own
                .iter()
                .find(|it| kind_of(it) == ResourceKind::NetworkName)?;
            let listed = self
                .listed
                .resources
                .iter()
                .find(|it| it.id == name.id)
                .unwrap_or(name);
            let host = ["DnsName", "Name"]
                .iter()
                .find_map(|it| listed.private.get(*it))?;
            Some(PlanClient {
                role: group.name.clone(),
                host: format!("{host}{domain}"),
                port: usual_port(own.iter().map(|it| kind_of(it)))?,
            })
        };
        self.running().filter_map(client).collect()
    }

    pub(super) fn add_clients(&self, clients: &[PlanClient], lab: &mut Yaml) {
        let is_public = |it: &&admin_api::snapshot::NetworkInfo| {
            it.properties
                .get("Role")
                .is_none_or(|it| *it == Value::Number(3))
        };
        let networks = self
            .snapshot
            .networks
            .iter()
            .filter(is_public)
            .chain(self.snapshot.networks.first())
            .map(|it| &it.name);
        lab.put(
            &format!("nodes.{OPERATOR}"),
            map([
                ("kind", raw("client")),
                (
                    "networks",
                    list(std::collections::BTreeSet::from_iter(networks)),
                ),
            ]),
        );
        lab.put(
            "cluster.members",
            list(self.snapshot.nodes.iter().map(|it| &it.name)),
        );
        let client = |(number, it): (usize, &PlanClient)| {
            map([
                (
                    "name",
                    if lab_file::is_name(&it.role) {
                        text(&it.role)
                    } else {
                        raw(format!("client{number}"))
                    },
                ),
                ("from", raw(OPERATOR)),
                ("kind", raw("connect")),
                ("target", text(&it.role)),
                ("via", text(&it.host)),
                ("port", raw(it.port)),
                ("multi-subnet-failover", raw(true)),
            ])
        };
        let has_role = |client: &&PlanClient| self.running().any(|it| it.name == client.role);
        let clients = clients.iter().filter(has_role);
        lab.put(
            "workload",
            Yaml::List((1..).zip(clients).map(client).collect()),
        );
    }
}
