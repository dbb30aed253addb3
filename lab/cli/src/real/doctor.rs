//! `looksalive doctor`: what each backend needs, what is missing, and how to fix it.

use std::borrow::Cow;
use std::fs::{self, OpenOptions};
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};

use lab_file::model::Lab;
use lab_live::requirements;
use lab_plan::Plan;
use resdll::Width;
use serde_json::{Value, json};

use super::trial;
use crate::arguments::backend::Backend;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;

/// One thing that a backend needs.
struct Need {
    backend: Backend,
    what: Cow<'static, str>,
    /// The reason why it is missing, if it is.
    missing: Option<String>,
    remedy: &'static str,
}

const ENGINE: &str = "an engine: Docker or Podman";
const TRIAL: &str = "a trial container";
/// A need of labs with `mount` or `own-disk` only.
const ENGINE_MOUNTS: &str = "an engine that sees our mounts";
/// A need of labs with `expose: tun` only.
const ADAPTERS: &str = "root and TUN, for `expose: tun`";
/// A need of labs with `binds` only.
const MOUNTS: &str = "mount namespaces, for `binds`";
/// A need of labs with `user` only.
const USERS: &str = "root, for `user`";
/// An optional need. Without cgroups, a daemon that a user's program has started survives if all of
/// the lab's own processes are killed at once.
const CGROUPS: &str = "cgroups, for `gc` of daemons";
/// A need of labs with `mount` only.
const DISKS: &str = "FUSE and ext4, for `mount`";
/// The needs of labs with 64-bit or 32-bit resource DLLs only.
const DLLS_64: &str = "Wine and mingw-w64, for 64-bit `dll`";
const DLLS_32: &str = "Wine and mingw-w64, for 32-bit `dll`";
/// The needs without which a backend still works.
const OPTIONAL: &[&str] = &[
    ADAPTERS,
    MOUNTS,
    USERS,
    CGROUPS,
    DISKS,
    ENGINE_MOUNTS,
    DLLS_64,
    DLLS_32,
];

/// Lists what this computer lacks for a lab on a backend, a line for each.
pub(crate) fn missing(lab: &Lab, backend: Backend) -> Vec<String> {
    let mut missing = super::dlls::advice(lab, backend);
    let (Some(backend), Ok(plan)) = (backend.machines(), Plan::new(lab)) else {
        return missing;
    };
    missing.extend(requirements::missing(
        &plan,
        backend,
        &ours(),
        &lab_live::root(),
    ));
    if backend == lab_live::Backend::Docker {
        let images = lab_live::docker::missing_images(&plan).into_iter();
        missing.extend(images.map(|it| format!("the engine has no image {it}; it will be pulled")));
    }
    missing
}

/// Returns whether this process may enter the network namespaces of containers, as only root may.
pub(crate) fn enters_containers() -> bool {
    rustix::process::geteuid().is_root()
}

fn ours() -> PathBuf {
    std::env::current_exe().unwrap_or_default()
}

/// Prints what `backend` needs, or every backend if it is `None`, and how to fix what is missing.
pub(crate) fn doctor(backend: Option<Backend>, format: Format) -> anyhow::Result<Exit> {
    let mut needs = needs();
    if let Some(backend) = backend {
        needs.retain(|it| it.backend == backend);
    }
    try_containers(&mut needs);
    match format {
        Format::Json => output::print(&format!("{:#}\n", document(&needs)))?,
        Format::Text => output::print_text(&render(&needs))?,
    }
    // Docker counts only if it was asked for, and optional needs never fail the command.
    let named = |it: &Need| backend.is_some() || it.backend != Backend::Docker;
    let wanted = |it: &Need| !OPTIONAL.contains(&&*it.what) && named(it);
    let lacks = |it: &Need| it.missing.is_some() && wanted(it);
    Ok(if needs.iter().any(lacks) {
        Exit::NotBuilt
    } else {
        Exit::Good
    })
}

/// Adds the results of a trial lab, if an engine answers and `docker` is among the backends.
fn try_containers(needs: &mut Vec<Need>) {
    let is_met = |what: &str| {
        let is_it = |it: &Need| it.backend == Backend::Docker && it.what == what;
        needs.iter().any(|it| is_it(it) && it.missing.is_none())
    };
    if !is_met(ENGINE) {
        return;
    }
    let with_disk = is_met(DISKS).then(|| trial::run(true));
    let plain = with_disk.clone().filter(Result::is_ok);
    let plain = plain.unwrap_or_else(|| trial::run(false));
    let mounts = with_disk.filter(|_| plain.is_ok());
    for (what, result) in [(TRIAL, Some(plain)), (ENGINE_MOUNTS, mounts)] {
        needs.extend(result.map(|it| Need {
            backend: Backend::Docker,
            what: what.into(),
            missing: it.err(),
            remedy: "sudo apt-get install --yes docker.io, and use that engine",
        }));
    }
}

fn needs() -> Vec<Need> {
    let mut needs = basic_needs();
    needs.extend(software_needs());
    for (what, width) in [(DLLS_64, Width::Bits64), (DLLS_32, Width::Bits32)] {
        needs.push(Need {
            backend: Backend::Local,
            what: what.into(),
            missing: resdll::is_installed(width).err(),
            remedy: resdll::install_hint(width),
        });
    }
    needs.sort_by_key(|it| (it.backend != Backend::Sim, it.backend == Backend::Docker));
    needs
}

