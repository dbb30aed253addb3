//! One run of one case: wraps the subject with the steps and assertions that cases are written in.
//!
//! A *subject* is the cluster under test: simulated, emulated or real. A *mark* is a position in
//! the list of the cluster's events; what comes after it is new. Each event holds a *notice*, a
//! node's report of something that happened in its cluster service.

mod directory;
mod each_node;
mod exact;
mod forming;
mod invariants;
mod measuring;
mod timing;
mod view;
mod waiting;

use crate::case::Stop;
use crate::evidence::Evidence;
use crate::measurement::{Headline, NodeMeasurement, Weight};
use crate::observation::{Event, Frame, Observation, Service, Sign};
use crate::shape::Shape;
use crate::subject::{Check, Database, Health, Of, PlainReply, Subject, Violation};
use crate::timed::Timed;
use crate::timeline::Timeline;
use crate::words::Worded;
use base::{Generation, Notice, ResourceId};
use lab_backend::trouble::{Excuse, Overrun};
use std::collections::BTreeMap;
use std::time::Duration;
use view::{View, brief};

pub(crate) use each_node::NodeResult;
pub use timing::Stopwatch;

/// The time allowed for a fault to become visible in real time.
const TAKES_EFFECT: Duration = Duration::from_secs(10);

/// One run of one case on one subject, for one generation.
pub struct Trial<'a> {
    subject: &'a mut dyn Subject,
    generation: Generation,
    /// Assertions made so far; a run that made none proves nothing.
    assertions: u32,
    /// Whether every step runs regardless of observations, to check the case's lab file syntax.
    rehearsing: bool,
    /// Whether a real cluster has ended a wait early, because the case was decided otherwise.
    is_cut_short: bool,
    view: View,
    shape: Option<Shape>,
    nodes: Vec<String>,
    /// Remarks for the report.
    pub(crate) notes: Vec<String>,
    /// Values in which a real cluster differs from the case's expectation, without failing it.
    pub(crate) differences: Vec<String>,
    /// The exact values that the case rests on, each with its evidence if the case gives any.
    values: BTreeMap<String, Option<Evidence>>,
    pub(crate) on_nodes: Vec<NodeMeasurement>,
    /// The measured times of the conditions that the case waited for.
    pub(crate) times: Vec<Timed>,
    pub(crate) headline: Headline,
    pub(crate) timeline: Timeline,
    /// The invariant violations that the case has provoked on purpose, and that do not fail it.
    pub(crate) intended: Vec<Violation>,
    /// The subject's time at the latest fault or action.
    stepped_at: Duration,
    /// By how much the latest assertion has missed its time, if it was about one and has failed.
    overrun: Option<Overrun>,
}

impl std::fmt::Debug for Trial<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Trial")
            .field("generation", &self.generation)
            .finish_non_exhaustive()
    }
}

impl<'a> Trial<'a> {
    /// Creates a run that has not begun.
    pub fn new(subject: &'a mut dyn Subject, generation: Generation) -> Self {
        Self {
            shape: subject.shape(),
            nodes: Vec::new(),
            notes: Vec::new(),
            differences: Vec::new(),
            values: BTreeMap::new(),
            on_nodes: Vec::new(),
            subject,
            generation,
            assertions: 0,
            rehearsing: false,
            is_cut_short: false,
            view: View::default(),
            times: Vec::new(),
            headline: Headline::default(),
            timeline: Timeline::default(),
            intended: Vec::new(),
            stepped_at: Duration::ZERO,
            overrun: None,
        }
    }

    /// Creates a run that never fails or stops, to test the lab file syntax in the cases.
    #[cfg(test)]
    pub(crate) fn rehearsal(subject: &'a mut dyn Subject, generation: Generation) -> Self {
        Self {
            rehearsing: true,
            ..Self::new(subject, generation)
        }
    }

    /// Creates a run whose assertions see only the timeline (the list of events, without the
    /// cluster's state), to audit what a case observes.
    #[cfg(test)]
    pub(crate) fn timeline_only(subject: &'a mut dyn Subject, generation: Generation) -> Self {
        Self {
            view: View::timeline_only(),
            ..Self::new(subject, generation)
        }
    }

