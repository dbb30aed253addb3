//! Copies the files of stopped containers out of the engine, and back in.

use std::fs::File;
use std::io::{Read, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use bollard::models::ContainerConfig;
use bollard::query_parameters::{
    CommitContainerOptionsBuilder, DownloadFromContainerOptionsBuilder,
    UploadToContainerOptionsBuilder,
};
use futures_util::{TryStreamExt, stream};

use super::engine::Engine;
use crate::LabError;

/// The timeout for one copy.
const COPY_MAX: Duration = Duration::from_secs(1_800);
const PIECE_BYTES: u64 = 1 << 20;

impl Engine {
    /// Makes an image of a container's files, which lacks its volumes.
    pub(super) fn commit(&self, name: &str, repository: &str, tag: &str) -> Result<(), LabError> {
        let options = CommitContainerOptionsBuilder::default();
        let options = options.container(name).repo(repository).tag(tag).build();
        let docker = self.client().0.clone().with_timeout(COPY_MAX);
        let committed = docker.commit_container(options, ContainerConfig::default());
        self.run(&format!("save the files of {name}"), COPY_MAX, committed)?;
        Ok(())
    }

    /// Syncs the engine's files, which the engine does not do before it answers.
    pub(super) fn sync(&self) -> Result<(), LabError> {
        let root = PathBuf::from(self.info()?.docker_root_dir.unwrap_or_default());
        // Only root may open the engine's folder, but any folder of its file system will do.
        let device = |path: &Path| path.metadata().ok().map(|it| it.dev());
        let mut same = root.ancestors().filter(|it| device(it) == device(&root));
        match same.find(|it| File::open(it).is_ok()) {
            Some(folder) => durable::sync_all(folder).map_err(LabError::path("sync", folder))?,
            None => rustix::fs::sync(),
        }
        Ok(())
    }

    /// Returns the paths of a container's volumes, as the container sees them.
    pub(super) fn volumes(&self, name: &str) -> Result<Vec<PathBuf>, LabError> {
        let volumes = super::engine::volumes(&self.inspect(name)?);
        Ok(volumes.into_iter().map(|it| it.1).collect())
    }

    /// Writes a directory of a container to a new tar archive.
    pub(super) fn download(&self, name: &str, from: &Path, to: &Path) -> Result<(), LabError> {
        let mut archive = File::create(to).map_err(LabError::path("write to", to))?;
        let options = DownloadFromContainerOptionsBuilder::default();
        let options = options.path(&from.to_string_lossy()).build();
        let pieces = self.client().0.download_from_container(name, Some(options));
        let written = pieces
            .try_for_each(|it| std::future::ready(archive.write_all(&it).map_err(Into::into)));
        let what = format!("save {} of {name}", from.display());
        self.run(&what, COPY_MAX, written)
    }

    /// Unpacks a tar archive into a directory of a container.
    pub(super) fn upload(&self, name: &str, to: &Path, from: &Path) -> Result<(), LabError> {
        let archive = File::open(from).map_err(LabError::path("read", from))?;
        let pieces = std::iter::from_fn(move || {
            let mut piece = Vec::new();
            match (&archive).take(PIECE_BYTES).read_to_end(&mut piece) {
                Ok(0) => None,
                read => Some(read.map(|_| piece.into())),
            }
        });
        let options = UploadToContainerOptionsBuilder::default();
        let options = options.path(&to.to_string_lossy()).build();
        let docker = self.client().0.clone().with_timeout(COPY_MAX);
        let body = bollard::body_try_stream(stream::iter(pieces));
        let sent = docker.upload_to_container(name, Some(options), body);
        self.run(&format!("restore the volumes of {name}"), COPY_MAX, sent)
    }
}
