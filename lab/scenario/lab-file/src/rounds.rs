//! Turns the rounds of a `drill`, and those that `swarm` picks at random, into steps. A drill tries
//! to make a user's server lose data; `swarm` runs many seeds with random faults.
//!
//! A round is a burst of writes, then faults, then the wait until the server serves again. Faults
//! heal by themselves, so a round works on any topology, even where the role cannot fail over.

use std::time::Duration;

use base::{GroupState, NodeState};

use crate::model::{
    Action, Backends, Claim, ClockStart, CrashStates, DrillCommand, DrillStep, Ending, Expectation,
    Fault, FaultKind, Group, GroupClaim, Lab, LunFault, LunRef, Mode, NodeClaim, NodeFault,
    Operation, Partition, ResourceFault, ResourceKind, Round, Selector, Sides, Step, StepKind,
    Timing,
};
use crate::position::Position;
use crate::span_text;

/// The base of the default recovery timeout; [`recovery_time`] adds four times the time to detect a
/// lost node. The base is long enough for a shared volume with a failed file system, which stays
/// failed until IsAlive notices; IsAlive runs once a minute.
const RECOVERY: Duration = Duration::from_secs(90);
/// The failover and quarantine threshold during a drill, high enough never to be reached.
const FAILURES_MAX: u32 = 100_000;
/// The delay before a cluster service that has ended is restarted.
const SERVICE_RESTART: Duration = Duration::from_secs(2);
/// The latency of a slow disk. If a server acknowledges a write before its flush completes, this is
/// long enough for the client to receive that acknowledgement while the flush is still pending.
const SLOW: Duration = Duration::from_millis(40);
/// The time for which a disk fails its writes, before the latency of the clients is added.
const ERRORS: Duration = Duration::from_millis(400);
/// The delay between the moment when the server begins to start after a crash and the second crash.
const INTO_START: Duration = Duration::from_millis(100);
/// How long the disk is slow at the end of a recording for crash states.
const SLOW_RECORDING: Duration = Duration::from_secs(2);

/// Builds the steps of rounds that test one role (a cluster group).
#[derive(Debug, Clone, Copy)]
pub struct Rounds<'a> {
    /// The lab of the role.
    pub lab: &'a Lab,
    /// The role under test. If `None`, faults hit the node that owns the cluster's core group.
    pub role: Option<&'a Group>,
    /// The machines of servers that are in no role. Faults hit the first.
    pub machines: &'a [String],
    /// The position in the lab file that all generated steps report.
    pub position: Position,
    /// The number of concurrent writes of each workload in a burst.
    pub clients: u32,
    /// The time limit for a recovery.
    pub within: Duration,
}

/// Returns the default of [`Rounds::within`], given the time to detect a lost node.
#[must_use]
pub fn recovery_time(detection: Duration) -> Duration {
    RECOVERY.saturating_add(detection.saturating_mul(4))
}

/// Raises the failover and quarantine thresholds and shortens the service restart delay. Otherwise
/// repeated faults would make the cluster give up, which tests nothing in the application.
pub fn lift_limits(lab: &mut Lab) {
    let cluster = &mut lab.cluster;
    cluster.properties.set("QuarantineThreshold", FAILURES_MAX);
    cluster.service_restart = Some(SERVICE_RESTART);
    for group in &mut cluster.groups {
        group.properties.set("FailoverThreshold", FAILURES_MAX);
    }
}

