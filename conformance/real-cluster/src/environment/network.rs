//! The environment of a real cluster: the wall clock, sessions with its nodes, and this machine's
//! shell and terminal.

use std::collections::BTreeMap;
use std::io::Write;
use std::time::{Duration, Instant};

use base::Timestamp;
use lab_file::RealCluster;
use parking_lot::Mutex;
use remote_sessions::{Answer, Session, Sessions};

use super::hook::Hook;
use super::{Channel, Environment, ManualStep, NodeAction, RemoteOperation, Request};
use crate::dialect::{self, Locking};
use crate::pacemaker::forecast;

/// The longest wait, after which the caller looks for answers and drives its clients.
const TICK: Duration = Duration::from_millis(25);

/// The environment of a real cluster.
#[derive(Debug)]
pub struct Network {
    file: RealCluster,
    zero: Instant,
    sessions: Mutex<Sessions>,
    /// The running commands of this machine, by the node that each is for. An instruction for the
    /// operator has none.
    hooks: Mutex<BTreeMap<String, Option<Hook>>>,
}

impl Network {
    /// Creates the environment, and opens no session yet.
    #[must_use]
    pub fn new(file: &RealCluster) -> Self {
        Self {
            file: file.clone(),
            zero: Instant::now(),
            sessions: Mutex::new(Sessions::new(file.clone(), dialect::of(file).agent(file))),
            hooks: Mutex::default(),
        }
    }

    fn command(&self, request: Request<'_>) -> Result<String, String> {
        let dialect = dialect::of(&self.file);
        Ok(match request {
            Request::Setup => dialect.ask_setup(),
            Request::Status(after) => dialect.ask_look(after),
            Request::Roles {
                after,
                with_storage,
                holder,
            } => {
                let renewal = holder.map(|it| dialect.lock(Locking::Renew, it) + "; ");
                renewal.unwrap_or_default() + &dialect.ask_roles(after, with_storage)
            }
            Request::Lock(holder) => dialect.lock(Locking::Take, holder),
            Request::Unlock(holder) => dialect.lock(Locking::Release, holder),
            Request::Forecast(steps) => forecast::command(steps, &self.file),
            Request::Programs => dialect.ask_programs().to_owned(),
            Request::Line(line) => dialect.run_line(line),
            Request::Operation(it) => {
                dialect::command(it, &self.file).map_err(|why| why.to_string())?
            }
        })
    }

    fn start_here(&self, node: &str, request: Request<'_>) -> Result<Option<Hook>, String> {
        let name = match request {
            Request::Line(line) => return Hook::start("`check`", node, line).map(Some),
            Request::Operation(RemoteOperation::Manual(ManualStep {
                text,
                is_command: false,
                ..
            })) => {
                let _no_terminal = writeln!(std::io::stderr(), "\n>>> Now: {text}\n");
                return Ok(None);
            }
            Request::Operation(RemoteOperation::Node(_, NodeAction::PowerOff)) => "power-off",
            Request::Operation(RemoteOperation::Node(_, NodeAction::PowerOn)) => "power-on",
            _ => "`by`",
        };
        Hook::start(name, node, &self.command(request)?).map(Some)
    }
}

fn session(channel: Channel) -> Option<Session> {
    match channel {
        Channel::Main => Some(Session::Main),
        Channel::Watch => Some(Session::Watch),
        Channel::Local => None,
    }
}

impl Environment for Network {
    fn now(&self) -> Timestamp {
        Timestamp::ZERO + self.zero.elapsed()
    }

    fn wait(&self, until: Timestamp) {
        std::thread::sleep(until.since(self.now()).min(TICK));
    }

    fn send(&self, node: &str, channel: Channel, request: Request<'_>) -> Result<(), String> {
        if let Some(session) = session(channel) {
            let command = self.command(request)?;
            let name = match request {
                Request::Line(line) => lab_file::secrets::program_of(line),
                Request::Operation(RemoteOperation::Manual(it)) => {
                    lab_file::secrets::program_of(&it.text)
                }
                _ => &command,
            };
            self.sessions
                .lock()
                .link(node, session)?
                .send_as(&command, name);
        } else {
            let hook = self.start_here(node, request)?;
            self.hooks.lock().insert(node.to_owned(), hook);
        }
        Ok(())
    }

    fn receive(
        &self,
        node: &str,
        channel: Channel,
        until: Timestamp,
    ) -> Result<Option<Answer>, String> {
        let end = self.zero + until.since(Timestamp::ZERO);
        if let Some(session) = session(channel) {
            return self.sessions.lock().receive(node, session, end);
        }
        let mut hooks = self.hooks.lock();
        let answer = match hooks.get_mut(node).ok_or("it was not asked")? {
            Some(hook) => hook.result(end),
            None => Some(Answer {
                ok: true,
                ..Answer::default()
            }),
        };
        Ok(answer.inspect(|_| drop(hooks.remove(node))))
    }

    fn awaits(&self, node: &str, channel: Channel, request: Request<'_>) -> bool {
        let asked = session(channel).zip(self.command(request).ok());
        asked.is_some_and(|(session, command)| {
            let mut sessions = self.sessions.lock();
            sessions
                .link(node, session)
                .is_ok_and(|it| it.awaits(&command))
        })
    }

    fn give_up(&self, node: &str, channel: Channel) -> String {
        if let Some(session) = session(channel) {
            return self.sessions.lock().give_up(node, session);
        }
        let hook = self.hooks.lock().remove(node).flatten();
        hook.map(Hook::kill).unwrap_or_default()
    }

    fn close(&self, node: &str, channel: Channel, if_silent_for: Option<Duration>) {
        let Some(session) = session(channel) else {
            return;
        };
        let mut sessions = self.sessions.lock();
        match if_silent_for {
            Some(time) => sessions.close_if_silent(node, session, time),
            None => sessions.close(|name, it| name == node && it == session),
        }
    }
}
