//! The keywords and keys of every fault that a lab file can name, grouped by target.

use std::time::Duration;

use base::{DnsFault, EntryName};

use super::super::impairment::impairment;
use super::network_name;
use crate::model::{
    AccountFault, ArrayFault, CallEffect, CallFault, DatabaseDamage, DirectoryFault, Impairment,
    LunFault, NodeFault, ProductFault, ResourceFault, Selector, SqlComponent, SqlFault, UpDown,
};
use crate::resolve::selector::{Domain, Selecting};
use crate::rule::Rule;
use crate::source::Span;
use crate::syntax::forms::forms;
use crate::syntax::{At, Decoder, Drift, ImpairmentSpec, Natural, SelectorSpec, Text};

forms! {
    /// A fault of nodes.
    NodeFaults("happen to a node", BadFault, rest, cx, decoder) -> NodeFault {
        /// Node: the power goes; `for` brings it back.
        "power-off" {} => Some(NodeFault::PowerOff);
        /// Node: is switched on again after `power-off` or `shut-down`; other faults stay.
        "power-on" {} => Some(NodeFault::PowerOn);
        /// Node: stops at once and boots again.
        "crash" {} => Some(NodeFault::Crash);
        /// Node: nothing runs on it, `for` ends that.
        "freeze" {} => Some(NodeFault::Pause);
        /// Node: the same as `freeze`.
        "pause" {} => Some(NodeFault::Pause);
        /// Node: shuts down gracefully and boots again. Windows: Restart-Computer.
        "reboot" {} => Some(NodeFault::Reboot);
        /// Node: shuts down gracefully and stays off; `for` switches it on again. Windows:
        /// Stop-Computer.
        "shut-down" {} => Some(NodeFault::ShutDown);
        /// Node: the cluster service is stopped; `for` starts it again. Windows: Stop-Service.
        "stop-service" {} => Some(NodeFault::StopService);
        /// Node: the process of the cluster service dies; it is started again.
        "kill-service" {} => Some(NodeFault::KillService);
        /// Node: the resource host processes die; the cluster service starts others.
        "monitor-kill" {} => Some(NodeFault::KillMonitors);
        /// Node: its own disk refuses writes, so it cannot keep its cluster database.
        "fail-disk" {} => Some(NodeFault::DiskFails);
        /// Node: its wall clock is set to another time. Backend `sim` only.
        "clock-jump" {
            /// The size of the jump, in whole seconds.
            required offset: At<Duration>,
            /// True sets it back; default forward.
            optional back: At<bool>,
        } => {
            if offset.value.subsec_nanos() > 0 || offset.value.is_zero() {
                let message = "a clock can only be shifted by whole seconds";
                decoder.sink.error(Rule::BadFault, offset.span, message);
            }
            let is_backward = back.is_some_and(|it| it.value);
            Some(NodeFault::ClockJump { offset: offset.value, is_backward })
        };
        /// Node: its clock runs faster or slower. Backend `sim` only.
        "clock-drift" {
            /// The rate by which the clock runs fast or slow.
            required drift: At<Drift>,
        } => Some(NodeFault::ClockDrift { ppm: drift.value.0 });
        /// Node: its cluster service hangs.
        "hang" {} => Some(NodeFault::Hang);
    }
}

/// A parsed fault of an array.
#[derive(Debug, Clone)]
pub(crate) enum OfArray {
    Whole(ArrayFault),
    /// This many drives fail in each of these nodes.
    Drives(Selector, u32),
}

/// A parsed fault of a resource.
#[derive(Debug, Clone)]
pub(crate) enum OfResource {
    Plain(ResourceFault),
    Calls(CallFault),
    Product(ProductFault),
}

/// A parsed fault of a network, an adapter or a link.
#[derive(Debug, Clone, Copy)]
pub(crate) enum OnTheWay {
    Turned(UpDown),
    Impaired(Impairment),
}

forms! {
    /// A fault of networks, adapters and links.
    WayFaults("happen to a network, nic or link", BadFault, rest, cx, decoder) -> OnTheWay {
        /// Network, adapter, link: carries nothing.
        "down" {} => Some(OnTheWay::Turned(UpDown::Down));
        /// Network, adapter, link: carries traffic again.
        "up" {} => Some(OnTheWay::Turned(UpDown::Up));
        /// Packets are delayed, lost or damaged.
        "" {
            /// The impairment of packets, instead of `do`.
            required impair: ImpairmentSpec,
        } => Some(OnTheWay::Impaired(impairment(&impair, decoder)));
    }
}

