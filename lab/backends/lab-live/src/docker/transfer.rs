//! The calls to the engine that save and restore the files of stopped containers.

use std::fs::{self, File};
use std::io::{Read, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use bollard::models::ContainerConfig;
use bollard::query_parameters::{
    CommitContainerOptionsBuilder, CreateImageOptionsBuilder, LogsOptionsBuilder,
    TagImageOptionsBuilder, WaitContainerOptions,
};
use futures_util::{TryStreamExt, stream};

use super::engine::{CALL_MAX, Engine, gone_is_none};
use super::volumes::Volumes;
use super::{LAB_LABEL, tags};
use crate::{LabError, Uid};

/// The timeout for one copy.
const COPY_MAX: Duration = Duration::from_secs(1_800);
const PIECE_BYTES: u64 = 1 << 20;

impl Engine {
    /// Makes an image of a container's files, which lacks its volumes, and returns its name. The
    /// path `scratch` may be used for a temporary file.
    pub(super) fn commit(
        &self,
        lab: &Uid,
        name: &str,
        tag: &str,
        scratch: &Path,
    ) -> Result<String, LabError> {
        let image = format!("{}:{tag}", tags::SNAPSHOTS);
        let options = CommitContainerOptionsBuilder::default();
        let options = options.container(name).repo(tags::SNAPSHOTS).tag(tag);
        let docker = self.client().0.clone().with_timeout(COPY_MAX);
        let committed = docker.commit_container(options.build(), ContainerConfig::default());
        let what = format!("save the files of {name}");
        match self.run(&what, COPY_MAX, gone_is_none(committed)) {
            Ok(Some(_)) => return Ok(image),
            Err(error) if self.has_image_of(name)? => return Err(error),
            // A commit needs the container's image, which `docker rmi --force` deletes.
            Ok(None) | Err(_) => {}
        }
        self.export(&what, name, scratch)?;
        self.import_file(&what, scratch, &image, lab)?;
        fs::remove_file(scratch).map_err(LabError::path("remove", scratch))?;
        Ok(image)
    }

    /// Gives an image another name.
    pub(super) fn tag(&self, image: &str, repository: &str, tag: &str) -> Result<(), LabError> {
        let options = TagImageOptionsBuilder::default().repo(repository).tag(tag);
        let tagged = self.client().0.tag_image(image, Some(options.build()));
        self.run(&format!("tag image {image}"), CALL_MAX, tagged)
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

    /// Returns the volumes of a container.
    pub(super) fn volumes(&self, container: &str) -> Result<Volumes, LabError> {
        let shown = self.inspect(container)?;
        let mounts = shown["Mounts"].as_array().into_iter().flatten();
        let volumes = mounts.filter(|mount| mount["Type"] == "volume");
        let named = volumes.filter_map(|mount| {
            let path = PathBuf::from(mount["Destination"].as_str()?);
            Some((path, mount["Name"].as_str()?.to_owned()))
        });
        Ok(named.collect())
    }

    pub(super) fn has_volume(&self, name: &str) -> Result<bool, LabError> {
        let found = gone_is_none(self.client().0.inspect_volume(name));
        let found = self.run(&format!("look for volume {name}"), CALL_MAX, found)?;
        Ok(found.is_some())
    }

    /// Starts a container, and waits until it has ended. A failure has the container's output.
    pub(super) fn run_to_end(&self, what: &str, name: &str) -> Result<(), LabError> {
        self.start(name)?;
        let docker = self.client().0.clone().with_timeout(COPY_MAX);
        let ended = docker.wait_container(name, None::<WaitContainerOptions>);
        let why = match self.run(what, COPY_MAX, ended.try_collect::<Vec<_>>()) {
            Ok(ends) if ends.last().is_some_and(|end| end.status_code == 0) => return Ok(()),
            Ok(_) => self.error(what, "it has not reported the end of the copy"),
            Err(error) => error,
        };
        let options = LogsOptionsBuilder::default().stderr(true).build();
        let lines = docker.logs(name, Some(options));
        let output = lines
            .map_ok(|line| line.to_string())
            .try_collect::<String>();
        Err(match self.run(what, CALL_MAX, output) {
            Ok(output) if !output.trim().is_empty() => self.error(what, output.trim()),
            _ => why,
        })
    }

    fn has_image_of(&self, container: &str) -> Result<bool, LabError> {
        let shown = self.inspect(container)?;
        let image = shown["Image"].as_str().map(|id| self.image(id));
        Ok(image.transpose()?.flatten().is_some())
    }

    /// Writes all files of a container, without its volumes, to a new tar archive.
    fn export(&self, what: &str, name: &str, to: &Path) -> Result<(), LabError> {
        let mut archive = File::create(to).map_err(LabError::path("write to", to))?;
        let pieces = self.client().0.export_container(name);
        let written = pieces
            .try_for_each(|it| std::future::ready(archive.write_all(&it).map_err(Into::into)));
        self.run(what, COPY_MAX, written)
    }

    /// Makes an image of a lab from a tar archive.
    fn import_file(&self, what: &str, from: &Path, image: &str, lab: &Uid) -> Result<(), LabError> {
        let archive = File::open(from).map_err(LabError::path("read", from))?;
        let pieces = std::iter::from_fn(move || {
            let mut piece = Vec::new();
            match (&archive).take(PIECE_BYTES).read_to_end(&mut piece) {
                Ok(0) => None,
                read => Some(read.map(|_| piece.into())),
            }
        });
        let options = CreateImageOptionsBuilder::default()
            .from_src("-")
            .repo(image)
            .changes(vec![format!("LABEL {LAB_LABEL}={lab}")]);
        let docker = self.client().0.clone().with_timeout(COPY_MAX);
        let body = bollard::body_try_stream(stream::iter(pieces));
        let reports = docker.create_image(Some(options.build()), Some(body), None);
        self.run(what, COPY_MAX, reports.try_collect::<Vec<_>>())?;
        Ok(())
    }
}
