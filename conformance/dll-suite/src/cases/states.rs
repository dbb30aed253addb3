//! The cases on Startup, the states of a resource, and pending operations.

use std::time::{Duration, Instant};

use conformance::{Mark, Stop};
use resdll::protocol::{Call, DATA_MAX, PENDING, VERSION, state};

use super::controls::{GET, RESOURCE, TYPE, control};
use super::{Case, INFERRED, Outcome, STATED, applies, check, running};
use crate::monitor::Monitor;

pub(super) const CASES: &[Case] = &[
    Case {
        id: "dll/unknown-type",
        title: "Startup refuses a type that is not the DLL's",
        source: STATED,
        run: |it| startup_refuses(it, "looksalive unknown type", VERSION, RESNAME_NOT_FOUND),
    },
    Case {
        id: "dll/unknown-version",
        title: "Startup refuses a version that it does not have",
        source: STATED,
        run: |it| startup_refuses(it, &it.subject.type_name, 0x7f00, REVISION_MISMATCH),
    },
    Case {
        id: "dll/function-table",
        title: "The function table has the offered version and all required entry points",
        source: STATED,
        run: function_table,
    },
    Case {
        id: "dll/offline-after-open",
        title: "Open leaves the resource offline",
        source: INFERRED,
        run: |it| {
            it.open()?;
            check(!it.is_alive()?, "IsAlive is true after Open")
        },
    },
    Case {
        id: "dll/alive-when-online",
        title: "LooksAlive and IsAlive are true once the resource is online",
        source: INFERRED,
        run: alive_when_online,
    },
    Case {
        id: "dll/entry-point-times",
        title: "Entry points return within the advised 300 ms",
        source: &[("1.2", Mark::Stated)],
        run: entry_point_times,
    },
    Case {
        id: "dll/pending-reports",
        title: "A pending Online or Offline reports within PendingTimeout until it has a result",
        source: STATED,
        run: |it| checkpoints(it).map(drop),
    },
    Case {
        id: "dll/checkpoints-rise",
        title: "The checkpoint rises from one pending report to the next",
        source: STATED,
        run: checkpoints_rise,
    },
    Case {
        id: "dll/terminate-during-online",
        title: "Terminate ends an Online that is pending",
        source: INFERRED,
        run: terminate_during_online,
    },
    Case {
        id: "dll/terminate-during-offline",
        title: "Terminate may come while Offline is pending",
        source: STATED,
        run: terminate_during_offline,
    },
    Case {
        id: "dll/terminate-during-calls",
        title: "Terminate may come during LooksAlive, IsAlive and control codes",
        source: STATED,
        run: terminate_during_calls,
    },
    Case {
        id: "dll/is-alive-after-offline",
        title: "IsAlive is false after Offline",
        source: INFERRED,
        run: |it| is_dead_after(it, Call::Offline),
    },
    Case {
        id: "dll/is-alive-after-terminate",
        title: "IsAlive is false after Terminate",
        source: INFERRED,
        run: |it| is_dead_after(it, Call::Terminate),
    },
    Case {
        id: "dll/online-again",
        title: "The resource comes online again after Offline and after Terminate",
        source: INFERRED,
        run: online_again,
    },
];

/// The error that the monitor returns for Open when the function table is wrong.
const INVALID_DLL: u32 = 1154;
const REVISION_MISMATCH: u32 = 1306;
const RESNAME_NOT_FOUND: u32 = 5080;
const ADVISED: Duration = Duration::from_millis(300);

fn startup_refuses(it: &mut Monitor<'_>, type_name: &str, version: u32, wanted: u32) -> Outcome {
    // Check first that the DLL accepts valid arguments: one that refuses everything proves nothing.
    Monitor::start(it.subject)?.try_open()?;
    let error = it.startup(type_name, version)?;
    check(
        error == wanted,
        format!("Startup returned {error}, not {wanted}"),
    )
}

fn function_table(it: &mut Monitor<'_>) -> Outcome {
    let why = "the table is not of version 0x100, or lacks an entry point from Open to IsAlive";
    check(it.try_open()? != INVALID_DLL, why)
}

fn alive_when_online(it: &mut Monitor<'_>) -> Outcome {
    it.open()?;
    it.switch(Call::Online)?;
    check(
        it.is_watched || it.call(Call::LooksAlive)?.error == 0,
        "LooksAlive is false",
    )?;
    check(it.is_alive()?, "IsAlive is false")
}

