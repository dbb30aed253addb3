//! The envelope of a frame on the network: header, body and tag (docs/protocol/wire-format.md).
//!
//! The shell passes every outgoing frame through [`Security::protect`], and every incoming one
//! through [`Security::open`]. Heartbeats and the frames of a handshake are "open": they have a
//! checksum in place of a signature.

use std::borrow::Cow;

use base::NodeId;
use wire::{Codec, Reader, Writer, checksum};

use super::channel::Frame;
use super::{Refusal, Security, SecurityLevel};

/// First bytes of every datagram; the last one is the version of the format.
const MAGIC: [u8; 4] = *b"LAF\x02";
/// The level byte of an open frame.
const OPEN: u8 = 0xff;

/// A frame that was verified and decrypted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Opened<'a> {
    /// The sender. It is authenticated unless the frame is open or the cluster's level is clear.
    pub from: NodeId,
    /// Whether the frame was open, which only heartbeats and handshakes may be.
    pub is_open: bool,
    /// The frame's bytes.
    pub body: Cow<'a, [u8]>,
}

/// The header of a frame.
struct Header {
    from: NodeId,
    level: u8,
    own_level: u8,
    number: u64,
}

impl Header {
    /// Starts a datagram with this header.
    #[inline]
    fn begin(&self) -> Writer {
        let mut writer = Writer::default();
        writer.put(&MAGIC);
        self.from.encode(&mut writer);
        self.level.encode(&mut writer);
        self.own_level.encode(&mut writer);
        self.number.encode(&mut writer);
        writer
    }

    #[inline]
    fn read(reader: &mut Reader<'_>) -> Option<Self> {
        (reader.array().ok()? == MAGIC).then_some(())?;
        Some(Self {
            from: NodeId::decode(reader).ok()?,
            level: u8::decode(reader).ok()?,
            own_level: u8::decode(reader).ok()?,
            number: u64::decode(reader).ok()?,
        })
    }
}

fn level(byte: u8) -> Option<SecurityLevel> {
    SecurityLevel::from_number(byte.into())
}

fn byte(level: SecurityLevel) -> u8 {
    u8::try_from(level.number()).unwrap_or(0)
}

/// Returns the datagram of an open frame, for a heartbeat or a message of a handshake.
#[must_use]
pub fn open_frame(from: NodeId, body: &[u8]) -> Vec<u8> {
    open_frame_with(from, |datagram| datagram.put(body))
}

/// As [`open_frame`], with a body that is written in place.
#[must_use]
pub fn open_frame_with(from: NodeId, write_body: impl FnOnce(&mut Writer)) -> Vec<u8> {
    let header = Header {
        from,
        level: OPEN,
        own_level: 0,
        number: 0,
    };
    let mut datagram = header.begin();
    write_body(&mut datagram);
    with_checksum(datagram)
}

/// Returns the sender and the body of an [`open_frame`]; `None` for other or damaged bytes.
#[must_use]
pub fn read_open_frame(bytes: &[u8]) -> Option<(NodeId, Cow<'_, [u8]>)> {
    let mut reader = Reader::new(bytes);
    let header = Header::read(&mut reader).filter(|it| it.level == OPEN)?;
    let body = without_checksum(bytes, bytes.len() - reader.remaining());
    Some((header.from, body.ok()?))
}

#[inline]
fn with_checksum(mut datagram: Writer) -> Vec<u8> {
    let sum = checksum(&[datagram.as_slice()]);
    datagram.put(&sum.to_be_bytes());
    datagram.into_bytes()
}

/// Verifies the checksum of a datagram, and returns its body.
fn without_checksum(datagram: &[u8], header_len: usize) -> Result<Cow<'_, [u8]>, Refusal> {
    let (checked, sum) = datagram.split_last_chunk().ok_or(Refusal::Malformed)?;
    let body = checked.get(header_len..).map(Cow::Borrowed);
    body.filter(|_| checksum(&[checked]).to_be_bytes() == *sum)
        .ok_or(Refusal::Malformed)
}

impl Security {
    /// Returns the datagram of a frame for `to`; `None` without a secured connection.
    ///
    /// It has the higher of this node's and the peer's security level, because a change of
    /// SecurityLevel reaches the nodes at different times.
    pub fn protect(&mut self, me: NodeId, to: NodeId, frame: &[u8]) -> Option<Vec<u8>> {
        let own_level = self.level;
        let link = self.links.get_mut(&to)?;
        let level = own_level.max(link.peer_level);
        let channel = link.channel()?;
        let number = channel.count();
        let header = Header {
            from: me,
            level: byte(level),
            own_level: byte(own_level),
            number,
        };
        let mut datagram = header.begin();
        let header_len = datagram.as_slice().len();
        self.names
            .get(&me)
            .unwrap_or(&String::new())
            .encode(&mut datagram);
        datagram.put(frame);
        if level == SecurityLevel::Clear {
            return Some(with_checksum(datagram));
        }
        let mut datagram = datagram.into_bytes();
        channel.protect(level, number, &mut datagram, header_len);
        Some(datagram)
    }

    /// Verifies and decrypts a datagram from the network.
    ///
    /// # Errors
    /// The datagram has to be dropped. The refusal is already counted.
    pub fn open<'a>(&mut self, bytes: &'a [u8]) -> Result<Opened<'a>, Refusal> {
        self.try_open(bytes).map_err(|refusal| self.count(refusal))
    }

    fn try_open<'a>(&mut self, bytes: &'a [u8]) -> Result<Opened<'a>, Refusal> {
        if bytes.len() > wire::FRAME_LEN_MAX {
            return Err(Refusal::Malformed);
        }
        let mut reader = Reader::new(bytes);
        let header = Header::read(&mut reader).ok_or(Refusal::Malformed)?;
        let header_len = bytes.len() - reader.remaining();
        let from = header.from;
        if header.level == OPEN {
            let body = without_checksum(bytes, header_len)?;
            return Ok(Opened {
                from,
                is_open: true,
                body,
            });
        }
        let body = self.unprotect(&header, bytes, header_len)?;
        let mut reader = Reader::new(&body);
        let name = String::decode(&mut reader).map_err(|_| Refusal::Malformed)?;
        if self.names.get(&from) != Some(&name) {
            return Err(Refusal::WrongName);
        }
        let name_len = body.len() - reader.remaining();
        let body = match body {
            Cow::Borrowed(body) => Cow::Borrowed(&body[name_len..]),
            Cow::Owned(mut body) => {
                body.drain(..name_len);
                Cow::Owned(body)
            }
        };
        Ok(Opened {
            from,
            is_open: false,
            body,
        })
    }

    fn unprotect<'a>(
        &mut self,
        header: &Header,
        datagram: &'a [u8],
        header_len: usize,
    ) -> Result<Cow<'a, [u8]>, Refusal> {
        let frame_level = level(header.level).ok_or(Refusal::Malformed)?;
        let peer_level = level(header.own_level).ok_or(Refusal::Malformed)?;
        let link = self.links.get_mut(&header.from);
        let link = link.ok_or(Refusal::NoSession)?;
        if frame_level < self.level {
            return Err(Refusal::TooWeak);
        }
        if frame_level == SecurityLevel::Clear {
            link.peer_level = peer_level;
            return without_checksum(datagram, header_len);
        }
        let (head, rest) = datagram.split_at(header_len);
        let body = link.verify(&Frame {
            level: frame_level,
            header: head,
            number: header.number,
            rest,
        })?;
        link.peer_level = peer_level;
        Ok(body)
    }
}
