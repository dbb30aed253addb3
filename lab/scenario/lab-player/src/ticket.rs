//! A ticket (a broken cluster for a student to repair): plays its set-up, watches for harm such as
//! outages and lost writes, and grades a copy of the lab.

mod grading;
mod service;

use std::cell::OnceCell;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use admin_api::{TicketGrade, TicketInfo};
use base::Timestamp;
use lab_backend::log::{EntryKind, WorldEvent};
use lab_backend::words::fault_text;
use lab_file::model::{Step, Ticket};
use lab_report::report;
use lab_session::Session;
use lab_session::session::SessionCopy;

use crate::player::{Bystander, Downtime, play_for_ticket};
use crate::workload::Record;
use grading::{NO_COPY, Standard, copy_of, failure_in};
use service::Identity;

/// A ticket whose set-up has been played.
#[derive(Clone)]
pub struct OpenTicket {
    seed: u64,
    /// The lab's clients, which have run since the set-up began.
    clients: Vec<Record>,
    downtime: Downtime,
    origin: Shared<Origin>,
    /// The ticket's deadline, until it has come.
    deadline: Option<Timestamp>,
    /// A copy of the lab as it was at the deadline.
    at_deadline: Option<Shared<SessionCopy>>,
}

/// What the copies of a ticket have in common. A session cannot be read by two threads at once.
type Shared<T> = Arc<Mutex<T>>;

fn locked<T>(shared: &Shared<T>) -> MutexGuard<'_, T> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The lab as the student has found it.
struct Origin {
    broken: SessionCopy,
    /// The steps of the set-up.
    steps: Vec<report::Step>,
    /// When the first of them could begin.
    began: Timestamp,
    /// The resources that it had before or after the set-up.
    known: Vec<Identity>,
    /// Played when the first grade is asked for.
    standard: OnceCell<Result<Standard, String>>,
}

impl std::fmt::Debug for OpenTicket {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("OpenTicket")
            .field("seed", &self.seed)
            .finish_non_exhaustive()
    }
}

impl Bystander for OpenTicket {
    fn poll(&mut self, session: &mut Session) {
        self.poll(session);
    }

    fn due(&self) -> Option<Timestamp> {
        self.due()
    }
}

impl OpenTicket {
    /// Lets a simulated cluster form and settle. If the lab has a ticket, plays its set-up and
    /// returns it.
    ///
    /// # Errors
    /// A step of the set-up does not pass.
    pub fn set_up(session: &mut Session, seed: u64) -> Result<Option<Self>, String> {
        let Some(ticket) = session.lab().ticket.clone() else {
            play_for_ticket(session, &[], seed, false);
            return Ok(None);
        };
        let mut known = Vec::from_iter(Identity::all(&session.world().plan));
        let played = play_for_ticket(session, &ticket.setup, seed, true);
        if let Some(row) = played.first_problem() {
            return Err(failure_in("set-up", row));
        }
        known.extend(Identity::all(&session.world().plan));
        let origin = Origin {
            broken: session.copy().ok_or(NO_COPY)?,
            steps: played.steps,
            began: played.began,
            known,
            standard: OnceCell::new(),
        };
        Ok(Some(Self {
            seed,
            clients: played.clients,
            downtime: Downtime::of_all_outages(session.world()),
            origin: Arc::new(Mutex::new(origin)),
            deadline: ticket.deadline.map(|it| session.world().now() + it),
            at_deadline: None,
        }))
    }

    /// Returns the steps of the set-up, and when the first could begin.
    pub(super) fn played(&self) -> (Vec<report::Step>, Timestamp) {
        let origin = locked(&self.origin);
        (origin.steps.clone(), origin.began)
    }

    pub(super) fn clients(&self) -> &[Record] {
        &self.clients
    }

    /// Runs the clients. Call it after every change, and at [`Self::due`].
    pub fn poll(&mut self, session: &mut Session) {
        self.clients
            .iter_mut()
            .for_each(|it| it.work(session.world_mut()));
        self.downtime.check(session.world());
        let now = session.world().now();
        if self.deadline.take_if(|it| *it <= now).is_some() {
            self.at_deadline = session.copy().map(Mutex::new).map(Arc::new);
        }
    }

    /// Returns when a client has to run even if nothing changes.
    #[must_use]
    pub fn due(&self) -> Option<Timestamp> {
        let clients = self.clients.iter().filter_map(Record::next);
        clients.chain(self.deadline).min()
    }

