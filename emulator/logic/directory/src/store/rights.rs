//! Callers, and their rights on objects.
//!
//! A small model of Windows Server's access control: administrators, the object itself, its
//! creator, and grants on an object and all below it. Deliberately not done here: security
//! descriptors as clients read and write them (nTSecurityDescriptor).

use super::Store;
use super::identity::Guid;
use super::object::Object;
use super::provision::ADMINISTRATOR;
use crate::Entropy;
use base::WallTime;

/// Relative identifier of the group that may do everything.
pub(super) const DOMAIN_ADMINS: u32 = 512;

/// The identity of a request's sender.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Caller {
    /// An unauthenticated client.
    Anonymous,
    /// An authenticated account.
    Account(Guid),
    /// The lab itself: provisioning and faults.
    System,
}

/// The context of one request: its caller, time, protection and source of randomness.
pub struct Call<'a> {
    /// The caller.
    pub caller: Caller,
    /// The directory's time.
    pub now: WallTime,
    /// The request came encrypted, as passwords must (MS-ADTS 3.1.1.3.1.5.1).
    pub sealed: bool,
    /// Whether adding an existing value or deleting a missing one succeeds (permissive modify,
    /// control 1.2.840.113556.1.4.1413).
    pub permissive: bool,
    /// Random bytes for keys and identifiers.
    pub entropy: &'a mut dyn Entropy,
}

impl<'a> Call<'a> {
    /// Creates the context of an encrypted request.
    pub fn new(caller: Caller, now: WallTime, entropy: &'a mut dyn Entropy) -> Self {
        Self {
            caller,
            now,
            sealed: true,
            permissive: false,
            entropy,
        }
    }
}

impl std::fmt::Debug for Call<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Call({:?} at {:?})", self.caller, self.now)
    }
}

/// A set of rights.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rights(pub u32);

impl Rights {
    /// Create computer objects in the container.
    pub const CREATE_COMPUTER: Self = Self(1);
    /// Delete.
    pub const DELETE: Self = Self(2);
    /// Write any attribute that callers may write.
    pub const WRITE: Self = Self(4);
    /// Write service principal names that fit the object.
    pub const OWN_SERVICE_NAMES: Self = Self(8);
    /// Write a host name that fits the object.
    pub const OWN_HOST_NAME: Self = Self(16);
    /// Set a new password without the old one.
    pub const RESET_PASSWORD: Self = Self(32);
    /// Give rights to others.
    pub const PERMISSIONS: Self = Self(64);
    /// Write `userAccountControl`.
    pub const ACCOUNT_CONTROL: Self = Self(128);
    /// Write `msDS-SupportedEncryptionTypes`.
    pub const ENCRYPTION_TYPES: Self = Self(256);
    /// Write the logon name.
    pub const ACCOUNT_NAME: Self = Self(512);
    /// Everything: Full Control.
    pub const ALL: Self = Self(1023);
    /// The rights for the attributes of a computer that is being created by quota.
    pub(super) const BY_QUOTA: Self = Self(8 | 16 | 32 | 128);

    /// Returns whether the set contains all of `needed`.
    #[must_use]
    pub fn include(self, needed: Self) -> bool {
        self.0 & needed.0 == needed.0
    }
}

/// Rights of one account on an object and all below it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Grant {
    /// The account that has the rights.
    pub trustee: Guid,
    /// The rights that are granted.
    pub rights: Rights,
}

impl Store {
    /// Returns the rights of `caller` on `object`.
    #[must_use]
    pub fn rights(&self, caller: Caller, object: &Object) -> Rights {
        let account = match caller {
            Caller::System => return Rights::ALL,
            Caller::Anonymous => return Rights(0),
            Caller::Account(guid) => guid,
        };
        if self.is_administrator(account) || object.owner == Some(account) {
            return Rights::ALL;
        }
        let own = self.rights_of_self(account, object) | self.rights_of_creator(account, object);
        Rights(own | self.granted(account, object))
    }

    fn rights_of_self(&self, account: Guid, object: &Object) -> u32 {
        if account != object.guid || !object.is("computer") {
            return 0;
        }
        let types = if self.policy.own_encryption_types {
            Rights::ENCRYPTION_TYPES.0
        } else {
            0
        };
        Rights::OWN_SERVICE_NAMES.0 | Rights::OWN_HOST_NAME.0 | types
    }

    /// Returns the rights of an account that created the object under the machine account quota.
    /// Two rights are inferred: the right to write the logon name, and the right to write
    /// userAccountControl. Samba withholds the second, but clusters disable the objects that they
    /// have created.
    fn rights_of_creator(&self, account: Guid, object: &Object) -> u32 {
        let creator = object.values("mS-DS-CreatorSID").first();
        let asks = self
            .object(account)
            .and_then(Object::sid)
            .map(|sid| sid.bytes());
        if creator.is_none() || creator != asks.as_ref() {
            return 0;
        }
        let own = Rights::OWN_SERVICE_NAMES.0 | Rights::OWN_HOST_NAME.0;
        let account = Rights::ACCOUNT_NAME.0 | Rights::ACCOUNT_CONTROL.0;
        own | account | Rights::RESET_PASSWORD.0 | Rights::DELETE.0
    }

    fn granted(&self, account: Guid, object: &Object) -> u32 {
        let mut rights = 0;
        let mut at = Some(object);
        while let Some(object) = at {
            let ours = object
                .grants
                .iter()
                .filter(|grant| grant.trustee == account);
            rights |= ours.fold(0, |sum, grant| sum | grant.rights.0);
            at = object.name.parent().and_then(|name| self.by_name(&name));
        }
        rights
    }

    /// Returns whether an account is the built-in administrator or a direct or nested member of
    /// Domain Admins.
    #[must_use]
    pub fn is_administrator(&self, account: Guid) -> bool {
        let Some(object) = self.object(account) else {
            return false;
        };
        let is = |object: &Object, rid| object.sid().and_then(|sid| sid.rid) == Some(rid);
        let groups = || self.groups_of(object);
        is(object, ADMINISTRATOR) || groups().iter().any(|group| is(group, DOMAIN_ADMINS))
    }

    /// Replaces an account's rights on an object and all below it; empty rights remove the grant.
    pub fn grant(&mut self, object: Guid, grant: Grant) {
        let Some(mut object) = self.object(object).cloned() else {
            return;
        };
        object.grants.retain(|old| old.trustee != grant.trustee);
        if grant.rights != Rights(0) {
            object.grants.push(grant);
        }
        self.commit(object);
    }

    /// Removes the object's grants, owner and creator, for the fault "without rights".
    pub fn strip_rights(&mut self, object: Guid) {
        let Some(mut object) = self.object(object).cloned() else {
            return;
        };
        object.grants.clear();
        object.owner = None;
        object.set("mS-DS-CreatorSID", Vec::new());
        self.commit(object);
    }
}
