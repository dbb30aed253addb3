//! The consequences that Microsoft's texts of events name.

use base::ResourceState;

use crate::case::Stop;
use crate::cases::{has_stopped, secs, shows_notices};
use crate::observation::{Observation, Sign, WitnessState};
use crate::trial::Trial;

/// A condition on the cluster and on the node that has logged the event.
type Condition = fn(&Observation, &str) -> bool;

/// What is true soon after an event.
#[derive(Clone, Copy)]
pub(super) struct Consequence {
    /// The condition as a clause.
    pub words: &'static str,
    holds: Condition,
    /// Replaces `holds` on a real cluster, whose polls may miss a short state.
    seen_from_outside: Option<Condition>,
    /// Whether the condition also stays true.
    lasts: bool,
}

impl Consequence {
    const fn soon(words: &'static str, holds: Condition) -> Self {
        Self {
            words,
            holds,
            seen_from_outside: None,
            lasts: false,
        }
    }

    const fn lasting(words: &'static str, holds: Condition) -> Self {
        Self {
            lasts: true,
            ..Self::soon(words, holds)
        }
    }

    /// Asserts the consequence of an event that the node `writer` has just logged.
    pub(super) fn assert(self, trial: &mut Trial<'_>, writer: &str) -> Result<(), Stop> {
        let outside = self.seen_from_outside.filter(|_| !shows_notices(trial));
        let holds = outside.unwrap_or(self.holds);
        trial.within(secs(60), self.words, |seen| holds(seen, writer))?;
        match self.lasts {
            true => trial.stays(secs(30), self.words, |seen| holds(seen, writer)),
            false => Ok(()),
        }
    }
}

pub(super) const SERVICE_ENDS: Consequence = Consequence {
    seen_from_outside: Some(|seen, writer| !seen.up(writer)),
    ..Consequence::soon("the node's service ends", has_stopped)
};

pub(super) const STAYS_OUTSIDE: Consequence =
    Consequence::lasting("the node stays outside", |seen, writer| !seen.up(writer));

pub(super) const CLUSTER_GOES_ON_WITHOUT_IT: Consequence =
    Consequence::lasting("the cluster goes on without the node", |seen, writer| {
        seen.quorate() && !seen.up(writer)
    });

pub(super) const NO_CLUSTER: Consequence =
    Consequence::lasting("there is no cluster", |seen, _| !seen.quorate());

pub(super) const N3_IS_NO_MEMBER: Consequence =
    Consequence::lasting("that node is no member", |seen, _| is_removed(seen, "n3"));

pub(super) const N2_IS_NO_MEMBER: Consequence =
    Consequence::lasting("that node is no member", |seen, _| is_removed(seen, "n2"));

pub(super) const ALL_STAY_MEMBERS: Consequence =
    Consequence::lasting("all nodes stay members", |seen, _| {
        seen.all_up(seen.nodes.keys().map(String::as_str))
    });

pub(super) const WITNESS_IS_BEHIND: Consequence =
    Consequence::lasting("its copy is older than the node's", |seen, writer| {
        let copy = seen.witness.as_ref().and_then(|it| it.tag);
        copy.is_some() && copy < seen.tag(writer)
    });

pub(super) const WITNESS_FAILS: Consequence =
    Consequence::soon("the witness is not online", |seen, _| {
        let witness = seen.witness.as_ref();
        witness.is_some_and(|it| it.state != WitnessState::Online)
    });

pub(super) const WITNESS_FAILS_OVER: Consequence =
    Consequence::soon("the witness goes to another node", |seen, writer| {
        let owner = seen.witness.as_ref().and_then(|it| it.owner.as_deref());
        owner.is_some_and(|it| it != writer)
    });

pub(super) const DISK_IS_LOST: Consequence =
    Consequence::soon("the node does not have the disk", |seen, writer| {
        let holder = seen.holders.get("san/data").and_then(Option::as_deref);
        holder != Some(writer) && seen.state("fs/disk") != ResourceState::Online
    });

pub(super) const RESOURCE_STAYS_FAILED: Consequence =
    Consequence::lasting("the resource stays failed", |seen, _| has_failure(seen));

pub(super) const ROLE_STAYS_FAILED: Consequence =
    Consequence::lasting("the group stays failed on its node", |seen, writer| {
        has_failure(seen) && seen.owner("app") == Some(writer)
    });

pub(super) const RESOURCE_RETURNS: Consequence =
    Consequence::soon("it is online again", |seen, _| seen.online("app"));

pub(super) const HOST_IS_RESTARTED: Consequence =
    Consequence::soon("a new host runs the resource", |seen, writer| {
        seen.up(writer) && seen.online("app")
    });

pub(super) const HOST_IS_ENDED: Consequence =
    Consequence::soon("the resource host is ended", |seen, writer| {
        let ended = seen.showing(0, Sign::Logged(1146));
        seen.up(writer) && ended.iter().any(|it| it == writer)
    });

/// Returns whether there is a cluster, and none of its members has `node` in its view.
fn is_removed(seen: &Observation, node: &str) -> bool {
    let mut members = seen.nodes.values().filter(|it| it.holds_quorum());
    seen.quorate() && members.all(|it| !it.view.contains(node))
}

/// Returns whether a resource has failed and runs nowhere.
fn has_failure(seen: &Observation) -> bool {
    let mut resources = seen.groups.values().flat_map(|it| it.resources.values());
    resources.any(|it| it.state == ResourceState::Failed && it.running_on.is_empty())
}
