//! The background clients of a lab, with their outages and the verification of their replies.
//!
//! On backends with virtual NICs a client sends real probes. Elsewhere its requests take the
//! modelled `path`.

mod added;
mod outages;
mod outside;
mod path;
mod prober;
mod route;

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
mod replicated;
mod resolver;
pub(crate) mod roles;
mod sql;
#[cfg(test)]
mod tests;
mod timeline;

pub use added::AddedClients;
use base::{ResourceState, Timestamp};
use calls::Caller;
pub(crate) use command::CommandClient;
use failovers::Failovers;
use files::Writer;
use findings::Findings;
use lab_backend::backend::{Backend, Client, Look};
use lab_backend::log::{EntryKind, WorldEvent};
use lab_backend::observation::Observer;
use lab_environment::net::Station;
use lab_file::model::{Workload, WorkloadKind};
use lab_plan::Plan;
use lab_report::report::writes::Writes;
use lab_report::report::{Broken, Unchecked};
pub(crate) use lost::Disruption;
use lost::Suspects;
use path::{Obstacle, Path};
use prober::Prober;
pub use resolver::CachedName;
use sql::SqlClient;

/// The implementation of a client, by the kind of its workload.
#[derive(Clone, Debug)]
enum Worker {
    Probing(Box<Prober>),
    Writing(Box<Writer>),
    Calling(Box<Caller>),
    Commands(Box<CommandClient>),
    Sql(Box<SqlClient>),
    /// A client that the workstation of a real cluster runs.
    Outside,
    /// A `command` client on a backend that cannot run commands.
    Unable,
}

/// A running client with its results so far.
#[derive(Clone, Debug)]
pub(crate) struct Record {
    workload: Workload,
    worker: Worker,
    /// The failovers of the roles that it verifies.
    failovers: Failovers,
    /// How many crash states (disk contents after a simulated power loss) its server has
    /// recovered from.
    crash_states: usize,
    /// For each test of crash states, a sentence with the time that they cover.
    recorded: Vec<String>,
    /// Whether the target has ever answered.
    answered: bool,
    /// How much of the log has been searched for faults, counted in entries; `None` until the
    /// target first comes online. A later fault starts an outage even if the client has had no
    /// answer yet.
    online_from: Option<usize>,
    /// The time of the latest answer.
    answered_at: Timestamp,
    /// The time of the latest result, answered or not.
    tried_at: Timestamp,
    /// The start of the current outage, if there is one.
    silent_since: Option<Timestamp>,
    outages: Vec<outages::Outage>,
    // Which node has answered when.
    served: Vec<timeline::Served>,
    /// Each change of the reason for which its requests got no answer.
    obstacles: Vec<outages::Obstructed>,
    // When that reason was last looked up.
    obstacle_found_at: Timestamp,
    // How far the client has been followed; an open outage is measured up to this time.
    last: Timestamp,
    /// The scenario is over, and the client has yet to begin its final write and read.
    is_finishing: bool,
    /// The results of its numbered writes, once the run is over.
    writes: Option<Writes>,
}

impl Record {
    /// Creates a client; `None` if the plan lacks its machine or its target.
    pub(crate) fn of(workload: &Workload, plan: &Plan, seed: u64) -> Option<Self> {
        let others = plan.others.iter().map(|it| it.name.as_str());
        let members = plan.members.iter().map(|it| it.machine.name.as_str());
        let mut machines = (0..).map(Station).zip(members.chain(others));
        let (station, _) = machines.find(|(_, name)| *name == workload.from)?;
        let target = workload.target.as_ref();
        let target = target.and_then(|(group, name)| plan.names.resource(group, name));
        let path = || Path::new(workload, station, target?, plan, seed);
        let worker = match workload.kind {
            WorkloadKind::Ping | WorkloadKind::Connect | WorkloadKind::ConnectByName => {
                let of_address = Client::of(workload, station, target?, plan);
                Worker::Probing(Box::new(Prober {
                    path: path()?,
                    of_address,
                }))
            }
            WorkloadKind::SmbIo => {
                Worker::Writing(Box::new(Writer::new(workload, path()?, target?)))
            }
            WorkloadKind::SqlWrites => Worker::Sql(Box::new(SqlClient::new(path()?, target?))),
            WorkloadKind::ManagementCalls => {
                Worker::Calling(Box::new(Caller::new(workload, station, plan)))
            }
            WorkloadKind::Command => {
                let client =
                    CommandClient::new(station, workload.commands.clone()?, workload.every);
                Worker::Commands(Box::new(client))
            }
        };
        Some(Self::new(workload.clone(), worker))
    }