impl<'a> Rounds<'a> {
    /// Returns what the lab lacks for a round, if anything.
    #[must_use]
    pub fn lacks(&self, round: Round) -> Option<&'static str> {
        let members = match self.machines.len() {
            0 => self.lab.cluster.members.len(),
            count => count,
        };
        let owners = |it: &Group| it.owners.possible.as_ref().map_or(members, Vec::len);
        let movable = self.role.filter(|it| owners(it) > 1);
        let (has, what) = match round {
            Round::PowerOff | Round::AllPowerOff | Round::Freeze | Round::Stall => (true, ""),
            Round::KillService | Round::Move | Round::KillProgram | Round::SecondCrash
                if !self.machines.is_empty() =>
            {
                (
                    false,
                    "`role`; `nodes` takes power-off, all-power-off, partition, freeze and stall",
                )
            }
            Round::KillService => (true, ""),
            Round::Partition => (members > 1, "a second node"),
            Round::Move => (
                movable.is_some_and(|it| !it.locked),
                "a role that can be moved",
            ),
            // Once a killed program has used up its restarts, its role needs another node to fail
            // over to.
            Round::KillProgram => (
                movable.and(self.program()).is_some(),
                "a program with a second possible owner",
            ),
            Round::SecondCrash => (self.program().is_some(), "a program in the role"),
            Round::SlowDisk | Round::Preempt | Round::WriteErrors => (
                !self.disks().is_empty(),
                "a disk with `mount` on an array of the lab's own",
            ),
        };
        (!has).then_some(what)
    }

    /// Returns whether the role mounts disks whose writes can be recorded for crash states.
    pub(crate) fn has_crash_states(&self) -> bool {
        let mut disks = self.own_disks().peekable();
        disks.peek().is_some() && disks.all(|it| self.is_emulated(it)) && self.program().is_some()
    }

    /// Returns the steps of a round without its recovery. Clients write for the duration `writing`
    /// before each fault, and a fault of a node heals after the duration `lasts`.
    #[must_use]
    pub fn round(&self, round: Round, writing: Duration, lasts: Duration) -> Vec<Step> {
        let node = |fault, word| self.of_owner(fault, word, lasts);
        let burst = || self.burst(writing);
        let wait = || self.wait(lasts);
        let power_off = || node(NodeFault::PowerOff, "power-off");
        let faults = match round {
            Round::PowerOff => vec![power_off(), wait()],
            Round::AllPowerOff => vec![self.power_off_all(lasts), wait()],
            Round::Freeze | Round::Stall => vec![node(NodeFault::Pause, "freeze"), wait()],
            Round::Partition => vec![self.partition(lasts), wait()],
            Round::KillService => vec![self.kill_service(), wait()],
            Round::KillProgram => self.kill_program().into_iter().chain([wait()]).collect(),
            Round::Move => Vec::from_iter(self.relocate()),
            Round::SlowDisk => {
                let slow = self.slow_disks(writing * 2).into_iter();
                slow.chain([burst(), power_off(), wait()]).collect()
            }
            Round::Preempt => {
                let fault = LunFault::PreemptReservation {
                    by: Selector::Any(1),
                };
                let fault = self.of_disks(&fault, "preempt-reservation, by: any 1", None);
                fault.into_iter().chain([wait()]).collect()
            }
            // The errors begin between writes: amid one they may fail only its last flush, when the
            // data is on the disk already. Power off afterwards: a server that ignores a failed
            // flush loses the write only when its cache is lost.
            Round::WriteErrors => {
                let fault = LunFault::MediumError { blocks: None };
                let fault = self.of_disks(&fault, "medium-error", Some(ERRORS));
                let after = [self.burst(ERRORS * 2), power_off(), wait()];
                self.pause().into_iter().chain(fault).chain(after).collect()
            }
            Round::SecondCrash => {
                let start = self.await_start().into_iter();
                let second = [self.wait(INTO_START), power_off(), wait()];
                [power_off()]
                    .into_iter()
                    .chain(start)
                    .chain(second)
                    .collect()
            }
        };
        [burst()].into_iter().chain(faults).collect()
    }

    /// Appends the [recovery](Self::recovery) to the steps of a round.
    ///
    /// All its expectations share one time limit, which includes a move. Otherwise a slow server
    /// could recover unnoticed while an earlier step waits for the cluster.
    #[must_use]
    pub fn with_recovery<'r>(
        &self,
        mut round: Vec<Step>,
        roles: impl IntoIterator<Item = &'r Group>,
    ) -> Vec<Step> {
        let mut parts = Vec::from_iter(round.pop_if(|it| matches!(it.kind, StepKind::Do(..))));
        for mut part in self.recovery(roles) {
            if let StepKind::Expect(all) = &mut part.kind {
                all.iter_mut().for_each(|it| it.clock = ClockStart::Step);
            }
            parts.push(part);
        }
        round.push(self.step(String::new(), StepKind::Serial(parts)));
        round
    }

    /// Returns the steps that wait for all nodes, for these roles, and for a write of each client.
    #[must_use]
    pub fn recovery<'r>(&self, roles: impl IntoIterator<Item = &'r Group>) -> Vec<Step> {
        let all = Claim::Node {
            nodes: Selector::All,
            is: NodeClaim::State(NodeState::Up),
            at: None,
        };
        // Nodes must stay up for a second, because a node that resumes from a freeze takes a moment
        // to find that it has been removed from the cluster.
        let nodes = self.expect(
            "node: all, is: up, for: 1s",
            all,
            Some(Duration::from_secs(1)),
        );
        let online = |role: &Group| {
            let claim = Claim::Group(GroupClaim {
                groups: Selector::Name(role.name.clone()),
                is: Some(GroupState::Online),
                node: None,
                site: None,
                owners: None,
                failovers: None,
            });
            self.expect(&format!("role: {}, is: online", role.name), claim, None)
        };
        let roles = roles.into_iter().map(online);
        // The machines come first, because their time limit counts from the start of their step.
        self.await_machines()
            .into_iter()
            .chain((!self.lab.cluster.members.is_empty()).then_some(nodes))
            .chain(roles)
            .chain(self.await_write())
            .collect()
    }

    /// Returns the steps whose writes are recorded for crash states. The disk is slow at their end.
    /// That way, if the server acknowledges a write before flushing it, the client receives the
    /// acknowledgement before the flush completes.
    pub(crate) fn recording(
        &self,
        length: Duration,
        checkpoint: Option<DrillCommand>,
    ) -> Vec<Step> {
        let slow = SLOW_RECORDING.min(length / 2);
        let mut steps = vec![self.burst(length.saturating_sub(slow))];
        steps.extend(checkpoint.map(|it| {
            self.step(
                format!("the checkpoint `{}`", it.line),
                StepKind::Drill(DrillStep::Checkpoint(it)),
            )
        }));
        steps.extend(self.slow_disks(slow));
        steps.push(self.burst(slow));
        steps
    }

    /// Returns the steps that test crash states.
    #[must_use]
    pub fn crash_states(&self, states: CrashStates, check: Option<DrillCommand>) -> Vec<Step> {
        let role = self.name().to_owned();
        let within = self.within;
        let text = match &states {
            CrashStates::Saved(folder) => {
                format!("{role} recovers from the crash state {}", folder.display())
            }
            CrashStates::Drawn { count, .. } => {
                format!("{role} recovers from {count} crash states")
            }
        };
        let step = DrillStep::CrashStates {
            role,
            states,
            check,
            within,
        };
        [self.step(text, StepKind::Drill(step))]
            .into_iter()
            .chain(self.await_write())
            .collect()
    }

    /// Returns a step that lets time pass.
    #[must_use]
    pub fn wait(&self, time: Duration) -> Step {
        self.step(String::new(), StepKind::Run(time))
    }

    fn burst(&self, lasts: Duration) -> Step {
        let clients = self.clients;
        let text = format!(
            "{}, writing without a pause, up to {clients} at once",
            span_text(lasts)
        );
        match self.has_clients() {
            true => self.step(text, StepKind::Drill(DrillStep::Burst { clients, lasts })),
            false => self.wait(lasts),
        }
    }

    fn pause(&self) -> Option<Step> {
        let within = self.within;
        let text = "until the running writes have ended".to_owned();
        let step = self.step(text, StepKind::Drill(DrillStep::Pause { within }));
        self.has_clients().then_some(step)
    }

    fn await_write(&self) -> Option<Step> {
        let within = self.within;
        let text = format!("a write is acknowledged within {}", span_text(within));
        let step = self.step(text, StepKind::Drill(DrillStep::AwaitWrite { within }));
        self.has_clients().then_some(step)
    }

    fn await_start(&self) -> Option<Step> {
        let role = self.role?.name.clone();
        let within = self.within;
        let text = format!("a program of {role} starts within {}", span_text(within));
        Some(self.step(
            text,
            StepKind::Drill(DrillStep::AwaitStart { role, within }),
        ))
    }

    fn await_machines(&self) -> Option<Step> {
        let names = self.machines.to_vec();
        let within = self.within;
        let text = format!("{} healthy within {}", names.join(", "), span_text(within));
        (!names.is_empty()).then(|| {
            self.step(
                text,
                StepKind::Drill(DrillStep::AwaitMachines { names, within }),
            )
        })
    }

    fn power_off_all(&self, lasts: Duration) -> Step {
        let nodes = named(self.machines).unwrap_or(Selector::All);
        let fault = NodeFault::PowerOff;
        self.fault(
            &format!("node: {nodes}, do: power-off"),
            FaultKind::Node { nodes, fault },
            Some(lasts),
        )
    }

    fn of_owner(&self, fault: NodeFault, word: &str, lasts: Duration) -> Step {
        let nodes = self.owner();
        let keys = format!("node: {nodes}, do: {word}");
        self.fault(&keys, FaultKind::Node { nodes, fault }, Some(lasts))
    }

    fn kill_service(&self) -> Step {
        let nodes = self.owner();
        let fault = NodeFault::KillService;
        let keys = format!("node: {nodes}, do: kill-service");
        self.fault(&keys, FaultKind::Node { nodes, fault }, None)
    }

    fn partition(&self, lasts: Duration) -> Step {
        let others = self.lab.cluster.members.len().saturating_sub(1);
        let others = Selector::Any(u32::try_from(others).unwrap_or(u32::MAX));
        let others = self.machines.get(1..).and_then(named).unwrap_or(others);
        let keys = format!("partition: {{ between: [{}, {others}] }}", self.owner());
        let partition = Partition {
            sides: Sides::Between(vec![self.owner(), others]),
            networks: None,
        };
        self.fault(&keys, FaultKind::Partition(partition), Some(lasts))
    }

    fn kill_program(&self) -> Option<Step> {
        let group = self.name().to_owned();
        let resource = self.program()?.to_owned();
        let keys = format!("resource: {group}/{resource}, do: fail");
        let kind = FaultKind::Resource {
            group,
            resource,
            fault: ResourceFault::Fail,
        };
        Some(self.fault(&keys, kind, None))
    }

    fn relocate(&self) -> Option<Step> {
        let operation = Operation::move_group(self.role?.name.clone(), None);
        let kind = StepKind::Do(Action::Operation(operation), Ending::Succeeds);
        Some(self.step(format!("{{ do: move, role: {} }}", self.name()), kind))
    }

    fn slow_disks(&self, lasts: Duration) -> Vec<Step> {
        let word = format!("slow, latency: {}", span_text(SLOW));
        self.of_disks(&LunFault::Slow { latency: SLOW }, &word, Some(lasts))
    }

    fn of_disks(&self, fault: &LunFault, word: &str, lasts: Option<Duration>) -> Vec<Step> {
        let of_disk = |lun: &LunRef| {
            let keys = format!("lun: {lun}, do: {word}");
            let lun = lun.clone();
            let fault = fault.clone();
            self.fault(&keys, FaultKind::Lun { lun, fault }, lasts)
        };
        self.disks().into_iter().map(of_disk).collect()
    }

    fn fault(&self, keys: &str, kind: FaultKind, heal_after: Option<Duration>) -> Step {
        let lasts = heal_after.map(|it| format!(", for: {}", span_text(it)));
        let fault = Fault {
            position: self.position,
            outlasts_write: matches!(kind, FaultKind::Lun { .. }),
            kind,
            heal_after,
            may_miss: false,
            waits: true,
        };
        let text = format!("fault: {{ {keys}{} }}", lasts.unwrap_or_default());
        self.step(text, StepKind::Fault(fault))
    }

    fn expect(&self, keys: &str, claim: Claim, held_for: Option<Duration>) -> Step {
        let text = format!("{{ {keys}, within: {} }}", span_text(self.within));
        let expectation = Expectation {
            position: self.position,
            text: text.clone(),
            timing: Timing {
                within: Some(self.within),
                held_for,
                // A recovery ends the round's faults, so a drill need not wait beyond it.
                mode: Mode::Recovery,
                ..Timing::default()
            },
            clock: Default::default(),
            claim,
        };
        self.step(text, StepKind::Expect(vec![expectation]))
    }

    pub(crate) fn step(&self, text: String, kind: StepKind) -> Step {
        Step {
            name: None,
            position: self.position,
            text,
            explain: None,
            backends: Backends::All,
            by: None,
            kind,
        }
    }

    fn has_clients(&self) -> bool {
        self.lab.workloads.iter().any(|it| it.commands.is_some())
    }

    fn name(&self) -> &'a str {
        self.role.map_or("", |it| &it.name)
    }

    /// Returns the machine that faults hit.
    pub(crate) fn owner(&self) -> Selector {
        let of_role = |it: &Group| Selector::OwnerOf(it.name.clone());
        let machine = self.machines.first().cloned().map(Selector::Name);
        self.role
            .map(of_role)
            .or(machine)
            .unwrap_or(Selector::Coordinator)
    }

    /// Returns the name of the role's first resource that runs a program of the user's.
    pub(crate) fn program(&self) -> Option<&'a str> {
        let mut resources = self.role?.resources.iter();
        let program = resources.find(|it| self.lab.runs_program(it));
        program.map(|it| it.name.as_str())
    }

    fn own_disks(&self) -> impl Iterator<Item = &'a LunRef> {
        let resources = self.role.into_iter().flat_map(|it| &it.resources);
        resources.filter_map(|it| match (&it.kind, &it.mount) {
            (ResourceKind::PhysicalDisk { lun }, Some(_)) => Some(lun),
            _ => None,
        })
    }

    /// Returns the disks that faults hit: those that the role mounts, or else the shared volumes.
    fn disks(&self) -> Vec<&'a LunRef> {
        let all = self.lab.cluster.groups.iter().flat_map(|it| &it.resources);
        let shared = all.filter_map(|it| match (&it.kind, &it.mount) {
            (ResourceKind::ClusterSharedVolume { lun }, Some(_)) => Some(lun),
            _ => None,
        });
        let has_own = self.own_disks().next().is_some();
        let disks = self.own_disks().chain(shared.filter(|_| !has_own));
        disks.filter(|it| self.is_emulated(it)).collect()
    }

    fn is_emulated(&self, lun: &LunRef) -> bool {
        let mut arrays = self.lab.storage.iter();
        arrays.any(|it| it.name == lun.array && it.external.is_none())
    }
}

fn named(machines: &[String]) -> Option<Selector> {
    (!machines.is_empty())
        .then(|| Selector::List(machines.iter().cloned().map(Selector::Name).collect()))
}
