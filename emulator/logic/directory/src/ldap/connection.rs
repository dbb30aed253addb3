//! The server side of one LDAP connection: bytes in, bytes out, and the bind state in between.

use super::answer::Answer;
use super::bind::{self, Bound, Pending};
use super::controls::Controls;
use super::layer::Layer;
use super::sicily::{self, Choice};
use super::{MAX_MESSAGE_BYTES, answer, decode, pass_through, search, write};
use crate::Entropy;
use crate::der;
use crate::store::{Call, Caller, Object, Store};
use base::WallTime;
use rasn_ldap::{ExtendedRequest, LdapMessage, LdapResult, ProtocolOp, ResultCode};

/// The OID of the "Who am I?" operation (RFC 4532).
pub(super) const WHO_AM_I: &str = "1.3.6.1.4.1.4203.1.11.3";

/// Most bytes that go into one wrapped message.
const WRAPPED_BYTES: usize = 32 * 1024;

/// The server's reaction to received bytes.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Output {
    /// Bytes for the client.
    pub bytes: Vec<u8>,
    /// Close the connection when they are sent.
    pub close: bool,
}

/// A client's connection.
#[derive(Debug)]
pub struct Connection {
    /// Received bytes that have not been unwrapped yet.
    incoming: Vec<u8>,
    /// Unwrapped bytes that have not been parsed yet.
    plain: Vec<u8>,
    layer: Layer,
    pending: Option<Pending>,
    caller: Caller,
    /// Whether the client is connected to the global catalogue.
    of_catalogue: bool,
}

impl Default for Connection {
    fn default() -> Self {
        Self::new()
    }
}

/// The error for a malformed message, or one that the security layer rejects.
struct Broken;

/// A request from the client.
enum Incoming {
    Message(LdapMessage),
    /// An NTLM ("Sicily") bind, which the codec does not support.
    Sicily(sicily::Request),
}

impl Incoming {
    fn read(message: &[u8]) -> Result<Self, Broken> {
        let other = || sicily::Request::parse(message).map(Self::Sicily);
        let message = decode(message).map(Self::Message);
        message.or_else(other).ok_or(Broken)
    }
}

impl Connection {
    /// Creates an anonymous connection.
    #[must_use]
    pub fn new() -> Self {
        Self {
            incoming: Vec::new(),
            plain: Vec::new(),
            layer: Layer::None,
            pending: None,
            caller: Caller::Anonymous,
            of_catalogue: false,
        }
    }

    /// Creates a connection to the global catalogue (port 3268), which is read-only, has a subset
    /// of the attributes, and searches all partitions as one tree.
    #[must_use]
    pub fn of_catalogue() -> Self {
        Self {
            of_catalogue: true,
            ..Self::new()
        }
    }

    /// Returns the client's identity.
    #[must_use]
    pub fn caller(&self) -> Caller {
        self.caller
    }

    /// Buffers received bytes and answers every complete message in them.
    pub fn receive(
        &mut self,
        store: &mut Store,
        bytes: &[u8],
        now: WallTime,
        entropy: &mut dyn Entropy,
    ) -> Output {
        self.incoming.extend_from_slice(bytes);
        let mut output = Output::default();
        while !output.close {
            match self.next() {
                Ok(None) => break,
                Ok(Some(Incoming::Message(message))) => {
                    self.answer(store, message, now, entropy, &mut output);
                }
                Ok(Some(Incoming::Sicily(request))) => {
                    self.bind_by_ntlm(store, &request, now, entropy, &mut output);
                }
                Err(Broken) => {
                    let notice = answer::disconnection();
                    self.send(&notice, entropy, &mut output);
                    output.close = true;
                }
            }
        }
        output
    }

    /// Takes the next complete message, if there is one.
    fn next(&mut self) -> Result<Option<Incoming>, Broken> {
        loop {
            self.unwrap_incoming()?;
            let Some((header, length)) = der::header(&self.plain) else {
                return Ok(None);
            };
            let total = header.saturating_add(length);
            if total > MAX_MESSAGE_BYTES {
                return Err(Broken);
            }
            if self.plain.len() >= total {
                let rest = self.plain.split_off(total);
                let message = std::mem::replace(&mut self.plain, rest);
                return Incoming::read(&message).map(Some);
            }
            if self.layer.is_none() || !self.has_wrapped() {
                return Ok(None);
            }
        }
    }

