//! Connects the account store of the emulated Active Directory ("the directory") to its journal
//! file and to the services that query it.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::Duration;
use std::{fmt, io};

use base::WallTime;
use directory::gss::{Acceptor, Context, Step};
use directory::store::{AccountDamage, Call, Caller, Domain, Fault, Guid, NewObject, Store};
use directory::{Entropy, kerberos};
use nameservice::dns::Transport;
use nameservice::{GssAcceptor, GssContext, GssStep};
use parking_lot::Mutex;
use shares::Random;

use crate::events::{Event, Listener};
use crate::journal::Journal;
use crate::options::{Options, UserOption};
use crate::server::{StartError, wall_time};
use crate::sockets::Answers;
use crate::stored::ACCOUNTS;

/// The account store, its journal, and the listener for write failures.
pub(crate) struct Accounts {
    store: Mutex<Store>,
    journal: Journal,
    listener: Listener,
    /// The offset of the directory's clock from the machine's, in milliseconds.
    skew: AtomicI64,
    /// The number of faults injected so far.
    faults: AtomicU64,
    /// The account changes made by active faults, by fault number.
    damage: Mutex<Vec<(u64, AccountDamage)>>,
}

impl fmt::Debug for Accounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Accounts").finish_non_exhaustive()
    }
}

impl Accounts {
    /// Continues with the accounts that were `kept`, or provisions a new domain.
    pub(crate) fn open(
        options: &Options,
        kept: Option<Store>,
        listener: Listener,
    ) -> Result<Self, StartError> {
        let path = options.state.join(ACCOUNTS);
        let failed = |error| StartError::State(path.clone(), error);
        let mut store = match kept {
            None => provision_store(options),
            Some(store) => check_domain(options, store)?,
        };
        store.policy = options.policy;
        if let IpAddr::V4(address) = options.listen {
            store.policy.address = address;
        }
        if options.listen.is_loopback() {
            store.machine = host_names();
        }
        for user in &options.users {
            ensure_user(&mut store, user).map_err(StartError::Name)?;
        }
        let journal = Journal::create(&path, &store.snapshot()).map_err(failed)?;
        // Discard the pending records: the snapshot that the new journal begins with contains them.
        drop(store.take_journal());
        let store = Mutex::new(store);
        Ok(Self {
            store,
            journal,
            listener,
            skew: AtomicI64::new(0),
            faults: AtomicU64::new(0),
            damage: Mutex::default(),
        })
    }

    /// Returns the directory's time: the machine's, plus any injected skew.
    pub(crate) fn now(&self) -> WallTime {
        let now = wall_time();
        WallTime(
            now.0
                .saturating_add_signed(self.skew.load(Ordering::Relaxed)),
        )
    }

    /// Sets the directory's clock ahead of the machine's.
    pub(crate) fn set_skew(&self, ahead: Duration) {
        let millis = i64::try_from(ahead.as_millis()).unwrap_or(i64::MAX);
        self.skew.store(millis, Ordering::Relaxed);
    }

    /// Allocates a fault number, by which the fault is healed later.
    pub(crate) fn next_fault(&self) -> u64 {
        self.faults.fetch_add(1, Ordering::Relaxed)
    }

    /// Injects a fault, and records its changes to accounts so that they can be undone.
    pub(crate) fn fail(&self, number: u64, fault: &Fault) -> Result<(), String> {
        let done = self.as_system(|store, call| {
            let Some(victim) = fault.victim() else {
                return store.fail(fault, call);
            };
            let mut done = Ok(());
            let damage = store.damage(victim, |store| done = store.fail(fault, call));
            done.map(|()| self.damage.lock().push((number, damage)))
        });
        done?.map_err(|why| why.to_string())
    }

    /// Undoes the account changes of the faults whose numbers match `is_over`.
    pub(crate) fn heal(&self, is_over: impl Fn(&u64) -> bool) -> Result<(), String> {
        self.as_system(|store, call| store.heal(&mut self.damage.lock(), is_over, call))
    }

