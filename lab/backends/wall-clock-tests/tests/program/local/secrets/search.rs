//! Looks for a marker in outputs, however they are packed, and in the arguments of processes.

use std::collections::BTreeSet;
use std::fs;
use std::io::{Cursor, Read};
use std::path::{Path, PathBuf};

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;

/// Every planted secret begins with this, and ends with the kind of its place.
pub(super) const MARKER: &str = "Mark3r";

/// Returns the planted secrets in some bytes: as UTF-8 or UTF-16, in a zip, or in the Base64 of a
/// link.
pub(super) fn secrets_in(bytes: &[u8]) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    if bytes.starts_with(b"PK") {
        let mut zip = zip::ZipArchive::new(Cursor::new(bytes)).unwrap();
        for index in 0..zip.len() {
            let mut entry = Vec::new();
            zip.by_index(index)
                .unwrap()
                .read_to_end(&mut entry)
                .unwrap();
            found.extend(secrets_in(&entry));
        }
    }
    let text = String::from_utf8_lossy(bytes).replace('\0', "");
    for (at, _) in text.match_indices(MARKER) {
        let is_in_secret = |it: &char| it.is_alphanumeric() || *it == '.';
        found.insert(text[at..].chars().take_while(is_in_secret).collect());
    }
    // The marker has six bytes, so at each of the three alignments its Base64 has a fixed part.
    for shift in 0..3 {
        let encoded = STANDARD_NO_PAD.encode(format!("{}{MARKER}", " ".repeat(shift)));
        if text.contains(&encoded[shift * 2 - shift / 2..8 + shift]) {
            found.insert("a secret in Base64".to_owned());
        }
    }
    found
}

/// Returns all files below a folder.
pub(super) fn files_below(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).unwrap().map(|it| it.unwrap().path());
    let files = |path: PathBuf| match path.is_dir() {
        true => files_below(&path),
        false => vec![path],
    };
    paths.flat_map(files).collect()
}

/// Returns the command lines on this computer that have the marker.
pub(super) fn marked_command_lines() -> Vec<String> {
    let processes = fs::read_dir("/proc").unwrap().flatten();
    // A process may end at any time.
    let lines = processes.filter_map(|it| fs::read(it.path().join("cmdline")).ok());
    let lines = lines.map(|it| String::from_utf8_lossy(&it).replace('\0', " "));
    lines.filter(|it| it.contains(MARKER)).collect()
}

#[test]
fn the_search_sees_through_zips_links_and_utf_16() {
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    let options = zip::write::SimpleFileOptions::default();
    zip.start_file("log", options).unwrap();
    std::io::Write::write_all(&mut zip, format!("{MARKER}.a ").repeat(99).as_bytes()).unwrap();
    let zipped = zip.finish().unwrap().into_inner();
    let wide = Vec::from_iter(MARKER.encode_utf16().flat_map(u16::to_le_bytes));
    let links = ["", "a", "ab"].map(|it| STANDARD_NO_PAD.encode(format!("{it}{MARKER}.a")));
    for bytes in [zipped, wide]
        .into_iter()
        .chain(links.map(String::into_bytes))
    {
        assert!(!secrets_in(&bytes).is_empty());
    }
}
