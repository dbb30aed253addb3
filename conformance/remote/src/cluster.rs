//! Sends polls and commands to the nodes of a real cluster: chooses the node, and applies timeouts.
//!
//! The *subject file* is the user's description of a real cluster: its nodes, and the changes
//! allowed on it.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::time::{Duration, Instant};

use file::RealCluster;
use sessions::{Answer, DIAGNOSIS_MAX, Link, Session, Sessions};

use crate::dialect;
use crate::hook::Hook;
use crate::look::{Look, Program, Records, Setup};
use crate::operation::{Member, RemoteOperation, Turn, Verify};
use crate::roles::Manual;

/// The timeout of a command; it is long because stopping a service waits for its groups.
const ANSWER_MAX: Duration = Duration::from_secs(300);
/// How long a poll waits for a node that may have no power.
const AWAY_MAX: Duration = Duration::from_millis(200);
/// The silence after which the session with a powered-off node is replaced. SSH times out by itself
/// about then, but PowerShell remoting tries to restore a lost connection for minutes.
const LOST_AFTER: Duration = Duration::from_secs(30);
/// The timeout of a request that does not involve the cluster service.
const QUICK_MAX: Duration = Duration::from_secs(1);

/// Each node's status report, or the error in getting it, by its alias in the subject file.
pub(crate) type Looks = BTreeMap<String, Result<Look, String>>;
/// A node's status report and its configuration.
type Description = Result<(Look, Result<Setup, String>), String>;

/// An operation that was begun.
enum Begun {
    Hook(Hook),
    Sent,
    /// The operator has been told what to do.
    Told,
}

#[derive(Debug)]
pub(crate) struct Cluster {
    pub(crate) file: RealCluster,
    sessions: Sessions,
    /// The start time of the unfinished poll, and the replies so far.
    round: Option<(Instant, Looks)>,
    /// An overall deadline that replaces the timeouts of requests.
    pub(crate) deadline: Option<Instant>,
    /// The nodes that were powered off or rebooted, and have not answered since.
    pub(crate) away: BTreeSet<String>,
    /// The nodes that have answered, and do not belong to another cluster.
    pub(crate) known: BTreeSet<String>,
    /// The member that commands go through, as of the last poll.
    pub(crate) speaker: Option<String>,
}

impl Cluster {
    pub(crate) fn new(file: RealCluster) -> Self {
        Self {
            sessions: Sessions::new(file.clone(), dialect::of(&file).agent(&file)),
            file,
            round: None,
            deadline: None,
            away: BTreeSet::new(),
            known: BTreeSet::new(),
            speaker: None,
        }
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
        let (began, mut looks) = self.round.take().unwrap_or_else(|| self.ask_all(after));
        let (end, pause) = (self.limit(began), Instant::now() + wait);
        for alias in self.aliases() {
            if looks.contains_key(&alias) {
                continue;
            }
            let answer = match self.away.contains(&alias) {
                true => self
                    .sessions
                    .receive(&alias, Session::Main, began + AWAY_MAX)
                    .transpose(),
                false if pause < end => self
                    .sessions
                    .receive(&alias, Session::Main, pause)
                    .transpose(),
                false => Some(self.sessions.answer(&alias, end)),
            };
            let silent = self
                .away
                .contains(&alias)
                .then(|| Err("it does not answer".to_owned()));
            if let Some(answer) = answer.or(silent) {
                let look = answer.and_then(|it| self.read_look(&alias, it));
                looks.insert(alias, look);
            }
        }
        if looks.len() < self.aliases().len() {
            self.round = Some((began, looks));
            return None;
        }
        self.speaker = speaker(&looks);
        Some(looks)
    }

    /// Lists the programs on each powered node during an unfinished poll; `None` unless all answer.
    pub(crate) fn programs(&mut self) -> Option<BTreeMap<String, Vec<Program>>> {
        let dialect = dialect::of(&self.file);
        let (_, heard) = self.round.as_ref()?;
        let session = |alias: String| match heard.contains_key(&alias) {
            true => (alias, Session::Main),
            false => (alias, Session::Watch),
        };
        let powered = self
            .aliases()
            .into_iter()
            .filter(|it| !self.away.contains(it));
        let sessions: Vec<_> = powered.map(session).collect();
        for (alias, session) in &sessions {
            self.link(alias, *session)
                .ok()?
                .send(dialect.ask_programs());
        }
        let end = Instant::now() + QUICK_MAX;
        let read = |(alias, session): (String, Session)| {
            let answer = self
                .sessions
                .receive(&alias, session, end)
                .ok()??
                .done()
                .ok()?;
            Some((alias, dialect.look(&answer).ok()?.programs))
        };
        sessions.into_iter().map(read).collect()
    }

