//! Finds passwords inside a text by their form: in URLs, in connection strings, and after options.

use std::ops::Range;

use super::{HIDDEN, is_password};

/// Programs for which `-P` is a policy, a path, a pattern or a setting.
const WITH_OTHER_P: [&str; 12] = [
    "cd",
    "cp",
    "df",
    "du",
    "find",
    "grep",
    "ip6tables",
    "iptables",
    "psql",
    "rsync",
    "tar",
    "wget",
];
/// How far before an option the other words of its command are looked for.
const COMMAND_BYTES_MAX: usize = 512;
/// A longer value is cut, which keeps the search linear.
const VALUE_BYTES_MAX: usize = 4096;

/// A password in a text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Password {
    /// The text directly before it that marks it, such as `-P `; may be empty.
    pub(super) label: Range<usize>,
    pub(super) value: Range<usize>,
}

/// Returns a text with `by` in place of the passwords of its URLs, connection strings and options.
#[must_use]
pub fn without_passwords(text: &str, by: &str) -> String {
    let mut changed = String::new();
    let mut done = 0;
    for Password { value, .. } in passwords(text) {
        if !is_placeholder(&text[value.clone()]) {
            changed.extend([&text[done..value.start], by]);
            done = value.end;
        }
    }
    changed + &text[done..]
}

/// Returns the passwords of a text, in order and without overlaps. Placeholders are among them.
pub(super) fn passwords(text: &str) -> Vec<Password> {
    let is_in_name = |it: char| it.is_ascii_alphanumeric() || "-_".contains(it);
    let mut found = Vec::new();
    let mut done = 0;
    while let Some(offset) = text[done..].find(is_in_name) {
        let start = done + offset;
        let length = text[start..].find(|it| !is_in_name(it));
        let name = start..length.map_or(text.len(), |it| start + it);
        let near = &text[..text.floor_char_boundary(name.end + VALUE_BYTES_MAX)];
        let password = in_address(near, &name)
            .or_else(|| assigned(near, &name))
            .or_else(|| after_option(near, &name))
            .or_else(|| quoted_after(near, &name))
            .filter(|it| !it.value.is_empty());
        done = password.as_ref().map_or(name.end, |it| it.value.end);
        found.extend(password);
    }
    found
}

/// Returns whether a value only stands for a secret, as a variable of the lab or of a shell does.
pub(super) fn is_placeholder(value: &str) -> bool {
    let is_name = |name: &str| {
        let is_upper = |it: char| it.is_ascii_uppercase() || it.is_ascii_digit() || it == '_';
        let is_lower = |it: char| it.is_ascii_lowercase() || it == '_';
        name.chars().all(is_upper) || name.chars().all(is_lower) || name.starts_with("env:")
    };
    let is_expansion = |it: &str| match it.strip_prefix('$').unwrap_or(it).strip_prefix('{') {
        Some(braced) => braced.find('}').is_none_or(|end| end + 1 == braced.len()),
        None => it.starts_with('(') || is_name(it),
    };
    is_hidden(value) || value.strip_prefix('$').is_some_and(is_expansion)
}

/// Returns whether a value is what an output has in place of a secret.
pub(super) fn is_hidden(value: &str) -> bool {
    [HIDDEN, "<hidden>", "…", ""].contains(&value)
        || value.len() > 1 && value.bytes().all(|it| it == b'x')
}

/// Returns whether a word is the password of the option before it. `command` is all before that.
pub(super) fn is_option_value(command: &str, option: &str, word: &str) -> bool {
    if word.starts_with('-') {
        return false;
    }
    if option != "-P" {
        let is_switch = ["--no-", "--ask-"].iter().any(|it| option.starts_with(it));
        return option.starts_with('-') && is_password(option) && !is_switch;
    }
    let is_port_or_count = word.parse::<u16>().is_ok() && !has_word(command, &["-U"]);
    !is_port_or_count && !has_word(command, &WITH_OTHER_P)
}

/// Finds `scheme://user:PASSWORD@host` and `user:PASSWORD@tcp(host)`.
fn in_address(text: &str, name: &Range<usize>) -> Option<Password> {
    let rest = text[name.end..].strip_prefix(':')?;
    let mut words = rest.split(|it: char| it.is_whitespace() || it == '"');
    let word = words.next()?;
    let Some(address) = word.strip_prefix("//") else {
        let start = name.end + 1;
        return Some(Password {
            label: start..start,
            value: start..start + word.find("@tcp(")?,
        });
    };
    // In the address of an iSCSI target, `%` is before the CHAP secret.
    let is_iscsi = &text[name.clone()] == "iscsi";
    let (user, rest) = address.split_once(if is_iscsi { '%' } else { ':' })?;
    let is_port = |(port, _path): (&str, &str)| port.parse::<u16>().is_ok();
    if user.contains(['/', '[']) || rest.split_once(['/', '?', ',', ';']).is_some_and(is_port) {
        return None;
    }
    // People leave `@` and `/` in a password unescaped.
    let first = rest.find('@')?;
    let host_end = rest[first..].find(['/', '?', ',', ';']);
    let length = rest[..host_end.map_or(rest.len(), |it| first + it)].rfind('@')?;
    let start = name.end + "://".len() + user.len() + 1;
    Some(Password {
        label: name.end..start,
        value: start..start + length,
    })
}

