//! The cluster under test with its clients: what steps act on, and claims are checked against.
//!
//! Time passes only in [`Testbed::run_to_change`], which gives every client its turns meanwhile.
//! Nothing here knows the scenario or the report.

use std::ops::Range;
use std::time::Duration;

use base::{GroupState, Timestamp};
use lab_backend::backend::{Backend, Stop, Unable};
use lab_file::model::{Claim, Lab};
use lab_report::report::clients::ClientTimeline;
use lab_session::claims::{self, Checked, Found, Mismatch, Truth};
use lab_session::session::groups_of;
use lab_session::{ClusterUnderTest, Rest, Session};

use super::step_log::StepLog;
use crate::workload::{AddedClients, CommandClient, Record};

/// The interval at which clients are polled, because the backend does not report their replies as a
/// change of the lab.
pub(super) const CLIENT_POLL: Duration = Duration::from_millis(100);

/// Something outside the scenario that follows an emulated lab while time passes.
pub(crate) trait Bystander {
    /// Looks at the lab, after every change and when it is due.
    fn poll(&mut self, session: &mut Session);
    /// Returns when it has to be polled even if nothing changes.
    fn due(&self) -> Option<Timestamp>;
}

pub(super) struct Testbed<'p> {
    pub(super) target: &'p mut dyn ClusterUnderTest,
    /// The clients of the lab file's workloads.
    pub(super) clients: Vec<Record>,
    /// A client for each role, if the run is shown in the console.
    pub(super) added: Option<AddedClients>,
    pub(super) bystander: Option<&'p mut dyn Bystander>,
    /// The seed of the clients, and of the choice of crash states.
    pub(super) seed: u64,
    /// Absent without `-v`, and if the steps only set a lab up: they would bury what follows.
    pub(super) log: Option<StepLog>,
}

impl<'p> Testbed<'p> {
    pub(super) fn new(target: &'p mut dyn ClusterUnderTest) -> Self {
        Self {
            target,
            clients: Vec::new(),
            added: None,
            bystander: None,
            seed: 0,
            log: None,
        }
    }

    pub(super) fn now(&self) -> Timestamp {
        self.target.now()
    }

    pub(super) fn create_clients(&mut self, lab: &Lab) {
        let plan = self.target.plan();
        let clients = lab.workloads.iter();
        self.clients = clients
            .filter_map(|it| Record::of(it, plan, self.seed))
            .collect();
    }

    pub(super) fn run_clients(&mut self) {
        self.each_client(Record::work);
        self.clients
            .iter_mut()
            .for_each(|it| it.work_outside(self.target));
        if let Some((added, world)) = self.added.as_mut().zip(self.target.world()) {
            added.poll(world);
        }
        if let Some((bystander, session)) = self.bystander.as_mut().zip(self.target.session_mut()) {
            bystander.poll(session);
        }
    }

    pub(super) fn added_due(&self) -> Option<Timestamp> {
        self.added.as_ref()?.due(self.target.world()?)
    }

    pub(super) fn each_client(&mut self, call: impl Fn(&mut Record, &mut dyn Backend)) {
        if let Some(world) = self.target.world_mut() {
            self.clients.iter_mut().for_each(|it| call(it, world));
        }
    }

    /// Lets time pass until something changes, at most to `limit`, running the clients meanwhile.
    pub(super) fn run_to_change(&mut self, limit: Timestamp) -> Stop {
        loop {
            let request = self.target.session_mut().and_then(Session::serve_requests);
            let due = self
                .clients
                .iter()
                .filter_map(Record::next)
                .chain(request)
                .chain(self.added_due())
                .chain(self.bystander.as_ref().and_then(|it| it.due()))
                .min();
            let due = due.filter(|due| *due < limit);
            let until = due.map_or(limit, |due| due.max(self.now()));
            if self.target.run_to_change(until) == Stop::Changed {
                return Stop::Changed;
            }
            if due.is_none() {
                return Stop::Time;
            }
            self.run_clients();
        }
    }

