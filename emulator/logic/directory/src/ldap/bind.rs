//! Handles binds (simple, GSSAPI of RFC 4752, GSS-SPNEGO and NTLM) and negotiates the security
//! layer.

use super::answer;
use super::layer::Layer;
use crate::Entropy;
use crate::gss::spnego::Offer;
use crate::gss::{Acceptor, Context, Established, Flags, Rejection, Step};
use crate::logon::{Authority, Client, Logon, Progress};
use crate::ntlm::{self, Denial, Names, Response, Validated};
use crate::store::{Guid, Store};
use base::WallTime;
use rasn_ldap::{AuthenticationChoice, BindRequest, BindResponse, ResultCode, SaslCredentials};

/// Layers of RFC 4752 section 3.1.
const NO_LAYER: u8 = 1;
const INTEGRITY: u8 = 2;
const CONFIDENTIALITY: u8 = 4;

/// The largest wrapped message, as the server announces it to clients.
const MAX_WRAPPED: u32 = 0x0001_0000;

/// The state of a bind that takes several messages.
#[derive(Debug)]
pub(super) enum Pending {
    /// Tokens are being exchanged. `offers` is true for GSSAPI, which then negotiates the layer.
    Tokens { acceptor: Acceptor, offers: bool },
    /// Waiting for the client's empty response to the server's AP-REP.
    Proven(Box<Context>, Option<Guid>),
    /// Waiting for the client's choice of a layer.
    Choice(Box<Context>, Option<Guid>),
    /// Waiting for the client's response to an NTLM challenge.
    Password(Box<Logon>),
}

/// The account and the security layer that a successful bind establishes.
#[derive(Debug)]
pub(super) struct Bound {
    pub(super) account: Option<Guid>,
    pub(super) layer: Layer,
}

/// The result of one bind request.
pub(super) struct Outcome {
    pub(super) response: BindResponse,
    pub(super) pending: Option<Pending>,
    pub(super) bound: Option<Bound>,
}

impl Outcome {
    fn refused(code: ResultCode, text: &str) -> Self {
        let response = answer::bind(code, text, None);
        Self {
            response,
            pending: None,
            bound: None,
        }
    }

    fn unsigned() -> Self {
        let text = "00002028: this domain wants LDAP to be signed or sealed";
        Self::refused(ResultCode::StrongerAuthRequired, text)
    }

    /// Turns a successful bind without a security layer into a refusal, if the domain requires
    /// signing.
    fn if_signed(self, store: &Store) -> Self {
        let is_open = |it: &Bound| it.account.is_some() && it.layer.is_none();
        match store.policy.ldap_signing && self.bound.as_ref().is_some_and(is_open) {
            true => Self::unsigned(),
            false => self,
        }
    }

    fn next(token: Vec<u8>, pending: Pending) -> Self {
        let response = answer::bind(ResultCode::SaslBindInProgress, "", Some(token));
        Self {
            response,
            pending: Some(pending),
            bound: None,
        }
    }

    fn bound(token: Option<Vec<u8>>, account: Option<Guid>, layer: Layer) -> Self {
        let response = answer::bind(ResultCode::Success, "", token);
        Self {
            response,
            pending: None,
            bound: Some(Bound { account, layer }),
        }
    }
}

/// Answers a bind request.
pub(super) fn answer(
    store: &mut Store,
    request: &BindRequest,
    pending: Option<Pending>,
    now: WallTime,
    entropy: &mut dyn Entropy,
) -> Outcome {
    let outcome = match &request.authentication {
        _ if !matches!(request.version, 2 | 3) => Outcome::refused(
            ResultCode::ProtocolError,
            "only versions 2 and 3 are spoken here",
        ),
        AuthenticationChoice::Simple(password) => simple(store, &request.name, password, now),
        AuthenticationChoice::Sasl(sasl) => negotiate(store, sasl, pending, now, entropy),
        _ => Outcome::refused(ResultCode::AuthMethodNotSupported, "no such way to bind"),
    };
    outcome.if_signed(store)
}

fn simple(store: &Store, name: &str, password: &[u8], now: WallTime) -> Outcome {
    if name.is_empty() || password.is_empty() {
        return Outcome::bound(None, None, Layer::None);
    }
    if store.policy.ldap_signing {
        return Outcome::unsigned();
    }
    let password = String::from_utf8_lossy(password);
    match store.authenticate(name, &password, now) {
        Ok(account) => Outcome::bound(None, Some(account), Layer::None),
        Err(failure) => invalid(&failure.to_string(), failure.status()),
    }
}

fn invalid(what: &str, status: u32) -> Outcome {
    let text = format!("80090308: {what}, data {status:x}, v4563");
    Outcome::refused(ResultCode::InvalidCredentials, &text)
}

fn negotiate(
    store: &mut Store,
    sasl: &SaslCredentials,
    pending: Option<Pending>,
    now: WallTime,
    entropy: &mut dyn Entropy,
) -> Outcome {
    let offers = match sasl.mechanism.to_ascii_uppercase().as_str() {
        "GSSAPI" => true,
        "GSS-SPNEGO" => false,
        _ => {
            let text = "the mechanism is not known here";
            return Outcome::refused(ResultCode::AuthMethodNotSupported, text);
        }
    };
    let token = sasl.credentials.as_deref().unwrap_or_default();
    match pending {
        Some(Pending::Proven(context, account)) => offer(context, account, entropy),
        Some(Pending::Choice(context, account)) => choose(*context, account, token),
        Some(Pending::Password(logon)) if !offers => by_ntlm(store, logon, token, now, entropy),
        Some(Pending::Tokens {
            acceptor,
            offers: same,
        }) if same == offers => accept(store, acceptor, offers, token, now, entropy),
        _ if !offers && prefers_ntlm(token) => by_ntlm(store, Box::default(), token, now, entropy),
        _ => match store.controller() {
            Some(service) => accept(store, Acceptor::new(service), offers, token, now, entropy),
            None => Outcome::refused(ResultCode::Unavailable, "the directory has no account"),
        },
    }
}

