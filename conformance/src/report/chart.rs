//! A chart of the times that cases have measured. Each is drawn beside its *bound*, the range that
//! the cluster's settings allow, and beside the simulator's prediction.

use std::fmt::{self, Formatter};

use html::Text;

use super::Row;
use super::html::Name;
use crate::timed::{Bound, Timed};

const LEGEND: &str = "<p class=legend><span><i class=key-bound></i> bound from the cluster's \
    settings</span> <span><i class=key-measured></i> measured, with its error</span> \
    <span><i class=key-predicted></i> simulator's prediction</span></p>";

/// Writes the chart of all times that have a bound; nothing if there is none.
pub(super) fn write(f: &mut Formatter<'_>, rows: &[Row]) -> fmt::Result {
    let Some(axis) = Axis::of(rows.iter().flat_map(bounded).map(|(time, _)| time)) else {
        return Ok(());
    };
    write!(f, "<h2>Failover times</h2>{LEGEND}")?;
    for row in rows.iter().filter(|it| bounded(it).next().is_some()) {
        write!(f, "<h3>{}</h3>", Name(row))?;
        bounded(row).try_for_each(|(time, bound)| axis.figure(f, time, bound))?;
    }
    Ok(())
}

fn bounded(row: &Row) -> impl Iterator<Item = (&Timed, &Bound)> {
    let times = row.times.iter();
    times.filter_map(|it| Some((it, it.bound.as_ref()?)))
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
        let wanted = times.map(reach).max()?.div_ceil(Self::STEPS / 2);
        let round = [1_000, 2_000, 5_000, 10_000, 20_000, 30_000];
        let round = round.into_iter().find(|it| *it >= wanted);
        let step_ms = round.unwrap_or(wanted.next_multiple_of(60_000));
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

    fn figure(&self, f: &mut Formatter<'_>, time: &Timed, bound: &Bound) -> fmt::Result {
        let (least, most) = (seconds(bound.least_ms), seconds(bound.most_ms));
        let (took, error) = (seconds(time.ms), seconds(time.error_ms));
        let predicted = time.predicted_ms.map(seconds);
        let predicted = predicted.map_or(String::new(), |it| format!(", simulator {it} s"));
        let numbers = format!("<b>{took} ± {error} s</b>, bound {least} to {most} s{predicted}");
        let (what, from) = (Text(&time.what), Text(&bound.from));
        write!(f, "<figure><figcaption>{what}: {numbers}</figcaption>")?;
        write!(f, "<svg role=img aria-label='{what} after {took} s'>")?;
        self.ticks(f)?;
        self.marks(f, time, bound)?;
        write!(f, "</svg><small class=muted>{from}</small></figure>")
    }

    fn ticks(&self, f: &mut Formatter<'_>) -> fmt::Result {
        (0..=Self::STEPS).try_for_each(|step| {
            let ms = self.step_ms.saturating_mul(step);
            let (x, label) = (self.at(ms), ms / 1000);
            write!(f, "<line class=tick x1={x} x2={x} y1=0 y2=32 />")?;
            write!(f, "<text x={x} y=45>{label} s</text>")
        })
    }

    fn marks(&self, f: &mut Formatter<'_>, time: &Timed, bound: &Bound) -> fmt::Result {
        let (from, to) = (self.at(bound.least_ms), self.at(bound.most_ms));
        write!(f, "<line class=bound x1={from} x2={to} y1=16 y2=16 />")?;
        if bound.most_ms > self.end_ms() {
            write!(f, "<text x=100% dx=8 y=20>▸</text>")?;
        }
        if let Some(x) = time.predicted_ms.map(|it| self.at(it)) {
            write!(f, "<line class=predicted x1={x} x2={x} y1=1 y2=31 />")?;
        }
        let from = self.at(time.ms.saturating_sub(time.error_ms));
        let (to, x) = (time.ms.saturating_add(time.error_ms), self.at(time.ms));
        let to = self.at(to);
        write!(f, "<line class=measured x1={from} x2={to} y1=16 y2=16 />")?;
        write!(f, "<circle class=measured cx={x} cy=16 r=4 />")
    }
}

fn seconds(ms: u64) -> String {
    let tenths = ms.saturating_add(50) / 100;
    format!("{}.{}", tenths / 10, tenths % 10)
}
