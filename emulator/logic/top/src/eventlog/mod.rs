//! The event log of a node, and its replication: every member's log shows the events of all.
//!
//! Clauses: SVC-3. Facts: reference section 9 (ids and levels). An event is replicated only at the
//! time it happens, so an event that a member logs while it is cut off stays in its own log. No
//! source says whether releases after 2003 still replicate, so the cluster property
//! `EnableEventLogReplication` controls it; it is on by default. Not done here: writing log files
//! (the I/O layer does), and notices without an event ID.

mod events;
mod level;
mod line;
mod messages;
mod names;
mod speaker;
#[cfg(test)]
mod tests;
mod words;

use std::sync::Arc;

use base::{Manager, Notice, Outbox, StartMode, Timestamp};

pub use events::Events;
pub use level::level;
pub use line::ClusterLogRow;
pub use messages::{EventRecord, Input, Level, Message, Output};
pub use speaker::{ClusterLogLevel, Component, speaker};
pub use words::{Naming, notice_text};

use crate::Context;

/// The maximum number of events that a node keeps, from all nodes. The oldest are dropped first.
pub const EVENTS_MAX: usize = 512;

/// The event-log replication manager of one node.
#[derive(Clone, Debug, Default)]
pub struct EventLog {
    events: Events,
    numbers: u64,
}

impl EventLog {
    fn noticed(&mut self, cx: &Context<'_>, notice: &Notice, out: &mut Outbox<Output>) {
        let Some(id) = notice.event_id() else {
            return;
        };
        self.numbers += 1;
        let record = Arc::new(EventRecord {
            node: cx.me,
            incarnation: cx.middle.incarnation,
            number: self.numbers,
            at: cx.now.wall,
            id,
            level: level(id),
            text: notice_text(notice, &names::FromDatabase(cx.middle)),
        });
        let members = cx.middle.view.as_ref().map(|view| view.members);
        let others = members.unwrap_or_default().without(cx.me);
        if cx.middle.ready && !others.is_empty() && is_replicated(cx) {
            let message = Message::Offer {
                record: Arc::clone(&record),
            };
            out.push(Output::Send {
                to: others,
                message,
            });
        }
        self.keep(record, out);
    }

    fn keep(&mut self, record: Arc<EventRecord>, out: &mut Outbox<Output>) {
        self.events.push(record);
        let events = self.events.clone();
        out.push(Output::Publish { events });
    }
}

fn is_replicated(cx: &Context<'_>) -> bool {
    let hive = &cx.middle.hive;
    let wanted = hive.dword("", "EnableEventLogReplication") != Some(0);
    wanted && cx.middle.start != StartMode::NoEventReplication
}

impl Manager for EventLog {
    type Context<'a> = Context<'a>;
    type Input = Input;
    type Output = Output;

    fn handle(&mut self, cx: &mut Context<'_>, input: Input, out: &mut Outbox<Output>) {
        match input {
            Input::Noticed(notice) => self.noticed(cx, &notice, out),
            Input::Message {
                from,
                message: Message::Offer { record },
            } => {
                // A member may only send its own events.
                if record.node == from && from != cx.me {
                    self.keep(record, out);
                }
            }
        }
    }

    fn deadline(&self) -> Option<Timestamp> {
        None
    }

    fn expire(&mut self, _cx: &mut Context<'_>, _out: &mut Outbox<Output>) {}

    fn check(&self, _cx: &Context<'_>) {
        assert!(self.events.len() <= EVENTS_MAX, "the log is bounded");
    }
}
