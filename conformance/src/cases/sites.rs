//! Sites decide where groups go (2016 and later; reference section 16).

use super::{EVENTUALLY, SINCE_2016, secs};
use crate::case::{Case, Mark, Stop};
use crate::lab::Lab;
use crate::trial::Trial;

pub(super) fn cases() -> Vec<Case> {
    vec![
        stays_at_its_site("drain", |trial| trial.act("{ do: drain, node: n6 }")),
        stays_at_its_site("failover", |trial| trial.power_off(&["n6".into()])),
        a_cold_start_goes_to_the_preferred_site(),
    ]
}

const EAST: &[&str] = &["n1", "n2", "n3"];
const WEST: &[&str] = &["n4", "n5", "n6"];
/// Enough groups that random placement would not put them all at one site.
const GROUPS: [&str; 6] = ["a", "b", "c", "d", "e", "f"];

fn stretched() -> Lab {
    let program = "{ resources: { it: { type: generic-application, command: sleep 86400 } } }";
    let add = |lab: Lab, name| lab.group(name, program);
    GROUPS.into_iter().fold(Lab::of(6).two_sites(), add)
}

fn come_online_at(trial: &mut Trial<'_>, groups: &[&str], nodes: &[&str]) -> Result<(), Stop> {
    let what = format!("{} are online on {}", groups.join(", "), nodes.join(" or "));
    trial.within(EVENTUALLY, &what, |seen| {
        let is_there = |group| seen.owner(group).is_some_and(|it| nodes.contains(&it));
        groups
            .iter()
            .all(|group| seen.online(group) && is_there(group))
    })
}

fn stays_at_its_site(event: &str, leave: fn(&mut Trial<'_>) -> Result<(), Stop>) -> Case {
    Case {
        id: format!("sites/a-{event}-stays-at-the-site"),
        title: format!("At a {event}, groups go to a node of the same site before any other"),
        clauses: &["RCM-7", "RCM-8"],
        source: &[("16", Mark::Secondary)],
        generations: SINCE_2016,
        run: Box::new(move |trial| {
            trial.form(&stretched())?;
            for group in GROUPS {
                trial.act(format!("{{ do: move, group: {group}, to: n6 }}"))?;
            }
            come_online_at(trial, &GROUPS, &["n6"])?;
            leave(trial)?;
            come_online_at(trial, &GROUPS, &["n4", "n5"])
        }),
    }
}

fn a_cold_start_goes_to_the_preferred_site() -> Case {
    Case {
        id: "sites/a-cold-start-goes-to-the-preferred-site".into(),
        title: "When the cluster starts, a group goes to its PreferredSite, else to the cluster's"
            .into(),
        clauses: &["RCM-8"],
        source: &[("16", Mark::Secondary)],
        generations: SINCE_2016,
        run: Box::new(|trial| {
            let lab = stretched();
            trial.form(&lab)?;
            trial.act("{ do: move, group: a, to: n5 }")?;
            come_online_at(trial, &["a"], &["n5"])?;
            trial.act("{ do: set, property: PreferredSite, value: west }")?;
            trial.act("{ do: set, group: a, property: PreferredSite, value: east }")?;
            trial.run(secs(5));
            trial.power_off(&lab.names())?;
            trial.needs(EVENTUALLY, "the cluster is down", |seen| !seen.quorate())?;
            trial.act("{ do: heal }")?;
            come_online_at(trial, &["a"], EAST)?;
            come_online_at(trial, &GROUPS[1..], WEST)
        }),
    }
}
