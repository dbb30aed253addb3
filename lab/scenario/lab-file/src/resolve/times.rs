//! Times of a regroup and of disk arbitration, within the bounds of Windows Server's own
//! properties, and the start times that the simulator assumes.

use std::ops::RangeInclusive;
use std::time::Duration;

use base::Generation;

use super::cluster::since;
use crate::model::{AssumedTimes, DiskArbitration, Lab, Regroup};
use crate::rule::Rule;
use crate::syntax::{At, ClusterSpec, Decoder, DiskArbitrationSpec, LabFile, RegroupSpec, Wait};

/// Resolves the regroup and disk arbitration timers.
pub(crate) fn resolve(spec: &ClusterSpec, lab: &mut Lab, decoder: &mut Decoder<'_>) {
    if let Some(given) = &spec.regroup {
        lab.cluster.regroup = regroup(given, decoder);
    }
    if let Some(given) = &spec.disk_arbitration {
        let span = given.every.as_ref().or(given.challenge.as_ref());
        if let Some(one) = span {
            let what = "`disk-arbitration`";
            since(Generation::V2008, what, one.span, lab, decoder);
        }
        lab.cluster.disk_arbitration = disk_arbitration(given, decoder);
    }
}

/// Resolves the key `times`.
pub(super) fn assumed(file: &LabFile, decoder: &mut Decoder<'_>) -> AssumedTimes {
    let default = AssumedTimes::TYPICAL;
    let Some(spec) = &file.times else {
        return default;
    };
    // A cluster counts as settled after 30 minutes in any case.
    let mut time = |given: &Option<At<Wait>>, default| {
        let Some(given) = given else {
            return default;
        };
        if given.value.0 > Duration::from_secs(20 * 60) {
            let message = "this must be at most 20m";
            decoder.sink.error(Rule::BadNumber, given.span, message);
        }
        given.value.0
    };
    AssumedTimes {
        boot: time(&spec.boot, default.boot),
        service_start: time(&spec.service_start, default.service_start),
        sql_server_start: time(&spec.sql_server_start, default.sql_server_start),
        database_recovery: time(&spec.database_recovery, default.database_recovery),
        guest_boot: time(&spec.guest_boot, default.guest_boot),
        guest_save: time(&spec.guest_save, default.guest_save),
        guest_restore: time(&spec.guest_restore, default.guest_restore),
        address_start: time(&spec.address_start, default.address_start),
        name_start: time(&spec.name_start, default.name_start),
    }
}

fn regroup(given: &RegroupSpec, decoder: &mut Decoder<'_>) -> Regroup {
    let ms = Duration::from_millis;
    let s = Duration::from_secs;
    whole_seconds("`opening`", &given.opening, decoder);
    whole_seconds("`stage`", &given.stage, decoder);
    within(
        "`tick` must be 50ms to 1s",
        &given.tick,
        ms(50)..=s(1),
        decoder,
    );
    within(
        "`opening` must be 1s to 20s",
        &given.opening,
        s(1)..=s(20),
        decoder,
    );
    within(
        "`stage` must be 2s to 30s",
        &given.stage,
        s(2)..=s(30),
        decoder,
    );
    let waits = given.wait_for_lost_owner.as_ref();
    Regroup {
        halt: within(
            "`halt` must be 100ms to 10s",
            &given.halt,
            ms(100)..=s(10),
            decoder,
        ),
        early: given.early.as_ref().is_some_and(|it| it.value),
        waits_for_lost_owner: waits.is_some_and(|it| it.value),
    }
}

fn disk_arbitration(given: &DiskArbitrationSpec, decoder: &mut Decoder<'_>) -> DiskArbitration {
    let bounds = Duration::from_secs(1)..=Duration::from_secs(60);
    whole_seconds("`every`", &given.every, decoder);
    let every = within("`every` must be 1s to 60s", &given.every, bounds, decoder);
    let usual = Generation::default().defaults().disk_arbitration_interval;
    let least = every.unwrap_or(usual) * 2;
    if let Some(challenge) = given.challenge.as_ref().filter(|it| it.value < least) {
        let message =
            "`challenge` must be at least twice `every`, so that the owner can defend its disk";
        let span = challenge.span;
        decoder.sink.error(Rule::BadNumber, span, message);
    }
    let challenge = given.challenge.as_ref().map(|it| it.value);
    DiskArbitration {
        every,
        challenge: challenge.or(every.map(|every| every * 2)),
    }
}

fn within(
    message: &str,
    given: &Option<At<Duration>>,
    bounds: RangeInclusive<Duration>,
    decoder: &mut Decoder<'_>,
) -> Option<Duration> {
    let given = given.as_ref()?;
    if !bounds.contains(&given.value) {
        decoder.sink.error(Rule::BadNumber, given.span, message);
    }
    Some(given.value)
}

/// Reports a time that is not in whole seconds, the unit in which Windows Server stores it.
fn whole_seconds(what: &str, given: &Option<At<Duration>>, decoder: &mut Decoder<'_>) {
    if let Some(odd) = given.as_ref().filter(|it| it.value.subsec_nanos() != 0) {
        let message = format!("{what} must be a whole number of seconds");
        decoder.sink.error(Rule::BadNumber, odd.span, message);
    }
}
