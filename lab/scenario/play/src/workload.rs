//! Background clients of a lab, and what each has seen: when it had no answer, and whether the
//! answers were right.
//!
//! Where machines have adapters of their own a client's looks are real; elsewhere an address
//! answers while a machine that is awake serves it and both reach each other.

mod by_name;
mod calls;
mod cause;
mod command;
mod drilled;
mod evidence;
mod failovers;
mod files;
mod findings;
mod history;
mod lost;
mod resolver;
pub(crate) mod roles;
mod sql;
#[cfg(test)]
mod tests;

use std::time::Duration;

use base::{NetworkId, NodeId, ResourceId, ResourceState, Timestamp};
use by_name::Connector;
use calls::Caller;
pub(crate) use command::CommandClient;
use evidence::Stakes;
use failovers::Failovers;
use file::model::{Lab, Workload, WorkloadKind};
use files::Writer;
use findings::Findings;
pub(crate) use lost::Disruption;
use lost::Suspects;
use plan::Plan;
use sql::SqlClient;
use surroundings::net::Station;
use surroundings::outside::Thing;
use top::rcm::ResourceParameters;

use crate::backend::Backend;
use crate::log::{What, WorldEvent};
use crate::observation::Observer;
use crate::report::writes::Writes;
use crate::report::{Broken, Millis, Outage, Unchecked, WorkloadSeen};
use crate::serving;

/// One look of a client: when, and whether there was an answer.
pub type Look = (Timestamp, bool);

/// A client of a lab that looks at an address, in the numbers of its plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Client {
    /// What the file says of it.
    pub workload: Workload,
    /// The machine that it runs on.
    pub station: Station,
    /// The resource that it looks at.
    pub resource: ResourceId,
    /// Where that is: its network and address.
    pub target: (NetworkId, String),
}

impl Client {
    /// The client of a workload; none where the plan lacks its machine or its target.
    fn of(workload: &Workload, station: Station, target: ResourceId, plan: &Plan) -> Option<Self> {
        let parameters = &plan.model.resources.get(&target)?.parameters;
        let ResourceParameters::IpAddress { network, address } = parameters else {
            return None;
        };
        Some(Self {
            workload: workload.clone(),
            station,
            resource: target,
            target: (*network, address.clone()),
        })
    }

    /// Whether the target would answer now, as the lab's model has it.
    pub fn is_answered(&self, backend: &dyn Backend) -> bool {
        answering(backend, self.station, self.resource).is_some()
    }
}

/// The node that answers a machine at the address of a resource, as the lab's model has it.
fn answering(backend: &dyn Backend, station: Station, resource: ResourceId) -> Option<NodeId> {
    let (network, address) = address_of(&backend.plan.model.resources.get(&resource)?.parameters)?;
    let thing = Thing::Address(network, address.to_owned());
    let works = |node: &NodeId| serving::resource(backend, *node, resource).is_ok();
    let networks = &backend.networks;
    let answers = |node: &NodeId| {
        let there = Station::from(*node);
        if networks.attached(network).contains(station) {
            networks.reaches(network, station, there) && networks.reaches(network, there, station)
        } else {
            networks.exchange(station, there)
        }
    };
    let served = backend.outside.served(&thing);
    served.iter().filter(works).find(answers)
}

/// The same for an address of any network.
fn server_at(backend: &dyn Backend, station: Station, wanted: &str) -> Option<NodeId> {
    let mut resources = backend.plan.model.resources.iter();
    let (resource, _) = resources
        .find(|(_, it)| address_of(&it.parameters).is_some_and(|(_, address)| address == wanted))?;
    answering(backend, station, *resource)
}

fn address_of(parameters: &ResourceParameters) -> Option<(NetworkId, &str)> {
    match parameters {
        ResourceParameters::IpAddress { network, address }
        | ResourceParameters::Ipv6Address { network, address } => Some((*network, address)),
        _ => None,
    }
}

