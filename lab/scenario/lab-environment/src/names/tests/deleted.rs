//! Tests of the directory's state after a network name is deleted or renamed.

use directory::store::object::control::DISABLED;
use top::restype::{NameReport, RESOURCE_DELETE};

use super::*;

/// Deletes the network name, and returns the ids of the events about failed clean-up.
fn deleted(lab: &mut Lab) -> Vec<u16> {
    let asker = lab.asker(FS1);
    let parameters = lab.parameters(FS1);
    let answer = lab.names.control(&asker, &parameters, RESOURCE_DELETE, &[]);
    let report = NameReport::of_answer(&answer.unwrap().0);
    report.events.iter().map(|it| it.number).collect()
}

#[test]
fn a_name_that_is_deleted_leaves_a_disabled_object_or_none_and_no_records() {
    for deletes in [false, true] {
        let mut lab = Lab::of(Generation::V2019);
        (lab.settings.publish_ptr, lab.settings.delete_object) = (true, deletes);
        lab.online(CLUSTER);
        lab.online(FS1);
        assert_eq!(lab.names.resolve("FS1"), ["10.0.0.9"]);
        assert_eq!(deleted(&mut lab), [0_u16; 0], "deletes: {deletes}");
        assert!(lab.names.resolve("FS1").is_empty());
        assert_eq!(lab.names.resolve("CLU1"), ["10.0.0.9"]);
        let left = lab.store(|store| store.by_account("FS1$").map(|it| it.control() & DISABLED));
        assert_eq!(left, (!deletes).then_some(DISABLED));
    }
}

#[test]
fn a_name_that_cannot_clean_up_says_what_it_leaves() {
    let mut lab = Lab::both_online(Generation::V2019);
    lab.reaches = false;
    assert_eq!(deleted(&mut lab), [1151, 1197]);
    assert_eq!(lab.names.resolve("FS1"), ["10.0.0.9"]);
    assert!(lab.store(|store| store.by_account("FS1$").is_some()));
}

#[test]
fn the_records_of_the_old_name_go_once_the_new_one_has_its_own() {
    let mut lab = Lab::both_online(Generation::V2019);
    lab.names.labels.insert(FS1, "FS2".to_owned());
    assert!(events(&lab.online(FS1)).is_empty());
    assert!(lab.names.resolve("FS1").is_empty());
    assert_eq!(lab.names.resolve("FS2"), ["10.0.0.9"]);
}
