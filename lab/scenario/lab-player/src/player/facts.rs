//! The cluster and its clients, as expectations see them.

use std::ops::Range;
use std::time::Duration;

use base::Timestamp;
use lab_file::model::Claim;
use lab_session::ClusterUnderTest;
use lab_session::claims::{self, Checked, Found, Mismatch, Truth};
use lab_session::settling::Rest;

use super::client_limit::CLIENT_POLL;
use super::{StepLog, polled};
use crate::workload::Record;

/// The state that claims are checked against.
pub(super) struct Facts<'a> {
    pub(super) target: &'a mut dyn ClusterUnderTest,
    pub(super) clients: &'a [Record],
    pub(super) log: Option<&'a StepLog>,
}

impl Facts<'_> {
    /// Returns when to ask again whether the cluster has reached `rest`, and its clients have
    /// connected again; `None` if that is so.
    pub(super) fn unsettled_until(&mut self, rest: Rest) -> Option<Timestamp> {
        self.target.unsettled_until(rest).or_else(|| {
            let is_awaited = |it: &Record| match self.target.world() {
                Some(world) => it.is_reconnecting(world, rest == Rest::Final),
                None => it.may_recover(self.target),
            };
            self.clients
                .iter()
                .any(is_awaited)
                .then(|| self.target.now() + CLIENT_POLL)
        })
    }

    /// Checks a claim; an error describes what was found instead.
    pub(super) fn check(&mut self, claim: &Claim, checked: &mut Checked) -> Truth {
        let Claim::Workload {
            name,
            pause_min,
            pause_max,
        } = claim
        else {
            return claims::evaluate(claim, self.target, checked)
                .and_then(|()| polled::check_clients(claim, self));
        };
        let found = match self.clients.iter().find(|it| it.name() == name) {
            Some(client) => check_pause(
                client,
                Timestamp::ZERO..Timestamp::NEVER,
                *pause_min,
                *pause_max,
            ),
            None => Err(format!("{name} has had no answer at all")),
        };
        found.map_err(Mismatch::False)
    }
}

/// Checks that the longest outage of a client in a period is within these bounds.
pub(super) fn check_pause(
    client: &Record,
    period: Range<Timestamp>,
    least: Duration,
    most: Option<Duration>,
) -> Found {
    let name = client.name();
    let pause = client.longest_in(period);
    let pause = pause.ok_or_else(|| format!("{name} has had no answer at all"))?;
    let wanted = match most.filter(|it| pause > *it) {
        Some(most) => format!("at most {:.3}", most.as_secs_f64()),
        None if pause < least => format!("at least {:.3}", least.as_secs_f64()),
        None => return Ok(()),
    };
    let is_open = client.open_outage() >= Some(pause);
    let rest = if is_open && pause > least {
        "; the outage had not ended"
    } else {
        ""
    };
    let pause = pause.as_secs_f64();
    Err(format!(
        "{name} was without an answer for {pause:.3} s, not {wanted} s{rest}"
    ))
}
