//! Puts the times of all facts (recognised log rows) on one clock.
//!
//! Cluster.log is in UTC unless its header says otherwise, and printed events are in a local time
//! whose zone they do not name. Where no header gives the offset from UTC, the offset is taken to
//! be the multiple of a quarter of an hour at which most rows coincide with rows about the same
//! object whose time is known.

use std::collections::BTreeMap;

use crate::names::node_name;
use crate::record::Form;
use crate::stamp::{DAY, DateForm};
use crate::store::{Input, Store, Unaligned};
use crate::{Fact, Kind, Time};

const MINUTE: i64 = 60_000;
/// The step of time zones.
const QUARTER: i64 = 15 * MINUTE;
/// The largest offset from UTC, in quarters of an hour.
const QUARTERS_MAX: i64 = 56;
/// The maximum time between two rows about the same event, in milliseconds. The resolution of a
/// row's clock is added to it.
const SAME_HAPPENING: i64 = 5_000;
/// The maximum time between rows of different kinds about the same incident, in milliseconds.
const SAME_INCIDENT: i64 = 30_000;
/// The maximum number of rows of one clock that are compared with the others.
const SAMPLE_MAX: usize = 200;

/// The user's settings for times that the input leaves ambiguous.
#[derive(Clone, Copy, Debug, Default)]
pub struct Options {
    /// Local time minus UTC, in minutes.
    pub utc_offset: Option<i32>,
    /// Whether a date such as 1/12/2012 begins with the day.
    pub is_day_first: Option<bool>,
}

/// The clocks that rows may have, in the order in which they are aligned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Clock {
    /// A known offset from UTC, in minutes.
    Known(i32),
    /// The clock of a cluster log without its header.
    ProbablyUtc,
    Local,
    LocalWithoutYear,
    WithoutDate,
}

impl Clock {
    fn of(row: &Unaligned, input: &Input, options: Options) -> Self {
        let offset = options.utc_offset.or(input.utc_offset);
        match (row.date, row.form, input.is_local) {
            (DateForm::NoDate, ..) => Self::WithoutDate,
            (DateForm::NoYear, ..) => Self::LocalWithoutYear,
            (_, Form::Xml, _) | (_, Form::ClusterLog, Some(false)) => Self::Known(0),
            (_, Form::ClusterLog, None) => Self::ProbablyUtc,
            _ => offset.map_or(Self::Local, Self::Known),
        }
    }
}

/// Returns the class of a fact; `None` if it is of no use for aligning. Rows of one class that are
/// close in time in different logs describe the same event, except in class 3, which holds all the
/// remaining kinds.
fn class(fact: &Fact) -> Option<u8> {
    match fact.kind {
        Kind::QuorumLost => Some(0),
        Kind::NodeLost | Kind::NodeRemoved | Kind::RouteLost => Some(1),
        Kind::ReplicaState
        | Kind::LeaseExpired
        | Kind::HealthCheckFailed
        | Kind::ResourceFailed => Some(2),
        Kind::WindowsServiceCrashed | Kind::MoveRequested | Kind::RoleMoved => Some(3),
        Kind::OtherError => fact.subject.as_ref().map(|_| 3),
        kind => kind.is_trouble().then_some(3),
    }
}

/// Returns the names of the node, or the resource and role, that a row is about, in lower case.
/// Numbers and addresses are left out, because other logs have names in their place.
fn objects(fact: &Fact) -> impl Iterator<Item = String> {
    let names = [&fact.subject, &fact.role].into_iter().flatten();
    let names = names.filter_map(|it| {
        if fact.kind.is_about_node() {
            node_name(it)
        } else {
            Some(&**it)
        }
    });
    names
        .chain((fact.kind == Kind::QuorumLost).then_some("quorum"))
        .map(str::to_lowercase)
}

/// The sorted times of the rows that are aligned already.
#[derive(Default)]
struct Settled {
    by_object: BTreeMap<String, Vec<i64>>,
    /// By class, and by whether the rows name their object.
    by_class: BTreeMap<(u8, bool), Vec<i64>>,
}

impl Settled {
    fn add(&mut self, rows: &[&mut Unaligned]) {
        for (fact, class) in rows
            .iter()
            .filter_map(|it| Some((&it.fact, class(&it.fact)?)))
        {
            self.by_class
                .entry((class, objects(fact).next().is_some()))
                .or_default()
                .push(fact.at.0);
            objects(fact).for_each(|it| self.by_object.entry(it).or_default().push(fact.at.0));
        }
        self.by_object
            .values_mut()
            .chain(self.by_class.values_mut())
            .for_each(|times| times.sort_unstable());
    }

    fn latest(&self) -> Option<Time> {
        self.by_class
            .values()
            .flat_map(|it| it.last())
            .max()
            .map(|it| Time(*it))
    }

