//! Chore: suites around foreign tools, each judging the target from outside.
//!
//! Each is a script of its own below `conformance/suites` that exits with 0 when all is well, 1
//! when not, and 2 when this machine lacks what it needs; that is *not applicable* then, with the
//! reason. What Debian has is installed first where that is possible and wanted: by root, where apt
//! is, without [`NO_INSTALL`].

use crate::built::{self, binary};
use crate::{program, tree};
use anyhow::{Context, Result, bail};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// How a suite ended that did not fail.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Ended {
    Passed,
    /// This machine lacks something.
    NotApplicable(String),
}

/// A tool that suites need: a program or a library, and the Debian packages it comes in.
struct Tool {
    program: &'static str,
    packages: &'static [&'static str],
}

const TOOLS: [Tool; 17] = [
    Tool {
        program: "ssh",
        packages: &["openssh-client"],
    },
    // With it comes the library that the reservation suite loads.
    Tool {
        program: "iscsi-test-cu",
        packages: &["libiscsi-bin"],
    },
    Tool {
        program: "tgtd",
        packages: &["tgt"],
    },
    Tool {
        program: "qemu-img",
        packages: &["qemu-utils", "qemu-block-extra"],
    },
    Tool {
        program: "tshark",
        packages: &["tshark"],
    },
    Tool {
        program: "dig",
        packages: &["bind9-dnsutils"],
    },
    // Tests of machines with adapters look through these two.
    Tool {
        program: "ip",
        packages: &["iproute2"],
    },
    Tool {
        program: "ping",
        packages: &["iputils-ping"],
    },
    Tool {
        program: "chromium",
        packages: &["chromium"],
    },
    // The page and hostile clients are driven by it.
    Tool {
        program: "python3",
        packages: &["python3"],
    },
    Tool {
        program: "kinit",
        packages: &["krb5-user"],
    },
    // Two that have machines of other systems join the domain.
    Tool {
        program: "adcli",
        packages: &["adcli"],
    },
    Tool {
        program: "msktutil",
        packages: &["msktutil"],
    },
    Tool {
        program: "ldapsearch",
        packages: &["ldap-utils", "libsasl2-modules-gssapi-mit"],
    },
    Tool {
        program: "nmblookup",
        packages: &["samba-common-bin", "samba-dsdb-modules"],
    },
    Tool {
        program: "smbclient",
        packages: &["smbclient"],
    },
    Tool {
        program: "smbtorture",
        packages: &["samba-testsuite"],
    },
];

/// Builds what the suites run.
pub(crate) fn build() -> Result<Ended> {
    built::build().map(|()| Ended::Passed)
}

/// The switch by which nothing is installed.
pub(crate) const NO_INSTALL: &str = "--no-install";

fn may_install() -> bool {
    !std::env::args().any(|word| word == NO_INSTALL)
}

/// Installs what tests and suites look with, as far as that is possible.
pub(crate) fn install_tools() -> Result<Ended> {
    let missing: Vec<&str> = TOOLS
        .iter()
        .filter(|tool| !is_installed(tool.program))
        .flat_map(|tool| tool.packages.iter().copied())
        .collect();
    if missing.is_empty() {
        return Ok(Ended::Passed);
    }
    let names = missing.join(" ");
    if !may_install() {
        let why = format!("{NO_INSTALL} leaves out {names}");
        return Ok(Ended::NotApplicable(why));
    }
    if !is_root() || !is_installed("apt-get") {
        let why = format!("install {names} for all suites; only root can, with apt");
        return Ok(Ended::NotApplicable(why));
    }
    // A machine without a network is no fault of a change.
    if let Err(error) = apt(&["update"]) {
        let why = format!("apt cannot look for {names}: {error:#}");
        return Ok(Ended::NotApplicable(why));
    }
    if install(&missing).is_ok() {
        return Ok(Ended::Passed);
    }
    // One that cannot be had keeps nobody from the others.
    let refused = missing.into_iter().filter(|one| install(&[one]).is_err());
    let refused: Vec<&str> = refused.collect();
    if refused.is_empty() {
        return Ok(Ended::Passed);
    }
    let why = format!("apt cannot install {}", refused.join(" "));
    Ok(Ended::NotApplicable(why))
}

fn install(packages: &[&str]) -> Result<()> {
    let install = ["install", "--yes", "--no-install-recommends"];
    apt(&[&install, packages].concat())
}

fn apt(arguments: &[&str]) -> Result<()> {
    let limits = ["Acquire::Retries=1", "Acquire::http::Timeout=20"];
    let limits = ["-q", "-o", limits[0], "-o", limits[1]];
    let environment = [("DEBIAN_FRONTEND", "noninteractive")];
    program::run("apt-get", &[&limits, arguments].concat(), &environment)
}

fn is_installed(program: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let folders = std::env::split_paths(&path).chain(["/usr/sbin".into(), "/sbin".into()]);
    folders
        .map(|folder| folder.join(program))
        .any(|it| it.is_file())
}

fn is_root() -> bool {
    use std::os::unix::fs::MetadataExt;
    // The owner of this process' own folder is its effective user.
    std::fs::metadata("/proc/self").is_ok_and(|it| it.uid() == 0)
}

