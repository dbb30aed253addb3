//! An administrator's operation whose client waits until the cluster has answered or finished the
//! operation.

use std::sync::mpsc::Sender;
use std::time::Duration;

use admin_api::{Kind, ObjectEntry, Operation, Refusal, Response};
use base::Timestamp;
use base::code::NO_QUORUM;
use lab_backend::requests;
use lab_session::operation::{Outcome, Underway};
use lab_session::session::{self, Unfit};
use lab_session::{Session, description};
use top::api::{AdminReply, Entry, Object};

use super::respond;
use super::watch::Watch;

/// How long the cluster may take to answer.
const TIMEOUT: Duration = Duration::from_secs(90);

const IN_DOUBT: &str = "the cluster has regrouped or lost quorum during the request, which may be \
                        done all the same; look before you repeat it";

/// The reason why a request did not reach the cluster.
#[derive(Debug)]
pub(super) struct Failure {
    reason: String,
    /// Whether the request failed for lack of a member to ask or of a role's owner, so that it may
    /// succeed after the current regroup.
    pub(super) is_transient: bool,
}

impl From<String> for Failure {
    fn from(reason: String) -> Self {
        let is_transient = false;
        Self {
            reason,
            is_transient,
        }
    }
}

impl From<Unfit> for Failure {
    fn from(why: Unfit) -> Self {
        Self {
            reason: why.to_string(),
            is_transient: matches!(why, Unfit::NobodyToAsk | Unfit::PicksNothing(_)),
        }
    }
}

impl From<Failure> for Response {
    fn from(failure: Failure) -> Self {
        Self::refused(failure.reason)
    }
}

#[derive(Debug)]
pub(super) struct Pending {
    underway: Underway,
    /// Whether the operation stops cluster services. If so, even a client that does not wait is
    /// answered only when they have stopped.
    awaits_stop: bool,
    /// Whether the operation only reads, in which case the lab discards the cluster's replies once
    /// the response has been built.
    is_read: bool,
    /// How long the client waits for the operation to finish once the cluster has accepted it.
    wait: Option<Duration>,
    is_accepted: bool,
    until: Timestamp,
    client: Sender<Response>,
}

impl Pending {
    pub(super) fn new(
        operation: Option<&Operation>,
        underway: Underway,
        now: Timestamp,
        client: Sender<Response>,
    ) -> Self {
        Self {
            underway,
            awaits_stop: matches!(operation, Some(Operation::StopNodes { .. })),
            is_read: operation.is_some_and(Operation::is_read),
            wait: None,
            is_accepted: false,
            until: now + TIMEOUT,
            client,
        }
    }

    pub(super) fn waiting(self, wait: Option<Duration>) -> Self {
        let awaits_stop = self.awaits_stop && wait.is_none();
        Self {
            awaits_stop,
            wait,
            ..self
        }
    }

    pub(super) fn requests(&self) -> &[base::RequestId] {
        self.underway.requests()
    }

    pub(super) fn due(&self) -> Timestamp {
        let next = self.underway.deadline();
        next.map_or(self.until, |it| it.min(self.until))
    }

    /// Responds if the operation has progressed far enough, directly or by adding to `watches` a
    /// request for a snapshot of the cluster, which is then sent with the outcome. Returns whether
    /// it did either. `stopping` means that a cluster service is stopping.
    pub(super) fn serve(
        &mut self,
        session: &mut Session,
        stopping: bool,
        watches: &mut Vec<Watch>,
    ) -> bool {
        let now = session.world().now();
        if !self.is_accepted {
            if self.underway.retries(session.world_mut()) {
                return false;
            }
            let Some(response) = self.answer(session, stopping) else {
                return false;
            };
            let goes_on = response == Response::Done && self.underway.takes_time(session.world());
            let Some(wait) = self.wait.filter(|_| goes_on) else {
                respond(&self.client, response);
                return true;
            };
            (self.is_accepted, self.until) = (true, now + wait);
        }
        let (settled, failure) = match self.underway.poll(session.world_mut()) {
            None if now < self.until => return false,
            None => (false, None),
            Some(Outcome::Succeeded) => (true, None),
            Some(Outcome::Refused(why) | Outcome::Failed(why)) => (true, Some(why)),
        };
        watches.push(Watch::after(settled, failure, now, self.client.clone()));
        true
    }

