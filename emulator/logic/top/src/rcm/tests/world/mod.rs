//! A test world around several managers: gum echoes proposals back, hosts follow a script, disks
//! have one holder. Time is virtual, and only the tests add randomness.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use base::{
    DiskId, Generation, GroupId, HostId, Manager, NetworkId, NodeId, NodeSet, Notice, Now, Outbox,
    PaxosTag, RequestId, ResourceId, ResourceState, Rng, Timestamp, UpdateKey, WallTime,
};
use bottom::{clusdisk, csvfs};
use middle::database::{Change, Update};
use middle::gum::{Failure, Ticket};
use middle::membership::View;
use middle::object::ObjectTable;
use middle::settings::{NetworkRole, NetworkSettings, NodeSettings, Settings};
use middle::witness::WitnessManager;

mod build;
mod look;
mod membership;
mod script;
mod shell;
mod witness;

pub(crate) use build::Build;
pub(crate) use script::{Answer, Script, Work};

use super::checker::Checker;
use crate::api::{AdminCommand, AdminReply};
use crate::rcm::model::Model;
use crate::rcm::{HostReport, Input, Output, Rcm, ResourceParameters};
pub(crate) use crate::testing::node;

enum Event {
    Input(NodeId, Input),
    /// A host's report, which is dropped if the host process was replaced meanwhile.
    Host(NodeId, HostId, u64, HostReport),
    Commit(NodeId, Ticket, Vec<Change>, u64),
    Disk(NodeId, DiskId, clusdisk::Report),
}

struct Live {
    rcm: Rcm,
    witness: WitnessManager,
    rng: Rng,
    facts: middle::Facts,
    bottom: bottom::Facts,
    /// Incarnation of each host process.
    hosts: BTreeMap<HostId, u64>,
    running: base::SharedMap<ResourceId, ResourceState>,
    stopped: bool,
}

