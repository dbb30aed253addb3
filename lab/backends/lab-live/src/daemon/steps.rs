//! Answers the requests of `cluster.exe` when a scenario's `exec` steps run that tool. The lab
//! daemon answers such requests otherwise, but `looksalive run` plays a scenario without a daemon.

use std::any::Any;

use admin_api::{Request, Response};
use base::Timestamp;
use lab_session::Session;
use lab_session::session::SessionHooks;

use crate::Live;

impl SessionHooks for Live {
    fn serve(session: &mut Session) -> Option<Timestamp> {
        let mut server = live(session)?.commands.requests.take()?;
        while let Some(call) = live(session).and_then(|it| it.calls.pop_front()) {
            match call.request {
                Request::Snapshot | Request::Cluster { .. } | Request::ClusterLog { .. } => {
                    server.accept(session, call)
                }
                _ => call.respond(Response::refused(
                    "a lab that runs a scenario answers only cluster.exe",
                )),
            }
        }
        server.poll(session);
        let due = server.due(session.world().now());
        live(session)?.commands.requests = Some(server);
        due
    }
}

fn live(session: &mut Session) -> Option<&mut Live> {
    (session.world_mut() as &mut dyn Any).downcast_mut()
}
