//! Handles the control codes of network names that use Active Directory or DNS, such as an
//! administrator's Repair.
//!
//! Facts: MS-CMRP 3.1.4.3.1 (codes), reference section 8. Outputs are bytes in the format of
//! Windows Server's API. Codes that only read the cluster database are not handled here.

use base::{Feature, code};
use directory::computer::{Event, status};
use directory::store::{Call, Caller, Fault, Guid, LogonFailure};
use top::rcm::ResourceParameters;
use top::restype::{NameReport, NameSettings, RESOURCE_DELETE};

use super::account::{self, LifecycleResult};
use super::{Clocks, Names, Outcome, Requester};

/// Register the records again now.
pub const REGISTER_DNS_RECORDS: u32 = 0x0100_0172;
/// The full DNS name.
const GET_DNS_NAME: u32 = 0x0100_0175;
/// Delete the computer object; the input is its GUID as text.
const DELETE_OBJECT: u32 = 0x0100_017e;
/// Set a new password for the computer object.
const RESET_OBJECT: u32 = 0x0100_0185;
/// Repair the computer object, or create it again.
pub const REPAIR_OBJECT: u32 = 0x0100_018d;

/// An operation on a computer object other than bringing its name online.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AccountOperation {
    /// Repairs the object. The cluster name object (CNO), which is the cluster's own computer
    /// object, is repaired with an administrator's rights.
    Repair,
    /// Resets the password, with the cluster's rights.
    Reset,
    Delete,
    Disable,
}

impl Names {
    /// Executes a control code of a network name; returns its output and the resource host's
    /// report.
    pub fn control(
        &mut self,
        asker: &Requester,
        parameters: &ResourceParameters,
        code: u32,
        input: &[u8],
    ) -> Result<(Vec<u8>, Outcome), u32> {
        let ResourceParameters::NetworkName { name, settings, .. } = parameters else {
            return Err(code::INVALID_FUNCTION);
        };
        if let Some(finished) = self.finished.take() {
            return finished;
        }
        match code {
            GET_DNS_NAME => {
                let whole = format!("{}.{}\0", name.to_lowercase(), self.domain);
                let bytes = whole.encode_utf16().flat_map(u16::to_le_bytes);
                Ok((bytes.collect(), Outcome::default()))
            }
            REGISTER_DNS_RECORDS => {
                let outcome = self.again(asker, parameters);
                Ok((Vec::new(), outcome))
            }
            // Repair and reset exist only in releases with a CNO.
            REPAIR_OBJECT | RESET_OBJECT if !self.generation.has(Feature::ClusterNameObject) => {
                Err(code::INVALID_FUNCTION)
            }
            REPAIR_OBJECT => self.change_object(asker, name, settings, AccountOperation::Repair),
            RESET_OBJECT => self.change_object(asker, name, settings, AccountOperation::Reset),
            DELETE_OBJECT => {
                let named = Guid::parse(&text(input))
                    .filter(|it| it.digits() == settings.account.object_guid);
                named.ok_or(code::INVALID_PARAMETER)?;
                self.change_object(asker, name, settings, AccountOperation::Delete)
            }
            RESOURCE_DELETE => {
                let report = self.delete(asker, name, settings);
                Ok((report.answer(), Outcome::default()))
            }
            _ => Err(code::INVALID_FUNCTION),
        }
    }

    /// Enables or disables a computer's account if `enable` is given, as an administrator of the
    /// domain does. Returns whether it is enabled; `None` if the domain has no such account.
    pub fn switch_account(
        &mut self,
        name: &str,
        enable: Option<bool>,
        clocks: Clocks,
    ) -> Option<bool> {
        let account = format!("{}$", name.trim_end_matches('$').to_uppercase());
        let change = enable.map(|on| match on {
            true => Fault::Enabled(account.clone()),
            false => Fault::Disabled(account.clone()),
        });
        let mut is_enabled = None;
        self.services.accounts(&mut |store, entropy| {
            let mut call = Call::new(Caller::System, clocks.directory, entropy);
            if change
                .as_ref()
                .is_none_or(|it| store.fail(it, &mut call).is_ok())
            {
                let object = store.by_account(&account);
                let logon = object.map(|it| store.usable(it, clocks.directory));
                is_enabled = logon.map(|it| it != Err(LogonFailure::Disabled));
            }
        });
        is_enabled
    }

    /// Registers an online name in DNS again, after its addresses have changed.
    pub(crate) fn republish(
        &mut self,
        asker: &Requester,
        parameters: &ResourceParameters,
    ) -> Outcome {
        let mut outcome = Outcome::default();
        if let ResourceParameters::NetworkName {
            name,
            addresses,
            settings,
        } = parameters
        {
            self.publish(asker, name, addresses, settings, &mut outcome);
        }
        outcome
    }

    /// Cleans up after a deleted resource: removes its DNS records, and disables or deletes its
    /// computer object. Failures only cause warnings (events 1149 to 1151, 1192, 1197).
    fn delete(&mut self, asker: &Requester, name: &str, settings: &NameSettings) -> NameReport {
        let mut report = NameReport::default();
        if self.published.contains_key(&asker.resource) {
            let domain = self.domain.clone();
            let mut registration = self.registration(asker);
            let failed = registration.withdraw(name, &domain, settings.publish_ptr);
            report.events.extend(failed);
        }
        if !settings.account.object_guid.is_empty() {
            let operation = match settings.delete_object {
                true => AccountOperation::Delete,
                false => AccountOperation::Disable,
            };
            let changed = self.change_object(asker, name, settings, operation);
            let told = changed.into_iter().flat_map(|(_, it)| it.report.events);
            report.events.extend(told);
        }
        self.forget(asker.resource);
        self.published.remove(&asker.resource);
        self.seen.remove(&asker.resource);
        report
    }

    fn change_object(
        &mut self,
        asker: &Requester,
        name: &str,
        settings: &NameSettings,
        operation: AccountOperation,
    ) -> Result<(Vec<u8>, Outcome), u32> {
        let at = self.at(asker, name, settings);
        let accounts = self.accounts.as_mut().filter(|it| it.wants(settings));
        let accounts = accounts.ok_or(status::NO_SUCH_DOMAIN)?;
        let services = self.services.as_mut();
        let LifecycleResult { account, failed } =
            accounts.change(services, name, &settings.account, &at, operation);
        let mut outcome = Outcome::default();
        let report = &mut outcome.report;
        report.kerberos = Some(failed.map_or(0, |event: Event| event.status));
        report.account = (account != settings.account).then_some(account);
        report.events.extend(failed.map(account::event));
        outcome.refused = failed.map(|event| event.status);
        Ok((Vec::new(), outcome))
    }
}

/// Decodes an API string: zero-terminated UTF-16, or one byte per character.
fn text(input: &[u8]) -> String {
    let pairs = input.chunks_exact(2);
    let is_wide = input.get(1) == Some(&0);
    let units: Vec<u16> = match is_wide {
        true => pairs.map(|it| u16::from_le_bytes([it[0], it[1]])).collect(),
        false => input.iter().map(|byte| u16::from(*byte)).collect(),
    };
    let text = String::from_utf16_lossy(&units);
    text.trim_end_matches('\0').to_owned()
}
