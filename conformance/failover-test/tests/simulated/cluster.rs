//! A simulated cluster, with the connections to it, as the environment of a failover test.

mod surprises;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use base::{GroupId, NodeId, Timestamp};
use lab_backend::Backend;
use parking_lot::Mutex;
use real_cluster::environment::{Answer, Channel, Environment, Records, RemoteOperation, Request};

use crate::agent::{Command, Firewalls, Locks};
use crate::seconds;
use crate::status::{setup, status};
use crate::surprise::{Scheduled, Surprise};
use crate::truth::{Truth, services, states};

/// The time for a request to reach its node, and for an answer to come back.
pub(crate) const LATENCY: Duration = Duration::from_millis(300);
/// After this time SSH gives a dead connection up.
const KEEP_ALIVE: Duration = seconds(25);

/// The payload of the panic with which a test is killed.
pub(crate) struct Killed;

#[derive(Debug)]
enum Work {
    Setup,
    Status(Option<Records>, bool),
    Lock(String),
    Unlock(String),
    Operation(RemoteOperation),
    Running(Command),
}

/// A request that has no answer yet.
#[derive(Debug)]
struct Task {
    id: u64,
    key: (String, Channel),
    arrives_at: Timestamp,
    work: Work,
    loses_reply: bool,
}

/// An open channel.
#[derive(Debug)]
struct Link {
    /// The number and text of its last request, and when that was sent.
    asked: (u64, String, Timestamp),
    answer: Option<(Timestamp, Answer)>,
    /// When it fails, because its connection has died.
    fails_at: Option<Timestamp>,
}

#[derive(Debug)]
pub(crate) struct State {
    pub(crate) session: sim::Session,
    pub(crate) firewalls: Firewalls,
    pub(crate) locks: Locks,
    pub(crate) truth: Truth,
    services: BTreeMap<String, GroupId>,
    links: BTreeMap<(String, Channel), Link>,
    tasks: Vec<Task>,
    requests: u64,
    /// The surprises that wait for a command, and those that wait for their time.
    scheduled: Vec<Scheduled>,
    due: Vec<(Timestamp, Surprise)>,
    /// The time until which each node cannot be reached, and whether its sessions hang.
    unreachable: BTreeMap<String, (Timestamp, bool)>,
    slow_until: Timestamp,
    lost: Option<Surprise>,
    pub(crate) denied: BTreeSet<String>,
    /// The nodes that no hook can power on.
    broken: BTreeSet<NodeId>,
    /// The roles that answer no client, each with the end of that, and whether it fails then.
    hung: BTreeMap<String, (Timestamp, bool)>,
    /// A node on which no server answers, as behind a firewall.
    pub(crate) closed_on: Option<&'static str>,
    is_killed: bool,
    pub(crate) is_interrupted: Arc<AtomicBool>,
}

#[derive(Debug)]
pub(crate) struct Simulated(pub(crate) Mutex<State>);

impl Simulated {
    /// Forms the cluster of a lab file.
    pub(crate) fn form(design: &str, seed: u64) -> Arc<Self> {
        let checked = lab_file::check("design", design.as_bytes());
        let lab = checked.lab.clone().unwrap_or_else(|| panic!("{checked:?}"));
        let mut session = sim::open(
            lab,
            sim::Options {
                keep: true,
                ..sim::Options::new(seed)
            },
        )
        .unwrap();
        session.run_to(Timestamp::ZERO + seconds(90));
        Arc::new(Self(Mutex::new(State {
            services: services(session.world()),
            session,
            firewalls: Firewalls::default(),
            locks: Locks::default(),
            truth: Truth::default(),
            links: BTreeMap::new(),
            tasks: Vec::new(),
            requests: 0,
            scheduled: Vec::new(),
            due: Vec::new(),
            unreachable: BTreeMap::new(),
            slow_until: Timestamp::ZERO,
            lost: None,
            denied: BTreeSet::new(),
            broken: BTreeSet::new(),
            hung: BTreeMap::new(),
            closed_on: None,
            is_killed: false,
            is_interrupted: Arc::default(),
        })))
    }
}

impl State {
    pub(crate) fn world(&self) -> &dyn Backend {
        self.session.world()
    }

    pub(crate) fn now(&self) -> Timestamp {
        self.world().now()
    }

    /// Replaces the surprises that have not come yet.
    pub(crate) fn schedule(&mut self, surprises: &[Scheduled]) {
        (self.scheduled, self.due) = (surprises.to_vec(), Vec::new());
        self.release();
    }

    fn release(&mut self) {
        let count = self.truth.commands.len();
        let now = self.now();
        let rolls_back = self.truth.first_rollback_command().is_some();
        let is_due = |it: &mut Scheduled| it.after_commands.map_or(rolls_back, |it| it <= count);
        let released = self.scheduled.extract_if(.., is_due);
        self.due
            .extend(released.map(|it| (now + it.delay, it.surprise)));
    }

