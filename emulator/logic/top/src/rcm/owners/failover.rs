//! Handles a resource's failure: restart on this node, failover, or giving up.
//!
//! Facts: reference sections 1.1, 1.2 (failure ladder) and 3 (FailoverThreshold, counting rule).

use std::time::Duration;

use base::{Feature, GroupId, Notice, ResourceId, ResourceState, StateChangeCause};

use super::placement::Reason;
use crate::rcm::groups::Groups;
use crate::rcm::groups::group::Group;
use crate::rcm::model::{Model, ResourceSettings, RestartAction};
use crate::rcm::resources::Resources;
use crate::rcm::resources::events::log_incomplete;
use crate::rcm::resources::policy::{self, Verdict, Window};
use crate::rcm::resources::resource::Timer;
use crate::rcm::storage::witness::witness_resource;
use crate::rcm::turn::Turn;

/// The minimum delay before a restart, even where there is no RestartDelay (before 2012). Without
/// this minimum, a resource that fails at once would restart for ever at the same instant.
const RESTART_DELAY_MIN: Duration = Duration::from_millis(1);

impl Resources {
    /// Applies the restart and failover policies to a failure that has just happened.
    pub(crate) fn apply_policy(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
    ) {
        let now = turn.now();
        let Some(record) = self.records.get_mut(&id) else {
            return;
        };
        let group = record.group;
        if !record.wanted || !groups.records.get(&group).is_some_and(Group::runs) {
            return;
        }
        // A node without any link decides nothing, so it only restarts the resource when it may.
        let restarts = |it: &ResourceSettings| it.restart_action != RestartAction::DontRestart;
        if turn.middle().unplugged && turn.model.resources.get(&id).is_some_and(restarts) {
            record.set(Timer::Restart, now + RESTART_DELAY_MIN);
            return self.arm_resource(turn, id);
        }
        // A witness waits for its next interval, and a resource of 2003 stays failed.
        if std::mem::take(&mut record.last_try) {
            if witness_resource(turn) == Some(id) {
                self.give_up(turn, id);
            }
            log_incomplete(turn, group);
            return;
        }
        if groups.revert_failed_move(turn, group) {
            return;
        }
        let (Some(record), Some(settings)) =
            (self.records.get_mut(&id), turn.model.resources.get(&id))
        else {
            return;
        };
        match policy::on_failure(settings, &mut record.failures, now) {
            Verdict::Stay => log_incomplete(turn, group),
            Verdict::Restart { attempt, delay } => {
                record.set(Timer::Restart, now + delay.max(RESTART_DELAY_MIN));
                turn.notice(Notice::RestartScheduled {
                    resource: id,
                    attempt,
                    delay,
                });
                self.arm_resource(turn, id);
            }
            Verdict::FailOver if !self.has_alternative(turn.model, groups, id) => {
                turn.notice(Notice::RestartsExhausted { resource: id });
                if let Some(group) = groups.records.get_mut(&group) {
                    group.failover_wanted = true;
                }
                self.fail_over(turn, groups, group);
            }
            Verdict::GiveUp | Verdict::FailOver => {
                turn.notice(Notice::RestartsExhausted { resource: id });
                log_incomplete(turn, group);
                self.give_up(turn, id);
            }
        }
    }

    /// Returns whether the resource has dependents, and other online providers satisfy them all.
    /// The resource's failure then does not move the group (reference section 13).
    fn has_alternative(&self, model: &Model, groups: &Groups, id: ResourceId) -> bool {
        let Some(group) = self.records.get(&id).map(|record| record.group) else {
            return false;
        };
        let other = |it: ResourceId| it != id && self.state_of(it) == ResourceState::Online;
        let dependents = groups.dependents(model, group, id);
        let mut settings = dependents
            .filter_map(|it| model.resources.get(&it))
            .peekable();
        settings.peek().is_some() && settings.all(|it| it.dependencies.satisfied(other))
    }

