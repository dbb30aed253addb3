//! The simulated resource hosts of a node: processes that run resources and answer calls of their
//! entry points (Online, IsAlive and so on).
//!
//! Each answer takes a time that suits its resource type; these times are the model's own. Faults
//! are scripts that override the behaviour of entry points.

mod checks;
mod naming;
mod online;
mod plug_in;
mod registry;
mod saving;
mod stall;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::{CallId, DiskId, EntryName, HeldCalls, HostId, NodeId, NodeSet, ResourceId, Rng, code};
use lab_environment::names::Clocks;
use lab_environment::net::Networks;
use lab_environment::outside::Outside;
use lab_environment::script::Scripts;
use lab_file::model::AssumedTimes;
use lab_plan::Machine;
use stall::Stalled;
use top::rcm::{EntryPoint, EntryResult, HostCommand, HostReport, ResourceSpec};
use top::restype::{Check, CheckpointKey};

const CONTROL_TIME: Duration = Duration::from_millis(1);

/// The delay before Online retries a resource that is still starting.
const START_RETRY: Duration = Duration::from_millis(200);

/// A delayed action of a host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Later {
    /// Send a report to the node.
    Report(HostReport),
    /// Finish bringing a resource online. `call` is `None` if Online has already returned pending.
    Finish {
        resource: ResourceId,
        attempt: u64,
        call: Option<CallId>,
    },
    /// Go on saving or restoring a guest.
    Transfer(saving::Transfer),
    /// Register a network name again, unless the name has gone offline meanwhile.
    Register { resource: ResourceId, attempt: u64 },
}

/// The parts of the world that hosts can access.
pub(crate) struct Surroundings<'a> {
    pub(crate) outside: &'a mut Outside,
    pub(crate) networks: &'a Networks,
    pub(crate) scripts: &'a Scripts,
    pub(crate) times: AssumedTimes,
    /// The node's machine.
    pub(crate) machine: &'a Machine,
    /// The machines that respond on the network.
    pub(crate) awake: NodeSet,
    /// The current readings of the node's clock and of the Active Directory domain's clock.
    pub(crate) clocks: Clocks,
    /// Whether the first file in a folder of a clustered disk can be read.
    pub(crate) first_file_opens: &'a dyn Fn(DiskId, &str) -> bool,
    pub(crate) rng: &'a mut Rng,
}

#[derive(Clone, Debug)]
struct Instance {
    spec: ResourceSpec,
    runs: bool,
    /// The service behind the resource has stopped working; a restart repairs it.
    broken: bool,
    /// The health checks that fail because the object that they probe is gone; a restart clears
    /// them.
    lost: BTreeSet<Check>,
    /// The resource's entry points do not return, until its host process ends.
    hung: bool,
    attempt: u64,
    checks: u64,
    /// The checkpointed registry keys that are watched for changes while the resource is online.
    watched: Vec<CheckpointKey>,
}

#[derive(Clone, Debug, Default)]
struct Host {
    instances: BTreeMap<ResourceId, Instance>,
    /// The calls that hang because of a script.
    stalled: BTreeMap<ResourceId, HeldCalls<Stalled>>,
}

/// The resource hosts of one node.
#[derive(Clone, Debug)]
pub(crate) struct Hosts {
    node: NodeId,
    hosts: BTreeMap<HostId, Host>,
    /// The machine's registry and key containers; they outlive every process.
    registry: BTreeMap<CheckpointKey, Vec<u8>>,
    /// The number of Online calls so far. It gives each call a unique id (its `attempt`), so that a
    /// restarted host ignores the completion of an earlier call.
    attempts: u64,
}

/// The actions that follow from a command, each with its delay.
type Steps = Vec<(Duration, Later)>;

impl Hosts {
    /// Creates the hosts of a node, with no process running.
    #[must_use]
    pub(crate) fn new(node: NodeId) -> Self {
        Self {
            node,
            hosts: BTreeMap::new(),
            registry: BTreeMap::new(),
            attempts: 0,
        }
    }

    fn instances_of(&mut self, resource: ResourceId) -> impl Iterator<Item = &mut Instance> {
        let hosts = self.hosts.values_mut();
        hosts.filter_map(move |host| host.instances.get_mut(&resource))
    }

    /// Breaks a resource where it runs, until it is started again.
    pub(crate) fn break_once(&mut self, resource: ResourceId) {
        for instance in self.instances_of(resource) {
            instance.broken = true;
        }
    }

    /// Makes the entry points of a resource hang where it runs, until its host ends.
    pub(crate) fn hang_once(&mut self, resource: ResourceId) {
        for instance in self.instances_of(resource) {
            instance.hung = true;
        }
    }

    pub(crate) fn has_opened(&self, resource: ResourceId) -> bool {
        let mut hosts = self.hosts.values();
        hosts.any(|it| it.instances.contains_key(&resource))
    }

    /// Returns whether a resource that runs here is broken.
    #[must_use]
    pub(crate) fn is_broken(&self, resource: ResourceId, scripts: &Scripts) -> bool {
        let broken = |it: &Instance| it.runs && it.broken;
        let broken = |host: &Host| host.instances.get(&resource).is_some_and(broken);
        scripts.is_broken(resource, self.node) || self.hosts.values().any(broken)
    }

