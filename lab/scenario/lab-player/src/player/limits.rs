//! Checks the lab file's limits on failover time and node memory.

use base::Timestamp;
use lab_backend::backend::Backend;
use lab_backend::millis::Millis;
use lab_backend::trouble::{Miss, Overrun};
use lab_file::model::Lab;
use lab_report::report::{Broken, Failover, LimitKind, MeasuredLimit, Unchecked};
use lab_report::statistics::percentile;

use super::downtime::{RESOLUTION, RoleOutage};

/// The name of the limit on failover times.
pub(super) const FAILOVER_LIMIT: &str = "failover-p99";

/// Returns the exceeded limits. `outages` are the role outages longer than the failover limit.
pub(super) fn exceeded(
    lab: &Lab,
    failovers: &[Failover],
    outages: &[RoleOutage],
    world: &dyn Backend,
) -> Vec<Broken> {
    let broken = |limit: &str, what: String| Broken {
        invariant: limit.to_owned(),
        clause: "invariants.limits of the lab file".to_owned(),
        at_us: world.now().0 / 1_000,
        what,
    };
    let slow = too_slow(lab, failovers, outages, world.now().into());
    let slow = slow.map(|what| broken(FAILOVER_LIMIT, what));
    let big = too_big(lab, world).map(|what| broken("node-memory", what));
    slow.into_iter().chain(big).collect()
}

/// Reports the failover limit as unchecked if the run had no failover to measure.
pub(super) fn unchecked(
    lab: &Lab,
    failovers: &[Failover],
    outages: &[RoleOutage],
) -> Option<Unchecked> {
    let is_measured = percentile_99(failovers, outages, Millis(0.0)).is_some();
    (lab.invariants.failover_max.is_some() && !is_measured).then(|| Unchecked {
        invariant: FAILOVER_LIMIT,
        why: "no group failed over".to_owned(),
    })
}

/// Returns the limit on failovers with its measurement, if there is one.
pub(super) fn measured(
    lab: &Lab,
    failovers: &[Failover],
    outages: &[RoleOutage],
    now: Timestamp,
) -> Option<MeasuredLimit> {
    let limit = lab.invariants.failover_max?;
    let took = percentile_99(failovers, outages, now.into())?;
    let assumed = failovers.iter().filter_map(|it| it.assumed);
    Some(MeasuredLimit {
        assumed: assumed.max_by_key(|it| it.duration()),
        ..MeasuredLimit::new(
            LimitKind::FailoverP99,
            limit,
            Some(took.duration()),
            Timestamp::ZERO..now,
        )
    })
}

/// Returns the outages that have exceeded the limit on failovers, as misses.
pub(super) fn misses(lab: &Lab, outages: &[RoleOutage], world: &dyn Backend) -> Vec<Miss> {
    let most = lab.invariants.failover_max.unwrap_or_default();
    let miss = |RoleOutage { role, period, .. }: &RoleOutage| Miss {
        period: period.from..period.to.unwrap_or(world.now()),
        overrun: period
            .length()
            .map_or(Overrun::Hopeless, |it| Overrun::By(it.saturating_sub(most))),
        roles: Vec::from_iter(world.plan.names.group(role)),
    };
    outages.iter().map(miss).collect()
}

fn too_slow(
    lab: &Lab,
    failovers: &[Failover],
    outages: &[RoleOutage],
    elapsed: Millis,
) -> Option<String> {
    let most = Millis::from(lab.invariants.failover_max?);
    let longest =
        percentile_99(failovers, outages, elapsed).filter(|Millis(took)| *took > most.0)?;
    let mut what = format!(
        "99 of 100 failovers took up to {:.3} s, not {:.3} s",
        longest.seconds(),
        most.seconds()
    );
    if let Some(down) = outages.iter().find(|it| it.period.to.is_none()) {
        let since = Millis::from(down.period.from).seconds();
        what += &format!("; {} stays down from {since:.1} s", down.role);
    }
    Some(what)
}

