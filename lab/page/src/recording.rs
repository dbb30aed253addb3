//! A run as a recording: what there is, what was said at every moment, and what was not as before.

use std::collections::BTreeMap;

use base::Timestamp;
use file::model::{Lab, Level};
use play::log::{Entry, What, WorldEvent};
use play::report::{Event, RunReport, StepType};
use play::story::{Sentence, Story, Topic};
use play::{Backend, Session, words};
use serde::Serialize;

use crate::ask::{self, Ask};
use crate::clients::{Clients, Service};
use crate::highlights::{self, Highlight};
use crate::logged::{News, is_outdated};
use crate::mechanism::{Polls, Wait};
use crate::properties::{Properties, Values};
use crate::scene::{Changes, Scenery};
use crate::task::Outcome;
use crate::topology::Topology;
use crate::{copy, length};

/// Version of the document.
const VERSION: u32 = 1;
/// A recording with more moments than this ends early: nobody watches them, and a page has to hold
/// them.
const FRAMES_MAX: usize = 20_000;
/// More nodes than this would fill a recording while they form their cluster.
const FINE_NODES_MAX: usize = 16;
/// What they say within this time is one moment.
const GRAIN_MILLIS: f64 = 50.0;

/// Resources times seconds of a run beyond which polls would outweigh all the rest of its log.
const POLLED_MAX: u64 = 500_000;

/// The simulator's options for a run that is recorded, and lasts for its scenario or else `until`:
/// those of any run, and it notes polls.
#[must_use]
pub fn sim_options(lab: &Lab, seed: u64, until: Timestamp) -> sim::Options {
    let resources: usize = lab.cluster.groups.iter().map(|it| it.resources.len()).sum();
    let length = length::at_least(lab).max(until.since(Timestamp::ZERO));
    // Expectations may wait for any time, so a short scenario counts as an hour.
    let polled = length.as_secs().max(3_600).saturating_mul(resources as u64);
    sim::Options {
        trace_polls: polled <= POLLED_MAX,
        ..sim::Options::new(seed)
    }
}

/// A run as a page shows it.
#[derive(Debug, Serialize)]
pub struct Recording {
    /// Version of this document.
    pub version: u32,
    /// Version of the program that played it.
    pub program: &'static str,
    /// What was played.
    pub lab: Card,
    /// What decided every draw, as text.
    pub seed: String,
    /// Everything that there is.
    pub topology: Topology,
    /// Every moment at which something was said or changed, in order.
    pub frames: Vec<Frame>,
    /// The lines that `looksalive run` prints, none of them folded.
    pub(crate) summary: Vec<Highlight>,
    /// LooksAlive and IsAlive calls, by `group/resource`.
    pub(crate) polls: BTreeMap<String, Polls>,
    /// Questions of the lab, with their answers.
    pub asks: Vec<Ask>,
    /// A lab file that does what was done here.
    pub copy: String,
    /// Steps, failovers and what did not hold.
    pub report: RunReport,
    /// What the lab file says of the steps of its scenario.
    pub chapters: Vec<Chapter>,
    /// The run was longer than a recording can be.
    pub cut_short: bool,
    /// What came of the commands that were given for a task.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "deed")]
    pub task: Option<Outcome>,
}

/// What a lab file says of itself.
#[derive(Debug, Serialize)]
pub struct Card {
    /// Its name.
    pub name: String,
    /// What it shows, in one line.
    pub title: Option<String>,
    /// The level of the intended reader.
    pub level: Option<&'static str>,
    /// What a person learns from it.
    pub objectives: Vec<String>,
    /// The lab file, which can be played again anywhere.
    pub text: String,
}

impl Card {
    /// That of a lab.
    #[must_use]
    pub fn of(lab: &Lab) -> Self {
        Self {
            name: lab.name.clone(),
            title: lab.about.title.clone(),
            level: lab.about.level.map(Level::label),
            objectives: lab.about.objectives.clone(),
            text: lab.text.clone(),
        }
    }
}

