//! The lab's side of its connections with resource hosts, the processes that run a node's
//! resources.
//!
//! A host has one connection over which it gets the faults that are injected into resources, and
//! one for each resource that it has opened. The first message says which kind a connection is.
//! Over the second kind the lab learns what the resource *serves*: what it provides to clients
//! while online, such as an address or a name. That ends with the connection, unless the resource
//! is a virtual machine.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::thread;
use std::time::Duration;

use base::{EntryName, NodeId, ResourceId, Timestamp, code};
use lab_backend::LabState;
use lab_environment::names::Clocks;
use lab_environment::outside::Outside;
use lab_plan::Plan;
use rhs::frames;
use rhs::outside::{FromLab, ToLab};
use runtime::Clock;
use top::rcm::ResourceParameters;

use super::checkers::Checks;
use super::history::Instance;
use super::input::{ConnectionId, Input};

/// The longest delay that a fault script may add to a call; it is as good as a hang.
const SLOW_MAX: Duration = Duration::from_secs(3_600);

/// The connections of all resource hosts.
#[derive(Debug, Default)]
pub(super) struct Hosts {
    pub(super) connections: BTreeMap<ConnectionId, Connection>,
}

/// One connection of a resource host.
#[derive(Debug)]
pub(super) struct Connection {
    stream: UnixStream,
    peer: Peer,
}

#[derive(Debug)]
enum Peer {
    /// It has sent no message yet.
    Unknown,
    /// A resource host on this node.
    Host(NodeId),
    Resource(OpenResource),
}

/// A resource that a host has opened.
#[derive(Debug)]
pub(super) struct OpenResource {
    pub(super) instance: Instance,
    /// The parameters with which it is serving, if it is.
    pub(super) serves: Option<ResourceParameters>,
    /// A token whose drop cancels its background requests to Active Directory and DNS.
    pub(super) exists: Arc<()>,
    /// Whether a fault has broken it, and it has not been released or started since.
    is_broken: bool,
}

impl Hosts {
    pub(super) fn connect(&mut self, id: ConnectionId, stream: UnixStream) {
        let peer = Peer::Unknown;
        self.connections.insert(id, Connection { stream, peer });
    }

    /// Returns the resource behind a connection.
    pub(super) fn resource(&self, id: ConnectionId) -> Option<&OpenResource> {
        self.connections.get(&id)?.resource()
    }

    /// Iterates over the connection ids of a node's resource hosts that have not ended.
    pub(super) fn of_node(&self, node: NodeId) -> impl Iterator<Item = u64> {
        let all = self.connections.iter();
        let hosts = all.filter(move |(_, it)| it.host() == Some(node) && !it.is_closed());
        hosts.map(|(id, _)| id.0)
    }

    /// Returns whether a host that has not ended has opened a resource.
    pub(super) fn is_open(&self, resource: ResourceId) -> bool {
        let mut all = self.connections.values();
        all.any(|it| it.is_of(resource) && !it.is_closed())
    }

    /// Returns whether [`Self::break_resource`] still holds for a resource on a node.
    pub(super) fn is_broken(&self, instance: Instance) -> bool {
        let mut open = self.connections.values().filter_map(Connection::resource);
        open.any(|it| it.is_broken && it.instance == instance)
    }

    /// Breaks a resource where it runs, until it is restarted.
    pub(super) fn break_resource(&mut self, resource: ResourceId) {
        let open = self
            .connections
            .values_mut()
            .filter_map(Connection::resource_mut);
        for open in open.filter(|it| it.instance.resource == resource) {
            open.is_broken = true;
        }
        self.tell_all(&FromLab::Break(resource));
    }

    /// Sends a message to the hosts of one node.
    pub(super) fn tell(&self, node: NodeId, message: &FromLab) {
        let hosts = self
            .connections
            .values()
            .filter(|it| it.host() == Some(node));
        hosts.for_each(|it| it.say(message));
    }

    pub(super) fn tell_all(&self, message: &FromLab) {
        let hosts = self.connections.values().filter(|it| it.host().is_some());
        hosts.for_each(|it| it.say(message));
    }

