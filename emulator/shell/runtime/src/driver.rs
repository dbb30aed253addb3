//! The node's event loop: one task owns the node's state machine, feeds it events and passes its
//! effects to the ports, the modules that do the I/O.
//!
//! After every call into the node, the loop drains all effects, then sleeps until the node's
//! deadline or the next event.

use std::collections::BTreeMap;
use std::future;
use std::io;

use base::{HaltReason, NetworkId, NodeId, NodeSet, Notice, RequestId};
use bottom::netft::tunnel::is_tunnelled;
use node::{Effect, Event, Frame, Node, NodeSnapshot};
use rhs::family;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{mpsc, oneshot};
use tokio::time::sleep_until;
use top::api::{AdminReply, HangPolicy, HangRecovery};

use crate::between::{Interceptor, Nothing};
use crate::clock::Clock;
use crate::control::{self, Answer, Request};
use crate::database::Database;
use crate::disks::Disks;
use crate::fabric::{Port, ToFabric};
use crate::hosts::{Hosts, Starter};
use crate::incarnation;
use crate::logons::Logons;
use crate::mounts::Mounts;
use crate::options::{Options, ServerOptions};
use crate::server::ServerService;
use crate::telemetry::{RecordKind, Sent, Telemetry};
use crate::volumes::Message;

/// The maximum number of events received in one batch.
const BATCH: usize = 256;
/// The capacity of the inbox; senders wait when it is full.
const INBOX_MAX: usize = 4_096;

/// Folder of the node's own files, below that of its database.
const OWN_FILES: &str = "files";

/// An input to the event loop.
#[derive(Debug)]
pub(crate) enum Input {
    /// An event for the node.
    Event(Event),
    /// A datagram received on a network.
    Bytes(NetworkId, Vec<u8>),
    /// The machine sends a packet through its virtual adapter.
    Packet(Vec<u8>),
    /// A shared volume request or reply to deliver to a node, which may be this one.
    Volume(NodeId, Message),
    /// A request from the control socket, with the channel for its response.
    Asked(Request, oneshot::Sender<Answer>),
    /// The fabric (the lab's software switch) has ended, and with it all networks.
    FabricGone,
}

/// Runs a node until it halts.
///
/// # Errors
/// When the node's folder, the fabric or a socket is unavailable.
pub async fn run(options: Options) -> io::Result<HaltReason> {
    run_behind(options, Box::new(Nothing)).await
}

/// Runs a node like [`run`], with a hook that intercepts its effects and snapshots.
///
/// # Errors
/// As [`run`].
pub async fn run_behind(options: Options, between: Box<dyn Interceptor>) -> io::Result<HaltReason> {
    let mut stop = signal(SignalKind::terminate())?;
    family::adopt();
    // A supervisor can outlive its proxy, and then ends as a child of the node.
    let mut exits = signal(SignalKind::child())?;
    tokio::spawn(async move {
        while exits.recv().await.is_some() {
            let _reaped = tokio::task::spawn_blocking(family::bury_supervisors).await;
        }
    });
    let (sender, mut inbox) = mpsc::channel(INBOX_MAX);
    let mut driver = Driver::boot(options, between, sender).await?;
    let mut batch = Vec::with_capacity(BATCH);
    loop {
        driver.settle();
        if let Some(reason) = driver.halted {
            driver.end().await;
            return Ok(reason);
        }
        let due = match driver.held {
            Some(_) => driver.node.deadline_while_hung(),
            None => driver.node.deadline(),
        };
        let due = due.map(|at| driver.clock.instant(at));
        let sleep = async {
            match due {
                Some(due) => sleep_until(due).await,
                None => future::pending().await,
            }
        };
        tokio::select! {
            biased;
            _ = inbox.recv_many(&mut batch, BATCH) => {}
            _ = stop.recv() => batch.push(Input::Event(Event::Stop)),
            () = sleep => {}
        }
        for input in batch.drain(..) {
            driver.take(input)?;
        }
        driver.advance();
    }
}

