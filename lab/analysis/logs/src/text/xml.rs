//! Parses events as XML, from Event Viewer, `wevtutil` and `ToXml()`.

use quick_xml::events::{BytesStart, Event};

use crate::record::{Form, Record, event_number};
use crate::stamp::Stamp;
use crate::{Level, Provider};

/// The maximum number of values that are kept of an event.
const VALUES_MAX: usize = 16;

/// Makes a record of the elements of one event.
pub(crate) struct EventBuilder {
    record: Record,
    /// The name of the element that was opened last; empty once any element has ended since.
    element: String,
    text: String,
    /// Whether the elements are values with names of their own, as Hyper-V logs them.
    is_in_user_data: bool,
}

impl EventBuilder {
    pub(crate) fn new(line: u32) -> Self {
        Self {
            record: Record {
                form: Form::Xml,
                line,
                ..Record::default()
            },
            element: String::new(),
            text: String::new(),
            is_in_user_data: false,
        }
    }

    pub(crate) fn start(&mut self, name: &str) {
        name.clone_into(&mut self.element);
        self.text.clear();
        self.is_in_user_data =
            name == "UserData" || self.is_in_user_data && name != "RenderingInfo";
    }

    pub(crate) fn attribute(&mut self, key: &str, value: &str) {
        match (self.element.as_str(), key) {
            ("Provider", "Name") => self.record.provider = Provider::of(value),
            ("TimeCreated", "SystemTime") => {
                self.record.stamp = Stamp::dated(value).map(|(stamp, _)| stamp);
            }
            _ => {}
        }
    }

    pub(crate) fn text(&mut self, text: &str) {
        self.text.push_str(text);
    }

    pub(crate) fn end(&mut self) {
        let record = &mut self.record;
        let text = std::mem::take(&mut self.text);
        match std::mem::take(&mut self.element).as_str() {
            "EventID" => record.event = event_number(&text),
            "Computer" => record.computer = Some(text),
            "Level" => {
                record.level = match text.as_str() {
                    "1" => Some(Level::Critical),
                    "2" => Some(Level::Error),
                    "3" => Some(Level::Warning),
                    _ => record
                        .level
                        .or(Level::of(&text))
                        .or(Some(Level::Information)),
                }
            }
            "Message" => record.extend(&text),
            name if (name == "Data" || self.is_in_user_data && !name.is_empty())
                && record.values.len() < VALUES_MAX =>
            {
                record.values.push(text)
            }
            _ => {}
        }
    }

    pub(crate) fn finish(self) -> Record {
        self.record
    }
}

/// Parses one `<Event>` that begins on `line`. Parsing stops at a syntax error.
pub(super) fn parse(xml: &str, line: u32) -> Record {
    let mut reader = quick_xml::Reader::from_str(xml);
    let mut builder = EventBuilder::new(line);
    reader.config_mut().check_end_names = false;
    reader.config_mut().allow_dangling_amp = true;
    loop {
        match reader.read_event() {
            Ok(Event::Start(element)) => start(&element, &mut builder),
            Ok(Event::Empty(element)) => {
                start(&element, &mut builder);
                builder.end();
            }
            Ok(Event::End(_)) => builder.end(),
            Ok(Event::Text(text)) => builder.text(&String::from_utf8_lossy(&text)),
            Ok(Event::GeneralRef(name)) => {
                let entity = format!("&{};", String::from_utf8_lossy(&name));
                builder.text(&quick_xml::escape::unescape(&entity).unwrap_or_default());
            }
            Ok(Event::Eof) | Err(_) => return builder.finish(),
            Ok(_) => {}
        }
    }
}

fn start(element: &BytesStart<'_>, builder: &mut EventBuilder) {
    builder.start(&String::from_utf8_lossy(element.local_name().as_ref()));
    for attribute in element.attributes().with_checks(false).flatten() {
        let key = String::from_utf8_lossy(attribute.key.as_ref());
        builder.attribute(&key, &String::from_utf8_lossy(&attribute.value));
    }
}
