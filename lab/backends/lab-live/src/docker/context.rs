//! Finds the socket of the container engine, as the `docker` command does.

use std::path::{Path, PathBuf};
use std::{env, fs};

use serde_json::Value;

use crate::hash::hash;

/// The default sockets of Docker and Podman.
const SOCKETS: [&str; 3] = [
    "/var/run/docker.sock",
    "/run/podman/podman.sock",
    "/var/run/podman/podman.sock",
];
/// The context that stands for `DOCKER_HOST` or the usual socket.
const DEFAULT_CONTEXT: &str = "default";

/// Returns the candidate sockets in order of preference: the one that `DOCKER_HOST` names, or else
/// that of the current Docker context, or else the default sockets of the system and of this user.
///
/// # Errors
/// When the named engine is not at a Unix socket, or the context does not exist.
pub(super) fn sockets() -> Result<Vec<PathBuf>, String> {
    sockets_by(&|name| env::var(name).ok().filter(|it| !it.is_empty()))
}

fn sockets_by(variable: &dyn Fn(&str) -> Option<String>) -> Result<Vec<PathBuf>, String> {
    if let Some(host) = variable("DOCKER_HOST") {
        return socket("DOCKER_HOST", &host);
    }
    let home = || Some(Path::new(&variable("HOME")?).join(".docker"));
    let folder = variable("DOCKER_CONFIG").map(PathBuf::from).or_else(home);
    let setting = |file: &str, key: &str| {
        let file = fs::read(folder.as_ref()?.join(file)).ok()?;
        let document: Value = serde_json::from_slice(&file).ok()?;
        Some(document.pointer(key)?.as_str()?.to_owned())
    };
    let context = variable("DOCKER_CONTEXT").or_else(|| setting("config.json", "/currentContext"));
    if let Some(context) = context.filter(|it| !it.is_empty() && it != DEFAULT_CONTEXT) {
        let file = format!("contexts/meta/{}/meta.json", hash(context.as_bytes()));
        let advice = format!("; DOCKER_CONTEXT={DEFAULT_CONTEXT} selects the usual engine");
        let host = setting(&file, "/Endpoints/docker/Host");
        let host = host.ok_or_else(|| format!("there is no Docker context `{context}`{advice}"))?;
        return socket(&format!("Docker context `{context}`"), &host).map_err(|it| it + &advice);
    }
    let mut sockets: Vec<PathBuf> = SOCKETS.iter().map(PathBuf::from).collect();
    if let Some(own) = variable("XDG_RUNTIME_DIR").map(PathBuf::from) {
        sockets.extend([own.join("docker.sock"), own.join("podman/podman.sock")]);
    }
    Ok(sockets)
}

fn socket(source: &str, host: &str) -> Result<Vec<PathBuf>, String> {
    let path = host.strip_prefix("unix://").ok_or_else(|| {
        format!("{source} is {host}; labs need an engine of this computer, at a Unix socket")
    })?;
    Ok(vec![path.into()])
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_host_overrides_the_named_context_and_that_the_current_one() {
        let folder = tempfile::tempdir().unwrap();
        for (name, host) in [("rootless", "unix:///own.sock"), ("far", "ssh://server")] {
            let meta = folder
                .path()
                .join("contexts/meta")
                .join(hash(name.as_bytes()));
            fs::create_dir_all(&meta).unwrap();
            let document = json!({ "Name": name, "Endpoints": { "docker": { "Host": host } } });
            fs::write(meta.join("meta.json"), document.to_string()).unwrap();
        }
        let first = |set: &[(&str, &str)]| {
            let all = [set, &[("DOCKER_CONFIG", folder.path().to_str().unwrap())]].concat();
            let variable = |name: &str| Some(all.iter().find(|it| it.0 == name)?.1.to_owned());
            sockets_by(&variable).map(|it| it[0].display().to_string())
        };
        assert_eq!(first(&[]).unwrap(), SOCKETS[0]);
        let current = r#"{ "currentContext": "rootless" }"#;
        fs::write(folder.path().join("config.json"), current).unwrap();
        assert_eq!(first(&[]).unwrap(), "/own.sock");
        assert_eq!(first(&[("DOCKER_CONTEXT", "default")]).unwrap(), SOCKETS[0]);
        let far = ("DOCKER_CONTEXT", "far");
        let gone = ("DOCKER_CONTEXT", "gone");
        assert!(first(&[far]).unwrap_err().contains("`far` is ssh://server"));
        assert!(
            first(&[gone])
                .unwrap_err()
                .contains("no Docker context `gone`")
        );
        assert_eq!(first(&[far, ("DOCKER_HOST", "unix:///a")]).unwrap(), "/a");
    }
}
