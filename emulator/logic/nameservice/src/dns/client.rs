//! The DNS client with which a host registers its names.
//!
//! It follows RFC 2136 section 4, and returns the status codes of `winerror.h`. No source says
//! which update prerequisites Windows sends for a cluster's network name, so this client sends
//! those of an ordinary host.

use std::net::IpAddr;

use base::code;
use domain::base::header::Header;
use domain::base::iana::{Class, Opcode, Rcode, Rtype};
use domain::base::name::ToName;
use domain::base::rdata::UnknownRecordData;
use domain::base::{Message, MessageBuilder, ParsedName, Ttl};
use domain::rdata::AllRecordData;

use super::message::append;
use super::tkey::{KeyRecord, error_of};
use super::tsig::{Key, Signer};
use super::{Data, Name};
use crate::GssContext;

/// The offset from a DNS response code to its Windows error code.
const RCODES: u32 = 9000;

/// A key that a host has negotiated with the server to sign updates (RFC 3645).
#[derive(Debug)]
pub struct Signature {
    name: Name,
    key: Key,
    now_seconds: u64,
}

impl Signature {
    /// Negotiates a key by sending the token of a security context. `name` must be unique among
    /// clients.
    ///
    /// # Errors
    /// Returns the Windows status if the server does not answer or rejects the token.
    pub fn agree(
        send: &mut dyn FnMut(&[u8]) -> Option<Vec<u8>>,
        id: u16,
        name: Name,
        token: &[u8],
        context: Box<dyn GssContext>,
        now_seconds: u64,
    ) -> Result<Self, u32> {
        let now = u32::try_from(now_seconds).unwrap_or(u32::MAX);
        let record = KeyRecord::offering(token, now).ok_or(code::DNS_BAD_PACKET)?;
        let mut builder = MessageBuilder::new_vec();
        builder.header_mut().set_id(id);
        let mut question = builder.question();
        let _fits = question.push((&name, Rtype::TKEY, Class::ANY));
        let mut message = question.finish();
        let class = Class::ANY.to_int();
        append(&mut message, &name, class, Rtype::TKEY, &record.bytes());
        let answer = send(&message).ok_or(code::TIMEOUT)?;
        match (status_of(Some(&answer)), error_of(&answer)) {
            (code::SUCCESS, Some(0)) => Ok(Self {
                name,
                key: Key::Context(context),
                now_seconds,
            }),
            (code::SUCCESS, Some(error)) => Err(RCODES + u32::from(error)),
            (code::SUCCESS, None) => Err(code::DNS_BAD_PACKET),
            (refused, _) => Err(refused),
        }
    }

    fn sign(&mut self, message: &mut Vec<u8>) {
        let Ok(algorithm) = super::name("gss-tsig") else {
            return;
        };
        let mut signer = Signer {
            key: &mut self.key,
            name: self.name.clone(),
            algorithm,
            now_seconds: self.now_seconds,
            before: Vec::new(),
            is_first: true,
            is_time_wrong: false,
        };
        signer.sign(message);
    }
}

/// Encodes a query.
#[must_use]
pub fn question(id: u16, name: &Name, rtype: Rtype) -> Vec<u8> {
    let mut builder = MessageBuilder::new_vec();
    builder.header_mut().set_id(id);
    let mut question = builder.question();
    // Pushing to a vector cannot fail.
    let _fits = question.push((name, rtype));
    question.finish()
}

/// Encodes an update that replaces all records of `types` at a name with `data`, unless the name is
/// an alias.
#[must_use]
pub fn replacement(
    id: u16,
    zone: &Name,
    name: &Name,
    types: &[Rtype],
    ttl_seconds: u32,
    data: &[Data],
) -> Vec<u8> {
    let mut builder = MessageBuilder::new_vec();
    let mut header = Header::new();
    header.set_id(id);
    header.set_opcode(Opcode::UPDATE);
    *builder.header_mut() = header;
    let nothing = |rtype| UnknownRecordData::from_octets(rtype, [].as_slice()).ok();
    let mut question = builder.question();
    let _fits = question.push((zone, Rtype::SOA));
    let mut needs = question.answer();
    if let Some(absent) = nothing(Rtype::CNAME) {
        let _fits = needs.push((name, Class::NONE, Ttl::ZERO, absent));
    }
    let mut updates = needs.authority();
    for removed in types.iter().filter_map(|rtype| nothing(*rtype)) {
        let _fits = updates.push((name, Class::ANY, Ttl::ZERO, removed));
    }
    for data in data {
        if let Ok(added) = UnknownRecordData::from_octets(data.rtype(), data.bytes()) {
            let _fits = updates.push((name, Class::IN, Ttl::from_secs(ttl_seconds), added));
        }
    }
    updates.finish()
}

