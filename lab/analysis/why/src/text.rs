//! Formats the report of `looksalive why` for the terminal, and provides the texts that the HTML
//! page shares. A row is one entry of a log.

use std::fmt::{self, Display, Formatter};

use base::counted;

use crate::finding::span;
use crate::{Certainty, Incident, Milestone, Outage, Replay, Report, Row};

/// The maximum number of outages that the text lists for one incident; JSON has all.
const OUTAGES_MAX: usize = 12;

/// Replaces the control characters in text from a log, which a terminal would obey.
fn plain(text: &str) -> String {
    text.replace(char::is_control, "?")
}

impl Incident {
    /// Returns the incident's heading: its cause and certainty, with the time and the number of
    /// repeats.
    #[must_use]
    pub fn heading(&self) -> String {
        let possible = Vec::from_iter(self.possible.iter().map(ToString::to_string));
        let mut heading = match self.certainty {
            Certainty::Unknown if possible.is_empty() => "cause unknown".to_owned(),
            Certainty::Unknown => format!("cause unknown (possible: {})", possible.join(", ")),
            certainty => format!("{} ({certainty})", self.cause),
        };
        heading.extend(self.start.map(|start| format!(", at {start}")));
        heading.extend((self.count > 1).then(|| format!(", {} times", self.count)));
        heading
    }
}

impl Display for Outage {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let role = &self.role;
        match (self.from, self.to.zip(self.seconds)) {
            (Some(from), Some((to, seconds))) => {
                write!(
                    f,
                    "{role} was down for {}, from {from} to {to}.",
                    span(seconds)
                )
            }
            (Some(from), None) => write!(f, "{role} went down at {from}; no row shows it back."),
            (None, _) => write!(f, "{role} was down; the rows have no times."),
        }
    }
}

impl Row {
    /// Returns the row's table cells: its time, its node, its text, and its file and line.
    pub(crate) fn cells(&self) -> [String; 4] {
        let event = self.event.map(|id| format!(" [{id}]")).unwrap_or_default();
        [
            self.time.map(|time| time.to_string()).unwrap_or_default(),
            self.node.clone().unwrap_or_default(),
            format!("{}{event}", self.text),
            format!("{}:{}", self.file, self.line),
        ]
    }
}

impl Milestone {
    /// Returns the milestone's table cells: the event, and its times in the logs and in the
    /// simulator.
    pub(crate) fn cells(&self) -> [String; 3] {
        let cell = |seconds: Option<f64>, is_there: bool| match seconds {
            Some(seconds) => format!("{seconds:.1} s"),
            None => if is_there { "yes" } else { "-" }.to_owned(),
        };
        [
            self.what.to_owned(),
            cell(self.real, self.is_in_logs),
            cell(self.simulated, false),
        ]
    }
}

impl Replay {
    /// Returns the replay's heading: its fault, and whether the simulation agrees with the logs.
    #[must_use]
    pub fn heading(&self) -> String {
        let is_compared = self.milestones.iter().filter(|it| it.is_in_logs).count() > 1;
        let verdict = match self.differences.len() {
            0 if is_compared => "agrees with the logs".to_owned(),
            0 => "the logs have too few milestones to compare".to_owned(),
            count => counted(count, "difference"),
        };
        format!("Replay ({}): {verdict}", self.fault)
    }
}

impl Report {
    /// Returns how many rows were read, and how many of them were not understood.
    #[must_use]
    pub fn reading(&self) -> String {
        let sum = |count: fn(&logs::File) -> u64| self.files.iter().map(count).sum::<u64>();
        let (rows, unknown) = (sum(|file| file.rows), sum(|file| file.not_understood));
        let (rows, files) = (counted(rows, "row"), counted(self.files.len(), "file"));
        let clock = if self.is_utc {
            "UTC"
        } else {
            "those of the input"
        };
        format!(
            "Read {rows} in {files}. Not understood: {unknown}, with the level of an error or a \
             warning: {}. Times are {clock}.",
            sum(|file| file.errors_not_understood)
        )
    }
}

/// Writes rows with their columns aligned.
fn table<const N: usize>(f: &mut Formatter<'_>, rows: &[[String; N]]) -> fmt::Result {
    let width = |column: usize| {
        rows.iter()
            .map(|row| row[column].chars().count())
            .max()
            .unwrap_or(0)
    };
    let widths: [usize; N] = std::array::from_fn(|column| width(column).min(64));
    rows.iter().try_for_each(|row| {
        let cells = row.iter().zip(widths).filter(|(_, width)| *width > 0);
        let cells = Vec::from_iter(cells.map(|(cell, width)| format!("{:width$}", plain(cell))));
        writeln!(f, "    {}", cells.join("  ").trim_end())
    })
}

fn list(f: &mut Formatter<'_>, heading: &str, lines: &[String]) -> fmt::Result {
    if !lines.is_empty() {
        writeln!(f, "\n  {heading}")?;
    }
    lines
        .iter()
        .try_for_each(|line| writeln!(f, "    {}", plain(line)))
}

impl Display for Incident {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.heading())?;
        let mut sentences = [&self.summary].into_iter().chain(&self.details);
        sentences.try_for_each(|sentence| writeln!(f, "  {}", plain(sentence)))?;
        let mut outages =
            Vec::from_iter(self.outages.iter().take(OUTAGES_MAX).map(Outage::to_string));
        let more = self.outages.len().saturating_sub(OUTAGES_MAX);
        outages.extend((more > 0).then(|| format!("and {more} more: --format json")));
        list(f, "Down", &outages)?;
        if !self.timeline.is_empty() {
            writeln!(f, "\n  Timeline")?;
            table(f, &Vec::from_iter(self.timeline.iter().map(Row::cells)))?;
        }
        if self.rows_omitted > 0 {
            writeln!(f, "    and {} more rows", self.rows_omitted)?;
        }
        list(f, "Check next", &self.checks)?;
        for replay in &self.replays {
            writeln!(f, "\n  {}", plain(&replay.heading()))?;
            let head = ["", "logs", "simulator"].map(str::to_owned);
            table(
                f,
                &Vec::from_iter(
                    [head]
                        .into_iter()
                        .chain(replay.milestones.iter().map(Milestone::cells)),
                ),
            )?;
            replay
                .differences
                .iter()
                .try_for_each(|it| writeln!(f, "    Difference: {it}"))?;
            for remedy in &replay.remedies {
                writeln!(f, "    Remedy: {}", plain(&remedy.text))?;
                remedy
                    .powershell
                    .lines()
                    .try_for_each(|line| writeln!(f, "      {}", plain(line)))?;
            }
        }
        list(f, "Assumed", &self.assumptions)
    }
}

impl Display for Report {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        for (number, incident) in (1..).zip(&self.incidents) {
            writeln!(f, "Incident {number}: {incident}")?;
        }
        writeln!(f, "{}", self.reading())?;
        self.notes
            .iter()
            .try_for_each(|note| writeln!(f, "Note: {}", plain(note)))
    }
}
