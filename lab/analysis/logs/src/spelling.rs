//! Simplifies the spelling of lines so that phrases are found in them, and finds the names in them
//! as they were written.

use std::borrow::Cow;

/// The bytes that are kept of earlier lines. They hold the text of a record.
const KEPT_BYTES: usize = 2 * crate::record::TEXT_MAX;

/// The last lines of a file as they were written.
#[derive(Debug, Default)]
pub(crate) struct Written(String);

impl Written {
    pub(crate) fn add(&mut self, line: &str) {
        if self.0.len() > 2 * KEPT_BYTES {
            self.0
                .drain(..self.0.floor_char_boundary(self.0.len() - KEPT_BYTES));
        }
        // A web page may have replaced every space, also those in names.
        match line.contains(' ') {
            true => self.0.push_str(line),
            false => self.0.push_str(&line.replace('\u{a0}', " ")),
        }
        self.0.push('\n');
    }

    /// Returns a value from [`plain`] text, whose runs of spaces may be collapsed, as it was
    /// written.
    pub(crate) fn of<'a>(&'a self, value: &'a str) -> &'a str {
        if memchr::memmem::rfind(self.0.as_bytes(), value.as_bytes()).is_some() {
            return value;
        }
        // Lines that are plain as they stand spell nothing in another way.
        if self.0.is_ascii() && memchr::memmem::find(self.0.as_bytes(), b"  ").is_none() {
            return value;
        }
        let starts = self.0.char_indices().rev();
        let mut starts = starts.filter(|(_, letter)| plain_letter(*letter, '"').is_some());
        starts
            .find_map(|(at, _)| spelled(&self.0[at..], value))
            .unwrap_or(value)
    }
}

/// Returns the start of `text` whose plain form is `value`.
fn spelled<'t>(text: &'t str, value: &str) -> Option<&'t str> {
    let mut rest = text.chars();
    let mut follows_space = false;
    for wanted in value.chars() {
        let mut letters = rest
            .by_ref()
            .filter_map(|letter| plain_letter(letter, wanted));
        letters
            .find(|letter| *letter == wanted || *letter != ' ' || !follows_space)
            .filter(|letter| *letter == wanted)?;
        follows_space = wanted == ' ';
    }
    Some(&text[..text.len() - rest.as_str().len()])
}

/// Removes invisible marks, and replaces the typographic quotes and special spaces that editors,
/// web pages and Event Viewer add. Inside plain double quotes, as in a cell of a CSV file,
/// typographic ones become single quotes.
pub(crate) fn plain(line: &str, is_in_quotes: bool) -> Cow<'_, str> {
    if line.is_ascii() {
        return line.into();
    }
    let double = if is_in_quotes || line.contains('"') {
        '\''
    } else {
        '"'
    };
    line.chars()
        .filter_map(|letter| plain_letter(letter, double))
        .collect()
}

fn plain_letter(letter: char, double: char) -> Option<char> {
    match letter {
        '\u{feff}' | '\u{200b}'..='\u{200f}' => None,
        '\u{2018}' | '\u{2019}' => Some('\''),
        '\u{201c}' | '\u{201d}' => Some(if double == '\'' { double } else { '"' }),
        '\u{a0}' | '\u{202f}' | '\u{3000}' => Some(' '),
        other => Some(other),
    }
}