    /// Runs a command on a node, and waits for at most `timeout`.
    pub(crate) fn ask(
        &mut self,
        alias: &str,
        command: &str,
        timeout: Duration,
    ) -> Result<Answer, String> {
        self.link(alias, Session::Main)?.send(command);
        self.sessions.answer(alias, Instant::now() + timeout)
    }

    /// Replaces the sessions of a node that was away and is known to answer again.
    pub(crate) fn note_return(&mut self, alias: &str) {
        if self.away.remove(alias) {
            self.sessions.close(|it, _| it == alias);
        }
    }

    /// Lets one node search its processes, as a poll does once a case has a program.
    pub(crate) fn search_programs(&mut self) {
        let command = dialect::of(&self.file).ask_programs();
        if let Some(node) = self.speaker.clone() {
            let _only_timed = self.ask(&node, command, DIAGNOSIS_MAX);
        }
    }

    /// Polls all nodes at once, and asks each member that answers for the cluster's configuration.
    pub(crate) fn describe(&mut self) -> BTreeMap<String, Description> {
        let (dialect, after) = (dialect::of(&self.file), BTreeMap::new());
        let mut asked = BTreeSet::new();
        self.abandon_poll();
        // A node that hangs must not use up the time of the others.
        let looks = loop {
            let looks = self.poll(&after, AWAY_MAX);
            let heard = looks.as_ref().or(self.round.as_ref().map(|(_, it)| it));
            for (alias, look) in heard.cloned().unwrap_or_default() {
                if look.is_ok_and(|it| it.member().is_some()) && asked.insert(alias.clone()) {
                    let link = self.link(&alias, Session::Main);
                    link.into_iter().for_each(|it| it.send(dialect.ask_setup()));
                }
            }
            if let Some(looks) = looks {
                break looks;
            }
        };
        let end = self.limit(Instant::now());
        let describe = |(alias, look): (String, Result<Look, String>)| {
            let setup = match asked.contains(&alias) {
                true => self.sessions.answer(&alias, end).and_then(Answer::done),
                false => Err("it is not a member".to_owned()),
            };
            (
                alias,
                look.map(|look| (look, setup.and_then(|text| dialect.setup(&text)))),
            )
        };
        looks.into_iter().map(describe).collect()
    }

    /// Runs an operation on the node that it names, or else on `through`, or else on the speaker.
    /// An error means that the outcome is unknown.
    pub(crate) fn run(
        &mut self,
        operation: &RemoteOperation,
        through: Option<&str>,
    ) -> Result<Answer, String> {
        let begun = self.begin(operation, through)?;
        self.finish(operation, begun)
    }

    /// Starts operations at the same time, each through a different node, and returns all answers.
    pub(crate) fn run_each(&mut self, batch: &[RemoteOperation]) -> Vec<Result<Answer, String>> {
        let mut nodes = self.aliases().into_iter().filter(|_| batch.len() > 1);
        let begin = |operation| self.begin(operation, nodes.next().as_deref());
        let begun: Vec<_> = batch.iter().map(begin).collect();
        let finish = |(operation, begun): (&RemoteOperation, Result<_, _>)| {
            let answer = self.finish(operation, begun?)?;
            match operation.place().filter(|_| !answer.ok) {
                Some(node) => Err(format!("{}: {}", node.alias, answer.text)),
                None => Ok(answer),
            }
        };
        batch.iter().zip(begun).map(finish).collect()
    }

    /// Runs operations like [`Self::run_each`], and returns the first failure, or else the first
    /// answer.
    pub(crate) fn run_all(&mut self, batch: &[RemoteOperation]) -> Result<Answer, String> {
        let mut answers = self.run_each(batch);
        answers.sort_by_key(|result| result.as_ref().is_ok_and(|answer| answer.ok));
        let none = || Err("there is nothing to do".to_owned());
        answers.into_iter().next().unwrap_or_else(none)
    }

    /// Returns those of the nodes that answer within a second.
    pub(crate) fn answering(&mut self, mut nodes: Vec<Member>) -> Vec<Member> {
        let ask = |it: &Member| RemoteOperation::Verify(it.clone(), Verify::Power);
        nodes.retain(|it| self.begin(&ask(it), None).is_ok());
        let end = Instant::now() + QUICK_MAX;
        nodes.retain(|it| {
            matches!(
                self.sessions.receive(&it.alias, Session::Main, end),
                Ok(Some(_))
            )
        });
        nodes
    }

