//! A client that waits for a snapshot: now, or once an operation has settled.
//!
//! Snapshots are taken until one shows the goal, so a client that is told that something is done
//! also reads that it is.

use std::sync::mpsc::Sender;
use std::time::Duration;

use admin::{Response, Snapshot};
use base::Timestamp;
use play::session::Inquiry;
use play::{Session, Stage};
use surroundings::Life;

use super::goal::Goal;
use super::respond;
use crate::regroup::{REGROUP_MAX, is_regrouping};

/// How long those that were asked beside the first are waited for: one may have died just now.
const OTHERS_MAX: Duration = Duration::from_millis(500);
/// How long the first has to answer until another is asked.
const FIRST_MAX: Duration = Duration::from_secs(2);
/// Between two looks at what has not settled.
const LOOK_EVERY: Duration = Duration::from_millis(25);
/// How long nobody may be there to ask, as while a cluster forms, where nothing has to settle.
const SILENCE_MAX: Duration = Duration::from_secs(5);

/// Somebody who waits for a document.
#[derive(Debug)]
pub(super) struct Watch {
    goal: Option<Goal>,
    answers: Sender<Response>,
    /// What was asked, and when.
    asked: Option<(Inquiry, Timestamp)>,
    /// The latest document, which did not show what is waited for.
    unsettled: Option<Snapshot>,
    since: Timestamp,
    /// Nobody is asked before.
    from: Timestamp,
    until: Timestamp,
}

impl Watch {
    /// Somebody who wants the document now.
    pub(super) fn now(at: Timestamp, answers: Sender<Response>) -> Self {
        Self {
            goal: None,
            answers,
            asked: None,
            unsettled: None,
            since: at,
            from: at,
            until: at + REGROUP_MAX,
        }
    }

    /// Somebody who wants it once it shows something, or when the time is over.
    pub(super) fn until(
        goal: Goal,
        at: Timestamp,
        patience: Duration,
        answers: Sender<Response>,
    ) -> Self {
        Self {
            goal: Some(goal),
            until: at + patience.max(LOOK_EVERY),
            ..Self::now(at, answers)
        }
    }

    /// When it has to be looked after though nothing changes.
    pub(super) fn due(&self, now: Timestamp) -> Timestamp {
        let next = match &self.asked {
            Some((_, at)) if now < *at + OTHERS_MAX => *at + OTHERS_MAX,
            Some((_, at)) => *at + FIRST_MAX,
            None => self.from,
        };
        next.min(self.until)
    }

    /// Asks, takes answers in, and answers; whether it is over.
    pub(super) fn serve<W: Stage>(&mut self, session: &mut Session<W>) -> bool {
        let now = session.world().now();
        if let Some((inquiry, at)) = self.asked.take() {
            let patiently = now < at + OTHERS_MAX;
            match session.learned(&inquiry, patiently) {
                Some(document) => {
                    session.forget(inquiry);
                    return self.judge(now, document);
                }
                None if session.is_refused(&inquiry) || now >= at + FIRST_MAX => {
                    session.forget(inquiry);
                    self.from = now + LOOK_EVERY;
                }
                None => self.asked = Some((inquiry, at)),
            }
        }
        if now >= self.until {
            if let Some((inquiry, _)) = self.asked.take() {
                session.forget(inquiry);
            }
            if let Some(document) = self.unsettled.take() {
                return self.judge(now, document);
            }
            let why = "no running node of the cluster answers";
            respond(&self.answers, Response::refused(why));
            return true;
        }
        if self.asked.is_none() && now >= self.from {
            match session.inquire() {
                Ok(inquiry) => self.asked = Some((inquiry, now)),
                // Whoever has stopped the last members has nobody left who could tell.
                Err(_) if self.has_stopped(now, session.world()) => {
                    let (snapshot, settled) = (None, true);
                    respond(&self.answers, Response::Snapshot { snapshot, settled });
                    return true;
                }
                // Between two views nobody can be asked; without quorum nobody will answer.
                Err(why) if self.gives_up(now, session.world()) => {
                    respond(&self.answers, Response::refused(why.to_string()));
                    return true;
                }
                Err(_) => self.from = now + LOOK_EVERY,
            }
        }
        false
    }

