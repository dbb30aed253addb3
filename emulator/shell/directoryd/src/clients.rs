//! Authenticates SMB clients of the virtual servers against the domain's accounts, by Kerberos or
//! NTLM.

use std::sync::Arc;

use base::WallTime;
use directory::Entropy;
use directory::computer::{Computer, Kept, Next, PASSWORD_AGE, Role, Settings, execute};
use directory::crypto::nt_hash;
use directory::gss::{Acceptor, Rejection, Step};
use directory::logon::Authority;
use directory::ntlm::{Denial, Names, Response, Validated};
use directory::store::{Call, Caller, Guid, Store};
use shares::Admission;

use crate::accounts::Accounts;

/// The user name that needs no account when anonymous access is allowed.
const GUEST: &str = "guest";

/// The domain's accounts, as an [`Admission`] for file servers.
#[derive(Debug)]
pub(crate) struct Clients {
    pub(crate) accounts: Arc<Accounts>,
    /// Whether anonymous access is allowed, because the emulated Active Directory was started
    /// without users.
    pub(crate) admits_anybody: bool,
}

impl Clients {
    /// Creates a virtual server's computer object, so that tickets can be issued for it. An
    /// existing object is left unchanged, including its password.
    pub(crate) fn join(&self, server: &str) -> Result<(), String> {
        let now = self.accounts.now();
        let joined = self
            .accounts
            .ask(|store, entropy| join(store, server, now, entropy));
        joined.unwrap_or_else(|| Err("its account could not be saved".to_owned()))
    }
}

fn join(
    store: &mut Store,
    server: &str,
    now: WallTime,
    entropy: &mut dyn Entropy,
) -> Result<(), String> {
    if object_of(store, server).is_some() {
        return Ok(());
    }
    let settings = Settings {
        name: server.to_uppercase(),
        suffix: store.domain().dns.clone(),
        role: Role::VirtualServer,
        container: store.domain().computers(),
        recreates: true,
        password_age: PASSWORD_AGE,
    };
    let mut computer = Computer::new(settings, Kept::default());
    let mut next = computer.online();
    loop {
        let ask = match next {
            Next::Ask(ask) => ask,
            Next::Done => return Ok(()),
            Next::Failed(event) => {
                let status = event.status;
                return Err(format!("`{server}` gets no computer object: {status:#x}"));
            }
        };
        let answer = execute(
            store,
            &ask,
            now,
            &mut Call::new(Caller::System, now, entropy),
        );
        next = computer.answered(answer, false, now, entropy);
    }
}

fn object_of(store: &Store, server: &str) -> Option<Guid> {
    let object = store.by_account(&format!("{server}$"))?;
    object.secrets().map(|_| object.guid)
}

impl Admission for Clients {
    fn authority(&self, server: &str) -> Box<dyn Authority + Send> {
        let known = self.accounts.ask(|store, _| {
            let names = store.domain().names_of(server);
            (object_of(store, server), names)
        });
        let (service, names) = known.unwrap_or_else(|| (None, Names::alone(server)));
        Box::new(OfServer {
            names,
            service,
            accounts: Arc::clone(&self.accounts),
            admits_anybody: self.admits_anybody,
        })
    }
}

struct OfServer {
    names: Names,
    service: Option<Guid>,
    accounts: Arc<Accounts>,
    admits_anybody: bool,
}

impl Authority for OfServer {
    fn names(&self) -> &Names {
        &self.names
    }

    fn takes_tickets(&self) -> bool {
        self.service.is_some()
    }

    fn ticket(&mut self, token: &[u8], _now: WallTime, _entropy: &mut dyn Entropy) -> Step {
        // Use the directory's clock, which a fault may have skewed.
        let now = self.accounts.now();
        let step = self.service.and_then(|service| {
            self.accounts
                .ask(|store, entropy| Acceptor::new(service).accept(store, token, now, entropy))
        });
        step.unwrap_or(Step::Rejected {
            token: None,
            reason: Rejection::NoMechanism,
        })
    }

    fn validate(&mut self, response: &Response) -> Result<Validated, Denial> {
        if self.admits_anybody && response.user.eq_ignore_ascii_case(GUEST) {
            return Ok(response.check(GUEST, &nt_hash(""))?);
        }
        let now = self.accounts.now();
        let validated = self.accounts.ask(|store, _| response.validate(store, now));
        Ok(validated.ok_or(Denial::NoController)??)
    }

    fn admits_anybody(&self) -> bool {
        self.admits_anybody
    }
}
