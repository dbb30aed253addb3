//! The examples with which the help of each command ends.

use clap::Command;

/// Command lines without the program's name.
const EXAMPLES: &str = include_str!("examples.txt");

/// The most examples in one help.
const SHOWN_MAX: usize = 4;

/// Iterates over the examples of a command, given by its words.
fn of(command: &str) -> impl Iterator<Item = &'static str> {
    EXAMPLES.lines().filter(move |it| {
        it.strip_prefix(command)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
    })
}

pub(crate) fn added_to(program: Command) -> Command {
    added_below(program, "")
}

fn added_below(parent: Command, prefix: &str) -> Command {
    parent.mut_subcommands(|command| {
        let name = format!("{prefix}{}", command.get_name());
        let command = added_below(command, &format!("{name} "));
        let lines: String = of(&name)
            .take(SHOWN_MAX)
            .map(|it| format!("\n  looksalive {it}"))
            .collect();
        let own = command.get_after_help().map(|it| format!("{it}\n\n"));
        match lines.is_empty() {
            true => command,
            false => command.after_help(format!("{}Examples:{lines}", own.unwrap_or_default())),
        }
    })
}

#[cfg(all(test, live))]
mod tests;