    /// Checks that the backend can run the commands that a claim needs.
    pub(super) fn can_evaluate(&mut self, claim: &Claim) -> Result<(), Unable> {
        let workloads = &self.target.lab().workloads;
        let runs_commands = match claim {
            Claim::Exec { .. } => true,
            Claim::Workload { name, .. } => workloads
                .iter()
                .any(|it| it.name == *name && it.commands.is_some()),
            _ => false,
        };
        match runs_commands {
            true => self.target.can_run_commands(),
            false => Ok(()),
        }
    }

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
                .and_then(|()| self.check_clients(claim));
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

    /// Checks that the roles which a claim expects to be online answer their clients.
    fn check_clients(&self, claim: &Claim) -> Truth {
        let (Claim::Group(claim), None) = (claim, self.target.session()) else {
            return Ok(());
        };
        let plan = self.target.plan();
        let unserved = self
            .clients
            .iter()
            .filter(|it| claim.is == Some(GroupState::Online) && it.open_outage().is_some());
        for client in unserved {
            let roles = groups_of(plan, &claim.groups).unwrap_or_default();
            let own = client.roles(plan);
            if let Some(role) = roles.into_iter().find(|it| own.contains(it)) {
                let owner = self.target.group(role)?.owners;
                return Err(Mismatch::False(format!(
                    "{} is Online on {}, but workload {} gets no answer",
                    plan.names.of_group(role),
                    plan.names.of_nodes(owner),
                    client.name()
                )));
            }
        }
        Ok(())
    }

    pub(super) fn command_clients(&mut self) -> impl Iterator<Item = &mut CommandClient> {
        self.clients
            .iter_mut()
            .filter_map(Record::command_client_mut)
    }

    /// Pauses or resumes the `command` workloads; returns whether none has a command running.
    pub(super) fn set_clients_paused(&mut self, is_paused: bool) -> bool {
        self.command_clients()
            .fold(true, |are_idle, it| it.set_paused(is_paused) & are_idle)
    }

    /// Makes the `command` workloads read their data back before a fault; returns whether all of
    /// them are done.
    pub(super) fn clients_have_read(&mut self) -> bool {
        let now = self.now();
        let waiting = self.command_clients().map(|it| it.has_read(now));
        waiting.filter(|has_read| !has_read).count() == 0
    }

    /// Returns the current write latency of the slowest `command` workload.
    pub(super) fn write_latency(&self) -> Duration {
        let clients = self.clients.iter().filter_map(Record::command_client);
        let latencies = clients.map(CommandClient::write_latency);
        latencies.max().unwrap_or_default()
    }

    pub(super) fn certain_failure(&self) -> Option<String> {
        self.clients.iter().find_map(|record| {
            let why = record.command_client()?.certain_failure()?;
            Some(format!("workload {}: {why}", record.name()))
        })
    }

    /// Has a real cluster undo the steps, and runs the clients meanwhile.
    pub(super) fn roll_back(&mut self, has_passed: bool) {
        let clients = &mut self.clients;
        let mut marked_at = self.target.mark().at;
        self.target.roll_back(has_passed, &mut |target| {
            if std::mem::replace(&mut marked_at, target.mark().at) != marked_at {
                let writers = clients.iter_mut().filter_map(Record::command_client_mut);
                writers.for_each(|it| it.note_disruption(marked_at));
            }
            clients.iter_mut().for_each(|it| it.work_outside(target));
        });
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

/// The value of a claim that came true between the polls before and after its deadline.
pub(super) fn between_polls() -> Mismatch {
    Mismatch::Unknown(
        "the deadline fell between two polls, so it may or may not have been met".to_owned(),
    )
}

/// Returns the timelines of a lab's own clients, and then of the added ones.
pub(super) fn timelines(
    own: &[Record],
    added: Option<&AddedClients>,
    world: &dyn Backend,
) -> Vec<ClientTimeline> {
    let own = own.iter().map(|it| it.timeline(world));
    let added = added.into_iter().flat_map(|it| it.timelines(world));
    own.chain(added).collect()
}
