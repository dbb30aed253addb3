//! The cases on the processes and services of a resource, and on two resources in one monitor.

use std::time::{Duration, Instant};

use conformance::Stop;
use resdll::protocol::Call;
use rhs::started::Started;

use super::{Case, INFERRED, Outcome, STATED, applies, check, running};
use crate::monitor::Monitor;
use crate::output;

pub(super) const CASES: &[Case] = &[
    Case {
        id: "dll/stopped-by-offline",
        title: "No process or service that Online has started outlives Offline",
        source: STATED,
        run: |it| stops_all(it, Call::Offline),
    },
    Case {
        id: "dll/stopped-by-terminate",
        title: "No process or service that Online has started outlives Terminate",
        source: STATED,
        run: |it| stops_all(it, Call::Terminate),
    },
    Case {
        id: "dll/stopped-by-close",
        title: "Close terminates a resource that is online",
        source: STATED,
        run: |it| stops_all(it, Call::Close),
    },
    Case {
        id: "dll/is-alive-after-crash",
        title: "IsAlive is false once the processes of the resource have crashed",
        source: STATED,
        run: is_alive_after_crash,
    },
    Case {
        id: "dll/service-start-type",
        title: "A service that Online starts does not start by itself at boot",
        source: STATED,
        run: service_start_type,
    },
    Case {
        id: "dll/own-identifiers",
        title: "Two resources in one monitor have their own identifiers and handles",
        source: STATED,
        run: own_identifiers,
    },
    Case {
        id: "dll/own-states",
        title: "A second resource stays offline while the first is online",
        source: INFERRED,
        run: own_states,
    },
    Case {
        id: "dll/own-processes",
        title: "Offline and Terminate of a second resource leave the first alive",
        source: INFERRED,
        run: own_processes,
    },
];

/// How long a process may take to end after the call that stops it.
const ENDING_MAX: Duration = Duration::from_secs(2);
/// How long IsAlive may take to notice a crash. This is the default IsAlivePollInterval, because
/// IsAlive may return the last result of a thread that polls at that interval.
const NOTICING_MAX: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_millis(250);
/// The services that Wine starts by itself when they are first needed.
const SERVICES_OF_WINE: [&str; 4] = ["RpcSs", "Winmgmt", "EventLog", "PlugPlay"];

struct Service {
    name: String,
    starts_at_boot: bool,
}

/// Returns the running services, except Wine's own and those in `without`.
fn services(it: &mut Monitor<'_>, without: &[Service]) -> Result<Vec<Service>, Stop> {
    let listed = it.call(Call::ListServices)?;
    let texts = output::texts(&listed.output).filter(|_| listed.error == 0);
    let unknown = || Stop::Inconclusive(format!("Wine lists no services: error {}", listed.error));
    let services = texts.ok_or_else(unknown)?.into_iter().map(|text| Service {
        starts_at_boot: text.starts_with('+'),
        name: text.chars().skip(1).collect(),
    });
    let known = || {
        without
            .iter()
            .map(|it| it.name.as_str())
            .chain(SERVICES_OF_WINE)
    };
    Ok(services
        .filter(|new| !known().any(|name| name.eq_ignore_ascii_case(&new.name)))
        .collect())
}

/// Brings the resource online, and returns the services that ran before.
fn running_besides(it: &mut Monitor<'_>) -> Result<Vec<Service>, Stop> {
    it.open()?;
    let before = services(it, &[])?;
    it.switch(Call::Online).map(|_| before)
}

fn processes(it: &Monitor<'_>, wait: Duration) -> Vec<String> {
    let started = it.started.iter();
    started.flat_map(|it| it.running_after(wait)).collect()
}

fn stops_all(it: &mut Monitor<'_>, call: Call<'_>) -> Outcome {
    let before = running_besides(it)?;
    let has_started =
        !processes(it, Duration::ZERO).is_empty() || !services(it, &before)?.is_empty();
    applies(has_started, "Online has started no process and no service")?;
    it.switch(call)?;
    let mut left = processes(it, ENDING_MAX);
    let services = services(it, &before)?.into_iter();
    left.extend(services.map(|it| format!("the service {}", it.name)));
    let why = format!(
        "{} still runs after {call:?}, so it can run on two nodes",
        left.join(", ")
    );
    check(left.is_empty(), why)
}

