//! A page's request for a run: a lab, a seed, and the user's actions during the run.

use std::time::Duration;

use base::Timestamp;
use lab_backend::Backend;
use lab_file::model::{Lab, Seed};
use serde::Deserialize;

use crate::act::Act;
use crate::ask;
use crate::history::KEPT;
use crate::length::{self, LENGTH_MAX};
use crate::recording::{self, Recorder, Recording};
use crate::task::{self, Outcome};

/// Longest run request in bytes: a lab file and its actions.
pub const RUN_REQUEST_BYTES_MAX: usize = 2 << 20;
/// The most actions of a run, and requests of an action.
pub(crate) const COUNT_MAX: usize = 500;
/// The number of world changes between two checks that the client still waits.
const ASKED_EVERY: u64 = 1_024;
/// The longest virtual time between two such checks, for runs with few changes.
const ASKED_AFTER: Duration = Duration::from_secs(10);

/// A page's request to run a lab.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RunRequest {
    /// The text of a lab file that includes no other file.
    pub lab: String,
    /// The random seed, which overrides that of the lab file and varies a ticket. It is text,
    /// because JavaScript rounds large numbers.
    pub seed: Option<String>,
    /// The user's actions, oldest first.
    pub acts: Vec<Act>,
    /// The line of a question that sets a task (an exercise that is solved with commands), and the
    /// user's commands for it.
    #[serde(rename = "deed")]
    pub task: Option<(u32, String)>,
    /// The page has the frames before this time, in milliseconds.
    pub since: f64,
    /// The earliest end of the run, in milliseconds.
    pub until: f64,
    /// Leaves out the lab file that repeats the run, which takes time to check.
    pub without_copy: bool,
}

impl RunRequest {
    /// Runs the lab in the simulator and records it, while `is_awaited` returns true.
    ///
    /// # Errors
    /// The lab file or an action is invalid, or the client has disconnected. The text is ready to
    /// print.
    pub fn play(&self, is_awaited: &dyn Fn() -> bool) -> Result<Recording, String> {
        self.check_size()?;
        let watch = &mut Watch::new(is_awaited);
        if !self.acts.is_empty() {
            let mut replay = KEPT.play(self, None, watch)?;
            replay.advance(Some(self.until), watch)?;
            return replay.into_recording(self);
        }
        let (mut session, seed) = self.open(false)?;
        let mut recorder = Recorder::default();
        let report = lab_player::play_shown(
            &mut session,
            seed,
            moment(self.until)?,
            &mut |_| {},
            &mut |world| watch.look(&mut recorder, world) && recorder.has_room(),
        );
        watch.check()?;
        let task = self.task.as_ref().map(|_| Outcome::of(&report, &session));
        let is_too_long = session.world().now() > Timestamp::ZERO + LENGTH_MAX;
        let recording = recorder.end(&session, report);
        Ok(Recording {
            task,
            cut_short: recording.cut_short || is_too_long,
            ..recording
        })
    }

    pub(crate) fn check_size(&self) -> Result<(), String> {
        let mut counts = self.acts.iter().map(|it| it.requests.len());
        // A ticket and an own cluster begin with an empty action, which the user does not see.
        match self.acts.len() > COUNT_MAX + 1 || counts.any(|it| it > COUNT_MAX) {
            true => Err(format!(
                "a lab takes at most {COUNT_MAX} actions; start it again"
            )),
            false => Ok(()),
        }
    }

    /// Returns the lab before its first moment, and the seed. `skips_scenario` is true of a ticket
    /// that is worked on.
    pub(crate) fn open(&self, skips_scenario: bool) -> Result<(sim::Session, u64), String> {
        let lab = self.with_task(checked_lab(&self.lab)?)?;
        let seed = self.seed(&lab)?;
        if !skips_scenario || lab.ticket.is_some() {
            length::check(&lab)?;
        }
        let (options, lab) = match skips_scenario {
            true => (sim::Options::new(seed), lab.varied(seed)?),
            false => (recording::sim_options(&lab, seed), lab),
        };
        let mut session = sim::open(lab, options).map_err(|why| why.to_string())?;
        session.world_mut().stop_while_idle();
        Ok((session, seed))
    }

