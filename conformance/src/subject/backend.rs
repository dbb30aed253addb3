//! Adapts any scenario backend to a subject: the simulator, or a lab of real processes.
//!
//! A *subject* is the cluster under test: simulated, emulated or real.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use base::{NodeId, NodeSet, NodeState, QuorumState, ResourceId, ResourceState, Timestamp};
use lab_backend::checkers::Violation;
use lab_backend::log::EntryKind;
use lab_backend::observation::{authority, running_on};
use lab_backend::trouble::{self, Excuse, Miss, Overrun};
use lab_backend::{Backend, CORE_GROUP, NodeSnapshot, is_elsewhere};
use lab_environment::tap::{FrameSeen, Tap};
use lab_environment::{Check, RunState};
use lab_file::model::Action;
use lab_session::session::{Session, Unfit};

use super::{Database, Health, Of, PlainReply, Refusal, Subject, invariants};
use crate::observation::{
    Event, Frame, GroupSeen, NodeSeen, Observation, ResourceSeen, Service, Votes, WitnessSeen,
    WitnessState,
};

/// A function that builds a session from a lab and its text.
type Build<W> = Box<dyn FnMut(lab_file::model::Lab, &str) -> Result<Session<W>, Refusal>>;

/// A lab on any backend, as a subject.
pub struct BackendSubject<W: Backend> {
    build: Build<W>,
    session: Option<Session<W>>,
    seen: Observation,
    /// The number of entries of the backend's log that are already in `seen`.
    read: usize,
    /// The time taken by earlier labs of this subject.
    elapsed: Duration,
    /// The invariant violations in those earlier labs.
    violations: Vec<Violation>,
    /// The shape of the real cluster that this subject models, if any.
    pub(super) shape: Option<crate::Shape>,
}

impl<W: Backend> std::fmt::Debug for BackendSubject<W> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("BackendSubject").finish_non_exhaustive()
    }
}

impl<W: Backend> BackendSubject<W> {
    /// Creates a subject that has no lab yet.
    pub fn new(
        build: impl FnMut(lab_file::model::Lab, &str) -> Result<Session<W>, Refusal> + 'static,
    ) -> Self {
        Self {
            build: Box::new(build),
            session: None,
            seen: Observation::default(),
            read: 0,
            elapsed: Duration::ZERO,
            violations: Vec::new(),
            shape: None,
        }
    }

    fn session(&mut self) -> Result<&mut Session, Refusal> {
        let missing = || Refusal::Broken("no lab was formed".to_owned());
        self.session.as_deref_mut().ok_or_else(missing)
    }

    /// Returns the session and the id of the resource `group/resource`.
    fn resource(&mut self, path: &str) -> Result<(&mut Session, ResourceId), Refusal> {
        let session = self.session()?;
        let names = &session.world().plan.names;
        let found = path.split_once('/');
        let found = found.and_then(|(group, name)| names.resource(group, name));
        let id = found.ok_or_else(|| Refusal::Broken(format!("no resource {path}")))?;
        Ok((session, id))
    }

    /// Converts a time of [`Subject::elapsed`] to that of the current lab.
    fn lab_time(&self, elapsed: Duration) -> Timestamp {
        Timestamp::ZERO + elapsed.saturating_sub(self.elapsed)
    }

    /// Parses an action in lab file syntax against the current lab.
    fn action(&mut self, action: &str) -> Result<Action, Refusal> {
        self.session()?
            .parse_action(action)
            .map_err(Refusal::Broken)
    }
}

impl<W: Backend> Subject for BackendSubject<W> {
    fn form(&mut self, lab: &str) -> Result<(), Refusal> {
        let checked = lab_file::check("case.lab.yaml", lab.as_bytes());
        let rendered = || Refusal::Broken(lab_file::render::render(&checked, false));
        let model = checked.lab.clone().ok_or_else(rendered)?;
        self.elapsed = self.elapsed();
        self.finish()?;
        self.violations = self.violations();
        // Drop the previous lab before building the next.
        self.session = None;
        self.session = Some((self.build)(model, lab)?);
        (self.seen, self.read) = (Observation::default(), 0);
        Ok(())
    }

    fn shape(&self) -> Option<crate::Shape> {
        self.shape.clone()
    }

    fn finish(&mut self) -> Result<(), Refusal> {
        if let Some(session) = &mut self.session {
            session.world_mut().finish_checks();
            session.world_mut().end_lab();
            if let Some(why) = session.world().malfunction() {
                return Err(Refusal::Broken(why));
            }
        }
        Ok(())
    }

