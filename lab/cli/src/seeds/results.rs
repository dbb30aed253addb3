//! Stores the results of a sharded run in a folder. Each shard updates a file of its own and
//! resumes from it after a restart; `merge` reads them all.

#[cfg(feature = "suite")]
mod census;

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::hash::{DefaultHasher, Hasher};
use std::io::Read;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use anyhow::{Context, bail, ensure};
use chrono::DateTime;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::arguments::shard::Shard;
use crate::terminal::output;
use crate::terminal::output::files::{self, Folder, Origin, Replaces};

#[cfg(feature = "suite")]
pub(crate) use census::{Census, read_all};

/// Version of the files.
const VERSION: u32 = 1;
/// The maximum number of result files, equal to the shard limit of a Kubernetes Indexed Job.
const FILES_MAX: usize = 100_000;
/// The minimum time between saves. A killed shard repeats the work since its last save.
const PAUSE: Duration = Duration::from_secs(1);
/// The maximum size of a result file in bytes; ten thousand failures need less.
const FILE_MAX: u64 = 64 << 20;

/// The only shard of an unsharded run.
const WHOLE: Shard = (1, 1);

/// The identity of a run, which all its shards share.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Work {
    /// The command's arguments, without those for shards, folders and formats.
    pub(crate) command: Vec<String>,
    /// Hash of the lab or of the real cluster, if there is one.
    pub(crate) lab: Option<String>,
    /// Hash of the program: another build may find something else.
    pub(crate) program: String,
}

impl Work {
    /// Identifies a run by its arguments, the text that describes its subject, and this executable.
    pub(crate) fn of(command: Vec<String>, lab: Option<&str>) -> anyhow::Result<Self> {
        let own = std::env::current_exe().and_then(fs::read);
        let own = own.context("cannot read the looksalive executable")?;
        Ok(Self {
            command,
            lab: lab.map(|text| hash(text.as_bytes())),
            program: hash(&own),
        })
    }

    fn is_same_command(&self, other: &Self) -> bool {
        self.command == other.command && self.program == other.program
    }

    fn is_conformance(&self) -> bool {
        self.command.first().is_some_and(|it| it == "conformance")
    }
}

/// The contents of a shard's file.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Record<F> {
    version: u32,
    work: Work,
    shard: Shard,
    /// Whether the shard has done all of its part.
    complete: bool,
    /// The results, whose type depends on the command.
    found: F,
}

/// The results of an interrupted run.
#[derive(Debug)]
pub(crate) struct Earlier<F> {
    pub(crate) found: F,
    /// The time of their last save, as text.
    pub(crate) saved: String,
}

/// Returns the names of the result files in a folder.
fn results(folder: &Path) -> anyhow::Result<BTreeSet<String>> {
    let because = || format!("cannot read the folder {}", folder.display());
    let is_result = |it: &String| it.starts_with("shard-") && it.ends_with(".json");
    let mut names = BTreeSet::new();
    for entry in fs::read_dir(folder).with_context(because)? {
        let name = entry.with_context(because)?.file_name();
        names.extend(name.into_string().ok().filter(is_result));
        let path = folder.display();
        ensure!(
            names.len() <= FILES_MAX,
            "{path} has more than {FILES_MAX} results"
        );
    }
    Ok(names)
}

/// Refuses a folder in which another run has begun its shards, because `merge` could not join them.
fn refuse_other_shards(folder: &Path, work: &Work, own: Shard) -> anyhow::Result<()> {
    let (_, count) = own;
    let ending = format!("-of-{count}.json");
    let mut others = results(folder)?
        .into_iter()
        .filter(|file| file.ends_with(&ending) && *file != name(own))
        .map(|file| folder.join(file));
    // Each has passed this check, so one stands for all. `merge` names those that are damaged.
    let other = others.find_map(|path| Some((read::<Value>(&path).ok()?, path)));
    if let Some((record, path)) = other {
        ensure!(
            record.work.is_same_command(work),
            "{} is of another run or of another build of looksalive; take another folder",
            path.display()
        );
    }
    Ok(())
}

/// The writer of a shard's file.
#[derive(Debug)]
pub(crate) struct Journal {
    folder: PathBuf,
    work: Work,
    shard: Shard,
    origin: Origin,
    saved: Instant,
}