    /// Returns the subject for reading its state. Fails in a timeline-only run.
    fn state(&mut self) -> Result<&mut dyn Subject, Stop> {
        match self.view.hides_state() {
            true => Err(Stop::Failed("the case reads more than the timeline".into())),
            false => Ok(self.subject),
        }
    }

    /// Returns whether this run only walks through the steps, without asserting.
    pub(crate) fn is_rehearsal(&self) -> bool {
        self.rehearsing
    }

    /// Returns the generation that this run is for.
    #[must_use]
    pub fn generation(&self) -> Generation {
        self.generation
    }

    /// Returns the number of assertions made so far.
    #[must_use]
    pub fn assertions(&self) -> u32 {
        self.assertions
    }

    /// Begins a fault in the lab file's syntax.
    ///
    /// # Errors
    /// When the subject has no such fault.
    pub fn fault(&mut self, fault: impl AsRef<str>) -> Result<(), Stop> {
        self.step(fault.as_ref(), true);
        Ok(self.subject.fault(fault.as_ref())?)
    }

    /// Begins several faults, at the same time where the subject can.
    ///
    /// # Errors
    /// When the subject has no such fault.
    pub fn faults(&mut self, faults: &[String]) -> Result<(), Stop> {
        self.step(&faults.join("; "), true);
        Ok(self.subject.faults(faults)?)
    }

    /// Powers these nodes off at the same time, and waits until they are off.
    ///
    /// # Errors
    /// When the subject has no such fault; inconclusive when it has no effect.
    pub fn power_off(&mut self, nodes: &[String]) -> Result<(), Stop> {
        self.fault(format!("{{ node: [{}], do: power-off }}", nodes.join(", ")))?;
        let off = |seen: &Observation, node: &String| {
            let node = seen.nodes.get(node);
            node.is_some_and(|it| it.service == Service::Stopped)
        };
        self.needs(TAKES_EFFECT, "the nodes are off", |seen| {
            nodes.iter().all(|node| off(seen, node))
        })
    }

    /// Runs an administrator's action, in the lab file's syntax.
    ///
    /// # Errors
    /// When the subject or the cluster refuses.
    pub fn act(&mut self, action: impl AsRef<str>) -> Result<(), Stop> {
        self.step(action.as_ref(), false);
        Ok(self.subject.act(action.as_ref())?)
    }

    /// Runs an action like [`Self::act`], and returns the cluster's answer.
    ///
    /// # Errors
    /// When the subject cannot show it.
    pub fn answer(&mut self, action: impl AsRef<str>) -> Result<PlainReply, Stop> {
        self.step(action.as_ref(), false);
        let told = self.subject.answer(action.as_ref())?;
        Ok(if self.view.hides_state() {
            PlainReply::Done
        } else {
            told
        })
    }

    /// Reads a property through the node `through`, or through any node.
    ///
    /// # Errors
    /// When the subject cannot.
    pub fn property(
        &mut self,
        through: Option<&str>,
        of: &Of,
        name: &str,
    ) -> Result<PlainReply, Stop> {
        Ok(self.state()?.property(through, of, name)?)
    }

    /// Sends a Windows Server control code to an object; the output is returned in hexadecimal.
    ///
    /// # Errors
    /// When the subject cannot.
    pub fn control(&mut self, of: &Of, code: u32, input: &[u8]) -> Result<PlainReply, Stop> {
        Ok(self.state()?.control(of, code, input)?)
    }

    /// Lists the objects of a node's object manager, one `name: state` per line.
    ///
    /// # Errors
    /// When the subject cannot; failed when the cluster refuses.
    pub fn objects(&mut self, through: &str) -> Result<Vec<String>, Stop> {
        match self.state()?.objects(through)? {
            PlainReply::Value(lines) => Ok(lines.lines().map(str::to_owned).collect()),
            _ => {
                self.check("the objects are listed", false)?;
                Ok(Vec::new())
            }
        }
    }

