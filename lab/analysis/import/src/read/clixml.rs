//! Reads files of `Export-Clixml` (MS-PSRP section 2.2.5).

use std::collections::BTreeMap;

use admin_api::Value;
use quick_xml::events::{BytesStart, Event};

use crate::limits::Tally;
use crate::record::{Lines, Listing, Place, Problem, Record};

/// The maximum nesting of elements; `Export-Clixml` needs 4 for each level of its `-Depth`.
const DEPTH_MAX: usize = 128;

#[derive(Debug, Default)]
struct Element {
    tag: String,
    /// The attribute `N`: the name of a property.
    name: String,
    reference: Option<String>,
    text: String,
    children: Vec<Self>,
    offset: usize,
}

impl Element {
    fn child(&self, tags: &[&str]) -> Option<&Self> {
        self.children
            .iter()
            .find(|it| tags.contains(&it.tag.as_str()))
    }

    fn properties(&self) -> impl Iterator<Item = &Self> {
        let sets = self
            .children
            .iter()
            .filter(|it| it.tag == "Props" || it.tag == "MS");
        sets.flat_map(|it| &it.children)
    }

    fn items(&self) -> Option<&[Self]> {
        self.child(&["LST", "IE"]).map(|it| it.children.as_slice())
    }
}

/// The elements that a `Ref` or `TNRef` can refer to (objects and lists of type names), by tag and
/// `RefId`.
struct Known<'a>(BTreeMap<(&'a str, &'a str), &'a Element>);

impl<'a> Known<'a> {
    fn learn(&mut self, element: &'a Element) {
        if let Some(number) = &element.reference {
            self.0.entry((&element.tag, number)).or_insert(element);
        }
        element.children.iter().for_each(|it| self.learn(it));
    }

    fn resolve(&self, element: &'a Element) -> &'a Element {
        let tag = match element.tag.as_str() {
            "Ref" => "Obj",
            "TNRef" => "TN",
            _ => return element,
        };
        let number = element.reference.as_deref().unwrap_or_default();
        self.0.get(&(tag, number)).copied().unwrap_or(element)
    }

    fn type_of(&self, object: &'a Element) -> Option<String> {
        let names = self.resolve(object.child(&["TN", "TNRef"])?);
        Some(names.children.first()?.text.clone())
    }

    fn text(&self, element: &'a Element) -> String {
        let element = self.resolve(element);
        let name = element.properties().find(|it| it.name == "Name");
        unescape(
            &name
                .or_else(|| element.child(&["ToString"]))
                .unwrap_or(element)
                .text,
        )
    }

    /// Counts each value as it is made, since references can repeat a long one without end.
    fn record(
        &self,
        object: &'a Element,
        place: Place,
        tally: &mut Tally,
    ) -> Result<Record, Problem> {
        tally.add_object(&place)?;
        let mut counted = |name: &str, text: String| {
            tally.add_value(name.len() + text.len(), &place)?;
            Ok(text)
        };
        let mut fields = Vec::new();
        for property in object.properties() {
            let value = if let Some(items) = self.resolve(property).items() {
                counted(&property.name, String::new())?;
                let texts = items.iter().map(|item| counted("", self.text(item)));
                Value::Texts(texts.collect::<Result<_, Problem>>()?)
            } else {
                Value::Text(counted(&property.name, self.text(property))?)
            };
            fields.push((property.name.clone(), value));
        }
        Ok(Record { place, fields })
    }
}

pub(super) fn listings(
    text: &str,
    first: &Place,
    tally: &mut Tally,
) -> Result<Vec<Listing>, Problem> {
    let elements = text.matches('<').count() - text.matches("</").count();
    tally.check_room(elements, first)?;
    let document = parse(text, first)?;
    let mut known = Known(BTreeMap::new());
    known.learn(&document);
    let tops = document.children.iter().flat_map(|it| &it.children);
    let objects = tops.flat_map(|it| it.items().unwrap_or(std::slice::from_ref(it)));
    let mut lines = Lines::new(text, first);
    let mut found = Vec::<Listing>::new();
    for element in objects {
        let object = known.resolve(element);
        let origin = known.type_of(object);
        let record = known.record(object, lines.place(element.offset), tally)?;
        match found.last_mut().filter(|it| it.origin == origin) {
            Some(listing) => listing.records.push(record),
            None => {
                tally.add_value(origin.as_ref().map_or(0, String::len), &record.place)?;
                found.push(Listing::new(origin, vec![record]));
            }
        }
    }
    Ok(found)
}

fn parse(text: &str, first: &Place) -> Result<Element, Problem> {
    let mut reader = quick_xml::Reader::from_str(text);
    let mut open = vec![Element::default()];
    loop {
        let offset = usize::try_from(reader.buffer_position()).unwrap_or(usize::MAX);
        let broken = |why: &str| {
            let place = Lines::new(text, first).place(offset);
            place.problem(
                format!("this XML cannot be read: {why}"),
                "copy the whole file again",
            )
        };
        match reader
            .read_event()
            .map_err(|why| broken(&why.to_string()))?
        {
            Event::Start(_) if open.len() > DEPTH_MAX => {
                return Err(broken("it is nested too deeply"));
            }
            Event::Eof if open.len() > 1 => return Err(broken("it ends too early")),
            Event::Eof => return Ok(open.pop().unwrap_or_default()),
            event => take(&mut open, &event, offset),
        }
    }
}

fn take(open: &mut Vec<Element>, event: &Event<'_>, offset: usize) {
    let closed = match event {
        Event::Start(tag) => return open.push(element(tag, offset)),
        Event::Empty(tag) => Some(element(tag, offset)),
        Event::End(_) => open.pop(),
        _ => None,
    };
    let Some(parent) = open.last_mut() else {
        return;
    };
    if let Some(mut closed) = closed {
        // Most elements have one child, and a vector reserves room for four.
        closed.children.shrink_to_fit();
        parent.children.push(closed);
    }
    match event {
        Event::Text(text) => parent.text += &String::from_utf8_lossy(text),
        Event::GeneralRef(name) => {
            let entity = format!("&{};", String::from_utf8_lossy(name));
            parent.text += &quick_xml::escape::unescape(&entity).unwrap_or_default();
        }
        _ => {}
    }
}

fn element(tag: &BytesStart<'_>, offset: usize) -> Element {
    let attribute = |name: &str| {
        let found = tag.try_get_attribute(name).ok()??;
        Some(String::from_utf8_lossy(&found.value).into_owned())
    };
    Element {
        tag: String::from_utf8_lossy(tag.local_name().as_ref()).into_owned(),
        name: attribute("N").unwrap_or_default(),
        reference: attribute("RefId"),
        offset,
        ..Element::default()
    }
}

/// Decodes escapes such as `_x005F_`, which stand for control characters and some underscores.
fn unescape(text: &str) -> String {
    let mut parts = text.trim().split("_x");
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let code = part.split_once('_').filter(|(digits, _)| digits.len() == 4);
        let decoded = code.and_then(|(digits, rest)| {
            Some((char::from_u32(u32::from_str_radix(digits, 16).ok()?)?, rest))
        });
        plain += &decoded.map_or_else(|| format!("_x{part}"), |(it, rest)| format!("{it}{rest}"));
    }
    plain
}
