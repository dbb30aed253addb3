//! A session is a lab with its backend. It executes faults and actions written in the lab file's
//! syntax, heals faults when they are due, and runs until a condition holds. Both scenarios and
//! conformance cases drive a session.

mod act;
mod administer;
mod ask;
mod create;
mod describe;
mod directory;
mod fault;
mod hooks;
mod injection;
mod lookup;
mod mark;
mod operation;
mod preconditions;
mod products;
mod property;
mod random;
mod repeat;
mod replication;
mod select;
mod sides;
mod tried;
mod witness;

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};
use std::time::Duration;

pub use act::is_disruptive;
pub use ask::{Of, Told, page_text};
use base::{NodeId, NodeSet, RequestId, ResourceId, Rng, Timestamp};
pub use describe::Inquiry;
use hooks::Hooks;
pub use hooks::{SessionCopy, SessionHooks};
pub use injection::Injection;
use lab_backend::backend::{Backend, Stop, TouchCursor, Unable};
use lab_backend::faults;
use lab_backend::log::Log;
use lab_backend::observation::{Observation, Observer};
use lab_file::model::Lab;
pub use mark::Mark;
pub use random::{Drawing, Drawn};
pub use select::groups_of;
pub(crate) use select::picks_group;
pub use sides::Cut;
use top::restype::Check;
pub use tried::Tried;

use crate::settling::{Reaction, Rest, Settling};
use lab_environment::Fault;
use lab_environment::FaultId;
use lab_environment::script::{Behaviour, Scope};

/// The id of the random number stream for a scenario's random selectors (`any 2`, `minority`).
const STREAM: u64 = 0x300;

/// The reason why a step cannot be executed at the moment.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unfit {
    /// A selector picks nothing at the moment.
    #[error("`{0}` picks nothing at the moment")]
    PicksNothing(String),
    /// An expectation uses a random selector that no earlier step has drawn.
    #[error("nothing before has drawn `{0}`, and an expectation draws no nodes of its own")]
    NotDrawn(String),
    /// A node would be on both sides of a partition or link.
    #[error("{0} stands on two sides at the moment")]
    TwoSides(String),
    /// There is no live node that an administrator could ask.
    #[error("no running node of the cluster can be asked")]
    NobodyToAsk,
    /// The step needs a machine that has no power.
    #[error("{0} has no power")]
    NoPower(String),
    /// An active member cannot be started again.
    #[error("the cluster service of {0} is up already")]
    UpAlready(String),
    /// The step names an object that does not exist.
    #[error("there is no {0}")]
    Unknown(String),
    /// The step is invalid for the current configuration; the text gives the reason.
    #[error("{0}")]
    Unplanned(String),
    /// The backend has no way to do it.
    #[error(transparent)]
    Unable(#[from] Unable),
}

/// A fault that is in force.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Open {
    id: FaultId,
    heals_at: Option<Timestamp>,
}

/// A lab with its backend.
///
/// Nearly all methods are written for `Session<dyn Backend>`, and so are compiled once for all
/// backends. A session that owns a particular backend dereferences to that type.
#[derive(Clone, Debug)]
pub struct Session<W: ?Sized = dyn Backend> {
    lab: Lab,
    /// The context for parsing faults and steps that are given as text; built on first use.
    context: OnceCell<Result<lab_file::words::Context, String>>,
    rng: Rng,
    drawn: BTreeMap<select::Draw, NodeSet>,
    /// What the latest partition or fault of a link has separated.
    cuts: Vec<Cut>,
    open: Vec<Open>,
    mark: Mark,
    /// No time has passed since `mark` was set.
    is_mark_current: bool,
    /// How far [`Mark::moved_from`] has followed the owners of all groups.
    moved_cursor: TouchCursor,
    health: BTreeMap<ResourceId, FaultId>,
    own_disks: BTreeMap<NodeId, FaultId>,
    settling: Settling,
    tried: Vec<Tried>,
    /// The nodes that could not be cleaned up at their eviction.
    uncleared: NodeSet,
    /// The nodes that an administrator has started with ForceQuorum.
    forced: NodeSet,
    hooks: Hooks,
    world: W,
}

impl<W: Backend> Deref for Session<W> {
    type Target = Session;

    fn deref(&self) -> &Session {
        self
    }
}

impl<W: Backend> DerefMut for Session<W> {
    fn deref_mut(&mut self) -> &mut Session {
        self
    }
}