    /// Asserts that a command of the shell succeeds on a node's machine.
    ///
    /// # Errors
    /// Not applicable where the subject has no machines; failed when the command does not succeed.
    pub fn succeeds(&mut self, node: &str, command: &str) -> Result<(), Stop> {
        let code = self.state()?.run_command(node, command)?;
        self.check(&format!("`{command}` succeeds on {node}"), code == Some(0))
    }

    /// Returns a node's cluster database.
    ///
    /// # Errors
    /// When the subject cannot look into it.
    pub fn database(&mut self, node: &str) -> Result<Database, Stop> {
        Ok(self.state()?.database(node)?)
    }

    /// Returns the cluster log of a node.
    ///
    /// # Errors
    /// When the subject keeps none.
    pub fn cluster_log(&mut self, node: &str) -> Result<Vec<String>, Stop> {
        Ok(self.subject.cluster_log(node)?)
    }

    /// Sets whether writes to a node's local disk fail.
    ///
    /// # Errors
    /// When the subject has no such fault.
    pub fn own_disk(&mut self, node: &str, fails: bool) -> Result<(), Stop> {
        Ok(self.subject.own_disk(node, fails)?)
    }

    /// Makes every entry point of a resource slower.
    ///
    /// # Errors
    /// When the subject cannot.
    pub fn slow(&mut self, resource: &str, by: Duration) -> Result<(), Stop> {
        Ok(self.subject.slow(resource, by)?)
    }

    /// Makes Online of a resource fail with this error.
    ///
    /// # Errors
    /// When the subject cannot.
    pub fn refuse(&mut self, resource: &str, code: u32) -> Result<(), Stop> {
        Ok(self.subject.refuse(resource, code)?)
    }

    /// Breaks one condition that a resource's health checks test, until the resource is restarted.
    ///
    /// # Errors
    /// When the subject cannot.
    pub fn lose(&mut self, resource: &str, what: Check) -> Result<(), Stop> {
        Ok(self.subject.lose(resource, what)?)
    }

    /// Scripts the answers of a resource's health checks.
    ///
    /// # Errors
    /// When the subject cannot.
    pub fn health(&mut self, resource: &str, looks: bool, is: bool) -> Result<(), Stop> {
        let health = Health {
            looks_alive: looks,
            is_alive: is,
        };
        let checks = [("LooksAlive", looks), ("IsAlive", is)];
        let answers =
            checks.map(|(it, ok)| format!("{it} {}", if ok { "succeeds" } else { "fails" }));
        self.step(
            &format!("{resource}, {}", answers.join(", ")),
            !(looks && is),
        );
        Ok(self.subject.health(resource, health)?)
    }

    /// Returns the current observation.
    pub fn seen(&mut self) -> &Observation {
        let seen = self.subject.observe();
        self.timeline.look(seen);
        self.view.of(seen)
    }

    /// Enters a fault or an action in the timeline. A real cluster is not polled for that: its last
    /// poll is recent, and another would delay the step.
    fn step(&mut self, step: &str, is_fault: bool) {
        if self.shape.is_none() {
            self.timeline.look(self.subject.observe());
        }
        self.timeline.step(step, is_fault);
        self.stepped_at = self.subject.elapsed();
    }

    /// Returns how this computer's trouble could explain the failure that has just ended the case.
    pub(crate) fn excuse(&self) -> Option<Excuse> {
        let overrun = self.overrun.unwrap_or(Overrun::Unknown);
        self.subject.excuse(self.stepped_at, overrun)
    }

    /// Returns the number of events so far, as a mark for later events.
    pub fn mark(&mut self) -> usize {
        let seen = self.seen();
        seen.events.len() + seen.outward.len()
    }

    /// Returns the number of frames so far, as a mark for later frames.
    pub fn frame_mark(&mut self) -> usize {
        self.seen().frames.as_ref().map_or(0, Vec::len)
    }

