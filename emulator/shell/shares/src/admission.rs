//! Logon rules for the virtual servers of a machine that is not a domain controller: anonymous
//! clients are accepted, and so are Kerberos tickets once the server's own password is known.

use std::collections::BTreeMap;
use std::sync::Arc;

use base::WallTime;
use directory::Entropy;
use directory::crypto::nt_hash;
use directory::gss::{Member, Rejection, Step};
use directory::logon::Authority;
use directory::ntlm::Names;
use parking_lot::Mutex;

use crate::proxy::Admission;

/// The name of the guest user, who needs no account.
pub(crate) const GUEST: &str = "guest";
/// The number of passwords whose tickets are accepted: the current one, and the previous one, for
/// which clients may still have tickets.
const PASSWORDS_KEPT: usize = 2;

type Keys = BTreeMap<String, Vec<Kept>>;

/// A password and the keys derived from it.
#[derive(Debug, Clone)]
struct Kept {
    password: String,
    keys: Arc<Member>,
}

/// An [`Admission`] that accepts anonymous clients and guests, as well as valid tickets.
#[derive(Debug, Clone, Default)]
pub struct Everybody {
    keys: Arc<Mutex<Keys>>,
}

impl Everybody {
    /// Sets the password of a virtual server's computer object. Deriving the keys of a new password
    /// takes milliseconds.
    pub fn set_password(&self, server: &str, domain: &str, password: &str) {
        let name = server.to_lowercase();
        let is_known = |it: &Keys| {
            let known = it.get(&name).and_then(|all| all.first());
            known.is_some_and(|it| it.password == password)
        };
        if is_known(&self.keys.lock()) {
            return;
        }
        let keys = Arc::new(Member::new(server, domain, password));
        let password = password.to_owned();
        let mut all = self.keys.lock();
        let of_server = all.entry(name).or_default();
        of_server.insert(0, Kept { password, keys });
        of_server.truncate(PASSWORDS_KEPT);
    }
}

impl Admission for Everybody {
    fn authority(&self, server: &str) -> Box<dyn Authority + Send> {
        let known = self.keys.lock().get(&server.to_lowercase()).cloned();
        Box::new(OfServer {
            names: Names::alone(server),
            keys: known.unwrap_or_default(),
        })
    }
}

struct OfServer {
    names: Names,
    keys: Vec<Kept>,
}

impl Authority for OfServer {
    fn names(&self) -> &Names {
        &self.names
    }

    fn takes_tickets(&self) -> bool {
        !self.keys.is_empty()
    }

    fn ticket(&mut self, token: &[u8], now: WallTime, entropy: &mut dyn Entropy) -> Step {
        let mut steps = self
            .keys
            .iter()
            .map(|kept| kept.keys.accept(token, now, entropy));
        let first = steps.next();
        let first = first.unwrap_or(Step::Rejected {
            token: None,
            reason: Rejection::NoMechanism,
        });
        let is_established = |it: &Step| matches!(it, Step::Established(_));
        match is_established(&first) {
            true => first,
            false => steps.find(is_established).unwrap_or(first),
        }
    }

    fn hash_of(&mut self, user: &str) -> Option<Vec<u8>> {
        user.eq_ignore_ascii_case(GUEST).then(|| nt_hash(""))
    }

    fn admits_anybody(&self) -> bool {
        true
    }
}