    /// Describes the ticket, with the result of its test if `is_graded`. The lab stays as it is.
    ///
    /// # Errors
    /// The author's repair, or a part of the test, cannot be played, so there is no grade.
    pub fn describe(&self, session: &mut Session, is_graded: bool) -> Result<TicketInfo, String> {
        let ticket = session.lab().ticket.clone().ok_or("there is no ticket")?;
        let grade = is_graded.then(|| self.grade(session, &ticket)).transpose();
        Ok(TicketInfo {
            grade: grade.map_err(|why| format!("no grade: {why}; tell the ticket's author"))?,
            complaint: ticket.complaint,
            hints: ticket.hints,
        })
    }

    fn grade(&self, session: &mut Session, ticket: &Ticket) -> Result<TicketGrade, String> {
        let Origin {
            broken,
            known,
            standard,
            ..
        } = &*locked(&self.origin);
        let standard =
            standard.get_or_init(|| Standard::of(&**broken, &ticket.repair, known, self.seed));
        let standard = standard.as_ref()?;
        // The author's repair sets the standard. The first of these fails the student: a deleted
        // service, the ticket's own test, a service that is down now or after the loss of a node,
        // anything else left unrepaired, a missed deadline. Harm is listed besides.
        let deletions = standard.deletions(session);
        let mut failure = match deletions.first() {
            Some(deletion) => Some(format!("every service is kept: {deletion}")),
            None => session
                .with_copy(|copy| self.failed_test(copy, standard, &ticket.test))
                .ok_or(NO_COPY)?,
        };
        if failure.is_none() {
            let unserved = session.with_copy(|copy| standard.failure(copy));
            failure = unserved
                .ok_or(NO_COPY)??
                .or(session
                    .with_copy(|copy| standard.left_undone(copy))
                    .ok_or(NO_COPY)?)
                .or_else(|| self.missed_deadline(standard, ticket));
        }
        let mut harm = session.with_copy(|it| self.harm(it)).ok_or(NO_COPY)?;
        harm.extend(deletions);
        let forced = session.forced_nodes();
        if !forced.is_empty() && !standard.forces_quorum() {
            harm.push(format!(
                "{} was started with ForceQuorum without need, which risks a split brain and the \
                 loss of changes to the configuration",
                session.world().plan.names.of_nodes(forced)
            ));
        }
        Ok(TicketGrade {
            failure,
            harm,
            cause: ticket.cause.clone(),
        })
    }

    fn missed_deadline(&self, standard: &Standard, ticket: &Ticket) -> Option<String> {
        let mut copy = copy_of(&**locked(self.at_deadline.as_ref()?))?;
        let why = self.failed_test(&mut copy, standard, &ticket.test)?;
        let deadline = lab_file::span_text(ticket.deadline?);
        Some(format!(
            "the cluster is repaired within {deadline}: by then this did not hold: {why}"
        ))
    }

    /// Plays the ticket's own test, and returns why it does not pass.
    fn failed_test(
        &self,
        copy: &mut Session,
        standard: &Standard,
        test: &[Step],
    ) -> Option<String> {
        standard.restore_names(copy);
        let known = copy.world().log.entries().len();
        let played = play_for_ticket(copy, test, self.seed, true);
        let Some(row) = played.first_problem() else {
            return losses(played.clients, copy).pop();
        };
        let name = test
            .iter()
            .rfind(|it| (it.position.line, it.position.column) <= (row.line, row.column))
            .and_then(|it| it.name.as_ref());
        Some(format!(
            "{}: {}{}",
            name.unwrap_or(&row.text),
            row.detail.as_deref().unwrap_or_default(),
            circumstances(copy, known)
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

/// Describes the last fault after the first `known` log entries, and a loss of quorum. The student
/// sees neither, since they have happened to a copy.
fn circumstances(copy: &Session, known: usize) -> String {
    let world = copy.world();
    let mut entries = world.log.entries().iter().skip(known).rev();
    let fault = entries.find_map(|it| match &it.what {
        EntryKind::World(WorldEvent::Fault(_, fault)) => Some(fault_text(fault, &world.plan.names)),
        _ => None,
    });
    let quorum = match copy.observer().quorate().is_empty() {
        true => "; no node has quorum",
        false => "",
    };
    let fault = fault.map(|it| format!(" (the test's last fault: {it})"));
    format!("{quorum}{}", fault.unwrap_or_default())
}

fn losses(mut clients: Vec<Record>, session: &mut Session) -> Vec<String> {
    for client in &mut clients {
        client.read_back(session.world_mut());
        client.assess(&[], session.world());
    }
    let broken = clients.iter().flat_map(|it| it.broken(&clients));
    broken.map(|it| it.what).collect()
}
