//! The interactive debugger of `replay`: moves forward and back through a run on typed commands.
//!
//! The run is recorded on a *tape*, with one *look* (the new timeline lines and violations) for
//! each change of the simulated world.

use std::io::{self, BufRead, IsTerminal};
use std::time::Duration;

use anyhow::{Context, anyhow, bail};
use base::Timestamp;
use page::task::braced;

use super::again::{Run, Typed};
use super::tape::{Tape, millis};
use crate::arguments::units;
use crate::terminal::exit::Exit;
use crate::terminal::output;

/// The list of debugger commands in `--help`.
pub(crate) const HELP: &str = "\
Commands while stepping:
  s [N], r [N]  one or N steps on, or back
  c             on to the next stop
  t TIME        to exactly that moment, later or earlier
  b TEXT        stop when the timeline has that text
  p [SUBJECT]   the state of the lab, or of a node, group, resource or disk
  d             what changed since the last stop
  f FAULT       break something now, for example f node: n1, do: power-off
  o ACTION      run a command now, for example o do: move, group: app
  u             undo the last f or o
  q             end";

/// How many timeline lines are shown at a breakpoint without `--step`.
const LINES_SHOWN: usize = 20;
/// The offset that puts an added fault or action after all events of the current moment.
const JUST_AFTER: Duration = Duration::from_nanos(1);

/// The state of the debugger.
pub(super) struct Stepper {
    run: Run,
    tape: Tape,
    /// The undo stack: the run, its tape and the time before each added fault or action.
    earlier: Vec<(Run, Tape, Timestamp)>,
    breaks: Vec<String>,
    /// The index of the latest look at or before `now`.
    place: usize,
    now: Timestamp,
    /// The index of the look at the previous stop.
    before: usize,
    has_ended: bool,
}

impl Stepper {
    /// Starts at the beginning of a run. Unless `asks` (`--step`), records only to the first stop.
    pub(super) fn new(run: Run, breaks: &[String], asks: bool) -> anyhow::Result<Self> {
        let breaks: Vec<String> = breaks.iter().map(|text| text.to_lowercase()).collect();
        Ok(Self {
            tape: Tape::of(&run, |look| asks || !look.is_stop(&breaks))?,
            run,
            earlier: Vec::new(),
            breaks,
            place: 0,
            now: Timestamp::ZERO,
            before: 0,
            has_ended: false,
        })
    }

    /// Prints the first breakpoint or violation, the lines before it, and the state there.
    pub(super) fn seek(self) -> anyhow::Result<Exit> {
        let looks = &self.tape.looks;
        if let Some(stop) = looks.last().filter(|it| it.is_stop(&self.breaks)) {
            let lines: Vec<_> = looks.iter().flat_map(|it| &it.lines).collect();
            let left_out = lines.len().saturating_sub(LINES_SHOWN);
            lines
                .into_iter()
                .skip(left_out)
                .chain(&stop.broken)
                .for_each(|line| say(line));
            say(&format!("\nat {}:", millis(stop.at)));
            say(self.run.snapshot(self.tape.last())?.to_string().trim_end());
        }
        self.print_failure();
        Ok(self.exit(&self.breaks))
    }

    /// Executes commands from standard input until `q` or the end of input.
    pub(super) fn run_interactively(mut self) -> anyhow::Result<Exit> {
        let breaks = self.breaks.clone();
        let first = self.tape.steps().next().unwrap_or_default();
        self.print_lines(0, first);
        self.set_position(first, self.tape.time_of(first));
        while let Some(line) = ask(self.now).filter(|line| line != "q") {
            let (word, rest) = line.split_once(' ').unwrap_or((line.as_str(), ""));
            if let Err(why) = self.execute(word, rest.trim()) {
                say(why.to_string().trim_end());
            }
        }
        Ok(if self.has_ended {
            self.exit(&breaks)
        } else {
            Exit::Good
        })
    }

    fn execute(&mut self, word: &str, rest: &str) -> anyhow::Result<()> {
        let count = rest.parse().unwrap_or(1_usize).max(1);
        match word {
            "" | "s" => self.step(count),
            "r" => self.step_back(count),
            "c" => self.go_on(self.tape.last(), None),
            "t" => self.go_to(rest)?,
            "b" if !rest.is_empty() => self.breaks.push(rest.to_lowercase()),
            "p" => self.picture(rest)?,
            "d" => differences(&self.run, self.before, self.place)?,
            "f" if !rest.is_empty() => self.act(&Typed::Fault(braced(rest)))?,
            "o" if !rest.is_empty() => self.act(&Typed::Action(braced(rest)))?,
            "u" => self.undo()?,
            _ => say(HELP),
        }
        Ok(())
    }

    fn step(&mut self, count: usize) {
        let to = self
            .tape
            .steps()
            .filter(|it| *it > self.place)
            .nth(count - 1);
        let to = to.unwrap_or(self.tape.last());
        let to = self.stop_until(to).unwrap_or(to);
        self.print_lines(self.place + 1, to);
        self.set_position(to, self.tape.time_of(to));
    }

