//! A session is a lab with its backend. It executes faults and actions written in the lab file's
//! syntax, heals faults when they are due, and runs until a condition holds. Both scenarios and
//! conformance cases drive a session.
//!
//! [`Session`] only coordinates, in this file, `act` and `ask`. The other modules do not know it:
//!
//! | module | state |
//! | --- | --- |
//! | `parser` | the lab file |
//! | `select` | the run's random numbers, and what they have picked |
//! | `in_force` | the faults that have not healed |
//! | `mark` | the owners of the groups before the latest fault |
//! | `administer` | the nodes that were evicted or forced |
//! | `tried` | the operations that nobody waits for |
//!
//! The rest translate a step with the help of these, or follow a single step.

mod act;
mod administer;
mod ask;
mod create;
mod describe;
mod fault;
mod in_force;
mod injection;
pub(crate) mod lookup;
mod mark;
mod operation;
mod parser;
mod property;
mod random;
mod repeat;
mod replication;
mod select;
mod sides;
mod tried;
mod witness;

use std::ops::{Deref, DerefMut};
use std::time::Duration;

use base::{NodeId, NodeSet, ResourceId, Timestamp};
use lab_backend::backend::{Backend, Stop, Unable};
use lab_backend::faults;
use lab_backend::log::Log;
use lab_backend::observation::{Observation, Observer};
use lab_environment::Fault;
use lab_environment::net::Station;
use lab_environment::script::{Behaviour, Scope};
use lab_file::model::{self, Action, Expectation, Lab, PartitionShape, RandomFaults, Selector};
use lab_file::words::Context;
use top::api::Object;
use top::restype::Check;

use crate::settling::{Reaction, Rest, Settling};
use administer::Administrator;
use fault::Effect;
use in_force::FaultsInForce;
use mark::Marker;
use parser::LabFile;
use select::{Draws, Picker};
use tried::Attempts;

pub use crate::unfit::Unfit;
pub use ask::{PlainReply, page_text};
pub use describe::Inquiry;
pub use injection::Injection;
pub use lookup::Of;
pub use mark::Mark;
pub use operation::is_disruptive;
pub use random::{Drawing, DrawnFault};
pub use select::{Cut, groups_of};
pub(crate) use select::{Pick, picks_group};
pub use tried::TriedOperation;

/// A lab with its backend.
///
/// Nearly all methods are written for `Session<dyn Backend>`, and so are compiled once for all
/// backends. A session that owns a particular backend dereferences to that type.
#[derive(Clone, Debug)]
pub struct Session<W: ?Sized = dyn Backend> {
    file: LabFile,
    draws: Draws,
    faults: FaultsInForce,
    marker: Marker,
    administrator: Administrator,
    attempts: Attempts,
    settling: Settling,
    hooks: Hooks,
    world: W,
}

/// A session whose backend can go to another thread.
pub type SessionCopy = Box<Session<dyn Backend + Send>>;

/// A backend that a session can own. The functions are given that session.
pub trait SessionHooks: Backend {
    /// Returns a copy of the session; `None` if the backend cannot be copied.
    fn copy(_session: &Session) -> Option<SessionCopy> {
        None
    }

    /// Answers the administration requests that a scenario's shell commands have sent. Returns the
    /// time at which it must be called again even if nothing changes.
    fn serve(_session: &mut Session) -> Option<Timestamp> {
        None
    }
}

/// The hooks of a backend whose type is no longer known.
#[derive(Clone, Copy, Debug)]
struct Hooks {
    copy: fn(&Session) -> Option<SessionCopy>,
    serve: fn(&mut Session) -> Option<Timestamp>,
}

