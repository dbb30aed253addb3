//! Authenticates clients at a member server, such as a file server: by Kerberos or NTLM, whichever
//! the client offers first (RFC 4178).
//!
//! It turns a client's tokens into a user name and a session key. The server's accounts and keys
//! are behind [`Authority`]. Deliberately not done here: authorization, and any use of the key.

use crate::Entropy;
use crate::der;
use crate::gss::spnego::{self, COMPLETED, INCOMPLETE, Offer, REQUEST_MIC, envelope};
use crate::gss::{Established, MAX_TOKEN_BYTES, Rejection, Step};
use crate::ntlm::{self, Challenge, Denial, Names, Proven, Response, Validated};
use base::WallTime;

/// A server's means of verifying its clients.
pub trait Authority {
    /// Returns the server's names for an NTLM challenge.
    fn names(&self) -> &Names;
    /// Returns whether the server has Kerberos keys, so that clients may use Kerberos.
    fn takes_tickets(&self) -> bool;
    /// Verifies a token of the Kerberos mechanism.
    fn ticket(&mut self, token: &[u8], now: WallTime, entropy: &mut dyn Entropy) -> Step;
    /// Validates a user's NTLM response, which may take as long as a domain controller does.
    ///
    /// # Errors
    /// The user is not admitted, or nobody can tell.
    fn validate(&mut self, response: &Response) -> Result<Validated, Denial>;
    /// Returns whether anonymous clients are allowed.
    fn admits_anybody(&self) -> bool;
}

/// The result of processing one token.
#[derive(Debug, PartialEq, Eq)]
pub enum Progress {
    /// Send this token and wait for another.
    Continue(Vec<u8>),
    /// The client is authenticated.
    Done(Client),
    /// Authentication failed.
    Refused(Refusal),
}

/// The reason why a logon failed, for the server's log.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// A token is malformed or of an unknown mechanism, or a ticket is not valid.
    #[error(transparent)]
    Token(#[from] Rejection),
    /// NTLM has failed.
    #[error("{denial}")]
    Password {
        /// The user name as the client sent it, if it can be read.
        user: Option<String>,
        /// The reason.
        denial: Denial,
    },
    /// The client is anonymous.
    #[error("anonymous clients are not admitted")]
    Anonymous,
    /// The client's signature of its list of mechanisms is wrong or missing.
    #[error("the list of mechanisms is not signed by the client")]
    UnsignedList,
}

const MALFORMED: Progress = Progress::Refused(Refusal::Token(Rejection::Malformed));

/// A client that has logged on.
#[derive(Clone, PartialEq, Eq)]
pub struct Client {
    /// The last token for the client; empty if the client wants none.
    pub token: Vec<u8>,
    /// The user name without the domain; `None` for an anonymous client.
    pub user: Option<String>,
    /// The session key; zero for an anonymous client.
    pub key: [u8; 16],
    /// The result of NTLM, if that was the mechanism.
    pub password: Option<Proven>,
}

impl std::fmt::Debug for Client {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Client")
            .field("user", &self.user)
            .finish_non_exhaustive()
    }
}

/// Returns the SPNEGO token with which a server announces its mechanisms before the client's first
/// token.
#[must_use]
pub fn hint(takes_tickets: bool) -> Vec<u8> {
    spnego::hint_of_server(takes_tickets)
}

/// The state of one client's logon.
#[derive(Debug, Default)]
pub struct Logon {
    offer: Option<Choice>,
    challenge: Option<Challenge>,
}

/// The mechanism that was chosen from the client's list.
#[derive(Debug)]
struct Choice {
    list: Vec<u8>,
    mechanism: Vec<u8>,
    is_ntlm: bool,
    /// Whether the mechanism was not the client's first choice, so that both sides must sign the
    /// list.
    is_signed: bool,
}

/// The result of the chosen mechanism, which can sign and verify the mechanism list.
enum Proof {
    Ticket(Box<Established>),
    Password(Proven),
}

