//! The oracle: says from a client's record of a run why its lab must not pass.
//!
//! It reads the lab file, the times of its steps, the injected faults and the raw state of the
//! world. It shares no code with the evaluator, which `independence` enforces.

mod answer;
mod claims;
mod client;
mod damage;
mod expectations;
mod operations;
mod record;
mod series;

use std::time::Duration;

use base::GroupId;
use lab_file::model::Ending;
use lab_plan::Names;

use answer::{Answer, Cause};
use expectations::Expected;
use record::Item;
pub(crate) use record::Record;
pub(crate) use series::Reading;
use series::{Period, TICK};

/// The ways in which a lab can pass wrongly.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rule {
    NotSo,
    HeldBeforeTheReaction,
    LostAfterTheScenario,
    SlowFailover,
    RoleStaysDown,
    GuestRebooted,
    NotOnItsDestination,
    EntryPointNotCalled,
}

impl Rule {
    #[rustfmt::skip]
    pub(crate) const ALL: [(Self, &str); 8] = [
        (Self::NotSo, "passed"),
        (Self::HeldBeforeTheReaction, "`within` held only until the cluster reacted"),
        (Self::LostAfterTheScenario, "`always` was lost after the last step"),
        (Self::SlowFailover, "`failover-p99` passed with a longer outage"),
        (Self::RoleStaysDown, "`failover-p99` passed with a role that stays down"),
        (Self::GuestRebooted, "a migration rebooted the guest"),
        (Self::NotOnItsDestination, "an operation left its role unserved"),
        (Self::EntryPointNotCalled, "a fault hit an entry point that was never called"),
    ];
}

/// A reason why a lab must not pass.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Objection {
    pub(crate) rule: Rule,
    cause: Option<Cause>,
    /// The row of the report that it is about, if there is one.
    pub(crate) item: Option<usize>,
    /// When the client saw it.
    pub(crate) at: Duration,
}

impl Objection {
    /// Describes its kind; `subject` is the first word of its row.
    pub(crate) fn kind(&self, subject: &str) -> String {
        let (_, rule) = Rule::ALL.iter().find(|it| it.0 == self.rule).unwrap();
        let cause = self.cause.map(|it| format!(": {}", it.label()));
        match self.rule {
            Rule::NotSo => format!("`{subject}` {rule}{}", cause.unwrap_or_default()),
            _ => format!("{rule}{}", cause.unwrap_or_default()),
        }
    }
}

impl Record<'_> {
    /// Returns all objections to a run whose items ended at these times.
    pub(crate) fn objections(
        &self,
        names: &Names,
        ends: &[Duration],
        reading: Reading,
    ) -> Vec<Objection> {
        let items = self.items.iter().zip(ends).enumerate();
        let of_items = items.filter_map(|(place, ((_, item), ended))| match *item {
            Item::Expect(it) => Expected::new(self, (place, it), reading).objection(*ended),
            Item::Do(action, Ending::Succeeds) => {
                operations::objection(self, names, (place, action), *ended)
            }
            _ => None,
        });
        let uncalled = self.has_uncalled_fault.then(|| Objection {
            rule: Rule::EntryPointNotCalled,
            cause: None,
            item: None,
            at: ends.iter().copied().max().unwrap_or_default(),
        });
        let roles = self
            .samples
            .last()
            .into_iter()
            .flat_map(|it| it.roles.keys());
        let slow = roles.filter_map(|it| self.slow_failover(*it, reading));
        of_items.chain(uncalled).chain(slow).collect()
    }

    /// Finds an outage of a role that exceeds `failover-p99`. A lab has far fewer than 100
    /// failovers, so the limit holds for each.
    fn slow_failover(&self, role: GroupId, reading: Reading) -> Option<Objection> {
        let limit = self.lab.invariants.failover_max?;
        let samples = &self.samples;
        let end = self.samples.last()?.at;
        let seen = |place: usize| &samples[place].roles[&role];
        let serves = |place| Answer::any(seen(place).serves.iter().copied());
        let periods = series::periods(samples, 0..samples.len(), reading, serves);
        let rule = |outage: &Period| {
            // What an administrator takes down or moves is no failover.
            let begun = self.begins.partition_point(|it| *it <= outage.to);
            let has_acted = self.items[..begun]
                .iter()
                .any(|it| matches!(it.1, Item::Do(..)));
            // A failover counts from its fault, also while the old owner still serves.
            let fault = self.items[..begun]
                .iter()
                .position(|it| matches!(it.1, Item::Fault));
            let from = fault.map_or(outage.from, |it| self.begins[it].min(outage.from));
            let rule = match reading {
                _ if outage.denial.is_none() || outage.to - from + TICK < limit => None,
                Reading::Strict => Some(Rule::SlowFailover),
                _ if has_acted || outage.to - outage.from <= limit + TICK => None,
                _ if outage.to == end => Some(Rule::RoleStaysDown),
                Reading::Lenient => Some(Rule::SlowFailover),
            };
            Some(Objection {
                rule: rule?,
                cause: None,
                item: None,
                at: outage.from,
            })
        };
        periods.iter().skip(1).find_map(rule)
    }
}