    /// Returns how well the time `at` fits a row: 100 if an aligned row about the same object is
    /// close to it. A clock whose zone is open also gets 10 for a like row if one of the two names
    /// no object, and 1 for a less close row about the same object.
    fn score(&self, fact: &Fact, at: i64, clock: Clock) -> u32 {
        let is_near = |times: Option<&Vec<i64>>, within: i64| {
            let next = times.and_then(|it| it.get(it.partition_point(|time| *time < at - within)));
            next.is_some_and(|time| *time <= at + within)
        };
        let within = SAME_HAPPENING + i64::from(fact.resolution.unwrap_or(0));
        let has_same = |within| objects(fact).any(|it| is_near(self.by_object.get(&it), within));
        let has_like = |is_named| {
            class(fact)
                .is_some_and(|it| it < 3 && is_near(self.by_class.get(&(it, is_named)), within))
        };
        match clock {
            _ if has_same(within) => 100,
            Clock::ProbablyUtc => 0,
            _ if has_like(false) || objects(fact).next().is_none() && has_like(true) => 10,
            _ => u32::from(has_same(SAME_INCIDENT)),
        }
    }
}

/// One interpretation of the times of a clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Reading {
    /// The offset from UTC that is subtracted, in milliseconds.
    offset: i64,
    is_day_first: bool,
}

impl Reading {
    fn time(self, row: &Unaligned) -> Time {
        let is_swapped = self.is_day_first && is_ambiguous(row);
        let at = if is_swapped {
            row.fact.at.swapped()
        } else {
            row.fact.at
        };
        Time(at.0 - self.offset)
    }
}

fn is_ambiguous(row: &Unaligned) -> bool {
    matches!(row.date, DateForm::Ambiguous | DateForm::AmbiguousAmPm)
}

/// Aligns the facts of `store`. Returns them in order of time, and whether their times are known to
/// be UTC.
pub(crate) fn align(store: &mut Store, options: Options) -> (Vec<Fact>, bool) {
    let mut rows = std::mem::take(&mut store.facts);
    let mut clocks: BTreeMap<Clock, Vec<&mut Unaligned>> = BTreeMap::new();
    for row in rows.iter_mut().filter(|row| row.fact.resolution.is_some()) {
        let input = &store.inputs[row.fact.file];
        if let Some(is_day_first) = input.is_day_first.or(options.is_day_first) {
            let offset = 0;
            row.fact.at = Reading {
                offset,
                is_day_first,
            }
            .time(row);
            row.date = if is_ambiguous(row) {
                DateForm::Plain
            } else {
                row.date
            };
        }
        clocks
            .entry(Clock::of(row, input, options))
            .or_default()
            .push(row);
    }
    let is_utc = matches!(clocks.keys().next(), Some(Clock::Known(_)));
    let stated = options
        .utc_offset
        .or(store.inputs.iter().find_map(|it| it.utc_offset));
    let mut aligner = Aligner {
        settled: Settled::default(),
        local: i64::from(stated.unwrap_or(0)) * MINUTE,
        is_local_known: stated.is_some(),
        is_local_given: options.utc_offset.is_some(),
        notes: &mut store.notes,
    };
    for (clock, mut rows) in clocks {
        aligner.settle(clock, &mut rows);
    }
    for input in store
        .inputs
        .iter_mut()
        .filter(|it| it.is_local == Some(true))
    {
        let offset = options.utc_offset.or(input.utc_offset).unwrap_or(0);
        input.file.last_row = input
            .file
            .last_row
            .map(|at| at.plus(-60 * i64::from(offset)));
    }
    let mut facts = Vec::from_iter(rows.into_iter().map(|row| row.fact));
    lend_times(&mut facts);
    oldest_first(&mut facts);
    facts.sort_by_cached_key(|fact| fact.at);
    (facts, is_utc)
}

struct Aligner<'a> {
    settled: Settled,
    /// Local time minus UTC in milliseconds, as far as it is known.
    local: i64,
    is_local_known: bool,
    /// Whether the user has given `local`, so that no other zone is tried.
    is_local_given: bool,
    notes: &'a mut Vec<String>,
}

