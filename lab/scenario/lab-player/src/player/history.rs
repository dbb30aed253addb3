//! A run that a user has taken over from its scenario, and continues step by step. It can be
//! cloned between two steps, together with its session.

use std::mem::swap;
use std::ops::Range;
use std::time::Duration;

use base::Timestamp;
use lab_file::model::{Lab, Step};
use lab_report::report::clients::ClientTimeline;
use lab_report::report::{self, MeasuredLimit, RunReport, Verdict};
use lab_session::Session;
use lab_session::claims::Emulated;
use lab_session::settling::Rest;

use super::answers::Unawaited;
use super::ending::CLOSING_POLL;
use super::faults::Faults;
use super::rows::DisruptiveRow;
use super::testbed::timelines;
use super::{Downtime, Player, Watcher, with_scenario};
use crate::ticket::OpenTicket;
use crate::workload::{AddedClients, Record};

/// The longest wait for the cluster to settle.
const SETTLE_MAX: Duration = Duration::from_secs(900);
/// The longest wait for the end of an operation.
const OPERATION_MAX: Duration = Duration::from_secs(180);
/// The longest wait for the clients to ask the settled cluster.
const TURN_MAX: Duration = Duration::from_secs(5);

/// What has been played of a run; the fields are lent to a player for each call.
#[derive(Clone, Debug, Default)]
pub struct History {
    rows: Vec<report::Step>,
    limits: Vec<MeasuredLimit>,
    disruptions: Vec<DisruptiveRow>,
    downtime: Option<Downtime>,
    faults: Faults,
    unawaited: Unawaited,
    clients: Vec<Record>,
    added: Option<AddedClients>,
    ticket: Option<OpenTicket>,
    seed: u64,
    began: Timestamp,
}

impl History {
    /// Plays the scenario up to a time. Steps that would begin then or later are skipped, and
    /// faults still heal at their times.
    pub fn of_scenario(
        session: &mut Session,
        seed: u64,
        until: Timestamp,
        watch: &mut Watcher<'_>,
    ) -> Self {
        let lab = session.lab().clone();
        let mut history = Self::begin(session, &lab, seed, Some(until), watch);
        history.run_to(session, until, watch);
        history
    }

    /// Lets the cluster form, and plays the set-up of its ticket in place of the scenario.
    ///
    /// # Errors
    /// A step of that set-up does not pass.
    pub fn of_formed(
        session: &mut Session,
        seed: u64,
        watch: &mut Watcher<'_>,
    ) -> Result<Self, String> {
        if session.lab().ticket.is_some() {
            let ticket = OpenTicket::set_up(session, seed)?;
            let (rows, began) = ticket.as_ref().map(OpenTicket::played).unwrap_or_default();
            return Ok(Self {
                rows,
                began,
                ticket,
                seed,
                added: Some(AddedClients::default()),
                ..Self::default()
            });
        }
        let lab = with_scenario(session.lab(), &[]);
        let mut history = Self::begin(session, &lab, seed, None, watch);
        history.rows.clear();
        Ok(history)
    }

    fn begin(
        session: &mut Session,
        lab: &Lab,
        seed: u64,
        until: Option<Timestamp>,
        watch: &mut Watcher<'_>,
    ) -> Self {
        let mut history = Self {
            seed,
            added: Some(AddedClients::default()),
            ..Self::default()
        };
        history.play(session, watch, |player| {
            player.rows.taken_over = false;
            player.testbed.create_clients(lab);
            player.play_steps(lab, until);
            let is_open = |row: &&mut report::Step| {
                row.verdict == Verdict::Inconclusive && row.detail.is_none()
            };
            for row in player.rows.steps.iter_mut().filter(is_open) {
                row.detail = Some("somebody took over before this was decided".to_owned());
            }
        });
        history
    }

    /// Lets time pass, unless that time has come.
    pub fn run_to(&mut self, session: &mut Session, at: Timestamp, watch: &mut Watcher<'_>) {
        self.play(session, watch, |player| {
            player.watch_while(|player| (player.now() < at).then_some(at));
        });
    }

