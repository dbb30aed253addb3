//! Cases for clustered disks: the holder of the reservation, its loss, and corrupt volumes.

use super::{ALL, EVENTUALLY, SAMPLE, SINCE_2008, secs};
use crate::case::{Case, Mark, Stop};
use crate::lab::Lab;
use crate::observation::Observation;
use crate::subject::Of;
use crate::trial::Trial;
use base::{Generation, Notice, ResourceState, VolumeFault};

pub(super) fn cases() -> Vec<Case> {
    vec![
        the_owner_holds_the_reservation(),
        a_lost_reservation_is_noticed(),
        a_corrupt_volume_is_checked_before_it_is_mounted(),
        skip_chkdsk_mounts_a_corrupt_volume_as_it_is(),
        disk_run_chkdsk_decides_about_a_corrupt_volume(),
    ]
}

/// Returns whether the owner of the group `fs` holds the reservation of its data disk.
fn held_by_its_owner(seen: &Observation) -> bool {
    let owner = seen.groups.get("fs").and_then(|group| group.owner.clone());
    owner.is_some() && seen.holders.get("san/data") == Some(&owner)
}

fn the_owner_holds_the_reservation() -> Case {
    Case {
        id: "disk/the-owner-holds-the-reservation".into(),
        title: "The node that runs a disk resource holds its reservation, before and after a \
            failover"
            .into(),
        clauses: &["DISK-2", "BOT-3", "RCM-8"],
        source: &[("5.2", Mark::Excerpt)],
        generations: SINCE_2008,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3).file_group())?;
            let held = held_by_its_owner(trial.seen());
            trial.check("the owner holds the reservation", held)?;
            let owner = trial.owner("fs")?;
            trial.power_off(std::slice::from_ref(&owner))?;
            trial.within(
                EVENTUALLY,
                "the next owner runs the group and holds it",
                |seen| {
                    seen.online("fs")
                        && held_by_its_owner(seen)
                        && seen.owner("fs") != Some(owner.as_str())
                },
            )
        }),
    }
}

fn a_lost_reservation_is_noticed() -> Case {
    Case {
        id: "disk/a-lost-reservation-is-noticed".into(),
        title: "When an outsider takes the reservation away the owner logs event 1038".into(),
        clauses: &["DISK-1", "DISK-2"],
        source: &[("5.2", Mark::Stated), ("9", Mark::Stated)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            trial.form(&Lab::of(3).file_group())?;
            let owner = trial.owner("fs")?;
            let thief = if owner == "n1" { "n2" } else { "n1" };
            let mark = trial.mark();
            trial.fault(format!(
                "{{ lun: san/data, do: preempt-reservation, by: {thief} }}"
            ))?;
            trial.run(secs(95));
            let lost = trial.events(mark, |it| matches!(it, Notice::DiskLost { .. }));
            let told = lost.iter().any(|event| event.node == owner);
            trial.check("the owner logs the loss", told)
        }),
    }
}

/// Sets the dirty bit of the volume of `fs`, and has its disk go offline and come online. Returns
/// whether a check was reported (event 1066), and the state of the disk after that.
fn mounts_corrupt(trial: &mut Trial<'_>) -> Result<(bool, ResourceState), Stop> {
    trial.act("{ do: offline, group: fs }")?;
    trial.needs(secs(60), "the disk is offline", |seen| {
        seen.state("fs/disk") == ResourceState::Offline
    })?;
    trial.fault("{ lun: san/data, do: corrupt }")?;
    mounts(trial)
}

fn mounts(trial: &mut Trial<'_>) -> Result<(bool, ResourceState), Stop> {
    let mark = trial.mark();
    trial.act("{ do: online, resource: fs/disk }")?;
    trial.needs(secs(60), "the disk was tried", |seen| {
        matches!(
            seen.state("fs/disk"),
            ResourceState::Online | ResourceState::Failed
        )
    })?;
    let runs = |it: &Notice| {
        let fault = VolumeFault::Repaired;
        matches!(it, Notice::VolumeFailed { fault: what, .. } if *what == fault)
    };
    let checked = !trial.events(mark, runs).is_empty();
    Ok((checked, trial.seen().state("fs/disk")))
}

fn a_corrupt_volume_is_checked_before_it_is_mounted() -> Case {
    Case {
        id: "disk/a-corrupt-volume-is-checked-before-it-is-mounted".into(),
        title: "A volume whose dirty bit is set is checked when its disk comes online, with event \
                1066, and not once more after that"
            .into(),
        clauses: &["DISK-1"],
        source: &[("2.1", Mark::Stated), ("9", Mark::Stated)],
        generations: ALL,
        run: Box::new(|trial| {
            trial.form(&Lab::of(2).file_group())?;
            let first = mounts_corrupt(trial)?;
            trial.check("a check runs", first == (true, ResourceState::Online))?;
            trial.act("{ do: offline, group: fs }")?;
            trial.needs(secs(60), "the disk is offline", |seen| {
                seen.state("fs/disk") == ResourceState::Offline
            })?;
            let second = mounts(trial)?;
            let what = "the volume is sound after it";
            trial.check(what, second == (false, ResourceState::Online))
        }),
    }
}

fn skip_chkdsk_mounts_a_corrupt_volume_as_it_is() -> Case {
    Case {
        id: "disk/skip-chkdsk-mounts-a-corrupt-volume-as-it-is".into(),
        title: "SkipChkdsk of a disk is off by default; with it nothing is checked before a mount"
            .into(),
        clauses: &["DISK-1"],
        source: &[("2.1", Mark::Stated)],
        generations: &[Generation::V2003],
        run: Box::new(|trial| {
            trial.form(&Lab::of(2).file_group())?;
            let disk = Of::Resource("fs".into(), "disk".into());
            trial.has(&disk, "SkipChkdsk", "0")?;
            trial.has(&disk, "ConditionalMount", "1")?;
            trial.act("{ do: set, property: SkipChkdsk, value: 1, resource: fs/disk }")?;
            let skipped = mounts_corrupt(trial)?;
            let online = ResourceState::Online;
            trial.check("nothing is checked", skipped == (false, online))?;
            trial.act("{ do: set, property: SkipChkdsk, value: 0, resource: fs/disk }")?;
            let checked = mounts_corrupt(trial)?;
            trial.check("without it a check runs", checked == (true, online))
        }),
    }
}

fn disk_run_chkdsk_decides_about_a_corrupt_volume() -> Case {
    Case {
        id: "disk/disk-run-chkdsk-decides-about-a-corrupt-volume".into(),
        title: "DiskRunChkDsk 4 mounts a corrupt volume without a check, and 5 leaves its disk \
                offline"
            .into(),
        clauses: &["DISK-1"],
        source: &[("2.1", Mark::Stated)],
        generations: SAMPLE,
        run: Box::new(|trial| {
            let expected = [(4, ResourceState::Online), (5, ResourceState::Failed)];
            for (value, state) in expected {
                trial.form(&Lab::of(1).file_group())?;
                let disk = Of::Resource("fs".into(), "disk".into());
                trial.has(&disk, "DiskRunChkDsk", "0")?;
                let set = "do: set, property: DiskRunChkDsk, resource: fs/disk";
                trial.act(format!("{{ {set}, value: {value} }}"))?;
                let found = mounts_corrupt(trial)?;
                let what = format!("with {value} nothing is repaired, and the disk is {state}");
                trial.check(&what, found == (false, state))?;
            }
            Ok(())
        }),
    }
}