    fn new(workload: Workload, worker: Worker) -> Self {
        Self {
            workload,
            worker,
            failovers: Failovers::default(),
            crash_states: 0,
            recorded: Vec::new(),
            answered: false,
            online_from: None,
            answered_at: Timestamp::ZERO,
            tried_at: Timestamp::ZERO,
            silent_since: None,
            outages: Vec::new(),
            served: Vec::new(),
            obstacles: Vec::new(),
            obstacle_found_at: Timestamp::ZERO,
            last: Timestamp::ZERO,
            is_finishing: false,
            writes: None,
        }
    }

    pub(crate) fn name(&self) -> &str {
        &self.workload.name
    }

    /// Runs the client's due requests, and records their results.
    pub(crate) fn work(&mut self, backend: &mut dyn Backend) {
        let now = backend.now();
        self.follow_failovers(backend);
        if !self.answered && self.silent_since.is_none() {
            self.note_early_fault(backend);
        }
        let looks = match &mut self.worker {
            Worker::Probing(client) => client.work(backend),
            Worker::Writing(writer) => writer.work(backend),
            Worker::Sql(client) => client.work(backend),
            Worker::Calling(caller) => caller.work(backend),
            Worker::Commands(client) => match backend.shell() {
                Some(shell) => client.work(now, shell),
                None => return self.worker = Worker::Unable,
            },
            Worker::Outside | Worker::Unable => return,
        };
        self.record(looks, backend);
    }

    fn record(&mut self, looks: Vec<Look>, backend: &dyn Backend) {
        if let Some((at, _)) = looks.iter().find(|(_, is_answered)| !is_answered) {
            self.note_obstacle(*at, backend);
        }
        for look @ (at, is_answered) in looks {
            if is_answered {
                self.note_answer(at, backend);
            }
            self.see(look);
        }
        // An outage goes on between two attempts, however long one of them takes.
        self.last = self.last.max(backend.now());
    }

