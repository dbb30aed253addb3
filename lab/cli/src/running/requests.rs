//! Sends the requests of commands to a running lab.

use std::thread;
use std::time::{Duration, Instant};

use admin_api::{Request, Response, Status};
use admin_server::access::Folder;
use admin_server::access::client::{self, NotFound};
use anyhow::{Context, bail};

use crate::terminal::exit::Exit;
use crate::terminal::output;

/// The interval at which a lab is asked whether it is ready.
const READINESS_POLL: Duration = Duration::from_millis(200);

/// Finds the named lab, or the only lab that is up; prints why if there is none.
pub(crate) fn find(name: Option<&str>) -> Result<Folder, Exit> {
    client::find(name).map_err(|why: NotFound| {
        output::error(&why.to_string());
        crate::real::kept::mention_stopped(name);
        Exit::Usage
    })
}

/// Sends a request to the named lab, or to the only lab that is up. If there is no such lab, or it
/// refuses, prints why and returns the exit code.
pub(crate) fn send(
    name: Option<&str>,
    request: &Request,
) -> anyhow::Result<Result<Response, Exit>> {
    let response = match find(name) {
        Ok(folder) => ask(&folder, request)?,
        Err(exit) => return Ok(Err(exit)),
    };
    if let Response::Refused { refusal } = response {
        output::error(&refusal.to_string());
        return Ok(Err(Exit::Usage));
    }
    Ok(Ok(response))
}

/// Sends a request like [`send`], and says `done` instead of the response.
pub(crate) fn send_request(
    name: Option<&str>,
    request: &Request,
    done: &str,
) -> anyhow::Result<Exit> {
    Ok(send(name, request)?
        .map(|_| output::error(done))
        .err()
        .unwrap_or(Exit::Good))
}

/// Sends a request and returns its first response.
pub(crate) fn ask(folder: &Folder, request: &Request) -> anyhow::Result<Response> {
    let mut response = None;
    follow(folder, request, |it| {
        response = Some(it);
        false
    })?;
    response.with_context(|| format!("the lab in {} did not answer", folder.path().display()))
}

/// Sends a request, and passes each response to `each` until that returns false. The responses have
/// the lab's secrets, which are masked in all output from now on.
pub(crate) fn follow(
    folder: &Folder,
    request: &Request,
    each: impl FnMut(Response) -> bool,
) -> std::io::Result<()> {
    output::secrets::attach(folder);
    client::ask(folder, request, each)
}

pub(crate) fn status(folder: &Folder) -> anyhow::Result<Status> {
    match ask(folder, &Request::Show)? {
        Response::Status { status } => Ok(*status),
        other => bail!("unexpected response from the lab: {other:?}"),
    }
}

/// Repeats a request for what is not ready, until nothing is left or the time is over. Returns the
/// last answer.
pub(crate) fn await_readiness(
    folder: &Folder,
    request: &Request,
    timeout: Duration,
) -> anyhow::Result<Vec<String>> {
    let began = Instant::now();
    loop {
        match ask(folder, request)? {
            Response::Readiness { pending } if pending.is_empty() || began.elapsed() >= timeout => {
                return Ok(pending);
            }
            Response::Readiness { .. } => thread::sleep(READINESS_POLL),
            Response::Refused { refusal } => bail!("{refusal}"),
            other => bail!("unexpected response from the lab: {other:?}"),
        }
    }
}
