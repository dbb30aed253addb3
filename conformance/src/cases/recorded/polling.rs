//! Cases for the intervals of a healthy resource's checks, and the node on which they are called.

use std::time::Duration;

use base::EntryName::{self, IsAlive, LooksAlive};
use base::ResourceState;
use lab_report::statistics::median;

use super::{OFTEN, SCRIPT, WATCH, checked_on_the_owner, form, watch};
use crate::case::{Case, Mark, Stop};
use crate::cases::{EVENTUALLY, SINCE_2008, gaps, secs};
use crate::subject::Of;
use crate::trial::Trial;
use crate::words::Worded;

pub(super) fn cases() -> Vec<Case> {
    vec![
        own_interval("looks-alive", LooksAlive, secs(3)),
        own_interval("is-alive", IsAlive, secs(6)),
        interval_of_the_type("looks-alive", LooksAlive),
        interval_of_the_type("is-alive", IsAlive),
        changed_interval_of_the_type(),
        none_while_offline(),
        checks_follow_the_owner(),
    ]
}

/// Asserts the interval of a check from the gaps between its calls. The median decides: a busy
/// node delays single calls, and no source says whether LooksAlive is left out when IsAlive is due.
fn is_polled(trial: &mut Trial<'_>, entry: EntryName, every: Duration) -> Result<(), Stop> {
    let name = entry.label();
    let time = (every * 7).min(secs(70)).max(every * 7 / 2);
    let calls = watch(trial, time)
        .into_iter()
        .filter(|it| it.entry == entry);
    let gaps = gaps(&calls.map(|it| it.at).collect::<Vec<_>>());
    let often = format!("{name} is called at least three times in {}", time.words());
    trial.check(&often, gaps.len() >= 2)?;
    let longest = gaps.iter().max().copied().unwrap_or_default();
    let median = median(gaps).unwrap_or_default();
    trial.interval(name, median, every)?;
    trial.between(
        &format!("the longest pause of {name}"),
        longest,
        (median, every * 5 / 2),
    )
}

fn own_interval(area: &str, entry: EntryName, every: Duration) -> Case {
    let name = entry.label();
    // A cluster may skip LooksAlive when IsAlive is due, which doubles that gap. Keep IsAlive rare,
    // so that most gaps are regular.
    let policy = match entry {
        LooksAlive => "poll: { looks-alive: 3s, is-alive: 60s }",
        _ => OFTEN,
    };
    Case {
        id: format!("{area}/a-script-is-called-at-its-own-interval"),
        title: format!("{name} of a script is called at the {name}PollInterval of its resource"),
        clauses: &["TOP-2"],
        source: &[("1.1", Mark::Stated), ("2", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(move |trial| {
            form(trial, 1, policy)?;
            is_polled(trial, entry, every)
        }),
    }
}

fn interval_of_the_type(area: &str, entry: EntryName) -> Case {
    let name = entry.label();
    Case {
        id: format!("{area}/a-script-is-called-at-the-interval-of-its-type"),
        title: format!("Without an interval of its own, {name} is called at that of the type"),
        clauses: &["TOP-2"],
        source: &[("1.1", Mark::Stated), ("2", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(move |trial| {
            form(trial, 1, "")?;
            let property = format!("{name}PollInterval");
            let millis = trial.number(&Of::Type("Generic Script".into()), &property)?;
            let fits = (1_000..=180_000).contains(&millis);
            trial.requires(
                &format!("a {property} of the type between 1 s and 3 min"),
                fits,
            )?;
            if millis != if entry == IsAlive { 60_000 } else { 5_000 } {
                trial.note(format!("{property} of Generic Script is tuned to {millis}"));
            }
            is_polled(trial, entry, Duration::from_millis(millis.into()))
        }),
    }
}

fn changed_interval_of_the_type() -> Case {
    Case {
        id: "looks-alive/a-script-inherits-a-changed-interval".into(),
        title: "A script that comes online after its type's interval has changed is called at the \
                new one"
            .into(),
        clauses: &["TOP-2"],
        source: &[("1.1", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            form(trial, 1, "")?;
            take_offline(trial)?;
            let set = "do: set, type: Generic Script, property: LooksAlivePollInterval";
            trial.act(format!("{{ {set}, value: 3000 }}"))?;
            bring_online(trial)?;
            is_polled(trial, LooksAlive, secs(3))
        }),
    }
}

fn none_while_offline() -> Case {
    Case {
        id: "is-alive/a-script-is-not-called-while-offline".into(),
        title: "Health checks of a script end when it goes offline, and resume when it is online"
            .into(),
        clauses: &["TOP-2"],
        source: &[("1.2", Mark::Excerpt)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            form(trial, 1, OFTEN)?;
            take_offline(trial)?;
            let calls = watch(trial, WATCH).len();
            trial.equal("the number of health checks while offline", calls, 0)?;
            trial.claim();
            bring_online(trial)?;
            checked_on_the_owner(trial)
        }),
    }
}

fn checks_follow_the_owner() -> Case {
    Case {
        id: "looks-alive/a-script-is-called-on-its-owner-only".into(),
        title: "Health checks of a script are called on its owner only, before and after a move"
            .into(),
        clauses: &["TOP-2"],
        source: &[("1.2", Mark::Excerpt), ("3.1", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            form(trial, 2, OFTEN)?;
            checked_on_the_owner(trial)?;
            let other = if trial.owner("app")? == "n1" {
                "n2"
            } else {
                "n1"
            };
            super::place(trial, &[("app", other)], EVENTUALLY)?;
            checked_on_the_owner(trial)
        }),
    }
}

fn take_offline(trial: &mut Trial<'_>) -> Result<(), Stop> {
    trial.act("{ do: offline, group: app }")?;
    trial.needs(EVENTUALLY, "the script is offline", |seen| {
        seen.state(SCRIPT) == ResourceState::Offline && seen.running(SCRIPT) == 0
    })
}

fn bring_online(trial: &mut Trial<'_>) -> Result<(), Stop> {
    trial.act("{ do: online, group: app }")?;
    trial.needs(EVENTUALLY, "the script is online", |seen| {
        seen.online("app")
    })
}
