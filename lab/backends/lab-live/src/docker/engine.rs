//! A blocking client of the container engine, with a timeout for each call.
//!
//! Docker and Podman use the same protocol on a Unix socket. A remote engine cannot be used,
//! because machines and the lab communicate over sockets in the lab's folder.

use std::collections::HashMap;
use std::fs;
use std::future::Future;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bollard::errors::Error;
use bollard::models::{ContainerCreateBody, ImageInspect, SystemInfo};
use bollard::query_parameters::{
    CreateContainerOptionsBuilder, CreateImageOptionsBuilder, KillContainerOptionsBuilder,
    ListImagesOptionsBuilder, RemoveContainerOptionsBuilder, RemoveImageOptionsBuilder,
    RemoveVolumeOptions, StartContainerOptions, WaitContainerOptions,
};
use bollard::{API_DEFAULT_VERSION, Docker};
use futures_util::TryStreamExt;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::context::sockets;
use super::listing::{self, Listed};
use crate::LabError;

/// The timeout for negotiating the API version.
const GREETING_MAX: Duration = Duration::from_secs(5);
/// The timeout for one call; starting many containers at once takes a while.
pub(super) const CALL_MAX: Duration = Duration::from_secs(60);
/// The timeout for importing an image.
const IMPORT_MAX: Duration = Duration::from_secs(300);

/// A running engine.
#[derive(Clone, Debug)]
pub(crate) struct Engine {
    docker: Docker,
    runtime: Arc<tokio::runtime::Runtime>,
    socket: PathBuf,
    /// An engine runs several programs to describe itself, so it is asked only once.
    info: Arc<OnceLock<SystemInfo>>,
}

/// The properties of an engine that affect how containers are created.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Nature {
    /// Whether root in a container is the user that runs the engine.
    pub(crate) is_rootless: bool,
    /// Whether user ids in containers are remapped, unless a container opts out.
    pub(crate) is_remapped: bool,
    /// The number of CPUs available to containers.
    pub(crate) processors: Option<u32>,
    /// Whether the engine can limit the CPUs of a container.
    pub(crate) limits_processors: bool,
}

/// Whether the anonymous volumes of a container are removed with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WithVolumes {
    Yes,
    No,
}

impl Engine {
    /// Connects to the first engine that answers.
    ///
    /// # Errors
    /// None answers; the message lists the sockets that were tried.
    pub(crate) fn connect() -> Result<Self, LabError> {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .map_err(LabError::system("cannot talk to a container engine"))?;
        let runtime = Arc::new(runtime);
        let mut reasons = Vec::new();
        for socket in sockets().map_err(LabError::NoEngine)? {
            let greeted = runtime.block_on(greet(&socket));
            match greeted {
                Ok(docker) => {
                    return Ok(Self {
                        docker,
                        runtime,
                        socket,
                        info: Arc::default(),
                    });
                }
                Err(why) => reasons.push(format!("{}: {why}", socket.display())),
            }
        }
        Err(LabError::NoEngine(reasons.join("; ")))
    }

    pub(super) fn info(&self) -> Result<SystemInfo, LabError> {
        if let Some(info) = self.info.get() {
            return Ok(info.clone());
        }
        let info = self.run("describe itself", CALL_MAX, self.docker.info())?;
        Ok(self.info.get_or_init(|| info).clone())
    }

    /// Queries the engine's properties.
    pub(crate) fn nature(&self) -> Result<Nature, LabError> {
        let info = self.info()?;
        let options = info.security_options.as_deref().unwrap_or_default();
        let is = |what: &str| options.iter().any(|it| it.contains(what));
        Ok(Nature {
            is_rootless: is("rootless"),
            is_remapped: is("name=userns"),
            limits_processors: limits_processors(&info, is("rootless")),
            processors: info.ncpu.and_then(|it| u32::try_from(it).ok()),
        })
    }