impl Logon {
    /// Processes the client's next token.
    pub fn accept(
        &mut self,
        authority: &mut dyn Authority,
        token: &[u8],
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> Progress {
        if token.len() > MAX_TOKEN_BYTES {
            return MALFORMED;
        }
        if ntlm::is_message(token) {
            return self.ntlm(authority, token, None, now, entropy);
        }
        if !der::is_shallow(token) {
            return MALFORMED;
        }
        if let Some(offer) = Offer::parse(token) {
            return self.choose(authority, &offer, now, entropy);
        }
        match (spnego::response(token), &self.offer) {
            (Some((inner, mic)), Some(_)) => {
                self.inner(authority, &inner, mic.as_deref(), now, entropy)
            }
            _ if authority.takes_tickets() => self.ticket(authority, token, None, now, entropy),
            _ => MALFORMED,
        }
    }

    fn choose(
        &mut self,
        authority: &mut dyn Authority,
        offer: &Offer,
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> Progress {
        let Some((at, mechanism, is_ntlm)) = offer.first_of(authority.takes_tickets()) else {
            return Progress::Refused(Rejection::NoMechanism.into());
        };
        self.challenge = None;
        self.offer = Some(Choice {
            list: offer.list.clone(),
            mechanism: mechanism.to_vec(),
            is_ntlm,
            is_signed: at != 0,
        });
        match &offer.token {
            Some(inner) if at == 0 => self.inner(authority, inner, None, now, entropy),
            _ => {
                let state = if at == 0 { INCOMPLETE } else { REQUEST_MIC };
                Progress::Continue(envelope(state, Some(mechanism), None, None))
            }
        }
    }

    fn inner(
        &mut self,
        authority: &mut dyn Authority,
        token: &[u8],
        mic: Option<&[u8]>,
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> Progress {
        match self.offer.as_ref().is_some_and(|choice| choice.is_ntlm) {
            true => self.ntlm(authority, token, mic, now, entropy),
            false => self.ticket(authority, token, mic, now, entropy),
        }
    }

    fn ticket(
        &mut self,
        authority: &mut dyn Authority,
        token: &[u8],
        mic: Option<&[u8]>,
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> Progress {
        match authority.ticket(token, now, entropy) {
            Step::Established(established) => self.finish(Proof::Ticket(established), mic),
            Step::Continue(token) => Progress::Continue(token),
            Step::Rejected { reason, .. } => Progress::Refused(reason.into()),
        }
    }

    fn ntlm(
        &mut self,
        authority: &mut dyn Authority,
        token: &[u8],
        mic: Option<&[u8]>,
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> Progress {
        let Some(challenge) = self.challenge.take() else {
            let Some(challenge) = Challenge::new(token, authority.names(), now, entropy) else {
                return MALFORMED;
            };
            let message = challenge.message().to_vec();
            self.challenge = Some(challenge);
            return Progress::Continue(match &self.offer {
                Some(choice) => {
                    let mechanism = Some(&choice.mechanism[..]);
                    envelope(INCOMPLETE, mechanism, Some(&message), None)
                }
                None => message,
            });
        };
        match challenge.verify(token, &mut |response| authority.validate(response)) {
            Ok(proven) if proven.user.is_some() || authority.admits_anybody() => {
                self.finish(Proof::Password(proven), mic)
            }
            Ok(_) => Progress::Refused(Refusal::Anonymous),
            Err(denial) => Progress::Refused(Refusal::Password {
                user: ntlm::user_of(token),
                denial,
            }),
        }
    }

    /// Completes the logon and builds the last token. Fails if the client's signature of the
    /// mechanism list is wrong, or required and missing.
    fn finish(&self, mut proof: Proof, mic: Option<&[u8]>) -> Progress {
        let mut token = proof.take_token();
        if let Some(choice) = &self.offer {
            let has_key = proof.key() != [0; 16];
            let is_right = match mic {
                Some(mic) => proof.has_signed(&choice.list, mic),
                None => !choice.is_signed,
            };
            if has_key && !is_right {
                return Progress::Refused(Refusal::UnsignedList);
            }
            let signs = has_key && (choice.is_signed || mic.is_some());
            let ours = signs.then(|| proof.sign(&choice.list));
            if let (Proof::Password(proven), true) = (&mut proof, signs) {
                proven.count_list();
            }
            let mechanism = Some(&choice.mechanism[..]).filter(|_| !choice.is_ntlm);
            let inner = token.as_deref();
            token = Some(envelope(COMPLETED, mechanism, inner, ours.as_deref()));
        }
        Progress::Done(Client {
            token: token.unwrap_or_default(),
            key: proof.key(),
            password: proof.password().cloned(),
            user: proof.user(),
        })
    }
}

impl Proof {
    fn take_token(&mut self) -> Option<Vec<u8>> {
        match self {
            Self::Ticket(established) => established.token.take(),
            Self::Password(_) => None,
        }
    }

    /// Returns the first 16 bytes of the session key, which is what protocols use (MS-SMB2
    /// 3.3.5.5.3).
    fn key(&self) -> [u8; 16] {
        match self {
            Self::Ticket(established) => {
                let whole = established.context.session_key();
                whole.first_chunk().copied().unwrap_or_default()
            }
            Self::Password(proven) => proven.key,
        }
    }

    fn password(&self) -> Option<&Proven> {
        match self {
            Self::Ticket(_) => None,
            Self::Password(proven) => Some(proven),
        }
    }

    fn user(self) -> Option<String> {
        match self {
            Self::Ticket(established) => {
                let name = established.principal.split('@').next();
                name.map(str::to_owned)
            }
            Self::Password(proven) => proven.user,
        }
    }

    fn has_signed(&self, list: &[u8], mic: &[u8]) -> bool {
        match self {
            Self::Ticket(established) => established.context.verify(list, mic).is_ok(),
            Self::Password(proven) => proven.verify(list, mic),
        }
    }

    fn sign(&mut self, list: &[u8]) -> Vec<u8> {
        match self {
            Self::Ticket(established) => established.context.mic(list),
            Self::Password(proven) => proven.sign(list),
        }
    }
}
