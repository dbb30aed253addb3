//! What happened, in words with the lab's names: for timelines, logs and events.

mod command;
mod fault;
mod property;

use base::Notice;
use plan::Names;

use crate::log::{Entry, What, WorldEvent};
use crate::report::Event;

pub use command::command_text;
pub use fault::fault_text;
pub(crate) use fault::stations_text;
pub use property::{PropertyText, properties};
pub use top::eventlog::notice_text;

/// The text of a notice, and that of earlier versions, which their lab files may expect.
pub(crate) fn notice_texts(notice: &Notice, names: &Names) -> impl Iterator<Item = String> {
    let text = notice_text(notice, names);
    let earlier = match notice {
        Notice::ServiceStarted { .. } => Some(text.replace("incarnation", "life")),
        Notice::LooksAliveFailed { .. } | Notice::IsAliveFailed { .. } => {
            text.strip_suffix("fails").map(|it| format!("{it}says no"))
        }
        _ => None,
    };
    earlier.into_iter().chain([text])
}

/// The level of an event of the cluster service; those of other products have none here.
#[must_use]
pub fn event_level(id: u16) -> Option<String> {
    let is_of_product = base::ProductEvent::ALL.iter().any(|it| it.id() == id);
    (!is_of_product).then(|| format!("{:?}", top::eventlog::level(id)))
}

/// An entry of the log as a line of the timeline.
#[must_use]
pub fn event(entry: &Entry, names: &Names) -> Event {
    match &entry.what {
        What::Notice(node, notice) => Event {
            at: entry.at.into(),
            node: Some(names.of_node(*node)),
            id: notice.event_id(),
            text: notice_text(notice, names),
        },
        What::World(event) => Event {
            at: entry.at.into(),
            node: None,
            id: None,
            text: world_text(event, names),
        },
    }
}

/// What the world did.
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
