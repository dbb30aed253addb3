//! TKEY records, which carry GSS tokens until a security context is established.
//!
//! RFC 2930 (modes 3 and 5), RFC 3645 section 4.

use domain::base::iana::{Class, Rcode, Rtype};
use domain::base::rdata::UnknownRecordData;
use domain::base::{Message, Name as AnyName};
use domain::dep::octseq::Parser;

use super::Name;
use super::message::{Entry, Reply, Request};

/// The TKEY mode for GSS-API negotiation. `MODE_DELETE` deletes a key.
pub(super) const MODE_GSS: u16 = 3;
pub(super) const MODE_DELETE: u16 = 5;

/// The key lifetime that our client requests.
const KEY_SECONDS: u32 = 3_600;

/// The error field of a TKEY record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum KeyError {
    None = 0,
    BadKey = 17,
    BadMode = 19,
}

/// A TKEY record.
#[derive(Debug, Clone)]
pub(super) struct KeyRecord {
    pub(super) algorithm: Name,
    pub(super) inception: u32,
    pub(super) expiration: u32,
    pub(super) mode: u16,
    pub(super) error: KeyError,
    pub(super) token: Vec<u8>,
}

impl KeyRecord {
    /// Finds a request's TKEY record in the additional section, or in the answer section, where
    /// older Windows puts it.
    pub(super) fn of(request: &Request) -> Option<Self> {
        let mut entries = request.additional.iter().chain(&request.answer);
        let is_it = |it: &&Entry| it.rtype == Rtype::TKEY && it.name == request.question.name;
        Self::parse(entries.find(is_it)?.data.as_ref()?.bytes())
    }

    /// Creates the record with which a client sends a token.
    pub(super) fn offering(token: &[u8], now_seconds: u32) -> Option<Self> {
        Some(Self {
            algorithm: super::name("gss-tsig").ok()?,
            inception: now_seconds,
            expiration: now_seconds.saturating_add(KEY_SECONDS),
            mode: MODE_GSS,
            error: KeyError::None,
            token: token.to_vec(),
        })
    }

    fn parse(bytes: &[u8]) -> Option<Self> {
        let mut parser = Parser::from_ref(bytes);
        let algorithm = AnyName::<&[u8]>::parse(&mut parser).ok()?;
        let algorithm = Name::from_octets(algorithm.as_slice().to_vec()).ok()?;
        let inception = parser.parse_u32_be().ok()?;
        let expiration = parser.parse_u32_be().ok()?;
        let mode = parser.parse_u16_be().ok()?;
        let _error = parser.parse_u16_be().ok()?;
        let length = usize::from(parser.parse_u16_be().ok()?);
        let token = parser.parse_octets(length).ok()?.to_vec();
        Some(Self {
            algorithm,
            inception,
            expiration,
            mode,
            error: KeyError::None,
            token,
        })
    }

    pub(super) fn bytes(&self) -> Vec<u8> {
        let mut bytes = self.algorithm.as_slice().to_vec();
        bytes.extend_from_slice(&self.inception.to_be_bytes());
        bytes.extend_from_slice(&self.expiration.to_be_bytes());
        bytes.extend_from_slice(&self.mode.to_be_bytes());
        bytes.extend_from_slice(&(self.error as u16).to_be_bytes());
        let length = u16::try_from(self.token.len()).unwrap_or(u16::MAX);
        bytes.extend_from_slice(&length.to_be_bytes());
        bytes.extend_from_slice(&self.token);
        bytes.extend_from_slice(&[0, 0]);
        bytes
    }

    /// Returns a reply with this record in the answer section, of class ANY.
    pub(super) fn reply(&self, request: &Request) -> Reply {
        let mut reply = Reply::to(request, Rcode::NOERROR);
        let data = super::Data::from_bytes(Rtype::TKEY, &self.bytes());
        let name = request.question.name.clone();
        let record = |data| super::message::Record {
            name,
            class: Class::ANY,
            ttl: 0,
            data,
        };
        reply.answer.extend(data.map(record));
        reply
    }
}

/// Returns the error field of a response's TKEY record, or `None` if there is no such record.
pub(super) fn error_of(answer: &[u8]) -> Option<u16> {
    let message = Message::from_slice(answer).ok()?;
    let mut records = message.answer().ok()?.filter_map(Result::ok);
    let record = records.find(|record| record.rtype() == Rtype::TKEY)?;
    let record = record.to_record::<UnknownRecordData<_>>().ok()??;
    let mut parser = Parser::from_ref(*record.data().data());
    AnyName::<&[u8]>::parse(&mut parser).ok()?;
    // Skip inception, expiration and mode.
    parser.advance(10).ok()?;
    parser.parse_u16_be().ok()
}
