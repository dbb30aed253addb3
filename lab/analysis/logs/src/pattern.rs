//! Matches a log row against a key phrase with placeholders.
//!
//! `{s}`, `{o}`, `{r}` and `{d}` capture the subject, object, role and detail of the fact that the
//! row states, `{n}` captures a detail that is a number, and `{*}` skips anything. A placeholder
//! ends where the text after it first occurs; a placeholder at the end of the phrase captures one
//! word. Letter case is ignored.

/// The values of a row in the order subject, object, role, detail.
pub(crate) type Values<'a> = [Option<&'a str>; 4];

/// How many occurrences of one fixed text within a log row are tried at most.
const STARTS_MAX: usize = 4;

/// Returns the index in [`Values`] for the letter of a placeholder.
pub(crate) fn slot(letter: char) -> Option<usize> {
    "sord".find(if letter == 'n' { 'd' } else { letter })
}

/// A parsed key phrase.
#[derive(Debug)]
pub(crate) struct Pattern {
    first: String,
    /// The letter of each placeholder, with the text that follows it.
    rest: Vec<(char, String)>,
}

impl Pattern {
    pub(crate) fn new(phrase: &str) -> Self {
        let phrase = phrase.to_ascii_lowercase();
        let mut pieces = phrase.split('{');
        let first = pieces.next().unwrap_or_default().to_owned();
        let rest = pieces.map(|piece| {
            let text = piece.get(2..).unwrap_or_default().to_owned();
            (piece.chars().next().unwrap_or('*'), text)
        });
        Self {
            first,
            rest: rest.collect(),
        }
    }

    /// Returns the longest fixed text without digits, which every matching row contains.
    pub(crate) fn key(&self) -> &str {
        let texts = self.rest.iter().map(|(_, text)| text);
        let longest = texts
            .chain([&self.first])
            .flat_map(|it| it.split(|it: char| it.is_ascii_digit()))
            .max_by_key(|text| text.len());
        longest.unwrap_or_default()
    }

    /// Returns the values of `row` if it matches. `lower` is the row with ASCII in lower case.
    pub(crate) fn find<'a>(&self, row: &'a str, lower: &str) -> Option<Values<'a>> {
        let mut starts = lower.match_indices(&self.first).take(STARTS_MAX);
        starts.find_map(|(at, _)| self.values(row, lower, at + self.first.len()))
    }

    fn values<'a>(&self, row: &'a str, lower: &str, mut at: usize) -> Option<Values<'a>> {
        let mut values = Values::default();
        for (letter, text) in &self.rest {
            let tail = &lower[at..];
            let (length, value) = if text.is_empty() {
                let length = tail.find([' ', ',']).unwrap_or(tail.len());
                (length, row[at..at + length].trim_end_matches(['.', ';']))
            } else {
                let mut ends = tail
                    .match_indices(text.as_str())
                    .take(STARTS_MAX)
                    .map(|(at, _)| at);
                let first = ends.next()?;
                // A value such as `SQL Server (A)` may itself end in a parenthesis, so do not end
                // the value while a parenthesis in it is open.
                let is_closed = |end: &usize| {
                    let value = &tail[..*end];
                    !text.starts_with(')')
                        || value.matches('(').count() <= value.matches(')').count()
                };
                let length = [first]
                    .into_iter()
                    .chain(ends)
                    .find(is_closed)
                    .unwrap_or(first);
                (length, row[at..at + length].trim())
            };
            if *letter == 'n' {
                value.parse::<u32>().ok()?;
            }
            if let Some(slot) = slot(*letter) {
                values[slot] = Some(value).filter(|value| !value.is_empty());
            }
            at += length + text.len();
        }
        Some(values)
    }
}