    /// Fails a group over after a resource has used up its restarts, if FailoverThreshold allows.
    /// During a regroup, the failover waits until the next view opens.
    pub(crate) fn fail_over(&mut self, turn: &mut Turn<'_, '_>, groups: &mut Groups, id: GroupId) {
        let wanted = groups
            .records
            .get(&id)
            .is_some_and(|group| group.failover_wanted && group.runs());
        if !groups.open || !wanted {
            return;
        }
        if groups.failovers_used_up(turn, id) {
            turn.notice(Notice::FailoversExhausted { group: id });
            self.give_group_up(turn, groups, id);
            return;
        }
        let owner = turn.me();
        match groups.choose(turn, id, Reason::ResourceFailed { owner }) {
            Some(to) => groups.leave(id, Some(to), StateChangeCause::Failover),
            None => {
                turn.notice(Notice::NoOwnerAvailable { group: id });
                self.give_group_up(turn, groups, id);
            }
        }
    }

    /// Cancels a group's failover, and schedules a later retry of its failed resources.
    fn give_group_up(&mut self, turn: &mut Turn<'_, '_>, groups: &mut Groups, id: GroupId) {
        let Some(group) = groups.records.get_mut(&id) else {
            return;
        };
        group.failover_wanted = false;
        log_incomplete(turn, id);
        for resource in group.order.clone() {
            let given_up = self.records.get(&resource).is_some_and(|record| {
                record.state == ResourceState::Failed
                    && record.held
                    && !record.timers.is_set(Timer::Restart)
                    // A resource that was given up earlier keeps its retry time.
                    && !record.timers.is_set(Timer::Retry)
            });
            if given_up {
                self.give_up(turn, resource);
            }
        }
    }

    /// Schedules a retry after RetryPeriodOnFailure; from 2012 on a witness uses
    /// WitnessRestartInterval instead (reference sections 4.3 and 13).
    fn give_up(&mut self, turn: &mut Turn<'_, '_>, id: ResourceId) {
        let has_interval = turn
            .middle()
            .settings
            .generation
            .has(Feature::WitnessRestartInterval);
        let period = if has_interval && witness_resource(turn) == Some(id) {
            Some(turn.defaults.witness_restart_interval)
        } else {
            let settings = turn.model.resources.get(&id);
            settings.and_then(|settings| settings.retry_period)
        };
        if let (Some(record), Some(period)) = (self.records.get_mut(&id), period) {
            record.set(Timer::Retry, turn.now() + period);
            self.arm_resource(turn, id);
        }
    }

    /// Lets all resources of a group start that was leaving and stays after all. They start as on a
    /// new owner, because no restart or retry is scheduled while a group leaves.
    pub(crate) fn start_afresh(&mut self, group: &Group) {
        for id in &group.order {
            if let Some(record) = self.records.get_mut(id) {
                (record.held, record.last_try) = (false, false);
            }
        }
    }

    /// Lets a failed resource start again, after its restart delay.
    pub(crate) fn allow_start(&mut self, groups: &mut Groups, id: ResourceId) {
        if let Some(record) = self.records.get_mut(&id) {
            (record.held, record.last_try) = (false, false);
            groups.unsettled.insert(record.group);
        }
    }

    /// Starts a resource that was given up, after its retry period.
    pub(crate) fn retry(&mut self, turn: &Turn<'_, '_>, groups: &mut Groups, id: ResourceId) {
        self.allow_start(groups, id);
        let generation = turn.middle().settings.generation;
        let Some(record) = self.records.get_mut(&id) else {
            return;
        };
        if generation.has(Feature::RepeatedRetries) && witness_resource(turn) != Some(id) {
            record.failures = Window::default();
        } else {
            record.last_try = true;
        }
    }
}

impl Groups {
    fn failovers_used_up(&self, turn: &Turn<'_, '_>, id: GroupId) -> bool {
        let Some(settings) = turn.model.groups.get(&id) else {
            return true;
        };
        let nodes = turn.middle().settings.nodes.len();
        let others = u32::try_from(nodes.saturating_sub(1)).unwrap_or(u32::MAX);
        let limit = settings.failover_threshold.unwrap_or(others);
        let used = self.ownership.failovers(id).map_or(0, |window| {
            window.count(turn.now(), settings.failover_period)
        });
        used >= limit
    }
}
