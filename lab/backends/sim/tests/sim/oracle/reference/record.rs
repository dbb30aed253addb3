//! Records what the client sees of a run, after every change.
//!
//! Between two changes every request has the same answer, so the samples stand for a client that
//! asks at any rate.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{GroupId, NodeId, ResourceState, Timestamp};
use lab_backend::Backend;
use lab_file::Position;
use lab_file::model::{Action, Claim, Ending, Expectation, Lab, Step, StepKind};

use super::answer::Answer;
use super::claims::Memory;
use super::client::Client;
use super::damage::{Damage, reported};

/// One fault, action, `run` or expectation; the report has a row for each, in the same order.
#[derive(Clone, Copy)]
pub(super) enum Item<'a> {
    Fault,
    Do(&'a Action, Ending),
    Run,
    Expect(&'a Expectation),
}

impl Item<'_> {
    fn key(self) -> &'static str {
        match self {
            Self::Fault => "fault",
            Self::Do(..) => "do",
            Self::Run => "run",
            Self::Expect(_) => "expect",
        }
    }

    pub(super) fn disturbs(self) -> bool {
        matches!(self, Self::Fault | Self::Do(..))
    }
}

/// One role at one moment.
pub(super) struct RoleSample {
    /// Whether it serves, for each node by its index.
    pub(super) serves: Vec<Answer>,
    /// The node whose cluster service reports all of it as online.
    pub(super) online_on: Option<NodeId>,
    pub(super) owner: Option<NodeId>,
    /// How often its guest has booted, if it has one.
    pub(super) boots: Option<u32>,
}

/// What the client saw at one moment.
pub(super) struct Sample {
    pub(super) at: Duration,
    /// How many items had begun.
    pub(super) begun: usize,
    pub(super) recoveries: u32,
    pub(super) returns: u32,
    /// The answer for each written item that is an expectation; for a workload, to one request.
    pub(super) answers: Vec<Answer>,
    pub(super) roles: BTreeMap<GroupId, RoleSample>,
    /// Whether the lab's shared volume completes I/O, for each node by its index.
    pub(super) volume: Vec<Answer>,
}

