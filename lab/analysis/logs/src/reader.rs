//! Reads log files one after the other, and merges their facts (the rows that are recognised).

use std::io::{self, Read, Seek};

use encoding::CodePage;

use crate::store::{FACTS_MAX, Store};
use crate::text::TextReader;
use crate::{File, Logs, Options, align, databases, lines, names, starts};

const XEL: &str = "it has Extended Events of SQL Server (.xel); open it in Management Studio, and \
    give ERRORLOG from the same folder to `why`";
const ZIP: &[u8] = b"PK\x03\x04";
const EVTX: &[u8] = b"ElfFile\0";
/// The maximum total size of [`Logs::others`], in bytes.
const OTHERS_BYTES_MAX: usize = 32 << 20;
/// The maximum total size of the texts that wait for their code page, in bytes.
const WAITING_BYTES_MAX: usize = OTHERS_BYTES_MAX;
/// The size from which a text is read on two threads.
const PARALLEL_BYTES_MIN: usize = 1 << 20;
/// The number of bytes at the start of a file that [`is_log`] looks at.
const START: usize = 256 << 10;

/// Collects the facts of any number of files, in bounded memory however large the files are.
#[derive(Debug, Default)]
pub struct Reader {
    pub(crate) store: Store,
    others: Vec<(usize, Vec<u8>)>,
    is_gathered: bool,
    code_page: CodePage,
    /// The names and contents of texts that are read once all have added to the sample of
    /// `code_page`. A single file may have too few letters outside ASCII.
    waiting: Vec<(String, Vec<u8>)>,
}

impl Reader {
    /// Returns a reader that knows no key phrases. It shows how rows of unknown wording are read.
    #[must_use]
    pub fn without_phrases() -> Self {
        let mut reader = Self::default();
        reader.store.ignores_phrases = true;
        reader
    }

    /// Reads a file of any supported form. `name` appears in the results, and a name such as
    /// `NODE_cluster.log` tells the node.
    ///
    /// # Errors
    /// Reading fails. Damaged contents are no error; they are counted, or named in the notes.
    pub fn read(&mut self, name: &str, mut input: impl Read + Seek) -> io::Result<()> {
        let start = start_of(&mut input)?;
        if start.starts_with(ZIP) {
            input.rewind()?;
            return self.read_zip(name, input);
        }
        self.read_entry(name, &mut start.as_slice().chain(input))
    }

    /// Reads from a pipe. A zip is read into memory first, up to `zip_bytes_max`.
    ///
    /// # Errors
    /// As [`Self::read`].
    pub fn read_stream(
        &mut self,
        name: &str,
        mut input: impl Read,
        zip_bytes_max: u64,
    ) -> io::Result<()> {
        let mut start = start_of(&mut input)?;
        if !start.starts_with(ZIP) {
            return self.read_entry(name, &mut start.as_slice().chain(input));
        }
        input.take(zip_bytes_max).read_to_end(&mut start)?;
        if start.len() as u64 > zip_bytes_max {
            let limit = zip_bytes_max >> 20;
            let why = format!("a zip from a pipe has at most {limit} MiB; name its file instead");
            return Err(io::Error::other(why));
        }
        self.read_zip(name, io::Cursor::new(start))
    }

    /// Reads text or an `.evtx` file.
    pub(crate) fn read_entry(&mut self, name: &str, mut input: &mut dyn Read) -> io::Result<()> {
        let start = start_of(&mut input)?;
        let is_evtx = start.starts_with(EVTX);
        let is_zip = start.starts_with(ZIP);
        let is_xel = name.to_ascii_lowercase().ends_with(".xel");
        let mut input = start.as_slice().chain(input);
        if !is_xel && !is_zip && !is_evtx {
            return self.read_or_defer(name, &mut input);
        }
        self.store.open(name);
        if is_xel {
            self.skip(name, XEL);
        } else if is_zip {
            self.skip(name, "it is a zip inside a zip; unpack it");
        } else {
            self.read_evtx(name, &mut input)?;
        }
        Ok(())
    }

    /// Reads a text now, unless it needs the code page or follows one that does.
    fn read_or_defer(&mut self, name: &str, input: &mut dyn Read) -> io::Result<()> {
        let mut start = Vec::new();
        input
            .take(WAITING_BYTES_MAX as u64 + 1)
            .read_to_end(&mut start)?;
        self.code_page.learn(&start);
        let waiting: usize = self.waiting.iter().map(|(_, bytes)| bytes.len()).sum();
        let has_room = waiting + start.len() <= WAITING_BYTES_MAX;
        if has_room
            && !self.code_page.is_detected()
            && (waiting > 0 || !encoding::is_unicode(&start))
        {
            self.waiting.push((name.to_owned(), start));
            return Ok(());
        }
        self.read_waiting();
        self.read_text(name, start, input)
    }

