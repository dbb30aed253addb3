//! Arbitration: an owner against a challenger, and contenders against each other.
//!
//! `docs/protocol/disk-arbitration.md` describes the protocol.

use std::sync::Barrier;
use std::sync::atomic::Ordering;
use std::thread;
use std::time::{Duration, Instant};

use super::node::{A, B, Step, each_pair, pair, preempt, register, reserve};
use super::{Disk, Outcome, Remark, in_parallel};
use crate::answer::{GOOD, Want, explained};
use crate::command::Command;
use crate::host::{Host, Problem};
use crate::initiator::Out;
use crate::options::Options;
use crate::safety::own_key;

/// Checks that a live owner keeps its disk, and a silent owner loses it. Then every node defends
/// the disk once more, without the waits.
pub(super) fn against_the_clock(disk: &mut Disk<'_>) -> Outcome {
    let options = disk.options;
    let scratch = &disk.scratch;
    let interval = options.timing.interval;
    let (owner, challenger) = pair(&mut disk.lun.hosts, 0);
    owner.acquire(A)?;
    let mut slowest = defend(owner, challenger, interval, options)?;
    owner.writes("an owner that has defended its disk must write", scratch)?;
    challenger.register(B)?;
    wait_until(Instant::now() + 2 * interval, options)?;
    let rule = "keys and reservation must stay while nobody changes them";
    challenger.sees_keys(rule, &[A, B])?;
    challenger.sees_owner(rule, Some(A))?;
    challenger.take_over(B, A)?;
    let rule = "an owner that was preempted must not defend";
    owner.out(rule, &preempt(A, B), Want::Failure)?;
    owner.sees_owner(rule, Some(B))?;
    challenger.clear(B)?;
    each_pair(&mut disk.lun.hosts, |challenger, owner| {
        owner.acquire(A)?;
        slowest = slowest.max(defend(owner, challenger, Duration::ZERO, options)?);
        owner.clear(A)
    })?;
    let took = slowest.as_secs_f64() * 1e3;
    let limit = options.timing.limit;
    let text = format!("slowest defence {took:.0} ms of {limit:.0?}");
    Ok(Remark::Note(text))
}

/// Runs the worst case of a defence: the challenger registers just after the owner's check, so the
/// owner sees the challenger's key a whole interval later. Returns how long the owner's defence
/// took.
fn defend(
    owner: &mut Host,
    challenger: &mut Host,
    interval: Duration,
    options: &Options,
) -> Result<Duration, Problem> {
    challenger.register(B)?;
    let challenged = Instant::now();
    wait_until(challenged + interval, options)?;
    let start = Instant::now();
    let rule = "the owner must be able to remove a challenger";
    owner.sees_keys("the owner must see a challenger's key", &[A, B])?;
    owner.succeeds(rule, &preempt(A, B))?;
    let took = start.elapsed();
    let limit = options.timing.limit;
    if took > limit {
        let rule = "the owner's READ KEYS and PREEMPT must end before the challenger's wait";
        let command = Command::reserve_out(&preempt(A, B));
        let expected = format!("done in {limit:.1?}");
        let actual = format!("{took:.1?}");
        return Err(owner.wrong(rule, &command, expected, actual));
    }
    wait_until(challenged + 2 * interval, options)?;
    challenger.sees_keys(rule, &[A])?;
    let rule = "a challenger whose key was removed must not take the disk";
    challenger.out(rule, &preempt(B, A), Want::Failure)?;
    owner.sees_owner(rule, Some(A))?;
    Ok(took)
}

fn wait_until(end: Instant, options: &Options) -> Step {
    while let Some(left) = end.checked_duration_since(Instant::now()) {
        if options.interrupt.load(Ordering::SeqCst) {
            return Err(Problem::Interrupted);
        }
        thread::sleep(left.min(Duration::from_millis(50)));
    }
    Ok(())
}

/// The duration of the contest. A race shows only now and then, so rounds repeat for this long.
const CONTEST: Duration = Duration::from_secs(3);
const ROUNDS_MIN: u32 = 3;
const ROUNDS_MAX: u32 = 100;

/// Checks that of nodes that want the disk at the same time, exactly one gets it.
pub(super) fn contest(disk: &mut Disk<'_>) -> Outcome {
    let start = Instant::now();
    let mut rounds = 0;
    while rounds < ROUNDS_MIN || rounds < ROUNDS_MAX && start.elapsed() < CONTEST {
        round(&mut disk.lun.hosts)?;
        rounds += 1;
    }
    let nodes = disk.lun.hosts.len();
    Ok(Remark::Note(format!("{nodes} contenders, {rounds} rounds")))
}

/// A host with its key.
type Contender<'a> = (&'a mut Host, u64);

fn round(hosts: &mut [Host]) -> Step {
    let mut all: Vec<Contender<'_>> = hosts.iter_mut().zip((1..).map(own_key)).collect();
    let keys: Vec<u64> = all.iter().map(|(_, key)| *key).collect();
    let rule = "nodes must be able to register at the same time";
    let registered = at_once(&mut all, |host, key| host.succeeds(rule, &register(key)));
    registered.into_iter().collect::<Step>()?;
    all[0].0.sees_keys(rule, &keys)?;
    let rule = "of nodes that reserve at the same time, exactly one must win";
    let mut winner = race(&mut all, rule, reserve)?;
    if all.len() > 2 {
        let (_, owner) = all.remove(winner);
        let rule = "of nodes that preempt the owner at the same time, exactly one must win";
        winner = race(&mut all, rule, |key| preempt(key, owner))?;
    }
    let (host, key) = &mut all[winner];
    host.clear(*key)
}

/// Runs a step for all contenders, each in its own thread, from a common start.
fn at_once<R: Send>(
    all: &mut [Contender<'_>],
    step: impl Fn(&mut Host, u64) -> R + Sync,
) -> Vec<R> {
    // Consume pending unit attentions first: one would cost its host a round trip, and with it the
    // race.
    let ready = Command::test_unit_ready();
    let start = Barrier::new(all.len());
    in_parallel(all, |(host, key)| {
        let _the_step_reports_errors = host.send(&ready);
        start.wait();
        step(host, *key)
    })
}

/// Has all contenders send a command that must succeed for exactly one. Returns the winner's index.
fn race(
    all: &mut [Contender<'_>],
    rule: &str,
    out: impl Fn(u64) -> Out + Sync,
) -> Result<usize, Problem> {
    let command = |key| Command::reserve_out(&out(key));
    let replies = at_once(all, |host, key| host.ask(rule, &command(key), Want::Good));
    let replies = replies.into_iter().collect::<Result<Vec<_>, _>>()?;
    let winner = replies.iter().position(|it| it.status == GOOD);
    let Some(winner) = winner else {
        let (host, key) = &all[0];
        let actual = format!("{}, and no node got GOOD", explained(&replies[0]));
        return Err(host.wrong(rule, &command(*key), "GOOD for one node", actual));
    };
    let (ref host, owner) = all[winner];
    let name = host.name.clone();
    for (at, ((host, key), reply)) in all.iter().zip(&replies).enumerate() {
        if at != winner && !Want::Conflict.takes(reply) {
            let expected = format!("RESERVATION CONFLICT, since {name} got GOOD");
            return Err(host.wrong(rule, &command(*key), expected, explained(reply)));
        }
    }
    let seen = in_parallel(all, |(host, _)| host.sees_owner(rule, Some(owner)));
    seen.into_iter().collect::<Step>().map(|()| winner)
}
