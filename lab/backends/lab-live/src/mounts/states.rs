//! Builds crash states from the recorded writes of disks, and mounts them over the real disks. A
//! crash state is the content that a power loss at some moment could have left on the disks.

use std::fs::File;
use std::io;
use std::path::Path;
use std::sync::Arc;

use base::{DiskId, NodeId, Timestamp};
use lab_backend::crash::{CrashDisks, DiskState, FilePart, Images, Recording};
use runtime::mounts::linux_partition;

use super::replay::Replay;
use super::service::Service;
use super::system::Mounted;
use super::{image, is_root};

/// The crash states of a lab.
pub(crate) struct States {
    service: Arc<Service>,
    replays: Vec<Replay>,
    mounted: Vec<Mounted>,
}

impl States {
    pub(super) fn new(service: Arc<Service>) -> Self {
        Self {
            service,
            replays: Vec::new(),
            mounted: Vec::new(),
        }
    }

    fn take(
        &mut self,
        owner: NodeId,
        disks: &[DiskId],
        first_until: Option<Timestamp>,
    ) -> io::Result<Vec<Recording>> {
        // The recording is valid only up to the time at which the first of the disks' logs ends.
        // Flush all disks twice, so that every log ends after all disks have been flushed once.
        for disk in [disks, disks].concat() {
            rustix::fs::syncfs(File::open(self.service.directory(owner, disk)?)?)?;
        }
        let mut first = Vec::new();
        let mut latest = Vec::new();
        for &disk in disks {
            let recorder = self.service.recorder(disk)?;
            first.extend(
                first_until
                    .and_then(|it| recorder.take_first(it))
                    .transpose()?
                    .map(|it| (disk, it)),
            );
            latest.push((disk, recorder.take()?));
        }
        let whole = [first, latest]
            .into_iter()
            .filter(|it| it.len() == disks.len());
        self.replays = whole
            .map(|it| Replay::new(Arc::clone(&self.service), it))
            .collect();
        self.replays.iter().map(Replay::recording).collect()
    }

    fn mount(&mut self, owner: NodeId, disk: DiskId, image: &Path) -> io::Result<()> {
        let directory = self.service.directory(owner, disk)?;
        let partition = linux_partition(image, self.service.disk(disk)?.block_bytes)?;
        let mounted = Mounted::of_image(image, partition, directory, &self.service.lab)?;
        self.mounted.push(mounted);
        image::remove(image)
    }

    fn mount_copy(&mut self, owner: NodeId, disk: DiskId, folder: &Path) -> io::Result<()> {
        let unit = self.service.disk(disk)?;
        let saved = folder.join(&unit.image_name);
        let copy = unit.stem.with_extension("state");
        let named = |why| io::Error::other(format!("{}: {why}", saved.display()));
        image::copy(&File::open(&saved).map_err(named)?, &copy)?;
        self.mount(owner, disk, &copy)
    }

    fn keep(&mut self, recording: usize, state: &DiskState) -> io::Result<Images> {
        let mut files = Vec::new();
        for (disk, path, file) in self.replays[recording].build(state)? {
            files.push((self.service.disk(disk)?.image_name.clone(), file));
            image::remove(&path)?;
        }
        Ok(Images(Arc::new(move |folder: &Path| {
            let mut files = files.iter();
            files.try_for_each(|(name, file)| image::copy(file, &folder.join(name)).map(drop))
        })))
    }
}

impl CrashDisks for States {
    fn take_recordings(
        &mut self,
        owner: NodeId,
        disks: &[DiskId],
        first_until: Option<Timestamp>,
    ) -> Result<Vec<Recording>, String> {
        needs_root()?;
        self.take(owner, disks, first_until)
            .map_err(cannot("read the recording of the disk"))
    }

    fn mount_state(
        &mut self,
        owner: NodeId,
        recording: usize,
        state: &DiskState,
    ) -> Result<(), String> {
        let images = self.replays[recording]
            .build(state)
            .map_err(cannot("build a crash state"))?;
        let mut images = images.iter();
        let mounted = images.try_for_each(|(disk, path, _)| self.mount(owner, *disk, path));
        mounted.map_err(cannot("mount a crash state"))
    }

    fn mount_saved(
        &mut self,
        owner: NodeId,
        disks: &[DiskId],
        folder: &Path,
    ) -> Result<(), String> {
        needs_root()?;
        let mounted = disks
            .iter()
            .try_for_each(|it| self.mount_copy(owner, *it, folder));
        mounted.map_err(cannot("mount the saved crash state"))
    }

    fn unmount_state(&mut self) {
        self.mounted.clear();
    }

    fn files(&mut self, recording: usize, state: &DiskState) -> Result<Vec<Vec<FilePart>>, String> {
        self.replays[recording]
            .files(state)
            .map_err(cannot("name its files"))
    }

    fn keep_state(&mut self, recording: usize, state: &DiskState) -> Result<Images, String> {
        self.keep(recording, state).map_err(|why| why.to_string())
    }
}

/// Fails unless this process is root. Other users mount with `fuse2fs`, which has no journal and so
/// cannot test how ext4 recovers from a crash.
fn needs_root() -> Result<(), String> {
    let why = "crash states need root; use sudo, or write `crash-states: 0`";
    is_root().then_some(()).ok_or_else(|| why.to_owned())
}

fn cannot(what: &'static str) -> impl Fn(io::Error) -> String {
    move |why| format!("cannot {what}: {why}")
}
