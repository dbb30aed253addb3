//! Keeps tests away from LUNs that are in use, and leaves a tested LUN as it was found.
//!
//! `Survey` only reads. `Guard` is the permission to write: it exists only for a LUN that is free
//! or was named by its serial number. It restores the keys and the *scratch block*, the one block
//! that tests write to.

mod keys;
mod protect;
mod scratch;
mod signatures;

use std::fs::{self, File, TryLockError};
use std::path::PathBuf;
use std::thread;
use std::time::{Duration, Instant};

use serde::Serialize;

use super::command::{Command, keys_text, reservation_text};
use super::host::{Host, Problem, Registrations};
use super::identity::Capacity;
use super::lun::Lun;
use super::options::Options;
pub(super) use keys::own_key;
use keys::{Borrowed, Which, foreign};
pub(super) use protect::{Protection, Unprepared, protect};
pub(super) use scratch::{SCRATCH_BLOCK, Scratch};

/// A callback for messages that the user must see at once, such as an imminent change.
pub type Announce<'a> = &'a (dyn Fn(&str) + Sync);

/// The time for which restoring is retried while the LUN does not reply.
const RESTORE_TIMEOUT: Duration = Duration::from_secs(20);

/// Signs that a LUN is in use.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Usage {
    /// Reservation keys that looksalive did not leave, in hexadecimal.
    pub foreign_keys: Vec<String>,
    /// The partition table, file system or other data on it.
    pub data: Option<String>,
}

/// The keys and data found on a LUN before a run.
#[derive(Debug, Default)]
struct Survey {
    found: Registrations,
    data: Option<&'static str>,
    /// The error, if the blocks could not be read.
    unreadable: Option<Problem>,
}

impl Survey {
    /// Surveys the LUN through every host, since the hosts may not all see the same disk.
    fn take(lun: &mut Lun) -> Result<Self, Problem> {
        lun.capacity = Capacity::read(&mut lun.hosts[0])?;
        let mut survey = Self::default();
        let size = lun.capacity;
        lun.each_view(|host| {
            same_size(host, size)?;
            let seen = host.registrations()?;
            survey.found.keys.extend(seen.keys);
            survey.found.held = survey.found.held.or(seen.held);
            match signatures::find(host, size) {
                Ok(data) => survey.data = survey.data.or(data),
                Err(problem) => survey.unreadable = Some(problem),
            }
            Ok(())
        })?;
        // A holder is registered too, but a defective array may not list it.
        let holder = survey
            .found
            .held
            .map(|(key, _)| key)
            .filter(|key| *key != 0);
        survey.found.keys.extend(holder);
        Ok(survey)
    }

    fn usage(&self) -> Usage {
        let keys = foreign(&self.found.keys).into_iter();
        Usage {
            foreign_keys: keys.map(|key| format!("{key:#x}")).collect(),
            data: self.data.map(str::to_owned),
        }
    }

    /// Returns the reason why the LUN must not be written to, if there is one.
    fn refusal(&self, lun: &Lun, options: &Options) -> Option<String> {
        let name = lun.name();
        let serial = &lun.identity.serial;
        let keys = foreign(&self.found.keys);
        let keys =
            (!keys.is_empty()).then(|| format!("foreign registrations ({})", keys_text(&keys)));
        let signs: Vec<_> = keys.iter().map(String::as_str).chain(self.data).collect();
        (!signs.is_empty() && !is_named(lun, options)).then(|| {
            format!(
                "{name} seems to be in use: it has {}. Use an empty LUN; or stop everything that \
                 uses this one and add --serial {}",
                signs.join(" and "),
                // Only a zero byte cannot be quoted, and no argument can have one either.
                shlex::try_quote(serial).unwrap_or(serial.into())
            )
        })
    }
}

/// Returns whether the user has given this LUN's serial number.
pub(super) fn is_named(lun: &Lun, options: &Options) -> bool {
    let mut given = options.serials.iter();
    given.any(|it| it.trim().eq_ignore_ascii_case(&lun.identity.serial))
}

/// The permission to change a LUN, with what is needed to change it back.
#[derive(Debug)]
struct Guard {
    /// The scratch block; `None` until it has been read and saved.
    scratch: Option<Scratch>,
    /// The hosts' own keys to restore; `None` as long as nothing has been changed.
    borrowed: Option<Borrowed>,
    /// The keys that other software had on the LUN.
    foreign: Vec<u64>,
    /// The lock that excludes a second run, which would take this run's keys for leftovers.
    _lock: Option<Lock>,
}

