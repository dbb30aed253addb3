//! The text of a lab file, and how byte offsets become lines and columns.

use crate::position::Position;

/// A range of bytes of the text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Span {
    /// Offset of the first byte.
    pub start: usize,
    /// Offset after the last byte.
    pub end: usize,
}

impl Span {
    /// Returns the span moved forward by `by` bytes.
    pub(crate) fn shifted(self, by: usize) -> Self {
        Self {
            start: self.start + by,
            end: self.end + by,
        }
    }
}

/// A lab file as text, and after it the texts of the files that it includes.
#[derive(Debug, Clone)]
pub struct Source {
    text: String,
    /// Offsets of the first byte of every line; never empty.
    line_starts: Vec<usize>,
    /// The files in the order of their text; never empty.
    files: Vec<File>,
}

#[derive(Debug, Clone)]
struct File {
    name: String,
    /// Offset of its first byte.
    start: usize,
    /// The index of its first line in `line_starts`.
    first_line: usize,
}

impl Source {
    /// Creates the source of a single file.
    #[must_use]
    pub fn new(name: impl Into<String>, text: impl Into<String>) -> Self {
        let text = text.into();
        // A line ends with LF, CRLF, or CR alone.
        let breaks = text.match_indices(['\n', '\r']).filter(|(offset, found)| {
            *found == "\n" || text.as_bytes().get(offset + 1) != Some(&b'\n')
        });
        let after_breaks = breaks.map(|(offset, _)| offset + 1);
        let line_starts = std::iter::once(0).chain(after_breaks).collect();
        Self {
            text,
            line_starts,
            files: vec![File {
                name: name.into(),
                start: 0,
                first_line: 0,
            }],
        }
    }

    /// Appends an included file; returns the offset of its first byte.
    pub(crate) fn append(&mut self, included: &Self) -> usize {
        self.text.push('\n');
        let start = self.text.len();
        let first_line = self.line_starts.len();
        self.text.push_str(&included.text);
        let lines = included.line_starts.iter().map(|line| line + start);
        self.line_starts.extend(lines);
        self.files.push(File {
            name: included.name().to_owned(),
            start,
            first_line,
        });
        start
    }

    /// Returns the name of each file, and the range of its text.
    pub(crate) fn files(&self) -> impl DoubleEndedIterator<Item = (&str, std::ops::Range<usize>)> {
        self.files.iter().enumerate().map(|(at, it)| {
            let end = self
                .files
                .get(at + 1)
                .map_or(self.text.len(), |next| next.start - 1);
            (it.name.as_str(), it.start..end)
        })
    }

    /// Returns the file's name as the user gave it.
    #[must_use]
    pub fn name(&self) -> &str {
        self.files.first().map_or("", |file| &file.name)
    }

    /// Returns the name of the file that contains the offset.
    #[must_use]
    pub fn name_at(&self, offset: usize) -> &str {
        let file = self.files.get(self.file_index(offset));
        file.map_or("", |file| &file.name)
    }

    /// Returns the names of the included files, in the order of [`Position::file`].
    pub(crate) fn included(&self) -> Vec<String> {
        let included = self.files.iter().skip(1);
        included.map(|file| file.name.clone()).collect()
    }

    /// Returns the whole text.
    #[must_use]
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns the line and column of a byte offset, which is clamped to the end of the text.
    #[must_use]
    pub fn position(&self, offset: usize) -> Position {
        let offset = self.boundary(offset);
        let line = self.line_index(offset);
        let before = self
            .text
            .get(self.line_start(line)..offset)
            .unwrap_or_default();
        let file = self.file_index(offset);
        Position {
            line: saturating_u32(line + 1 - self.first_line(file)),
            column: saturating_u32(before.chars().count() + 1),
            file: u16::try_from(file).unwrap_or(u16::MAX),
        }
    }

    /// Returns the span of the line that contains the offset, without its line break.
    #[must_use]
    pub fn line_span(&self, offset: usize) -> Span {
        let line = self.line_index(self.boundary(offset));
        let start = self.line_start(line);
        let rest = self.text.get(start..).unwrap_or_default();
        let length = rest.find(['\n', '\r']).unwrap_or(rest.len());
        Span {
            start,
            end: start + length,
        }
    }

    /// Returns the span from a position to the end of its line.
    pub(crate) fn line_from(&self, position: Position) -> Span {
        let line = usize::try_from(position.line)
            .unwrap_or(usize::MAX)
            .saturating_sub(1)
            .saturating_add(self.first_line(position.file.into()));
        let whole = self.line_span(self.line_start(line));
        let column = usize::try_from(position.column)
            .unwrap_or(usize::MAX)
            .saturating_sub(1);
        let skipped = self
            .slice(whole)
            .char_indices()
            .nth(column)
            .map_or(0, |(offset, _)| offset);
        Span {
            start: whole.start + skipped,
            end: whole.end,
        }
    }

    /// Returns the text of a span; empty if the span is invalid.
    #[must_use]
    pub fn slice(&self, span: Span) -> &str {
        self.text.get(span.start..span.end).unwrap_or_default()
    }

    /// Returns the nearest character boundary at or before the offset.
    pub(crate) fn boundary(&self, offset: usize) -> usize {
        let mut offset = offset.min(self.text.len());
        while !self.text.is_char_boundary(offset) {
            offset -= 1;
        }
        offset
    }

    fn line_index(&self, offset: usize) -> usize {
        self.line_starts
            .partition_point(|&start| start <= offset)
            .saturating_sub(1)
    }

    fn file_index(&self, offset: usize) -> usize {
        self.files
            .partition_point(|file| file.start <= offset)
            .saturating_sub(1)
    }

    fn first_line(&self, file: usize) -> usize {
        self.files.get(file).map_or(0, |file| file.first_line)
    }

    fn line_start(&self, line: usize) -> usize {
        self.line_starts.get(line).copied().unwrap_or_default()
    }
}

fn saturating_u32(number: usize) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_count_characters_and_lines_count_from_one() {
        let source = Source::new("x", "äb\nc");
        assert_eq!(source.position(0).to_string(), "1:1");
        assert_eq!(source.position(2).to_string(), "1:2");
        assert_eq!(source.position(4).to_string(), "2:1");
        assert_eq!(source.position(99).to_string(), "2:2");
    }

    #[test]
    fn included_files_count_their_own_lines() {
        let mut source = Source::new("main", "one\ntwo");
        let start = source.append(&Source::new("other", "three\nfour"));
        assert_eq!(source.name_at(5), "main");
        assert_eq!(source.name_at(start), "other");
        let four = source.position(start + 8);
        assert_eq!((four.line, four.column, four.file), (2, 3, 1));
        assert_eq!(source.slice(source.line_from(four)), "ur");
        assert_eq!(source.position(start - 1).to_string(), "2:4");
    }

    #[test]
    fn a_line_ends_before_its_break() {
        let source = Source::new("x", "one\r\ntwo");
        assert_eq!(source.slice(source.line_span(1)), "one");
        assert_eq!(source.slice(source.line_span(6)), "two");
        let source = Source::new("x", "one\rtwo\r");
        assert_eq!(source.position(5).to_string(), "2:2");
        assert_eq!(source.slice(source.line_span(5)), "two");
    }
}
