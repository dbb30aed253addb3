//! `looksalive explain`: describes an event, an error number or a property, using the tables of the
//! emulator and the conformance suite.
//!
//! "The reference" is `conformance/reference.toml`, which has a row for each documented fact of
//! Windows, in numbered sections.

mod concepts;
mod events;
mod meanings;
mod topics;

use base::code;
use clap::Args;
use conformance::{Fact, REFERENCE, Reference};
use lab_backend::words::{PropertyText, properties};
use logs::{Code, CodeKind, Event, Provider};
use serde::Serialize;
use why::Status;

use topics::Topic;

use crate::arguments::built_in;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;

/// The maximum number of lines in each part of the text output; JSON has all.
const SHOWN_MAX: usize = 6;
/// Each built-in lab with the events that it logs, the labs with the fewest events first. A test of
/// the crate `sim` generates this file.
const EVENTS_BY_LAB: &str = include_str!("../../../../fixtures/events-by-lab.txt");

/// Explain events, error numbers, properties, terms, or a pasted message
///
/// Says what each means, its likely causes, what to check, its source, and what reproduces it.
/// Exits with 1 if nothing is known of any.
#[derive(Debug, Args)]
pub(crate) struct Explain {
    /// Such as 1135, 0x1394, c000020c, ERROR_GROUP_NOT_AVAILABLE or SameSubnetThreshold; a leading
    /// `event` or `error` leaves out the other meaning of a number. Or a message, in quotes
    #[arg(required = true)]
    topic: Vec<String>,
    /// How to print it
    #[arg(long, value_enum, default_value = "text")]
    format: Format,
}

#[derive(Debug, Default, Serialize)]
struct Explanation {
    /// `event`, `error`, `status`, `stop`, `property`, `concept`, or `row` for a line of a log.
    kind: &'static str,
    name: String,
    /// The level of an event, or the symbol of an error.
    label: Option<String>,
    meaning: Vec<String>,
    /// The program that logs an event, its family, and the names of its values.
    provider: Option<String>,
    family: Option<&'static str>,
    values: Vec<&'static str>,
    /// Its usual causes.
    causes: Vec<String>,
    checks: Vec<String>,
    properties: Vec<PropertyText>,
    /// When the emulator logs the event, if known.
    when: Option<String>,
    sources: Vec<String>,
    /// Built-in labs that log, expect or set it.
    labs: Vec<String>,
    cases: Vec<String>,
    /// Conformance cases about the same family of events.
    related: Vec<String>,
}

impl Explanation {
    /// Adds what the catalogue has of an event, except for its meaning.
    fn describe(&mut self, event: &Event) {
        let (causes, checks) = event.advice().unzip();
        self.causes.extend(causes.map(str::to_owned));
        self.checks.extend(checks.map(str::to_owned));
        self.label = Some(format!("{:?}", event.level));
        (self.provider, self.family) = (Some(format!("{:?}", event.provider)), Some(event.family));
        self.values.clone_from(&event.values);
    }

    /// Adds a document of this section of the reference as the source, unless the explanation has a
    /// source already.
    fn cite_if_unsourced(&mut self, section: &str) {
        if self.sources.is_empty() {
            let document = conformance::document(section, &self.name);
            self.sources.extend(document.map(|(link, _)| link));
        }
    }
}

impl Explain {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let reference = Reference::parse(REFERENCE)?;
        let mut found = Vec::new();
        let mut unknown = Vec::new();
        for topic in topics::of(&self.topic.join(" ")) {
            let explained = explain(&topic, &reference);
            if let (Topic::Word(_, word), true) = (topic, explained.is_empty()) {
                unknown.push(word);
            }
            found.extend(explained);
        }
        match self.format {
            Format::Json => output::print(&output::json(&found)?)?,
            Format::Text => {
                output::print_text(&found.iter().map(text).collect::<Vec<_>>().join("\n"))?
            }
        }
        if let Some(first) = unknown.first() {
            let names = properties().into_iter().map(|it| it.name);
            let hint = match lab_file::nearest(
                first,
                names.chain(code::ALL.iter().map(|(_, name, _)| *name)),
            ) {
                Some(near) => format!("did you mean `{near}`?"),
                None => "try 1135 or SameSubnetThreshold".to_owned(),
            };
            let words = base::some_of(&Vec::from_iter(unknown.iter().map(|it| format!("`{it}`"))));
            output::error(&format!(
                "unknown event, error or property: {words}; {hint}"
            ));
        }
        Ok(if found.is_empty() {
            Exit::Failed
        } else {
            Exit::Good
        })
    }
}

