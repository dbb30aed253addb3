//! Zip archives and `.evtx` files.

use std::io::{Cursor, Write};

use super::{REMOVED, lines, read};

/// Writes an element of a template in the binary XML of MS-EVEN6, each name in its place.
fn element(
    chunk: &mut Vec<u8>,
    name: &str,
    attribute: Option<(&str, &str)>,
    inside: &dyn Fn(&mut Vec<u8>),
) {
    let put_name = |chunk: &mut Vec<u8>, name: &str| {
        chunk.extend((u32::try_from(chunk.len()).unwrap() + 4).to_le_bytes());
        chunk.extend([0; 6]);
        counted(chunk, name);
        chunk.extend([0; 2]);
    };
    chunk.extend([if attribute.is_some() { 0x41 } else { 0x01 }, 0xff, 0xff]);
    chunk.extend([0; 4]);
    put_name(chunk, name);
    if let Some((key, value)) = attribute {
        chunk.extend([0, 0, 0, 0, 0x06]);
        put_name(chunk, key);
        text(value)(chunk);
    }
    chunk.push(0x02);
    inside(chunk);
    chunk.push(0x04);
}

fn counted(chunk: &mut Vec<u8>, text: &str) {
    chunk.extend(u16::try_from(text.len()).unwrap().to_le_bytes());
    chunk.extend(text.encode_utf16().flat_map(u16::to_le_bytes));
}

fn text(value: &str) -> impl Fn(&mut Vec<u8>) {
    move |chunk| {
        chunk.extend([0x05, 0x01]);
        counted(chunk, value);
    }
}

/// Writes a fragment that is an instance of a new template. `values` writes the values, and returns
/// the type and the end of each.
fn instance<const N: usize>(
    chunk: &mut Vec<u8>,
    template: &dyn Fn(&mut Vec<u8>),
    values: impl Fn(&mut Vec<u8>) -> [(u8, usize); N],
) {
    let offset = |number: usize| u32::try_from(number).unwrap().to_le_bytes();
    chunk.extend([0x0f, 1, 1, 0, 0x0c, 1, 0, 0, 0, 0]);
    chunk.extend(offset(chunk.len() + 4));
    chunk.extend([0; 24]);
    let body = chunk.len();
    chunk.extend([0x0f, 1, 1, 0]);
    template(chunk);
    chunk.push(0);
    let size = offset(chunk.len() - body);
    chunk[body - 4..body].copy_from_slice(&size);
    chunk.extend(offset(N));
    let descriptors = chunk.len();
    chunk.resize(descriptors + 4 * N, 0);
    let mut start = chunk.len();
    for (index, (kind, end)) in values(chunk).into_iter().enumerate() {
        let [low, high, ..] = offset(end - std::mem::replace(&mut start, end));
        chunk[descriptors + 4 * index..][..3].copy_from_slice(&[low, high, kind]);
    }
    chunk.push(0);
}

fn substitution(index: u8, kind: u8) -> impl Fn(&mut Vec<u8>) {
    move |chunk| chunk.extend([0x0e, index, 0, kind])
}

fn value(chunk: &mut Vec<u8>, kind: u8, text: &str) -> (u8, usize) {
    chunk.extend(text.encode_utf16().flat_map(u16::to_le_bytes));
    (kind, chunk.len())
}

/// Returns a file with one record, number 7: event 1135 about n2. As in the files of Windows, it
/// has a null value that takes up bytes, and a nested template with an array of strings.
fn evtx() -> Vec<u8> {
    let mut chunk = b"ElfChnk\0".to_vec();
    chunk.resize(512, 0);
    chunk.extend([0x2a, 0x2a, 0, 0, 0, 0, 0, 0]);
    chunk.extend([7_u64, 0].map(u64::to_le_bytes).concat());
    let event = |chunk: &mut Vec<u8>| {
        element(chunk, "Event", None, &|chunk| {
            let provider = ("Name", "Microsoft-Windows-FailoverClustering");
            element(chunk, "Provider", Some(provider), &|_| {});
            element(chunk, "EventID", None, &substitution(1, 0x01));
            let time = ("SystemTime", "2024-03-25T14:05:09Z");
            element(chunk, "TimeCreated", Some(time), &|_| {});
            substitution(2, 0x21)(chunk);
        });
    };
    let data = |chunk: &mut Vec<u8>| element(chunk, "Data", None, &substitution(0, 0x81));
    instance(&mut chunk, &event, |chunk| {
        let null = value(chunk, 0x00, "unused");
        let number = value(chunk, 0x01, "1135\0");
        instance(chunk, &data, |chunk| [value(chunk, 0x81, "n2\0more\0")]);
        [null, number, (0x21, chunk.len())]
    });
    chunk.extend([0; 5]);
    let end = u32::try_from(chunk.len()).unwrap();
    chunk[516..520].copy_from_slice(&(end - 512).to_le_bytes());
    chunk[48..52].copy_from_slice(&end.to_le_bytes());
    chunk.resize(65_536, 0);
    let mut file = b"ElfFile\0".to_vec();
    file.resize(4_096, 0);
    [file, chunk].concat()
}

#[test]
fn an_evtx_file_is_read_and_its_damage_is_named() {
    let logs = read([evtx(), vec![0; 65_536]].concat());
    assert_eq!(
        (lines(&logs), logs.facts[0].line),
        (vec![REMOVED.to_owned()], 7)
    );
    assert!(logs.notes.is_empty() && logs.is_utc);
    let damaged = read([evtx(), vec![1; 65_536]].concat());
    assert!(damaged.facts.len() == 1 && damaged.notes[0].contains("damaged"));
}

#[test]
fn the_files_of_a_zip_are_read_and_a_zip_inside_is_named() {
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    let row = b"0a.0b::2024/03/25-14:05:10.000 WARN  [QUORUM] Node 1: Lost quorum (1)";
    let files = [
        ("System.evtx", evtx()),
        ("a/n1_cluster.log", row.to_vec()),
        ("old.zip", b"PK\x03\x04".to_vec()),
    ];
    for (name, bytes) in files {
        zip.start_file(name, zip::write::SimpleFileOptions::default())
            .unwrap();
        zip.write_all(&bytes).unwrap();
    }
    let bytes = zip.finish().unwrap().into_inner();
    let logs = read(&bytes);
    assert_eq!(
        (logs.facts.len(), logs.facts[1].node.as_deref()),
        (2, Some("n1"))
    );
    assert!(
        logs.notes[0].starts_with("log/old.zip was not read"),
        "{:?}",
        logs.notes
    );
    assert!(read(&bytes[..100]).notes[0].starts_with("log was not read"));
}
