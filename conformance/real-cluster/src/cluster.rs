//! Sends polls and commands to the nodes of a real cluster: chooses the node, and applies timeouts.
//!
//! The *subject file* is the user's description of a real cluster: its nodes, and the changes
//! allowed on it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use base::Timestamp;
use lab_file::RealCluster;
use remote_sessions::{Answer, Secrets, connect_timeout};

use crate::dialect;
use crate::environment::{Channel, Clock, Environment, Network, Request};
use crate::error::Error;
use crate::look::{Look, Program, Records, Setup};
use crate::operation::{FaultProbe, Member, NodeAction, RemoteOperation};
use crate::polls::{POLL_MAX, Polls};
use crate::roles::ManualStep;

/// The timeout of a command; it is long because stopping a service waits for its groups.
pub(crate) const ANSWER_MAX: Duration = Duration::from_secs(300);
/// Records that no log reaches, after which there is no event.
pub(crate) const NO_EVENTS: Records = [i64::MAX.unsigned_abs(); 2];
/// How long a poll waits for a node that may have no power.
const AWAY_MAX: Duration = Duration::from_millis(200);
/// The silence after which the session with a powered-off node is replaced. SSH times out by itself
/// about then, but PowerShell remoting tries to restore a lost connection for minutes.
const LOST_AFTER: Duration = Duration::from_secs(30);
/// The timeout of a request that does not involve the cluster service.
const QUICK_MAX: Duration = Duration::from_secs(1);
/// How long a single poll waits for a node while others answer.
const SLOW_AFTER: Duration = Duration::from_secs(3);

pub(crate) fn no_member() -> Error {
    Error::LostContact("no node answers as a member with quorum".to_owned())
}

/// Each node's status report, or the error in getting it, by its alias in the subject file.
pub(crate) type Looks = BTreeMap<String, Result<Look, Error>>;
/// A node's status report and its configuration.
type Description = Result<(Look, Result<Setup, Error>), Error>;

/// An operation that was begun, with the channel on which its answer comes.
#[derive(Debug)]
pub(crate) struct Begun {
    pub(crate) operation: RemoteOperation,
    pub(crate) alias: String,
    channel: Channel,
}

#[derive(Debug)]
pub(crate) struct Cluster {
    pub(crate) file: RealCluster,
    pub(crate) clock: Clock,
    environment: Arc<dyn Environment>,
    secrets: Secrets,
    /// The unfinished poll of all nodes.
    round: Option<Polls>,
    /// An overall deadline that replaces the timeouts of requests.
    pub(crate) deadline: Option<Timestamp>,
    /// The nodes that were powered off or rebooted, and have not answered since.
    pub(crate) away: BTreeSet<String>,
    /// The nodes that have answered, and do not belong to another cluster.
    pub(crate) known: BTreeSet<String>,
    /// The member that commands go through, as of the last poll.
    pub(crate) speaker: Option<String>,
    /// The name under which this operator holds the nodes' locks, and whether it does now.
    /// [`Self::hold_as`] sets the name.
    pub(crate) holder: String,
    pub(crate) is_locked: bool,
}

impl Cluster {
    pub(crate) fn new(file: &RealCluster) -> Self {
        Self::within(file, Arc::new(Network::new(file)))
    }

    pub(crate) fn within(file: &RealCluster, environment: Arc<dyn Environment>) -> Self {
        Self {
            file: file.clone(),
            clock: Clock::start(&environment),
            environment,
            secrets: Secrets::of(file),
            round: None,
            deadline: None,
            away: BTreeSet::new(),
            known: BTreeSet::new(),
            speaker: None,
            holder: String::new(),
            is_locked: false,
        }
    }

    /// Counts all times from now on.
    pub(crate) fn restart_clock(&mut self) {
        self.clock = Clock::start(&self.environment);
    }