fn explain(topic: &Topic, reference: &Reference) -> Vec<Explanation> {
    let (kind, word) = match topic {
        Topic::Word(kind, word) => (*kind, word.as_str()),
        Topic::Row(words) => return vec![of_row(words)],
    };
    let decimal = word.parse::<u32>().ok();
    let code = Code::parse(word).or_else(|| Code::named(word));
    let own = code::ALL.iter().find(|(number, name, _)| {
        Some(*number) == code.and_then(Code::win32) || name.eq_ignore_ascii_case(word)
    });
    let id = decimal.and_then(|it| u16::try_from(it).ok());
    let all = [
        id.and_then(|it| event(it, reference)),
        decimal.and_then(of_sql_error),
        own.map(|it| of_error(*it, reference)).or(code.map(of_code)),
        Code::parse_stop(word)
            .filter(|_| decimal.is_none())
            .map(of_code),
        property(word, reference),
        concepts::of(word),
    ];
    let others = id.into_iter().flat_map(|it| Event::numbered(it).skip(1));
    let found = all
        .into_iter()
        .flatten()
        .chain(others.map(of_other_provider));
    let is_of_sql = id.is_some_and(|it| Event::find(Provider::SqlServer, it).is_some());
    found
        .filter(|it| {
            kind.is_none_or(|kind| {
                kind == it.kind || it.kind == "status" || is_of_sql && it.kind == "event"
            })
        })
        .collect()
}

fn of_row(words: &str) -> Explanation {
    Explanation {
        kind: "row",
        name: "of a log".to_owned(),
        meaning: vec![words.to_owned()],
        checks: vec!["the rows around it: looksalive why FILE".to_owned()],
        ..Explanation::default()
    }
}

fn of_code(code: Code) -> Explanation {
    let status = Status::of(code);
    let of_volume = status.map(|it| {
        format!(
            "In event 5120: I/O to a shared volume was paused after {}",
            it.meaning
        )
    });
    let source = status.and_then(|_| conformance::address("auto-pause"));
    Explanation {
        kind: match code.kind {
            CodeKind::Status => "status",
            CodeKind::Stop => "stop",
            CodeKind::Win32 | CodeKind::Hresult => "error",
        },
        name: code
            .win32()
            .map_or_else(|| format!("{:08x}", code.value), |it| it.to_string()),
        label: Some(code.name.to_owned()),
        meaning: vec![of_volume.unwrap_or_else(|| code.meaning())],
        checks: Vec::from_iter(status.map(|it| it.check.to_owned())),
        sources: vec![source.unwrap_or_else(|| "the headers of the Windows SDK".to_owned())],
        ..Explanation::default()
    }
}

fn of_other_provider(event: &Event) -> Explanation {
    let mut found = Explanation {
        kind: "event",
        name: event.id.to_string(),
        meaning: vec![event.meaning.to_owned()],
        ..Explanation::default()
    };
    found.describe(event);
    found
}

fn of_sql_error(number: u32) -> Option<Explanation> {
    let (_, meaning, causes, check) = events::SQL_ERRORS
        .iter()
        .find(|(known, ..)| *known == number)?;
    Some(Explanation {
        kind: "error",
        name: number.to_string(),
        label: Some("of SQL Server".to_owned()),
        meaning: vec![(*meaning).to_owned()],
        causes: vec![(*causes).to_owned()],
        checks: vec![(*check).to_owned()],
        sources: vec![format!(
            "SELECT text FROM sys.messages WHERE message_id = {number}"
        )],
        ..Explanation::default()
    })
}

fn has_word(text: &str, word: &str) -> bool {
    text.split(|it: char| !it.is_alphanumeric() && it != '_')
        .any(|it| it == word)
}