    /// Returns the response for the client, once there is one: the first refusal, the first reply
    /// once all of the operation's requests are answered, or a timeout.
    fn answer(&self, session: &mut Session, stopping: bool) -> Option<Response> {
        let answer = self.replied(session, stopping).or_else(|| {
            let seconds = TIMEOUT.as_secs();
            (session.world().now() >= self.until).then(|| Response::Refused {
                refusal: Refusal {
                    reason: format!("no answer came within {seconds} s; it may still be done"),
                    code: None,
                    uncertain: true,
                },
            })
        })?;
        for request in self.underway.requests().iter().filter(|_| self.is_read) {
            requests::forget(session.world_mut(), *request);
        }
        Some(answer)
    }

    fn replied(&self, session: &Session, stopping: bool) -> Option<Response> {
        let requests = self.underway.requests();
        let replies = || requests.iter().filter_map(|it| session.answer(*it));
        if let Some(refused) = replies().find(|it| matches!(it, AdminReply::Refused { .. })) {
            return Some(response(refused));
        }
        let is_over = replies().count() == requests.len() && !(self.awaits_stop && stopping);
        is_over.then(|| response(replies().next().unwrap_or(&self.underway.own_reply())))
    }
}

fn response(reply: &AdminReply) -> Response {
    match reply {
        AdminReply::Done | AdminReply::Accepted { .. } | AdminReply::Description { .. } => {
            Response::Done
        }
        AdminReply::Refused {
            code,
            reason,
            definite,
        } => Response::Refused {
            refusal: Refusal {
                // The cluster's own words would only say to try again.
                reason: match *code == NO_QUORUM && !definite {
                    true => IN_DOUBT.to_owned(),
                    false => reason.clone(),
                },
                code: Some(*code),
                uncertain: !definite,
            },
        },
        AdminReply::Data { bytes } => Response::Value {
            value: session::page_text(bytes),
        },
        AdminReply::Value { value } => Response::Value {
            value: description::value_text(value),
        },
        AdminReply::Properties { values } => Response::Properties {
            properties: values
                .iter()
                .map(|(name, it)| (name.clone(), description::value_text(it)))
                .collect(),
        },
        AdminReply::Objects { entries } => Response::Objects {
            objects: entries.iter().map(listed).collect(),
        },
    }
}