pub(crate) struct World {
    pub(crate) model: Model,
    pub(crate) generation: Generation,
    pub(crate) now: Timestamp,
    pub(crate) log: Vec<(Timestamp, NodeId, Notice)>,
    /// Calls of entry points, as text.
    pub(crate) calls: Vec<(Timestamp, NodeId, HostId, ResourceId, &'static str)>,
    pub(crate) specs: Vec<ResourceParameters>,
    /// Checkpoints that were asked for.
    pub(crate) restores: Vec<(Timestamp, ResourceId)>,
    /// The error numbers of the replies to resource DLLs.
    pub(crate) dll_errors: Vec<u32>,
    pub(crate) proposals: Vec<Vec<Change>>,
    pub(crate) replies: Vec<(NodeId, RequestId, AdminReply)>,
    pub(crate) scripts: BTreeMap<ResourceId, Script>,
    /// Scripts that hold on one node only.
    pub(crate) local: BTreeMap<(NodeId, ResourceId), Script>,
    /// The outputs to csvfs.
    pub(crate) roles: Vec<(NodeId, BTreeMap<DiskId, csvfs::Role>)>,
    /// On this node there is no room for the first resource while the second one runs.
    pub(crate) crowded: Option<(ResourceId, NodeId, ResourceId)>,
    pub(crate) disk_requests: Vec<(NodeId, clusdisk::Request)>,
    /// The witness states that all members have sent to the quorum manager.
    pub(crate) witness_serves: Vec<(NodeId, bool)>,
    pub(crate) disk_ok: bool,
    pub(crate) arbitration_fails: bool,
    pub(crate) gum_fails: Option<Failure>,
    pub(crate) checks: bool,
    hive: Arc<middle::database::Hive>,
    pub(crate) objects: ObjectTable,
    settings: Arc<Settings>,
    view: Option<Arc<View>>,
    open: bool,
    epoch: u64,
    updates: u64,
    queue: BTreeMap<(Timestamp, u64), Event>,
    sequence: u64,
    running_nodes: BTreeMap<NodeId, Live>,
    holders: BTreeMap<DiskId, NodeId>,
    checker: Checker,
    host_incarnations: u64,
}

/// The network that all nodes are on.
fn lan() -> NetworkSettings {
    let role = NetworkRole::ClusterAndClient;
    NetworkSettings {
        name: "lan".into(),
        subnet: "10.0.0.0/24".into(),
        role,
        metric: role.automatic_metric(NetworkId(0)),
        auto_metric: true,
    }
}

pub(crate) fn nodes(numbers: &[u8]) -> NodeSet {
    numbers.iter().copied().map(node).collect()
}

pub(crate) fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

pub(crate) fn millis(count: u64) -> Duration {
    Duration::from_millis(count)
}

impl World {
    /// Creates a world of `count` nodes that have not formed a cluster yet.
    pub(crate) fn new(generation: Generation, count: u8, build: Build) -> Self {
        let mut hive = middle::database::Hive::default();
        let mut settings = Settings::blank(generation);
        for number in 1..=count {
            let configured = NodeSettings {
                name: format!("n{number}"),
                weight: 1,
                dynamic_weight: 1,
                site: String::new(),
                interfaces: BTreeMap::from([(NetworkId(0), format!("10.0.0.{number}"))]),
                version: generation,
            };
            settings.nodes.insert(node(number), configured);
        }
        settings.networks.insert(NetworkId(0), lan());
        settings.write(&mut hive);
        build.model.write(&mut hive);
        let mut world = Self {
            model: build.model,
            generation,
            now: Timestamp::ZERO + seconds(1),
            log: Vec::new(),
            calls: Vec::new(),
            specs: Vec::new(),
            restores: Vec::new(),
            dll_errors: Vec::new(),
            proposals: Vec::new(),
            replies: Vec::new(),
            scripts: BTreeMap::new(),
            local: BTreeMap::new(),
            roles: Vec::new(),
            crowded: None,
            disk_requests: Vec::new(),
            witness_serves: Vec::new(),
            disk_ok: true,
            arbitration_fails: false,
            gum_fails: None,
            checks: true,
            hive: Arc::new(hive),
            objects: ObjectTable::default(),
            settings: Arc::new(settings),
            view: None,
            open: false,
            epoch: 0,
            updates: 0,
            queue: BTreeMap::new(),
            sequence: 0,
            running_nodes: BTreeMap::new(),
            holders: BTreeMap::new(),
            checker: Checker::default(),
            host_incarnations: 0,
        };
        (1..=count).for_each(|number| world.boot(number));
        world
    }

    /// Creates the usual world: release 2022, with all nodes in a settled cluster.
    pub(crate) fn formed(count: u8, build: Build) -> Self {
        let mut world = Self::new(Generation::V2022, count, build);
        let all: Vec<u8> = (1..=count).collect();
        world.install(&all, true);
        world.run(seconds(2));
        world
    }

    /// Disk 1 is the witness, and the core group has a resource for it.
    pub(crate) fn with_witness(count: u8) -> (Self, ResourceId) {
        let mut build = Build::new(Generation::V2022);
        let witness = build.disk(GroupId(0), 1);
        let mut world = Self::new(Generation::V2022, count, build);
        Arc::make_mut(&mut world.settings).witness = middle::settings::Witness::Disk(DiskId(1));
        let all: Vec<u8> = (1..=count).collect();
        world.install(&all, true);
        world.run(seconds(2));
        (world, witness)
    }

    pub(crate) fn holder(&self, disk: u16) -> Option<u8> {
        self.holders.get(&DiskId(disk)).map(|node| node.number())
    }

    pub(crate) fn boot(&mut self, number: u8) {
        let me = node(number);
        let facts = middle::Facts {
            version: self.generation,
            view_at: self.now,
            ..crate::testing::facts(me)
        };
        let live = Live {
            rcm: Rcm::new(self.generation.defaults()),
            witness: WitnessManager::default(),
            rng: Rng::new(7, number.into()),
            facts,
            bottom: bottom::Facts::default(),
            hosts: BTreeMap::new(),
            running: base::SharedMap::default(),
            stopped: false,
        };
        self.running_nodes.insert(me, live);
    }

    fn at(&mut self, after: Duration, event: Event) {
        self.sequence += 1;
        self.queue.insert((self.now + after, self.sequence), event);
    }

