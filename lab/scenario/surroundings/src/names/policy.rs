//! From the lab file to the domain's policy.

use directory::store::Policy;
use file::model::Directory;

/// What the domain of a lab allows, as the lab file describes it.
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
