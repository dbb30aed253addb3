//! Negotiates a connection's dialect and cipher.
//!
//! Implements MS-SMB2 2.2.3, 2.2.4, 3.3.5.3, 3.3.5.4 and 3.3.5.15.12. The proxy offers ciphers with
//! 128-bit keys, and signing by AES-CMAC.

use smb_server::wire::messages::{NegotiateContext, NegotiateRequest, NegotiateResponse};

use super::crypt::Cipher;
use super::message::{HEADER_BYTES, number, status};

/// A version of the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Dialect {
    V2_0_2 = 0x0202,
    V2_1 = 0x0210,
    V3_0 = 0x0300,
    V3_0_2 = 0x0302,
    V3_1_1 = 0x0311,
}

impl Dialect {
    const ALL: [Self; 5] = [
        Self::V2_0_2,
        Self::V2_1,
        Self::V3_0,
        Self::V3_0_2,
        Self::V3_1_1,
    ];

    fn greatest_of(offered: &[u16]) -> Option<Self> {
        let mut known = Self::ALL.into_iter().rev();
        known.find(|it| offered.contains(&(*it as u16)))
    }
}

/// The negotiated dialect and cipher.
#[derive(Clone, Copy, Debug)]
pub(super) struct Protection {
    pub(super) dialect: Dialect,
    pub(super) cipher: Option<Cipher>,
}

/// The maximum size of a read or write, which is the SMB backend's limit.
pub(crate) const TRANSFER_BYTES_MAX: u32 = 1 << 20;
/// The maximum size of a read or write in 2.0.2, where a request costs one credit.
const TRANSFER_BYTES_SMALL: u32 = 64 << 10;

const SIGNING_ENABLED: u16 = 1;
const SIGNING_REQUIRED: u16 = 2;
const LARGE_TRANSFERS: u32 = 0x4;
const ENCRYPTION: u32 = 0x40;
/// The wildcard dialect, with which the response to SMB 1 asks for an SMB 2 NEGOTIATE.
const ANY_SMB_2: u16 = 0x02ff;

/// The result of a negotiation. It keeps the client's request, which the client later repeats to
/// detect tampering.
#[derive(Clone, Debug)]
pub(super) struct Negotiated {
    pub(super) protection: Protection,
    asked: NegotiateRequest,
    /// The types of the client's negotiate contexts (3.1.1); only these are answered.
    contexts: Vec<u16>,
}

/// The server's identity in a NEGOTIATE response.
#[derive(Clone, Debug)]
pub(super) struct Identity {
    pub(super) guid: [u8; 16],
    /// The security buffer, which lists the authentication mechanisms.
    pub(super) hint: Vec<u8>,
}

impl Negotiated {
    /// Parses a request, including its header. The error is the status for the client.
    pub(super) fn read(message: &[u8]) -> Result<Self, u32> {
        let body = message.get(HEADER_BYTES..).unwrap_or_default();
        let asked = NegotiateRequest::parse(body).map_err(|_| status::INVALID_PARAMETER)?;
        let dialect = Dialect::greatest_of(&asked.dialects).ok_or(status::NOT_SUPPORTED)?;
        let contexts = match dialect {
            Dialect::V3_1_1 => contexts(message, &asked)?,
            _ => Vec::new(),
        };
        let cipher = match dialect {
            Dialect::V2_0_2 | Dialect::V2_1 => None,
            Dialect::V3_0 | Dialect::V3_0_2 => {
                (asked.capabilities & ENCRYPTION != 0).then_some(Cipher::Ccm)
            }
            Dialect::V3_1_1 => cipher_of(&contexts),
        };
        let contexts = contexts.iter().map(|it| it.context_type).collect();
        let protection = Protection { dialect, cipher };
        Ok(Self {
            protection,
            asked,
            contexts,
        })
    }

