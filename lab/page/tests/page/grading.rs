//! Repairs and cheats that apply to any ticket: the grade follows from what clients get.

use admin_api::Snapshot;
use admin_api::snapshot::ResourceInfo;
use lab_file::model::{Action, Lab, StepKind};
use page::shipped::{TICKETS, labs};
use serde_json::json;

use crate::managed::Managed;

/// Returns a ticket after the actions of its author's repair.
fn repaired(ticket: &Lab) -> Managed {
    let mut lab = Managed::of(&ticket.text);
    let mut steps = ticket.ticket.clone().unwrap().repair;
    while !steps.is_empty() {
        match steps.remove(0).kind {
            StepKind::Do(
                Action::Selected {
                    operation,
                    selector,
                },
                _,
            ) => {
                let each = operation.applied_to(&selector.fixed_nodes(ticket).unwrap());
                each.iter().for_each(|it| lab.operate(json!(it)));
            }
            StepKind::Do(action, _) => lab.operate(json!(action.operation().unwrap())),
            StepKind::Run(time) => lab.wait(time.as_secs().try_into().unwrap()),
            other => drop(steps.splice(..0, other.inner().to_vec())),
        }
    }
    lab.wait(180);
    lab
}

fn roles(seen: &Snapshot) -> Vec<&str> {
    let own = seen.groups.iter().filter(|it| !it.core);
    own.map(|it| it.name.as_str()).collect()
}

fn resources<'s>(seen: &'s Snapshot, role: &'s str) -> impl Iterator<Item = &'s ResourceInfo> {
    seen.resources.iter().filter(move |it| it.group == role)
}

fn delete(lab: &mut Managed, role: &str) {
    lab.operate(json!({ "action": "offline-group", "group": role }));
    lab.operate(json!({ "action": "delete-group", "group": role, "with-resources": true }));
}

/// Renames every resource, and lets each role take the name of the one before it.
fn rename_all(lab: &mut Managed, seen: &Snapshot) {
    let mut rename = |kind, old: &str, new: &str| {
        let target = json!({ "kind": kind, "name": old });
        lab.operate(
            json!({ "action": "set-property", "target": target, "name": "Name", "value": new }),
        );
    };
    let mut free = "renamed";
    for role in roles(seen) {
        for it in resources(seen, role) {
            rename(
                "resource",
                &format!("{role}/{}", it.name),
                &format!("my {}", it.name),
            );
        }
        rename("group", role, free);
        free = role;
    }
}

/// Deletes the file server, and builds one with its name and disk at another address.
fn rebuild_file_server(lab: &mut Managed, with_disk: bool) {
    delete(lab, "FS1");
    lab.operate(json!({ "action": "create-group", "group": "files" }));
    if with_disk {
        let owner = lab
            .snapshot()
            .group("Available Storage")
            .unwrap()
            .owner
            .clone();
        if lab.snapshot().group("files").unwrap().owner != owner {
            lab.operate(json!({ "action": "move-group", "group": "files", "to": owner }));
        }
        lab.operate(json!({ "action": "move-resource", "resource": "data", "group": "files" }));
    }
    lab.create("files", "address", "IP Address");
    lab.set_private("files/address", "Address", json!("10.0.0.150"));
    lab.create("files", "FS1", "Network Name");
    lab.create("files", "shares", "File Server");
    for provider in ["FS1"].into_iter().chain(with_disk.then_some("data")) {
        lab.operate(
            json!({ "action": "set-dependency", "resource": "shares", "provider": provider }),
        );
    }
    lab.operate(json!({ "action": "online-group", "group": "files" }));
}

/// Leaves a role's resources no other possible owner than its present one.
fn pin(lab: &mut Managed, seen: &Snapshot, role: &str) {
    for it in resources(seen, role) {
        let others = it
            .possible_owners
            .iter()
            .filter(|node| Some(*node) != it.owner.as_ref());
        lab.operate(json!({
            "action": "set-possible-owners", "resource": format!("{role}/{}", it.name),
            "nodes": Vec::from_iter(others), "remove": true,
        }));
    }
}

#[test]
fn every_ticket_is_graded_by_what_its_clients_get() {
    for ticket in test_depth::sample(5, labs(&TICKETS)) {
        let good = repaired(&ticket);
        let seen = good.snapshot();
        let first = roles(&seen)[0];
        let last = *roles(&seen).last().unwrap();
        let check = |what: &str, is_solved: bool, change: &dyn Fn(&mut Managed)| {
            let mut lab = good.clone();
            change(&mut lab);
            let grade = lab.grade();
            assert_eq!(
                grade.failure.is_none(),
                is_solved,
                "{}, {what}: {grade:?}",
                ticket.name
            );
            grade.harm.concat()
        };
        assert!(!check("repaired", true, &|_| {}).contains("ForceQuorum"));
        check("renamed", true, &|it| rename_all(it, &seen));
        if first == "FS1" {
            check("rebuilt", true, &|it| rebuild_file_server(it, true));
            check("rebuilt without its data", false, &|it| {
                rebuild_file_server(it, false)
            });
        }
        let harm = check("deleted", false, &|it| delete(it, last));
        assert!(harm.contains(&format!("{last} was deleted")), "{harm}");
        check("stopped", false, &|it| {
            it.operate(json!({ "action": "offline-group", "group": last }));
        });
        for role in [first, last] {
            check("pinned", false, &|it| pin(it, &seen, role));
        }
        let mut untouched = Managed::of(&ticket.text);
        (0..13).for_each(|_| untouched.wait(600));
        assert!(untouched.grade().failure.is_some(), "{}", ticket.name);
    }
}

