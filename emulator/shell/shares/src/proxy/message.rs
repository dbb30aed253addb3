//! The fixed header of SMB 2 messages (MS-SMB2 2.2.1), and chains of them in one frame.

use std::ops::Range;

pub(super) const HEADER_BYTES: usize = 64;
const MAGIC: &[u8; 4] = b"\xfeSMB";

pub(super) const FLAG_RESPONSE: u32 = 0x1;
pub(super) const FLAG_ASYNC: u32 = 0x2;
pub(super) const FLAG_SIGNED: u32 = 0x8;
pub(super) const SIGNATURE: Range<usize> = 48..64;
/// The session id that means "the same as the previous request in the chain".
pub(super) const SAME_SESSION: u64 = u64::MAX;
/// The message id of unsolicited messages.
pub(super) const UNASKED: u64 = u64::MAX;

/// Numbers of commands (MS-SMB2 2.2.1.2).
pub(super) mod command {
    pub(in super::super) const NEGOTIATE: u64 = 0;
    pub(in super::super) const SESSION_SETUP: u64 = 1;
    pub(in super::super) const LOGOFF: u64 = 2;
    pub(in super::super) const TREE_CONNECT: u64 = 3;
    pub(in super::super) const CREATE: u64 = 5;
    pub(in super::super) const CLOSE: u64 = 6;
    pub(in super::super) const READ: u64 = 8;
    pub(in super::super) const WRITE: u64 = 9;
    pub(in super::super) const LOCK: u64 = 10;
    pub(in super::super) const IOCTL: u64 = 11;
    pub(in super::super) const CANCEL: u64 = 12;
    pub(in super::super) const ECHO: u64 = 13;
    pub(in super::super) const QUERY_DIRECTORY: u64 = 14;
    pub(in super::super) const QUERY_INFO: u64 = 16;
    pub(in super::super) const SET_INFO: u64 = 17;
}

/// NTSTATUS values that the proxy answers itself.
pub(super) mod status {
    pub(in super::super) const SUCCESS: u32 = 0;
    pub(in super::super) const PENDING: u32 = 0x103;
    pub(in super::super) const MORE_PROCESSING_REQUIRED: u32 = 0xc000_0016;
    pub(in super::super) const INVALID_PARAMETER: u32 = 0xc000_000d;
    pub(in super::super) const END_OF_FILE: u32 = 0xc000_0011;
    pub(in super::super) const INVALID_VIEW_SIZE: u32 = 0xc000_001f;
    pub(in super::super) const ACCESS_DENIED: u32 = 0xc000_0022;
    pub(in super::super) const OBJECT_NAME_NOT_FOUND: u32 = 0xc000_0034;
    pub(in super::super) const LOCK_NOT_GRANTED: u32 = 0xc000_0055;
    pub(in super::super) const NO_LOGON_SERVERS: u32 = 0xc000_005e;
    pub(in super::super) const LOGON_FAILURE: u32 = 0xc000_006d;
    pub(in super::super) const PASSWORD_EXPIRED: u32 = 0xc000_0071;
    pub(in super::super) const ACCOUNT_DISABLED: u32 = 0xc000_0072;
    pub(in super::super) const RANGE_NOT_LOCKED: u32 = 0xc000_007e;
    pub(in super::super) const INSUFFICIENT_RESOURCES: u32 = 0xc000_009a;
    pub(in super::super) const NOT_SUPPORTED: u32 = 0xc000_00bb;
    pub(in super::super) const NETWORK_NAME_DELETED: u32 = 0xc000_00c9;
    pub(in super::super) const REQUEST_NOT_ACCEPTED: u32 = 0xc000_00d0;
    pub(in super::super) const CANCELLED: u32 = 0xc000_0120;
    pub(in super::super) const FILE_CLOSED: u32 = 0xc000_0128;
    pub(in super::super) const ACCOUNT_EXPIRED: u32 = 0xc000_0193;
    pub(in super::super) const USER_SESSION_DELETED: u32 = 0xc000_0203;
    pub(in super::super) const PASSWORD_MUST_CHANGE: u32 = 0xc000_0224;
}

/// A numeric field of the header.
#[derive(Clone, Copy, Debug)]
pub(super) enum Header {
    CreditCharge,
    Status,
    Command,
    /// Credits that are asked for, or granted.
    Credits,
    Flags,
    /// The offset of the next message in the chain; zero in the last.
    Next,
    MessageId,
    TreeId,
    SessionId,
}

