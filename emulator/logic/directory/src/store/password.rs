//! Passwords: authentication, resets and changes, and the expiry of accounts and passwords.

use super::modify::Operation;
use super::object::{Object, control};
use super::rights::{Call, Caller, Rights};
use super::{Change, Guid, Refusal, Secrets, Sid, Store};
use crate::moment;
use base::WallTime;
use rasn_ldap::ResultCode;

/// Longest password, in characters.
const MAX_PASSWORD: usize = 256;

/// The reason why a logon failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LogonFailure {
    /// No such account.
    #[error("no such account")]
    NoAccount,
    /// Wrong password.
    #[error("wrong password")]
    WrongPassword,
    /// The account is disabled.
    #[error("the account is disabled")]
    Disabled,
    /// The password is too old.
    #[error("the password has expired")]
    PasswordExpired,
    /// The account has expired.
    #[error("the account has expired")]
    AccountExpired,
    /// The password must be changed first.
    #[error("the password must be changed before the first logon")]
    MustChange,
}

impl LogonFailure {
    /// Returns the Win32 status that follows `data` in the message of a refused bind.
    #[must_use]
    pub fn status(self) -> u32 {
        match self {
            Self::NoAccount => 0x525,
            Self::WrongPassword => 0x52e,
            Self::Disabled => 0x533,
            Self::PasswordExpired => 0x532,
            Self::AccountExpired => 0x701,
            Self::MustChange => 0x773,
        }
    }

    /// Returns the failure that has this [`Self::status`].
    pub(crate) fn of_status(status: u32) -> Option<Self> {
        let all = [
            Self::NoAccount,
            Self::WrongPassword,
            Self::Disabled,
            Self::PasswordExpired,
            Self::AccountExpired,
            Self::MustChange,
        ];
        all.into_iter().find(|it| it.status() == status)
    }
}

impl Store {
    /// Verifies a password and returns the account. The name is a logon name, a principal name,
    /// `DOMAIN\name` or a distinguished name.
    ///
    /// # Errors
    /// The name or password is wrong, or the account cannot be used.
    pub fn authenticate(
        &self,
        name: &str,
        password: &str,
        now: WallTime,
    ) -> Result<Guid, LogonFailure> {
        let object = self.by_any_name(name).ok_or(LogonFailure::NoAccount)?;
        let secrets = object.secrets.as_ref().ok_or(LogonFailure::NoAccount)?;
        if !secrets.matches(password) {
            return Err(LogonFailure::WrongPassword);
        }
        self.usable(object, now)?;
        self.password_fresh(object, now)?;
        Ok(object.guid)
    }

    /// Finds an object by any name form that a bind accepts, in Windows Server's order (MS-ADTS
    /// 5.1.1.1.1): distinguished name, principal name, `CORP\anna`, GUID in braces, display name,
    /// service principal name, security identifier. Canonical names are not supported.
    pub(crate) fn by_any_name(&self, name: &str) -> Option<&Object> {
        let account = || {
            let own = [&self.domain.netbios, &self.domain.dns];
            let is_own = |domain: &str| own.iter().any(|own| own.eq_ignore_ascii_case(domain));
            let plain = name.split_once('\\').filter(|(domain, _)| is_own(domain));
            self.by_account(plain.map_or(name, |(_, account)| account))
        };
        let guid = || self.object(Guid::parse(name.strip_prefix('{')?.strip_suffix('}')?)?);
        let object = self
            .resolve(name)
            .or_else(|| self.by_user_principal(name))
            .or_else(account)
            .or_else(guid)
            .or_else(|| self.by_display_name(name))
            .or_else(|| self.by_service(name))
            .or_else(|| self.by_sid(Sid::parse(name)?));
        object.filter(|object| !object.is_deleted())
    }

    /// Finds the account with this display name, if exactly one has it.
    fn by_display_name(&self, name: &str) -> Option<&Object> {
        let accounts = self.accounts.values().filter_map(|guid| self.object(*guid));
        let is_it = |it: &&Object| {
            let shown = it.text("displayName");
            shown.is_some_and(|shown| shown.eq_ignore_ascii_case(name))
        };
        let mut found = accounts.filter(is_it);
        let first = found.next();
        first.filter(|_| found.next().is_none())
    }

