//! No legal cluster is refused: an odd role is a finding or is named, and the rest is played.

use audit::{Audit, Options, Subject, Verdict};
use base::Rng;
use serde_json::{Value, json};

use super::designs::{SALES, SHARE, instance, sound};
use super::windows::{Cluster, Witness};
use super::{read, seeds};

/// Returns the names in the rows of a section that are `wanted`.
fn names(cluster: &Cluster, section: &str, wanted: impl Fn(&Value) -> bool) -> Vec<String> {
    let rows = cluster.file[section].as_array().unwrap().iter();
    let rows = rows.filter(|it| wanted(it));
    rows.map(|it| it["Name"].as_str().unwrap().to_owned())
        .collect()
}

/// Sets a cell in the rows that have `key` in the column `column`.
fn set(cluster: &mut Cluster, section: &str, (column, key): (&str, &str), cell: (&str, Value)) {
    let rows = cluster.file[section].as_array_mut().unwrap().iter_mut();
    rows.filter(|it| it[column] == key)
        .for_each(|it| it[cell.0] = cell.1.clone());
}

/// Changes one role as an administrator could; returns that role and the change.
fn change(cluster: &mut Cluster, rng: &mut Rng) -> (String, String) {
    let roles = names(cluster, "ClusterGroup", |it| it["Name"] != "Cluster Group");
    let role = rng.pick(&roles).unwrap().clone();
    let own = names(cluster, "ClusterResource", |it| it["OwnerGroup"] == *role);
    let at = usize::try_from(rng.below(own.len() as u64)).unwrap();
    let nodes = names(cluster, "ClusterNode", |_| true);
    let name = own[at].as_str();
    let mut some =
        |all: &[String]| Vec::from_iter(all.iter().filter(|_| rng.below(2) == 0).cloned());
    // Only earlier resources become providers, so that there is no cycle.
    let owners = some(&nodes);
    let providers = some(&own[..at]);
    let mut one = |all: &[&str]| json!(rng.pick(all).unwrap());
    let state = one(&["Offline", "Failed", "Online Pending", "Offline Pending"]);
    let kind = one(&[
        "SAP Resource",
        "Generic Script",
        "DHCP Service",
        "File Server",
        "Network Name",
    ]);
    let address = one(&[
        "10.2.0.77",
        "10.9.0.77",
        "192.168.7.7",
        "10.1.0.101",
        "10.1.0.1",
    ]);
    let joint = one(&["] or [", "] and ["]);
    let depends = providers
        .first()
        .map(|_| format!("[{}]", providers.join(joint.as_str().unwrap())));
    let (section, key, cell) = match rng.below(7) {
        0 => (
            "PossibleOwners",
            ("ClusterObject", name),
            ("OwnerNodes", json!(owners)),
        ),
        1 => (
            "ClusterResourceDependency",
            ("Resource", name),
            ("DependencyExpression", json!(depends.unwrap_or_default())),
        ),
        2 => ("ClusterResource", ("Name", name), ("State", state)),
        // SQL Server would not list replicas for a resource of another type.
        3 if name != "orders" => ("ClusterResource", ("Name", name), ("ResourceType", kind)),
        4 => (
            "ClusterParameter",
            ("ClusterObject", own[0].as_str()),
            ("Value", address),
        ),
        5 => (
            "ClusterGroup",
            ("Name", role.as_str()),
            ("OwnerNode", json!(rng.pick(&nodes))),
        ),
        _ => (
            "ClusterGroup",
            ("Name", role.as_str()),
            ("State", json!("Partial Online")),
        ),
    };
    let text = format!("{section} {key:?} {cell:?}");
    set(cluster, section, key, cell);
    (role, text)
}

#[test]
fn every_legal_change_gets_an_answer_that_covers_the_other_roles() {
    let designs = sound();
    let mut wrong = Vec::new();
    for seed in seeds(60) {
        let mut rng = Rng::new(seed, 0);
        let (design, mut cluster) = rng.pick(&designs).unwrap().clone();
        let changes = Vec::from_iter((0..=rng.below(3)).map(|_| change(&mut cluster, &mut rng)));
        let subject = Subject::of_listing(read(&cluster.file.to_string()), None);
        let audit = |it| Audit::of(&it, &Options::default(), &|_, _, _| {});
        let problem = match subject.map(audit) {
            Err(why) => why.to_string(),
            Ok(Err(why)) => why.to_string(),
            Ok(Ok(Audit { report, .. })) => {
                let text = report.to_string();
                let is_covered = |role: &String| {
                    let is_changed = changes.iter().any(|it| it.0 == *role);
                    report.roles.contains(role) || (is_changed && text.contains(role))
                };
                let roles = names(&cluster, "ClusterGroup", |it| it["Name"] != "Cluster Group");
                match report.failures.is_empty() || !roles.iter().all(is_covered) {
                    true => text,
                    false => continue,
                }
            }
        };
        wrong.push(format!(
            "seed {seed}, {design}, {changes:?}:\n{problem:.900}"
        ));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}

#[test]
fn a_weak_role_fails_the_audit_beside_one_that_no_lab_can_have() {
    let cluster = instance(2, SHARE).server("SQL Server", "HR", 2);
    let odd = cluster.with("ClusterResource", "IP Address 1 (HR)", "State", "Offline");
    let report = odd.audit(&Options::default());
    assert_eq!(report.verdict, Verdict::Inconclusive, "{report}");
    assert!(
        report.summary().contains("not judged") && report.roles == [SALES],
        "{report}"
    );
    let weak = odd.with("PossibleOwners", "Data of SALES", "OwnerNodes", ["N1"]);
    assert_eq!(weak.audit(&Options::default()).verdict, Verdict::Failed);
}

#[test]
fn a_name_that_depends_on_one_of_two_addresses_gets_the_dependency_as_its_fix() {
    let cluster = Cluster::new("2022", 2, 2, Witness::Cloud).server("SQL Server", "HR", 1);
    let first = "[IP Address 1 (HR)]";
    let weak = cluster.with(
        "ClusterResourceDependency",
        "HR",
        "DependencyExpression",
        first,
    );
    let report = weak.audit(&Options::default());
    let fix = report.findings[0].fix.as_ref().expect("a fix");
    let wanted = format!("Set-ClusterResourceDependency 'HR' '{first} or [IP Address 2 (HR)]'");
    assert_eq!(
        (report.verdict, &fix.powershell),
        (Verdict::Failed, &wanted)
    );
}
