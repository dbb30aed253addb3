//! The history of a set of numbers: its writes, its reads, and the anomalies between them.
//!
//! A value is *known* once its write is acknowledged or a read has printed it. A read that begins
//! later and lacks it is stale if a later read has it again; otherwise the value is lost. If write
//! 7 is acknowledged at 1 s and reads at 2, 3 and 4 s print `7`, nothing and nothing, then 7 was
//! lost between 2 and 3 s. These are the rules of Jepsen's checker `set-full`.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use base::Timestamp;
use lab_file::model::Anomaly;
use lab_report::report::ranges::Ranges;

use super::numbers::Numbers;

/// A write that takes this long is listed as an outage, and its client may have repeated it.
pub(super) const STALL: Duration = Duration::from_secs(1);

#[derive(Clone, Debug)]
pub(super) struct Write {
    pub(super) number: i64,
    pub(super) started: Timestamp,
    pub(super) ended: Option<Timestamp>,
    /// The first line that it printed if it exited with 0, or else how it failed.
    pub(super) result: Result<String, String>,
}

impl Write {
    pub(super) fn acknowledged(&self) -> Option<Timestamp> {
        self.ended.filter(|_| self.result.is_ok())
    }
}

#[derive(Clone, Debug)]
pub(super) struct Read {
    pub(super) time: Range<Timestamp>,
    /// The numbers that it printed, or why it failed.
    pub(super) result: Result<Ranges, String>,
}

/// A known value: one that was acknowledged or read.
#[derive(Clone, Copy, Debug)]
pub(super) struct Value {
    pub(super) known: Timestamp,
    /// The latest time at which the server surely had it.
    pub(super) stored: Timestamp,
    /// The end of the first read that lacked the value; cleared when a later read has it again.
    pub(super) missed: Option<Timestamp>,
}

/// The values that show one kind of anomaly, each with the end of the first read that showed it.
pub(super) type Found = BTreeMap<i64, Timestamp>;

#[derive(Clone, Debug, Default)]
pub(super) struct SetHistory {
    /// Whether each write replaces the stored number.
    is_register: bool,
    /// The writes in the order of their numbers, which is also the order in which they began.
    pub(super) writes: Vec<Write>,
    /// The reads, which never overlap each other.
    pub(super) reads: Vec<Read>,
    pub(super) values: BTreeMap<i64, Value>,
    /// The numbers that an earlier run may have stored: all those of the scenario's first
    /// successful read if it printed a positive number that this run has not written, and otherwise
    /// none. `None` until such a read has succeeded.
    inherited: Option<BTreeSet<i64>>,
    /// When faults and failovers began, in order.
    disturbances: Vec<Timestamp>,
    stale: Found,
    unwritten: Found,
    pub(super) repeated: Found,
    /// The first line that was not a number, with the end of its read.
    pub(super) damaged: Option<(Timestamp, String)>,
    /// A read has printed numbers and nothing else.
    pub(super) prints_only_numbers: bool,
}

impl SetHistory {
    pub(super) fn new(is_register: bool) -> Self {
        Self {
            is_register,
            ..Self::default()
        }
    }

    /// Returns the next number that no read has printed. For a register it is above all of them.
    pub(super) fn next_number(&self) -> i64 {
        let highest = self
            .values
            .keys()
            .next_back()
            .filter(|it| self.is_register && **it < i64::MAX / 2);
        let mut number = self
            .writes
            .last()
            .map_or(1, |it| it.number + 1)
            .max(highest.map_or(1, |it| *it));
        while self.values.contains_key(&number) {
            number += 1;
        }
        number
    }

    /// Begins the write of the next number, and returns that number.
    pub(super) fn begin_write(&mut self, started: Timestamp) -> i64 {
        let number = self.next_number();
        self.writes.push(Write {
            number,
            started,
            ended: None,
            result: Err("has not ended".to_owned()),
        });
        number
    }

    pub(super) fn end_write(&mut self, number: i64, at: Timestamp, result: Result<String, String>) {
        if result.is_ok() {
            self.store(number, at..at);
        }
        if let Ok(place) = self.writes.binary_search_by_key(&number, |it| it.number) {
            (self.writes[place].ended, self.writes[place].result) = (Some(at), result);
        }
    }

