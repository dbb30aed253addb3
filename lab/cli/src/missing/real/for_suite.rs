//! Stubs of the parts of `real` that the commands of `suite` use.

use admin_server::access::{Folder, client};

use crate::arguments::backend::Backend;
use crate::missing::lacks;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;

fn refuse(what: &str) -> anyhow::Result<Exit> {
    output::error(&lacks(what));
    Ok(Exit::Usage)
}

pub(crate) fn allow_many_files() {}

pub(crate) fn doctor(_: Option<Backend>, _: Format) -> anyhow::Result<Exit> {
    refuse("the simulator needs nothing, but `doctor --backend`")
}

pub(crate) fn gc(format: Format, _has_ledgers: bool) -> anyhow::Result<Exit> {
    let mut removed = Vec::new();
    // The whole program may have built labs with data below the same roots.
    let has_data = |it: &Folder| it.built().exists() || it.record().exists();
    let labs = client::labs();
    for dead in labs
        .iter()
        .filter(|it| !it.is_running && !has_data(&it.folder))
    {
        std::fs::remove_dir_all(dead.folder.path())?;
        removed.push(serde_json::json!({ "uid": dead.folder.uid().as_str() }));
    }
    crate::running::last_report::collect()?;
    output::print(&match format {
        Format::Json => output::json(serde_json::json!({ "version": 1, "removed": removed }))?,
        Format::Text => format!("dead labs removed: {}\n", removed.len()),
    })?;
    Ok(Exit::Good)
}

pub(crate) fn chap(_: &Folder) -> anyhow::Result<(String, String)> {
    anyhow::bail!(lacks("an array"))
}

pub(crate) mod control {
    pub(crate) fn help() -> String {
        String::new()
    }

    pub(crate) fn send(
        _: &std::path::Path,
        _: &[lab_file::words::Field],
        _: &str,
    ) -> anyhow::Result<super::Exit> {
        super::refuse("--control")
    }
}

pub(crate) mod daemon {
    /// Does nothing: the daemon was started without a console.
    pub(crate) fn detach() -> std::io::Result<()> {
        Ok(())
    }

    pub(crate) fn terminate(daemon: u32) {
        let _ended = platform::kill_tree(daemon).output();
    }

    pub(crate) fn keep(
        _: &crate::running::up::Up,
        _: lab_file::model::Lab,
        backend: super::Backend,
    ) -> anyhow::Result<super::Exit> {
        super::refuse(backend.label())
    }
}

/// Stubs that find no kept lab, since only labs of processes and containers are kept.
pub(crate) mod kept {
    use admin_server::access::Folder;
    use admin_server::access::client::Found;

    use super::{Backend, Exit, lacks};
    use crate::running::show::Stored;
    use crate::running::up::Up;

    pub(crate) fn recognise(
        up: &Up,
        _: &lab_file::model::Lab,
        _: Backend,
    ) -> anyhow::Result<Option<Exit>> {
        anyhow::ensure!(!up.replace, lacks("--replace"));
        Ok(None)
    }

    pub(crate) use admin_server::access::client::labs;

    pub(crate) fn is_stopped(_: &Found) -> bool {
        false
    }

    pub(crate) fn stored(_: &Found) -> Option<Stored> {
        None
    }

    pub(crate) fn mention_stopped(_: Option<&str>) {}

    pub(crate) fn remove(_: &Folder) -> anyhow::Result<()> {
        anyhow::bail!(lacks("a stopped lab"))
    }
}

pub(crate) mod shell {
    use std::io;
    use std::path::Path;
    use std::process::Command;

    pub(crate) fn attempt(_: &Path, _: Option<&str>) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }

    pub(crate) fn protect(
        _: &mut Command,
        _: &Path,
        _: Option<&str>,
    ) -> anyhow::Result<Result<(), String>> {
        Ok(Err(
            "only the program for Linux, also in WSL 2, can prevent that".to_owned(),
        ))
    }

    /// Limits the shell to the cluster's cmdlets; the rest of it is the real computer's.
    pub(crate) fn prepare(shell: &mut Command, _: &Path) -> anyhow::Result<()> {
        shell.env("LOOKSALIVE_CLUSTER_ONLY", "1");
        // Ctrl-C is for the shell.
        Ok(ctrlc::set_handler(|| {})?)
    }

    /// Runs the shell and exits with its code, or returns why it cannot.
    pub(crate) fn exec(shell: &mut Command) -> io::Error {
        match shell.status() {
            Ok(status) => std::process::exit(status.code().unwrap_or(1)),
            Err(error) => error,
        }
    }
}

pub(crate) mod conformance {
    use std::sync::Arc;
    use std::time::Duration;

    use clap::Args;
    use conformance::{Factory, ListedCase};

    use super::{Backend, Exit, lacks, refuse};
    use crate::suite::conformance::Run;
    use crate::suite::subject::Kind;

    #[derive(Debug, Args)]
    pub(crate) struct Flags {}

    /// Returns whether a conformance run tests a resource DLL or a disk array.
    pub(crate) fn applies(run: &Run) -> bool {
        run.suite.names(Kind::Dll) || run.suite.names(Kind::Storage)
    }

    pub(crate) fn run(_: &Run) -> anyhow::Result<Exit> {
        refuse(
            "a subject other than `sim`, `local` or a subject file, such as a disk array or a DLL,",
        )
    }

    pub(crate) fn list(_: Option<&str>) -> Vec<ListedCase> {
        Vec::new()
    }

    /// Reduces an address to its scheme, because the rest may hold a CHAP secret.
    pub(crate) fn without_secret(filter: &str) -> &str {
        filter
            .split_once("://")
            .map_or(filter, |(scheme, _)| scheme)
    }

    pub(crate) fn labs(backend: Backend, _: Duration, _: u32) -> anyhow::Result<Arc<dyn Factory>> {
        anyhow::bail!(lacks(&format!("the subject `{}`", backend.label())))
    }
}
