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
    let sizes: std::collections::BTreeSet<usize> = plans
        .iter()
        .map(|plan| plan.lab.cluster.members.len())
        .collect();
    assert!(sizes.len() >= 4, "{sizes:?}");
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

#[test]
fn a_plan_reads_as_sentences_with_the_names_of_its_lab() {
    let mut text = String::new();
    for seed in 1..60 {
        text += &plan(seed, None, SHORT).to_string();
    }
    // Nothing of how the program spells its own types.
    for code in ["{", "}", "(", "::", "Deed", "Some", "NodeId", "DiskId"] {
        assert!(!text.contains(code), "`{code}` in {text}");
    }
    assert!(
        text.contains("an administrator asks: move role g1 to the best node"),
        "{text}"
    );
}

/// Every operation of an administrator is one of these commands, or starts or stops a service.
#[test]
fn every_command_is_sent_by_some_seed() {
    use wire::Sample;
    let name = |command: &AdminCommand| {
        let text = format!("{command:?}");
        text.split(' ').next().unwrap().to_owned()
    };
    let mut rng = base::Rng::new(1, 0);
    let mut sample = || [(); 8].map(|()| rng.bits().to_le_bytes()).concat();
    let mut unsent: std::collections::BTreeSet<String> = (0..2_000)
        .map(|_| name(&AdminCommand::from_entropy(&sample())))
        .collect();
    assert!(unsent.len() > 40, "{unsent:?}");
    for seed in 1..=100 {
        let mut plan = plan(seed, None, Duration::from_secs(3_600));
        let direct = |act: &Act| match act {
            Act::AdminAction(action) => action.command(),
            Act::Break { .. } => None,
        };
        for command in plan.acts.iter().filter_map(|(_, act)| direct(act)) {
            unsent.remove(&name(&command));
        }
        // The others depend on what the cluster has by then, so they are played, without faults.
        plan.acts
            .retain(|(_, act)| matches!(act, Act::AdminAction(_)) && direct(act).is_none());
        if !plan.acts.is_empty() || plan.without_products.is_some() {
            let (_, world) = run_kept(&plan).unwrap();
            for asked in (1..).map_while(|id| world.asked(base::RequestId(id))) {
                unsent.remove(&name(&asked.command));
            }
        }
        if unsent.is_empty() {
            break;
        }
    }
    assert!(unsent.is_empty(), "{unsent:?}");
}

#[test]
fn a_seed_without_faults_reaches_no_rare_condition_and_one_with_a_pause_does() {
    let lab = crate::shape::Shape::default().lab();
    let mut plan = plan(1, Some(&lab), SHORT).only(&[]);
    let all = Reached::default().missing();
    assert_eq!(run(&plan).reached.missing(), all);
    let freeze = |node| {
        Fault::Machine(
            base::NodeId::new(node).unwrap(),
            surroundings::MachineFault::Freeze,
        )
    };
    let (faults, lasts) = ((1..=2).map(freeze).collect(), Duration::from_secs(5));
    plan.acts
        .push((Duration::from_secs(100), Act::Break { faults, lasts }));
    assert!(
        !run(&plan)
            .reached
            .missing()
            .contains(&"a paused witness holder")
    );
}
