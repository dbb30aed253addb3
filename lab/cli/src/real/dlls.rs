//! Checks the resource DLLs of a lab, and builds the tools that load them before the lab starts.

use std::path::PathBuf;

use base::restype::Dll;
use lab_file::Position;
use lab_file::model::Lab;
use resdll::{Tools, Width};

use crate::arguments::backend::Backend;
use crate::running::pwsh::module::caches;

/// Returns the user's cache directory.
pub(super) fn cache() -> anyhow::Result<PathBuf> {
    caches(|name| std::env::var_os(name))
}

/// Returns why DLLs of a lab cannot be loaded, each with its position in the lab file.
pub(crate) fn unloadable(lab: &Lab, backend: Backend) -> Vec<(Position, String)> {
    let problems = lab
        .dlls()
        .map(|(it, dll)| (it.position, inspect(lab, dll, backend.machines())));
    problems
        .filter_map(|(at, found)| Some((at, found.err()?)))
        .collect()
}

/// Returns warnings about the DLLs of a valid lab, a line for each.
pub(super) fn advice(lab: &Lab, backend: Backend) -> Vec<String> {
    let mut lines = Vec::new();
    for (_, dll) in lab.dlls() {
        lines.extend(match inspect(lab, dll, backend.machines()) {
            Err(why) => Some(why),
            Ok(_) if backend == Backend::Sim => None,
            Ok(width) => resdll::is_installed(width)
                .err()
                .map(|why| format!("{}: {why}; `looksalive doctor` has the fix", dll.path)),
        });
    }
    lines.extend(only_shown(lab));
    lines
}

/// Returns warnings about DLLs whose file is beside the lab file, but which are not loaded, because
/// the lab gives only their name and not a path.
fn only_shown(lab: &Lab) -> impl Iterator<Item = String> {
    let types = lab.cluster.resource_types.iter();
    let names = types.filter(|it| it.program.is_none()).map(|it| &it.dll);
    names.filter(|it| file(lab, it).is_file()).map(|name| {
        format!("{name} is only shown, and its resources are models; `dll: ./{name}` loads it")
    })
}

/// Builds the tools that load the DLLs. This is done before the lab starts, so that the build does
/// not count against a timeout of the cluster.
pub(super) fn prepare(
    lab: &Lab,
    backend: lab_live::Backend,
    progress: fn(&str),
) -> anyhow::Result<()> {
    only_shown(lab).for_each(|it| progress(&format!("warning: {it}")));
    let widths = lab.dlls().map(|(_, dll)| inspect(lab, dll, Some(backend)));
    let widths: Result<Vec<Width>, String> = widths.collect();
    for width in widths.map_err(anyhow::Error::msg)? {
        Tools::prepare(&cache()?, width, progress)?;
    }
    Ok(())
}

fn inspect(lab: &Lab, dll: Dll<'_>, backend: Option<lab_live::Backend>) -> Result<Width, String> {
    let mut members = lab.cluster.members.iter().filter_map(|it| lab.node(it));
    if backend == Some(lab_live::Backend::Docker) || members.any(|it| it.software.user.is_some()) {
        return Err(format!(
            "{} is loaded only on backend `local`, by nodes without `user`",
            dll.path
        ));
    }
    if let Some(setup) = dll.setup.map(|it| file(lab, it)).filter(|it| !it.is_file()) {
        return Err(format!("there is no file {} for `setup`", setup.display()));
    }
    resdll::inspect(&file(lab, dll.path))
}

fn file(lab: &Lab, path: &str) -> PathBuf {
    let beside = lab.file_directory.clone().unwrap_or_default();
    beside.join(path).components().collect()
}
