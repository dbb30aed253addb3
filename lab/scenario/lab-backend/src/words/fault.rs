//! Formats faults as text with the lab's names.

use lab_environment::names::{AccountFault, DirectoryFault};
use lab_environment::net::{Rule, Station, Stations};
use lab_environment::products::ProductFault;
use lab_environment::script::{Behaviour, Scope};
use lab_environment::{Fault, MachineFault, storage};
use lab_file::model::{DatabaseDamage, SqlFault};
use lab_plan::Names;
use top::restype::Check;

/// Describes a fault.
#[must_use]
pub fn fault_text(fault: &Fault, names: &Names) -> String {
    match fault {
        Fault::Machine(node, fault) => {
            format!("{} {}", names.of_node(*node), machine_text(*fault))
        }
        Fault::Network(rule) => rule_text(rule, names),
        Fault::Storage(rule) => storage_text(rule, names),
        Fault::Preempt(by, disk) => {
            let by = names.of_node(*by);
            let disk = names.of_disk(*disk);
            format!("{by} takes the reservation of {disk} away")
        }
        Fault::ClearReservations(disk) => {
            format!("reservations of {} are cleared", names.of_disk(*disk))
        }
        Fault::VolumeCorrupted(disk) => {
            format!(
                "the file system of {} is marked as corrupt",
                names.of_disk(*disk)
            )
        }
        Fault::RootCorrupted(disk) => corrupted("root directory", &names.of_disk(*disk)),
        Fault::TableCorrupted(disk) => corrupted("partition table", &names.of_disk(*disk)),
        Fault::FirstFileCorrupted(share, _) => corrupted("first file", &names.of_resource(*share)),
        Fault::ArrayPower(place) => {
            format!(
                "power of array {} goes and comes back",
                names.of_array(*place)
            )
        }
        Fault::Resource(resource, behaviour, Scope::ALL) => {
            let resource = names.of_resource(*resource);
            format!("{resource} {}", behaviour_text(*behaviour))
        }
        Fault::Resource(resource, behaviour, scope) => {
            let entry = scope.entry.map(|it| format!("{} of ", it.label()));
            let node = scope.node.map(|it| format!(" on {}", names.of_node(it)));
            let does = match behaviour {
                Behaviour::Hung => "hangs".to_owned(),
                &Behaviour::BROKEN => "fails".to_owned(),
                other => behaviour_text(*other),
            };
            let entry = entry.unwrap_or_default();
            let node = node.unwrap_or_default();
            format!("{entry}{} {does}{node}", names.of_resource(*resource))
        }
        Fault::BreakOnce(resource) => format!("{} fails", names.of_resource(*resource)),
        Fault::HangOnce(resource) => format!("{} hangs", names.of_resource(*resource)),
        Fault::ShareRemoved(resource) => {
            format!("the share of {} is removed", names.of_resource(*resource))
        }
        Fault::Lost(resource, check) => {
            let resource = names.of_resource(*resource);
            format!("{resource} loses {}", lost_text(*check))
        }
        Fault::Directory(fault) => directory_text(*fault, names),
        Fault::Product(fault) => product_text(*fault, names),
        Fault::WitnessUnreachable(from) => {
            format!("witness unreachable from {}", names.of_nodes(*from))
        }
    }
}

fn product_text(fault: ProductFault, names: &Names) -> String {
    match fault {
        ProductFault::Sql(resource, node, fault) => {
            let what = match fault {
                SqlFault::ServiceDown => "is down".to_owned(),
                SqlFault::DatabaseDiskLost => "loses the disk of a database".to_owned(),
                SqlFault::Unresponsive => "sends no health reports".to_owned(),
                SqlFault::Stalled => "stalls".to_owned(),
                SqlFault::Error(it) => format!("reports an error in {}", it.label()),
            };
            let resource = names.of_resource(resource);
            let node = names.of_node(node);
            format!("SQL Server of {resource} on {node} {what}")
        }
        ProductFault::Migration(resource) => {
            format!("live migrations of {} fail", names.of_resource(resource))
        }
        ProductFault::Drives(array, node, count) => {
            let pool = names.of_array(array);
            let node = names.of_node(node);
            format!("drives of pool {pool} fail on {node}: {count}")
        }
    }
}

