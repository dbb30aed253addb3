//! Shows the progress of long work on a terminal.

use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};

/// How long work runs before its progress is shown.
const SILENCE: Duration = Duration::from_secs(1);

/// Returns a line of standard error that shows its last message until it is dropped. Without a
/// terminal it is hidden.
pub(crate) fn status_line() -> ProgressBar {
    let style = ProgressStyle::with_template("{msg}").expect("the template is valid");
    ProgressBar::no_length().with_style(style)
}

/// Runs `work` and shows its progress. `work` gets a callback, to which it reports its current
/// task, how many items are done, and how many there are.
pub(crate) fn with_progress<T>(work: impl FnOnce(::audit::Progress<'_>) -> T) -> T {
    let line = status_line();
    work(&|what, done, all| {
        if line.elapsed() > SILENCE {
            line.set_message(format!("{what}: {done} of {all}"));
        }
    })
}
