//! The output of a read.

use std::collections::BTreeSet;

use crate::shell::{Finished, printable};

/// Characters of an invalid line that a message shows.
const LINE_CHARACTERS_MAX: usize = 200;

/// The numbers in a store. Those that no write can have, such as 0, are left out.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Numbers {
    pub(super) all: BTreeSet<u64>,
    /// Those that were printed more than once.
    pub(super) repeated: BTreeSet<u64>,
}

impl Numbers {
    /// What a read has found, or why its output cannot be trusted.
    pub(super) fn printed_by(read: &Finished) -> Result<Self, String> {
        if !read.is_success() {
            return Err(read.describe(0));
        }
        if read.is_cut_off {
            let why = "was cut off: it printed more than 64 MiB, or left a process that still \
                       had its output open";
            return Err(why.to_owned());
        }
        // A pipeline exits with the code of its last command, whatever happened to the client.
        if read.stdout.trim().is_empty() && !read.stderr.trim().is_empty() {
            return Err(format!("printed only errors{}", read.output()));
        }
        let mut numbers = Self::default();
        // After a power-off, a file has zero bytes in place of what was appended and not synced.
        let lines = read.stdout.split(['\n', '\0']).map(str::trim);
        for line in lines.filter(|it| !it.is_empty()) {
            numbers.add(line.parse().map_err(|_| not_a_number(line))?);
        }
        Ok(numbers)
    }

    fn add(&mut self, number: i128) {
        if let Ok(number @ 1..) = u64::try_from(number)
            && !self.all.insert(number)
        {
            self.repeated.insert(number);
        }
    }
}

fn not_a_number(line: &str) -> String {
    let line = printable(line, LINE_CHARACTERS_MAX);
    format!("printed `{line}`, which is not a number")
}