    fn as_system<T>(&self, act: impl FnOnce(&mut Store, &mut Call<'_>) -> T) -> Result<T, String> {
        let now = self.now();
        let done =
            self.ask(|store, entropy| act(store, &mut Call::new(Caller::System, now, entropy)));
        done.ok_or_else(|| "the change could not be saved".to_owned())
    }

    /// Runs `ask` on the store and persists its changes. Returns `None` if persisting fails.
    pub(crate) fn ask<T>(&self, ask: impl FnOnce(&mut Store, &mut dyn Entropy) -> T) -> Option<T> {
        let mut store = self.store.lock();
        let answer = ask(&mut store, &mut Random);
        let records = store.take_journal();
        let written = (!records.is_empty()).then(|| self.journal.write(&records));
        drop(store);
        match written.map_or(Ok(()), |written| self.journal.sync(written?)) {
            Ok(()) => Some(answer),
            Err(error) => {
                self.report_failure(&error);
                None
            }
        }
    }

    fn report_failure(&self, error: &io::Error) {
        let why = format!("a change of an account was not kept: {error}");
        (self.listener)(&Event::Failed { why });
    }

    /// Answers a Kerberos ticket request.
    pub(crate) fn tickets(&self, transport: Transport, asked: &[u8]) -> Answers {
        let transport = match transport {
            Transport::Datagram => kerberos::Transport::Datagram,
            Transport::Stream => kerberos::Transport::Stream,
        };
        let now = self.now();
        let answer =
            self.ask(|store, entropy| kerberos::answer(store, asked, transport, now, entropy));
        Answers::of(answer.flatten())
    }

    /// Answers a password change request that arrived at the address `local`.
    pub(crate) fn passwords(&self, local: IpAddr, asked: &[u8]) -> Answers {
        let now = self.now();
        let answer =
            self.ask(|store, entropy| kerberos::answer_password(store, asked, local, now, entropy));
        Answers::of(answer.flatten())
    }

    /// Returns the GUIDs of the domain and of its controller's directory service.
    pub(crate) fn guids(&self) -> (String, String) {
        let store = self.store.lock();
        let domain = store.domain();
        (domain.guid.to_string(), domain.service.to_string())
    }

    /// Returns the `krb5.conf` for clients.
    pub(crate) fn configuration(&self, kdc: SocketAddr, kpasswd: SocketAddr) -> String {
        kerberos::configuration(&self.store.lock(), kdc, kpasswd)
    }

    /// Returns a keytab with the keys of the controller, of `users`, and of the ticket-granting
    /// service, so that capture tools can decrypt tickets.
    pub(crate) fn key_table(&self, users: &[UserOption]) -> Vec<u8> {
        let mut store = self.store.lock();
        let named = users
            .iter()
            .filter_map(|user| Some(store.by_account(&user.name)?.guid));
        let accounts: Vec<Guid> = {
            let own = store.controller().into_iter().chain(store.krbtgt());
            own.chain(named).collect()
        };
        let entries = accounts
            .into_iter()
            .flat_map(|account| store.key_table_entries(account));
        let entries: Vec<_> = entries.collect();
        let written = u32::try_from(wall_time().0 / 1000).unwrap_or(u32::MAX);
        kerberos::key_table(&store.domain().realm(), &entries, written)
    }
}

fn provision_store(options: &Options) -> Store {
    let Options {
        domain,
        netbios,
        controller,
        ..
    } = options;
    let domain = Domain::new(domain, netbios, controller, &mut Random);
    Store::provision(domain, wall_time(), &mut Random)
}

fn check_domain(options: &Options, store: Store) -> Result<Store, StartError> {
    let Domain { dns, netbios, .. } = store.domain();
    let is_it = |one: &str, other: &str| one.eq_ignore_ascii_case(other);
    match is_it(dns, &options.domain) && is_it(netbios, &options.netbios) {
        true => Ok(store),
        false => Err(StartError::Name(format!(
            "{} has the domain {dns} with the NetBIOS name {netbios}: name these, or choose \
             another --state",
            options.state.display()
        ))),
    }
}

/// Sets a user's password, and creates the account if it is missing.
fn ensure_user(store: &mut Store, user: &UserOption) -> Result<(), String> {
    let refused = |why: directory::store::Refusal| format!("account `{}`: {why}", user.name);
    let mut random = Random;
    let mut call = Call::new(Caller::System, wall_time(), &mut random);
    let guid = match store.by_account(&user.name) {
        Some(object) => object.guid,
        None => {
            let value = |text: &str| vec![text.as_bytes().to_vec()];
            let new = NewObject {
                name: store
                    .domain()
                    .base()
                    .child("CN", "Users")
                    .child("CN", &user.name),
                attributes: vec![
                    ("objectClass".into(), value("user")),
                    ("sAMAccountName".into(), value(&user.name)),
                    ("userAccountControl".into(), value(NORMAL_ACCOUNT)),
                ],
            };
            store.create(&new, &mut call).map_err(refused)?
        }
    };
    let is_same = |secrets: &directory::store::Secrets| secrets.matches(&user.password);
    let known = store.object(guid).and_then(|object| object.secrets());
    if known.is_some_and(is_same) {
        return Ok(());
    }
    store
        .set_password(guid, &user.password, &call)
        .map_err(refused)
}

/// userAccountControl of a user whose password does not expire: NORMAL_ACCOUNT (0x200) plus
/// DONT_EXPIRE_PASSWORD (0x10000).
const NORMAL_ACCOUNT: &str = "66048";

/// Returns the GSS acceptor for a client that wants to sign DNS updates.
pub(crate) fn acceptor(accounts: &Arc<Accounts>) -> Box<dyn GssAcceptor> {
    let service = accounts.store.lock().controller();
    match service {
        Some(service) => Box::new(Tokens {
            accounts: Arc::clone(accounts),
            acceptor: Acceptor::new(service),
        }),
        None => Box::new(nameservice::NoAccounts),
    }
}

#[derive(Debug)]
struct Tokens {
    accounts: Arc<Accounts>,
    acceptor: Acceptor,
}

impl GssAcceptor for Tokens {
    fn accept(mut self: Box<Self>, now: WallTime, token: &[u8]) -> GssStep {
        // Tickets are issued by the directory's clock, which may be ahead of the DNS server's.
        let now = now.max(self.accounts.now());
        let acceptor = &mut self.acceptor;
        let checked = self.accounts.ask(|store, entropy| {
            let step = acceptor.accept(store, token, now, entropy);
            let who = match &step {
                Step::Established(established) => established.account,
                _ => None,
            };
            let is_trusted = |who| store.is_administrator(who) || store.controller() == Some(who);
            (who.is_some_and(is_trusted), step)
        });
        let (is_trusted, step) = checked.unzip();
        match step {
            Some(Step::Continue(token)) => GssStep::Continue {
                half_open: self,
                token,
            },
            Some(Step::Established(established)) => GssStep::Established {
                expires: established.context.expires(),
                principal: established.principal,
                is_trusted: is_trusted.unwrap_or(false),
                token: established.token.unwrap_or_default(),
                context: Box::new(Signing(established.context)),
            },
            Some(Step::Rejected { .. }) | None => GssStep::Rejected,
        }
    }
}

#[derive(Debug)]
struct Signing(Context);

impl GssContext for Signing {
    fn mic(&mut self, message: &[u8]) -> Option<Vec<u8>> {
        Some(self.0.mic(message))
    }

    fn verify(&mut self, message: &[u8], mic: &[u8]) -> bool {
        self.0.verify(message, mic).is_ok()
    }
}

/// Returns `localhost` and this machine's host name, without a domain.
fn host_names() -> Vec<String> {
    let system = rustix::system::uname();
    let name = system.nodename().to_string_lossy();
    let first = name.split('.').next().unwrap_or_default();
    vec!["localhost".to_owned(), first.to_owned()]
}
