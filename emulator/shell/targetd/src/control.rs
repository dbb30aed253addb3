//! Handles the faults that arrive on a running target's control socket.
//!
//! The keywords are those of lab files: `{"lun":["0"],"do":["slow"],"latency":["900ms"]}`.
//! [`FORMS`] lists all commands.

use std::sync::{Arc, Weak};
use std::thread;
use std::time::Duration;

use control::{Fields, duration, one};
use scsi::Lun;
use scsi_target::{Fault, Intrusion, PortId};

use crate::options::check_name;
use crate::shared::Shared;

/// Examples of all commands that the target accepts, for usage messages.
pub const FORMS: &str = "\
{lun: N, do: offline} | {lun: N, do: slow, latency: 900ms} | {lun: N, do: full} | \
{lun: N, do: medium-error, blocks: [FIRST, LAST]} | {lun: N, do: save-fails} | \
{lun: N, do: torn-writes} | {lun: N, do: attention-storm, commands: K} | \
{lun: N, do: preempt-reservation, by: NAME} | {lun: N, do: clear-reservations, by: NAME} | \
{lun: N, do: heal} | \
{path: {portal: P, from: INITIATOR}, do: drop} | {path: all, do: heal} | \
{target: restart} | {target: restart, power-loss: true, seed: K} | {heal: all}. \
What can be healed heals by itself with for: 30s";

/// The keys that occur in [`FORMS`].
const KEYS: [&str; 14] = [
    "lun",
    "do",
    "latency",
    "blocks",
    "commands",
    "by",
    "for",
    "path",
    "path.portal",
    "path.from",
    "target",
    "power-loss",
    "seed",
    "heal",
];

/// Injects a fault or, for `{show: holders}`, replies with the initiator that holds each LUN. That
/// query exists because no SCSI command reveals the holder of a RESERVE.
pub(crate) fn answer(shared: &Arc<Shared>, fields: &Fields) -> Result<Fields, String> {
    if fields.len() > 1 || one(fields, "show") != Some("holders") {
        return perform(shared, fields).map(|()| Fields::new());
    }
    let target = &shared.core.lock().target;
    let entry = |(lun, holder): (Lun, Option<&str>)| {
        (lun.0.to_string(), Vec::from_iter(holder.map(str::to_owned)))
    };
    Ok(target.holders().map(entry).collect())
}

fn perform(shared: &Arc<Shared>, fields: &Fields) -> Result<(), String> {
    let strange = fields.keys().find(|key| !KEYS.contains(&key.as_str()));
    if let Some(key) = strange {
        return Err(format!(
            "`{key}` is not known here; valid commands: {FORMS}"
        ));
    }
    let time = match fields.get("for") {
        None => None,
        Some(_) => Some(healing_time(fields)?),
    };
    let undo = inject(shared, fields)?;
    if let Some((undo, time)) = undo.zip(time) {
        undo.after(time, Arc::downgrade(shared));
    }
    Ok(())
}

/// Parses the `for` duration of a fault. Fails for a fault that cannot be healed.
fn healing_time(fields: &Fields) -> Result<Duration, String> {
    let heals = [
        "offline",
        "full",
        "save-fails",
        "medium-error",
        "slow",
        "drop",
    ];
    if !heals.contains(&one(fields, "do").unwrap_or_default()) {
        return Err("this does not heal by itself: leave `for` out".to_owned());
    }
    let time = one(fields, "for").and_then(duration);
    time.ok_or_else(|| "`for` must be a duration such as 900ms, 30s or 5m".to_owned())
}

fn inject(shared: &Shared, fields: &Fields) -> Result<Option<Undo>, String> {
    if fields.contains_key("lun") {
        return on_unit(shared, fields);
    }
    let is_path = |key: &String| key == "path" || key.starts_with("path.");
    if fields.keys().any(is_path) {
        return on_path(shared, fields);
    }
    match (one(fields, "target"), one(fields, "heal")) {
        (Some("restart"), _) => {
            let seed = match fields.get("seed") {
                None => 1,
                Some(_) => number(fields, "seed")?,
            };
            let power_loss = match (fields.contains_key("power-loss"), one(fields, "power-loss")) {
                (false, _) | (true, Some("false")) => false,
                (true, Some("true")) => true,
                _ => return Err("`power-loss` is true or false".to_owned()),
            };
            shared.restart(power_loss.then_some(seed))?;
        }
        (_, Some("all")) => {
            let luns = shared.core.lock().target.luns();
            luns.into_iter().for_each(|lun| heal(shared, lun));
            shared.paths.lock().clear();
        }
        _ => return Err(unknown()),
    }
    Ok(None)
}

