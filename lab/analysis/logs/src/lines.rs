//! Decodes a stream of bytes into lines, in constant memory.

use std::io::{self, Read};
use std::sync::mpsc::sync_channel;
use std::thread;

use encoding::Transcoder;

/// Bytes that are read at once.
const CHUNK: usize = 64 << 10;
/// The maximum number of chunks between the two threads.
const QUEUED_MAX: usize = 64;
/// The maximum length of a line in bytes. A longer line is passed on in pieces; Event Viewer saves
/// XML as a single line.
const LINE_MAX: usize = 64 << 10;

/// Calls `each` with the number and the text of every line. LF, CRLF and CR end a line.
///
/// # Errors
/// Reading fails.
pub fn for_each(input: &mut dyn Read, each: &mut dyn FnMut(u32, &str)) -> io::Result<()> {
    let mut lines = Splitter::default();
    decode(input, |text| lines.push(&text, each))?;
    lines.pass(&lines.rest, each);
    Ok(())
}

/// Like [`for_each`], but calls `each` on a second thread, while this one reads and decodes.
pub(crate) fn for_each_in_parallel(
    input: &mut dyn Read,
    each: &mut (dyn FnMut(u32, &str) + Send),
) -> io::Result<()> {
    let (sender, receiver) = sync_channel::<Vec<u8>>(QUEUED_MAX);
    thread::scope(|scope| {
        thread::Builder::new().spawn_scoped(scope, || {
            let mut lines = Splitter::default();
            receiver
                .into_iter()
                .for_each(|text| lines.push(&text, each));
            lines.pass(&lines.rest, each);
        })?;
        // Sending fails only after a panic, which the scope passes on.
        decode(input, move |text| drop(sender.send(text)))
    })
}

/// Calls `each` with every chunk of the input, converted from UTF-16 if it is that.
fn decode(input: &mut dyn Read, mut each: impl FnMut(Vec<u8>)) -> io::Result<()> {
    let (mut chunk, mut encoding) = (Vec::with_capacity(CHUNK), None);
    while input.take(CHUNK as u64).read_to_end(&mut chunk)? > 0 {
        let mut text = Vec::new();
        encoding
            .get_or_insert_with(|| Transcoder::new(&chunk))
            .append(&chunk, &mut text);
        each(text);
        chunk.clear();
    }
    Ok(())
}

#[derive(Default)]
struct Splitter {
    /// The beginning of a line whose end has not come yet.
    rest: Vec<u8>,
    /// The number of lines that have ended.
    count: u32,
    follows_cr: bool,
}

impl Splitter {
    fn push(&mut self, chunk: &[u8], each: &mut dyn FnMut(u32, &str)) {
        self.rest.extend_from_slice(chunk);
        let (text, mut start) = (&self.rest, 0);
        for end in memchr::memchr2_iter(b'\n', b'\r', text) {
            if !(self.follows_cr && end == start && text[end] == b'\n') {
                self.pass(&text[start..end], each);
                self.count = self.count.saturating_add(1);
            }
            (start, self.follows_cr) = (end + 1, text[end] == b'\r');
        }
        self.rest.drain(..start);
        if self.rest.len() > LINE_MAX {
            let end = self.rest.iter().rposition(u8::is_ascii);
            let end = end.map_or(self.rest.len(), |at| at + 1);
            self.pass(&self.rest[..end], each);
            self.rest.drain(..end);
            self.follows_cr = false;
        }
    }

    fn pass(&self, line: &[u8], each: &mut dyn FnMut(u32, &str)) {
        each(
            self.count.saturating_add(1),
            &encoding::utf8_or_ansi(line).0,
        );
    }
}
