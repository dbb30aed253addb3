//! Resource hosts as processes: apart from the service, started by it, and started again.

use super::{ALL, EVENTUALLY, PROGRAM, SAMPLE, SINCE_2008, SINCE_2008R2, SINCE_2016, enters, secs};
use crate::case::{Case, Mark, Stop};
use crate::lab::Lab;
use crate::observation::{Observation, Service};
use crate::subject::PlainReply;
use crate::trial::Trial;
use base::{EntryName, Generation, Notice, ResourceState};
use std::time::Duration;

pub(super) fn cases() -> Vec<Case> {
    vec![
        the_end_of_a_host_is_not_the_end_of_the_service(),
        the_end_of_the_service_ends_its_hosts(),
        a_slow_online_fails_after_the_pending_timeout(),
        a_slow_online_within_the_pending_timeout_succeeds(),
        an_online_that_never_returns_is_checked_by_the_deadlock_timeout(),
        nobody_watches_calls_in_2003(),
        a_service_that_hangs_is_ended_after_its_timeout(),
        a_service_that_hangs_takes_its_machine_along_up_to_2016(),
        a_hung_service_stays_a_member(),
        a_deadlock_spares_the_core_group(),
    ]
}

fn the_end_of_a_host_is_not_the_end_of_the_service() -> Case {
    Case {
        id: "monitor/the-end-of-a-host-is-not-the-end-of-the-service".into(),
        title: "When the processes of the resource hosts die, event 1146 is logged, the service \
                goes on, and starts others that take the resources up again"
            .into(),
        clauses: &["MON-1", "ARCH-4"],
        source: &[("1.1", Mark::Stated), ("9", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            let owners = "owners: { preferred: n1 },";
            trial.form(&Lab::of(2).program_in_group(owners, "restart: { limit: 5 }"))?;
            let id = trial.id(PROGRAM)?;
            let mark = trial.mark();
            trial.fault("{ node: n1, do: monitor-kill }")?;
            trial.stays(secs(20), "the service goes on", |seen| seen.up("n1"))?;
            let ended = trial.logged(mark, 1146);
            trial.check("event 1146 is logged", !ended.is_empty())?;
            let halted = trial.events(mark, |it| matches!(it, Notice::Halted { .. }));
            trial.equal("services that ended", halted.len(), 0)?;
            trial.within(EVENTUALLY, "the program runs again", |seen| {
                seen.online("app")
            })?;
            let back = trial.events(mark, enters(id, ResourceState::Online));
            trial.check("it came online anew", !back.is_empty())?;
            let owner = trial.owner("app")?;
            trial.equal("the owner", owner.as_str(), "n1")
        }),
    }
}

fn the_end_of_the_service_ends_its_hosts() -> Case {
    Case {
        id: "monitor/the-end-of-the-service-ends-its-hosts".into(),
        title: "Resource hosts are children of the cluster service: they end with it".into(),
        clauses: &["MON-1"],
        source: &[("1.1", Mark::Stated)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3).program(""))?;
            let owner = trial.owner("app")?;
            trial.fault(format!("{{ node: {owner}, do: kill-service }}"))?;
            trial.within(secs(10), "the program no longer runs there", |seen| {
                let runs = seen.resource(PROGRAM).map(|it| &it.running_on);
                runs.is_none_or(|nodes| !nodes.contains(&owner))
            })?;
            trial.claim();
            trial.within(EVENTUALLY, "the program runs again, once", |seen| {
                seen.online("app") && seen.running(PROGRAM) == 1
            })
        }),
    }
}

const PENDING: &str = "pending: 30s, restart: { on-failure: do-nothing }";

fn slow_online(trial: &mut Trial<'_>, by: Duration) -> Result<usize, Stop> {
    trial.form(&Lab::of(2).program(PENDING))?;
    trial.act("{ do: offline, group: app }")?;
    trial.needs(secs(60), "the program is offline", |seen| {
        seen.state(PROGRAM) == ResourceState::Offline
    })?;
    trial.slow(PROGRAM, by)?;
    let mark = trial.mark();
    trial.act("{ do: online, group: app }")?;
    Ok(mark)
}

fn a_slow_online_fails_after_the_pending_timeout() -> Case {
    Case {
        id: "monitor/a-slow-online-fails-after-the-pending-timeout".into(),
        title: "A resource that says nothing while it comes online fails after PendingTimeout, \
                before DeadlockTimeout"
            .into(),
        clauses: &["TOP-2", "RCM-5"],
        source: &[("1.1", Mark::Stated), ("10", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            let mark = slow_online(trial, secs(90))?;
            trial.run(secs(40));
            let id = trial.id(PROGRAM)?;
            let pending = enters(id, ResourceState::OnlinePending);
            let pending = trial.first(mark, "the begin of the online", pending)?;
            let failed = trial.first(mark, "the failure", enters(id, ResourceState::Failed))?;
            let took = failed.saturating_sub(pending);
            trial.between("the failure", took, (secs(30), secs(31)))
        }),
    }
}

