//! A client that was written against the first released schema still works.

use std::collections::BTreeSet;

use serde_json::Value;

const RELEASED: &str = include_str!("../../../../../fixtures/released/admin-1.schema.json");

/// Lists the path of every key, constant and type below `node`; a required key also with a `!`.
fn paths(root: &Value, node: &Value, path: &str, all: &mut BTreeSet<String>) {
    let list = |key: &str| match &node[key] {
        Value::Array(items) => items.clone(),
        Value::Null => Vec::new(),
        one => vec![one.clone()],
    };
    let keys = || node["properties"].as_object().into_iter().flatten();
    let tag = keys().find_map(|(_, it)| it["const"].as_str());
    let path = tag.map_or(path.to_owned(), |it| format!("{path}<{it}>"));
    let named = node["$ref"]
        .as_str()
        .map(|it| root.pointer(&it[1..]).unwrap());
    let inner = [
        "oneOf",
        "anyOf",
        "items",
        "prefixItems",
        "additionalProperties",
    ]
    .map(list);
    for child in inner.iter().flatten().chain(named) {
        paths(root, child, &path, all);
    }
    keys().for_each(|(key, it)| paths(root, it, &format!("{path}/{key}"), all));
    let values = ["type", "const", "enum"].map(list);
    all.extend(values.iter().flatten().map(|it| format!("{path}={it}")));
    all.extend(list("required").iter().map(|it| format!("{path}!{it}")));
    all.insert(path);
}

#[test]
fn released_requests_and_responses_are_kept() {
    let [old, new] = [RELEASED, &admin_api::json_schema()].map(|text| {
        let root = serde_json::from_str(text).unwrap();
        let mut all = BTreeSet::new();
        paths(&root, &root, "", &mut all);
        all
    });
    assert!(old.contains("/request<cluster>/operation<resume-node>/node"));
    let lost = old.difference(&new).filter(|it| !it.contains('!'));
    let demanded = new.difference(&old).filter(|it| {
        let object = it.split_once('!').map(|it| it.0);
        it.starts_with("/request") && object.is_some_and(|it| old.contains(it))
    });
    let breaks = Vec::from_iter(lost.chain(demanded));
    assert!(breaks.is_empty(), "{breaks:#?}");
}
