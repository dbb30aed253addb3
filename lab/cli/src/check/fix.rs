//! `looksalive check --fix`: corrects the errors of a lab file, and rewrites one of an old
//! format (`lab: N`) in today's. The *parts* of a lab are its file and those that it includes.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs;
use std::io::Cursor;
use std::path::{Path, PathBuf};

use anyhow::Context;
use encoding::CodePage;
use lab_file::{Checked, Fix, Unfixable};

use crate::arguments::built_in;
use crate::terminal::output;
use crate::terminal::output::files::{self, Replaces};

/// The most rounds of corrections. One error can hide another.
const ROUNDS_MAX: usize = 20;

/// Why a lab was left as it is.
pub(super) struct Refusal {
    pub(super) why: String,
    /// The changes that it needs, on one line, because a hint cannot have several.
    pub(super) changes: String,
}

/// Corrects these files, upgrades those that are valid then, and returns those that had to be left
/// as they are.
pub(super) fn all(paths: &[PathBuf]) -> anyhow::Result<BTreeMap<&PathBuf, Refusal>> {
    let load = |path: &Path| lab_file::check_path(path).ok().filter(Checked::is_good);
    let files = paths
        .iter()
        .filter_map(|it| Some((it, built_in::file_of(it)?)));
    let mut files = Vec::from_iter(files.filter(|(_, path)| path.is_file()));
    files.iter().try_for_each(|(_, path)| correct(path))?;
    // A lab goes before those that include it, while they still have its version. Each is loaded
    // again at its turn, because the fixes before it may have changed what it includes.
    if files.len() > 1 {
        files.sort_by_cached_key(|(_, path)| Some(load(path)?.lab?.included.len()));
    }
    let mut refusals = BTreeMap::new();
    for (given, path) in files {
        if let Some(checked) = load(&path) {
            refusals.extend(fix(&path, &checked)?.map(|it| (given, it)));
        }
    }
    Ok(refusals)
}

/// Applies the edits that the errors of a file carry. A file that cannot be read is reported later.
fn correct(path: &Path) -> anyhow::Result<()> {
    let Ok(mut checked) = lab_file::check_path(path) else {
        return Ok(());
    };
    let name = path.display().to_string();
    let mut changes = Vec::new();
    let mut new = None;
    for _ in 0..ROUNDS_MAX {
        let Some(round) = checked.corrected() else {
            break;
        };
        checked = lab_file::check_at(&name, path, round.text.as_bytes());
        changes.extend(round.changes);
        new = Some(round.text);
    }
    if let Some(text) = new {
        let old = fs::read(path).with_context(|| format!("cannot read {name}"))?;
        let bytes = Cursor::new(encoding::encode_like(&text, &old));
        files::copy(path, Replaces::Anything, bytes)?;
        output::error(&format!("{name} is corrected:\n  {}", changes.join("\n  ")));
    }
    Ok(())
}

/// Upgrades all files of a lab, or else none.
fn fix(path: &Path, checked: &Checked) -> anyhow::Result<Option<Refusal>> {
    let fixes = checked.fixes();
    let mut contents = Vec::new();
    for Fix { file, text, .. } in &fixes {
        let part = Path::new(file);
        let why = match (text, other_user(part, path, checked)) {
            (Ok(text), None) => {
                let old = fs::read(part).with_context(|| format!("cannot read {file}"))?;
                files::check(part, Replaces::Anything)?;
                contents.push(encoding::encode_like(text, &old));
                continue;
            }
            (_, Some(other)) => format!(
                "{} uses it too; copy it for this lab, or edit it for both",
                other.display()
            ),
            (Err(Unfixable::Layout), _) => {
                "its layout would be lost; make these changes by hand".to_owned()
            }
            (Err(Unfixable::Variable(at)), _) => format!(
                "the changes depend on the variable in line {}; make those that fit its values by \
                 hand, as \"Old lab files\" in the manual says",
                at.line
            ),
        };
        let changes = fixes.iter().flat_map(|it| {
            it.changes
                .iter()
                .map(|change| format!("{}, {change}", it.file))
        });
        return Ok(Some(Refusal {
            why: format!("nothing is upgraded: {file} is left as it is, because {why}"),
            changes: Vec::from_iter(changes).join("; "),
        }));
    }
    // The version comes last, so that an interrupted fix leaves a lab that means the same.
    for (Fix { file, changes, .. }, bytes) in fixes.iter().zip(contents) {
        files::copy(file.as_ref(), Replaces::Anything, Cursor::new(bytes))?;
        output::error(&format!("{file} is upgraded:\n  {}", changes.join("\n  ")));
    }
    Ok(None)
}

/// Finds a file beside a lab or its part that includes the part too, and would change with it. A
/// lab of the same old version would not, because it gets the same upgrade.
fn other_user(part: &Path, lab: &Path, checked: &Checked) -> Option<PathBuf> {
    let name = part.file_name()?.to_str()?;
    let included = checked
        .lab
        .iter()
        .flat_map(|it| &it.included)
        .map(Path::new);
    let own = BTreeSet::from_iter(included.chain([lab]).flat_map(fs::canonicalize));
    let folders = [part, lab].into_iter().flat_map(std::path::absolute);
    let entries = folders
        .filter_map(|it| fs::read_dir(it.parent()?).ok())
        .flatten();
    let mut others = entries.flatten().map(|it| it.path()).filter(|it| {
        let is_yaml = matches!(it.extension().and_then(OsStr::to_str), Some("yaml" | "yml"));
        is_yaml && it.is_file() && it.canonicalize().is_ok_and(|it| !own.contains(&it))
    });
    let is_alike = |it: &Checked| {
        it.own_old_version()
            .is_some_and(|it| Some(it) == checked.own_old_version())
    };
    // By its text, because a part of a lab cannot be loaded alone.
    others.find(|other| {
        let text = |bytes: &[u8]| CodePage::default().decode(bytes).into_owned();
        let includes = |it: &[u8]| text(it).lines().any(|it| names(it, name));
        fs::read(other).is_ok_and(|it| includes(&it))
            && !lab_file::check_path(other).is_ok_and(|it| is_alike(&it))
    })
}

/// Returns whether a line has a file's name as a word of its own, outside a comment.
fn names(line: &str, file: &str) -> bool {
    let line = line.split('#').next().unwrap_or_default();
    line.match_indices(file)
        .any(|(at, _)| !line[..at].ends_with(|it: char| it.is_alphanumeric() || "-_.".contains(it)))
}