    /// Ends all host processes and their resources; virtual machines keep running.
    pub(crate) fn end_all(&mut self, outside: &mut Outside) {
        for host in std::mem::take(&mut self.hosts).into_values() {
            self.end(host, outside);
        }
    }

    /// Iterates over the ids of the running hosts.
    pub(crate) fn ids(&self) -> impl Iterator<Item = HostId> + '_ {
        self.hosts.keys().copied()
    }

    /// Kills one host process and its resources; virtual machines keep running.
    pub(crate) fn die(&mut self, id: HostId, around: &mut Surroundings<'_>) -> Steps {
        self.exit(id, around.outside)
    }

    /// Carries out a command.
    pub(crate) fn command(
        &mut self,
        id: HostId,
        command: HostCommand,
        around: &mut Surroundings<'_>,
    ) -> Steps {
        match command {
            HostCommand::Start => {
                self.hosts.entry(id).or_default();
                let after = millis(around.rng.between(5, 20));
                vec![(after, Later::Report(HostReport::Started))]
            }
            HostCommand::Kill => self.exit(id, around.outside),
            HostCommand::VirtualServer(server) => self.virtual_server(id, &server),
            // The simulator runs no DLLs, so no request awaits this reply.
            HostCommand::DllReply { .. } => Steps::default(),
            HostCommand::Restore {
                resource,
                checkpoints,
            } => self.restore(id, resource, checkpoints, around.scripts),
            HostCommand::Call {
                call,
                resource,
                entry,
            } => self.call(id, call, resource, entry, around),
        }
    }

    /// Completes an Online call, unless it was cancelled meanwhile.
    pub(crate) fn finish(
        &mut self,
        id: HostId,
        resource: ResourceId,
        attempt: u64,
        call: Option<CallId>,
        around: &mut Surroundings<'_>,
    ) -> Steps {
        let node = self.node;
        let Some(instance) = self.instance(id, resource) else {
            return Vec::new();
        };
        if instance.attempt != attempt {
            // A Terminate call has overtaken this Online call, which must still return.
            let result = failure(code::RESOURCE_NOT_FOUND);
            let steps = call.map(|call| returned(call, resource, Duration::ZERO, result));
            return steps.unwrap_or_default();
        }
        let script = around.scripts.of(resource, node, EntryName::Online);
        if instance.hung || script.hung {
            self.stall(id, resource, Stalled::Finish(attempt, call));
            return Vec::new();
        }
        if script.crashing {
            return self.exit(id, around.outside);
        }
        let parameters = &instance.spec.parameters;
        let acquired = if let Some(code) = script.refusal {
            Err(code)
        } else if around.outside.is_crowded(node, resource) {
            Err(code::NO_SYSTEM_RESOURCES)
        } else if around.machine.lacks_service(parameters) {
            Err(code::SERVICE_DOES_NOT_EXIST)
        } else {
            let networks = around.networks;
            let awake = around.awake;
            let outside = &mut *around.outside;
            outside.acquire(node, resource, parameters, networks, awake, around.clocks)
        };
        if acquired == Err(code::IO_PENDING) {
            return still_starting(resource, attempt, call);
        }
        instance.runs = acquired.is_ok();
        if instance.runs {
            // A program exits if the share that it needs is missing.
            instance.broken = !around.outside.run_program(&instance.spec.parameters);
        }
        let result = match acquired {
            Ok(()) => EntryResult::Success,
            Err(code) => EntryResult::Failure { code },
        };
        let report = match call {
            Some(call) => HostReport::Returned {
                call,
                resource,
                result,
            },
            None => HostReport::Status {
                resource,
                result: Some(result),
            },
        };
        let mut steps = vec![(Duration::ZERO, Later::Report(report))];
        steps.extend(naming::registered(resource, instance, around.outside));
        steps
    }

    fn call(
        &mut self,
        id: HostId,
        call: CallId,
        resource: ResourceId,
        entry: EntryPoint,
        around: &mut Surroundings<'_>,
    ) -> Steps {
        if self.hangs(id, resource, entry.name(), around.scripts) {
            self.stall(id, resource, Stalled::Call(call, entry));
            return Vec::new();
        }
        let Some(host) = self.hosts.get_mut(&id) else {
            return Vec::new();
        };
        if let Some(stalled) = host.stalled.get_mut(&resource) {
            stalled.pass(entry.name());
        }
        let script = around.scripts.of(resource, self.node, entry.name());
        let slowness = script.slow;
        let returned = |after: Duration, result| returned(call, resource, after + slowness, result);
        if let (EntryPoint::Offline, Some(code)) = (&entry, script.refusal) {
            return returned(millis(1), failure(code));
        }
        if entry == EntryPoint::Offline
            && let Some(steps) = self.begin_save(id, call, resource, slowness, around)
        {
            return steps;
        }
        match entry {
            EntryPoint::Open(spec) => {
                self.open(id, resource, spec);
                returned(millis(1), EntryResult::Success)
            }
            EntryPoint::Online(spec) => self.online(id, call, resource, spec, slowness, around),
            EntryPoint::Offline | EntryPoint::Terminate => {
                let graceful = entry == EntryPoint::Offline;
                let result = self.take_down(id, resource, graceful, around);
                let mut steps = self.last_saves(id, resource);
                steps.extend(returned(millis(if graceful { 30 } else { 5 }), result));
                steps
            }
            EntryPoint::LooksAlive | EntryPoint::IsAlive => {
                let thorough = entry == EntryPoint::IsAlive;
                let (mut steps, result) = self.run_health_check(id, resource, thorough, around);
                steps.extend(returned(millis(if thorough { 10 } else { 1 }), result));
                steps
            }
            EntryPoint::Close => {
                self.stop(id, resource, around);
                if let Some(host) = self.hosts.get_mut(&id) {
                    host.instances.remove(&resource);
                }
                returned(millis(1), EntryResult::Success)
            }
            EntryPoint::Arbitrate | EntryPoint::Release => {
                returned(millis(1), failure(code::NOT_QUORUM_CLASS))
            }
            EntryPoint::ResourceControl { code, input } => {
                let asked = (code, input.as_slice());
                let (result, mut steps) = self.control(id, resource, asked, around);
                steps.extend(match result {
                    Ok(output) => controlled(call, resource, output, slowness),
                    Err(code) => returned(CONTROL_TIME, failure(code)),
                });
                steps
            }
            EntryPoint::ResourceTypeControl { .. } => {
                returned(millis(1), failure(code::INVALID_FUNCTION))
            }
        }
    }

    fn open(&mut self, id: HostId, resource: ResourceId, spec: ResourceSpec) {
        let instance = Instance {
            spec,
            runs: false,
            broken: false,
            lost: BTreeSet::new(),
            hung: false,
            attempt: 0,
            checks: 0,
            watched: Vec::new(),
        };
        if let Some(host) = self.hosts.get_mut(&id) {
            host.instances.insert(resource, instance);
        }
    }

    /// Runs Offline if `graceful` is set, or else Terminate.
    fn take_down(
        &mut self,
        id: HostId,
        resource: ResourceId,
        graceful: bool,
        around: &mut Surroundings<'_>,
    ) -> EntryResult {
        if graceful {
            around.outside.products_mut().prepare_offline(resource);
        }
        match self.stop(id, resource, around) {
            true => EntryResult::Success,
            false => failure(code::RESOURCE_NOT_FOUND),
        }
    }

    fn stop(&mut self, id: HostId, resource: ResourceId, around: &mut Surroundings<'_>) -> bool {
        let node = self.node;
        let Some(instance) = self.instance(id, resource) else {
            return false;
        };
        instance.attempt = 0;
        let left_over = instance.spec.parameters.kind().is_machine();
        if std::mem::take(&mut instance.runs) || left_over {
            let parameters = &instance.spec.parameters;
            around
                .outside
                .retire(node, resource, parameters, around.networks, around.clocks);
        }
        true
    }

    fn exit(&mut self, id: HostId, outside: &mut Outside) -> Steps {
        match self.hosts.remove(&id) {
            Some(host) => self.end(host, outside),
            None => return Vec::new(),
        }
        vec![(millis(5), Later::Report(HostReport::Exited))]
    }

    fn end(&self, host: Host, outside: &mut Outside) {
        for (resource, instance) in host.instances {
            let goes_on = instance.spec.parameters.kind().is_machine();
            if goes_on {
                outside
                    .products_mut()
                    .set_saving(self.node, resource, false);
            } else if instance.runs {
                outside.release(self.node, resource, &instance.spec.parameters);
            }
        }
    }

    fn instance(&mut self, id: HostId, resource: ResourceId) -> Option<&mut Instance> {
        self.hosts.get_mut(&id)?.instances.get_mut(&resource)
    }
}

fn returned(call: CallId, resource: ResourceId, after: Duration, result: EntryResult) -> Steps {
    let report = HostReport::Returned {
        call,
        resource,
        result,
    };
    vec![(after, Later::Report(report))]
}

/// Returns the steps that report an Online call as pending and retry it.
fn still_starting(resource: ResourceId, attempt: u64, call: Option<CallId>) -> Steps {
    let pending = |call| returned(call, resource, Duration::ZERO, EntryResult::Pending);
    let mut steps = call.map(pending).unwrap_or_default();
    let again = Later::Finish {
        resource,
        attempt,
        call: None,
    };
    steps.push((START_RETRY, again));
    steps
}

/// Returns the step that reports the output of a control code.
fn controlled(call: CallId, resource: ResourceId, output: Vec<u8>, slowness: Duration) -> Steps {
    let report = HostReport::Controlled {
        call,
        resource,
        output,
    };
    vec![(CONTROL_TIME + slowness, Later::Report(report))]
}

fn failure(code: u32) -> EntryResult {
    EntryResult::Failure { code }
}

fn millis(count: u64) -> Duration {
    Duration::from_millis(count)
}
