//! Shows the progress of long work on a terminal.

use std::io::{self, IsTerminal};
use std::time::{Duration, Instant};

use crate::output;

/// How long work runs before its progress is shown.
const SILENCE: Duration = Duration::from_secs(1);

/// Runs `work`, which reports what it does, how much of it is done, and how much there is.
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
