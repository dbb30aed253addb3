//! The bodies of the fuzz targets for Kerberos, LDAP and logons. They use a domain with an
//! administrator and a computer; that domain is the same in every run.
//!
//! Tests of the package `directory` replay the saved inputs through this file.

use std::net::Ipv4Addr;
use std::sync::LazyLock;

use base::{Rng, WallTime};
use directory::Entropy;
use directory::gss::{Acceptor, Step};
use directory::kerberos::{self, Transport};
use directory::ldap::{Connection, datagram};
use directory::logon::{Authority, Logon, Progress};
use directory::ntlm::{Denial, Names, Response, Validated};
use directory::store::{Call, Caller, Domain, Name, NewObject, Store};

/// The time of every run.
const NOW: WallTime = WallTime(1_800_000_000_000);

/// A simple bind as the administrator.
const BIND: &[u8] = b"\x30\x31\x02\x01\x01\x60\x2c\x02\x01\x03\x04\x1a\
    administrator@corp.example\x80\x0bSecret.1234";

/// Returns a copy of the domain and of its random generator. The domain is built once, because
/// deriving keys takes far longer than a run.
fn domain() -> (Store, Rng) {
    static MADE: LazyLock<(Store, Rng)> = LazyLock::new(make);
    MADE.clone()
}

fn make() -> (Store, Rng) {
    let mut rng = Rng::new(5, 0);
    let domain = Domain::new("corp.example", "CORP", "dc1", &mut rng);
    let place = domain.computers();
    let mut store = Store::provision(domain, NOW, &mut rng);
    let administrator = store.by_account("administrator").map(|object| object.guid);
    let mut call = Call::new(Caller::System, NOW, &mut rng);
    add(&mut store, &place, &mut call);
    let administrator = administrator.expect("a domain has an administrator");
    store
        .set_password(administrator, "Secret.1234", &call)
        .expect("the lab may set passwords");
    (store, rng)
}

fn add(store: &mut Store, place: &Name, call: &mut Call<'_>) {
    let new = NewObject {
        name: place.child("CN", "VS1"),
        attributes: vec![("objectClass".to_owned(), vec![b"computer".to_vec()])],
    };
    store
        .create(&new, call)
        .expect("the lab may create computers");
}

/// Sends bytes to the Kerberos services (ports 88 and 464) and to a GSS acceptor. Checks that they
/// never issue a ticket or establish a context.
pub fn tickets(bytes: &[u8]) {
    let (mut store, mut rng) = domain();
    for transport in [Transport::Datagram, Transport::Stream] {
        let answer = kerberos::answer(&mut store, bytes, transport, NOW, &mut rng);
        // AS-REP and TGS-REP begin with these tags; only errors may be the answer.
        assert!(!answer.is_some_and(|answer| matches!(answer.first(), Some(0x6b | 0x6d))));
    }
    let local = Ipv4Addr::LOCALHOST.into();
    kerberos::answer_password(&mut store, bytes, local, NOW, &mut rng);
    let mut acceptor = Acceptor::new(store.controller().expect("a domain has a controller"));
    for piece in bytes.chunks(bytes.len().div_ceil(2).max(1)) {
        let step = acceptor.accept(&mut store, piece, NOW, &mut rng);
        assert!(!matches!(step, Step::Established(_)));
    }
    let mut whole = Acceptor::new(store.controller().expect("a domain has a controller"));
    let step = whole.accept(&mut store, bytes, NOW, &mut rng);
    assert!(!matches!(step, Step::Established(_)));
}

/// Sends bytes to an administrator's LDAP connection and to the LDAP ping. Checks that replaying
/// the journal restores the same directory.
pub fn changes(bytes: &[u8]) {
    let (mut store, mut rng) = domain();
    let mut journal = store.snapshot();
    drop(store.take_journal());
    let mut connection = Connection::new();
    connection.receive(&mut store, BIND, NOW, &mut rng);
    for piece in bytes.chunks(bytes.len().div_ceil(3).max(1)) {
        if connection.receive(&mut store, piece, NOW, &mut rng).close {
            break;
        }
    }
    let _answer = datagram(&store, bytes, NOW);
    journal.extend(store.take_journal());
    let back = Store::replay(&journal).expect("what was written can be read");
    assert_eq!(back.snapshot(), store.snapshot());
    let _damaged = Store::replay(bytes);
}

/// Sends logon tokens (SPNEGO, Kerberos or NTLM) to a file server. Checks that the client gets at
/// most anonymous access, and only if the server allows that.
///
/// The first byte selects the server's options; each token follows its length in two bytes.
pub fn logons(bytes: &[u8]) {
    let (store, mut rng) = domain();
    let Some((takes, mut rest)) = bytes.split_first() else {
        return;
    };
    let mut server = Server {
        names: Names::alone("FS1"),
        acceptor: Acceptor::new(store.controller().expect("a domain has a controller")),
        store,
        takes_tickets: takes & 1 != 0,
        admits_anybody: takes & 2 != 0,
    };
    let mut logon = Logon::default();
    while let Some((length, tokens)) = rest.split_first_chunk::<2>() {
        let length = usize::from(u16::from_be_bytes(*length)).min(tokens.len());
        let (token, after) = tokens.split_at(length);
        rest = after;
        match logon.accept(&mut server, token, NOW, &mut rng) {
            Progress::Continue(answer) => assert!(!answer.is_empty(), "nothing to answer to"),
            Progress::Done(client) => {
                assert!(client.user.is_none() && server.admits_anybody, "{client:?}");
                return;
            }
            Progress::Refused(_) => return,
        }
    }
}

struct Server {
    names: Names,
    store: Store,
    acceptor: Acceptor,
    takes_tickets: bool,
    admits_anybody: bool,
}

impl Authority for Server {
    fn names(&self) -> &Names {
        &self.names
    }

    fn takes_tickets(&self) -> bool {
        self.takes_tickets
    }

    fn ticket(&mut self, token: &[u8], now: WallTime, entropy: &mut dyn Entropy) -> Step {
        self.acceptor.accept(&mut self.store, token, now, entropy)
    }

    fn validate(&mut self, response: &Response) -> Result<Validated, Denial> {
        Ok(response.validate(&self.store, NOW)?)
    }

    fn admits_anybody(&self) -> bool {
        self.admits_anybody
    }
}
