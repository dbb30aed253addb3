//! Converts the nodes' status reports into an observation, with the names that the case uses.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use base::{NodeId, NodeState, QuorumModel, ResourceId, ResourceState};
use conformance::{
    GroupSeen, NodeSeen, Observation, ResourceSeen, Service, Sign, Votes, WitnessSeen, WitnessState,
};

use crate::cluster::Looks;
use crate::look::{Count, Held, Look, Program, Records};
use crate::operation::Own;
use crate::states::{NodeStatus, State};
use crate::survey::Survey;

/// How many logged errors the report of a case quotes.
const ERRORS_MAX: usize = 4;

#[derive(Debug)]
pub(crate) struct Observer {
    survey: Arc<Survey>,
    pub(crate) seen: Observation,
    /// The last record that was read from each node's logs.
    pub(crate) records: BTreeMap<String, Records>,
    /// The first errors and warnings that the nodes have logged.
    pub(crate) errors: Vec<String>,
    /// The latest status report from a member.
    told: Look,
    /// The running programs, each with its node.
    programs: Vec<(String, Program)>,
    /// The programs that have not exited yet, although the case has made their resources fail.
    doomed: Vec<(String, Program)>,
    /// The resource names, indexed by the ids that observations use.
    numbered: Vec<String>,
}

impl Observer {
    pub(crate) fn new(survey: Arc<Survey>) -> Self {
        Self {
            records: survey.records.clone(),
            survey,
            seen: Observation::default(),
            errors: Vec::new(),
            told: Look::default(),
            programs: Vec::new(),
            doomed: Vec::new(),
            numbered: Vec::new(),
        }
    }

    /// Expects a resource's program to exit. Polls may miss the resource's failed state, but they
    /// cannot miss that the program is gone.
    pub(crate) fn expect_failure(&mut self, resource: &Own) {
        let name = resource.to_string();
        let program = self.programs.iter().find(|(_, it)| it.resource == name);
        self.doomed.extend(program.cloned());
    }

    pub(crate) fn take(&mut self, looks: &Looks, speaker: Option<&str>) {
        let of = |alias: &str| looks.get(alias)?.as_ref().ok();
        let survey = Arc::clone(&self.survey);
        let silent = Look::default();
        self.programs.clear();
        for (place, (name, member)) in (1..=u8::MAX).map_while(NodeId::new).zip(survey.named()) {
            let own = survey.look.nodes.iter().find(|it| it.name == member.name);
            let id = own
                .and_then(|it| NodeId::new(it.id.try_into().ok()?))
                .unwrap_or(place);
            let look = of(&member.alias).unwrap_or(&silent);
            self.programs
                .extend(look.programs.iter().map(|it| (name.clone(), it.clone())));
            self.take_events(&name, &member.alias, look);
            self.seen.nodes.insert(name, self.node(id, look));
        }
        match speaker.and_then(of) {
            Some(look) => self.told = look.clone(),
            None => self.forget_states(),
        }
        self.take_failures();
        self.take_groups();
        self.seen.witness = self.told.witness.as_ref().map(|it| self.witness(it));
    }

    pub(crate) fn runs_twice(&self) -> bool {
        let mut resources = self
            .seen
            .groups
            .values()
            .flat_map(|it| it.resources.values());
        resources.any(|it| it.running_on.len() > 1)
    }

    /// Clears all states and owners. Without quorum the groups still exist, and their programs may
    /// run.
    fn forget_states(&mut self) {
        let told = &mut self.told;
        told.resources
            .iter_mut()
            .for_each(|it| it.state = State::Offline);
        for held in told.groups.iter_mut().chain(&mut told.witness) {
            (held.by, held.state) = (String::new(), State::Offline);
        }
    }

    fn take_events(&mut self, node: &str, alias: &str, look: &Look) {
        let records = self.records.entry(alias.to_owned()).or_default();
        for event in &look.events {
            if let Some(last) = records.get_mut(event.log).filter(|it| **it < event.record) {
                *last = event.record;
                let error = format!("{node} logged event {}: {}", event.id, event.text);
                if !event.text.is_empty()
                    && self.errors.len() < ERRORS_MAX
                    && !self.errors.contains(&error)
                {
                    self.errors.push(error);
                }
                self.seen
                    .outward
                    .push((node.to_owned(), Sign::Logged(event.id)));
            }
        }
    }

