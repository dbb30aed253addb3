//! A management tool that reads and sets a property of the cluster, several calls at a time.
//!
//! The property is the health check interval of a resource type that the lab does not use, so
//! setting it has no side effects. All tools of a lab use the same property, so their calls form
//! one history.

use std::time::Duration;

use base::{NodeId, RequestId, Rng, Timestamp};
use lab_backend::backend::{Backend, Look};
use lab_backend::requests;
use lab_environment::RunState;
use lab_environment::net::Station;
use lab_file::model::{Verify, Workload};
use lab_plan::Plan;
use middle::database::Value;
use top::api::{AdminCommand, AdminReply, Object};
use top::restype::{ResourceKind, Runner};

use super::Findings;
use super::history::{Call, History};

/// How long the tool waits for an answer.
const TIMEOUT: Duration = Duration::from_secs(60);
/// The start of the values that the tool writes, above any value that a lab could have set.
const FIRST_VALUE: u32 = 1_000_000_000;
const PROPERTY: &str = "IsAlivePollInterval";
/// The stream number of the random generator that chooses the node and the kind of each call.
const STREAM: u64 = 0x302;

/// A call that has no answer yet.
#[derive(Clone, Copy, Debug)]
struct Pending {
    request: RequestId,
    began: Timestamp,
    /// The value that it writes; `None` for a read.
    writes: Option<u32>,
}

/// Returns a resource type that the lab does not use, so that its poll interval can be changed
/// without effect. Rarely used types are preferred.
fn unused_type(plan: &Plan) -> ResourceKind {
    const RAREST: ResourceKind = ResourceKind::WinsService;
    let all = || ResourceKind::ALL.iter().copied();
    let services = all().filter(|it| matches!(it.runner(), Runner::SystemService(_)));
    let scripts = all().filter(|it| it.is_script());
    let mut types = [RAREST].into_iter().chain(services).chain(scripts);
    let used = |kind: &ResourceKind| plan.model.resources.values().any(|it| it.kind() == *kind);
    types.find(|kind| !used(kind)).unwrap_or(RAREST)
}

#[derive(Clone, Debug)]
pub(super) struct Caller {
    station: Station,
    every: Duration,
    pub(super) next: Timestamp,
    mix: (u32, u32),
    rng: Rng,
    object: Object,
    pending: Vec<Pending>,
    /// When a call was last answered.
    answered_at: Timestamp,
    /// Until when the end of the run waits for a late reply.
    gives_up_at: Timestamp,
    history: History,
    wrong: Findings,
}

impl Caller {
    pub(super) fn new(workload: &Workload, station: Station, plan: &Plan) -> Self {
        let label = unused_type(plan).label();
        Self {
            station,
            every: workload.every,
            next: Timestamp::ZERO,
            mix: workload.mix,
            rng: Rng::new(station.0.into(), STREAM),
            object: Object::Type {
                label: label.to_owned(),
            },
            pending: Vec::new(),
            answered_at: Timestamp::ZERO,
            gives_up_at: Timestamp::NEVER,
            history: History::default(),
            wrong: Findings::new(Verify::Linearizable, workload),
        }
    }