/// Converts a response, or its absence, to a Windows status.
#[must_use]
pub fn status_of(answer: Option<&[u8]>) -> u32 {
    let Some(answer) = answer else {
        return code::TIMEOUT;
    };
    let Ok(message) = Message::from_slice(answer) else {
        return code::DNS_BAD_PACKET;
    };
    match message.header().rcode() {
        Rcode::NOERROR => code::SUCCESS,
        code => RCODES + u32::from(code.to_int()),
    }
}

/// Returns the addresses in a response.
#[must_use]
pub fn addresses(answer: &[u8]) -> Vec<IpAddr> {
    let Some(section) = Message::from_slice(answer)
        .ok()
        .and_then(|it| it.answer().ok())
    else {
        return Vec::new();
    };
    let address = |record: domain::base::record::ParsedRecord<'_, [u8]>| {
        let record = record
            .to_any_record::<AllRecordData<_, ParsedName<_>>>()
            .ok()?;
        match record.data() {
            AllRecordData::A(a) => Some(IpAddr::V4(a.addr())),
            AllRecordData::Aaaa(aaaa) => Some(IpAddr::V6(aaaa.addr())),
            _ => None,
        }
    };
    section.filter_map(|record| address(record.ok()?)).collect()
}

/// Returns the TTL of the first record in a response, in seconds.
#[must_use]
pub fn ttl(answer: &[u8]) -> Option<u32> {
    let record = Message::from_slice(answer).ok()?.answer().ok()?.next()?;
    Some(record.ok()?.ttl().as_secs())
}

/// Returns the zone named in the response to an SOA query.
fn zone(answer: &[u8]) -> Option<Name> {
    let message = Message::from_slice(answer).ok()?;
    let start = |record: domain::base::record::ParsedRecord<'_, [u8]>| {
        (record.rtype() == Rtype::SOA).then(|| record.owner().to_name())
    };
    let mut answers = message.answer().ok()?;
    let first = answers.by_ref().find_map(|record| start(record.ok()?));
    let mut authority = answers.next_section().ok()??;
    first.or_else(|| authority.find_map(|record| start(record.ok()?)))
}

/// Finds the zone of a name, replaces the name's records there, and returns the Windows status.
///
/// `send` sends a message to the server and returns its response. The update is signed if
/// `signature` is set.
pub fn register(
    send: &mut dyn FnMut(&[u8]) -> Option<Vec<u8>>,
    id: u16,
    name: &Name,
    types: &[Rtype],
    (ttl_seconds, data): (u32, &[Data]),
    signature: Option<&mut Signature>,
) -> u32 {
    let Some(answer) = send(&question(id, name, Rtype::SOA)) else {
        return code::TIMEOUT;
    };
    let Some(zone) = zone(&answer) else {
        return match status_of(Some(&answer)) {
            code::SUCCESS => code::DNS_NO_RECORDS,
            refused => refused,
        };
    };
    let id = id.wrapping_add(1);
    let mut update = replacement(id, &zone, name, types, ttl_seconds, data);
    if let Some(signature) = signature {
        signature.sign(&mut update);
    }
    status_of(send(&update).as_deref())
}

/// Registers a host's addresses.
pub fn register_addresses(
    send: &mut dyn FnMut(&[u8]) -> Option<Vec<u8>>,
    id: u16,
    name: &Name,
    ttl_seconds: u32,
    addresses: &[IpAddr],
    signature: Option<&mut Signature>,
) -> u32 {
    let data: Vec<Data> = addresses
        .iter()
        .map(|address| Data::address(*address))
        .collect();
    let types = [Rtype::A, Rtype::AAAA];
    let records = (ttl_seconds, &data[..]);
    register(send, id, name, &types, records, signature)
}

/// Registers the PTR record of an address.
pub fn register_pointer(
    send: &mut dyn FnMut(&[u8]) -> Option<Vec<u8>>,
    id: u16,
    address: IpAddr,
    ttl_seconds: u32,
    name: &Name,
    signature: Option<&mut Signature>,
) -> u32 {
    let reverse = super::reverse(address);
    let data = [Data::pointer(name)];
    let records = (ttl_seconds, &data[..]);
    register(send, id, &reverse, &[Rtype::PTR], records, signature)
}

/// Removes the PTR record of an address.
pub fn remove_pointer(
    send: &mut dyn FnMut(&[u8]) -> Option<Vec<u8>>,
    id: u16,
    address: IpAddr,
    signature: Option<&mut Signature>,
) -> u32 {
    let reverse = super::reverse(address);
    register(send, id, &reverse, &[Rtype::PTR], (0, &[]), signature)
}
