//! Evaluates the writes and reads of a `command` workload: finds lost writes and anomalies, or the
//! reason why the result is inconclusive.

use std::ops::Range;

use base::Timestamp;
use lab_file::model::Anomaly;
use lab_report::report::ranges::Ranges;
use lab_report::report::writes::{AnomalySeen, LostWrites, Writes};

use super::set::Write;
use super::{CommandClient, Phase};
use crate::workload::lost::{Disruption, Lost, Suspects};

const ANOMALIES: [Anomaly; 4] = [
    Anomaly::DamagedRecord,
    Anomaly::StaleRead,
    Anomaly::UnwrittenValue,
    Anomaly::Duplicate,
];

impl CommandClient {
    /// Returns the result of the workload. If all writes were read back and nothing is wrong,
    /// `further_doubt` may still give a reason why the result is inconclusive.
    pub(in crate::workload) fn assess(
        &self,
        suspects: Suspects<'_>,
        further_doubt: impl FnOnce() -> Option<String>,
    ) -> Writes {
        let history = &self.history;
        let stored = self.final_read();
        let lost_writes = self.lost(suspects);
        let acknowledged = self.acknowledged().count();
        let applied = |stored: &Ranges| {
            let found = self.failed().filter(|it| stored.contains(it.number));
            found.filter(|it| !history.is_inherited(it.number)).count()
        };
        let repeated = history
            .repeated
            .keys()
            .filter(|it| history.write(**it).is_some());
        let is_checked = stored.is_some() || !lost_writes.is_empty();
        let mut writes = Writes {
            acknowledged,
            lost: is_checked.then(|| lost_writes.iter().map(|it| it.count).sum()),
            indeterminate: history.writes.len() - acknowledged,
            indeterminate_applied: stored.map(applied),
            duplicated: stored.map(|_| repeated.count()),
            anomalies: self.anomalies().collect(),
            failovers: suspects.failovers.len(),
            timeline: self.timeline(),
            calls: self.calls(),
            lost_writes,
            ..Writes::default()
        };
        if !writes.has_failed() {
            writes.inconclusive = self.doubt(suspects, further_doubt);
        }
        writes
    }

    /// Describes a failure that the reads so far have shown and that no later read can undo.
    pub(crate) fn certain_failure(&self) -> Option<String> {
        let missing: Ranges = self.history.missing().map(|(number, _)| number).collect();
        if !missing.is_empty() && self.forbids(Anomaly::StaleRead) {
            let has_one = self
                .history
                .reads
                .iter()
                .filter_map(|it| it.result.as_ref().ok())
                .map(Ranges::count)
                .max()
                == Some(1);
            let hint = if has_one && missing.count() > 1 && !self.commands.is_register {
                "; if each write replaces the value, use `verify: register`"
            } else {
                ""
            };
            return Some(format!("a read lacks {missing}{hint}"));
        }
        self.anomalies().find(|it| it.fails).map(|it| it.what)
    }

    fn forbids(&self, anomaly: Anomaly) -> bool {
        self.commands.forbidden.contains(&anomaly)
    }

    fn final_read(&self) -> Option<&Ranges> {
        let last = self.history.reads.last()?.result.as_ref().ok();
        last.filter(|_| self.phase == Phase::Done { was_read: true })
    }

    fn anomalies(&self) -> impl Iterator<Item = AnomalySeen> {
        ANOMALIES.into_iter().filter_map(|it| self.anomaly(it))
    }

    fn anomaly(&self, anomaly: Anomaly) -> Option<AnomalySeen> {
        let found = self.history.found(anomaly);
        let first = found.values().min();
        let values = found.keys().copied().collect::<Ranges>();
        let (at, what) = match anomaly {
            Anomaly::DamagedRecord => {
                let (at, line) = self.history.damaged.as_ref()?;
                (at, format!("a read printed the damaged record `{line}`"))
            }
            Anomaly::StaleRead => (
                first?,
                format!("a read lacked {values}, which a later one had"),
            ),
            // Without a read at the start, numbers that this run never wrote may be from an earlier
            // run.
            Anomaly::UnwrittenValue if !self.history.has_first_read() => return None,
            Anomaly::UnwrittenValue => (first?, format!("a read had {values}, which nobody wrote")),
            Anomaly::Duplicate => (
                first?,
                format!("a read had {values} more than once, although no fault met those writes"),
            ),
        };
        Some(AnomalySeen {
            rule: anomaly.rule(),
            at: (*at).into(),
            what,
            fails: self.forbids(anomaly),
        })
    }

    fn acknowledged(&self) -> impl Iterator<Item = (&Write, Timestamp)> {
        let writes = self.history.writes.iter();
        writes.filter_map(|it| Some((it, it.acknowledged()?)))
    }

