//! The SASL security layer that a bind has negotiated for a connection.

use crate::Entropy;
use crate::gss::{BadToken, Context};
use crate::ntlm::SessionSecurity;

/// The security layer of a connection.
#[derive(Debug, Default)]
pub(super) enum Layer {
    #[default]
    None,
    /// Signed with a Kerberos context.
    Signed(Box<Context>),
    /// Sealed with a Kerberos context.
    Sealed(Box<Context>),
    /// Signed or sealed with NTLM session security.
    Password(Box<SessionSecurity>),
}

impl Layer {
    /// Returns whether messages are unprotected.
    pub(super) fn is_none(&self) -> bool {
        matches!(self, Self::None)
    }

    /// Returns whether messages are encrypted.
    pub(super) fn seals(&self) -> bool {
        match self {
            Self::None | Self::Signed(_) => false,
            Self::Sealed(_) => true,
            Self::Password(session) => session.seals(),
        }
    }

    /// Wraps a piece of a response, without the length prefix.
    pub(super) fn wrap(&mut self, piece: &[u8], entropy: &mut dyn Entropy) -> Vec<u8> {
        match self {
            Self::None => piece.to_vec(),
            Self::Signed(context) => context.wrap(piece, false, entropy),
            Self::Sealed(context) => context.wrap(piece, true, entropy),
            Self::Password(session) => session.wrap(piece),
        }
    }

    /// Unwraps a token from the client.
    pub(super) fn unwrap(&mut self, token: &[u8]) -> Result<Vec<u8>, BadToken> {
        match self {
            Self::None => Ok(token.to_vec()),
            Self::Signed(context) => Ok(context.unwrap(token)?.message),
            Self::Sealed(context) => {
                let unwrapped = context.unwrap(token)?;
                unwrapped
                    .sealed
                    .then_some(unwrapped.message)
                    .ok_or(BadToken)
            }
            Self::Password(session) => session.unwrap(token),
        }
    }
}
