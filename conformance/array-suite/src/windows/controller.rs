//! Tests a failover of the array's controller while an owner uses its disk.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Barrier, OnceLock};
use std::thread;
use std::time::{Duration, Instant};

use super::node::{A, TYPE};
use super::reconnect::{self, DATA_KEPT, KEPT, LOCKED_OUT};
use super::{Disk, Outcome, Remark, in_parallel};
use crate::answer::{GOOD, Want};
use crate::bench::Bench;
use crate::command::{Command, reservation_text};
use crate::host::{Host, Problem};
use crate::safety::Scratch;

/// The default of PDORemovePeriod (Set-MPIOSetting): how long MPIO keeps a disk without a path.
const REMOVAL: Duration = Duration::from_secs(20);
/// The shortest pause that counts as a sign of the failover.
const NOTICEABLE: Duration = Duration::from_secs(1);
/// In arbitration intervals: how long the disk is watched after the trigger and after each
/// interruption, and how long its paths may take to come back.
const CALM: u32 = 5;
const RETURN_MAX: u32 = 300;

/// When the trigger has ended, and how.
type Triggered = OnceLock<(Instant, Result<(), String>)>;

pub(super) fn failover(disks: &mut [Disk<'_>]) -> Vec<Outcome> {
    let Some(failover) = disks[0].options.controller_failover.clone() else {
        return vec![Ok(Remark::NotTested("needs --controller-failover"))];
    };
    let all_owned = Barrier::new(disks.len());
    let triggered = Arc::new(Triggered::new());
    in_parallel(disks, |disk| {
        let mark = reconnect::own(disk);
        if all_owned.wait().is_leader() {
            let trigger = Arc::clone(&failover.trigger);
            let triggered = Arc::clone(&triggered);
            let is_owned = mark.is_ok();
            // Not joined, so that Ctrl-C need not wait for the operator.
            thread::spawn(move || {
                let result = if is_owned {
                    trigger()
                } else {
                    Err("a LUN cannot be reserved".to_owned())
                };
                triggered.set((Instant::now(), result))
            });
        }
        let mut owner = Owner {
            stored: mark?,
            ..Owner::default()
        };
        let watched = owner.watch(disk, &triggered, failover.disk_timeout);
        let returned = reconnect::await_paths(disk, disk.options.timing.interval * RETURN_MAX);
        watched.and(returned)?;
        owner.was_locked_out |= reconnect::is_as_before(disk, &owner.stored)? != Remark::None;
        Ok(match triggered.get() {
            Some((_, Err(why))) => {
                Remark::Undecided(format!("no controller failover was tested: {why}"))
            }
            _ => owner.remark(),
        })
    })
}

/// The node that uses the disk meanwhile.
#[derive(Default)]
struct Owner {
    /// The last acknowledged write, and a later one without an answer.
    stored: Vec<u8>,
    unanswered: Option<Vec<u8>>,
    longest_pause: Duration,
    interrupted_at: Option<Instant>,
    was_locked_out: bool,
}

impl Owner {
    fn watch(
        &mut self,
        disk: &mut Disk<'_>,
        triggered: &Triggered,
        timeout: Duration,
    ) -> Result<(), Problem> {
        let interval = disk.options.timing.interval;
        let mut served_at = Instant::now();
        let mut path = 0;
        while !disk.options.interrupt.load(Ordering::SeqCst) {
            let node = &mut disk.lun.hosts[0];
            let ended_at = triggered.get().map(|(at, _)| *at);
            let host = match node.paths.len() {
                0 => node,
                count => &mut node.paths[path % count],
            };
            let is_served = self.round(host, &disk.scratch).transpose()?.is_some();
            let pause = served_at.elapsed();
            if pause > timeout {
                let rule = "a pause must be shorter than the hosts' disk timeout (--disk-timeout)";
                return Err(host.wrong(
                    rule,
                    &disk.scratch.write_command(&self.stored),
                    format!("success within {timeout:?}"),
                    format!("none for {pause:.1?}"),
                ));
            }
            self.longest_pause = self.longest_pause.max(pause);
            if !is_served || pause > NOTICEABLE {
                self.interrupted_at = Some(Instant::now());
            }
            let is_over = |end: Instant| {
                self.interrupted_at.map_or(end, |it| it.max(end)).elapsed() >= interval * CALM
                    || end.elapsed() > interval * RETURN_MAX
            };
            match is_served {
                true if ended_at.is_some_and(is_over) => return Ok(()),
                true => served_at = Instant::now(),
                false => path += 1,
            }
            thread::sleep(interval / 30);
        }
        Err(Problem::Interrupted)
    }

    /// Checks the reservation and the last write, and writes again; `None` if the path does not
    /// serve.
    fn round(&mut self, host: &mut Host, scratch: &Scratch) -> Option<Result<(), Problem>> {
        let query = Command::read_reservation();
        let read = scratch.read_command();
        let mut fetch = |it| Some(host.send(it).ok().filter(|it| it.status == GOOD)?.data);
        let data = fetch(&read)?;
        let held = Bench::reservation(&fetch(&query)?)?;
        if held != Some((A, TYPE)) {
            return Some(Err(host.wrong(
                KEPT,
                &query,
                reservation_text(Some((A, TYPE))),
                reservation_text(held),
            )));
        }
        if data != self.stored && Some(&data) != self.unanswered.as_ref() {
            return Some(Err(host.wrong(
                DATA_KEPT,
                &read,
                "the data of the last write",
                "other data",
            )));
        }
        let mark = self.unanswered.get_or_insert_with(|| scratch.mark());
        let reply = host.send(&scratch.write_command(mark)).ok()?;
        if Want::Conflict.takes(&reply) {
            self.was_locked_out = true;
            host.register(A).ok()?;
        }
        self.stored = self.unanswered.take_if(|_| reply.status == GOOD)?;
        Some(Ok(()))
    }

    fn remark(&self) -> Remark {
        let pause = format!(
            "the longest pause was {:.1} s",
            self.longest_pause.as_secs_f64()
        );
        if self.longest_pause > REMOVAL {
            Remark::Warning(format!("{pause}; raise PDORemovePeriod from {REMOVAL:?}"))
        } else if self.was_locked_out {
            Remark::Warning(format!("{pause}; {LOCKED_OUT}"))
        } else if self.interrupted_at.is_none() {
            Remark::Warning(
                "the owner has noticed nothing; check that its controller failed over".to_owned(),
            )
        } else {
            Remark::Note(pause)
        }
    }
}
