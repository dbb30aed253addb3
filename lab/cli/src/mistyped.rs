//! Suggests what the user probably meant by a command that does not exist.

use clap::Command;
use clap::error::{ContextKind, ContextValue, ErrorKind};

/// Commands of other tools, each with its equivalent in `looksalive`.
const HABITS: [(&[&str], &str); 7] = [
    (&["version"], "--version"),
    (&["status", "state", "stat", "show", "info"], "inspect"),
    (&["list", "ls"], "ps"),
    (&["deploy"], "up"),
    (&["destroy"], "down"),
    (&["validate", "lint"], "check"),
    (&["init", "create"], "new"),
];

/// Replaces the parser's suggestion for an unknown command, which is based on spelling alone.
pub(crate) fn advise(error: &mut clap::Error, program: &Command) {
    let word = match error.get(ContextKind::InvalidSubcommand) {
        Some(ContextValue::String(word)) if error.kind() == ErrorKind::InvalidSubcommand => {
            word.clone()
        }
        _ => return,
    };
    let arguments = std::env::args_os()
        .skip(1)
        .filter_map(|it| it.into_string().ok());
    let understood: Vec<String> = arguments.take_while(|it| *it != word).collect();
    if let Some(meant) = instead(program, &understood, &word) {
        let tip = format!("did you mean `looksalive {meant}`?");
        error.remove(ContextKind::SuggestedSubcommand);
        error.insert(
            ContextKind::Suggested,
            ContextValue::StyledStrs(vec![tip.into()]),
        );
    }
}

/// Returns the arguments that the user probably meant by the unknown `word`. `understood` are the
/// arguments before it.
pub(crate) fn instead(program: &Command, understood: &[String], word: &str) -> Option<String> {
    let command = understood
        .iter()
        .fold(program, |it, name| it.find_subcommand(name).unwrap_or(it));
    let is_top = std::ptr::eq(command, program);
    let prefix = if is_top {
        String::new()
    } else {
        format!("{} ", command.get_name())
    };
    let lower = word.to_lowercase();
    let names = command.get_subcommands().filter(|it| !it.is_hide_set());
    let names: Vec<&str> = if is_top {
        crate::help::commands().collect()
    } else {
        names.map(Command::get_name).collect()
    };
    let habit = HABITS
        .iter()
        .find(|it| it.0.contains(&lower.as_str()))
        .map(|it| it.1);
    let is_cmdlet = lower.contains("-cluster") || lower.starts_with("get-");
    let cluster = program.find_subcommand("cluster").filter(|_| is_top);
    Some(match habit {
        Some(habit) if is_top || habit == "inspect" && prefix == "cluster " => habit.to_owned(),
        _ if is_cmdlet => format!("pwsh -- -Command {word}"),
        _ if lower.ends_with(".yaml") || lower.ends_with(".yml") => format!("run {word}"),
        _ if word.parse::<u32>().is_ok() => format!("explain {word}"),
        _ if cluster.is_some_and(|it| it.find_subcommand(&lower).is_some()) => {
            format!("cluster {lower}")
        }
        _ if crate::built_in::names().contains(&lower) => format!("run {lower}"),
        _ => format!("{prefix}{}", file::nearest(&lower, names)?),
    })
}