fn machine_text(fault: MachineFault) -> &'static str {
    match fault {
        MachineFault::PowerOff => "power-off",
        MachineFault::Crash => "crash",
        MachineFault::Freeze => "freeze",
        MachineFault::Reboot => "reboot",
        MachineFault::ShutDown => "shutdown",
        MachineFault::StopService => "stop-service",
        MachineFault::KillService => "service process dies",
        MachineFault::KillMonitors => "resource host processes die",
        MachineFault::ServiceHangs => "cluster service hangs",
        MachineFault::DiskFails => "own disk refuses to write",
        MachineFault::DatabaseDamaged(DatabaseDamage::Truncated) => {
            "loses the end of its database's log"
        }
        MachineFault::DatabaseDamaged(DatabaseDamage::Stale) => "has an old copy of the database",
        MachineFault::DatabaseDamaged(DatabaseDamage::WrongSecret) => "has a wrong cluster secret",
        MachineFault::DatabaseDamaged(DatabaseDamage::WrongName) => "has a wrong node name",
        MachineFault::DatabaseDamaged(DatabaseDamage::Corrupt) => {
            "has a database that cannot be read"
        }
        MachineFault::ClockRuns(_) => "clock runs at another rate",
        MachineFault::ClockJumps(_) => "wall clock jumps",
    }
}

fn lost_text(check: Check) -> &'static str {
    match check {
        Check::AddressEntry => "its address in the TCP/IP stack",
        Check::NetbtDevice => "its NetBT device",
        Check::NetbtName => "its NetBIOS names",
        Check::RedirectorName => "its name at the redirector",
        Check::ServerService => "the server service",
        Check::ScopedName => "its name at the server service",
        Check::Share | Check::ScopedShare => "its share",
        Check::FirstFile => "the way into its first file",
        Check::Directory => "its directory",
        Check::ServiceRunning => "its service",
        Check::Process => "its process",
        Check::OwnAnswer => "the answers of its program",
    }
}

fn directory_text(fault: DirectoryFault, names: &Names) -> String {
    use nameservice::dns::Fault;
    let account = |resource, what: &str| {
        format!(
            "the computer object of {} {what}",
            names.of_resource(resource)
        )
    };
    match fault {
        DirectoryFault::Dns(fault) => {
            let does = match fault {
                Fault::Down => "is down",
                Fault::RefuseUpdates => "refuses updates",
                Fault::LoseUpdates => "loses updates",
                Fault::FailUpdates => "answers updates with SERVFAIL",
                Fault::DisableUpdates => "answers updates with NOTIMP",
                Fault::RefusePointers => "refuses updates of pointer records",
                Fault::RefuseDeletions => "refuses to delete records",
            };
            format!("the name server {does}")
        }
        DirectoryFault::DnsSlow(by) => {
            format!("the name server answers {} ms later", by.as_millis())
        }
        DirectoryFault::ControllerDown => "no domain controller answers".to_owned(),
        DirectoryFault::Skew(by) => {
            format!("the clock of the domain is {} s ahead", by.as_secs())
        }
        DirectoryFault::Quota(count) => format!("the quota of computer objects is {count}"),
        DirectoryFault::Account(resource, what) => account(
            resource,
            match what {
                AccountFault::Disabled => "is disabled",
                AccountFault::Deleted => "is deleted",
                AccountFault::WithoutRights => "is out of the cluster's hands",
                AccountFault::PasswordOutOfStep => "gets another password",
                AccountFault::Taken => "is somebody else's",
            },
        ),
        DirectoryFault::WinsDown => "the NetBIOS name server is down".to_owned(),
        DirectoryFault::NameTaken(resource) => format!(
            "another computer has the NetBIOS name of {}",
            names.of_resource(resource)
        ),
    }
}

