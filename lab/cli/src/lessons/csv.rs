//! Reads and writes CSV as spreadsheets do.

use csv::{QuoteStyle, Terminator, WriterBuilder};
use tables::Row;

/// Returns the rows that are not empty.
///
/// # Errors
/// The line of a row whose quotation mark is never closed.
pub(super) fn read(text: &str, delimiter: u8) -> Result<Vec<Row>, usize> {
    // The CSV reader silently accepts an unclosed quotation mark. To detect one, append a sentinel
    // row, which the open quotation would swallow.
    let text = normalised(text, delimiter.into()) + "\nend";
    let mut rows = Vec::from_iter(tables::rows(&text, delimiter));
    let (last, _) = rows.pop().unwrap_or_default();
    match last == text.lines().count() {
        true => Ok(rows),
        false => Err(last),
    }
}

/// Unifies line ends, and removes the space that people type before a quoted cell.
fn normalised(text: &str, delimiter: char) -> String {
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    // Two quotation marks stand for one inside a cell, where the space belongs to the text.
    let parts = text.split("\"\"");
    let parts = parts.map(|it| it.replace(&format!("{delimiter} \""), &format!("{delimiter}\"")));
    parts.collect::<Vec<_>>().join("\"\"")
}

/// Formats a row as a line of CSV.
pub(super) fn line(cells: &[&str]) -> String {
    let mut writer = WriterBuilder::new();
    let writer = writer.quote_style(QuoteStyle::Always);
    let mut writer = writer.terminator(Terminator::CRLF).from_writer(Vec::new());
    // Writing to memory cannot fail.
    let _written = writer.write_record(cells.iter().copied().map(cell));
    String::from_utf8_lossy(&writer.into_inner().unwrap_or_default()).into_owned()
}

/// Escapes a cell that begins like a formula, which a spreadsheet would evaluate.
fn cell(text: &str) -> String {
    let formula = text.starts_with(['=', '+', '-', '@', '\t', '\r']);
    format!("{}{text}", if formula { "'" } else { "" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_no_formula() {
        assert_eq!(line(&["=1+1"]), "\"'=1+1\"\r\n");
    }

    #[test]
    fn empty_lines_count_and_a_space_may_stand_before_a_quoted_cell() {
        let rows = read("a, b\n\n\nann, \"n1, \"\"n2\"\"\"\n\n", b',').unwrap();
        assert_eq!(
            rows[1],
            (4, vec!["ann".to_owned(), "n1, \"n2\"".to_owned()])
        );
    }

    #[test]
    fn what_was_written_is_read_with_the_line_of_each_row() {
        let cells = ["a", "say \"n1\",\nn2", ""];
        let rows = read(&(line(&cells) + ",,\r\n5\" disk"), b',').unwrap();
        assert_eq!(rows[0].1, cells);
        assert_eq!(rows[1], (4, vec!["5\" disk".to_owned()]));
        assert_eq!(read("a;b\n\"open;\n", b';'), Err(2));
    }
}
