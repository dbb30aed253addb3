//! The lessons that come with the program, in their order.

use std::collections::BTreeMap;

use lab_file::model::{Lab, StepKind};
use serde::Serialize;

use crate::recording::Card;

macro_rules! lessons {
    ($($name:literal),* $(,)?) => {
        [$(include_str!(concat!("../../../topologies/lessons/", $name, ".lab.yaml"))),*]
    };
}

/// The lab files of the lessons.
pub const LESSONS: [&str; 12] = lessons![
    "01-what-is-a-cluster",
    "02-a-program-fails",
    "03-a-node-dies",
    "04-heartbeats",
    "05-why-there",
    "06-majority",
    "07-dynamic-quorum",
    "08-the-witness",
    "09-two-sites",
    "10-force-quorum",
    "11-availability-groups",
    "12-patching-hyper-v",
];

/// The questions of the lessons as first released, one per line: lesson, line number and text.
/// Further columns are later wordings with the same answer.
///
/// Shared links to the page and students' handed-in answers, both of format version 1, depend on
/// this list: the answers identify a question by its text, and the links by its line number. So a
/// lesson may be reworded, but must keep the order of its questions.
const RELEASED: &str = include_str!("released-questions.tsv");

/// A question of a lesson, for links and stored answers.
#[derive(Debug, Serialize)]
pub struct Question {
    line: u32,
    text: String,
    /// Its line number in links of format version 1, and its former texts; `None` if it was added
    /// later.
    released: Option<(u32, Vec<&'static str>)>,
}

/// Returns the line that a question had in links of format version 1, and its former texts.
/// `number` starts at 1.
#[must_use]
pub fn released_question(lesson: &str, number: usize) -> Option<(u32, Vec<&'static str>)> {
    let rows = RELEASED.lines().filter_map(|it| it.split_once('\t'));
    let (_, row) = rows
        .filter(|(name, _)| *name == lesson)
        .nth(number.checked_sub(1)?)?;
    let (line, texts) = row.split_once('\t')?;
    Some((line.parse().ok()?, texts.split('\t').collect()))
}

/// Returns the questions of each lesson, by the lesson's name.
#[must_use]
pub fn questions() -> BTreeMap<String, Vec<Question>> {
    let of_lab = |lab: Lab| {
        let asked = lab.scenario.iter().filter_map(|step| match &step.kind {
            StepKind::Ask { question, .. } => Some(question),
            _ => None,
        });
        let all = (1..).zip(asked).map(|(number, it)| Question {
            line: it.position.line,
            text: it.text.clone(),
            released: released_question(&lab.name, number),
        });
        (lab.name.clone(), all.collect())
    };
    labs().map(of_lab).collect()
}

/// Returns all lessons, parsed.
pub fn labs() -> impl Iterator<Item = Lab> {
    // A test checks that every lesson is valid.
    let lab = |text: &&str| lab_file::check("a lesson", text.as_bytes()).lab;
    LESSONS.iter().filter_map(lab)
}

/// Returns the description of each lesson.
#[must_use]
pub fn cards() -> Vec<Card> {
    labs().map(|lab| Card::of(&lab)).collect()
}

/// Returns the lesson of this name or number. Numbers start at 1.
#[must_use]
pub fn lesson(which: &str) -> Option<Lab> {
    let number = which.parse::<usize>().ok();
    let mut labs = labs().enumerate();
    let found = labs.find(|(place, lab)| number == Some(place + 1) || lab.name == which);
    found.map(|(_, lab)| lab)
}
