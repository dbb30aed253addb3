//! Groups the lines of a text into records, each one log row or event. One text may mix all
//! formats, as a support ticket does.

mod columns;
mod dated;
mod fields;
mod head;
mod row;
pub(crate) mod xml;

use columns::Columns;
use fields::Field;
use head::Head;

use crate::record::{Form, Record, TEXT_MAX};
use crate::spelling::plain;
use crate::store::Store;
use crate::{Provider, table};

/// The longest event as XML or CSV. The rest of a longer one is read as other text.
const EVENT_MAX: usize = 128 << 10;

/// A record that the next line may continue.
#[derive(Default)]
struct Open {
    record: Record,
    lines: u64,
    /// The fields that the record has had so far, if it is a list of labelled fields.
    fields: Vec<Field>,
}

/// An event whose end has to be found before it can be parsed, with the number of its first line.
enum Unparsed {
    Xml(u32, String),
    Csv(u32, String),
}

/// Reads the lines of one file into the store.
pub(crate) struct TextReader<'a> {
    store: &'a mut Store,
    head: Head,
    open: Option<Open>,
    unparsed: Option<Unparsed>,
    columns: Option<Columns>,
    /// The provider that Get-WinEvent has printed above its table.
    heading: Provider,
    follows_blank: bool,
    /// Whether the line begins in the last column of a table, as Format-Table wraps a message.
    is_indented: bool,
    /// Whether the next XML belongs to the open record, as in an event copied from Event Viewer.
    awaits_xml: bool,
    last_line: u32,
}

impl<'a> TextReader<'a> {
    pub(crate) fn new(store: &'a mut Store) -> Self {
        Self {
            store,
            head: Head::default(),
            open: None,
            unparsed: None,
            columns: None,
            heading: Provider::Unnamed,
            follows_blank: false,
            is_indented: false,
            awaits_xml: false,
            last_line: 0,
        }
    }

    /// Reads a line, or the next piece of a long one if `number` is the same as before.
    pub(crate) fn read(&mut self, number: u32, line: &str) {
        let is_new = std::mem::replace(&mut self.last_line, number) != number;
        self.store.written.add(line);
        let line = plain(line, matches!(self.unparsed, Some(Unparsed::Csv(..))));
        self.is_indented = line.starts_with("                ");
        let rest = self.continue_unparsed(&line, is_new);
        let mut rest = rest.trim_ascii_start().trim_start_matches(['>', ' ', '`']);
        while let Some(start) = xml_start(rest) {
            self.unparsed = Some(Unparsed::Xml(number, String::new()));
            rest = self.continue_unparsed(&rest[start..], false);
        }
        let rest = rest.trim_ascii_end();
        if !rest.is_empty() {
            self.read_line(number, rest);
        }
        self.follows_blank = rest.is_empty();
    }

    /// Adds the last record to the store.
    pub(crate) fn flush(&mut self) {
        self.parse_unparsed();
        self.close();
    }

    fn read_line(&mut self, number: u32, line: &str) {
        if let Some(record) = row::parse(line, self.head.has_events) {
            self.begin(number, record);
        } else if self.head.enters_section(line) || self.head.read(line, self.store) {
            self.close();
        } else if line.starts_with("Event Xml:") || line.ends_with("XML:") {
            self.awaits_xml = true;
        } else if is_frame(line) || is_prompt(line) {
            self.close();
        } else if let Some((id, text)) = fields::heading(line).filter(|_| !self.is_in_row()) {
            self.add_field(number, Field::Number, id);
            if !text.is_empty() {
                self.add_field(number, Field::Message, text);
            }
        } else if let Some((field, value)) = fields::labelled(line).filter(|_| !self.is_in_row()) {
            self.add_field(number, field, value);
        } else if let Some((field, value)) = fields::by_position(line, self.open_fields()) {
            self.add_field(number, field, value);
        } else if let Some(columns) = Columns::of(line) {
            self.close();
            self.columns = Some(columns);
        } else if self.has_columns(line) && line.matches('"').count() % 2 == 1 {
            self.close();
            self.unparsed = Some(Unparsed::Csv(number, line.to_owned()));
        } else if let Some(record) = self.columns.as_ref().and_then(|it| it.record(line)) {
            self.begin(number, record);
        } else if dated::is_table_head(line) {
            self.close();
        } else if let Some(record) = self.dated(line) {
            self.begin(number, record);
        } else if let Some(record) = dated::undated_errorlog(line).filter(|_| !self.is_in_event()) {
            self.begin(number, record);
        } else {
            self.add_text(number, line);
        }
    }