    /// Returns whether the engine is Podman.
    pub(super) fn is_podman(&self) -> Result<bool, LabError> {
        let version: Value = self.get("tell its version", "version")?;
        let mut components = version["Components"].as_array().into_iter().flatten();
        Ok(components.any(|component| component["Name"] == "Podman Engine"))
    }

    /// Describes an image, if the engine has it.
    pub(crate) fn image(&self, name: &str) -> Result<Option<ImageInspect>, LabError> {
        let found = gone_is_none(self.docker.inspect_image(name));
        self.run(&format!("look for image {name}"), CALL_MAX, found)
    }

    /// Returns the id of the image on which another was committed.
    pub(super) fn parent(&self, id: &str) -> Result<Option<String>, LabError> {
        let path = format!("images/{}/json", listing::encoded(id));
        let shown: Value = self.get(&format!("look at image {id}"), &path)?;
        let parent = shown["Parent"].as_str().filter(|it| !it.is_empty());
        Ok(parent.map(str::to_owned))
    }

    /// Imports an archive as an image.
    pub(crate) fn import(&self, name: &str, label: &str, archive: Vec<u8>) -> Result<(), LabError> {
        let options = CreateImageOptionsBuilder::default()
            .from_src("-")
            // The name includes the tag, because Podman ignores a separate one.
            .repo(name)
            .changes(vec![format!("LABEL {label}")])
            .build();
        let body = bollard::body_full(archive.into());
        let told = self.docker.create_image(Some(options), Some(body), None);
        self.run(
            "take in the image",
            IMPORT_MAX,
            told.try_collect::<Vec<_>>(),
        )?;
        Ok(())
    }

    pub(crate) fn create(&self, name: &str, body: ContainerCreateBody) -> Result<(), LabError> {
        let options = CreateContainerOptionsBuilder::default().name(name).build();
        let created = self.docker.create_container(Some(options), body);
        self.run(&format!("make {name}"), CALL_MAX, created)?;
        Ok(())
    }

    /// Starts a container; does nothing if it is running.
    pub(crate) fn start(&self, name: &str) -> Result<(), LabError> {
        let started = self
            .docker
            .start_container(name, None::<StartContainerOptions>);
        let started = unless(304, started);
        self.run(&format!("start {name}"), CALL_MAX, started)
    }

    /// Kills a container and waits for it to end; does nothing if it has ended or is gone.
    pub(crate) fn kill(&self, name: &str) -> Result<(), LabError> {
        let options = KillContainerOptionsBuilder::default()
            .signal("KILL")
            .build();
        let killed = self.docker.kill_container(name, Some(options));
        let killed = unless(409, unless(404, killed));
        self.run(&format!("kill {name}"), CALL_MAX, killed)?;
        self.wait(name)
    }

    /// Waits for a container to end, with any exit code.
    pub(super) fn wait(&self, name: &str) -> Result<(), LabError> {
        let ended = self
            .docker
            .wait_container(name, None::<WaitContainerOptions>);
        let ended = async {
            let _code = ended.try_collect::<Vec<_>>().await;
            Ok(())
        };
        self.run(&format!("see the end of {name}"), CALL_MAX, ended)
    }

    /// Returns the id of a container's first process, in this computer's PID namespace.
    pub(crate) fn process(&self, name: &str) -> Result<Option<i64>, LabError> {
        Ok(self.inspect(name)?["State"]["Pid"]
            .as_i64()
            .filter(|it| *it > 0))
    }

    /// Returns a container's writable layer and volumes, with their paths here and in it.
    pub(crate) fn private_files(&self, name: &str) -> Result<Vec<(PathBuf, PathBuf)>, LabError> {
        let shown = self.inspect(name)?;
        let layer = path(&shown["GraphDriver"]["Data"]["UpperDir"])
            .unwrap_or_else(|| format!("/proc/{}/root", shown["State"]["Pid"]).into());
        Ok([volumes(&shown), vec![(layer, "/".into())]].concat())
    }

