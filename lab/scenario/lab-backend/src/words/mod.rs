//! Formats log entries as text with the lab's names, for timelines, logs and events.

mod command;
mod fault;
mod property;
mod status;

use lab_plan::Names;
use serde::Serialize;

use crate::log::{Entry, EntryKind, HoldEvent, WorldEvent};
use crate::millis::Millis;

pub use command::command_text;
pub use fault::{fault_text, stations_text};
pub use property::{PropertyText, properties};
pub use status::status_messages;
pub use top::eventlog::notice_text;

/// Returns the level (severity) of the cluster service's event with this ID; `None` if the event
/// belongs to a clustered product, such as SQL Server.
#[must_use]
pub fn event_level(id: u16) -> Option<String> {
    let is_of_product = base::ProductEvent::ALL.iter().any(|it| it.id() == id);
    (!is_of_product).then(|| format!("{:?}", top::eventlog::level(id)))
}

/// Converts an entry of the log to a line of the timeline.
#[must_use]
pub fn event(entry: &Entry, names: &Names) -> Event {
    match &entry.what {
        EntryKind::Notice(node, notice) => Event {
            at: entry.at.into(),
            node: Some(names.of_node(*node)),
            id: notice.event_id(),
            text: notice_text(notice, names),
        },
        EntryKind::World(event) => Event {
            at: entry.at.into(),
            node: None,
            id: None,
            text: world_text(event, names),
        },
    }
}

/// Describes an event of the lab.
#[must_use]
pub fn world_text(event: &WorldEvent, names: &Names) -> String {
    match event {
        WorldEvent::PowerOff(node) => format!("{} loses power", names.of_node(*node)),
        WorldEvent::BugCheck(node, code) => {
            format!("{} stops with bug check {code:#X}", names.of_node(*node))
        }
        WorldEvent::PowerOn(node) => format!("{} has power and boots", names.of_node(*node)),
        WorldEvent::ServiceStarted(node) => {
            format!("cluster service of {} is started", names.of_node(*node))
        }
        WorldEvent::ServiceEnded(node, reason) => {
            format!(
                "cluster service of {} has ended: {reason}",
                names.of_node(*node)
            )
        }
        WorldEvent::ServiceKilled(node) => {
            format!("cluster service of {} dies", names.of_node(*node))
        }
        WorldEvent::StopAsked(node) => {
            format!(
                "cluster service of {} is asked to stop",
                names.of_node(*node)
            )
        }
        WorldEvent::Frozen(node) => format!("{} freezes", names.of_node(*node)),
        WorldEvent::Thawed(node) => format!("{} goes on", names.of_node(*node)),
        WorldEvent::Fault(id, fault) => format!("fault {}: {}", id.0, fault_text(fault, names)),
        WorldEvent::Healed(id) => format!("fault {} heals", id.0),
        WorldEvent::IoHold(node, disk, event) => {
            let what = match event {
                HoldEvent::Began(timer) => {
                    format!(
                        "waits for up to {} ({})",
                        lab_file::span_text(timer.time),
                        timer.name
                    )
                }
                HoldEvent::Resumed => "goes on".to_owned(),
                HoldEvent::Expired => "has waited too long, and fails".to_owned(),
                HoldEvent::Dropped => "is dropped".to_owned(),
            };
            format!(
                "I/O of {} to {} {what}",
                names.of_node(*node),
                names.of_disk(*disk)
            )
        }
        WorldEvent::Asked(node, command) => {
            let at = names.of_node(*node);
            format!(
                "an administrator at {at} asks: {}",
                command_text(command, names)
            )
        }
        WorldEvent::Step(text) => text.clone(),
    }
}

/// One line of the timeline.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Event {
    /// The time of the lab.
    pub at: Millis,
    /// The node that logged it; absent for events of the lab and the scenario.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// The id in the Windows event log, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<u16>,
    /// The description for people.
    pub text: String,
}
