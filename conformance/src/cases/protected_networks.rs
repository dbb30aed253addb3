//! Virtual machines whose host loses the link of their network.
//!
//! A *mark* is a position in the list of the cluster's events; what comes after it is new.

use base::Generation::{V2008R2, V2012};
use base::Notice;
use base::ProductEvent::{GuestBooted, LiveMigrationCompleted};

use super::products::{count_is, reports, runs_on};
use super::{EVENTUALLY, SINCE_2012R2};
use crate::case::{Case, Mark, Stop};
use crate::lab::Lab;
use crate::trial::Trial;

pub(super) fn cases() -> Vec<Case> {
    vec![it_migrates(), it_has_no_target(), it_is_not_protected()]
}

/// Forms a cluster with a guest on n1, and disconnects `nodes` from the guest's network. Returns
/// the mark before the fault.
fn disconnect(trial: &mut Trial<'_>, nodes: &[&str]) -> Result<usize, Stop> {
    let group = "{ owners: { preferred: [n1, n2, n3] }, \
                 resources: { vm: { type: virtual-machine, network: aside } } }";
    trial.form(&Lab::of(3).restricted_network().group("web", group))?;
    runs_on(trial, "web", "n1")?;
    let mark = trial.mark();
    for node in nodes {
        trial.fault(format!("{{ nic: {node}/aside, do: down }}"))?;
    }
    Ok(mark)
}

/// Disconnects `nodes` from the guest's network. Asserts that the guest stays on n1, and that those
/// nodes have detected their lost links.
fn stays(trial: &mut Trial<'_>, nodes: &[&str]) -> Result<(), Stop> {
    let mark = disconnect(trial, nodes)?;
    trial.stays(EVENTUALLY, "it is online on n1", |seen| {
        seen.online("web") && seen.owner("web") == Some("n1")
    })?;
    let lost = trial.events(mark, |it| {
        matches!(it, Notice::InterfaceChanged { up: false, .. })
    });
    trial.check("the hosts have lost their links", lost.len() >= nodes.len())
}

fn it_migrates() -> Case {
    Case {
        id: "protected-network/the-guest-migrates-to-a-connected-host".into(),
        title: "A guest whose network is disconnected is event 1255, and migrates live to a host \
                that has the network"
            .into(),
        clauses: &["RCM-7"],
        source: &[("16", Mark::Secondary), ("9", Mark::Stated)],
        generations: SINCE_2012R2,
        run: Box::new(|trial| {
            let mark = disconnect(trial, &["n2", "n1"])?;
            runs_on(trial, "web", "n3")?;
            reports(trial, mark, LiveMigrationCompleted)?;
            count_is(trial, mark, LiveMigrationCompleted, 1)?;
            count_is(trial, mark, GuestBooted, 0)?;
            let logged = trial.logged(mark, 1255);
            trial.check("n1 logs event 1255", logged.iter().any(|it| it == "n1"))
        }),
    }
}

fn it_has_no_target() -> Case {
    Case {
        id: "protected-network/the-guest-stays-if-no-host-is-connected".into(),
        title: "A guest stays where it is while no host has its network".into(),
        clauses: &["RCM-7"],
        source: &[("16", Mark::Secondary)],
        generations: SINCE_2012R2,
        run: Box::new(|trial| stays(trial, &["n3", "n2", "n1"])),
    }
}

fn it_is_not_protected() -> Case {
    Case {
        id: "protected-network/there-is-none-before-2012-r2".into(),
        title: "Before 2012 R2 a guest stays on a host that has lost its network".into(),
        clauses: &["RCM-7"],
        source: &[("16", Mark::Secondary)],
        generations: &[V2008R2, V2012],
        run: Box::new(|trial| stays(trial, &["n1"])),
    }
}
