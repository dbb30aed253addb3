//! The top-level help: commands grouped by task, with examples.

use clap::Command;

/// Every command that is not hidden, in the order of the help.
const TASKS: [(&str, &[&str]); 6] = [
    (
        "Write and run labs",
        &["run", "new", "check", "open", "lessons", "explain"],
    ),
    (
        "Work with a running lab",
        &[
            "up", "ps", "inspect", "cluster", "pwsh", "fault", "heal", "expect", "events", "logs",
            "exec", "shares", "nic", "down",
        ],
    ),
    (
        "Test a real cluster or array",
        &["audit", "conformance", "import"],
    ),
    (
        "Search for failures",
        &[
            "swarm", "replay", "shrink", "parity", "job", "merge", "image",
        ],
    ),
    ("Standalone services", &["target", "directory"]),
    (
        "Set up and measure",
        &["doctor", "gc", "bench", "schema", "completion", "manual"],
    ),
];

const EXAMPLES: &str = "\
Examples:
  looksalive run two-node-disk-witness     watch a failover in the simulator
  looksalive new mine                      write mine.lab.yaml; then: looksalive run mine
  looksalive open 1                        take the first lesson in the browser
  looksalive up real-time                  start a lab of processes; then: looksalive pwsh
  looksalive COMMAND --help                the options of a command";

/// The program with its list of commands grouped; clap has only one list.
pub(crate) fn grouped(program: Command) -> Command {
    let tasks: String = TASKS.iter().map(|it| task(&program, it)).collect();
    program.help_template(format!(
        "{{about}}\n\n{{usage-heading}} {{usage}}\n\n{tasks}Options:\n{{options}}\n\n\
         {EXAMPLES}{{after-help}}"
    ))
}

/// The commands of the whole program, of which this build may lack some.
pub(crate) fn commands() -> impl Iterator<Item = &'static str> {
    TASKS.iter().flat_map(|it| it.1).copied()
}

/// Empty if this build has none of its commands.
fn task(program: &Command, (title, names): &(&str, &[&str])) -> String {
    let line = |it: &Command| Some(format!("  {:<12} {}\n", it.get_name(), it.get_about()?));
    let commands = names.iter().filter_map(|it| program.find_subcommand(it));
    match commands.filter_map(line).collect::<String>() {
        lines if lines.is_empty() => lines,
        lines => format!("{title}:\n{lines}\n"),
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn every_visible_command_is_listed_once_and_fits_a_line() {
        let program = crate::Arguments::command();
        let help = grouped(program.clone()).render_help().to_string();
        for command in program.get_subcommands() {
            let start = format!("  {} ", command.get_name());
            let listed = help.lines().filter(|it| it.starts_with(&start)).count();
            assert_eq!(listed, usize::from(!command.is_hide_set()), "{start}");
        }
        assert!(help.lines().all(|it| it.len() <= 100), "{help}");
    }
}