    /// Records a read. The first one with `may_inherit` defines the store's content before the run.
    pub(super) fn read(
        &mut self,
        time: Range<Timestamp>,
        result: &Result<Numbers, String>,
        may_inherit: bool,
    ) {
        if let Ok(numbers) = result {
            let is_first = may_inherit && self.inherited.is_none();
            self.compare(&time, numbers, is_first);
        }
        let printed = result.as_ref().map(|it| it.all.iter().copied().collect());
        let result = printed.map_err(String::clone);
        self.reads.push(Read { time, result });
    }

    fn compare(&mut self, time: &Range<Timestamp>, numbers: &Numbers, is_first: bool) {
        let is_new = |it: &i64| !self.values.contains_key(it) && self.write(*it).is_none();
        let foreign: Vec<i64> = numbers.all.iter().copied().filter(is_new).collect();
        if is_first {
            // If the store has numbers from an earlier run, any number in this read may be one of
            // them, even one that this run has written too.
            let has_old = foreign.iter().any(|it| *it > 0);
            self.inherited = Some(numbers.all.iter().copied().filter(|_| has_old).collect());
        } else {
            self.unwritten
                .extend(foreign.iter().map(|it| (*it, time.end)));
        }
        match self.is_register {
            true => self.compare_register(time, numbers.all.first().copied()),
            false => self.compare_set(time, numbers),
        }
        for number in &numbers.all {
            self.store(*number, time.clone());
        }
        for number in &numbers.repeated {
            self.repeated.entry(*number).or_insert(time.end);
        }
        self.prints_only_numbers |= numbers.damaged.is_none() && !numbers.all.is_empty();
        if self.damaged.is_none() {
            self.damaged = numbers.damaged.clone().map(|it| (time.end, it));
        }
    }

    fn compare_set(&mut self, time: &Range<Timestamp>, numbers: &Numbers) {
        for (number, value) in &mut self.values {
            if numbers.all.contains(number) {
                if let Some(missed) = value.missed.take() {
                    self.stale.entry(*number).or_insert(missed);
                }
            } else if value.known < time.start {
                value.missed.get_or_insert(time.end);
            }
        }
    }

    /// Records that the server had a value at some moment within `time`.
    fn store(&mut self, number: i64, time: Range<Timestamp>) {
        let value = self.values.entry(number).or_insert(Value {
            known: time.end,
            stored: time.start,
            missed: None,
        });
        value.stored = value.stored.max(time.start);
    }

    /// Notes a fault or a failover, after which a client may repeat a request.
    pub(super) fn disturb(&mut self, at: Timestamp) {
        let later = self.disturbances.partition_point(|it| *it <= at);
        self.disturbances.insert(later, at);
    }

    pub(super) fn last_disturbance(&self) -> Timestamp {
        self.disturbances.last().copied().unwrap_or_default()
    }

    pub(super) fn write(&self, number: i64) -> Option<&Write> {
        let place = self.writes.binary_search_by_key(&number, |it| it.number);
        self.writes.get(place.ok()?)
    }

    /// Returns whether a read during the scenario has succeeded.
    pub(super) fn has_first_read(&self) -> bool {
        self.inherited.is_some()
    }

    /// Returns whether an earlier run may have stored a number, so that its write proves nothing.
    pub(super) fn is_inherited(&self, number: i64) -> bool {
        self.inherited
            .as_ref()
            .is_some_and(|it| it.contains(&number))
    }

    /// Returns whether a write ended so promptly that its client had no reason to repeat it.
    pub(super) fn was_sent_once(&self, write: &Write) -> bool {
        write.acknowledged().is_some_and(|at| {
            let next = self.disturbances.partition_point(|it| *it < write.started);
            let is_disturbed = self.disturbances.get(next).is_some_and(|it| *it <= at);
            !is_disturbed && at.since(write.started) < STALL && !self.is_inherited(write.number)
        })
    }

    /// Returns the known values that the latest successful read lacked.
    pub(super) fn missing(&self) -> impl Iterator<Item = (i64, &Value)> {
        let all = self.values.iter().map(|(number, it)| (*number, it));
        all.filter(|(_, it)| it.missed.is_some())
    }

    /// Returns the values that show an anomaly. A damaged record has no value.
    pub(super) fn found(&self, anomaly: Anomaly) -> Found {
        match anomaly {
            Anomaly::StaleRead => self.stale.clone(),
            Anomaly::UnwrittenValue => self.unwritten.clone(),
            Anomaly::Duplicate => {
                let mut all = self.repeated.clone();
                all.retain(|number, _| {
                    self.write(*number).is_some_and(|it| self.was_sent_once(it))
                });
                all
            }
            Anomaly::DamagedRecord => Found::new(),
        }
    }
}