    /// Returns whether the operator's machine has lost its whole network.
    pub(crate) fn is_cut_off(&self) -> bool {
        let cut = self.unreachable.values().filter(|it| it.0 > self.now());
        cut.count() == self.world().plan.members.len()
    }

    /// Lets time pass, after the process that had the sessions has ended.
    pub(crate) fn idle(&mut self, time: Duration) {
        self.links.clear();
        self.is_killed = false;
        self.due.retain(|it| !matches!(it.1, Surprise::Kill(_)));
        self.scheduled
            .retain(|it| !matches!(it.surprise, Surprise::Kill(_)));
        let end = self.now() + time;
        self.run(end, |_| false);
    }

    /// Runs the cluster up to `until`, or until `is_done`.
    fn run(&mut self, until: Timestamp, is_done: impl Fn(&Self) -> bool) {
        while self.now() < until && !is_done(self) {
            let links = self
                .links
                .values()
                .flat_map(|it| [it.fails_at, it.answer.as_ref().map(|it| it.0)]);
            let times = links
                .flatten()
                .chain(self.tasks.iter().map(|it| it.arrives_at));
            let next = times
                .chain(self.due.iter().map(|it| it.0))
                .filter(|it| *it > self.now());
            // Operations have timeouts of their own.
            let next = next.fold(until.min(self.now() + seconds(1)), Ord::min);
            self.session.run_to_change(next);
            let now = self.now();
            for (_, surprise) in Vec::from_iter(self.due.extract_if(.., |it| it.0 <= now)) {
                if self.surprise(&surprise) {
                    self.truth.surprises.push((now, surprise));
                }
            }
            self.follow();
            if self.is_killed {
                std::panic::resume_unwind(Box::new(Killed));
            }
            self.break_links();
            self.work();
        }
    }

    /// Returns after how long a session with a node fails; `None` if the node can be reached.
    fn failure(&self, (node, channel): &(String, Channel)) -> Option<Duration> {
        let world = self.world();
        let id = world
            .plan
            .names
            .node(node)
            .filter(|_| *channel != Channel::Local)?;
        let machine = world.machine(id).unwrap();
        let last_start = world
            .log
            .entries()
            .iter()
            .rev()
            .take_while(|it| world.now() < it.at + world.plan.times.boot);
        let is_booting = !machine.runs
            && last_start.into_iter().any(|it| {
                it.what
                    == lab_backend::log::EntryKind::World(lab_backend::log::WorldEvent::PowerOn(id))
            });
        match self.unreachable.get(node).filter(|it| it.0 > self.now()) {
            Some((_, false)) => Some(LATENCY),
            Some((_, true)) => Some(KEEP_ALIVE),
            None => (!machine.powered || is_booting).then_some(KEEP_ALIVE),
        }
    }

    fn break_links(&mut self) {
        let sound = self.links.iter().filter(|it| it.1.fails_at.is_none());
        let broken =
            Vec::from_iter(sound.filter_map(|(key, _)| Some((key.clone(), self.failure(key)?))));
        for (key, time) in broken {
            let fails_at = Some(self.now() + time);
            self.links
                .entry(key)
                .and_modify(|it| (it.fails_at, it.answer) = (fails_at, None));
        }
    }

    fn latency(&self) -> Duration {
        if self.now() < self.slow_until {
            LATENCY * 8
        } else {
            LATENCY
        }
    }

    /// Lets the agents work on the requests that have arrived.
    fn work(&mut self) {
        for mut task in std::mem::take(&mut self.tasks) {
            let is_on_its_way = !matches!(task.work, Work::Running(_));
            if is_on_its_way && self.failure(&task.key).is_some() {
                continue;
            }
            let Some(answer) = (task.arrives_at <= self.now())
                .then(|| self.answer(&mut task))
                .flatten()
            else {
                self.tasks.push(task);
                continue;
            };
            let at = self.now() + self.latency();
            let is_its = |it: &&mut Link| it.asked.0 == task.id && it.fails_at.is_none();
            if let Some(link) = self.links.get_mut(&task.key).filter(is_its) {
                match task.loses_reply {
                    true => link.fails_at = Some(at),
                    false => link.answer = Some((at, answer)),
                }
            }
        }
    }

    fn answer(&mut self, task: &mut Task) -> Option<Answer> {
        let name = &task.key.0;
        let now = self.now();
        let node = self.world().plan.names.node(name);
        let result = match &mut task.work {
            Work::Setup => Ok(setup(self.world(), self.locks.holder(name, now)).to_string()),
            Work::Lock(holder) => Ok(self.locks.take(name, holder, now)),
            Work::Unlock(holder) => {
                self.locks.release(name, holder);
                Ok(String::new())
            }
            Work::Status(after, with_storage) => {
                let mut status = status(self.world(), node?, *after, *with_storage);
                status["denied"] = self.denied.iter().cloned().collect();
                Ok(status.to_string())
            }
            Work::Operation(RemoteOperation::Role(role, _)) if self.denied.contains(&role.name) => {
                return Some(Answer {
                    ok: false,
                    text: "Access is denied".to_owned(),
                    code: 5,
                });
            }
            Work::Operation(_)
                if task.key.1 == Channel::Local
                    && node.is_some_and(|it| self.broken.contains(&it)) =>
            {
                Ok(String::new())
            }
            Work::Operation(operation) => {
                if !matches!(
                    operation,
                    RemoteOperation::Verify(..) | RemoteOperation::Expire { .. }
                ) {
                    self.truth.commands.push((self.now(), operation.clone()));
                    self.release();
                }
                task.work = Work::Running(Command::begin(
                    &mut self.session,
                    &mut self.firewalls,
                    operation,
                ));
                return self.answer(task);
            }
            Work::Running(command) => command.poll(&mut self.session)?,
        };
        let ok = result.is_ok();
        Some(Answer {
            ok,
            text: result.unwrap_or_else(|why| why),
            code: 0,
        })
    }