fn listed(entry: &Entry) -> ObjectEntry {
    ObjectEntry {
        kind: match entry.object {
            Object::Cluster => Kind::Cluster,
            Object::Group { .. } => Kind::Group,
            Object::Resource { .. } => Kind::Resource,
            Object::Type { .. } => Kind::Type,
            Object::Node { .. } => Kind::Node,
            Object::Network { .. } => Kind::Network,
            Object::Interface { .. } => Kind::Interface,
        },
        name: entry.name.clone(),
        state: entry.state.clone(),
        owner: entry.owner.map(|node| node.number().into()),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use sim::Options;

    use lab_backend::Backend;

    use super::*;

    const LAB: &str = "
lab: 6
name: pair
networks: { lan: { subnet: 10.10.1.0/24 } }
nodes: { 'n[1-2]': { networks: [lan] } }
storage: { san: { kind: iscsi, luns: { data: 1GiB } } }
cluster:
  name: CLU1
  address: 10.10.1.100
  groups:
    app:
      owners: { preferred: [n1] }
      resources:
        disk: { type: physical-disk, lun: san/data }
        prog: { type: generic-application, command: x }
";
    const MINUTE: Duration = Duration::from_secs(60);

    /// Returns the response to an operation, given as JSON, in a cluster with these faults.
    fn response(faults: &[&str], operation: &str, wait: Duration) -> Response {
        let lab = lab_file::check("pair.lab.yaml", LAB.as_bytes())
            .lab
            .unwrap();
        let mut session = sim::open(lab, Options::new(1)).unwrap();
        session.run_to(Timestamp::ZERO + MINUTE);
        for fault in faults {
            let fault = session.parse_fault(fault).unwrap();
            session.fault(&fault).unwrap();
        }
        let operation = serde_json::from_str(operation).unwrap();
        let (client, responses) = mpsc::channel();
        let underway = session.operate(&operation).unwrap();
        let pending = Pending::new(Some(&operation), underway, session.world().now(), client);
        let mut pending = pending.waiting(Some(wait));
        let mut watches = Vec::new();
        while !pending.serve(&mut session, false, &mut watches) {
            session.run_to_change(pending.due());
        }
        for mut watch in watches {
            while !watch.serve(&mut session) {
                let until = watch.due(session.world().now());
                session.run_to_change(until);
            }
        }
        responses.try_recv().unwrap()
    }

    const MOVE: &str = r#"{"action":"move-group","group":"app","to":"n2"}"#;

    #[test]
    fn the_snapshot_after_a_move_shows_the_group_online_on_its_target() {
        let Response::Snapshot {
            snapshot: Some(now),
            settled: true,
            failure: None,
        } = response(&[], MOVE, MINUTE)
        else {
            panic!("the move has not succeeded");
        };
        let app = now.group("app").unwrap();
        assert_eq!(app.owner.as_deref(), Some("n2"));
        assert_eq!(app.state, admin_api::GroupState::Online);
    }

    #[test]
    fn a_move_whose_resource_fails_says_why() {
        let broken = "{ path: { array: san, from: n2 }, do: drop }";
        let Response::Snapshot { failure, .. } = response(&[broken], MOVE, MINUTE) else {
            panic!("the move was not accepted");
        };
        let failure = failure.unwrap();
        assert_eq!((failure.code, failure.uncertain), (Some(5_038), false));
    }

    #[test]
    fn the_outcome_is_uncertain_when_contact_is_lost() {
        let frozen = "{ node: n1, do: freeze, for: 10m }";
        // The node that was asked outlives the target of the move, and knows the outcome.
        for (fault, is_lost) in [(frozen, true), ("{ node: n2, do: power-off }", false)] {
            let (Response::Refused { refusal: why }
            | Response::Snapshot {
                failure: Some(why), ..
            }) = response(&[fault], MOVE, MINUTE * 5)
            else {
                panic!("the move has succeeded after {fault}");
            };
            assert_eq!(why.uncertain, is_lost, "{fault}: {why}");
        }
    }

    #[test]
    fn only_a_request_that_had_no_effect_is_to_be_tried_again() {
        for definite in [true, false] {
            let reply = AdminReply::Refused {
                code: NO_QUORUM,
                reason: "try again".to_owned(),
                definite,
            };
            let Response::Refused { refusal } = super::response(&reply) else {
                panic!("not refused");
            };
            assert_eq!(refusal.reason.contains("may be done"), !definite);
        }
    }

    #[test]
    fn a_wait_that_runs_out_has_not_settled() {
        let hung = "{ resource: app/prog, do: hang }";
        assert!(matches!(
            response(&[hung], MOVE, Duration::from_millis(1_010)),
            Response::Snapshot { settled: false, .. }
        ));
    }

    #[test]
    fn whoever_stops_the_last_members_gets_the_outcome_without_a_snapshot() {
        let stopped = Response::Snapshot {
            snapshot: None,
            settled: true,
            failure: None,
        };
        let stop = r#"{"action":"stop-nodes","nodes":["all"]}"#;
        assert_eq!(response(&[], stop, MINUTE), stopped);
    }
}
