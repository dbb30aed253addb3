//! Tests that every change in the builder leaves a lab that runs.

use page::Route;
use serde_json::{Value, json};

fn request(route: Route, request: &Value) -> Value {
    serde_json::from_slice(&route.answer(request.to_string().as_bytes(), &|| true)).unwrap()
}

fn edit(lab: &Value, change: &Value) -> Value {
    request(Route::Edit, &json!({ "lab": lab, "change": change }))
}

/// Returns the lab file after these changes to an empty lab.
fn built(changes: &[Value]) -> Value {
    changes.iter().fold(Value::Null, |lab, change| {
        let mut edited = edit(&lab, change);
        assert_eq!(edited["error"], Value::Null, "{change} on {lab}");
        edited["lab"].take()
    })
}

fn set(kind: &str, name: &str, property: &str, value: &str) -> Value {
    json!({ "do": "set", "kind": kind, "name": name, "property": property, "value": value })
}

/// Returns every change that the page offers for a lab, with numbers for free input.
fn offered(edited: &Value) -> Vec<Value> {
    let mut changes = ["add-node", "add-site", "add-network"]
        .map(|it| json!({ "do": it }))
        .to_vec();
    let types = "generic-application file-server sql-server availability-group virtual-machine";
    changes.extend(
        types
            .split(' ')
            .map(|it| json!({ "do": "add-role", "type": it })),
    );
    for object in edited["objects"].as_array().unwrap() {
        let [kind, name] = ["kind", "name"].map(|it| object[it].as_str().unwrap());
        changes.push(json!({ "do": "remove", "kind": kind, "name": name }));
        if kind == "site" {
            changes.push(json!({ "do": "add-node", "site": name }));
        }
        for property in object["properties"].as_array().unwrap() {
            let choices = property["choices"]
                .as_array()
                .unwrap()
                .iter()
                .filter_map(Value::as_str);
            let values = choices.rev().take(4).chain(["", "10"]);
            changes
                .extend(values.map(|it| set(kind, name, property["name"].as_str().unwrap(), it)));
        }
    }
    changes
}

/// Fails unless all nodes are up and all roles online after a minute.
fn assert_runs(lab: &Value) {
    let text = lab.as_str().unwrap();
    let roles = if text.contains("groups:") {
        ", { group: all, is: online }"
    } else {
        ""
    };
    let expect = format!("  - run: 60s\n  - expect: [{{ cluster: quorate }}{roles}]\n");
    let recording = request(
        Route::Play,
        &json!({ "lab": text.replace("  - run: 60s\n", &expect) }),
    );
    let report = &recording["report"];
    assert_eq!(
        report["verdict"], "passed",
        "{text}{}{:#}",
        recording["error"], report["steps"]
    );
}

#[test]
fn drawn_clicks_from_an_empty_lab_give_a_cluster_that_runs() {
    for seed in 0..test_depth::choose(2, 12) {
        let mut rng = base::Rng::new(seed, 0);
        let mut edited = edit(&Value::Null, &json!({ "do": "add-node" }));
        for _ in 0..20 {
            let mut changes = offered(&edited);
            // These changes are valid, but keep a cluster or its roles from starting.
            let stops = ["NodeWeight", "Role", "Priority", "SameSubnetDelay"];
            changes.retain(|it| !stops.iter().any(|stop| it["property"] == *stop));
            changes
                .retain(|it| it["do"] != "set" || it["property"] == "Witness" || rng.below(8) == 0);
            let change = &changes[usize::try_from(rng.below(changes.len() as u64)).unwrap()];
            let next = edit(&edited["lab"], change);
            edited = if next["valid"] == true { next } else { edited };
        }
        assert_runs(&edited["lab"]);
    }
}

#[test]
fn anything_can_be_added_to_a_lesson_and_no_change_leaves_it_invalid() {
    for lab in test_depth::sample(3, [2, 8, 10]).map(|it| Value::from(page::course::LESSONS[it])) {
        for change in offered(&edit(&lab, &Value::Null)) {
            let edited = edit(&lab, &change);
            let adds = change["do"].as_str().unwrap().starts_with("add-");
            let is_refused = edited["error"].is_string() && !adds;
            assert!(
                edited["valid"] == true || is_refused,
                "{change}: {edited:#}"
            );
            let head = "# yaml-language-server";
            assert!(
                is_refused || edited["lab"].as_str().unwrap().starts_with(head),
                "{change}"
            );
        }
    }
}

#[test]
fn a_role_has_an_address_at_each_site_with_nodes() {
    let lab = built(&[
        json!({ "do": "add-node" }),
        json!({ "do": "add-role", "type": "file-server" }),
        json!({ "do": "add-site", "name": "east" }),
        json!({ "do": "add-site", "name": "west" }),
        json!({ "do": "add-node", "site": "west" }),
    ]);
    assert!(
        lab.as_str()
            .unwrap()
            .contains("depends: ip-lan or ip-lan-west"),
        "{lab}"
    );
    let lab = edit(
        &lab,
        &json!({ "do": "remove", "kind": "site", "name": "east" }),
    )["lab"]
        .take();
    let text = lab.as_str().unwrap();
    assert!(
        text.contains("depends: ip-lan-west }") && !text.contains("10.0.1."),
        "{text}"
    );
    assert_runs(&lab);
}

#[test]
fn names_that_lab_files_accept_are_accepted() {
    let mut changes = vec![json!({ "do": "add-node", "name": "SQL[1-3]" })];
    let roles = [
        "SQL Server (MSSQLSERVER)",
        "SQL Server (MSSQLSERVER2)",
        "2024: Büro's #1, a.b",
        "文件",
        "sql1",
    ];
    let add = |name| json!({ "do": "add-role", "type": "file-server", "name": name });
    changes.extend(roles.map(add));
    changes.push(set("role", roles[2], "Preferred owners", "SQL2"));
    let lab = built(&changes);
    let objects = edit(&lab, &Value::Null)["objects"].take();
    for name in roles.iter().chain(&["SQL1", "SQL3"]) {
        let mut all = objects.as_array().unwrap().iter();
        assert!(all.any(|it| it["name"] == *name), "{name}: {lab}");
    }
    assert_runs(&lab);
    for name in ["a/b", "all", "vm[1-999]"] {
        assert!(edit(&lab, &add(name))["error"].is_string(), "{name}");
    }
}

#[test]
fn what_is_typed_stays_one_value() {
    let lab = built(&[
        json!({ "do": "add-node" }),
        json!({ "do": "add-role", "type": "virtual-machine" }),
    ]);
    for (change, expected) in [
        (
            json!({ "do": "add-node", "name": "a: { b" }),
            "not a valid name",
        ),
        (json!({ "do": "add-node", "name": "N1" }), "is taken"),
        (json!({ "do": "add-node", "site": "x }" }), "has no"),
        (
            set("cluster", "", "SameSubnetThreshold", "1, every: 2s"),
            "a whole number",
        ),
        (
            set("role", "vm1", "Preferred owners", "n1], possible: [n1"),
            "n1]",
        ),
        (set("cluster", "", "Witness", "tape"), "one of none, disk"),
    ] {
        let error = edit(&lab, &change)["error"].take();
        assert!(
            error.as_str().is_some_and(|it| it.contains(expected)),
            "{change}: {error}"
        );
    }
}
