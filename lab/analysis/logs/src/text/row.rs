//! A row of cluster.log: `pid.tid::yyyy/MM/dd-HH:mm:ss.fff LEVEL [TAG] text`.
//!
//! Pasted rows may have a line number or a file name before that, and may lack ids, date or time.

use crate::record::{Form, Record};
use crate::stamp::{DateForm, Stamp};
use crate::{Level, Provider};

/// The maximum offset of a row's process and thread ids, in bytes.
const PREFIX_MAX: usize = 160;
/// The sections whose rows begin with their name.
const SECTIONS: [&str; 3] = [EVENT_SECTIONS[0], EVENT_SECTIONS[1], "[Verbose] "];
/// Those whose rows are events. There a critical event has the level DBG.
const EVENT_SECTIONS: [&str; 2] = ["[System] ", "[Operational] "];

/// Parses a line. `is_event` says that it stands in a section of events, which it need not name.
pub(super) fn parse(line: &str, is_event: bool) -> Option<Record> {
    let (process, rest) = ids(line).map_or((None, line), |(id, rest)| (Some(id), rest));
    let section = SECTIONS.iter().find_map(|name| rest.strip_prefix(name));
    let rest = section.unwrap_or(rest);
    let (stamp, rest) = match Stamp::dated(rest).or_else(|| Stamp::undated(rest)) {
        Some((stamp, rest)) => (Some(stamp), rest.trim_ascii_start()),
        None => (None, after_placeholder(rest, process.is_some())),
    };
    let level = level(rest);
    let text = level.map_or(rest, |(_, text)| text);
    let is_of_log = |stamp: Stamp| matches!(stamp.date, DateForm::Plain | DateForm::NoDate);
    let has_form = level.is_some() || has_tag(text) || section.is_some();
    if process.is_none() && !(has_form && stamp.is_none_or(is_of_log)) {
        return None;
    }
    let prefix = &line[..line.len() - rest.len()];
    let is_critical = rest.starts_with("DBG")
        && (is_event || EVENT_SECTIONS.iter().any(|name| prefix.contains(name)));
    let mut record = Record {
        form: Form::ClusterLog,
        stamp,
        level: level.map(|(level, _)| if is_critical { Level::Critical } else { level }),
        provider: Provider::Cluster,
        // Ignore the process id of rows in the named sections: they are not in order with the
        // diagnostic rows, so they would look like restarts of the service.
        process: process.filter(|_| !SECTIONS.iter().any(|name| line.starts_with(name))),
        ..Record::default()
    };
    record.extend(text);
    Some(record)
}

/// Finds `pid.tid::`; returns the process, and the text after the colons.
fn ids(line: &str) -> Option<(u32, &str)> {
    let start = &line.as_bytes()[..line.len().min(PREFIX_MAX)];
    let end = memchr::memchr_iter(b':', start).find(|at| start.get(at + 1) == Some(&b':'))?;
    let digits = |bytes: &[u8]| {
        bytes
            .iter()
            .rev()
            .take_while(|it| it.is_ascii_hexdigit())
            .count()
    };
    let dot = end.checked_sub(digits(&start[..end]) + 1)?;
    let process = line.get(dot - digits(&start[..dot])..dot)?;
    let is_pair = start[dot] == b'.' && process.len() >= 2 && end - dot > 2;
    let process = u32::from_str_radix(process, 16).ok().filter(|_| is_pair)?;
    Some((process, &line[end + 2..]))
}

/// Skips a placeholder that someone has put in place of the time before sharing the log, such as
/// `<DateTime>` or `Date-Time`.
fn after_placeholder(text: &str, has_ids: bool) -> &str {
    let mut rests = text
        .match_indices(' ')
        .take(if has_ids { 4 } else { 2 })
        .map(|(at, _)| text[at..].trim_ascii_start());
    let is_row = |rest: &&str| level(rest).is_some_and(|(_, text)| has_ids || has_tag(text));
    match level(text) {
        Some(_) => text,
        None => rests.find(is_row).unwrap_or(text),
    }
}

/// Parses the level; also returns the text after it.
fn level(text: &str) -> Option<(Level, &str)> {
    let (word, rest) = text.split_at(text.bytes().take(6).position(|it| it <= b' ')?);
    let level = match word {
        "INFO" | "DBG" => Level::Information,
        "WARN" => Level::Warning,
        "ERR" => Level::Error,
        _ => return None,
    };
    Some((level, rest.trim_ascii_start()))
}

fn has_tag(text: &str) -> bool {
    let tag = text.strip_prefix('[').unwrap_or_default().as_bytes();
    let letters = tag.iter().take_while(|it| it.is_ascii_uppercase()).count();
    letters >= 2 && tag[letters..].starts_with(b"] ")
}
