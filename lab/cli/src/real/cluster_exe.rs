//! cluster.exe, the administrator's command up to Server 2008 R2, as a client of a lab's API.

mod objects;
mod syntax;

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use admin_api::{Kind, ObjectRef, Operation, Refusal, Request, Response, Snapshot, Value};
use admin_server::access::{Folder, LAB_VARIABLE};
use base::code::{GROUP_NOT_FOUND, INVALID_PARAMETER, NODE_NOT_FOUND, RESOURCE_NOT_FOUND};
use lab_live::client::{self, NotFound};
use lab_live::cluster_exe::NAMES;

use crate::running::requests;
use crate::terminal::output;
use crate::terminal::output::files::{self, Origin, Replaces};
use objects::Object;
use syntax::{Given, Line, Switch};

// Win32 errors that the cluster service itself never returns.
const WRITE_FAULT: u32 = 29;
const IO_PENDING: u32 = 997;
const SERVER_UNAVAILABLE: u32 = 1_722;
const NO_SERVICE: u32 = 1_753;

/// Runs as cluster.exe if that is the name that this process was started under.
pub(crate) fn run_if_called() -> Option<ExitCode> {
    let mut arguments = env::args_os();
    let program = PathBuf::from(arguments.next()?);
    NAMES
        .contains(&program.file_name()?.to_str()?)
        .then_some(())?;
    let text = |it: OsString| it.to_string_lossy().into_owned();
    let Err(Refusal { reason, code, .. }) = run(&Vec::from_iter(arguments.map(text))) else {
        return Some(ExitCode::SUCCESS);
    };
    let code = code.unwrap_or(INVALID_PARAMETER);
    eprintln!("System error {code} has occurred.\n{reason}");
    // Linux keeps only the low eight bits of an exit code; make sure that they are not zero.
    Some(code.to_le_bytes()[0].max(1).into())
}

fn error(code: u32, reason: impl ToString) -> Refusal {
    Refusal {
        reason: reason.to_string(),
        code: Some(code),
        uncertain: false,
    }
}

fn run(arguments: &[String]) -> Result<(), Refusal> {
    let line = Line::parse(arguments).map_err(|why| error(INVALID_PARAMETER, why))?;
    let client = Client {
        lab: own_lab().map_err(|why| error(NO_SERVICE, why))?,
        line,
    };
    for option in client.line.options.iter().filter(|it| it.switch.acts()) {
        let text = match client.line.kind {
            Some(kind) => client.act(kind, option)?,
            None => client.write_logs()?,
        };
        output::print(&text).map_err(|why| error(WRITE_FAULT, why))?;
    }
    Ok(())
}

/// Finds the lab of the shell or scenario step that called cluster.exe. That lab may be one that is
/// playing a scenario, rather than one started by `looksalive up`.
fn own_lab() -> Result<Folder, NotFound> {
    let id = env::var(LAB_VARIABLE).ok();
    let is_own =
        |it: &client::Found| it.is_running && id.as_deref() == Some(it.folder.uid().as_str());
    match client::labs().into_iter().find(is_own) {
        Some(found) => Ok(found.folder),
        None => client::find(id.as_deref()),
    }
}

struct Client {
    lab: Folder,
    line: Line,
}

impl Client {
    fn ask(&self, request: &Request) -> Result<Response, Refusal> {
        match requests::ask(&self.lab, request).map_err(|why| error(NO_SERVICE, why))? {
            Response::Refused { refusal }
            | Response::Snapshot {
                failure: Some(refusal),
                ..
            } => Err(refusal),
            response => Ok(response),
        }
    }

    /// Returns a snapshot of the cluster. If the command line names a node instead of the cluster,
    /// that node has to be a member. Without a name, the same holds for the local node.
    fn snapshot(&self) -> Result<Box<Snapshot>, Refusal> {
        let Ok(Response::Snapshot {
            snapshot: Some(snapshot),
            ..
        }) = self.ask(&Request::Snapshot)
        else {
            return Err(error(NO_SERVICE, "no node has quorum"));
        };
        let name = self
            .line
            .cluster
            .clone()
            .or_else(|| env::var("COMPUTERNAME").ok());
        let Some(name) = name.filter(|it| !it.eq_ignore_ascii_case(&snapshot.cluster.name)) else {
            return Ok(snapshot);
        };
        let unknown = || {
            error(
                SERVER_UNAVAILABLE,
                format!("the lab has no cluster or node named `{name}`"),
            )
        };
        let node = snapshot.own_server(&name).ok_or_else(unknown)?.1;
        let runs = snapshot
            .nodes
            .iter()
            .any(|it| Some(&*it.name) == node && it.state.is_member());
        runs.then_some(snapshot).ok_or_else(|| {
            error(
                NO_SERVICE,
                format!("the cluster service of `{name}` does not run"),
            )
        })
    }

