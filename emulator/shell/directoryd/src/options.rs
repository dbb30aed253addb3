//! The start-up options of the emulated Active Directory ("the directory").

use std::net::IpAddr;
use std::path::PathBuf;
use std::str::FromStr;

use base64::prelude::{BASE64_STANDARD_NO_PAD, Engine};
use directory::store::Policy;
use loopback::Users;
use nameservice::dns::{Algorithm, Name, Updates, name};

/// The start-up options of a directory.
#[derive(Debug, Clone)]
pub struct Options {
    /// The address to listen on, which the controller's name resolves to.
    pub listen: IpAddr,
    /// The domain, such as `corp.example`.
    pub domain: String,
    /// The domain's NetBIOS name, such as `CORP`.
    pub netbios: String,
    /// The controller's host name, without the domain.
    pub controller: String,
    /// The folder for everything that must outlive the process.
    pub state: PathBuf,
    /// An offset that is added to every port number.
    pub port_base: u16,
    /// The policy for dynamic updates of the zones.
    pub updates: Updates,
    /// Further zones to serve.
    pub zones: Vec<String>,
    /// Secrets with which updates may be signed.
    pub keys: Vec<KeyOption>,
    /// Accounts to create in addition to those in the state folder.
    pub users: Vec<UserOption>,
    /// The domain's policy. Its address is replaced by the listen address.
    pub policy: Policy,
    /// The users of this computer who are admitted on loopback.
    pub admitted: Users,
    /// The path of the control socket, for faults.
    pub control: Option<PathBuf>,
}

/// The maximum length of a NetBIOS name; the sixteenth character identifies the service.
const NETBIOS_CHARACTERS_MAX: usize = 15;

fn is_netbios_name(text: &str) -> bool {
    let is_letter = |it: char| it.is_ascii_alphanumeric() || it == '-';
    (1..=NETBIOS_CHARACTERS_MAX).contains(&text.len()) && text.chars().all(is_letter)
}

impl Options {
    /// Checks that the domain's NetBIOS name and the controller's name are valid.
    pub(crate) fn check(&self) -> Result<(), String> {
        let Self {
            netbios,
            controller,
            ..
        } = self;
        if !is_netbios_name(netbios) {
            return Err(format!(
                "`{netbios}` is not a valid NetBIOS name for --netbios: it has 1 to \
                 {NETBIOS_CHARACTERS_MAX} letters, digits and hyphens, as CORP has"
            ));
        }
        if !is_netbios_name(controller) {
            return Err(format!(
                "`{controller}` is not a valid name for --controller: it is one label of at most \
                 {NETBIOS_CHARACTERS_MAX} letters, digits and hyphens, as dc1 is"
            ));
        }
        Ok(())
    }

    /// Returns the port of each service.
    #[must_use]
    pub fn ports(&self) -> ServicePorts {
        // If the base is too high, a port saturates at 65535.
        let at = |port: u16| self.port_base.saturating_add(port);
        ServicePorts {
            dns: at(53),
            kerberos: at(88),
            netbios: at(137),
            ldap: at(389),
            catalogue: at(3268),
            smb: at(445),
            kpasswd: at(464),
        }
    }
}

/// The port of each service.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ServicePorts {
    /// DNS, over UDP and TCP.
    pub dns: u16,
    /// Kerberos, over UDP and TCP.
    pub kerberos: u16,
    /// NetBIOS name service, over UDP.
    pub netbios: u16,
    /// LDAP over TCP, its ping over UDP.
    pub ldap: u16,
    /// The global catalogue: LDAP over TCP.
    pub catalogue: u16,
    /// Shares, over TCP.
    pub smb: u16,
    /// Password changes, over UDP and TCP.
    pub kpasswd: u16,
}

/// An invalid value of an option.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct OptionsError(String);

/// A secret with which updates may be signed, as `[ALGORITHM:]NAME:BASE64`.
#[derive(Clone, PartialEq, Eq)]
pub struct KeyOption {
    /// The key's name.
    pub name: Name,
    /// The signing algorithm; HMAC-SHA256 by default.
    pub algorithm: Algorithm,
    /// The shared secret.
    pub secret: Vec<u8>,
}

impl std::fmt::Debug for KeyOption {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self {
            name, algorithm, ..
        } = self;
        f.debug_struct("KeyOption")
            .field("name", name)
            .field("algorithm", algorithm)
            .finish()
    }
}

impl FromStr for KeyOption {
    type Err = OptionsError;

    fn from_str(text: &str) -> Result<Self, OptionsError> {
        let wrong = |why: &str| OptionsError(format!("{why}: write [ALGORITHM:]NAME:BASE64"));
        let parts: Vec<&str> = text.splitn(3, ':').collect();
        let (algorithm, key, secret) = match parts.as_slice() {
            [algorithm, key, secret] => (*algorithm, *key, *secret),
            [key, secret] => ("hmac-sha256", *key, *secret),
            _ => return Err(wrong("a key needs a name and a secret")),
        };
        let known = Algorithm::named(algorithm);
        let unknown = || wrong(&format!("`{algorithm}` is not a known signing algorithm"));
        Ok(Self {
            name: name(key).map_err(OptionsError)?,
            algorithm: known.ok_or_else(unknown)?,
            secret: base64(secret).ok_or_else(|| wrong("the secret is not Base64"))?,
        })
    }
}

/// An account, as `NAME:PASSWORD`.
#[derive(Clone, PartialEq, Eq)]
pub struct UserOption {
    /// The account's name.
    pub name: String,
    /// Its password.
    pub password: String,
}

impl std::fmt::Debug for UserOption {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("UserOption")
            .field("name", &self.name)
            .finish_non_exhaustive()
    }
}

impl FromStr for UserOption {
    type Err = OptionsError;

    fn from_str(text: &str) -> Result<Self, OptionsError> {
        match text.split_once(':') {
            Some((name, password)) if !name.is_empty() && !password.is_empty() => Ok(Self {
                name: name.to_owned(),
                password: password.to_owned(),
            }),
            _ => Err(OptionsError("write NAME:PASSWORD".to_owned())),
        }
    }
}

/// Decodes a non-empty Base64 secret, with or without padding.
fn base64(text: &str) -> Option<Vec<u8>> {
    let bytes = BASE64_STANDARD_NO_PAD.decode(text.trim_end_matches('='));
    bytes.ok().filter(|bytes| !bytes.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_has_a_name_an_algorithm_and_a_secret() {
        let key: KeyOption = "hmac-sha512:a.example:aGVsbG8=".parse().unwrap();
        assert_eq!(
            (key.algorithm, key.secret),
            (Algorithm::Sha512, b"hello".to_vec())
        );
        let key: KeyOption = "a.example:aGVsbG8gd29ybGQh".parse().unwrap();
        assert_eq!(key.secret, b"hello world!");
        for wrong in [
            "a.example",
            "a.example:?",
            "rot13:a:aGVs",
            "a..b:aGVs",
            "a:",
        ] {
            assert!(wrong.parse::<KeyOption>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn secrets_are_not_printed() {
        let key: KeyOption = "a.example:aGVsbG8=".parse().unwrap();
        let user: UserOption = "anna:hello".parse().unwrap();
        assert!(!format!("{key:?}{user:?}").contains("ello"));
    }
}
