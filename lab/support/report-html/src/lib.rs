//! Lays out reports for sharing, each as one printable HTML file without scripts. Start reading at
//! [`Page`].
//!
//! A report fills a [`Page`]. Everything that is not its `body` is escaped here; in the body,
//! text from outside goes through [`Text`], [`table`] or [`list`].

use std::fmt::{self, Display, Formatter, Write};
use std::time::SystemTime;

use chrono::DateTime;

const STYLE: &str = include_str!("report.css");
/// Precedes the JSON that a page carries.
const DATA: &str = "<pre hidden id=times>";

/// A report. Its `Display` reads the system clock to print the current date.
#[derive(Debug, Clone)]
pub struct Page {
    /// The subject, such as `Conformance of CLU1`.
    pub title: String,
    /// The verdict, which follows the title.
    pub verdict: (String, Tone),
    /// The most important result as a sentence, which comes before all else.
    pub lead: Option<String>,
    /// Facts about the subject and the run, each with its label.
    pub facts: Vec<(&'static str, String)>,
    /// The sections, as HTML.
    pub body: String,
}

/// The colour of a result. It displays as its CSS class.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tone {
    /// Passed.
    Good,
    /// Failed.
    Bad,
    /// Inconclusive, or a warning.
    Doubtful,
    /// Not a result.
    Muted,
}

impl Display for Tone {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Good => "good",
            Self::Bad => "bad",
            Self::Doubtful => "doubtful",
            Self::Muted => "muted",
        })
    }
}

impl Page {
    /// Adds hidden JSON, with which a later run compares its results.
    pub fn carry(&mut self, json: &str) {
        let text = json.replace('&', "&#38;").replace('<', "&#60;");
        self.body += &format!("{DATA}{text}</pre>");
    }
}

impl Display for Page {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let title = Text(&self.title);
        let verdict = Text(&self.verdict.0);
        let tone = self.verdict.1;
        write!(
            f,
            "<!doctype html>\n<html lang=en><meta charset=utf-8>\
             <meta name=viewport content='width=device-width, initial-scale=1'>\
             <title>{title}: {verdict}</title><style>{STYLE}</style>\
             <main><h1>{title}: <span class={tone}>{verdict}</span></h1>"
        )?;
        if let Some(lead) = &self.lead {
            write!(f, "<p class='lead {tone}'>{}</p>", Text(lead))?;
        }
        let written = format!("{}, by looksalive {}", today(), version::full());
        write!(f, "<table class=facts>")?;
        for (label, value) in self.facts.iter().chain([&("Date", written)]) {
            write!(f, "<tr><th scope=row>{label}<td>{}", Text(value))?;
        }
        writeln!(f, "</table>\n{}</main></html>", self.body)
    }
}

fn today() -> String {
    let seconds = SystemTime::UNIX_EPOCH
        .elapsed()
        .unwrap_or_default()
        .as_secs();
    let now = DateTime::from_timestamp(seconds.cast_signed(), 0).unwrap_or_default();
    now.format("%Y-%m-%d UTC").to_string()
}

/// Displays text with its markup characters escaped, also for a quoted attribute.
#[derive(Debug, Clone, Copy)]
pub struct Text<'a>(pub &'a str);

impl Display for Text<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        self.0.chars().try_for_each(|letter| match letter {
            '<' | '>' | '&' | '"' | '\'' => write!(f, "&#{};", u32::from(letter)),
            _ => f.write_char(letter),
        })
    }
}

/// A cell of a [`table`].
#[derive(Debug, Clone)]
pub struct Cell(String);

impl Cell {
    /// Makes a cell of text.
    #[must_use]
    pub fn plain(text: &str) -> Self {
        Self(format!("<td>{}", Text(text)))
    }

    /// Makes a cell of text in the colour of a result.
    #[must_use]
    pub fn toned(text: &str, tone: Tone) -> Self {
        Self(format!("<td class={tone}>{}", Text(text)))
    }
}

impl Display for Cell {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Returns the JSON that a page [carries](Page::carry). Any other text is returned as it is, since
/// it may be that JSON.
#[must_use]
pub fn data_of(text: &str) -> String {
    let hidden = text
        .split_once(DATA)
        .and_then(|(_, rest)| rest.split_once("</pre>"));
    let unescape =
        |text: String, it: char| text.replace(&format!("&#{};", u32::from(it)), &it.to_string());
    match hidden.filter(|_| text.trim_start_matches('\u{feff}').starts_with('<')) {
        Some((json, _)) => "<>\"'&".chars().fold(json.to_owned(), unescape),
        None => text.trim_start_matches('\u{feff}').to_owned(),
    }
}

/// Returns a table with these column heads and rows.
pub fn table<'a>(
    heads: impl IntoIterator<Item = &'a str>,
    rows: impl IntoIterator<Item = Vec<Cell>>,
) -> String {
    let mut html = "<table><thead><tr>".to_owned();
    html.extend(heads.into_iter().map(|head| format!("<th>{}", Text(head))));
    html += "<tbody>";
    for row in rows {
        html += "\n<tr>";
        html.extend(row.into_iter().map(|cell| cell.0));
    }
    html + "</table>\n"
}

/// Returns a list under a heading, or nothing if it is empty.
#[must_use]
pub fn list(heading: &str, lines: &[String]) -> String {
    list_under("h2", heading, lines)
}

/// Returns a list under a subheading, or nothing if it is empty.
#[must_use]
pub fn sublist(heading: &str, lines: &[String]) -> String {
    list_under("h3", heading, lines)
}

fn list_under(tag: &str, heading: &str, lines: &[String]) -> String {
    let items = lines.iter().map(|line| format!("<li>{}</li>", Text(line)));
    match items.collect::<String>() {
        items if items.is_empty() => items,
        items => format!("<{tag}>{}</{tag}><ul>{items}</ul>\n", Text(heading)),
    }
}

/// Returns a section with a lab file that the reader can unfold and copy. The section is hidden
/// when the page is printed.
#[must_use]
pub fn lab_file(text: &str) -> String {
    let summary = "<summary>The lab file that replays it</summary>";
    format!(
        "<details class=lab>{summary}<pre>{}</pre></details>\n",
        Text(text)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_stays_text_in_every_part_of_a_page() {
        let text = || "<i>".to_owned();
        let cells = vec![Cell::plain("<i>"), Cell::toned("<i>", Tone::Bad)];
        let page = Page {
            title: text(),
            verdict: (text(), Tone::Bad),
            lead: Some(text()),
            facts: vec![("Cluster", text())],
            body: table(["<i>"], [cells]) + &list("<i>", &[text()]),
        };
        let page = page.to_string();
        assert!(!page.contains("<i>"));
        assert_eq!(page.matches("&#60;i&#62;").count(), 11);
    }
}
