//! The texts that the terminal report and the HTML page of `looksalive why` share. A row is one
//! entry of a log.

use std::fmt::{self, Display, Formatter};

use base::counted;
use logs::Kind;

use crate::finding::span;
use crate::{Certainty, Class, Incident, LoggedOutage, Milestone, Replay, Report, Row};

impl Incident {
    /// Returns the replays, with those that have the same results as one.
    pub(crate) fn distinct_replays(&self) -> Vec<Replay> {
        let mut distinct: Vec<Replay> = Vec::new();
        for replay in &self.replays {
            match distinct.iter_mut().find(|it| it.has_results_of(replay)) {
                Some(equal) => equal.fault += &format!(", or {}", replay.fault),
                None => distinct.push(replay.clone()),
            }
        }
        distinct
    }

    /// Returns the incident's heading: its cause and certainty, with the time and the number of
    /// repeats.
    #[must_use]
    pub fn heading(&self) -> String {
        let possible = Vec::from_iter(self.possible.iter().map(ToString::to_string));
        let fact = self.row.as_ref().map(|it| it.fact);
        let is_suspension = matches!(fact, Some(Kind::DataMovement | Kind::ReplicaMovement));
        let mut heading = match self.certainty {
            _ if self.class == Class::Error && self.is_critical => "critical event".to_owned(),
            _ if self.class == Class::Error && is_suspension => "suspended database".to_owned(),
            _ if self.is_mostly_unread && self.has_reason => {
                "errors that are not understood".into()
            }
            _ if self.is_mostly_unread => "too little understood".to_owned(),
            Certainty::Unknown if self.has_reason => match self.class {
                Class::Move => "failed move",
                Class::Join => "failed join",
                Class::ServiceEnded => "end of the cluster service",
                Class::Witness => "failed witness",
                Class::Offline => "orderly stop",
                Class::Error => match fact {
                    Some(Kind::ReplicaTimeout) => "disconnected replica",
                    Some(kind) if kind.is_trouble() => "problem without a failover",
                    _ => "no outage found, but errors or warnings",
                },
                _ => "failed resource",
            }
            .to_owned(),
            Certainty::Unknown if self.class == Class::None => "no failure found".to_owned(),
            Certainty::Unknown if possible.is_empty() => "cause unknown".to_owned(),
            Certainty::Unknown => format!("cause unknown (possible: {})", possible.join(", ")),
            certainty => format!("{} ({certainty})", self.cause),
        };
        heading.extend(self.start.map(|start| format!(", at {start}")));
        heading.extend((self.count > 1).then(|| format!(", {} times", self.count)));
        heading
    }
}

impl Display for LoggedOutage {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let role = &self.role;
        let count = self.periods.len();
        match (self.from, self.to.zip(self.seconds)) {
            (Some(from), Some((to, seconds))) if count > 1 => write!(
                f,
                "{role} was down {count} times, for {} in all, between {from} and {to}.",
                span(seconds)
            ),
            (Some(from), None) if count > 1 => write!(
                f,
                "{role} went down {count} times, first at {from}; no row shows it back after {}.",
                self.periods[count - 1].from
            ),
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
    /// Returns the original text after its place, time, node and event.
    pub(crate) fn quotation(&self) -> String {
        let [time, node, _, place] = self.cells();
        let head = [
            place,
            time,
            node,
            self.event.map(|id| format!("[{id}]")).unwrap_or_default(),
        ];
        format!(
            "{}: {}",
            Vec::from_iter(head.into_iter().filter(|it| !it.is_empty())).join(" "),
            if self.original.is_empty() {
                &self.text
            } else {
                &self.original
            }
        )
    }

    /// Returns the row's table cells: its time, its node, its text, and its file and line.
    pub(crate) fn cells(&self) -> [String; 4] {
        let event = self
            .event
            .map(|id| format!(" [{id}]"))
            .filter(|it| !self.text.contains(it))
            .unwrap_or_default();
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
    /// Returns whether both have the same remedies, differences and milestones, to within a
    /// heartbeat.
    fn has_results_of(&self, other: &Self) -> bool {
        let is_same = |(a, b): (&Milestone, &Milestone)| {
            a.what == b.what
                && a.simulated
                    .zip(b.simulated)
                    .map_or(a.simulated == b.simulated, |(a, b)| (a - b).abs() <= 1.0)
        };
        self.differences == other.differences
            && self
                .remedies
                .iter()
                .map(|it| &it.text)
                .eq(other.remedies.iter().map(|it| &it.text))
            && self.milestones.len() == other.milestones.len()
            && self.milestones.iter().zip(&other.milestones).all(is_same)
    }

    /// Returns the replay's heading: its fault, and whether the simulation agrees with the logs.
    #[must_use]
    pub fn heading(&self) -> String {
        let is_compared = self.milestones.iter().filter(|it| it.is_in_logs).count() > 1;
        let verdict = match self.differences.len() {
            0 if is_compared && self.milestones.iter().any(Milestone::is_shifted) => {
                "has the same events as the logs, but not all at the same time".to_owned()
            }
            0 if is_compared => "agrees with the logs".to_owned(),
            0 => "the logs have too few milestones to compare".to_owned(),
            count => counted(count, "difference"),
        };
        format!("Replay ({}): {verdict}", self.fault)
    }
}

impl Report {
    /// Returns a line for each error of the background.
    pub(crate) fn background_lines(&self) -> Vec<String> {
        let line = |it: &logs::BackgroundError| {
            format!(
                "{} times since {}: {}{}",
                it.count,
                it.first,
                it.event.map(|id| format!("[{id}] ")).unwrap_or_default(),
                it.text
            )
        };
        self.background.iter().map(line).collect()
    }

    /// Returns how many rows were read, and how many of them were not understood.
    #[must_use]
    pub fn reading(&self) -> String {
        let sum = |count: fn(&logs::File) -> u64| self.files.iter().map(count).sum::<u64>();
        let rows = sum(|file| file.rows);
        let unknown = sum(|file| file.not_understood);
        let rows = counted(rows, "row");
        let files = counted(self.files.len(), "file");
        let clock = if self.is_utc {
            "UTC"
        } else {
            "those of the input"
        };
        let left = match unknown {
            0 => String::new(),
            _ => format!(
                " Not understood: {} (errors or warnings: {}).",
                counted(unknown, "row"),
                sum(|file| file.errors_not_understood)
            ),
        };
        format!("Read {rows} in {files}.{left} Times are {clock}.")
    }
}
