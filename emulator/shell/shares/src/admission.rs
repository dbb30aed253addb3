//! Who may log on to the virtual servers of a machine that is no domain controller: everybody, and
//! whoever has an account of the domain by a ticket, as soon as the server's own password is known.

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

/// The user without an account that has a name all the same.
pub(crate) const GUEST: &str = "guest";
/// Passwords whose tickets are taken: the present one, and the one before, which clients may still
/// have tickets for.
const PASSWORDS_KEPT: usize = 2;

type Keys = BTreeMap<String, Vec<Kept>>;

/// A password that keys have been worked out from.
#[derive(Debug, Clone)]
struct Kept {
    password: String,
    keys: Arc<Member>,
}

/// Everybody may come.
#[derive(Debug, Clone, Default)]
pub struct Everybody {
    keys: Arc<Mutex<Keys>>,
}

impl Everybody {
    /// The password of a virtual server's computer object. Takes milliseconds when it is new.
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
