//! Reads events as CSV or with tabs: from Event Viewer, Export-Csv and SQL Server's Log File
//! Viewer.

use tables::{Header, SEPARATORS, cells};

use super::fields::Field;
use crate::record::{Form, Record, event_number};
use crate::stamp::Stamp;

/// The columns of a file, from its line of names.
pub(super) struct Columns {
    separator: u8,
    fields: Vec<Field>,
}

impl Columns {
    /// Returns the columns if `line` is a header with a column for the time, and a column for an
    /// event's number or its message.
    pub(super) fn of(line: &str) -> Option<Self> {
        if line.bytes().any(|byte| byte.is_ascii_digit()) {
            return None;
        }
        let Header {
            separator, names, ..
        } = Header::of(1, line);
        let fields = names
            .iter()
            .map(|name| Field::named(name).unwrap_or(Field::Other));
        let mut fields = Vec::from_iter(fields);
        let has = |wanted: &[Field]| wanted.iter().any(|field| fields.contains(field));
        let has_contents = has(&[Field::Number, Field::Instance, Field::Message]);
        let is_of_events = has(&[Field::Date, Field::Time]) && has_contents;
        // Event Viewer does not name the column of the message.
        if !has(&[Field::Message]) {
            fields.push(Field::Message);
        }
        is_of_events.then_some(Self { separator, fields })
    }

    /// Returns the columns of Event Viewer if `line` has its time and its number where that puts
    /// them. The names of its columns may be in any language.
    pub(super) fn of_row(line: &str) -> Option<Self> {
        use Field::{Date, Level, Message, Number, Other, Source};
        let fits = |separator: &u8| {
            let cells = Vec::from_iter(line.splitn(6, char::from(*separator)));
            let cell = |at: usize| cells[at].trim_matches([' ', '"']);
            cells.len() == 6
                && event_number(cell(3)).is_some()
                && !cell(0).contains(|it: char| it.is_ascii_digit())
                && Stamp::dated(cell(1)).is_some()
        };
        Some(Self {
            separator: SEPARATORS.into_iter().find(fits)?,
            fields: vec![Level, Date, Source, Number, Other, Message],
        })
    }

    /// Returns the event in a CSV record; `None` if neither a time nor an event number is found in
    /// its column.
    pub(super) fn record(&self, text: &str) -> Option<Record> {
        let mut record = Record::default();
        // Log File Viewer and Event Viewer leave separators in the last column unquoted.
        let fields = self
            .fields
            .iter()
            .chain(self.fields.last().into_iter().cycle());
        for (field, cell) in fields.zip(cells(text, self.separator)) {
            field.store(&cell, &mut record);
        }
        record.form = Form::Printed;
        (record.stamp.is_some() || record.event.is_some()).then_some(record)
    }
}
