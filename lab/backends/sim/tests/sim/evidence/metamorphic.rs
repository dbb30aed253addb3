//! Two labs that mean the same end the same.
//!
//! A relation that depends on how machines become stations also runs with a planted fault in the
//! plan, and has to find it.

use lab_plan::Plan;
use lab_report::report::{StepType, Verdict};
use sim::{Options, World};

use crate::evidence::generated::{Generated, Machine, Role};
use crate::evidence::read;

const SEEDS: u64 = 16;

/// Two spellings of the lab of a seed.
type Relation = fn(Generated) -> [String; 2];
/// Changes the plan of a lab before it runs.
type Plant = fn(&mut Plan);

/// The verdict of the run, then that of each expectation.
fn outcome(text: &str, seed: u64, plant: Plant) -> Vec<Verdict> {
    let lab = read(text);
    let mut plan = Plan::new(&lab).unwrap();
    plant(&mut plan);
    let world: World = World::new(plan, Options::new(seed));
    let run = lab_player::play_in(
        &mut lab_session::Session::on(lab, world, seed),
        seed,
        &mut |_| {},
    );
    let expectations = run.steps.iter().filter(|it| it.step == StepType::Expect);
    let expectations = expectations.map(|it| it.verdict);
    [run.verdict].into_iter().chain(expectations).collect()
}

fn holds(relation: Relation) {
    let mut quorate = Vec::new();
    for seed in 0..SEEDS {
        let texts = relation(Generated::new(seed));
        let [one, other] = texts.each_ref().map(|it| outcome(it, seed, |_| {}));
        assert_eq!(one, other, "seed {seed}\n{}", texts.join("\n"));
        assert_eq!(one[1], Verdict::Passed, "no cluster: {}", texts[0]);
        quorate.push(one[2]);
    }
    let are_varied = quorate.contains(&Verdict::Passed) && quorate.contains(&Verdict::Failed);
    assert!(are_varied, "the faults decide nothing: {quorate:?}");
}

fn finds(relation: Relation, plant: Plant) {
    let differs = |seed| {
        let [one, other] = relation(Generated::new(seed)).map(|it| outcome(&it, seed, plant));
        one != other
    };
    assert!((0..SEEDS).any(differs), "the planted fault went unnoticed");
}

/// The planted fault: the witness is taken to be the first machine that is no member.
fn witness_comes_first(plan: &mut Plan) {
    plan.witness_shares[0].station = plan.members.len();
}

/// A step that stops some machines, the witness's not among them.
fn stop_some(lab: &mut Generated) -> impl Fn(&Generated) -> String + use<> {
    let victims = lab.some(|it| it.role != Role::Witness);
    let how = lab.machine_fault();
    move |lab| format!("fault: {{ node: {}, do: {how} }}", lab.list(&victims))
}

#[test]
fn a_fault_on_a_list_equals_the_same_faults_in_parallel() {
    holds(|mut lab| {
        let victims = lab.some(|_| true);
        let how = lab.machine_fault();
        let fault = |names| format!("{{ fault: {{ node: {names}, do: {how} }} }}");
        let each = victims
            .iter()
            .map(|it| fault(lab.machines[*it].name.clone()));
        let parallel = format!("parallel: [{}]", each.collect::<Vec<_>>().join(", "));
        [fault(lab.list(&victims)), parallel].map(|it| lab.text(&it))
    });
}

#[test]
fn a_selector_equals_the_names_that_it_picks() {
    type Picks = fn(&Machine) -> bool;
    const SELECTORS: [(&str, Picks); 5] = [
        ("site(east)", |it| it.site == 0),
        ("site(west)", |it| it.site == 1),
        ("'n*'", |it| it.name.starts_with('n')),
        ("[n0, kind(client)]", |it| {
            it.name == "n0" || it.role == Role::Client
        }),
        ("all", |_| true),
    ];
    holds(|mut lab| {
        let (selector, picks) = *lab.rng.pick(&SELECTORS).unwrap();
        let how = lab.machine_fault();
        let both = [selector.to_owned(), lab.list(&lab.those(picks))];
        both.map(|it| lab.text(&format!("fault: {{ node: {it}, do: {how} }}")))
    });
}

#[test]
fn a_witness_on_a_machine_equals_one_at_an_address() {
    let relation: Relation = |mut lab| {
        let step = match lab.rng.chance(750_000) {
            true => lab.network_fault(),
            false => stop_some(&mut lab)(&lab),
        };
        let on_machine = lab.text(&step);
        lab.is_by_address = true;
        [on_machine, lab.text(&step)]
    };
    holds(relation);
    finds(relation, |plan| {
        let everywhere = plan.settings.networks.keys().copied().collect();
        let share = &mut plan.witness_shares[0];
        if !share.own_networks.is_empty() {
            share.own_networks = everywhere;
        }
    });
}

#[test]
fn renaming_and_reordering_machines_changes_no_verdict() {
    let relation: Relation = |mut lab| {
        let step = stop_some(&mut lab);
        let before = lab.text(&step(&lab));
        for place in 0..lab.machines.len() {
            lab.machines[place].name = format!("m{}x{place}", lab.rng.below(100));
            let other = *lab.rng.pick(&lab.order).unwrap();
            lab.order.swap(place, other);
        }
        [before, lab.text(&step(&lab))]
    };
    holds(relation);
    finds(relation, witness_comes_first);
}

#[test]
fn adding_an_uninvolved_machine_changes_no_verdict() {
    let relation: Relation = |mut lab| {
        let step = match lab.rng.chance(750_000) {
            true => lab.network_fault(),
            false => stop_some(&mut lab)(&lab),
        };
        let before = lab.text(&step);
        lab.order.insert(0, lab.machines.len());
        lab.machines.push(Machine {
            name: "extra".to_owned(),
            role: Role::Bystander,
            site: usize::from(lab.rng.chance(500_000)),
        });
        [before, lab.text(&step)]
    };
    holds(relation);
    finds(relation, witness_comes_first);
}
