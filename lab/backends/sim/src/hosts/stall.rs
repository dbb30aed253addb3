//! Calls that hang because of a fault script, and continue when the script is removed.
//!
//! Calls that hang until their host is killed are handled by [`Hosts::hang_once`].

use std::time::Duration;

use base::{CallId, EntryName, HeldCall, HostId, ResourceId, code};
use top::rcm::EntryPoint;

use super::{Hosts, Scripts, Steps, Surroundings, failure, returned};

/// An operation that hangs.
#[derive(Clone, Debug)]
pub(super) enum Stalled {
    /// A call.
    Call(CallId, EntryPoint),
    /// The completion of an Online call; see [`super::Later::Finish`].
    Finish(u64, Option<CallId>),
}

impl Hosts {
    /// Returns whether this call hangs. The Close call of a resource of a script type, such as
    /// Generic Script, never hangs.
    pub(super) fn hangs(
        &self,
        id: HostId,
        resource: ResourceId,
        entry: EntryName,
        scripts: &Scripts,
    ) -> bool {
        let Some(host) = self.hosts.get(&id) else {
            return false;
        };
        let instance = host.instances.get(&resource);
        let is_script = instance.is_some_and(|it| it.spec.parameters.kind().is_script());
        if is_script && entry == EntryName::Close {
            return false;
        }
        instance.is_some_and(|it| it.hung) || scripts.of(resource, self.node, entry).hung
    }

    /// Stores a call that a fault script has stalled. A call that hangs until its host ends is
    /// dropped.
    pub(super) fn stall(&mut self, id: HostId, resource: ResourceId, what: Stalled) {
        let Some(host) = self.hosts.get_mut(&id) else {
            return;
        };
        if host.instances.get(&resource).is_some_and(|it| it.hung) {
            return;
        }
        let entry = match &what {
            Stalled::Call(_, entry) => entry.name(),
            Stalled::Finish(..) => EntryName::Online,
        };
        host.stalled.entry(resource).or_default().hold(entry, what);
    }

    /// Resumes the calls that have stopped hanging; returns the resulting steps by host.
    pub(crate) fn resume_calls(&mut self, around: &mut Surroundings<'_>) -> Vec<(HostId, Steps)> {
        let mut gone_on = Vec::new();
        for (id, resource, held) in self.released(around.scripts) {
            let steps = match held.call {
                Stalled::Call(call, _) if held.is_overtaken => returned(
                    call,
                    resource,
                    Duration::ZERO,
                    failure(code::RESOURCE_FAILED),
                ),
                Stalled::Call(call, entry) => self.call(id, call, resource, entry, around),
                Stalled::Finish(attempt, call) => self.finish(id, resource, attempt, call, around),
            };
            gone_on.push((id, steps));
        }
        gone_on
    }

    fn released(&mut self, scripts: &Scripts) -> Vec<(HostId, ResourceId, HeldCall<Stalled>)> {
        let mut released = Vec::new();
        for (id, host) in &mut self.hosts {
            for (resource, stalled) in &mut host.stalled {
                let calls = stalled.release(|it| !scripts.of(*resource, self.node, it.entry).hung);
                released.extend(calls.into_iter().map(|held| (*id, *resource, held)));
            }
        }
        released
    }
}