impl Journal {
    /// Opens a shard's file. Also returns the results of an interrupted attempt at the same run.
    /// Those of a finished run are taken away, because its subject may have changed since.
    ///
    /// # Errors
    /// When the folder cannot be used, or has results of another run.
    pub(crate) fn open<F: DeserializeOwned>(
        folder: &Path,
        work: Work,
        shard: Option<Shard>,
        origin: Origin,
    ) -> anyhow::Result<(Self, Option<Earlier<F>>)> {
        let shard = shard.unwrap_or(WHOLE);
        fs::create_dir_all(folder)
            .with_context(|| format!("cannot make the folder {}", folder.display()))?;
        let path = folder.join(name(shard));
        // The file of a whole suite is a part of its report, which takes the place of any other.
        let is_report = shard == WHOLE && work.is_conformance();
        let is_unrelated = |it: Record<Value>| it.complete && !it.work.is_conformance();
        if is_report && path.exists() && read(&path).map_or(true, is_unrelated) {
            Folder(folder).set_aside(&name(shard))?;
        }
        refuse_other_shards(folder, &work, shard)?;
        let mut earlier = None;
        if path.exists() {
            let before: Record<Value> = read(&path)?;
            let saved = written_at(&path)?;
            let shown = path.display();
            let is_same = before.work.is_same_command(&work) && before.shard == shard;
            ensure!(
                is_same || is_report && before.complete,
                "{shown} is of another run or of another build of looksalive; take another folder"
            );
            if before.complete {
                output::error(&format!(
                    "testing again; this replaces the results of {saved}"
                ));
                Folder(folder).clear(&[name(shard)], |_| false)?;
            } else {
                ensure!(
                    before.work == work,
                    "{shown} is of another run, which was interrupted: its cluster, lab or \
                     settings differ; take another folder, or delete that file"
                );
                earlier = Some(Earlier {
                    found: read(&path)?.found,
                    saved,
                });
            }
        }
        let journal = Self {
            folder: folder.to_owned(),
            work,
            shard,
            origin,
            saved: Instant::now(),
        };
        Ok((journal, earlier))
    }

    /// Saves the results so far, unless the last save was less than [`PAUSE`] ago.
    pub(crate) fn keep<F: Serialize>(&mut self, found: impl FnOnce() -> F) {
        if self.saved.elapsed() >= PAUSE {
            self.keep_now(found());
        }
    }

    /// Saves the results so far.
    pub(crate) fn keep_now<F: Serialize>(&mut self, found: F) {
        if let Err(error) = self.write(found, false) {
            // Not fatal: only the final save has to succeed.
            output::error(&format!("{error:#}"));
        }
        self.saved = Instant::now();
    }

    /// Saves the final results and marks the shard as complete.
    ///
    /// # Errors
    /// When the file cannot be written.
    pub(crate) fn finish<F: Serialize>(&self, found: F) -> anyhow::Result<()> {
        self.write(found, true)
    }

    fn write<F: Serialize>(&self, found: F, complete: bool) -> anyhow::Result<()> {
        let record = Record {
            version: VERSION,
            work: self.work.clone(),
            shard: self.shard,
            complete,
            found,
        };
        let name = name(self.shard);
        let bytes = serde_json::to_vec(&record)?;
        // `open` has refused any file that is not a result of this run.
        files::write(&self.folder.join(&name), Replaces::Anything, &bytes)?;
        match complete {
            // The same bytes again, now with the checksum and origin that the next run goes by.
            true => Folder(&self.folder).write(self.origin, [(name, bytes)]),
            false => Ok(()),
        }
    }
}

/// Reads the results that one shard has saved so far, if any.
///
/// # Errors
/// When the file is not a valid result file.
pub(crate) fn read_one(
    folder: &Path,
    shard: Option<Shard>,
) -> anyhow::Result<Option<(Work, Value)>> {
    let path = folder.join(name(shard.unwrap_or(WHOLE)));
    let record = path.exists().then(|| read(&path)).transpose()?;
    Ok(record.map(|it| (it.work, it.found)))
}

/// Returns the time at which a file was last written, such as `2026-01-31 08:15:00 UTC`.
fn written_at(path: &Path) -> anyhow::Result<String> {
    let time = fs::metadata(path).and_then(|it| it.modified());
    let time = time.with_context(|| format!("cannot read {}", path.display()))?;
    Ok(date(time))
}

/// Formats a time like [`written_at`].
pub(crate) fn date(time: SystemTime) -> String {
    let seconds = time.duration_since(UNIX_EPOCH).map_or(0, |it| it.as_secs());
    let time = DateTime::from_timestamp(seconds.cast_signed(), 0);
    time.unwrap_or_default().to_string()
}

/// Returns a hash that distinguishes labs and builds. It need not be stable across builds.
fn hash(bytes: &[u8]) -> String {
    let mut hasher = DefaultHasher::new();
    hasher.write(bytes);
    format!("{:016x}", hasher.finish())
}

/// Returns the name of a shard's file.
fn name((place, of): Shard) -> String {
    format!("shard-{place}-of-{of}.json")
}

fn read<F: DeserializeOwned>(path: &Path) -> anyhow::Result<Record<F>> {
    let because = || format!("cannot read {}", path.display());
    let mut bytes = Vec::new();
    let file = File::open(path).with_context(because)?;
    file.take(FILE_MAX + 1)
        .read_to_end(&mut bytes)
        .with_context(because)?;
    ensure!(
        bytes.len() as u64 <= FILE_MAX,
        "{} is larger than the {} MiB that results may have",
        path.display(),
        FILE_MAX >> 20
    );
    let record: Record<F> = serde_json::from_slice(&bytes).with_context(|| {
        let shown = path.display();
        format!("{shown} is not the result of a shard; delete it, and run that shard again")
    })?;
    if record.version != VERSION {
        bail!("{} is of another release of looksalive", path.display());
    }
    Ok(record)
}
