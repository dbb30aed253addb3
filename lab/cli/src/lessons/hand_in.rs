//! Reads the answers that a class hands in: the JSON that the lessons' web page saves, or a CSV
//! table with a row for each answer.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use anyhow::{Context, bail, ensure};
use serde::{Deserialize, Serialize};
use tables::{Header, Row};

use super::csv;

/// Version 2 adds `history`, version 3 `hints` and `revealed`, and version 4 the time `at` of an
/// action. Only tickets have them.
const VERSION: u32 = 4;
const BYTES_MAX: u64 = 16 << 20;
const COLUMNS: [&str; 4] = ["name", "lesson", "question", "given"];
/// The most lines with an unclosed quote that are skipped; each costs a parse of the whole table.
const OPEN_QUOTES_MAX: usize = 20;

/// The content of one file.
#[derive(Debug, Default)]
pub(super) struct Class {
    /// The students' submissions; a table yields one for each row.
    pub(super) hand_ins: Vec<HandIn>,
    /// Why rows could not be read, each with its line.
    pub(super) problems: Vec<String>,
}

/// One student's answers to one lesson.
#[derive(Debug, Deserialize)]
pub(super) struct HandIn {
    version: u32,
    pub(super) name: String,
    pub(super) lab: String,
    pub(super) seed: Option<String>,
    pub(super) answers: Vec<Given>,
    /// The student's actions in a ticket.
    #[serde(default)]
    pub(super) history: Vec<Done>,
    #[serde(flatten)]
    pub(super) help: Help,
}

/// An action of a student.
#[derive(Debug, Deserialize)]
pub(super) struct Done {
    /// Its cmdlet.
    #[serde(default)]
    pub(super) text: String,
    #[serde(flatten)]
    pub(super) act: page::act::Act,
}

/// The help that a student has had with a ticket; unknown before version 3.
#[derive(Clone, Copy, Debug, Default, PartialEq, Deserialize, Serialize)]
pub(super) struct Help {
    /// The number of hints that were shown.
    pub(super) hints: Option<u32>,
    /// Whether the cause was shown before the ticket was solved.
    pub(super) revealed: Option<bool>,
}

/// One answer.
#[derive(Debug, Deserialize)]
pub(super) struct Given {
    /// The question's text, or its number in the lesson.
    pub(super) question: String,
    pub(super) given: Option<String>,
    /// The line of the table on which this answer stands.
    #[serde(skip)]
    pub(super) row: Option<usize>,
}

/// Reads a file of answers.
pub(super) fn read(path: &Path) -> anyhow::Result<Class> {
    let mut bytes = Vec::new();
    File::open(path)?
        .take(BYTES_MAX + 1)
        .read_to_end(&mut bytes)?;
    let limit = BYTES_MAX >> 20;
    ensure!(
        bytes.len() as u64 <= BYTES_MAX,
        "it has more than {limit} MiB"
    );
    let text = &*encoding::decode(&bytes).map_err(anyhow::Error::msg)?;
    let all: serde_json::Result<Vec<HandIn>> = match text.trim_start().chars().next() {
        Some('[') => serde_json::from_str(text),
        Some('{') => serde_json::from_str(text).map(|one| vec![one]),
        _ => return table(text),
    };
    let all = all.context("it is not a file that a page has saved with \"Hand in answers\"")?;
    let is_known = all.iter().all(|it| (1..=VERSION).contains(&it.version));
    ensure!(is_known, "it is of a newer version than this program");
    let is_named = all.iter().all(|it| !it.name.trim().is_empty());
    ensure!(is_named, "it has no student's name");
    Ok(Class {
        hand_ins: all,
        problems: Vec::new(),
    })
}

/// Reads a table of answers. Rows above the header, such as a title or `sep=;`, are skipped.
fn table(text: &str) -> anyhow::Result<Class> {
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    let header = header(&text)?;
    let mut lines: Vec<&str> = text.lines().collect();
    lines[..header.line].fill("");
    let mut class = Class::default();
    for (line, cells) in rows(lines, header.separator, &mut class.problems)? {
        match of_row(line, &header, &cells) {
            Ok(hand_in) => class.hand_ins.push(hand_in),
            Err(why) => class.problems.push(why.to_string()),
        }
    }
    Ok(class)
}

/// Finds the line that has most of the columns.
fn header(text: &str) -> anyhow::Result<Header<'_>> {
    let missing = |header: &Header<'_>| {
        Vec::from_iter(
            COLUMNS
                .into_iter()
                .filter(|name| header.column(name).is_none()),
        )
    };
    let best = Header::candidates(text).min_by_key(|header| missing(header).len());
    let best = best.context("it is empty")?;
    if let Some(name) = missing(&best).first() {
        let line = best.line;
        let all = COLUMNS.join(",");
        bail!("line {line}: no column is called `{name}`; begin with {all}");
    }
    Ok(best)
}

/// Returns the rows, without lines whose unclosed quotation mark would swallow the following ones.
fn rows(
    mut lines: Vec<&str>,
    delimiter: u8,
    problems: &mut Vec<String>,
) -> anyhow::Result<Vec<Row>> {
    for _ in 0..OPEN_QUOTES_MAX {
        let swallowing = match csv::read(&lines.join("\n"), delimiter) {
            Ok(rows) => match rows.iter().find(|it| swallows_rows(it, delimiter)) {
                Some((line, _)) => *line,
                None => return Ok(rows),
            },
            Err(line) => line,
        };
        problems.push(format!("line {swallowing}: a \" is never closed"));
        if let Some(line) = lines.get_mut(swallowing.saturating_sub(1)) {
            *line = "";
        }
    }
    bail!("{}", problems.join("; "))
}

/// Returns whether a cell contains a later line that looks like a row, which happens when the next
/// quoted cell closes an unclosed quote.
fn swallows_rows((_, cells): &Row, delimiter: u8) -> bool {
    let is_row = |line: &str| line.split(char::from(delimiter)).count() >= COLUMNS.len();
    cells.iter().any(|it| it.lines().skip(1).any(is_row))
}

fn of_row(line: usize, header: &Header<'_>, cells: &[String]) -> anyhow::Result<HandIn> {
    let fits = cells.iter().skip(header.names.len()).all(String::is_empty);
    ensure!(
        fits,
        "line {line} has more cells than the header; put \" around its answer"
    );
    let cell = |name: &str| {
        let cell = cells.get(header.column(name)?);
        cell.filter(|it| !it.trim().is_empty()).cloned()
    };
    let needed = |name| cell(name).with_context(|| format!("line {line} has no {name}"));
    Ok(HandIn {
        version: VERSION,
        name: needed("name")?,
        lab: needed("lesson")?,
        seed: cell("seed"),
        history: Vec::new(),
        help: Help::default(),
        answers: vec![Given {
            question: needed("question")?,
            given: cell("given"),
            row: Some(line),
        }],
    })
}

/// Normalises the letter case and the runs of spaces in a text.
pub(super) fn folded(text: &str) -> String {
    let words: Vec<&str> = text.split_whitespace().collect();
    words.join(" ").to_lowercase()
}