/// What the client has seen of a run.
pub(crate) struct Record<'a> {
    pub(super) lab: &'a Lab,
    /// What the file has, each with its line and column.
    written: Vec<((u32, u32), Item<'a>)>,
    /// The line of each item that has begun, and its place in `written`; a drawn fault has none.
    pub(super) sources: Vec<(u32, Option<usize>)>,
    /// The items that have begun, each with the place of the first item of its step.
    pub(super) items: Vec<(usize, Item<'a>)>,
    pub(super) samples: Vec<Sample>,
    /// When each item began.
    pub(super) begins: Vec<Duration>,
    /// A fault of an entry point had met no call when the run ended.
    pub(super) has_uncalled_fault: bool,
    damage: Damage,
    memory: Memory,
    /// The last owner that each role is known to have had.
    owners: BTreeMap<GroupId, NodeId>,
    latest_fault: Option<Duration>,
}

impl<'a> Record<'a> {
    pub(crate) fn new(lab: &'a Lab) -> Self {
        Self {
            lab,
            written: lab.scenario.iter().flat_map(items_of).collect(),
            sources: Vec::new(),
            items: Vec::new(),
            samples: Vec::new(),
            begins: Vec::new(),
            has_uncalled_fault: false,
            damage: Damage::default(),
            memory: Memory::default(),
            owners: BTreeMap::new(),
            latest_fault: None,
        }
    }

    /// Notes that an item begins. `key` is `fault`, `do`, `run` or `expect`.
    pub(crate) fn begin_item(&mut self, at: Duration, (line, column): (u32, u32), key: &str) {
        let place = self
            .written
            .iter()
            .position(|it| it.0 == (line, column) && it.1.key() == key);
        let item = place.map_or(Item::Fault, |it| self.written[it].1);
        assert_eq!(item.key(), key, "line {line}");
        // Every step has a line of its own.
        let first = self.sources.iter().position(|it| it.0 == line);
        self.items.push((first.unwrap_or(self.items.len()), item));
        self.sources.push((line, place));
        match item {
            Item::Fault => {
                // Faults of one instant count as one.
                if self.latest_fault.replace(at) != Some(at) {
                    self.memory.entries_before_fault = self.damage.read;
                    let roles = self.samples.last().into_iter().flat_map(|it| &it.roles);
                    let settled = roles.filter(|(_, it)| it.owner == it.online_on);
                    let owners = settled.filter_map(|(role, it)| Some((*role, it.owner?)));
                    self.memory.owners_before_fault = owners.collect();
                }
                self.memory.has_acted = false;
            }
            Item::Do(..) => self.memory.has_acted = true,
            Item::Run | Item::Expect(_) => {}
        }
        self.begins.push(at);
    }

    /// Notes that the run has its verdict. The client may go on after that.
    pub(crate) fn end_run(&mut self) {
        self.has_uncalled_fault = !self.damage.uncalled.is_empty();
    }

    /// Uses every role and answers every claim.
    pub(crate) fn look(&mut self, world: &dyn Backend) {
        self.damage.follow(world);
        let client = Client {
            world,
            damage: &self.damage,
        };
        let roles = self.lab.cluster.groups.iter();
        let roles = roles.filter_map(|it| world.plan.names.group(&it.name));
        let roles: BTreeMap<_, _> = roles.map(|it| (it, role_sample(&client, it))).collect();
        for (role, owner) in roles.iter().filter_map(|(id, it)| Some((*id, it.owner?))) {
            let has_moved = self
                .owners
                .insert(role, owner)
                .is_some_and(|it| it != owner);
            *self.memory.moves.entry(role).or_default() += u32::from(has_moved);
        }
        let answer = |(_, item): &(_, Item<'_>)| match item {
            Item::Expect(Expectation {
                claim: Claim::Workload { name, .. },
                ..
            }) => {
                let workload = self.lab.workloads.iter().find(|it| it.name == *name);
                client.use_workload(workload.unwrap())
            }
            Item::Expect(it) => client.answer(&it.claim, &self.memory),
            _ => Answer::Unsure,
        };
        let mut resources = world.plan.model.resources.values();
        let volume = resources.find_map(|it| it.parameters.shared_disk());
        let volume = |node| volume.map_or(Answer::Unsure, |it| client.volume_io(it, node));
        self.samples.push(Sample {
            at: world.now().since(Timestamp::ZERO),
            begun: self.begins.len(),
            recoveries: self.damage.recoveries,
            returns: self.damage.returns,
            answers: self.written.iter().map(answer).collect(),
            roles,
            volume: client.nodes().map(volume).collect(),
        });
    }

    /// Returns the place of the first sample after an item has begun.
    pub(super) fn first_sample(&self, item: usize) -> usize {
        self.samples.partition_point(|it| it.begun <= item)
    }
}

fn role_sample(client: &Client<'_>, role: GroupId) -> RoleSample {
    let world = client.world;
    let is_online = |node: &NodeId| {
        let mut states = client.resources(role).map(|it| reported(world, it, *node));
        states.all(|it| it == ResourceState::Online)
    };
    let mut resources = client.resources(role);
    let guest = resources.find_map(|it| world.outside.products().guest(it));
    RoleSample {
        serves: client.nodes().map(|it| client.use_role(role, it)).collect(),
        online_on: client.services().map(|it| it.node).find(is_online),
        owner: client.owner(role),
        boots: guest.map(|it| it.boots()),
    }
}

fn items_of(step: &Step) -> Vec<((u32, u32), Item<'_>)> {
    let at = |it: Position| (it.line, it.column);
    match &step.kind {
        StepKind::Fault(fault) => vec![(at(fault.position), Item::Fault)],
        StepKind::Do(action, ending) => vec![(at(step.position), Item::Do(action, *ending))],
        StepKind::Run(_) => vec![(at(step.position), Item::Run)],
        StepKind::Expect(all) => all
            .iter()
            .map(|it| (at(it.position), Item::Expect(it)))
            .collect(),
        other => other.inner().iter().flat_map(items_of).collect(),
    }
}
