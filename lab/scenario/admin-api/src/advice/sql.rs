//! Checks of the set-up that Microsoft asks for around SQL Server.

use std::net::Ipv4Addr;

use super::{Check, Found, found, names, role, some, sql_servers};
use crate::snapshot::{NetworkInfo, ResourceInfo, server_of};
use crate::{Kind, ResourceState, Snapshot};

const DEPENDENCIES: &str = "https://learn.microsoft.com/en-us/sql/sql-server/failover-clusters/\
                            windows/add-dependencies-to-a-sql-server-resource";
const LISTENER: &str = "https://learn.microsoft.com/en-us/sql/database-engine/availability-groups/\
                        windows/create-or-configure-an-availability-group-listener-sql-server";
const WITNESS: &str =
    "https://learn.microsoft.com/en-us/windows-server/failover-clustering/file-share-witness";

pub(super) const CHECKS: [Check; 3] = [
    (
        "disk-without-dependency",
        false,
        "SQL Server does not depend on disks of its role, so it may start before them and cannot \
         keep databases there",
        DEPENDENCIES,
        disks_without_dependency,
    ),
    (
        "listener-lacks-subnet",
        false,
        "listeners have no address in the subnet of a replica, so clients do not find it after a \
         failover",
        LISTENER,
        listeners_without_subnet,
    ),
    (
        "witness-on-dfs",
        false,
        "the witness share is named after a domain, as in a DFS namespace, which is not supported \
         and can allow a split brain",
        WITNESS,
        witness_on_dfs,
    ),
];

/// Finds the disks in a SQL Server role that no resource of the role depends on. A disk that
/// another resource depends on, such as MSDTC, is not meant for databases.
fn disks_without_dependency(snapshot: &Snapshot) -> Found {
    let instances = sql_servers(snapshot).filter(|it| it.resource_type.ends_with("Server"));
    let is_listed = |it: &&ResourceInfo| it.properties.contains_key("DependencyExpression");
    names(instances.filter(is_listed).flat_map(|instance| {
        let own = || {
            snapshot
                .resources
                .iter()
                .filter(|it| it.group == instance.group)
        };
        let is_needed = move |disk: &ResourceInfo| {
            own().any(|it| it.depends.iter().flatten().any(|name| *name == disk.name))
        };
        own().filter(move |it| it.disk.is_some() && !is_needed(it))
    }))
}

fn listeners_without_subnet(snapshot: &Snapshot) -> Found {
    let is_on = |node: &str, network: &NetworkInfo| {
        let mut adapters = snapshot.interfaces.iter();
        adapters.any(|it| it.node == node && it.network == network.name)
    };
    let networks = || snapshot.networks.iter().filter(|it| role(it) == 3);
    let lacks = |group: &&ResourceInfo| {
        let owner = snapshot
            .group(&group.group)
            .and_then(|it| it.owner.as_deref());
        let is_address =
            |it: &&ResourceInfo| it.group == group.group && it.resource_type.ends_with(" Address");
        let addresses = || snapshot.resources.iter().filter(is_address);
        // If the snapshot lacks the IP address of an online resource, assume that the address is in
        // a subnet of the group's owner.
        let may_serve = |address: &ResourceInfo, network: &NetworkInfo| {
            is_in(address, network).unwrap_or_else(|| {
                address.state != ResourceState::Online || owner.is_none_or(|it| is_on(it, network))
            })
        };
        let is_unserved = |node: &str| {
            let mut own = networks().filter(|it| is_on(node, it)).peekable();
            own.peek().is_some() && !own.any(|network| addresses().any(|it| may_serve(it, network)))
        };
        addresses().next().is_some()
            && group
                .replicas
                .iter()
                .flatten()
                .any(|it| is_unserved(&it.node))
    };
    some(
        Kind::Group,
        sql_servers(snapshot).filter(lacks).map(|it| &it.group),
    )
}

/// Returns whether an address resource belongs to a network; `None` if the snapshot lacks the data.
fn is_in(address: &ResourceInfo, network: &NetworkInfo) -> Option<bool> {
    let by_name = address
        .private
        .get("Network")
        .map(|it| it.to_string() == network.name);
    by_name.or_else(|| {
        let number = |text: &str| text.parse::<Ipv4Addr>().ok().map(u32::from);
        let differing =
            number(&address.private.get("Address")?.to_string())? ^ number(&network.address)?;
        Some(differing.leading_zeros() >= network.prefix_length?)
    })
}

/// Checks whether the server in the witness share's path is the domain name. If the snapshot has no
/// domain, any name of two labels, such as `corp.example`, counts as a domain name.
fn witness_on_dfs(snapshot: &Snapshot) -> Found {
    let path = snapshot.witness()?.private.get("SharePath")?.to_string();
    let server = server_of(&path)?;
    let is_domain = match &snapshot.cluster.domain {
        Some(domain) => [Some(domain.as_str()), domain.split('.').next()]
            .into_iter()
            .flatten()
            .any(|it| it.eq_ignore_ascii_case(server)),
        None => server.split('.').count() == 2,
    };
    found::witness(snapshot, &path).filter(|_| is_domain)
}