/// Returns whether a token is NTLM, or an SPNEGO offer that prefers NTLM to Kerberos.
fn prefers_ntlm(token: &[u8]) -> bool {
    let first = || Offer::parse(token).and_then(|offer| Some(offer.first_of(true)?.2));
    ntlm::is_message(token) || first().unwrap_or(false)
}

/// Processes the client's next NTLM token, bare or in SPNEGO.
pub(super) fn by_ntlm(
    store: &Store,
    mut logon: Box<Logon>,
    token: &[u8],
    now: WallTime,
    entropy: &mut dyn Entropy,
) -> Outcome {
    let mut controller = Controller {
        names: store.domain().names_of(&store.domain().host),
        store,
        now,
    };
    match logon.accept(&mut controller, token, now, entropy) {
        Progress::Continue(token) => Outcome::next(token, Pending::Password(logon)),
        Progress::Done(client) => bind_client(store, client).if_signed(store),
        Progress::Refused(_) => invalid("no such account, or a wrong password", 0x52e),
    }
}

fn bind_client(store: &Store, client: Client) -> Outcome {
    let session = client.password.as_ref().and_then(ntlm::Proven::session);
    let layer = session.map_or(Layer::None, |session| Layer::Password(Box::new(session)));
    let account = client.user.and_then(|user| store.by_account(&user));
    let account = account.map(|object| object.guid);
    Outcome::bound(
        Some(client.token).filter(|it| !it.is_empty()),
        account,
        layer,
    )
}

/// The domain controller, for clients that log on by NTLM.
struct Controller<'a> {
    names: Names,
    store: &'a Store,
    now: WallTime,
}

impl Authority for Controller<'_> {
    fn names(&self) -> &Names {
        &self.names
    }

    /// Returns false: Kerberos binds go through `Acceptor` instead.
    fn takes_tickets(&self) -> bool {
        false
    }

    fn ticket(&mut self, _: &[u8], _: WallTime, _: &mut dyn Entropy) -> Step {
        Step::Rejected {
            token: None,
            reason: Rejection::NoMechanism,
        }
    }

    fn validate(&mut self, response: &Response) -> Result<Validated, Denial> {
        Ok(response.validate(self.store, self.now)?)
    }

    fn admits_anybody(&self) -> bool {
        true
    }
}

fn accept(
    store: &mut Store,
    mut acceptor: Acceptor,
    offers: bool,
    token: &[u8],
    now: WallTime,
    entropy: &mut dyn Entropy,
) -> Outcome {
    match acceptor.accept(store, token, now, entropy) {
        Step::Continue(token) => Outcome::next(token, Pending::Tokens { acceptor, offers }),
        Step::Established(established) if offers => proven(*established, entropy),
        Step::Established(established) => agreed(*established),
        Step::Rejected { token, reason } => {
            let mut outcome = invalid(&reason.to_string(), 0x52e);
            outcome.response.server_sasl_creds = token.map(Into::into);
            outcome
        }
    }
}

/// Continues a GSSAPI bind: sends the AP-REP if the client wants one, else the offer of layers.
fn proven(established: Established, entropy: &mut dyn Entropy) -> Outcome {
    let context = Box::new(established.context);
    match established.token {
        Some(token) => Outcome::next(token, Pending::Proven(context, established.account)),
        None => offer(context, established.account, entropy),
    }
}

fn offer(mut context: Box<Context>, account: Option<Guid>, entropy: &mut dyn Entropy) -> Outcome {
    let mut layers = NO_LAYER;
    if context.flags().has(Flags::INTEGRITY) {
        layers |= INTEGRITY;
    }
    if context.flags().has(Flags::CONFIDENTIALITY) {
        layers |= CONFIDENTIALITY;
    }
    let [_, high, middle, low] = MAX_WRAPPED.to_be_bytes();
    let token = context.wrap(&[layers, high, middle, low], false, entropy);
    Outcome::next(token, Pending::Choice(context, account))
}

fn choose(mut context: Context, account: Option<Guid>, token: &[u8]) -> Outcome {
    let Ok(choice) = context.unwrap(token) else {
        return invalid("the choice of a layer is not signed by the client", 0x52e);
    };
    let flags = context.flags();
    let layer = match choice.message.first() {
        Some(&NO_LAYER) => Layer::None,
        Some(&INTEGRITY) if flags.has(Flags::INTEGRITY) => Layer::Signed(Box::new(context)),
        Some(&CONFIDENTIALITY) if flags.has(Flags::CONFIDENTIALITY) => {
            Layer::Sealed(Box::new(context))
        }
        _ => return invalid("the layer was not on offer", 0x52e),
    };
    Outcome::bound(None, account, layer)
}

/// Completes a GSS-SPNEGO bind, in which the context flags select the layer (measured at Samba
/// 4.17).
fn agreed(established: Established) -> Outcome {
    let flags = established.context.flags();
    let context = Box::new(established.context);
    let layer = if flags.has(Flags::CONFIDENTIALITY) {
        Layer::Sealed(context)
    } else if flags.has(Flags::INTEGRITY) {
        Layer::Signed(context)
    } else {
        Layer::None
    };
    Outcome::bound(established.token, established.account, layer)
}