fn a_slow_online_within_the_pending_timeout_succeeds() -> Case {
    Case {
        id: "monitor/a-slow-online-within-the-pending-timeout-succeeds".into(),
        title: "A resource that takes less than PendingTimeout to come online is pending, then \
                online"
            .into(),
        clauses: &["TOP-2", "RCM-5"],
        source: &[("1.1", Mark::Stated)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            let mark = slow_online(trial, secs(20))?;
            trial.run(secs(10));
            let state = trial.seen().state(PROGRAM);
            trial.equal("the state meanwhile", state, ResourceState::OnlinePending)?;
            let group = trial.seen().group_state("app");
            trial.equal("the state of the group", group, base::GroupState::Pending)?;
            trial.within(secs(15), "the program is online", |seen| seen.online("app"))?;
            let id = trial.id(PROGRAM)?;
            let failed = trial.events(mark, enters(id, ResourceState::Failed));
            trial.equal("failures", failed.len(), 0)
        }),
    }
}

fn an_online_that_never_returns_is_checked_by_the_deadlock_timeout() -> Case {
    Case {
        id: "monitor/an-online-that-never-returns-is-judged-by-the-deadlock-timeout".into(),
        title:
            "An Online that does not even answer \"pending\" is ended by DeadlockTimeout, not by \
                the shorter PendingTimeout, and the record names it"
                .into(),
        clauses: &["RCM-5", "RCM-12"],
        source: &[("13", Mark::Secondary)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            let policy = "pending: 20s, deadlock: 60s, restart: { on-failure: do-nothing }";
            trial.form(&Lab::of(2).program(policy))?;
            trial.act("{ do: offline, group: app }")?;
            trial.needs(secs(60), "the program is offline", |seen| {
                seen.state(PROGRAM) == ResourceState::Offline
            })?;
            trial.fault(format!("{{ resource: {PROGRAM}, do: hang }}"))?;
            let mark = trial.mark();
            trial.act("{ do: online, group: app }")?;
            trial.run(secs(70));
            let id = trial.id(PROGRAM)?;
            let pending = enters(id, ResourceState::OnlinePending);
            let pending = trial.first(mark, "the begin of the online", pending)?;
            let timed_out = trial.first(mark, "the call that timed out", |notice| {
                let Notice::EntryPointTimedOut {
                    resource, entry, ..
                } = notice
                else {
                    return false;
                };
                *resource == id && *entry == EntryName::Online
            })?;
            let took = timed_out.saturating_sub(pending);
            trial.between("the end of the call", took, (secs(60), secs(61)))
        }),
    }
}

fn nobody_watches_calls_in_2003() -> Case {
    Case {
        id: "monitor/nobody-watches-calls-in-2003".into(),
        title: "Without EnableResourceDllDeadlockDetection a call of 2003 may hang for good; with \
                it, the host ends after ResourceDllDeadlockTimeout, 240 seconds"
            .into(),
        clauses: &["RCM-12", "MON-1"],
        source: &[("1.5", Mark::Stated)],
        generations: &[Generation::V2003],
        run: Box::new(|trial| {
            let exited = |notice: &Notice| matches!(notice, Notice::HostExited { .. });
            trial.form(&Lab::of(2).program(""))?;
            let mark = trial.mark();
            trial.fault(format!("{{ resource: {PROGRAM}, do: hang }}"))?;
            trial.run(secs(900));
            let ended = trial.events(mark, exited);
            trial.equal("hosts that ended", ended.len(), 0)?;
            trial.form(&Lab::of(2).program(""))?;
            trial.act("{ do: set, property: EnableResourceDllDeadlockDetection, value: 1 }")?;
            trial.run(secs(5));
            let mark = trial.mark();
            let start = trial.seen().at;
            trial.fault(format!("{{ resource: {PROGRAM}, do: hang }}"))?;
            trial.run(secs(260));
            let ended = trial.first(mark, "the end of the host", exited)?;
            let took = ended.saturating_sub(start);
            trial.between("the end of the host", took, (secs(240), secs(247)))
        }),
    }
}

