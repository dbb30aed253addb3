//! Generic scripts that hang: their host goes on without them and runs nothing of them any more.
//!
//! Facts: reference section 2 (a script that hangs: event 1232, then everything is refused, 1233;
//! 2008 and later). How long a call of a script may take is unsourced: here as long as a pending
//! resource may be silent, and never longer than any other call. Only the end of the host makes the
//! script run again on its node.

use std::time::Duration;

use base::{Feature, Notice, ResourceEvent, ResourceId};

use super::resource::Place;
use crate::rcm::groups::Groups;
use crate::rcm::model::{Model, ResourceSettings};
use crate::rcm::resources::Resources;
use crate::rcm::turn::Turn;

impl Resources {
    /// The call of a resource lasts too long. If it is a script, it is given up; whether it is one.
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
        // The host lets go of it, without what has not returned.
        self.close(turn, id, host);
        self.hosts.entry(host).or_default().refused.insert(id);
        let event = ResourceEvent::ScriptTimedOut;
        turn.notice(Notice::OfResource {
            resource: id,
            event,
        });
        self.lose_host(turn, groups, id);
        true
    }

    /// Whether a host runs nothing of a resource any more. Then it does not come online.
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
        let event = ResourceEvent::ScriptRefused;
        turn.notice(Notice::OfResource {
            resource: id,
            event,
        });
        self.mark_failed(turn, groups, id);
        true
    }
}

/// The longest call of an entry point of a resource; absent where nobody watches.
pub(crate) fn longest_call(model: &Model, settings: &ResourceSettings) -> Option<Duration> {
    let longest = model.deadlock_timeout(settings);
    match settings.kind().is_script() {
        true => longest.map(|it| it.min(settings.pending_timeout)),
        false => longest,
    }
}
