//! Builds the images of `build` with the engine's own command, which knows `.dockerignore`,
//! BuildKit and the user's credentials.

use std::io;
use std::path::Path;
use std::process::{Command, Stdio};

use lab_file::model::Build;

use super::engine::Engine;
use crate::hash::hash;
use crate::requirements::find_program;
use crate::{LabError, binds};

/// Builds an image and returns its name. The engine's cache makes that fast if nothing has changed.
pub(super) fn build(
    engine: &Engine,
    lab: Option<&crate::Uid>,
    name: &str,
    build: &Build,
    file_directory: Option<&Path>,
) -> Result<String, LabError> {
    let context = binds::absolute(&build.context, file_directory);
    let name = match name {
        Build::REPOSITORY => format!(
            "{name}:{:.16}",
            hash(format!("{}{build:?}", context.display()).as_bytes())
        ),
        named => named.to_owned(),
    };
    let failed =
        |why: String| engine.error(&format!("build an image from {}", context.display()), why);
    let missing = |program| failed(format!("there is no `{program}` command; install it"));
    let is_podman = engine.is_podman()?;
    let podman = find_program("podman").filter(|_| is_podman);
    let uses_podman = podman.is_some();
    let program = podman.or_else(|| find_program("docker"));
    let mut command =
        Command::new(program.ok_or_else(|| missing(if is_podman { "podman" } else { "docker" }))?);
    let host = format!("unix://{}", engine.socket().display());
    command
        .env("DOCKER_HOST", &host)
        .env("CONTAINER_HOST", &host)
        // An attestation has the time of its build, which would give an unchanged image a new id.
        .env("BUILDX_NO_DEFAULT_ATTESTATIONS", "1")
        .args(["build", "--force-rm", "--tag", &name]);
    if uses_podman {
        // Podman's own format has no HEALTHCHECK.
        command.arg("--format=docker");
    } else if is_podman {
        // Podman has no BuildKit, so `docker` would pull a builder, and keep the image in that.
        command.env("DOCKER_BUILDKIT", "0");
    }
    if let Some(file) = &build.dockerfile {
        command.arg("--file").arg(context.join(file));
    }
    command.args(build.target.iter().map(|it| format!("--target={it}")));
    for (name, value) in &build.arguments {
        // A value may be secret, and all users can read a command line.
        match configures_client(name) {
            true => command.arg(format!("--build-arg={name}={value}")),
            false => command.arg(format!("--build-arg={name}")).env(name, value),
        };
    }
    match command
        .arg(&context)
        .envs(lab.map(|it| (rhs::family::LAB, it.as_str())))
        .stdin(Stdio::null())
        .stdout(io::stderr())
        .status()
    {
        Ok(status) if status.success() => Ok(name),
        Ok(_) => Err(failed("see the output of the build above".to_owned())),
        Err(why) => Err(failed(why.to_string())),
    }
}

/// Returns whether a variable in the environment of `docker` or `podman` would change that program.
fn configures_client(name: &str) -> bool {
    let prefixes = [
        "BUILDAH_",
        "BUILDKIT_",
        "BUILDX_",
        "CONTAINER",
        "DOCKER_",
        "LD_",
        "XDG_",
    ];
    let is_setting = ["HOME", "PATH", "TMPDIR", "USER"].contains(&name)
        || prefixes.iter().any(|it| name.starts_with(it));
    is_setting && !lab_file::secrets::is_secret(name)
}
