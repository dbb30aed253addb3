//! The account store: users, computers, groups and containers of one domain.
//!
//! It holds the objects, enforces their rules (names, service principal names, quota, rights,
//! passwords, tombstones) and produces the journal that persists them ([`Store::take_journal`]).
//! Implements MS-ADTS 3.1.1.5 and MS-KILE 3.1.1.2. Deliberately not done here: replication, more
//! than one domain, security descriptors.

mod class;
mod create;
mod domain;
mod fault;
mod identity;
mod journal;
mod modify;
mod name;
pub mod object;
mod password;
mod principal_name;
mod provision;
mod reference;
mod refusal;
mod remove;
mod rights;
pub mod schema;
mod secrets;
mod strength;
#[cfg(test)]
mod tests;
mod upgrade;

pub(crate) use class::Class;
pub use create::NewObject;
pub use domain::{Domain, Policy};
pub use fault::{AccountDamage, Fault};
pub use identity::{Guid, Sid};
pub use journal::Damage;
pub(crate) use modify::equal;
pub use modify::{Change, Operation};
pub use name::Name;
pub use object::Object;
pub use password::LogonFailure;
pub use principal_name::{ServiceName, mapped_to_host};
pub use refusal::Refusal;
pub use rights::{Call, Caller, Grant, Rights};
pub use secrets::Secrets;

use crate::crypto::{EncryptionType, Key};
use std::collections::{BTreeMap, BTreeSet};

/// Most objects a store holds.
pub const MAX_OBJECTS: usize = 50_000;

/// The objects of a domain, with their indexes.
#[derive(Clone, Debug)]
pub struct Store {
    domain: Domain,
    /// The domain's policy.
    pub policy: Policy,
    /// The host names of the machine that the controller runs on, which clients on loopback may
    /// use.
    pub machine: Vec<String>,
    objects: BTreeMap<Guid, Object>,
    names: BTreeMap<String, Guid>,
    accounts: BTreeMap<String, Guid>,
    services: BTreeMap<String, Guid>,
    sids: BTreeMap<Sid, Guid>,
    /// For each object, the objects that refer to it.
    referrers: BTreeMap<Guid, BTreeSet<Guid>>,
    next_rid: u32,
    sequence: u64,
    journal: Vec<u8>,
}

impl Store {
    fn empty(domain: Domain) -> Self {
        Self {
            domain,
            policy: Policy::default(),
            machine: Vec::new(),
            objects: BTreeMap::new(),
            names: BTreeMap::new(),
            accounts: BTreeMap::new(),
            services: BTreeMap::new(),
            sids: BTreeMap::new(),
            referrers: BTreeMap::new(),
            next_rid: 1_100,
            sequence: 0,
            journal: Vec::new(),
        }
    }

    /// Returns the domain whose objects the store holds.
    #[must_use]
    pub fn domain(&self) -> &Domain {
        &self.domain
    }

    /// Returns the number of the last change (`highestCommittedUSN`).
    #[must_use]
    pub fn sequence(&self) -> u64 {
        self.sequence
    }

    /// Returns whether a host name, with or without its domain, names the machine that the
    /// controller runs on.
    #[must_use]
    pub fn is_machine_of_controller(&self, host: &str) -> bool {
        let first = host.split('.').next().unwrap_or(host);
        self.machine.iter().any(|it| it.eq_ignore_ascii_case(first))
    }

    /// Returns the object with this GUID, even if it is a tombstone.
    #[must_use]
    pub fn object(&self, guid: Guid) -> Option<&Object> {
        self.objects.get(&guid)
    }

    /// Returns the objects in GUID order, starting after `after`.
    pub fn objects(&self, after: Option<Guid>) -> impl Iterator<Item = &Object> {
        use std::ops::Bound::{Excluded, Unbounded};
        let start = after.map_or(Unbounded, Excluded);
        self.objects
            .range((start, Unbounded))
            .map(|(_, object)| object)
    }

    /// Returns the object with this distinguished name. Use [`Store::resolve`] for `<GUID=…>`,
    /// `<SID=…>` and `<WKGUID=…>`.
    #[must_use]
    pub fn by_name(&self, name: &Name) -> Option<&Object> {
        self.object(*self.names.get(&name.key())?)
    }

    /// Finds a live account by its case-insensitive logon name.
    #[must_use]
    pub fn by_account(&self, account: &str) -> Option<&Object> {
        self.object(*self.accounts.get(&account.to_lowercase())?)
    }

    /// Finds a live account by a case-insensitive service principal name, without HOST mapping.
    #[must_use]
    pub fn by_service(&self, service: &str) -> Option<&Object> {
        self.object(*self.services.get(&service.to_lowercase())?)
    }

