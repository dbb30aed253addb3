//! The warnings about a finished run, on standard error.

use lab_report::report::{RunReport, Verdict};

use crate::terminal::output;

/// Prints all warnings. `speed` is the value of `--speed`.
pub(super) fn print(report: &RunReport, speed: Option<u32>) {
    warn_of_steps(report);
    if let Some(speed @ 2..) = speed {
        warn_of_speed(report, speed);
    }
}

fn warn_of_speed(report: &RunReport, speed: u32) {
    if report.speed.is_none() {
        output::error("--speed has no effect on `sim`, which runs as fast as it can");
    } else if report.verdict != Verdict::Passed {
        output::error(&format!(
            "at --speed {speed} every delay of a program or of this computer counts {speed} times; \
             run the lab without --speed before you act on this verdict"
        ));
    }
}

/// Prints the warnings of the steps.
fn warn_of_steps(report: &RunReport) {
    for step in &report.steps {
        if let Some(warning) = &step.warning {
            output::error_text(&format!(
                "warning: the step in {}: {warning}\n",
                step.place()
            ));
        }
    }
}