impl Header {
    fn place(self) -> (usize, usize) {
        match self {
            Self::CreditCharge => (6, 2),
            Self::Status => (8, 4),
            Self::Command => (12, 2),
            Self::Credits => (14, 2),
            Self::Flags => (16, 4),
            Self::Next => (20, 4),
            Self::MessageId => (24, 8),
            Self::TreeId => (36, 4),
            Self::SessionId => (40, 8),
        }
    }

    pub(super) fn read(self, message: &[u8]) -> u64 {
        let (at, length) = self.place();
        number(message, at, length)
    }

    pub(super) fn write(self, message: &mut [u8], value: u64) {
        let (at, length) = self.place();
        put(message, at, &value.to_le_bytes()[..length]);
    }
}

/// Reads a little-endian number; zero if it is out of bounds.
pub(super) fn number(message: &[u8], at: usize, length: usize) -> u64 {
    let bytes = at.checked_add(length).and_then(|end| message.get(at..end));
    let bytes = bytes.unwrap_or_default().iter().rev();
    bytes.fold(0, |sum, byte| sum << 8 | u64::from(*byte))
}

pub(super) fn put(message: &mut [u8], at: usize, bytes: &[u8]) {
    let places = message.iter_mut().skip(at);
    places.zip(bytes).for_each(|(place, byte)| *place = *byte);
}

pub(super) fn header_of<'a>(frame: &'a [u8], magic: &[u8], length: usize) -> Option<&'a [u8]> {
    frame.get(..length).filter(|it| it.starts_with(magic))
}

/// Returns the byte range of each message in a frame, or `None` if it is not a valid chain.
pub(super) fn chain(frame: &[u8]) -> Option<Vec<Range<usize>>> {
    let mut messages = Vec::new();
    let mut start = 0;
    loop {
        let rest = frame.get(start..)?;
        let header = header_of(rest, MAGIC, HEADER_BYTES)?;
        match usize::try_from(Header::Next.read(header)).ok()? {
            0 => {
                messages.push(start..frame.len());
                return Some(messages);
            }
            next if next < HEADER_BYTES || next % 8 != 0 => return None,
            next => {
                messages.push(start..start.checked_add(next)?);
                start += next;
            }
        }
    }
}

/// Builds the response to a request, with this body.
pub(super) fn reply(request: &[u8], status: u32, credits: u16, body: &[u8]) -> Vec<u8> {
    let mut message = vec![0; HEADER_BYTES];
    put(&mut message, 0, MAGIC);
    put(&mut message, 4, &64_u16.to_le_bytes());
    for field in [
        Header::CreditCharge,
        Header::Command,
        Header::MessageId,
        Header::TreeId,
        Header::SessionId,
    ] {
        field.write(&mut message, field.read(request));
    }
    Header::Status.write(&mut message, status.into());
    Header::Credits.write(&mut message, credits.into());
    Header::Flags.write(&mut message, FLAG_RESPONSE.into());
    message.extend_from_slice(body);
    message
}

/// Builds a request of the proxy's own.
pub(super) fn request(command: u64, message_id: u64, session: u64, body: &[u8]) -> Vec<u8> {
    let mut message = reply(&[], 0, u16::MAX, body);
    Header::Flags.write(&mut message, 0);
    Header::CreditCharge.write(&mut message, 1);
    Header::Command.write(&mut message, command);
    Header::MessageId.write(&mut message, message_id);
    Header::SessionId.write(&mut message, session);
    message
}

/// The body of an error response (MS-SMB2 2.2.2).
pub(super) const ERROR: &[u8] = &[9, 0, 0, 0, 0, 0, 0, 0, 0];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chains_are_followed_and_broken_ones_refused() {
        let one = request(5, 7, 9, &[1, 2, 3, 4, 5, 6, 7, 8]);
        let mut two = [one.clone(), one.clone()].concat();
        Header::Next.write(&mut two, 72);
        assert_eq!(chain(&one).map(|it| it[0].clone()), Some(0..72));
        assert_eq!(chain(&two), Some(vec![0..72, 72..144]));
        for wrong in [1, 64 + 1, 80, u64::from(u32::MAX) - 7] {
            Header::Next.write(&mut two, wrong);
            assert_eq!(chain(&two), None, "{wrong}");
        }
        assert_eq!(chain(&one[..63]), None);
    }
}