/// Describes a violation of the memory limit, if any. Memory use that cannot be measured counts as
/// a violation.
fn too_big(lab: &Lab, world: &dyn Backend) -> Option<String> {
    let most = lab.invariants.node_memory_max?;
    let mib = |bytes: u64| bytes >> 20;
    match world.node_memory() {
        Err(why) => Some(why.to_string()),
        Ok(held) if held > most => {
            let held = mib(held);
            let most = mib(most);
            Some(format!("a node has held {held} MiB, not {most} MiB"))
        }
        Ok(_) => None,
    }
}

/// Returns the 99th percentile (nearest rank) of failover times. A failover lasts until its group
/// is online on any node, or else until the end of the run. An outage that matches no move in
/// `failovers` also counts as a failover.
fn percentile_99(
    failovers: &[Failover],
    outages: &[RoleOutage],
    elapsed: Millis,
) -> Option<Millis> {
    let took = |(place, it): (usize, &Failover)| {
        let mut later = failovers[place..]
            .iter()
            .filter(|one| one.group == it.group);
        let back = later.find_map(|one| Some(one.at.0 + one.total?.0));
        back.unwrap_or(elapsed.0) - it.at.0
    };
    let all = failovers.iter().enumerate();
    let failed = all.filter(|(_, it)| it.cause == "failover");
    let unmeasured = outages
        .iter()
        .filter(|it| !failovers.iter().any(|one| measures(one, it)));
    let lengths = unmeasured.map(|RoleOutage { period, .. }| match period.length() {
        Some(length) => Millis::from(length).0,
        None => elapsed.0 - Millis::from(period.from).0,
    });
    let mut all: Vec<f64> = failed.map(took).chain(lengths).collect();
    all.sort_by(f64::total_cmp);
    percentile(&all, 99).map(Millis)
}

/// Returns whether this move accounts for an outage: it began no later than the outage and ended
/// with it, give or take the resolution at which outages are measured.
fn measures(failover: &Failover, outage: &RoleOutage) -> bool {
    let Some(end) = outage.period.to else {
        return false;
    };
    let start = Millis::from(outage.period.from).0;
    let end = Millis::from(end).0;
    let slack = 2.0 * Millis::from(RESOLUTION).0;
    let is_over = |took: Millis| (failover.at.0 + took.0 - end).abs() <= slack;
    failover.group == outage.role
        && failover.at.0 <= start + slack
        && failover.total.is_some_and(is_over)
}

#[cfg(test)]
mod tests {
    use super::*;
    use lab_report::report::Phases;

    fn failover(cause: &'static str, at: f64, total: Option<f64>) -> Failover {
        Failover {
            group: "app".to_owned(),
            from: "n1".to_owned(),
            to: "n2".to_owned(),
            cause,
            at: Millis(at),
            phases: Phases::default(),
            assumed: None,
            predicted: None,
            total: total.map(Millis),
        }
    }

    #[test]
    fn one_slow_failover_in_a_hundred_is_forgiven_and_a_move_does_not_count() {
        let end = Millis(1e9);
        let mut all: Vec<Failover> = (0..99)
            .map(|_| failover("failover", 0.0, Some(10.0)))
            .collect();
        all.push(failover("failover", 0.0, Some(5_000.0)));
        all.push(failover("move", 0.0, Some(9_000.0)));
        assert_eq!(percentile_99(&all, &[], end), Some(Millis(10.0)));
        all.push(failover("failover", 0.0, Some(6_000.0)));
        assert_eq!(percentile_99(&all, &[], end), Some(Millis(5_000.0)));
        assert_eq!(percentile_99(&[], &[], end), None);
    }

    #[test]
    fn a_group_that_stays_offline_counts_until_the_end() {
        let lost = [failover("failover", 1_000.0, None)];
        assert_eq!(
            percentile_99(&lost, &[], Millis(61_000.0)),
            Some(Millis(60_000.0))
        );
        let chain = [lost[0].clone(), failover("failover", 2_000.0, Some(500.0))];
        assert_eq!(
            percentile_99(&chain, &[], Millis(61_000.0)),
            Some(Millis(1_500.0))
        );
    }
}