fn storage_text(rule: &storage::Rule, names: &Names) -> String {
    use storage::Rule;
    match rule {
        Rule::PathDown {
            array,
            portal,
            from,
        } => {
            let array = names.of_array(*array);
            let from = names.of_nodes(*from);
            let portal = portal.map(|it| format!(" through portal {it}"));
            format!(
                "no path from {from} to array {array}{}",
                portal.unwrap_or_default()
            )
        }
        Rule::UnitUnreachable(disk, from) => {
            let disk = names.of_disk(*disk);
            let from = names.of_nodes(*from);
            format!("no path from {from} to {disk}")
        }
        Rule::Silent(disk) => format!("{} answers nothing", names.of_disk(*disk)),
        Rule::Slow(disk, by) => {
            format!(
                "{} answers {} ms late",
                names.of_disk(*disk),
                by.as_millis()
            )
        }
        Rule::Full(disk) => format!("{} has no room for what is written", names.of_disk(*disk)),
        Rule::BadBlocks(disk, 0, u32::MAX) => {
            format!("reads and writes of {} fail", names.of_disk(*disk))
        }
        Rule::BadBlocks(disk, first, last) => {
            format!("blocks {first} to {last} of {} fail", names.of_disk(*disk))
        }
        Rule::Tearing(disk) => format!("a power loss tears writes to {}", names.of_disk(*disk)),
        Rule::Broken(disk) => {
            format!(
                "{} answers every command with an error",
                names.of_disk(*disk)
            )
        }
    }
}

fn corrupted(part: &str, of: &str) -> String {
    format!("the {part} of {of} is corrupted")
}

fn behaviour_text(behaviour: Behaviour) -> String {
    let answer = |yes| if yes { "yes" } else { "no" };
    match behaviour {
        Behaviour::Slow(by) => format!("is slow by {} ms", by.as_millis()),
        Behaviour::Hung => "hangs wherever it runs".to_owned(),
        Behaviour::Stuck => "has stuck I/O".to_owned(),
        Behaviour::Refusing(_) => "fails".to_owned(),
        Behaviour::Crashing => "ends its host whenever it comes online".to_owned(),
        Behaviour::FailingRestore => "cannot restore its checkpoints".to_owned(),
        Behaviour::Flapping => "answers its checks with yes and no by turns".to_owned(),
        Behaviour::BROKEN => "is broken wherever it runs".to_owned(),
        Behaviour::Answers {
            looks_alive,
            is_alive,
        } => format!(
            "answers LooksAlive with {} and IsAlive with {}",
            answer(looks_alive),
            answer(is_alive)
        ),
    }
}

fn rule_text(rule: &Rule, names: &Names) -> String {
    match rule {
        Rule::NetworkDown(network) => format!("network {} is down", names.of_network(*network)),
        Rule::NicDown(station, network) => {
            let station = station_name(*station, names);
            format!("{station}/{} is down", names.of_network(*network))
        }
        Rule::Off(station) => format!("{} has no power", station_name(*station, names)),
        Rule::Paused(station) => format!("{} is frozen", station_name(*station, names)),
        Rule::Cut { from, to, network } => {
            let from = stations_text(*from, names);
            let to = stations_text(*to, names);
            format!("{} is cut from {from} to {to}", names.of_network(*network))
        }
        Rule::Impair {
            from,
            to,
            network,
            impairment,
        } => {
            let from = stations_text(*from, names);
            let to = stations_text(*to, names);
            let network = names.of_network(*network);
            format!("{network} is impaired from {from} to {to}: {impairment}")
        }
    }
}

/// Lists machines, arrays and servers by name, or says `all`.
pub fn stations_text(stations: Stations, names: &Names) -> String {
    if stations == Stations::ALL {
        return "all".to_owned();
    }
    let stations: Vec<String> = stations.iter().map(|it| station_name(it, names)).collect();
    stations.join(", ")
}

fn station_name(station: Station, names: &Names) -> String {
    names.of_machine(usize::from(station.0))
}