    fn violations(&self) -> Vec<Violation> {
        let here = self
            .session
            .iter()
            .flat_map(|it| it.world().checkers.violations());
        self.violations.iter().chain(here).cloned().collect()
    }

    fn unchecked(&self) -> Vec<&'static str> {
        let session = self.session.as_ref();
        session.map_or_else(invariants, |it| it.world().checkers.unchecked().to_vec())
    }

    fn fault(&mut self, fault: &str) -> Result<(), Refusal> {
        let fault = self
            .session()?
            .parse_fault(fault)
            .map_err(Refusal::Broken)?;
        let injection = self.session()?.inject(&fault).map_err(refusal)?;
        injection.misses().map(Refusal::Broken).map_or(Ok(()), Err)
    }

    fn act(&mut self, action: &str) -> Result<(), Refusal> {
        let action = self.action(action)?;
        self.session()?.act_once_heard(&action).map_err(refusal)?;
        Ok(())
    }

    fn answer(&mut self, action: &str) -> Result<PlainReply, Refusal> {
        let action = self.action(action)?;
        self.session()?.answered(&action).map_err(refusal)
    }

    fn property(
        &mut self,
        through: Option<&str>,
        of: &Of,
        name: &str,
    ) -> Result<PlainReply, Refusal> {
        let session = self.session()?;
        session.property(through, of, name).map_err(refusal)
    }

    fn control(&mut self, of: &Of, code: u32, input: &[u8]) -> Result<PlainReply, Refusal> {
        let session = self.session()?;
        session.control(of, code, input.to_vec()).map_err(refusal)
    }

    fn objects(&mut self, through: &str) -> Result<PlainReply, Refusal> {
        self.session()?.objects(through).map_err(refusal)
    }

    fn run_command(&mut self, node: &str, command: &str) -> Result<Option<i32>, Refusal> {
        self.session()?.run_command(node, command).map_err(refusal)
    }

    fn database(&mut self, node: &str) -> Result<Database, Refusal> {
        let shown = self.session()?.database(node);
        shown.ok_or_else(|| Refusal::Broken(format!("{node} shows no cluster database")))
    }

    fn resolve(&mut self, name: &str) -> Result<Vec<String>, Refusal> {
        Ok(self.session()?.world().outside.resolve(name))
    }

    fn account_of(&mut self, service: &str) -> Result<Option<String>, Refusal> {
        Ok(self
            .session()?
            .world()
            .outside
            .names()
            .account_with_service(service))
    }

    fn cluster_log(&mut self, node: &str) -> Result<Vec<String>, Refusal> {
        let world = self.session()?.world();
        let entries = world.log.entries();
        let start = world.wall_start();
        let logs = lab_report::cluster_log::of_all(&world.plan, entries, start);
        let log = logs.into_iter().find(|(name, _)| name == node);
        let (_, log) = log.ok_or_else(|| Refusal::Broken(format!("no node {node}")))?;
        Ok(log.lines().map(str::to_owned).collect())
    }

    fn own_disk(&mut self, node: &str, fails: bool) -> Result<(), Refusal> {
        self.session()?.set_own_disk(node, fails).map_err(refusal)
    }

    fn slow(&mut self, resource: &str, by: Duration) -> Result<(), Refusal> {
        let (session, id) = self.resource(resource)?;
        session.set_slow(id, by).map_err(unable)
    }

    fn refuse(&mut self, resource: &str, code: u32) -> Result<(), Refusal> {
        let (session, id) = self.resource(resource)?;
        session.set_refusing(id, code).map_err(unable)
    }

    fn lose(&mut self, resource: &str, what: Check) -> Result<(), Refusal> {
        let (session, id) = self.resource(resource)?;
        session.lose(id, what).map_err(unable)
    }

    fn health(&mut self, resource: &str, health: Health) -> Result<(), Refusal> {
        let (session, id) = self.resource(resource)?;
        let set = session.set_health(id, health.looks_alive, health.is_alive);
        set.map_err(unable)
    }

    fn elapsed(&mut self) -> Duration {
        let here = self
            .session
            .as_ref()
            .map(|it| since_start(it.world().now()));
        self.elapsed + here.unwrap_or_default()
    }

    fn lateness(&self) -> Duration {
        let session = self.session.as_ref();
        session.map_or(Duration::ZERO, |it| it.world().info.lateness)
    }

    fn overtime(&self, allowed: Range<Duration>) -> Result<Duration, Overrun> {
        let world = self.session.as_ref().ok_or(Overrun::Hopeless)?.world();
        let allowed = self.lab_time(allowed.start)..self.lab_time(allowed.end);
        Ok(trouble::overtime(world, allowed)?.since(world.now()))
    }

    fn excuse(&self, since: Duration, overrun: Overrun) -> Option<Excuse> {
        let world = self.session.as_ref()?.world();
        let period = self.lab_time(since)..world.now();
        trouble::excuse(world, &Miss::new(period, overrun))
    }

    fn observe(&mut self) -> &Observation {
        if let Some(session) = &self.session {
            observe(session.world(), &mut self.seen, &mut self.read);
        }
        &self.seen
    }

    fn wait(&mut self, bound: Duration, until: &mut dyn FnMut(&Observation) -> bool) -> bool {
        let Some(session) = &mut self.session else {
            return false;
        };
        let seen = &mut self.seen;
        let read = &mut self.read;
        session.run_until(bound, |session| {
            observe(session.world(), seen, read);
            until(seen)
        })
    }
}

