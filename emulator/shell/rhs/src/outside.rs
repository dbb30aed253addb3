//! What a resource host says to the lab around it, and hears from it.
//!
//! A lab knows who answers for which address and name on its networks. Each resource holds what it
//! serves through a connection of its own, so whatever ends the process ends the hold. A second
//! kind of connection, one for each host, carries what a lab breaks on purpose.

use std::io;
use std::os::unix::net::UnixStream;
use std::path::Path;

use base::{EntryName, EntryScript, HostId, NodeId, ResourceId, code};
use top::rcm::{NameReport, ResourceParameters};

use crate::frames;

/// From a host to the lab.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ToLab {
    /// First on a connection that hears of faults. It is answered after those in force.
    Host {
        /// Where it runs.
        node: NodeId,
        /// Which host.
        host: HostId,
    },
    /// First on a connection of one resource.
    Resource {
        /// Where it runs.
        node: NodeId,
        /// The resource that the connection is for.
        resource: ResourceId,
    },
    /// Serve this from now on. Answered.
    Acquire(ResourceParameters),
    /// Serve it no longer. Answered.
    Release,
    /// Does it work for those that use it? Answered.
    Works,
    /// Carry out a control code of what it serves, or served last. Answered by `Controlled`, or by
    /// the error.
    Control {
        /// The control code.
        code: u32,
        /// Its input.
        input: Vec<u8>,
        /// The resource as its host knows it.
        parameters: ResourceParameters,
    },
    /// Its program does not work, for the report. Not answered.
    Failed(Failure),
}

/// How the program, the script or the health check of a resource has failed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Failure {
    /// What happened, to follow the resource's name: `exited with 42`.
    pub what: String,
    /// The exit code, if there was one.
    pub exit_code: Option<i32>,
    /// The end of what was printed.
    pub output: String,
    /// It is a health check of a program that is not online yet, and may still succeed.
    pub is_starting: bool,
}

impl Failure {
    /// One without exit code or output.
    pub(crate) fn of(what: String) -> Self {
        Self {
            what,
            ..Self::default()
        }
    }
}

/// From the lab to a host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FromLab {
    /// The answer: zero, or the Windows error number.
    Answer(u32),
    /// What a control code answers.
    Controlled(Vec<u8>),
    /// From now on the resource behaves like this.
    Script {
        /// The resource to change.
        resource: ResourceId,
        /// What calls of its entry points do from now on.
        script: Vec<(EntryName, EntryScript)>,
    },
    /// What the resource stands for stops working until it is started again.
    Break(ResourceId),
    /// The resource's entry points do not return any more until the host ends.
    Hang(ResourceId),
    /// They return again, those that were called meanwhile first.
    Recover(ResourceId),
    /// The share that the resource offers is removed, and it does not know.
    RemoveShare(ResourceId),
    /// What became of a network name in the directory, for the host that runs it.
    Name {
        /// The Network Name resource.
        resource: ResourceId,
        /// What its host reports.
        report: NameReport,
    },
}

wire::codec!(enum ToLab {
    0 = Host { node, host },
    1 = Resource { node, resource },
    2 = Acquire(parameters),
    3 = Release,
    4 = Works,
    5 = Control { code, input, parameters },
    6 = Failed(failure),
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
});

/// One resource's hold in the lab. Without a lab everything is granted.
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

    /// Serves something; an error is the Windows number.
    pub(crate) fn acquire(&mut self, parameters: &ResourceParameters) -> Result<(), u32> {
        self.ask(&ToLab::Acquire(parameters.clone()))
    }

    /// Serves it no longer.
    pub(crate) fn release(&mut self) {
        // A lab that is gone has forgotten it already.
        let _gone = self.ask(&ToLab::Release);
    }

    /// Whether it works; an error is the Windows number.
    pub(crate) fn works(&mut self) -> Result<(), u32> {
        self.ask(&ToLab::Works)
    }

    /// Reports a failure of its program.
    pub(crate) fn report(&self, failure: Failure) {
        if let Some(mut lab) = self.lab.as_ref() {
            let _gone = frames::write(&mut lab, &ToLab::Failed(failure));
        }
    }

    /// Carries out a control code. Without a lab there is nobody to ask.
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