    fn step_back(&mut self, count: usize) {
        let is_before = |it: &usize| *it < self.place || self.tape.time_of(*it) < self.now;
        let to = self.tape.steps().filter(is_before).nth_back(count - 1);
        let to = to.unwrap_or_default();
        self.print_lines(to, to);
        self.set_position(to, self.tape.time_of(to));
    }

    fn go_to(&mut self, time: &str) -> anyhow::Result<()> {
        let time = units::duration(time).map_err(|why| anyhow!("{why}, for example t 12s"))?;
        let end = self.tape.time_of(self.tape.last());
        let time = Timestamp::ZERO + time.min(end.since(Timestamp::ZERO));
        self.go_on(self.tape.place_at(time), Some(time));
        say(&format!("at {}", millis(self.now)));
        Ok(())
    }

    /// Moves to the look `to`, or to `time` after it; stops early at a breakpoint or violation.
    fn go_on(&mut self, to: usize, time: Option<Timestamp>) {
        let stop = self.stop_until(to).inspect(|it| self.print_lines(*it, *it));
        let (to, time) = stop.map_or((to, time), |stop| (stop, None));
        self.set_position(to, time.unwrap_or(self.tape.time_of(to)));
    }

    fn stop_until(&self, to: usize) -> Option<usize> {
        let looks = self.tape.looks.iter().enumerate().take(to + 1);
        let stop = looks
            .skip(self.place + 1)
            .find(|(_, it)| it.is_stop(&self.breaks));
        stop.map(|(place, _)| place)
    }

    fn set_position(&mut self, place: usize, now: Timestamp) {
        (self.before, self.place, self.now) = (self.place, place, now);
        if place == self.tape.last() {
            self.has_ended = true;
            self.print_failure();
            say("the run is over; r and t go back, q ends");
        }
    }

    fn picture(&self, subject: &str) -> anyhow::Result<()> {
        let snapshot = self.run.snapshot(self.place)?;
        match snapshot.about(subject).as_slice() {
            _ if subject.is_empty() => say(snapshot.to_string().trim_end()),
            [] => bail!("there is nothing called {subject}"),
            rows => say(&rows.join("\n")),
        }
        Ok(())
    }

    /// Adds a fault or action at the current time and records the changed run.
    fn act(&mut self, what: &Typed) -> anyhow::Result<()> {
        let at = self.now + JUST_AFTER;
        let run = self.run.with(what, at)?;
        let tape = Tape::of(&run, |_| true)?;
        if let Some(why) = &tape.end.refusal {
            bail!("nothing was done: {why}");
        }
        let run = std::mem::replace(&mut self.run, run);
        let tape = std::mem::replace(&mut self.tape, tape);
        self.earlier.push((run, tape, self.now));
        self.has_ended = false;
        self.place = self.tape.place_at(self.now);
        self.step(1);
        Ok(())
    }

    fn undo(&mut self) -> anyhow::Result<()> {
        (self.run, self.tape, self.now) =
            self.earlier.pop().context("there is no f or o to undo")?;
        self.place = self.tape.place_at(self.now);
        (self.before, self.has_ended) = (self.place, false);
        say(&format!("at {}", millis(self.now)));
        Ok(())
    }

    fn print_lines(&self, from: usize, to: usize) {
        let looks = self.tape.looks.iter().take(to + 1).skip(from);
        looks
            .flat_map(|it| it.lines.iter().chain(&it.broken))
            .for_each(|line| say(line));
    }

    fn print_failure(&self) {
        if let Some(failure) = &self.tape.end.failure {
            say(&format!("failed: {failure}"));
        }
    }

    /// Returns the exit code; it is inconclusive if `breaks` were given and the run never stopped.
    fn exit(&self, breaks: &[String]) -> Exit {
        if self.tape.has_crashed {
            return Exit::Bug;
        }
        if !breaks.is_empty() && !self.tape.looks.iter().any(|it| it.is_stop(breaks)) {
            say("no line of the timeline contains that");
            return Exit::Inconclusive;
        }
        self.tape
            .end
            .failure
            .as_ref()
            .map_or(Exit::Good, |_| Exit::Failed)
    }
}

/// Prints the differences between the states at two looks, given by their indexes.
pub(super) fn differences(run: &Run, from: usize, to: usize) -> anyhow::Result<()> {
    match run
        .snapshot(to)?
        .changes_since(&run.snapshot(from)?)
        .as_slice()
    {
        [] => say("nothing differs"),
        changes => say(&changes.join("\n")),
    }
    Ok(())
}

fn ask(now: Timestamp) -> Option<String> {
    if io::stdin().is_terminal() {
        output::error_text(&format!("{} > ", millis(now)));
    }
    let mut line = String::new();
    match io::stdin().lock().read_line(&mut line) {
        Ok(0) | Err(_) => None,
        Ok(_) => Some(line.trim().to_owned()),
    }
}

fn say(line: &str) {
    // Ignore a closed pipe.
    let _gone = output::print(&format!("{line}\n"));
}
