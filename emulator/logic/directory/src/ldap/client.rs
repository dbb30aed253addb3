//! The LDAP client: binds with a ticket (GSS-SPNEGO), then sends sealed requests, one at a time.

use base::WallTime;
use rasn_ldap::{
    AuthenticationChoice, BindRequest, Control, ProtocolOp, ResultCode, SaslCredentials,
};

use super::controls::TREE;
use super::{MAX_MESSAGE_BYTES, answer, decode};
use crate::gss::Initiator;
use crate::kerberos::client::Held;
use crate::{Entropy, der};

/// A function that sends bytes, if any, and returns the next bytes received; `None` once the
/// connection has ended.
pub(crate) type Exchange<'a> = &'a mut dyn FnMut(&[u8]) -> Option<Vec<u8>>;

/// Most entries of one answer that are read.
const ENTRIES_MAX: usize = 16;

/// A connection that is bound.
#[derive(Debug)]
pub(crate) struct Session {
    context: Initiator,
    last_id: u32,
    /// Received bytes that are still sealed.
    sealed: Vec<u8>,
    /// Unsealed bytes that are not yet a whole message.
    plain: Vec<u8>,
}

impl Session {
    /// Binds a new connection with a ticket for the directory; returns `None` on failure.
    pub(crate) fn bind(
        ticket: &Held,
        exchange: Exchange<'_>,
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> Option<Self> {
        let (context, token) = Initiator::begin_sealed(ticket, now, entropy);
        let credentials = SaslCredentials::new("GSS-SPNEGO".into(), Some(token.into()));
        let request = BindRequest::new(3, "".into(), AuthenticationChoice::Sasl(credentials));
        let mut plain = exchange(&answer::encode(1, ProtocolOp::BindRequest(request)))?;
        while whole_length(&plain).is_none() && plain.len() <= MAX_MESSAGE_BYTES {
            plain.extend(exchange(&[])?);
        }
        let ProtocolOp::BindResponse(response) = decode(&plain)?.protocol_op else {
            return None;
        };
        (response.result_code == ResultCode::Success).then_some(Self {
            context,
            last_id: 1,
            sealed: Vec::new(),
            plain: Vec::new(),
        })
    }

    /// Sends a request. Returns the entries found, followed by the result; `None` if the connection
    /// fails. A deletion also removes the objects below its target.
    pub(crate) fn request(
        &mut self,
        operation: ProtocolOp,
        exchange: Exchange<'_>,
        entropy: &mut dyn Entropy,
    ) -> Option<Vec<ProtocolOp>> {
        self.last_id = self.last_id.wrapping_add(1);
        let tree = || Control::new(TREE.as_bytes().to_vec().into(), true, None);
        let control = matches!(operation, ProtocolOp::DelRequest(_)).then(tree);
        let message = answer::encode_with(self.last_id, operation, control);
        let token = self.context.seal(&message, entropy);
        let length = u32::try_from(token.len()).ok()?.to_be_bytes();
        self.sealed
            .extend(exchange(&[&length[..], &token].concat())?);
        let mut answers = Vec::new();
        while answers.len() <= ENTRIES_MAX {
            answers.push(self.receive(exchange)?);
            if !matches!(answers.last(), Some(ProtocolOp::SearchResEntry(_))) {
                return Some(answers);
            }
        }
        None
    }

    fn receive(&mut self, exchange: Exchange<'_>) -> Option<ProtocolOp> {
        while self.plain.len() + self.sealed.len() <= MAX_MESSAGE_BYTES {
            if let Some(length) = whole_length(&self.plain) {
                let message = decode(self.plain.drain(..length).as_slice())?;
                return (message.message_id == self.last_id).then_some(message.protocol_op);
            }
            match self.take_token() {
                Some(token) => self.plain.extend(self.context.unseal(&token).ok()?),
                None => self.sealed.extend(exchange(&[])?),
            }
        }
        None
    }

    /// Takes the next sealed token, if it is complete.
    fn take_token(&mut self) -> Option<Vec<u8>> {
        let (length, rest) = self.sealed.split_first_chunk()?;
        let length = usize::try_from(u32::from_be_bytes(*length)).ok()?;
        let (token, rest) = rest.split_at_checked(length)?;
        let token = token.to_vec();
        self.sealed = rest.to_vec();
        Some(token)
    }
}

/// Returns the length of the first message, if it is complete.
fn whole_length(bytes: &[u8]) -> Option<usize> {
    let (header, length) = der::header(bytes)?;
    header.checked_add(length).filter(|it| *it <= bytes.len())
}