    /// Checks the calls of `all` tools so far for linearizability, and returns the violations.
    pub(super) fn findings<'c>(&self, all: impl Iterator<Item = &'c Self>) -> Findings {
        let mut wrong = self.wrong.clone();
        let mut history = History::default();
        for caller in all {
            history.include(&caller.history);
            for Pending { began, writes, .. } in caller.pending.iter().copied() {
                if let Some(value) = writes {
                    let ended = Timestamp::NEVER;
                    history.wrote(value, Call { began, ended });
                }
            }
        }
        if let Some(why) = history.objection().filter(|_| wrong.is_wanted) {
            wrong.add(Timestamp::ZERO, why);
        }
        wrong
    }

    /// Collects replies, and makes the call that is due.
    pub(super) fn work(&mut self, backend: &mut dyn Backend) -> Vec<Look> {
        let now = backend.now();
        let mut looks = Vec::new();
        for pending in std::mem::take(&mut self.pending) {
            let reply = backend
                .asked(pending.request)
                .and_then(|it| it.reply.clone());
            match reply {
                None if now < pending.began + TIMEOUT => self.pending.push(pending),
                reply => looks.push((now, self.answered(pending, reply.as_ref(), now))),
            }
        }
        if looks.iter().any(|(_, is_answered)| *is_answered) {
            self.answered_at = now;
        }
        looks.extend(self.late_call(now).map(|call| (call.began, false)));
        if now >= self.next {
            self.next = now + self.every;
            match self.node(backend) {
                Some(node) => self.call(backend, node, now),
                None => looks.push((now, false)),
            }
        }
        looks
    }

    /// Ends the scenario. A late reply still gets as much time as any call.
    pub(super) fn finish(&mut self, now: Timestamp) {
        self.gives_up_at = now + TIMEOUT;
    }

    /// Returns whether the reply to a late call may still end the tool's outage.
    pub(super) fn awaits_reply(&self, now: Timestamp) -> bool {
        now < self.gives_up_at && self.late_call(now).is_some()
    }

    /// Returns the call that counts as an outage: it is still unanswered when the next call is due,
    /// and nothing has been answered since it began.
    fn late_call(&self, now: Timestamp) -> Option<&Pending> {
        self.pending
            .iter()
            .find(|call| call.began >= self.answered_at)
            .filter(|call| now > call.began + self.every)
    }

    /// Returns the node that the tool calls: the node that it runs on or, on a machine outside the
    /// cluster, a random node that it reaches.
    fn node(&mut self, backend: &dyn Backend) -> Option<NodeId> {
        let members = &backend.plan.members;
        if let Some(own) = members.get(usize::from(self.station.0)) {
            return Some(own.id).filter(|it| backend.run_state(*it) == RunState::Running);
        }
        let networks = &backend.networks;
        let reached = backend.live().iter();
        let reached = reached.filter(|it| networks.exchange(self.station, (*it).into()));
        let reached: Vec<NodeId> = reached.collect();
        self.rng.pick(&reached).copied()
    }

    fn call(&mut self, backend: &mut dyn Backend, node: NodeId, began: Timestamp) {
        let (reads, writes) = self.mix;
        let all = u64::from(reads) + u64::from(writes);
        let is_write = self.rng.below(all.max(1)) >= u64::from(reads);
        let object = self.object.clone();
        let name = PROPERTY.to_owned();
        let (command, writes) = if is_write {
            // The lab's count of requests makes the value differ from those of other tools too.
            let count = u32::try_from(requests::count(backend)).unwrap_or(u32::MAX);
            let number = FIRST_VALUE.saturating_add(count);
            let value = Value::Dword(number);
            let command = AdminCommand::SetProperty {
                object,
                name,
                value,
            };
            (command, Some(number))
        } else {
            (AdminCommand::GetProperty { object, name }, None)
        };
        let request = requests::call(backend, node, command);
        self.pending.push(Pending {
            request,
            began,
            writes,
        });
    }

    /// Records a finished or timed-out call in the history, and returns whether it succeeded.
    /// Failed reads and definitely refused writes have no effect, so they are not recorded. Nor
    /// are the reads of a tool that verifies nothing.
    fn answered(&mut self, call: Pending, reply: Option<&AdminReply>, now: Timestamp) -> bool {
        let Pending { began, writes, .. } = call;
        match (reply, writes) {
            (Some(AdminReply::Value { value }), None) => {
                if let Value::Dword(value) = value
                    && self.wrong.is_wanted
                {
                    self.history.read(*value, Call { began, ended: now });
                }
                true
            }
            (Some(AdminReply::Refused { definite: true, .. }), _) | (_, None) => false,
            (Some(AdminReply::Refused { .. }) | None, Some(value)) => {
                let ended = Timestamp::NEVER;
                self.history.wrote(value, Call { began, ended });
                false
            }
            (Some(_), Some(value)) => {
                self.history.wrote(value, Call { began, ended: now });
                true
            }
        }
    }
}
