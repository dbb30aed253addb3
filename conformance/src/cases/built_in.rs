//! The built-in resource types, tested with what a real cluster shows: each comes online on every
//! node, and is damaged, noticed and restarted. A real cluster lends its spare address, name and
//! disk to the role `spare`.

use base::{GroupState, ResourceState};

use super::{EVENTUALLY, SINCE_2008, secs};
use crate::case::{Case, Mark, Stop};
use crate::evidence::Evidence;
use crate::lab::Lab;
use crate::observation::Observation;
use crate::trial::{NodeResult, Trial};
use crate::words::Worded;

/// The restart is delayed so that slow polls see the failure.
const POLICY: &str = "policy: { poll: { looks-alive: 5s, is-alive: 10s }, \
                      restart: { limit: 64, delay: 8s } }";
/// IsAlive's interval in [`POLICY`], and time for the check itself.
const NOTICING_SECONDS: u64 = 15;
/// The default PendingTimeout.
const STARTING_SECONDS: u64 = 180;

/// The name and title of each case, with the resources of its role; the last is tested.
const TABLE: [(&str, &str, &[&str]); 4] = [
    (
        "ip-address",
        "An IP Address runs on every node, and is restarted when its address is removed",
        &["ip"],
    ),
    (
        "network-name",
        "A Network Name runs on every node, and is restarted after a failure",
        &["ip", "name"],
    ),
    (
        "physical-disk",
        "A Physical Disk runs on every node, and is restarted after a failure",
        &["disk"],
    ),
    (
        "file-share",
        "A share runs on every node, and is restarted when it is deleted",
        &["ip", "name", "disk", "share"],
    ),
];

pub(super) fn cases() -> Vec<Case> {
    let case = |(id, title, resources): (&str, &'static str, &'static [&'static str])| Case {
        id: format!("built-in/{id}"),
        title: title.into(),
        clauses: &["TOP-2"],
        source: &[("2", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(move |trial| verify(trial, resources)),
    };
    TABLE.map(case).into()
}

fn lab(resources: &[&str]) -> Lab {
    let text = |it: &&str| match *it {
        "ip" => format!("ip: {{ type: ip-address, address: 10.10.1.101, {POLICY} }}"),
        "name" => format!("name: {{ type: network-name, name: SPARE, depends: ip, {POLICY} }}"),
        // The disk is the user's, so its policy stays as it is.
        "disk" => "disk: { type: physical-disk, lun: san/spare }".to_owned(),
        _ => format!(r"share: {{ type: file-share, path: 'D:\data', depends: name, {POLICY} }}"),
    };
    let all = Vec::from_iter(resources.iter().map(text)).join(", ");
    Lab::of(2)
        .or_nodes(1..)
        .spare_disk()
        .group("spare", &format!("{{ resources: {{ {all} }} }}"))
}

fn verify(trial: &mut Trial<'_>, resources: &[&str]) -> Result<(), Stop> {
    let is_routed = trial.shape().is_some_and(|it| it.is_routed);
    trial.requires(
        "one subnet for all nodes",
        !(is_routed && resources.contains(&"ip")),
    )?;
    trial.form(&lab(resources))?;
    let tested = resources.last().copied().unwrap_or_default();
    for node in trial.nodes() {
        if arrives(trial, &node)? && matches!(tested, "ip" | "name") {
            recovers(trial, tested, &node)?;
        }
    }
    trial.all_nodes_are_right()?;
    // These two are damaged only once: a disk has few restarts, and a share may stay deleted.
    match tested {
        "disk" => {
            let mark = trial.mark();
            trial.fault("{ resource: spare/disk, do: fail }")?;
            trial.run(secs(NOTICING_SECONDS));
            trial.logs(mark, Evidence::Documented.of(1069))?;
        }
        "share" => {
            trial.fault("{ resource: spare/share, do: remove-share }")?;
            let is_noticed = trial.run_until(secs(NOTICING_SECONDS), |seen| {
                seen.state("spare/share") != ResourceState::Online
            });
            // Event 1055 is documented, but Windows may take a deletion for the administrator's
            // wish.
            let failure = Evidence::Inferred.of("a deleted share is a failure".to_owned());
            trial.must_show(|it| {
                it.check_exact(failure, "the deleted share is noticed", is_noticed)
            })?;
        }
        _ => return Ok(()),
    }
    trial.within(EVENTUALLY, "the role is online again", |seen| {
        seen.online("spare")
    })
}

fn runs_on(node: &str) -> impl Fn(&Observation) -> bool {
    move |seen| seen.online("spare") && seen.owner("spare") == Some(node)
}

/// Records how long a condition takes on a node, and returns whether it has come in time.
fn time(
    trial: &mut Trial<'_>,
    (what, node, seconds): (&str, &str, u64),
    until: impl FnMut(&Observation) -> bool,
) -> bool {
    let start = trial.seen().at;
    let expected = format!("within {seconds} s");
    let holds = trial.run_until(secs(seconds), until);
    let took = trial.seen().at.saturating_sub(start).words();
    let result = NodeResult {
        node: node.to_owned(),
        measured: if holds { took } else { "not seen".to_owned() },
        problem: (!holds).then(|| format!("the resource was not {what} {expected}")),
    };
    trial.on_nodes((what, &expected), [result]);
    holds
}

fn arrives(trial: &mut Trial<'_>, node: &str) -> Result<bool, Stop> {
    if trial.owner("spare")? != node {
        trial.act(format!("{{ do: move, group: spare, to: {node} }}"))?;
    }
    if trial.seen().group_state("spare") == GroupState::Failed {
        trial.act("{ do: online, group: spare }")?;
    }
    Ok(time(
        trial,
        ("online", node, STARTING_SECONDS),
        runs_on(node),
    ))
}

fn recovers(trial: &mut Trial<'_>, resource: &str, node: &str) -> Result<(), Stop> {
    let path = format!("spare/{resource}");
    trial.fault(format!("{{ resource: {path}, do: fail }}"))?;
    if time(trial, ("found damaged", node, NOTICING_SECONDS), |seen| {
        seen.state(&path) != ResourceState::Online
    }) {
        time(trial, ("restarted", node, STARTING_SECONDS), runs_on(node));
    }
    Ok(())
}
