//! Frames on the standard streams of a resource monitor, the process that runs a resource DLL under
//! Wine. `windows/channel.h` defines the same numbers for the C side.
//!
//! A frame is eight little-endian 32-bit words (kind, id, three numbers, three sizes), then a key
//! and a name in UTF-16, then data. Both ends come from one build, so frames have no version.

use std::io::{self, Read};
use std::time::Duration;

use base::ResourceId;
use top::dll::{Reply, Request, text};
use top::rcm::VirtualServer;

/// The version of function tables that the monitor calls.
pub const VERSION: u32 = 0x100;
/// The largest part of a frame, and the largest output of a control code, in bytes.
pub const DATA_MAX: u32 = 65_536;
/// ERROR_IO_PENDING
pub const PENDING: u32 = 997;

/// The states that SetResourceStatus takes.
pub mod state {
    /// ClusterResourceOnline
    pub const ONLINE: u32 = 2;
    /// ClusterResourceOffline
    pub const OFFLINE: u32 = 3;
    /// ClusterResourceFailed
    pub const FAILED: u32 = 4;
    /// ClusterResourcePending; the other pending states follow it.
    pub const PENDING: u32 = 128;
}

/// A call to a monitor. All but `Reply` are answered by [`Message::Returned`].
#[derive(Clone, Copy, Debug)]
pub enum Call<'a> {
    /// Run the DLL's setup batch file if there is one, load the DLL, and offer it exactly this API
    /// version.
    Startup { type_name: &'a str, version: u32 },
    /// Open, with the resource's name.
    Open(&'a str),
    /// Online
    Online,
    /// Offline
    Offline,
    /// Terminate
    Terminate,
    /// LooksAlive; a result of FALSE is returned as an error.
    LooksAlive,
    /// IsAlive; a result of FALSE is returned as an error.
    IsAlive,
    /// Close
    Close,
    /// ResourceControl or ResourceTypeControl, with `room` bytes for its output.
    Control {
        of_type: bool,
        code: u32,
        input: &'a [u8],
        room: u32,
    },
    /// The export `LooksaliveVirtualServer`, if the DLL has it.
    VirtualServer(&'a VirtualServer),
    /// Makes later calls go to the second of the two resources that a monitor can hold, or again to
    /// the first.
    Select { second: bool },
    /// Lists the running services as NUL-terminated names. Each has the prefix `+` if its service
    /// starts at boot, and `-` otherwise.
    ListServices,
    /// The reply to the request whose ticket is the frame's id.
    Reply(&'a Reply),
}

/// The result of a call.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Returned {
    /// The id of the call.
    pub id: u32,
    /// A Windows error number, or 0.
    pub error: u32,
    /// The duration of the call, measured in the monitor.
    pub took: Duration,
    /// A value that depends on the call. Startup: 1 if the DLL was loaded. Open: 1 if the monitor's
    /// other resource has the same identifier. Online: 1 if it returned an event handle. A control
    /// code: the size of its output.
    pub detail: u32,
    /// The output of a control code.
    pub output: Vec<u8>,
}

/// A call of SetResourceStatus.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Status {
    /// One of [`state`].
    pub state: u32,
    /// The progress counter.
    pub checkpoint: u32,
    /// Whether the status has an event handle.
    pub is_watched: bool,
    /// Whether the status comes late: Terminate was called since the last Online.
    pub is_late: bool,
    /// Whether the status has the handle of the monitor's second resource.
    pub is_of_second: bool,
}

/// A message from a monitor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// A call has ended.
    Returned(Returned),
    /// SetResourceStatus; it may come before its Online or Offline has returned.
    Status(Status),
    /// The event handle is signalled.
    Signalled,
    /// LogEvent, as one line.
    Logged { level: u32, text: String },
    /// An exception with this code ends the monitor.
    Crashed(u32),
    /// A thread of the DLL waits for [`Call::Reply`].
    Request {
        ticket: u32,
        request: Request,
        /// Whether the request is about a key of the monitor's second resource.
        is_of_second: bool,
    },
}