    fn take_failures(&mut self) {
        let ended = self.doomed.extract_if(.., |it| !self.programs.contains(it));
        for (node, program) in ended {
            let id = number(&mut self.numbered, &program.resource);
            self.seen.outward.push((node, Sign::Failure(id)));
        }
    }

    fn take_groups(&mut self) {
        let before = std::mem::take(&mut self.seen.groups);
        for group in self.told.groups.clone() {
            let Some(name) = Own::in_cases(&group.name) else {
                continue;
            };
            let now = GroupSeen {
                owner: self.in_cases(&group.by),
                state: group.state.of_group(),
                resources: self.resources(&group),
            };
            if before.get(name).is_some_and(|it| it.owner != now.owner) {
                self.seen
                    .outward
                    .extend(now.owner.clone().map(|it| (it, Sign::Moved)));
            }
            self.seen.groups.insert(name.to_owned(), now);
        }
    }

    fn resources(&mut self, group: &Held) -> BTreeMap<String, ResourceSeen> {
        // Built-in types have no process, so the cluster's word has to do.
        let host = self
            .in_cases(&group.by)
            .filter(|_| Own::in_cases(&group.name) == Some(crate::spare::ROLE));
        let group = group.name.as_str();
        let seen = |resource: &Held| {
            let running = self
                .programs
                .iter()
                .filter(|(_, it)| it.resource == resource.name);
            let seen = ResourceSeen {
                id: number(&mut self.numbered, &resource.name),
                state: resource.state.of_resource(),
                running_on: running
                    .map(|(node, _)| node.clone())
                    .chain(host.clone().filter(|_| resource.state == State::Online))
                    .collect(),
                share_flags: None,
            };
            Some((Own::in_cases(&resource.name)?.to_owned(), seen))
        };
        self.told
            .resources
            .iter()
            .filter(|it| it.by == group)
            .filter_map(seen)
            .collect()
    }

    fn node(&self, id: NodeId, look: &Look) -> NodeSeen {
        let (service, state) = match look.member() {
            Some(node) if node.state == NodeStatus::Paused => (Service::Running, NodeState::Paused),
            Some(_) => (Service::Running, NodeState::Up),
            None if look.service => (Service::Running, NodeState::Joining),
            None => (Service::Stopped, NodeState::Down),
        };
        let view: BTreeSet<String> = look
            .view()
            .filter_map(|it| self.in_cases(&it.name))
            .collect();
        NodeSeen {
            id,
            service,
            state,
            view,
            votes: look.member().map(|_| self.votes(look.votes)),
            tag: None,
            cluster_state: None,
            log: Vec::new(),
            has_witness_hive: false,
            registry: BTreeMap::new(),
        }
    }

    fn votes(
        &self,
        Count {
            have,
            needed,
            total,
        }: Count,
    ) -> Votes {
        let model = match self.survey.setup.witness.as_str() {
            "none" => QuorumModel::NodeMajority,
            "disk" => QuorumModel::NodeAndDiskMajority,
            "disk-only" => QuorumModel::DiskOnly,
            _ => QuorumModel::NodeAndFileShareMajority,
        };
        Votes {
            model,
            have,
            needed,
            total,
            held: true,
        }
    }

    fn witness(&self, witness: &Held) -> WitnessSeen {
        let state = match witness.state.of_resource() {
            ResourceState::Online => WitnessState::Online,
            ResourceState::Failed => WitnessState::Failed,
            _ => WitnessState::Offline,
        };
        WitnessSeen {
            state,
            owner: self.in_cases(&witness.by),
            tag: None,
        }
    }

    fn in_cases(&self, node: &str) -> Option<String> {
        let found = self
            .survey
            .named()
            .find(|(_, it)| it.name.eq_ignore_ascii_case(node));
        found.map(|(name, _)| name)
    }
}

fn number(numbered: &mut Vec<String>, resource: &str) -> ResourceId {
    let place = numbered
        .iter()
        .position(|it| it == resource)
        .unwrap_or_else(|| {
            numbered.push(resource.to_owned());
            numbered.len() - 1
        });
    ResourceId(place.try_into().unwrap_or_default())
}
