//! Fits text to the width of a terminal.

use textwrap::core::display_width;
use textwrap::{Options, WordSeparator, WordSplitter};

/// A column that begins with one of these is a command or a link, and stays whole to be copied.
const COPIED: [&str; 4] = ["looksalive ", "sudo ", "fix ", "https://"];

/// Breaks long lines between words. The rest of a line is indented to its last column.
pub(crate) fn wrap(text: &str, width: usize) -> String {
    Vec::from_iter(text.split('\n').map(|it| wrap_line(it, width))).join("\n")
}

fn wrap_line(line: &str, width: usize) -> String {
    let is_copied = |column: &str| COPIED.iter().any(|it| column.trim_start().starts_with(it));
    if display_width(line) <= width || line.split_inclusive("  ").any(is_copied) {
        return line.to_owned();
    }
    let columns = line
        .match_indices("  ")
        .map(|(at, _)| display_width(&line[..line.len() - line[at..].trim_start().len()]));
    let indent = " ".repeat(
        columns
            .take_while(|it| *it <= width / 2)
            .last()
            .unwrap_or(2),
    );
    let options = Options::new(width)
        .subsequent_indent(&indent)
        .break_words(false)
        .word_separator(WordSeparator::AsciiSpace)
        .word_splitter(WordSplitter::NoHyphenation);
    textwrap::fill(line, options)
}

#[test]
fn text_continues_in_its_column_and_commands_stay_whole() {
    assert_eq!(
        wrap(" 1 s   n1 loses its power\n\n", 20),
        " 1 s   n1 loses its\n       power\n\n"
    );
    assert_eq!(wrap("see /a/long/file-name", 9), "see\n  /a/long/file-name");
    for whole in [
        "  looksalive replay mine --seed 3",
        "\x1b[31mn1 fails\x1b[0m",
    ] {
        assert_eq!(wrap(whole, 9), whole);
    }
}
