//! The domain's password rules: length and complexity (MS-SAMR 3.1.1.7.2).

use super::object::{Object, control};
use super::{Refusal, Store};

impl Store {
    /// Checks a password against the domain's rules (MS-SAMR 3.1.1.7.2).
    pub(super) fn check(&self, object: &Object, password: &str) -> Result<(), Refusal> {
        if !is_checked(object) {
            return Ok(());
        }
        let domain = self.by_name(&self.domain.base());
        let rule = |name| domain.and_then(|domain| domain.number(name)).unwrap_or(0);
        let least = rule("minPwdLength");
        let length = password.encode_utf16().count();
        let refused = |text: String| Err(Refusal::constraint(0x52d, text));
        if i64::try_from(length).unwrap_or(i64::MAX) < least {
            return refused(format!("a password has at least {least} characters"));
        }
        let is_complex = rule("pwdProperties") & 1 != 0;
        if let Some(name) = names_in(object, password).filter(|_| is_complex) {
            return refused(format!("a password does not contain `{name}`"));
        }
        if is_complex && kinds_of_letters(password) < 3 {
            let text = "a password has three of: capitals, small letters, digits, signs, others";
            return refused(text.to_owned());
        }
        Ok(())
    }
}

/// Returns whether the rules apply: only to user accounts that require a password (MS-SAMR
/// 3.1.1.7.2).
fn is_checked(object: &Object) -> bool {
    let bits = object.control();
    bits & control::NORMAL != 0 && bits & control::PASSWORD_NOT_REQUIRED == 0
}

/// Returns the logon name, or a part of the display name, that a password contains. Names of one or
/// two characters are ignored.
fn names_in(object: &Object, password: &str) -> Option<String> {
    let shown = object.text("displayName").unwrap_or_default();
    let parts = shown.split([' ', ',', '.', '\t', '-', '_', '#']);
    let password = password.to_lowercase();
    let mut names = object.account_name().into_iter().chain(parts);
    let is_in = |name: &&str| name.chars().count() > 2 && password.contains(&name.to_lowercase());
    names.find(is_in).map(str::to_owned)
}

/// Counts how many of the five character classes a password uses.
fn kinds_of_letters(password: &str) -> usize {
    let kinds: [fn(char) -> bool; 5] = [
        char::is_uppercase,
        char::is_lowercase,
        |letter| letter.is_ascii_digit(),
        |letter| letter.is_ascii_punctuation(),
        |letter| letter.is_alphabetic() && !letter.is_uppercase() && !letter.is_lowercase(),
    ];
    let has = |kind: &&fn(char) -> bool| password.chars().any(**kind);
    kinds.iter().filter(has).count()
}
