//! Cases for damaged disk contents, which IsAlive detects and LooksAlive does not.

use super::domain::ONLY_2003;
use super::{ALL, EVENTUALLY, SAMPLE, secs};
use crate::case::{Case, Mark, Stop};
use crate::lab::Lab;
use crate::observation::{Observation, Sign};
use crate::trial::Trial;
use base::{Notice, ResourceId, ResourceState};

pub(super) fn cases() -> Vec<Case> {
    vec![
        a_corrupt_root_is_found_by_is_alive_alone(),
        a_corrupt_first_file_is_found_by_is_alive_alone(),
        a_limited_share_opens_no_file(),
        later_shares_open_no_file(),
    ]
}

const DISK: &str = "fs/disk";
const SHARE: &str = "fs/share";
const CORRUPT_FILE: &str = "{ resource: fs/share, do: corrupt-first-file }";

/// Returns a lab with a share on a disk, neither of which is restarted. `share` has further keys of
/// the share.
fn lab(share: &str) -> Lab {
    let policy = "policy: { restart: { on-failure: do-nothing }, \
                  poll: { looks-alive: 2s, is-alive: 30s } }";
    let resources = format!(
        "disk: {{ type: physical-disk, lun: san/spare, {policy} }}, \
         ip: {{ type: ip-address, address: 10.10.1.101 }}, \
         name: {{ type: network-name, name: FS1, depends: ip }}, \
         share: {{ type: file-share, path: 'D:\\data', depends: name and disk, {policy}{share} }}"
    );
    let group = format!("{{ resources: {{ {resources} }} }}");
    Lab::of(2).spare_disk().group("fs", &group)
}

fn is_up(seen: &Observation) -> bool {
    seen.online("fs")
}

/// Waits for the next IsAlive of a resource. The events are read once a second, because a
/// successful check changes no state and so would not end an ordinary wait.
fn await_is_alive(trial: &mut Trial<'_>, of: ResourceId) -> Result<(), Stop> {
    let mark = trial.mark();
    let asked =
        |it: &Notice| matches!(it, Notice::IsAliveAsked { resource, .. } if *resource == of);
    for _ in 0..40 {
        if trial.events(mark, asked).is_empty() {
            trial.run(secs(1));
        }
    }
    trial.first(mark, "an IsAlive", asked).map(drop)
}

/// Asserts that only IsAlive detects a fault. The fault comes just after a successful IsAlive, so
/// that many LooksAlive calls miss it before the next IsAlive fails the resource.
fn found_by_is_alive(trial: &mut Trial<'_>, path: &str, fault: &str) -> Result<(), Stop> {
    let resource = trial.id(path)?;
    await_is_alive(trial, resource)?;
    trial.stays(secs(5), "the undamaged group is online", is_up)?;
    let mark = trial.mark();
    trial.fault(fault)?;
    trial.stays(secs(15), "LooksAlive misses the damage", is_up)?;
    let looks = trial.events(mark, |it| *it == Notice::LooksAliveAsked { resource });
    trial.check("LooksAlive is asked meanwhile", looks.len() >= 3)?;
    trial.within(secs(25), "the resource fails", |seen| {
        seen.state(path) == ResourceState::Failed
    })?;
    let no = trial.events(mark, |it| *it == Notice::LooksAliveFailed { resource });
    trial.equal("LooksAlive that said no", no.len(), 0)?;
    let no = trial.seen().showing(mark, Sign::Failure(resource));
    trial.equal("IsAlive that said no", no.len(), 1)
}

/// Heals the damage, and asserts that the group comes online and survives an IsAlive.
fn recovers(trial: &mut Trial<'_>) -> Result<(), Stop> {
    trial.act("{ do: heal }")?;
    trial.act("{ do: online, group: fs }")?;
    trial.within(EVENTUALLY, "the repaired group is online", is_up)?;
    trial.stays(secs(35), "the repaired group is online", is_up)
}

fn a_corrupt_root_is_found_by_is_alive_alone() -> Case {
    Case {
        id: "contents/a-corrupt-root-is-found-by-is-alive-alone".into(),
        title: "A disk whose root directory is damaged keeps its reservation and passes \
                LooksAlive; IsAlive cannot list the root and fails it"
            .into(),
        clauses: &["DISK-1", "DISK-3"],
        source: &[("2", Mark::Excerpt)],
        generations: ALL,
        run: Box::new(|trial| {
            trial.form(&lab(""))?;
            found_by_is_alive(trial, DISK, "{ lun: san/spare, do: corrupt-root }")?;
            recovers(trial)
        }),
    }
}

fn a_corrupt_first_file_is_found_by_is_alive_alone() -> Case {
    Case {
        id: "contents/a-corrupt-first-file-is-found-by-is-alive-alone".into(),
        title:
            "In 2003 a share whose first file is damaged passes LooksAlive; IsAlive cannot read \
                the file and fails the share, and not its disk"
                .into(),
        clauses: &["SHARE-4"],
        source: &[("2", Mark::Excerpt)],
        generations: ONLY_2003,
        run: Box::new(|trial| {
            trial.form(&lab(""))?;
            found_by_is_alive(trial, SHARE, CORRUPT_FILE)?;
            let disk = trial.seen().state(DISK);
            trial.equal("the state of the disk", disk, ResourceState::Online)?;
            recovers(trial)
        }),
    }
}

/// Asserts that a share stays online through two IsAlive calls although its first file is damaged,
/// and that its resource fails once the share is removed.
fn file_is_not_opened(trial: &mut Trial<'_>, share: &str) -> Result<(), Stop> {
    trial.form(&lab(share))?;
    trial.fault(CORRUPT_FILE)?;
    trial.stays(secs(65), "the group is online", is_up)?;
    trial.fault("{ resource: fs/share, do: remove-share }")?;
    trial.within(secs(30), "the removed share fails", |seen| {
        seen.state(SHARE) == ResourceState::Failed
    })
}

fn a_limited_share_opens_no_file() -> Case {
    Case {
        id: "contents/a-limited-share-opens-no-file".into(),
        title: "In 2003 a share with a user limit stays online with a damaged first file".into(),
        clauses: &["SHARE-1", "SHARE-4"],
        source: &[("2", Mark::Excerpt)],
        generations: ONLY_2003,
        run: Box::new(|trial| file_is_not_opened(trial, ", properties: { MaxUsers: 10 }")),
    }
}

fn later_shares_open_no_file() -> Case {
    Case {
        id: "contents/later-shares-open-no-file".into(),
        title: "From 2008 on a share stays online with a damaged first file".into(),
        clauses: &["OS-1", "SHARE-1", "SHARE-2", "SHARE-3"],
        source: &[("2", Mark::Stated)],
        generations: SAMPLE,
        run: Box::new(|trial| file_is_not_opened(trial, "")),
    }
}
