//! The crash states (disk contents as a power loss could leave them) that a step tests: drawn from
//! a recording of disk writes, or saved by an earlier run.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;

use base::Timestamp;
use lab_backend::backend::Backend;
use lab_backend::crash::{CrashDisks, DiskState, Recording};
use lab_backend::millis::Millis;
use lab_file::model::CrashStates;
use lab_report::report::Verdict;
use lab_report::report::crash::{CrashState, Unflushed, VERSION};
use lab_session::ClusterUnderTest;

use super::points;
use super::server::Server;
use crate::player::decision::Decision;
use crate::player::testbed::Testbed;
use crate::workload::Record;

/// This many flushes of the first start are tested even by a drill with fewer states.
const FIRST_FLUSHES_MIN: usize = 30;

pub(super) struct Source<'s> {
    wanted: &'s CrashStates,
    /// The recordings, and the states chosen from them; empty until the server has first stopped.
    recordings: Vec<Recording>,
    states: Vec<(usize, DiskState)>,
    /// How many states were mounted.
    mounted: usize,
    /// How many of the states were added for the server's first start and its recovery.
    start_states: usize,
    /// How many flushes of the first start have no state.
    untested_flushes: usize,
}

impl<'s> Source<'s> {
    pub(super) fn new(wanted: &'s CrashStates) -> Self {
        Self {
            wanted,
            recordings: Vec::new(),
            states: Vec::new(),
            mounted: 0,
            start_states: 0,
            untested_flushes: 0,
        }
    }

    /// Mounts the next state and describes it; `None` after the last one.
    pub(super) fn mount_next(
        &mut self,
        server: &Server,
        checkpoint: &Range<Timestamp>,
        testbed: &mut Testbed<'_>,
    ) -> Result<Option<CrashState>, String> {
        if !server.is_in_place(world_of(testbed.target)?) {
            return Err("the role has left the node that has its crash states".to_owned());
        }
        self.mounted += 1;
        match self.wanted {
            CrashStates::Saved(_) if self.mounted > 1 => Ok(None),
            CrashStates::Saved(folder) => {
                saved(folder, server, world_of(testbed.target)?).map(Some)
            }
            CrashStates::Drawn {
                count,
                has_first_start,
            } => {
                if self.mounted == 1 {
                    self.draw(
                        *count as usize,
                        *has_first_start,
                        server,
                        checkpoint,
                        testbed,
                    )?;
                }
                self.mount_drawn(server, testbed)
            }
        }
    }

    /// Adds images and the names of files to the mounted state, unless it was loaded with them.
    pub(super) fn keep(
        &self,
        report: &mut CrashState,
        world: &mut dyn Backend,
    ) -> Result<(), String> {
        let Some((recording, state)) = self.states.get(self.mounted - 1) else {
            return Ok(());
        };
        report.images = Some(disks(world)?.keep_state(*recording, state)?);
        for (write, files) in report
            .unflushed
            .iter_mut()
            .zip(disks(world)?.files(*recording, state)?)
        {
            write.files = Some(files);
        }
        Ok(())
    }

    /// Returns the verdict after all states have passed, with the time that they cover.
    pub(super) fn conclusion(&self, passed: usize) -> Decision {
        let text = match self.start_states {
            0 => format!("{passed} states were tested"),
            starts => format!(
                "{} states were tested, and {starts} more of the server's starts",
                passed - starts
            ),
        };
        let Some(covered) = self.covered() else {
            return Decision::new(Verdict::Passed, text);
        };
        match self.recordings.iter().any(|it| it.is_cut_short) {
            true => Decision::inconclusive(format!(
                "{text}; {covered}, but broke off after 1 GiB; lower `record` or `clients`"
            )),
            false => Decision::new(Verdict::Passed, format!("{text}; {covered}")),
        }
    }

    /// Describes the time that the recordings cover, if there are any.
    pub(super) fn covered(&self) -> Option<String> {
        let times = Vec::from_iter(self.recordings.iter().map(|it| {
            let [from, to] = [it.time.start, it.time.end].map(|it| Millis::from(it).seconds());
            format!("{from:.1} s to {to:.1} s")
        }));
        let untested = match self.untested_flushes {
            0 => String::new(),
            count => {
                format!("; raise `crash-states` to test {count} more flushes of the first start")
            }
        };
        (!times.is_empty()).then(|| {
            format!(
                "the recording covers {}{untested}",
                times.join(" (the first start) and ")
            )
        })
    }

