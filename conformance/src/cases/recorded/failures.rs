//! Cases for the cluster's reaction when a health check fails or hangs.
//!
//! A *mark* is a position in the list of recorded calls; what comes after it is new.

use std::time::Duration;

use base::EntryName::{self, IsAlive, LooksAlive, Offline, Online, Terminate};
use base::ResourceState;
use lab_report::statistics::median;

use super::{OFTEN, SCRIPT, checked_on_the_owner, checks, count, form, mark, since, watch};
use crate::case::{Case, Mark, Stop};
use crate::cases::{EVENTUALLY, SINCE_2008, secs};
use crate::observation::Observation;
use crate::subject::Of;
use crate::trial::Trial;

/// A policy whose IsAlive interval is too long for a periodic call during a case.
const QUICK_ONLY: &str = "poll: { looks-alive: 4s, is-alive: 600s }";
/// A policy that leaves a resource failed, so that the suite's polling cannot miss that state.
const NO_RESTART: &str = "restart: { on-failure: do-nothing }";
/// The time allowed for a cluster to show the result of a check; no source gives a bound.
const SHOWN: Duration = secs(20);

pub(super) fn cases() -> Vec<Case> {
    vec![
        is_alive_follows(),
        looks_alive_alone_fails_nothing(),
        found_by_looks_alive(),
        is_alive_fails_the_resource(),
        terminate_follows(),
        checks_resume_after_a_restart(),
        a_hang_is_given_up(),
    ]
}

fn is_failed(seen: &Observation) -> bool {
    seen.state(SCRIPT) == ResourceState::Failed
}

/// Waits until any check that a cluster makes right after Online is over.
fn settle(trial: &mut Trial<'_>) {
    trial.run(secs(5));
}

fn is_alive_follows() -> Case {
    Case {
        id: "looks-alive/a-script-that-fails-it-gets-is-alive-at-once".into(),
        title: "Every failed LooksAlive of a script is followed by IsAlive at once".into(),
        clauses: &["TOP-2"],
        source: &[("1.2", Mark::Stated), ("2", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            form(trial, 1, QUICK_ONLY)?;
            settle(trial);
            let unasked = count(&watch(trial, secs(9)), IsAlive);
            trial.equal(
                "the number of IsAlive while LooksAlive succeeds",
                unasked,
                0,
            )?;
            let mark = mark(trial);
            trial.health(SCRIPT, false, true)?;
            trial.run(secs(18));
            let calls = checks(trial, mark);
            let pairs = calls.iter().zip(calls.iter().skip(1));
            let mut delays = Vec::new();
            for (failed, next) in pairs.filter(|(it, _)| it.failed) {
                let what = "the check after a failed LooksAlive";
                trial.equal(what, next.entry.label(), IsAlive.label())?;
                delays.push(next.at.saturating_sub(failed.at));
            }
            trial.check(
                "LooksAlive fails twice, each time with IsAlive",
                delays.len() >= 2,
            )?;
            // "At once" means well before the next periodic check. Use the median, because a busy
            // node may delay single calls.
            let at_once = median(delays).is_some_and(|it| it < secs(2));
            trial.check("IsAlive follows within 2 s", at_once)
        }),
    }
}

fn looks_alive_alone_fails_nothing() -> Case {
    Case {
        id: "looks-alive/a-script-that-fails-only-it-stays-online".into(),
        title: "A script whose LooksAlive keeps failing stays online while IsAlive succeeds".into(),
        clauses: &["TOP-2"],
        source: &[("1.2", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            form(trial, 1, &format!("{QUICK_ONLY}, {NO_RESTART}"))?;
            let mark = mark(trial);
            trial.health(SCRIPT, false, true)?;
            trial.stays(secs(30), "the script is online", |seen| seen.online("app"))?;
            let failed = since(trial.seen(), mark).filter(|it| it.failed).count();
            trial.check("LooksAlive has failed at least four times", failed >= 4)?;
            let ended = since(trial.seen(), mark).any(|it| matches!(it.entry, Terminate | Offline));
            trial.check("the script gets neither Terminate nor Offline", !ended)
        }),
    }
}

fn found_by_looks_alive() -> Case {
    Case {
        id: "looks-alive/a-script-that-breaks-is-found-by-the-next-call".into(),
        title: "A script that fails both checks is failed by its next LooksAlive".into(),
        clauses: &["TOP-2"],
        source: &[("1.2", Mark::Stated), ("10", Mark::Inferred)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            form(trial, 1, &format!("{QUICK_ONLY}, {NO_RESTART}"))?;
            settle(trial);
            let mark = mark(trial);
            trial.fault(format!("{{ resource: {SCRIPT}, do: fail }}"))?;
            trial.within(secs(4) + SHOWN, "the script is failed", is_failed)?;
            let first = checks(trial, mark).into_iter().find(|it| it.failed);
            let first = first.map(|it| it.entry.label());
            trial.equal("the first check to fail", first, Some(LooksAlive.label()))
        }),
    }
}

