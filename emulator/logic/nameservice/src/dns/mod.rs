//! The DNS server, which turns a request into replies and changes to persist.
//!
//! Serves OS-3, ADDR-3, RFC 2136 and MS-ADTS 6.3.2. The server is authoritative only. It never
//! scavenges old records, which is Windows Server's default.

pub mod client;
mod data;
mod domain;
mod lookup;
mod message;
mod negotiate;
#[cfg(test)]
mod tests;
mod tkey;
mod transfer;
mod tsig;
mod update;
mod zone;

use std::collections::BTreeMap;
use std::net::IpAddr;

pub use ::domain::base::iana::Rtype;
use ::domain::base::iana::{Opcode, Rcode};
use base::WallTime;
use serde::{Deserialize, Serialize};

pub use base::DnsFault as Fault;
pub use data::{Data, name, text};
pub use domain::{Domain, Ports, reverse, reverse_zones, zone as domain_zone};
pub use tsig::Algorithm;
pub use zone::{Updates, Zone};

use crate::GssAcceptor;
use message::{Refusal, Reply, Request, bare, echo};
use negotiate::Keys;
use tsig::{Flaw, Signer};
use update::Asker;

/// A name, compared without regard to case.
pub type Name = ::domain::base::Name<Vec<u8>>;

/// The complete content of a name after a change. Replaying changes in order restores a zone.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// The zone's apex.
    pub zone: String,
    /// The name.
    pub name: String,
    /// The principal that registered the name, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<String>,
    /// The name's records. If empty, the name was deleted.
    pub sets: Vec<ChangedSet>,
}

/// Records of one type in a [`Change`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangedSet {
    /// The type's number.
    pub rtype: u16,
    /// Time to live (seconds).
    pub ttl: u32,
    /// Record data in hexadecimal digits.
    pub records: Vec<String>,
}

/// The transport of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Transport {
    /// UDP.
    Datagram,
    /// TCP, which carries long answers and zone transfers.
    Stream,
}

/// An event for the server's log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// An update was applied.
    Updated {
        /// Its zone.
        zone: String,
        /// The signer, if any.
        by: Option<String>,
    },
    /// An update was refused.
    Refused {
        /// Its zone.
        zone: String,
        /// The signer, if any.
        by: Option<String>,
        /// The name of the response code.
        code: String,
    },
    /// A client has authenticated.
    Established {
        /// The client's principal name.
        principal: String,
    },
}

/// The result of handling a request.
#[derive(Debug, Default)]
pub struct Answer {
    /// Messages to send, in order; several only on a stream.
    pub messages: Vec<Vec<u8>>,
    /// The changes that must be durable before any message is sent.
    pub changes: Vec<Change>,
    /// The events to log.
    pub events: Vec<Event>,
}

impl Answer {
    fn of(message: Option<Vec<u8>>) -> Self {
        Self {
            messages: message.into_iter().collect(),
            ..Self::default()
        }
    }
}

/// The zones, by apex.
#[derive(Clone, Debug, Default)]
pub(crate) struct Zones(BTreeMap<Name, Zone>);

impl Zones {
    /// Returns the most specific zone that contains a name.
    fn of(&self, name: &Name) -> Option<&Zone> {
        zone::suffixes(name).find_map(|apex| self.0.get(&apex))
    }
}

/// The domain name server.
#[derive(Clone, Debug, Default)]
pub struct Server {
    zones: Zones,
    keys: Keys,
    faults: Vec<Fault>,
}

impl Server {
    /// Creates a server for these zones.
    #[must_use]
    pub fn new(zones: Vec<Zone>) -> Self {
        let zones = zones
            .into_iter()
            .map(|zone| (zone.apex().clone(), zone))
            .collect();
        Self {
            zones: Zones(zones),
            ..Self::default()
        }
    }

    /// Adds a shared TSIG key, whose holder may change every name.
    pub fn add_key(&mut self, name: &Name, algorithm: Algorithm, secret: Vec<u8>) {
        self.keys.share(name, algorithm, secret);
    }

    /// Replaces the injected faults. Of the faults that apply to an update, the first decides.
    pub fn set_faults(&mut self, faults: &[Fault]) {
        self.faults = faults.to_vec();
    }

    /// Returns the zone with this apex.
    #[must_use]
    pub fn zone(&self, apex: &Name) -> Option<&Zone> {
        self.zones.0.get(apex)
    }

