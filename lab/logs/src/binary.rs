//! Reads zip archives and `.evtx` files.

use std::io::{self, Read, Seek};

use winevt_binxml::cursor::Cursor;
use winevt_binxml::deserializer::deserialize_fragment;
use winevt_binxml::ir::{Element, Node};
use winevt_binxml::name::NameCache;
use winevt_core::binary::{CHUNK_RECORDS_OFFSET, CHUNK_SIZE, EvtxChunkHeader, EvtxRecordHeader};

use crate::Reader;
use crate::record::Record;
use crate::text::xml::EventBuilder;

/// The bytes before the first chunk of an `.evtx` file.
const FILE_HEADER: u64 = 4_096;
/// The bytes before the XML of a record.
const RECORD_HEADER: usize = 24;
/// The maximum number of files in a zip.
const ENTRIES_MAX: usize = 10_000;
/// The maximum unpacked size of a zip, in bytes.
const UNPACKED_MAX: u64 = 32 << 30;

impl Reader {
    pub(crate) fn read_zip(&mut self, name: &str, input: impl Read + Seek) -> io::Result<()> {
        let mut archive = match zip::ZipArchive::new(input) {
            Ok(archive) => archive,
            Err(why) => {
                self.skip(name, &why.to_string());
                return Ok(());
            }
        };
        let is_too_large = archive.decompressed_size() > Some(UNPACKED_MAX.into());
        if archive.len() > ENTRIES_MAX || is_too_large {
            let limit = format!("{ENTRIES_MAX} files or {} GiB", UNPACKED_MAX >> 30);
            self.skip(
                name,
                &format!("it has more than {limit}; unpack the logs that matter"),
            );
            return Ok(());
        }
        for index in 0..archive.len() {
            let own = archive
                .name_for_index(index)
                .and_then(Result::ok)
                .unwrap_or_default();
            let name = format!("{name}/{own}");
            // A wrong checksum or a missing password affects only one file, so go on with the
            // others.
            let result = archive
                .by_index(index)
                .map_err(io::Error::from)
                .and_then(|entry| {
                    let size = entry.size();
                    match entry.is_file() {
                        true => self.read_entry(&name, &mut entry.take(size.saturating_add(1))),
                        false => Ok(()),
                    }
                });
            if let Err(why) = result {
                self.skip(&format!("Some or all of {name}"), &why.to_string());
            }
        }
        Ok(())
    }

    pub(crate) fn read_evtx(&mut self, name: &str, input: &mut dyn Read) -> io::Result<()> {
        io::copy(&mut input.take(FILE_HEADER), &mut io::sink())?;
        let (mut chunk, mut damaged) = (Vec::new(), 0_u64);
        loop {
            chunk.clear();
            input.take(CHUNK_SIZE).read_to_end(&mut chunk)?;
            match EvtxChunkHeader::parse(&chunk) {
                _ if chunk.is_empty() => break,
                Some(header) => damaged += self.read_chunk(&chunk, header.free_space_offset),
                // A chunk of only zeros is not damaged: Windows allocates chunks before it uses
                // them.
                None => damaged += u64::from(chunk.iter().any(|byte| *byte != 0)),
            }
        }
        if damaged > 0 {
            let part = format!("Part of {name}");
            self.skip(
                &part,
                &format!("{damaged} of its chunks or records are damaged"),
            );
        }
        Ok(())
    }

    /// Adds the records of a chunk, which end at `end`. Returns how many are damaged.
    fn read_chunk(&mut self, chunk: &[u8], end: u32) -> u64 {
        let (mut names, mut damaged) = (NameCache::new(), 0);
        let mut at = usize::try_from(CHUNK_RECORDS_OFFSET).unwrap_or(usize::MAX);
        while at + RECORD_HEADER <= end as usize {
            let header = chunk.get(at..).and_then(EvtxRecordHeader::parse);
            let sizes = RECORD_HEADER..=chunk.len();
            let Some(header) = header.filter(|it| sizes.contains(&(it.size as usize))) else {
                return damaged + 1;
            };
            let mut cursor = Cursor::at(chunk, at + RECORD_HEADER);
            match deserialize_fragment(&mut cursor, chunk, &mut names) {
                Ok(nodes) => self.store.add(record(&nodes, header.record_id), 1),
                Err(_) => damaged += 1,
            }
            at += header.size as usize;
        }
        damaged
    }
}

fn record(nodes: &[Node], number: u64) -> Record {
    let mut builder = EventBuilder::new(u32::try_from(number).unwrap_or(u32::MAX));
    visit(nodes, &mut builder);
    builder.finish()
}

/// Passes the XML nodes of a record to `builder`. The recursion is bounded, because the `.evtx`
/// parser limits the depth of the tree.
fn visit(nodes: &[Node], builder: &mut EventBuilder) {
    for node in nodes {
        match node {
            Node::Text(text) => builder.text(text),
            Node::Element(Element {
                name,
                attributes,
                children,
            }) => {
                builder.start(name);
                attributes
                    .iter()
                    .for_each(|(key, value)| builder.attribute(key, value));
                visit(children, builder);
                builder.end();
            }
        }
    }
}
