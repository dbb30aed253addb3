//! The data that the cluster service passes to a resource's host: parameters and health checks.
//!
//! Facts: reference sections 2 and 2.1. The types themselves are declared in [`base::restype`].

mod check;
mod checkpoint;
mod kind;
mod name;

pub use base::restype::{Check, Hosted, ResourceKind, Runner};
pub use check::{Checks, binds_netbios};
pub use checkpoint::{Checkpoint, CheckpointKey, CheckpointKind};
pub use kind::{ResourceParameters, ResourceSpec, SharePlace};
pub use name::{NameAccount, NameEvent, NameReport, NameSettings, RESOURCE_DELETE};

/// Returns the parameters that Online passes to the host: the stored ones, completed from the
/// online `providers` (nearest first). A network name gets the addresses that it may publish; a
/// file server and a share get their network name, and a share its addresses and disk as well.
#[must_use]
pub fn at_online(
    stored: &ResourceParameters,
    providers: &[&ResourceParameters],
) -> ResourceParameters {
    let mut completed = stored.clone();
    match &mut completed {
        ResourceParameters::NetworkName { addresses, .. } => {
            *addresses = providers.iter().filter_map(|p| address(p)).collect();
        }
        ResourceParameters::FileServer { name } => fill(name, providers),
        ResourceParameters::FileShare { server, place, .. } => {
            fill(server, providers);
            place.addresses = providers.iter().filter_map(|p| address(p)).collect();
            place.disk = providers.iter().find_map(|it| it.disk());
        }
        _ => {}
    }
    completed
}

/// Returns the address of an IP Address or IPv6 Address resource.
pub(crate) fn address(provider: &ResourceParameters) -> Option<String> {
    match provider {
        ResourceParameters::IpAddress { address, .. }
        | ResourceParameters::Ipv6Address { address, .. } => Some(address.clone()),
        _ => None,
    }
}

fn fill(name: &mut String, providers: &[&ResourceParameters]) {
    let network_name = providers.iter().find_map(|provider| match provider {
        ResourceParameters::NetworkName { name, .. } => Some(name.clone()),
        _ => None,
    });
    if let Some(found) = network_name {
        *name = found;
    }
}

#[cfg(test)]
mod tests {
    use base::{DiskId, NetworkId};

    use super::*;

    #[test]
    fn a_network_name_publishes_the_addresses_of_its_online_providers() {
        let stored = ResourceParameters::NetworkName {
            name: "FS1".into(),
            addresses: vec![],
            settings: Box::default(),
        };
        let ip = ResourceParameters::IpAddress {
            network: NetworkId(0),
            address: "10.0.0.9".into(),
        };
        let expected = ResourceParameters::NetworkName {
            name: "FS1".into(),
            addresses: vec!["10.0.0.9".into()],
            settings: Box::default(),
        };
        assert_eq!(at_online(&stored, &[&ip]), expected);
    }

    #[test]
    fn a_share_is_reached_under_its_network_name_and_stands_on_its_disk() {
        let stored = ResourceParameters::FileShare {
            server: String::new(),
            share: "data".into(),
            path: "D:\\data".into(),
            max_users: None,
            place: SharePlace::default(),
        };
        let ip = ResourceParameters::IpAddress {
            network: NetworkId(0),
            address: "10.0.0.9".into(),
        };
        let disk = ResourceParameters::PhysicalDisk {
            disk: DiskId(2),
            shared: false,
        };
        let name = ResourceParameters::NetworkName {
            name: "FS1".into(),
            addresses: vec![],
            settings: Box::default(),
        };
        let completed = at_online(&stored, &[&name, &disk, &ip]);
        let ResourceParameters::FileShare { server, place, .. } = completed else {
            unreachable!("completing keeps the type");
        };
        assert_eq!(server, "FS1");
        assert_eq!(place.addresses, ["10.0.0.9"]);
        assert_eq!(place.disk, Some(DiskId(2)));
    }
}