    pub(super) fn inspect(&self, name: &str) -> Result<Value, LabError> {
        self.get(
            &format!("look at {name}"),
            &format!("containers/{}/json", listing::encoded(name)),
        )
    }

    /// Freezes all processes of a container.
    pub(crate) fn pause(&self, name: &str) -> Result<(), LabError> {
        let what = format!("pause {name}");
        self.run(&what, CALL_MAX, self.docker.pause_container(name))
    }

    /// Resumes all processes of a container.
    pub(crate) fn unpause(&self, name: &str) -> Result<(), LabError> {
        let what = format!("unpause {name}");
        self.run(&what, CALL_MAX, self.docker.unpause_container(name))
    }

    /// Lists all containers with a label, including stopped ones.
    pub(super) fn containers(&self, label: &str) -> Result<Vec<Listed>, LabError> {
        let filters = listing::encoded(&json!(labelled(label)).to_string());
        let path = format!("containers/json?all=true&filters={filters}");
        self.get("list containers", &path)
    }

    /// Removes a container by force; does nothing if it is gone.
    pub(crate) fn remove(&self, id: &str, volumes: WithVolumes) -> Result<(), LabError> {
        let options = RemoveContainerOptionsBuilder::default()
            .force(true)
            .v(volumes == WithVolumes::Yes)
            .build();
        let removed = self.docker.remove_container(id, Some(options));
        // 409: its removal is already in progress.
        let removed = unless(409, unless(404, removed));
        self.run("remove a container", CALL_MAX, removed)
    }

    /// Removes a volume; does nothing if it is gone, or another container has taken it over.
    pub(super) fn remove_volume(&self, name: &str) -> Result<(), LabError> {
        let removed = self.docker.remove_volume(name, None::<RemoveVolumeOptions>);
        self.run(
            "remove a volume",
            CALL_MAX,
            unless(409, unless(404, removed)),
        )
    }

    /// Returns the names of all images, or of those with a label.
    pub(crate) fn images(&self, label: Option<&str>) -> Result<Vec<String>, LabError> {
        let options = ListImagesOptionsBuilder::default()
            .filters(&label.map(labelled).unwrap_or_default())
            .build();
        let found = self.docker.list_images(Some(options));
        let found = self.run("list images", CALL_MAX, found)?;
        Ok(found.into_iter().flat_map(|it| it.repo_tags).collect())
    }

    /// Removes the name of an image, and the image if it has no other name and nothing is built on
    /// it. Returns false if a container uses it or it is gone.
    pub(crate) fn remove_image(&self, name: &str) -> Result<bool, LabError> {
        let options = RemoveImageOptionsBuilder::default().force(false).build();
        let gone = async {
            match self.docker.remove_image(name, Some(options), None).await {
                Ok(_) => Ok(true),
                // 409: a container uses it; 404: it was already removed.
                Err(Error::DockerResponseServerError {
                    status_code: 404 | 409,
                    ..
                }) => Ok(false),
                Err(error) => Err(error),
            }
        };
        self.run(&format!("remove image {name}"), CALL_MAX, gone)
    }

    fn get<T: DeserializeOwned>(&self, what: &str, path: &str) -> Result<T, LabError> {
        let path = format!("/v{}/{path}", self.docker.client_version());
        listing::get(&self.socket, &path, CALL_MAX).map_err(|why| self.error(what, why))
    }

    pub(super) fn socket(&self) -> &Path {
        &self.socket
    }

    /// Returns the underlying client and its runtime, for streaming calls.
    pub(crate) fn client(&self) -> (&Docker, &tokio::runtime::Runtime) {
        (&self.docker, &self.runtime)
    }

