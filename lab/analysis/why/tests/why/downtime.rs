//! Compares the downtime that `why` reads from the logs of seeded labs with the time in which the
//! simulator served no client of a role.

use base::ResourceState;
use lab_backend::{Backend, serving};
use why::Report;

use super::labs::{lab, logs_of_session, open, report, seeds};

const ROLES: [&str; 2] = ["app", "db"];
/// The largest difference that counts as right, in seconds.
const TOLERANCE: f64 = 2.0;

/// Periods as milliseconds on the clock of the logs; one that has not ended lasts to `i64::MAX`.
type Periods = Vec<(i64, i64)>;

/// When a role served no client.
#[derive(Default)]
struct Truth {
    has_served: bool,
    whole: Periods,
    /// The same without the recovery of databases, which begins when their role is online. The
    /// cluster log of Windows has no row for its end.
    until_online: Periods,
    /// Those periods without the time before the cluster noticed the fault. A log need have no row
    /// of that time.
    noticed: Periods,
}

fn clock(world: &dyn Backend) -> i64 {
    (world.wall_start().0 + world.now().as_millis()).cast_signed()
}

impl Truth {
    fn check(&mut self, world: &dyn Backend, role: &str) {
        let role = world.plan.names.group(role).unwrap();
        let serves = serving::group(world, role).is_ok();
        let believes = |node| {
            let mut resources = world.plan.model.of_group(role);
            let seen = world.snapshot(node);
            seen.is_some_and(|seen| {
                resources.all(|it| seen.running.get(&it.0) == Some(&ResourceState::Online))
            })
        };
        let seems_online = world.live().iter().any(believes);
        let mut resources = world.plan.model.of_group(role);
        let products = world.outside.products();
        let is_back = serves || seems_online && resources.any(|it| products.is_warming_up(it.0));
        self.has_served |= serves;
        for (periods, begins, is_up) in [
            (&mut self.whole, true, serves),
            (&mut self.until_online, true, is_back),
            (&mut self.noticed, !seems_online, is_back),
        ] {
            match periods.last_mut().filter(|it| it.1 == i64::MAX) {
                Some(open) if is_up => open.1 = clock(world),
                None if !is_up && begins && self.has_served => {
                    periods.push((clock(world), i64::MAX));
                }
                _ => {}
            }
        }
    }
}

/// Plays a lab; returns its logs, the downtime of each role, and when the lab ended.
fn play(text: &str, seed: u64) -> (Vec<(String, String)>, [Truth; 2], i64) {
    let mut session = open(text, seed);
    let mut truths = <[Truth; 2]>::default();
    let _report = lab_player::play_watched(&mut session, seed, &mut |_| {}, &mut |world| {
        truths
            .iter_mut()
            .zip(ROLES)
            .for_each(|(it, role)| it.check(world, role));
        true
    });
    (logs_of_session(&session), truths, clock(session.world()))
}

/// Returns the periods of a role in all incidents.
fn reported(report: &Report, role: &str) -> Periods {
    let outages = report.incidents.iter().flat_map(|it| &it.outages);
    let periods = outages
        .filter(|it| it.role == role)
        .flat_map(|it| &it.periods);
    periods
        .map(|it| (it.from.0, it.to.map_or(i64::MAX, |it| it.0)))
        .collect()
}

/// Returns the seconds up to `end` that the periods cover.
fn seconds(mut periods: Periods, end: i64) -> f64 {
    periods.sort_unstable();
    let mut total = 0;
    let mut covered = i64::MIN;
    for (from, to) in periods {
        total += (to.min(end) - from.max(covered)).max(0);
        covered = covered.max(to.min(end));
    }
    total as f64 / 1_000.0
}

#[test]
fn the_downtime_of_a_role_is_that_of_the_simulator() {
    let mut all = 0;
    let mut right = 0;
    let mut right_for_clients = 0;
    for seed in seeds(30, 300) {
        let (text, fault) = lab(seed);
        let (logs, truths, end) = play(&text, seed);
        let report = report(&logs, || true);
        for (role, truth) in ROLES.iter().zip(truths) {
            let read = seconds(reported(&report, role), end);
            let [noticed, until_online, whole] =
                [truth.noticed, truth.until_online, truth.whole].map(|it| seconds(it, end));
            if read == 0.0 && whole == 0.0 {
                continue;
            }
            all += 1;
            let is_right = (noticed - TOLERANCE..=until_online + TOLERANCE).contains(&read);
            right += u32::from(is_right);
            right_for_clients += u32::from((read - whole).abs() <= TOLERANCE);
            if !is_right {
                eprintln!(
                    "{:.50}: seed {seed}, {role}: {read} s, not {noticed} s to {until_online} s",
                    fault.0
                );
            }
        }
    }
    eprintln!("{right} of {all} outages are right; {right_for_clients} are those of clients too");
    assert!(right * 100 >= all * 95);
}
