//! The kinds of facts (recognised log rows), each with its text template for a timeline.

use serde::Serialize;

use crate::{Code, Event, Fact, Provider};

macro_rules! kinds {
    ($($name:ident: $weight:ident $($about:ident)?, $words:literal;)+) => {
        /// The kind of fact that a row states. In its template `{s}` is [`Fact::subject`], `{o}`
        /// the object, `{r}` the role and `{d}` the detail; a part in brackets is left out if its
        /// value is missing.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum Kind {
            $(#[doc = concat!("`", $words, "`")] $name,)+
        }

        impl Kind {
            /// Returns whether this kind of fact is a sign of trouble: a healthy cluster that
            /// nobody acts on never logs it.
            #[must_use]
            pub fn is_trouble(self) -> bool {
                match self {
                    $(Self::$name => kinds!(@$weight),)+
                }
            }

            /// Returns whether the subject is a node, which a row may give as number or address.
            #[must_use]
            pub fn is_about_node(self) -> bool {
                match self {
                    $(Self::$name => kinds!(@about $($about)?),)+
                }
            }

            fn words(self) -> &'static str {
                match self {
                    $(Self::$name => $words,)+
                }
            }
        }
    };
    (@trouble) => { true };
    (@context) => { false };
    (@about node) => { true };
    (@about) => { false };
}

kinds! {
    HeartbeatsMissed: trouble node, "heartbeats are missed[ from {s}]";
    HeartbeatCount: context, "the route's history counts {d} missed heartbeats";
    RouteThreshold: context, "the route's threshold is {d} heartbeats";
    RouteDelay: context, "the route has a heartbeat every {d} ms";
    RouteLost: trouble node, "a route[ to {s}] is down[ on network {d}]";
    RouteUp: context node, "a route[ to {s}] is up";
    PeerConnects: context node, "a connection comes in[ from {s}]";
    Reconnected: trouble node, "the connection[ to {s}] was lost and is back";
    AddressRemoved: context, "a local address is gone[: {s}]";
    InterfaceFailed: trouble node, "an adapter[ of {s}][ on network {d}] has failed";
    InterfaceUnreachable: trouble node, "an adapter[ of {s}][ on network {d}] is unreachable";
    NetworkPartitioned: trouble, "a network is partitioned[: {s}]";
    NetworkDown: trouble, "a network is down[: {s}]";
    ConnectivityLost: trouble, "the node cannot reach all other nodes";
    NodeLost: trouble node, "the connection to a node is lost[: {s}]";
    NodeRemoved: trouble node, "a node is removed from the membership[: {s}]";
    NodeIsolated: trouble node, "a node is isolated[: {s}]";
    NodeQuarantined: trouble node, "a node is quarantined[: {s}]";
    NodeJoined: context node, "a node joins[: {s}]";
    View: context, "the members are now {d}";
    NodeNotReached: context node, "an attempt to connect[ to {s}] fails[ with status {d}]";
    JoinFailed: trouble, "the node cannot join or form the cluster[: {o}]";
    JoinRefused: trouble, "the node may not join[: {o}][, status {d}]";
    Votes: context, "of the members {o}, {d} have a vote (0 is the witness)";
    ForcedDatabase: context, "the node has the database of a forced quorum";
    OneVoteShort: context, "one vote is missing, so the witness is needed";
    WitnessWon: context, "the node has won the witness";
    WitnessNewer: trouble, "the witness has a newer tag than the node";
    WitnessFailed: trouble, "the witness has failed[: {s}][, error {d}]";
    QuorumLost: trouble, "quorum is lost[; node numbers left: {d}]";
    StopRequested: trouble node, "the cluster service[ of {s}] is told to stop[ ({d})]";
    NodeDrained: context, "the node is drained";
    ServiceStopped: context, "the cluster service has stopped";
    ServiceTerminated: trouble, "a resource host finds that the cluster service has ended";
    ServiceHalted: trouble, "the cluster service ends[: {o}]";
    ServiceCrashed: trouble, "the cluster service has ended unexpectedly";
    ServiceRestarted: context, "the cluster service runs as a new process";
    ShutdownRequested: context, "Windows is told to shut down or restart[ by {d}]";
    UncleanShutdown: trouble, "Windows starts after it had stopped without a shutdown";
    WindowsService: context, "the service {s} is {d}";
    WindowsServiceCrashed: context, "the service {s} has ended unexpectedly";
    ResourceState: context, "resource {s} goes from {o} to {d}";
    ResourceOnline: context, "resource {s} is online";
    StepSucceeded: context, "a step of resource {s} succeeds";
    ResourceTerminated: context, "resource {s} is terminated";
    HealthCheckFailed: trouble, "a resource fails its health check[: {s}][; {o}]";
    ResourceFailed: trouble, "a resource has failed[: {s}][ ({d})]";
    OnlineFailed: trouble, "a resource does not come online[: {s}][; {o}][, error {d}]";
    Deadlock: trouble, "a call[ of {d}] does not return[ from resource {s}]";
    CrashOrDeadlock: trouble, "a resource has crashed or deadlocked[: {s}]";
    HostEnded: trouble, "a resource host (RHS) has ended";
    HostRestarted: context, "resource {s} is restarted with its resource host";
    ReservationLost: trouble, "the reservation of a disk is lost[: {s}]";
    ReservationRefused: trouble, "a disk cannot be reserved[: {s}][, status {d}]";
    DiskFlagged: context, "a disk is marked for chkdsk[: {s}]";
    DiskRemoved: trouble, "Windows has lost a disk[: {s}]";
    CopyNotReady: trouble, "the copy of {s} may lack writes, and takes over only by force";
    VolumePaused: trouble, "I/O to a shared volume is paused[: {s}][, {d}]";
    VolumeInaccessible: trouble, "a shared volume is no longer accessible[: {s}][, error {d}]";
    NameAccount: trouble, "a network name[ ({s})] {o}[: {d}]";
    NameHeldElsewhere: context, "the password is not reset: another machine seems to have the name";
    MoveRequested: context, "a move is requested[ for role {r}]";
    MoveFailed: trouble, "a move, migration or drain has failed[: {s}][, role {r}]";
    FailoverStarted: trouble node, "a role fails over[: {r}]";
    RoleMoved: context node, "role {r} moves[ to {s}][ ({d})]";
    RoleState: context, "role {r} is {d}";
    RoleFailed: trouble, "a role is not completely online or offline[: {r}]";
    ThresholdReached: trouble, "a role has failed too often to be moved[: {r}][, {d} failovers]";
    LeaseExpired: trouble, "the lease of an availability group has expired[: {s}]";
    ProcessorSample: context, "SQL Server's resource DLL had measured {d} % processor time";
    HealthReportMissing: trouble, "SQL Server has sent no health report in time[: {s}]";
    SqlNotRunning: trouble, "the SQL Server service is not running[: {s}]";
    SqlComponentError: trouble, "SQL Server reports an error[ in its component {d}]";
    SqlStarting: context, "SQL Server starts";
    SqlReady: context, "SQL Server has started";
    SqlCrashed: trouble, "SQL Server crashes[: {o}]";
    SqlStopping: context, "SQL Server is told to stop";
    SqlEnded: context, "SQL Server shuts down";
    SqlSeesQuorum: context, "SQL Server finds its node in the cluster again";
    ReplicaState: context, "the replica of {r} goes from {o} to {d}";
    ReplicaTimeout: context node, "the connection to the replica on {s} times out";
    ReplicaConnected: context node, "the connection to the replica on {s} is established";
    DataMovement: context, "the data movement of database {s} is {d}";
    ReplicaMovement: context, "the data movement of the replica of {s} is {d}";
    DatabaseStarting: context, "database {s} starts";
    DatabaseFileMissing: trouble, "a file of a database cannot be opened";
    DatabaseReady: context, "database {s} has recovered";
    DatabaseChecked: context, "a check of database {s} has found no error";
    SnapshotSuspect: context, "the snapshot of a check of {s} is suspect, and not the database";
    DeviceError: trouble, "SQL Server's I/O fails with error {d}";
    DatabaseUnavailable: trouble, "a database has stopped[: {s}][; it fails availability group \
        {r}]";
    Routine: context, "a routine step";
    Defect: trouble, "a known error[ of {s}]";
    Harmless: context, "a warning that means no outage[, of {s}]";
    OtherError: context, "an error or a warning[ of {s}]";
}

