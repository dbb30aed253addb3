//! A ticket that a student works on: plays its set-up, watches for harm, and grades a copy of the
//! lab.

use std::time::Duration;

use admin::{TicketGrade, TicketInfo};
use base::Timestamp;
use file::model::{Lab, Start, Step, StepKind};

use super::{Acts, Downtime, Nobody, Player, Watcher};
use crate::report::{self, Verdict};
use crate::workload::Record;
use crate::{Emulated, Session};

/// A ticket whose set-up has been played.
#[derive(Clone, Debug)]
pub struct OpenTicket {
    seed: u64,
    /// The lab's clients, which have run since the set-up began.
    clients: Vec<Record>,
    downtime: Downtime,
}

impl OpenTicket {
    /// Lets a simulated cluster form and settle. If the lab has a ticket, plays its set-up and
    /// returns it.
    ///
    /// # Errors
    /// A step of the set-up does not pass.
    pub fn set_up(session: &mut Session, seed: u64) -> Result<Option<Self>, String> {
        let Some(ticket) = session.lab().ticket.clone() else {
            play(session, &[], seed, false);
            return Ok(None);
        };
        match play(session, &ticket.setup, seed, true) {
            (Some(row), _) => Err(format!(
                "the ticket's set-up fails in {}: {}",
                row.place(),
                row.detail.unwrap_or_default()
            )),
            (None, clients) => Ok(Some(Self {
                seed,
                clients,
                downtime: Downtime::of_all_outages(session.world()),
            })),
        }
    }

    /// Runs the clients. Call it after every change, and at [`Self::due`].
    pub fn poll(&mut self, session: &mut Session) {
        self.clients
            .iter_mut()
            .for_each(|it| it.work(session.world_mut()));
        self.downtime.check(session.world());
    }

    /// Returns when a client has to run even if nothing changes.
    #[must_use]
    pub fn due(&self) -> Option<Timestamp> {
        self.clients.iter().filter_map(Record::next).min()
    }

    /// Describes the ticket, with the result of its test if `is_graded`. The lab stays as it is.
    pub fn describe(&self, session: &mut Session, is_graded: bool) -> Option<TicketInfo> {
        let ticket = session.lab().ticket.clone()?;
        let grade = |copy: &mut Session| TicketGrade {
            harm: self.harm(copy),
            failure: self.failure(copy, &ticket.test),
            cause: ticket.cause,
        };
        Some(TicketInfo {
            grade: if is_graded {
                Some(session.with_copy(grade)?)
            } else {
                None
            },
            complaint: ticket.complaint,
            hints: ticket.hints,
        })
    }

    fn failure(&self, copy: &mut Session, test: &[Step]) -> Option<String> {
        let (row, clients) = play(copy, test, self.seed, true);
        let Some(row) = row else {
            return losses(clients, copy).pop();
        };
        let name = test
            .iter()
            .rfind(|it| (it.position.line, it.position.column) <= (row.line, row.column))
            .and_then(|it| it.name.as_ref());
        Some(format!(
            "{}: {}",
            name.unwrap_or(&row.text),
            row.detail.unwrap_or_default()
        ))
    }

    fn harm(&self, copy: &mut Session) -> Vec<String> {
        let roles = self
            .downtime
            .by_role(copy.world())
            .into_iter()
            .filter(|it| !it.outages_ms.is_empty());
        let outages = roles.map(|it| {
            let seconds = it.outages_ms.iter().sum::<u64>().div_ceil(1_000);
            format!(
                "{} was down for {seconds} s{}",
                it.role,
                if it.is_down { ", and still is" } else { "" }
            )
        });
        outages.chain(losses(self.clients.clone(), copy)).collect()
    }
}

fn losses(clients: Vec<Record>, session: &mut Session) -> Vec<String> {
    let broken = clients.into_iter().flat_map(|mut it| {
        it.read_back(session.world_mut());
        it.assess(&[], session.world());
        it.broken()
    });
    broken.map(|it| it.what).collect()
}

/// Plays steps on the settled cluster. Returns the first that did not pass, and the clients.
fn play(
    session: &mut Session,
    steps: &[Step],
    seed: u64,
    has_clients: bool,
) -> (Option<report::Step>, Vec<Record>) {
    // A lab without steps would be watched for minutes.
    let scenario = [steps, &[Step::manual(StepKind::Run(Duration::ZERO), "")]].concat();
    let lab = Lab {
        scenario,
        start: Start::Settled,
        ..session.lab().clone()
    };
    let (mut target, mut pupil) = (Emulated(session), Nobody);
    let (progress, watch): (_, &mut Watcher<'_>) = (&mut |_: &report::Step| {}, &mut |_| true);
    let mut player = Player::new(&mut target, (progress, watch, &mut pupil));
    player.seed = seed;
    if has_clients {
        player.create_clients(&lab);
    }
    player.play(&lab, &Acts::default());
    (
        player
            .rows
            .into_iter()
            .find(|it| it.verdict != Verdict::Passed && !it.for_other_backends),
        player.clients,
    )
}