fn hang_timeout_name(trial: &Trial<'_>) -> &'static str {
    match trial.generation() {
        it if it <= Generation::V2008R2 => "ClusSvcHeartbeatTimeout",
        _ => "ClusSvcHangTimeout",
    }
}

/// Returns the cluster's hang timeout, in seconds.
fn hang_timeout(trial: &mut Trial<'_>) -> Result<u64, Stop> {
    trial
        .number(&crate::Of::Cluster, hang_timeout_name(trial))
        .map(u64::from)
}

fn a_service_that_hangs_is_ended_after_its_timeout() -> Case {
    Case {
        id: "monitor/a-service-that-hangs-is-ended-after-its-timeout".into(),
        title: "A cluster service that hangs is ended after ClusSvcHangTimeout; with \
                HangRecoveryAction 0 never"
            .into(),
        clauses: &["BOT-3"],
        source: &[("1.5", Mark::Stated)],
        generations: ALL,
        run: Box::new(|trial| {
            let timeout = hang_timeout_name(trial);
            for (set, value) in [
                ("", None),
                (timeout, Some(20)),
                ("HangRecoveryAction", Some(0)),
            ] {
                trial.form(&Lab::of(3))?;
                let seconds = value.unwrap_or(hang_timeout(trial)?);
                if !set.is_empty() {
                    let told = trial
                        .answer(format!("{{ do: set, property: {set}, value: {seconds} }}"))?;
                    trial.equal("the answer", told, PlainReply::Done)?;
                    trial.run(secs(5));
                }
                trial.fault("{ node: n3, do: hang }")?;
                let frozen = |seen: &Observation| {
                    let node = seen.nodes.get("n3");
                    node.is_some_and(|it| it.service == Service::Frozen)
                };
                let before = if seconds == 0 { 300 } else { seconds - 1 };
                trial.stays(secs(before), "the service hangs", frozen)?;
                if seconds == 0 {
                    continue;
                }
                trial.run(secs(2));
                let ended = !frozen(trial.seen());
                trial.check("it is ended", ended)?;
                trial.within(EVENTUALLY, "the node is back", |seen| seen.up("n3"))?;
            }
            Ok(())
        }),
    }
}

fn a_service_that_hangs_takes_its_machine_along_up_to_2016() -> Case {
    Case {
        id: "monitor/a-service-that-hangs-takes-its-machine-along-up-to-2016".into(),
        title: "HangRecoveryAction stops the machine up to 2016 and from 2019 on kills the \
                process alone, so that a virtual machine on it goes on; either can be set"
            .into(),
        clauses: &["BOT-3"],
        source: &[("1.5", Mark::Stated)],
        generations: SINCE_2016,
        run: Box::new(|trial| {
            let kills = trial.generation() >= Generation::V2019;
            for (action, goes_on) in [(None, kills), (Some(2), true), (Some(3), false)] {
                let group = "{ resources: { machine: { type: virtual-machine } } }";
                trial.form(&Lab::of(3).group("vm", group))?;
                if let Some(action) = action {
                    let set = "do: set, property: HangRecoveryAction";
                    trial.act(format!("{{ {set}, value: {action} }}"))?;
                    trial.run(secs(5));
                }
                let owner = trial.owner("vm")?;
                let timeout = hang_timeout(trial)?;
                trial.fault(format!("{{ node: {owner}, do: hang }}"))?;
                trial.run(secs(timeout + 1));
                let machine = trial.seen().resource("vm/machine");
                let goes = machine.is_some_and(|it| it.running_on.contains(&owner));
                trial.equal("whether the virtual machine goes on", goes, goes_on)?;
            }
            Ok(())
        }),
    }
}

fn a_hung_service_stays_a_member() -> Case {
    Case {
        id: "monitor/a-hung-service-stays-a-member".into(),
        title: "The network driver answers heartbeats while the service hangs, and its watchdog \
                logs 4869"
            .into(),
        clauses: &["BOT-3"],
        source: &[("13", Mark::Excerpt), ("9", Mark::Stated)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3))?;
            trial.act("{ do: set, property: HangRecoveryAction, value: 1 }")?;
            trial.run(secs(5));
            let timeout = hang_timeout(trial)?;
            let mark = trial.mark();
            trial.fault("{ node: n3, do: hang }")?;
            trial.stays(secs(timeout + 5), "n3 is in the view of n1", |seen| {
                seen.nodes
                    .get("n1")
                    .is_some_and(|it| it.view.contains("n3"))
            })?;
            let logged = trial.logged(mark, 4869) == ["n3"];
            trial.check("n3 logs 4869", logged)
        }),
    }
}

fn a_deadlock_spares_the_core_group() -> Case {
    Case {
        id: "monitor/a-deadlock-spares-the-core-group".into(),
        title: "From 2008 R2 the core group has a resource host of its own, which a role's \
                deadlock does not end"
            .into(),
        clauses: &["MON-2"],
        source: &[("13", Mark::Secondary)],
        generations: SINCE_2008R2,
        run: Box::new(|trial| {
            trial.form(&Lab::of(1).program(""))?;
            trial.owner("app")?;
            trial.run(secs(5));
            let mark = trial.mark();
            trial.fault(format!("{{ resource: {PROGRAM}, do: hang }}"))?;
            trial.run(secs(400));
            let failures = trial.logged(mark, 1069).len();
            trial.equal("the number of resources that fail", failures, 1)?;
            let deadlocks = trial.logged(mark, 1230).len();
            trial.equal("the number of deadlocks", deadlocks, 1)
        }),
    }
}