    /// Checks that an account may be used.
    ///
    /// # Errors
    /// It is disabled or has expired.
    pub fn usable(&self, object: &Object, now: WallTime) -> Result<(), LogonFailure> {
        if object.control() & control::DISABLED != 0 {
            return Err(LogonFailure::Disabled);
        }
        let end = object
            .number("accountExpires")
            .and_then(|at| u64::try_from(at).ok());
        match end {
            Some(end) if end != 0 && end <= moment::file_time(now) => {
                Err(LogonFailure::AccountExpired)
            }
            _ => Ok(()),
        }
    }

    /// Checks that an account's password may still be used.
    ///
    /// # Errors
    /// The password has expired, or must be changed at the next logon.
    pub fn password_fresh(&self, object: &Object, now: WallTime) -> Result<(), LogonFailure> {
        let exempt = control::NO_EXPIRY | control::WORKSTATION | control::SERVER;
        if object.control() & exempt != 0 {
            return Ok(());
        }
        let set = object
            .number("pwdLastSet")
            .and_then(|at| u64::try_from(at).ok())
            .unwrap_or(0);
        if set == 0 {
            return Err(LogonFailure::MustChange);
        }
        match self.password_end(object) {
            Some(end) if end <= moment::file_time(now) => Err(LogonFailure::PasswordExpired),
            _ => Ok(()),
        }
    }

    /// Returns the file time at which the password expires (`maxPwdAge` of the domain).
    fn password_end(&self, object: &Object) -> Option<u64> {
        let age = self.by_name(&self.domain.base())?.number("maxPwdAge")?;
        let age = age.checked_neg().and_then(|age| u64::try_from(age).ok())?;
        let set = u64::try_from(object.number("pwdLastSet")?).ok()?;
        (age != 0).then(|| set.saturating_add(age))
    }

    /// Sets a password without the old one.
    ///
    /// # Errors
    /// The caller lacks the right, or the domain's rules forbid the password.
    pub fn set_password(
        &mut self,
        target: Guid,
        password: &str,
        call: &Call<'_>,
    ) -> Result<(), Refusal> {
        let object = self.object(target).cloned();
        let mut object = object.ok_or_else(|| Refusal::no_object(format!("no object {target}")))?;
        if !self
            .rights(call.caller, &object)
            .include(Rights::RESET_PASSWORD)
        {
            return Err(Refusal::access(format!(
                "no right to reset {}",
                object.name
            )));
        }
        self.renew(&mut object, password, call)?;
        self.commit(object);
        Ok(())
    }

    /// Changes a password. `old` may be omitted if the caller is the account itself.
    ///
    /// # Errors
    /// The old password is wrong, or the domain's rules forbid the new one.
    pub fn change_password(
        &mut self,
        target: Guid,
        old: Option<&str>,
        new: &str,
        call: &Call<'_>,
    ) -> Result<(), Refusal> {
        let object = self.object(target).cloned();
        let mut object = object.ok_or_else(|| Refusal::no_object(format!("no object {target}")))?;
        let proven = old.is_none() && call.caller == Caller::Account(target);
        let knows = |old: &str| object.secrets.as_ref().is_some_and(|own| own.matches(old));
        if !proven && !old.is_some_and(knows) {
            return Err(Refusal::constraint(0x56, "the old password is wrong"));
        }
        self.renew(&mut object, new, call)?;
        self.commit(object);
        Ok(())
    }

    fn renew(&self, object: &mut Object, password: &str, call: &Call<'_>) -> Result<(), Refusal> {
        let length = password.encode_utf16().count();
        if length > MAX_PASSWORD {
            let text = format!("a password has at most {MAX_PASSWORD} characters");
            return Err(Refusal::constraint(0x52d, text));
        }
        if call.caller != Caller::System {
            self.check(object, password)?;
        }
        let version = object.secrets.as_ref().map_or(0, |secrets| secrets.version);
        let salt = self.salt(object);
        object.secrets = Some(Secrets::of_password(
            version.saturating_add(1),
            password,
            salt,
        ));
        object.set_text("pwdLastSet", moment::file_time(call.now));
        object.set_text("whenChanged", moment::generalized(call.now));
        Ok(())
    }