    fn with_task(&self, lab: Lab) -> Result<Lab, String> {
        let Some((line, commands)) = &self.task else {
            return Ok(lab);
        };
        let question =
            ask::question(&lab.scenario, *line).ok_or("the lab has no question on that line")?;
        task::with_commands(&lab, question.position, commands)
    }

    fn seed(&self, lab: &Lab) -> Result<u64, String> {
        match (&self.seed, lab.backend.seed) {
            (Some(seed), _) => seed
                .parse()
                .map_err(|_| format!("`{seed}` is not a valid seed")),
            (None, Some(Seed::Fixed(seed))) => Ok(seed),
            (None, Some(Seed::Random) | None) => Ok(1),
        }
    }
}

/// Ends a run that nobody waits for any more, or that has become too long.
pub(crate) struct Watch<'a> {
    is_awaited: &'a dyn Fn() -> bool,
    looks: u64,
    ask_at: Timestamp,
    is_left: bool,
}

impl<'a> Watch<'a> {
    pub(crate) fn new(is_awaited: &'a dyn Fn() -> bool) -> Self {
        Self {
            is_awaited,
            looks: 0,
            ask_at: Timestamp::ZERO,
            is_left: false,
        }
    }

    /// Records a change, and returns whether the run goes on.
    pub(crate) fn look(&mut self, recorder: &mut Recorder, world: &dyn Backend) -> bool {
        recorder.look(world);
        if self.looks.is_multiple_of(ASKED_EVERY) || world.now() >= self.ask_at {
            self.is_left |= !(self.is_awaited)();
            self.ask_at = world.now() + ASKED_AFTER;
        }
        self.looks += 1;
        !self.is_left && world.now() <= Timestamp::ZERO + LENGTH_MAX
    }

    pub(crate) fn check(&self) -> Result<(), String> {
        match self.is_left {
            true => Err("the client has disconnected".to_owned()),
            false => Ok(()),
        }
    }
}

/// Reads the text of a lab file. An error is ready to print.
pub(crate) fn checked_lab(text: &str) -> Result<Lab, String> {
    let mut checked = lab_file::check("the lab", text.as_bytes());
    let lab = checked.lab.take();
    lab.ok_or_else(|| lab_file::render::render(&checked, false))
}

/// Converts a page's time, in milliseconds with decimals down to the nanosecond, to a timestamp.
pub(crate) fn moment(millis: f64) -> Result<Timestamp, String> {
    let span = Duration::try_from_secs_f64(millis / 1e3);
    match span {
        // The quotient may differ slightly from a whole nanosecond; the conversion rounds it.
        Ok(span) if span <= LENGTH_MAX => Ok(Timestamp::ZERO + span),
        _ => Err(format!("{millis} ms is outside the time of a run")),
    }
}

#[cfg(test)]
mod tests {
    use lab_report::report::Verdict;

    use super::*;

    #[test]
    fn what_must_always_hold_is_not_held_against_who_breaks_it() {
        let lab = "lab: 6\nname: small\nnetworks: { lan: { subnet: 10.1.0.0/24 } }\n\
                   nodes: { n1: { networks: [lan] } }\ncluster: { name: C, address: 10.1.0.100 }\n\
                   scenario:\n  - expect: { cluster: quorate, within: 60s }\n\
                   \x20 - expect: { cluster: quorate, always: true }\n  - run: 5m\n";
        let broken = Act {
            at: Some(100_000.0),
            fault: Some("{ node: n1, do: power-off }".to_owned()),
            ..Act::default()
        };
        let run_request = RunRequest {
            lab: lab.to_owned(),
            acts: vec![broken],
            ..RunRequest::default()
        };
        let steps = run_request.play(&|| true).unwrap().report.steps;
        let failed = steps.iter().any(|row| row.verdict == Verdict::Failed);
        assert!(!failed, "{steps:#?}");
        assert!(run_request.play(&|| false).is_err(), "nobody waits");
    }
}
