//! Tables as spreadsheets write and read them.

/// A row with the line on which it begins.
pub(super) type Row = (usize, Vec<String>);

/// The rows that have anything in them. Cells are parted by what parts those of the first row: a
/// comma, a semicolon or a tab.
///
/// # Errors
/// The line of a row whose quotation mark is never closed.
pub(super) fn read(text: &str) -> Result<Vec<Row>, usize> {
    let between = text.chars().find(|it| matches!(it, ',' | ';' | '\t'));
    let text = text.replace("\r\n", "\n").replace('\r', "\n") + "\n";
    let (mut rows, mut cells, mut cell) = (Vec::new(), Vec::new(), String::new());
    let (mut line, mut began, mut is_quoted) = (1, 1, false);
    let mut signs = text.chars().peekable();
    while let Some(sign) = signs.next() {
        line += usize::from(sign == '\n');
        match sign {
            '"' if is_quoted && signs.next_if_eq(&'"').is_some() => cell.push(sign),
            '"' if is_quoted || cell.trim().is_empty() => is_quoted = !is_quoted,
            _ if is_quoted || (sign != '\n' && Some(sign) != between) => cell.push(sign),
            _ => cells.push(std::mem::take(&mut cell).trim().to_owned()),
        }
        if sign == '\n' && !is_quoted {
            rows.push((
                std::mem::replace(&mut began, line),
                std::mem::take(&mut cells),
            ));
        }
    }
    rows.retain(|(_, cells)| cells.iter().any(|it| !it.is_empty()));
    if is_quoted { Err(began) } else { Ok(rows) }
}

/// A row as text.
pub(super) fn line(cells: &[&str]) -> String {
    let cells: Vec<String> = cells.iter().copied().map(cell).collect();
    cells.join(",") + "\r\n"
}

/// A text as a cell of CSV. A spreadsheet would work out what begins like a formula.
fn cell(text: &str) -> String {
    let formula = text.starts_with(['=', '+', '-', '@', '\t', '\r']);
    let mark = if formula { "'" } else { "" };
    format!("\"{mark}{}\"", text.replace('"', "\"\""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_no_formula() {
        assert_eq!(cell("=1+1"), "\"'=1+1\"");
    }

    #[test]
    fn what_was_written_is_read_with_the_line_of_each_row() {
        let cells = ["a", "say \"n1\",\nn2", ""];
        let rows = read(&(line(&cells) + ",,\r\n5\" disk")).unwrap();
        assert_eq!(rows[0].1, cells);
        assert_eq!(rows[1], (4, vec!["5\" disk".to_owned()]));
        assert_eq!(read("a;b\n\"open;\n"), Err(2));
    }
}
