//! Properties by name and generation, their defaults and their bounds.

use base::{GroupId, ResourceId};

use super::*;

fn of_cluster(name: &str, generation: Generation) -> Option<&'static Property> {
    Object::Cluster.property(name, generation)
}

#[test]
fn names_compare_without_case_and_keep_the_documented_spelling() {
    let found = of_cluster("CLUSTERENFORCEDANTIAFFINITY", Generation::V2022);
    let name = found.map(|property| property.name);
    assert_eq!(name, Some("ClusterEnforcedAntiaffinity"));
}

#[test]
fn a_property_is_there_only_in_the_generations_that_have_it() {
    let randomization = "DisableGroupPreferredOwnerRandomization";
    assert!(of_cluster(randomization, Generation::V2008R2).is_some());
    assert!(of_cluster(randomization, Generation::V2012).is_none());
    assert!(of_cluster("DynamicQuorum", Generation::V2008).is_none());
}

#[test]
fn an_unset_property_has_the_default_of_its_generation() {
    let object = Object::Resource {
        resource: ResourceId(1),
    };
    let value = |generation| {
        let threshold = object.property("RestartThreshold", generation).unwrap();
        threshold.value(&Hive::default(), &object.key(), generation)
    };
    assert_eq!(value(Generation::V2003), Value::Dword(3));
    assert_eq!(value(Generation::V2022), Value::Dword(1));
}

#[test]
fn a_value_out_of_bounds_is_refused_in_words() {
    let resource = Object::Resource {
        resource: ResourceId(1),
    };
    let poll = resource.property("IsAlivePollInterval", Generation::V2022);
    let poll = poll.expect("in the table");
    assert!(poll.objection(&Value::Dword(0)).is_some());
    assert_eq!(poll.objection(&Value::Dword(10)), None);
    assert_eq!(poll.objection(&Value::Dword(u32::MAX)), None);
    let group = Object::Group { group: GroupId(1) };
    let hour = group.property("FailbackWindowStart", Generation::V2022);
    let refused = hour.and_then(|hour| hour.objection(&Value::Dword(24)));
    assert_eq!(
        refused.as_deref(),
        Some("FailbackWindowStart is 0 to 23, not 24")
    );
}

#[test]
fn every_default_may_be_set() {
    let objects = [
        Object::Cluster,
        Object::Group { group: GroupId(1) },
        Object::Resource {
            resource: ResourceId(1),
        },
        Object::Type {
            label: "IP Address".into(),
        },
    ];
    for generation in Generation::ALL {
        for object in &objects {
            for property in object.properties(generation).filter(|it| it.writable) {
                let value = property.value(&Hive::default(), &object.key(), generation);
                assert_eq!(property.objection(&value), None, "{}", property.name);
            }
        }
    }
}

#[test]
fn an_object_has_each_property_once() {
    let group = GroupId(1);
    let resource = ResourceId(1);
    let objects = [
        Object::Cluster,
        Object::Group { group },
        Object::Resource { resource },
    ];
    for generation in Generation::ALL {
        for object in &objects {
            let mut names = std::collections::BTreeSet::new();
            for property in object.properties(generation) {
                assert!(names.insert(property.name), "{} twice", property.name);
            }
        }
    }
}
