//! What a class hands in: the JSON of the page, or a table with a row for each answer.

use std::fs;
use std::path::Path;

use anyhow::{Context, anyhow, bail, ensure};
use serde::Deserialize;

use super::csv;

const VERSION: u32 = 1;

/// Somebody's answers to one lesson.
#[derive(Debug, Deserialize)]
pub(super) struct HandIn {
    version: u32,
    pub(super) name: String,
    pub(super) lab: String,
    pub(super) seed: Option<String>,
    pub(super) answers: Vec<Given>,
}

/// One answer.
#[derive(Debug, Deserialize)]
pub(super) struct Given {
    /// Its text, or its number in the lesson.
    pub(super) question: String,
    pub(super) given: Option<String>,
    /// The line of the table that has it.
    #[serde(skip)]
    pub(super) row: Option<usize>,
}

/// All that a file has.
pub(super) fn read(path: &Path) -> anyhow::Result<Vec<HandIn>> {
    let (source, problem) = file::read("", &fs::read(path)?);
    if let Some(problem) = problem {
        let line = source.position(problem.span.start).line;
        let hint = problem.hint.unwrap_or_default();
        bail!("line {line}: {}; {hint}", problem.message);
    }
    let text = source.text();
    let all: serde_json::Result<Vec<HandIn>> = match text.trim_start().chars().next() {
        Some('[') => serde_json::from_str(text),
        Some('{') => serde_json::from_str(text).map(|one| vec![one]),
        _ => return table(text),
    };
    let all = all.context("it is not what a page hands in with \"Hand in answers\"")?;
    let is_known = all.iter().all(|it| it.version == VERSION);
    ensure!(is_known, "it is of a newer version than this program");
    Ok(all)
}

fn table(text: &str) -> anyhow::Result<Vec<HandIn>> {
    let rows = csv::read(text).map_err(|line| anyhow!("line {line}: a \" is never closed"))?;
    let ((first, head), rows) = rows.split_first().context("it is empty")?;
    let column = |name: &str| head.iter().position(|it| it.eq_ignore_ascii_case(name));
    let needed = ["name", "lesson", "question", "given"];
    if let Some(missing) = needed.iter().find(|it| column(it).is_none()) {
        bail!(
            "line {first}: no column is called `{missing}`; begin with {}",
            needed.join(",")
        );
    }
    let mut all = Vec::new();
    for (line, cells) in rows {
        let fits = cells.iter().skip(head.len()).all(String::is_empty);
        ensure!(
            fits,
            "line {line} has more cells than the first; put \" around its answer"
        );
        let cell = |name: &str| {
            cells
                .get(column(name)?)
                .filter(|it| !it.is_empty())
                .cloned()
        };
        add(&mut all, of_row(*line, &cell)?);
    }
    Ok(all)
}

fn of_row(line: usize, cell: &dyn Fn(&str) -> Option<String>) -> anyhow::Result<HandIn> {
    let needed = |name| cell(name).with_context(|| format!("line {line} has no {name}"));
    Ok(HandIn {
        version: VERSION,
        name: needed("name")?,
        lab: needed("lesson")?,
        seed: cell("seed"),
        answers: vec![Given {
            question: needed("question")?,
            given: cell("given"),
            row: Some(line),
        }],
    })
}

/// Puts answers with the others of the same person and lesson.
fn add(all: &mut Vec<HandIn>, new: HandIn) {
    let whose = (&new.name, &new.lab, &new.seed);
    match all
        .iter_mut()
        .find(|it| (&it.name, &it.lab, &it.seed) == whose)
    {
        Some(same) => same.answers.extend(new.answers),
        None => all.push(new),
    }
}
