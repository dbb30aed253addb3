//! Assertions that compare two values, which a summary can show side by side.

use std::time::Duration;

use lab_backend::trouble::Overrun;

use super::Trial;
use crate::case::Stop;
use crate::measurement::{Measurement, Weight};
use crate::words::Worded;

/// The largest error of a measurement by which a time outside its bounds still passes.
const LATENESS_MAX: Duration = Duration::from_secs(1);

impl Trial<'_> {
    /// Asserts that two values are equal.
    ///
    /// # Errors
    /// Failed when they are not.
    pub fn equal<T: PartialEq + Worded>(
        &mut self,
        what: &str,
        is: T,
        expected: T,
    ) -> Result<(), Stop> {
        let wanted = expected.words();
        let found = is.words();
        let text = format!("{what} is {wanted}, and it is {found}");
        self.offer((Weight::State, is == expected), what, wanted, found);
        self.assert(&text, is == expected)
    }

    /// Asserts that a time lies between two bounds, both included.
    ///
    /// # Errors
    /// Failed when it does not, and inconclusive when the subject's clock is too coarse to tell.
    pub fn between(
        &mut self,
        what: &str,
        time: Duration,
        bounds: (Duration, Duration),
    ) -> Result<(), Stop> {
        self.roughly_between(what, (time, time), bounds)
    }

    /// Asserts like [`Self::between`], of a time that is only known to lie in an interval.
    pub(crate) fn roughly_between(
        &mut self,
        what: &str,
        (shortest, longest): (Duration, Duration),
        (lower, upper): (Duration, Duration),
    ) -> Result<(), Stop> {
        let time = (shortest + longest) / 2;
        let least = lower.words();
        let most = upper.words();
        let took = time.words();
        let text = format!("{what} takes {least} to {most}, and it took {took}");
        // Allow for lateness on both sides: the start and the end of the measured time may each be
        // observed late.
        let late = self.subject.lateness() + longest.saturating_sub(time);
        let fits = lower.saturating_sub(late) <= time && time <= upper + late;
        let is_excused = fits && (shortest < lower || upper < longest);
        if is_excused && late > LATENESS_MAX {
            return Err(Stop::Inconclusive(format!(
                "{text}, which may be {} off at this speed; give a lower --speed",
                late.words()
            )));
        }
        let measured = match is_excused {
            true => format!("{took} ± {}", late.words()),
            false => took,
        };
        self.offer(
            (Weight::Time, fits),
            what,
            format!("{least} to {most}"),
            measured,
        );
        let off = time.saturating_sub(upper) + lower.saturating_sub(time);
        self.assert_time(&text, fits, Overrun::By(off.saturating_sub(late)))
    }

    /// Asserts that the interval of something periodic is within a fifth of the `expected` one.
    ///
    /// # Errors
    /// Failed when it is not.
    pub fn interval(&mut self, what: &str, is: Duration, expected: Duration) -> Result<(), Stop> {
        let wanted = expected.words();
        let found = is.words();
        let text = format!("{what} is called every {wanted}, and it is called every {found}");
        let holds = is.abs_diff(expected) <= expected / 5;
        self.offer(
            (Weight::Time, holds),
            &format!("interval of {what}"),
            wanted,
            found,
        );
        let off = is.abs_diff(expected).saturating_sub(expected / 5);
        self.assert_time(&text, holds, Overrun::By(off))
    }

    /// Marks the last comparison as the one that the case's title claims. Reports show that one,
    /// unless another fails.
    pub fn claim(&mut self) {
        if let Some(last) = self.headline.last().cloned() {
            self.headline.offer(Weight::Claim, last);
        }
    }

    /// Words the outcome of what has just been asserted, for reports.
    pub(crate) fn outcome(&mut self, what: &str, expected: String, measured: String) {
        self.offer((Weight::State, true), what, expected, measured);
    }

    /// Offers a comparison as the run's headline: the one comparison that reports show for the run.
    /// The comparison with the highest weight is kept.
    pub(super) fn offer(
        &mut self,
        (weight, holds): (Weight, bool),
        what: &str,
        expected: String,
        measured: String,
    ) {
        let measurement = Measurement {
            what: what.to_owned(),
            expected,
            measured,
        };
        self.headline
            .offer(if holds { weight } else { Weight::Failure }, measurement);
    }
}
