//! `looksalive run --ask`: a lab as a lesson. Questions go to standard output before their step is
//! played, answers come from standard input, one a line.
//!
//! A *task* is a question that is answered with commands, which are then simulated.

use std::fmt::Write;
use std::io::{self, BufRead, IsTerminal};

use lab_file::Position;
use lab_file::model::{About, Lab, Step as LabStep, StepKind};
use lab_player::{Attempt, PosedQuestion, Pupil};
use lab_report::report::{Answered, RunReport, Step};
use page::task::{self, Outcome};

use crate::terminal::output;

/// The learner, who reads questions on standard output and answers on standard input.
#[derive(Debug)]
pub(super) struct Reader {
    /// The lab on which attempts at tasks are simulated.
    lab: Lab,
    seed: u64,
    /// Whether the last question was a task.
    was_task: bool,
    /// Why standard output could not be written.
    failure: Option<io::Error>,
}

/// The hint that explains how to type the commands of a task.
const COMMANDS_HINT: &str =
    "  Type cmdlets or steps of a lab file, one a line; an empty line gives up.
  do: online, group: GROUP   also offline, and move with to: NODE
  do: start, node: NODE      also stop, drain, resume; start takes force-quorum: true
";

impl Reader {
    /// Prints the lab's title, objectives and introduction.
    pub(super) fn begin(lab: Lab, seed: u64) -> Self {
        let text = format!(
            "{}\n{}{}",
            heading(&lab),
            about(&lab.about),
            introduction(&lab)
        );
        let failure = output::print_text(&text).err();
        Self {
            lab,
            seed,
            was_task: false,
            failure,
        }
    }

    /// Returns the first error in writing to standard output, if any.
    pub(super) fn end(self) -> io::Result<()> {
        self.failure.map_or(Ok(()), Err)
    }

    fn say(&mut self, text: &str) {
        if self.failure.is_none() {
            self.failure = output::print_text(text).err();
        }
    }

    fn put(&mut self, asking: &PosedQuestion<'_>) {
        let mut text = String::from("\n");
        if let Some(step) = asking.step {
            let _ = writeln!(text, "{step}");
        }
        for line in &asking.ahead {
            let _ = writeln!(text, "  {line}");
        }
        // The picture of the cluster is printed only on a terminal.
        let watched = io::stdout().is_terminal();
        for line in asking.picture.iter().filter(|_| watched) {
            let _ = writeln!(text, "  | {line}");
        }
        let _ = writeln!(text, "{}", asking.text);
        if watched && !asking.options.is_empty() {
            let _ = writeln!(text, "  one of: {}", asking.options.join("; "));
        }
        if watched && asking.hint.is_some() {
            text.push_str("  ? is a hint\n");
        }
        self.say(&text);
    }

    /// Reads an answer, printing the hint whenever the input is `?`.
    fn listen(&mut self, asking: &PosedQuestion<'_>) -> Option<String> {
        loop {
            self.say("> ");
            let line = answer()?;
            if line != "?" {
                return Some(line);
            }
            let hint = asking.hint.unwrap_or("There is no hint for this one.");
            self.say(&format!("{hint}\n"));
        }
    }

    fn tell(&mut self, outcome: &Outcome) {
        for line in &outcome.picture {
            self.say(&format!("  | {line}\n"));
        }
        if !outcome.is_done {
            self.say(&format!("Not yet: {}\n", outcome.why_not.join("; ")));
        }
    }
}

impl Pupil for Reader {
    fn ask(&mut self, asking: &PosedQuestion<'_>) -> Option<String> {
        self.was_task = false;
        self.put(asking);
        self.listen(asking)
    }

