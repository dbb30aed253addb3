//! `looksalive lessons grade`: plays each lesson with the answers that were handed in for it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use clap::Args;
use lab_file::Position;
use lab_file::model::Lab;
use lab_player::{Attempt, PosedQuestion, Pupil};
use lab_report::report::{Answered, Step, StepType};
use page::course;
use page::task::{self, Outcome};
use serde::Serialize;
use sim::Options;

use super::csv;
use super::hand_in::{self, Class, Done, Given, HandIn, Help, folded};
use crate::arguments::variables::Variables;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;
use crate::{check, run};

/// Grade the answers of a class, and print one sheet
#[derive(Debug, Args)]
#[command(mut_arg("assignments", |it| it.requires("files")))]
pub(super) struct Grade {
    /// Files that students saved from the console, or CSV with the columns name, lesson, question
    /// and given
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
#[derive(Debug, PartialEq, Serialize)]
struct Row {
    name: String,
    lesson: String,
    question: String,
    given: Option<String>,
    answer: String,
    right: bool,
    /// The answer was not understood, so the trainer has to grade it.
    review: bool,
    reason: Option<String>,
    #[serde(flatten)]
    help: Help,
}

impl Grade {
    pub(super) fn run(self) -> anyhow::Result<Exit> {
        let load = |it: &PathBuf| check::load_with(it, &self.variables);
        let own: Option<Vec<Lab>> = self.files.iter().map(load).collect();
        let Some(own) = own else {
            return Ok(Exit::Usage);
        };
        let lessons = course::labs()
            .chain(page::shipped::labs(&page::shipped::TICKETS))
            .chain(page::shipped::labs(&page::shipped::FILES))
            .collect();
        let labs = Labs { own, lessons };
        let mut rows = Vec::new();
        let mut left_out = 0;
        for path in &self.answers {
            if let Err(why) = grade(path, &labs, &mut rows) {
                let path = path.display();
                output::error(&format!("cannot grade {path}: {why:#}; it is left out"));
                left_out += 1;
            }
        }
        if left_out == self.answers.len() {
            return Ok(Exit::Usage);
        }
        output::print(&match self.format {
            Format::Json => serde_json::to_string_pretty(&rows)? + "\n",
            Format::Text => sheet(&rows),
        })?;
        Ok(Exit::Good)
    }
}

/// Adds the rows of one file, and prints each student's score as it is known.
///
/// # Errors
/// Nothing in the file can be graded.
fn grade(path: &Path, labs: &Labs, rows: &mut Vec<Row>) -> anyhow::Result<()> {
    let Class {
        hand_ins,
        mut problems,
    } = hand_in::read(path)?;
    let students = students(hand_ins, labs, &mut problems);
    ensure!(
        problems.is_empty() || !students.is_empty(),
        problems.join("; ")
    );
    let left_out = |why: &str| output::error(&format!("{}, {why}", path.display()));
    problems
        .iter()
        .for_each(|it| left_out(&format!("{it}; it is left out")));
    for mut student in students {
        if student.lab.ticket.is_some() {
            student.grade_ticket();
        } else {
            let mut session = sim::open(student.lab.clone(), Options::new(student.seed))?;
            let report = lab_player::play_lesson(&mut session, student.seed, &mut student);
            student.doubt_after_failure(&report.steps);
        }
        student.unused().for_each(|it| left_out(&it));
        let own = &student.rows;
        if own.is_empty() {
            continue;
        }
        if rows.windows(own.len()).any(|it| it == own) {
            let name = student.name.escape_debug();
            let lab = &student.lab.name;
            left_out(&format!(
                "{name} has handed in the same for {lab} before; it counts once"
            ));
            continue;
        }
        output::error_text(&student.score());
        rows.extend(student.rows);
    }
    Ok(())
}

/// Groups hand-ins into one [`Student`] for each person, lesson and seed. Names that differ only in
/// letter case or spacing are the same person.
fn students<'a>(
    hand_ins: Vec<HandIn>,
    labs: &'a Labs,
    problems: &mut Vec<String>,
) -> Vec<Student<'a>> {
    let mut all = Vec::new();
    let mut places = BTreeMap::new();
    for hand_in in hand_ins {
        let place = place(&hand_in.name, hand_in.answers.first().and_then(|it| it.row));
        let found = labs.find(&hand_in);
        let Ok((lab, seed)) = found.inspect_err(|why| problems.push(format!("{place}: {why:#}")))
        else {
            continue;
        };
        let whose = (folded(&hand_in.name), &lab.name, seed);
        let at = *places.entry(whose).or_insert_with(|| {
            all.push(Student::new(hand_in.name, lab, seed));
            all.len() - 1
        });
        all[at].left.extend(hand_in.answers);
        (all[at].history, all[at].help) = (hand_in.history, hand_in.help);
    }
    all
}

