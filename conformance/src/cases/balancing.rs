//! Virtual machines are spread by free memory, shared volumes by number (reference section 16).

use super::{EVENTUALLY, SINCE_2012R2};
use crate::case::{Case, Mark, Stop};
use crate::lab::Lab;
use crate::trial::Trial;

pub(super) fn cases() -> Vec<Case> {
    vec![a_drain_goes_by_free_memory(), volumes_are_evened_out()]
}

/// Waits until the groups are online, with `counts` of them on `n1`, `n2` and `n3`.
fn are_spread(trial: &mut Trial<'_>, groups: &[&str], counts: [usize; 3]) -> Result<(), Stop> {
    trial.within(EVENTUALLY, &format!("the nodes own {counts:?}"), |seen| {
        let owns = |node| {
            groups
                .iter()
                .filter(|it| seen.owner(it) == Some(node))
                .count()
        };
        groups.iter().all(|it| seen.online(it)) && ["n1", "n2", "n3"].map(owns) == counts
    })
}

fn a_drain_goes_by_free_memory() -> Case {
    const SMALL: [&str; 6] = ["a", "b", "c", "d", "e", "f"];
    let machine = |node, size| {
        let vm = format!("{{ type: virtual-machine, memory: {size}GiB }}");
        format!("{{ owners: {{ preferred: [{node}] }}, resources: {{ vm: {vm} }} }}")
    };
    Case {
        id: "balancing/a-drain-goes-by-free-memory".into(),
        title: "A drain spreads virtual machines so that the nodes' free memory is evened out"
            .into(),
        clauses: &["RCM-7"],
        source: &[("16", Mark::Stated)],
        generations: SINCE_2012R2,
        run: Box::new(move |trial| {
            let lab = Lab::of(3).memory("16GiB").group("big", &machine("n2", 8));
            let add = |lab: Lab, name| lab.group(name, &machine("n1", 2));
            trial.form(&SMALL.into_iter().fold(lab, add))?;
            are_spread(trial, &SMALL, [6, 0, 0])?;
            trial.act("{ do: drain, node: n1 }")?;
            are_spread(trial, &SMALL, [0, 1, 5])
        }),
    }
}

fn volumes_are_evened_out() -> Case {
    const VOLUMES: [&str; 6] = ["v1", "v2", "v3", "v4", "v5", "v6"];
    Case {
        id: "balancing/volumes-are-evened-out".into(),
        title: "Every node coordinates as many shared volumes: at the start, after a failover and \
                after a join"
            .into(),
        clauses: &["BOT-4", "RCM-8"],
        source: &[("16", Mark::Stated)],
        generations: SINCE_2012R2,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3).shared_volumes(&VOLUMES))?;
            are_spread(trial, &VOLUMES, [2, 2, 2])?;
            trial.power_off(&["n2".into()])?;
            are_spread(trial, &VOLUMES, [3, 0, 3])?;
            trial.act("{ do: heal }")?;
            are_spread(trial, &VOLUMES, [2, 2, 2])
        }),
    }
}
