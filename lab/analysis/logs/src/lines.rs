//! Decodes a stream of bytes into lines, in constant memory.

use std::io::{self, Read};
use std::ops::Range;
use std::sync::mpsc::sync_channel;
use std::thread;

use encoding::{CodePage, Transcoder};

/// Bytes that are read at once.
const CHUNK: usize = 64 << 10;
/// The maximum number of chunks between the two threads.
const QUEUED_MAX: usize = 64;
/// The maximum length of a line in bytes. A longer line is passed on in pieces; Event Viewer saves
/// XML as a single line.
const LINE_MAX: usize = 64 << 10;

/// Calls `each` with the number and the text of every line. LF, CRLF and CR end a line. Returns
/// whether a line was not Unicode, and so was read in `code_page`.
///
/// # Errors
/// Reading fails.
pub fn for_each(
    input: &mut dyn Read,
    code_page: &mut CodePage,
    each: &mut dyn FnMut(u32, &str),
) -> io::Result<bool> {
    let mut lines = Splitter::new(code_page);
    decode(input, |text| lines.push(&text, each))?;
    Ok(lines.finish(each))
}

/// Like [`for_each`], but calls `each` on a second thread, while this one reads and decodes.
pub(crate) fn for_each_in_parallel(
    input: &mut dyn Read,
    code_page: &mut CodePage,
    each: &mut (dyn FnMut(u32, &str) + Send),
) -> io::Result<bool> {
    let (sender, receiver) = sync_channel::<Vec<u8>>(QUEUED_MAX);
    let mut is_ansi = false;
    thread::scope(|scope| {
        thread::Builder::new().spawn_scoped(scope, || {
            let mut lines = Splitter::new(code_page);
            receiver
                .into_iter()
                .for_each(|text| lines.push(&text, each));
            is_ansi = lines.finish(each);
        })?;
        // Sending fails only after a panic, which the scope passes on.
        decode(input, move |text| drop(sender.send(text)))
    })?;
    Ok(is_ansi)
}

/// Calls `each` with every chunk of the input, converted from UTF-16 if it is that.
fn decode(input: &mut dyn Read, mut each: impl FnMut(Vec<u8>)) -> io::Result<()> {
    let mut chunk = Vec::with_capacity(CHUNK);
    let mut encoding = None;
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

struct Splitter<'c> {
    /// The beginning of a line whose end has not come yet.
    rest: Vec<u8>,
    /// The number of lines that have ended.
    count: u32,
    follows_cr: bool,
    code_page: &'c mut CodePage,
    is_ansi: bool,
}

impl<'c> Splitter<'c> {
    fn new(code_page: &'c mut CodePage) -> Self {
        Self {
            rest: Vec::new(),
            count: 0,
            follows_cr: false,
            code_page,
            is_ansi: false,
        }
    }

    fn push(&mut self, chunk: &[u8], each: &mut dyn FnMut(u32, &str)) {
        let mut text = std::mem::take(&mut self.rest);
        let mut start = 0;
        text.extend_from_slice(chunk);
        for end in memchr::memchr2_iter(b'\n', b'\r', &text) {
            if !(self.follows_cr && end == start && text[end] == b'\n') {
                self.pass(&text, start..end, each);
                self.count = self.count.saturating_add(1);
            }
            (start, self.follows_cr) = (end + 1, text[end] == b'\r');
        }
        if text.len() - start > LINE_MAX {
            let length = text[start..].iter().rposition(u8::is_ascii);
            let end = length.map_or(text.len(), |it| start + it + 1);
            self.pass(&text, start..end, each);
            (start, self.follows_cr) = (end, false);
        }
        text.drain(..start);
        self.rest = text;
    }

    /// Passes the last line on; returns whether any line was not Unicode.
    fn finish(mut self, each: &mut dyn FnMut(u32, &str)) -> bool {
        let text = std::mem::take(&mut self.rest);
        self.pass(&text, 0..text.len(), each);
        self.is_ansi
    }

    fn pass(&mut self, text: &[u8], line: Range<usize>, each: &mut dyn FnMut(u32, &str)) {
        let number = self.count.saturating_add(1);
        if let Ok(line) = str::from_utf8(&text[line.clone()]) {
            return each(number, line);
        }
        // One line says too little about its code page, so all lines at hand are sampled.
        self.code_page.learn(&text[line.start..]);
        self.is_ansi = true;
        each(number, &self.code_page.decode_line(&text[line]));
    }
}
