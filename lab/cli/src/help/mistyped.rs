//! Suggests what the user probably meant by a command that does not exist.

use clap::Command;
use clap::error::{ContextKind, ContextValue, ErrorKind};

/// Commands of other tools, each with its equivalent in `looksalive`.
const HABITS: [(&[&str], &str); 10] = [
    (&["version"], "--version"),
    (&["status", "state", "stat", "show", "info"], "inspect"),
    (&["ls"], "ps"),
    (&["test", "play", "simulate"], "run"),
    (&["gui", "ui", "web", "console", "manager"], "open"),
    (&["tickets", "ticket", "exercises"], "lessons"),
    (&["deploy"], "up"),
    (&["destroy"], "down"),
    (&["validate", "lint"], "check"),
    (&["init", "create"], "new"),
];

/// Words for a fault of a node, each with the name of that fault.
const FAULTS: [(&[&str], &str); 3] = [
    (&["kill", "poweroff", "power-off"], "power-off"),
    (&["crash"], "crash"),
    (&["reboot"], "reboot"),
];

/// Replaces the parser's suggestion for an unknown command or option, which is based on spelling
/// alone.
pub(crate) fn advise(error: &mut clap::Error, program: &Command) {
    let arguments = std::env::args_os().skip(1);
    let arguments = Vec::from_iter(arguments.filter_map(|it| it.into_string().ok()));
    let tip = match (error.kind(), error.get(ContextKind::InvalidSubcommand)) {
        (ErrorKind::InvalidSubcommand, Some(ContextValue::String(word))) => {
            let at = arguments.iter().take_while(|it| *it != word).count();
            let (understood, rest) = arguments.split_at(at);
            for_command(program, understood, word, rest.get(1).map(String::as_str))
        }
        (ErrorKind::UnknownArgument, _) => for_option(program, &arguments),
        _ => None,
    };
    if let Some(tip) = tip {
        error.remove(ContextKind::SuggestedSubcommand);
        error.remove(ContextKind::SuggestedArg);
        error.insert(
            ContextKind::Suggested,
            ContextValue::StyledStrs(vec![tip.into()]),
        );
    }
}

/// Returns the tip for the unknown command `word`. `understood` are the arguments before it.
pub(crate) fn for_command(
    program: &Command,
    understood: &[String],
    word: &str,
    next: Option<&str>,
) -> Option<String> {
    let lower = word.to_lowercase();
    let fault = FAULTS
        .iter()
        .find(|(words, ..)| words.contains(&lower.as_str()));
    let meant = match fault {
        _ if !understood.is_empty() => instead(program, understood, word)?,
        Some((_, fault)) => format!("fault {} {fault}", next.unwrap_or("NODE")),
        None if lower == "list" => {
            let tip =
                "`looksalive run` lists the built-in labs, and `looksalive ps` the running ones";
            return Some(tip.to_owned());
        }
        None => instead(program, understood, word)?,
    };
    Some(format!("did you mean `looksalive {meant}`?"))
}

/// Returns the tip for an option that is spelled as in PowerShell, or that is a key of lab files.
fn for_option(program: &Command, arguments: &[String]) -> Option<String> {
    let mut command = program;
    let mut options = Vec::from_iter(program.get_arguments().filter_map(clap::Arg::get_long));
    for word in arguments.iter().take_while(|it| *it != "--") {
        if let Some(inner) = command.find_subcommand(word) {
            options.extend(inner.get_arguments().filter_map(clap::Arg::get_long));
            command = inner;
        }
        let flag = word.split('=').next().unwrap_or(word);
        let name = flag.trim_start_matches('-').to_lowercase();
        if !flag.starts_with('-') || options.iter().any(|it| flag == format!("--{it}")) {
            continue;
        }
        if let Some(long) = options
            .iter()
            .find(|it| it.replace('-', "") == name.replace('-', ""))
        {
            return Some(format!("write `--{long}` for `{flag}`"));
        }
        if command.get_name() == "new"
            && flag.starts_with("--")
            && lab_file::nearest(&name, options.clone()).is_none()
        {
            return Some(format!(
                "choose a lab with `--from` or `--template`, then edit `{name}` in its file; \
                 `looksalive run` lists the built-in labs"
            ));
        }
    }
    None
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
        .find(|(words, _)| words.contains(&lower.as_str()))
        .map(|(_, command)| *command);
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
        _ if crate::arguments::built_in::names().contains(&lower) => format!("run {lower}"),
        _ => format!("{prefix}{}", lab_file::nearest(&lower, names)?),
    })
}
