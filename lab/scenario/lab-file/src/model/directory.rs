//! The lab's directory services (Active Directory, DNS and NetBIOS), which network names register
//! with.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{DnsFault, Generation};

/// The DNS server's policy for dynamic updates.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Updates {
    /// Anybody.
    #[default]
    Any,
    /// Only domain computers, with signed updates.
    Secure,
    /// Nobody.
    None,
}

/// The directory of a lab.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Directory {
    /// The domain below which network names are registered.
    pub domain: String,
    /// Whether network names have computer objects in the domain.
    pub has_accounts: bool,
    /// The lab's domain controllers. If empty, every node can always reach the directory.
    pub controllers: Vec<String>,
    /// The controllers that are NetBIOS name servers as well.
    pub wins: Vec<String>,
    /// Functional level of the forest.
    pub forest_level: Generation,
    /// RC4 keys are issued and accepted.
    pub rc4: bool,
    /// Clients of LDAP have to sign or seal.
    pub ldap_signing: bool,
    /// The passwords of the declared users, by name.
    pub users: BTreeMap<String, String>,
    /// The policy for dynamic updates of names.
    pub updates: Updates,
    /// The way in which NetBIOS names are registered, in the Windows releases that have them.
    pub netbios: NetbiosMode,
    /// The `HostRecordTTL` of network names that do not set one; absent: Windows Server's default.
    pub ttl: Option<Duration>,
    /// The members' time source; absent: clocks are not synchronized.
    pub time: Option<TimeSource>,
    /// The largest clock skew allowed at logon; absent: Windows Server's default.
    pub clock_skew_max: Option<Duration>,
    /// Computer objects that exist before the cluster is created.
    pub prestaged: Vec<Prestaged>,
    /// The offset added to the standard port of each directory service, to give the port that users
    /// connect to; absent: the lab chooses an offset.
    pub port_base: Option<u16>,
}

/// The source that members synchronize their clocks with.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TimeSource {
    /// The domain controller.
    pub machine: String,
    /// The synchronization interval.
    pub every: Duration,
}

/// A computer object that is created in advance, for the cluster to take over.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Prestaged {
    /// The network name that the object is for: the cluster's name or a resource's.
    pub name: String,
    /// The organizational unit that it is in, as a distinguished name; absent: the container of
    /// computers.
    pub unit: Option<String>,
}

impl Directory {
    /// Returns the domain's NetBIOS name: its first DNS label in upper case, cut to 15 characters.
    #[must_use]
    pub fn netbios_domain(&self) -> String {
        let label = self.domain.split('.').next().unwrap_or_default();
        label.to_uppercase().chars().take(15).collect()
    }

    /// Creates a directory for this domain with default settings.
    #[must_use]
    pub fn of_domain(domain: &str) -> Self {
        Self {
            users: BTreeMap::new(),
            domain: domain.to_owned(),
            has_accounts: true,
            controllers: Vec::new(),
            wins: Vec::new(),
            forest_level: Generation::V2016,
            rc4: true,
            ldap_signing: false,
            updates: Updates::Any,
            netbios: NetbiosMode::default(),
            ttl: None,
            time: None,
            clock_skew_max: None,
            prestaged: Vec::new(),
            port_base: None,
        }
    }

    /// Strips the domain suffix from a name, ignoring case. Other names are returned unchanged.
    #[must_use]
    pub fn label<'a>(&self, name: &'a str) -> &'a str {
        let bare = name.strip_suffix('.').unwrap_or(name);
        let domain = bare.len().checked_sub(self.domain.len());
        let parts = domain.and_then(|domain| bare.split_at_checked(domain));
        parts
            .filter(|(_, domain)| domain.eq_ignore_ascii_case(&self.domain))
            .and_then(|(label, _)| label.strip_suffix('.'))
            .unwrap_or(name)
    }
}

/// The way NetBIOS names are registered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum NetbiosMode {
    /// Not at all.
    None,
    /// By broadcast.
    Broadcast,
    /// At a name server on the domain controller.
    #[default]
    PointToPoint,
    /// At the name server, or by broadcast if that does not answer.
    Hybrid,
}

/// A fault of the directory services.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DirectoryFault {
    /// A fault of the DNS server.
    Dns(DnsFault),
    /// The DNS server's answers are delayed by this time.
    DnsSlow(Duration),
    /// No domain controller answers.
    ControllerDown,
    /// The domain's clock is ahead by this.
    Skew(Duration),
    /// Limits the computer objects that an account without the create permission may own.
    Quota(u32),
    /// A fault of a network name's computer object.
    Account {
        /// The network name.
        name: String,
        /// The fault of the object.
        fault: AccountFault,
    },
    /// The NetBIOS name server answers nothing.
    NetbiosDown,
    /// Another host registers the NetBIOS names of a network name.
    NetbiosTaken {
        /// The network name.
        name: String,
    },
}

/// A fault of a computer object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AccountFault {
    /// It is disabled.
    Disabled,
    /// It is deleted.
    Deleted,
    /// Only administrators have permissions on it.
    WithoutRights,
    /// It gets a password that the cluster does not know.
    PasswordOutOfStep,
    /// An object with this name already exists, and the cluster has no permissions on it.
    Taken,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_label_of_a_name_is_what_stands_before_the_domain() {
        let directory = Directory::of_domain("corp.example");
        for (name, label) in [
            ("FS1", "FS1"),
            ("fs1.corp.example", "fs1"),
            ("FS1.Corp.Example.", "FS1"),
            ("fs1.other.example", "fs1.other.example"),
            ("xcorp.example", "xcorp.example"),
            ("corp.example", "corp.example"),
            ("é", "é"),
        ] {
            assert_eq!(directory.label(name), label, "{name}");
        }
    }
}
