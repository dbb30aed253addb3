//! Reads all result files in a folder, and tracks which shards are done, unfinished or missing.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context, ensure};
use serde_json::Value;

use super::{Record, Work, name, read, results, written_at};

/// The progress of a run's shards.
#[derive(Debug)]
pub(crate) struct Census {
    /// The run that the shards belong to.
    pub(crate) work: Work,
    /// The total number of shards.
    pub(crate) of: u64,
    /// The times at which the files were written. A reused folder can have old ones.
    pub(crate) written: BTreeSet<String>,
    done: BTreeSet<u64>,
    unfinished: BTreeSet<u64>,
}

/// Reads the result files in a folder and passes the results of each to `take`.
///
/// # Errors
/// When the folder has no results, or results that do not belong together.
pub(crate) fn read_all(
    folder: &Path,
    mut take: impl FnMut(&Work, Value) -> anyhow::Result<()>,
) -> anyhow::Result<Census> {
    let mut all: Option<Census> = None;
    for name in results(folder)? {
        let path = folder.join(&name);
        let record: Record<Value> = read(&path)?;
        let mut census = all.unwrap_or_else(|| Census::new(&record));
        let why = || path.display().to_string();
        census.count(&record, &name).with_context(why)?;
        census.written.insert(written_at(&path)?);
        take(&record.work, record.found).with_context(why)?;
        all = Some(census);
    }
    all.with_context(|| {
        format!(
            "{} has no results; name the folder that the shards got as --report",
            folder.display()
        )
    })
}

impl Census {
    fn new(record: &Record<Value>) -> Self {
        Self {
            work: record.work.clone(),
            of: record.shard.1,
            written: BTreeSet::new(),
            done: BTreeSet::new(),
            unfinished: BTreeSet::new(),
        }
    }

    /// Counts a shard's record, or fails if it belongs to another run.
    fn count(&mut self, record: &Record<Value>, file: &str) -> anyhow::Result<()> {
        let (place, of) = record.shard;
        ensure!(
            name(record.shard) == file && (1..=of).contains(&place),
            "it says that it is shard {place} of {of}"
        );
        ensure!(
            record.work == self.work && of == self.of,
            "it is of another run than the files before it; merge each run in a folder of its own"
        );
        let places = match record.complete {
            true => &mut self.done,
            false => &mut self.unfinished,
        };
        places.insert(place);
        Ok(())
    }

    /// Returns whether every shard is done.
    pub(crate) fn is_complete(&self) -> bool {
        self.done.len() as u64 == self.of
    }

    /// Returns the number of shards that are done.
    pub(crate) fn done(&self) -> usize {
        self.done.len()
    }

    /// Lists the shards that have begun but not finished, such as `3,7-9`.
    pub(crate) fn unfinished(&self) -> String {
        let spans = self.unfinished.iter().map(|it| (*it, *it));
        spans_text(spans)
    }

    /// Lists the shards that have not written anything, such as `3,7-9`.
    pub(crate) fn missing(&self) -> String {
        let mut gaps = Vec::new();
        let mut next = 1;
        // The union is sorted and has no duplicates.
        for place in self.done.union(&self.unfinished) {
            if *place > next {
                gaps.push((next, place - 1));
            }
            next = place.saturating_add(1);
        }
        if next <= self.of {
            gaps.push((next, self.of));
        }
        spans_text(gaps)
    }
}

/// Formats ranges as Kubernetes writes indexes, merging adjacent ones.
fn spans_text(spans: impl IntoIterator<Item = (u64, u64)>) -> String {
    let mut joined: Vec<(u64, u64)> = Vec::new();
    for (first, last) in spans {
        match joined.last_mut() {
            Some(before) if before.1 + 1 == first => before.1 = last,
            _ => joined.push((first, last)),
        }
    }
    let texts = joined.iter().map(|(first, last)| match first == last {
        true => first.to_string(),
        false => format!("{first}-{last}"),
    });
    texts.collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shards_that_are_not_there_are_named_by_spans() {
        let census = |of, done: &[u64], unfinished: &[u64]| Census {
            work: Work {
                command: Vec::new(),
                lab: None,
                program: String::new(),
            },
            of,
            written: BTreeSet::new(),
            done: done.iter().copied().collect(),
            unfinished: unfinished.iter().copied().collect(),
        };
        let some = census(12, &[1, 2, 4], &[6, 7, 8, 10]);
        assert_eq!(some.missing(), "3,5,9,11-12");
        assert_eq!(some.unfinished(), "6-8,10");
        assert!(!some.is_complete());
        let all = census(3, &[1, 2, 3], &[]);
        assert_eq!((all.missing(), all.is_complete()), (String::new(), true));
        assert_eq!(
            census(u64::MAX, &[1], &[]).missing(),
            format!("2-{}", u64::MAX)
        );
    }
}