    fn chosen<'a>(
        &self,
        snapshot: &'a Snapshot,
        kind: Kind,
        name: Option<&str>,
    ) -> Result<Vec<Object<'a>>, Refusal> {
        let mut objects = named(snapshot, kind, name)?;
        let owner = node(snapshot, self.line.value(Switch::Node))?;
        objects.retain(|it| owner.as_ref().is_none_or(|owner| it.owner == owner));
        Ok(objects)
    }

    fn act(&self, kind: Kind, option: &Given) -> Result<String, Refusal> {
        let snapshot = self.snapshot()?;
        let name = self.line.name.as_deref();
        let is_own = matches!(option.switch, Switch::Pause | Switch::Resume);
        let own = env::var("COMPUTERNAME").ok().filter(|_| is_own);
        let name = name.or(own.as_deref());
        let objects = self.chosen(&snapshot, kind, name)?;
        let is_setting = matches!(option.switch, Switch::Properties | Switch::Private);
        let object = match (option.switch, objects.as_slice()) {
            (Switch::Status, _) => return Ok(objects::status(kind, name, &objects)),
            (switch, _) if is_setting && option.settings.is_empty() => {
                return Ok(objects::properties(&objects, switch == Switch::Private));
            }
            (Switch::Owners, [object]) if name.is_some() => {
                return Ok(objects::owners(kind, object));
            }
            (Switch::RegisterDns, [object]) if name.is_some() => match object.is_name {
                // Without a domain there is no DNS server with which the network name could
                // register.
                true if snapshot.cluster.domain.is_none() => return Ok(String::new()),
                true => object,
                false => {
                    return Err(error(
                        INVALID_PARAMETER,
                        "the resource is not a network name",
                    ));
                }
            },
            (_, [object]) if name.is_some() || kind == Kind::Cluster => object,
            _ => {
                return Err(error(
                    INVALID_PARAMETER,
                    "name one object; a resource may be GROUP/NAME",
                ));
            }
        };
        let wait = Some(self.wait(kind)).filter(|it| *it > 0);
        for operation in operations(
            kind,
            object,
            option,
            node(&snapshot, option.value.as_deref())?,
        ) {
            let response = self.ask(&Request::Cluster { operation, wait })?;
            if wait.is_some() && matches!(response, Response::Snapshot { settled: false, .. }) {
                return Err(error(
                    IO_PENDING,
                    "it has not ended yet; `/wait` waits for that",
                ));
            }
        }
        if is_setting {
            return Ok(String::new());
        }
        Ok(objects::status(
            kind,
            name,
            &named(&*self.snapshot()?, kind, name)?,
        ))
    }

    /// Returns how long to wait for an operation, in seconds, with the documented defaults.
    fn wait(&self, kind: Kind) -> u32 {
        match self.line.given(Switch::Wait) {
            Some(given) => given
                .value
                .as_ref()
                .and_then(|it| it.parse().ok())
                .unwrap_or(u32::MAX),
            None if kind == Kind::Group => 20,
            None => 10,
        }
    }

    fn write_logs(&self) -> Result<String, Refusal> {
        // The log is needed most without quorum, so contact the cluster only to resolve names.
        let node = match (self.line.value(Switch::Node), &self.line.cluster) {
            (None, None) => None,
            (name, _) => node(&*self.snapshot()?, name)?,
        };
        let minutes = self.line.value(Switch::Span).and_then(|it| it.parse().ok());
        let Response::ClusterLog { logs } = self.ask(&Request::ClusterLog {
            node,
            minutes,
            sections: true,
        })?
        else {
            return Err(error(NO_SERVICE, "the lab has sent no log"));
        };
        let own = env::var("COMPUTERNAME").unwrap_or_default();
        let mut written = String::new();
        for (node, text) in &logs {
            let (name, bytes) = lab_report::cluster_log::windows_file(node, text);
            let copy = self
                .line
                .value(Switch::Copy)
                .map(|it| self.on_drive(&own, it).join(name));
            let own = self.on_drive(node, r"C:\Windows\Cluster\Reports\Cluster.log");
            let copy = copy.map(|it| (it, files::Kind::ClusterLog(Origin::Evidence).into()));
            for (path, replaces) in [(own, Replaces::Anything)].into_iter().chain(copy) {
                let folder = files::Folder(path.parent().unwrap_or(Path::new("."))).create();
                let done = folder.and_then(|()| files::write(&path, replaces, &bytes));
                done.map_err(|why| error(WRITE_FAULT, format!("{why:#}")))?;
                written += &format!("{}\n", path.display());
            }
        }
        Ok(written)
    }

    /// Maps a Windows path to this computer: `C:` is the node's drive, as in `looksalive pwsh`.
    fn on_drive(&self, node: &str, path: &str) -> PathBuf {
        let path = path.replace('\\', "/");
        match path.split_once(":/") {
            Some(("C" | "c", rest)) => lab_live::LabFolder(self.lab.clone())
                .node(node)
                .join("C")
                .join(rest.trim_start_matches('/')),
            _ => path.into(),
        }
    }
}