    /// Returns whether a line continues a row of cluster.log. Such a row may contain an event with
    /// labelled fields, which must not be read as a new event.
    fn is_in_row(&self) -> bool {
        let open = self.open.as_ref().filter(|_| !self.follows_blank);
        open.is_some_and(|open| open.record.form == Form::ClusterLog) && self.head_is_whole()
    }

    /// Returns whether the columns of a CSV file are known, if need be from this line.
    fn has_columns(&mut self, line: &str) -> bool {
        self.columns = self.columns.take().or_else(|| Columns::of_row(line));
        self.columns.is_some()
    }

    fn open_fields(&self) -> &[Field] {
        self.open.as_ref().map_or(&[], |open| &open.fields)
    }

    /// Returns whether a line may be part of the message of an event, or of a row of cluster.log.
    fn is_in_event(&self) -> bool {
        !self.open_fields().is_empty() && !self.follows_blank || self.is_in_row()
    }

    fn head_is_whole(&self) -> bool {
        self.store
            .inputs
            .last()
            .is_some_and(|input| input.file.is_whole)
    }

    fn dated(&mut self, line: &str) -> Option<Record> {
        let is_heading = |open: &&Open| open.fields == [Field::Source];
        let heading = self.open.as_ref().filter(is_heading);
        dated::parse(
            line,
            heading.map_or(self.heading, |open| open.record.provider),
        )
    }

    fn begin(&mut self, line: u32, mut record: Record) {
        if let Some((number, level, _)) = dated::sql_error(&record.text) {
            (record.provider, record.event, record.level) =
                (Provider::SqlServer, Some(number), Some(level));
        } else if let Some(open) = &mut self.open
            && record.provider == Provider::SqlServer
            && matches!(dated::sql_error(&open.record.text), Some((_, _, false)))
            && record
                .stamp
                .zip(open.record.stamp)
                .is_none_or(|(own, head)| own.at.since(head.at).abs() < 0.1)
        {
            // The text of an error of SQL Server is in the row after its number.
            self.store.input().file.rows += 1;
            return open.record.extend(&record.text);
        }
        self.close();
        self.open = Some(Open {
            record: Record { line, ..record },
            lines: 1,
            ..Open::default()
        });
    }

    fn close(&mut self) {
        self.awaits_xml = false;
        let Some(mut open) = self.open.take() else {
            return;
        };
        if open.fields == [Field::Source] {
            self.heading = open.record.provider;
            return;
        }
        // An id alone does not make an event, because a listing of nodes has a field `Id` too.
        let is_event = open.record.stamp.is_some() || open.record.provider != Provider::Unnamed;
        if is_event && open.record.form == Form::Text && open.record.event.is_some() {
            open.record.form = Form::Printed;
        }
        if open.record.form == Form::Printed && open.record.event.is_none() {
            head::read_errorlog(&open.record.text, self.store);
        }
        let is_text = open.record.form == Form::Text;
        self.store
            .add(open.record, if is_text { open.lines } else { 1 });
    }

    /// Adds a labelled field to the open event. A repeated field, or one after the message, starts
    /// a new event.
    fn add_field(&mut self, number: u32, field: Field, value: &str) {
        let belongs = self.open.as_ref().is_some_and(|open| {
            let is_in_message = open.fields.last() == Some(&Field::Message) && self.follows_blank;
            let is_repeated = field != Field::Other && open.fields.contains(&field);
            let may_repeat = field == Field::Level && !is_in_message
                || field == Field::Date
                    && open.record.stamp.is_none()
                    && open.fields.contains(&Field::Computer);
            let begins = is_in_message && field != Field::Other;
            !open.fields.is_empty() && !begins && (!is_repeated || may_repeat)
        });
        if !belongs {
            self.begin(number, Record::default());
        }
        if let Some(open) = &mut self.open {
            field.store(value, &mut open.record);
            open.lines += u64::from(belongs);
            if open.fields.len() < 64 {
                open.fields.push(field);
            }
        }
    }