/// What a client does.
#[derive(Clone, Debug)]
enum Worker {
    Looking(Box<Client>),
    Connecting(Box<Connector>),
    Writing(Box<Writer>),
    Calling(Box<Caller>),
    Commands(Box<CommandClient>),
    Sql(Box<SqlClient>),
    /// The backend cannot run its commands.
    Unable,
}

/// What a client has seen.
#[derive(Clone, Debug)]
pub(crate) struct Record {
    workload: Workload,
    worker: Worker,
    /// Those of the roles that it verifies.
    failovers: Failovers,
    stakes: Stakes,
    /// The target has answered once.
    answered: bool,
    /// Before that: the length of the log when its target was first seen online.
    online_from: Option<usize>,
    /// When it last answered.
    answered_at: Timestamp,
    /// Since when there is no answer.
    silent_since: Option<Timestamp>,
    outages: Vec<(Timestamp, Duration)>,
    last: Timestamp,
    /// The scenario is over, and its client has not been told yet.
    is_finishing: bool,
    /// What became of its numbered writes, once the run is over.
    writes: Option<Writes>,
}

impl Record {
    /// A client that begins; none where the plan lacks its machine or its target.
    pub(crate) fn of(workload: &Workload, lab: &Lab, plan: &Plan) -> Option<Self> {
        let others = plan.others.iter().map(|it| it.name.as_str());
        let members = plan.members.iter().map(|it| it.machine.name.as_str());
        let mut machines = (0..).map(Station).zip(members.chain(others));
        let (station, _) = machines.find(|(_, name)| *name == workload.from)?;
        let target = workload.target.as_ref();
        let target = target.and_then(|(group, name)| plan.names.resource(group, name));
        let worker = match workload.kind {
            WorkloadKind::Ping | WorkloadKind::Connect => {
                Worker::Looking(Box::new(Client::of(workload, station, target?, plan)?))
            }
            WorkloadKind::ConnectByName => {
                Worker::Connecting(Box::new(Connector::new(workload, station, target?, plan)?))
            }
            WorkloadKind::SmbIo => {
                Worker::Writing(Box::new(Writer::new(workload, station, target?, plan)?))
            }
            WorkloadKind::SqlWrites => {
                Worker::Sql(Box::new(SqlClient::new(station, target?, workload.every)))
            }
            WorkloadKind::ManagementCalls => {
                Worker::Calling(Box::new(Caller::new(workload, station, plan)))
            }
            WorkloadKind::Command => {
                let client =
                    CommandClient::new(station, workload.commands.clone()?, workload.every);
                Worker::Commands(Box::new(client))
            }
        };
        let mut record = Self::new(workload.clone(), worker);
        record.stakes.needs_failure = lab.checks_durability;
        Some(record)
    }

    fn new(workload: Workload, worker: Worker) -> Self {
        Self {
            workload,
            worker,
            failovers: Failovers::default(),
            stakes: Stakes::default(),
            answered: false,
            online_from: None,
            answered_at: Timestamp::ZERO,
            silent_since: None,
            outages: Vec::new(),
            last: Timestamp::ZERO,
            is_finishing: false,
            writes: None,
        }
    }

    pub(crate) fn name(&self) -> &str {
        &self.workload.name
    }

    /// The client does what is due, and sees what comes of it.
    pub(crate) fn work(&mut self, backend: &mut dyn Backend) {
        let now = backend.now();
        self.follow_failovers(backend);
        if !self.answered && self.silent_since.is_none() {
            self.note_early_fault(backend);
        }
        let looks = match &mut self.worker {
            Worker::Looking(client) => backend
                .probes(client)
                .unwrap_or_else(|| vec![(backend.now(), client.is_answered(backend))]),
            Worker::Connecting(client) => client.work(backend),
            Worker::Writing(writer) => writer.work(backend),
            Worker::Sql(client) => client.work(backend),
            Worker::Calling(caller) => caller.work(backend),
            Worker::Commands(client) => match backend.shell() {
                Some(shell) => client.work(now, shell),
                None => return self.worker = Worker::Unable,
            },
            Worker::Unable => return,
        };
        looks.into_iter().for_each(|look| self.see(look));
        // An outage goes on between two attempts, however long one of them takes.
        self.last = self.last.max(backend.now());
    }