    /// Polls all nodes at once. A node with an entry in `after` also returns the events that it has
    /// logged since those records.
    pub(crate) fn look(&mut self, after: &BTreeMap<String, Records>) -> Looks {
        self.abandon_poll();
        loop {
            if let Some(looks) = self.poll(after, ANSWER_MAX) {
                return looks;
            }
        }
    }

    /// Polls like [`Self::look`], but returns `None` after `wait`; the next call continues the
    /// poll.
    pub(crate) fn poll(
        &mut self,
        after: &BTreeMap<String, Records>,
        wait: Duration,
    ) -> Option<Looks> {
        let mut round = self.round.take().unwrap_or_else(|| self.ask_all(after));
        let pause = self.clock.now() + wait;
        for (alias, began) in round.awaited() {
            if !self.away.contains(&alias) {
                round.receive(self, &alias, pause, self.limit(began));
            } else if !round.receive(self, &alias, began + AWAY_MAX, Timestamp::NEVER) {
                round.note(
                    &alias,
                    Err(Error::TimedOut("it does not answer".to_owned())),
                    self.clock.now(),
                );
            }
            if round.of(&alias).is_some() {
                self.away.remove(&alias);
                self.known.insert(alias);
            }
        }
        if !round.awaited().is_empty() {
            self.round = Some(round);
            return None;
        }
        self.speaker.clone_from(&round.speaker);
        Some(round.looks())
    }

    /// Polls like [`Self::look`], but counts the nodes that are slow to answer as away once a
    /// member has answered.
    pub(crate) fn look_past_silent_nodes(&mut self) -> Looks {
        self.abandon_poll();
        let end = self.clock.now() + POLL_MAX;
        loop {
            if let Some(looks) = self.poll(&BTreeMap::new(), SLOW_AFTER) {
                return looks;
            }
            let round = self
                .round
                .iter()
                .filter(|it| it.speaker.is_some() || self.clock.now() > end);
            self.away
                .extend(round.flat_map(Polls::awaited).map(|(alias, _)| alias));
        }
    }

    /// Lists the programs on each powered node during an unfinished poll; `None` unless all answer.
    pub(crate) fn programs(&mut self) -> Option<BTreeMap<String, Vec<Program>>> {
        let heard = &self.round.as_ref()?.reports;
        let channel = |alias: String| match heard.contains_key(&alias) {
            true => (alias, Channel::Main),
            false => (alias, Channel::Watch),
        };
        let powered = self
            .aliases()
            .into_iter()
            .filter(|it| !self.away.contains(it));
        let channels: Vec<_> = powered.map(channel).collect();
        for (alias, channel) in &channels {
            self.send(alias, *channel, Request::Programs).ok()?;
        }
        let end = self.clock.now() + QUICK_MAX;
        let read = |(alias, channel): (String, Channel)| {
            let answer = self.receive(&alias, channel, end, Timestamp::NEVER)?;
            let look = dialect::of(&self.file).look(&answer.and_then(Error::check).ok()?);
            Some((alias, look.ok()?.programs))
        };
        channels.into_iter().map(read).collect()
    }

    /// Sends a request to a node, and waits for at most `timeout`.
    pub(crate) fn ask(
        &mut self,
        alias: &str,
        request: Request<'_>,
        timeout: Duration,
    ) -> Result<Answer, Error> {
        self.send(alias, Channel::Main, request)?;
        self.answer(alias, Channel::Main, self.clock.now() + timeout)
    }

    /// Sends a request to several nodes at once, and waits for all for at most `timeout`.
    pub(crate) fn ask_each(
        &mut self,
        nodes: Vec<String>,
        request: Request<'_>,
        timeout: Duration,
    ) -> Vec<(String, Result<Answer, Error>)> {
        self.abandon_poll();
        let sent = Vec::from_iter(nodes.iter().map(|it| self.send(it, Channel::Main, request)));
        let end = self.clock.now() + timeout;
        let answer = |(alias, sent): (String, Result<(), Error>)| {
            let answer = sent.and_then(|()| self.answer(&alias, Channel::Main, end));
            (alias, answer)
        };
        nodes.into_iter().zip(sent).map(answer).collect()
    }

