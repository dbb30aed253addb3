//! Records a run for the page: the topology, and a frame for each moment with log events or
//! changes.

use std::collections::BTreeMap;

use base::Timestamp;
use lab_backend::Backend;
use lab_backend::log::{Entry, EntryKind, WorldEvent};
use lab_backend::words::{self, Event};
use lab_file::model::{Lab, Level};
use lab_report::report::clients::ClientTimeline;
use lab_report::report::{RunReport, StepType};
use lab_report::story::{Sentence, Story, Topic};
use lab_session::Session;
use serde::Serialize;

use crate::act;
use crate::ask::{self, Ask};
use crate::highlights::{self, Highlight};
use crate::logged::{News, is_outdated};
use crate::mechanism::{Polls, Wait};
use crate::properties::{ByObject, Properties};
use crate::scene::{Changes, Scenery};
use crate::task::Outcome;
use crate::topology::{FormerRoles, Topology};
use crate::{copy, length};

const VERSION: u32 = 1;
/// The maximum number of frames. A longer recording is cut short, to limit the page's memory.
const FRAMES_MAX: usize = 20_000;
/// The most nodes for which frames are kept at full time resolution. With more nodes, forming the
/// cluster alone would use up [`FRAMES_MAX`].
const FINE_NODES_MAX: usize = 16;
/// The interval within which frames are merged in a larger cluster.
const GRAIN_MILLIS: f64 = 50.0;

/// The largest product of the number of resources and the run's seconds for which polls (health
/// check calls) are logged. Beyond it, polls would be most of the log.
const POLLED_MAX: u64 = 500_000;

/// Returns the simulator's options for a recorded run: the default options, plus tracing of polls
/// within `POLLED_MAX`.
#[must_use]
pub fn sim_options(lab: &Lab, seed: u64) -> sim::Options {
    let resources: usize = lab.cluster.groups.iter().map(|it| it.resources.len()).sum();
    let length = length::at_least(lab);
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
    /// Version of the program that ran the lab.
    pub program: &'static str,
    /// The commit that the program was built from, if it is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commit: Option<&'static str>,
    /// The lab that was run.
    pub lab: Card,
    /// The random seed, as text.
    pub seed: String,
    /// The machines, networks, disks and groups.
    pub topology: Topology,
    /// How many frames are left out at the start, because the page has them.
    pub known: usize,
    /// Every moment with a log event or a change, in order.
    pub frames: Vec<Frame>,
    /// The lines that `looksalive run` prints, without the shortening for a terminal.
    pub(crate) summary: Vec<Highlight>,
    /// LooksAlive and IsAlive calls, by `group/resource`.
    pub(crate) polls: BTreeMap<String, Polls>,
    /// Questions of the lab, with their answers.
    pub asks: Vec<Ask>,
    /// A lab file that repeats this run.
    pub copy: Option<String>,
    /// What the clients have experienced.
    pub clients: Vec<ClientTimeline>,
    /// What has come of each of the user's actions.
    pub outcomes: Vec<act::Outcome>,
    /// The ticket that is worked on. The frames then have only what an administrator can see.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ticket: Option<admin_api::TicketInfo>,
    /// Steps, failovers and failed checks.
    pub report: RunReport,
    /// The indices of the report's steps that run a shell command.
    pub(crate) commands: Vec<usize>,
    /// The names and explanations of the scenario's steps.
    pub chapters: Vec<Chapter>,
    /// Whether the run was longer than a recording can be.
    pub cut_short: bool,
    /// The result of the commands that the user gave for a task.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "deed")]
    pub task: Option<Outcome>,
}

/// The description of a lab, from its file.
#[derive(Debug, Serialize)]
pub struct Card {
    /// Its name.
    pub name: String,
    /// Its subject, in one line.
    pub title: Option<String>,
    /// The level of the intended reader.
    pub level: Option<&'static str>,
    /// Its learning objectives.
    pub objectives: Vec<String>,
    /// The text of the lab file without its secrets, from which the run can be repeated.
    pub text: String,
}

impl Card {
    /// Returns the description of a lab.
    #[must_use]
    pub fn of(lab: &Lab) -> Self {
        Self {
            name: lab.name.clone(),
            title: lab.about.title.clone(),
            level: lab.about.level.map(Level::label),
            objectives: lab.about.objectives.clone(),
            text: lab_file::secrets::redacted(&lab.text).text,
        }
    }
}

/// A top-level step of the scenario, with its explanation from the lab file.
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
    fn of(lab: &Lab, step: &lab_file::model::Step) -> Self {
        Self {
            file: lab.included_at(step.position).map(str::to_owned),
            line: step.position.line,
            column: step.position.column,
            name: step.name.clone(),
            explain: step.explain.clone(),
        }
    }
}

