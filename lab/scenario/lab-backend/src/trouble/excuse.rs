//! Decides whether this computer's trouble could explain a failure, which is then inconclusive.
//!
//! Scenarios, `looksalive expect` and conformance cases all ask here. They never ask about a broken
//! invariant, and no answer makes anything pass.

use std::ops::Range;
use std::time::Duration;

use base::{GroupId, Timestamp};

use super::Trouble;
use super::upsets::Upsets;
use crate::{Backend, LabState};

/// For how long a full disk or an upset of the cluster explains later failures, in real time. A
/// node takes minutes to come back, and a lab that runs for days must be able to fail again.
const AFTERMATH: Duration = Duration::from_secs(10 * 60);
/// The least delay that explains a failure whose lateness is unknown.
const UNMEASURED_MIN: Duration = Duration::from_secs(1);
/// A delay could explain an overrun of so many times its length. Delays are measured for single
/// threads, but those of several add up when one waits for the other.
const MARGIN: u32 = 2;
/// The longest [`overtime`], in real time.
const OVERTIME_MAX: Duration = Duration::from_secs(5 * 60);

const ADVICE: &str = "repeat this on an idle or faster computer";

/// A check or action that has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Miss {
    /// The time from its start to its failure.
    pub period: Range<Timestamp>,
    /// How much time it lacked.
    pub overrun: Overrun,
    /// The roles that it needed online.
    pub roles: Vec<GroupId>,
}

/// How much more time a failed check would have needed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Overrun {
    /// It has exceeded its limit by this much.
    By(Duration),
    /// It has had its [`overtime`], or time was not what it lacked.
    Hopeless,
    /// That is not known, as for a command that has failed.
    Unknown,
}

impl Miss {
    /// Creates a miss that needed no particular role.
    #[must_use]
    pub fn new(period: Range<Timestamp>, overrun: Overrun) -> Self {
        Self {
            period,
            overrun,
            roles: Vec::new(),
        }
    }
}

/// The trouble that could explain a miss, with advice.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Excuse(String);

impl Excuse {
    /// Returns the reason of the inconclusive verdict, given that of the failure.
    #[must_use]
    pub fn added_to(&self, failure: &str) -> String {
        format!("{failure}; this proves nothing, because {}", self.0)
    }
}

/// Returns the time that this computer has cost the lab in a period; zero if that is negligible.
#[must_use]
pub fn delay_in(lab: &LabState, period: Range<Timestamp>) -> Duration {
    let lost = lab.trouble().map(|it| it.lost_in(period));
    lost.filter(|it| *it >= lab.info.lateness * 2)
        .unwrap_or_default()
}

/// Returns until when to go on watching a condition that has missed the end of `allowed`, because
/// the lab has been delayed since the start of that period. Ask again at that time. If the
/// condition comes true meanwhile, the delay could explain the miss.
///
/// # Errors
/// The time is over; the error says what follows for the miss.
pub fn overtime(lab: &dyn Backend, allowed: Range<Timestamp>) -> Result<Timestamp, Overrun> {
    let now = lab.now();
    // Only the delay up to the deadline gets the margin, or a steady load would never let this end.
    let margin = delay_in(lab, allowed.clone()) * (MARGIN - 1);
    let delay = delay_in(lab, allowed.start..now) + margin;
    let waited = now.since(allowed.end);
    let most = OVERTIME_MAX * lab.clock_speed();
    if waited >= delay {
        Err(Overrun::Hopeless)
    } else if waited >= most {
        Err(Overrun::By(waited))
    } else {
        Ok(allowed.end + delay.min(most))
    }
}

/// Returns how this computer's trouble could explain a miss; `None` if it cannot.
#[must_use]
pub fn excuse(lab: &dyn Backend, miss: &Miss) -> Option<Excuse> {
    reason(lab, miss).map(Excuse)
}

fn reason(lab: &dyn Backend, miss: &Miss) -> Option<String> {
    let trouble = lab.trouble()?;
    let since = miss.period.start - AFTERMATH * lab.clock_speed();
    if let Some(full) = trouble.full_disk.as_ref().filter(|it| it.at >= since) {
        return Some(full.text.clone());
    }
    let upsets = Upsets::until(miss.period.end, lab);
    if miss.roles.iter().any(|it| upsets.fails_by_itself(*it)) {
        return None;
    }
    if let Some(delay) = explaining_delay(lab, &trouble, miss) {
        return Some(format!(
            "this computer was too busy and delayed the lab by {:.1} s meanwhile; {ADVICE}",
            delay.as_secs_f64()
        ));
    }
    let upset = upsets.first_since(since)?;
    Some(format!(
        "this computer was too busy and delayed the lab by {:.1} s before {} at {:.1} s; {ADVICE}",
        upset.delay.as_secs_f64(),
        upset.what,
        upset.at.since(Timestamp::ZERO).as_secs_f64()
    ))
}

/// Returns the delay during a miss, if that is long enough to explain it.
fn explaining_delay(lab: &LabState, trouble: &Trouble, miss: &Miss) -> Option<Duration> {
    let Range { start, end } = miss.period;
    match miss.overrun {
        Overrun::By(overrun) => {
            Some(delay_in(lab, start..end)).filter(|it| !it.is_zero() && *it * MARGIN >= overrun)
        }
        Overrun::Hopeless => None,
        // The lab must have stood still for half of some stretch that ends with the failure.
        Overrun::Unknown => trouble.delays_in(start..end).find_map(|delay| {
            let from = delay.period.start.max(start);
            let least = UNMEASURED_MIN.max(end.since(from) / 2);
            Some(delay_in(lab, from..end)).filter(|it| *it >= least)
        }),
    }
}
