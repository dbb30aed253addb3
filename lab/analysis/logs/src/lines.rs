//! Decodes a stream of bytes into lines, in constant memory.

use std::io::{self, Read};

use encoding::Transcoder;

/// Bytes that are read at once.
const CHUNK: usize = 64 << 10;
/// The maximum length of a line in bytes. A longer line is passed on in pieces; Event Viewer saves
/// XML as a single line.
const LINE_MAX: usize = 64 << 10;

/// Calls `each` with the number and the text of every line. LF, CRLF and CR end a line.
///
/// # Errors
/// Reading fails.
pub fn for_each(input: &mut dyn Read, each: &mut dyn FnMut(u32, &str)) -> io::Result<()> {
    let (mut chunk, mut text, mut encoding) = (Vec::with_capacity(CHUNK), Vec::new(), None);
    let (mut number, mut follows_cr) = (1_u32, false);
    loop {
        chunk.clear();
        input.take(CHUNK as u64).read_to_end(&mut chunk)?;
        let encoding = encoding.get_or_insert_with(|| Transcoder::new(&chunk));
        encoding.append(&chunk, &mut text);
        let mut start = 0;
        for end in memchr::memchr2_iter(b'\n', b'\r', &text) {
            if !(follows_cr && end == start && text[end] == b'\n') {
                pass(number, &text[start..end], each);
                number = number.saturating_add(1);
            }
            (start, follows_cr) = (end + 1, text[end] == b'\r');
        }
        text.drain(..start);
        if chunk.is_empty() {
            pass(number, &text, each);
            return Ok(());
        }
        if text.len() > LINE_MAX {
            let end = text.iter().rposition(u8::is_ascii);
            let end = end.map_or(text.len(), |at| at + 1);
            pass(number, &text[..end], each);
            text.drain(..end);
            follows_cr = false;
        }
    }
}

fn pass(number: u32, line: &[u8], each: &mut dyn FnMut(u32, &str)) {
    each(number, &encoding::utf8_or_ansi(line).0);
}
