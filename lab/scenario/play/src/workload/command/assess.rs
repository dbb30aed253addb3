//! What the writes and the final read of a `command` workload prove.

use std::ops::Range;

use base::Timestamp;

use super::numbers::Numbers;
use super::{CommandClient, Write};
use crate::report::writes::{LostWrites, Writes};
use crate::workload::lost::{Disruption, Lost, Suspects};

impl CommandClient {
    /// The result. `further_doubt` is asked if all writes were read back, and none is lost.
    pub(in crate::workload) fn assess(
        &self,
        suspects: Suspects<'_>,
        further_doubt: impl FnOnce() -> Option<String>,
    ) -> Writes {
        let stored = self.stored.as_ref().ok();
        let lost_writes = self.lost(suspects);
        let acknowledged = self.acknowledged().count();
        let applied = |stored: &Numbers| {
            self.failed()
                .filter(|it| stored.all.contains(&it.number) && !self.is_stale(it.number))
                .count()
        };
        let duplicated = |it: &Numbers| it.repeated.iter().filter(|n| self.has_tried(**n)).count();
        Writes {
            acknowledged,
            lost: stored.map(|_| lost_writes.iter().map(|it| it.count).sum()),
            indeterminate: self.writes.len() - acknowledged,
            indeterminate_applied: stored.map(applied),
            duplicated: stored.map(duplicated),
            failovers: suspects.failovers.len(),
            timeline: self.timeline(),
            inconclusive: match lost_writes.is_empty() {
                true => self.doubt(suspects, further_doubt),
                false => None,
            },
            lost_writes,
        }
    }

    fn acknowledged(&self) -> impl Iterator<Item = (&Write, Timestamp)> {
        let writes = self.writes.iter();
        writes.filter_map(|it| Some((it, it.acknowledged.as_ref()?.0)))
    }

    /// The times of the writes that began and were acknowledged within a time. A number that was
    /// stored before the run shows nothing, and does not count.
    pub(in crate::workload) fn acknowledged_within(
        &self,
        time: Range<Timestamp>,
    ) -> impl Iterator<Item = Range<Timestamp>> {
        let before = self.writes.partition_point(|it| it.started < time.start);
        let writes = self.writes[before..].iter();
        let writes = writes.take_while(move |it| it.started < time.end);
        let own = writes.filter(|it| !self.is_stale(it.number));
        own.filter_map(|it| Some(it.started..it.acknowledged.as_ref()?.0))
            .filter(move |it| it.end <= time.end)
    }

    /// How a typical write within a time has failed, to follow a sentence; empty if none did. The
    /// first and the last ones fail because the server is starting or stopping.
    pub(in crate::workload) fn error_within(&self, time: Range<Timestamp>) -> String {
        let failed = self.failed().filter(|it| time.contains(&it.started));
        let failed: Vec<&Write> = failed.collect();
        let typical = failed.get(failed.len() / 2);
        let error = typical.and_then(|it| Some((it.number, self.error_of(it)?)));
        error.map_or(String::new(), |(number, it)| {
            format!("; write {number} {it}")
        })
    }

    fn failed(&self) -> impl DoubleEndedIterator<Item = &Write> {
        self.writes.iter().filter(|it| it.acknowledged.is_none())
    }

    fn error_of(&self, write: &Write) -> Option<&str> {
        let mut errors = self.write_errors.iter();
        let (_, error) = errors.rfind(|(since, _)| *since <= write.started)?;
        Some(error)
    }

    /// Whether a write was acknowledged, and the final read did not find it.
    pub(super) fn is_lost(&self, write: &Write) -> bool {
        let stored = self.stored.as_ref();
        write.acknowledged.is_some() && stored.is_ok_and(|it| !it.all.contains(&write.number))
    }

    fn lost(&self, suspects: Suspects<'_>) -> Vec<LostWrites> {
        let missing = self.writes.iter().filter(|it| self.is_lost(it));
        let lost = missing.filter_map(|write| {
            let (acknowledged, output) = write.acknowledged.as_ref()?;
            Some(Lost {
                number: write.number,
                started: write.started,
                acknowledged: *acknowledged,
                stored: write
                    .found
                    .map_or(*acknowledged, |it| it.max(*acknowledged)),
                output,
            })
        });
        suspects.ranges(&lost.collect::<Vec<_>>())
    }

    /// Why the absence of lost writes proves nothing.
    fn doubt(
        &self,
        suspects: Suspects<'_>,
        further_doubt: impl FnOnce() -> Option<String>,
    ) -> Option<String> {
        let last_write = self.failed().next_back().and_then(|it| self.error_of(it));
        let last_write = last_write.map_or(String::new(), |it| format!("; the last write {it}"));
        if self.slowest.is_none() {
            return Some(format!("no write was acknowledged{last_write}"));
        }
        self.commands.read.as_ref()?;
        let settle = file::span_text(self.commands.settle);
        let stored = match &self.stored {
            Ok(stored) => stored,
            Err(why) => {
                return Some(format!(
                    "no final read succeeded within {settle} (`settle`); the last one {why}"
                ));
            }
        };
        if !self.has_recovered {
            let last = suspects.failovers.last();
            let silent = last.filter(|it| !self.has_written_since(it.at));
            let since = silent.map_or(String::new(), |it| format!(", nor since {}", it.failover));
            return Some(format!(
                "no write was acknowledged within {settle} (`settle`) after the \
                 scenario{since}{last_write}"
            ));
        }
        let doubt = self.foreign(stored).or_else(further_doubt);
        doubt.or_else(|| self.untested(suspects.steps))
    }

    /// Numbers from another source could just as well have replaced lost ones.
    fn foreign(&self, stored: &Numbers) -> Option<String> {
        let mut numbers = stored.all.iter();
        let foreign = numbers.find(|it| !self.has_tried(**it) && !self.is_stale(**it))?;
        Some(format!(
            "the final read printed {foreign}, which was neither written nor there at the start; \
             the workload needs a table, key or file of its own"
        ))
    }

    /// Only a write that is acknowledged before a fault can be lost by it.
    fn untested(&self, disruptions: &[Disruption]) -> Option<String> {
        let last_fault = disruptions.iter().rfind(|it| it.is_fault);
        let last = last_fault.or(disruptions.last())?;
        let mut own = self
            .acknowledged()
            .filter(|(it, _)| !self.is_stale(it.number));
        own.all(|(_, at)| at > last.at).then(|| {
            format!(
                "no write was acknowledged before {}, so none could be lost; let the workload \
                 `run` first",
                last.step
            )
        })
    }
}
