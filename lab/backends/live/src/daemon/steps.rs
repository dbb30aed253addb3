//! Answers the requests of `cluster.exe` when a scenario's `exec` steps run that tool. The lab
//! daemon answers such requests otherwise, but `looksalive run` plays a scenario without a daemon.

use std::any::Any;
use std::time::Duration;

use admin::{Request, Response};
use base::Timestamp;
use play::Session;

use super::pending::Pending;
use super::watch::Watch;
use super::{Call, logs, respond};
use crate::Live;
use crate::live::asking::WAIT_MAX;

/// The name of the socket in the lab's folder. Other `looksalive` commands do not find labs by this
/// socket, so they do not disturb a running scenario.
pub(crate) const SOCKET: &str = "steps.sock";

/// The requests that have not been answered yet.
#[derive(Debug, Default)]
pub(crate) struct Requests {
    pending: Vec<Pending>,
    watches: Vec<Watch>,
}

/// Accepts new requests and answers those that are ready; returns the time at which it must be
/// called again, if any. See [`play::backend::RequestServer`].
pub(crate) fn serve(session: &mut Session) -> Option<Timestamp> {
    let mut requests = live(session)?.step_requests().take()?;
    while let Some(call) = live(session).and_then(Live::next_call) {
        requests.begin(session, call);
    }
    let is_stopping = live(session).is_some_and(|it| it.is_stopping());
    let Requests { pending, watches } = &mut requests;
    pending.retain_mut(|it| !it.serve(session, is_stopping, watches));
    watches.retain_mut(|it| !it.serve(session));
    let now = session.world().now();
    let due = pending
        .iter()
        .map(Pending::due)
        .chain(watches.iter().map(|it| it.due(now)))
        .min();
    *live(session)?.step_requests() = Some(requests);
    due
}

fn live(session: &mut Session) -> Option<&mut Live> {
    (session.world_mut() as &mut dyn Any).downcast_mut()
}

impl Requests {
    fn begin(&mut self, session: &mut Session, call: Call) {
        let (now, client) = (session.world().now(), call.responses);
        match call.request {
            Request::Snapshot => self.watches.push(Watch::now(now, client)),
            Request::Cluster { operation, wait } => match session.operate(&operation) {
                Ok(underway) => {
                    let wait = wait.map(|it| Duration::from_secs(it.into()).min(WAIT_MAX));
                    let pending = Pending::new(Some(&operation), underway, now, client);
                    self.pending.push(pending.waiting(wait));
                }
                Err(why) => respond(&client, Response::refused(why.to_string())),
            },
            Request::ClusterLog {
                node,
                minutes,
                sections,
            } => {
                respond(
                    &client,
                    logs::cluster(session.world(), node.as_deref(), minutes, sections),
                );
            }
            _ => respond(
                &client,
                Response::refused("a lab that plays a scenario answers only cluster.exe"),
            ),
        }
    }
}
