//! Shows a running lab on a web page: the lab daemon records the lab, and `looksalive open` relays
//! the recorded frames to the page and the user's clicks to the lab.

use admin_api::{Refusal, Request, Response, Status};
use admin_server::access::{Folder, client};
use anyhow::{Context, bail};
use lab_session::Session;
use page::live::RecentFrames;
use serde::Deserialize;
use serde_json::{Value, json};

use super::requests;
use crate::open::Watched;

/// The only `do:` actions, besides `heal`, that a page may send. Others could create a resource
/// that runs any command.
const STEP_KEYS: [&str; 9] = [
    "move", "online", "offline", "start", "stop", "drain", "resume", "migrate", "failover",
];

/// A recorder that starts at the page's first request, so that an unwatched lab has no overhead.
#[derive(Default)]
pub(crate) struct Recorder(Option<RecentFrames>);

impl Recorder {
    pub(crate) fn look(&mut self, session: &Session) {
        if let Some(reel) = &mut self.0 {
            reel.look(session.world());
        }
    }

    pub(crate) fn frames(&mut self, session: &Session, since: f64) -> Value {
        let reel = self
            .0
            .get_or_insert_with(|| RecentFrames::of(session.lab()));
        reel.look(session.world());
        json!(reel.since(since, session))
    }
}

/// A request of the page.
#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Asked {
    Since(f64),
    Fault(String),
    Step(String),
    Admin(Request),
}

/// Returns the handler of the page's requests for the named lab, or for the only lab that is up.
pub(crate) fn watched(name: Option<&str>) -> anyhow::Result<Watched> {
    let folder = client::find(name)?;
    crate::terminal::output::secrets::attach(&folder);
    Ok(Box::new(move |body| answer(&folder, body)))
}

fn answer(folder: &Folder, body: &[u8]) -> anyhow::Result<Value> {
    let what = match serde_json::from_slice(body)? {
        Asked::Admin(request) => {
            let response = match super::page_rights::refusal(folder, &request)? {
                Some(why) => Response::refused(why),
                None => requests::ask(folder, &request)?,
            };
            return Ok(json!(response));
        }
        Asked::Since(since) => Request::Recording { since },
        Asked::Fault(fault) => Request::Fault { fault },
        Asked::Step(words) => request_of(&words)?,
    };
    let response = requests::ask(folder, &what).context("the lab is not up any more")?;
    Ok(match response {
        Response::Recording { recording } => recording,
        Response::Refused { refusal } => {
            let Refusal { code, reason, .. } = &refusal;
            let name = code.map(base::code::name);
            json!({ "ok": false, "error": refusal.to_string(), "code": code, "name": name,
                    "reason": reason })
        }
        _ => json!({ "ok": true }),
    })
}

fn request_of(step: &str) -> anyhow::Result<Request> {
    let words = lab_file::words::words(step).map_err(anyhow::Error::msg)?;
    let verbs = words.iter().filter(|(key, _)| key == "do");
    let verbs: Vec<&str> = verbs.flat_map(|(_, it)| it).map(String::as_str).collect();
    match verbs.as_slice() {
        ["heal"] => Ok(Request::Heal),
        [verb] if STEP_KEYS.contains(verb) => Ok(Request::Step {
            step: step.to_owned(),
        }),
        _ => bail!("this action is not available in the console; use `looksalive cluster`"),
    }
}

/// Returns the names of the labs that are up.
pub(crate) fn names() -> Vec<String> {
    let labs = client::labs().into_iter();
    labs.filter(|it| it.answers).map(|it| it.name).collect()
}

/// Returns the status of the named lab, or of the only lab that is up.
pub(crate) fn status(name: Option<&str>) -> Option<Status> {
    requests::status(&client::find(name).ok()?).ok()
}
