//! Finds the header and the rows of CSV as PowerShell, Event Viewer and spreadsheets save it. The
//! callers know which columns make a header, and what the cells mean.

/// The characters that may separate cells. Of two that are equally frequent, the later one counts.
pub const SEPARATORS: [u8; 4] = *b"|,;\t";
/// The last line on which a header is looked for.
const HEADER_LINE_MAX: usize = 50;

/// The line on which a row begins, counted from 1, and its trimmed cells.
pub type Row = (usize, Vec<String>);

/// A line, read as the names of columns.
#[derive(Clone, Debug)]
pub struct Header<'t> {
    /// The line's number, counted from 1.
    pub line: usize,
    /// The line as it is written.
    pub text: &'t str,
    /// The most frequent of the [`SEPARATORS`]; a comma if the line has none.
    pub separator: u8,
    /// The names without spaces, so that `Owner Node` is `OwnerNode`.
    pub names: Vec<String>,
}

impl<'t> Header<'t> {
    /// Reads the line with this number.
    #[must_use]
    pub fn of(line: usize, text: &'t str) -> Self {
        let count = |separator: &u8| text.bytes().filter(|byte| byte == separator).count();
        let present = SEPARATORS
            .into_iter()
            .filter(|separator| count(separator) > 0);
        let separator = present.max_by_key(count);
        // Building a CSV reader takes long, and most lines of a log have no separator.
        let cells = separator.map_or_else(|| vec![text.to_owned()], |it| cells(text, it));
        let separator = separator.unwrap_or(b',');
        Self {
            line,
            text,
            separator,
            names: names(&cells),
        }
    }

    /// Returns the first lines of a text that are not empty. A title may stand above the header.
    pub fn candidates(text: &'t str) -> impl Iterator<Item = Self> {
        let lines = (1..=HEADER_LINE_MAX).zip(text.lines());
        let lines = lines.filter(|(_, line)| !line.trim().is_empty());
        lines.map(|(number, line)| Self::of(number, line))
    }

    /// Returns the index of a column, whatever the case of its name.
    #[must_use]
    pub fn column(&self, name: &str) -> Option<usize> {
        self.names
            .iter()
            .position(|own| own.eq_ignore_ascii_case(name))
    }

    /// Returns the rows below this header in `text`.
    pub fn rows(&self, text: &str) -> impl Iterator<Item = Row> {
        let above = text.split_inclusive('\n').take(self.line);
        let below = &text[above.map(str::len).sum()..];
        rows(below, self.separator).map(|(line, cells)| (line + self.line, cells))
    }
}

/// Returns the cells of a row as [`Header::names`]. Spreadsheets add empty ones at the end.
#[must_use]
pub fn names(cells: &[String]) -> Vec<String> {
    let last = cells.iter().rposition(|cell| !cell.is_empty());
    let cells = cells.iter().take(last.map_or(0, |last| last + 1));
    cells.map(|cell| cell.replace([' ', '"'], "")).collect()
}

/// Splits one row, which may span lines, into its trimmed cells.
#[must_use]
pub fn cells(row: &str, separator: u8) -> Vec<String> {
    // Building a CSV reader takes far longer than a row without quotes.
    if !row.contains(['"', '\r', '\n', '\u{feff}']) {
        let cells = row.split(char::from(separator)).map(str::trim);
        let is_blank = cells.clone().all(str::is_empty);
        return cells.filter(|_| !is_blank).map(str::to_owned).collect();
    }
    rows(row, separator)
        .next()
        .map_or_else(Vec::new, |(_, cells)| cells)
}

/// Returns the rows that are not empty, of a text whose lines end with `\n`.
pub fn rows(text: &str, separator: u8) -> impl Iterator<Item = Row> {
    let mut reader = csv::ReaderBuilder::new();
    let reader = reader
        .delimiter(separator)
        .has_headers(false)
        .flexible(true);
    // A flexible reader of UTF-8 in memory has no errors.
    let records = reader.from_reader(text.as_bytes()).into_records().flatten();
    let rows = records.map(|record| {
        let cells = record.iter().map(|cell| cell.trim().to_owned());
        (line_of(text, &record), Vec::from_iter(cells))
    });
    rows.filter(|(_, cells)| cells.iter().any(|cell| !cell.is_empty()))
}

/// Returns the line of a record. The reader's position is before the empty lines that it skips.
fn line_of(text: &str, record: &csv::StringRecord) -> usize {
    let number = |it: u64| usize::try_from(it).unwrap_or(usize::MAX);
    let (line, byte) = record
        .position()
        .map_or((1, 0), |it| (it.line(), it.byte()));
    let rest = text.get(number(byte)..).unwrap_or_default();
    number(line) + rest.len() - rest.trim_start_matches('\n').len()
}
