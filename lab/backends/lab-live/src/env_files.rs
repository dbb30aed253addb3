//! Reads the variables of a machine's `env-files`.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read;

use lab_file::secrets::{Masks, is_secret, redacted};
use lab_plan::{Machine, Plan};

use crate::binds;

/// The largest file. A command's whole environment has to fit into one variable of 128 KiB.
const BYTES_MAX: usize = 64 << 10;

/// Returns the secrets that the programs of a lab get from outside its file: from `env-files`, and
/// from the environment of this process. An unreadable file has none, and ends the lab's set-up.
#[must_use]
pub fn secrets_outside(plan: &Plan, text: &str) -> Masks {
    let files = crate::every_machine(plan)
        .filter_map(|it| environment(plan, it).ok())
        .flatten();
    let own = std::env::vars_os().filter(|it| it.0 != "PWD" && it.0 != "OLDPWD");
    let own = own.filter_map(|it| it.0.into_string().ok().zip(it.1.into_string().ok()));
    let secret = Vec::from_iter(files.chain(own).filter(|it| is_secret(&it.0)));
    let mut masks = Masks::default();
    masks.add(secret.iter().map(|it| it.1.as_str()), &redacted(text).text);
    masks
}

/// Returns the variables of a machine: those of its files, overridden by its `env`.
pub(crate) fn environment(
    plan: &Plan,
    machine: &Machine,
) -> Result<BTreeMap<String, String>, String> {
    let mut all = BTreeMap::new();
    for path in &machine.software.environment_files {
        let (path, mut bytes) = (
            binds::absolute(path, plan.programs.file_directory.as_deref()),
            Vec::new(),
        );
        let shown = path.display();
        let read =
            File::open(&path).and_then(|it| it.take(BYTES_MAX as u64 + 1).read_to_end(&mut bytes));
        if read.map_err(|why| format!("`env-files`: cannot read {shown}: {why}"))? > BYTES_MAX {
            return Err(format!(
                "`env-files`: {shown} is larger than {} KiB",
                BYTES_MAX >> 10
            ));
        }
        let text =
            encoding::decode(&bytes).map_err(|why| format!("`env-files`: {shown}: {why}"))?;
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

fn variable(line: &str) -> Option<(String, String)> {
    let (name, value) = line
        .strip_prefix("export ")
        .unwrap_or(line)
        .split_once('=')?;
    let (name, quoted) = (name.trim(), value.trim());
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
