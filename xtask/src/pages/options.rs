//! The reference of commands and their options.

use anyhow::{Result, ensure};
use std::process::Command;

pub(super) fn page(program: &str) -> Result<String> {
    let mut page =
        "# Options\n\nThe help of every command. [Commands](commands.md) has what they share.\n"
            .to_owned();
    add(&mut page, program, &[])?;
    Ok(page)
}

fn add(page: &mut String, program: &str, words: &[&str]) -> Result<()> {
    let ended = Command::new(program)
        .args(words)
        .arg("-h")
        .env("COLUMNS", "100")
        .output()?;
    ensure!(ended.status.success(), "{words:?} has no help");
    let help = String::from_utf8(ended.stdout)?;
    if !words.is_empty() {
        *page += &format!("\n#{} {}\n", "#".repeat(words.len()), words.join(" "));
    }
    let mut is_common = false;
    let own = help.lines().filter(|line| {
        is_common = line.starts_with("  -v, ")
            || line.starts_with("  -h, ")
            || (is_common && line.starts_with("        "));
        words.is_empty() || !is_common
    });
    let text = Vec::from_iter(own.map(str::trim_end))
        .join("\n")
        .replace("Options:\n\n", "");
    *page += &format!("\n```text\n{text}\n```\n");
    subcommands(&help).try_for_each(|it| add(page, program, &[words, &[it]].concat()))
}

/// Iterates over the commands that a help lists before its arguments and options.
fn subcommands(help: &str) -> impl Iterator<Item = &str> {
    let lines = help
        .lines()
        .skip_while(|it| !it.starts_with("Usage:"))
        .take_while(|it| !["Arguments:", "Options:"].contains(it));
    let names = lines
        .filter_map(|it| it.strip_prefix("  "))
        .filter_map(|it| match it.starts_with(char::is_uppercase) {
            true => Some(it.split_once(':')?.1.trim()),
            false => it.split(' ').next(),
        });
    names
        .flat_map(|it| it.split(", "))
        .filter(|it| !it.is_empty() && *it != "help")
}