impl Aligner<'_> {
    fn settle(&mut self, clock: Clock, rows: &mut [&mut Unaligned]) {
        if let (Clock::LocalWithoutYear, Some(latest)) = (clock, self.settled.latest()) {
            rows.iter_mut()
                .for_each(|row| row.fact.at = row.fact.at.in_year_of(latest));
        }
        let sample = rows.iter().rev().filter(|row| class(&row.fact).is_some());
        let sample = Vec::from_iter(sample.take(SAMPLE_MAX).map(|row| &**row));
        let has_ambiguous_dates = rows.iter().any(|row| is_ambiguous(row));
        let readings = self.readings(clock, &sample, has_ambiguous_dates);
        let score = |reading: &Reading| {
            let each = sample.iter();
            each.map(|row| self.settled.score(&row.fact, reading.time(row).0, clock))
                .sum()
        };
        let scores: Vec<u32> = readings.iter().map(score).collect();
        let top = scores.iter().copied().max().unwrap_or(0);
        let best = readings[scores.iter().position(|score| *score == top).unwrap_or(0)];
        let is_unique = top > 0 && scores.iter().filter(|score| **score == top).count() == 1;
        if !sample.is_empty() && self.settled.latest().is_some() {
            self.note_zone(clock, best.offset, is_unique);
        }
        if has_ambiguous_dates && !is_unique {
            let order = if best.is_day_first { "day" } else { "month" };
            self.notes.push(format!(
                "Dates such as 1/12 are ambiguous, and were read with the {order} first; \
                 --dates settles it."
            ));
        }
        if clock == Clock::Local && top > 0 {
            (self.local, self.is_local_known) = (best.offset, true);
        }
        rows.iter_mut().for_each(|row| row.fact.at = best.time(row));
        self.settled.add(rows);
    }

    /// Returns the possible interpretations of a clock's times, the most plausible first.
    fn readings(&self, clock: Clock, sample: &[&Unaligned], is_ambiguous: bool) -> Vec<Reading> {
        let zones = (1..=QUARTERS_MAX).flat_map(|quarters| [-quarters, quarters]);
        let zones = [0]
            .into_iter()
            .chain(zones)
            .map(|quarters| quarters * QUARTER)
            .filter(|it| !self.is_local_given || [0, self.local].contains(it));
        let offsets: Vec<i64> = match clock {
            Clock::Known(minutes) => vec![i64::from(minutes) * MINUTE],
            Clock::ProbablyUtc => zones.collect(),
            Clock::Local | Clock::LocalWithoutYear => {
                let others = zones.filter(|offset| *offset != self.local && !self.is_local_given);
                [self.local].into_iter().chain(others).collect()
            }
            Clock::WithoutDate => {
                let latest = self.settled.latest().map_or(0, |time| time.0);
                let own = sample.first().map_or(0, |row| row.fact.at.0);
                let days = (own - latest + DAY / 2).div_euclid(DAY) * DAY;
                let days = if latest == 0 { 0 } else { days };
                zones.map(|offset| days + offset).collect()
            }
        };
        let has_am_pm = sample.iter().any(|row| row.date == DateForm::AmbiguousAmPm);
        let orders = match (is_ambiguous, has_am_pm) {
            (false, _) => &[false][..],
            (true, true) => &[false, true],
            (true, false) => &[true, false],
        };
        let readings = orders.iter().flat_map(|&is_day_first| {
            offsets.iter().map(move |&offset| Reading {
                offset,
                is_day_first,
            })
        });
        readings.collect()
    }

    fn note_zone(&mut self, clock: Clock, offset: i64, is_unique: bool) {
        let sign = if offset < 0 { '-' } else { '+' };
        let minutes = offset.abs() / MINUTE;
        let offset_text = format!("{sign}{:02}:{:02}", minutes / 60, minutes % 60);
        let is_stated = self.is_local_known && offset == self.local;
        self.notes.push(match (clock, is_unique) {
            (Clock::Known(_), _) => return,
            (Clock::ProbablyUtc, _) if offset == 0 => return,
            (Clock::Local | Clock::LocalWithoutYear, _) if is_stated => return,
            (Clock::WithoutDate, true) => {
                "Rows without a date were placed where they coincide with the others.".to_owned()
            }
            (Clock::WithoutDate, false) => {
                "Rows without a date may be of another day or time zone than the others.".to_owned()
            }
            (_, true) if offset == 0 => return,
            (_, true) => format!(
                "Local times were taken to be UTC{offset_text}, at which their rows coincide with \
                 the others; --utc-offset overrides that."
            ),
            (_, false) => format!(
                "The zone of the local times is ambiguous, and was taken to be UTC{offset_text}; \
                 --utc-offset settles it."
            ),
        });
    }
}

/// Gives each fact without a time the time of the previous fact in its file, or else that of the
/// next.
fn lend_times(facts: &mut [Fact]) {
    for file in facts.chunk_by_mut(|a, b| a.file == b.file) {
        let timed = file.iter().find(|fact| fact.resolution.is_some());
        let mut last = timed.map(|fact| fact.at).unwrap_or_default();
        for fact in file {
            match fact.resolution {
                Some(_) => last = fact.at,
                None => fact.at = last,
            }
        }
    }
}

/// Reverses the files that list events newest first, so that those of one second are in order.
fn oldest_first(facts: &mut [Fact]) {
    for file in facts.chunk_by_mut(|a, b| a.file == b.file) {
        if file.iter().all(|it| it.event.is_some())
            && file.is_sorted_by(|a, b| a.at >= b.at)
            && !file.is_sorted_by_key(|it| it.at)
        {
            file.reverse();
        }
    }
}