forms! {
    /// A fault of a logical unit.
    LunFaults("happen to a lun", BadFault, rest, cx, decoder) -> LunFault {
        /// Logical unit: answers nothing.
        "offline" {} => Some(LunFault::Offline);
        /// Logical unit: answers every command with an error.
        "fail" {} => Some(LunFault::Fail);
        /// Logical unit: some nodes do not reach it, although they reach its array.
        "unreachable" {
            /// The nodes.
            required from: SelectorSpec,
        } => Some(LunFault::Unreachable { from: cx.check(&from, Domain::Nodes, decoder) });
        /// Logical unit, array, name server: answers late.
        "slow" {
            /// Added to every answer.
            required latency: At<Duration>,
        } => Some(LunFault::Slow { latency: latency.value });
        /// Logical unit: a node takes the reservation away.
        "preempt-reservation" {
            /// The node that takes it.
            required by: SelectorSpec,
        } => {
            let by: Selector = cx.check(&by, Domain::Nodes, decoder);
            Some(LunFault::PreemptReservation { by })
        };
        /// Logical unit: all registrations and the reservation disappear.
        "clear-reservations" {} => Some(LunFault::ClearReservations);
        /// Logical unit: has no room, refuses what is written.
        "full" {} => Some(LunFault::Full);
        /// Logical unit: reads and writes fail, while its reservations still work.
        "medium-error" {
            /// The first and the last block that fail; left out: all.
            optional blocks: Vec<At<Natural>>,
        } => medium_error(blocks.as_deref(), rest.span, decoder);
        /// Logical unit: a power loss of its array drops or tears what was not flushed.
        "torn-writes" {} => Some(LunFault::TornWrites);
        /// Logical unit: its dirty bit is set.
        "corrupt" {} => Some(LunFault::Corrupt);
        /// Logical unit: the root directory of its volume cannot be listed, until it is healed.
        "corrupt-root" {} => Some(LunFault::CorruptRoot);
        /// Logical unit: its partition table and disk signature are gone, until it is healed.
        "corrupt-table" {} => Some(LunFault::CorruptTable);
    }
}

forms! {
    /// A fault of a whole array.
    ArrayFaults("happen to an array", BadFault, rest, cx, decoder) -> OfArray {
        /// Array: the power goes; `for` brings it back.
        "power-off" {} => Some(OfArray::Whole(ArrayFault::PowerOff));
        /// Array: the power goes and comes back at once.
        "restart" {} => Some(OfArray::Whole(ArrayFault::Restart));
        /// Logical unit, array, name server: answers late.
        "slow" {
            /// Added to every answer.
            required latency: At<Duration>,
        } => Some(OfArray::Whole(ArrayFault::Slow { latency: latency.value }));
        /// Pool of Storage Spaces Direct: drives fail, until they are healed.
        "fail-drives" {
            /// The nodes that they are in.
            required on: SelectorSpec,
            /// The number of drives in each node; default 1.
            optional count: At<Natural>,
        } => {
            let count = count.map_or(1, |it| it.value.0);
            Some(OfArray::Drives(cx.check(&on, Domain::Nodes, decoder), count))
        };
    }
}

forms! {
    /// A fault of the files of a node's cluster database.
    DatabaseFaults("happen to a database", BadFault, rest, cx, decoder) -> DatabaseDamage {
        /// Database: the newer half of what its log holds is cut off.
        "truncate" {} => Some(DatabaseDamage::Truncated);
        /// Database: an old copy is put back, as it was at set-up.
        "stale" {} => Some(DatabaseDamage::Stale);
        /// Database: CLUSDB cannot be read any more.
        "corrupt" {} => Some(DatabaseDamage::Corrupt);
        /// Database: reset to its initial state with another secret, so the node fails to
        /// authenticate.
        "wrong-secret" {} => Some(DatabaseDamage::WrongSecret);
        /// Database: reset to its initial state with another node name, so the node is not
        /// authorized.
        "wrong-name" {} => Some(DatabaseDamage::WrongName);
    }
}

forms! {
    /// A fault of the path to an array.
    PathFaults("happen to a path", BadFault, rest, cx, decoder) -> () {
        /// Path: the nodes lose their path to the array.
        "drop" {} => Some(());
    }
}