    /// Whether whoever wants the document now has waited long enough for somebody to ask.
    fn gives_up(&self, now: Timestamp, world: &impl Stage) -> bool {
        self.goal.is_none() && self.is_silence(now, world)
    }

    /// Whether nobody can be asked for good: no service runs, or for too long none is a member.
    fn is_silence(&self, now: Timestamp, world: &impl Stage) -> bool {
        world.live().is_empty() || (now >= self.since + SILENCE_MAX && !is_regrouping(world))
    }

    /// Whether the services whose end is waited for have all ended.
    fn has_stopped<W: Stage>(&self, now: Timestamp, world: &W) -> bool {
        let Some(Goal::Members { nodes, up: false }) = &self.goal else {
            return false;
        };
        let runs = |name: &String| {
            let node = world.plan().names.node(name);
            node.is_some_and(|it| !matches!(world.life(it), Life::Off | Life::Stopped))
        };
        self.is_silence(now, world) && !nodes.iter().any(runs)
    }

    /// Answers if nothing is waited for any more; whether it is over.
    fn judge(&mut self, now: Timestamp, document: Snapshot) -> bool {
        let settled = self.goal.as_ref().is_none_or(|it| it.is_reached(&document));
        if !settled && now < self.until {
            self.unsettled = Some(document);
            self.from = now + LOOK_EVERY;
            return false;
        }
        let snapshot = Some(Box::new(document));
        respond(&self.answers, Response::Snapshot { snapshot, settled });
        true
    }
}

#[cfg(test)]
pub(super) mod tests {
    use std::sync::mpsc;

    use sim::Options;

    use super::*;

    const LAB: &str = "
lab: 1
name: alone
networks:
  lan: { subnet: 10.10.1.0/24, role: cluster-and-client }
nodes:
  n1: { networks: [lan] }
cluster:
  name: CLU1
  address: 10.10.1.100
";
    const MINUTE: Duration = Duration::from_secs(60);

    fn formed() -> Session<impl Stage> {
        let lab = file::check("alone.lab.yaml", LAB.as_bytes()).lab.unwrap();
        let mut session = sim::open(lab, Options::new(1)).unwrap();
        assert!(session.run_until(MINUTE, |it| !it.observe().quorate().is_empty()));
        session
    }

    pub(in crate::daemon) fn snapshot() -> Snapshot {
        let (session, (answers, answered)) = (formed(), mpsc::channel());
        serve(Watch::now(session.world().now(), answers), session);
        match answered.recv().unwrap() {
            Response::Snapshot { snapshot, .. } => *snapshot.unwrap(),
            other => panic!("{other:?}"),
        }
    }

    fn serve(mut watch: Watch, mut session: Session<impl Stage>) {
        while !watch.serve(&mut session) {
            session.run_to_change(watch.due(session.world().now()));
        }
    }

    fn stopped() -> Goal {
        let nodes = vec!["n1".to_owned()];
        Goal::Members { nodes, up: false }
    }

    #[test]
    fn a_wait_that_runs_out_between_two_looks_has_not_settled() {
        let (session, never) = (formed(), stopped());
        let (answers, answered) = mpsc::channel();
        let patience = Duration::from_millis(1_010);
        serve(
            Watch::until(never, session.world().now(), patience, answers),
            session,
        );
        assert!(matches!(
            answered.recv().unwrap(),
            Response::Snapshot { settled: false, .. }
        ));
    }

    #[test]
    fn whoever_stops_the_last_member_does_not_wait_for_its_word() {
        let mut session = formed();
        let node = session.world().plan().all().first().unwrap();
        session.world_mut().stop_service(node).unwrap();
        assert!(session.run_until(MINUTE, |it| it.world().live().is_empty()));
        let (answers, answered) = mpsc::channel();
        let mut watch = Watch::until(stopped(), session.world().now(), MINUTE, answers);
        assert!(watch.serve(&mut session));
        assert!(matches!(
            answered.recv().unwrap(),
            Response::Snapshot { settled: true, .. }
        ));
    }
}