    /// Returns the complete content of all zones as changes.
    #[must_use]
    pub fn kept(&self) -> Vec<Change> {
        let all = self.zones.0.values();
        all.flat_map(|zone| zone.nodes().map(|(name, _)| zone.kept(name)))
            .collect()
    }

    /// Replays a stored change. A change of a zone that is no longer served is ignored.
    ///
    /// # Errors
    /// When the change is damaged.
    pub fn restore(&mut self, change: &Change) -> Result<(), String> {
        let apex = name(&change.zone)?;
        self.zones
            .0
            .get_mut(&apex)
            .map_or(Ok(()), |zone| zone.restore(change))
    }

    /// Adds a record without a permission check, and returns the change to persist.
    pub fn put(&mut self, name: &Name, ttl_seconds: u32, data: Data) -> Option<Change> {
        let apex = self.zones.of(name)?.apex().clone();
        let zone = self.zones.0.get_mut(&apex)?;
        zone.add(name, ttl_seconds, data);
        Some(zone.kept(name))
    }

    /// Replaces the addresses of a name, and keeps its other records.
    pub fn replace_addresses(&mut self, name: &Name, addresses: &[IpAddr]) -> Option<Change> {
        let apex = self.zones.of(name)?.apex().clone();
        let zone = self.zones.0.get_mut(&apex)?;
        zone.replace_addresses(name, addresses);
        Some(zone.kept(name))
    }

    /// Answers a request. `acceptor` creates the state that verifies a new client's GSS tokens.
    pub fn handle(
        &mut self,
        now: WallTime,
        transport: Transport,
        bytes: &[u8],
        acceptor: &mut dyn FnMut() -> Box<dyn GssAcceptor>,
    ) -> Answer {
        if self.faults.contains(&Fault::Down) {
            return Answer::default();
        }
        let request = match Request::parse(bytes) {
            Ok(request) => request,
            Err(Refusal::Silence) => return Answer::default(),
            Err(Refusal::Code(code)) => return Answer::of(bare(bytes, code)),
        };
        let now_seconds = now.0 / 1000;
        let who = match self.keys.verify(&request, bytes, now_seconds) {
            Ok(who) => who,
            Err(flaw) => return self.complain(&request, bytes, flaw, now_seconds),
        };
        let asker = match &who {
            None => Asker::Anybody,
            Some(who) if who.is_trusted => Asker::Trusted(&who.name),
            Some(who) => Asker::Principal(&who.name),
        };
        let mut answer = match request.header.opcode() {
            Opcode::UPDATE => self.update(&request, bytes, asker),
            _ if request.question.rtype == Rtype::TKEY => {
                return self.negotiate(now, &request, transport, acceptor);
            }
            _ => self.query(&request, transport),
        };
        self.sign(&request, &mut answer, now_seconds, false);
        answer
    }

    /// Answers a request that comes from within this process, as if `who` had signed it.
    pub fn handle_for(&mut self, who: &str, bytes: &[u8]) -> Answer {
        if self.faults.contains(&Fault::Down) {
            return Answer::default();
        }
        match Request::parse(bytes) {
            Ok(request) if request.header.opcode() == Opcode::UPDATE => {
                self.update(&request, bytes, Asker::Principal(who))
            }
            Ok(request) => self.query(&request, Transport::Stream),
            Err(_) => Answer::default(),
        }
    }

    /// Answers an unsigned query without changing any state. Returns `None` for other messages.
    #[must_use]
    pub fn look_up(&self, bytes: &[u8]) -> Option<Vec<u8>> {
        let request = Request::parse(bytes).ok()?;
        let is_plain = request.signature.is_none() && request.header.opcode() == Opcode::QUERY;
        let up = !self.faults.contains(&Fault::Down);
        (is_plain && up).then(|| self.query(&request, Transport::Stream).messages.pop())?
    }

    fn query(&self, request: &Request, transport: Transport) -> Answer {
        let is_stream = transport == Transport::Stream;
        let mut room = request.room(is_stream);
        if let Some(signature) = &request.signature {
            room = room.saturating_sub(signature.room());
        }
        let replies = match request.question.rtype {
            _ if request.unknown_edns => vec![unknown_edns(request)],
            Rtype::AXFR | Rtype::IXFR => self.transfer(request, is_stream),
            _ => vec![lookup::answer(&self.zones, request)],
        };
        let messages = replies.iter().map(|reply| reply.encode(room)).collect();
        Answer {
            messages,
            ..Answer::default()
        }
    }

