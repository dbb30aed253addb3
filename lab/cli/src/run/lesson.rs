//! `looksalive run --ask`: a lab as a lesson. Questions go to standard output before their step is
//! played, answers come from standard input, one a line.

use std::fmt::Write;
use std::io::{self, BufRead, IsTerminal};

use file::Position;
use file::model::{About, Lab, Step as LabStep, StepKind};
use page::task::{self, Outcome};
use play::report::{RunReport, Step};
use play::{Answered, Asking, Attempt, Pupil};

use crate::output;

/// Who sits at the terminal, or a file of answers.
#[derive(Debug)]
pub(super) struct Reader {
    /// What tasks are tried on.
    lab: Lab,
    seed: u64,
    /// The last question asked for a task.
    was_task: bool,
    /// Why standard output could not be written.
    failure: Option<io::Error>,
}

/// How commands are given.
const COMMANDS_HINT: &str =
    "  Type cmdlets or steps of a lab file, one a line; an empty line gives up.
  do: online, group: GROUP   also offline, and move with to: NODE
  do: start, node: NODE      also stop, drain, resume; start takes force-quorum: true
";

impl Reader {
    /// Tells what the lab is about.
    pub(super) fn begin(lab: Lab, seed: u64) -> Self {
        let text = format!(
            "{}\n{}{}",
            heading(&lab),
            about(&lab.about),
            introduction(&lab)
        );
        let failure = output::print(&text).err();
        Self {
            lab,
            seed,
            was_task: false,
            failure,
        }
    }

    /// What went wrong with standard output meanwhile.
    pub(super) fn end(self) -> io::Result<()> {
        self.failure.map_or(Ok(()), Err)
    }

    fn say(&mut self, text: &str) {
        if self.failure.is_none() {
            self.failure = output::print(text).err();
        }
    }

    fn put(&mut self, asking: &Asking<'_>) {
        let mut text = String::from("\n");
        if let Some(step) = asking.step {
            let _ = writeln!(text, "{step}");
        }
        for line in &asking.ahead {
            let _ = writeln!(text, "  {line}");
        }
        // Files of answers need no picture.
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

    /// The next line that does not ask for the hint.
    fn listen(&mut self, asking: &Asking<'_>) -> Option<String> {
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
    fn ask(&mut self, asking: &Asking<'_>) -> Option<String> {
        self.was_task = false;
        self.put(asking);
        self.listen(asking)
    }

    fn attempt(&mut self, asking: &Asking<'_>, question: Position) -> Option<Attempt> {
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

    fn hear(&mut self, answered: &Answered, explain: Option<&str>) {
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

/// A line of standard input, unless it is empty.
fn answer() -> Option<String> {
    let mut line = String::new();
    let read = io::stdin().lock().read_line(&mut line);
    let answered = read.is_ok_and(|bytes| bytes > 0) && !line.trim().is_empty();
    answered.then(|| line.trim().to_owned())
}

fn heading(lab: &Lab) -> &str {
    lab.about.title.as_deref().unwrap_or(&lab.name)
}

/// Level and objectives, for people; nothing where the file gives none.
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

/// What the steps before the first question explain.
fn introduction(lab: &Lab) -> String {
    let steps = lab.scenario.iter();
    let before = steps.take_while(|it| !has_question(std::slice::from_ref(it)));
    let texts = before.filter_map(|it| it.explain.as_deref());
    texts.flat_map(|it| ["\n", it, "\n"]).collect()
}

/// Whether a lab has a question; says so if it has none.
pub(crate) fn asks(lab: &Lab) -> bool {
    let asks = has_question(&lab.scenario);
    if !asks {
        output::error("this lab asks nothing; questions stand in its steps as `ask`");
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

/// The score, and whether the lab itself did what its file expects.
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

/// What became of a question, on a line of the report.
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
