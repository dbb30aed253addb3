//! Cases for the effects of a hung resource host on its own resources and on others.

use super::{EVENTUALLY, PROGRAM, SAMPLE, SINCE_2008, SINCE_2016, enters, secs};
use crate::case::{Case, Mark};
use crate::lab::Lab;
use crate::subject::PlainReply;
use base::{Notice, ResourceState};

pub(super) fn cases() -> Vec<Case> {
    vec![
        a_hung_call_ends_after_the_deadlock_timeout(),
        a_separate_monitor_protects_the_others(),
        a_type_gets_no_more_monitors_than_it_may(),
        a_script_that_hangs_is_run_no_more(),
    ]
}

fn a_hung_call_ends_after_the_deadlock_timeout() -> Case {
    Case {
        id: "isolation/a-hung-call-ends-after-the-deadlock-timeout".into(),
        title: "A health check that hangs ends its host after DeadlockTimeout, and the resource \
            is restarted"
            .into(),
        clauses: &["RCM-12", "ARCH-4"],
        source: &[("1.1", Mark::Stated), ("1.5", Mark::Excerpt)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            trial.form(&Lab::of(2).program(""))?;
            let timeout = secs(300);
            let mark = trial.mark();
            let start = trial.seen().at;
            trial.fault(format!("{{ resource: {PROGRAM}, do: hang }}"))?;
            trial.run(timeout + secs(10));
            let ended = trial.first(mark, "the end of the host", |notice| {
                matches!(notice, Notice::HostExited { .. })
            })?;
            let bounds = (timeout, timeout + secs(7));
            trial.between("the end of the host", ended.saturating_sub(start), bounds)?;
            trial.first(mark, "the call that timed out", |notice| {
                matches!(notice, Notice::EntryPointTimedOut { .. })
            })?;
            trial.within(EVENTUALLY, "the group is online again", |seen| {
                seen.online("app")
            })?;
            let up = trial.seen().all_up(["n1", "n2"]);
            trial.check("both cluster services run on", up)
        }),
    }
}

fn a_separate_monitor_protects_the_others() -> Case {
    Case {
        id: "isolation/a-separate-monitor-protects-the-others".into(),
        title: "A resource that hangs in a monitor of its own leaves the others alone".into(),
        clauses: &["RCM-12", "MON-2"],
        source: &[("1.1", Mark::Stated), ("1.5", Mark::Excerpt)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            let other =
                "{ resources: { calm: { type: generic-application, command: sleep 86400 } } }";
            let policy = "monitor: separate, deadlock: 60s";
            trial.form(&Lab::of(2).program(policy).group("other", other))?;
            let mark = trial.mark();
            trial.fault(format!("{{ resource: {PROGRAM}, do: hang }}"))?;
            trial.stays(secs(180), "the other resource is online", |seen| {
                seen.state("other/calm") == ResourceState::Online
            })?;
            trial.first(mark, "the end of the hung host", |notice| {
                matches!(notice, Notice::HostExited { .. })
            })?;
            Ok(())
        }),
    }
}

/// Returns a lab with two programs on n1: one to hang, and one that stays healthy.
fn two_programs() -> Lab {
    let calm = "{ calm: { type: generic-application, command: sleep 86400 } }";
    let owners = "owners: { preferred: n1 }";
    let other = format!("{{ {owners}, resources: {calm} }}");
    Lab::of(2)
        .program_in_group(
            &format!("{owners},"),
            "deadlock: 30s, restart: { limit: 9 }",
        )
        .group("other", &other)
}

fn a_type_gets_no_more_monitors_than_it_may() -> Case {
    Case {
        id: "isolation/a-type-gets-no-more-monitors-than-it-may".into(),
        title: "A resource that hung goes on in a monitor of its own, unless MaximumMonitors of \
                its type lets it have none: then it takes the others along once more"
            .into(),
        clauses: &["RCM-12", "MON-2"],
        source: &[("1.1", Mark::Stated)],
        generations: SINCE_2016,
        run: Box::new(|trial| {
            for (most, along) in [(1, false), (0, true)] {
                trial.form(&two_programs())?;
                let set = "do: set, type: Generic Application, property: MaximumMonitors";
                let told = trial.answer(format!("{{ {set}, value: {most} }}"))?;
                trial.equal("the answer", told, PlainReply::Done)?;
                trial.fault(format!("{{ resource: {PROGRAM}, do: hang }}"))?;
                trial.run(secs(60));
                trial.needs(EVENTUALLY, "both are online again", |seen| {
                    seen.online("app") && seen.online("other")
                })?;
                let calm = trial.id("other/calm")?;
                let mark = trial.mark();
                trial.fault(format!("{{ resource: {PROGRAM}, do: hang }}"))?;
                trial.run(secs(60));
                trial.first(mark, "the end of a host", |notice| {
                    matches!(notice, Notice::HostExited { .. })
                })?;
                let failed = trial.events(mark, enters(calm, ResourceState::Failed));
                trial.equal(
                    "whether the other one went along",
                    !failed.is_empty(),
                    along,
                )?;
            }
            Ok(())
        }),
    }
}

fn a_script_that_hangs_is_run_no_more() -> Case {
    Case {
        id: "isolation/a-script-that-hangs-is-run-no-more".into(),
        title:
            "A generic script whose entry point does not return is event 1232; nothing of it is \
                run on that node any more, 1233, so its group goes to another, and its host goes on"
                .into(),
        clauses: &["RCM-12"],
        source: &[("2", Mark::Stated), ("9", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            let script = "{ check: { type: generic-script, script: 'true' } }";
            let owners = "owners: { preferred: n1 }";
            let group = format!("{{ {owners}, resources: {script} }}");
            trial.form(&two_programs().group("scripted", &group))?;
            let id = trial.id("scripted/check")?;
            let mark = trial.mark();
            trial.fault("{ resource: scripted/check, do: hang }")?;
            trial.within(
                EVENTUALLY,
                "the group is online on the other node",
                |seen| seen.online("scripted") && seen.owner("scripted") == Some("n2"),
            )?;
            for event in [1232, 1233] {
                let what = format!("event {event}");
                trial.first(mark, &what, |notice| {
                    let of =
                        matches!(notice, Notice::OfResource { resource, .. } if *resource == id);
                    of && notice.event_id() == Some(event)
                })?;
            }
            let ended = trial.events(mark, |it| matches!(it, Notice::HostExited { .. }));
            trial.equal("hosts that ended", ended.len(), 0)
        }),
    }
}