/// Returns the location for a message: the line of a table, or else the student's name.
fn place(name: &str, row: Option<usize>) -> String {
    row.map_or(name.escape_debug().to_string(), |it| format!("line {it}"))
}

/// The labs that answers may refer to.
struct Labs {
    own: Vec<Lab>,
    lessons: Vec<Lab>,
}

impl Labs {
    /// Returns the lab and the seed of a hand-in.
    fn find(&self, hand_in: &HandIn) -> anyhow::Result<(&Lab, u64)> {
        let wanted = &hand_in.lab;
        let mut all = self.own.iter().chain(&self.lessons);
        let course = self
            .lessons
            .get(..course::LESSONS.len())
            .unwrap_or_default();
        let numbered = || course.get(number(wanted)?.checked_sub(1)?);
        let lab = all.find(|it| it.name.eq_ignore_ascii_case(wanted));
        let lab = lab.or_else(numbered).with_context(|| {
            format!("no lesson and no --lab is called {wanted:?}; `looksalive lessons` lists them")
        })?;
        let seed = hand_in.seed.as_deref().map(str::parse).transpose();
        Ok((
            lab,
            run::seed(lab, seed.context("its seed is not a number")?),
        ))
    }
}

/// Parses the number of a lesson or question, also as `Q3`, `Lesson 3`, `03` or `3.`.
fn number(text: &str) -> Option<usize> {
    let text = folded(text);
    let bare = ["lesson", "question", "q"]
        .iter()
        .find_map(|it| text.strip_prefix(it));
    bare.unwrap_or(&text)
        .trim_matches([' ', '.', '#'])
        .parse()
        .ok()
}

/// A [`Pupil`] that replays a student's handed-in answers, and records their grades.
struct Student<'a> {
    name: String,
    lab: &'a Lab,
    seed: u64,
    /// Answers whose question has not been asked yet.
    left: Vec<Given>,
    history: Vec<Done>,
    help: Help,
    /// The questions that were asked and are not graded yet. For a task, which is answered with
    /// commands, the entry also has the outcome of those commands.
    open: Vec<(String, Option<Result<Outcome, String>>)>,
    rows: Vec<Row>,
}

impl<'a> Student<'a> {
    fn new(name: String, lab: &'a Lab, seed: u64) -> Self {
        Self {
            name,
            lab,
            seed,
            left: Vec::new(),
            history: Vec::new(),
            help: Help::default(),
            open: Vec::new(),
            rows: Vec::new(),
        }
    }

    /// Returns a message for each answer that fits no question.
    fn unused(&self) -> impl Iterator<Item = String> {
        self.left.iter().map(|Given { question, row, .. }| {
            let place = place(&self.name, *row);
            let lesson = &self.lab.name;
            format!(
                "{place} is left out: {lesson} does not ask {question:?}, or it was answered before"
            )
        })
    }

    /// Leaves the answers to the trainer that were graded after the lab had gone wrong.
    fn doubt_after_failure(&mut self, steps: &[Step]) {
        let is_question = |step: &&Step| step.step == StepType::Ask;
        let is_bad = |step: &&Step| step.verdict.is_problem();
        let Some(bad) = steps.iter().find(|step| is_bad(step) && !is_question(step)) else {
            return;
        };
        let earlier = steps.iter().filter(|step| step.until.0 < bad.until.0);
        let later = self
            .rows
            .iter_mut()
            .skip(earlier.filter(is_question).count());
        let detail = bad.detail.as_deref().unwrap_or_default();
        for row in later.filter(|row| row.given.is_some()) {
            row.reason = Some(format!("the lab fails in {}: {detail}", bad.place()));
            row.right = false;
            row.review = true;
        }
    }

