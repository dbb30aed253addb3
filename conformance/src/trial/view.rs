//! Filters the observations that a case's assertions see. Normally they see everything. Tests that
//! audit what a case relies on show it only the *timeline*: the list of events, without the
//! cluster's state.

use std::collections::{BTreeMap, BTreeSet};

use base::NodeState;

use crate::observation::{NodeSeen, Observation, Service};
use crate::words::Worded;

/// The part of an observation that assertions see.
#[derive(Debug, Default)]
pub(super) struct View {
    /// The timeline so far, if all else is hidden; `None` if nothing is hidden.
    timeline: Option<Observation>,
}

impl View {
    /// Hides the state of the cluster and what passes between its nodes.
    #[cfg(test)]
    pub(super) fn timeline_only() -> Self {
        let timeline = Observation {
            frames: Some(Vec::new()),
            ..Observation::default()
        };
        Self {
            timeline: Some(timeline),
        }
    }

    pub(super) fn hides_state(&self) -> bool {
        self.timeline.is_some()
    }

    /// Clears the timeline for a new lab.
    pub(super) fn restart(&mut self) {
        if let Some(timeline) = &mut self.timeline {
            timeline.events.clear();
        }
    }

    pub(super) fn of<'a>(&'a mut self, seen: &'a Observation) -> &'a Observation {
        let Some(timeline) = &mut self.timeline else {
            return seen;
        };
        let new = seen.events.iter().skip(timeline.events.len());
        timeline.events.extend(new.cloned());
        timeline.at = seen.at;
        // Keep the nodes' names and ids, without their state, because events refer to them.
        let nodes = seen
            .nodes
            .iter()
            .map(|(name, it)| (name.clone(), without_state(it)));
        timeline.nodes = nodes.collect();
        timeline
    }
}

fn without_state(node: &NodeSeen) -> NodeSeen {
    NodeSeen {
        id: node.id,
        service: Service::Frozen,
        state: NodeState::Down,
        view: BTreeSet::new(),
        votes: None,
        tag: None,
        cluster_state: None,
        log: Vec::new(),
        has_witness_hive: false,
        registry: BTreeMap::new(),
    }
}

/// Returns the state of the cluster in one line, for messages.
pub(super) fn brief(seen: &Observation) -> String {
    let nodes = seen.nodes.iter().map(|(name, node)| {
        let view: Vec<&str> = node.view.iter().map(String::as_str).collect();
        format!("{name} {} view [{}]", node.state, view.join(" "))
    });
    let groups = seen.groups.iter().map(|(name, group)| {
        let owner = group.owner.as_deref().unwrap_or("nobody");
        format!("{name} {} on {owner}", group.state)
    });
    let resources = seen.groups.values().flat_map(|group| &group.resources);
    let twice = resources.filter(|(_, it)| it.running_on.len() > 1);
    let twice = twice.map(|(name, it)| format!("{name} runs on {}", it.running_on.words()));
    let parts: Vec<String> = nodes.chain(groups).chain(twice).collect();
    format!("seen: {}", parts.join(", "))
}