/// The data needed to undo a fault.
#[derive(Debug)]
enum Undo {
    /// A LUN fault, by its fault number.
    Fault(u64),
    Slow(Lun, Duration),
    Path(LostPath),
}

impl Undo {
    /// Undoes the fault after `time`, unless the target has stopped or the fault is already healed.
    fn after(self, time: Duration, shared: Weak<Shared>) {
        thread::spawn(move || {
            thread::sleep(time);
            if let Some(shared) = shared.upgrade() {
                self.now(&shared);
            }
        });
    }

    fn now(self, shared: &Shared) {
        match self {
            Self::Fault(number) => heal_one(shared, number),
            Self::Slow(lun, latency) => {
                let mut latencies = shared.latencies.lock();
                if latencies.get(&lun) == Some(&latency) {
                    latencies.remove(&lun);
                }
            }
            Self::Path(lost) => shared.paths.lock().retain(|path| *path != lost),
        }
    }
}

/// Heals one fault. A LUN can only be healed as a whole, so its other faults are injected again.
fn heal_one(shared: &Shared, number: u64) {
    let mut standing = shared.faults.lock();
    let Some(healed) = standing.remove(&number) else {
        return;
    };
    let mut core = shared.core.lock();
    core.target.heal(healed.lun());
    let others = standing.values().filter(|it| it.lun() == healed.lun());
    others.for_each(|fault| core.target.fault(fault.clone()));
}

fn unknown() -> String {
    format!("this is not a fault of a target; valid commands: {FORMS}")
}

fn number(fields: &Fields, key: &str) -> Result<u64, String> {
    let value = one(fields, key).and_then(|it| it.parse().ok());
    value.ok_or_else(|| format!("`{key}` must be a number"))
}

/// Sets whether a power loss can lose or tear the LUN's unsynced writes.
fn set_tearing(shared: &Shared, lun: Lun, tearing: bool) {
    if let Some(store) = shared.core.lock().target.store_mut(lun) {
        store.set_tearing(tearing);
    }
}

fn heal(shared: &Shared, lun: Lun) {
    shared.faults.lock().retain(|_, fault| fault.lun() != lun);
    set_tearing(shared, lun, false);
    shared.core.lock().target.heal(lun);
    shared.latencies.lock().remove(&lun);
}

fn on_unit(shared: &Shared, fields: &Fields) -> Result<Option<Undo>, String> {
    // `array/lun` as in lab files, or the number alone.
    let named = one(fields, "lun").unwrap_or_default();
    let lun = named.rsplit('/').next().and_then(|it| it.parse().ok());
    let luns = shared.core.lock().target.luns();
    let lun = lun.map(Lun).filter(|lun| luns.contains(lun));
    let lun = lun.ok_or_else(|| format!("there is no LUN `{named}` here"))?;
    let fault = match one(fields, "do").unwrap_or_default() {
        "offline" => Fault::Offline(lun),
        "full" => Fault::Full(lun),
        "save-fails" => Fault::SaveFails(lun),
        "medium-error" => Fault::MediumError(lun, blocks(fields)?),
        "attention-storm" => {
            let commands = u16::try_from(number(fields, "commands")?);
            Fault::AttentionStorm(lun, commands.map_err(|_| "at most 65535 commands")?)
        }
        "slow" => {
            let latency = one(fields, "latency").and_then(duration);
            let latency = latency.ok_or("`latency` must be a duration such as 900ms or 2s")?;
            shared.latencies.lock().insert(lun, latency);
            return Ok(Some(Undo::Slow(lun, latency)));
        }
        "torn-writes" => {
            set_tearing(shared, lun, true);
            return Ok(None);
        }
        "preempt-reservation" => {
            let by = outsider(fields)?;
            return shared.intrude(&by, lun, Intrusion::Preempt).map(|()| None);
        }
        "clear-reservations" => {
            let by = outsider(fields)?;
            return shared.intrude(&by, lun, Intrusion::Clear).map(|()| None);
        }
        "heal" => {
            heal(shared, lun);
            return Ok(None);
        }
        _ => return Err(unknown()),
    };
    Ok(inject_unit_fault(shared, fault).map(Undo::Fault))
}

