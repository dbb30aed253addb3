//! Puts the reports of a resource DLL into the order that resource control expects. The DLL's
//! worker thread may report a status, and its event handle may be signalled, before Online has
//! returned.

use base::{EntryResult, code};

use crate::protocol::{PENDING, Returned, Status, state};

/// One Online or Offline, from its call to its result.
#[derive(Clone, Copy, Debug, Default)]
pub struct Transition {
    /// The id of the call, until it has returned.
    call: Option<u32>,
    /// The target state, until the transition has a result.
    goal: Option<u32>,
    /// The last state that was reported and is not a pending one.
    reported: Option<u32>,
    is_watched: bool,
    is_signalled: bool,
}

impl Transition {
    /// Begins the transition of the call `id` to `goal`, one of [`state`].
    #[must_use]
    pub fn begin(id: u32, goal: u32) -> Self {
        Self {
            call: Some(id),
            goal: Some(goal),
            ..Self::default()
        }
    }

    /// Handles the return of any call, and returns its result.
    pub fn returned(&mut self, it: &Returned) -> EntryResult {
        let is_own = self.call.take_if(|id| *id == it.id).is_some();
        self.is_watched |= is_own && it.detail != 0;
        match it.error {
            PENDING if is_own => self.result(),
            0 if is_own => {
                self.reported = self.goal;
                self.result()
            }
            0 => EntryResult::Success,
            code => {
                self.goal.take_if(|_| is_own);
                EntryResult::Failure { code }
            }
        }
    }

    /// Handles a status report and returns the transition's result. Returns `None` before the call
    /// has returned, and after the transition has ended.
    pub fn status(&mut self, it: Status) -> Option<EntryResult> {
        self.goal.filter(|_| !it.is_late)?;
        self.is_watched |= it.is_watched;
        self.reported = Some(it.state).filter(|it| *it < state::PENDING);
        self.call.is_none().then(|| self.result())
    }

    /// Records that the event handle was signalled.
    pub fn signal(&mut self) {
        self.is_signalled = true;
    }

    /// Takes a recorded signal and returns true, but only once the transition has ended; until then
    /// the signal must not be passed on.
    pub fn take_signal(&mut self) -> bool {
        self.goal.is_none() && std::mem::take(&mut self.is_signalled)
    }

    fn result(&mut self) -> EntryResult {
        match self.reported.map(|it| self.goal.take() == Some(it)) {
            None => EntryResult::Pending,
            Some(true) if self.is_watched => EntryResult::Watched,
            Some(true) => EntryResult::Success,
            Some(false) => EntryResult::Failure {
                code: code::RESOURCE_FAILED,
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(state: u32) -> Status {
        Status {
            state,
            ..Status::default()
        }
    }

    fn pending() -> Returned {
        Returned {
            id: 7,
            error: PENDING,
            ..Returned::default()
        }
    }

    #[test]
    fn a_report_and_a_signal_that_come_before_online_returns_are_kept() {
        let mut online = Transition::begin(7, state::ONLINE);
        assert_eq!(
            online.status(Status {
                is_watched: true,
                ..status(state::ONLINE)
            }),
            None
        );
        online.signal();
        assert!(!online.take_signal());
        assert_eq!(online.returned(&pending()), EntryResult::Watched);
        assert!(online.take_signal());
    }

    #[test]
    fn only_a_report_of_the_goal_before_terminate_is_a_success() {
        let mut online = Transition::begin(7, state::ONLINE);
        assert_eq!(online.returned(&pending()), EntryResult::Pending);
        assert_eq!(online.status(status(129)), Some(EntryResult::Pending));
        assert_eq!(
            online.status(Status {
                is_late: true,
                ..status(state::ONLINE)
            }),
            None
        );
        let code = code::RESOURCE_FAILED;
        assert_eq!(
            online.status(status(state::OFFLINE)),
            Some(EntryResult::Failure { code })
        );
        assert_eq!(online.status(status(state::ONLINE)), None);
    }
}
