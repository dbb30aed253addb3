//! The crash states (disk contents as a power loss could leave them) that a step tests: drawn from
//! a recording of disk writes, or saved by an earlier run.

use std::path::Path;

use file::model::CrashStates;

use super::server::Server;
use super::world_of;
use crate::backend::Backend;
use crate::crash::{self, CrashDisks, DiskState, Recording};
use crate::player::Player;
use crate::report::crash::{CrashState, Images, Unflushed, VERSION};
use crate::workload::Record;

pub(super) struct Source<'s> {
    wanted: &'s CrashStates,
    /// The recording and the states chosen from it; set once the server under test has first
    /// stopped.
    drawn: Option<(Recording, Vec<DiskState>)>,
    /// How many states were mounted.
    mounted: usize,
}

impl<'s> Source<'s> {
    pub(super) fn new(wanted: &'s CrashStates) -> Self {
        Self {
            wanted,
            drawn: None,
            mounted: 0,
        }
    }

    /// Mounts the next state and describes it; `None` after the last one.
    pub(super) fn mount_next(
        &mut self,
        server: &Server,
        player: &mut Player<'_>,
    ) -> Result<Option<CrashState>, String> {
        if !server.is_in_place(world_of(player.target)?) {
            return Err("the role has left the node that has its crash states".to_owned());
        }
        self.mounted += 1;
        match self.wanted {
            CrashStates::Saved(_) if self.mounted > 1 => Ok(None),
            CrashStates::Saved(folder) => saved(folder, server, world_of(player.target)?).map(Some),
            CrashStates::Drawn(count) => self.mount_drawn(*count as usize, server, player),
        }
    }

    /// Returns disk images of the mounted state; `None` if the state was loaded from saved images.
    pub(super) fn keep(&self, world: &mut dyn Backend) -> Result<Option<Images>, String> {
        let state = self
            .drawn
            .as_ref()
            .and_then(|it| it.1.get(self.mounted - 1));
        state.map(|it| disks(world)?.keep_state(it)).transpose()
    }

    fn mount_drawn(
        &mut self,
        count: usize,
        server: &Server,
        player: &mut Player<'_>,
    ) -> Result<Option<CrashState>, String> {
        let (seed, world) = (player.seed, world_of(player.target)?);
        let readers = player.clients.iter().filter(|it| it.reads(server.role));
        let readers: Vec<&Record> = readers.collect();
        let (recording, states) = match &mut self.drawn {
            Some(drawn) => drawn,
            none => {
                let recording = disks(world)?.take_recording(server.owner, &server.disks)?;
                let clients = readers.iter().filter_map(|it| it.command_client());
                let mut times: Vec<_> = clients.flat_map(|it| it.acknowledgements()).collect();
                times.sort_unstable();
                let states = crash::choose(&recording, &times, count, seed);
                let [from, to] = [recording.time.start, recording.time.end]
                    .map(|it| it.since(base::Timestamp::ZERO).as_secs_f64());
                world.note_step(&format!("the recording covers {from:.1} s to {to:.1} s"));
                none.insert((recording, states))
            }
        };
        if states.is_empty() {
            let why = "the disks were never flushed while they were recorded, or the recording \
                       could not be written; the node's log then says why";
            return Err(why.to_owned());
        }
        let Some(state) = states.get(self.mounted - 1) else {
            return Ok(None);
        };
        disks(world)?.mount_state(server.owner, state)?;
        world.note_step(&format!("crash state {} of {}", self.mounted, states.len()));
        let (at, names) = (recording.events[state.events].at, &world.plan.names);
        let expected = |it: &&Record| Some(it.command_client()?.expected_at(it.name(), at));
        let unflushed = |&(place, (start, end)): &(usize, (u64, u64))| {
            let event = &recording.events[place];
            Unflushed {
                disk: names.of_disk(event.disk),
                blocks: (event.blocks.start, event.blocks.end - 1),
                kept: (start < end).then(|| (start, end - 1)),
            }
        };
        Ok(Some(CrashState {
            version: VERSION,
            role: names.of_group(server.role),
            at: at.into(),
            unflushed: state.unflushed.iter().map(unflushed).collect(),
            expected: readers.iter().filter_map(expected).collect(),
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