    /// The wait for the first answer is no outage, except from a fault on that comes after the
    /// target was online.
    fn note_early_fault(&mut self, backend: &dyn Backend) {
        let entries = backend.log.entries();
        let Some(from) = self.online_from else {
            let (observer, target) = (Observer::of(backend), self.workload.target.as_ref());
            let is_online = match target
                .and_then(|(group, name)| backend.plan.names.resource(group, name))
            {
                Some(target) => observer.resource(target).state() == Some(ResourceState::Online),
                None => !observer.quorate().is_empty(),
            };
            self.online_from = is_online.then_some(entries.len());
            return;
        };
        let mut news = entries.iter().skip(from);
        let fault = news.find(|entry| matches!(entry.what, What::World(WorldEvent::Fault(..))));
        self.silent_since = fault.map(|entry| entry.at);
        self.online_from = Some(entries.len());
    }

    /// Tells a `command` workload of a failover, and when to go on to its final read.
    fn follow_failovers(&mut self, backend: &mut dyn Backend) {
        let (now, entries) = (backend.now(), backend.log.entries());
        let failed_over = self
            .failovers
            .follow(&self.workload, entries, &backend.plan);
        let Worker::Commands(client) = &mut self.worker else {
            return;
        };
        failed_over.inspect(|at| client.note_failover(*at));
        // An owner that is cut off still serves for a while, and a read from it proves nothing.
        let is_settled = || self.failovers.expected_until(entries, &backend.plan) <= Some(now);
        if self.is_finishing
            && is_settled()
            && let Some(shell) = backend.shell()
        {
            self.is_finishing = false;
            client.finish(now, shell);
        }
    }

    /// The scenario is over: a `command` workload goes on to its final read, after a failover that
    /// the last steps may still cause.
    pub(crate) fn finish(&mut self, backend: &mut dyn Backend) {
        if self.runs_commands() {
            self.is_finishing = true;
            self.work(backend);
        }
    }

    pub(crate) fn runs_commands(&self) -> bool {
        self.command_client().is_some()
    }

    /// The run ends: an `smb-io` workload reads back what was acknowledged.
    pub(crate) fn read_back(&mut self, backend: &mut dyn Backend) {
        if let Worker::Writing(writer) = &mut self.worker
            && !self.workload.verify.is_empty()
            && let look @ (_, false) = writer.finish(backend)
        {
            self.see(look);
        }
    }

    /// Whether a `command` write that began at this time or later was acknowledged.
    pub(crate) fn has_written_since(&self, since: Timestamp) -> bool {
        self.command_client()
            .is_some_and(|it| it.has_written_since(since))
    }

    /// Whether the run may end, after [`Self::finish`].
    pub(crate) fn is_done(&self) -> bool {
        self.command_client().is_none_or(CommandClient::is_done)
    }

    /// Compares the writes of a `command` or `sql-writes` workload with its final read, and checks
    /// that a verified workload has written around each failover. `steps` are in the order of
    /// their times.
    pub(crate) fn assess(&mut self, steps: &[Disruption], backend: &dyn Backend) {
        self.failovers
            .follow(&self.workload, backend.log.entries(), &backend.plan);
        let failovers = &evidence::explained(&self.failovers, steps, backend);
        let suspects = Suspects { steps, failovers };
        self.writes = match &self.worker {
            Worker::Commands(client) => {
                let doubt = || evidence::doubt(client, &self.failovers, self.stakes, backend);
                Some(Writes {
                    crash_states: self.stakes.crash_states,
                    ..client.assess(suspects, doubt)
                })
            }
            Worker::Sql(client) => {
                let mut writes = client.assess(suspects, backend);
                if writes.lost == Some(0) && writes.inconclusive.is_none() {
                    let has_write = |time| client.has_written_within(&time);
                    let unverified = self.failovers.unverified(&backend.plan, has_write);
                    writes.inconclusive = unverified.map(|(why, _)| why);
                }
                Some(writes)
            }
            Worker::Unable => Some(Writes {
                inconclusive: Some(format!(
                    "backend `{}` cannot run commands; use `--backend local` or `docker`",
                    backend.info.name
                )),
                ..Writes::default()
            }),
            _ => None,
        };
    }

