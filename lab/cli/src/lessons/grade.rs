//! `looksalive lessons grade`: plays each lesson with the answers that were handed in for it.

use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::Args;
use file::Position;
use file::model::Lab;
use page::deed;
use play::{Answered, Asking, Attempt, Pupil};
use serde::Serialize;
use sim::Options;

use super::csv;
use super::hand_in::{self, Given, HandIn};
use crate::exit::Exit;
use crate::format::Format;
use crate::variables::Variables;
use crate::{check, output, run};

/// Grade the answers of a class, and print one sheet
#[derive(Debug, Args)]
#[command(mut_arg("assignments", |it| it.requires("files")))]
pub(super) struct Grade {
    /// Files that students saved from the page, or CSV with the columns name, lesson, question and
    /// given
    #[arg(required = true, value_name = "FILES")]
    answers: Vec<PathBuf>,
    /// A lesson file of your own that the answers refer to; may be repeated
    #[arg(long = "lab", value_name = "FILE")]
    files: Vec<PathBuf>,
    #[command(flatten)]
    variables: Variables,
    /// `text` is CSV, for a spreadsheet
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
}

/// A row of the sheet.
#[derive(Debug, Serialize)]
struct Row {
    name: String,
    lesson: String,
    question: String,
    given: Option<String>,
    answer: String,
    right: bool,
    reason: Option<String>,
}

impl Grade {
    pub(super) fn run(self) -> anyhow::Result<Exit> {
        let load = |it: &PathBuf| check::load_with(it, &self.variables);
        let own: Option<Vec<Lab>> = self.files.iter().map(load).collect();
        let Some(own) = own else {
            return Ok(Exit::Usage);
        };
        let mut rows = Vec::new();
        for path in &self.answers {
            if let Err(why) = grade(path, &own, &mut rows) {
                output::error(&format!("cannot grade {}: {why:#}", path.display()));
                return Ok(Exit::Usage);
            }
        }
        output::print(&match self.format {
            Format::Json => serde_json::to_string_pretty(&rows)? + "\n",
            Format::Text => sheet(&rows),
        })?;
        Ok(Exit::Good)
    }
}

/// Adds the rows of one file, and tells each score as it is known.
fn grade(path: &Path, own: &[Lab], rows: &mut Vec<Row>) -> anyhow::Result<()> {
    for hand_in in hand_in::read(path)? {
        let first = hand_in.answers.first().and_then(|it| it.row);
        let name = hand_in.name.escape_debug().to_string();
        let place = |row: Option<usize>| row.map_or(name.clone(), |it| format!("line {it}"));
        let judged = judge(hand_in, own).with_context(|| place(first))?;
        let lesson = &judged.lab.name;
        for Given { question, row, .. } in &judged.left {
            let (path, place) = (path.display(), place(*row));
            let why = format!("{lesson} does not ask {question:?}, or it was answered before");
            output::error(&format!("{path}, {place} is left out: {why}"));
        }
        let right = judged.rows.iter().filter(|it| it.right).count();
        output::error_text(&format!(
            "{name}, {lesson}: {right} of {}\n",
            judged.rows.len()
        ));
        rows.extend(judged.rows);
    }
    Ok(())
}

fn judge(hand_in: HandIn, own: &[Lab]) -> anyhow::Result<Student> {
    let own = own.iter().find(|it| it.name == hand_in.lab).cloned();
    let lab = own.map_or_else(|| super::named(&hand_in.lab), Ok);
    let lab = lab.context("no --lab has its name")?;
    let seed = hand_in.seed.map(|seed| seed.parse());
    let seed = run::seed(&lab, seed.transpose().context("its seed is not a number")?);
    let session = sim::open(lab.clone(), Options::new(seed))?;
    let mut student = Student {
        name: hand_in.name,
        lab,
        seed,
        left: hand_in.answers,
        open: Vec::new(),
        rows: Vec::new(),
    };
    let _verdict_of_the_lab = play::play_lesson(session, seed, &mut student);
    Ok(student)
}

/// Gives the answers that somebody has handed in, and writes down what came of them.
struct Student {
    name: String,
    lab: Lab,
    seed: u64,
    /// Answers whose question has not been put.
    left: Vec<Given>,
    /// Questions whose steps are under way, each with why its deed was not done.
    open: Vec<(String, Option<String>)>,
    rows: Vec<Row>,
}

impl Pupil for Student {
    fn ask(&mut self, asking: &Asking<'_>) -> Option<String> {
        self.open.push((asking.text.to_owned(), None));
        let number = (self.rows.len() + self.open.len()).to_string();
        let is_meant =
            |it: &Given| it.question.trim() == asking.text.trim() || it.question == number;
        let place = self.left.iter().position(is_meant)?;
        self.left.remove(place).given
    }

    fn attempt(&mut self, asking: &Asking<'_>, question: Position) -> Option<Attempt> {
        let orders = self.ask(asking)?;
        let why_not = match deed::attempt(&self.lab, self.seed, question, &orders) {
            Ok(outcome) if outcome.is_done => None,
            Ok(outcome) => Some(outcome.why_not.join("; ")),
            Err(why) => Some(why.lines().next().unwrap_or_default().to_owned()),
        };
        let is_done = why_not.is_none();
        self.open.last_mut()?.1 = why_not;
        Some(Attempt { orders, is_done })
    }

    fn hear(&mut self, answered: &Answered, explain: Option<&str>) {
        let (question, why_not) = self.open.pop().unwrap_or_default();
        let why_not =
            why_not.map(|why| format!("Not done: {why}. {}", explain.unwrap_or_default()));
        self.rows.push(Row {
            name: self.name.clone(),
            lesson: self.lab.name.clone(),
            question,
            given: answered.given.clone(),
            answer: answered.answer.clone(),
            right: answered.right == Some(true),
            reason: why_not.or(explain.map(str::to_owned)),
        });
    }
}

fn sheet(rows: &[Row]) -> String {
    let mut text = "name,lesson,question,given,answer,right,reason\r\n".to_owned();
    for row in rows {
        let right = if row.right { "yes" } else { "no" };
        let cells = [
            row.name.as_str(),
            row.lesson.as_str(),
            row.question.as_str(),
            row.given.as_deref().unwrap_or_default(),
            row.answer.as_str(),
            right,
            row.reason.as_deref().unwrap_or_default(),
        ];
        text.push_str(&csv::line(&cells));
    }
    text
}
