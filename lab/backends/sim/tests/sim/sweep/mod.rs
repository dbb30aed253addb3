//! The sweep: one fault at a time on everyday designs, without randomness. After each the cluster
//! has to recover as after a seed of the swarm, and a short pause has to pass without a failover.

mod designs;
mod faults;

use std::time::Duration;

use base::{Notice, ResourceId, ResourceState, Timestamp};
use lab_backend::log::{Entry, EntryKind, WorldEvent};
use lab_file::model::Lab;
use lab_file::words::Context;
use sim::swarm::{Act, ActKind, Swarm, SwarmPlan, run_kept};

use faults::Fault;

/// When the fault begins: all roles are online by then.
const START: Duration = Duration::from_millis(40_400);

#[test]
fn everyday_designs_recover_from_each_fault_and_ride_out_short_pauses() {
    let designs = designs::all();
    let name = |(lab, fault): &(&Lab, Fault)| {
        let note = if fault.is_harmless {
            " (short pause)"
        } else {
            ""
        };
        format!("{}: {}{note}", lab.name, fault.keys)
    };
    let all = designs
        .iter()
        .flat_map(|lab| faults::all(lab).into_iter().map(move |it| (lab, it)));
    let cases: Vec<_> = match std::env::var("SWEEP").as_deref() {
        Ok("all") => all.collect(),
        Ok(text) => all.filter(|it| name(it).contains(text)).collect(),
        // Primes, so that the sample takes other faults from each design.
        Err(_) => all.step_by(test_depth::choose(401, 47)).collect(),
    };
    assert!(!cases.is_empty(), "SWEEP matches no case");
    let numbers = Swarm {
        lab: None,
        first_seed: 0,
        seeds: cases.len().try_into().unwrap(),
        shard: None,
        length: Duration::ZERO,
        threads: None,
    };
    let failures = numbers.for_each_seed(|number| {
        let case = &cases[usize::try_from(number).unwrap()];
        let why = check(case.0, &case.1).err()?;
        eprintln!("SWEEP=\"{}\": {why}", name(case));
        Some(())
    });
    let failures = failures.into_iter().flatten().count();
    let harmless = cases.iter().filter(|it| it.1.is_harmless).count();
    eprintln!("{} cases, {harmless} of them short pauses", cases.len());
    if let [(lab, fault)] = &cases[..] {
        eprintln!("{}", plan(lab, fault).unwrap().to_lab_file().unwrap());
    }
    assert_eq!(failures, 0);
}

#[test]
fn a_pause_beyond_its_timers_does_not_pass_as_harmless() {
    let lab = &designs::all()[0];
    let fault = Fault {
        keys: format!("node: {}, do: freeze, for: 1m", lab.cluster.members[0]),
        is_harmless: true,
    };
    assert!(check(lab, &fault).unwrap_err().contains("below its timers"));
}

fn plan(lab: &Lab, fault: &Fault) -> Result<SwarmPlan, String> {
    let act = Act::fault(&Context::of(&lab.text)?, &fault.keys)?;
    let mut plan = SwarmPlan::of_scenario(lab, 1).unwrap();
    let lasts = match &act.kind {
        ActKind::Fault(it) => it.heal_after,
        ActKind::Action(_) => None,
    };
    // A fault without a length must not be healed before a health check has found it.
    plan.length = START + lasts.unwrap_or(Duration::from_secs(70));
    plan.acts.push((START, act));
    plan.options.keep = true;
    Ok(plan)
}

fn check(lab: &Lab, fault: &Fault) -> Result<(), String> {
    let (outcome, world) = run_kept(&plan(lab, fault)?).map_err(|why| why.to_string())?;
    if let Some(failure) = outcome.failure {
        return Err(failure.what);
    }
    let is_fault = |it: &Entry| matches!(it.what, EntryKind::World(WorldEvent::Fault(..)));
    let injected = world.log.entries().iter().position(is_fault);
    let mut later = world
        .log
        .notices(injected.ok_or("the fault was not injected")?);
    // The server of a witness drops the session of a frozen node after 5 s. That resource then
    // restarts where it is.
    let drops_session = fault.keys.contains("freeze") && world.plan.settings.witness.is_file();
    let restarts = world.plan.witness_resource.filter(|_| drops_session);
    match later.find(|it| fault.is_harmless && is_harm(it.2, restarts)) {
        Some((at, _, notice)) => {
            let after = at.since(Timestamp::ZERO + START);
            Err(format!(
                "it is below its timers, but after {after:?}: {notice:?}"
            ))
        }
        None => Ok(()),
    }
}

fn is_harm(notice: &Notice, restarts: Option<ResourceId>) -> bool {
    match *notice {
        Notice::GroupMoved { .. } | Notice::NodeRemoved { .. } | Notice::Halted { .. } => true,
        Notice::ResourceState { resource, from, .. } => {
            from == ResourceState::Online && Some(resource) != restarts
        }
        _ => false,
    }
}
