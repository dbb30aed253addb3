//! The domain that the directory serves, and its rules.

use super::identity::{Guid, Sid};
use super::name::Name;
use crate::Entropy;
use crate::crypto::EncryptionType;
use crate::kerberos::MAX_SKEW_MILLIS;
use crate::ntlm::Names;
use std::net::Ipv4Addr;

/// The names and identifiers of a domain with one domain controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Domain {
    /// DNS name in lower case, `corp.example`.
    pub dns: String,
    /// NetBIOS name in upper case, `CORP`.
    pub netbios: String,
    /// First label of the domain controller's host name, `dc1`.
    pub host: String,
    /// Site of the domain controller and of all clients.
    pub site: String,
    /// The domain's GUID.
    pub guid: Guid,
    /// The domain's SID.
    pub sid: Sid,
    /// The GUID of the directory service on the domain controller.
    pub service: Guid,
}

impl Domain {
    /// Creates a domain with random identifiers.
    #[must_use]
    pub fn new(dns: &str, netbios: &str, host: &str, entropy: &mut dyn Entropy) -> Self {
        Self {
            dns: dns.trim_end_matches('.').to_lowercase(),
            netbios: netbios.to_uppercase(),
            host: host.to_lowercase(),
            site: "Default-First-Site-Name".to_owned(),
            guid: Guid::random(entropy),
            sid: Sid::random(entropy),
            service: Guid::random(entropy),
        }
    }

    /// Returns the Kerberos realm, such as `CORP.EXAMPLE`.
    #[must_use]
    pub fn realm(&self) -> String {
        self.dns.to_uppercase()
    }

    /// Returns the domain controller's full name, such as `dc1.corp.example`.
    #[must_use]
    pub fn controller(&self) -> String {
        format!("{}.{}", self.host, self.dns)
    }

    /// Returns the names that a server of the domain puts into its NTLM challenge.
    #[must_use]
    pub fn names_of(&self, server: &str) -> Names {
        Names {
            domain: self.netbios.clone(),
            computer: server.to_uppercase(),
            dns: format!("{}.{}", server.to_lowercase(), self.dns),
        }
    }

    /// Returns the name of the domain object, such as `DC=corp,DC=example`.
    #[must_use]
    pub fn base(&self) -> Name {
        Name::of_domain(&self.dns)
    }

    /// Returns the name of the configuration partition.
    #[must_use]
    pub fn configuration(&self) -> Name {
        self.base().child("CN", "Configuration")
    }

    /// Returns the name of the schema partition.
    #[must_use]
    pub fn schema(&self) -> Name {
        self.configuration().child("CN", "Schema")
    }

    /// Returns the name of the container of deleted objects.
    #[must_use]
    pub fn deleted(&self) -> Name {
        self.base().child("CN", "Deleted Objects")
    }

    /// Returns the name of the default container of computers.
    #[must_use]
    pub fn computers(&self) -> Name {
        self.base().child("CN", "Computers")
    }

    /// Returns the name of the domain controller's server object in its site.
    #[must_use]
    pub fn server(&self) -> Name {
        let sites = self
            .configuration()
            .child("CN", "Sites")
            .child("CN", &self.site);
        sites
            .child("CN", "Servers")
            .child("CN", &self.host.to_uppercase())
    }
}

/// The configurable rules of the emulated domain, for behaviour on which sources differ or are
/// silent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Policy {
    /// RC4 keys are issued and accepted.
    pub rc4: bool,
    /// LDAP clients must sign or seal: binds without a security layer fail, as with Windows
    /// Server's "Domain controller: LDAP server signing requirements".
    pub ldap_signing: bool,
    /// The address of the domain controller, as the netlogon ping reports it.
    pub address: Ipv4Addr,
    /// The maximum skew of a client's clock, in milliseconds.
    pub clock_skew_millis: u64,
    /// The forest's functional level, as the root DSE reports it: 7 is 2016.
    pub forest_level: u8,
    /// A computer may write its own msDS-SupportedEncryptionTypes. No source says whether Windows
    /// Server allows that, so it is a setting.
    pub own_encryption_types: bool,
}

impl Policy {
    /// Returns whether keys of this type are issued and accepted.
    #[must_use]
    pub fn allows(&self, kind: EncryptionType) -> bool {
        self.rc4 || kind != EncryptionType::Rc4
    }
}

impl Default for Policy {
    fn default() -> Self {
        Self {
            rc4: true,
            ldap_signing: false,
            address: Ipv4Addr::LOCALHOST,
            clock_skew_millis: MAX_SKEW_MILLIS,
            forest_level: 7,
            own_encryption_types: true,
        }
    }
}
