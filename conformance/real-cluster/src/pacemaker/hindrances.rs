//! Reads from the XML of `crm_mon` what keeps Pacemaker from placing a resource.

use super::clones::primitive;
use super::status::Element;
use crate::look::Hindrance;

const INFINITY: u32 = 1_000_000;

pub(super) fn all(elements: &[Element]) -> Vec<Hindrance> {
    let mut all = Vec::new();
    let mut node = String::new();
    let is_halted = |it: &Element| it.is("maintenance-mode");
    let is_halted = elements.iter().any(is_halted);
    let mut add = |resource: &str, node: &str, is_defect, text| {
        let it = Hindrance {
            resource: resource.to_owned(),
            node: node.to_owned(),
            is_maintenance: is_defect && resource.is_empty(),
            text,
            is_defect,
        };
        if !all.contains(&it) {
            all.push(it);
        }
    };
    for it in elements {
        let id = it.text("id");
        let name = it.text("name");
        let id = primitive(&id);
        match it.path.trim_start_matches("pacemaker-result/") {
            "summary/cluster_options" if is_halted => {
                add(
                    "",
                    "",
                    true,
                    "the cluster is in maintenance mode".to_owned(),
                );
            }
            "nodes/node" if it.is("maintenance") && !is_halted => {
                add("", &name, true, format!("{name} is in maintenance mode"));
            }
            "bans/ban" => {
                let resource = it.text("resource");
                let node = it.text("node");
                let text = format!("the constraint {id} bans {resource} from {node}");
                // A rollback leaves its ban where a resource would fail again.
                add(&resource, &node, id.starts_with("la-ban-"), text);
            }
            "node_history/node" => node = name,
            "node_history/node/resource_history" => {
                let count = score(it, "fail-count");
                let limit = score(it, "migration-threshold");
                if limit > 0 && count >= limit {
                    let count = if count < INFINITY {
                        count.to_string()
                    } else {
                        "INFINITY".to_owned()
                    };
                    let text = format!(
                        "{id} is barred from {node} by a fail count of {count}, until \
                         `crm_resource --cleanup`"
                    );
                    add(id, &node, true, text);
                }
            }
            path if path.ends_with("/resource") && it.text("managed") == "false" && !is_halted => {
                let text = format!("{id} is unmanaged or in maintenance mode");
                add(id, "", false, text);
            }
            _ => {}
        }
    }
    all
}

/// Reads a location constraint with an infinite score, as `crm_resource --move` leaves it behind.
pub(super) fn tie(it: &Element) -> Option<Hindrance> {
    let id = it.text("id");
    let resource = it.text("rsc");
    let node = it.text("node");
    (it.path == "constraints/rsc_location" && score(it, "score") >= INFINITY).then(|| Hindrance {
        text: format!("the constraint {id} holds {resource} on {node}"),
        resource,
        node: String::new(),
        is_defect: false,
        is_maintenance: false,
    })
}

fn score(it: &Element, name: &str) -> u32 {
    match it.text(name).as_str() {
        "INFINITY" | "+INFINITY" => INFINITY,
        _ => it.number(name),
    }
}