impl Hooks {
    fn of<W: SessionHooks>() -> Self {
        Self {
            copy: W::copy,
            serve: W::serve,
        }
    }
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
            file: LabFile::new(lab),
            draws: Draws::new(seed),
            faults: FaultsInForce::default(),
            marker: Marker::default(),
            administrator: Administrator::default(),
            attempts: Attempts::default(),
            settling: Settling::default(),
            hooks: Hooks::of::<W>(),
            world,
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
        &self.file.lab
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
        self.marker.mark()
    }

    /// Returns the cluster's pending reaction to the faults and actions so far; `None` once the
    /// cluster has finished reacting.
    pub(crate) fn reaction(&mut self) -> Option<Reaction> {
        self.settling.reaction(&self.world)
    }

    /// Returns when to ask again whether the cluster has reached `rest`; `None` if it has.
    pub fn unsettled_until(&mut self, rest: Rest) -> Option<Timestamp> {
        let heals_at = self.faults.healing_times().max();
        heals_at
            .filter(|_| rest == Rest::Final)
            .or_else(|| self.settling.until(rest, &self.world))
    }

    /// Records the owners that `changed` and `unchanged` compare with until the first fault.
    pub fn mark_start(&mut self) {
        self.marker.note_start(&mut self.world);
    }

    /// Returns the nodes whose cluster service was asked to stop and has not started since.
    pub fn stopped_nodes(&mut self) -> NodeSet {
        self.settling.stopped(&self.world)
    }

    /// Returns the nodes that an administrator has started with ForceQuorum.
    pub fn forced_nodes(&self) -> NodeSet {
        self.administrator.forced
    }

    /// Returns the attempted operations that the cluster has not finished.
    #[must_use]
    pub fn tried(&self) -> &[TriedOperation] {
        &self.attempts.open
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
            file: LabFile::new(self.lab().clone()),
            draws: self.draws.clone(),
            faults: self.faults.clone(),
            marker: self.marker.clone(),
            administrator: self.administrator,
            attempts: self.attempts.clone(),
            settling: self.settling.clone(),
            hooks: Hooks::of::<W>(),
            world,
        }
    }

    /// Returns a copy of the session; `None` if its backend cannot be copied.
    #[must_use]
    pub fn copy(&self) -> Option<SessionCopy> {
        (self.hooks.copy)(self)
    }

    /// Does [`SessionHooks::serve`].
    pub fn serve_requests(&mut self) -> Option<Timestamp> {
        (self.hooks.serve)(self)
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
        self.marker.note_removed_entries(removed);
    }

    /// Runs until an observable change, at most to `limit`, and heals faults when they are due.
    pub fn run_to_change(&mut self, limit: Timestamp) -> Stop {
        self.marker.note_time_passes();
        let due = self
            .faults
            .healing_times()
            .chain(self.attempts.deadline(&self.world))
            .min();
        let until = due.map_or(limit, |at| at.min(limit));
        if self.world.run_to_change(until) == Stop::Time {
            if due.is_none_or(|at| at > limit) {
                return Stop::Time;
            }
            self.faults.heal_due(&mut self.world);
        }
        self.attempts.poll(&mut self.world);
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
}

/// Faults.
impl Session {
    /// Injects a fault. It heals automatically if the file gives it a duration.
    ///
    /// # Errors
    /// It selects no target at the moment, or the backend cannot inject it; then nothing is broken.
    pub fn fault(&mut self, fault: &model::Fault) -> Result<(), Unfit> {
        self.inject(fault).map(drop)
    }

    /// Injects a fault like [`Self::fault`], and checks whether it has hit its targets.
    ///
    /// # Errors
    /// As [`Self::fault`].
    pub fn inject(&mut self, fault: &model::Fault) -> Result<Injection, Unfit> {
        self.settling.before_disturbance(&self.world);
        self.marker.note_fault(&mut self.world);
        let effects =
            fault::translate(&mut self.picker(), &fault.kind, fault.heal_after.is_some())?;
        let mut injection = Injection::before(&fault.kind, &effects, &self.world);
        let is_repair = effects.iter().any(Effect::is_repair);
        self.faults
            .inject(&mut self.world, effects, fault.heal_after)?;
        if is_repair {
            self.settling.note_repair(&self.world);
        }
        injection.check(&self.world);
        Ok(injection)
    }

    /// Undoes every fault still in force.
    pub fn heal(&mut self) {
        self.faults.heal_all(&mut self.world);
    }

    /// Begins a `random` step.
    pub fn begin_drawing(&mut self, random: &RandomFaults) -> Drawing {
        Drawing::begin(random, self.world.now(), &mut self.draws.rng)
    }

    /// Draws the next fault, which begins now; `None` if nothing can be broken at the moment.
    pub fn draw_fault(
        &mut self,
        random: &RandomFaults,
        drawing: &mut Drawing,
    ) -> Option<DrawnFault> {
        drawing.draw(random, &self.file, &self.world, &mut self.draws.rng)
    }

    /// Makes a node's local disk fail all writes, or work again.
    ///
    /// # Errors
    /// There is no such node, or the backend has no way to do it.
    pub fn set_own_disk(&mut self, node: &str, fails: bool) -> Result<(), Unfit> {
        let node = self.node(node)?;
        Ok(self.faults.set_own_disk(&mut self.world, node, fails)?)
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
        self.faults
            .set_behaviour(&mut self.world, resource, answers, Scope::ALL)
    }

