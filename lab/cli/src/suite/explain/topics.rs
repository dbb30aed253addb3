//! Splits the user's typed or pasted text into topics for `explain`.

use std::io::Cursor;

use logs::{Kind, Options, Reader};

/// Words that are skipped, such as `id` in `event id 1135`.
const FILLERS: [&str; 6] = ["id", "code", "number", "status", "stop", "property"];

/// One thing to explain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Topic {
    /// A number or a lower-case name, with the preceding keyword (`event` or `error`), if any.
    Word(Option<&'static str>, String),
    /// The description of a recognised log row that has no event ID.
    Row(String),
}

/// Returns the topics of a text: the events, status codes and log rows in a pasted message, or each
/// word if there are none.
pub(super) fn of(text: &str) -> Vec<Topic> {
    let words = of_words(text);
    // `event 1135 1177` has the form of a heading with its message.
    let is_list = words.iter().all(
        |it| matches!(it, Topic::Word(_, word) if word.starts_with(|it: char| it.is_ascii_digit())),
    );
    let mut topics = if is_list {
        Vec::new()
    } else {
        of_message(text)
    };
    if topics.is_empty() {
        topics = words;
    }
    let mut seen = Vec::new();
    topics.retain(|topic| {
        !seen.contains(topic) && {
            seen.push(topic.clone());
            true
        }
    });
    topics
}

fn of_message(text: &str) -> Vec<Topic> {
    let mut reader = Reader::default();
    // Reading from memory does not fail.
    let _read = reader.read("", Cursor::new(text));
    let facts = reader.finish(Options::default()).facts.into_iter();
    let topics = facts.flat_map(|fact| {
        let status = fact.code();
        let own = match fact.event {
            Some(id) => Some(Topic::Word(Some("event"), id.to_string())),
            None => (fact.kind != Kind::OtherError).then(|| Topic::Row(fact.words())),
        };
        own.into_iter()
            .chain(status.map(|it| Topic::Word(None, it.name.to_lowercase())))
    });
    topics.take(64).collect()
}

fn of_words(text: &str) -> Vec<Topic> {
    let text = text.to_lowercase();
    let mut kind = None;
    let mut topics = Vec::new();
    let words = text.split(|it: char| it.is_whitespace() || ",;:()'\"".contains(it));
    for word in words
        .map(|word| word.trim_end_matches('.'))
        .filter(|word| !word.is_empty())
    {
        match word {
            "event" | "events" => kind = Some("event"),
            "error" | "errors" | "msg" => kind = Some("error"),
            _ if FILLERS.contains(&word) => {}
            _ => {
                kind = kind.filter(|_| word.starts_with(|it: char| it.is_ascii_digit()));
                topics.push(Topic::Word(kind, word.to_owned()));
            }
        }
    }
    topics
}
