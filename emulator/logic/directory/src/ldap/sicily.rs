//! NTLM ("Sicily") binds: three authentication choices that Windows Server added to BindRequest,
//! and that no codec supports (MS-ADTS 5.1.1.1.3). Old clients and many scripts use them.

use crate::der;
use rasn_ldap::{BindResponse, ResultCode};

/// The authentication choice of a Sicily bind.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Choice {
    /// A request for the supported authentication packages.
    Discovery,
    /// A message of NTLM.
    Token(Vec<u8>),
}

/// A Sicily bind request, with its message id as received.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Request {
    id: Vec<u8>,
    pub(super) choice: Choice,
}

impl Request {
    /// Parses a message; returns `None` unless it is a Sicily bind.
    pub(super) fn parse(message: &[u8]) -> Option<Self> {
        let (message, _) = der::expect(message, 0x30)?;
        let (id, rest) = der::expect(message, 0x02)?;
        let (bind, _) = der::expect(rest, 0x60)?;
        let (_version, rest) = der::expect(bind, 0x02)?;
        let (_name, rest) = der::expect(rest, 0x04)?;
        let choice = match der::open(rest)? {
            (0x89, _, _) => Choice::Discovery,
            (0x8a | 0x8b, token, _) => Choice::Token(token.to_vec()),
            _ => return None,
        };
        let id = id.to_vec();
        Some(Self { id, choice })
    }

    /// Encodes a response with a result code, the server's token and a diagnostic message.
    pub(super) fn answer(&self, code: ResultCode, token: &[u8], text: &[u8]) -> Vec<u8> {
        let code = [u8::try_from(code as isize).unwrap_or(80)];
        let fields = [(0x0a, &code[..]), (0x04, token), (0x04, text)];
        let fields = fields.map(|(tag, bytes)| der::wrap(tag, bytes)).concat();
        let message = [der::wrap(0x02, &self.id), der::wrap(0x61, &fields)].concat();
        der::wrap(0x30, &message)
    }

    /// Converts a SASL bind response to a Sicily one, in which a challenge is reported as success.
    pub(super) fn answer_as(&self, response: &BindResponse) -> Vec<u8> {
        let code = match response.result_code {
            ResultCode::SaslBindInProgress => ResultCode::Success,
            other => other,
        };
        let token = response.server_sasl_creds.as_deref().unwrap_or_default();
        self.answer(code, token, response.diagnostic_message.as_bytes())
    }
}