/// Returns all objects of a kind, or those with this name, ignoring case.
fn named<'a>(
    snapshot: &'a Snapshot,
    kind: Kind,
    name: Option<&str>,
) -> Result<Vec<Object<'a>>, Refusal> {
    let mut objects = objects::all(snapshot, kind);
    let Some(name) = name else {
        return Ok(objects);
    };
    objects.retain(|it| {
        [it.name, &it.path]
            .map(str::to_lowercase)
            .contains(&name.to_lowercase())
    });
    let code = match kind {
        _ if !objects.is_empty() => return Ok(objects),
        Kind::Node => NODE_NOT_FOUND,
        Kind::Group => GROUP_NOT_FOUND,
        _ => RESOURCE_NOT_FOUND,
    };
    Err(error(
        code,
        format!("there is no {} `{name}`", kind.label()),
    ))
}

/// Returns the name of a node as the cluster spells it.
fn node(snapshot: &Snapshot, name: Option<&str>) -> Result<Option<String>, Refusal> {
    Ok(name
        .and(named(snapshot, Kind::Node, name)?.pop())
        .map(|it| it.path))
}

fn operations(
    kind: Kind,
    object: &Object<'_>,
    option: &Given,
    to: Option<String>,
) -> Vec<Operation> {
    let group = object.path.clone();
    let resource = object.path.clone();
    let is_elsewhere = to.as_ref().is_some_and(|it| it != object.owner);
    let moving = Operation::move_group(group.clone(), to);
    let set = |(name, text): &(String, String)| {
        let target = ObjectRef {
            kind,
            name: (kind != Kind::Cluster).then(|| object.path.clone()),
        };
        let is_private = option.switch == Switch::Private;
        let mut known = object.properties[usize::from(is_private)].keys();
        let known = known.find(|it| it.eq_ignore_ascii_case(name));
        let name = known.unwrap_or(name).clone();
        let value = value(text);
        if is_private {
            Operation::SetPrivateProperty {
                target,
                name,
                value: Some(value),
                create: known.is_none(),
            }
        } else {
            Operation::SetProperty {
                target,
                name,
                value,
            }
        }
    };
    match (option.switch, kind) {
        (Switch::Move, _) => vec![moving],
        (Switch::Online, Kind::Group) if is_elsewhere => {
            vec![moving, Operation::OnlineGroup { group }]
        }
        (Switch::Online, Kind::Group) => vec![Operation::OnlineGroup { group }],
        (Switch::Offline, Kind::Group) => vec![Operation::OfflineGroup { group }],
        (Switch::Online, _) => vec![Operation::OnlineResource { resource }],
        (Switch::Offline, _) => vec![Operation::OfflineResource { resource }],
        (Switch::Pause, _) => vec![Operation::PauseNode { node: group }],
        (Switch::Resume, _) => vec![Operation::ResumeNode {
            node: group,
            failback: false,
            by_policy: false,
        }],
        (Switch::RegisterDns, _) => vec![Operation::RepairResource {
            resource,
            dns_only: true,
        }],
        (Switch::Fail, _) => vec![Operation::FailResource { resource }],
        _ => option.settings.iter().map(set).collect(),
    }
}

/// Parses `VALUE[,VALUE…][:FORMAT]`. A value that stays a text is later converted by the cluster,
/// according to the type of the property.
fn value(text: &str) -> Value {
    let (plain, format) = text.rsplit_once(':').unwrap_or((text, ""));
    match (format.to_lowercase().as_str(), plain.parse()) {
        ("dword" | "ularge", Ok(number)) => Value::Number(number),
        ("multistr", _) => Value::Texts(plain.split(',').map(str::to_owned).collect()),
        ("dword" | "ularge" | "string" | "expandstr", _) => Value::Text(plain.to_owned()),
        _ => Value::Text(text.to_owned()),
    }
}