    pub(super) fn run<T>(
        &self,
        what: &str,
        timeout: Duration,
        call: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, LabError> {
        let limited = async { tokio::time::timeout(timeout, call).await };
        let why = match self.runtime.block_on(limited) {
            Ok(Ok(done)) => return Ok(done),
            Ok(Err(error)) => reason(error),
            Err(_) => format!("it did not answer within {} s", timeout.as_secs()),
        };
        // Docker has no code of its own for this refusal.
        match why.contains("not a shared or slave mount") {
            true => Err(LabError::NoPropagation),
            false => Err(self.error(what, why)),
        }
    }

    /// Creates the error for a failed call.
    pub(crate) fn error(&self, what: &str, why: impl ToString) -> LabError {
        LabError::Engine {
            socket: self.socket.clone(),
            what: what.to_owned(),
            why: why.to_string(),
        }
    }
}

/// Returns the volumes of an inspected container, each with its path here and in the container.
fn volumes(container: &Value) -> Vec<(PathBuf, PathBuf)> {
    let mounts = container["Mounts"].as_array().into_iter().flatten();
    let volumes = mounts.filter(|it| it["Type"] == "volume");
    let paths = volumes.filter_map(|it| path(&it["Source"]).zip(path(&it["Destination"])));
    paths.collect()
}

fn path(value: &Value) -> Option<PathBuf> {
    value.as_str().map(PathBuf::from)
}

/// Returns whether the engine can limit CPUs. A rootless one refuses a container with a CPU limit
/// unless its user has the `cpu` controller of cgroup v2, which systemd does not always delegate.
fn limits_processors(info: &SystemInfo, is_rootless: bool) -> bool {
    if !is_rootless {
        return info.cpu_cfs_quota != Some(false);
    }
    let user = rustix::process::getuid().as_raw();
    let service = format!("/sys/fs/cgroup/user.slice/user-{user}.slice/user@{user}.service");
    let controllers = fs::read_to_string(format!("{service}/cgroup.controllers"));
    let is_delegated =
        controllers.is_ok_and(|names| names.split_whitespace().any(|name| name == "cpu"));
    info.cpu_cfs_quota == Some(true) && is_delegated
}

async fn greet(socket: &Path) -> Result<Docker, String> {
    if !socket.exists() {
        return Err("there is no such socket".to_owned());
    }
    let seconds = CALL_MAX.max(IMPORT_MAX).as_secs();
    let path = socket.to_string_lossy();
    let docker = Docker::connect_with_unix(&path, seconds, API_DEFAULT_VERSION);
    let docker = docker.map_err(reason)?;
    let greeted = tokio::time::timeout(GREETING_MAX, docker.negotiate_version()).await;
    match greeted {
        Ok(Ok(docker)) => Ok(docker),
        Ok(Err(error)) => Err(reason(error)),
        Err(_) => Err(format!("no answer within {} s", GREETING_MAX.as_secs())),
    }
}

fn labelled(label: &str) -> HashMap<String, Vec<String>> {
    HashMap::from([("label".to_owned(), vec![label.to_owned()])])
}

/// Returns the innermost message of an error, without the client library's wrapping.
pub(super) fn reason(error: Error) -> String {
    match error {
        Error::DockerResponseServerError { message, .. } => message.trim().to_owned(),
        Error::DockerStreamError { error } => error,
        other => {
            let mut text = other.to_string();
            let mut cause = std::error::Error::source(&other);
            while let Some(inner) = cause {
                text = inner.to_string();
                cause = inner.source();
            }
            text
        }
    }
}

/// Awaits a call, and treats the HTTP status `code` as success because nothing was left to do.
async fn unless(code: u16, call: impl Future<Output = Result<(), Error>>) -> Result<(), Error> {
    match call.await {
        Err(Error::DockerResponseServerError { status_code, .. }) if status_code == code => Ok(()),
        other => other,
    }
}

/// Awaits a call, and turns the HTTP status 404 into `None`.
pub(super) async fn gone_is_none<T>(
    call: impl Future<Output = Result<T, Error>>,
) -> Result<Option<T>, Error> {
    match call.await {
        Ok(found) => Ok(Some(found)),
        Err(Error::DockerResponseServerError {
            status_code: 404, ..
        }) => Ok(None),
        Err(error) => Err(error),
    }
}