    /// Lets time pass.
    pub(crate) fn run(&mut self, span: Duration) {
        let end = self.now + span;
        loop {
            let queued = self.queue.keys().next().map(|(at, _)| *at);
            let due = self
                .running_nodes
                .iter()
                .filter_map(|(me, live)| Some((live.rcm.deadline()?, *me)))
                .min();
            match (queued, due) {
                (Some(at), due) if at <= end && due.is_none_or(|(when, _)| at <= when) => {
                    self.now = self.now.max(at);
                    let ((_, _), event) = self.queue.pop_first().expect("just seen");
                    self.happen(event);
                }
                (_, Some((when, me))) if when <= end => {
                    self.now = self.now.max(when);
                    self.call(me, None);
                }
                _ => break,
            }
        }
        self.now = end;
    }

    fn happen(&mut self, event: Event) {
        match event {
            Event::Input(me, input) => self.tell(me, input),
            Event::Host(me, host, incarnation, report) => {
                let alive = self
                    .running_nodes
                    .get(&me)
                    .and_then(|live| live.hosts.get(&host));
                if alive == Some(&incarnation) || report == HostReport::Exited {
                    self.tell(me, Input::Host { host, report });
                }
            }
            Event::Commit(me, ticket, changes, epoch) => self.commit(me, ticket, changes, epoch),
            Event::Disk(me, disk, report) => self.disk_done(me, disk, report),
        }
    }

    pub(crate) fn tell(&mut self, me: NodeId, input: Input) {
        if self.running_nodes.contains_key(&me) {
            self.call(me, Some(input));
        }
    }

    fn refresh_facts(&mut self, me: NodeId) {
        let live = self.running_nodes.get_mut(&me).expect("a live node");
        live.facts.ready = self.open;
        live.facts.hive = Arc::clone(&self.hive);
        live.facts.objects = Arc::new(self.objects.clone());
        live.facts.view = self.view.clone();
        live.facts.settings = Arc::clone(&self.settings);
    }

    fn call(&mut self, me: NodeId, input: Option<Input>) {
        self.refresh_facts(me);
        let live = self.running_nodes.get_mut(&me).expect("a live node");
        let mut out = Outbox::default();
        let mut cx = crate::Context {
            now: Now {
                mono: self.now,
                wall: WallTime(self.now.as_millis()),
            },
            me,
            bottom: &live.bottom,
            middle: &live.facts,
            rng: &mut live.rng,
        };
        match input {
            Some(input) => live.rcm.handle(&mut cx, input, &mut out),
            None => live.rcm.expire(&mut cx, &mut out),
        }
        live.rcm.check(&cx);
        for output in out.drain().collect::<Vec<_>>() {
            self.output(me, output);
        }
    }

    fn output(&mut self, me: NodeId, output: Output) {
        match output {
            Output::Claim { ticket } => {
                let input = match self.gum_fails {
                    Some(failure) => Input::Done {
                        ticket,
                        result: Err(failure),
                    },
                    None => Input::Locked { ticket },
                };
                self.at(millis(1), Event::Input(me, input));
            }
            Output::Propose { ticket, changes } if changes.is_empty() => {
                let result = Ok(PaxosTag::default());
                self.at(millis(0), Event::Input(me, Input::Done { ticket, result }));
            }
            Output::Propose { ticket, changes } => {
                self.proposals.push(changes.clone());
                let epoch = self.epoch;
                self.at(millis(2), Event::Commit(me, ticket, changes, epoch));
            }
            Output::Host { host, command } => self.host(me, host, command),
            Output::Restore { resource, .. } => {
                self.restores.push((self.now, resource));
                self.at(millis(30), Event::Input(me, Input::Restored { resource }));
            }
            Output::Disk { disk, request } => self.disk(me, disk, request),
            Output::Disks { .. } => {}
            Output::Roles { roles } => self.roles.push((me, roles)),
            Output::VolumeIo { ticket, .. } => {
                let result = csvfs::IoResult::Written;
                self.at(
                    millis(3),
                    Event::Input(me, Input::VolumeIo { ticket, result }),
                );
            }
            Output::Witness(input) => self.tell_witness(me, input),
            Output::Send { to, message } => {
                for receiver in to.iter() {
                    let message = message.clone();
                    let input = Input::Message { from: me, message };
                    self.at(millis(1), Event::Input(receiver, input));
                }
            }
            Output::Reply { request, reply } => self.replies.push((me, request, reply)),
            Output::Publish { running } => {
                let live = self.running_nodes.get_mut(&me).expect("a live node");
                live.running = running;
            }
            Output::WitnessServes { serves } => self.witness_serves.push((me, serves)),
            Output::HostNotEnded => unreachable!("no I/O is stuck in these tests"),
            Output::Stopped => {
                self.running_nodes
                    .get_mut(&me)
                    .expect("a live node")
                    .stopped = true
            }
            Output::Notice(notice) => self.notice(me, notice),
        }
    }