/// `iscsi-test-cu`, every test on every shape of unit.
pub(crate) fn foreign_tests() -> Result<Ended> {
    suite("libiscsi", &[binary("looksalive")?])
}

/// qemu-img converts, compares and measures.
pub(crate) fn images() -> Result<Ended> {
    suite("qemu-img", &[binary("looksalive")?])
}

/// Our initiator against tgt and ours.
pub(crate) fn initiator() -> Result<Ended> {
    let exercise = binary("examples/exercise")?;
    suite("initiator", &[binary("looksalive")?, exercise])
}

/// The reservation suite against ours and tgt.
pub(crate) fn reservations() -> Result<Ended> {
    suite("storage", &[binary("looksalive")?])
}

/// Machines with adapters of their own, looked at with ip and ping.
pub(crate) fn nics() -> Result<Ended> {
    suite("nics", &[binary("looksalive")?])
}

/// tshark reads what was captured of a session.
pub(crate) fn captured() -> Result<Ended> {
    suite("tshark", &[binary("looksalive")?])
}

/// Labs on containers, on a daemon of their own where there is none.
pub(crate) fn containers() -> Result<Ended> {
    suite("docker", &[binary("looksalive")?])
}

/// dig, nsupdate, nmblookup and smbtorture at the directory.
pub(crate) fn directory() -> Result<Ended> {
    suite("directory", &[binary("looksalive")?])
}

/// kinit, kvno, kpasswd, ldapsearch and others at the directory's accounts.
pub(crate) fn accounts() -> Result<Ended> {
    suite("accounts", &[binary("looksalive")?])
}

/// smbclient at the shares of virtual servers.
pub(crate) fn shares() -> Result<Ended> {
    suite("shares", &[binary("looksalive")?])
}

/// Clients that mean harm at every service of the directory.
pub(crate) fn hostile() -> Result<Ended> {
    suite("hostile", &[binary("looksalive")?])
}

/// A clustered file server before and after the end of its owner, as foreign clients see it.
pub(crate) fn end_to_end() -> Result<Ended> {
    suite("end-to-end", &[binary("looksalive")?])
}

/// Scripts as administrators write them, in PowerShell.
pub(crate) fn powershell() -> Result<Ended> {
    suite("powershell", &[binary("looksalive")?])
}

/// The page of a lab, used in a headless browser.
pub(crate) fn page() -> Result<Ended> {
    suite("page", &[binary("looksalive")?])
}

/// A cluster behind a real SSH server becomes a lab.
pub(crate) fn real_clusters() -> Result<Ended> {
    suite("real-clusters", &[binary("looksalive")?])
}

/// A lab behind a real SSH server is judged as a cluster of Windows is.
pub(crate) fn subject_windows() -> Result<Ended> {
    suite("subject-windows", &[binary("looksalive")?])
}

/// Pacemaker in namespaces is judged. It is not installed for that: its packages start a cluster.
pub(crate) fn subject_pacemaker() -> Result<Ended> {
    suite("subject-pacemaker", &[binary("looksalive")?])
}

/// Every fuzz target for ten seconds.
pub(crate) fn fuzz() -> Result<Ended> {
    script(&tree::root().join("scripts/fuzz"), &[])
}

fn suite(name: &str, arguments: &[PathBuf]) -> Result<Ended> {
    let path = tree::root().join(format!("conformance/suites/{name}.sh"));
    script(&path, arguments)
}

const CANNOT_RUN: i32 = 2;

/// Runs a script without standard input. What it says on standard error as it ends with 2 is why
/// it does not apply.
fn script(path: &Path, arguments: &[PathBuf]) -> Result<Ended> {
    let mut command = Command::new(path);
    command.args(arguments).current_dir(tree::root());
    // Samba beside ours is for people who compare, and takes minutes.
    command.env("SAMBA", "no");
    if !may_install() {
        command.env("INSTALL", "no");
    }
    command.stdin(Stdio::null()).stderr(Stdio::piped());
    let child = command.spawn();
    let child = child.with_context(|| format!("start {}", path.display()))?;
    let output = child.wait_with_output()?;
    let said = String::from_utf8_lossy(&output.stderr);
    eprint!("{said}");
    match output.status.code() {
        Some(0) => Ok(Ended::Passed),
        Some(CANNOT_RUN) => {
            let why = said.lines().last().unwrap_or("it gives no reason");
            Ok(Ended::NotApplicable(why.to_owned()))
        }
        _ => bail!("{} ended with {}", path.display(), output.status),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(text: &str) -> Result<Ended> {
        script(Path::new("/bin/sh"), &["-c".into(), text.into()])
    }

    #[test]
    fn a_script_passes_fails_or_says_why_it_does_not_apply() {
        assert_eq!(run("exit 0").unwrap(), Ended::Passed);
        let lacking = Ended::NotApplicable("no tool".to_owned());
        assert_eq!(
            run("echo x >&2; echo no tool >&2; exit 2").unwrap(),
            lacking
        );
        assert!(run("exit 1").is_err());
        assert_eq!(run("read line || exit 0; exit 1").unwrap(), Ended::Passed);
    }

    #[test]
    fn what_is_on_the_path_is_installed() {
        assert!(is_installed("sh"));
        assert!(!is_installed("no-such-program-anywhere"));
    }
}
