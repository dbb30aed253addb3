//! Parses a line that has a time near its start: a row of ERRORLOG, or of a table of events as
//! Get-WinEvent, Get-EventLog and Event Viewer print them.

use super::fields::Field;
use crate::record::{Form, Record, event_number};
use crate::stamp::Stamp;
use crate::{Level, Provider};

const GAPS: [char; 6] = [' ', '\t', ',', ';', '|', '"'];
/// The maximum number of words before the time, such as an index or a level.
const WORDS_BEFORE_MAX: usize = 2;
/// The maximum number of words between the time and the event's number.
const WORDS_AFTER_MAX: usize = 8;

/// Returns the first words of `text`, each with its offset.
fn words(text: &str, count: usize) -> impl Iterator<Item = (usize, &str)> {
    let mut offset = 0;
    let all = text.split(GAPS).map(move |word| {
        offset += word.len() + 1;
        (offset - word.len() - 1, word)
    });
    all.filter(|(_, word)| !word.is_empty()).take(count)
}

/// Returns whether a word is the column Source of ERRORLOG.
pub(super) fn is_sql_process(word: &str) -> bool {
    word.starts_with("spid") || matches!(word, "Server" | "server" | "Logon" | "Backup")
}

/// Returns whether a line is the head of a printed table, or the rule below it.
pub(super) fn is_table_head(line: &str) -> bool {
    let names = words(line, 3).filter(|(_, word)| Field::named(word).is_some());
    names.count() == 3 || line.starts_with("#TYPE") || line.chars().all(|it| "-= |".contains(it))
}

/// Parses a line. `heading` is the provider that Get-WinEvent has printed above its table.
pub(super) fn parse(line: &str, heading: Provider) -> Option<Record> {
    let mut starts = words(line, WORDS_BEFORE_MAX + 1);
    let (start, (stamp, rest)) =
        starts.find_map(|(at, _)| Some((at, Stamp::dated(&line[at..])?)))?;
    let after = Vec::from_iter(words(rest, WORDS_AFTER_MAX));
    let number = after
        .iter()
        .position(|(_, word)| event_number(word).is_some());
    let before = words(&line[..start], WORDS_BEFORE_MAX);
    let near = after
        .iter()
        .copied()
        .take(number.map_or(1, |index| index + 2));
    let level = before.chain(near).find_map(|(_, word)| Level::of(word));
    let mut record = Record {
        form: Form::Printed,
        stamp: Some(stamp),
        level,
        ..Record::default()
    };
    let mut message = rest;
    let is_sql = after.first().is_some_and(|(_, word)| is_sql_process(word));
    if let Some(index) = number.filter(|_| !is_sql) {
        let end = |index: usize| {
            after
                .get(index)
                .map_or(rest.len(), |(at, it)| at + it.len())
        };
        let named = [
            Provider::of(&rest[..end(index)]),
            Provider::of(&rest[..end(index + 1)]),
        ];
        // Format-Table may have the level, and then the provider, after the number.
        let has_level = after
            .get(index + 1)
            .is_some_and(|(_, word)| Level::of(word).is_some());
        let tail = rest[end(index + usize::from(has_level))..].trim_start_matches(GAPS);
        let column = Some(tail)
            .filter(|_| index == 0 && heading == Provider::Unnamed)
            .and_then(provider_column);
        let known = column
            .map(|(provider, _)| provider)
            .or(named.into_iter().find(|it| *it != Provider::Other));
        if level.is_some() || known.is_some() || index == 0 {
            // Words between the level and the number are the name of a provider that is not known
            // here.
            let is_named =
                index > usize::from(start == 0 || !line.starts_with(char::is_alphabetic));
            let unknown = if is_named { Provider::Other } else { heading };
            record.provider = known.unwrap_or(unknown);
            let (_, word) = after[index];
            record.event = event_number(word);
            let mut hosts = after[..index].iter().map(|(_, word)| *word);
            record.computer = hosts.find(|word| is_host(word)).map(str::to_owned);
            message = column.map_or(tail, |(_, text)| text);
        }
    }
    if let Some((at, process)) = after.first().filter(|_| is_sql) {
        (record.provider, record.level, message) =
            (Provider::SqlServer, None, &rest[at + process.len()..]);
    }
    record.extend(message.trim_start_matches(GAPS));
    Some(record)
}

/// Splits off the name of a provider with which a text begins.
fn provider_column(text: &str) -> Option<(Provider, &str)> {
    let (name, rest) = match text.starts_with("Microsoft-Windows") {
        true => text.split_once(GAPS)?,
        false => text
            .split_once("  ")
            .or(text.split_once('\t'))
            .filter(|(name, _)| name.len() < 32 && !name.ends_with('.'))?,
    };
    Some((Provider::of(name), rest))
}

fn is_host(word: &str) -> bool {
    word.contains('.') && !word.ends_with('.') && Provider::of(word) == Provider::Other
}

/// Returns the number and the level in `Error: N, Severity: S, State: T.`, and whether the error's
/// text follows.
pub(super) fn sql_error(text: &str) -> Option<(u16, Level, bool)> {
    let (number, rest) = text.strip_prefix("Error: ")?.split_once(", Severity: ")?;
    let (severity, state) = rest.split_once(", State: ")?;
    // Lower severities are mistakes of a client.
    let level = if severity.parse::<u8>().ok()? < 16 {
        Level::Warning
    } else {
        Level::Error
    };
    Some((number.parse().ok()?, level, state.contains(' ')))
}

/// Parses a row of ERRORLOG that was pasted without its time. Only an error's number or the process
/// shows that it is one.
pub(super) fn undated_errorlog(line: &str) -> Option<Record> {
    let process = line
        .split_once(' ')
        .filter(|(process, _)| process.starts_with("spid"));
    let text = process
        .map(|(_, text)| text)
        .or(sql_error(line).map(|_| line))?;
    let mut record = Record {
        form: Form::Printed,
        provider: Provider::SqlServer,
        ..Record::default()
    };
    record.extend(text);
    Some(record)
}