    /// Replays the student's actions, and adds one row with the result of the ticket's test. A
    /// ticket that was only opened has none.
    fn grade_ticket(&mut self) {
        let has_had_help = self.help.hints > Some(0) || self.help.revealed == Some(true);
        if self.history.is_empty() && !has_had_help {
            return;
        }
        let given = Vec::from_iter(self.history.iter().map(|it| it.text.as_str())).join("; ");
        let acts = self.history.iter().map(|it| it.act.clone()).collect();
        let grade = page::manager::grade(&self.lab.text, self.seed, acts);
        self.rows.push(Row {
            name: self.name.clone(),
            lesson: self.lab.name.clone(),
            question: self.lab.about.title.clone().unwrap_or_default(),
            given: Some(given),
            answer: grade
                .as_ref()
                .map(|it| it.cause.clone())
                .unwrap_or_default(),
            right: grade.as_ref().is_ok_and(|it| it.failure.is_none()),
            review: grade.is_err(),
            help: self.help,
            reason: Some(grade.map_or_else(
                |why| why,
                |it| Vec::from_iter(it.failure.into_iter().chain(it.harm)).join("; "),
            )),
        });
    }

    fn score(&self) -> String {
        let count = |is: fn(&&Row) -> bool| self.rows.iter().filter(is).count();
        let review = match count(|it| it.review) {
            0 => String::new(),
            open => format!(", {open} to review"),
        };
        let name = self.name.escape_debug();
        let right = count(|it| it.right);
        let hints = match self.help.hints {
            None | Some(0) => String::new(),
            Some(1) => ", 1 hint".to_owned(),
            Some(count) => format!(", {count} hints"),
        };
        let revealed = match self.help.revealed {
            Some(true) => ", the cause was shown",
            _ => "",
        };
        format!(
            "{name}, {}: {right} of {}{review}{hints}{revealed}\n",
            self.lab.name,
            self.rows.len()
        )
    }
}

impl Pupil for Student<'_> {
    fn ask(&mut self, asking: &PosedQuestion<'_>) -> Option<String> {
        self.open.push((asking.text.to_owned(), None));
        let own = self.rows.len() + self.open.len();
        let text = folded(asking.text);
        let is_built_in = course::LESSONS.contains(&self.lab.text.as_str());
        let released = course::released_question(&self.lab.name, own).filter(|_| is_built_in);
        let former = released
            .into_iter()
            .flat_map(|(_, texts)| texts)
            .map(folded);
        let texts: Vec<String> = former.chain([text]).collect();
        let is_meant =
            |it: &Given| texts.contains(&folded(&it.question)) || number(&it.question) == Some(own);
        let place = self.left.iter().position(is_meant)?;
        self.left.remove(place).given
    }

    fn attempt(&mut self, asking: &PosedQuestion<'_>, question: Position) -> Option<Attempt> {
        let commands = self.ask(asking)?;
        let outcome = task::attempt(self.lab, self.seed, question, &commands);
        let is_done = outcome.as_ref().is_ok_and(|it| it.is_done);
        self.open.last_mut()?.1 = Some(outcome);
        Some(Attempt { commands, is_done })
    }

    fn receive_grade(&mut self, answered: &Answered, explain: Option<&str>) {
        let (question, outcome) = self.open.pop().unwrap_or_default();
        let review = answered.undecided || matches!(outcome, Some(Err(_)));
        let why_not = outcome.and_then(|it| match it {
            Ok(outcome) => (!outcome.is_done).then(|| outcome.why_not.join("; ")),
            Err(why) => why.lines().next().map(str::to_owned),
        });
        let why_not =
            why_not.map(|why| format!("Not done: {why}. {}", explain.unwrap_or_default()));
        self.rows.push(Row {
            name: self.name.clone(),
            lesson: self.lab.name.clone(),
            question,
            given: answered.given.clone(),
            answer: answered.answer.clone(),
            right: answered.right == Some(true),
            review,
            help: Help::default(),
            reason: why_not.or(explain.map(str::to_owned)),
        });
    }
}

fn sheet(rows: &[Row]) -> String {
    let mut text = "name,lesson,question,given,answer,right,reason,hints,revealed\r\n".to_owned();
    for row in rows {
        let right = match (row.right, row.review) {
            (true, _) => "yes",
            (_, true) => "review",
            _ => "no",
        };
        let hints = row.help.hints.map(|it| it.to_string()).unwrap_or_default();
        let revealed = row.help.revealed.map(|it| if it { "yes" } else { "no" });
        let cells = [
            row.name.as_str(),
            row.lesson.as_str(),
            row.question.as_str(),
            row.given.as_deref().unwrap_or_default(),
            row.answer.as_str(),
            right,
            row.reason.as_deref().unwrap_or_default(),
            &hints,
            revealed.unwrap_or_default(),
        ];
        text.push_str(&csv::line(&cells));
    }
    // Without a byte order mark, Excel reads the file in the computer's code page.
    if !text.is_ascii() {
        text.insert(0, '\u{feff}');
    }
    text
}
