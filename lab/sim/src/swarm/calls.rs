//! Faults of single entry points on single nodes, stuck I/O, and lost links of protected networks.

use std::time::Duration;

use base::EntryName::{IsAlive, LooksAlive, Offline, Online};
use base::Rng;
use file::model::CallEffect;
use plan::Plan;
use surroundings::Fault;
use surroundings::net::Rule;
use surroundings::script::{Behaviour, Scope};

use super::Act;
use super::draw::QUIET;

/// A stream of its own, so that the other acts of a seed stay as they are.
const STREAM: u64 = 0x490;
/// How long faults last at most: less than DeadlockTimeout, more, and more than the watchdog waits.
const SECONDS_MAX: [u64; 3] = [120, 600, 2_400];

/// One seed in three has them.
pub(super) fn draw(seed: u64, plan: &Plan, length: Duration) -> Vec<(Duration, Act)> {
    let mut rng = Rng::new(seed, STREAM);
    let is_enabled = rng.below(3) == 0;
    let mut at = QUIET;
    let next = || {
        at += Duration::from_millis(rng.between(200, 240_000));
        let faults = vec![fault(plan, &mut rng)?];
        let longest = *rng.pick(&SECONDS_MAX)?;
        let lasts = Duration::from_secs(rng.between(1, longest));
        (is_enabled && at < length).then_some((at, Act::Break { faults, lasts }))
    };
    std::iter::from_fn(next).collect()
}

fn fault(plan: &Plan, rng: &mut Rng) -> Option<Fault> {
    let node = *rng.pick(&plan.all().iter().collect::<Vec<_>>())?;
    let (resource, settings) = *rng.pick(&plan.model.resources.iter().collect::<Vec<_>>())?;
    let network = settings.parameters.hosted().and_then(|it| it.network());
    if let Some(network) = network.filter(|_| rng.chance(500_000)) {
        return Some(Fault::Network(Rule::NicDown(node.into(), network)));
    }
    let slow = CallEffect::Slow(Duration::from_millis(rng.between(10, 60_000)));
    let effect = *rng.pick(&[
        CallEffect::Fail,
        CallEffect::Hang,
        CallEffect::StuckIo,
        slow,
    ])?;
    let entry = *rng.pick(&[Online, Offline, LooksAlive, IsAlive])?;
    let entry = (effect != CallEffect::StuckIo && rng.chance(800_000)).then_some(entry);
    let scope = Scope {
        node: Some(node),
        entry,
    };
    Some(Fault::Resource(
        *resource,
        Behaviour::of(effect, entry),
        scope,
    ))
}
