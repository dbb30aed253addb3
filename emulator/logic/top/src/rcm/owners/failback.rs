//! Failback: when a more preferred owner joins, a group returns to that node, at once or in the
//! group's failback window. A guest first waits until that node has its shared volume.
//!
//! Facts: reference section 3 (AutoFailbackType, FailbackWindowStart and End, failback procedure).
//! After an administrator's move, a group does not fail back until a preferred owner joins again.

use std::time::Duration;

use base::{GroupId, NodeId, NodeSet, Placement, PlacementRule, StateChangeCause, WallTime};

use super::orphans::log_choice;
use super::owner::members;
use super::{placement, readiness};
use crate::rcm::groups::Groups;
use crate::rcm::groups::group::{Group, Timer};
use crate::rcm::model::{CORE_GROUP, Failback};
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;

const HOUR_MILLIS: u64 = 3_600_000;
/// The retry delay of a failback that was due during a regroup.
const RECHECK: Duration = Duration::from_secs(1);

impl Supervisor {
    /// Starts or schedules the failback of groups whose more preferred owner has joined in this
    /// view.
    pub(crate) fn fail_back_on_join(&mut self, turn: &mut Turn<'_, '_>) {
        let joined = members(turn).difference(self.groups.members);
        let groups: Vec<GroupId> = self.groups.records.keys().copied().collect();
        for group in groups {
            let home = self.groups.home(turn, group);
            if home.is_some_and(|node| joined.contains(node)) {
                self.fail_back(turn, group);
            }
        }
    }

    fn fail_back(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        let Some(wait) = until_failback(turn, id) else {
            return;
        };
        if wait.is_zero() {
            self.go_home(turn, id);
        } else {
            self.groups
                .set_timer(turn, id, Timer::Failback, turn.now() + wait);
        }
    }

    /// Handles the opening of a group's failback window, or the retry of a failback that waits.
    pub(crate) fn failback_due(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        if self.groups.open {
            self.fail_back(turn, id);
        } else {
            self.groups
                .set_timer(turn, id, Timer::Failback, turn.now() + RECHECK);
        }
    }

    fn go_home(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        let runs = self.groups.records.get(&id).is_some_and(Group::stays);
        let preferred = turn.model.groups.get(&id).map(|it| &it.preferred_owners);
        let preferred = preferred.cloned().unwrap_or_default();
        if let Some(home) = self.groups.home(turn, id).filter(|_| runs) {
            if self.awaits_volume(turn, id, home) {
                let retry = turn.now() + readiness::RETRY;
                return self.groups.set_timer(turn, id, Timer::Failback, retry);
            }
            let placement = Placement {
                possible: self.groups.available(turn, id).without(turn.me()),
                preferred,
                avoided: NodeSet::EMPTY,
                full: NodeSet::EMPTY,
                rule: PlacementRule::Failback,
            };
            let home = log_choice(turn, id, (home, placement));
            self.depart(turn, id, home, StateChangeCause::Move);
        }
    }
}

impl Groups {
    /// Returns the best available preferred owner, if it ranks above this node.
    fn home(&self, turn: &Turn<'_, '_>, group: GroupId) -> Option<NodeId> {
        let settings = turn
            .model
            .groups
            .get(&group)
            .filter(|_| group != CORE_GROUP)?;
        let available = self.available(turn, group);
        placement::better(&settings.preferred_owners, turn.me(), available)
    }
}

/// Returns how long until a group's policy allows failback; `None` if it never does.
pub(crate) fn until_failback(turn: &Turn<'_, '_>, id: GroupId) -> Option<Duration> {
    match turn.model.groups.get(&id)?.failback {
        Failback::Never => None,
        Failback::Immediate => Some(Duration::ZERO),
        Failback::Window { from_hour, to_hour } => {
            Some(until_window(turn.cx.now.wall, from_hour, to_hour))
        }
    }
}

/// Returns how long until the window opens; zero inside it. The window may wrap around midnight,
/// and equal hours mean the whole day.
fn until_window(wall: WallTime, from_hour: u8, to_hour: u8) -> Duration {
    let hour = wall.hour_of_day();
    let inside = match from_hour.cmp(&to_hour) {
        std::cmp::Ordering::Equal => true,
        std::cmp::Ordering::Less => (from_hour..to_hour).contains(&hour),
        std::cmp::Ordering::Greater => hour >= from_hour || hour < to_hour,
    };
    if inside {
        return Duration::ZERO;
    }
    let day = 24 * HOUR_MILLIS;
    let opens = u64::from(from_hour) * HOUR_MILLIS;
    Duration::from_millis((opens + day - wall.0 % day) % day)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hours(hour: u64, from: u8, to: u8) -> u64 {
        until_window(WallTime(hour * HOUR_MILLIS), from, to).as_secs() / 3_600
    }

    #[test]
    fn a_window_may_wrap_around_midnight() {
        assert_eq!(hours(23, 22, 5), 0);
        assert_eq!(hours(4, 22, 5), 0);
        assert_eq!(hours(5, 22, 5), 17);
        assert_eq!(hours(12, 22, 5), 10);
    }

    #[test]
    fn a_window_of_today_or_tomorrow_is_waited_for() {
        assert_eq!(hours(1, 2, 4), 1);
        assert_eq!(hours(3, 2, 4), 0);
        assert_eq!(hours(4, 2, 4), 22);
    }

    #[test]
    fn the_wait_ends_on_the_full_hour() {
        let wall = WallTime(21 * HOUR_MILLIS + 1);
        assert_eq!(
            until_window(wall, 22, 5),
            Duration::from_millis(HOUR_MILLIS - 1)
        );
    }

    #[test]
    fn equal_hours_are_the_whole_day() {
        assert_eq!(hours(13, 9, 9), 0);
    }
}