/// Returns the initiator name for `by`, which is a node name or a full iSCSI name.
fn outsider(fields: &Fields) -> Result<String, String> {
    let name = match (fields.contains_key("by"), one(fields, "by")) {
        (false, _) => "outsider",
        (true, Some(name)) => name,
        (true, None) => return Err("`by` takes one name".to_owned()),
    };
    let whole = match name.contains('.') {
        true => name.to_owned(),
        false => format!("iqn.2024-01.looksalive:{}", name.to_lowercase()),
    };
    check_name(&whole).map(|()| whole)
}

/// The maximum number of tracked active faults.
const FAULTS_MAX: usize = 1024;

/// Injects a LUN fault. Returns its number if it is tracked until it is healed.
fn inject_unit_fault(shared: &Shared, fault: Fault) -> Option<u64> {
    let mut standing = shared.faults.lock();
    shared.core.lock().target.fault(fault.clone());
    let passes = matches!(fault, Fault::AttentionStorm(..));
    if passes || standing.len() >= FAULTS_MAX {
        return None;
    }
    let number = standing.keys().last().map_or(0, |last| last + 1);
    standing.insert(number, fault);
    Some(number)
}

/// Parses `blocks`, the inclusive first and last block, as in lab files.
fn blocks(fields: &Fields) -> Result<std::ops::Range<u64>, String> {
    let wrong = || "`blocks` must be [FIRST, LAST]".to_owned();
    let Some([first, last]) = fields.get("blocks").map(Vec::as_slice) else {
        return Err(wrong());
    };
    match (first.parse::<u64>(), last.parse::<u64>()) {
        (Ok(first), Ok(last)) if first <= last && last < u64::MAX => Ok(first..last + 1),
        _ => Err(wrong()),
    }
}

fn on_path(shared: &Shared, fields: &Fields) -> Result<Option<Undo>, String> {
    match one(fields, "do") {
        Some("heal") => {
            shared.paths.lock().clear();
            Ok(None)
        }
        Some("drop") => {
            let portal = match one(fields, "path.portal") {
                None => None,
                Some(number) => Some(shared.portal(number)?),
            };
            let initiator = one(fields, "path.from").map(str::to_owned);
            let lost = LostPath { portal, initiator };
            shared.drop_path(lost.clone());
            Ok(Some(Undo::Path(lost)))
        }
        _ => Err(unknown()),
    }
}

/// A path that a fault has dropped, selected by portal, by initiator, or by both.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct LostPath {
    pub portal: Option<PortId>,
    /// The iSCSI name or the part after its last colon.
    pub initiator: Option<String>,
}

impl LostPath {
    pub(crate) fn is_of(&self, portal: PortId, initiator: &str) -> bool {
        let is_named = |name: &String| {
            initiator == name || initiator.rsplit(':').next() == Some(name.as_str())
        };
        self.portal.is_none_or(|it| it == portal) && self.initiator.as_ref().is_none_or(is_named)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_is_lost_by_portal_by_initiator_or_by_both() {
        let lost = |portal: Option<u16>, initiator: Option<&str>| LostPath {
            portal: portal.map(PortId),
            initiator: initiator.map(str::to_owned),
        };
        let name = "iqn.2024-01.example:n1";
        assert!(lost(None, None).is_of(PortId(3), name));
        assert!(lost(Some(3), Some("n1")).is_of(PortId(3), name));
        assert!(lost(None, Some(name)).is_of(PortId(3), name));
        assert!(!lost(Some(2), Some("n1")).is_of(PortId(3), name));
        assert!(!lost(None, Some("n2")).is_of(PortId(3), name));
    }
}