/// A step of the scenario's own list, as the lab file explains it.
#[derive(Debug, Serialize)]
pub struct Chapter {
    #[serde(skip_serializing_if = "Option::is_none")]
    file: Option<String>,
    line: u32,
    column: u32,
    name: Option<String>,
    explain: Option<String>,
}

impl Chapter {
    fn of(lab: &Lab, step: &file::model::Step) -> Self {
        Self {
            file: lab.included_at(step.position).map(str::to_owned),
            line: step.position.line,
            column: step.position.column,
            name: step.name.clone(),
            explain: step.explain.clone(),
        }
    }
}

/// One moment.
#[derive(Debug, Serialize)]
pub struct Frame {
    /// When, in milliseconds with decimals down to the nanosecond.
    pub at: f64,
    /// What was said.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub events: Vec<TimelineLine>,
    /// What is not as it was at the moment before.
    #[serde(flatten)]
    pub changes: Changes,
    /// The properties of each object that has other values than before.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    properties: BTreeMap<String, Values>,
    /// The roles whose clients fare differently than before.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    served: BTreeMap<String, Service>,
    /// Nothing else has changed. Links of version 2 do not count such a frame.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    only_served: bool,
    /// It ends with a question, whose step begins in the next frame at the same time.
    #[serde(skip)]
    pub(crate) asks: bool,
}

impl Frame {
    /// Whether the next frame is this moment once more. A fault keeps its very time.
    fn takes(&self, next: &Self, is_coarse: bool) -> bool {
        let breaks = |frame: &Self| frame.events.iter().any(|it| it.fault.is_some());
        let grain = |frame: &Self| (frame.at / GRAIN_MILLIS).floor().to_bits();
        let is_near = is_coarse && grain(self) == grain(next) && !breaks(self) && !breaks(next);
        // A scenario acts the moment that its expectation holds, and that moment is to be seen.
        let is_step = |it: &TimelineLine| {
            it.fault.is_some() || it.told.iter().any(|it| it.topic == Topic::Order)
        };
        let acts = |frame: &Self| frame.events.iter().any(is_step);
        let is_same = self.at.to_bits() == next.at.to_bits() && (acts(self) || !acts(next));
        !self.asks && (is_near || is_same)
    }

    /// Takes back the sentences that a later event of this frame has made untrue.
    fn drop_outdated(&mut self) {
        let mut later: Vec<News> = Vec::new();
        for event in self.events.iter_mut().rev() {
            let Some(news) = event.news else { continue };
            if later.iter().any(|it| it.outdates(news)) {
                event.told = None;
            }
            later.push(news);
        }
    }

    /// Becomes one with the frame after it.
    pub(crate) fn extend(&mut self, next: Self) {
        (self.at, self.asks) = (next.at, next.asks);
        self.events.extend(next.events);
        self.changes.extend(next.changes);
        self.properties.extend(next.properties);
        self.served.extend(next.served);
        self.only_served &= next.only_served;
    }
}

/// One thing that was said: a line of the timeline, and its sentence in the story if it has one.
#[derive(Debug, Serialize)]
pub struct TimelineLine {
    #[serde(flatten)]
    pub(crate) event: Event,
    #[serde(flatten, skip_serializing_if = "Option::is_none")]
    pub(crate) told: Option<Sentence>,
    /// A fault that begins with it, by number, or with a sign before it one that ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) fault: Option<i64>,
    /// A wait that begins with it.
    #[serde(skip_serializing_if = "Option::is_none")]
    wait: Option<Wait>,
    #[serde(skip)]
    news: Option<News>,
    /// The place of its entry in the log.
    #[serde(skip)]
    pub(crate) entry: usize,
}

impl Recording {
    fn new(lab: &Lab, world: &dyn Backend, report: RunReport, frames: Vec<Frame>) -> Self {
        let cut_short = frames.len() >= FRAMES_MAX;
        Self {
            version: VERSION,
            program: env!("CARGO_PKG_VERSION"),
            lab: Card::of(lab),
            seed: report.seed.to_string(),
            topology: Topology::of(lab, world),
            cut_short,
            summary: highlights::all(&frames, cut_short, world, &report),
            frames,
            polls: Polls::all(world),
            task: None,
            asks: Vec::new(),
            copy: String::new(),
            chapters: lab
                .scenario
                .iter()
                .map(|step| Chapter::of(lab, step))
                .collect(),
            report,
        }
    }
}

