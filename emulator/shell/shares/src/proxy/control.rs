//! Controls (IOCTL) that the proxy answers itself (MS-SMB2 2.2.31 and 2.2.32).

use super::message::{HEADER_BYTES, number};

/// Where the answer's data stands: behind its fixed part.
const OUTPUT: u32 = 0x70;

/// A control that a client wants done.
#[derive(Clone, Copy, Debug)]
pub(super) struct Control<'a> {
    pub(super) code: u64,
    /// The file that it is about.
    pub(super) file: &'a [u8],
    pub(super) input: &'a [u8],
    /// Most bytes that the client takes back.
    pub(super) room: u64,
}

impl<'a> Control<'a> {
    /// Reads a request whose command is IOCTL; none if its parts are not within it.
    pub(super) fn read(request: &'a [u8]) -> Option<Self> {
        let body = request.get(HEADER_BYTES..)?;
        let place = |at| usize::try_from(number(body, at, 4)).ok();
        let (start, length) = (place(24)?, place(28)?);
        let input = match length {
            0 => &[],
            _ => request.get(start..start.checked_add(length)?)?,
        };
        Some(Self {
            code: number(body, 4, 4),
            file: body.get(8..24)?,
            input,
            room: number(body, 44, 4),
        })
    }

    /// The body of an answer with this data.
    pub(super) fn answer(&self, output: &[u8]) -> Vec<u8> {
        let code = u32::try_from(self.code).unwrap_or_default();
        let length = u32::try_from(output.len()).unwrap_or_default();
        let words = [OUTPUT, 0, OUTPUT, length, 0, 0].map(u32::to_le_bytes);
        let head = [49_u32.to_le_bytes(), code.to_le_bytes()].concat();
        [&head, self.file, words.as_flattened(), output].concat()
    }
}
