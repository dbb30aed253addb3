//! The bind mounts through which a machine sees files and directories of this computer.

use std::path::{Path, PathBuf};

use lab_plan::{Machine, Plan};

pub(crate) use rhs::launch::mounts::Bind;

use crate::live::resolver;
use crate::{LabFolder, mounts};

/// Returns the bind mounts of a machine, whether or not it is a cluster member, in mount order.
/// Their sources have to exist before the machines are created. Of several binds on one target,
/// that of a clustered disk wins over one from the lab file, which wins over that of a resolver
/// file such as `/etc/hosts`.
pub(crate) fn of(plan: &Plan, machine: &Machine, lab: &LabFolder) -> Vec<Bind> {
    let mut binds = mounts::binds(plan, lab, &machine.name);
    binds.extend(of_lab_file(plan, machine));
    binds.extend(mounts::own::binds(plan, machine, lab));
    binds.extend(resolver::binds(lab, &machine.name));
    binds.sort_by(|one, other| one.target.cmp(&other.target));
    binds.dedup_by(|later, first| later.target == first.target);
    binds
}

/// Iterates over the machine's `binds` in the lab file, with absolute sources.
pub(crate) fn of_lab_file(plan: &Plan, machine: &Machine) -> impl Iterator<Item = Bind> {
    machine.software.binds.iter().map(|it| Bind {
        source: absolute(&it.source, plan.programs.file_directory.as_deref()),
        target: it.target.clone(),
        read_only: it.read_only,
    })
}

/// Resolves a path of the lab file, which may be relative to it or begin with `~`.
pub(crate) fn absolute(source: &Path, file_directory: Option<&Path>) -> PathBuf {
    let below_home = source.strip_prefix("~").ok().zip(std::env::home_dir());
    let path = match below_home {
        Some((rest, home)) => home.join(rest),
        None => file_directory.unwrap_or(Path::new(".")).join(source),
    };
    path.canonicalize().unwrap_or(path)
}