    /// Closes the session for commands to a node, because it may have died unnoticed.
    pub(crate) fn renew(&self, alias: &str) {
        self.environment.close(alias, Channel::Main, None);
    }

    /// Replaces the session of a node that was away and is known to answer again.
    pub(crate) fn note_return(&mut self, alias: &str) {
        if self.away.remove(alias) {
            self.renew(alias);
        }
    }

    /// Lets one node search its processes, as a poll does once a case has a program.
    pub(crate) fn search_programs(&mut self) {
        if let Some(node) = self.speaker.clone() {
            let _only_timed = self.ask(&node, Request::Programs, connect_timeout());
        }
    }

    /// Polls all nodes at once, and asks each member that answers for the cluster's configuration.
    pub(crate) fn describe(&mut self) -> BTreeMap<String, Description> {
        let dialect = dialect::of(&self.file);
        let after = BTreeMap::new();
        let mut asked = BTreeSet::new();
        self.abandon_poll();
        // A node that hangs must not use up the time of the others.
        let looks = loop {
            let looks = self.poll(&after, AWAY_MAX);
            let heard = looks.clone().or(self.round.as_ref().map(Polls::looks));
            for (alias, look) in heard.unwrap_or_default() {
                if look.is_ok_and(|it| it.member().is_some()) && asked.insert(alias.clone()) {
                    let _its_answer_fails = self.send(&alias, Channel::Main, Request::Setup);
                }
            }
            if let Some(looks) = looks {
                break looks;
            }
        };
        let end = self.limit(self.clock.now());
        let describe = |(alias, look): (String, Result<Look, Error>)| {
            let setup = match asked.contains(&alias) {
                true => self
                    .answer(&alias, Channel::Main, end)
                    .and_then(|it| dialect.setup(&Error::check(it)?).map_err(Error::Hindered)),
                false => Err(Error::Hindered("it is not a member".to_owned())),
            };
            (alias, look.map(|look| (look, setup)))
        };
        looks.into_iter().map(describe).collect()
    }

    /// Runs an operation on the node that it names, or else on `through`, or else on the speaker.
    /// An error means that the outcome is unknown.
    pub(crate) fn run(
        &mut self,
        operation: &RemoteOperation,
        through: Option<&str>,
    ) -> Result<Answer, Error> {
        let begun = self.begin(operation, through)?;
        self.finish(&begun)
    }

    /// Starts operations at the same time, each through a different node, and returns all answers.
    pub(crate) fn run_each(&mut self, batch: &[RemoteOperation]) -> Vec<Result<Answer, Error>> {
        let begun = self.begin_each(batch);
        let finish = |(operation, begun): (&RemoteOperation, Result<_, _>)| {
            let answer = self.finish(&begun?)?;
            match operation.place().filter(|_| !answer.ok) {
                Some(node) => Err(Error::Refused(answer.text).within(&node.alias)),
                None => Ok(answer),
            }
        };
        batch.iter().zip(begun).map(finish).collect()
    }

    /// Runs operations like [`Self::run_each`], and returns the first failure, or else the first
    /// answer.
    pub(crate) fn run_all(&mut self, batch: &[RemoteOperation]) -> Result<Answer, Error> {
        let mut answers = self.run_each(batch);
        answers.sort_by_key(|result| result.as_ref().is_ok_and(|answer| answer.ok));
        let none = || Err(Error::Hindered("there is nothing to do".to_owned()));
        answers.into_iter().next().unwrap_or_else(none)
    }