fn unable(why: lab_backend::Unable) -> Refusal {
    Refusal::NotApplicable(why.to_string())
}

/// Converts a step error: an operation that the backend does not support is "not applicable".
fn refusal(why: Unfit) -> Refusal {
    match why {
        Unfit::Unable(unable) => Refusal::NotApplicable(unable.to_string()),
        other => Refusal::Broken(other.to_string()),
    }
}

/// Brings `seen` up to date with the backend. `read` is the number of log entries that are already
/// in `seen`.
fn observe(world: &dyn Backend, seen: &mut Observation, read: &mut usize) {
    let plan = &world.plan;
    seen.at = since_start(world.now());
    let before = std::mem::take(&mut seen.nodes);
    let node = |member: &lab_plan::Member| {
        let name = plan.names.of_node(member.id);
        let shown = node_seen(world, member.id, before.get(&name));
        (name, shown)
    };
    seen.nodes = plan.members.iter().map(node).collect();
    let authority = authority(world);
    seen.groups = plan
        .model
        .groups
        .keys()
        .filter(|group| **group != CORE_GROUP)
        .map(|group| {
            (
                plan.names.of_group(*group),
                group_seen(world, authority, *group),
            )
        })
        .collect();
    seen.witness = witness_seen(world, authority);
    let holder = |disk: &lab_plan::Disk| {
        let holder = world.holder(disk.id).map(|node| plan.names.of_node(node));
        (plan.names.of_disk(disk.id), holder)
    };
    seen.holders = plan.disks.iter().map(holder).collect();
    let entries = world.log.entries();
    for entry in entries.get(*read..).unwrap_or_default() {
        if let EntryKind::Notice(node, notice) = &entry.what {
            let at = since_start(entry.at);
            let node = plan.names.of_node(*node);
            super::calls::record(&mut seen.calls, plan, (at, &node), notice);
            seen.events.push(Event {
                at,
                node,
                notice: notice.clone(),
            });
        }
    }
    *read = entries.len();
    if let Some(all) = world.tap.as_ref().map(Tap::frames) {
        let frames = seen.frames.get_or_insert_default();
        let new = all.get(frames.len()..).unwrap_or_default();
        frames.extend(new.iter().map(|frame| frame_seen(world, frame)));
    }
}

fn frame_seen(world: &dyn Backend, frame: &FrameSeen) -> Frame {
    let name = |node| world.plan.names.of_node(node);
    Frame {
        at: since_start(frame.at),
        from: name(frame.from),
        to: name(frame.to),
        service: frame.service,
        word: frame.word.clone(),
        sequence: frame.sequence,
        view: frame.view,
        request: frame.request,
        after: frame.after,
        protection: frame.protection,
        is_named: frame.is_named,
        has_certificate: frame.has_certificate,
    }
}

fn since_start(at: Timestamp) -> Duration {
    at.since(Timestamp::ZERO)
}

fn names_of(world: &dyn Backend, nodes: NodeSet) -> BTreeSet<String> {
    nodes
        .iter()
        .map(|node| world.plan.names.of_node(node))
        .collect()
}

