//! Writes the keys of a fault.

use base::DnsFault;

use super::step::{flag, key, keyword, nic, path, selector, time};
use super::{Yaml, raw, text};
use crate::model::{
    AccountFault, ArrayFault, CallEffect, CallFault, DatabaseDamage, DirectoryFault, FaultKind,
    Impairment, LunFault, NodeFault, Probability, ProductFault, ResourceFault, Selector, Sides,
    SqlFault, UpDown, Ways,
};

impl Yaml {
    pub(super) fn does(self, word: &str) -> Self {
        self.with("do", raw(word))
    }

    fn turned(self, to: UpDown) -> Self {
        self.does(if to == UpDown::Up { "up" } else { "down" })
    }

    fn impaired(self, by: &Impairment) -> Self {
        let delay = |span: std::time::Duration| (!span.is_zero()).then(|| time(span));
        let share = |Probability { per_million }| {
            (per_million > 0).then(|| raw(format!("{}%", f64::from(per_million) / 1e4)))
        };
        self.with("impair.delay", delay(by.delay))
            .with("impair.jitter", delay(by.jitter))
            .with("impair.loss", share(by.loss))
            .with("impair.bursts", share(by.bursts))
            .with("impair.duplicate", share(by.duplicate))
            .with("impair.reorder", share(by.reorder))
            .with("impair.corrupt", share(by.corrupt))
            .with("impair.rate", by.rate.map(|bits| raw(format!("{bits}bit"))))
    }
}

pub(super) fn keys(kind: &FaultKind) -> Yaml {
    let array_key = |name: &str| key("array", text(name));
    match kind {
        FaultKind::Node { nodes, fault } => of_node(nodes, *fault),
        FaultKind::Network { networks, to } => key("network", selector(networks)).turned(*to),
        FaultKind::ImpairNetwork {
            networks,
            impairment,
        } => key("network", selector(networks)).impaired(impairment),
        FaultKind::Nic { nics, to } => key("nic", nic(nics)).turned(*to),
        FaultKind::ImpairNic { nics, impairment } => key("nic", nic(nics)).impaired(impairment),
        FaultKind::Link { ways, to } => link(ways).turned(*to),
        FaultKind::ImpairLink { ways, impairment } => link(ways).impaired(impairment),
        FaultKind::Partition(partition) => match &partition.sides {
            Sides::Between(all) => key(
                "partition.between",
                Yaml::List(all.iter().map(selector).collect()),
            ),
            Sides::Drawn(shape) => key("partition.shape", keyword(*shape)),
        }
        .with(
            "partition.networks",
            partition.networks.as_ref().map(selector),
        ),
        FaultKind::Lun { lun, fault } => of_lun(key("lun", text(&lun.to_string())), fault),
        FaultKind::Array { array, fault } => match fault {
            ArrayFault::PowerOff => array_key(array).does("power-off"),
            ArrayFault::Restart => array_key(array).does("restart"),
            ArrayFault::Slow { latency } => array_key(array)
                .does("slow")
                .with("latency", time(*latency)),
        },
        FaultKind::Drives {
            array,
            nodes,
            count,
        } => array_key(array)
            .does("fail-drives")
            .with("on", selector(nodes))
            .with("count", (*count != 1).then(|| raw(count))),
        FaultKind::PathDrop(ends) => key("path.array", text(&ends.array))
            .with("path.portal", ends.portal.map(raw))
            .with("path.from", ends.from.as_ref().map(selector))
            .does("drop"),
        FaultKind::Resource {
            group,
            resource,
            fault,
        } => key("resource", path(group, resource)).does(match fault {
            ResourceFault::Fail => "fail",
            ResourceFault::Hang => "hang",
            ResourceFault::CrashHost => "crash-host",
            ResourceFault::Flap => "flap",
            ResourceFault::RemoveShare => "remove-share",
            ResourceFault::CorruptFirstFile => "corrupt-first-file",
        }),
        FaultKind::Calls {
            group,
            resource,
            fault,
        } => of_calls(key("resource", path(group, resource)), fault),
        FaultKind::Product {
            group,
            resource,
            fault,
        } => of_product(key("resource", path(group, resource)), fault),
        FaultKind::Directory(fault) => of_directory(fault),
        FaultKind::WitnessUnreachable { from, named } => key(
            "witness",
            named.as_deref().map_or_else(|| selector(from), text),
        )
        .does("unreachable"),
    }
}

