//! Parses the output of a `command` workload's read command, which prints the stored numbers one
//! per line.

use std::collections::BTreeSet;

use lab_backend::shell::{Finished, printable};

/// Characters of an invalid line that a message shows.
const LINE_CHARACTERS_MAX: usize = 200;

/// The numbers that a read has printed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Numbers {
    pub(super) all: BTreeSet<i64>,
    /// Those that were printed more than once.
    pub(super) repeated: BTreeSet<i64>,
    /// The first line that is not a number.
    pub(super) damaged: Option<String>,
}

impl Numbers {
    /// Returns what a read has found, or why its output cannot be trusted.
    ///
    /// Other text among the numbers is a damaged record if the command `prints_only_numbers`, as an
    /// earlier read has shown. Otherwise it may be a heading, or an error message.
    pub(super) fn printed_by(read: &Finished, prints_only_numbers: bool) -> Result<Self, String> {
        if !read.is_success() {
            return Err(read.describe(0));
        }
        if read.is_cut_off {
            let why = "was cut off: it printed more than 64 MiB, or left a process that still \
                       had its output open";
            return Err(why.to_owned());
        }
        // Treat error output without any numbers as a failure: a pipeline exits with the code of
        // its last command, even if the client failed.
        if read.stdout.trim().is_empty() && !read.stderr.trim().is_empty() {
            return Err(format!("printed only errors{}", read.output()));
        }
        let mut numbers = Self::default();
        // Split at zero bytes too: after a power-off, a file has them in place of data that was
        // appended and not synced.
        let lines = read.stdout.split(['\n', '\0']).map(str::trim);
        lines
            .filter(|it| !it.is_empty())
            .for_each(|it| numbers.add(it));
        match &numbers.damaged {
            Some(line) if !prints_only_numbers || numbers.all.is_empty() => {
                Err(format!("printed `{line}`, which is not a number"))
            }
            _ => Ok(numbers),
        }
    }

    fn add(&mut self, line: &str) {
        match line.parse() {
            Ok(number) if self.all.insert(number) => {}
            Ok(number) => drop(self.repeated.insert(number)),
            Err(_) if self.damaged.is_some() => {}
            Err(_) => self.damaged = Some(printable(line, LINE_CHARACTERS_MAX)),
        }
    }
}
