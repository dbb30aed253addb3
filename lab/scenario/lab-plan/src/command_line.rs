//! Finds the program names in a shell command line.

use std::ops::Range;

/// Returns the byte ranges of the program names in a command line. A program name is the word at
/// the line's start, or after an unquoted `;`, `|`, `&`, `(` or line break. Words with quotes,
/// variables or wildcards are skipped.
#[must_use]
pub fn programs_in(line: &str) -> Vec<Range<usize>> {
    let is_plain = |it: char| it.is_alphanumeric() || "/._-+".contains(it);
    let mut found = Vec::new();
    let mut quote = None;
    let mut is_escaped = false;
    let mut is_start = true;
    let mut last = ' ';
    for (place, character) in line.char_indices() {
        if is_start && !character.is_whitespace() {
            let rest = &line[place..];
            let word = rest
                .split(|it: char| it.is_whitespace() || ";|&)<>".contains(it))
                .next();
            let word = word.filter(|it| !it.is_empty() && it.chars().all(is_plain));
            found.extend(word.map(|it| place..place + it.len()));
            is_start = false;
        }
        match (quote, character) {
            _ if std::mem::take(&mut is_escaped) => {}
            (None | Some('"'), '\\') => is_escaped = true,
            (Some(open), _) if open == character => quote = None,
            (None, '"' | '\'') => quote = Some(character),
            // A redirection such as `2>&1`, not a command separator.
            (None, '&') if last == '>' || last == '<' => {}
            (None, ';' | '|' | '&' | '(' | '\n') => is_start = true,
            _ => {}
        }
        last = character;
    }
    found
}

/// Returns whether a program's name is a relative path, which is resolved against the working
/// directory instead of being looked up in `PATH`.
#[must_use]
pub fn is_relative_path(program: &str) -> bool {
    program.contains('/') && !program.starts_with('/')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn programs_are_the_first_words_of_commands() {
        for (line, wanted) in [
            ("./put {n}", &["./put"][..]),
            (
                "  cd /mnt; ls ./up && ../bin/get 2>&1 | sort",
                &["cd", "ls", "../bin/get", "sort"],
            ),
            (
                "psql -c 'insert into t values ({n}); ./x' \"a \\\" | b\"",
                &["psql"],
            ),
            ("$LOOKSALIVE_LAB_DIR/put 1", &[]),
            ("KEY=1 client", &[]),
            ("(./a>out)", &["./a"]),
        ] {
            let found: Vec<&str> = programs_in(line).into_iter().map(|it| &line[it]).collect();
            assert_eq!(found, wanted, "{line}");
        }
    }
}
