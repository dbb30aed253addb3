//! A subject of somebody else's, which imports no crate of ours but `conformance`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use conformance::{
    Factory, Generation, GroupSeen, GroupState, Health, NodeId, NodeSeen, NodeState, Observation,
    QuorumModel, Refusal, ResourceId, ResourceSeen, ResourceState, Service, Subject, Verdict,
    Votes, all_cases, run_case,
};

/// One node with one role, whatever the lab asks for.
#[derive(Default)]
struct Lonely(Observation);

fn cannot() -> Result<(), Refusal> {
    Err(Refusal::NotApplicable("it only runs".to_owned()))
}

impl Subject for Lonely {
    fn form(&mut self, _lab: &str) -> Result<(), Refusal> {
        let here = BTreeSet::from(["n1".to_owned()]);
        let votes = Votes {
            model: QuorumModel::NodeMajority,
            have: 1,
            needed: 1,
            total: 1,
            held: true,
        };
        let node = NodeSeen {
            id: NodeId::FIRST,
            service: Service::Running,
            state: NodeState::Up,
            view: here.clone(),
            votes: Some(votes),
            tag: None,
            cluster_state: None,
            log: Vec::new(),
            has_witness_hive: false,
            registry: BTreeMap::new(),
        };
        let resource = ResourceSeen {
            id: ResourceId(1),
            state: ResourceState::Online,
            running_on: here,
            share_flags: None,
        };
        let group = GroupSeen {
            owner: Some("n1".to_owned()),
            state: GroupState::Online,
            resources: BTreeMap::from([("app".to_owned(), resource)]),
        };
        self.0.nodes.insert("n1".to_owned(), node);
        self.0.groups.insert("web".to_owned(), group);
        Ok(())
    }

    fn fault(&mut self, _fault: &str) -> Result<(), Refusal> {
        cannot()
    }

    fn act(&mut self, _action: &str) -> Result<(), Refusal> {
        cannot()
    }

    fn health(&mut self, _resource: &str, _health: Health) -> Result<(), Refusal> {
        cannot()
    }

    fn elapsed(&mut self) -> Duration {
        self.0.at
    }

    fn observe(&mut self) -> &Observation {
        &self.0
    }

    fn wait(&mut self, bound: Duration, until: &mut dyn FnMut(&Observation) -> bool) -> bool {
        self.0.at += bound;
        until(&self.0)
    }
}

struct Maker;

impl Factory for Maker {
    fn name(&self) -> &'static str {
        "lonely"
    }

    fn make(&self) -> Result<Box<dyn Subject>, Refusal> {
        Ok(Box::new(Lonely::default()))
    }
}

#[test]
fn a_subject_needs_only_this_crate() {
    let cases = all_cases();
    let case = cases.iter().find(|it| it.id.starts_with("heartbeat/"));
    let row = run_case(case.unwrap(), Generation::V2022, &Maker);
    assert_ne!(
        row.verdict,
        Verdict::Passed,
        "one node is no cluster of five"
    );
}
