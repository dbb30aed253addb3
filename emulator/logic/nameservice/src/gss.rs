//! The interface to GSS-API security contexts (RFC 2743), for signed dynamic updates (RFC 3645).
//! The `directory` crate implements the mechanism.

use std::fmt;

use base::WallTime;

/// An established security context.
pub trait GssContext: fmt::Debug + Send {
    /// Returns the message integrity code of `message`, or `None` if the context has expired.
    fn mic(&mut self, message: &[u8]) -> Option<Vec<u8>>;
    /// Returns whether `mic` is the peer's code for `message`.
    fn verify(&mut self, message: &[u8], mic: &[u8]) -> bool;
}

/// The result of processing a client's token.
#[derive(Debug)]
pub enum GssStep {
    /// The client must send another token, to the same half-open context.
    Continue {
        /// The acceptor for the client's next token.
        half_open: Box<dyn GssAcceptor>,
        /// The token to send to the client.
        token: Vec<u8>,
    },
    /// The context is established.
    Established {
        /// Signs and verifies from here on.
        context: Box<dyn GssContext>,
        /// The client's principal, as `name@REALM`.
        principal: String,
        /// Whether the client may change every DNS name, as controllers and administrators may.
        is_trusted: bool,
        /// The token to send to the client, which may be empty.
        token: Vec<u8>,
        /// When the client's ticket ends.
        expires: WallTime,
    },
    /// The token is invalid.
    Rejected,
}

/// The server's side of establishing one security context.
pub trait GssAcceptor: fmt::Debug + Send {
    /// Verifies the next token of a client.
    fn accept(self: Box<Self>, now: WallTime, token: &[u8]) -> GssStep;
}

/// An acceptor that rejects every token.
#[derive(Debug, Clone, Copy, Default)]
pub struct NoAccounts;

impl GssAcceptor for NoAccounts {
    fn accept(self: Box<Self>, _now: WallTime, _token: &[u8]) -> GssStep {
        GssStep::Rejected
    }
}