impl Guard {
    /// Takes the lock and announces what cannot be undone. It sends no command.
    fn new(
        lun: &Lun,
        survey: &Survey,
        options: &Options,
        announce: Announce<'_>,
    ) -> Result<Self, String> {
        let _lock = lock(lun, options)?;
        let keys = foreign(&survey.found.keys);
        if !keys.is_empty() {
            announce(&format!(
                "{} has {} and {}. The test removes them. Registrations of other hosts cannot be \
                 restored: those hosts lose the disk until they register again",
                lun.name(),
                keys_text(&keys),
                reservation_text(survey.found.held)
            ));
        }
        Ok(Self {
            scratch: None,
            borrowed: None,
            foreign: keys,
            _lock,
        })
    }

    /// Removes the keys and saves the scratch block. Call [`Self::restore`] even if this fails.
    fn prepare(
        &mut self,
        (at, lun): (usize, &mut Lun),
        mut survey: Survey,
        (options, announce): (&Options, Announce<'_>),
    ) -> Result<Scratch, Unprepared> {
        let failed = |problem| Unprepared::of(at, problem);
        let cleared = self.clear(lun, &survey, is_named(lun, options));
        cleared.map_err(|problem| Unprepared::Problem(at, problem))?;
        if survey.unreadable.is_some() {
            // Survey again: a reservation that has just been removed may have blocked reading the
            // data.
            survey = Survey::take(lun).map_err(failed)?;
            survey
                .unreadable
                .take()
                .map_or(Ok(()), |it| Err(failed(it)))?;
            let refusal = survey.refusal(lun, options);
            refusal.map_or(Ok(()), |why| Err(Unprepared::Refused(why)))?;
        }
        let mut scratch = read_scratch(lun).map_err(failed)?;
        let name = lun.name();
        let block = scratch.block();
        if scratch.is_marked() {
            // The block holds the test data of a killed run. If this machine lacks the saved
            // original, leave that data, so that the machine with the copy can still restore it.
            announce(&match scratch.recover(&options.folder) {
                Ok(()) => format!("restoring block {block} of {name}, which a killed run left"),
                Err(path) => format!(
                    "a killed run overwrote block {block} of {name}, and its copy {} is missing. \
                     To restore the block, run the test again where that run was started",
                    path.display()
                ),
            });
        }
        scratch.save(&options.folder).map_err(|error| {
            let folder = options.folder.display();
            Unprepared::Refused(format!(
                "cannot save a copy of block {block} in {folder}: {error}; set LOOKSALIVE_STATE \
                 to a writable folder"
            ))
        })?;
        Ok(self.scratch.insert(scratch).clone())
    }

    fn clear(&mut self, lun: &mut Lun, survey: &Survey, is_named: bool) -> Result<(), Problem> {
        self.borrowed = Some(Borrowed::find(lun, &survey.found)?);
        match is_named {
            _ if survey.found.keys.is_empty() => Ok(()),
            true => keys::remove(lun, Which::All),
            false => keys::remove(lun, Which::Ours),
        }
    }

    /// Restores the scratch block and the keys, whatever has happened.
    fn restore(self, lun: &mut Lun) -> Restored {
        let Some(borrowed) = &self.borrowed else {
            return Restored::default();
        };
        lun.ignore_limits();
        let start = Instant::now();
        let (errors, keys) = loop {
            let (errors, keys) = self.restore_once(lun, borrowed);
            let is_silent = errors
                .iter()
                .any(|(_, problem)| matches!(problem, Problem::NoReply(_)));
            if !is_silent || start.elapsed() > RESTORE_TIMEOUT {
                break (errors, keys);
            }
            thread::sleep(Duration::from_millis(200));
        };
        let name = lun.name();
        let error = |(what, problem): (String, Problem)| {
            format!("{name}: {what} ({}). Run the test again", problem.summary())
        };
        let mut errors: Vec<String> = errors.into_iter().map(error).collect();
        let without = |all: &[u64], others: &[u64]| {
            let rest: Vec<u64> = all
                .iter()
                .copied()
                .filter(|it| !others.contains(it))
                .collect();
            (!rest.is_empty()).then(|| keys_text(&rest))
        };
        let new = without(&foreign(&keys), &self.foreign);
        errors
            .extend(new.map(|keys| format!("{name} now has {keys}, which the test did not send")));
        let lost = without(&self.foreign, &keys);
        Restored {
            errors,
            lost: lost.map(|keys| format!("{name}: removed, as announced: {keys}")),
            copy: self.scratch.and_then(|it| it.copy().map(Into::into)),
        }
    }

    /// Tries each restoring step, even if an earlier one failed. Returns the failures, and the keys
    /// that are on the LUN afterwards.
    fn restore_once(
        &self,
        lun: &mut Lun,
        borrowed: &Borrowed,
    ) -> (Vec<(String, Problem)>, Vec<u64>) {
        let mut steps = vec![(
            "test keys may be left".to_owned(),
            keys::remove(lun, Which::Ours),
        )];
        if let Some(scratch) = &self.scratch {
            let copy = scratch.copy().map(|it| format!("is in {}", it.display()));
            let original = copy.unwrap_or_else(|| "is all zeros".to_owned());
            let block = scratch.block();
            let what = format!("block {block} may hold test data; the original {original}");
            steps.push((what, lun.each_view(|host| scratch.restore(host))));
        }
        let what = "the hosts' own keys were not put back";
        steps.push((what.to_owned(), borrowed.put_back(lun)));
        let mut keys = Vec::new();
        let read = lun.hosts[0].keys("").map(|found| keys = found);
        steps.push(("its keys could not be read afterwards".to_owned(), read));
        let errors = steps
            .into_iter()
            .filter_map(|(what, result)| Some((what, result.err()?)));
        (errors.collect(), keys)
    }
}

/// The outcome of restoring a LUN.
#[derive(Debug, Default)]
struct Restored {
    errors: Vec<String>,
    /// A message that lists the removed keys of other hosts.
    lost: Option<String>,
    /// The file with the saved copy of the scratch block. LUNs whose blocks have equal contents
    /// share the file, so the caller deletes it after all are restored.
    copy: Option<PathBuf>,
}

/// Removes the keys that a failed test has left, and returns a message if foreign keys remain.
pub(super) fn reset(lun: &mut Lun) -> Result<Option<String>, Problem> {
    keys::remove(lun, Which::Ours)?;
    lun.extra.clear();
    Ok(newcomer(&lun.hosts[0].keys("")?))
}

/// Returns a message if these keys, read during a run, show that another host is using the LUN.
pub(super) fn newcomer(keys: &[u64]) -> Option<String> {
    let keys = foreign(keys);
    let text = format!(
        "another host registered {} during the run",
        keys_text(&keys)
    );
    (!keys.is_empty()).then_some(text)
}

/// The rule that is broken if ports with the same identity lead to different disks.
pub(super) const ONE_DISK: &str = "ports that report one identity must lead to one disk";

fn same_size(host: &mut Host, size: Capacity) -> Result<(), Problem> {
    let seen = Capacity::read(host)?;
    let text = |it: Capacity| format!("{} blocks of {} bytes", it.blocks, it.block_bytes);
    let command = Command::read_capacity_10();
    match seen == size {
        true => Ok(()),
        false => Err(host.wrong(ONE_DISK, &command, text(size), text(seen))),
    }
}

/// Reads the scratch block, and checks that all ports see the same contents: only then can one
/// saved copy restore the block.
fn read_scratch(lun: &mut Lun) -> Result<Scratch, Problem> {
    let scratch = Scratch::read(&mut lun.hosts[0], lun.capacity)?;
    let expected = format!("the data that {} reads", lun.hosts[0].name);
    lun.each_view(|host: &mut Host| {
        if scratch.contents(host, ONE_DISK)? == scratch.original() {
            return Ok(());
        }
        Err(host.wrong(ONE_DISK, &scratch.read_command(), &expected, "other data"))
    })?;
    Ok(scratch)
}

#[derive(Debug)]
struct Lock {
    path: PathBuf,
    _file: File,
}

impl Drop for Lock {
    fn drop(&mut self) {
        let _an_empty_file_does_no_harm = fs::remove_file(&self.path);
    }
}

/// Locks the LUN against other runs of this user. Without a writable folder there is no lock.
fn lock(lun: &Lun, options: &Options) -> Result<Option<Lock>, String> {
    // Different arrays may report one identity, so the address counts too.
    let name = scratch::digest(format!("{:?} {}", lun.identity, lun.name()).as_bytes());
    let path = options.folder.join(format!("lock-{}", &name[..16]));
    let Ok(file) = fs::create_dir_all(&options.folder).and_then(|()| File::create(&path)) else {
        return Ok(None);
    };
    match file.try_lock() {
        Err(TryLockError::WouldBlock) => Err(format!(
            "another run of looksalive is testing {}; wait until it ends",
            lun.name()
        )),
        _ => Ok(Some(Lock { path, _file: file })),
    }
}
