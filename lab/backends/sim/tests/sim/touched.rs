//! Verdicts look only at the roles that the simulator calls touched, so no other role may change.

use std::collections::BTreeMap;

use base::GroupId;
use lab_backend::backend::TouchCursor;
use lab_backend::observation::{Observer, has_failed, really_on};
use lab_backend::{Backend, serving};
use lab_file::model::Lab;
use lab_report::report::Verdict;
use sim::Options;

use crate::topologies::{lab, labs};

/// Describes all that expectations, audits and recordings read about a role.
fn describe(world: &dyn Backend, role: GroupId) -> String {
    let seen = Observer::of(world).group(role);
    let resources = world.plan.model.of_group(role).map(|(id, _)| {
        let failed = world.live().iter().filter(|it| has_failed(world, *it, id));
        let guest = world.outside.products().guest(id).map(|it| it.state());
        (really_on(world, id), Vec::from_iter(failed), guest)
    });
    let on_owner = seen
        .owner()
        .map(|it| serving::online_members(world, it, role));
    let served = (serving::group(world, role), serving::migrating(world, role));
    let failovers = world.log.failover_count(role);
    let all = (seen, Vec::from_iter(resources), on_owner, served, failovers);
    format!("{all:?}")
}

/// Plays a lab; returns how often a role was not touched, and how often a role had changed.
fn check(lab: Lab) -> (usize, usize) {
    let name = lab.name.clone();
    let mut session = sim::open(lab, Options::new(1)).unwrap();
    let mut cursor = TouchCursor::default();
    let mut known = BTreeMap::new();
    let mut spared = 0;
    let mut changed = 0;
    let _report = lab_player::play_watched(&mut session, 1, &mut |_| {}, &mut |world| {
        let touched = world.roles_to_check(&mut cursor).roles;
        for role in world.plan.model.groups.keys() {
            let now = describe(world, *role);
            let before = known.insert(*role, now.clone());
            changed += usize::from(before.as_ref() != Some(&now));
            if !touched.contains(role) {
                assert_eq!(before, Some(now), "{name}, {role} at {:?}", world.now());
                spared += 1;
            }
        }
        true
    });
    (spared, changed)
}

#[test]
fn a_role_that_is_not_touched_has_not_changed() {
    let folders = ["topologies", "topologies/lessons", "fixtures/observed"];
    let shipped = test_depth::sample(8, folders.into_iter().flat_map(labs));
    // These are long runs of random faults.
    let random = labs("fixtures/regressions").into_iter();
    let random = random.step_by(test_depth::choose(40, 8));
    let counts = Vec::from_iter(shipped.into_iter().chain(random).map(|it| check(lab(&it))));
    assert!(counts.iter().map(|(spared, _)| spared).sum::<usize>() > 1_000);
    assert!(counts.iter().all(|(_, changed)| *changed > 0));
}

#[test]
fn one_of_many_roles_breaks_an_expectation_on_all_at_once() {
    let text = "lab: 6\nname: many\nnetworks: { lan: { subnet: 10.0.0.0/24 } }\n\
        nodes: { \"n[1-3]\": { networks: [lan] } }\ncluster:\n  name: C\n  roles:\n    \
        \"r[1-40]\": { resources: { ip: { type: ip-address, address: \"10.0.0.{100+i}\" } } }\n\
        scenario:\n  - expect: { role: \"r*\", is: online, always: true }\n  \
        - { do: move, role: r27 }\n";
    let lab = lab_file::check("many", text.as_bytes()).lab.unwrap();
    let report = sim::play(&lab, Options::new(1)).unwrap();
    assert_eq!(report.verdict, Verdict::Failed);
    let detail = report.steps[0].detail.as_deref().unwrap();
    assert!(detail.starts_with("r27 is "), "{detail}");
}

#[test]
fn an_array_may_have_more_luns_than_one_target() {
    let text = "lab: 6\nname: luns\nnetworks: { lan: { subnet: 10.0.0.0/24 } }\n\
        nodes: { \"n[1-3]\": { networks: [lan] } }\n\
        storage: { san: { kind: iscsi, luns: { \"d[1-260]\": 1GiB } } }\ncluster:\n  name: C\n  \
        roles: { last: { resources: { disk: { type: physical-disk, lun: san/d260 } } } }\n\
        scenario:\n  - fault: { node: owner-of(last), do: power-off }\n    \
        expect: { role: last, is: online, node: changed, within: 2m }\n  \
        - fault: { array: san, do: power-off }\n    \
        expect: { resource: last/disk, is: failed, once: true, within: 5m }\n";
    let lab = lab_file::check("luns", text.as_bytes()).lab.unwrap();
    let report = sim::play(&lab, Options::new(1)).unwrap();
    assert_eq!(report.verdict, Verdict::Passed, "{:?}", report.steps);
}
