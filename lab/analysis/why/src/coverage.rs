//! Says how much of the logs was understood. That nothing has failed can be said only of rows that
//! were.

use logs::{File, Logs};

use crate::{Certainty, Incident};

/// The maximum number of rows that are quoted, and of the bytes of each.
const QUOTED_MAX: usize = 4;
const TEXT_MAX: usize = 300;

/// Returns the files that are logs, or all if none has the form of one.
fn files(logs: &Logs) -> Vec<&File> {
    let mut files = Vec::from_iter(&logs.files);
    if files.iter().any(|it| it.other_text < it.rows) {
        files.retain(|it| it.other_text < it.rows);
    }
    files
}

/// Returns the rows that were understood or call themselves information, and all rows.
fn counts(logs: &Logs) -> (u64, u64) {
    let add = |(known, all), it: &File| (known + it.rows - it.doubtful, all + it.rows);
    files(logs).into_iter().fold((0, 0), add)
}

/// Returns whether more than half of the rows may report a failure that was not recognised.
pub(crate) fn is_mostly_unread(logs: &Logs) -> bool {
    let (known, all) = counts(logs);
    known * 2 < all
}

/// Returns the sentence that stands in place of "no row shows a failure".
pub(crate) fn admission(logs: &Logs) -> String {
    let (known, all) = counts(logs);
    format!("Only {known} of {all} rows could be understood, too few to say that nothing failed")
}

/// Marks the incidents without a failure if little was understood, and quotes the rows that look
/// worst in the first of them.
pub(crate) fn admit(logs: &Logs, incidents: &mut [Incident]) {
    let is_open = |it: &Incident| !it.class.is_failure() && it.certainty == Certainty::Unknown;
    if !is_mostly_unread(logs) || !incidents.iter().all(is_open) {
        return;
    }
    incidents
        .iter_mut()
        .for_each(|it| it.is_mostly_unread = true);
    let Some(first) = incidents.first_mut() else {
        return;
    };
    let rows = files(logs).into_iter();
    let rows = rows.flat_map(|file| file.worst.iter().map(move |row| (&file.name, row)));
    let is_quoted = |text: &str| {
        let start = text[..text.floor_char_boundary(40)].trim_end_matches('.');
        [&first.summary]
            .into_iter()
            .chain(&first.details)
            .any(|it| it.contains(start))
    };
    let rows = rows
        .filter(|(_, (_, text))| !is_quoted(text))
        .take(QUOTED_MAX);
    let quoted = Vec::from_iter(rows.map(|(file, (line, text))| {
        format!(
            "Not understood, {file}:{line}: {}",
            &text[..text.floor_char_boundary(TEXT_MAX)]
        )
    }));
    first.details.extend(quoted);
}
