//! SPNEGO (RFC 4178): choosing the mechanism, and the envelope around its tokens.

use super::{Established, KERBEROS, KERBEROS_TOO, Step};
use crate::der;

/// 1.3.6.1.5.5.2 as contents of an object identifier.
const SPNEGO: &[u8] = &[0x2b, 0x06, 0x01, 0x05, 0x05, 0x02];

/// NTLM, 1.3.6.1.4.1.311.2.2.10.
const NTLM: &[u8] = &[0x2b, 0x06, 0x01, 0x04, 0x01, 0x82, 0x37, 0x02, 0x02, 0x0a];

pub(crate) const COMPLETED: u8 = 0;
pub(crate) const INCOMPLETE: u8 = 1;
const REJECTED: u8 = 2;
pub(crate) const REQUEST_MIC: u8 = 3;

/// The mechanisms that a client's first token offers.
#[derive(Debug)]
pub(crate) struct Offer {
    /// The raw bytes of the mechanism list, which the mechListMIC covers.
    pub(crate) list: Vec<u8>,
    mechanisms: Vec<Vec<u8>>,
    /// The optimistic token of the first mechanism.
    pub(crate) token: Option<Vec<u8>>,
}

impl Offer {
    /// Reads a NegTokenInit in its frame, or bare as some clients send it.
    pub(crate) fn parse(token: &[u8]) -> Option<Self> {
        let inner = match der::open(token)? {
            (0x60, contents, _) => {
                let (mechanism, rest) = der::expect(contents, 0x06)?;
                (mechanism == SPNEGO).then_some(rest)?
            }
            (0xa0, _, _) => token,
            _ => return None,
        };
        let (sequence, _) = der::expect(inner, 0xa0)?;
        let (mut fields, _) = der::expect(sequence, 0x30)?;
        let mut offer = Self {
            list: Vec::new(),
            mechanisms: Vec::new(),
            token: None,
        };
        while let Some((tag, contents, rest)) = der::open(fields) {
            match tag {
                0xa0 => {
                    offer.list = contents.to_vec();
                    offer.mechanisms = mechanisms(contents)?;
                }
                0xa2 => offer.token = Some(der::expect(contents, 0x04)?.0.to_vec()),
                _ => {}
            }
            fields = rest;
        }
        Some(offer)
    }

    /// Returns whether Kerberos is the client's first choice; `None` if it is not on the list.
    pub(super) fn is_first(&self) -> Option<bool> {
        self.mechanisms
            .iter()
            .position(|mechanism| is_ours(mechanism))
            .map(|at| at == 0)
    }

    /// Returns the first offered mechanism that a server supports: its index, its OID, and whether
    /// it is NTLM. Kerberos counts only if `takes_tickets`.
    pub(crate) fn first_of(&self, takes_tickets: bool) -> Option<(usize, &[u8], bool)> {
        let listed = self.mechanisms.iter().enumerate();
        let mut known = listed.filter_map(|(at, mechanism)| {
            let is_ntlm = mechanism == NTLM;
            let is_taken = is_ntlm || takes_tickets && is_ours(mechanism);
            is_taken.then_some((at, mechanism.as_slice(), is_ntlm))
        });
        known.next()
    }

    /// Returns the Kerberos OID in the variant that the client offered.
    fn chosen(&self) -> &[u8] {
        let ours = self.mechanisms.iter().find(|mechanism| is_ours(mechanism));
        ours.map_or(KERBEROS, Vec::as_slice)
    }

    /// Builds the response that requests a token of the chosen mechanism.
    pub(super) fn ask(&self) -> Vec<u8> {
        envelope(INCOMPLETE, Some(self.chosen()), None, None)
    }

    /// Wraps the mechanism's result in a NegTokenResp. `signed` is set if the mechanism was not the
    /// client's first choice; both sides then sign the list, to prevent a downgrade.
    pub(super) fn answer(&self, step: Step, mic: Option<&[u8]>, signed: bool) -> Step {
        match step {
            Step::Established(established) => self.complete(*established, mic, signed),
            Step::Rejected { token, reason } => Step::Rejected {
                token: Some(envelope(REJECTED, None, token.as_deref(), None)),
                reason,
            },
            Step::Continue(token) => Step::Continue(envelope(
                INCOMPLETE,
                Some(self.chosen()),
                Some(&token),
                None,
            )),
        }
    }

