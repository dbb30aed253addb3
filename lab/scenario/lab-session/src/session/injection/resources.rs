//! Checks whether a fault has hit a resource, the product behind one (such as SQL Server), or the
//! lab's Active Directory and DNS.

use base::{NodeId, NodeSet, ResourceId, ResourceState};
use lab_backend::backend::Backend;
use lab_backend::observation::Observer;
use lab_backend::words::fault_text;
use lab_environment::Fault;
use lab_environment::names::{AccountFault, DirectoryFault};
use lab_environment::products::ProductFault;
use lab_environment::script::{Behaviour, Scope};
use top::rcm::ResourceParameters;

use super::storage::reaches_witness;
use super::{Impact, Target};

#[derive(Clone, Debug)]
pub(super) struct Probe {
    resource: ResourceId,
    fault: Fault,
    /// The nodes on which the resource ran before the fault.
    ran_on: NodeSet,
}

pub(super) fn of(resource: ResourceId, fault: Fault, world: &dyn Backend) -> Target {
    let probe = Probe {
        resource,
        fault,
        ran_on: Observer::of(world).resource(resource).running_on,
    };
    let name = world.plan.names.of_resource(resource);
    Target::new(name, super::Probe::Resource(probe))
}

impl Probe {
    pub(super) fn check(&self, world: &dyn Backend) -> Impact {
        let resource = self.resource;
        let plan = &world.plan;
        let Some(settings) = plan.model.resources.get(&resource) else {
            return Impact::missed("it was deleted");
        };
        // Disks and witnesses have no resource host, so their faults show as storage that cannot be
        // reached.
        let serves = |node: NodeId| match settings.parameters {
            ResourceParameters::PhysicalDisk { disk, .. } => Some(world.serves(node, disk)),
            ResourceParameters::FileShareWitness | ResourceParameters::CloudWitness => {
                reaches_witness(node, world)
            }
            _ => None,
        };
        let is_unserved = plan.all().iter().all(|it| serves(it) == Some(false));
        let places = plan.names.of_nodes(self.ran_on);
        match self.fault {
            Fault::FirstFileCorrupted(..) => Impact::hit("its first file is overwritten"),
            Fault::Resource(_, behaviour, scope) => Impact::shown(
                is_unserved || world.scripts.has(resource, behaviour, scope),
                &match (behaviour, scope) {
                    (Behaviour::BROKEN | Behaviour::Hung, Scope::ALL) => {
                        "it does not work on any node".to_owned()
                    }
                    _ => fault_text(&self.fault, &plan.names),
                },
            ),
            Fault::HangOnce(_) if is_unserved => Impact::hit("its I/O gets no answer"),
            Fault::HangOnce(_) if world.is_open(resource) => {
                Impact::hit("its entry points do not return")
            }
            _ if self.ran_on.is_empty() => Impact::missed("it does not run on any node"),
            Fault::ShareRemoved(_) => Impact::shown(
                world.outside.share_flags(resource).is_none(),
                &format!("its share is gone on {places}"),
            ),
            _ => {
                let seen = Observer::of(world).resource(resource);
                let works = |it| seen.on.get(&it) == Some(&ResourceState::Online);
                let observed = format!("it does not work on {places}");
                Impact::shown(!self.ran_on.iter().any(works), &observed)
            }
        }
    }
}

/// Returns the name of the service that a fault of Active Directory, DNS or NetBIOS affects, with
/// the check of that fault. These services are models in this process, so a fault has hit if the
/// thing that it affects exists.
pub(super) fn of_directory(fault: DirectoryFault, world: &dyn Backend) -> Target {
    let plan = &world.plan;
    let directory = world.outside.names();
    let has_domain = plan.directory.as_ref().is_some_and(|it| it.has_accounts);
    let (name, exists, lack) = match fault {
        DirectoryFault::Dns(_) | DirectoryFault::DnsSlow(_) => ("dns", true, ""),
        DirectoryFault::NameTaken(resource) if directory.has_netbios() => {
            let is_free = world.outside.runs(resource).is_empty();
            (
                "netbios",
                is_free,
                "the cluster holds the name; take it offline first",
            )
        }
        DirectoryFault::Account(resource, AccountFault::Taken) if has_domain => {
            let lack = "the cluster has its computer object already";
            ("ad", !directory.has_account(resource), lack)
        }
        DirectoryFault::WinsDown | DirectoryFault::NameTaken(_) => {
            ("netbios", directory.has_netbios(), "the lab has no NetBIOS")
        }
        DirectoryFault::Account(resource, _) if has_domain => {
            let lack = "the domain has no computer object of that name";
            ("ad", directory.has_account(resource), lack)
        }
        DirectoryFault::Account(..)
        | DirectoryFault::ControllerDown
        | DirectoryFault::Skew(_)
        | DirectoryFault::Quota(_) => ("ad", has_domain, "the lab has no domain"),
    };
    let observed = Fault::Directory(fault);
    Target::new(name.to_owned(), modelled(exists, &observed, lack, world))
}

pub(super) fn of_product(fault: ProductFault, world: &dyn Backend) -> Target {
    let names = &world.plan.names;
    let products = &world.plan.products;
    let (name, exists, lack) = match fault {
        ProductFault::Sql(resource, node, _) => (
            format!("{} on {}", names.of_resource(resource), names.of_node(node)),
            products
                .sql
                .get(&resource)
                .is_some_and(|it| it.runs_on(node)),
            "there is no such replica",
        ),
        ProductFault::Migration(resource) => (
            names.of_resource(resource),
            products.machines.contains_key(&resource),
            "it was deleted",
        ),
        ProductFault::Drives(array, node, count) => {
            let mut pools = products.pools.iter().filter(|it| it.array == array);
            (
                format!("{} on {}", names.of_array(array), names.of_node(node)),
                count > 0 && pools.any(|it| it.nodes().contains(node)),
                "no drive of the pool fails there",
            )
        }
    };
    Target::new(name, modelled(exists, &Fault::Product(fault), lack, world))
}

fn modelled(exists: bool, fault: &Fault, lack: &str, world: &dyn Backend) -> super::Probe {
    super::Probe::Known(match exists {
        true => Impact::Hit(lab_backend::words::fault_text(fault, &world.plan.names)),
        false => Impact::missed(lack),
    })
}
