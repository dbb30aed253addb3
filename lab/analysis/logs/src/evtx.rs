//! Reads `.evtx` files, whose records are the binary XML of MS-EVEN6.

use std::io::{self, Read};
use std::ops::Range;

use winevt_binxml::cursor::Cursor;
use winevt_binxml::deserializer::deserialize_fragment;
use winevt_binxml::ir::{Element, Node};
use winevt_binxml::name::NameCache;
use winevt_binxml::tokens::{TOK_FRAGMENT_HEADER, TOK_TEMPLATE_INSTANCE};
use winevt_binxml::value::{VT_ANSI_STRING, VT_ARRAY_FLAG, VT_BINXML, VT_NULL, VT_STRING};
use winevt_core::binary::{CHUNK_RECORDS_OFFSET, CHUNK_SIZE, EvtxChunkHeader, EvtxRecordHeader};

use crate::Reader;
use crate::record::Record;
use crate::text::xml::EventBuilder;

/// The bytes before the first chunk of a file.
const FILE_HEADER: u64 = 4_096;
/// The bytes before the XML of a record.
const RECORD_HEADER: usize = 24;
/// The bytes of a template's definition before its size: the offset of the next one, and a GUID.
const DEFINITION_HEADER: usize = 20;
/// The deepest nesting of template instances. Real records have two or three levels.
const NESTING_MAX: usize = 8;
/// The character that replaces the NUL after each item of an array of strings: the unit separator.
const ITEM_END: u8 = 0x1f;

impl Reader {
    pub(crate) fn read_evtx(&mut self, name: &str, input: &mut dyn Read) -> io::Result<()> {
        io::copy(&mut input.take(FILE_HEADER), &mut io::sink())?;
        let mut chunk = Vec::new();
        let mut damaged = 0_u64;
        loop {
            chunk.clear();
            input.take(CHUNK_SIZE).read_to_end(&mut chunk)?;
            match EvtxChunkHeader::parse(&chunk) {
                _ if chunk.is_empty() => break,
                Some(header) => damaged += self.read_chunk(&mut chunk, header.free_space_offset),
                // A chunk of only zeros is not damaged: Windows allocates chunks before it uses
                // them.
                None => damaged += u64::from(chunk.iter().any(|byte| *byte != 0)),
            }
        }
        if damaged > 0 {
            let part = format!("Part of {name}");
            self.skip(
                &part,
                &format!("{damaged} of its chunks or records are damaged or of an unknown form"),
            );
        }
        Ok(())
    }

    /// Adds the records of a chunk, which end at `end`. Returns how many are damaged.
    fn read_chunk(&mut self, chunk: &mut [u8], end: u32) -> u64 {
        let mut names = NameCache::new();
        let mut damaged = 0;
        let mut at = usize::try_from(CHUNK_RECORDS_OFFSET).unwrap_or(usize::MAX);
        while at + RECORD_HEADER <= end as usize {
            let header = chunk.get(at..).and_then(EvtxRecordHeader::parse);
            let sizes = RECORD_HEADER..=chunk.len();
            let Some(header) = header.filter(|it| sizes.contains(&(it.size as usize))) else {
                return damaged + 1;
            };
            let xml = at + RECORD_HEADER..at + header.size as usize;
            let nodes = retype_values(chunk, xml.clone(), 0).and_then(|()| {
                deserialize_fragment(&mut Cursor::at(chunk, xml.start), chunk, &mut names).ok()
            });
            match nodes {
                Some(nodes) => self.store.add(record(&nodes, header.record_id), 1),
                None => damaged += 1,
            }
            at += header.size as usize;
        }
        damaged
    }
}

/// Changes the types of a template instance's values to types that the decoder supports. Returns
/// `None` if the instance does not fit into `xml`, or is nested too deeply.
///
/// The decoder refuses arrays, and does not skip the bytes of a null value; most records of a
/// System log have one of the two. An array of strings becomes one string with [`ITEM_END`] after
/// each item. Null values and other arrays become empty strings.
fn retype_values(chunk: &mut [u8], xml: Range<usize>, depth: usize) -> Option<()> {
    let mut cursor = Cursor::at(chunk.get(..xml.end)?, xml.start);
    let Ok([TOK_FRAGMENT_HEADER, _, _, _, TOK_TEMPLATE_INSTANCE]) = cursor.take(5) else {
        return Some(());
    };
    // An unused byte and the template's ID precede the offset of its definition, which follows
    // here at the template's first use in the chunk.
    cursor.skip(5).ok().filter(|()| depth < NESTING_MAX)?;
    if cursor.read_u32_le().ok()? as usize == cursor.position() {
        cursor.skip(DEFINITION_HEADER).ok()?;
        let size = cursor.read_u32_le().ok()?;
        cursor.skip(size as usize).ok()?;
    }
    // Each value has a descriptor of four bytes: its size, its type and an unused byte.
    let count = cursor.read_u32_le().ok()? as usize;
    let first = cursor.position();
    cursor.skip(count.checked_mul(4)?).ok()?;
    let mut start = cursor.position();
    for at in (first..start).step_by(4) {
        let [low, high, kind] = *chunk.get(at..)?.first_chunk()?;
        let value = start..start + usize::from(u16::from_le_bytes([low, high]));
        start = Some(value.end).filter(|end| *end <= xml.end)?;
        if kind == VT_BINXML {
            retype_values(chunk, value, depth + 1)?;
        } else if kind == VT_ARRAY_FLAG | VT_STRING {
            let units = chunk.get_mut(value)?.as_chunks_mut().0.iter_mut();
            units
                .filter(|unit| **unit == [0, 0])
                .for_each(|unit| *unit = [ITEM_END, 0]);
            *chunk.get_mut(at + 2)? = VT_STRING;
        } else if kind == VT_NULL || kind & VT_ARRAY_FLAG != 0 {
            chunk.get_mut(value)?.fill(0);
            *chunk.get_mut(at + 2)? = VT_ANSI_STRING;
        }
    }
    Some(())
}

fn record(nodes: &[Node], number: u64) -> Record {
    let mut builder = EventBuilder::new(u32::try_from(number).unwrap_or(u32::MAX));
    visit(nodes, "", &mut builder);
    builder.finish()
}

/// Passes the children of the element `parent` to `builder`. The recursion is bounded, because the
/// decoder limits the depth of the tree.
fn visit(nodes: &[Node], parent: &str, builder: &mut EventBuilder) {
    for node in nodes {
        match node {
            Node::Text(text) => {
                // The element is repeated for each item of an array.
                for (index, item) in text.split_terminator(char::from(ITEM_END)).enumerate() {
                    if index > 0 {
                        builder.end();
                        builder.start(parent);
                    }
                    builder.text(item.trim_end_matches('\0'));
                }
            }
            Node::Element(Element {
                name,
                attributes,
                children,
            }) => {
                builder.start(name);
                attributes
                    .iter()
                    .for_each(|(key, value)| builder.attribute(key, value));
                visit(children, name, builder);
                builder.end();
            }
        }
    }
}
