//! An expectation while it is checked: in a scenario, or against a running lab.

use std::time::Duration;

use base::{GroupId, Timestamp};
use file::model::{Claim, Expectation};

use super::claim::{self, Found};
use super::exec::{Probe, Schedule};
use crate::session::Session;
use crate::workload::Record;

/// How long after `within` the success of a command still counts.
const LAST_RUN: Duration = Duration::from_secs(1);

/// What claims are checked against.
pub(super) struct Facts<'a> {
    pub(super) session: &'a mut Session,
    pub(super) clients: &'a [Record],
}

impl Facts<'_> {
    /// Whether a claim holds now, and what was found instead.
    fn check(&mut self, claim: &Claim, blocker: &mut GroupId) -> Found {
        let Claim::Workload {
            name,
            pause_min,
            pause_max,
        } = claim
        else {
            return claim::evaluate(claim, self.session, blocker);
        };
        match self.clients.iter().find(|it| it.name() == name) {
            Some(client) => check_pause(client, *pause_min, *pause_max),
            None => Err(format!("{name} has had no answer at all")),
        }
    }
}

/// Whether the longest outage of a client so far is within these bounds.
pub(super) fn check_pause(client: &Record, least: Duration, most: Option<Duration>) -> Found {
    let name = client.name();
    let pause = client.longest();
    let pause = pause.ok_or_else(|| format!("{name} has had no answer at all"))?;
    let wanted = match most.filter(|it| pause > *it) {
        Some(most) => format!("{:.3}", most.as_secs_f64()),
        None if pause < least => format!("at least {:.3}", least.as_secs_f64()),
        None => return Ok(()),
    };
    let pause = pause.as_secs_f64();
    Err(format!(
        "{name} was without an answer for {pause:.3} s, not {wanted} s"
    ))
}

/// An expectation that is being checked.
#[derive(Debug)]
pub(super) struct Watch {
    expectation: Expectation,
    began: Timestamp,
    holds_since: Option<Timestamp>,
    /// The command of an `exec`.
    probe: Option<Probe>,
    /// It holds so far, but its workload may be in an outage that has not ended.
    awaits_write: bool,
    /// The group at which the next check begins.
    blocker: GroupId,
}

impl Watch {
    pub(super) fn new(expectation: Expectation, now: Timestamp) -> Self {
        let probe = match &expectation.claim {
            Claim::Exec {
                command,
                nodes,
                exit,
                timeout,
            } => Some(Probe::new(command, nodes, *exit, *timeout)),
            _ => None,
        };
        Self {
            expectation,
            began: now,
            holds_since: None,
            probe,
            awaits_write: false,
            blocker: GroupId(0),
        }
    }

    pub(super) fn claim(&self) -> &Claim {
        &self.expectation.claim
    }

    pub(super) fn holds(&self) -> bool {
        self.holds_since.is_some()
    }

    /// Whether its command is running.
    pub(super) fn is_running(&self) -> bool {
        self.probe.as_ref().is_some_and(Probe::is_running)
    }

    /// The `command` workload that it is about.
    pub(super) fn client<'r>(&self, clients: &'r [Record]) -> Option<&'r Record> {
        let Claim::Workload { name, .. } = &self.expectation.claim else {
            return None;
        };
        let mut all = clients.iter();
        all.find(|it| it.name() == name && it.runs_commands())
    }

    /// When it has to be polled even if nothing changes.
    pub(super) fn deadline(&self) -> Option<Timestamp> {
        match &self.probe {
            Some(probe) => probe.deadline(self.schedule()),
            None => self.decided_at().filter(|_| !self.awaits_write),
        }
    }

    /// Checks it now; returns its result once that is known.
    pub(super) fn poll(&mut self, facts: &mut Facts<'_>) -> Option<Found> {
        let result = self.collect(facts);
        let schedule = self.schedule();
        if let (None, Some(probe)) = (&result, &mut self.probe) {
            probe.start_if_due(facts.session, schedule);
        }
        result
    }

    /// As [`Self::poll`], but starts no command.
    pub(super) fn collect(&mut self, facts: &mut Facts<'_>) -> Option<Found> {
        let now = facts.session.world().now();
        if self.holds() || now >= self.first_by() {
            // A failure may be final now, and names the first group that it is true of.
            self.blocker = GroupId(0);
        }
        let found = match &mut self.probe {
            Some(probe) => {
                let found = probe.result(facts.session.world_mut().shell()?)?;
                found.and_then(|()| self.check_in_time(facts.session))
            }
            None => facts.check(&self.expectation.claim, &mut self.blocker),
        };
        let is_limited = matches!(
            self.claim(),
            Claim::Workload {
                pause_max: Some(_),
                ..
            }
        );
        let is_new = found.is_ok() && !self.holds() && is_limited;
        let client = self.client(facts.clients).filter(|_| is_new);
        self.awaits_write = client.is_some_and(|it| !it.has_written_since(self.began));
        if self.awaits_write {
            return None;
        }
        if found.is_ok() {
            // Even if the poll is late: one that came in time and found nothing has failed it.
            self.holds_since.get_or_insert(now);
            return self.decided_at().filter(|at| now >= *at).map(|_| found);
        }
        let is_broken = self.holds_since.take().is_some() && self.expectation.timing.always;
        (is_broken || (now >= self.first_by() && !self.is_running())).then_some(found)
    }

    /// From `lab: 3`, a command that has waited past `within` for its success does not count. The
    /// last run starts at the end of `within`, and has [`LAST_RUN`].
    fn check_in_time(&self, session: &Session) -> Found {
        let (world, within) = (session.world(), self.expectation.timing.within);
        let is_late = world.now() > self.first_by() + LAST_RUN + world.info.lateness;
        if within.is_some() && is_late && !self.holds() && session.lab().needs_measurements {
            let took = world.now().since(self.began).as_secs_f64();
            return Err(format!("the command succeeded only after {took:.1} s"));
        }
        Ok(())
    }

    /// By when it must begin to hold.
    fn first_by(&self) -> Timestamp {
        self.began + self.expectation.timing.within.unwrap_or_default()
    }

    /// When it is decided if things stay as they are.
    fn decided_at(&self) -> Option<Timestamp> {
        let timing = self.expectation.timing;
        match self.holds_since {
            Some(_) if timing.always => None,
            Some(since) => Some(since + timing.held_for.unwrap_or_default()),
            None => Some(self.first_by()),
        }
    }

    fn schedule(&self) -> Schedule {
        Schedule {
            waits_until: (!self.holds()).then(|| self.first_by()),
            decided_at: self.decided_at(),
            within: self.expectation.timing.within.unwrap_or_default(),
        }
    }
}
