//! Answers requests for the lab's timeline (its log of everything that has happened), the nodes'
//! Windows event logs and their cluster logs.

use std::sync::mpsc::Sender;
use std::time::Duration;

use admin_api::{Event, EventLevel, LoggedEvent, Response};
use base::{HaltReason, NodeId, Timestamp, WallTime};
use lab_backend::log::{EntryKind, WorldEvent};
use lab_backend::{Backend, words};
use lab_report::cluster_log;
use top::eventlog::level;

const SERVICES: &str = "Service Control Manager";

/// Returns the events in the event log of `node`, or of all nodes if it is `None`, oldest first. A
/// node's log includes the events that other nodes have replicated to it. With `system`, events of
/// providers other than the cluster are included, and with `operational` its routine ones.
pub(super) fn events(
    world: &dyn Backend,
    node: Option<&str>,
    system: bool,
    operational: bool,
) -> Response {
    let node = node.unwrap_or_default();
    let names = &world.plan.names;
    let start = world.wall_start().0;
    let of_cluster = |time_ms, node, id, text| LoggedEvent {
        record: 0,
        time_ms,
        node,
        id,
        level: EventLevel::from_label(level(id).label()),
        text,
        provider: None,
    };
    let own = world.log.notices(0).filter_map(|(at, by, notice)| {
        let id = notice.event_id()?;
        let text = words::notice_text(notice, names);
        Some(of_cluster(
            start + at.as_millis(),
            names.of_node(by),
            id,
            text,
        ))
    });
    let others = world
        .log
        .entries()
        .iter()
        .filter(|_| system)
        .filter_map(|entry| {
            let EntryKind::World(event) = &entry.what else {
                return None;
            };
            let (by, provider, id, level, text) = system_event(event)?;
            let time_ms = start + entry.at.as_millis();
            Some(LoggedEvent {
                level,
                provider: Some(provider.to_owned()),
                ..of_cluster(time_ms, names.of_node(by), id, text.to_owned())
            })
        });
    let notices = world.log.notices(0).filter(|_| operational);
    let routine = notices.flat_map(|(at, by, notice)| {
        let events = cluster_log::operational_events(&world.plan, WallTime(start), by, notice);
        let new = events
            .into_iter()
            .filter(|(id, _)| notice.event_id() != Some(*id));
        new.map(move |(id, text)| LoggedEvent {
            level: EventLevel::Information,
            ..of_cluster(start + at.as_millis(), names.of_node(by), id, text)
        })
    });
    let own = own
        .chain(others)
        .chain(routine)
        .filter(|it| node.is_empty() || it.node == node);
    let reader = names.node(node).and_then(|node| world.snapshot(node));
    let heard = reader.into_iter().flat_map(|it| it.events.iter());
    let heard = heard.filter(|record| names.of_node(record.node) != node);
    let heard = heard.map(|it| of_cluster(it.at.0, names.of_node(it.node), it.id, it.text.clone()));
    let mut events: Vec<_> = own.chain(heard).collect();
    events.sort_by_key(|it| it.time_ms);
    (1..)
        .zip(&mut events)
        .for_each(|(record, it)| it.record = record);
    Response::EventLog { events }
}

/// Returns the node, provider, number, level and text of the event that Windows logs for a change
/// of a machine or of its cluster service. The texts have the phrases that scripts search for.
fn system_event(
    event: &WorldEvent,
) -> Option<(NodeId, &'static str, u16, EventLevel, &'static str)> {
    use EventLevel::{Error, Information};
    let service = |node: &NodeId, id, level, text| Some((*node, SERVICES, id, level, text));
    match event {
        WorldEvent::ServiceStarted(node) => service(
            node,
            7036,
            Information,
            "Cluster Service entered the running state",
        ),
        WorldEvent::ServiceEnded(node, HaltReason::Stopped) => service(
            node,
            7036,
            Information,
            "Cluster Service entered the stopped state",
        ),
        WorldEvent::ServiceEnded(node, _) => service(
            node,
            7024,
            Error,
            "Cluster Service terminated with a service-specific error",
        ),
        WorldEvent::ServiceKilled(node) => {
            service(node, 7031, Error, "Cluster Service terminated unexpectedly")
        }
        WorldEvent::PowerOn(node) => Some((
            *node,
            "EventLog",
            6005,
            Information,
            "the event log service was started",
        )),
        _ => None,
    }
}

/// Returns the cluster log of the node `wanted`, or of each node, in the format of Windows Server.
/// With `minutes`, only that many of the last minutes are included.
pub(super) fn cluster(
    world: &dyn Backend,
    wanted: Option<&str>,
    minutes: Option<u32>,
    with_sections: bool,
) -> Response {
    if let Some(name) = wanted.filter(|it| world.plan.names.node(it).is_none()) {
        return Response::refused(format!("there is no node `{name}`"));
    }
    let entries = world.log.entries();
    let span = minutes.map(|it| Duration::from_secs(u64::from(it) * 60));
    let from = span.map_or(Timestamp::ZERO, |span| world.now() - span);
    let first = entries.partition_point(|entry| entry.at < from);
    let recent = entries.get(first..).unwrap_or_default();
    let start = WallTime(world.wall_start().0);
    let logs = match with_sections {
        true => cluster_log::files_of_all(&world.plan, recent, start),
        false => cluster_log::of_all(&world.plan, recent, start),
    };
    let logs = logs
        .into_iter()
        .filter(|(node, _)| wanted.is_none_or(|it| it == node));
    Response::ClusterLog {
        logs: logs.collect(),
    }
}

/// A client of the timeline.
pub(super) struct Follower {
    /// The number of log entries that have been sent to the client.
    sent: usize,
    follows: bool,
    client: Sender<Response>,
}

impl Follower {
    pub(super) fn new(follows: bool, client: Sender<Response>) -> Self {
        Self {
            sent: 0,
            follows,
            client,
        }
    }

    /// Sends the client the new log entries, except for routine detail such as health checks;
    /// returns false if the client is gone or does not follow the log.
    pub(super) fn catch_up(&mut self, world: &dyn Backend) -> bool {
        let new = world.log.unread(&mut self.sent);
        let is_connected = new.iter().filter(|it| !it.is_routine()).all(|entry| {
            let lab_backend::words::Event { at, node, id, text } =
                words::event(entry, &world.plan.names);
            let event = Event {
                at: at.0,
                node,
                id,
                text,
            };
            self.client.send(Response::Event { event }).is_ok()
        });
        is_connected && self.follows
    }
}