forms! {
    /// A fault of a resource.
    ResourceFaults("happen to a resource", BadFault, rest, cx, decoder) -> OfResource {
        /// Resource: stops working, its checks answer false.
        "fail" {
            /// Only this entry point.
            optional entry: At<EntryName>,
            /// Only on these nodes.
            optional on: SelectorSpec,
        } => Some(calls(CallEffect::Fail, entry.map(|it| it.value), on, cx, decoder));
        /// Resource: its entry points do not return.
        "hang" {
            /// Only this entry point.
            optional entry: At<EntryName>,
            /// Only on these nodes.
            optional on: SelectorSpec,
        } => Some(calls(CallEffect::Hang, entry.map(|it| it.value), on, cx, decoder));
        /// Resource: its calls wait in a driver, so its host cannot be ended, until it is healed.
        "stuck-io" {
            /// The nodes.
            required on: SelectorSpec,
        } => Some(calls(CallEffect::StuckIo, None, Some(on), cx, decoder));
        /// Resource: its checkpoints cannot be restored, until it is healed.
        "fail-restore" {
            /// Only on these nodes.
            optional on: SelectorSpec,
        } => Some(calls(CallEffect::FailRestore, Some(EntryName::Online), on, cx, decoder));
        /// Resource: its entry points return late, until it is healed.
        "slow" {
            /// Added to every call.
            required latency: At<Duration>,
            /// Only this entry point.
            optional entry: At<EntryName>,
            /// Only on these nodes.
            optional on: SelectorSpec,
        } => {
            let entry = entry.map(|it| it.value);
            Some(calls(CallEffect::Slow(latency.value), entry, on, cx, decoder))
        };
        /// Resource: its host process crashes whenever it comes online, until it is healed.
        "crash-host" {} => Some(OfResource::Plain(ResourceFault::CrashHost));
        /// Resource: its health checks succeed and fail by turns, until it is healed.
        "flap" {} => Some(OfResource::Plain(ResourceFault::Flap));
        /// File share: somebody removes the share; its restart brings it back.
        "remove-share" {} => Some(OfResource::Plain(ResourceFault::RemoveShare));
        /// File share on a clustered disk: its first file cannot be read, until it is healed.
        "corrupt-first-file" {} => Some(OfResource::Plain(ResourceFault::CorruptFirstFile));
        /// SQL Server: its service is down on a node, until it is healed.
        "service-down" {
            /// The nodes; left out: where the resource runs.
            optional on: SelectorSpec,
        } => Some(sql(SqlFault::ServiceDown, on, cx, decoder));
        /// SQL Server: it sends no health reports on a node, until it is healed.
        "unresponsive" {
            /// The nodes; left out: where the resource runs.
            optional on: SelectorSpec,
        } => Some(sql(SqlFault::Unresponsive, on, cx, decoder));
        /// SQL Server: a database loses its disk on a node, until it is healed; see `db-failover`.
        "lose-database-disk" {
            /// The nodes; left out: where the resource runs.
            optional on: SelectorSpec,
        } => Some(sql(SqlFault::DatabaseDiskLost, on, cx, decoder));
        /// SQL Server: it stands still on a node, as during a dump, until it is healed.
        "stall" {
            /// The nodes; left out: where the resource runs.
            optional on: SelectorSpec,
        } => Some(sql(SqlFault::Stalled, on, cx, decoder));
        /// SQL Server: its health reports on a node have an error, until it is healed.
        "health-error" {
            /// The component that reports the error.
            required component: At<SqlComponent>,
            /// The nodes; left out: where the resource runs.
            optional on: SelectorSpec,
        } => Some(sql(SqlFault::Error(component.value), on, cx, decoder));
        /// Virtual machine: its live migrations fail, until it is healed.
        "fail-migration" {} => Some(OfResource::Product(ProductFault::MigrationFails));
    }
}

forms! {
    /// A fault of the witness.
    WitnessFaults("happen to a witness", BadFault, rest, cx, decoder) -> () {
        /// Witness: cannot be reached.
        "unreachable" {} => Some(());
    }
}

forms! {
    /// A fault of the name server.
    DnsFaults("happen to a name server", BadFault, rest, cx, decoder) -> DirectoryFault {
        /// Directory: does not answer.
        "down" {} => Some(DirectoryFault::Dns(DnsFault::Down));
        /// Name server: every registration is refused.
        "refuse-updates" {} => Some(DirectoryFault::Dns(DnsFault::RefuseUpdates));
        /// Name server: registrations are acknowledged and forgotten.
        "lose-updates" {} => Some(DirectoryFault::Dns(DnsFault::LoseUpdates));
        /// Name server: answers updates with SERVFAIL.
        "fail-updates" {} => Some(DirectoryFault::Dns(DnsFault::FailUpdates));
        /// Name server: answers updates with NOTIMP.
        "disable-updates" {} => Some(DirectoryFault::Dns(DnsFault::DisableUpdates));
        /// Name server: refuses updates of pointer records.
        "refuse-pointers" {} => Some(DirectoryFault::Dns(DnsFault::RefusePointers));
        /// Name server: refuses to delete records.
        "refuse-deletions" {} => Some(DirectoryFault::Dns(DnsFault::RefuseDeletions));
        /// Logical unit, array, name server: answers late.
        "slow" {
            /// Added to every answer.
            required latency: At<Duration>,
        } => Some(DirectoryFault::DnsSlow(latency.value));
    }
}