    /// Adds a line in no known format to the open record, unless it is a message of its own.
    fn add_text(&mut self, number: u32, line: &str) {
        let has_phrase =
            |text: &str| !self.store.ignores_phrases && table::find(text, |_| true).is_some();
        let continues = self.open.as_ref().is_some_and(|open| {
            let is_message = open.fields.contains(&Field::Message);
            let is_row = open.fields.is_empty() && open.record.form != Form::Text;
            let has_room = open.record.text.len() < TEXT_MAX;
            let is_undated = open.record.stamp.is_none() && open.record.form == Form::Printed;
            match (self.follows_blank, is_message, is_row) {
                // Without times, only the end of a sentence shows where a row of ERRORLOG ends.
                (false, _, true) if is_undated => {
                    !open.record.text.ends_with('.')
                        || matches!(dated::sql_error(&open.record.text), Some((_, _, false)))
                }
                (false, true, _) | (false, _, true) => true,
                (true, true, _) => open.record.text.is_empty() || !has_phrase(line),
                (true, _, true) => self.is_indented || self.head_is_whole(),
                // Hyper-V gives its reason in a further paragraph, each with the machine's id.
                (true, ..) => {
                    !open.fields.is_empty()
                        || line.contains("(Virtual machine ID") && !has_phrase(line)
                }
                (false, ..) => has_room && !(has_phrase(line) && has_phrase(&open.record.text)),
            }
        });
        if !continues {
            // Text among the rows of ERRORLOG has SQL Server's error numbers.
            let before = self.open.as_ref().filter(|it| it.fields.is_empty());
            let provider = before.map(|it| it.record.provider);
            let provider = provider.filter(|it| *it == Provider::SqlServer);
            let record = Record {
                provider: provider.unwrap_or_default(),
                ..Record::default()
            };
            self.begin(number, record);
        }
        if let Some(open) = &mut self.open {
            open.record.extend(line);
            open.lines += u64::from(continues);
        }
    }

    /// Appends `line` to the incomplete XML or CSV event; returns the text after that event's end.
    fn continue_unparsed<'l>(&mut self, line: &'l str, is_new: bool) -> &'l str {
        const END: &str = "</Event>";
        let (rest, is_complete, length) = match &mut self.unparsed {
            None => return line,
            Some(Unparsed::Xml(_, text)) => {
                text.extend(is_new.then_some(' '));
                // The end tag may have begun in the previous piece of a long line.
                let begun = (1..END.len()).find(|count| {
                    text.ends_with(&END[..*count]) && line.starts_with(&END[*count..])
                });
                let end = begun.map(|count| END.len() - count);
                let end = end.or_else(|| Some(line.find(END)? + END.len()));
                let (own, rest) = line.split_at(end.unwrap_or(line.len()));
                text.push_str(own);
                (rest, end.is_some(), text.len())
            }
            Some(Unparsed::Csv(_, text)) => {
                text.push(' ');
                text.push_str(line);
                ("", line.matches('"').count() % 2 == 1, text.len())
            }
        };
        if is_complete || length > EVENT_MAX {
            self.parse_unparsed();
        }
        rest
    }

    fn parse_unparsed(&mut self) {
        match self.unparsed.take() {
            Some(Unparsed::Xml(line, text)) => {
                let mut record = xml::parse(&text, line);
                let is_same =
                    |open: &mut Open| self.awaits_xml && open.record.event == record.event;
                if let Some(open) = self.open.take_if(is_same) {
                    (record.line, record.text) = (open.record.line, open.record.text);
                }
                self.close();
                self.store.add(record, 1);
            }
            Some(Unparsed::Csv(line, text)) => {
                let record = self.columns.as_ref().and_then(|it| it.record(&text));
                let record = record.unwrap_or_else(|| {
                    let mut record = Record::default();
                    record.extend(&text);
                    record
                });
                self.store.add(Record { line, ..record }, 1);
            }
            None => {}
        }
    }
}

/// Returns the offset at which an `<Event>` element begins, if only markup stands before it.
fn xml_start(line: &str) -> Option<usize> {
    // A browser puts a dash before each element that can be folded.
    line.trim_start_matches(['-', ' ']).strip_prefix('<')?;
    let mut starts = line.match_indices("<Event").take(2);
    let is_event = |at: &usize| matches!(line.as_bytes().get(at + 6), Some(b' ' | b'>') | None);
    starts.find(|(at, _)| is_event(at)).map(|(at, _)| at)
}

/// Returns whether a line only encloses or numbers events.
fn is_frame(line: &str) -> bool {
    ["<?xml", "<Events", "</Events", "Event["]
        .iter()
        .any(|start| line.starts_with(start))
}

/// Returns whether a line is a command at a prompt of PowerShell, such as `PS C:\>` or, in a remote
/// session, `[oak]: PS C:\>`.
fn is_prompt(line: &str) -> bool {
    let remote = line.strip_prefix('[').and_then(|it| it.split_once("]: "));
    let command = remote.map_or(line, |(_, rest)| rest).strip_prefix("PS");
    let path = command.and_then(|it| it.split_once('>'));
    path.is_some_and(|(path, _)| {
        path.trim().is_empty() || path.starts_with(' ') && path.contains(['\\', '/'])
    })
}