    /// Returns those of the nodes that answer within a second.
    pub(crate) fn answering(&mut self, mut nodes: Vec<Member>) -> Vec<Member> {
        let ask = |it: &Member| RemoteOperation::Verify(it.clone(), FaultProbe::Power);
        nodes.retain(|it| self.begin(&ask(it), None).is_ok());
        let end = self.clock.now() + QUICK_MAX;
        let answer = |it: &Member| self.receive(&it.alias, Channel::Main, end, Timestamp::NEVER);
        nodes.retain(|it| matches!(answer(it), Some(Ok(_))));
        nodes
    }

    /// Starts operations like [`Self::run_each`], without waiting for them.
    pub(crate) fn begin_each(&mut self, batch: &[RemoteOperation]) -> Vec<Result<Begun, Error>> {
        let mut nodes = self.aliases().into_iter().filter(|_| batch.len() > 1);
        let begin = |operation| self.begin(operation, nodes.next().as_deref());
        batch.iter().map(begin).collect()
    }

    /// Returns the answer to an operation, or `None` if it has not come by `until`. At `limit` its
    /// outcome is unknown.
    pub(crate) fn result(
        &mut self,
        begun: &Begun,
        until: Timestamp,
        limit: Timestamp,
    ) -> Option<Result<Answer, Error>> {
        let Begun {
            operation,
            alias,
            channel,
        } = begun;
        let answer = self.receive(alias, *channel, until, limit)?;
        if matches!(
            operation,
            RemoteOperation::Node(_, NodeAction::PowerOff | NodeAction::Reboot)
        ) {
            self.environment.close(alias, Channel::Watch, None);
            self.away.insert(alias.clone());
        }
        Some(answer.map_err(|why| match channel {
            Channel::Local => why,
            _ => why.within(alias),
        }))
    }

    /// Sends an operation like [`Self::run`], without waiting for it.
    pub(crate) fn begin(
        &mut self,
        operation: &RemoteOperation,
        through: Option<&str>,
    ) -> Result<Begun, Error> {
        self.abandon_poll();
        let place = operation.place().or(operation.sql_host());
        let alias = place
            .map(|it| it.alias.as_str())
            .or(through)
            .or(self.speaker.as_deref());
        let (alias, channel) = match operation {
            RemoteOperation::Manual(ManualStep { on: None, .. }) => ("", Channel::Local),
            _ if operation.is_hook() => (alias.ok_or_else(no_member)?, Channel::Local),
            _ => (alias.ok_or_else(no_member)?, Channel::Main),
        };
        self.send(alias, channel, Request::Operation(operation))?;
        Ok(Begun {
            operation: operation.clone(),
            alias: alias.to_owned(),
            channel,
        })
    }

    fn finish(&mut self, begun: &Begun) -> Result<Answer, Error> {
        let end = self.limit(self.clock.now());
        loop {
            if let Some(answer) = self.result(begun, end, end) {
                return answer;
            }
        }
    }

    /// Abandons an unfinished poll, and closes the sessions that it blocks.
    fn abandon_poll(&mut self) {
        for (alias, _) in self.round.take().iter().flat_map(Polls::awaited) {
            self.renew(&alias);
            self.environment.close(&alias, Channel::Watch, None);
        }
    }

    fn ask_all(&self, after: &BTreeMap<String, Records>) -> Polls {
        let mut round = Polls::on(Channel::Main);
        let now = self.clock.now();
        for alias in self.aliases() {
            round.ask(
                self,
                &alias,
                Request::Status(after.get(&alias).copied()),
                now,
            );
        }
        round
    }

    /// Sends a request, unless it is a poll that a node which is away has yet to answer.
    pub(crate) fn send(
        &self,
        alias: &str,
        channel: Channel,
        request: Request<'_>,
    ) -> Result<(), Error> {
        if self.away.contains(alias) {
            self.environment.close(alias, channel, Some(LOST_AFTER));
            if matches!(request, Request::Status(_))
                && self.environment.awaits(alias, channel, request)
            {
                return Ok(());
            }
        }
        self.environment
            .send(alias, channel, request)
            .map_err(Error::LostContact)
    }

