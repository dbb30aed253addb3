//! A lab with its world: faults and actions in the lab file's syntax, healing in time, and running
//! until something is true. What a scenario does step by step, and what a conformance case drives.

mod act;
mod administer;
mod ask;
mod create;
mod describe;
mod directory;
mod fault;
mod injection;
mod lookup;
mod operation;
mod products;
mod property;
mod random;
mod select;
mod sides;
mod tried;

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};
use std::time::Duration;

pub use ask::{Of, Told, page_text, text};
use base::{GroupId, NodeId, NodeSet, RequestId, ResourceId, Rng, Timestamp};
pub use describe::Inquiry;
use file::model::Lab;
pub use injection::Injection;
pub use random::{Drawing, Drawn};
pub use sides::Cut;
use top::restype::Check;
pub use tried::Tried;

use crate::backend::Stop;
use crate::backend::{Backend, Unable};
use crate::faults;
use crate::log::Log;
use crate::observation::{Observation, Observer};
use crate::settling::{Reaction, Settling};
use surroundings::Fault;
use surroundings::FaultId;
use surroundings::script::{Behaviour, Scope};

/// Random stream of a scenario's own draws (`any 2`, `minority`).
const STREAM: u64 = 0x300;

/// Why something that the lab file asks for could not be done now.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unfit {
    /// A selector picks nothing at the moment.
    #[error("`{0}` picks nothing at the moment")]
    PicksNothing(String),
    /// An expectation draws no nodes of its own.
    #[error("nothing before has drawn `{0}`, and an expectation draws no nodes of its own")]
    NotDrawn(String),
    /// A node would stand on two sides of one cut.
    #[error("{0} stands on two sides at the moment")]
    TwoSides(String),
    /// There is no live node that an administrator could ask.
    #[error("no running node of the cluster can be asked")]
    NobodyToAsk,
    /// A machine without power starts nothing.
    #[error("{0} has no power")]
    NoPower(String),
    /// An active member cannot be started again.
    #[error("the cluster service of {0} is up already")]
    UpAlready(String),
    /// Something that does not exist; the lab file's rules exclude it.
    #[error("there is no {0}")]
    Unknown(String),
    /// What is to be made names something that is not there.
    #[error("{0}")]
    Unplanned(String),
    /// The backend has no way to do it.
    #[error(transparent)]
    Unable(#[from] Unable),
}

/// What was so when the latest fault began.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Mark {
    /// The time of the lab.
    pub at: Timestamp,
    /// Place in the log.
    pub entry: usize,
    /// Who owned each group.
    pub owners: BTreeMap<GroupId, NodeId>,
    /// For each group that a step has moved since then, its owner before the latest move.
    pub moved_from: BTreeMap<GroupId, NodeId>,
}

/// A fault that is in force.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Open {
    id: FaultId,
    heals_at: Option<Timestamp>,
}

/// A lab with its backend.
///
/// Nearly everything is written for any backend, as `Session<dyn Backend>`, and so is compiled
/// once. A session that owns a particular backend dereferences to that.
#[derive(Clone, Debug)]
pub struct Session<W: ?Sized = dyn Backend> {
    lab: Lab,
    /// The lab file as typed faults and steps refer to it; read when the first one comes.
    context: OnceCell<Result<file::words::Context, String>>,
    rng: Rng,
    drawn: BTreeMap<select::Draw, NodeSet>,
    open: Vec<Open>,
    mark: Mark,
    /// Nothing has run since the mark was set.
    is_mark_current: bool,
    health: BTreeMap<ResourceId, FaultId>,
    own_disks: BTreeMap<NodeId, FaultId>,
    settling: Settling,
    tried: Vec<Tried>,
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

impl<W: Backend> Session<W> {
    /// A session on a backend that was built from the lab; `seed` decides what selectors draw.
    #[must_use]
    pub fn on(lab: Lab, world: W, seed: u64) -> Self {
        let mut session = Self {
            lab,
            context: OnceCell::new(),
            world,
            rng: Rng::new(seed, STREAM),
            drawn: BTreeMap::new(),
            open: Vec::new(),
            mark: Mark::default(),
            is_mark_current: false,
            health: BTreeMap::new(),
            own_disks: BTreeMap::new(),
            settling: Settling::default(),
            tried: Vec::new(),
        };
        session.impair_for_good();
        session
    }