    fn read_waiting(&mut self) {
        for (name, bytes) in std::mem::take(&mut self.waiting) {
            if let Err(why) = self.read_text(&name, bytes, &mut io::empty()) {
                self.skip(&name, &why.to_string());
            }
        }
    }

    fn read_text(&mut self, name: &str, start: Vec<u8>, input: &mut dyn Read) -> io::Result<()> {
        self.store.open(name);
        let room = OTHERS_BYTES_MAX - self.others.iter().map(|(_, it)| it.len()).sum::<usize>();
        if start.is_empty() {
            self.skip(name, "it is empty");
        }
        let mut text = TextReader::new(&mut self.store);
        let mut whole = start.as_slice().chain(input);
        // After a final line break comes one more line, which is empty.
        let mut is_cut = false;
        let mut each = |number, line: &str| {
            is_cut = line.contains(char::is_alphanumeric);
            text.read(number, line);
        };
        // A browser has no threads.
        let is_large = start.len() > PARALLEL_BYTES_MIN;
        let is_ansi = if is_large && !cfg!(target_family = "wasm") {
            lines::for_each_in_parallel(&mut whole, &mut self.code_page, &mut each)?
        } else {
            lines::for_each(&mut whole, &mut self.code_page, &mut each)?
        };
        text.flush();
        let file = &mut self.store.input().file;
        let is_only_text = file.rows == file.other_text;
        if is_cut && std::mem::take(&mut file.is_whole) {
            let note = format!(
                "{} ends inside a row, so it may be cut off, and counts as an extract. Copy it \
                 again.",
                file.name
            );
            self.store.notes.push(note);
        }
        if is_only_text && encoding::has_zero_bytes(&start) {
            self.skip(name, &format!("it is no text; {}", encoding::ZERO_BYTES));
            return Ok(());
        }
        let code_page = is_ansi.then(|| self.code_page.name());
        if let Some(code_page) = code_page.filter(|it| *it != "windows-1252") {
            self.store.notes.push(format!(
                "{name} is not Unicode, and was read as {code_page}. If names look wrong, save it \
                 as UTF-8."
            ));
        }
        let index = self.store.inputs.len() - 1;
        let file = &self.store.input().file;
        if file.rows == file.not_understood
            && !is_mostly_rows(file)
            && (1..=room).contains(&start.len())
        {
            self.others.push((index, start));
        }
        Ok(())
    }

    /// Sets [`Logs::is_gathered`].
    pub fn mark_as_gathered(&mut self) {
        self.is_gathered = true;
    }

    /// Notes that a file was not read, and why.
    pub fn skip(&mut self, name: &str, why: &str) {
        let why = why.trim_end_matches('.');
        self.store
            .notes
            .push(format!("{name} was not read: {why}."));
    }

    /// Aligns the times and resolves the names of all facts, and returns the result.
    #[must_use]
    pub fn finish(mut self, options: Options) -> Logs {
        self.read_waiting();
        let mut store = self.store;
        let (mut facts, is_utc) = align::align(&mut store, options);
        let nodes = names::resolve(&mut facts, &mut store);
        databases::name_files(&mut facts);
        starts::mark(&mut facts);
        if store.dropped > 0 {
            store.notes.push(format!(
                "{} recognised rows were dropped, routine and old ones first: at most {FACTS_MAX} \
                 are kept, with 48 MiB of text. Take the logs of a shorter time \
                 (Get-ClusterLog -TimeSpan).",
                store.dropped
            ));
            store
                .inputs
                .iter_mut()
                .for_each(|it| it.file.is_whole = false);
        }
        Logs {
            background: store.shapes.mark(&mut facts),
            facts,
            files: store.inputs.into_iter().map(|input| input.file).collect(),
            notes: store.notes,
            is_utc,
            build: store.build,
            nodes,
            numbered: store.names.numbered(),
            witness: None,
            types: store.names.types,
            others: self.others,
            code_page: self.code_page,
            is_gathered: self.is_gathered,
        }
    }
}

/// Returns whether a file that begins with these bytes is a log or a list of events: it is an
/// `.evtx` file, or most of its text has the form of rows.
#[must_use]
pub fn is_log(bytes: &[u8]) -> bool {
    let mut reader = Reader::default();
    let mut start = &bytes[..bytes.len().min(START)];
    let is_read = bytes.starts_with(EVTX) || reader.read_entry("", &mut start).is_ok();
    reader.read_waiting();
    is_read
        && reader
            .store
            .inputs
            .iter()
            .all(|input| is_mostly_rows(&input.file))
}

fn is_mostly_rows(file: &File) -> bool {
    file.is_whole || file.other_text * 2 < file.rows
}

/// Reads the first bytes of a file, which identify its format.
fn start_of(input: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut start = Vec::new();
    input.take(EVTX.len() as u64).read_to_end(&mut start)?;
    Ok(start)
}
