//! Measures the load of this computer while a lab runs, which may explain a failure in the report.
//!
//! A late timer shows that the lab's own process was starved or suspended. Containers are scheduled
//! separately and can starve while that timer is on time, so the kernel's CPU pressure is read too.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use std::{fs, thread};

use lab_backend::backend::Overload;

const SAMPLE_EVERY: Duration = Duration::from_millis(50);
/// Its format is in the Linux documentation, `accounting/psi.rst`.
const PRESSURE_FILE: &str = "/proc/pressure/cpu";

/// The highest measurements so far.
#[derive(Debug, Default)]
struct Peaks {
    delay: Duration,
    cpu_pressure: Option<f64>,
}

/// Samples the load in a thread of its own until it is dropped.
#[derive(Debug)]
pub(crate) struct LoadMonitor(Arc<Mutex<Peaks>>);

impl LoadMonitor {
    pub(crate) fn start() -> Self {
        let peaks = Arc::<Mutex<Peaks>>::default();
        let shared = Arc::downgrade(&peaks);
        let mut before = Instant::now();
        thread::spawn(move || {
            while let Some(peaks) = shared.upgrade() {
                thread::sleep(SAMPLE_EVERY);
                let text = fs::read_to_string(PRESSURE_FILE).unwrap_or_default();
                let pressure = cpu_pressure(&text);
                let now = Instant::now();
                let mut peaks = peaks.lock().unwrap_or_else(PoisonError::into_inner);
                peaks.delay = peaks.delay.max((now - before).saturating_sub(SAMPLE_EVERY));
                if pressure > peaks.cpu_pressure {
                    peaks.cpu_pressure = pressure;
                }
                before = now;
            }
        });
        Self(peaks)
    }

    /// Returns the worst load so far, if it was abnormal.
    pub(crate) fn overload(&self) -> Option<Overload> {
        let peaks = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        Overload::of(peaks.delay, peaks.cpu_pressure)
    }
}

/// Returns the share of the last ten seconds in which a process waited for a CPU, in percent.
fn cpu_pressure(text: &str) -> Option<f64> {
    let (percent, _) = text.strip_prefix("some avg10=")?.split_once(' ')?;
    percent.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pressure_is_the_average_of_ten_seconds() {
        let text = "some avg10=1.15 avg60=0.81 avg300=0.21 total=28715202352\n\
                    full avg10=0.00 avg60=0.00 avg300=0.00 total=0\n";
        assert_eq!(cpu_pressure(text), Some(1.15));
        assert_eq!(cpu_pressure(""), None);
    }
}
