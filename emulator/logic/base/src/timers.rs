//! Named deadlines. Each manager (a state machine of the cluster service) keeps a small table of
//! them instead of sending itself timer messages, so that a cancelled timer can never fire.

use std::marker::PhantomData;

use crate::Timestamp;

/// The timers of a manager. Declare the enum with [`timers!`](crate::timers!).
pub trait TimerKind: Copy + 'static {
    /// Every timer. Of two that are due at the same time, the earlier one here fires first.
    const ALL: &'static [Self];

    /// Returns the position of this timer in [`Self::ALL`].
    fn index(self) -> usize;
}

/// Declares an enum of timers, with their number as `COUNT`.
#[macro_export]
macro_rules! timers {
    ($(#[$doc:meta])* $vis:vis enum $name:ident { $($(#[$about:meta])* $timer:ident,)+ }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        $vis enum $name {
            $($(#[$about])* $timer,)+
        }

        impl $name {
            $vis const COUNT: usize = <Self as $crate::TimerKind>::ALL.len();
        }

        impl $crate::TimerKind for $name {
            const ALL: &'static [Self] = &[$(Self::$timer,)+];

            #[inline]
            fn index(self) -> usize {
                self as usize
            }
        }
    };
}

/// An optional deadline for each of the `N` timers of `T`.
#[derive(Clone, Debug)]
pub struct Timers<T, const N: usize> {
    due: [Timestamp; N],
    kind: PhantomData<T>,
}

impl<T: TimerKind, const N: usize> Default for Timers<T, N> {
    fn default() -> Self {
        const { assert!(N == T::ALL.len(), "one deadline for each timer") };
        Self {
            due: [Timestamp::NEVER; N],
            kind: PhantomData,
        }
    }
}

impl<T: TimerKind, const N: usize> Timers<T, N> {
    /// Arms a timer for `at`, replacing its previous deadline.
    pub fn set(&mut self, timer: T, at: Timestamp) {
        self.due[timer.index()] = at;
    }

    /// Arms a timer for `at`, unless it is already armed for an earlier time.
    pub fn hasten(&mut self, timer: T, at: Timestamp) {
        self.set(timer, self.due[timer.index()].min(at));
    }

    /// Disarms a timer.
    pub fn clear(&mut self, timer: T) {
        self.set(timer, Timestamp::NEVER);
    }

    /// Returns a timer's deadline, if it is armed.
    #[must_use]
    pub fn get(&self, timer: T) -> Option<Timestamp> {
        let at = self.due[timer.index()];
        (at != Timestamp::NEVER).then_some(at)
    }

    /// Returns whether a timer is armed.
    #[must_use]
    pub fn is_set(&self, timer: T) -> bool {
        self.get(timer).is_some()
    }

    /// Returns the earliest deadline.
    #[must_use]
    pub fn deadline(&self) -> Option<Timestamp> {
        let (_, at) = self.earliest();
        (at != Timestamp::NEVER).then_some(at)
    }

    /// Disarms and returns the earliest timer that is due at `now`. Call it until it returns
    /// `None`.
    pub fn pop_due(&mut self, now: Timestamp) -> Option<T> {
        let (index, at) = self.earliest();
        if at > now || at == Timestamp::NEVER {
            return None;
        }
        self.due[index] = Timestamp::NEVER;
        Some(T::ALL[index])
    }

    /// Returns the index and deadline of the earliest timer. It is a plain loop because it runs
    /// several times per health check, and iterator adapters doubled the measured time of a check.
    fn earliest(&self) -> (usize, Timestamp) {
        let mut earliest = (0, Timestamp::NEVER);
        for (index, at) in self.due.iter().enumerate() {
            if *at < earliest.1 {
                earliest = (index, *at);
            }
        }
        earliest
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    timers! {
        enum Timer {
            First,
            Second,
        }
    }

    #[test]
    fn due_timers_come_earliest_first_and_once() {
        let mut timers = Timers::<Timer, { Timer::COUNT }>::default();
        timers.set(Timer::Second, Timestamp(5));
        timers.set(Timer::First, Timestamp(7));
        assert_eq!(timers.deadline(), Some(Timestamp(5)));
        assert_eq!(timers.pop_due(Timestamp(4)), None);
        assert_eq!(timers.pop_due(Timestamp(9)), Some(Timer::Second));
        assert_eq!(timers.pop_due(Timestamp(9)), Some(Timer::First));
        assert_eq!(timers.pop_due(Timestamp(9)), None);
    }

    #[test]
    fn hastening_arms_a_timer_or_brings_it_forward() {
        let mut timers = Timers::<Timer, { Timer::COUNT }>::default();
        timers.hasten(Timer::First, Timestamp(7));
        timers.hasten(Timer::First, Timestamp(9));
        assert_eq!(timers.deadline(), Some(Timestamp(7)));
        timers.hasten(Timer::First, Timestamp(3));
        assert_eq!(timers.deadline(), Some(Timestamp(3)));
    }

    #[test]
    fn a_cleared_timer_never_fires() {
        let mut timers = Timers::<Timer, { Timer::COUNT }>::default();
        timers.set(Timer::First, Timestamp(1));
        timers.clear(Timer::First);
        assert_eq!(timers.pop_due(Timestamp::NEVER), None);
    }
}
