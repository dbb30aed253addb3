//! Controls (IOCTL) that the proxy answers itself (MS-SMB2 2.2.31 and 2.2.32).

use super::message::{HEADER_BYTES, number};

/// The offset of the output in a response, after the fixed part.
const OUTPUT: u32 = 0x70;

/// An IOCTL request.
#[derive(Clone, Copy, Debug)]
pub(super) struct Control<'a> {
    pub(super) code: u64,
    /// The id of the file that it applies to.
    pub(super) file: &'a [u8],
    pub(super) input: &'a [u8],
    /// The maximum output size that the client accepts.
    pub(super) room: u64,
}

impl<'a> Control<'a> {
    /// Parses an IOCTL request. Returns `None` if its fields are out of bounds.
    pub(super) fn read(request: &'a [u8]) -> Option<Self> {
        let body = request.get(HEADER_BYTES..)?;
        let place = |at| usize::try_from(number(body, at, 4)).ok();
        let start = place(24)?;
        let length = place(28)?;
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

    /// Returns the body of a response with this output.
    pub(super) fn answer(&self, output: &[u8]) -> Vec<u8> {
        let code = u32::try_from(self.code).unwrap_or_default();
        let length = u32::try_from(output.len()).unwrap_or_default();
        let words = [OUTPUT, 0, OUTPUT, length, 0, 0].map(u32::to_le_bytes);
        let head = [49_u32.to_le_bytes(), code.to_le_bytes()].concat();
        [&head, self.file, words.as_flattened(), output].concat()
    }
}