fn is_alive_after_crash(it: &mut Monitor<'_>) -> Outcome {
    running(it)?;
    // Wait first: a process that exits by itself is not part of the resource.
    let killed = processes(it, ENDING_MAX).join(", ");
    applies(
        !killed.is_empty(),
        "Online has started no process that stays",
    )?;
    it.started.iter().for_each(Started::kill);
    let start = Instant::now();
    let limit = it.database.own.pending_timeout.min(NOTICING_MAX);
    let mut is_noticed = false;
    while start.elapsed() < limit {
        it.listen(POLL)?;
        is_noticed = is_noticed || !it.is_alive()?;
        let has_restarted = !processes(it, Duration::ZERO).is_empty();
        if has_restarted || (is_noticed && (it.is_signalled || !it.is_watched)) {
            return Ok(());
        }
    }
    it.differences.extend(is_noticed.then(|| {
        "the crash has not signalled the event that replaces LooksAlive, so a cluster notices it \
         only at the next IsAlive"
            .to_owned()
    }));
    check(
        is_noticed,
        format!("IsAlive is still true {limit:?} after {killed} was killed"),
    )
}

fn service_start_type(it: &mut Monitor<'_>) -> Outcome {
    let before = running_besides(it)?;
    let started = services(it, &before)?;
    applies(!started.is_empty(), "Online has started no service")?;
    started.iter().try_for_each(|service| {
        let why = format!(
            "{} starts at boot on every node; call ResUtilSetResourceServiceStartParameters",
            service.name
        );
        check(!service.starts_at_boot, why)
    })
}

/// Checks that two resources get different identifiers, and that the first reports its status with
/// its own handle.
fn own_identifiers(it: &mut Monitor<'_>) -> Outcome {
    it.open()?;
    let second = it.open_second()?;
    applies(
        second.error == 0,
        "Open refuses a second resource, which a DLL may do",
    )?;
    check(
        second.detail == 0,
        "Open has returned the same identifier for two resources",
    )?;
    it.switch(Call::Online)?;
    let is_mixed_up = it.reports.iter().any(|report| report.is_of_second);
    check(
        !is_mixed_up,
        "the first resource reports its status with the handle of the second",
    )
}

fn own_states(it: &mut Monitor<'_>) -> Outcome {
    it.open()?;
    applies(
        it.open_second()?.error == 0,
        "Open refuses a second resource, which a DLL may do",
    )?;
    it.switch(Call::Online)?;
    let is_alive = it.on_second(Call::IsAlive)?.error == 0;
    let is_twin = !it.subject.properties.is_empty() && it.subject.second_properties.is_empty();
    applies(
        !(is_alive && is_twin),
        "both resources have the same properties, and seem to be one; add --second-property",
    )?;
    check(
        !is_alive,
        "IsAlive of the second resource is true, and only the first is online",
    )
}

fn own_processes(it: &mut Monitor<'_>) -> Outcome {
    running(it)?;
    applies(
        it.open_second()?.error == 0,
        "Open refuses a second resource, which a DLL may do",
    )?;
    let first = processes(it, ENDING_MAX).len();
    let is_twin = !it.subject.properties.is_empty() && it.subject.second_properties.is_empty();
    for call in [Call::Offline, Call::Terminate] {
        it.call(Call::Select { second: true })?;
        applies(
            it.try_switch(Call::Online)?.0,
            "a second resource does not come online; add --second-property",
        )?;
        let has_own_process = processes(it, Duration::ZERO).len() > first;
        it.switch(call)?;
        it.call(Call::Select { second: false })?;
        let has_lost_all = processes(it, ENDING_MAX).is_empty() && first > 0;
        let is_alive = it.is_alive()? && !has_lost_all;
        applies(
            is_alive || has_own_process || !(is_twin || first > 0),
            "both resources seem to manage the same thing; add --second-property",
        )?;
        check(
            is_alive,
            format!("{call:?} of the second resource has ended the first"),
        )?;
    }
    Ok(())
}