/// Builds an explanation from rows of the reference: their texts, documents and cases.
fn from_rows<'r>(name: &str, rows: impl Iterator<Item = &'r Fact>) -> Explanation {
    let mut found = Explanation {
        name: name.to_owned(),
        ..Explanation::default()
    };
    let add = |list: &mut Vec<String>, new: Option<String>| {
        let new = new.filter(|it| !list.contains(it));
        list.extend(new);
    };
    for row in rows {
        found.meaning.push(match not_emulated(row) {
            Some(remark) => format!("{} {remark}", row.text),
            None => row.text.clone(),
        });
        let (address, is_about_it) = conformance::document(row.section(), name).unzip();
        // After the first source, add only documents about this very name: the main document of a
        // row's section may be about something else.
        let is_wanted = found.sources.is_empty() || is_about_it == Some(true);
        add(&mut found.sources, address.filter(|_| is_wanted));
        for case in &row.cases {
            add(&mut found.cases, Some(case.clone()));
        }
    }
    found
}

/// Returns the built-in labs in which a step expects this error.
fn labs_expecting(error: &str) -> Vec<String> {
    built_in::names_with(|text| {
        let mut after = ["refused: ", "fails: "]
            .iter()
            .flat_map(|key| text.split(key).skip(1));
        after.any(|it| it.split([',', '}', ' ', '\n']).next() == Some(error))
    })
}

/// Parses the range of event IDs of a row that begins like `1039 to 1042:`.
fn span_of(text: &str) -> Option<std::ops::RangeInclusive<u16>> {
    let (first, last) = text.split_once(':')?.0.split_once(" to ")?;
    Some(first.parse().ok()?..=last.parse().ok()?)
}

/// Returns a remark in brackets if labs do not emulate the fact of this row.
fn not_emulated(row: &Fact) -> Option<String> {
    let why = row.later.as_ref().or(row.not_here.as_ref());
    Some(format!(
        "(not emulated: {})",
        why.filter(|_| row.cases.is_empty())?
    ))
}

fn event(id: u16, reference: &Reference) -> Option<Explanation> {
    let name = id.to_string();
    // Section 9 of the reference lists events. In other sections a number may be a time, a port or
    // an error.
    let is_about = |row: &&Fact| {
        if span_of(&row.text).is_some() {
            return false;
        }
        let listed = row.text.split_once(": ").filter(|_| row.section() == "9");
        let text = row.text.to_lowercase();
        let is_in_text = ["event", "log"].iter().any(|it| text.contains(it)) && id >= 1_000;
        listed.is_some_and(|(ids, _)| has_word(ids, &name)) || is_in_text && has_word(&text, &name)
    };
    let mut rows: Vec<&Fact> = reference.row.iter().filter(is_about).collect();
    rows.sort_by_key(|it| it.section() != "9");
    let mut found = from_rows(&name, rows.iter().copied());
    let mut spans = reference.row.iter().filter(|it| it.section() == "9");
    if let Some(row) = spans.find(|row| span_of(&row.text).is_some_and(|ids| ids.contains(&id))) {
        let about = from_rows(&name, [row].into_iter());
        (found.meaning, found.sources) = ([about.meaning, found.meaning].concat(), about.sources);
        rows.insert(0, row);
        found.cases.extend(about.cases);
    }
    let entry = Event::numbered(id).next();
    if let Some(entry) = entry {
        found.describe(entry);
        // Replace the rows of the list of events, which give only the topic, with the full meaning.
        let is_of_list = |text: &String| text.starts_with(|it: char| it.is_ascii_digit());
        let mut listed = rows.into_iter().filter(|row| is_of_list(&row.text));
        let lacking = listed.find_map(not_emulated);
        found.meaning.retain(|text| !is_of_list(text));
        found
            .meaning
            .splice(..0, [entry.meaning.to_owned()].into_iter().chain(lacking));
    }
    if let Some(main) = events::source(id).and_then(conformance::address) {
        found.sources.retain(|source| *source != main);
        found.sources.insert(0, main);
    }

    let when = conformance::when_logged(id).map(str::to_owned);
    found.when = when.or(base::event_label(id));
    let is_logged = !found.meaning.is_empty() || found.when.is_some();
    // The cases that cover a row need not log this event, so list those whose title names it.
    let mut stating = conformance::all_cases();
    stating.retain(|it| is_logged && has_word(&it.title, &name));
    stating.sort_by_key(|it| !it.id.starts_with("events/"));
    found.related = std::mem::take(&mut found.cases);
    found.cases = stating.into_iter().map(|it| it.id).collect();
    let labs = EVENTS_BY_LAB.lines().filter_map(|it| it.split_once(':'));
    let logging = labs.filter(|(_, events)| has_word(events, &name));
    found.labs = logging.map(|(lab, _)| lab.to_owned()).collect();
    found
        .related
        .retain(|it| !found.cases.contains(it) && !it.starts_with("events/"));
    let emulated = lab_backend::words::event_level(id);
    // Section 9 lists all events of the cluster; section 16 covers SQL Server and Hyper-V.
    if emulated.is_none() || entry.is_none_or(|it| it.provider == Provider::Cluster) {
        found.cite_if_unsourced(if emulated.is_some() { "9" } else { "16" });
    }
    let label = found.label.take().or(emulated);
    let is_known = !(found.meaning.is_empty() && found.when.is_none() && found.labs.is_empty());
    is_known.then_some(Explanation {
        kind: "event",
        label,
        ..found
    })
}