impl Call<'_> {
    /// Encodes the call as a frame with this id.
    #[must_use]
    pub fn encode(self, id: u32) -> Vec<u8> {
        let plain = |kind| (kind, [0, 0], "", "", Vec::new());
        let (kind, [first, second], key, name, data) = match self {
            Self::Startup { type_name, version } => (1, [version, 0], "", type_name, Vec::new()),
            Self::Open(name) => (2, [0, 0], "", name, Vec::new()),
            Self::Online => plain(3),
            Self::Offline => plain(4),
            Self::Terminate => plain(5),
            Self::LooksAlive => plain(6),
            Self::IsAlive => plain(7),
            Self::Close => plain(8),
            Self::Control {
                of_type,
                code,
                input,
                room,
            } => (9 + u32::from(of_type), [code, room], "", "", input.to_vec()),
            Self::VirtualServer(it) => (11, [0, 0], &*it.node, &*it.name, text(it.change.label())),
            Self::Select { second } => (13, [second.into(), 0], "", "", Vec::new()),
            Self::ListServices => plain(14),
            Self::Reply(it) => (12, [it.error, it.number], "", &*it.name, it.data.clone()),
        };
        let parts = [text(key), text(name), data];
        let sizes = parts
            .iter()
            .map(|it| it.len().try_into().unwrap_or(u32::MAX));
        let head = [kind, id, first, second, 0].into_iter().chain(sizes);
        head.flat_map(u32::to_le_bytes)
            .chain(parts.concat())
            .collect()
    }
}

impl Message {
    /// Reads the next message.
    ///
    /// # Errors
    /// When the stream ends or the frame is invalid.
    pub fn read(from: &mut impl Read) -> io::Result<Self> {
        let mut head = [[0; 4]; 8];
        from.read_exact(head.as_flattened_mut())?;
        let [kind, id, first, second, third, key, name, data] = head.map(u32::from_le_bytes);
        let key = read_text(from, key)?;
        let name = read_text(from, name)?;
        let data = read_part(from, data)?;
        let of = ResourceId(first.try_into().unwrap_or(u16::MAX));
        let recurse = second != 0;
        let ask = |request| {
            Ok(Self::Request {
                ticket: id,
                request,
                is_of_second: (30..=35).contains(&kind) && third != 0,
            })
        };
        match kind {
            20 => Ok(Self::Returned(Returned {
                id,
                error: first,
                took: Duration::from_millis(second.into()),
                detail: third,
                output: data,
            })),
            21 => Ok(Self::Status(Status {
                state: first,
                checkpoint: second,
                is_watched: third != 0,
                is_late: id & 1 != 0,
                is_of_second: id & 2 != 0,
            })),
            22 => Ok(Self::Signalled),
            23 => Ok(Self::Logged {
                level: first,
                text: name.trim().replace(char::is_control, " "),
            }),
            24 => Ok(Self::Crashed(first)),
            30 => ask(Request::OpenKey { key }),
            31 => ask(Request::CreateKey { key }),
            32 => ask(Request::QueryValue { key, name }),
            33 => ask(Request::EnumValue { key, index: first }),
            34 => ask(Request::SetValue {
                key,
                name,
                kind: first,
                data,
            }),
            35 => ask(Request::DeleteValue { key, name }),
            36 => ask(Request::OpenCluster { name }),
            37 => ask(Request::OpenResource { name }),
            38 => ask(Request::ProviderOfType { of, name, recurse }),
            39 => ask(Request::ProviderOfClass {
                of,
                class: third,
                recurse,
            }),
            40 => ask(Request::NetworkName { of }),
            _ => Err(damaged()),
        }
    }
}

fn read_part(from: &mut impl Read, size: u32) -> io::Result<Vec<u8>> {
    if size > DATA_MAX {
        return Err(damaged());
    }
    let mut part = vec![0; size as usize];
    from.read_exact(&mut part).map(|()| part)
}

fn read_text(from: &mut impl Read, size: u32) -> io::Result<String> {
    let bytes = read_part(from, size)?;
    let units = bytes.as_chunks().0.iter().map(|it| u16::from_le_bytes(*it));
    Ok(String::from_utf16_lossy(&Vec::from_iter(
        units.take_while(|it| *it != 0),
    )))
}

fn damaged() -> io::Error {
    io::Error::new(
        io::ErrorKind::InvalidData,
        "the resource monitor sent a damaged frame",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(head: [u32; 8], body: &[u8]) -> Option<Message> {
        let bytes = [head.map(u32::to_le_bytes).as_flattened(), body].concat();
        Message::read(&mut bytes.as_slice()).ok()
    }

    #[test]
    fn a_log_entry_becomes_one_line_and_damaged_frames_are_refused() {
        let body = text("a\nb\n");
        let level = 2;
        let text = "a b".to_owned();
        assert_eq!(
            read([23, 0, 2, 0, 0, 0, 10, 0], &body),
            Some(Message::Logged { level, text })
        );
        assert_eq!(read([23, 0, 2, 0, 0, 0, 12, 0], &body), None);
        assert_eq!(read([23, 0, 2, 0, 0, 0, u32::MAX, 0], &body), None);
        assert_eq!(read([99, 0, 2, 0, 0, 0, 10, 0], &body), None);
    }
}
