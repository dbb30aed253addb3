//! Decodes a stream of bytes into lines, in constant memory.

use std::io::{self, Read};
use std::ops::Range;
use std::sync::mpsc::sync_channel;
use std::thread;

use encoding::Transcoder;

use crate::code_page::CodePage;

/// Bytes that are read at once.
const CHUNK: usize = 64 << 10;
/// The maximum number of chunks between the two threads.
const QUEUED_MAX: usize = 64;
/// The maximum length of a line in bytes. A longer line is passed on in pieces; Event Viewer saves
/// XML as a single line.
const LINE_MAX: usize = 64 << 10;

/// Calls `each` with the number and the text of every line. LF, CRLF and CR end a line. Returns the
/// name of the code page, if the text is not Unicode.
///
/// # Errors
/// Reading fails.
pub fn for_each(
    input: &mut dyn Read,
    each: &mut dyn FnMut(u32, &str),
) -> io::Result<Option<&'static str>> {
    let mut lines = Splitter::default();
    decode(input, |text| lines.push(&text, each))?;
    Ok(lines.finish(each))
}

/// Like [`for_each`], but calls `each` on a second thread, while this one reads and decodes.
pub(crate) fn for_each_in_parallel(
    input: &mut dyn Read,
    each: &mut (dyn FnMut(u32, &str) + Send),
) -> io::Result<Option<&'static str>> {
    let (sender, receiver) = sync_channel::<Vec<u8>>(QUEUED_MAX);
    let mut code_page = None;
    thread::scope(|scope| {
        thread::Builder::new().spawn_scoped(scope, || {
            let mut lines = Splitter::default();
            receiver
                .into_iter()
                .for_each(|text| lines.push(&text, each));
            code_page = lines.finish(each);
        })?;
        // Sending fails only after a panic, which the scope passes on.
        decode(input, move |text| drop(sender.send(text)))
    })?;
    Ok(code_page)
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
    code_page: CodePage,
    /// The length of the start of `rest` from which `code_page` has learned.
    learned: usize,
}

fn is_line_end(byte: &u8) -> bool {
    matches!(byte, b'\n' | b'\r')
}

impl Splitter {
    fn push(&mut self, chunk: &[u8], each: &mut dyn FnMut(u32, &str)) {
        let (mut text, mut start) = (std::mem::take(&mut self.rest), 0);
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
        (self.rest, self.learned) = (text, 0);
    }

    /// Passes the last line on; returns the name of the code page.
    fn finish(mut self, each: &mut dyn FnMut(u32, &str)) -> Option<&'static str> {
        let text = std::mem::take(&mut self.rest);
        self.pass(&text, 0..text.len(), each);
        self.code_page.name()
    }

    fn pass(&mut self, text: &[u8], line: Range<usize>, each: &mut dyn FnMut(u32, &str)) {
        let number = self.count.saturating_add(1);
        if let Ok(line) = str::from_utf8(&text[line.clone()]) {
            return each(number, line);
        }
        // One line says too little about its code page, so all whole lines at hand are sampled.
        if line.end > self.learned {
            self.learned = text
                .iter()
                .rposition(is_line_end)
                .unwrap_or(0)
                .max(line.end);
            let sample = &text[line.start..self.learned];
            self.code_page.learn(sample.split(is_line_end));
        }
        each(number, &self.code_page.decode(&text[line]));
    }
}
