//! Reads the variables of a machine's `env-files`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Read;
use std::path::Path;

use lab_file::model::Lab;
use lab_plan::{Machine, Plan};

use crate::kept::Record;
use crate::{LabFolder, binds};

/// The largest file. A command's whole environment has to fit into one variable of 128 KiB.
const BYTES_MAX: usize = 64 << 10;

/// Returns the variables in all `env-files` of a lab, to find the secrets among them. A file or a
/// line that cannot be read has none, and is reported when the lab is built.
#[must_use]
pub fn variables_in_files(lab: &Lab) -> Vec<(String, String)> {
    let paths = lab
        .nodes
        .iter()
        .flat_map(|it| &it.software.environment_files);
    let paths = BTreeSet::from_iter(paths).into_iter();
    let paths = paths.map(|it| binds::absolute(it, lab.file_directory.as_deref()));
    // A pipe can be read only once.
    let texts = paths
        .filter(|it| it.is_file())
        .filter_map(|it| read(&it).ok());
    let variables = |text: String| Vec::from_iter(text.lines().map(str::trim).filter_map(variable));
    texts.flat_map(variables).collect()
}

/// Returns the variables that the machines of a running or kept lab have got, to find the secrets
/// among them. Damage is reported by the commands that need the damaged file.
#[must_use]
pub fn variables_of_machines(folder: &LabFolder) -> Vec<(String, String)> {
    let record = Record::read(folder).ok().flatten();
    let kept = record
        .into_iter()
        .flat_map(|it| it.environments.into_values());
    let machines = std::fs::read_dir(folder.node("")).into_iter().flatten();
    let launches = machines.filter_map(|entry| {
        let name = entry.ok()?.file_name();
        folder.launch(name.to_str()?, Vec::new()).ok()
    });
    let running = launches.map(|it| it.environment);
    let given = kept.chain(running).flatten();
    given.chain(inherited(folder).unwrap_or_default()).collect()
}

/// Returns the variables that programs inherit from the daemon of a lab; `None` if none runs.
fn inherited(folder: &LabFolder) -> Option<Vec<(String, String)>> {
    let lock = crate::client::is_kept(folder).then(|| folder.lock())?;
    let daemon: u32 = std::fs::read_to_string(lock).ok()?.trim().parse().ok()?;
    let bytes = std::fs::read(format!("/proc/{daemon}/environ")).ok()?;
    let text = String::from_utf8_lossy(&bytes);
    let pairs = text.split('\0').filter_map(|it| it.split_once('='));
    let owned = |(name, value): (&str, &str)| (name.to_owned(), value.to_owned());
    Some(pairs.map(owned).collect())
}

/// Returns the variables of a machine: those of its files, overridden by its `env`.
pub(crate) fn environment(
    plan: &Plan,
    machine: &Machine,
) -> Result<BTreeMap<String, String>, String> {
    let mut all = BTreeMap::new();
    for path in &machine.software.environment_files {
        let path = binds::absolute(path, plan.programs.file_directory.as_deref());
        let shown = path.display();
        let text = read(&path)?;
        for (number, line) in (1..).zip(text.lines().map(str::trim)) {
            if !line.is_empty() && !line.starts_with('#') {
                let invalid = || {
                    format!(
                        "{shown}:{number}:1: write `NAME=VALUE` on one line; `LOOKSALIVE` names \
                        are reserved"
                    )
                };
                all.extend([variable(line).ok_or_else(invalid)?]);
            }
        }
    }
    all.extend(machine.software.environment.clone());
    Ok(all)
}

fn read(path: &Path) -> Result<String, String> {
    let shown = path.display();
    let mut bytes = Vec::new();
    let read =
        File::open(path).and_then(|it| it.take(BYTES_MAX as u64 + 1).read_to_end(&mut bytes));
    if read.map_err(|why| format!("`env-files`: cannot read {shown}: {why}"))? > BYTES_MAX {
        return Err(format!(
            "`env-files`: {shown} is larger than {} KiB",
            BYTES_MAX >> 10
        ));
    }
    let text = encoding::decode(&bytes).map_err(|why| format!("`env-files`: {shown}: {why}"))?;
    Ok(text.to_string())
}

fn variable(line: &str) -> Option<(String, String)> {
    let (name, value) = line
        .strip_prefix("export ")
        .unwrap_or(line)
        .split_once('=')?;
    let name = name.trim();
    let quoted = value.trim();
    let value = match quoted.chars().next() {
        Some('\'') => quoted[1..].split_once('\'')?.0.to_owned(),
        Some('"') => quoted[1..]
            .rsplit_once('"')?
            .0
            .replace("\\\"", "\"")
            .replace("\\n", "\n"),
        _ => value.split(" #").next()?.trim().to_owned(),
    };
    let is_valid =
        !name.is_empty() && !name.contains(char::is_whitespace) && !name.starts_with("LOOKSALIVE");
    (is_valid && !line.contains('\0')).then(|| (name.to_owned(), value))
}

#[test]
fn values_may_be_quoted_and_commented() {
    for (line, value) in [
        ("A=b c # d", "b c"),
        ("export A = 'b # c' # d", "b # c"),
        (r#"A="b\"c""#, "b\"c"),
        ("A=b=#c", "b=#c"),
        ("A=", ""),
    ] {
        assert_eq!(variable(line), Some(("A".to_owned(), value.to_owned())));
    }
    for line in ["A", "A: b", "A='b", "=b", "LOOKSALIVE_NODE=b"] {
        assert_eq!(variable(line), None);
    }
}