    fn attempt(&mut self, asking: &PosedQuestion<'_>, question: Position) -> Option<Attempt> {
        self.was_task = true;
        self.put(asking);
        self.say(COMMANDS_HINT);
        let mut last: Option<Attempt> = None;
        while last.as_ref().is_none_or(|it| !it.is_done)
            && let Some(command) = self.listen(asking)
        {
            let before = last.as_ref().map(|it| format!("{}; ", it.commands));
            let commands = before.unwrap_or_default() + &command;
            match task::attempt(&self.lab, self.seed, question, &commands) {
                Ok(outcome) => {
                    self.tell(&outcome);
                    let is_done = outcome.is_done;
                    last = Some(Attempt { commands, is_done });
                }
                Err(why) => self.say(&format!("{}\n", why.trim_end())),
            }
        }
        last
    }

    fn receive_grade(&mut self, answered: &Answered, explain: Option<&str>) {
        let verdict = match answered.right {
            Some(true) if self.was_task => "Done. The lesson goes on with",
            _ if self.was_task => "Not done. One way is",
            Some(true) => "Right",
            _ if answered.undecided => "Not understood, the answer is",
            Some(false) => "Wrong, the answer is",
            None => "No answer",
        };
        let mut text = format!("{verdict}: {}\n", answered.answer);
        if let Some(explain) = explain {
            let _ = writeln!(text, "{explain}");
        }
        self.say(&text);
    }
}

/// Reads a line of standard input; `None` if it is empty.
fn answer() -> Option<String> {
    let mut line = String::new();
    let read = io::stdin().lock().read_line(&mut line);
    let answered = read.is_ok_and(|bytes| bytes > 0) && !line.trim().is_empty();
    answered.then(|| line.trim().to_owned())
}

fn heading(lab: &Lab) -> &str {
    lab.about.title.as_deref().unwrap_or(&lab.name)
}

/// Formats the lab's level and objectives, if it has any.
fn about(about: &About) -> String {
    let mut text = String::new();
    if let Some(level) = about.level {
        let _ = writeln!(text, "  level: {}", level.label());
    }
    for objective in &about.objectives {
        let _ = writeln!(text, "  learn: {objective}");
    }
    text
}

/// Returns the `explain` texts of the steps before the first question.
fn introduction(lab: &Lab) -> String {
    let steps = lab.scenario.iter();
    let before = steps.take_while(|it| !has_question(std::slice::from_ref(it)));
    let texts = before.filter_map(|it| it.explain.as_deref());
    texts.flat_map(|it| ["\n", it, "\n"]).collect()
}

/// Returns whether a lab has a question, and prints an error if not.
pub(crate) fn asks(lab: &Lab) -> bool {
    let asks = has_question(&lab.scenario);
    if !asks {
        output::error("this lab has no questions; add them to its steps with `ask`");
    }
    asks
}

fn has_question(steps: &[LabStep]) -> bool {
    steps.iter().any(|step| match &step.kind {
        StepKind::Ask { .. } => true,
        StepKind::Serial(steps)
        | StepKind::Parallel(steps)
        | StepKind::Repeat { steps, .. }
        | StepKind::When { steps, .. } => has_question(steps),
        _ => false,
    })
}

/// Formats the score and the verdict of the lab's own expectations.
pub(crate) fn score(run: &RunReport) -> String {
    let asked = || run.steps.iter().filter_map(|step| step.answer.as_ref());
    let right = asked().filter(|it| it.right == Some(true)).count();
    let verdict = run.verdict.label();
    format!(
        "\nscore: {right} of {}\nlab: {verdict}, release {}, seed {}\n",
        asked().count(),
        run.generation,
        run.seed
    )
}

/// Formats the correct and the given answer to a step's question, for the report.
pub(super) fn line(step: &Step) -> Option<String> {
    let answered = step.answer.as_ref()?;
    let printed = match (&answered.given, answered.right) {
        (Some(given), Some(true)) => format!("; `{given}` is right"),
        (Some(given), _) if answered.undecided => format!("; `{given}` was not understood"),
        (Some(given), _) => format!("; `{given}` is wrong"),
        (None, _) => String::new(),
    };
    Some(format!("answer: {}{printed}", answered.answer))
}