    /// Starts an outage before the first answer, if a fault comes after the target was online.
    /// Otherwise the wait for the first answer does not count as an outage.
    fn note_early_fault(&mut self, backend: &dyn Backend) {
        let entries = backend.log.entries();
        let Some(from) = self.online_from else {
            let observer = Observer::of(backend);
            let target = self.workload.target.as_ref();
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
        let fault =
            news.find(|entry| matches!(entry.what, EntryKind::World(WorldEvent::Fault(..))));
        self.silent_since = fault.map(|entry| entry.at);
        self.online_from = Some(entries.len());
    }

    /// Notifies a `command` workload of failovers. After the scenario, starts the workload's final
    /// write and read once no more failover is expected.
    fn follow_failovers(&mut self, backend: &mut dyn Backend) {
        let now = backend.now();
        let entries = backend.log.entries();
        let failed_over = self
            .failovers
            .follow(&self.workload, entries, &backend.plan);
        let Worker::Commands(client) = &mut self.worker else {
            return;
        };
        failed_over.inspect(|at| client.note_failover(*at));
        // Wait for expected failovers: an owner that is cut off still serves for a while, and a
        // read from it proves nothing.
        let is_settled = || self.failovers.expected_until(entries, &backend.plan) <= Some(now);
        if self.is_finishing
            && is_settled()
            && let Some(shell) = backend.shell()
        {
            self.is_finishing = false;
            client.finish(now, shell);
        }
    }

    /// Ends the scenario: a `command` workload proceeds to its final read, after any failover that
    /// the last steps may still cause.
    pub(crate) fn finish(&mut self, backend: &mut dyn Backend) {
        if self.runs_commands() {
            self.is_finishing = true;
            self.work(backend);
        } else if let Worker::Calling(caller) = &mut self.worker {
            caller.finish(backend.now());
        }
    }

    pub(crate) fn runs_commands(&self) -> bool {
        self.command_client().is_some()
    }

    /// Makes an `smb-io` workload read back its acknowledged writes, at the end of the run.
    pub(crate) fn read_back(&mut self, backend: &mut dyn Backend) {
        if let Worker::Writing(writer) = &mut self.worker
            && !self.workload.verify.is_empty()
            && let look @ (_, false) = writer.finish(backend)
        {
            self.see(look);
        }
    }

    /// Returns whether a `command` write that began at this time or later was acknowledged.
    pub(crate) fn has_written_since(&self, since: Timestamp) -> bool {
        self.command_client()
            .is_some_and(|it| it.has_written_since(since))
    }

    /// Returns whether the run may end, after [`Self::finish`].
    pub(crate) fn is_done(&self) -> bool {
        match &self.worker {
            Worker::Commands(client) => client.is_done(),
            // Otherwise one slow reply at the very end would make the run inconclusive.
            Worker::Calling(caller) => !(self.is_unverified() && caller.awaits_reply(self.last)),
            _ => true,
        }
    }

    /// Compares the writes of a `command` or `sql-writes` workload with its final read, and checks
    /// that a workload with `verify` rules has written before and after each failover. `steps` are
    /// in chronological order.
    pub(crate) fn assess(&mut self, steps: &[Disruption], backend: &dyn Backend) {
        self.failovers
            .follow(&self.workload, backend.log.entries(), &backend.plan);
        let failovers = &evidence::explained(&self.failovers, steps, backend);
        let suspects = Suspects { steps, failovers };
        self.writes = match &self.worker {
            Worker::Commands(client) => {
                let doubt = || evidence::doubt(client, &self.failovers, self.crash_states, backend);
                Some(Writes {
                    crash_states: self.crash_states,
                    recorded: self.recorded.clone(),
                    ..client.assess(suspects, doubt)
                })
            }
            Worker::Sql(client) => {
                let mut writes = client.assess(suspects, backend);
                if writes.lost == Some(0)
                    && writes.inconclusive.is_none()
                    && !self.workload.verify.is_empty()
                {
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

    /// Returns when the client has to run even if nothing changes.
    pub(crate) fn next(&self) -> Option<Timestamp> {
        match &self.worker {
            Worker::Outside | Worker::Unable => None,
            Worker::Commands(client) => client.next(self.last),
            Worker::Probing(client) => Some(client.path.next),
            Worker::Sql(client) => Some(client.path.next),
            Worker::Writing(writer) => Some(writer.path.next),
            Worker::Calling(caller) => Some(caller.next),
        }
    }

    /// Returns the `verify` rules that the replies have violated. `all` are the clients of the run,
    /// with this one.
    pub(crate) fn broken(&self, all: &[Self]) -> Vec<Broken> {
        match &self.worker {
            Worker::Outside | Worker::Probing(_) | Worker::Unable => Vec::new(),
            Worker::Commands(_) | Worker::Sql(_) => {
                let writes = self.writes.iter();
                writes
                    .flat_map(|it| findings::of_writes(it, &self.workload, self.last))
                    .collect()
            }
            Worker::Writing(writer) => writer.findings().filter_map(Findings::broken).collect(),
            Worker::Calling(caller) => {
                let callers = all.iter().filter_map(|client| match &client.worker {
                    Worker::Calling(caller) => Some(&**caller),
                    _ => None,
                });
                caller.findings(callers).broken().into_iter().collect()
            }
        }
    }

    /// Returns the `verify` rules that could not be checked, because the writes are inconclusive or
    /// the client had no answer at the end and could not read its data back.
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
}