    /// When the client has something to do even if nothing changes.
    pub(crate) fn next(&self) -> Option<Timestamp> {
        match &self.worker {
            Worker::Looking(_) | Worker::Unable => None,
            Worker::Commands(client) => client.next(self.last),
            Worker::Connecting(client) => Some(client.next),
            Worker::Sql(client) => Some(client.next),
            Worker::Writing(writer) => Some(writer.next),
            Worker::Calling(caller) => Some(caller.next),
        }
    }

    /// What had to be true of the answers and was not.
    pub(crate) fn broken(&self) -> Vec<Broken> {
        match &self.worker {
            Worker::Looking(_) | Worker::Connecting(_) | Worker::Unable => Vec::new(),
            Worker::Commands(_) | Worker::Sql(_) => {
                let writes = self.writes.iter();
                writes
                    .flat_map(|it| findings::of_writes(it, &self.workload, self.last))
                    .collect()
            }
            Worker::Writing(writer) => writer.findings().filter_map(Findings::broken).collect(),
            Worker::Calling(caller) => caller.findings().broken().into_iter().collect(),
        }
    }

    /// What had to be true of the answers, if the client had none at the end: what happened to its
    /// data in that last outage was never read.
    pub(crate) fn unchecked(&self) -> impl Iterator<Item = Unchecked> {
        let is_silent = !self.answered || self.silent_since.is_some();
        let (is_unchecked, why) = match &self.writes {
            Some(writes) => (writes.inconclusive.is_some(), "is inconclusive"),
            None => (is_silent, "had no answer at the end"),
        };
        let rules = self.workload.verify.iter().filter(move |_| is_unchecked);
        rules.map(move |rule| Unchecked {
            invariant: rule.label(),
            why: format!("workload {} {why}", self.name()),
        })
    }

    fn see(&mut self, (at, answers): Look) {
        self.last = self.last.max(at);
        match (answers, self.silent_since) {
            (true, Some(since)) => {
                self.outages.push((since, at.since(since)));
                self.silent_since = None;
            }
            (false, None) if self.answered => self.silent_since = Some(at),
            _ => {}
        }
        self.answered |= answers;
        if answers {
            self.answered_at = at;
        }
    }

    /// Whether its latest attempt was answered, and later than this.
    pub(crate) fn is_answered_after(&self, time: Timestamp) -> bool {
        self.silent_since.is_none() && self.answered_at > time
    }

    /// The longest time without an answer, one that goes on included; none before the first answer.
    pub(crate) fn longest(&self) -> Option<Duration> {
        let over = self.outages.iter().map(|(_, took)| *took);
        let now = self.silent_since.map(|since| self.last.since(since));
        let wait = self.command_client().map(|it| it.longest_wait(self.last));
        self.answered
            .then(|| over.chain(now).chain(wait).max().unwrap_or_default())
    }

    pub(crate) fn seen(&self) -> WorkloadSeen {
        let Workload {
            name,
            from,
            kind,
            target,
            ..
        } = &self.workload;
        let going_on = self
            .silent_since
            .map(|since| (since, self.last.since(since)));
        let outages = self.outages.iter().copied().chain(going_on);
        let target = match (target, &self.workload.commands) {
            (Some((group, resource)), _) => format!("{group}/{resource}"),
            (None, Some(commands)) => commands.write.split_whitespace().take(1).collect(),
            (None, None) => "the cluster".to_owned(),
        };
        WorkloadSeen {
            name: name.clone(),
            from: from.clone(),
            kind: kind.label(),
            target,
            writes: self.writes.clone(),
            answered: self.answered,
            longest_outage_s: Millis::from(self.longest().unwrap_or_default()).seconds(),
            outages: outages
                .map(|(at, took)| Outage {
                    at: at.into(),
                    took: took.into(),
                })
                .collect(),
        }
    }
}