    /// Returns the result for a client that offers 2.0.2 in SMB 1, and so sends no SMB 2 NEGOTIATE.
    fn oldest() -> Self {
        let dialect = Dialect::V2_0_2;
        Self {
            protection: Protection {
                dialect,
                cipher: None,
            },
            asked: NegotiateRequest {
                structure_size: 36,
                dialect_count: 1,
                security_mode: SIGNING_ENABLED,
                reserved: 0,
                capabilities: 0,
                client_guid: [0; 16],
                negotiate_context_offset_or_client_start_time: 0,
                dialects: vec![dialect as u16],
            },
            contexts: Vec::new(),
        }
    }

    /// Returns whether the client requires signing.
    pub(super) fn wants_signatures(&self) -> bool {
        self.asked.security_mode & SIGNING_REQUIRED != 0
    }

    fn capabilities(&self) -> u32 {
        let transfers = match self.protection.dialect {
            Dialect::V2_0_2 => 0,
            _ => LARGE_TRANSFERS,
        };
        match (self.protection.dialect, self.protection.cipher) {
            (Dialect::V3_0 | Dialect::V3_0_2, Some(_)) => transfers | ENCRYPTION,
            _ => transfers,
        }
    }

    /// Returns the response's body. `now` is a file time; `salt` is for the preauthentication hash.
    pub(super) fn answer(&self, server: &Identity, now: u64, salt: &[u8; 32]) -> Option<Vec<u8>> {
        let Protection { dialect, cipher } = self.protection;
        // Each negotiate context names one choice: SHA-512 with its salt, the cipher, AES-CMAC.
        let cipher = cipher.map_or(0, Cipher::number).to_le_bytes();
        let choices = [
            (
                NegotiateContext::TYPE_PREAUTH_INTEGRITY,
                [&[1, 0, 32, 0, 1, 0][..], salt].concat(),
            ),
            (
                NegotiateContext::TYPE_ENCRYPTION,
                [&[1, 0][..], &cipher].concat(),
            ),
            (NegotiateContext::TYPE_SIGNING, vec![1, 0, 1, 0]),
        ];
        let choices = choices.into_iter();
        let contexts: Vec<_> = choices
            .filter(|(kind, _)| self.contexts.contains(kind))
            .map(|(kind, data)| context(kind, data))
            .collect();
        let transfer = match dialect {
            Dialect::V2_0_2 => TRANSFER_BYTES_SMALL,
            _ => TRANSFER_BYTES_MAX,
        };
        body(
            server,
            now,
            dialect as u16,
            (self.capabilities(), transfer),
            &contexts,
        )
    }

    /// Returns the response to FSCTL_VALIDATE_NEGOTIATE_INFO, or `None` if `asked` differs from the
    /// client's original request.
    pub(super) fn confirm(&self, asked: &[u8], server: &Identity) -> Option<Vec<u8>> {
        let NegotiateRequest {
            capabilities,
            client_guid,
            security_mode,
            dialects,
            ..
        } = &self.asked;
        let count = u16::try_from(dialects.len()).ok()?;
        let heard = [
            &capabilities.to_le_bytes()[..],
            client_guid,
            &security_mode.to_le_bytes(),
            &count.to_le_bytes(),
        ];
        let dialects = dialects.iter().flat_map(|it| it.to_le_bytes());
        let heard: Vec<u8> = heard.concat().into_iter().chain(dialects).collect();
        (asked == heard).then(|| {
            let dialect = self.protection.dialect as u16;
            let fields = [
                &self.capabilities().to_le_bytes()[..],
                &server.guid,
                &SIGNING_ENABLED.to_le_bytes(),
                &dialect.to_le_bytes(),
            ];
            fields.concat()
        })
    }
}