    /// Removes a connection, and releases what its resource served.
    pub(super) fn close(
        &mut self,
        id: ConnectionId,
        at: Timestamp,
        state: &mut LabState,
        checks: &mut Checks,
    ) {
        if let Some(connection) = self.connections.remove(&id)
            && let Some(open) = connection.resource()
            && let Some(served) = open.serves.as_ref().filter(|it| !it.kind().is_machine())
        {
            stop_serving(open.instance, served, at, state, checks);
        }
    }

    /// Closes the connections that are gone, without waiting for their reading threads to report
    /// them.
    pub(super) fn close_all(
        &mut self,
        is_gone: impl Fn(&Connection) -> bool,
        at: Timestamp,
        state: &mut LabState,
        checks: &mut Checks,
    ) {
        let gone = self.connections.iter().filter(|(_, it)| is_gone(it));
        for id in Vec::from_iter(gone.map(|(id, _)| *id)) {
            self.close(id, at, state, checks);
        }
    }
}

impl Connection {
    /// Handles a message that says who the peer is; returns false for any other message.
    pub(super) fn identify(&mut self, message: &ToLab, state: &LabState, clock: Clock) -> bool {
        match *message {
            ToLab::Host { node, .. } => {
                self.peer = Peer::Host(node);
                for resource in state.scripts.resources() {
                    self.say(&script_of(resource, node, state, clock));
                }
                self.say(&FromLab::Answer(0));
            }
            ToLab::Resource { node, resource } => {
                self.peer = Peer::Resource(OpenResource {
                    instance: Instance { node, resource },
                    serves: None,
                    exists: Arc::default(),
                    is_broken: false,
                });
            }
            _ => return false,
        }
        true
    }

    pub(super) fn say(&self, message: &FromLab) {
        // A failed write is ignored, because the reading thread reports the closed connection.
        let _gone = frames::write(&mut &self.stream, message);
    }

    /// Returns whether the other end is closed, as it is once its process has ended.
    pub(super) fn is_closed(&self) -> bool {
        (&self.stream).write(&[]).is_err()
    }

    pub(super) fn is_of(&self, resource: ResourceId) -> bool {
        self.resource()
            .is_some_and(|it| it.instance.resource == resource)
    }

    pub(super) fn node(&self) -> Option<NodeId> {
        self.host().or(self.resource().map(|it| it.instance.node))
    }

    pub(super) fn resource_mut(&mut self) -> Option<&mut OpenResource> {
        match &mut self.peer {
            Peer::Resource(open) => Some(open),
            _ => None,
        }
    }

    fn resource(&self) -> Option<&OpenResource> {
        match &self.peer {
            Peer::Resource(open) => Some(open),
            _ => None,
        }
    }

    fn host(&self) -> Option<NodeId> {
        match self.peer {
            Peer::Host(node) => Some(node),
            _ => None,
        }
    }
}

impl OpenResource {
    /// Applies a request to the lab's model of the outside; an error is a Windows error code.
    pub(super) fn serve(
        &mut self,
        request: ToLab,
        state: &mut LabState,
        clocks: Clocks,
    ) -> Result<FromLab, u32> {
        let Instance { node, resource } = self.instance;
        let awake = state.awake();
        let LabState {
            outside,
            networks,
            plan,
            ..
        } = state;
        match request {
            ToLab::Acquire(parameters) => {
                self.is_broken = false;
                if outside.is_crowded(node, resource) {
                    return Err(code::NO_SYSTEM_RESOURCES);
                }
                outside.acquire(node, resource, &parameters, networks, awake, clocks)?;
                self.serves = Some(parameters);
            }
            ToLab::Release => {
                self.is_broken = false;
                // A virtual machine may be left over from an earlier host.
                if let Some(parameters) = self.serves.take().or(virtual_machine(plan, resource)) {
                    outside.retire(node, resource, &parameters, networks, clocks);
                }
            }
            ToLab::Works => {
                let parameters = self.serves.as_ref().ok_or(code::RESOURCE_FAILED)?;
                outside.examine(node, resource, parameters, networks, clocks);
                if !outside.works(node, resource, parameters, networks) {
                    return Err(Outside::failure(parameters));
                }
            }
            ToLab::Control {
                code,
                input,
                parameters,
            } => {
                let asked = (code, input.as_slice());
                let parameters = self.serves.as_ref().unwrap_or(&parameters);
                let output = outside.control(node, resource, parameters, asked, networks, clocks);
                return output.map(FromLab::Controlled);
            }
            ToLab::Host { .. }
            | ToLab::Resource { .. }
            | ToLab::Failed(_)
            | ToLab::Logon { .. } => {
                return Err(code::RESOURCE_FAILED);
            }
        }
        Ok(FromLab::Answer(0))
    }
}

