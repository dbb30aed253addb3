//! The examples with which the help of each command ends.

use clap::Command;

/// Command lines without the program's name.
const EXAMPLES: &str = include_str!("examples.txt");

fn of(command: &str) -> impl Iterator<Item = &'static str> {
    EXAMPLES
        .lines()
        .filter(move |it| it.split(' ').next() == Some(command))
}

pub(crate) fn added_to(program: Command) -> Command {
    program.mut_subcommands(|command| {
        let lines: String = of(command.get_name())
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
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn every_command_has_an_example_and_every_example_parses() {
        crate::help::commands().for_each(|it| assert!(of(it).next().is_some(), "{it}"));
        for line in EXAMPLES.lines() {
            let mut parts = line.split_terminator('\'');
            let words = parts.next().unwrap().split_whitespace().chain(parts);
            let argv = ["looksalive"].into_iter().chain(words).map(Into::into);
            crate::spellings::parse(crate::Arguments::command, argv.collect()).expect(line);
        }
    }
}
