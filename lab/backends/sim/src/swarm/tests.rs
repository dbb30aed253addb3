use std::collections::BTreeSet;

use lab_file::words::Context;
use lab_session::random::{Generator, catalog};

use super::*;

const SHORT: Duration = Duration::from_secs(600);

#[test]
fn a_seed_expands_to_the_same_plan_every_time() {
    let text = |seed| plan(seed, None, SHORT).to_string();
    assert_eq!(text(3), text(3));
    assert_ne!(text(3), text(4));
}

#[test]
fn plans_differ_in_size_and_stay_within_their_phase() {
    let plans: Vec<SwarmPlan> = (0..200).map(|seed| plan(seed, None, SHORT)).collect();
    let sizes = plans.iter().map(|plan| plan.lab.cluster.members.len());
    assert!(sizes.collect::<BTreeSet<_>>().len() >= 4);
    let waits = |it: &&SwarmPlan| it.lab.cluster.regroup.waits_for_lost_owner;
    assert_eq!(plans.iter().filter(waits).count(), 100);
    let acts = plans.iter().flat_map(|plan| &plan.acts);
    assert!(acts.clone().count() > 1_000);
    assert!(acts.into_iter().all(|(at, _)| *at < SHORT));
}

#[test]
fn a_seed_leaves_the_same_trace_twice() {
    for seed in 1..=5 {
        let plan = plan(seed, None, SHORT);
        assert_eq!(run_caught(&plan), run_caught(&plan));
    }
}

#[test]
fn shards_share_the_seeds_out() {
    let swarm = |shard| Swarm {
        lab: None,
        first_seed: 10,
        seeds: 20,
        shard,
        length: SHORT,
        threads: None,
    };
    let mut seeds: Vec<u64> = (1..=3)
        .flat_map(|place| swarm(Some((place, 3))).own_seeds().collect::<Vec<_>>())
        .collect();
    seeds.sort_unstable();
    assert_eq!(seeds, swarm(None).own_seeds().collect::<Vec<_>>());
}

/// A step that a lab refuses is left out of a plan, so a mistake in a template would go unnoticed.
#[test]
fn every_template_gives_valid_steps_and_every_operation_has_one() {
    let lab = outline::with_everything();
    let cluster = lab_plan::Plan::new(&lab).unwrap();
    let context = Context::of(&lab.text).unwrap();
    let mut rng = base::Rng::new(1, 0);
    let mut actions = BTreeSet::new();
    for kind in [catalog::FAULTS, catalog::OPERATIONS, catalog::PREPARATION].concat() {
        let fill = |_| Generator::new(&lab, &cluster, &mut rng).fill(kind.template);
        let all: Vec<String> = (0..40).filter_map(fill).collect();
        let needs_pool = kind.template.contains("<pool>");
        assert!(needs_pool || !all.is_empty(), "{}", kind.template);
        for keys in all {
            let act = match keys.starts_with("action:") {
                true => Act::operation(&context, &keys, None),
                false => Act::fault(&context, &keys),
            };
            let act = act.unwrap_or_else(|why| panic!("{why}"));
            actions.insert(serde_json::json!(act.as_operation())["action"].to_string());
        }
    }
    let schema = serde_json::json!(schemars::schema_for!(admin_api::Operation));
    for variant in schema["oneOf"].as_array().unwrap() {
        let action = variant["properties"]["action"]["const"].to_string();
        assert!(actions.contains(&action), "no template has {action}");
    }
}

#[test]
fn a_saved_seed_is_a_lab_in_which_the_nodes_do_the_same() {
    let notices = |world: &crate::World| -> Vec<String> {
        let all = world.log.entries().iter();
        let own = all.filter(|it| matches!(it.what, lab_backend::log::EntryKind::Notice(..)));
        own.map(|it| format!("{:?} {:?}", it.at, it.what)).collect()
    };
    for seed in 1..=12 {
        let mut plan = plan(seed, None, SHORT);
        // As in `run`: nodes can reject a frame, and log that, only if it is sent as bytes.
        (plan.options.keep, plan.options.by_bytes) = (true, true);
        let text = plan.to_lab_file().unwrap();
        let checked = lab_file::check("saved.lab.yaml", text.as_bytes());
        let problems = lab_file::render::render(&checked, false);
        let lab = checked.lab.unwrap_or_else(|| panic!("{problems}"));
        let mut session = crate::open(lab, Options::new(seed)).unwrap();
        let report = lab_player::play_in(&mut session, seed, &mut |_| {});
        assert_eq!(
            report.verdict,
            lab_report::report::Verdict::Passed,
            "seed {seed}"
        );
        let own = notices(&run_kept(&plan).unwrap().1);
        let saved = notices(session.world());
        let difference = own.iter().zip(&saved).find(|(own, saved)| own != saved);
        assert_eq!(difference, None, "seed {seed}");
        assert_eq!(own.get(saved.len()), None, "seed {seed}");
    }
}

#[test]
fn a_seed_without_faults_reaches_no_rare_condition_and_one_with_a_pause_does() {
    let lab = crate::shape::Shape::default().lab();
    let mut plan = plan(1, Some(&lab), SHORT).only(&[]);
    let all = Reached::default().missing();
    assert_eq!(run(&plan).reached.missing(), all);
    let context = Context::of(&lab.text).unwrap();
    let freeze = Act::fault(&context, "node: [n1, n2], do: pause, for: 5s").unwrap();
    plan.acts.push((Duration::from_secs(100), freeze));
    let missing = run(&plan).reached.missing();
    assert!(!missing.contains(&"a paused witness holder"));
}

#[test]
fn what_stays_down_without_a_rule_fails_the_first_stage_of_the_recovery() {
    let lab = crate::shape::Shape::default().lab();
    let context = Context::of(&lab.text).unwrap();
    for (keys, wanted) in [
        ("node: n3, do: freeze", "node n3 is Down"),
        ("resource: g1/ip, do: fail, for: 9h", "its retry has failed"),
    ] {
        let mut go_on = |_: &_| true;
        let mut run = phases::Run::new(&plan(1, Some(&lab), SHORT), &mut go_on).unwrap();
        run.run_until(base::Timestamp::ZERO + draw::QUIET, |_| false)
            .unwrap();
        // A fault that is never healed stands in for a defect.
        run.act(&Act::fault(&context, keys).unwrap());
        let what = run.recover_unaided().unwrap_err().what;
        assert!(what.contains(wanted), "{what}");
    }
}

#[test]
fn a_given_design_keeps_the_roles_of_the_networks_of_its_sites() {
    let text = include_str!("../../../../../topologies/templates/availability-group.lab.yaml");
    let lab = lab_file::check("sites.lab.yaml", text.as_bytes())
        .lab
        .unwrap();
    let acts = (1..=40).flat_map(|seed| plan(seed, Some(&lab), SHORT).acts);
    let of_networks = Vec::from_iter(acts.filter(|it| it.1.text.contains("kind: network")));
    assert!(!of_networks.is_empty());
    assert!(
        !of_networks
            .iter()
            .any(|it| it.1.text.contains("name: Role"))
    );
}