    /// Returns the time spans of the writes that began and were acknowledged within `time`. A
    /// number that was stored before the run proves nothing, and does not count.
    pub(in crate::workload) fn acknowledged_within(
        &self,
        time: Range<Timestamp>,
    ) -> impl Iterator<Item = Range<Timestamp>> {
        let writes = &self.history.writes;
        let writes = writes[writes.partition_point(|it| it.started < time.start)..].iter();
        let writes = writes.take_while(move |it| it.started < time.end);
        let own = writes.filter(|it| !self.history.is_inherited(it.number));
        own.filter_map(|it| Some(it.started..it.acknowledged()?))
            .filter(move |it| it.end <= time.end)
    }

    /// Returns the error of a typical failed write within `time`, as a suffix for a sentence; empty
    /// if none failed. It takes the middle one of the failed writes, because the first and the last
    /// fail while the server starts or stops.
    pub(crate) fn error_within(&self, time: Range<Timestamp>) -> String {
        if let Some(why) = self.blocking_read() {
            return format!("; the read before the next write {why}");
        }
        let failed = self.failed().filter(|it| time.contains(&it.started));
        let failed: Vec<&Write> = failed.collect();
        let typical = failed.get(failed.len() / 2);
        let error = typical.and_then(|it| Some((it.number, it.result.as_ref().err()?)));
        error.map_or(String::new(), |(number, it)| {
            format!("; write {number} {it}")
        })
    }

    fn failed(&self) -> impl DoubleEndedIterator<Item = &Write> {
        self.history.writes.iter().filter(|it| it.result.is_err())
    }

    /// Returns whether a value is lost. Without a final read, the last read may only have been
    /// stale, so a missing value then counts only if stale reads are forbidden too.
    pub(super) fn is_lost(&self, number: i64) -> bool {
        let value = self.history.values.get(&number);
        value.is_some_and(|it| it.missed.is_some())
            && (self.final_read().is_some() || self.forbids(Anomaly::StaleRead))
    }

    fn lost(&self, suspects: Suspects<'_>) -> Vec<LostWrites> {
        let missing = self
            .history
            .missing()
            .filter(|(number, _)| self.is_lost(*number));
        let lost = missing.map(|(number, value)| {
            let write = self.history.write(number);
            let acknowledged = write.and_then(Write::acknowledged);
            Lost {
                number,
                started: write.map_or(value.known, |it| it.started),
                known: acknowledged.unwrap_or(value.known),
                stored: value.stored,
                missed: value.missed,
                output: write.and_then(|it| it.result.as_deref().ok()),
            }
        });
        suspects.ranges(&lost.collect::<Vec<_>>())
    }

    /// Returns why the absence of lost writes is inconclusive, if it is.
    fn doubt(
        &self,
        suspects: Suspects<'_>,
        further_doubt: impl FnOnce() -> Option<String>,
    ) -> Option<String> {
        let last_write = self
            .failed()
            .next_back()
            .and_then(|it| it.result.as_ref().err());
        let last_write = last_write.map_or(String::new(), |it| format!("; the last write {it}"));
        if self.acknowledged.is_none() {
            return Some(format!("no write was acknowledged{last_write}"));
        }
        self.commands.read.as_ref()?;
        let settle = lab_file::span_text(self.commands.settle);
        if self.final_read().is_none() {
            let last = self
                .history
                .reads
                .last()
                .and_then(|it| it.result.as_ref().err());
            let why = last.map_or("was not started", String::as_str);
            return Some(format!(
                "no final read succeeded within {settle} (`settle`); the last one {why}"
            ));
        }
        if !self.has_recovered {
            let last = suspects.failovers.last();
            let silent = last.filter(|it| !self.has_written_since(it.at));
            let since = silent.map_or(String::new(), |it| format!(", nor since {}", it.failover));
            return Some(format!(
                "no write was acknowledged within {settle} (`settle`) after the \
                 scenario{since}{last_write}"
            ));
        }
        let doubt = self.foreign().or_else(|| self.untested(suspects.steps));
        doubt.or_else(further_doubt)
    }

    /// Returns why the result is inconclusive, if a read has numbers from another source, which
    /// could mask lost writes.
    fn foreign(&self) -> Option<String> {
        let is_allowed = self.commands.allowed.contains(&Anomaly::UnwrittenValue);
        let mut found = self.history.found(Anomaly::UnwrittenValue).into_keys();
        let foreign = found.find(|it| *it > 0).filter(|_| !is_allowed)?;
        Some(format!(
            "a read printed {foreign}, which was neither written nor there at the start; the \
             workload needs a table, key or file of its own"
        ))
    }

    /// Returns why the result is inconclusive, if no write was acknowledged before the last fault,
    /// so none could be lost.
    fn untested(&self, disruptions: &[Disruption]) -> Option<String> {
        let last_fault = disruptions.iter().rfind(|it| it.is_fault);
        let last = last_fault.or(disruptions.last())?;
        let mut own = self
            .acknowledged()
            .filter(|(write, _)| !self.history.is_inherited(write.number));
        own.all(|(_, at)| at > last.at).then(|| {
            format!(
                "no write was acknowledged before {}, so none could be lost; let the workload \
                 `run` first",
                last.step
            )
        })
    }
}
