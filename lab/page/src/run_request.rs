//! A page's request for a run: a lab, a seed, and the user's actions during the run.

use std::time::Duration;

use base::Timestamp;
use lab_file::model::{Lab, Seed, StepKind};
use lab_player::{Act, Acts, play_with};
use serde::{Deserialize, Serialize};

use crate::ask;
use crate::length::{self, LENGTH_MAX};
use crate::recording::{self, Recorder, Recording};
use crate::task::{self, Outcome};

/// Longest run request in bytes: a lab file and its acts (the faults and steps that the user adds).
pub const RUN_REQUEST_BYTES_MAX: usize = 2 << 20;
/// Most acts in one run request.
const ACTS_MAX: usize = 100;
/// The time that a run continues after the last act and a boot, unless `until` is later.
const AFTER_ACTS: Duration = Duration::from_secs(70);
/// The number of world changes between two checks that the client still waits.
const ASKED_EVERY: u64 = 1_024;
/// The longest virtual time between two such checks, for runs with few changes.
const ASKED_AFTER: Duration = Duration::from_secs(10);

/// A page's request to run a lab.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RunRequest {
    /// The text of a lab file that includes no other file.
    pub lab: String,
    /// The random seed, which overrides that of the lab file. It is text, because JavaScript rounds
    /// large numbers.
    pub seed: Option<String>,
    /// The user's faults and steps in addition to the scenario, in any order.
    pub acts: Vec<RequestedAct>,
    /// The earliest end of the run, in milliseconds of virtual time.
    pub until: f64,
    /// The line of a question that sets a task (an exercise that is solved with commands), and the
    /// user's commands for it.
    #[serde(rename = "deed")]
    pub task: Option<(u32, String)>,
}

/// A fault or step that the user adds to a run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RequestedAct {
    /// The time, in milliseconds of virtual time.
    pub at: f64,
    /// A fault, written as after `fault:` in a lab file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fault: Option<String>,
    /// An operation, written as a step with `do:`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub step: Option<String>,
    /// A step that a question offers: the line of the question, and the index in its `try` list.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub offer: Option<(u32, usize)>,
    /// Its sentence in the page's list of actions; it has no effect.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// Its cmdlet in that list; it has no effect.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shell: Option<String>,
}

impl RunRequest {
    /// Parses a run request from JSON.
    ///
    /// # Errors
    /// The request is too long or invalid.
    pub fn read(bytes: &[u8]) -> Result<Self, String> {
        if bytes.len() > RUN_REQUEST_BYTES_MAX {
            return Err(format!(
                "a request has at most {RUN_REQUEST_BYTES_MAX} bytes"
            ));
        }
        serde_json::from_slice(bytes).map_err(|why| format!("invalid run request: {why}"))
    }

    /// Runs the lab in the simulator and records it, while `is_awaited` returns true.
    ///
    /// # Errors
    /// The lab file or an act is invalid, or the client has disconnected. The text is ready to
    /// print.
    pub fn play(&self, is_awaited: &dyn Fn() -> bool) -> Result<Recording, String> {
        let (lab, seed, acts) = self.resolve(checked_lab(&self.lab)?)?;
        let options = recording::sim_options(&lab, seed, acts.until);
        let mut session = sim::open(lab, options).map_err(|why| why.to_string())?;
        session.world_mut().stop_while_idle();
        let mut recorder = Recorder::default();
        let (mut looks, mut ask_at) = (0_u64, Timestamp::ZERO);
        let (mut is_left, mut is_too_long) = (false, false);
        let report = play_with(&mut session, seed, &acts, &mut |world| {
            recorder.look(world);
            if looks.is_multiple_of(ASKED_EVERY) || world.now() >= ask_at {
                is_left |= !is_awaited();
                ask_at = world.now() + ASKED_AFTER;
            }
            looks += 1;
            is_too_long = world.now() > Timestamp::ZERO + LENGTH_MAX;
            !is_left && !is_too_long && recorder.has_room()
        });
        if is_left {
            return Err("the client has disconnected".to_owned());
        }
        let task = self.task.as_ref().map(|_| Outcome::of(&report, &session));
        let recording = recorder.end(&session, report);
        Ok(Recording {
            task,
            cut_short: recording.cut_short || is_too_long,
            ..recording
        })
    }

    /// Returns the lab with the commands of the task, the seed and the acts.
    pub(crate) fn resolve(&self, lab: Lab) -> Result<(Lab, u64, Acts), String> {
        let lab = self.with_task(lab)?;
        let (seed, acts) = (self.seed(&lab)?, self.acts(&lab)?);
        length::check(&lab)?;
        Ok((lab, seed, acts))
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

    fn acts(&self, lab: &Lab) -> Result<Acts, String> {
        if self.acts.len() > ACTS_MAX {
            return Err(format!("a run takes at most {ACTS_MAX} acts"));
        }
        let acts = self.acts.iter().map(|act| act.read(lab));
        let mut list: Vec<Act> = acts.collect::<Result<_, String>>()?;
        list.sort_by_key(|act| act.at);
        let until = moment(self.until)?;
        let until = list.last().map_or(until, |last| {
            until.max(last.at + lab.times.boot + AFTER_ACTS)
        });
        Ok(Acts { list, until })
    }
}

impl RequestedAct {
    /// Resolves the act against a lab.
    ///
    /// # Errors
    /// The act is invalid; the text is ready to print.
    pub fn read(&self, lab: &Lab) -> Result<Act, String> {
        // An act can name only objects of the lab file, not groups or resources that earlier acts
        // have created.
        let known = &[];
        let at = moment(self.at)?;
        let (kind, text) = match (&self.fault, &self.step, self.offer) {
            (Some(words), None, None) => {
                let mut fault = lab_file::words::Context::of(&lab.text)?.fault(known, words)?;
                fault.position = lab_file::Position::default();
                (StepKind::Fault(fault), words)
            }
            (None, Some(words), None) => {
                let action = lab_file::words::Context::of(&lab.text)?.action(known, words)?;
                (
                    StepKind::Do(action, lab_file::model::Ending::Accepted),
                    words,
                )
            }
            (None, None, Some((line, place))) => {
                let question = ask::question(&lab.scenario, line);
                let step = question.and_then(|question| question.tries.get(place));
                let step = step.ok_or("the question does not offer that step")?;
                return Ok(Act {
                    at,
                    step: step.clone(),
                });
            }
            _ => return Err("an act has one of `fault`, `step` and `offer`".to_owned()),
        };
        let step = lab_file::model::Step::manual(kind, text);
        Ok(Act { at, step })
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
        let broken = RequestedAct {
            at: 100_000.0,
            fault: Some("{ node: n1, do: power-off }".to_owned()),
            ..RequestedAct::default()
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