impl Kind {
    /// Returns whether this is a sign of trouble, an error or a warning.
    #[must_use]
    pub fn is_problem(self) -> bool {
        self.is_trouble() || self.is_only_error()
    }

    /// Returns whether this is an error that does not by itself say that a node or role has failed.
    #[must_use]
    pub fn is_only_error(self) -> bool {
        matches!(
            self,
            Self::OtherError
                | Self::Defect
                | Self::Harmless
                | Self::DiskFlagged
                | Self::WindowsServiceCrashed
        )
    }
}

impl Fact {
    /// Returns the text of its row; empty if that was not kept.
    #[must_use]
    pub fn text(&self) -> &str {
        self.quote.as_ref().map_or("", |it| &it.text)
    }

    /// Returns the first error code in its row.
    #[must_use]
    pub fn code(&self) -> Option<Code> {
        self.quote.as_ref()?.code
    }

    /// Returns its entry in the catalogue.
    #[must_use]
    pub fn entry(&self) -> Option<&'static Event> {
        self.quote.as_ref()?.event
    }

    /// Returns the program that has logged it.
    #[must_use]
    pub fn provider(&self) -> Provider {
        self.quote
            .as_ref()
            .map_or(Provider::Unnamed, |it| it.provider)
    }

    /// Returns the fact as a sentence, from the template of its kind.
    #[must_use]
    pub fn words(&self) -> String {
        if let (Kind::OtherError | Kind::Defect | Kind::Harmless, Some(quote)) =
            (self.kind, &self.quote)
        {
            let subject = self.subject.as_ref().map(|it| format!("{it}: "));
            return subject.unwrap_or_default() + &quote.reason();
        }
        let value = |letter: char| match letter {
            's' => self.subject.as_deref(),
            'o' => self.object.as_deref(),
            'r' => self.role.as_deref(),
            _ => self.detail.as_deref(),
        };
        let mut words = String::new();
        for (index, part) in self.kind.words().split(['[', ']']).enumerate() {
            let mut pieces = part.split('{');
            let mut text = pieces.next().unwrap_or_default().to_owned();
            let mut is_complete = true;
            for piece in pieces {
                let found = piece.chars().next().and_then(value);
                is_complete &= found.is_some();
                text += found.unwrap_or("?");
                text += piece.get(2..).unwrap_or_default();
            }
            let is_optional = index % 2 == 1;
            if is_complete || !is_optional {
                words += &text;
            }
        }
        words
    }
}
