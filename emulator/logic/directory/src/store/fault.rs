//! Injects and heals faults of Active Directory accounts, for lab files and the control socket.

use std::collections::BTreeSet;

use super::modify::Change;
use super::object::{Object, control};
use super::rights::Call;
use super::{Guid, Refusal, Secrets, Store};

/// A fault of the directory's accounts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The account is disabled.
    Disabled(String),
    /// The account is enabled again.
    Enabled(String),
    /// The account is deleted.
    Deleted(String),
    /// Only administrators have rights on the account.
    WithoutRights(String),
    /// The account's password is changed without its user's knowledge.
    PasswordOutOfStep(String),
    /// The machine account quota is set to this.
    Quota(usize),
}

impl Fault {
    /// Returns the account that the fault damages, if any.
    #[must_use]
    pub fn victim(&self) -> Option<&str> {
        match self {
            Self::Disabled(account)
            | Self::Deleted(account)
            | Self::WithoutRights(account)
            | Self::PasswordOutOfStep(account) => Some(account),
            Self::Enabled(_) | Self::Quota(_) => None,
        }
    }
}

/// The state of an account before and after a fault, for healing it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccountDamage {
    account: String,
    before: Option<Object>,
    after: Option<Object>,
}

impl Store {
    /// Runs `act`, and records how it changed an account.
    pub fn damage(&mut self, account: &str, act: impl FnOnce(&mut Self)) -> AccountDamage {
        let before = self.named(account).ok().cloned();
        let account = before
            .as_ref()
            .and_then(Object::account_name)
            .unwrap_or(account);
        let account = account.to_owned();
        act(self);
        AccountDamage {
            after: self.by_account(&account).cloned(),
            account,
            before,
        }
    }

    /// Undoes the faults in `standing` (ordered oldest first) that `is_over` selects. Changes that
    /// others have made to the accounts since are kept.
    ///
    /// Later faults are undone first and reapplied afterwards. Otherwise a later fault's saved copy
    /// of the account would still contain the healed fault, and would bring it back.
    pub fn heal<K>(
        &mut self,
        standing: &mut Vec<(K, AccountDamage)>,
        is_over: impl Fn(&K) -> bool,
        call: &mut Call<'_>,
    ) {
        let Some(first) = standing.iter().position(|(key, _)| is_over(key)) else {
            return;
        };
        let later = standing.drain(first..).rev();
        let lifted: Vec<_> = later
            .map(|(key, it)| (key, self.invert(it, call)))
            .collect();
        let stays = lifted.into_iter().rev().filter(|(key, _)| !is_over(key));
        standing.extend(stays.map(|(key, it)| (key, self.invert(it, call))));
    }

    /// Undoes a change, and returns the record that redoes it.
    fn invert(&mut self, damage: AccountDamage, call: &mut Call<'_>) -> AccountDamage {
        let account = damage.account.clone();
        self.damage(&account, |store| store.undo(damage, call))
    }

    fn undo(&mut self, damage: AccountDamage, call: &mut Call<'_>) {
        let now = self.by_account(&damage.account).cloned();
        match (damage.before, damage.after, now) {
            (Some(before), None, None) => self.commit(before),
            (None, Some(after), Some(now)) if now.guid == after.guid => {
                // Deletion fails, and is ignored, for an object that the directory needs.
                let _needed = self.delete(now.guid, true, call);
            }
            (Some(before), Some(after), Some(mut now)) if now.guid == after.guid => {
                now.revert(before, &after);
                self.commit(now);
            }
            _ => {}
        }
    }

    /// Injects a fault.
    ///
    /// # Errors
    /// When there is no such account, or the directory needs it.
    pub fn fail(&mut self, fault: &Fault, call: &mut Call<'_>) -> Result<(), Refusal> {
        match fault {
            Fault::Disabled(account) => self.switch(account, true, call),
            Fault::Enabled(account) => self.switch(account, false, call),
            Fault::Deleted(account) => {
                let target = self.named(account)?.guid;
                self.delete(target, true, call)
            }
            Fault::WithoutRights(account) => {
                let target = self.named(account)?.guid;
                self.strip_rights(target);
                Ok(())
            }
            Fault::PasswordOutOfStep(account) => self.forget_password(account, call),
            Fault::Quota(quota) => {
                let domain = self
                    .by_name(&self.domain().base())
                    .map(|object| object.guid);
                let quota = Change::replace("ms-DS-MachineAccountQuota", &[&quota.to_string()]);
                let missing = || Refusal::no_object("the domain has no object");
                self.modify(domain.ok_or_else(missing)?, &[quota], call)
            }
        }
    }

    fn named(&self, account: &str) -> Result<&Object, Refusal> {
        let computer = || self.by_account(&format!("{account}$"));
        let found = self.by_account(account).or_else(computer);
        found.ok_or_else(|| Refusal::no_object(format!("no account is called {account}")))
    }

    fn switch(&mut self, account: &str, off: bool, call: &mut Call<'_>) -> Result<(), Refusal> {
        let object = self.named(account)?;
        let target: Guid = object.guid;
        let bits: u32 = object.control() & !control::DISABLED;
        let bits = if off { bits | control::DISABLED } else { bits };
        let change = Change::replace("userAccountControl", &[&bits.to_string()]);
        self.modify(target, &[change], call)
    }

    fn forget_password(&mut self, account: &str, call: &mut Call<'_>) -> Result<(), Refusal> {
        let mut object = self.named(account)?.clone();
        let version = object.secrets.as_ref().map_or(0, |secrets| secrets.version);
        let salt = self.salt(&object);
        object.secrets = Some(Secrets::random(
            version.saturating_add(1),
            salt,
            call.entropy,
        ));
        self.commit(object);
        Ok(())
    }
}

impl Object {
    /// Reverts every value that still equals `after` to its value in `before`.
    fn revert(&mut self, before: Self, after: &Self) {
        if self.secrets == after.secrets {
            self.secrets = before.secrets;
        }
        if self.grants == after.grants {
            self.grants = before.grants;
        }
        if self.owner == after.owner {
            self.owner = before.owner;
        }
        let mut were = before.attributes;
        let changed = after.attributes.keys().chain(were.keys()).copied();
        let changed: BTreeSet<&str> = changed.collect();
        for name in changed {
            if self.attributes.get(name) != after.attributes.get(name) {
                continue;
            }
            match were.remove_entry(name) {
                Some((name, values)) => self.attributes.insert(name, values),
                None => self.attributes.remove(name),
            };
        }
    }
}
