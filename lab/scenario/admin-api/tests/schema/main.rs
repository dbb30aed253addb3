//! The committed schema and C# types are those of the Rust types; `UPDATE_GOLDEN=1` writes them.

mod csharp;
mod released;

use std::path::Path;

use admin_api::{Operation, Request};

fn assert_committed(path: &str, generated: &str) {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let file = file.join(path);
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(&file, generated).unwrap();
    }
    let committed = std::fs::read_to_string(file).unwrap();
    assert!(
        committed == generated,
        "{path} is out of date: run `UPDATE_GOLDEN=1 cargo test -p admin-api`"
    );
}

#[test]
fn the_committed_schema_is_the_generated_one() {
    assert_committed("schemas/admin-1.schema.json", &admin_api::json_schema());
}

#[test]
fn the_committed_c_sharp_types_are_the_generated_ones() {
    let schema = serde_json::from_str(&admin_api::json_schema()).unwrap();
    let path = "lab/powershell/FailoverClusters/Api.cs";
    assert_committed(path, &csharp::generate(&schema));
}

#[test]
fn flags_and_options_may_be_left_out() {
    let line = r#"{"do":"cluster","operation":{"action":"resume-node","node":"n1"}}"#;
    let operation = Operation::ResumeNode {
        node: "n1".to_owned(),
        failback: false,
        by_policy: false,
    };
    let read: Request = serde_json::from_str(line).unwrap();
    let wait = None;
    assert_eq!(read, Request::Cluster { operation, wait });
}

#[test]
fn a_lab_of_an_earlier_release_can_still_be_taken_down() {
    let line = serde_json::to_string(&Request::Down).unwrap();
    assert_eq!(line, r#"{"do":"down"}"#);
}