    fn has_wrapped(&self) -> bool {
        wrapped_length(&self.incoming).is_some_and(|length| self.incoming.len() >= 4 + length)
    }

    /// Moves bytes from `incoming` to `plain`, unwrapping at most one message.
    fn unwrap_incoming(&mut self) -> Result<(), Broken> {
        if self.layer.is_none() {
            self.plain.append(&mut self.incoming);
            return Ok(());
        }
        let Some(length) = wrapped_length(&self.incoming) else {
            return Ok(());
        };
        if length > MAX_MESSAGE_BYTES {
            return Err(Broken);
        }
        if self.incoming.len() < 4 + length {
            return Ok(());
        }
        let rest = self.incoming.split_off(4 + length);
        let token = std::mem::replace(&mut self.incoming, rest).split_off(4);
        self.plain
            .extend(self.layer.unwrap(&token).map_err(|_| Broken)?);
        Ok(())
    }

    fn answer(
        &mut self,
        store: &mut Store,
        message: LdapMessage,
        now: WallTime,
        entropy: &mut dyn Entropy,
        output: &mut Output,
    ) {
        let id = message.message_id;
        match &message.protocol_op {
            ProtocolOp::UnbindRequest(_) => output.close = true,
            ProtocolOp::AbandonRequest(_) => {}
            ProtocolOp::BindRequest(request) => {
                let pending = self.pending.take();
                let outcome = bind::answer(store, request, pending, now, entropy);
                let answer = ProtocolOp::BindResponse(outcome.response);
                self.send(&answer::encode(id, answer), entropy, output);
                self.settle(outcome.pending, outcome.bound);
            }
            operation => {
                let given = message.controls.as_deref().unwrap_or_default();
                let mut call = Call::new(self.caller, now, entropy);
                call.sealed = self.layer.seals();
                let bytes = match Controls::read(given) {
                    Ok(mut controls) => {
                        controls.of_catalogue = self.of_catalogue;
                        controls.all_partitions |= self.of_catalogue;
                        perform(store, id, operation, &controls, &mut call)
                    }
                    Err(result) => answer::encode_all(id, refused(operation, result), None),
                };
                self.send(&bytes, entropy, output);
            }
        }
    }

    fn bind_by_ntlm(
        &mut self,
        store: &mut Store,
        request: &sicily::Request,
        now: WallTime,
        entropy: &mut dyn Entropy,
        output: &mut Output,
    ) {
        let Choice::Token(token) = &request.choice else {
            let packages = request.answer(ResultCode::Success, b"NTLM", b"");
            return self.send(&packages, entropy, output);
        };
        let logon = match self.pending.take() {
            Some(Pending::Password(logon)) => logon,
            _ => Box::default(),
        };
        let outcome = bind::by_ntlm(store, logon, token, now, entropy);
        self.send(&request.answer_as(&outcome.response), entropy, output);
        self.settle(outcome.pending, outcome.bound);
    }

    /// Applies a bind's result. Call it after sending the response, which still uses the old layer.
    /// A bind that is in progress or has failed leaves the caller anonymous.
    fn settle(&mut self, pending: Option<Pending>, bound: Option<Bound>) {
        self.pending = pending;
        let account = bound.as_ref().and_then(|bound| bound.account);
        self.caller = account.map_or(Caller::Anonymous, Caller::Account);
        if let Some(bound) = bound {
            self.layer = bound.layer;
        }
    }

    fn send(&mut self, bytes: &[u8], entropy: &mut dyn Entropy, output: &mut Output) {
        if self.layer.is_none() {
            return output.bytes.extend_from_slice(bytes);
        }
        for piece in bytes.chunks(WRAPPED_BYTES) {
            let token = self.layer.wrap(piece, entropy);
            let length = u32::try_from(token.len()).unwrap_or(u32::MAX);
            output.bytes.extend(length.to_be_bytes());
            output.bytes.extend(token);
        }
    }
}