/// Returns the needs that only labs with the user's own software may have.
fn software_needs() -> [Need; 6] {
    let need = |backend, what: &'static str, found: Result<(), String>, remedy| Need {
        backend,
        what: what.into(),
        missing: found.err(),
        remedy,
    };
    let local = Backend::Local;
    let sudo = "sudo looksalive";
    let delegate = "systemd-run --user --scope --property Delegate=yes looksalive";
    let users = requirements::other_users;
    let disks = |backend| requirements::mounted_disks(backend, &ours(), &lab_live::root());
    let fuse = "sudo modprobe -a fuse loop, then sudo looksalive";
    [
        need(local, DISKS, disks(lab_live::Backend::Local), fuse),
        need(
            Backend::Docker,
            DISKS,
            disks(lab_live::Backend::Docker),
            fuse,
        ),
        need(local, MOUNTS, requirements::mount_namespaces(&ours()), sudo),
        need(local, USERS, users(lab_live::Backend::Local), sudo),
        need(local, CGROUPS, requirements::cgroups(), delegate),
        need(
            Backend::Docker,
            USERS,
            users(lab_live::Backend::Docker),
            sudo,
        ),
    ]
}

fn basic_needs() -> Vec<Need> {
    let sim = Need {
        backend: Backend::Sim,
        what: "nothing".into(),
        missing: None,
        remedy: "",
    };
    vec![
        sim,
        Need {
            backend: Backend::Local,
            what: "a folder of one's own for labs".into(),
            missing: folder(&lab_live::root()).err(),
            remedy: "export LOOKSALIVE_STATE=$HOME/.looksalive",
        },
        Need {
            backend: Backend::Local,
            what: "a free port on loopback".into(),
            missing: std::net::TcpListener::bind("127.0.0.1:0")
                .err()
                .map(|it| it.to_string()),
            remedy: "ip link set lo up",
        },
        Need {
            backend: Backend::Local,
            what: "processes of one's own in /proc".into(),
            missing: fs::read("/proc/self/environ")
                .err()
                .map(|it| it.to_string()),
            remedy: "mount -t proc proc /proc",
        },
        Need {
            backend: Backend::Local,
            what: ADAPTERS.into(),
            missing: nic::is_possible().err(),
            remedy: "sudo looksalive, with modprobe tun before it",
        },
        Need {
            backend: Backend::Docker,
            what: ENGINE.into(),
            missing: lab_live::docker::missing_engine().err(),
            remedy: engine_remedy(),
        },
        Need {
            backend: Backend::Docker,
            what: format!("`cpu` up to {}", lab_live::docker::processors()).into(),
            missing: None,
            remedy: "",
        },
        Need {
            backend: Backend::Docker,
            what: "/dev/net/tun".into(),
            missing: tun().err(),
            remedy: "modprobe tun",
        },
    ]
}

/// Checks that sockets can be created in the root folder of labs.
fn folder(root: &Path) -> Result<(), String> {
    let text = |error: std::io::Error| format!("{}: {error}", root.display());
    let made = !root.exists();
    fs::create_dir_all(root).map_err(text)?;
    let probe = root.join(format!("doctor-{}", std::process::id()));
    let listening = UnixListener::bind(&probe).map(|_| ()).map_err(text);
    let _absent = fs::remove_file(&probe);
    if made {
        let _in_use = fs::remove_dir(root);
    }
    listening
}

/// Returns the command that starts a container engine on this computer, or installs one.
fn engine_remedy() -> &'static str {
    let on_path = |program| lab_live::requirements::find_program(program).is_some();
    let has_systemd = Path::new("/run/systemd/system").exists();
    match (on_path("dockerd"), on_path("podman"), has_systemd) {
        (true, _, true) => "sudo systemctl start docker",
        (true, _, false) => "sudo sh -c 'setsid dockerd >/var/log/dockerd.log 2>&1 &'",
        (false, true, true) => "systemctl --user start podman.socket",
        (false, true, false) => "podman system service --time 0 &",
        (false, false, _) => "sudo apt-get install --yes docker.io",
    }
}

fn tun() -> Result<(), String> {
    let tun = OpenOptions::new()
        .read(true)
        .write(true)
        .open("/dev/net/tun");
    tun.map(|_| ()).map_err(|error| error.to_string())
}

fn document(needs: &[Need]) -> Value {
    let need = |need: &Need| {
        json!({
            "backend": need.backend.label(),
            "needs": need.what,
            "missing": need.missing,
            "mend": need.missing.as_ref().map(|_| need.remedy),
        })
    };
    json!({ "version": 1, "needs": needs.iter().map(need).collect::<Vec<_>>() })
}

fn render(needs: &[Need]) -> String {
    let line = |need: &Need| {
        let backend = need.backend.label();
        let what = &need.what;
        match &need.missing {
            None => format!("{backend:<8} {what:<36} ok\n"),
            Some(why) => format!(
                "{backend:<8} {what:<36} missing: {why}\n{:<8} {:<36} fix it with: {}\n",
                "", "", need.remedy
            ),
        }
    };
    needs.iter().map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_missing_comes_with_its_reason_and_the_command_that_repairs_it() {
        let why = folder(Path::new("/proc/no-such-folder")).unwrap_err();
        assert!(why.starts_with("/proc/no-such-folder: "), "{why}");
        let needs = [Need {
            backend: Backend::Local,
            what: "a folder".into(),
            missing: Some(why.clone()),
            remedy: "export A=B",
        }];
        let text = render(&needs);
        assert!(
            text.contains(&why) && text.contains("fix it with: export A=B"),
            "{text}"
        );
        assert_eq!(document(&needs)["needs"][0]["missing"], why.as_str());
    }

    #[test]
    fn what_is_there_needs_no_mending() {
        let needs = [Need {
            backend: Backend::Sim,
            what: "nothing".into(),
            missing: None,
            remedy: "",
        }];
        assert!(render(&needs).starts_with("sim      nothing"));
        assert!(document(&needs)["needs"][0]["mend"].is_null());
    }
}