impl<W: SessionHooks> Session<W> {
    /// Creates a session on a backend that was built from the lab; `seed` drives random selectors.
    #[must_use]
    pub fn on(lab: Lab, world: W, seed: u64) -> Self {
        let mut session = Self {
            settling: Settling::default(),
            lab,
            context: OnceCell::new(),
            world,
            rng: Rng::new(seed, STREAM),
            drawn: BTreeMap::new(),
            cuts: Vec::new(),
            open: Vec::new(),
            mark: Mark::default(),
            is_mark_current: false,
            moved_cursor: TouchCursor::default(),
            health: BTreeMap::new(),
            own_disks: BTreeMap::new(),
            hooks: Hooks::of::<W>(),
            tried: Vec::new(),
            uncleared: NodeSet::EMPTY,
            forced: NodeSet::EMPTY,
        };
        session.apply_permanent_impairments();
        session
    }

    /// Ends the session, and returns its backend.
    pub fn into_world(self) -> W {
        self.world
    }
}

impl<W: ?Sized> Session<W> {
    /// Returns the lab.
    #[must_use]
    pub fn lab(&self) -> &Lab {
        &self.lab
    }

    /// Returns the backend.
    #[must_use]
    pub fn world(&self) -> &W {
        &self.world
    }

    /// Returns the backend for modification, such as faults that lab files cannot express.
    pub fn world_mut(&mut self) -> &mut W {
        &mut self.world
    }
}

impl Session {
    /// Observes the whole lab.
    #[must_use]
    pub fn observe(&self) -> Observation {
        Observation::of(&self.world)
    }