    fn transfer(&self, request: &Request, is_stream: bool) -> Vec<Reply> {
        match self.zones.0.get(&request.question.name) {
            None => vec![Reply::to(request, Rcode::NOTAUTH)],
            Some(zone) if is_stream => transfer::replies(zone, request),
            // Over UDP, a lone SOA record makes the client retry over TCP (RFC 1995 section 2).
            Some(_) if request.question.rtype == Rtype::IXFR => {
                let mut asked = request.clone();
                asked.question.rtype = Rtype::SOA;
                let mut reply = lookup::answer(&self.zones, &asked);
                reply.question = Some(request.question.clone());
                vec![reply]
            }
            Some(_) => vec![Reply::to(request, Rcode::FORMERR)],
        }
    }

    fn update(&mut self, request: &Request, bytes: &[u8], asker: Asker<'_>) -> Answer {
        let zone = text(&request.question.name);
        let by = match asker {
            Asker::Anybody => None,
            Asker::Principal(who) | Asker::Trusted(who) => Some(who.to_owned()),
        };
        let outcome = self.make(request, asker);
        let rcode = outcome
            .as_ref()
            .map_or_else(|code| *code, |_| Rcode::NOERROR);
        let event = match rcode {
            Rcode::NOERROR => Event::Updated { zone, by },
            code => Event::Refused {
                zone,
                by,
                code: code.to_string(),
            },
        };
        Answer {
            messages: echo(bytes, request.body_end, rcode).into_iter().collect(),
            changes: outcome.unwrap_or_default(),
            events: vec![event],
        }
    }

    /// Applies an update in the steps of RFC 2136 section 3.
    fn make(&mut self, request: &Request, asker: Asker<'_>) -> Result<Vec<Change>, Rcode> {
        let asked = &request.question;
        if asked.rtype != Rtype::SOA {
            return Err(Rcode::FORMERR);
        }
        let zone = self.zones.0.get_mut(&asked.name).ok_or(Rcode::NOTAUTH)?;
        if asked.class != ::domain::base::iana::Class::IN {
            return Err(Rcode::NOTAUTH);
        }
        update::prerequisites(zone, request)?;
        update::despite(&self.faults, request)?;
        update::prescan(zone, request)?;
        update::permission(zone, request, asker)?;
        if self.faults.contains(&Fault::LoseUpdates) {
            return Ok(Vec::new());
        }
        let changed = update::apply(zone, request, asker);
        Ok(changed.iter().map(|name| zone.kept(name)).collect())
    }

    /// Signs the answer to a signed request.
    fn sign(&mut self, request: &Request, answer: &mut Answer, now_seconds: u64, late: bool) {
        let Some(signature) = &request.signature else {
            return;
        };
        let Some(key) = self.keys.of(&signature.key) else {
            return;
        };
        let mut signer = Signer {
            key,
            name: signature.key.clone(),
            algorithm: signature.algorithm.clone(),
            now_seconds,
            before: signature.mac.clone(),
            is_first: true,
            is_time_wrong: late,
        };
        answer
            .messages
            .iter_mut()
            .for_each(|message| signer.sign(message));
    }

    /// Answers a request whose signature is invalid.
    fn complain(
        &mut self,
        request: &Request,
        bytes: &[u8],
        flaw: Flaw,
        now_seconds: u64,
    ) -> Answer {
        let mut answer = match request.header.opcode() {
            Opcode::UPDATE => Answer::of(echo(bytes, request.body_end, Rcode::NOTAUTH)),
            _ => Answer::of(Some(Reply::to(request, Rcode::NOTAUTH).encode(UDP_ROOM))),
        };
        match (&request.signature, flaw) {
            // Only a client with the right key gets the server's time, signed (RFC 8945 section
            // 5.2.3).
            (Some(_), Flaw::Time) => self.sign(request, &mut answer, now_seconds, true),
            (Some(signature), _) => {
                let complain = |message: &mut Vec<u8>| tsig::complain(message, signature, flaw);
                answer.messages.iter_mut().for_each(complain);
            }
            (None, _) => {}
        }
        answer
    }
}

/// The size limit of an error reply.
const UDP_ROOM: usize = 512;

/// Returns the BADVERS reply to a request with an unknown EDNS version. Only version 0 exists (RFC
/// 6891 section 6.1.3).
fn unknown_edns(request: &Request) -> Reply {
    let mut reply = Reply::to(request, Rcode::NOERROR);
    reply.edns = Some(1);
    reply
}