    fn begin(
        &mut self,
        operation: &RemoteOperation,
        through: Option<&str>,
    ) -> Result<(String, Begun), String> {
        self.abandon_poll();
        let command = dialect::command(operation, &self.file).map_err(|why| why.to_string())?;
        if let RemoteOperation::Manual(Manual {
            on: None,
            is_command,
            ..
        }) = operation
        {
            if *is_command {
                return Ok((
                    String::new(),
                    Begun::Hook(Hook::start("`by`", "", &command)?),
                ));
            }
            let _no_terminal = writeln!(std::io::stderr(), "\n>>> Now: {command}\n");
            return Ok((String::new(), Begun::Told));
        }
        let place = operation
            .place()
            .or(operation.sql_host())
            .map(|it| it.alias.as_str())
            .or(through);
        let alias = place.map(str::to_owned).or_else(|| self.speaker.clone());
        let alias = alias.ok_or("no node is a member with quorum")?;
        let begun = match operation {
            RemoteOperation::Node(_, Turn::PowerOff) => {
                Begun::Hook(Hook::start("power-off", &alias, &command)?)
            }
            RemoteOperation::Node(_, Turn::PowerOn) => {
                Begun::Hook(Hook::start("power-on", &alias, &command)?)
            }
            _ => {
                self.link(&alias, Session::Main)?.send(&command);
                Begun::Sent
            }
        };
        Ok((alias, begun))
    }

    fn finish(
        &mut self,
        operation: &RemoteOperation,
        (alias, begun): (String, Begun),
    ) -> Result<Answer, String> {
        let end = self.limit(Instant::now());
        let answer = match begun {
            Begun::Told => Ok(Answer {
                ok: true,
                ..Answer::default()
            }),
            Begun::Hook(hook) => Ok(hook.finish(end)),
            Begun::Sent => self
                .sessions
                .answer(&alias, end)
                .map_err(|why| format!("{alias}: {why}")),
        };
        if matches!(
            operation,
            RemoteOperation::Node(_, Turn::PowerOff | Turn::Reboot)
        ) {
            self.sessions
                .close(|node, it| node == alias && it == Session::Watch);
            self.away.insert(alias);
        }
        answer
    }

    /// Abandons an unfinished poll, and closes the sessions that it blocks.
    fn abandon_poll(&mut self) {
        if let Some((_, heard)) = self.round.take() {
            self.sessions.close(|alias, _| !heard.contains_key(alias));
        }
    }

    fn ask_all(&mut self, after: &BTreeMap<String, Records>) -> (Instant, Looks) {
        let mut failed = Looks::new();
        for alias in self.aliases() {
            let command = dialect::of(&self.file).ask_look(after.get(&alias).copied());
            let is_away = self.away.contains(&alias);
            match self.link(&alias, Session::Main) {
                Ok(link) if is_away && link.awaits(&command) => {}
                Ok(link) => link.send(&command),
                Err(why) => drop(failed.insert(alias, Err(why))),
            }
        }
        (Instant::now(), failed)
    }

    pub(crate) fn read_look(&mut self, alias: &str, answer: Answer) -> Result<Look, String> {
        let mut look = dialect::of(&self.file).look(&answer.done()?)?;
        for text in look
            .events
            .iter_mut()
            .map(|it| &mut it.text)
            .chain([&mut look.why])
        {
            *text = self.sessions.hide_secrets(text);
        }
        let is_other = |name: &&String| look.quorate && !name.eq_ignore_ascii_case(&look.cluster);
        if let Some(wanted) = self.file.name.as_ref().filter(is_other) {
            let name = look.cluster;
            return Err(format!(
                "it belongs to the cluster {name}, and the file says {wanted}"
            ));
        }
        self.away.remove(alias);
        self.known.insert(alias.to_owned());
        Ok(look)
    }

    pub(crate) fn aliases(&self) -> BTreeSet<String> {
        self.file.nodes.iter().map(|(it, _)| it.clone()).collect()
    }

    /// Returns the deadline of a request that was sent at the time `sent`.
    fn limit(&self, sent: Instant) -> Instant {
        self.deadline.unwrap_or(sent + ANSWER_MAX)
    }

    fn link(&mut self, alias: &str, session: Session) -> Result<&mut Link, String> {
        if self.away.contains(alias) {
            self.sessions.close_if_silent(alias, session, LOST_AFTER);
        }
        self.sessions.link(alias, session)
    }
}

/// Chooses the member to send commands through: the one with the smallest membership view, which
/// after a node loss is the newest.
fn speaker(looks: &Looks) -> Option<String> {
    let told = looks
        .iter()
        .filter_map(|(alias, it)| Some((alias, it.as_ref().ok()?)));
    let members = told.filter(|(_, it)| it.member().is_some());
    let newest = members.min_by_key(|(_, it)| it.view().count());
    newest.map(|(alias, _)| alias.clone())
}
