//! Shows the progress of long work on a terminal.

use std::io::{self, IsTerminal};
use std::time::{Duration, Instant};

use crate::terminal::output;

/// How long work runs before its progress is shown.
const SILENCE: Duration = Duration::from_secs(1);

/// Runs `work` and shows its progress. `work` gets a callback, to which it reports its current
/// task, how many items are done, and how many there are.
pub(crate) fn with_progress<T>(work: impl FnOnce(::audit::Progress<'_>) -> T) -> T {
    let start = Instant::now();
    let show = |line: &str| {
        if start.elapsed() > SILENCE && io::stderr().is_terminal() {
            output::error_text(&format!("\r{line:60}\r"));
        }
    };
    let result = work(&|what, done, all| show(&format!("{what}: {done} of {all}")));
    show("");
    result
}
