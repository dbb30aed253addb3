//! Positions in a lab file.

use std::fmt;

/// Line and column of the first character of a thing, both counted from one, columns in characters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Position {
    /// The index of the file: 0 for the lab file itself, from 1 for those that it includes.
    pub file: u16,
    /// Line, counted from one; zero means "not in the file" (a default).
    pub line: u32,
    /// Column in characters, counted from one.
    pub column: u32,
}

impl fmt::Display for Position {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}:{}", self.line, self.column)
    }
}