    fn draw(
        &mut self,
        count: usize,
        has_first_start: Option<bool>,
        server: &Server,
        checkpoint: &Range<Timestamp>,
        testbed: &mut Testbed<'_>,
    ) -> Result<(), String> {
        let clients = testbed
            .clients
            .iter()
            .filter(|it| it.reads(server.role))
            .filter_map(Record::command_client);
        let mut times: Vec<_> = clients.flat_map(|it| it.acknowledgements()).collect();
        times.sort_unstable();
        let served = times.first().copied().unwrap_or(Timestamp::ZERO);
        let has_first_start =
            has_first_start.unwrap_or_else(|| !testbed.target.lab().has_setup_commands());
        let world = world_of(testbed.target)?;
        self.recordings = disks(world)?.take_recordings(
            server.owner,
            &server.disks,
            has_first_start.then_some(served),
        )?;
        let (place, latest) = self
            .recordings
            .iter_mut()
            .enumerate()
            .next_back()
            .ok_or("no disk was recorded")?;
        if !has_first_start {
            latest.time.start = latest.time.start.max(served);
        }
        latest.checkpoint = checkpoint.clone();
        let mut states = BTreeSet::from_iter(
            points::choose(latest, &times, count, testbed.seed)
                .into_iter()
                .map(|it| (place, it)),
        );
        let drawn @ 1.. = states.len() else {
            return Err("the disks were never flushed while they were recorded".to_owned());
        };
        // The recovery from the last round happens only once, too.
        if latest.time.start > served
            && let Some(recovered) = times.iter().find(|it| **it > latest.time.start)
        {
            let (recovery, _) = points::of_start(latest, *recovered, count, testbed.seed);
            states.extend(recovery.into_iter().map(|it| (place, it)));
        }
        let most = count.max(FIRST_FLUSHES_MIN);
        let (first, flushes) = points::of_start(&self.recordings[0], served, most, testbed.seed);
        states.extend(first.into_iter().map(|it| (0, it)));
        self.start_states = states.len() - drawn;
        self.untested_flushes = flushes.saturating_sub(most);
        self.states = states.into_iter().collect();
        world.note_step(&self.covered().unwrap_or_default());
        Ok(())
    }

    fn mount_drawn(
        &self,
        server: &Server,
        testbed: &mut Testbed<'_>,
    ) -> Result<Option<CrashState>, String> {
        let Some((place, state)) = self.states.get(self.mounted - 1) else {
            return Ok(None);
        };
        let world = world_of(testbed.target)?;
        let events = &self.recordings[*place].events;
        disks(world)?.mount_state(server.owner, *place, state)?;
        world.note_step(&format!(
            "crash state {} of {}",
            self.mounted,
            self.states.len()
        ));
        let at = events[state.events].at;
        let names = &world.plan.names;
        let expected = |it: &Record| Some(it.command_client()?.expected_at(it.name(), at));
        let unflushed = |&(place, (start, end)): &(usize, (u64, u64))| {
            let event = &events[place];
            Unflushed {
                disk: names.of_disk(event.disk),
                blocks: (event.blocks.start, event.blocks.end - 1),
                kept: (start < end).then(|| (start, end - 1)),
                files: None,
            }
        };
        Ok(Some(CrashState {
            version: VERSION,
            role: names.of_group(server.role),
            at: at.into(),
            unflushed: state.unflushed.iter().map(unflushed).collect(),
            expected: testbed
                .clients
                .iter()
                .filter(|it| it.reads(server.role))
                .filter_map(expected)
                .collect(),
            images: None,
        }))
    }
}

fn saved(folder: &Path, server: &Server, world: &mut dyn Backend) -> Result<CrashState, String> {
    let state = CrashState::load(folder)?;
    disks(world)?.mount_saved(server.owner, &server.disks, folder)?;
    Ok(state)
}

fn disks(world: &mut dyn Backend) -> Result<&mut dyn CrashDisks, String> {
    let lacks = || "this backend mounts no disks".to_owned();
    world.crash_disks().ok_or_else(lacks)
}

pub(super) fn world_of(target: &mut dyn ClusterUnderTest) -> Result<&mut dyn Backend, String> {
    let session = target.emulated().map_err(|why| why.to_string())?;
    Ok(session.world_mut())
}
