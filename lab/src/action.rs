//! What an administrator asks a lab to do, as an action of lab files.

use file::model::{Action, MoveHow, Selector};
use serde_json::Value;

/// What an administrator asks for.
pub(crate) fn action(what: &Value) -> Result<Action, String> {
    let text = |key: &str| what[key].as_str().map(str::to_owned);
    let nodes = || {
        text("node")
            .map(Selector::Name)
            .ok_or("which node?".to_owned())
    };
    let resource = || {
        let named = text("resource").or(text("group")).unwrap_or_default();
        let parts = named.split_once('/');
        let parts = parts.ok_or_else(|| format!("`{named}` is not GROUP/RESOURCE"))?;
        Ok::<_, String>((parts.0.to_owned(), parts.1.to_owned()))
    };
    let group = text("group");
    Ok(match (what["action"].as_str().unwrap_or_default(), group) {
        ("move", Some(group)) => Action::MoveGroup {
            group,
            to: text("to").map(Selector::Name),
            how: MoveHow {
                queue: what["queue"] == true,
                ignore_lock: what["ignore-lock"] == true,
                return_on_error: what["return-on-error"] == true,
                ignore_anti_affinity: what["ignore-anti-affinity"] == true,
            },
        },
        ("online", Some(group)) => Action::OnlineGroup(group),
        ("offline", Some(group)) => Action::OfflineGroup(group),
        ("online", None) => {
            let (group, resource) = resource()?;
            Action::OnlineResource { group, resource }
        }
        ("offline", None) => {
            let (group, resource) = resource()?;
            Action::OfflineResource { group, resource }
        }
        ("fail", _) => {
            let (group, resource) = resource()?;
            Action::FailResource { group, resource }
        }
        ("repair", _) => {
            let (group, resource) = resource()?;
            Action::RepairResource { group, resource }
        }
        ("maintenance", _) => {
            let (group, resource) = resource()?;
            let on = what["on"] == true;
            Action::Maintenance {
                group,
                resource,
                on,
            }
        }
        ("write-volume" | "read-volume", _) => on_volume(what, nodes()?, resource()?)?,
        ("pause", _) => Action::Pause(nodes()?),
        ("drain", _) => Action::Drain(nodes()?),
        ("resume", _) => Action::Resume(nodes()?),
        (other, _) => return Err(format!("an administrator cannot `{other}`")),
    })
}

/// A program on a node writes a page of a cluster shared volume, or reads it.
fn on_volume(
    what: &Value,
    nodes: Selector,
    (group, resource): (String, String),
) -> Result<Action, String> {
    let page = page(what)?;
    if what["action"] == "read-volume" {
        return Ok(Action::ReadVolume {
            nodes,
            group,
            resource,
            page,
            value: String::new(),
        });
    }
    Ok(Action::WriteVolume {
        nodes,
        group,
        resource,
        page,
        value: what["value"].as_str().unwrap_or_default().to_owned(),
    })
}

fn page(what: &Value) -> Result<u32, String> {
    let page = what["page"].as_u64().unwrap_or(0);
    u32::try_from(page).map_err(|_| format!("there is no page {page}"))
}