struct Driver {
    me: NodeId,
    clock: Clock,
    node: Node,
    between: Box<dyn Interceptor>,
    effects: Vec<Effect>,
    fabric: Port,
    database: Database,
    disks: Disks,
    mounts: Mounts,
    hosts: Hosts,
    /// The server service, which runs as long as the node.
    _server: Option<ServerService>,
    telemetry: Telemetry,
    trace_frames: bool,
    // The environment marker by which the node's processes are found and killed.
    mark: String,
    // The administrators' requests that wait for a reply.
    asked: BTreeMap<RequestId, oneshot::Sender<Answer>>,
    // The snapshot that was last reported.
    shown: Option<NodeSnapshot>,
    /// The hang policy last sent to the network driver.
    hang_policy: Option<HangPolicy>,
    /// Whether the snapshot may have changed since it was last taken.
    touched: bool,
    halted: Option<HaltReason>,
    /// The events queued while the service hangs; `None` if it does not hang.
    held: Option<Vec<Event>>,
}

impl Driver {
    async fn boot(
        options: Options,
        between: Box<dyn Interceptor>,
        inbox: mpsc::Sender<Input>,
    ) -> io::Result<Self> {
        let me = options.config.me;
        let incarnation = incarnation::next(&options.folder)?;
        let mut entropy = [0; 32];
        getrandom::fill(&mut entropy).map_err(io::Error::other)?;
        let fabric = Port::connect(&options.fabric, me, inbox.clone()).await?;
        control::listen(&options.control, inbox.clone())?;
        let starter = Starter {
            node: me,
            command: options.rhs,
            working_directory: options.working_directory,
            outside: options.outside.clone(),
            server_service: options.server.as_ref().map(|it| it.socket.clone()),
            mark: options.mark.clone(),
        };
        let clock = Clock::since(options.epoch_nanos).at_speed(options.speed);
        let disks = Disks::open(me, clock, options.disks, inbox.clone());
        let mounts = Mounts::new(
            (me, incarnation),
            clock,
            options.mounts,
            disks.ways(),
            inbox.clone(),
        )?;
        let logons = options.outside.map(|lab| Logons::new(lab, me));
        let own_files = options.folder.join(OWN_FILES);
        let start =
            |server: &ServerOptions| ServerService::start(server, own_files, disks.ways(), logons);
        let server = options.server.as_ref().map(start).transpose()?;
        let node = Node::boot(options.config, incarnation, entropy, clock.now());
        tracing::info!(%incarnation, "the cluster service starts");
        fabric.send(ToFabric::Adapter(node.virtual_adapter()));
        Ok(Self {
            me,
            clock,
            node,
            between,
            effects: Vec::new(),
            fabric,
            database: Database::open(&options.folder, inbox.clone()),
            disks,
            mounts,
            _server: server,
            hosts: Hosts::new(starter, inbox),
            telemetry: Telemetry::new(),
            trace_frames: options.trace_frames,
            mark: options.mark,
            asked: BTreeMap::new(),
            shown: None,
            hang_policy: None,
            touched: true,
            halted: None,
            held: None,
        })
    }

