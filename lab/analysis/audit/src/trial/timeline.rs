//! Records the changes of roles and members in one trial (a simulated run of one failure), in
//! order.

use std::time::Duration;

use base::{GroupId, NodeId, NodeSet, some_of};

/// The maximum number of events. A role that keeps failing would add events until the trial ends.
const EVENTS_MAX: usize = 4_000;

/// One change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Event {
    /// These nodes are now the members of a cluster with quorum.
    Members(NodeSet),
    /// A role stops serving.
    Down(GroupId),
    /// A role serves again, with this owner.
    Up(GroupId, Option<NodeId>),
}

/// The events of a trial.
#[derive(Clone, Debug, Default)]
pub(crate) struct Timeline {
    /// The first events, each with the time since the failure began.
    events: Vec<(Duration, Event)>,
    /// The number of later events, which were not kept.
    pub(crate) omitted: usize,
}

/// A change, with the roles or nodes that it has happened to in one second.
struct Row {
    second: u64,
    what: String,
    names: Vec<String>,
}

impl Timeline {
    pub(super) fn add(&mut self, at: Duration, event: Event) {
        match self.events.len() < EVENTS_MAX {
            true => self.events.push((at, event)),
            false => self.omitted += 1,
        }
    }

    /// Returns the timeline as rows, each a time in seconds and a sentence. Roles with the same
    /// change in the same second share a row.
    pub(crate) fn rows(
        &self,
        role: impl Fn(&GroupId) -> String,
        node: impl Fn(NodeId) -> String,
    ) -> Vec<(u64, String)> {
        let mut rows = Vec::<Row>::new();
        for (at, event) in &self.events {
            let second = at.as_secs();
            let (what, names) = match event {
                Event::Members(nodes) if nodes.is_empty() => {
                    ("No node has quorum".to_owned(), vec![])
                }
                Event::Members(nodes) => (
                    "Members with quorum".to_owned(),
                    nodes.iter().map(&node).collect(),
                ),
                Event::Down(id) => ("Down".to_owned(), vec![role(id)]),
                Event::Up(id, None) => ("Back".to_owned(), vec![role(id)]),
                Event::Up(id, Some(on)) => (format!("Back on {}", node(*on)), vec![role(id)]),
            };
            let mut recent = rows.iter_mut().rev().take_while(|row| row.second == second);
            match recent.find(|row| row.what == what && !matches!(event, Event::Members(_))) {
                Some(row) => row.names.extend(names),
                None => rows.push(Row {
                    second,
                    what,
                    names,
                }),
            }
        }
        let sentence = |Row {
                            second,
                            what,
                            names,
                        }| match names.is_empty() {
            true => (second, what),
            false => (second, format!("{what}: {}", some_of(&names))),
        };
        rows.into_iter().map(sentence).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_beyond_the_limit_are_counted() {
        let mut timeline = Timeline::default();
        for second in 0..EVENTS_MAX as u64 + 7 {
            timeline.add(Duration::from_secs(second), Event::Down(GroupId(1)));
        }
        let rows = timeline.rows(|_| "app".to_owned(), |node| node.to_string());
        assert_eq!((rows.len(), timeline.omitted), (EVENTS_MAX, 7));
    }
}
