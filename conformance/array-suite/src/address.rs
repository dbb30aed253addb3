//! The address of a LUN, `iscsi://[USER%SECRET@]HOST[:PORT]/IQN/LUN`, and the accounts that log in.

use std::fmt;
use std::str::FromStr;

use libiscsi::Login;

/// A LUN of a target at a portal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Address {
    pub(super) portal: String,
    pub(super) target: String,
    pub(super) lun: u16,
    pub(super) credentials: Option<(String, Secret)>,
}

/// A CHAP secret, which is never printed.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(String);

impl From<&str> for Secret {
    fn from(text: &str) -> Self {
        Self(text.to_owned())
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("…")
    }
}

/// The initiators that log in to an iSCSI target. `users` and `secrets` have one entry for all
/// initiators, or one for each.
#[derive(Debug, Clone, Default)]
pub struct Accounts {
    /// Initiator names, one for each host; without any, names are made up.
    pub initiators: Vec<String>,
    /// CHAP users; without any, the user of the address, or else the initiator's name.
    pub users: Vec<String>,
    /// CHAP secrets; without any, the secret of the address.
    pub secrets: Vec<Secret>,
}

/// The prefix of the default initiator names.
const NAME: &str = "iqn.2024-01.looksalive:conformance-";
/// The suffixes of the default initiator names. Users may have entered these names in the ACLs of
/// their arrays.
pub(super) const DEFAULT_NAMES: [&str; 4] = ["holder", "registrant", "outsider", "observer"];

impl Accounts {
    /// Returns the number of different initiators.
    pub(super) fn count(&self) -> usize {
        match self.initiators.len() {
            0 => DEFAULT_NAMES.len(),
            count => count,
        }
    }

    /// Returns the name of an initiator. An index beyond the last initiator gets the last one's
    /// name.
    pub(super) fn name(&self, index: usize) -> String {
        let index = index.min(self.count() - 1);
        let given = self.initiators.get(index).cloned();
        given.unwrap_or_else(|| format!("{NAME}{}", DEFAULT_NAMES[index]))
    }

    /// Returns the login of an initiator, with the random part and the qualifier of its ISID.
    pub(super) fn login(
        &self,
        address: &Address,
        index: usize,
        (isid, qualifier): (u32, u16),
    ) -> Login {
        let initiator = self.name(index);
        let in_address = address.credentials.as_ref();
        let secret = self.secrets.get(index).or(self.secrets.last());
        let user = self.users.get(index).or(self.users.last());
        let user = user
            .or(in_address.map(|(user, _)| user))
            .unwrap_or(&initiator);
        let secret = secret.or(in_address.map(|(_, secret)| secret));
        Login {
            portal: address.portal.clone(),
            target: address.target.clone(),
            credentials: secret.map(|secret| (user.clone(), secret.0.clone())),
            initiator,
            isid,
            qualifier,
        }
    }
}

/// A text that is not a valid address.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "`{text}` is not the address of a LUN: {why}; write \
     iscsi://[USER%SECRET@]HOST[:PORT]/TARGET-NAME/LUN"
)]
pub struct AddressError {
    text: String,
    why: &'static str,
}

const PORT: u16 = 3260;

impl FromStr for Address {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<Self, AddressError> {
        parse(text).map_err(|why| AddressError {
            text: without_secret(text),
            why,
        })
    }
}

/// Truncates a would-be address before anything that may be a secret, since the end of a secret
/// cannot be found in malformed text.
#[must_use]
pub fn without_secret(text: &str) -> String {
    if !text.contains(['%', '@']) {
        return text.to_owned();
    }
    let scheme = text.split_inclusive("://").next();
    let scheme = scheme.filter(|it| it.ends_with("://") && !it.contains(['%', '@']));
    format!("{}…", scheme.unwrap_or_default())
}

fn parse(text: &str) -> Result<Address, &'static str> {
    let rest = text
        .strip_prefix("iscsi://")
        .ok_or("it does not start with iscsi://")?;
    // Hosts and target names have no `@` and users no `%`, so the secret may contain anything.
    let (credentials, rest) = match rest.rsplit_once('@') {
        None => (None, rest),
        Some((user, rest)) => {
            let (user, secret) = user.split_once('%').ok_or(NO_SECRET)?;
            (Some((user.to_owned(), secret.into())), rest)
        }
    };
    let mut parts = rest.split('/');
    let host = parts.next().filter(|host| !host.is_empty());
    let target = parts.next().filter(|target| !target.is_empty());
    let lun = parts.next().and_then(|lun| lun.parse().ok());
    if parts.next().is_some() {
        return Err("there is something after the LUN");
    }
    Ok(Address {
        portal: with_port(host.ok_or("it names no host")?)?,
        target: target.ok_or("it names no target")?.to_owned(),
        lun: lun
            .filter(|lun| *lun < 0x4000)
            .ok_or("it does not end in a LUN")?,
        credentials,
    })
}

const NO_SECRET: &str = "the user has no %SECRET (with a secret from a file, use --chap-user)";

fn with_port(host: &str) -> Result<String, &'static str> {
    // An IPv6 address is in brackets, where colons and a `%` before the zone are normal.
    let after = host.rsplit(']').next().unwrap_or(host);
    match after.split_once(':') {
        _ if after.contains('%') => Err("there is no @ between the secret and the host"),
        None => Ok(format!("{host}:{PORT}")),
        Some((_, port)) if port.parse::<u16>().is_ok_and(|port| port > 0) => Ok(host.to_owned()),
        Some(_) => Err("the port is not a number between 1 and 65535"),
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "iscsi://{}/{}/{}", self.portal, self.target, self.lun)
    }
}
