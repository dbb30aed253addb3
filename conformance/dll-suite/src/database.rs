//! The cluster database of a case: one group, in which the DLL's two resources depend on a disk, an
//! address and a network name. Those three exist only as database entries, and never run.

use base::{DiskId, Generation, GroupId, NetworkId, ResourceId};
use middle::database::Hive;
use top::dll::{Cluster, Reply, Request};
use top::rcm::model::{Model, ResourceSettings};
use top::rcm::{Dependencies, ResourceParameters};
use top::restype::Hosted;

use crate::Subject;

const OWN: ResourceId = ResourceId(0);
const SECOND: ResourceId = ResourceId(4);
pub(crate) const SECOND_NAME: &str = "second";

pub(crate) struct Database {
    hive: Hive,
    model: Model,
    pub(crate) own: ResourceSettings,
}

impl Database {
    pub(crate) fn of(subject: &Subject<'_>) -> Self {
        let defaults = Generation::V2022.defaults();
        let new = |name, parameters| ResourceSettings::new(name, GroupId(1), parameters, &defaults);
        let hosted = Hosted {
            named: subject.properties.clone(),
            ..Hosted::new(&subject.type_name)
        };
        let mut own = new("subject", ResourceParameters::Hosted(hosted));
        own.dependencies = Dependencies::parse("[1] and [2] and [3]").expect("a valid expression");
        own.pending_timeout = subject.timeout.unwrap_or(own.pending_timeout);
        own.deadlock_timeout = subject.timeout.unwrap_or(own.deadlock_timeout);
        let disk = ResourceParameters::PhysicalDisk {
            disk: DiskId(0),
            shared: false,
        };
        let address = ResourceParameters::IpAddress {
            network: NetworkId(0),
            address: "192.0.2.1".to_owned(),
        };
        let name = ResourceParameters::NetworkName {
            name: "SUBJECT".to_owned(),
            addresses: Vec::new(),
            settings: Box::default(),
        };
        let mut named = subject.properties.clone();
        named.retain(|(name, _)| {
            subject
                .second_properties
                .iter()
                .all(|(second, _)| second != name)
        });
        named.extend(subject.second_properties.iter().cloned());
        let second = ResourceSettings {
            name: SECOND_NAME.to_owned(),
            parameters: ResourceParameters::Hosted(Hosted {
                named,
                ..Hosted::new(&subject.type_name)
            }),
            ..own.clone()
        };
        let all = [
            own.clone(),
            new("disk", disk),
            new("address", address),
            new("name", name),
            second,
        ];
        let mut hive = Hive::default();
        let mut model = Model::default();
        for (id, settings) in (OWN.0..).map(ResourceId).zip(all) {
            settings.write(&mut hive, id);
            model.resources.insert(id, settings);
        }
        Self { hive, model, own }
    }

    /// Returns the bytes that are stored for a private property of the first resource.
    pub(crate) fn stored(&mut self, name: &str) -> Option<Vec<u8>> {
        let key = "Parameters".to_owned();
        let name = name.to_owned();
        let reply = self.serve(&Request::QueryValue { key, name }, false);
        (reply.error == 0).then_some(reply.data)
    }

    pub(crate) fn serve(&mut self, request: &Request, is_of_second: bool) -> Reply {
        let cluster = Cluster {
            name: "CLUSTER",
            hive: &self.hive,
            model: &self.model,
            resource: if is_of_second { SECOND } else { OWN },
        };
        let (reply, changes) = cluster.serve(request);
        changes.iter().for_each(|it| self.hive.apply(it));
        reply
    }
}
