//! The entries with which a failover test keeps its ledger to its own changes.

use super::*;

/// A ledger of format 2, whose last line was cut off.
const FORMAT_2: &str = r#"[{"role":[{"name":"db","kind":"plain"},{"restore":{"owner":
{"alias":"vm1","name":"SRV1"},"online":["engine"],"offline":[]}}]}];
[{"node":[{"alias":"vm1","name":"SRV1"},"unpause"]}];
[{"left":{"role":"db","owner":"SRV2","state":"Online"}}];
[{"left":{"role":"db","owner":"SRV3","state":"Online"}},
{"done":{"node":[{"alias":"vm1","name":"SRV1"},"unpause"]}}];
[{"left":{"role":"d"#;

#[test]
fn a_ledger_of_format_2_owes_its_newest_entries_and_can_be_continued() {
    let folder = tempfile::tempdir().unwrap();
    let text = FORMAT_2.replace('\n', "").replace(';', "\n");
    std::fs::write(folder.path().join("ledger.ndjson"), text).unwrap();
    let mut journal = Journal::at(folder.path()).unwrap();
    let owed = in_order(journal.owed().unwrap());
    let [
        RemoteOperation::Left(left),
        restore @ RemoteOperation::Role(..),
    ] = &owed[..]
    else {
        panic!("{owed:?}");
    };
    assert_eq!(left.owner, "SRV3");
    // A step that changes the role again makes its last placement void.
    journal.enter(std::slice::from_ref(restore), || ()).unwrap();
    assert_eq!(in_order(journal.owed().unwrap()), owed[1..]);
}

#[test]
fn a_ledger_of_format_3_knows_the_services_and_their_failures() {
    let text = r#"[{"found":{"db":["engine"]}},{"failed":{"role":"db","node":"SRV2"}}]"#;
    let owed: Vec<RemoteOperation> = serde_json::from_str(text).unwrap();
    assert_eq!(serde_json::to_string(&owed).unwrap(), text);
    // A conformance run must not roll it back.
    assert!(owed.iter().all(|it| it.needs() == May::DisturbRoles));
}
