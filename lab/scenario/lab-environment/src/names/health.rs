//! The health check of an online network name: its computer object and its DNS records.
//!
//! Facts: MS-CMRP (CHECK_AD_STATE), reference sections 2 and 9 (checks of computer objects from
//! 2016 on, events 1683 to 1688). No finding fails the resource. The events about computer objects
//! come in pairs, one for a virtual server and one for the cluster's own name; which is which is
//! inferred in `docs/domain.md`.

use base::Feature;
use directory::computer::status;
use directory::store::Guid;
use directory::store::object::control;
use top::rcm::ResourceParameters;
use top::restype::{NameEvent, NameReport, NameSettings};

use super::{Names, Requester};

/// The event for a node that reaches no domain controller.
const NO_CONTROLLER: u16 = 1683;
/// The events for a missing computer object: of a virtual server, and of the cluster's own name.
const MISSING: [u16; 2] = [1684, 1685];
/// The events for a disabled computer object: of a virtual server, and of the cluster's own name.
const DISABLED: [u16; 2] = [1686, 1687];
/// The event for a name that resolves to addresses that are not its own.
const FOREIGN_ADDRESSES: u16 = 1589;

impl Names {
    /// Checks an online name, and returns the findings that the previous check did not have.
    pub fn examine(&mut self, asker: &Requester, parameters: &ResourceParameters) -> NameReport {
        let ResourceParameters::NetworkName {
            name,
            addresses,
            settings,
        } = parameters
        else {
            return NameReport::default();
        };
        let mut found = self.object_state(asker, name, settings);
        found.extend(self.foreign_addresses(asker, name, addresses));
        let before = self.seen.insert(asker.resource, found.clone());
        let before = before.unwrap_or_default();
        found.retain(|event| !before.contains(event));
        NameReport {
            events: found,
            ..NameReport::default()
        }
    }

    fn object_state(
        &mut self,
        asker: &Requester,
        name: &str,
        settings: &NameSettings,
    ) -> Vec<NameEvent> {
        let Some(accounts) = &self.accounts else {
            return Vec::new();
        };
        if !self.generation.has(Feature::ComputerObjectHealth) {
            return Vec::new();
        }
        if self.is_silent() || !asker.reaches.directory {
            return vec![event(NO_CONTROLLER, status::NO_SUCH_DOMAIN)];
        }
        let kind = usize::from(name.eq_ignore_ascii_case(&accounts.cluster));
        let Some(guid) = Guid::parse(&settings.account.object_guid) else {
            return Vec::new();
        };
        let mut found = Vec::new();
        self.services.accounts(&mut |store, _| {
            let object = store.object(guid).filter(|it| !it.is_deleted());
            match object.map(|it| it.control() & control::DISABLED != 0) {
                None => found.push(event(MISSING[kind], status::NO_SUCH_OBJECT)),
                Some(true) => found.push(event(DISABLED[kind], status::ACCOUNT_DISABLED)),
                Some(false) => {}
            }
        });
        found
    }

    fn foreign_addresses(
        &self,
        asker: &Requester,
        name: &str,
        addresses: &[String],
    ) -> Option<NameEvent> {
        let looks = self.is_declared
            && asker.reaches.directory
            && self.generation.has(Feature::DnsHealthCheck);
        let told = if looks {
            self.resolve(name)
        } else {
            Vec::new()
        };
        let is_foreign = |address: &String| !addresses.contains(address);
        told.iter()
            .any(is_foreign)
            .then(|| event(FOREIGN_ADDRESSES, status::SUCCESS))
    }
}

fn event(number: u16, status: u32) -> NameEvent {
    NameEvent { number, status }
}
