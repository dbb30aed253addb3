//! Names the action of a step in a report.

use lab_file::model::{Action, Ending, Step};

/// Formats a step's action, without `do:`, with the error that the action is expected to end with.
/// The key for a role is spelled as the step spells it.
pub(super) fn action_text(step: &Step, action: &Action, ending: Ending) -> String {
    let key = if step.text.contains("role:") {
        "role"
    } else {
        "group"
    };
    lab_file::write::action_words(action, ending, key)
}