    /// Returns the salt of an account's AES keys (MS-KILE 3.1.1.2). A user's explicit principal
    /// name replaces the logon name, as Samba's salt tests expect.
    pub(super) fn salt(&self, object: &Object) -> String {
        let realm = self.domain.realm();
        if object.is("computer") {
            let short = object.short_name().unwrap_or_default().to_lowercase();
            return format!("{realm}host{short}.{}", self.domain.dns);
        }
        let principal = object.text("userPrincipalName");
        let principal = principal.map(|text| text.rsplit_once('@').map_or(text, |(name, _)| name));
        let name = principal.or(object.account_name()).unwrap_or_default();
        format!("{realm}{}", name.replace('/', ""))
    }

    /// Applies a request's password changes: a single replace is a reset, and a delete plus an add
    /// is a change.
    pub(super) fn apply_password(
        &self,
        object: &mut Object,
        changes: &[Change],
        rights: Rights,
        call: &Call<'_>,
    ) -> Result<(), Refusal> {
        let changes: Vec<&Change> = changes.iter().filter(|one| one.is_password()).collect();
        if changes.is_empty() {
            return Ok(());
        }
        if !call.sealed {
            return Err(Refusal::unwilling(
                0x1f,
                "passwords are only written when encrypted",
            ));
        }
        match changes.as_slice() {
            [reset] if reset.operation != Operation::Delete => {
                if !rights.include(Rights::RESET_PASSWORD) {
                    return Err(Refusal::access(format!(
                        "no right to reset {}",
                        object.name
                    )));
                }
                self.renew(object, &quoted(reset)?, call)
            }
            [old, new] if old.operation == Operation::Delete && new.operation == Operation::Add => {
                let secrets = object.secrets.as_ref();
                let old = quoted(old)?;
                if !secrets.is_some_and(|secrets| secrets.matches(&old)) {
                    return Err(Refusal::constraint(0x56, "the old password is wrong"));
                }
                self.renew(object, &quoted(new)?, call)
            }
            _ => Err(Refusal::unwilling(
                0x1f,
                "unicodePwd is replaced, or deleted and added",
            )),
        }
    }

    /// Sets `userAccountControl`, and the account type and primary group that follow from it.
    pub(super) fn set_control(&self, object: &mut Object, bits: u32) {
        let kinds = control::NORMAL | control::WORKSTATION | control::SERVER;
        let default = if object.is("computer") {
            control::WORKSTATION
        } else {
            control::NORMAL
        };
        let bits = if bits & kinds == 0 {
            bits | default
        } else {
            bits
        };
        let (kind, group) = if bits & control::SERVER != 0 {
            (805_306_369, 516)
        } else if bits & control::WORKSTATION != 0 {
            (805_306_369, 515)
        } else {
            (805_306_368, 513)
        };
        object.set_text("userAccountControl", bits);
        object.set_text("sAMAccountType", kind);
        if object.values("primaryGroupID").is_empty() || group != 513 {
            object.set_text("primaryGroupID", group);
        }
    }
}

/// Decodes a password value: UTF-16 in double quotes for `unicodePwd`, UTF-8 for `userPassword`.
fn quoted(change: &Change) -> Result<String, Refusal> {
    let wrong = || {
        let text = "a password is UTF-16 text in double quotes";
        Refusal::new(ResultCode::UnwillingToPerform, 0x1f, text)
    };
    let value = change.values.first().ok_or_else(wrong)?;
    if change.attribute.eq_ignore_ascii_case("userPassword") {
        return String::from_utf8(value.clone()).map_err(|_| wrong());
    }
    let units: Vec<u16> = value
        .chunks(2)
        .map(|two| two.iter().rev().fold(0, fold_byte))
        .collect();
    let text = String::from_utf16(&units).map_err(|_| wrong())?;
    let inner = text
        .strip_prefix('"')
        .and_then(|text| text.strip_suffix('"'));
    inner.map(str::to_owned).ok_or_else(wrong)
}

fn fold_byte(sum: u16, byte: &u8) -> u16 {
    sum << 8 | u16::from(*byte)
}