/// The events and changes of one moment.
#[derive(Clone, Debug, Serialize)]
pub struct Frame {
    /// The time in milliseconds, with decimals down to the nanosecond.
    pub at: f64,
    /// The timeline's events.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub events: Vec<TimelineLine>,
    /// The changes since the previous frame.
    #[serde(flatten)]
    pub changes: Changes,
    /// The properties of each object whose values have changed.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    properties: ByObject,
    /// Whether the frame ends with a question, whose step begins in the next frame at the same
    /// time.
    #[serde(skip)]
    pub(crate) asks: bool,
    /// Whether one of its events is a fault, and whether one is a fault or an action.
    #[serde(skip)]
    has_fault: bool,
    #[serde(skip)]
    has_step: bool,
}

impl Frame {
    /// Returns whether `next` is to be merged into this frame. A frame with a fault keeps its exact
    /// time.
    fn merges_with(&self, next: &Self, is_coarse: bool) -> bool {
        let grain = |frame: &Self| (frame.at / GRAIN_MILLIS).floor().to_bits();
        let is_near = is_coarse && grain(self) == grain(next) && !self.has_fault && !next.has_fault;
        // A fault or action starts at the same instant at which the expectation before it holds.
        // Keep the state in between as a separate frame.
        let is_same = self.at.to_bits() == next.at.to_bits() && (self.has_step || !next.has_step);
        !self.asks && (is_near || is_same)
    }

    /// Removes the sentences that a later event of this frame supersedes.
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

    /// Merges the next frame into this one.
    pub(crate) fn extend(&mut self, next: Self) {
        (self.at, self.asks) = (next.at, next.asks);
        self.has_fault |= next.has_fault;
        self.has_step |= next.has_step;
        self.events.extend(next.events);
        self.changes.extend(next.changes);
        self.properties.extend(next.properties);
    }
}

/// A line of the timeline, with its sentence in the run's plain-language narrative if it has one.
#[derive(Clone, Debug, Serialize)]
pub struct TimelineLine {
    #[serde(flatten)]
    pub(crate) event: Event,
    #[serde(flatten, skip_serializing_if = "Option::is_none")]
    pub(crate) told: Option<Sentence>,
    /// The number of the fault that begins with this line; negative for a fault that ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) fault: Option<i64>,
    /// What that fault does, if it begins.
    #[serde(skip_serializing_if = "Option::is_none")]
    harm: Option<String>,
    /// A wait of the cluster that begins with this line.
    #[serde(skip_serializing_if = "Option::is_none")]
    wait: Option<Wait>,
    #[serde(skip)]
    news: Option<News>,
    /// The index of its entry in the log.
    #[serde(skip)]
    pub(crate) entry: usize,
}

/// A recorder of frames, for a world that the caller runs.
#[derive(Clone, Debug, Default)]
pub struct Recorder {
    pub(crate) frames: Vec<Frame>,
    /// Whether frames are handed out during the run, so that they must not be merged afterwards.
    is_live: bool,
    /// Whether faults and their reasons are left out, as in a ticket.
    hides_causes: bool,
    // How many entries of the log were read.
    heard: usize,
    // The world's counter of changes at the last look.
    seen: Option<u64>,
    pub(crate) scenery: Scenery,
    properties: Properties,
    pub(crate) former: FormerRoles,
    story: Story,
}

impl Recorder {
    pub(crate) fn new(hides_causes: bool) -> Self {
        Self {
            hides_causes,
            ..Self::default()
        }
    }

    /// Returns a recorder whose frames are handed out while the lab runs.
    pub(crate) fn without_end(hides_causes: bool) -> Self {
        Self {
            is_live: true,
            ..Self::new(hides_causes)
        }
    }

    /// Returns whether the recording can take more frames.
    #[must_use]
    pub fn has_room(&self) -> bool {
        self.frames.len() < FRAMES_MAX
    }