    fn notice(&mut self, me: NodeId, notice: Notice) {
        if let Notice::ResourceState {
            resource, from, to, ..
        } = notice
        {
            let group = self.model.resources[&resource].group;
            let row = self.objects.groups.get(&group);
            let owned = row.is_some_and(|row| row.owner == me);
            let seen = self
                .checker
                .see(&self.model, me, resource, (from, to), owned);
            if self.checks {
                seen.expect("states follow the rules");
            }
        }
        self.log.push((self.now, me, notice));
    }

    fn commit(&mut self, me: NodeId, ticket: Ticket, changes: Vec<Change>, epoch: u64) {
        let failure = match self.gum_fails {
            Some(failure) => Some(failure),
            None if !self.open || epoch != self.epoch => Some(Failure::ViewChanged),
            None => None,
        };
        if let Some(failure) = failure {
            let result = Err(failure);
            self.tell(me, Input::Done { ticket, result });
            return;
        }
        self.updates += 1;
        let in_hive = changes.iter().any(|it| matches!(it, Change::Hive(_)));
        for change in &changes {
            match change {
                Change::Hive(change) => Arc::make_mut(&mut self.hive).apply(change),
                Change::State(change) => self.objects.apply(change),
            }
        }
        if in_hive {
            Arc::make_mut(&mut self.settings).paused = Settings::read(&self.hive).paused;
            let model = Model::read(&self.hive).expect("groups and resources make sense");
            // A deleted resource may still log its last state changes.
            self.model.groups = model.groups;
            for (id, settings) in &model.resources {
                self.model.resources.insert(*id, settings.clone());
            }
        }
        let update = Update {
            key: UpdateKey {
                number: self.updates,
                epoch,
                sender: me,
            },
            tag_epoch: 1,
            changes: Arc::new(changes),
        };
        let members = self
            .view
            .as_ref()
            .map_or(NodeSet::EMPTY, |view| view.members);
        for member in members.iter() {
            self.tell_witness(
                member,
                middle::witness::Input::Applied {
                    update: update.clone(),
                },
            );
            let update = update.clone();
            self.tell(member, Input::Applied { update });
        }
        let result = Ok(PaxosTag::default());
        self.tell(me, Input::Done { ticket, result });
    }

    /// Sends an administrator's command to a node, without waiting for tasks. The reply must come
    /// within a second.
    pub(crate) fn admin(&mut self, number: u8, command: AdminCommand) -> AdminReply {
        let request = RequestId(u64::try_from(self.replies.len()).expect("few") + 1_000);
        self.tell(node(number), Input::Command { request, command });
        self.run(seconds(1));
        let answers: Vec<_> = self
            .replies
            .iter()
            .filter(|(_, id, _)| *id == request)
            .collect();
        assert_eq!(answers.len(), 1, "one answer per request");
        match answers[0].2.clone() {
            AdminReply::Accepted { .. } => AdminReply::Done,
            other => other,
        }
    }

    pub(crate) fn trace_polls(&mut self) {
        self.running_nodes
            .values_mut()
            .for_each(|live| live.rcm.set_trace_polls(true));
    }

    pub(crate) fn script(&mut self, id: ResourceId, change: impl FnOnce(&mut Script)) {
        change(self.scripts.entry(id).or_default());
    }
}
