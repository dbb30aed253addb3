//! What the writes and the final read of a `command` workload prove.

use base::Timestamp;

use super::numbers::Numbers;
use super::{CommandClient, Write};
use crate::report::writes::{LostWrites, Writes};
use crate::workload::lost::{self, Disruption, Lost};

impl CommandClient {
    /// The result; `disruptions` are in the order of their times.
    pub(in crate::workload) fn assess(&self, disruptions: &[Disruption]) -> Writes {
        let stored = self.stored.as_ref().ok();
        let lost_writes = stored.map_or_else(Vec::new, |it| self.lost(it, disruptions));
        let acknowledged = self.acknowledged().count();
        let applied = |stored: &Numbers| {
            let open = self.writes.iter().filter(|it| it.acknowledged.is_none());
            open.filter(|it| stored.all.contains(&it.number) && !self.is_stale(it.number))
                .count()
        };
        let duplicated = |it: &Numbers| it.repeated.iter().filter(|n| self.has_tried(**n)).count();
        Writes {
            acknowledged,
            lost: stored.map(|_| lost_writes.iter().map(|it| it.count).sum()),
            indeterminate: self.writes.len() - acknowledged,
            indeterminate_applied: stored.map(applied),
            duplicated: stored.map(duplicated),
            inconclusive: self.doubt(disruptions).filter(|_| lost_writes.is_empty()),
            lost_writes,
        }
    }

    fn acknowledged(&self) -> impl Iterator<Item = (&Write, Timestamp)> {
        let writes = self.writes.iter();
        writes.filter_map(|it| Some((it, it.acknowledged.as_ref()?.0)))
    }

    fn lost(&self, stored: &Numbers, disruptions: &[Disruption]) -> Vec<LostWrites> {
        let missing = self
            .writes
            .iter()
            .filter(|it| !stored.all.contains(&it.number));
        let lost = missing.filter_map(|write| {
            let (acknowledged, output) = write.acknowledged.as_ref()?;
            Some(Lost {
                number: write.number,
                started: write.started,
                acknowledged: *acknowledged,
                output,
            })
        });
        lost::ranges(&lost.collect::<Vec<_>>(), disruptions)
    }

    /// Why the absence of lost writes proves nothing.
    fn doubt(&self, disruptions: &[Disruption]) -> Option<String> {
        let last_write = self.write_error.as_ref();
        let last_write = last_write.map_or(String::new(), |it| format!("; the last write {it}"));
        if self.slowest.is_none() {
            return Some(format!("no write was acknowledged{last_write}"));
        }
        self.commands.read.as_ref()?;
        let settle = file::span_words(self.commands.settle);
        let stored = match &self.stored {
            Ok(stored) => stored,
            Err(why) => {
                return Some(format!(
                    "no final read succeeded within {settle} (`settle`); the last one {why}"
                ));
            }
        };
        if !self.has_recovered {
            return Some(format!(
                "no write was acknowledged within {settle} (`settle`) after the \
                 scenario{last_write}"
            ));
        }
        self.foreign(stored).or_else(|| self.untested(disruptions))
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