/// Returns the response body for an SMB 1 message that offers SMB 2, and the result if that ends
/// the negotiation; `None` without such an offer. A client that supports only 2.0.2 continues with
/// its logon (MS-SMB2 3.3.5.3.2).
pub(super) fn answer_to_smb_1(
    frame: &[u8],
    server: &Identity,
    now: u64,
) -> Option<(Vec<u8>, Option<Negotiated>)> {
    const NEGOTIATE: &[u8] = b"\xffSMB\x72";
    let offers = |name: &[u8]| frame.windows(name.len()).any(|it| it == name);
    if !frame.starts_with(NEGOTIATE) {
        return None;
    }
    if offers(b"SMB 2.???\0") {
        let transfers = (LARGE_TRANSFERS, TRANSFER_BYTES_MAX);
        let body = body(server, now, ANY_SMB_2, transfers, &[])?;
        return Some((body, None));
    }
    let settled = offers(b"SMB 2.002\0").then(Negotiated::oldest)?;
    Some((settled.answer(server, now, &[0; 32])?, Some(settled)))
}

/// Parses the negotiate contexts of a 3.1.1 request, which must include preauthentication
/// integrity.
fn contexts(message: &[u8], asked: &NegotiateRequest) -> Result<Vec<NegotiateContext>, u32> {
    let invalid = status::INVALID_PARAMETER;
    let place = asked
        .negotiate_context_offset_or_client_start_time
        .to_le_bytes();
    let offset = usize::try_from(number(&place, 0, 4)).map_err(|_| invalid)?;
    let count = u16::try_from(number(&place, 4, 2)).map_err(|_| invalid)?;
    let list = message.get(offset..).ok_or(invalid)?;
    let list = NegotiateContext::parse_list(list, count).map_err(|_| invalid)?;
    let is_hash =
        |it: &NegotiateContext| it.context_type == NegotiateContext::TYPE_PREAUTH_INTEGRITY;
    list.iter().any(is_hash).then_some(list).ok_or(invalid)
}

/// Returns the first supported cipher in the client's list.
fn cipher_of(contexts: &[NegotiateContext]) -> Option<Cipher> {
    let mut all = contexts.iter();
    let offered = all.find(|it| it.context_type == NegotiateContext::TYPE_ENCRYPTION)?;
    let numbers = offered.data.get(2..)?.chunks_exact(2);
    let mut known = numbers.filter_map(|it| Cipher::of_number(u16::from_le_bytes([it[0], it[1]])));
    known.next()
}

fn context(context_type: u16, data: Vec<u8>) -> NegotiateContext {
    NegotiateContext {
        context_type,
        data_length: u16::try_from(data.len()).unwrap_or_default(),
        reserved: 0,
        data,
    }
}

/// Builds a response body: the fixed part, the mechanisms, and the contexts aligned to eight bytes.
fn body(
    server: &Identity,
    now: u64,
    dialect: u16,
    (capabilities, transfer): (u32, u32),
    contexts: &[NegotiateContext],
) -> Option<Vec<u8>> {
    const FIXED: usize = 64;
    let end = HEADER_BYTES + FIXED + server.hint.len();
    let aligned = end.next_multiple_of(8);
    let response = NegotiateResponse {
        structure_size: 65,
        security_mode: SIGNING_ENABLED,
        dialect_revision: dialect,
        negotiate_context_count_or_reserved: u16::try_from(contexts.len()).ok()?,
        server_guid: server.guid,
        capabilities,
        max_transact_size: transfer,
        max_read_size: transfer,
        max_write_size: transfer,
        system_time: now,
        server_start_time: 0,
        security_buffer_offset: u16::try_from(HEADER_BYTES + FIXED).ok()?,
        security_buffer_length: u16::try_from(server.hint.len()).ok()?,
        negotiate_context_offset_or_reserved2: match contexts {
            [] => 0,
            _ => u32::try_from(aligned).ok()?,
        },
        security_buffer: server.hint.clone(),
    };
    let mut body = Vec::new();
    response.write_to(&mut body).ok()?;
    if !contexts.is_empty() {
        body.resize(aligned - HEADER_BYTES, 0);
        NegotiateContext::encode_list(contexts, &mut body).ok()?;
    }
    Some(body)
}
