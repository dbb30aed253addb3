//! The settings of a Network Name resource, its computer object, and its registration results.
//!
//! Facts: reference sections 2.1 (private properties) and 9 (events). The format of ResourceData is
//! this project's own: Windows Server keeps the password encrypted.

use base::WallTime;
use wire::Codec;

/// CLUSCTL_RESOURCE_DELETE: the resource is deleted. A network name cleans up in Active Directory
/// and DNS, and answers with the bytes of a [`NameReport`].
pub const RESOURCE_DELETE: u32 = 0x0150_0006;

/// The registration settings of a network name: its documented private properties (reference
/// section 2.1).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NameSettings {
    /// HostRecordTTL (seconds).
    pub host_record_ttl: u32,
    /// PublishPTRRecords: reverse records are registered as well.
    pub publish_ptr: bool,
    /// RegisterAllProvidersIP: the addresses of all providers are published, online or not.
    pub all_providers: bool,
    /// RequireDNS of 2003: the resource does not come online unless its DNS registration succeeds.
    pub require_dns: bool,
    /// RequireKerberos of 2003: the name has a computer object, without which it does not come
    /// online. In later releases a name always has a computer object.
    pub require_kerberos: bool,
    /// DeleteVcoOnResCleanup: the computer object is deleted with the resource, and not only
    /// disabled.
    pub delete_object: bool,
    /// One of the name's addresses has a NetBT device, so the name is registered with NetBIOS.
    /// Filled in when the name comes online.
    pub netbios: bool,
    /// The addresses of all the name's providers, if the name has an OR dependency and publishes
    /// only the addresses that are online. Filled in when the name comes online.
    pub alternatives: Vec<String>,
    /// It is a distributed network name: its addresses are those of the nodes, not of its group.
    pub distributed: bool,
    /// The name's computer object, if it has one.
    pub account: NameAccount,
}

impl NameSettings {
    /// The default HostRecordTTL.
    pub const TTL_SECONDS: u32 = base::restype::HOST_RECORD_TTL_SECONDS;
}

impl Default for NameSettings {
    fn default() -> Self {
        Self {
            host_record_ttl: Self::TTL_SECONDS,
            publish_ptr: false,
            all_providers: false,
            require_dns: false,
            require_kerberos: false,
            delete_object: false,
            netbios: false,
            alternatives: Vec::new(),
            distributed: false,
            account: NameAccount::default(),
        }
    }
}

/// The data of a name's computer object in the cluster database, with which every owner can find
/// the object and log on with its account.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NameAccount {
    /// ObjectGUID: 32 hexadecimal digits in storage order; empty without an object.
    pub object_guid: String,
    /// CreatingDC: the domain controller that made or supplied the object.
    pub creating_dc: String,
    /// The object's password (ResourceData).
    pub password: String,
    /// When the password was set (ResourceData).
    pub changed: WallTime,
}

impl NameAccount {
    /// Encodes ResourceData: eight octets of time, then the password.
    #[must_use]
    pub fn resource_data(&self) -> Vec<u8> {
        let mut data = self.changed.0.to_be_bytes().to_vec();
        data.extend_from_slice(self.password.as_bytes());
        data
    }

    /// Decodes ResourceData. Data that is too short is ignored.
    pub fn read_resource_data(&mut self, data: &[u8]) {
        let Some((changed, password)) = data.split_first_chunk() else {
            return;
        };
        self.changed = WallTime(u64::from_be_bytes(*changed));
        self.password = String::from_utf8_lossy(password).into_owned();
    }
}

/// A documented event of the system log about a network name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NameEvent {
    /// The event ID (reference section 9).
    pub number: u16,
    /// The Win32 status in the event.
    pub status: u32,
}

/// The results of a network name's registration in Active Directory, DNS and NetBIOS.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NameReport {
    /// StatusDNS, where a registration was tried.
    pub dns: Option<u32>,
    /// StatusNetBIOS, where a registration was tried.
    pub netbios: Option<u32>,
    /// StatusKerberos, where the computer object was looked for.
    pub kerberos: Option<u32>,
    /// LastDNSUpdateTime, where the registration succeeded.
    pub updated: Option<WallTime>,
    /// The new data of the computer object, if it has changed.
    pub account: Option<NameAccount>,
    /// The events to log.
    pub events: Vec<NameEvent>,
}

/// RES_NETNAME_NOT_REGISTERED: the name is no longer registered on its node.
const NOT_REGISTERED: u16 = 1215;

impl NameReport {
    /// Creates the report that the name has lost its registration on its node.
    #[must_use]
    pub fn lost_registration() -> Self {
        Self {
            events: vec![NameEvent {
                number: NOT_REGISTERED,
                status: 0,
            }],
            ..Self::default()
        }
    }

    /// Encodes the report as the output of [`RESOURCE_DELETE`].
    #[must_use]
    pub fn answer(&self) -> Vec<u8> {
        self.to_bytes()
    }

    /// Decodes the output of [`RESOURCE_DELETE`]. A host that does not register network names
    /// returns no output, which gives an empty report.
    #[must_use]
    pub fn of_answer(answer: &[u8]) -> Self {
        Self::from_bytes(answer).unwrap_or_default()
    }

    /// Returns whether the report is empty.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

wire::codec!(struct NameSettings {
    host_record_ttl, publish_ptr, all_providers, require_dns, require_kerberos, delete_object,
    netbios, alternatives, distributed, account,
});
wire::codec!(struct NameAccount { object_guid, creating_dc, password, changed });
wire::codec!(struct NameEvent { number, status });
wire::codec!(struct NameReport { dns, netbios, kerberos, updated, account, events });

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resource_data_gives_the_password_and_its_age_again() {
        let kept = NameAccount {
            password: "S3cret-pässword".into(),
            changed: WallTime(1_800_000_000_000),
            ..NameAccount::default()
        };
        let mut read = NameAccount::default();
        read.read_resource_data(&kept.resource_data());
        assert_eq!(read, kept);
        read.read_resource_data(b"short");
        assert_eq!(read, kept);
    }
}
