//! The last lines of every output: what the clients saw, how close the limits came, and the doubts
//! that could have changed the verdict.

use std::collections::BTreeSet;
use std::fmt;
use std::ops::Range;
use std::time::Duration;

use base::Timestamp;
use lab_backend::doubts::{Doubt, DoubtEffect, Doubts};
use lab_backend::millis::Millis;
use serde::Serialize;

use super::{RunReport, Verdict, WorkloadSeen};

/// What a limit is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum LimitKind {
    /// The outages of a client.
    Pause,
    /// The least length of a client's longest outage.
    LeastPause,
    /// The time until an expectation is true.
    Within,
    /// The time of 99 of 100 failovers.
    FailoverP99,
}

/// A limit on a time, with what was measured.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct MeasuredLimit {
    /// What it limits.
    pub kind: LimitKind,
    /// The step that sets it, such as `line 12`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub place: Option<String>,
    /// The column of that step, for several limits on one line.
    #[serde(skip)]
    pub column: u32,
    /// The limit.
    pub limit: Millis,
    /// The measured time; absent if the awaited state has not come.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub measured: Option<Millis>,
    /// How far the measured time is within the limit; negative if it is beyond it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub margin: Option<Millis>,
    /// The part of that time which rests on assumed start times.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub assumed: Option<Millis>,
    /// The part of the run that was measured.
    #[serde(skip)]
    pub period: Range<Timestamp>,
}

impl MeasuredLimit {
    /// Creates a limit that belongs to no step, and of whose time nothing is assumed.
    #[must_use]
    pub fn new(
        kind: LimitKind,
        limit: Duration,
        measured: Option<Duration>,
        period: Range<Timestamp>,
    ) -> Self {
        let margin = |measured: Duration| {
            let (high, low) = match kind {
                LimitKind::LeastPause => (measured, limit),
                _ => (limit, measured),
            };
            let size = Millis::from(high.abs_diff(low));
            if high < low { Millis(-size.0) } else { size }
        };
        Self {
            kind,
            place: None,
            column: 0,
            limit: limit.into(),
            measured: measured.map(Into::into),
            margin: measured.map(margin),
            assumed: None,
            period,
        }
    }

    fn is_met(&self) -> bool {
        self.margin.is_some_and(|Millis(margin)| margin >= 0.0)
    }

    /// Returns whether the result could have been another with that much more or less time.
    fn hinges_on(&self, time: Millis) -> bool {
        self.margin.map_or(0.0, |Millis(margin)| margin.abs()) < time.0
    }
}

impl fmt::Display for MeasuredLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.kind {
            LimitKind::Pause => "limit of `pause`",
            LimitKind::LeastPause => "lower limit of `pause`",
            LimitKind::Within => "closest `within`",
            LimitKind::FailoverP99 => "limit `failover-p99`",
        })?;
        self.place.iter().try_for_each(|it| write!(f, " in {it}"))?;
        let limit = self.limit.seconds();
        let (Some(measured), Some(margin)) = (self.measured, self.margin) else {
            return write!(f, ": not met in {limit:.1} s");
        };
        let word = if self.is_met() { "margin" } else { "missed by" };
        let measured = measured.seconds();
        let margin = margin.seconds().abs();
        write!(f, ": {measured:.1} s of {limit:.1} s, {word} {margin:.1} s")
    }
}

/// A rule without a source that could have changed the verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct DoubtSeen {
    /// Its name in the manual.
    pub name: &'static str,
    /// How Windows may differ.
    pub text: &'static str,
}

impl RunReport {
    /// Fills in `doubts` and `closing`, once the verdict and the limits are known.
    pub fn close(&mut self, doubts: &Doubts) {
        let matters = |doubt: &&Doubt| self.could_change(**doubt, doubts);
        let words = Doubt::ALL.iter().filter(matters).map(|it| it.words());
        self.doubts = words.map(|(name, text)| DoubtSeen { name, text }).collect();
        let clients = self.workloads.iter().map(client_line);
        let doubt = |it: &DoubtSeen| format!("Windows may differ ({}): {}", it.name, it.text);
        self.closing = clients
            .chain(self.limit_lines())
            .chain(self.doubts.iter().map(doubt))
            .collect();
    }

    fn could_change(&self, doubt: Doubt, doubts: &Doubts) -> bool {
        let acted = doubts.acted.get(&doubt).map_or(&[][..], Vec::as_slice);
        let rests_on_it = |limit: &MeasuredLimit| {
            let is_in =
                |it: &&DoubtEffect| limit.period.start <= it.at && it.at <= limit.period.end;
            let time = match doubt {
                Doubt::StartTimes => limit.assumed,
                _ => acted
                    .iter()
                    .filter(is_in)
                    .map(|it| it.took)
                    .max()
                    .map(Into::into),
            };
            time.is_some_and(|it| limit.hinges_on(it))
        };
        let mut limits = self.limits.iter();
        match self.verdict {
            Verdict::Failed => {
                !acted.is_empty() || limits.any(|it| !it.is_met() && rests_on_it(it))
            }
            // The choice of voters can save a pool as well as lose it.
            Verdict::Passed if doubt == Doubt::PoolVotes => !acted.is_empty(),
            Verdict::Passed => limits.any(rests_on_it),
            Verdict::Inconclusive | Verdict::NotApplicable => false,
        }
    }

    /// Returns a line for each limit, the closest first. Of the rounds of a loop and of all
    /// deadlines, which most steps have, only the closest has one.
    fn limit_lines(&self) -> Vec<String> {
        let mut all = Vec::from_iter(&self.limits);
        let margin = |it: &MeasuredLimit| it.margin.map_or(f64::MIN, |Millis(margin)| margin);
        all.sort_by(|one, other| margin(one).total_cmp(&margin(other)));
        let mut known = BTreeSet::new();
        all.retain(|it| {
            let own = (it.kind != LimitKind::Within).then_some((&it.place, it.column));
            known.insert((it.kind, own))
        });
        all.iter().map(ToString::to_string).collect()
    }
}

fn client_line(seen: &WorkloadSeen) -> String {
    let mut text = format!("client {} ({} to {}): ", seen.name, seen.from, seen.target);
    let longest = seen.longest_outage();
    let cause = match longest {
        _ if !seen.answered => {
            text += "no answer at all";
            seen.cause.as_ref()
        }
        None => return text + "no outage",
        Some(outage) => {
            text += &format!("longest outage {:.1} s", outage.took.seconds());
            text += if outage.ended { "" } else { ", not ended" };
            let assumed = outage.assumed.map(Millis::seconds);
            text.extend(assumed.map(|it| format!(", {it:.1} s of it assumed")));
            let last = seen.outages.last().filter(|it| !it.ended && outage.ended);
            let last = last.map(|it| it.took.seconds());
            text.extend(last.map(|it| format!("; another had not ended after {it:.1} s")));
            outage.cause.as_ref()
        }
    };
    text.extend(cause.map(|it| format!("; cause: {it}")));
    text
}
