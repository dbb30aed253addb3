//! The requests to Active Directory that a cluster's computer object needs during its lifecycle,
//! and their execution on a local account store.

use super::status;
use crate::store::object::control;
use crate::store::{Call, Change, Guid, LogonFailure, Name, NewObject, Object, Refusal, Store};
use base::WallTime;
use rasn_ldap::ResultCode;

/// One request to the directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ask {
    /// Finds an object by its GUID.
    FindByGuid(Guid),
    /// Finds an object by its logon name.
    FindByAccount(String),
    /// Creates a computer object.
    Create {
        /// The distinguished name of the new object.
        name: Name,
        /// Logon name.
        account: String,
    },
    /// Resets a password without the old one.
    ResetPassword {
        /// The account whose password is reset.
        guid: Guid,
        /// The new password.
        password: String,
    },
    /// Changes a password, given the old one.
    ChangePassword {
        /// The account whose password is changed.
        guid: Guid,
        /// The old password.
        old: String,
        /// The new password.
        new: String,
    },
    /// Sets the host name, the service principal names and optionally `userAccountControl`.
    Describe {
        /// The object to change.
        guid: Guid,
        /// dNSHostName.
        host: String,
        /// servicePrincipalName.
        services: Vec<String>,
        /// userAccountControl.
        control: Option<u32>,
    },
    /// Logs on, as by requesting a ticket-granting ticket.
    LogOn {
        /// Logon name.
        account: String,
        /// Password.
        password: String,
    },
    /// Renames an object.
    Rename {
        /// The object to rename.
        guid: Guid,
        /// Its new common name.
        label: String,
        /// Its new logon name.
        account: String,
    },
    /// Disable the object.
    Disable(Guid),
    /// Delete the object.
    Delete(Guid),
}

/// The attributes of an object that a search has found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    /// Its GUID.
    pub guid: Guid,
    /// Its `userAccountControl`.
    pub control: u32,
    /// Its logon name.
    pub account: String,
}

/// The directory's response to a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The result of a search; `None` if there is no such object.
    Found(Option<Found>),
    /// The new object.
    Created(Guid),
    /// The request succeeded.
    Done,
    /// The request failed with this Win32 status.
    Refused(u32),
}

/// The primitive directory operations that requests are made of, on a local store or over LDAP.
pub(super) trait Operations {
    fn find(&mut self, guid: Guid) -> Result<Option<Found>, Refusal>;
    fn find_account(&mut self, account: &str) -> Result<Option<Found>, Refusal>;
    fn create(&mut self, new: NewObject) -> Result<Guid, Refusal>;
    fn modify(&mut self, guid: Guid, changes: &[Change]) -> Result<(), Refusal>;
    /// Resets a password, or with the old one changes it.
    fn set_password(&mut self, guid: Guid, old: Option<&str>, new: &str) -> Result<(), Refusal>;
    /// Gives an object another common name in its container.
    fn rename(&mut self, guid: Guid, label: &str) -> Result<(), Refusal>;
    fn delete(&mut self, guid: Guid) -> Result<(), Refusal>;
    fn log_on(&mut self, account: &str, password: &str) -> Answer;
}

/// Executes a request on a store. `asked_at` is the requester's time; a logon compares it with the
/// store's, `call.now`.
pub fn execute(store: &mut Store, ask: &Ask, asked_at: WallTime, call: &mut Call<'_>) -> Answer {
    perform(
        &mut Local {
            store,
            call,
            asked_at,
        },
        ask,
    )
}

/// Carries out a request.
pub(super) fn perform(directory: &mut dyn Operations, ask: &Ask) -> Answer {
    let done = |result: Result<(), Refusal>| result.map(|()| Answer::Done);
    let answer = match ask {
        Ask::FindByGuid(guid) => directory.find(*guid).map(Answer::Found),
        Ask::FindByAccount(account) => directory.find_account(account).map(Answer::Found),
        Ask::Create { name, account } => directory
            .create(computer(name, account))
            .map(Answer::Created),
        Ask::ResetPassword { guid, password } => {
            done(directory.set_password(*guid, None, password))
        }
        Ask::ChangePassword { guid, old, new } => {
            done(directory.set_password(*guid, Some(old), new))
        }
        Ask::Describe {
            guid,
            host,
            services,
            control,
        } => done(directory.modify(*guid, &description(host, services, *control))),
        Ask::LogOn { account, password } => Ok(directory.log_on(account, password)),
        Ask::Rename {
            guid,
            label,
            account,
        } => done(rename(directory, *guid, label, account)),
        Ask::Disable(guid) => done(disable(directory, *guid)),
        Ask::Delete(guid) => done(directory.delete(*guid)),
    };
    answer.unwrap_or_else(|refusal| refused(&refusal))
}