forms! {
    /// A fault of the NetBIOS name server.
    NetbiosFaults("happen to a NetBIOS name server", BadFault, rest, cx, decoder)
        -> DirectoryFault {
        /// Directory: does not answer.
        "down" {} => Some(DirectoryFault::NetbiosDown);
        /// Domain, NetBIOS: another computer has the name.
        "take-name" {
            /// The affected network name.
            required account: At<Text>,
        } => {
            let name = network_name(&account, cx.lab, decoder)?;
            Some(DirectoryFault::NetbiosTaken { name })
        };
    }
}

forms! {
    /// A fault of the domain.
    DomainFaults("happen to a domain", BadFault, rest, cx, decoder) -> DirectoryFault {
        /// Directory: does not answer.
        "down" {} => Some(DirectoryFault::ControllerDown);
        /// Domain: its clock is ahead.
        "skew" {
            /// The amount by which the clock is ahead.
            required offset: At<Duration>,
        } => Some(DirectoryFault::Skew(offset.value));
        /// Domain: limits the computer objects of accounts that lack the permission to create them.
        "quota" {
            /// The number of objects that are allowed.
            required count: At<Natural>,
        } => Some(DirectoryFault::Quota(count.value.0));
        /// Domain: a computer object is disabled.
        "disable" {
            /// The affected network name.
            required account: At<Text>,
        } => of_account(&account, AccountFault::Disabled, cx.lab, decoder);
        /// Domain: a computer object is deleted.
        "delete" {
            /// The affected network name.
            required account: At<Text>,
        } => of_account(&account, AccountFault::Deleted, cx.lab, decoder);
        /// Domain: the cluster loses its rights on a computer object.
        "strip-rights" {
            /// The affected network name.
            required account: At<Text>,
        } => of_account(&account, AccountFault::WithoutRights, cx.lab, decoder);
        /// Domain: a computer object gets another password.
        "change-password" {
            /// The affected network name.
            required account: At<Text>,
        } => of_account(&account, AccountFault::PasswordOutOfStep, cx.lab, decoder);
        /// Domain, NetBIOS: another computer has the name.
        "take-name" {
            /// The affected network name.
            required account: At<Text>,
        } => of_account(&account, AccountFault::Taken, cx.lab, decoder);
    }
}

fn calls(
    effect: CallEffect,
    entry: Option<EntryName>,
    on: Option<SelectorSpec>,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> OfResource {
    let on = on.map(|it| cx.check(&it, Domain::Nodes, decoder));
    match (effect, entry, &on) {
        (CallEffect::Fail, None, None) => OfResource::Plain(ResourceFault::Fail),
        (CallEffect::Hang, None, None) => OfResource::Plain(ResourceFault::Hang),
        _ => OfResource::Calls(CallFault { effect, entry, on }),
    }
}

fn sql(
    fault: SqlFault,
    on: Option<SelectorSpec>,
    cx: &Selecting<'_>,
    decoder: &mut Decoder<'_>,
) -> OfResource {
    let on = on.map(|it| cx.check(&it, Domain::Nodes, decoder));
    OfResource::Product(ProductFault::Sql(fault, on))
}

fn of_account(
    account: &At<Text>,
    fault: AccountFault,
    lab: &crate::model::Lab,
    decoder: &mut Decoder<'_>,
) -> Option<DirectoryFault> {
    let name = network_name(account, lab, decoder)?;
    Some(DirectoryFault::Account { name, fault })
}

fn medium_error(
    blocks: Option<&[At<Natural>]>,
    span: Span,
    decoder: &mut Decoder<'_>,
) -> Option<LunFault> {
    let blocks = match blocks {
        None => None,
        Some([first, last]) if first.value.0 <= last.value.0 => Some((first.value.0, last.value.0)),
        Some(given) => {
            let message = "`blocks` must be the first and the last block, such as [100, 199]";
            let span = given.first().map_or(span, |it| it.span);
            decoder.sink.error(Rule::BadValue, span, message);
            return None;
        }
    };
    Some(LunFault::MediumError { blocks })
}
