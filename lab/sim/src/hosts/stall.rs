//! Calls that a script lets hang: they wait, and go on when the script is taken away.
//!
//! A resource whose host is to be killed before it answers again is another matter
//! ([`Hosts::hang_once`]).

use base::{CallId, EntryName, HostId, NodeId, ResourceId};
use top::rcm::EntryPoint;

use super::{Hosts, Scripts, Steps, Surroundings};

/// More calls than a node ever has under way for one resource.
const STALLED_MAX: usize = 16;

/// What waits.
#[derive(Clone, Debug)]
pub(super) enum Stalled {
    /// A call.
    Call(CallId, EntryPoint),
    /// The end of coming online; see [`super::Later::Finish`].
    Finish(u64, Option<CallId>),
}

/// Whether a script still keeps the oldest of these calls from returning.
fn still_hangs(stalled: &[Stalled], resource: ResourceId, node: NodeId, scripts: &Scripts) -> bool {
    let entry = stalled.first().map(|first| match first {
        Stalled::Call(_, entry) => entry.name(),
        Stalled::Finish(..) => EntryName::Online,
    });
    entry.is_some_and(|entry| scripts.of(resource, node, entry).hung)
}

impl Hosts {
    /// Whether this call does not return. The calls of one resource are serial, so they wait behind
    /// one that hangs. A generic script that hangs is closed without waiting.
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
        let (instance, stalled) = (host.instances.get(&resource), host.stalled.get(&resource));
        let is_script = instance.is_some_and(|it| it.spec.parameters.kind().is_script());
        if is_script && entry == EntryName::Close {
            return false;
        }
        instance.is_some_and(|it| it.hung)
            || scripts.of(resource, self.node, entry).hung
            || stalled.is_some_and(|it| still_hangs(it, resource, self.node, scripts))
    }

    /// Keeps what hangs by a script. What hangs until its host ends is gone with it.
    pub(super) fn stall(&mut self, id: HostId, resource: ResourceId, what: Stalled) {
        let Some(host) = self.hosts.get_mut(&id) else {
            return;
        };
        if host.instances.get(&resource).is_some_and(|it| it.hung) {
            return;
        }
        let stalled = host.stalled.entry(resource).or_default();
        if stalled.len() < STALLED_MAX {
            stalled.push(what);
        }
    }

    /// What does not hang any more goes on, process by process.
    pub(crate) fn go_on(&mut self, around: &mut Surroundings<'_>) -> Vec<(HostId, Steps)> {
        let mut gone_on = Vec::new();
        for (id, resource, what) in self.released(around.scripts) {
            let steps = match what {
                Stalled::Call(call, entry) => self.call(id, call, resource, entry, around),
                Stalled::Finish(attempt, call) => self.finish(id, resource, attempt, call, around),
            };
            gone_on.push((id, steps));
        }
        gone_on
    }

    fn released(&mut self, scripts: &Scripts) -> Vec<(HostId, ResourceId, Stalled)> {
        let mut released = Vec::new();
        for (id, host) in &mut self.hosts {
            host.stalled.retain(|resource, stalled| {
                let hangs = still_hangs(stalled, *resource, self.node, scripts);
                if !hangs {
                    let stalled = std::mem::take(stalled).into_iter();
                    released.extend(stalled.map(|what| (*id, *resource, what)));
                }
                hangs
            });
        }
        released
    }
}