fn wrapped_length(bytes: &[u8]) -> Option<usize> {
    let digits = bytes.get(..4)?;
    Some(
        digits
            .iter()
            .fold(0, |sum, digit| sum << 8 | usize::from(*digit)),
    )
}

fn perform(
    store: &mut Store,
    id: u32,
    operation: &ProtocolOp,
    controls: &Controls,
    call: &mut Call<'_>,
) -> Vec<u8> {
    if let ProtocolOp::SearchRequest(request) = operation
        && search::is_of_root(request)
    {
        return answer::encode_all(id, search::of_root(store, request, call.now), None);
    }
    if let ProtocolOp::ExtendedReq(request) = operation {
        return answer::encode_all(
            id,
            vec![Answer::Other(extended(store, request, call))],
            None,
        );
    }
    if call.caller == Caller::Anonymous {
        return answer::encode_all(id, refused(operation, answer::not_bound()), None);
    }
    let reads = |it: &ProtocolOp| {
        matches!(
            it,
            ProtocolOp::SearchRequest(_) | ProtocolOp::CompareRequest(_)
        )
    };
    if controls.of_catalogue && !reads(operation) {
        let text = "00002035: the global catalogue is for reading: write at the port of LDAP";
        let result = answer::result(ResultCode::UnwillingToPerform, text);
        return answer::encode_all(id, refused(operation, result), None);
    }
    call.permissive = controls.permissive;
    let answer = match operation {
        ProtocolOp::SearchRequest(request) => {
            let found = search::answer(store, request, controls);
            return answer::encode_all(id, found.operations, found.control);
        }
        ProtocolOp::AddRequest(request) => write::add(store, request, call),
        ProtocolOp::ModifyRequest(request) => write::modify(store, request, call),
        ProtocolOp::DelRequest(request) => write::delete(store, request, controls, call),
        ProtocolOp::ModDnRequest(request) => write::rename(store, request, call),
        ProtocolOp::CompareRequest(request) => write::compare(store, request),
        // Ignore message types that only servers send.
        _ => return Vec::new(),
    };
    answer::encode_all(id, vec![Answer::Other(answer)], None)
}

fn extended(store: &Store, request: &ExtendedRequest, call: &Call<'_>) -> ProtocolOp {
    if request.request_name[..] == *pass_through::OID.as_bytes() {
        return pass_through::answer(store, request, call);
    }
    if request.request_name[..] != *WHO_AM_I.as_bytes() {
        let text = "the extended operation is not known here";
        return answer::extended(answer::result(ResultCode::ProtocolError, text), None);
    }
    let account = match call.caller {
        Caller::Account(guid) => store.object(guid).and_then(Object::account_name),
        Caller::Anonymous | Caller::System => None,
    };
    let domain = &store.domain().netbios;
    let name = account
        .map(|account| format!("u:{domain}\\{account}"))
        .unwrap_or_default();
    answer::extended(answer::success(), Some(name.into_bytes()))
}

/// Builds the response of the request's type with this result.
fn refused(operation: &ProtocolOp, result: LdapResult) -> Vec<Answer> {
    use rasn_ldap as ldap;
    vec![Answer::Other(match operation {
        ProtocolOp::SearchRequest(_) => return vec![search::done(result)],
        ProtocolOp::AddRequest(_) => ProtocolOp::AddResponse(ldap::AddResponse(result)),
        ProtocolOp::ModifyRequest(_) => ProtocolOp::ModifyResponse(ldap::ModifyResponse(result)),
        ProtocolOp::DelRequest(_) => ProtocolOp::DelResponse(ldap::DelResponse(result)),
        ProtocolOp::ModDnRequest(_) => ProtocolOp::ModDnResponse(ldap::ModifyDnResponse(result)),
        ProtocolOp::CompareRequest(_) => ProtocolOp::CompareResponse(ldap::CompareResponse(result)),
        ProtocolOp::ExtendedReq(_) => answer::extended(result, None),
        _ => return Vec::new(),
    })]
}