    /// Returns an observer of single objects, which is faster than [`Self::observe`].
    #[must_use]
    pub fn observer(&self) -> Observer<'_> {
        Observer::of(&self.world)
    }

    /// Returns the state of the lab when the latest fault began.
    #[must_use]
    pub fn mark(&self) -> &Mark {
        &self.mark
    }

    /// Returns the cluster's pending reaction to the faults and actions so far; `None` once the
    /// cluster has finished reacting.
    pub(crate) fn reaction(&mut self) -> Option<Reaction> {
        self.settling.reaction(&self.world)
    }

    /// Returns when to ask again whether the cluster has reached `rest`; `None` if it has.
    pub fn unsettled_until(&mut self, rest: Rest) -> Option<Timestamp> {
        let heals_at = self.open.iter().filter_map(|it| it.heals_at).max();
        heals_at
            .filter(|_| rest == Rest::Final)
            .or_else(|| self.settling.until(rest, &self.world))
    }

    /// Counts the start of the lab as something that the cluster has to settle after.
    pub fn note_start(&mut self) {
        self.settling.note_repair(&self.world);
    }

    /// Returns a copy of this session that runs on `world`, which is a copy of this session's
    /// backend.
    #[must_use]
    pub fn with_backend<W: SessionHooks>(&self, world: W) -> Session<W> {
        Session {
            lab: self.lab.clone(),
            context: OnceCell::new(),
            rng: self.rng.clone(),
            drawn: self.drawn.clone(),
            cuts: self.cuts.clone(),
            open: self.open.clone(),
            mark: self.mark.clone(),
            is_mark_current: self.is_mark_current,
            moved_cursor: self.moved_cursor,
            health: self.health.clone(),
            own_disks: self.own_disks.clone(),
            settling: self.settling.clone(),
            tried: self.tried.clone(),
            uncleared: self.uncleared,
            forced: self.forced,
            hooks: Hooks::of::<W>(),
            world,
        }
    }

    /// Calls `play` with a copy of the lab; `None` if the backend cannot be copied.
    pub fn with_copy<T>(&mut self, play: impl FnOnce(&mut Self) -> T) -> Option<T> {
        // The log grows with the run, so lend it to the copy instead of cloning it.
        let mut log = std::mem::replace(&mut self.world.state_mut().log, Log::new(true));
        let end = log.end();
        let result = self.copy().map(|copy| {
            let mut copy: Box<Self> = copy;
            std::mem::swap(&mut log, &mut copy.world.state_mut().log);
            let result = play(&mut copy);
            std::mem::swap(&mut log, &mut copy.world.state_mut().log);
            result
        });
        log.rewind(end);
        self.world.state_mut().log = log;
        result
    }

    /// Removes all entries of the log but the last `count`.
    pub fn shorten_log(&mut self, count: usize) {
        let removed = self.world.state_mut().log.keep_last(count);
        self.mark.entry = self.mark.entry.saturating_sub(removed);
    }

    /// Runs until an observable change, at most to `limit`, and heals faults when they are due.
    pub fn run_to_change(&mut self, limit: Timestamp) -> Stop {
        self.is_mark_current = false;
        let heal_at = self.open.iter().filter_map(|open| open.heals_at).min();
        let due = heal_at.into_iter().chain(self.tried_deadline()).min();
        let until = due.map_or(limit, |at| at.min(limit));
        if self.world.run_to_change(until) == Stop::Time {
            if due.is_none_or(|at| at > limit) {
                return Stop::Time;
            }
            self.heal_due();
        }
        self.poll_tried();
        Stop::Changed
    }

    /// Runs to `limit`.
    pub fn run_to(&mut self, limit: Timestamp) {
        while self.run_to_change(limit) == Stop::Changed {}
    }

    /// Runs until `done` holds, testing it now and after every change; returns whether it held
    /// within `bound`.
    pub fn run_until(&mut self, bound: Duration, mut done: impl FnMut(&Self) -> bool) -> bool {
        let limit = self.world.now() + bound;
        loop {
            if done(self) {
                return true;
            }
            if self.run_to_change(limit) == Stop::Time {
                return done(self);
            }
        }
    }

    /// Forces the results of a resource's two health checks, on every node.
    ///
    /// # Errors
    /// The backend has no way to do it.
    pub fn set_health(
        &mut self,
        resource: ResourceId,
        looks_alive: bool,
        is_alive: bool,
    ) -> Result<(), Unable> {
        let answers = Behaviour::Answers {
            looks_alive,
            is_alive,
        };
        self.set_behaviour(resource, answers, Scope::ALL)
    }

    /// Delays every entry point of a resource by `by`, on every node.
    ///
    /// # Errors
    /// The backend has no way to do it.
    pub fn set_slow(&mut self, resource: ResourceId, by: Duration) -> Result<(), Unable> {
        self.set_behaviour(resource, Behaviour::Slow(by), Scope::ALL)
    }

    /// Makes a resource's Online fail with this error code.
    ///
    /// # Errors
    /// The backend has no way to do it.
    pub fn set_refusing(&mut self, resource: ResourceId, code: u32) -> Result<(), Unable> {
        let online = Scope {
            node: None,
            entry: Some(base::EntryName::Online),
        };
        self.set_behaviour(resource, Behaviour::Refusing(code), online)
    }

    /// Removes the object that one health check of a resource tests, until the resource restarts.
    ///
    /// # Errors
    /// The backend has no way to do it.
    pub fn lose(&mut self, resource: ResourceId, what: Check) -> Result<(), Unable> {
        let id = faults::next_id(&mut self.world);
        faults::inject(&mut self.world, id, Fault::Lost(resource, what))
    }

    /// Sets a resource's behaviour, replacing the one that was set before.
    fn set_behaviour(
        &mut self,
        resource: ResourceId,
        behaviour: Behaviour,
        scope: Scope,
    ) -> Result<(), Unable> {
        if let Some(before) = self.health.remove(&resource) {
            faults::heal(&mut self.world, before);
        }
        let id = faults::next_id(&mut self.world);
        let fault = Fault::Resource(resource, behaviour, scope);
        faults::inject(&mut self.world, id, fault)?;
        self.health.insert(resource, id);
        Ok(())
    }

    /// Undoes every fault still in force.
    pub fn heal(&mut self) {
        for open in std::mem::take(&mut self.open) {
            faults::heal(&mut self.world, open.id);
        }
        let unnamed = std::mem::take(&mut self.health).into_values();
        let unnamed = unnamed.chain(std::mem::take(&mut self.own_disks).into_values());
        for id in unnamed {
            faults::heal(&mut self.world, id);
        }
    }

    /// Returns the reply to an administrator's request; `None` until it has come.
    #[must_use]
    pub fn answer(&self, request: RequestId) -> Option<&top::api::AdminReply> {
        self.world.asked(request)?.reply.as_ref()
    }

    fn heal_due(&mut self) {
        let now = self.world.now();
        let due = |open: &Open| open.heals_at.is_some_and(|at| at <= now);
        let (due, open) = std::mem::take(&mut self.open).into_iter().partition(due);
        self.open = open;
        for open in due {
            faults::heal(&mut self.world, open.id);
        }
    }
}