    /// Returns the frames after the mark.
    ///
    /// # Errors
    /// Not applicable where the subject cannot look into frames.
    pub fn frames(&mut self, mark: usize) -> Result<Vec<Frame>, Stop> {
        let rehearsing = self.rehearsing;
        match &self.seen().frames {
            Some(frames) => Ok(frames.get(mark..).unwrap_or_default().to_vec()),
            None if rehearsing => Ok(Vec::new()),
            None => Err(Stop::NotApplicable(
                "this subject cannot look into the frames between nodes".to_owned(),
            )),
        }
    }

    /// Asserts a condition that has just been evaluated.
    ///
    /// # Errors
    /// Failed when it does not hold.
    pub fn check(&mut self, what: &str, holds: bool) -> Result<(), Stop> {
        let answer = if holds { "yes" } else { "no" };
        self.offer(
            (Weight::Condition, holds),
            what,
            "yes".into(),
            answer.into(),
        );
        self.assert(what, holds)
    }

    /// Asserts like [`Self::check`], for a caller that has offered its own comparison.
    fn assert(&mut self, what: &str, holds: bool) -> Result<(), Stop> {
        self.assertions += 1;
        self.overrun = None;
        if holds || self.rehearsing {
            return Ok(());
        }
        let seen = self.seen();
        Err(Stop::Failed(format!(
            "after {}: expected that {what}; {}",
            seen.at.words(),
            brief(seen)
        )))
    }

    /// Asserts like [`Self::assert`] that a time is right, which it misses by `overrun` otherwise.
    fn assert_time(&mut self, what: &str, holds: bool, overrun: Overrun) -> Result<(), Stop> {
        self.assert(what, holds)
            .inspect_err(|_| self.overrun = Some(overrun))
    }

    /// Returns the owner of a group.
    ///
    /// # Errors
    /// Inconclusive when it has none.
    pub fn owner(&mut self, group: &str) -> Result<String, Stop> {
        let owner = self.subject.observe().owner(group).map(str::to_owned);
        let owner = owner.or_else(|| self.rehearsing.then(|| "n1".into()));
        owner.ok_or_else(|| Stop::Inconclusive(format!("group {group} has no owner")))
    }

    /// Returns the id by which notices name a resource.
    ///
    /// # Errors
    /// Inconclusive when the subject does not show the resource.
    pub fn id(&mut self, resource: &str) -> Result<ResourceId, Stop> {
        let id = self.subject.observe().resource(resource).map(|it| it.id);
        let id = id.or_else(|| self.rehearsing.then(ResourceId::default));
        id.ok_or_else(|| Stop::Inconclusive(format!("resource {resource} is not shown")))
    }

    /// Returns the events after the mark whose notice matches the filter.
    pub fn events(&mut self, mark: usize, mut filter: impl FnMut(&Notice) -> bool) -> Vec<Event> {
        let seen = self.seen().since(mark);
        seen.filter(|event| filter(&event.notice))
            .cloned()
            .collect()
    }

    /// Returns the node of each event with this id that was logged after the mark.
    pub fn logged(&mut self, mark: usize, id: u16) -> Vec<String> {
        self.mark_value(format!("event {id}"), None);
        self.seen().showing(mark, Sign::Logged(id))
    }

    /// Returns the times of the events after the mark whose notice matches the filter.
    pub fn times(&mut self, mark: usize, filter: impl FnMut(&Notice) -> bool) -> Vec<Duration> {
        self.events(mark, filter)
            .into_iter()
            .map(|event| event.at)
            .collect()
    }

    /// Asserts that a matching event follows the mark, and returns the time of the first.
    ///
    /// # Errors
    /// Failed when there is none: the behaviour that the case is about did not happen.
    pub fn first(
        &mut self,
        mark: usize,
        what: &str,
        filter: impl FnMut(&Notice) -> bool,
    ) -> Result<Duration, Stop> {
        let first = self.times(mark, filter).first().copied();
        self.check(&format!("{what} was reported"), first.is_some())?;
        Ok(first.unwrap_or_default())
    }
}