    fn complete(&self, mut established: Established, mic: Option<&[u8]>, signed: bool) -> Step {
        if let Some(mic) = mic
            && established.context.verify(&self.list, mic).is_err()
        {
            return super::rejected(super::Rejection::Malformed);
        }
        let ours = signed.then(|| established.context.mic(&self.list));
        let token = established.token.take();
        established.token = Some(envelope(
            COMPLETED,
            Some(self.chosen()),
            token.as_deref(),
            ours.as_deref(),
        ));
        Step::Established(Box::new(established))
    }
}

fn is_ours(mechanism: &[u8]) -> bool {
    mechanism == KERBEROS || mechanism == KERBEROS_TOO
}

fn mechanisms(list: &[u8]) -> Option<Vec<Vec<u8>>> {
    let (mut rest, _) = der::expect(list, 0x30)?;
    let mut mechanisms = Vec::new();
    while let Some((tag, contents, tail)) = der::open(rest) {
        if tag != 0x06 {
            return None;
        }
        mechanisms.push(contents.to_vec());
        rest = tail;
    }
    Some(mechanisms)
}

/// Parses the mechanism token and the mechListMIC of a NegTokenResp.
pub(crate) fn response(token: &[u8]) -> Option<(Vec<u8>, Option<Vec<u8>>)> {
    let (sequence, _) = der::expect(token, 0xa1)?;
    let (mut fields, _) = der::expect(sequence, 0x30)?;
    let mut inner = None;
    let mut mic = None;
    while let Some((tag, contents, rest)) = der::open(fields) {
        match tag {
            0xa2 => inner = Some(der::expect(contents, 0x04)?.0.to_vec()),
            0xa3 => mic = Some(der::expect(contents, 0x04)?.0.to_vec()),
            _ => {}
        }
        fields = rest;
    }
    Some((inner?, mic))
}

pub(crate) fn envelope(
    state: u8,
    mechanism: Option<&[u8]>,
    token: Option<&[u8]>,
    mic: Option<&[u8]>,
) -> Vec<u8> {
    let field = |tag, kind, bytes: &[u8]| der::wrap(tag, &der::wrap(kind, bytes));
    let mut fields = field(0xa0, 0x0a, &[state]);
    fields.extend(
        mechanism
            .map(|bytes| field(0xa1, 0x06, bytes))
            .unwrap_or_default(),
    );
    fields.extend(
        token
            .map(|bytes| field(0xa2, 0x04, bytes))
            .unwrap_or_default(),
    );
    fields.extend(
        mic.map(|bytes| field(0xa3, 0x04, bytes))
            .unwrap_or_default(),
    );
    der::wrap(0xa1, &der::wrap(0x30, &fields))
}

/// Builds the response that rejects all offered mechanisms.
pub(crate) fn reject() -> Vec<u8> {
    envelope(REJECTED, None, None, None)
}

/// Builds the acceptor's mechanism list for a client that sends an empty first token, as Samba 4.17
/// does.
pub(super) fn hint() -> Vec<u8> {
    hint_of(&[KERBEROS_TOO, KERBEROS])
}

/// Builds the mechanism list of a member server: NTLM, and Kerberos if `takes_tickets`.
pub(crate) fn hint_of_server(takes_tickets: bool) -> Vec<u8> {
    match takes_tickets {
        true => hint_of(&[KERBEROS_TOO, KERBEROS, NTLM]),
        false => hint_of(&[NTLM]),
    }
}

fn hint_of(mechanisms: &[&[u8]]) -> Vec<u8> {
    let list: Vec<u8> = mechanisms
        .iter()
        .flat_map(|it| der::wrap(0x06, it))
        .collect();
    let fields = der::wrap(0xa0, &der::wrap(0x30, &list));
    let init = der::wrap(0xa0, &der::wrap(0x30, &fields));
    der::wrap(0x60, &[der::wrap(0x06, SPNEGO), init].concat())
}
