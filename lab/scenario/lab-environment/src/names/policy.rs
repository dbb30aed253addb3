//! Converts the `directory` settings of a lab file to those of the lab's Active Directory, DNS and
//! NetBIOS services.

use std::net::Ipv4Addr;

use directory::store::Policy;
use lab_file::model::{Directory, NetbiosMode};
use nameservice::dns::Updates;
use nameservice::netbios::NodeType;

/// Returns the policy of a lab's domain.
#[must_use]
pub fn policy_of(directory: &Directory) -> Policy {
    let usual = Policy::default();
    let skew = directory.clock_skew_max.map(|it| it.as_millis());
    let skew = skew.and_then(|it| u64::try_from(it).ok());
    Policy {
        rc4: directory.rc4,
        ldap_signing: directory.ldap_signing,
        clock_skew_millis: skew.unwrap_or(usual.clock_skew_millis),
        forest_level: directory.forest_level.forest_level(),
        ..usual
    }
}

/// Returns the dynamic update policy of a lab's DNS server.
#[must_use]
pub fn updates_of(directory: &Directory) -> Updates {
    match directory.updates {
        lab_file::model::Updates::Any => Updates::Any,
        lab_file::model::Updates::Secure => Updates::Secure,
        lab_file::model::Updates::None => Updates::None,
    }
}

/// Returns a constructor of the hosts' NetBIOS node type from the WINS address; `None` without
/// NetBIOS.
#[must_use]
pub fn node_type(mode: NetbiosMode) -> Option<fn(Ipv4Addr) -> NodeType> {
    match mode {
        NetbiosMode::None => None,
        NetbiosMode::Broadcast => Some(|_| NodeType::Broadcast),
        NetbiosMode::PointToPoint => Some(NodeType::PointToPoint),
        NetbiosMode::Hybrid => Some(NodeType::Hybrid),
    }
}
