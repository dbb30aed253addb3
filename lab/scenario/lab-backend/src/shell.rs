//! Shell commands on the machines of a lab. They run in the background while time passes.

use std::time::Duration;

use base::Timestamp;
use lab_environment::net::Station;

/// Bytes of a command's output that are kept for messages.
pub const MESSAGE_BYTES: usize = 4_096;
/// Lines of each stream that a message shows.
const MESSAGE_LINES: usize = 20;

/// Runs commands on machines.
pub trait Shell {
    /// Starts a command and returns at once. The command always finishes, at the latest soon after
    /// its timeout, and the backend then reports an observable change.
    fn start(&mut self, machine: Station, command: Command) -> CommandId;

    /// Takes the result of a command, with the time at which it finished; `None` if it has not
    /// finished.
    fn result(&mut self, id: CommandId) -> Option<(Timestamp, Finished)>;

    /// Kills a command whose result is not needed.
    fn cancel(&mut self, id: CommandId);
}

/// Identifies a command that was started.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct CommandId(pub u64);

/// A command line for `sh -c`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Command {
    /// The command line.
    pub line: String,
    /// The wall-clock time after which it is killed with all its descendants.
    pub timeout: Duration,
    /// The most bytes of its standard output that are kept, counted from the end.
    pub output_max: usize,
}

/// The way in which a command ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum End {
    /// It exited with this code; as in shells, 128 plus the signal's number if a signal ended it.
    Exited(i32),
    /// It was killed at this timeout.
    TimedOut(Duration),
    /// It could not be started, for this reason.
    NotStarted(String),
    /// The processes of its machine were killed, or the machine is gone.
    Interrupted,
}

/// The result of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finished {
    /// How it ended.
    pub end: End,
    /// The end of its standard output.
    pub stdout: String,
    /// The end of its standard error.
    pub stderr: String,
    /// The standard output was too long, or a background process still had it open.
    pub is_cut_off: bool,
}

impl Finished {
    /// Creates a result without output.
    #[must_use]
    pub fn silent(end: End) -> Self {
        Self {
            end,
            stdout: String::new(),
            stderr: String::new(),
            is_cut_off: false,
        }
    }

    /// Returns whether the command has exited with 0.
    pub fn is_success(&self) -> bool {
        self.end == End::Exited(0)
    }

    /// Describes how it ended and its last output, as a phrase that follows a subject such as "it".
    pub fn describe(&self, expected: i32) -> String {
        let end = match &self.end {
            End::Exited(code) => format!("ended with {code}, not with exit code {expected}"),
            End::TimedOut(after) => {
                format!(
                    "was killed at its timeout of {}",
                    lab_file::span_text(*after)
                )
            }
            End::NotStarted(why) => format!("could not be started: {why}"),
            End::Interrupted => "ended with the other processes of its machine".to_owned(),
        };
        end + &self.output()
    }

    /// Returns the last lines of both streams, each after a line break.
    pub fn output(&self) -> String {
        let labelled = |(stream, text): (&str, &String)| {
            let lines = last_lines(text).into_iter();
            lines
                .map(|it| format!("\n{stream}: {it}"))
                .collect::<String>()
        };
        [("stdout", &self.stdout), ("stderr", &self.stderr)]
            .map(labelled)
            .concat()
    }
}

/// Returns the last non-blank lines of some output, for a message.
pub(crate) fn last_lines(text: &str) -> Vec<String> {
    let lines = text.lines().rev().filter(|it| !it.trim().is_empty());
    let lines = lines
        .take(MESSAGE_LINES)
        .map(|it| printable(it, MESSAGE_BYTES));
    let mut lines: Vec<String> = lines.collect();
    lines.reverse();
    lines
}

/// Truncates a line to `characters_max` characters, and replaces control characters by spaces.
/// The cut is marked, so that the beginning of a secret before it is recognised.
pub fn printable(line: &str, characters_max: usize) -> String {
    let shown = |it: char| if it.is_control() { ' ' } else { it };
    let line = line.trim_end();
    let cut = line.chars().nth(characters_max).map(|_| '…');
    let kept = characters_max.saturating_sub(cut.map_or(0, |_| 1));
    line.chars().take(kept).map(shown).chain(cut).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_shows_its_code_and_the_last_lines_without_control_characters() {
        let finished = Finished {
            stdout: (1..=30).map(|n| format!("{n}\r\n")).collect(),
            stderr: "\u{1b}[31mno\n\n".to_owned(),
            ..Finished::silent(End::Exited(3))
        };
        let text = finished.describe(0);
        assert!(text.starts_with("ended with 3, not with exit code 0\nstdout: 11\n"));
        assert!(text.ends_with("stdout: 30\nstderr:  [31mno"), "{text}");
    }
}
