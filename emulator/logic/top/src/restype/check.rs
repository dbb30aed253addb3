//! Selects the checks behind a resource's LooksAlive and IsAlive. They come from the type's
//! descriptor, except for addresses, names and shares, where they depend on release and settings.
//!
//! Facts: reference section 2 (one row per type and era), clauses DISK-1 to SHARE-4. Resource
//! control, not the resource host, checks for a failed interface and the disk's reservation. The
//! clauses NAME-2 to ADDR-5 swap the checks of addresses and network names, compared with the
//! vendor's KB 914458. The default follows the KB; a cluster of 2003 follows the clauses if
//! `SwapNameAndAddressChecks` is set.

use base::{Feature, Generation};

use super::{Check, ResourceKind, ResourceParameters};

/// The checks behind a resource's two health checks. All checks of a list must pass.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Checks {
    /// The checks of LooksAlive.
    pub looks_alive: Vec<Check>,
    /// The checks of IsAlive.
    pub is_alive: Vec<Check>,
}

impl Checks {
    /// Returns the checks of a resource. `netbios` is true if its address has a NetBT device,
    /// `swapped` if the cluster has `SwapNameAndAddressChecks` set.
    #[must_use]
    pub fn of(
        parameters: &ResourceParameters,
        generation: Generation,
        netbios: bool,
        swapped: bool,
    ) -> Self {
        let both = |checks: &[Check]| Self {
            looks_alive: checks.to_vec(),
            is_alive: checks.to_vec(),
        };
        let is_scoped = generation.has(Feature::ScopedShares);
        match parameters.kind() {
            ResourceKind::IpAddress if swapped => both(&[Check::NetbtDevice]),
            ResourceKind::NetworkName if swapped => Self {
                looks_alive: Vec::new(),
                is_alive: vec![Check::AddressEntry, Check::NetbtDevice],
            },
            ResourceKind::IpAddress if netbios => both(&[Check::AddressEntry, Check::NetbtDevice]),
            ResourceKind::NetworkName if !is_scoped => both(&[Check::NetbtName]),
            ResourceKind::FileShare if !is_scoped => share_of_2003(parameters),
            kind => {
                let descriptor = kind.descriptor();
                Self {
                    looks_alive: descriptor.looks_alive.to_vec(),
                    is_alive: [descriptor.looks_alive, descriptor.is_alive].concat(),
                }
            }
        }
    }
}

/// Returns whether an address has a NetBT device (NetBIOS over TCP/IP), by its EnableNetBIOS: 0 no,
/// 1 yes, 2 the adapter's setting. The documented default is 1, but in practice NetBIOS is off by
/// default from 2016 on (KB 4556018).
#[must_use]
pub fn binds_netbios(enabled: Option<u32>, generation: Generation) -> bool {
    match enabled {
        Some(0) => false,
        Some(1) => true,
        _ => generation.has(Feature::NetbiosByDefault),
    }
}

/// Returns the checks of a share in 2003. IsAlive opens the share's first file or, if the share has
/// a user limit, only checks the path.
fn share_of_2003(parameters: &ResourceParameters) -> Checks {
    let limited = matches!(
        parameters,
        ResourceParameters::FileShare {
            max_users: Some(_),
            ..
        }
    );
    let more = if limited {
        Check::Directory
    } else {
        Check::FirstFile
    };
    Checks {
        looks_alive: vec![Check::Share],
        is_alive: vec![Check::Share, more],
    }
}

wire::codec!(struct Checks { looks_alive, is_alive });

#[cfg(test)]
mod tests {
    use base::NetworkId;

    use super::super::SharePlace;
    use super::*;

    fn share(max_users: Option<u32>) -> ResourceParameters {
        ResourceParameters::FileShare {
            server: "FS1".into(),
            share: "data".into(),
            path: "D:\\data".into(),
            max_users,
            place: SharePlace::default(),
        }
    }

    #[test]
    fn a_share_of_2003_opens_its_first_file_only_without_a_user_limit() {
        let open = Checks::of(&share(None), Generation::V2003, true, false);
        assert_eq!(open.looks_alive, [Check::Share]);
        assert_eq!(open.is_alive, [Check::Share, Check::FirstFile]);
        let limited = Checks::of(&share(Some(10)), Generation::V2003, true, false);
        assert_eq!(limited.is_alive, [Check::Share, Check::Directory]);
    }

    #[test]
    fn from_2008_on_a_share_is_looked_up_under_its_network_name() {
        let checks = Checks::of(&share(None), Generation::V2008, true, false);
        assert_eq!(checks.is_alive, [Check::ScopedShare]);
        assert_eq!(checks.looks_alive, checks.is_alive);
    }

    #[test]
    fn an_address_asks_netbt_only_while_netbios_is_bound() {
        let address = ResourceParameters::IpAddress {
            network: NetworkId(0),
            address: "10.0.0.9".into(),
        };
        let asked = |enabled, generation| {
            let netbios = binds_netbios(enabled, generation);
            Checks::of(&address, generation, netbios, false).looks_alive
        };
        assert!(asked(None, Generation::V2003).contains(&Check::NetbtDevice));
        assert!(asked(Some(1), Generation::V2016).contains(&Check::NetbtDevice));
        assert_eq!(asked(None, Generation::V2016), [Check::AddressEntry]);
        assert_eq!(asked(Some(0), Generation::V2003), [Check::AddressEntry]);
    }
}
