//! Logon rules for the virtual servers of a machine that is not a domain controller: anonymous
//! clients are accepted, and so are Kerberos tickets once the server's own password is known. A
//! user's password is checked by a domain controller.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::Arc;

use base::WallTime;
use directory::Entropy;
use directory::crypto::nt_hash;
use directory::gss::{Member, Rejection, Step};
use directory::logon::Authority;
use directory::ntlm::{Denial, Names, Response, Validated, decode_reply};
use directory::store::LogonFailure;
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

/// A machine's way to a domain controller, for NTLM logons.
pub trait Controller: Debug + Send + Sync {
    /// Sends an encoded [`Response`], and waits for the reply; `None` if none comes. Clients that
    /// log on at the same time call it from different threads.
    fn ask(&self, request: Vec<u8>) -> Option<Vec<u8>>;
}

/// An [`Admission`] that accepts anonymous clients and guests, as well as valid tickets. By default
/// it has no controller, and so knows no user's password.
#[derive(Debug, Clone, Default)]
pub struct Everybody {
    keys: Arc<Mutex<Keys>>,
    controller: Option<Arc<dyn Controller>>,
}

impl Everybody {
    /// Creates an admission that also accepts the passwords that a controller confirms.
    #[must_use]
    pub fn with(controller: Arc<dyn Controller>) -> Self {
        Self {
            keys: Arc::default(),
            controller: Some(controller),
        }
    }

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
            controller: self.controller.clone(),
        })
    }
}

struct OfServer {
    names: Names,
    keys: Vec<Kept>,
    controller: Option<Arc<dyn Controller>>,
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

    fn validate(&mut self, response: &Response) -> Result<Validated, Denial> {
        if response.user.eq_ignore_ascii_case(GUEST) {
            return Ok(response.check(GUEST, &nt_hash(""))?);
        }
        let controller = self.controller.as_ref().ok_or(LogonFailure::NoAccount)?;
        let reply = controller.ask(response.encode());
        let validated = reply.as_deref().and_then(decode_reply);
        Ok(validated.ok_or(Denial::NoController)??)
    }

    fn admits_anybody(&self) -> bool {
        true
    }
}