/// Films a world that somebody else plays.
#[derive(Debug, Default)]
pub struct Recorder {
    pub(crate) frames: Vec<Frame>,
    /// Frames are handed out while it films, so they have to stay as they are.
    pub(crate) is_live: bool,
    heard: usize,
    seen: Option<u64>,
    scenery: Scenery,
    properties: Properties,
    clients: Clients,
    story: Story,
}

impl Recorder {
    /// Whether the recording may go on.
    #[must_use]
    pub fn has_room(&self) -> bool {
        self.frames.len() < FRAMES_MAX
    }

    /// Looks at the world after something may have changed. A recording that is full stays as it
    /// is, however long the run goes on.
    pub fn look(&mut self, world: &dyn Backend) {
        if !self.has_room() {
            return;
        }
        let before = self.seen.replace(world.changes);
        let events = self.hear(world);
        if before == self.seen && events.is_empty() {
            return;
        }
        let changes = self.scenery.look(world);
        let served = self.clients.changes(world);
        let only_served = events.is_empty() && changes.is_empty();
        if only_served && served.is_empty() {
            return;
        }
        let at = millis(world.now());
        let asks = !events.is_empty() && world.log.entries().last().is_some_and(is_question);
        let has_news = events.iter().any(|it| it.news.is_some());
        let frame = Frame {
            at,
            events,
            changes,
            // They make no frame of their own: links refer to frames by number.
            properties: self.properties.changes(world),
            served,
            only_served,
            asks,
        };
        let is_coarse = !self.is_live && world.plan.members.len() > FINE_NODES_MAX;
        match self.frames.last_mut() {
            Some(last) if last.takes(&frame, is_coarse) => last.extend(frame),
            _ => self.frames.push(frame),
        }
        if let Some(last) = self.frames.last_mut().filter(|_| has_news) {
            last.drop_outdated();
        }
    }

    /// The recording of a run that is over.
    #[must_use]
    pub fn end(mut self, session: &Session, report: RunReport) -> Recording {
        let (lab, world) = (session.lab(), session.world());
        self.look(world);
        Recording {
            asks: ask::all(lab, &report, &self.frames),
            copy: copy::lab_file(lab, &report, &session.observe(), &world.plan.names),
            ..Recording::new(lab, world, report, self.frames)
        }
    }

    fn hear(&mut self, world: &dyn Backend) -> Vec<TimelineLine> {
        let entries = world.log.entries();
        let new = entries.get(self.heard..).unwrap_or_default();
        let first = std::mem::replace(&mut self.heard, entries.len());
        let plan = &world.plan;
        let timeline_line = |(place, entry): (usize, &Entry)| TimelineLine {
            entry: place,
            event: words::event(entry, &plan.names),
            told: Some(entry)
                .filter(|it| !is_outdated(it, world))
                .and_then(|it| self.story.tell(it, plan)),
            news: News::of(entry),
            fault: fault_of(entry),
            wait: Wait::of(entry, plan),
        };
        new.iter().for_each(|it| self.scenery.hear(it));
        (first..)
            .zip(new)
            .filter(|it| !it.1.is_routine())
            .map(timeline_line)
            .collect()
    }
}

fn is_question(entry: &Entry) -> bool {
    let word = StepType::Ask.label();
    matches!(&entry.what, What::World(WorldEvent::Step(text)) if text.starts_with(word))
}

/// The number of the fault that begins with an entry; below zero where it ends.
fn fault_of(entry: &Entry) -> Option<i64> {
    match &entry.what {
        What::World(WorldEvent::Fault(id, _)) => i64::try_from(id.0).ok(),
        What::World(WorldEvent::Healed(id)) => i64::try_from(id.0).ok().map(|id| -id),
        _ => None,
    }
}

#[allow(
    clippy::cast_precision_loss,
    reason = "nanoseconds of a hundred days fit"
)]
pub(crate) fn millis(at: Timestamp) -> f64 {
    at.0 as f64 / 1e6
}
