//! A chart of the times that cases have measured. Each is drawn beside its *bound*, the range that
//! the cluster's settings allow, and beside the simulator's prediction.

use std::cmp::Reverse;
use std::fmt::{self, Formatter};

use report_html::{Cell, Text, Tone};

use super::{Column, ran, sign};
use crate::measurement::Measurement;
use crate::report::Row;
use crate::timed::{Bound, Timed};

/// The number of lines that fit beside the matrix.
const LINES_MAX: usize = 9;
const VALUES_MAX: usize = 5;

/// The times that readers ask for first: the case, its condition, and the same in a reader's words.
const MAIN: [(&str, &str, &str); 4] = [
    (
        "failover-timing/node-loss-moves-the-group",
        "the group is online there",
        "A node is lost: its role is online on another",
    ),
    (
        "failover-timing/a-silent-node-is-removed-in-time",
        "the others have removed the node",
        "A node is lost: the others have removed it",
    ),
    (
        "failover-timing/a-split-is-decided-in-time",
        "that side runs the group",
        "The network splits: the role runs on the side with quorum",
    ),
    (
        "failover-timing/the-witness-is-taken-over-in-time",
        "the witness is online again",
        "The owner of the witness is lost: it is online on another node",
    ),
];

/// One time of one column.
struct Bar<'a> {
    head: &'a str,
    row: &'a Row,
    time: &'a Timed,
    bound: &'a Bound,
}

impl Bar<'_> {
    /// Returns the place and the title of the time, which the bars of all columns share.
    fn phase(&self) -> (usize, &str, &str) {
        let case = self.row.case.as_str();
        let what = self.time.what.as_str();
        let place = MAIN
            .iter()
            .take_while(|(of, time, _)| (*of, *time) != (case, what))
            .count();
        (
            place,
            case,
            MAIN.get(place).map_or(what, |(.., title)| title),
        )
    }

    fn before(&self) -> Option<&Timed> {
        self.row.before.as_ref()?.time(self.time)
    }
}

/// Writes the chart of the main times. Without any, it writes the first measured values instead.
pub(super) fn write(f: &mut Formatter<'_>, columns: &[Column<'_>]) -> fmt::Result {
    let mut bars = Vec::new();
    for (column, row) in ran(columns) {
        bars.extend(row.times.iter().filter_map(|time| {
            let head = &column.head;
            let bound = time.bound.as_ref()?;
            Some(Bar {
                head,
                row,
                time,
                bound,
            })
        }));
    }
    bars.sort_by(|one, two| one.phase().cmp(&two.phase()));
    let phases = bars.chunk_by(|one, two| one.phase() == two.phase());
    let phases = Vec::from_iter(phases.take((LINES_MAX / (columns.len() + 1)).max(1)));
    let shown = || phases.iter().copied().flatten();
    let Some(axis) = Axis::of(shown().flat_map(|it| [it.time].into_iter().chain(it.before())))
    else {
        return write_values(f, columns);
    };
    let title = "Failover times <small>seconds from the fault</small>";
    write!(f, "<section class=card><h2>{title}</h2><div class=times>")?;
    for phase in &phases {
        for (at, bar) in phase.iter().enumerate() {
            if at == 0 {
                let (place, case, title) = bar.phase();
                let case = if place < MAIN.len() { "" } else { case };
                write!(f, "<h3>{} <small>{}</small></h3>", Text(title), Text(case))?;
            }
            axis.bar(f, bar, if columns.len() > 1 { bar.head } else { "" })?;
        }
    }
    axis.labels(f)?;
    write!(f, "</div><p class=legend>")?;
    for (is_shown, mark, meaning) in [
        (true, "circle class=measured cx=8 cy=7 r=4", "measured"),
        (
            true,
            "path class=bound d=M0,7h16",
            "allowed by the settings",
        ),
        (
            shown().any(|it| it.before().is_some()),
            "circle class=before cx=8 cy=7 r=4",
            "before",
        ),
        (
            shown().any(|it| prediction(it.time).is_some()),
            "path class=predicted d=M8,0v14",
            "simulator",
        ),
    ] {
        if is_shown {
            write!(f, "<span><svg><{mark} /></svg>{meaning}</span>")?;
        }
    }
    write!(f, "</p></section>")
}

/// Returns the simulator's time, unless that is the measured one.
fn prediction(time: &Timed) -> Option<u64> {
    time.predicted_ms.filter(|it| *it != time.ms)
}