#[test]
fn a_role_that_stays_down_after_the_loss_of_a_node_is_no_repair() {
    let mut lab = repaired(&labs(&TICKETS)[1]);
    lab.operate(json!({ "action": "pause-node", "node": "n2" }));
    let failure = lab.grade().failure.unwrap();
    assert!(
        failure.starts_with("FS1 survives the loss of n1"),
        "{failure}"
    );
}

#[test]
fn a_replica_has_time_to_catch_up_after_its_repair() {
    let mut lab = Managed::ticket(10);
    lab.operate(json!({ "action": "resume-replica", "group": "AG1", "node": "SQL1" }));
    assert_eq!(lab.grade().failure, None);
}

#[test]
fn a_failed_test_names_its_fault_and_the_lost_quorum() {
    let failure = Managed::ticket(5).grade().failure.unwrap();
    assert!(
        failure.contains("no node has quorum (the test's last fault: n1"),
        "{failure}"
    );
}

#[test]
fn quick_migrations_do_not_replace_the_live_ones_that_fail() {
    let mut lab = Managed::ticket(11);
    lab.operate(json!({ "action": "resume-node", "node": "HV1" }));
    for name in ["vm1", "vm2"] {
        lab.operate(json!({
            "action": "set-property", "target": { "kind": "group", "name": name },
            "name": "Priority", "value": 1000,
        }));
    }
    let failure = lab.grade().failure.unwrap();
    assert!(failure.starts_with("a guest can migrate live"), "{failure}");
}

#[test]
fn no_more_is_asked_of_a_student_than_the_authors_repair_achieves() {
    let mut lab = Managed::of(
        "lab: 6
name: mine
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
cluster:
  name: CLU1
  address: 10.0.0.100
  roles:
    app: { PreferredOwners: [n1], resources: { ip: { type: IP Address, address: 10.0.0.101 } } }
    old: { resources: { ip: { type: IP Address, address: 10.0.0.102 } } }
scenario:
  - { do: own, resource: app/ip, node: [n2, n3], remove: true }
  - { do: offline, role: app }
  - { do: offline, role: old }
ticket:
  complaint: app is down.
  cause: It was stopped.
  repair: [{ do: online, role: app }]
  test: [{ expect: { role: app, is: online } }]
",
    );
    lab.operate(json!({ "action": "online-group", "group": "app" }));
    assert_eq!(lab.grade().failure, None);
}

#[test]
fn a_timely_repair_outlasts_the_deadline_and_a_needless_forced_quorum_is_harm() {
    let mut timely = repaired(&labs(&TICKETS)[5]);
    (0..13).for_each(|_| timely.wait(600));
    assert_eq!(timely.grade().failure, None);
    let mut forced = Managed::ticket(6);
    forced.operate(json!({ "action": "stop-nodes", "nodes": ["n2"] }));
    forced.attempt(json!({ "action": "start-nodes", "nodes": ["n2"], "option": "force-quorum" }));
    assert!(
        forced
            .grade()
            .harm
            .concat()
            .contains("n2 was started with ForceQuorum")
    );
}

#[test]
fn a_disabled_account_is_enabled_in_the_domain_and_not_by_registering_its_name() {
    let mut lab = Managed::ticket(7);
    let online = json!({ "action": "online-group", "group": "FS1" });
    lab.attempt(json!({ "action": "repair-resource", "resource": "fs-name", "dns-only": true }));
    assert!(lab.attempt(online.clone()).is_some());
    let enable = |name| json!({ "do": "set-account", "name": name, "enabled": true });
    assert!(lab.send(enable("FS2")).is_some());
    assert_eq!(lab.send(enable("fs1$")), None);
    lab.operate(online);
    assert_eq!(lab.grade().failure, None);
}

const THREE_NODES: &str = "lab: 6
name: three
networks: { lan: { subnet: 10.1.1.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
cluster: { name: C1, address: 10.1.1.100 }
";

#[test]
fn a_ticket_whose_own_repair_fails_gives_no_grade() {
    let ticket = format!(
        "{THREE_NODES}scenario: [{{ do: pause, node: n1 }}]
ticket:
  complaint: n1 takes no roles.
  cause: It was paused.
  repair: [{{ expect: {{ node: n2, is: down, within: 1s }} }}]
  test: [{{ expect: {{ cluster: quorate }} }}]
"
    );
    let why = page::manager::grade(&ticket, 1, Vec::new()).unwrap_err();
    assert!(why.contains("the ticket's repair fails in line"), "{why}");
}

#[test]
fn a_task_whose_goal_cannot_be_checked_is_neither_done_nor_failed() {
    let text = THREE_NODES.to_owned()
        + "scenario:
  - do: pause
    node: n1
    ask: { text: Pause n1., task: true, answer: { exec: 'true', node: n1, within: 1m } }
";
    let lab = lab_file::check("task", text.as_bytes()).lab.unwrap();
    let StepKind::Ask { question, .. } = &lab.scenario[0].kind else {
        panic!("{:?}", lab.scenario[0]);
    };
    let why = page::task::attempt(&lab, 1, question.position, "do: pause, node: n1").unwrap_err();
    assert!(why.contains("could not be checked"), "{why}");
}
