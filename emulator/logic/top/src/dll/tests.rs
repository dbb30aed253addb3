//! Tests a DLL's reads and writes of the cluster database.

use base::{Generation, GroupId};
use middle::database::Value;
use proptest::prelude::*;
use wire::Sample;

use super::*;

fn serve(hive: &mut Hive, request: &Request) -> Reply {
    let resource = ResourceId(1);
    let mut model = Model::default();
    let parameters = ResourceParameters::hosted_of(ResourceKind::PlugIn);
    let own = ResourceSettings::new("own", GroupId(1), parameters, &Generation::V2022.defaults());
    own.write(hive, resource);
    model.resources.insert(resource, own);
    let (reply, changes) = Cluster {
        name: "CLU",
        hive,
        model: &model,
        resource,
    }
    .serve(request);
    changes.iter().for_each(|it| hive.apply(it));
    reply
}

fn set(key: &str, name: &str, data: &[u8]) -> Request {
    Request::SetValue {
        key: key.into(),
        name: name.into(),
        kind: 4,
        data: data.into(),
    }
}

#[test]
fn parameters_are_the_private_properties_and_common_ones_cannot_be_written() {
    let hive = &mut Hive::default();
    let mut error = |key, name, data| serve(hive, &set(key, name, data)).error;
    assert_eq!(error("Parameters", "Limit", &[1, 0, 0, 0]), 0);
    assert_eq!(error("\\PARAMETERS", "limit", &[2, 0, 0, 0]), 0);
    assert_eq!(error("Parameters", "Limit", &[3]), code::INVALID_PARAMETER);
    assert_eq!(error("\\", "Group", &[0; 4]), code::ACCESS_DENIED);
    assert_eq!(error("Absent", "Limit", &[0; 4]), code::FILE_NOT_FOUND);
    let stored = Vec::from_iter(hive.values("Resources\\1\\Parameters\\Properties"));
    assert_eq!(stored, [("Limit", &Value::Dword(2))]);
}

#[test]
fn a_dll_cannot_fill_the_database() {
    let hive = &mut Hive::default();
    let kinds: [fn(String) -> Request; 2] = [
        |key| Request::CreateKey { key },
        |name| set("Parameters", &name, &[0; 4]),
    ];
    for request in kinds {
        let accepted = (0..100).filter(|it| serve(hive, &request(it.to_string())).error == 0);
        assert!((60..=64).contains(&accepted.count()));
    }
}

#[test]
fn every_type_of_value_is_read_as_it_was_written() {
    let texts = Value::Texts(vec!["a".into(), "ü".into()]);
    for value in [
        Value::Qword(1 << 40),
        Value::Text(String::new()),
        texts,
        Value::Binary(vec![1]),
    ] {
        let (kind, data) = values::encode(&value);
        assert_eq!(values::decode(kind, &data), Some(value));
    }
}

proptest! {
    #[test]
    fn no_request_writes_elsewhere(entropy in prop::collection::vec(any::<u8>(), 0..99)) {
        let mut hive = Hive::default();
        serve(&mut hive, &Request::from_entropy(&entropy));
        prop_assert!(hive.extract(&["Resources\\1"]) == hive);
    }
}