fn is_alive_fails_the_resource() -> Case {
    Case {
        id: "is-alive/a-script-that-fails-it-is-failed".into(),
        title: "One failed IsAlive fails a script and stops it, though LooksAlive succeeds".into(),
        clauses: &["TOP-2", "RCM-5"],
        source: &[("1.2", Mark::Stated), ("2", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            let policy = "poll: { looks-alive: 4s, is-alive: 12s }";
            let mark = fail_is_alive(trial, policy)?;
            let failed = checks(trial, mark).into_iter().filter(|it| it.failed);
            let failed: Vec<_> = failed.map(|it| it.entry.label()).collect();
            trial.equal("what has failed", failed, vec![IsAlive.label()])?;
            trial.claim();
            let later = watch(trial, secs(14)).len();
            trial.equal("the number of checks of the failed script", later, 0)
        }),
    }
}

fn terminate_follows() -> Case {
    Case {
        id: "is-alive/a-script-that-fails-it-gets-terminate".into(),
        title: "A failed IsAlive of a script is followed by Terminate, not by Offline".into(),
        clauses: &["TOP-2", "RCM-5"],
        source: &[("1.2", Mark::Stated), ("2", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            let is_pacemaker = trial.shape().is_some_and(|it| it.is_pacemaker());
            trial.requires("Terminate, which only Windows has", !is_pacemaker)?;
            let mark = fail_is_alive(trial, OFTEN)?;
            trial.run(secs(5));
            let after = since(trial.seen(), mark).skip_while(|it| !it.failed);
            let end = after
                .map(|it| it.entry)
                .find(|it| matches!(it, Terminate | Offline));
            let end = end.map(EntryName::label);
            trial.equal("the call that ends it", end, Some(Terminate.label()))
        }),
    }
}

/// Forms a cluster with a script that is not restarted, makes its IsAlive fail, and waits until it
/// is failed. The policy `poll` must call IsAlive at least every 12 s. Returns the mark before the
/// fault.
fn fail_is_alive(trial: &mut Trial<'_>, poll: &str) -> Result<usize, Stop> {
    form(trial, 1, &format!("{poll}, {NO_RESTART}"))?;
    let mark = mark(trial);
    trial.health(SCRIPT, true, false)?;
    trial.within(
        secs(12) + SHOWN,
        "the script is failed and stopped",
        |seen| is_failed(seen) && seen.running(SCRIPT) == 0,
    )?;
    Ok(mark)
}

fn checks_resume_after_a_restart() -> Case {
    Case {
        id: "is-alive/a-script-is-checked-again-after-a-restart".into(),
        title: "A script that has failed is restarted on its node, and its checks resume".into(),
        clauses: &["TOP-2", "RCM-5"],
        source: &[("1.1", Mark::Stated), ("1.2", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            form(trial, 1, &format!("{OFTEN}, restart: {{ limit: 3 }}"))?;
            let owner = trial.owner("app")?;
            let mark = mark(trial);
            trial.fault(format!("{{ resource: {SCRIPT}, do: fail }}"))?;
            trial.within(secs(60), "the script fails and gets Online again", |seen| {
                let mut after = since(seen, mark).skip_while(|it| !it.failed);
                after.any(|it| it.entry == Online) && seen.online("app")
            })?;
            trial.claim();
            let now = trial.owner("app")?;
            trial.equal("the owner", now, owner)?;
            checked_on_the_owner(trial)
        }),
    }
}

/// Returns the case for a health check that hangs. No source says whether PendingTimeout or
/// DeadlockTimeout limits a call of a script, so the case allows the longer one. The case does not
/// shorten DeadlockTimeout, because its expiry arms a watchdog of the kernel.
fn a_hang_is_given_up() -> Case {
    Case {
        id: "is-alive/a-script-that-hangs-is-failed".into(),
        title: "While a health check of a script hangs no other is called, and in the end the \
                script is failed"
            .into(),
        clauses: &["TOP-2", "RCM-12"],
        source: &[
            ("1.2", Mark::Stated),
            ("1.5", Mark::Excerpt),
            ("2", Mark::Stated),
        ],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            form(trial, 1, &format!("{OFTEN}, {NO_RESTART}, pending: 40s"))?;
            let is_pacemaker = trial.shape().is_some_and(|it| it.is_pacemaker());
            let kind = Of::Type("Generic Script".into());
            let deadlock = match is_pacemaker {
                true => 0,
                false => trial.number(&kind, "DeadlockTimeout")?,
            };
            // The script ends a hang by itself after ten minutes.
            trial.requires("a DeadlockTimeout of at most 8 min", deadlock <= 480_000)?;
            trial.fault(format!("{{ resource: {SCRIPT}, do: hang }}"))?;
            // One call may have been in progress, and the next one hangs.
            let calls = watch(trial, secs(20)).len();
            trial.check("no check is called while another hangs", calls <= 2)?;
            let limit = Duration::from_millis(deadlock.into()).max(EVENTUALLY);
            trial.within(limit + secs(60), "the script is failed", is_failed)
        }),
    }
}
