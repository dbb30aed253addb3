//! The result of reading logs: the recognised rows (log lines or events) as facts, and statistics
//! of the files.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use chrono::{DateTime, Datelike};
use serde::{Serialize, Serializer};

use crate::stamp::{DAY, YEAR_UNKNOWN};
use crate::{BackgroundError, Kind, Quote, Recurrence, Source};

/// A name or a short value from a row.
pub type Name = Arc<str>;

/// Milliseconds since 1970. Rows without a date are in January 1970 and those without a year in
/// 1972; both are displayed without the part that they lack.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Time(pub i64);

impl Time {
    /// Returns the seconds from `earlier` to this time; negative if `earlier` is in fact later.
    #[must_use]
    pub fn since(self, earlier: Self) -> f64 {
        (self.0 - earlier.0) as f64 / 1_000.0
    }

    /// Returns this time plus a number of seconds.
    #[must_use]
    pub fn plus(self, seconds: i64) -> Self {
        Self(self.0 + seconds * 1_000)
    }
}

impl fmt::Display for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time = DateTime::from_timestamp_millis(self.0).unwrap_or_default();
        let format = match time.year() {
            _ if self.0 < 365 * DAY => "%H:%M:%S%.3f",
            YEAR_UNKNOWN => "%m-%d %H:%M:%S%.3f",
            _ => "%Y-%m-%d %H:%M:%S%.3f",
        };
        write!(f, "{}", time.format(format))
    }
}

impl Serialize for Time {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// One row that was recognised. [`Kind`] says what its values mean.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fact {
    /// The kind of fact that the row states.
    pub kind: Kind,
    /// The public source that documents the row's wording or event ID.
    pub source: Source,
    /// The event ID, if the row is an event.
    pub event: Option<u16>,
    /// When it was written. A row without a time has that of its neighbour in the file.
    pub at: Time,
    /// The resolution of the row's timestamp in milliseconds, such as 60,000; `None` without one.
    pub resolution: Option<u16>,
    /// The index of its file in [`Logs::files`].
    pub file: usize,
    /// Its first line, or the number of its record in an `.evtx` file.
    pub line: u32,
    /// The node that wrote it.
    pub node: Option<Name>,
    /// The node, resource or other object that it is about.
    pub subject: Option<Name>,
    /// A second object, such as the local end of a route.
    pub object: Option<Name>,
    /// The role that the row is about. If the row names only a resource, the role may come from
    /// other rows.
    pub role: Option<Name>,
    /// A state, status or count.
    pub detail: Option<Name>,
    /// The row itself. Of very large logs, only the rows of errors and trouble are kept.
    pub quote: Option<Box<Quote>>,
    /// Whether it is an error that is logged all the time.
    pub recurrence: Recurrence,
}

/// The statistics of one input file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct File {
    /// Its name; `ARCHIVE/NAME` inside a zip.
    pub name: String,
    /// The node that wrote it, if the file says so.
    pub node: Option<String>,
    /// Whether it is a complete cluster log as Get-ClusterLog wrote it, so that the absence of a
    /// row is evidence too.
    pub is_whole: bool,
    /// The number of its rows, events included.
    pub rows: u64,
    /// The rows that were not understood.
    pub not_understood: u64,
    /// The rows not understood that have the level of an error or a warning.
    pub errors_not_understood: u64,
    /// The rows not understood that are in no log format at all.
    pub other_text: u64,
    /// The rows not understood that do not call themselves information, and so may report a
    /// failure.
    #[serde(skip)]
    pub doubtful: u64,
    /// The line and the text of the last of those that speak of trouble, or else of the last ones.
    #[serde(skip)]
    pub worst: Vec<(u32, String)>,
    /// The line and the text of the first date of an event that could not be read.
    #[serde(skip)]
    pub unread_date: Option<(u32, String)>,
    /// The time of the file's last row in the format of a cluster log.
    #[serde(skip)]
    pub last_row: Option<Time>,
}

/// The facts of all input files.
#[derive(Clone, Debug, Default)]
pub struct Logs {
    /// The facts, oldest first. Those of the same time keep the order of their log.
    pub facts: Vec<Fact>,
    /// The errors that are logged all the time, the most frequent first.
    pub background: Vec<BackgroundError>,
    /// The files, in the order in which they were read.
    pub files: Vec<File>,
    /// Notes on the alignment of times, on ambiguities, and on input that was not read or kept.
    pub notes: Vec<String>,
    /// Whether the times are known to be UTC.
    pub is_utc: bool,
    /// The build number of Windows, from the head of a cluster log.
    pub build: Option<u32>,
    /// The nodes that the tables and the rows name.
    pub nodes: Vec<Name>,
    /// The name of each node whose number the rows or a listing give, by that number.
    pub numbered: BTreeMap<u32, Name>,
    /// The resource that a listing names as the witness.
    pub witness: Option<Name>,
    /// The type of each resource for which a row or a table gives it.
    pub types: BTreeMap<Name, Name>,
    /// The contents of files that are not logs, such as listings, each with its index in `files`.
    /// At most 32 MiB in total.
    pub others: Vec<(usize, Vec<u8>)>,
    /// The code page of the files that are not Unicode.
    pub code_page: encoding::CodePage,
    /// Whether the files were gathered from the cluster together, so that a listing among them is
    /// no older than the logs.
    pub is_gathered: bool,
}

impl Logs {
    /// Returns whether every row is unrelated text: not in a log format, and without known wording.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.facts.is_empty() && self.files.iter().all(|file| file.rows == file.other_text)
    }

    /// Returns the facts from `first` to `last`, both included.
    #[must_use]
    pub fn between(&self, first: Time, last: Time) -> &[Fact] {
        let start = self.facts.partition_point(|fact| fact.at < first);
        let end = self.facts.partition_point(|fact| fact.at <= last);
        &self.facts[start..end.max(start)]
    }

    /// Returns whether any file is a whole cluster log.
    #[must_use]
    pub fn has_whole_log(&self) -> bool {
        self.files.iter().any(|it| it.is_whole)
    }
}
