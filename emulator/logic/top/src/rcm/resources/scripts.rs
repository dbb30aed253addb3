//! Hung generic scripts: the host keeps running, and refuses all further calls of the script.
//!
//! Facts: reference section 2 (a script that hangs: event 1232, then everything is refused, 1233;
//! 2008 and later). The timeout of a script's call is unsourced: here it is PendingTimeout, capped
//! by DeadlockTimeout. The script can run on that node again only after its host has restarted.
//!
//! A host is a resource host: the process in which resources run.

use std::time::Duration;

use base::{Feature, ResourceEvent, ResourceId};

use super::resource::Place;
use crate::rcm::groups::Groups;
use crate::rcm::model::{Model, ResourceSettings};
use crate::rcm::resources::Resources;
use crate::rcm::resources::events::log_event;
use crate::rcm::turn::Turn;

impl Resources {
    /// Abandons a resource whose call has timed out, if it is a script. Returns whether it did.
    pub(crate) fn give_up_script(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
    ) -> bool {
        let settings = turn.model.resources.get(&id);
        let is_script = settings.is_some_and(|it| it.kind().is_script());
        let times_out = turn
            .middle()
            .settings
            .generation
            .has(Feature::ScriptTimeout);
        let Some(resource) = self.records.get(&id).filter(|it| it.call.is_some()) else {
            return false;
        };
        let Place::Host(host) = resource.place else {
            return false;
        };
        if !is_script || !times_out {
            return false;
        }
        // Close the instance without waiting for the hung call.
        self.close(turn, id, host);
        self.hosts.entry(host).or_default().refused.insert(id);
        log_event(turn, id, ResourceEvent::ScriptTimedOut);
        self.lose_host(turn, groups, id);
        true
    }

    /// Fails a script that its host refuses to run. Returns whether it did.
    pub(crate) fn refuses_script(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &mut Groups,
        id: ResourceId,
    ) -> bool {
        let place = self.records.get(&id).map(|it| it.place);
        let host = match place {
            Some(Place::Host(host)) => self.hosts.get(&host),
            _ => None,
        };
        if !host.is_some_and(|host| host.refused.contains(&id)) {
            return false;
        }
        log_event(turn, id, ResourceEvent::ScriptRefused);
        self.mark_failed(turn, groups, id);
        true
    }
}

/// Returns the timeout of a resource's entry point calls; `None` without deadlock detection.
pub(crate) fn longest_call(model: &Model, settings: &ResourceSettings) -> Option<Duration> {
    let longest = model.deadlock_timeout(settings);
    match settings.kind().is_script() {
        true => longest.map(|it| it.min(settings.pending_timeout)),
        false => longest,
    }
}
