//! The top-level help: the commands for beginners, the names of the others, and examples.

pub(crate) mod completion;
pub(crate) mod examples;
pub(crate) mod manual;
pub(crate) mod mistyped;

use clap::Command;

/// The commands for beginners, which get a line each.
const FIRST_DAY: [(&str, &[&str]); 3] = [
    (
        "Write and run labs",
        &["run", "new", "check", "open", "lessons", "explain"],
    ),
    ("Keep a lab running", &["up", "ps", "down"]),
    (
        "Test a real cluster or array",
        &["why", "audit", "import", "conformance", "doctor"],
    ),
];

/// All other commands that are not hidden, a line for each group.
const OTHERS: [(&str, &[&str]); 7] = [
    (
        "Running labs",
        &["inspect", "events", "logs", "capture", "gc"],
    ),
    ("Save a lab", &["stop", "start", "snapshot", "restore"]),
    (
        "Act on a running lab",
        &[
            "cluster", "pwsh", "fault", "heal", "expect", "exec", "shares", "nic",
        ],
    ),
    (
        "Search for failures",
        &["swarm", "replay", "shrink", "parity"],
    ),
    ("Many machines", &["job", "merge", "image"]),
    ("Standalone services", &["target", "directory"]),
    (
        "Set up and measure",
        &["schema", "completion", "manual", "bench"],
    ),
];

const EXAMPLES: &str = "\
Examples:
  looksalive run two-node-disk-witness     watch a failover in the simulator
  looksalive new mine                      write mine.lab.yaml; then: looksalive run mine
  looksalive open 1                        take the first lesson in the browser
  looksalive audit --cluster CLU1          find what would take a real cluster down
  looksalive COMMAND --help                the options of a command";

/// Returns the program with its list of commands grouped; clap has only one list.
pub(crate) fn grouped(program: Command) -> Command {
    let tasks: String = FIRST_DAY.iter().map(|it| task(&program, it)).collect();
    let others: String = OTHERS.iter().map(|it| names(&program, it)).collect();
    program.help_template(format!(
        "{{about}}\n\n{{usage-heading}} {{usage}}\n\n{tasks}More commands:\n{others}\n\
         Options:\n{{options}}\n\n{EXAMPLES}{{after-help}}"
    ))
}

/// Iterates over the command names in both tables. This build may lack some of the commands.
pub(crate) fn commands() -> impl Iterator<Item = &'static str> {
    FIRST_DAY
        .iter()
        .chain(&OTHERS)
        .flat_map(|(_, names)| *names)
        .copied()
}

/// Returns a group's title and a line for each of its commands; empty if this build has none.
fn task(program: &Command, (title, names): &(&str, &[&str])) -> String {
    let line = |it: &Command| Some(format!("  {:<12} {}\n", it.get_name(), it.get_about()?));
    let commands = names.iter().filter_map(|it| program.find_subcommand(it));
    match commands.filter_map(line).collect::<String>() {
        lines if lines.is_empty() => lines,
        lines => format!("{title}:\n{lines}\n"),
    }
}

/// Returns one line with the commands of a group that this build has, or nothing.
fn names(program: &Command, (title, names): &(&str, &[&str])) -> String {
    let present = names
        .iter()
        .filter(|it| program.find_subcommand(it).is_some());
    match present.copied().collect::<Vec<_>>().join(", ") {
        names if names.is_empty() => names,
        names => format!("  {:<22} {names}\n", format!("{title}:")),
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
        let (first_day, others) = help.split_once("More commands:\n").unwrap();
        let described = first_day
            .lines()
            .filter_map(|it| it.strip_prefix("  ")?.split(' ').next());
        assert_eq!(described.clone().count(), 14);
        let others = others
            .lines()
            .map_while(|it| Some(it.split_once(':')?.1.trim()));
        let listed: Vec<&str> = described
            .chain(others.flat_map(|it| it.split(", ")))
            .collect();
        for command in program.get_subcommands() {
            let name = command.get_name();
            let count = listed.iter().filter(|it| **it == name).count();
            assert_eq!(count, usize::from(!command.is_hide_set()), "{name}");
        }
        assert!(help.lines().all(|it| it.len() <= 100), "{help}");
    }
}
