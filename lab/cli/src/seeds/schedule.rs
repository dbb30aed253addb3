//! Generates the schedule of a seed: its random faults for a lab of real processes, numbered so
//! that `looksalive shrink` can omit any.
//!
//! All faults are drawn before the run, so a seed always gives the same schedule regardless of real
//! timing.

mod rounds;

use std::fmt;
use std::time::Duration;

use base::Timestamp;
use lab_backend::Backend;
use lab_file::model::{Lab, RandomFaults, Step, StepKind};
use lab_file::position::Position;
use lab_session::session::DrawnFault;

/// The file name that reports show for generated steps; the line number is the fault's number.
const FILE: &str = "schedule";
/// The default duration of fault injection.
const LENGTH: Duration = Duration::from_secs(120);
/// How long a shrunk `random` step goes on after the last of its remaining faults has healed, in
/// addition to the failure detection time.
const TAIL: Duration = Duration::from_secs(8);

/// A lab whose scenario has the faults of one seed.
#[derive(Debug)]
pub(crate) struct Schedule {
    pub(crate) lab: Lab,
    seed: u64,
    /// The faults that were not omitted: the number of each, from one, and its line in the printed
    /// schedule.
    faults: Vec<(usize, String)>,
}

impl Schedule {
    /// Draws the faults from the lab's `random` steps if it has any, else as [`rounds`]. If `only`
    /// is given, keeps only the faults with those numbers.
    pub(crate) fn draw(
        lab: &Lab,
        (seed, length): (u64, Option<Duration>),
        only: Option<&[usize]>,
    ) -> anyhow::Result<Self> {
        let mut drawer = Drawer {
            session: sim::open(lab.clone(), sim::Options::new(seed))?,
            file: u16::try_from(lab.included.len() + 1)?,
            only,
            drawn: 0,
            faults: Vec::new(),
        };
        let mut lab = lab.clone();
        if first_random(&lab.scenario).is_some() {
            lab.scenario
                .iter_mut()
                .for_each(|it| drawer.expand(it, length));
        } else {
            rounds::replace_scenario(&mut lab, &mut drawer, seed, length.unwrap_or(LENGTH));
        }
        lab.included.push(FILE.to_owned());
        let faults = drawer.faults;
        Ok(Self { lab, seed, faults })
    }

    /// Returns the value of `--for` in the commands that replay a seed. Returns `None` if no length
    /// is `given` and the scenario's `random` step has no seed of its own: the run's seed then
    /// reproduces the faults without `--for`.
    pub(crate) fn length(lab: &Lab, given: Option<Duration>) -> Option<Duration> {
        given.or(match first_random(&lab.scenario) {
            Some(random) => random.seed.map(|_| random.lasts),
            None => Some(LENGTH),
        })
    }

    /// Returns the numbers of the schedule's faults.
    pub(crate) fn numbers(&self) -> Vec<usize> {
        self.faults.iter().map(|(number, ..)| *number).collect()
    }

    /// Returns the number of the fault to which a step of a report belongs.
    pub(crate) fn number_at(step: &lab_report::report::Step) -> Option<usize> {
        let is_drawn = step.file.as_deref() == Some(FILE) && step.line > 0;
        usize::try_from(step.line).ok().filter(|_| is_drawn)
    }
}

impl fmt::Display for Schedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "seed {}: schedule of {}", self.seed, self.lab.name)?;
        let mut faults = self.faults.iter();
        faults.try_for_each(|(number, line)| writeln!(f, "{number:>4}  {line}"))
    }
}

fn first_random(steps: &[Step]) -> Option<&RandomFaults> {
    steps.iter().find_map(|step| match &step.kind {
        StepKind::Random(random) => Some(random),
        other => first_random(other.inner()),
    })
}

struct Drawer<'a> {
    /// A fault-free simulation of the lab, which supplies the names and the clock for drawing.
    session: sim::Session,
    /// The number of [`FILE`] among the lab's files.
    file: u16,
    only: Option<&'a [usize]>,
    /// How many faults were drawn, including omitted ones.
    drawn: usize,
    faults: Vec<(usize, String)>,
}

impl Drawer<'_> {
    /// Assigns the next number to a fault, and returns whether the fault is kept.
    fn keeps(&mut self, line: String) -> bool {
        self.drawn += 1;
        let is_kept = self.only.is_none_or(|it| it.contains(&self.drawn));
        self.faults.extend(is_kept.then_some((self.drawn, line)));
        is_kept
    }

    /// Returns the position of the steps that belong to the latest fault.
    fn position(&self) -> Position {
        Position {
            file: self.file,
            line: u32::try_from(self.drawn).unwrap_or(u32::MAX),
            column: 1,
        }
    }

    /// Creates a step that belongs to the latest fault.
    fn step(&self, text: &str, mut kind: StepKind) -> Step {
        let position = self.position();
        if let StepKind::Fault(fault) = &mut kind {
            fault.position = position;
        }
        Step {
            by: None,
            name: None,
            position,
            text: text.to_owned(),
            explain: None,
            backends: lab_file::model::Backends::default(),
            kind,
        }
    }

    fn wait(&self, time: Duration) -> Step {
        self.step("", StepKind::Run(time))
    }

    /// Replaces the `random` steps within a step with the faults that they draw.
    fn expand(&mut self, step: &mut Step, length: Option<Duration>) {
        match &mut step.kind {
            StepKind::Random(random) => {
                random.lasts = length.unwrap_or(random.lasts);
                random.seed = None;
                step.kind = StepKind::Serial(self.steps_of(random));
            }
            StepKind::Repeat { times, steps } if first_random(steps).is_some() => {
                let rounds = (0..*times).flat_map(|_| steps.iter().cloned());
                step.kind = StepKind::Serial(rounds.collect());
                self.expand(step, length);
            }
            StepKind::Serial(steps)
            | StepKind::Parallel(steps)
            | StepKind::When { steps, .. }
            | StepKind::Ask { steps, .. } => {
                steps.iter_mut().for_each(|it| self.expand(it, length))
            }
            _ => {}
        }
    }

    /// Returns the steps for the kept faults of a `random` step, with the waits between them.
    fn steps_of(&mut self, random: &RandomFaults) -> Vec<Step> {
        let now = |session: &sim::Session| -> Timestamp { session.world().now() };
        let began = now(&self.session);
        let mut steps = Vec::new();
        let mut last = began;
        let mut healed = began;
        let mut drawing = self.session.begin_drawing(random);
        while !drawing.is_over(now(&self.session)) {
            self.session.run_to(drawing.deadline());
            let at = now(&self.session);
            let due = drawing.is_due(at);
            let drawn = due.then(|| self.session.draw_fault(random, &mut drawing));
            let Some(DrawnFault {
                fault: Ok(fault),
                text,
                ..
            }) = drawn.flatten()
            else {
                continue;
            };
            let seconds = at.since(began).as_secs_f64();
            if self.keeps(format!("{seconds:>8.3} s  fault: {text}")) {
                healed = healed.max(at + fault.heal_after.unwrap_or_default());
                steps.push(self.wait(at.since(last)));
                steps.push(self.step(&text, StepKind::Fault(fault)));
                last = at;
            }
        }
        let tail = TAIL + self.session.world().plan.detection_max;
        let end = self.only.map_or(Timestamp::NEVER, |_| healed + tail);
        steps.push(self.wait(end.min(now(&self.session)).since(last)));
        steps
    }
}

#[cfg(test)]
mod tests;