fn refused(refusal: &Refusal) -> Answer {
    Answer::Refused(match refusal.result {
        ResultCode::InsufficientAccessRights => status::ACCESS_DENIED,
        ResultCode::NoSuchObject => status::NO_SUCH_OBJECT,
        ResultCode::EntryAlreadyExists => status::ACCOUNT_EXISTS,
        _ if refusal.status == 0x56 => status::LOGON_FAILURE,
        _ => refusal.status,
    })
}

fn computer(name: &Name, account: &str) -> NewObject {
    let attribute = |name: &str, value: &str| (name.to_owned(), vec![value.as_bytes().to_vec()]);
    let attributes = vec![
        attribute("objectClass", "computer"),
        attribute("sAMAccountName", account),
        attribute("userAccountControl", &control::WORKSTATION.to_string()),
    ];
    let name = name.clone();
    NewObject { name, attributes }
}

fn description(host: &str, services: &[String], control: Option<u32>) -> Vec<Change> {
    let services: Vec<&str> = services.iter().map(String::as_str).collect();
    let mut changes = vec![
        Change::replace("dNSHostName", &[host]),
        Change::replace("servicePrincipalName", &services),
    ];
    changes.extend(control.map(|bits| Change::replace("userAccountControl", &[&bits.to_string()])));
    changes
}

/// Renames an object. The logon name is changed first, since it may be taken. The common name stays
/// if the cluster has no right to change it, as on an object that the cluster created under the
/// machine account quota.
fn rename(
    directory: &mut dyn Operations,
    guid: Guid,
    label: &str,
    account: &str,
) -> Result<(), Refusal> {
    directory.modify(guid, &[Change::replace("sAMAccountName", &[account])])?;
    match directory.rename(guid, label) {
        Err(refusal) if refusal.result != ResultCode::InsufficientAccessRights => Err(refusal),
        _ => Ok(()),
    }
}

fn disable(directory: &mut dyn Operations, guid: Guid) -> Result<(), Refusal> {
    let bits = directory.find(guid)?.map_or(0, |it| it.control) | control::DISABLED;
    directory.modify(
        guid,
        &[Change::replace("userAccountControl", &[&bits.to_string()])],
    )
}

/// A store that is called directly.
struct Local<'a, 'c> {
    store: &'a mut Store,
    call: &'a mut Call<'c>,
    asked_at: WallTime,
}

impl Operations for Local<'_, '_> {
    fn find(&mut self, guid: Guid) -> Result<Option<Found>, Refusal> {
        Ok(self.store.object(guid).and_then(seen))
    }

    fn find_account(&mut self, account: &str) -> Result<Option<Found>, Refusal> {
        Ok(self.store.by_account(account).and_then(seen))
    }

    fn create(&mut self, new: NewObject) -> Result<Guid, Refusal> {
        self.store.create(&new, self.call)
    }

    fn modify(&mut self, guid: Guid, changes: &[Change]) -> Result<(), Refusal> {
        self.store.modify(guid, changes, self.call)
    }

    fn set_password(&mut self, guid: Guid, old: Option<&str>, new: &str) -> Result<(), Refusal> {
        match old {
            None => self.store.set_password(guid, new, self.call),
            Some(_) => self.store.change_password(guid, old, new, self.call),
        }
    }

    fn rename(&mut self, guid: Guid, label: &str) -> Result<(), Refusal> {
        match self.store.object(guid).and_then(|it| it.name.parent()) {
            Some(place) => self
                .store
                .rename(guid, &place.child("CN", label), self.call),
            None => Ok(()),
        }
    }

    fn delete(&mut self, guid: Guid) -> Result<(), Refusal> {
        self.store.delete(guid, true, self.call)
    }

    fn log_on(&mut self, account: &str, password: &str) -> Answer {
        let now = self.call.now;
        let skew_max = self.store.policy.clock_skew_millis;
        match self.store.authenticate(account, password, now) {
            Ok(_) if self.asked_at.0.abs_diff(now.0) > skew_max => {
                Answer::Refused(status::TIME_SKEW)
            }
            Ok(_) => Answer::Done,
            Err(LogonFailure::Disabled) => Answer::Refused(status::ACCOUNT_DISABLED),
            Err(_) => Answer::Refused(status::LOGON_FAILURE),
        }
    }
}

fn seen(object: &Object) -> Option<Found> {
    let found = Found {
        guid: object.guid,
        control: object.control(),
        account: object.account_name().unwrap_or_default().to_owned(),
    };
    (!object.is_deleted()).then_some(found)
}