    fn take(&mut self, input: Input) -> io::Result<()> {
        match input {
            Input::Event(event) => self.deliver(event),
            Input::Bytes(_, bytes) if is_tunnelled(&bytes) => {
                if let Some(packet) = self.node.untunnel(&bytes) {
                    self.fabric.send(ToFabric::Packet(packet.to_vec()));
                }
            }
            Input::Packet(packet) => {
                if let Some((network, to, bytes)) = self.node.tunnel(&packet) {
                    let to = NodeSet::one(to);
                    self.fabric.send(ToFabric::Send { network, to, bytes });
                }
            }
            Input::Volume(to, message) => self.redirect(to, message),
            Input::Bytes(_, bytes) if Message::is_in(&bytes) => {
                Message::read(&bytes)
                    .into_iter()
                    .for_each(|it| self.mounts.receive(it));
            }
            // The node counts and drops the datagrams that it cannot authenticate or decode.
            Input::Bytes(network, bytes) => {
                if let Some(event) = self.node.unseal(network, &bytes) {
                    self.deliver(event);
                }
            }
            Input::Asked(Request::Admin { request, command }, answer) => {
                let _request = tracing::info_span!("request", id = request.0).entered();
                tracing::debug!(?command, "received");
                self.asked.insert(request, answer);
                self.deliver(Event::Admin { request, command });
            }
            Input::Asked(Request::Disks(conditions), answer) => {
                self.disks.set_conditions(conditions);
                let _gone = answer.send(Answer::Done);
            }
            Input::Asked(Request::OwnDiskFails(fails), answer) => {
                self.database.set_failing(fails);
                let _gone = answer.send(Answer::Done);
            }
            Input::Asked(Request::Hang(hung), answer) => {
                self.set_hung(hung);
                let _gone = answer.send(Answer::Done);
            }
            Input::Asked(Request::Faults(scripts), answer) => {
                self.deliver(Event::Faults(scripts));
                let _gone = answer.send(Answer::Done);
            }
            Input::Asked(Request::Vacate, answer) => {
                self.deliver(Event::Vacate);
                let _gone = answer.send(Answer::Done);
            }
            Input::Asked(Request::EndHosts, answer) => {
                self.hosts.end_all();
                let _gone = answer.send(Answer::Done);
            }
            Input::Asked(Request::CountReports, answer) => {
                let _gone = answer.send(Answer::Reports(self.telemetry.count()));
            }
            Input::FabricGone => {
                self.mounts.abort_all();
                family::kill(family::NODE, &self.mark);
                return Err(io::Error::new(
                    io::ErrorKind::BrokenPipe,
                    "the lab's fabric has ended, and with it every network",
                ));
            }
        }
        Ok(())
    }

    fn redirect(&self, to: NodeId, message: Message) {
        if to == self.me {
            self.mounts.receive(message);
        } else if let Some(network) = self.node.best_route(to) {
            let to = NodeSet::one(to);
            let bytes = message.datagram();
            self.fabric.send(ToFabric::Send { network, to, bytes });
        }
    }

    fn set_hung(&mut self, hung: bool) {
        if hung {
            self.held.get_or_insert_default();
        } else {
            let held = self.held.take().unwrap_or_default();
            held.into_iter().for_each(|event| self.deliver(event));
        }
    }

    /// Handles or queues an event during a hang. Frames beyond the limit are dropped, as by a full
    /// socket. Other events need no limit: each answers a request of the node or the lab.
    fn hold(&mut self, event: Event) {
        let is_frame = matches!(event, Event::Frame { .. });
        if let Event::Frame {
            network,
            from,
            frame,
        } = &event
            && let Some(reply) =
                self.node
                    .answer_while_hung(self.clock.now().mono, *network, *from, frame)
        {
            self.send(*network, NodeSet::one(*from), &reply);
        } else if let Some(event) = self.node.handle_while_hung(self.clock.now(), event)
            && let Some(held) = self
                .held
                .as_mut()
                .filter(|it| !is_frame || it.len() < INBOX_MAX)
        {
            held.push(event);
        }
    }

    fn deliver(&mut self, event: Event) {
        if self.held.is_some() {
            return self.hold(event);
        }
        let heartbeat = matches!(
            event,
            Event::Frame {
                frame: Frame::Heartbeat(_),
                ..
            }
        );
        self.touched |= !heartbeat;
        if let Event::Disk {
            outcome: bottom::txlog::DiskOutcome::Failed,
            ..
        } = event
        {
            self.telemetry
                .record(self.clock.mono(), RecordKind::DiskRefused);
        }
        self.node.handle(self.clock.now(), event);
    }

    fn advance(&mut self) {
        match self.held {
            Some(_) => self.node.advance_while_hung(self.clock.now()),
            None => self.node.advance(self.clock.now()),
        }
    }

    /// Performs the node's pending effects, and reports its snapshot if that may have changed.
    fn settle(&mut self) {
        let mut effects = std::mem::take(&mut self.effects);
        self.node.swap_effects(&mut effects);
        for effect in effects.drain(..) {
            if self.halted.is_none()
                && let Some(effect) = self.between.effect(effect)
            {
                self.perform(effect);
            }
        }
        self.effects = effects;
        if std::mem::take(&mut self.touched) {
            self.report_snapshot();
        }
    }

