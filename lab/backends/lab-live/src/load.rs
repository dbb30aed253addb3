//! Measures the trouble that this computer makes for a lab: delays, and a full disk.
//!
//! A late timer shows that the lab's own process was starved or suspended. Its machines can starve
//! while that timer is on time, so the kernel is also asked how long their threads have waited for
//! a CPU. The load of other processes does not count unless it delays the lab.

mod waits;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use base::Timestamp;
use lab_backend::trouble::{FullDisk, Meter, Trouble};
use runtime::Clock;

use crate::LabFolder;
use crate::capacity::Capacity;
use waits::CpuWaits;

/// The real time for which the timer is set.
const TICK: Duration = Duration::from_millis(50);
/// The number of ticks in a sample, unless a reader needs it earlier.
const TICKS_PER_SAMPLE: u32 = 5;
/// A sample counts as a delay if the lab has lost at least one part in so many of it.
const DELAYED_FROM: u32 = 5;

/// Takes samples in a thread of its own until it is dropped.
#[derive(Debug)]
pub(crate) struct LoadMonitor(Mutex<Sampler>);

impl LoadMonitor {
    /// Starts to measure. Call it in the thread that drives the lab.
    pub(crate) fn start(folder: &LabFolder, clock: Clock) -> Arc<Self> {
        let now = clock.mono();
        let monitor = Arc::new(Self(Mutex::new(Sampler {
            clock,
            capacity: Capacity::watch(folder.path()),
            waits: CpuWaits::of(folder.uid()),
            began: now,
            timer_due: now + TICK * clock.speed(),
            timer_late: Duration::ZERO,
            trouble: Arc::default(),
        })));
        let shared = Arc::downgrade(&monitor);
        thread::spawn(move || {
            while let Some(monitor) = shared.upgrade() {
                monitor.sampler().tick();
                thread::sleep(TICK);
            }
        });
        monitor
    }

    fn sampler(&self) -> MutexGuard<'_, Sampler> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Meter for LoadMonitor {
    fn read(&self) -> Arc<Trouble> {
        // After a stall, the reader may well run before the thread of the timer.
        let mut sampler = self.sampler();
        sampler.sample_after(TICK);
        sampler.trouble.clone()
    }
}

#[derive(Debug)]
struct Sampler {
    clock: Clock,
    capacity: Capacity,
    waits: CpuWaits,
    /// The start of the current sample.
    began: Timestamp,
    /// From when on the timer is late, beyond what `timer_late` has.
    timer_due: Timestamp,
    /// The lateness of the timer in the current sample.
    timer_late: Duration,
    trouble: Arc<Trouble>,
}

impl Sampler {
    fn tick(&mut self) {
        let now = self.sample_after(TICK * TICKS_PER_SAMPLE);
        self.timer_due = now + TICK * self.clock.speed();
    }

    /// Ends the current sample if it has lasted for this real time, and returns the time.
    fn sample_after(&mut self, least: Duration) -> Timestamp {
        let speed = self.clock.speed();
        let now = self.clock.mono();
        self.timer_late += now.since(self.timer_due);
        self.timer_due = self.timer_due.max(now);
        let length = now.since(self.began);
        if length < least * speed {
            return now;
        }
        self.began = now;
        let late = std::mem::take(&mut self.timer_late);
        let lost = late.max(self.waits.longest() * speed);
        if lost >= length / DELAYED_FROM {
            Arc::make_mut(&mut self.trouble).add_delay(now - length.max(lost)..now, lost);
        }
        if let Some(text) = self.capacity.room() {
            Arc::make_mut(&mut self.trouble).full_disk = Some(FullDisk { at: now, text });
        }
        now
    }
}
