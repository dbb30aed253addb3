//! Shows the progress of long work on a terminal.

use std::sync::LazyLock;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressStyle};

/// How long a command runs before its progress is shown, and between two updates of its duration.
const SILENCE: Duration = Duration::from_secs(1);

/// When the first task began. All tasks share this clock, because many short ones take long too.
static STARTED: LazyLock<Instant> = LazyLock::new(Instant::now);

/// Returns a line of standard error that shows its last message until it is dropped. Without a
/// terminal it is hidden.
pub(crate) fn status_line() -> ProgressBar {
    let style = ProgressStyle::with_template("{msg}{prefix}").expect("the template is valid");
    ProgressBar::no_length().with_style(style)
}

/// Runs `work`, which prints nothing, and shows its task and how long the command has taken.
pub(crate) fn during<T>(task: &'static str, work: impl FnOnce() -> T) -> T {
    with_line(task, |_| work())
}

/// Runs `work` like [`during`]. It gets a callback, to which it reports its current task, how many
/// items are done, and how many there are.
#[cfg(feature = "suite")]
pub(crate) fn with_progress<T>(
    task: &'static str,
    work: impl FnOnce(::audit::Progress<'_>) -> T,
) -> T {
    with_line(task, |line| {
        work(&|what, done, all| {
            if STARTED.elapsed() > SILENCE {
                line.set_message(format!("{what}: {done} of {all}"));
            }
        })
    })
}

/// Runs `work` like [`during`]. It gets the line, which it has to suspend while it prints.
pub(crate) fn with_line<T>(task: &'static str, work: impl FnOnce(&ProgressBar) -> T) -> T {
    let line = &status_line().with_message(task);
    if line.is_hidden() {
        return work(line);
    }
    let mut wait = SILENCE.saturating_sub(STARTED.elapsed());
    thread::scope(|scope| {
        // The ticks of indicatif would also draw work that ends at once.
        let (_is_working, end) = mpsc::channel::<()>();
        // Without a thread, the work is only not shown.
        let _clock = thread::Builder::new().spawn_scoped(scope, move || {
            while end.recv_timeout(wait) == Err(RecvTimeoutError::Timeout) {
                line.set_prefix(format!(" ({} s)", STARTED.elapsed().as_secs()));
                wait = SILENCE;
            }
        });
        work(line)
    })
}