    /// Lets time pass until the cluster has finished reacting, and its clients have asked it again.
    pub fn settle(&mut self, session: &mut Session, watch: &mut Watcher<'_>) {
        self.play(session, watch, |player| {
            let limit = player.now() + SETTLE_MAX;
            player.watch_while(|player| {
                let open = player
                    .unawaited
                    .last_row()
                    .map(|row| player.rows.steps[row].at);
                let open = open.map(|it| Timestamp::ZERO + it.duration() + OPERATION_MAX);
                let next = player.testbed.target.unsettled_until(Rest::Recovered);
                let next = next.or(open.filter(|it| player.now() < *it))?;
                (player.now() < limit).then(|| next.min(limit))
            });
            let settled_at = player.now();
            player.watch_while(|player| {
                let mut clients = player.testbed.clients.iter().filter(|it| it.is_modelled());
                let waits = clients.any(|it| it.tried_at() < settled_at)
                    || player
                        .testbed
                        .added_due()
                        .is_some_and(|it| it <= settled_at);
                (waits && player.now() < settled_at + TURN_MAX).then(|| player.now() + CLOSING_POLL)
            });
        });
    }

    /// Plays steps in order, up to the first that does not pass. Returns their rows in the report.
    pub fn perform(
        &mut self,
        session: &mut Session,
        steps: &[Step],
        watch: &mut Watcher<'_>,
    ) -> Range<usize> {
        let first = self.rows.len();
        self.play(session, watch, |player| {
            for step in steps {
                let mut task = player.begin(step);
                player.watch_while(|player| match player.poll(&mut task) {
                    true => None,
                    false => Some(task.deadline().unwrap_or(player.now() + CLOSING_POLL)),
                });
                player.watch_all();
                player.collect_evidence();
                if player.rows.steps[first..]
                    .iter()
                    .any(|it| it.verdict.is_problem())
                {
                    break;
                }
            }
        });
        first..self.rows.len()
    }

    /// Returns the steps so far, as a report has them.
    #[must_use]
    pub fn rows(&self) -> &[report::Step] {
        &self.rows
    }

    /// Returns when the first step could begin.
    #[must_use]
    pub fn began(&self) -> Timestamp {
        self.began
    }

    /// Returns the ticket that is being worked on.
    #[must_use]
    pub fn ticket(&self) -> Option<&OpenTicket> {
        self.ticket.as_ref()
    }

    /// Returns what the clients have experienced so far.
    #[must_use]
    pub fn timelines(&self, session: &Session) -> Vec<ClientTimeline> {
        let own = self
            .ticket
            .as_ref()
            .map_or(&*self.clients, OpenTicket::clients);
        timelines(own, self.added.as_ref(), session.world())
    }

    /// Ends the lab at once, and reports the run.
    pub fn report(mut self, session: &mut Session) -> RunReport {
        let lab = session.lab().clone();
        let seed = self.seed;
        let mut target = Emulated(session);
        let mut player = Player::new(&mut target);
        self.exchange(&mut player);
        player.testbed.each_client(Record::read_back);
        player
            .faults
            .give_up_evidence(&mut player.testbed, &mut player.rows);
        player.into_played().report(session, &lab, seed)
    }

    /// Lends the state to a player.
    fn play(
        &mut self,
        session: &mut Session,
        watch: &mut Watcher<'_>,
        part: impl FnOnce(&mut Player<'_>),
    ) {
        let mut ticket = self.ticket.take();
        let mut target = Emulated(session);
        let mut player = Player::new(&mut target);
        player.watch = watch;
        player.testbed.bystander = ticket.as_mut().map(|it| it as _);
        player.rows.taken_over = true;
        self.exchange(&mut player);
        part(&mut player);
        player.call_watcher();
        self.exchange(&mut player);
        self.ticket = ticket;
    }

    fn exchange(&mut self, player: &mut Player<'_>) {
        swap(&mut self.rows, &mut player.rows.steps);
        swap(&mut self.limits, &mut player.rows.limits);
        swap(&mut self.downtime, &mut player.downtime);
        swap(&mut self.faults, &mut player.faults);
        swap(&mut self.disruptions, &mut player.rows.disruptions);
        swap(&mut self.unawaited, &mut player.unawaited);
        swap(&mut self.clients, &mut player.testbed.clients);
        swap(&mut self.added, &mut player.testbed.added);

        swap(&mut self.seed, &mut player.testbed.seed);
        swap(&mut self.began, &mut player.began);
    }
}