/// Finds `Password=VALUE` in a connection string, a query, an option or a shell's assignment.
fn assigned(text: &str, name: &Range<usize>) -> Option<Password> {
    let after = text[name.end..].trim_start_matches(' ');
    let rest = after.strip_prefix('=').filter(|it| !it.starts_with('='))?;
    if !is_password(&text[name.clone()]) {
        return None;
    }
    // After `NAME= ` comes another word, but `Name = value` has a value.
    let is_spaced = text[name.end..].starts_with(' ');
    let rest = if is_spaced { rest.trim_start() } else { rest };
    let start = text.len() - rest.len();
    let before = &text[..name.start];
    let is_shell = before.ends_with(' ') && text[name.clone()] != *"Password";
    let in_list = rest
        .split_once(';')
        .map(|(value, _others)| value)
        .filter(|it| !it.contains(['"', '\'', '\n', '=']) && !it.contains(" -"))
        .filter(|_| {
            !is_shell && before.trim_end().ends_with(';') || &text[name.clone()] == "Password"
        });
    let value = match (in_list, before.chars().next_back()) {
        (Some(value), _) if !value.starts_with('{') => start..start + value.trim_end().len(),
        (_, Some('?' | '&')) => word_at(text, start, &['&', ';']),
        (_, Some(',')) => word_at(text, start, &[',', ';']),
        _ if text[name.clone()].starts_with('-') => word_at(text, start, &[]),
        _ => word_at(text, start, &[';']),
    };
    Some(Password {
        label: name.start..value.start,
        value,
    })
}

/// Finds `-P VALUE`, `--password VALUE`, and the ways of some programs: `-PVALUE`, `-pVALUE` and
/// `-u user:VALUE`.
fn after_option(text: &str, name: &Range<usize>) -> Option<Password> {
    let option = Some(&text[name.clone()]).filter(|it| it.starts_with('-'))?;
    let before = &text[text.floor_char_boundary(name.start.saturating_sub(COMMAND_BYTES_MAX))..];
    let before = &before[..before.len() - (text.len() - name.start)];
    let command = before.rsplit([';', '|', '&']).next()?;
    let found = |value: Range<usize>| Password {
        label: name.start..value.start,
        value,
    };
    let mysql = ["mysql", "mysqladmin", "mysqldump", "mariadb"];
    let is_attached = option.starts_with("-P") && has_word(command, &["-U"])
        || option.starts_with("-p") && has_word(command, &mysql);
    if is_attached && !is_password(option) {
        let attached = word_at(text, name.start + 2, &[]);
        if !attached.is_empty() && !text[name.start + 2..].starts_with([',', ' ']) {
            return Some(found(attached));
        }
    }
    // The option may be an item of a list, in a file that is not valid YAML.
    let after = text[name.end..].trim_start_matches(['"', '\'']);
    let in_list = after.strip_prefix(',');
    let gap = in_list.or(Some(after).filter(|it| it.starts_with(char::is_whitespace)))?;
    let rest = gap.trim_start().trim_start_matches("\\\n").trim_start();
    let ends: &[char] = if in_list.is_some() { &[',', ']'] } else { &[] };
    let value = word_at(text, text.len() - rest.len(), ends);
    if ["-u", "--user"].contains(&option) && has_word(command, &["curl"]) {
        let colon = text[value.clone()].find(':')?;
        return Some(found(value.start + colon + 1..value.end));
    }
    is_option_value(command, option, &text[value.clone()]).then(|| found(value))
}

/// Finds `"password": "VALUE"` of JSON and `PASSWORD 'VALUE'` of SQL.
fn quoted_after(text: &str, name: &Range<usize>) -> Option<Password> {
    let after = &text[name.end..];
    let in_json = after.trim_start_matches('\\').strip_prefix("\":");
    let rest = match in_json {
        Some(rest) => rest.trim_start(),
        None => after.strip_prefix(' ').filter(|it| it.starts_with('\''))?,
    };
    let value = in_quotes(text, text.len() - rest.len())?;
    let is_value = is_password(&text[name.clone()]) && !text[value.clone()].starts_with(' ');
    // As a label, a key of JSON could be one of a report.
    let label = in_json.map_or(name.start, |_| value.start)..value.start;
    is_value.then_some(Password { label, value })
}

/// Returns the word that begins at `start`, without its quotes. It also ends at one of `ends`.
fn word_at(text: &str, start: usize, ends: &[char]) -> Range<usize> {
    if let Some(quoted) = in_quotes(text, start) {
        return quoted;
    }
    let rest = &text[start..];
    let mut words = rest.split(|it: char| it.is_whitespace() || ends.contains(&it));
    let word = words.next().unwrap_or_default();
    // What closes the text around a word is no part of it.
    let is_closing = |it: char| "\"'\\;".contains(it) || it == ')' && !word.contains('(');
    let word = word.split("\",").next().unwrap_or_default();
    start..start + word.trim_end_matches(is_closing).len()
}

/// Returns the text between a quote at `start` and its partner. ODBC quotes with braces.
fn in_quotes(text: &str, start: usize) -> Option<Range<usize>> {
    let pairs = [("\\\"", "\\\""), ("\"", "\""), ("'", "'"), ("{", "}")];
    let rest = &text[start..];
    let (open, close) = pairs.iter().find(|(open, _)| rest.starts_with(open))?;
    let inner = &rest[open.len()..];
    let mut from = 0;
    loop {
        let end = from + inner[from..].find(close)?;
        let after = &inner[end + close.len()..];
        if after.starts_with(close) && end > 0 && after[close.len()..].contains(close) {
            from = end + 2 * close.len();
        } else if *close == "\"" && inner[..end].ends_with('\\') {
            from = end + 1;
        } else {
            return Some(start + open.len()..start + open.len() + end);
        }
    }
}

/// Returns whether a command has one of these words, also as the last part of a path.
fn has_word(command: &str, wanted: &[&str]) -> bool {
    command
        .split(|it: char| it.is_whitespace() || "/\"'[(,".contains(it))
        .any(|word| wanted.contains(&word))
}
