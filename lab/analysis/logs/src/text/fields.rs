//! The names of an event's fields, as labels of a list and as columns of a CSV file.

use crate::record::{Record, event_number};
use crate::stamp::Stamp;
use crate::{Level, Provider};

/// A field of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Field {
    /// The name of the log, with which Event Viewer begins an event.
    Log,
    Source,
    Number,
    /// The InstanceID: the event number, with flags in the high 16 bits.
    Instance,
    Date,
    /// The time of day, where the date has none.
    Time,
    Level,
    Computer,
    Message,
    /// A field that is recognised, but whose value is not needed.
    Other,
}

/// The names of each field, in lower case and without spaces: in English, German, French, Spanish,
/// Japanese and other languages.
#[rustfmt::skip]
const NAMES: &[(Field, &[&str])] = &[
    (Field::Log, &["logname", "protokollname", "nomdujournal", "nombrederegistro", "ログ名",
        "ログの名前", "日志名称", "имяжурнала"]),
    (Field::Source, &["source", "eventsource", "providername", "quelle", "origen", "fonte",
        "origine", "ソース", "来源", "источник", "원본"]),
    (Field::Number, &["eventid", "id", "ereignis-id", "iddel'événement", "iddel'évènement",
        "id.delevento", "idevento", "identificaçãodoevento", "イベントid", "事件id", "кодсобытия",
        "이벤트id"]),
    (Field::Instance, &["instanceid"]),
    (Field::Date, &["date", "dateandtime", "logged", "timecreated", "timegenerated", "logdate",
        "datum", "datumunduhrzeit", "dateetheure", "fecha", "fechayhora", "data", "日付",
        "日付と時刻", "日期", "дата", "날짜"]),
    (Field::Time, &["time"]),
    (Field::Level, &["level", "eventtype", "entrytype", "leveldisplayname", "ebene", "niveau",
        "nivel", "レベル", "级别", "уровень"]),
    (Field::Computer, &["computer", "machinename", "ordinateur", "equipo", "コンピューター",
        "计算机", "компьютер"]),
    (Field::Message, &["description", "message", "text", "beschreibung", "descripción", "説明",
        "描述", "описание"]),
    (Field::Other, &["taskcategory", "eventcategory", "category", "categorynumber", "task",
        "keywords", "keyword", "opcode", "user", "username", "index", "timewritten", "version",
        "qualifiers", "recordid", "providerid", "processid", "threadid", "userid", "activityid",
        "relatedactivityid", "containerlog", "matchedqueryids", "bookmark", "opcodedisplayname",
        "taskdisplayname", "keywordsdisplaynames", "properties", "replacementstrings", "site",
        "container", "aufgabenkategorie", "schlüsselwörter", "benutzer", "タスクのカテゴリ",
        "キーワード", "ユーザー"]),
];

/// The fields of an event that is copied from Event Viewer, in their order in every language.
#[rustfmt::skip]
const VIEWER: [Field; 10] = [
    Field::Log, Field::Source, Field::Date, Field::Number, Field::Other, Field::Level, Field::Other,
    Field::Other, Field::Computer, Field::Message,
];
/// The longest name of a field, in bytes.
const NAME_MAX: usize = 64;

impl Field {
    pub(super) fn named(name: &str) -> Option<Self> {
        if name.len() > NAME_MAX {
            return None;
        }
        let name = name.to_lowercase().replace([' ', '*', '\t'], "");
        let found = NAMES
            .iter()
            .find(|(_, names)| names.contains(&name.as_str()));
        found.map(|(field, _)| *field)
    }

    /// Stores a value of this field in `record`.
    pub(super) fn store(self, value: &str, record: &mut Record) {
        let stamp = |text: &str| Stamp::dated(text).map(|(stamp, _)| stamp);
        match self {
            Self::Source if !value.is_empty() => {
                // Log File Viewer has the process of SQL Server as the source of its rows.
                record.provider = if super::dated::is_sql_process(value) {
                    Provider::SqlServer
                } else {
                    Provider::of(value)
                };
            }
            Self::Number => record.event = event_number(value),
            Self::Instance => record.event = record.event.or(event_number(value)),
            Self::Date => {
                record.stamp = stamp(value).or(record.stamp);
                value.clone_into(&mut record.date);
            }
            Self::Time => {
                record.date = format!("{} {value}", record.date).trim().to_owned();
                record.stamp = stamp(value).or(stamp(&record.date));
            }
            Self::Level => record.level = record.level.max(Level::of(value)),
            Self::Computer => {
                record.computer = Some(value.to_owned()).filter(|name| !name.is_empty());
            }
            Self::Message => record.extend(value),
            Self::Source | Self::Log | Self::Other => {}
        }
    }
}

/// Splits a line such as `Event ID:   1135` into its field and its value.
pub(super) fn labelled(line: &str) -> Option<(Field, &str)> {
    let (label, value) = line.split_once([':', '：'])?;
    Some((Field::named(label)?, value.trim_matches([' ', '\t', '*'])))
}

/// Splits a line whose label is not known into its field and its value, if Event Viewer has that
/// field after the fields `before`, or begins an event with it.
pub(super) fn by_position<'l>(line: &'l str, before: &[Field]) -> Option<(Field, &'l str)> {
    let (label, value) = line.split_once([':', '：'])?;
    let value = value.trim_matches([' ', '\t']);
    if label.len() > NAME_MAX || label.contains(|it: char| it.is_ascii_digit() || it == '"') {
        return None;
    }
    let is_log = matches!(value, "System" | "Application")
        || value.starts_with("Microsoft-Windows-") && value.contains('/') && !value.contains(' ');
    let next = VIEWER.strip_prefix(before).filter(|_| !before.is_empty());
    let field = next.and_then(<[_]>::first).copied();
    Some((field.or(is_log.then_some(Field::Log))?, value))
}

/// Splits a heading as people type it, such as `Error Event ID 1069: text`, into the number and the
/// text.
pub(super) fn heading(line: &str) -> Option<(&str, &str)> {
    let start = line.bytes().take(32).position(|it| it.is_ascii_digit())?;
    let (label, rest) = line.split_at(start);
    let label = label.to_ascii_lowercase();
    let mut words = label
        .split(|it: char| !it.is_alphabetic())
        .filter(|it| !it.is_empty() && Level::of(it).is_none());
    let is_label = matches!(
        (words.next()?, words.next()),
        ("event", None | Some("id")) | ("eventid", None)
    );
    let (number, text) = rest.split_at(rest.bytes().take_while(u8::is_ascii_digit).count());
    let text = text.trim_start_matches([' ', '\t', ':', '-', '–', ',', '*']);
    // A sentence about an event goes on in lower case.
    (is_label && !text.starts_with(char::is_lowercase)).then_some((number, text))
}
