//! Says what `up` is about to do, or would do without `--dry-run`.

use lab_file::model::Lab;
use serde::Serialize;

use crate::terminal::exit::Exit;

/// The most changes that are listed as text.
const LINES_MAX: usize = 20;

/// What becomes of a lab.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(not(live), allow(dead_code, reason = "only Linux keeps labs"))]
pub(crate) enum Outcome {
    /// There is none of this name yet.
    Build,
    /// It is as its file says.
    Keep,
    Update,
    /// It has changes that need `--replace`.
    Refuse,
    Replace,
}

/// The output of `up --dry-run`.
#[derive(Debug, Serialize)]
pub(crate) struct Preview {
    version: u32,
    lab: String,
    outcome: Outcome,
    /// The changes to be applied, or those that cannot be.
    pub(crate) changes: Vec<String>,
    /// The machines that get a container of another image.
    pub(crate) replaced: Vec<String>,
}

impl Preview {
    pub(crate) fn of(lab: &Lab, outcome: Outcome) -> Self {
        Self {
            version: 1,
            lab: lab.name.clone(),
            outcome,
            changes: Vec::new(),
            replaced: Vec::new(),
        }
    }

    pub(crate) fn exit(&self) -> Exit {
        match self.outcome {
            Outcome::Refuse => Exit::Usage,
            _ => Exit::Good,
        }
    }

    pub(crate) fn text(&self, is_dry_run: bool) -> String {
        let name = &self.lab;
        let shown = self.changes.iter().take(LINES_MAX);
        let mut list: String = shown.flat_map(|it| ["  ", it, "\n"]).collect();
        if let more @ 1.. = self.changes.len().saturating_sub(LINES_MAX) {
            list += &format!("  and {more} more\n");
        }
        let will = if is_dry_run { "would" } else { "will" };
        match self.outcome {
            Outcome::Build => format!("{name} {will} be built\n"),
            Outcome::Keep => format!("{name} is as its file says; nothing {will} change\n"),
            Outcome::Replace => format!(
                "{name} {will} be built anew, and the old one then deleted with its data and \
                 snapshots\n"
            ),
            Outcome::Refuse => format!(
                "{name} exists, and these changes cannot be applied to it:\n{list}\
                 --replace builds it anew and deletes its data, --twin builds a second lab, and \
                 `looksalive start {name}` keeps it as it is\n"
            ),
            Outcome::Update => {
                let loss = (!self.replaced.is_empty()).then(|| {
                    format!(
                        "The container of {} {will} be replaced, and lose its files outside disks, \
                         binds and volumes.\n",
                        self.replaced.join(", ")
                    )
                });
                format!(
                    "{name} has changed:\n{list}All its machines {will} be restarted. Disks, the \
                     cluster database and snapshots stay.\n{}The state before {will} be the \
                     snapshot `before-update`.\n",
                    loss.unwrap_or_default()
                )
            }
        }
    }
}