fn of_error((number, symbol, meaning): code::Row, reference: &Reference) -> Explanation {
    let name = number.to_string();
    let is_about = |row: &&Fact| {
        let as_error = ["error", "refused", "status"]
            .iter()
            .any(|it| row.text.contains(it));
        has_word(&row.text, symbol) || as_error && number >= 1_000 && has_word(&row.text, &name)
    };
    let mut found = from_rows(&name, reference.row.iter().filter(is_about));
    found.meaning.insert(0, meaning.trim().to_owned());
    found.sources.push(code::DOCUMENT.to_owned());
    Explanation {
        kind: "error",
        label: Some(symbol.to_owned()),
        labs: labs_expecting(&name),
        ..found
    }
}

fn property(word: &str, reference: &Reference) -> Option<Explanation> {
    let mut properties = properties();
    properties.retain(|it| it.name.eq_ignore_ascii_case(word));
    let name = properties.first()?.name;
    let rows = reference.row.iter().filter(|it| has_word(&it.text, name));
    let mut found = from_rows(name, rows);
    if let Some((_, section, meaning)) = meanings::of(name) {
        found.meaning.insert(0, (*meaning).to_owned());
        // Cite only the property's own section: a row that mentions it may belong to a section
        // about something else.
        found.sources.clear();
        found.cite_if_unsourced(section);
    }
    Some(Explanation {
        kind: "property",
        labs: built_in::names_with(|text| has_word(text, name)),
        properties,
        ..found
    })
}

fn text(found: &Explanation) -> String {
    let label = found.label.as_ref().map(|it| format!(" ({it})"));
    let mut text = format!(
        "{} {}{}\n",
        found.kind,
        found.name,
        label.unwrap_or_default()
    );
    let mut part = |title: &str, lines: Vec<String>| {
        let more = lines.len().checked_sub(SHOWN_MAX).filter(|it| *it > 0);
        let more = more.map(|it| format!("and {it} more: --format json"));
        for (at, line) in lines.into_iter().take(SHOWN_MAX).chain(more).enumerate() {
            text += &format!("  {:<10} {line}\n", if at == 0 { title } else { "" });
        }
    };
    part("means", found.meaning.clone());
    part(
        "logged by",
        found
            .provider
            .iter()
            .zip(found.family)
            .map(|(by, family)| format!("{by}; family: {family}"))
            .collect(),
    );
    part(
        "values",
        Vec::from_iter(Some(found.values.join(", ")).filter(|it| !it.is_empty())),
    );
    part("likely", found.causes.clone());
    part("check", found.checks.clone());
    for it in &found.properties {
        let key = it.key.map(|key| format!("; in lab files also `{key}`"));
        let stored = if it.is_only_stored {
            "; labs store it, without effect"
        } else {
            ""
        };
        part(
            "of",
            vec![format!("{}{}{stored}", it.of, key.unwrap_or_default())],
        );
        part("", it.values.iter().map(|it| format!("  {it}")).collect());
    }
    part("in a lab", found.when.iter().cloned().collect());
    part("source", found.sources.clone());
    part(
        "labs",
        found
            .labs
            .iter()
            .map(|it| format!("looksalive run {it}"))
            .collect(),
    );
    for (title, cases) in [("cases", &found.cases), ("related", &found.related)] {
        part(
            title,
            cases
                .iter()
                .map(|it| format!("looksalive conformance run {it}"))
                .collect(),
        );
    }
    text
}