/// Runs a resource from Open to Close, and returns the calls that were too slow. Terminate may take
/// longer, and the time of Startup includes Wine's loader, so neither counts.
fn slow_calls(it: &mut Monitor<'_>) -> Result<Vec<(&'static str, Duration)>, Stop> {
    running(it)?;
    if !it.is_watched {
        it.call(Call::LooksAlive)?;
    }
    it.switch(Call::Offline)?;
    it.call(Call::Close)?;
    Ok(it
        .times
        .iter()
        .skip(1)
        .filter(|(_, took)| *took > ADVISED)
        .copied()
        .collect())
}

/// Checks the times of entry points. One slow call may be this computer's fault, so only an entry
/// point that is slow in two runs fails.
fn entry_point_times(it: &mut Monitor<'_>) -> Outcome {
    let first = slow_calls(it)?;
    let Some((entry, took)) = first.first() else {
        return Ok(());
    };
    for (entry, took) in slow_calls(&mut Monitor::start(it.subject)?)? {
        let why = format!("{entry} took {took:?}; move slow work to a worker thread");
        check(first.iter().all(|(slow, _)| *slow != entry), why)?;
    }
    Err(Stop::Inconclusive(format!(
        "{entry} took {took:?}, but only in one of two runs; repeat on an idle computer"
    )))
}

/// Returns the checkpoints of the pending reports of Online, and those of Offline.
fn checkpoints(it: &mut Monitor<'_>) -> Result<Vec<Vec<u32>>, Stop> {
    it.open()?;
    let mut all = Vec::new();
    for call in [Call::Online, Call::Offline] {
        if it.switch(call)? {
            let pending = it.reports.iter().filter(|it| it.state >= state::PENDING);
            all.push(pending.map(|it| it.checkpoint).collect());
        }
    }
    applies(!all.is_empty(), "neither Online nor Offline was pending").map(|()| all)
}

fn checkpoints_rise(it: &mut Monitor<'_>) -> Outcome {
    let all = checkpoints(it)?;
    applies(
        all.iter().any(|it| it.len() > 1),
        "there were no two pending reports in a row",
    )?;
    check(
        all.iter().all(|it| it.is_sorted()),
        "a checkpoint is lower than the one before",
    )?;
    if all.iter().all(|it| it.is_sorted_by(|one, next| one < next)) {
        return Ok(());
    }
    let why = "a checkpoint was repeated, and no document says whether that counts as progress";
    Err(Stop::Inconclusive(why.to_owned()))
}

fn terminate_during_online(it: &mut Monitor<'_>) -> Outcome {
    it.open()?;
    let start = Instant::now();
    applies(it.switch(Call::Online)?, "Online was not pending")?;
    let usual = start.elapsed();
    let is_alive = it.is_alive()?;
    it.needs(is_alive)?;
    it.switch(Call::Offline)?;
    let error = it.call(Call::Online)?.error;
    it.call(Call::Terminate)?;
    if error != PENDING
        || it
            .reports
            .iter()
            .any(|it| !it.is_late && it.state < state::PENDING)
    {
        return Err(Stop::Inconclusive(
            "Online had ended before Terminate".to_owned(),
        ));
    }
    it.reports.clear();
    // Long enough for a worker that was not stopped to finish.
    it.listen(2 * usual + Duration::from_secs(1))?;
    let is_online = it.reports.iter().any(|it| it.state == state::ONLINE);
    check(
        !is_online,
        "the worker reported Online after Terminate had returned",
    )?;
    check(!it.is_alive()?, "IsAlive is true after Terminate")
}

fn terminate_during_offline(it: &mut Monitor<'_>) -> Outcome {
    running(it)?;
    applies(
        it.call(Call::Offline)?.error == PENDING,
        "Offline was not pending",
    )?;
    it.call(Call::Terminate)?;
    check(!it.is_alive()?, "IsAlive is true after Terminate")
}

/// Calls Terminate during other calls. They may return anything; a crash or a hang fails the case.
fn terminate_during_calls(it: &mut Monitor<'_>) -> Outcome {
    it.open()?;
    let controls = [RESOURCE, TYPE].map(|of| control(of | GET, &[], DATA_MAX));
    for call in [Call::LooksAlive, Call::IsAlive]
        .into_iter()
        .chain(controls)
    {
        it.switch(Call::Online)?;
        it.terminate_during(call)?;
    }
    Ok(())
}

fn is_dead_after(it: &mut Monitor<'_>, call: Call<'_>) -> Outcome {
    running(it)?;
    it.switch(call)?;
    check(!it.is_alive()?, format!("IsAlive is true after {call:?}"))
}

fn online_again(it: &mut Monitor<'_>) -> Outcome {
    running(it)?;
    for call in [Call::Offline, Call::Terminate] {
        it.switch(call)?;
        let works = it.try_switch(Call::Online)?.0 && it.is_alive()?;
        check(works, format!("it did not come online after {call:?}"))?;
    }
    Ok(())
}