    /// Finds an account by its case-insensitive user principal name, explicit or implicit.
    #[must_use]
    pub fn by_user_principal(&self, text: &str) -> Option<&Object> {
        let named = self
            .accounts
            .values()
            .filter_map(|guid| self.object(*guid))
            .find(|object| {
                object
                    .text("userPrincipalName")
                    .is_some_and(|own| own.eq_ignore_ascii_case(text))
            });
        let (account, realm) = text.rsplit_once('@')?;
        let ours = realm.eq_ignore_ascii_case(&self.domain.dns)
            || realm.eq_ignore_ascii_case(&self.domain.netbios);
        named.or_else(|| self.by_account(account).filter(|_| ours))
    }

    /// Finds an object by its distinguished name, or by the `<GUID=…>`, `<SID=…>` or `<WKGUID=…>`
    /// form.
    #[must_use]
    pub fn resolve(&self, text: &str) -> Option<&Object> {
        let Some(inner) = text
            .strip_prefix('<')
            .and_then(|text| text.strip_suffix('>'))
        else {
            return self.by_name(&Name::parse(text)?);
        };
        let (kind, value) = inner.split_once('=')?;
        match kind.to_ascii_uppercase().as_str() {
            "GUID" => self.object(Guid::parse(value)?),
            "SID" => self.by_sid(Sid::parse(value)?),
            "WKGUID" => self.well_known(value),
            _ => None,
        }
    }

    fn well_known(&self, value: &str) -> Option<&Object> {
        let (guid, base) = value.split_once(',')?;
        let holder = self.by_name(&Name::parse(base)?)?;
        let found = holder.texts("wellKnownObjects").find_map(|entry| {
            let (_, rest) = entry.split_once("B:32:")?;
            let (own, name) = rest.split_once(':')?;
            own.eq_ignore_ascii_case(guid).then(|| Name::parse(name))
        });
        self.by_name(&found??)
    }

    /// Returns whether any object lies below this name.
    #[must_use]
    pub fn has_children(&self, name: &Name) -> bool {
        let tail = format!(",{}", name.key());
        self.names.keys().any(|key| key.ends_with(&tail))
    }

    /// Returns the object `base` and all objects below it.
    pub fn within<'a>(&'a self, base: &Name) -> impl Iterator<Item = &'a Object> {
        let key = base.key();
        let tail = format!(",{key}");
        let inside = move |(name, _): &(&String, &Guid)| **name == key || name.ends_with(&tail);
        self.names
            .iter()
            .filter(inside)
            .filter_map(|(_, guid)| self.object(*guid))
    }

    /// Returns an account's key, deriving and storing it on first use.
    pub fn key(&mut self, account: Guid, kind: EncryptionType) -> Option<Key> {
        let object = self.objects.get_mut(&account)?;
        let (key, fresh) = object.secrets.as_mut()?.key(kind)?;
        if fresh {
            let object = object.clone();
            self.journal_object(&object);
        }
        Some(key)
    }

    /// Stores a new or changed object with a new change number, and journals it.
    fn commit(&mut self, mut object: Object) {
        self.sequence += 1;
        if object.values("uSNCreated").is_empty() {
            object.set_text("uSNCreated", self.sequence);
        }
        object.set_text("uSNChanged", self.sequence);
        self.journal_object(&object);
        self.place(object);
    }

    fn place(&mut self, object: Object) {
        if let Some(old) = self.objects.get(&object.guid).cloned() {
            self.unlist(&old);
        }
        self.list(&object);
        self.objects.insert(object.guid, object);
    }

    fn unlist(&mut self, object: &Object) {
        self.names.remove(&object.name.key());
        for target in object.references() {
            if let Some(referrers) = self.referrers.get_mut(&target) {
                referrers.remove(&object.guid);
            }
        }
        if let Some(account) = object.account_name() {
            remove_own(&mut self.accounts, &account.to_lowercase(), object.guid);
        }
        for service in object.texts("servicePrincipalName") {
            remove_own(&mut self.services, &service.to_lowercase(), object.guid);
        }
    }

    fn list(&mut self, object: &Object) {
        self.names.insert(object.name.key(), object.guid);
        if let Some(sid) = object.sid() {
            self.sids.insert(sid, object.guid);
        }
        if object.is_deleted() {
            return;
        }
        for target in object.references() {
            let referrers = self.referrers.entry(target).or_default();
            referrers.insert(object.guid);
        }
        if let Some(account) = object.account_name() {
            self.accounts.insert(account.to_lowercase(), object.guid);
        }
        for service in object.texts("servicePrincipalName") {
            self.services.insert(service.to_lowercase(), object.guid);
        }
    }
}

/// Removes an entry unless another object has taken it since.
fn remove_own(index: &mut BTreeMap<String, Guid>, key: &str, owner: Guid) {
    if index.get(key) == Some(&owner) {
        index.remove(key);
    }
}
