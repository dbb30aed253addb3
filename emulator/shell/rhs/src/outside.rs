//! The protocol between a resource host and the lab.
//!
//! The lab tracks which node serves each address and name on its networks. Each resource registers
//! through its own connection, so the registration ends when the process does. A second kind of
//! connection, one per host, carries injected faults. A third carries one logon of a client of
//! the machine's server service.

use std::io;
use std::os::unix::net::UnixStream;
use std::path::Path;

use base::{EntryName, EntryScript, HostId, NodeId, ResourceId, code};
use top::rcm::{NameReport, ResourceParameters};

use crate::frames;

/// A message from a host to the lab.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ToLab {
    /// The first message of a host's fault connection. The lab sends the active faults, then
    /// answers.
    Host {
        /// The node that the host runs on.
        node: NodeId,
        /// The host's id.
        host: HostId,
    },
    /// The first message of a resource's connection.
    Resource {
        /// The node that the resource runs on.
        node: NodeId,
        /// The resource that the connection is for.
        resource: ResourceId,
    },
    /// Registers the resource as online with these parameters. The lab answers.
    Acquire(ResourceParameters),
    /// Removes the registration. The lab answers.
    Release,
    /// Checks whether the resource works for its clients. The lab answers.
    Works,
    /// Executes a control code on the resource's current or last registration. The lab answers with
    /// `Controlled` or an error.
    Control {
        /// The control code.
        code: u32,
        /// Its input.
        input: Vec<u8>,
        /// The resource as its host knows it.
        parameters: ResourceParameters,
    },
    /// Reports a failure of the resource's program, for the lab's report. The lab does not answer.
    Failed(Failure),
    /// The only message of its connection: asks the lab to pass a client's NTLM response to a
    /// domain controller. The lab answers with `LogonReply`, or with an error if no
    /// controller answers.
    Logon {
        /// The node whose server service asks.
        node: NodeId,
        /// The request for the controller.
        request: Vec<u8>,
    },
}

/// A failure of a resource's program, script or health check.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Failure {
    /// The description that follows the resource's name, such as `exited with 42`.
    pub what: String,
    /// The exit code, if there was one.
    pub exit_code: Option<i32>,
    /// The tail of the output.
    pub output: String,
    /// Whether this is a health check of a program that is still starting, and may yet succeed.
    pub is_starting: bool,
}

impl Failure {
    /// Creates a failure without exit code or output.
    pub(crate) fn of(what: String) -> Self {
        Self {
            what,
            ..Self::default()
        }
    }
}

/// A message from the lab to a host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FromLab {
    /// The answer: zero, or the Windows error number.
    Answer(u32),
    /// The output of a control code.
    Controlled(Vec<u8>),
    /// Sets the fault scripts of a resource's entry points, which say how each entry point
    /// misbehaves.
    Script {
        /// The resource to change.
        resource: ResourceId,
        /// The new behaviour of each entry point.
        script: Vec<(EntryName, EntryScript)>,
    },
    /// Makes the resource fail until it is brought online again.
    Break(ResourceId),
    /// Blocks calls of the resource's entry points until `Recover`, or until the host exits.
    Hang(ResourceId),
    /// Ends a hang; the blocked calls return first.
    Recover(ResourceId),
    /// Removes the resource's share without notifying the resource.
    RemoveShare(ResourceId),
    /// The result of a network name's registration in Active Directory, for the host that runs the
    /// name.
    Name {
        /// The Network Name resource.
        resource: ResourceId,
        /// The report that the host passes on to its node.
        report: NameReport,
    },
    /// The lab is about to be stopped with its data. From now on Offline gives a program its
    /// PendingTimeout to exit.
    Stopping,
    /// The domain controller's reply to `Logon`.
    LogonReply(Vec<u8>),
}

wire::codec!(enum ToLab {
    0 = Host { node, host },
    1 = Resource { node, resource },
    2 = Acquire(parameters),
    3 = Release,
    4 = Works,
    5 = Control { code, input, parameters },
    6 = Failed(failure),
    7 = Logon { node, request },
});
wire::codec!(struct Failure { what, exit_code, output, is_starting });
wire::codec!(enum FromLab {
    0 = Answer(code),
    1 = Script { resource, script },
    2 = Break(resource),
    3 = Hang(resource),
    4 = Name { resource, report },
    5 = RemoveShare(resource),
    6 = Controlled(output),
    7 = Recover(resource),
    8 = Stopping,
    9 = LogonReply(reply),
});

/// One resource's connection to the lab. Without a lab every request succeeds.
#[derive(Debug)]
pub(crate) struct Hold {
    lab: Option<UnixStream>,
}

impl Hold {
    /// Connects to the lab, if there is one.
    pub(crate) fn new(lab: Option<&Path>, node: NodeId, resource: ResourceId) -> io::Result<Self> {
        let connect = |path: &Path| -> io::Result<UnixStream> {
            let mut stream = UnixStream::connect(path)?;
            frames::write(&mut stream, &ToLab::Resource { node, resource })?;
            Ok(stream)
        };
        Ok(Self {
            lab: lab.map(connect).transpose()?,
        })
    }

    /// Registers the resource as online. The error is a Windows error code.
    pub(crate) fn acquire(&mut self, parameters: &ResourceParameters) -> Result<(), u32> {
        self.ask(&ToLab::Acquire(parameters.clone()))
    }

    /// Removes the registration. The error is a Windows error code.
    pub(crate) fn release(&mut self) -> Result<(), u32> {
        self.ask(&ToLab::Release)
    }

    /// Checks that the resource works for its clients. The error is a Windows error code.
    pub(crate) fn works(&mut self) -> Result<(), u32> {
        self.ask(&ToLab::Works)
    }

    /// Reports a failure of the resource's program.
    pub(crate) fn report(&self, failure: Failure) {
        if let Some(mut lab) = self.lab.as_ref() {
            let _gone = frames::write(&mut lab, &ToLab::Failed(failure));
        }
    }

    /// Executes a control code in the lab. Without a lab it fails with `INVALID_FUNCTION`.
    pub(crate) fn control(
        &mut self,
        code: u32,
        input: Vec<u8>,
        parameters: &ResourceParameters,
    ) -> Result<Vec<u8>, u32> {
        if self.lab.is_none() {
            return Err(code::INVALID_FUNCTION);
        }
        let parameters = parameters.clone();
        self.exchange(&ToLab::Control {
            code,
            input,
            parameters,
        })
    }

    fn ask(&mut self, request: &ToLab) -> Result<(), u32> {
        self.exchange(request).map(drop)
    }

    fn exchange(&mut self, request: &ToLab) -> Result<Vec<u8>, u32> {
        let Some(lab) = &mut self.lab else {
            return Ok(Vec::new());
        };
        let answer = frames::write(lab, request).and_then(|()| frames::read(lab));
        match answer {
            Ok(Some(FromLab::Answer(0))) => Ok(Vec::new()),
            Ok(Some(FromLab::Controlled(output))) => Ok(output),
            Ok(Some(FromLab::Answer(code))) => Err(code),
            _ => Err(code::UNEXPECTED_NETWORK_ERROR),
        }
    }
}