fn node_seen(world: &dyn Backend, id: NodeId, before: Option<&NodeSeen>) -> NodeSeen {
    let service = match world.run_state(id) {
        RunState::Off | RunState::Stopped => Service::Stopped,
        RunState::Running => Service::Running,
        RunState::Frozen => Service::Frozen,
    };
    let snapshot = world.snapshot(id).filter(|_| service != Service::Stopped);
    let model = world.plan.settings.model;
    // Ask only the simulator for GetNodeClusterState: live labs do not know it, and would scan
    // their process tables for nothing.
    let machine = world.info.is_simulated.then(|| world.inspect(id.into()));
    let cluster_state = machine.and_then(|it| it.cluster_state);
    NodeSeen {
        id,
        service,
        state: snapshot.map_or(NodeState::Down, |snapshot| snapshot.state),
        view: snapshot
            .and_then(|snapshot| snapshot.view)
            .map(|(_, members)| names_of(world, members))
            .unwrap_or_default(),
        votes: snapshot.and_then(|snapshot| {
            let tally = snapshot.tally?;
            // Until quorum is decided for a new view, an active member keeps its previous `held`:
            // if the decision goes against the member, its service stops anyway.
            let held = match snapshot.quorum {
                QuorumState::Held => true,
                QuorumState::Arbitrating => false,
                QuorumState::Absent if snapshot.state == NodeState::Joining => false,
                QuorumState::Absent => before.and_then(|it| it.votes).is_none_or(|it| it.held),
            };
            let have = tally.have;
            let needed = tally.needed;
            let total = tally.total;
            Some(Votes {
                model,
                have,
                needed,
                total,
                held,
            })
        }),
        tag: snapshot.map(|snapshot| snapshot.tag),
        cluster_state: cluster_state.map(|it| it.number()),
        log: snapshot.map_or_else(Vec::new, |snapshot| {
            let seen = |it: &lab_backend::EventRecord| (world.plan.names.of_node(it.node), it.id);
            snapshot
                .events
                .iter()
                .map(AsRef::as_ref)
                .map(seen)
                .collect()
        }),
        has_witness_hive: snapshot.is_some_and(|snapshot| snapshot.witness_hive),
        registry: world
            .registry(id)
            .into_iter()
            .flatten()
            .map(|(key, data)| (key.name, String::from_utf8_lossy(&data).into_owned()))
            .collect(),
    }
}

fn group_seen(
    world: &dyn Backend,
    authority: Option<&NodeSnapshot>,
    group: base::GroupId,
) -> GroupSeen {
    let plan = &world.plan;
    let owner = authority
        .and_then(|snapshot| snapshot.groups.get(&group))
        .map(|row| row.owner);
    let shown = owner.and_then(|owner| world.snapshot(owner));
    let members = plan
        .model
        .groups
        .get(&group)
        .map_or(&[][..], |known| &known.resources);
    let state_of = |resource: &ResourceId| {
        let state = shown.and_then(|snapshot| snapshot.running.get(resource));
        state.copied().unwrap_or(ResourceState::Offline)
    };
    let resources: BTreeMap<String, ResourceSeen> = members
        .iter()
        .map(|id| {
            let (_, name) = &plan.names.resources[usize::from(id.0)];
            let running_on = names_of(world, running_on(world, *id));
            (
                name.clone(),
                ResourceSeen {
                    id: *id,
                    state: state_of(id),
                    running_on,
                    // Only the simulator serves shares itself.
                    share_flags: world
                        .outside
                        .share_flags(*id)
                        .filter(|_| world.info.is_simulated),
                },
            )
        })
        .collect();
    let plugged = |network| {
        owner.is_some_and(|owner| world.networks.of(owner.into()).any(|it| it == network))
    };
    // Ignore addresses of other subnets, which are not meant to be online on this node.
    let here = members
        .iter()
        .filter(|id| !is_elsewhere(&plan.model, **id, plugged));
    GroupSeen {
        owner: owner.map(|owner| plan.names.of_node(owner)),
        state: base::GroupState::derive(here.map(state_of)),
        resources,
    }
}

fn witness_seen(world: &dyn Backend, authority: Option<&NodeSnapshot>) -> Option<WitnessSeen> {
    let plan = &world.plan;
    let resource = plan.witness_resource?;
    let owner = authority
        .and_then(|snapshot| snapshot.groups.get(&CORE_GROUP))
        .map(|row| row.owner);
    let shown = owner.and_then(|owner| world.snapshot(owner));
    let state = match shown.and_then(|snapshot| snapshot.running.get(&resource)) {
        Some(ResourceState::Online) => WitnessState::Online,
        Some(ResourceState::Failed) => WitnessState::Failed,
        _ => WitnessState::Offline,
    };
    let tag = world.witness_tag();
    Some(WitnessSeen {
        state,
        owner: owner.map(|owner| plan.names.of_node(owner)),
        tag,
    })
}
