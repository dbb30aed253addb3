//! Single polls for all of the user's objects and the configuration, before and after a test.

use super::{Cluster, Looks, QUICK_MAX, no_member};
use crate::dialect;
use crate::environment::Request;
use crate::error::Error;
use crate::look::{Look, Records, Setup};
use crate::polls::POLL_MAX;

/// Records that no log reaches, after which there is no event.
pub(crate) const NO_EVENTS: Records = [i64::MAX.unsigned_abs(); 2];

impl Cluster {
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
