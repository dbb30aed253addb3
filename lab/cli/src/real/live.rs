//! A lab that is up, on the page: its keeper films it, and `open` passes films and clicks on.

use anyhow::{Context, bail};
use lab::{LabFolder, Live, client};
use page::live::Reel;
use play::Session;
use serde::Deserialize;
use serde_json::{Value, json};

use super::local;
use crate::open::Watched;

/// The orders that a page offers. Others could make a resource that runs any command.
const ORDERS: [&str; 7] = [
    "move", "online", "offline", "start", "stop", "drain", "resume",
];

/// Films from the moment on when a page first asks: a lab that nobody watches pays nothing.
#[derive(Default)]
pub(super) struct Camera(Option<Reel>);

impl lab::Camera for Camera {
    fn look(&mut self, session: &Session<Live>) {
        if let Some(reel) = &mut self.0 {
            reel.look(session.world());
        }
    }

    fn film(&mut self, session: &Session<Live>, what: &Value) -> Value {
        let reel = self.0.get_or_insert_default();
        reel.look(session.world());
        json!(reel.since(what["since"].as_f64().unwrap_or_default(), session))
    }
}

/// What a page asks for.
#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Asked {
    Since(f64),
    Fault(String),
    Step(String),
}

/// The lab of a name, or the only one that is up.
pub(crate) fn watched(name: Option<&str>) -> anyhow::Result<Watched> {
    let folder = client::find(&lab::root(), name)?;
    Ok(Box::new(move |body| answer(&folder, body)))
}

fn answer(folder: &LabFolder, body: &[u8]) -> anyhow::Result<Value> {
    let what = match serde_json::from_slice(body)? {
        Asked::Since(time) => json!({ "do": "film", "since": time }),
        Asked::Fault(words) => json!({ "do": "fault", "fault": words }),
        Asked::Step(words) => order(&words)?,
    };
    local::ask(folder, &what).context("the lab is not up any more")
}

fn order(step: &str) -> anyhow::Result<Value> {
    let words = file::words::words(step).map_err(anyhow::Error::msg)?;
    let verbs = words.iter().filter(|(key, _)| key == "do");
    let verbs: Vec<&str> = verbs.flat_map(|(_, it)| it).map(String::as_str).collect();
    match verbs.as_slice() {
        ["heal"] => Ok(json!({ "do": "heal" })),
        [verb] if ORDERS.contains(verb) => Ok(json!({ "do": "cluster", "step": step })),
        _ => bail!("a page does not give this order; `looksalive cluster` does"),
    }
}

/// The names of the labs that are up.
pub(crate) fn names() -> Vec<String> {
    let labs = client::labs(&lab::root()).into_iter();
    labs.filter(|it| it.answers).map(|it| it.name).collect()
}

/// What `inspect` shows of the lab of a name, or of the only one that is up.
pub(crate) fn shown(name: Option<&str>) -> Option<Value> {
    local::shown(&client::find(&lab::root(), name).ok()?).ok()
}