    fn has_news(&self, link: &Link) -> bool {
        let times = [link.fails_at, link.answer.as_ref().map(|it| it.0)];
        times.iter().flatten().any(|it| *it <= self.now())
    }
}

impl Environment for Simulated {
    fn now(&self) -> Timestamp {
        self.0.lock().now()
    }

    fn wait(&self, until: Timestamp) {
        let mut state = self.0.lock();
        // A real clock goes on even if nobody waits.
        let began = state.now();
        let is_new = |it: &Link| it.answer.as_ref().is_some_and(|it| it.0 > began);
        let until = until.max(began + Duration::from_millis(1));
        state.run(until, |state| {
            state
                .links
                .values()
                .any(|it| is_new(it) && state.has_news(it))
        });
    }

    fn send(&self, node: &str, channel: Channel, request: Request<'_>) -> Result<(), String> {
        let state = &mut *self.0.lock();
        let key = (node.to_owned(), channel);
        let now = state.now();
        let work = match request {
            Request::Setup => Work::Setup,
            Request::Status(after) => Work::Status(after, false),
            Request::Roles {
                after,
                with_storage,
                holder,
            } => {
                if let Some(holder) = holder.filter(|_| state.failure(&key).is_none()) {
                    state.locks.renew(node, holder, now);
                }
                Work::Status(Some(after), with_storage)
            }
            Request::Lock(holder) => Work::Lock(holder.to_owned()),
            Request::Unlock(holder) => Work::Unlock(holder.to_owned()),
            Request::Operation(operation) => Work::Operation(operation.clone()),
            _ => return Err("no program runs here".to_owned()),
        };
        if channel == Channel::Watch {
            (state.truth.polled_until, state.truth.last_states) = (now, states(state.world()));
        }
        let lost = state
            .lost
            .take_if(|_| channel == Channel::Main && matches!(work, Work::Operation(_)));
        let dead = state.links.get(&key).and_then(|it| it.fails_at);
        let refused = state.failure(&key).map(|it| now + it.min(seconds(10)));
        let fails_at = dead
            .or(refused)
            .or((lost == Some(Surprise::LostRequest)).then_some(now + LATENCY));
        state.requests += 1;
        let id = state.requests;
        let arrives_at = now + state.latency();
        state.links.insert(
            key.clone(),
            Link {
                asked: (id, format!("{request:?}"), now),
                answer: None,
                fails_at,
            },
        );
        let task = Task {
            id,
            key,
            arrives_at,
            work,
            loses_reply: lost.is_some(),
        };
        state.tasks.extend(fails_at.is_none().then_some(task));
        Ok(())
    }

    fn receive(
        &self,
        node: &str,
        channel: Channel,
        until: Timestamp,
    ) -> Result<Option<Answer>, String> {
        let mut state = self.0.lock();
        let key = (node.to_owned(), channel);
        state.links.get(&key).ok_or("it was not asked")?;
        state.run(until, |state| state.has_news(&state.links[&key]));
        if !state.has_news(&state.links[&key]) {
            return Ok(None);
        }
        let link = state.links.get_mut(&key).unwrap();
        link.asked.1.clear();
        let answer = link.answer.take().map(|it| Some(it.1));
        answer.ok_or_else(|| {
            state.links.remove(&key);
            "the session has ended".to_owned()
        })
    }

    fn awaits(&self, node: &str, channel: Channel, request: Request<'_>) -> bool {
        let state = self.0.lock();
        let link = state.links.get(&(node.to_owned(), channel));
        link.is_some_and(|it| it.asked.1 == format!("{request:?}"))
    }

    fn give_up(&self, node: &str, channel: Channel) -> String {
        self.close(node, channel, None);
        "it does not answer".to_owned()
    }

    fn close(&self, node: &str, channel: Channel, if_silent_for: Option<Duration>) {
        let mut state = self.0.lock();
        let key = (node.to_owned(), channel);
        let is_silent = |time| {
            let link = state.links.get(&key);
            link.is_some_and(|it| !it.asked.1.is_empty() && state.now() > it.asked.2 + time)
        };
        if if_silent_for.is_none_or(is_silent) {
            state.links.remove(&key);
        }
    }
}