    /// Records the changes in the world since the last call. Does nothing once the recording is
    /// full.
    pub fn look(&mut self, world: &dyn Backend) {
        if !self.has_room() {
            return;
        }
        let before = self.seen.replace(world.changes);
        let events = self.read_new_entries(world);
        if before == self.seen && events.is_empty() {
            return;
        }
        let mut changes = self.scenery.look(world);
        self.former.note(world, changes.roles());
        if self.hides_causes {
            changes.hide_causes();
        }
        let properties = self.properties.changes(world);
        if events.is_empty() && changes.is_empty() && properties.is_empty() {
            return;
        }
        let at = millis(world.now());
        let asks = !events.is_empty() && world.log.entries().last().is_some_and(is_question);
        let has_news = events.iter().any(|it| it.news.is_some());
        let has_fault = events.iter().any(|it| it.fault.is_some());
        let mut sentences = events.iter().filter_map(|it| it.told.as_ref());
        let frame = Frame {
            has_fault,
            has_step: has_fault || sentences.any(|it| it.topic == Topic::Order),
            at,
            events,
            changes,
            properties,
            asks,
        };
        let is_coarse = !self.is_live && world.plan.members.len() > FINE_NODES_MAX;
        match self.frames.last_mut() {
            Some(last) if last.merges_with(&frame, is_coarse) => last.extend(frame),
            _ => self.frames.push(frame),
        }
        if let Some(last) = self.frames.last_mut().filter(|_| has_news) {
            last.drop_outdated();
        }
    }

    /// Finishes the recording after the run has ended.
    #[must_use]
    pub fn end(mut self, session: &Session, report: RunReport) -> Recording {
        self.look(session.world());
        let copy =
            copy::lab_file(session, &report, false).unwrap_or_else(|why| format!("# {why:?}\n"));
        Recording {
            copy: Some(copy),
            ..self.recording(session, report, 0.0)
        }
    }

    /// Returns the recording of a run, for a page that has the frames before the time `since`.
    pub(crate) fn recording(
        self,
        session: &Session,
        mut report: RunReport,
        since: f64,
    ) -> Recording {
        let lab = session.lab();
        let world = session.world();
        let mut frames = self.frames;
        let cut_short = frames.len() >= FRAMES_MAX;
        let summary = match self.hides_causes {
            true => Vec::new(),
            false => highlights::all(&frames, cut_short, world, &report),
        };
        let asks = ask::all(lab, &report, &frames);
        // A frame that close to the time may have been merged with later ones.
        let known = frames.partition_point(|it| it.at < since - GRAIN_MILLIS);
        let commands = report.steps.iter().enumerate();
        let commands = commands.filter(|(_, row)| row.is_command());
        let chapters = lab.scenario.iter().map(|step| Chapter::of(lab, step));
        Recording {
            version: VERSION,
            program: version::NUMBER,
            commit: version::commit(),
            lab: Card::of(lab),
            seed: report.seed.to_string(),
            topology: Topology::of(lab, world, &self.former),
            cut_short,
            summary,
            commands: commands.map(|(at, _)| at).collect(),
            known,
            frames: frames.split_off(known),
            polls: Polls::all(world),
            task: None,
            asks,
            copy: None,
            clients: std::mem::take(&mut report.clients),
            outcomes: Vec::new(),
            ticket: None,
            chapters: chapters.collect(),
            report,
        }
    }

    fn read_new_entries(&mut self, world: &dyn Backend) -> Vec<TimelineLine> {
        let first = self.heard;
        let new = world.log.unread(&mut self.heard);
        let plan = &world.plan;
        let hides_causes = self.hides_causes;
        // An administrator has the nodes' logs, but no record of what was done to the lab.
        let is_shown = |entry: &Entry| !hides_causes || matches!(entry.what, EntryKind::Notice(..));
        let is_past = hides_causes && first == 0;
        let timeline_line = |(place, entry): (usize, &Entry)| TimelineLine {
            entry: place,
            event: words::event(entry, &plan.names),
            told: Some(entry)
                .filter(|it| !is_outdated(it, world))
                .and_then(|it| self.story.tell(it, plan))
                .filter(|_| !is_past)
                .map(|it| Sentence {
                    why: it.why.filter(|_| !hides_causes),
                    ..it
                }),
            news: News::of(entry),
            fault: fault_of(entry),
            harm: match &entry.what {
                EntryKind::World(WorldEvent::Fault(_, fault)) => {
                    Some(words::fault_text(fault, &plan.names))
                }
                _ => None,
            },
            wait: Wait::of(entry, plan),
        };
        new.iter().for_each(|it| self.scenery.apply_entry(it));
        (first..)
            .zip(new)
            .filter(|(_, entry)| !entry.is_routine() && is_shown(entry))
            .map(timeline_line)
            .collect()
    }
}

fn is_question(entry: &Entry) -> bool {
    let word = StepType::Ask.label();
    matches!(&entry.what, EntryKind::World(WorldEvent::Step(text)) if text.starts_with(word))
}

/// Returns the number of the fault that begins with an entry; negative for a fault that ends.
fn fault_of(entry: &Entry) -> Option<i64> {
    match &entry.what {
        EntryKind::World(WorldEvent::Fault(id, _)) => i64::try_from(id.0).ok(),
        EntryKind::World(WorldEvent::Healed(id)) => i64::try_from(id.0).ok().map(|id| -id),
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
