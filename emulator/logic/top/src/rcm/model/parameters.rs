//! Private properties of a resource, under the `Parameters` subkey of its key (reference section
//! 2.1, which also gives the names of the values).
//!
//! `Disk`, `Program` and the subkey `Parameters\\Properties` of plug-ins are our names.

use base::property::Form;
use base::{DiskId, NetworkId};
use middle::database::{Hive, Value};

use super::network_name;
use super::resource::number;
use crate::restype::{Hosted, ResourceKind, ResourceParameters, Runner, SharePlace};

/// MaxUsers without a limit.
const UNLIMITED: u32 = u32::MAX;
/// The value that says whether a disk carries a cluster shared volume. No source says where Windows
/// Server stores that.
const SHARED: &str = "IsClusterSharedVolume";

/// Reads the properties below a resource's key; missing values get their defaults.
pub(super) fn read(hive: &Hive, key: &str, type_name: &str) -> ResourceParameters {
    let key = format!("{key}\\Parameters");
    let text = |name| hive.text(&key, name).unwrap_or_default().to_owned();
    let network = || NetworkId(u8::try_from(number(hive, &key, "Network")).unwrap_or(u8::MAX));
    match ResourceKind::from_label(type_name).unwrap_or(ResourceKind::Registered) {
        ResourceKind::PhysicalDisk => ResourceParameters::PhysicalDisk {
            disk: DiskId(number(hive, &key, "Disk")),
            shared: hive.dword(&key, SHARED).is_some_and(|it| it != 0),
        },
        ResourceKind::FileShareWitness => ResourceParameters::FileShareWitness,
        ResourceKind::CloudWitness => ResourceParameters::CloudWitness,
        ResourceKind::IpAddress => ResourceParameters::IpAddress {
            network: network(),
            address: text("Address"),
        },
        ResourceKind::Ipv6Address => ResourceParameters::Ipv6Address {
            network: network(),
            address: text("Address"),
        },
        ResourceKind::NetworkName => ResourceParameters::NetworkName {
            name: network_name::label(hive, &key),
            addresses: Vec::new(),
            settings: Box::new(network_name::read(hive, &key)),
        },
        ResourceKind::DistributedNetworkName => ResourceParameters::DistributedNetworkName {
            name: network_name::label(hive, &key),
        },
        ResourceKind::FileServer => ResourceParameters::FileServer {
            name: String::new(),
        },
        ResourceKind::FileShare => ResourceParameters::FileShare {
            server: String::new(),
            share: text("ShareName"),
            path: text("Path"),
            max_users: hive
                .dword(&key, "MaxUsers")
                .filter(|count| *count != UNLIMITED),
            place: SharePlace::default(),
        },
        _ => ResourceParameters::Hosted(read_hosted(hive, &key, type_name)),
    }
}

fn read_hosted(hive: &Hive, key: &str, type_name: &str) -> Hosted {
    let mut hosted = Hosted::new(type_name);
    // All resources of a registered type run the program of their type.
    let source = match hosted.kind() {
        ResourceKind::Registered => &super::types::key(type_name),
        _ => key,
    };
    for (name, value) in &mut hosted.values {
        // A guest that an administrator has created gets its volume as a property of its own.
        let created = || hive.value(&format!("{key}\\Properties"), name);
        let own = hive.value(source, name);
        match own.or_else(|| (name == Hosted::VOLUME).then(created).flatten()) {
            Some(Value::Text(text)) => value.clone_from(text),
            Some(Value::Dword(number)) => *value = number.to_string(),
            _ => {}
        }
    }
    if let Runner::PlugIn { .. } = hosted.kind().runner() {
        hosted.named = properties(hive, key);
    }
    hosted
}

fn properties(hive: &Hive, key: &str) -> Vec<(String, String)> {
    let text = |(name, value): (&str, &Value)| match value {
        Value::Text(text) => Some((name.to_owned(), text.clone())),
        _ => None,
    };
    hive.values(&format!("{key}\\Properties"))
        .filter_map(text)
        .collect()
}

/// Writes the properties below a resource's key.
pub(super) fn write(hive: &mut Hive, key: &str, parameters: &ResourceParameters) {
    let key = format!("{key}\\Parameters");
    hive.create(&key);
    for (name, value) in values(parameters) {
        hive.set(&key, name, value);
    }
    for (name, value) in parameters.hosted().iter().flat_map(|it| &it.named) {
        let key = format!("{key}\\Properties");
        hive.set(&key, name, Value::Text(value.clone()));
    }
}

fn values(parameters: &ResourceParameters) -> Vec<(&'static str, Value)> {
    let text = |text: &String| Value::Text(text.clone());
    match parameters {
        ResourceParameters::PhysicalDisk { disk, shared } => {
            let disk = ("Disk", Value::Dword(disk.0.into()));
            let shared = shared.then_some((SHARED, Value::Dword(1)));
            [disk].into_iter().chain(shared).collect()
        }
        ResourceParameters::FileShareWitness
        | ResourceParameters::CloudWitness
        | ResourceParameters::FileServer { .. } => Vec::new(),
        ResourceParameters::IpAddress { network, address }
        | ResourceParameters::Ipv6Address { network, address } => vec![
            ("Network", Value::Dword(network.0.into())),
            ("Address", text(address)),
        ],
        ResourceParameters::NetworkName { name, settings, .. } => {
            network_name::values(name, settings)
        }
        ResourceParameters::DistributedNetworkName { name } => vec![("Name", text(name))],
        ResourceParameters::FileShare {
            share,
            path,
            max_users,
            ..
        } => vec![
            ("ShareName", text(share)),
            ("Path", text(path)),
            ("MaxUsers", Value::Dword(max_users.unwrap_or(UNLIMITED))),
        ],
        ResourceParameters::Hosted(hosted) if hosted.kind() == ResourceKind::Registered => {
            Vec::new()
        }
        ResourceParameters::Hosted(hosted) => hosted_values(hosted),
    }
}

fn hosted_values(hosted: &Hosted) -> Vec<(&'static str, Value)> {
    let declared = hosted.kind().descriptor().properties.iter();
    let stored =
        declared.filter(|it| it.starts && (it.listed || !hosted.value(it.name).is_empty()));
    let values = stored.map(|property| {
        let text = hosted.value(property.name);
        let number = text.parse().ok().filter(|_| property.form != Form::Text);
        let value = number.map_or_else(|| Value::Text(text.to_owned()), Value::Dword);
        (property.name, value)
    });
    values.collect()
}