    fn perform(&mut self, effect: Effect) {
        self.touched |= !matches!(effect, Effect::Send { .. });
        log(&effect);
        match effect {
            Effect::Send { network, to, frame } => self.send(network, to, &frame),
            Effect::Disk { io, request } => self.database.submit(io, request),
            Effect::Scsi { io, disk, command } => self.disks.submit(io, disk, Some(command)),
            Effect::ScsiReset { io, disk } => self.disks.submit(io, disk, None),
            Effect::FileSystem { disk, request } => self.mounts.submit(disk, request),
            Effect::Share { io, request } => self.fabric.send(ToFabric::Share { io, request }),
            Effect::Host { host, command } => self.hosts.command(host, command),
            Effect::Reply { request, reply } => self.reply(request, reply),
            Effect::Notice(notice) => self.record(notice),
            Effect::Halt(reason) => self.halted = Some(reason),
        }
    }

    fn send(&mut self, network: NetworkId, receivers: NodeSet, frame: &Frame) {
        let told = self.trace_frames && !matches!(frame, Frame::Heartbeat(_));
        for to in receivers.iter() {
            let Some(bytes) = self.node.seal(to, frame) else {
                continue;
            };
            if told {
                let sent = Sent {
                    network,
                    to,
                    frame: frame.clone(),
                    bytes: bytes.clone(),
                };
                let kind = RecordKind::Sent(Box::new(sent));
                self.telemetry.record(self.clock.mono(), kind);
            }
            let to = NodeSet::one(to);
            self.fabric.send(ToFabric::Send { network, to, bytes });
        }
    }

    fn reply(&mut self, request: RequestId, reply: AdminReply) {
        let _request = tracing::info_span!("request", id = request.0).entered();
        tracing::debug!(
            refused = matches!(reply, AdminReply::Refused { .. }),
            "answered"
        );
        if let Some(answer) = self.asked.remove(&request) {
            // The requester may have disconnected.
            let _gone = answer.send(Answer::Admin(reply));
        }
    }

    fn record(&self, notice: Notice) {
        self.telemetry
            .record(self.clock.mono(), RecordKind::Notice(notice));
    }

    fn report_snapshot(&mut self) {
        let snapshot = self.between.snapshot(self.node.snapshot());
        self.mounts.volumes().follow(&self.node, &snapshot);
        if self.shown.as_ref() == Some(&snapshot) {
            return;
        }
        let policy = HangPolicy::read(&snapshot.hive, snapshot.version);
        if self.hang_policy.replace(policy) != Some(policy) {
            let HangPolicy { timeout, recovery } = policy;
            let acts = matches!(
                recovery,
                HangRecovery::KillService | HangRecovery::StopMachine
            );
            self.fabric
                .send(ToFabric::HangTimeout(acts.then_some(timeout)));
        }
        let kind = RecordKind::NodeSnapshot(Box::new(snapshot.clone()));
        self.telemetry.record(self.clock.mono(), kind);
        self.shown = Some(snapshot);
    }

    /// Shuts down the ports and kills all processes that the node has started.
    async fn end(mut self) {
        // Fail the mounted disks' I/O first: programs that wait for it cannot be killed.
        self.mounts.abort_all();
        self.fabric.finish().await;
        drop(self.hosts);
        family::kill(family::NODE, &self.mark);
        self.telemetry.finish();
    }
}

/// Logs an effect. Frames are omitted, because they carry keys during the handshake.
fn log(effect: &Effect) {
    match effect {
        Effect::Halt(reason) => tracing::info!(%reason, "the cluster service ends"),
        Effect::Notice(notice) => tracing::debug!(?notice),
        Effect::Host { host, command } => tracing::debug!(%host, ?command, "resource host"),
        Effect::Scsi { disk, command, .. } => tracing::trace!(%disk, ?command, "SCSI"),
        Effect::ScsiReset { disk, .. } => tracing::debug!(%disk, "LUN reset"),
        Effect::FileSystem { disk, request } => tracing::debug!(%disk, ?request, "file system"),
        Effect::Share { request, .. } => tracing::trace!(?request, "witness share"),
        Effect::Disk { io, .. } => tracing::trace!(?io, "database"),
        Effect::Send { .. } | Effect::Reply { .. } => {}
    }
}