    /// Ends the session, and returns its world.
    pub fn into_world(self) -> W {
        self.world
    }
}

impl<W: ?Sized> Session<W> {
    /// The lab.
    #[must_use]
    pub fn lab(&self) -> &Lab {
        &self.lab
    }

    /// The world.
    #[must_use]
    pub fn world(&self) -> &W {
        &self.world
    }

    /// The world, to be broken in ways that the lab file has no words for.
    pub fn world_mut(&mut self) -> &mut W {
        &mut self.world
    }
}

impl Session {
    /// What can be seen now.
    #[must_use]
    pub fn observe(&self) -> Observation {
        Observation::of(&self.world)
    }

    /// Looks at single objects, which is quicker than [`Self::observe`].
    #[must_use]
    pub fn observer(&self) -> Observer<'_> {
        Observer::of(&self.world)
    }

    /// What was so when the latest fault began.
    #[must_use]
    pub fn mark(&self) -> &Mark {
        &self.mark
    }

    /// Returns the cluster's reaction to the faults and actions so far; `None` once it has settled.
    pub(crate) fn reaction(&mut self) -> Option<Reaction> {
        self.settling.reaction(&self.world)
    }

    /// Returns a copy of this session on a copy of its backend.
    #[must_use]
    pub fn with_backend<W: Backend>(&self, world: W) -> Session<W> {
        Session {
            lab: self.lab.clone(),
            context: OnceCell::new(),
            rng: self.rng.clone(),
            drawn: self.drawn.clone(),
            open: self.open.clone(),
            mark: self.mark.clone(),
            is_mark_current: self.is_mark_current,
            health: self.health.clone(),
            own_disks: self.own_disks.clone(),
            settling: self.settling.clone(),
            tried: self.tried.clone(),
            world,
        }
    }

    /// Calls `play` with a copy of the lab; `None` if the backend cannot be copied.
    pub(crate) fn with_copy<T>(&mut self, play: impl FnOnce(&mut Self) -> T) -> Option<T> {
        // The log grows with the run, so the copy borrows it.
        let mut log = std::mem::replace(&mut self.world.state_mut().log, Log::new(true));
        let count = log.entries().len();
        let result = self.world.copy_session(self).map(|mut copy| {
            std::mem::swap(&mut log, &mut copy.world.state_mut().log);
            let result = play(&mut copy);
            std::mem::swap(&mut log, &mut copy.world.state_mut().log);
            result
        });
        log.truncate(count);
        self.world.state_mut().log = log;
        result
    }

    /// Runs until something changes that could be seen, at most to `limit`; faults heal in time.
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

    /// Runs until `done` holds, looking now and after every change; whether it did within `bound`.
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

    /// From now on a resource answers its two health checks like this, wherever it runs.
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

    /// From now on every entry point of a resource takes so much longer, wherever it runs.
    ///
    /// # Errors
    /// The backend has no way to do it.
    pub fn set_slow(&mut self, resource: ResourceId, by: Duration) -> Result<(), Unable> {
        self.set_behaviour(resource, Behaviour::Slow(by), Scope::ALL)
    }

    /// From now on a resource does not come online: its Online fails with this error.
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

    /// What one health check of a resource looks at is gone where it runs, until it is started
    /// again.
    ///
    /// # Errors
    /// The backend has no way to do it.
    pub fn lose(&mut self, resource: ResourceId, what: Check) -> Result<(), Unable> {
        let id = faults::next_id(&mut self.world);
        faults::inject(&mut self.world, id, Fault::Lost(resource, what))
    }

    /// In place of what it was told before.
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

    /// The answer to an administrator's request: none yet, done, or the reason of the refusal.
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

    /// Remembers what is so now, because a fault begins. Faults that begin together share a mark.
    fn set_mark(&mut self) {
        if std::mem::replace(&mut self.is_mark_current, true) {
            return self.mark.moved_from.clear();
        }
        let seen = self.observer();
        let groups = self.world.plan.model.groups.keys();
        let owners = groups.filter_map(|group| Some((*group, seen.group(*group).owner()?)));
        self.mark = Mark {
            at: self.world.now(),
            entry: self.world.log.entries().len(),
            owners: owners.collect(),
            moved_from: BTreeMap::new(),
        };
    }

    /// Remembers the owner of a group, because a step moves it.
    fn mark_move(&mut self, group: &str) {
        if let Ok(group) = self.group(group)
            && let Some(owner) = self.observer().group(group).owner()
        {
            self.mark.moved_from.insert(group, owner);
        }
    }
}
