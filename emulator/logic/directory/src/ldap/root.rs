//! The root DSE, which clients read before they bind (MS-ADTS, rootDSE attributes).

use super::controls;
use crate::moment;
use crate::store::Store;
use base::WallTime;

/// The capability OIDs: Active Directory, 2003, LDAP signing and sealing, 2008, and 2008 R2.
const CAPABILITIES: &[&str] = &[
    "1.2.840.113556.1.4.800",
    "1.2.840.113556.1.4.1670",
    "1.2.840.113556.1.4.1791",
    "1.2.840.113556.1.4.1935",
    "1.2.840.113556.1.4.2080",
];

/// Functional level of 2016.
const LEVEL: &str = "7";

/// An attribute of the root with its values.
pub(super) type RootAttribute = (String, Vec<Vec<u8>>);

/// Returns all attributes of the root DSE.
pub(super) fn attributes(store: &Store, now: WallTime) -> Vec<RootAttribute> {
    let domain = store.domain();
    let base = domain.base().to_string();
    let schema = domain.schema().to_string();
    let configuration = domain.configuration().to_string();
    let server = domain.server();
    let service = server.child("CN", "NTDS Settings").to_string();
    let dc = domain.host.to_lowercase();
    let ldap = format!("{}:{dc}$@{}", domain.dns, domain.realm());
    let sequence = store.sequence().to_string();
    let forest_level = store.policy.forest_level.to_string();
    let one = |name: &str, value: &str| (name.to_owned(), vec![value.as_bytes().to_vec()]);
    let many = |name: &str, values: &[&str]| {
        (
            name.to_owned(),
            values
                .iter()
                .map(|value| value.as_bytes().to_vec())
                .collect(),
        )
    };
    vec![
        one("currentTime", &moment::generalized(now)),
        one("subschemaSubentry", &format!("CN=Aggregate,{schema}")),
        one("dsServiceName", &service),
        many("namingContexts", &[&base, &configuration, &schema]),
        one("defaultNamingContext", &base),
        one("schemaNamingContext", &schema),
        one("configurationNamingContext", &configuration),
        one("rootDomainNamingContext", &base),
        many("supportedControl", controls::SUPPORTED),
        many("supportedLDAPVersion", &["3", "2"]),
        one("highestCommittedUSN", &sequence),
        many("supportedSASLMechanisms", &["GSSAPI", "GSS-SPNEGO"]),
        one("dnsHostName", &domain.controller()),
        one("ldapServiceName", &ldap),
        one("serverName", &server.to_string()),
        many("supportedCapabilities", CAPABILITIES),
        many("supportedExtension", &[super::connection::WHO_AM_I]),
        one("isSynchronized", "TRUE"),
        one("isGlobalCatalogReady", "TRUE"),
        one("domainFunctionality", LEVEL),
        one("forestFunctionality", &forest_level),
        one("domainControllerFunctionality", LEVEL),
    ]
}