    /// Delays every entry point of a resource by `by`, on every node.
    ///
    /// # Errors
    /// The backend has no way to do it.
    pub fn set_slow(&mut self, resource: ResourceId, by: Duration) -> Result<(), Unable> {
        self.faults
            .set_behaviour(&mut self.world, resource, Behaviour::Slow(by), Scope::ALL)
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
        self.faults
            .set_behaviour(&mut self.world, resource, Behaviour::Refusing(code), online)
    }

    /// Removes the object that one health check of a resource tests, until the resource restarts.
    ///
    /// # Errors
    /// The backend has no way to do it.
    pub fn lose(&mut self, resource: ResourceId, what: Check) -> Result<(), Unable> {
        let id = faults::next_id(&mut self.world);
        faults::inject(&mut self.world, id, Fault::Lost(resource, what))
    }

    fn apply_permanent_impairments(&mut self) {
        for kind in fault::permanent_impairments(self.lab()) {
            let id = faults::next_id(&mut self.world);
            // This cannot fail, because the file's names have been validated.
            for effect in fault::translate(&mut self.picker(), &kind, true).unwrap_or_default() {
                let _applied = self.faults.apply(&mut self.world, id, effect);
            }
        }
    }
}

/// Names, selectors and steps that are given as text.
impl Session {
    /// Parses a step with `do`, which may name any object that the cluster currently has.
    ///
    /// # Errors
    /// The text is invalid; the message is ready to print.
    pub fn parse_action(&self, text: &str) -> Result<Action, String> {
        self.file.parse(&self.world.plan, text, Context::action)
    }

    /// Parses a fault, which may name any object that the cluster currently has.
    ///
    /// # Errors
    /// The text is invalid; the message is ready to print.
    pub fn parse_fault(&self, text: &str) -> Result<model::Fault, String> {
        self.file.parse(&self.world.plan, text, Context::fault)
    }

    /// Parses an expectation or a list of them, which may name any current object of the cluster.
    ///
    /// # Errors
    /// The text is invalid; the message is ready to print.
    pub fn parse_expectations(&self, text: &str) -> Result<Vec<Expectation>, String> {
        self.file
            .parse(&self.world.plan, text, Context::expectations)
    }

    /// Finds a node by its name.
    ///
    /// # Errors
    /// There is none.
    pub fn node(&self, name: &str) -> Result<NodeId, Unfit> {
        lookup::node(&self.world.plan, name)
    }

    /// Resolves `GROUP/RESOURCE`, or a name that only one group has, to a resource.
    ///
    /// # Errors
    /// There is no such resource, or more than one.
    pub fn resource_at(&self, path: &str) -> Result<ResourceId, Unfit> {
        lookup::resource_at(&self.world.plan, path)
    }

    /// Resolves names to the object that requests refer to.
    ///
    /// # Errors
    /// There is no such object.
    pub fn object(&self, of: &Of) -> Result<Object, Unfit> {
        lookup::object(&self.world.plan, of)
    }

    /// Returns the members that a selector picks now, in the order of their numbers.
    ///
    /// # Errors
    /// The selector picks no member.
    pub fn nodes(&mut self, selector: &Selector) -> Result<Vec<NodeId>, Unfit> {
        self.picker().nodes(selector, Pick::Anew)
    }

    /// Like [`Self::nodes`], but a random selector repeats its latest draw.
    pub(crate) fn expected_nodes(&mut self, selector: &Selector) -> Result<Vec<NodeId>, Unfit> {
        self.picker().nodes(selector, Pick::Before)
    }

    /// Returns the machines of each side of a partition.
    ///
    /// # Errors
    /// A side picks nothing at the moment, or a node would be on two sides.
    pub fn sides(&mut self, selectors: &[Selector]) -> Result<Vec<Vec<Station>>, Unfit> {
        sides::pick(&mut self.picker(), selectors)
    }

    /// Returns the cuts of a random partition of this shape.
    pub fn shaped(&mut self, shape: PartitionShape) -> Result<Vec<Cut>, Unfit> {
        sides::shaped(&mut self.picker(), shape)
    }

    /// Returns the faults that repeat the one that was injected last, without random selectors.
    #[must_use]
    pub fn as_injected(&self, fault: &model::Fault) -> Vec<model::Fault> {
        repeat::as_injected(&self.draws, &self.world.plan.names, fault)
    }

    /// Replaces the random selectors of an action by their latest draws.
    pub fn name_drawn_nodes(&self, action: &mut Action) {
        repeat::name_drawn_nodes(&self.draws, &self.world.plan.names, action);
    }

    pub(crate) fn picker(&mut self) -> Picker<'_> {
        Picker {
            draws: &mut self.draws,
            file: &self.file,
            world: &self.world,
            before_faults: self.marker.current(),
        }
    }
}