fn of_node(nodes: &Selector, fault: NodeFault) -> Yaml {
    let does = |word| match nodes {
        Selector::WholeSites(sites) => key("site", super::list(sites)).does(word),
        _ => key("node", selector(nodes)).does(word),
    };
    match fault {
        NodeFault::PowerOff => does("power-off"),
        NodeFault::PowerOn => does("power-on"),
        NodeFault::Crash => does("crash"),
        NodeFault::Pause => does("freeze"),
        NodeFault::Reboot => does("reboot"),
        NodeFault::ShutDown => does("shut-down"),
        NodeFault::StopService => does("stop-service"),
        NodeFault::KillService => does("kill-service"),
        NodeFault::KillMonitors => does("monitor-kill"),
        NodeFault::DiskFails => does("fail-disk"),
        NodeFault::Hang => does("hang"),
        NodeFault::ClockJump {
            offset,
            is_backward,
        } => does("clock-jump")
            .with("offset", time(offset))
            .with("back", flag(is_backward)),
        NodeFault::ClockDrift { ppm } => {
            does("clock-drift").with("drift", raw(format!("{ppm}ppm")))
        }
        NodeFault::Database(damage) => key("database", selector(nodes)).does(match damage {
            DatabaseDamage::Truncated => "truncate",
            DatabaseDamage::Stale => "stale",
            DatabaseDamage::Corrupt => "corrupt",
            DatabaseDamage::WrongSecret => "wrong-secret",
            DatabaseDamage::WrongName => "wrong-name",
        }),
    }
}

fn link(ways: &Ways) -> Yaml {
    let (from, to) = &ways.between;
    key("link", Yaml::List(vec![selector(from), selector(to)]))
        .with("networks", ways.networks.as_ref().map(selector))
        .with("one-way", flag(ways.one_way))
}

fn of_lun(lun: Yaml, fault: &LunFault) -> Yaml {
    match fault {
        LunFault::Offline => lun.does("offline"),
        LunFault::Fail => lun.does("fail"),
        LunFault::Unreachable { from } => lun.does("unreachable").with("from", selector(from)),
        LunFault::Full => lun.does("full"),
        LunFault::MediumError { blocks } => {
            let ends = blocks.map(|(first, last)| Yaml::List(vec![raw(first), raw(last)]));
            lun.does("medium-error").with("blocks", ends)
        }
        LunFault::TornWrites => lun.does("torn-writes"),
        LunFault::Slow { latency } => lun.does("slow").with("latency", time(*latency)),
        LunFault::PreemptReservation { by } => {
            lun.does("preempt-reservation").with("by", selector(by))
        }
        LunFault::ClearReservations => lun.does("clear-reservations"),
        LunFault::Corrupt => lun.does("corrupt"),
        LunFault::CorruptRoot => lun.does("corrupt-root"),
        LunFault::CorruptTable => lun.does("corrupt-table"),
    }
}

fn of_calls(resource: Yaml, CallFault { effect, entry, on }: &CallFault) -> Yaml {
    let entry = entry.and_then(keyword);
    match effect {
        CallEffect::Fail => resource.does("fail").with("entry", entry),
        CallEffect::Hang => resource.does("hang").with("entry", entry),
        CallEffect::Slow(by) => resource
            .does("slow")
            .with("latency", time(*by))
            .with("entry", entry),
        CallEffect::StuckIo => resource.does("stuck-io"),
        CallEffect::FailRestore => resource.does("fail-restore"),
    }
    .with("on", on.as_ref().map(selector))
}

fn of_product(resource: Yaml, fault: &ProductFault) -> Yaml {
    let (fault, on) = match fault {
        ProductFault::MigrationFails => return resource.does("fail-migration"),
        ProductFault::Sql(fault, on) => (fault, on),
    };
    match fault {
        SqlFault::DatabaseDiskLost => resource.does("lose-database-disk"),
        SqlFault::ServiceDown => resource.does("service-down"),
        SqlFault::Unresponsive => resource.does("unresponsive"),
        SqlFault::Stalled => resource.does("stall"),
        SqlFault::Error(part) => resource
            .does("health-error")
            .with("component", keyword(*part)),
    }
    .with("on", on.as_ref().map(selector))
}

fn of_directory(fault: &DirectoryFault) -> Yaml {
    let does = |service: &str, word| key("directory", raw(service)).does(word);
    match fault {
        DirectoryFault::Dns(fault) => does(
            "dns",
            match fault {
                DnsFault::Down => "down",
                DnsFault::RefuseUpdates => "refuse-updates",
                DnsFault::LoseUpdates => "lose-updates",
                DnsFault::FailUpdates => "fail-updates",
                DnsFault::DisableUpdates => "disable-updates",
                DnsFault::RefusePointers => "refuse-pointers",
                DnsFault::RefuseDeletions => "refuse-deletions",
            },
        ),
        DirectoryFault::DnsSlow(by) => does("dns", "slow").with("latency", time(*by)),
        DirectoryFault::ControllerDown => does("ad", "down"),
        DirectoryFault::Skew(by) => does("ad", "skew").with("offset", time(*by)),
        DirectoryFault::Quota(count) => does("ad", "quota").with("count", raw(count)),
        DirectoryFault::Account { name, fault } => does(
            "ad",
            match fault {
                AccountFault::Disabled => "disable",
                AccountFault::Deleted => "delete",
                AccountFault::WithoutRights => "strip-rights",
                AccountFault::PasswordOutOfStep => "change-password",
                AccountFault::Taken => "take-name",
            },
        )
        .with("account", text(name)),
        DirectoryFault::NetbiosDown => does("netbios", "down"),
        DirectoryFault::NetbiosTaken { name } => {
            does("netbios", "take-name").with("account", text(name))
        }
    }
}
