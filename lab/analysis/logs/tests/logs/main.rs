//! Each form that Windows prints gives the same facts. The rows are our own.

mod binary;
mod clocks;
mod forms;

use std::io::Cursor;

use logs::{Fact, Logs, Options, Reader};

fn read_with(files: &[(&str, &[u8])], options: Options) -> Logs {
    let mut reader = Reader::default();
    for (name, bytes) in files {
        reader.read(name, Cursor::new(bytes)).unwrap();
    }
    reader.finish(options)
}

fn read(text: impl AsRef<[u8]>) -> Logs {
    read_with(&[("log", text.as_ref())], Options::default())
}

/// Returns the time and the words of each fact.
fn lines(logs: &Logs) -> Vec<String> {
    let line = |fact: &Fact| format!("{} {}", fact.at, fact.words());
    logs.facts.iter().map(line).collect()
}

const REMOVED: &str = "2024-03-25 14:05:09.000 a node is removed from the membership: n2";