pub(super) fn stop_serving(
    instance: Instance,
    served: &ResourceParameters,
    at: Timestamp,
    state: &mut LabState,
    checks: &mut Checks,
) {
    state
        .outside
        .release(instance.node, instance.resource, served);
    checks.record_serving(at, instance, None, state);
    count_change(state);
}

/// Stops the virtual machines on a node that has lost power. They need this separate step because
/// they survive the end of the node's resource hosts.
pub(super) fn stop_guests(node: NodeId, clock: Clock, state: &mut LabState, checks: &mut Checks) {
    let here = state.outside.running().filter(|(_, on)| on.contains(node));
    let guests = here.filter_map(|(id, _)| Some((id, virtual_machine(&state.plan, id)?)));
    for (resource, served) in Vec::from_iter(guests) {
        stop_serving(
            Instance { node, resource },
            &served,
            clock.mono(),
            state,
            checks,
        );
    }
}

/// Counts a change of the lab if a resource has begun or ceased to run since the last call.
pub(super) fn count_change(state: &mut LabState) {
    state.changes += u64::from(!state.outside.take_changes().is_empty());
}

/// Returns the message with a resource's fault script, which tells a host on this node how each
/// entry point of the resource is to misbehave.
pub(super) fn script_of(
    resource: ResourceId,
    node: NodeId,
    state: &LabState,
    clock: Clock,
) -> FromLab {
    let of_entry = |entry| {
        let mut script = state.scripts.of(resource, node, entry);
        script.slow = clock.real(script.slow).min(SLOW_MAX);
        (entry, script)
    };
    let script = EntryName::ALL.map(of_entry).into();
    FromLab::Script { resource, script }
}

fn virtual_machine(plan: &Plan, resource: ResourceId) -> Option<ResourceParameters> {
    let settings = plan.model.resources.get(&resource)?;
    settings
        .kind()
        .is_machine()
        .then(|| settings.parameters.clone())
}

/// Listens for resource hosts. Each connection gets a thread that passes its messages to `inbox`.
pub(super) fn listen(path: &Path, clock: Clock, inbox: Sender<Input>) -> io::Result<()> {
    let listener = UnixListener::bind(path)?;
    thread::Builder::new()
        .name("outside".to_owned())
        .spawn(move || {
            let connections = listener.incoming().filter_map(control::accepted);
            for (number, stream) in (0..).zip(connections) {
                // If descriptors have run out, this connection closes and the next one is served.
                let _closed = spawn_reader(ConnectionId(number), stream, clock, inbox.clone());
            }
        })?;
    Ok(())
}

fn spawn_reader(
    id: ConnectionId,
    mut stream: UnixStream,
    clock: Clock,
    inbox: Sender<Input>,
) -> io::Result<()> {
    let answers = stream.try_clone()?;
    let closing = |_| io::Error::from(io::ErrorKind::BrokenPipe);
    inbox.send(Input::Connected(id, answers)).map_err(closing)?;
    thread::spawn(move || {
        while let Ok(Some(message)) = frames::read(&mut stream) {
            if inbox
                .send(Input::Outside(id, message, clock.mono()))
                .is_err()
            {
                return;
            }
        }
        let _closing = inbox.send(Input::Gone(id, clock.mono()));
    });
    Ok(())
}
