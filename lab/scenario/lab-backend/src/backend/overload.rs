//! Signs that the computer was too busy to run a lab on time.

use std::fmt;
use std::time::Duration;

use serde::Serialize;

use crate::millis::Millis;

/// The shortest delay that is reported: one heartbeat period of the fastest shipped lab.
const DELAY_MIN: Duration = Duration::from_millis(100);
/// The lowest CPU pressure that is reported, in percent.
const PRESSURE_MIN: f64 = 80.0;

/// The worst load during a run on the wall clock. It may explain a failure, but changes no
/// verdict: a write that was lost on a busy computer is still lost.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Overload {
    /// The longest delay of a timer of the lab, in real time.
    pub delay: Millis,
    /// The highest share of ten seconds in which a process waited for a CPU, in percent; absent if
    /// the kernel does not report it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cpu_pressure: Option<f64>,
    /// A description with advice.
    pub text: String,
}

impl Overload {
    /// Judges the measurements of a run. Returns `None` if both are normal.
    #[must_use]
    pub fn of(delay: Duration, cpu_pressure: Option<f64>) -> Option<Self> {
        let late = (delay >= DELAY_MIN)
            .then(|| format!("timers were up to {:.1} s late", delay.as_secs_f64()));
        let busy = cpu_pressure
            .filter(|it| *it >= PRESSURE_MIN)
            .map(|it| format!("processes waited for a CPU up to {it:.0} % of the time"));
        let signs = Vec::from_iter(late.into_iter().chain(busy)).join(", and ");
        (!signs.is_empty()).then(|| Self {
            delay: delay.into(),
            cpu_pressure,
            text: format!(
                "this computer was overloaded ({signs}), so a sound lab may not pass; repeat the \
                 run on an idle or faster computer"
            ),
        })
    }
}

impl fmt::Display for Overload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_abnormal_measurements_are_named() {
        let text = |ms, pressure| Some(Overload::of(Duration::from_millis(ms), pressure)?.text);
        assert_eq!(text(6, None), None);
        assert_eq!(text(99, Some(79.0)), None);
        let late = text(462, Some(7.0)).unwrap();
        assert!(late.contains("(timers were up to 0.5 s late)"), "{late}");
        let busy = text(6, Some(97.2)).unwrap();
        assert!(
            busy.contains("(processes waited for a CPU up to 97 %"),
            "{busy}"
        );
    }
}