/// Writes the main comparisons of the first cases. Columns that agree share a line.
fn write_values(f: &mut Formatter<'_>, columns: &[Column<'_>]) -> fmt::Result {
    let mut lines: Vec<(&Measurement, &Row, Vec<&str>)> = Vec::new();
    let mut runs = Vec::from_iter(ran(columns));
    runs.sort_by_key(|(_, row)| (Reverse(row.verdict), row.lead(), &row.case));
    for (column, row) in runs {
        let Some(measurement) = &row.measurement else {
            continue;
        };
        match lines
            .iter_mut()
            .find(|(known, first, _)| *known == measurement && first.verdict == row.verdict)
        {
            Some((.., heads)) if heads.contains(&column.head.as_str()) => {}
            Some((.., heads)) => heads.push(&column.head),
            None => lines.push((measurement, row, vec![&column.head])),
        }
    }
    if lines.is_empty() {
        return Ok(());
    }
    let skipped = usize::from(columns.len() == 1);
    let cells = lines.iter().take(VALUES_MAX).map(|(it, row, heads)| {
        let what = format!("{} {}", sign(row.tone()), it.what);
        let texts = [&heads.join(" · "), &what, &it.expected, &it.measured];
        Vec::from_iter(texts.into_iter().skip(skipped).map(|it| Cell::plain(it)))
    });
    let heads = ["on", "what", "expected", "measured"]
        .into_iter()
        .skip(skipped);
    let title = "Measured <small>the first cases; none has timed a whole failover</small>";
    write!(
        f,
        "<section class=card><h2>{title}</h2>{}</section>",
        report_html::table(heads, cells)
    )
}

/// The time axis that all bars share. A bound may run off its end, because fitting in timeouts of
/// minutes would make the measured bars too short to read.
struct Axis {
    step_ms: u64,
}

impl Axis {
    const STEPS: u64 = 6;

    fn of<'a>(times: impl Iterator<Item = &'a Timed>) -> Option<Self> {
        let reach = |it: &Timed| {
            let earliest = it.bound.as_ref().map(|it| it.least_ms);
            let known = it.predicted_ms.max(earliest).unwrap_or_default();
            it.ms.saturating_add(it.error_ms).max(known)
        };
        let wanted = times.map(reach).max()?.div_ceil(Self::STEPS - 1);
        let round = [1_000, 2_000, 5_000, 10_000, 20_000, 30_000];
        let round = round.into_iter().find(|it| *it >= wanted);
        let step_ms = round.unwrap_or(wanted.div_ceil(60_000).saturating_mul(60_000));
        Some(Self { step_ms })
    }

    fn end_ms(&self) -> u64 {
        self.step_ms.saturating_mul(Self::STEPS)
    }

    /// Returns a time's position as a percentage of the axis.
    fn at(&self, ms: u64) -> String {
        let tenths = u128::from(ms.min(self.end_ms())) * 1000 / u128::from(self.end_ms());
        format!("{}.{}%", tenths / 10, tenths % 10)
    }

    fn ticks(&self) -> impl Iterator<Item = u64> {
        (0..=Self::STEPS).map(|step| self.step_ms.saturating_mul(step))
    }

    fn labels(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "<span></span><svg aria-hidden=true>")?;
        for ms in self.ticks() {
            write!(f, "<text x={} y=14>{}</text>", self.at(ms), ms / 1000)?;
        }
        write!(f, "</svg>")
    }

    fn bar(&self, f: &mut Formatter<'_>, bar: &Bar<'_>, head: &str) -> fmt::Result {
        let Bar { time, bound, .. } = bar;
        let miss = time.miss().map(|it| format!(", {it}"));
        let tone = miss.as_ref().map(|_| format!(" class={}", Tone::Bad));
        let miss = miss.unwrap_or_default();
        let tone = tone.unwrap_or_default();
        write!(f, "<span>{}</span><svg role=img{tone}>", Text(head))?;
        write!(
            f,
            "<title>allowed: {} ({})</title>",
            bound.words(),
            Text(&bound.from)
        )?;
        for x in self.ticks().map(|it| self.at(it)) {
            write!(f, "<line class=tick x1={x} x2={x} y1=0 y2=20 />")?;
        }
        let from = self.at(bound.least_ms);
        let to = self.at(bound.most_ms);
        write!(f, "<line class=bound x1={from} x2={to} y1=10 y2=10 />")?;
        if bound.most_ms > self.end_ms() {
            write!(f, "<text x=100% dx=5 y=14>▸</text>")?;
        }
        if let Some(x) = prediction(time).map(|it| self.at(it)) {
            write!(f, "<line class=predicted x1={x} x2={x} y1=1 y2=19 />")?;
        }
        if let Some(x) = bar.before().map(|it| self.at(it.ms)) {
            write!(f, "<circle class=before cx={x} cy=10 r=5 />")?;
        }
        let from = self.at(time.ms.saturating_sub(time.error_ms));
        let to = self.at(time.ms.saturating_add(time.error_ms));
        write!(f, "<line class=measured x1={from} x2={to} y1=10 y2=10 />")?;
        write!(
            f,
            "<circle class=measured cx={} cy=10 r=3.5 />",
            self.at(time.ms)
        )?;
        write!(f, "</svg><b{tone}>{}{miss}</b>", time.with_error())
    }
}

#[cfg(test)]
mod tests {
    use base::Generation;

    use super::MAIN;
    use crate::{Simulator, all_cases, simulated_times};

    #[test]
    fn the_cases_measure_the_main_times() {
        for (id, what, _) in MAIN {
            let case = all_cases().into_iter().find(|it| it.id == id).unwrap();
            let times = simulated_times(&case, Generation::V2022, &Simulator);
            assert!(times.iter().any(|it| it.what == what), "{id}");
        }
    }
}
