//! Standard output and error. A closed pipe is not an error: the outcome of the command is in its
//! exit code.

pub(crate) mod files;
mod origin;
pub(crate) mod secrets;

use std::borrow::Cow;
use std::io::{self, IsTerminal, Write};

use terminal_size::{Height, Width, terminal_size_of};

/// Writes to standard output.
///
/// # Errors
/// When standard output cannot be written for another reason than a closed pipe.
pub(crate) fn print(text: &str) -> io::Result<()> {
    ignore_closed_pipe(print_while_read(text))
}

/// Writes like [`print()`], for an endless output: a closed pipe is an error.
pub(crate) fn print_while_read(text: &str) -> io::Result<()> {
    let mut stdout = io::stdout().lock();
    stdout.write_all(secrets::hide(text).as_bytes())?;
    stdout.flush()
}

/// Writes text for people like [`print()`], fitted to the terminal. A pipe gets whole lines.
pub(crate) fn print_text(text: &str) -> io::Result<()> {
    print(&fitted(text, terminal_size_of(io::stdout())))
}

fn fitted(text: &str, terminal: Option<(Width, Height)>) -> Cow<'_, str> {
    terminal.map_or(text.into(), |(width, _)| {
        // A secret that is broken over two lines would not be found later.
        crate::terminal::wrapping::wrap(&secrets::hide(text), width.0.into()).into()
    })
}

/// Formats a value as indented JSON with sorted keys and a line end.
///
/// # Errors
/// It cannot be serialised.
#[cfg(feature = "suite")]
pub(crate) fn json(value: impl serde::Serialize) -> serde_json::Result<String> {
    Ok(format!("{:#}\n", serde_json::to_value(value)?))
}

/// Prints one event of a server on one line. A closed pipe does not stop the server.
#[cfg(live)]
pub(crate) fn json_line(document: &serde_json::Value) {
    let _gone = print(&format!("{document}\n"));
}

/// Writes text to standard error as it is.
pub(crate) fn error_text(text: &str) {
    // An error here could not be reported anywhere.
    let _ = io::stderr()
        .lock()
        .write_all(secrets::hide(text).as_bytes());
}

/// Says on standard error that a lab file was upgraded as it was loaded, if it was.
pub(crate) fn upgrade_note(checked: &lab_file::Checked) {
    if let Some(note) = checked.upgrade_note() {
        error(&format!("warning: {note}"));
    }
}

/// Writes the errors and warnings of a lab file to standard error.
pub(crate) fn diagnostics(checked: &lab_file::Checked) {
    upgrade_note(checked);
    let width = terminal_size_of(io::stderr()).map(|(width, _)| width.0.into());
    error_text(&lab_file::render::render_fitted(
        checked,
        colour_on_error(),
        width,
    ));
    if checked.corrected().is_some() {
        let name = checked.source.name();
        error(&format!(
            "`looksalive check --fix {name}` makes the changes marked `fix`"
        ));
    }
}

/// Writes a message of the program to standard error.
pub(crate) fn error(message: &str) {
    error_text(&fitted(
        &format!("looksalive: {message}\n"),
        terminal_size_of(io::stderr()),
    ));
}

/// Returns whether standard error may be coloured: it is a terminal, and `NO_COLOR` is not set
/// (no-color.org).
pub(crate) fn colour_on_error() -> bool {
    io::stderr().is_terminal() && is_colour_wanted()
}

/// Returns whether standard output may be coloured.
pub(crate) fn colour() -> bool {
    io::stdout().is_terminal() && is_colour_wanted()
}

/// Returns the columns of the terminal on standard output; without one, `COLUMNS` or 100.
#[cfg(feature = "suite")]
pub(crate) fn width() -> usize {
    let own = terminal_size_of(io::stdout()).map(|(Width(columns), _)| columns);
    own.or_else(|| std::env::var("COLUMNS").ok()?.parse().ok())
        .map_or(100, usize::from)
}

fn is_colour_wanted() -> bool {
    let no_color = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
    let dumb = std::env::var_os("TERM").is_some_and(|value| value == "dumb");
    !no_color && !dumb && platform::enable_colours()
}

fn ignore_closed_pipe(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        other => other,
    }
}