    /// Returns the answer on a channel, or `None` if it has not come by `until`. If that is `limit`
    /// or later, the channel is given up instead.
    pub(crate) fn receive(
        &self,
        alias: &str,
        channel: Channel,
        until: Timestamp,
        limit: Timestamp,
    ) -> Option<Result<Answer, Error>> {
        if until >= limit {
            return Some(self.answer(alias, channel, limit));
        }
        let until = self.clock.outside(until);
        self.environment
            .receive(alias, channel, until)
            .map_err(Error::LostContact)
            .transpose()
    }

    fn answer(&self, alias: &str, channel: Channel, limit: Timestamp) -> Result<Answer, Error> {
        let answer = self
            .environment
            .receive(alias, channel, self.clock.outside(limit))
            .map_err(Error::LostContact)?;
        answer.ok_or_else(|| Error::TimedOut(self.environment.give_up(alias, channel)))
    }

    /// Parses a status report of this cluster, and hides the secrets in it.
    pub(crate) fn read_look(&self, answer: Answer) -> Result<Look, Error> {
        let mut look = dialect::of(&self.file)
            .look(&Error::check(answer)?)
            .map_err(Error::Hindered)?;
        for text in look
            .events
            .iter_mut()
            .map(|it| &mut it.text)
            .chain(look.failures.iter_mut().map(|it| &mut it.text))
            .chain([&mut look.why, &mut look.sql_error])
        {
            *text = self.secrets.hide(text);
        }
        let is_other = |name: &&String| look.quorate && !name.eq_ignore_ascii_case(&look.cluster);
        if let Some(wanted) = self.file.name.as_ref().filter(is_other) {
            let name = look.cluster;
            return Err(Error::Hindered(format!(
                "it belongs to the cluster {name}, and the file says {wanted}"
            )));
        }
        Ok(look)
    }

    pub(crate) fn aliases(&self) -> BTreeSet<String> {
        self.file.nodes.iter().map(|(it, _)| it.clone()).collect()
    }

    /// Returns the deadline of a request that was sent at the time `sent`.
    fn limit(&self, sent: Timestamp) -> Timestamp {
        self.deadline.unwrap_or(sent + ANSWER_MAX)
    }

    /// Polls the speaker.
    pub(crate) fn roles(&mut self) -> Result<Look, Error> {
        let alias = self.speaker.clone().ok_or_else(no_member)?;
        let mut looks = self.roles_of(vec![alias], false).into_values();
        looks.next().ok_or_else(no_member)?
    }

    /// Asks one member for the cluster's configuration.
    pub(crate) fn setup_of(&mut self, alias: &str) -> Result<Setup, Error> {
        let answer = Error::check(self.ask(alias, Request::Setup, POLL_MAX)?)?;
        let setup = dialect::of(&self.file).setup(&answer);
        setup.map_err(Error::Hindered)
    }

    /// Polls any member, and outlasts a short loss of contact.
    pub(crate) fn roles_of_any(&mut self) -> Result<Look, Error> {
        let end = self.clock.now() + POLL_MAX;
        loop {
            match self.roles() {
                Err(_) if self.clock.now() < end => self.clock.sleep(QUICK_MAX),
                look => return look,
            }
            self.look_past_silent_nodes();
        }
    }

    /// Polls several members at once.
    pub(crate) fn roles_of(&mut self, nodes: Vec<String>, with_storage: bool) -> Looks {
        let holder = self.own_lock().map(str::to_owned);
        let request = Request::Roles {
            after: NO_EVENTS,
            with_storage,
            holder: holder.as_deref(),
        };
        let answers = self.ask_each(nodes, request, POLL_MAX);
        let read = |answer: Result<_, Error>| {
            let look = Some(self.read_look(answer?)?).filter(|it| it.member().is_some());
            look.ok_or_else(no_member)
        };
        answers
            .into_iter()
            .map(|(alias, it)| (alias, read(it)))
            .collect()
    }
}
