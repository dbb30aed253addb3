//! The test bench of one case: a unit, initiators in their roles, and the assertions that cases
//! use.

use libiscsi::{Answer, Library};

use crate::Array;
use crate::answer::{self, GOOD, Want, is_unknown};
use crate::command::action_name;
use crate::initiator::{
    ALL, CLEAR, Initiator, Out, READ_KEYS, READ_RESERVATION, REGISTER, REGISTER_AND_IGNORE, RESERVE,
};
use crate::safety::{self, Scratch};
use conformance::Stop;

/// The six types of a persistent reservation.
pub(super) const TYPES: [u8; 6] = [1, 3, 5, 6, 7, 8];

/// Returns the name of a reservation type.
pub(super) fn type_text(kind: u8) -> &'static str {
    match kind {
        1 => "write exclusive",
        3 => "exclusive access",
        5 => "write exclusive, registrants only",
        6 => "exclusive access, registrants only",
        7 => "write exclusive, all registrants",
        8 => "exclusive access, all registrants",
        _ => "no type",
    }
}

/// Returns whether every registrant holds reservations of this type.
pub(super) const fn is_all(kind: u8) -> bool {
    matches!(kind, 7 | 8)
}

/// Returns whether this type gives registrants the holder's access.
pub(super) const fn is_for_registrants(kind: u8) -> bool {
    matches!(kind, 5..=8)
}

/// Returns whether this type lets all initiators read.
pub(super) const fn is_write_exclusive(kind: u8) -> bool {
    matches!(kind, 1 | 5 | 7)
}

/// The role of an initiator. Arrays indexed by role use this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    /// Registered, and holds the reservation if there is one.
    Holder,
    /// Registered.
    Registrant,
    /// Not registered.
    Outsider,
}

pub(super) const ROLES: [Role; 3] = [Role::Holder, Role::Registrant, Role::Outsider];

impl Role {
    pub(super) const fn word(self) -> &'static str {
        match self {
            Self::Holder => "holder",
            Self::Registrant => "registrant",
            Self::Outsider => "outsider",
        }
    }

    /// Returns the key that the role registers, if it registers.
    pub(super) const fn key(self) -> u64 {
        match self {
            Self::Holder => 0x0a0a_0a0a_0000_0001,
            Self::Registrant => 0x0b0b_0b0b_0000_0002,
            Self::Outsider => 0x0c0c_0c0c_0000_0003,
        }
    }
}

/// A key that nobody registers.
pub(super) const NOBODY: u64 = 0x0d0d_0d0d_0000_0004;

/// The registrations and the reservation, as read by the observer, the initiator that has no role.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct State {
    pub generation: u32,
    /// The registered keys, in ascending order.
    pub keys: Vec<u64>,
    /// The key and type of the reservation.
    pub held: Option<(u64, u8)>,
}

/// The index of the initiator that only watches; the roles come before it.
const OBSERVER: usize = 3;

/// One run of one case.
pub(super) struct Bench<'a> {
    library: &'a Library,
    array: &'a Array,
    observer: Initiator,
    actors: Vec<Initiator>,
    assertions: u32,
}

fn unable(error: &libiscsi::Error) -> Stop {
    Stop::Inconclusive(error.to_string())
}

impl<'a> Bench<'a> {
    /// Logs in four initiators, and consumes their initial unit attentions.
    pub(super) fn open(library: &'a Library, array: &'a Array) -> Result<Self, Stop> {
        let open = |index: usize| {
            let mut one = Initiator::open(library, array, index, 1).map_err(|it| unable(&it))?;
            one.attentions()?;
            Ok::<_, Stop>(one)
        };
        let actors: Result<Vec<_>, _> = ROLES.iter().map(|role| open(*role as usize)).collect();
        Ok(Self {
            library,
            array,
            observer: open(OBSERVER)?,
            actors: actors?,
            assertions: 0,
        })
    }

    /// Returns the bench for reuse by another case, unless this case may have changed the
    /// initiators' sessions.
    pub(super) fn reused(mut self) -> Option<Self> {
        self.assertions = 0;
        let is_ready = |it: &mut Initiator| it.is_reusable && it.attentions().is_ok();
        (self.actors.iter_mut().all(is_ready) && is_ready(&mut self.observer)).then_some(self)
    }

    pub(super) fn assertions(&self) -> u32 {
        self.assertions
    }

    /// Returns whether each role and the observer has its own initiator name.
    pub(super) fn has_distinct_names(&self) -> bool {
        self.array.accounts.count() > OBSERVER
    }

    /// Returns new, unique contents for the scratch block, the one block that cases write to.
    pub(super) fn mark(&self) -> Vec<u8> {
        let scratch = self.array.scratch.as_ref();
        scratch.map(Scratch::mark).unwrap_or_default()
    }

    /// Opens one more session of the observer's initiator.
    pub(super) fn another(&self, qualifier: u16) -> Result<Initiator, Stop> {
        let one = Initiator::open(self.library, self.array, OBSERVER, qualifier);
        let mut one = one.map_err(|it| unable(&it))?;
        one.attentions()?;
        Ok(one)
    }

    pub(super) fn actor(&mut self, role: Role) -> &mut Initiator {
        &mut self.actors[role as usize]
    }

    pub(super) fn observer(&mut self) -> &mut Initiator {
        &mut self.observer
    }

    /// Removes every registration that earlier cases left behind.
    pub(super) fn clean(&mut self) -> Result<(), Stop> {
        let answer = self.observer.reserve_in(READ_KEYS, ALL)?;
        if is_unknown(&answer) {
            let why = "the unit has no persistent reservations";
            return Err(Stop::NotApplicable(why.to_owned()));
        }
        let keys = self.state()?.keys;
        if keys.is_empty() {
            return Ok(());
        }
        if let Some(why) = safety::newcomer(&keys).filter(|_| !self.array.may_clear_foreign_keys) {
            return Err(Stop::Inconclusive(why));
        }
        let key = NOBODY;
        let register = Out::new(REGISTER_AND_IGNORE, 0, key);
        self.prepare("register to clean up", |it| {
            it.observer.reserve_out(&register)
        })?;
        let clear = Out::new(CLEAR, key, 0);
        self.prepare("clear what is there", |it| it.observer.reserve_out(&clear))?;
        for actor in &mut self.actors {
            actor.attentions()?;
        }
        self.observer.attentions()?;
        match self.state()?.keys.as_slice() {
            [] => Ok(()),
            left => Err(Stop::Inconclusive(format!(
                "CLEAR left the keys {}",
                keys_text(left)
            ))),
        }
    }

    /// Runs a set-up step. The case is inconclusive if it fails.
    pub(super) fn prepare(
        &mut self,
        what: &str,
        step: impl FnOnce(&mut Self) -> Result<Answer, Stop>,
    ) -> Result<(), Stop> {
        let answer = step(self)?;
        if answer.status == GOOD {
            return Ok(());
        }
        let words = answer::explained(&answer);
        Err(Stop::Inconclusive(format!("could not {what}: {words}")))
    }

    /// Registers a role's key.
    pub(super) fn register(&mut self, role: Role) -> Result<(), Stop> {
        let out = Out::new(REGISTER, 0, role.key());
        let what = format!("register the {}", role.word());
        self.prepare(&what, |it| it.actor(role).reserve_out(&out))
    }

    /// Registers the holder and the registrant, and has the holder reserve `kind` if it is given.
    pub(super) fn arrange(&mut self, kind: Option<u8>) -> Result<(), Stop> {
        self.register(Role::Holder)?;
        self.register(Role::Registrant)?;
        let Some(kind) = kind else { return Ok(()) };
        let out = Out::new(RESERVE, Role::Holder.key(), 0).of_type(kind);
        self.prepare("reserve", |it| it.actor(Role::Holder).reserve_out(&out))
    }

    /// Reads the registrations and the reservation through the observer.
    pub(super) fn state(&mut self) -> Result<State, Stop> {
        let keys = self.observer.reserve_in(READ_KEYS, ALL)?;
        let held = self.observer.reserve_in(READ_RESERVATION, ALL)?;
        match (Self::keys(&keys.data), Self::reservation(&held.data)) {
            (Some((generation, mut keys)), Some(held)) => {
                keys.sort_unstable();
                Ok(State {
                    generation,
                    keys,
                    held,
                })
            }
            _ => Err(Stop::Failed(format!(
                "READ KEYS and READ RESERVATION are answered with {} and {}, or with data that \
                 cannot be read",
                answer::explained(&keys),
                answer::explained(&held)
            ))),
        }
    }

    /// Parses the PRGENERATION and the keys from READ KEYS data.
    pub(super) fn keys(data: &[u8]) -> Option<(u32, Vec<u64>)> {
        let generation = u32::from_be_bytes(data.get(..4)?.try_into().ok()?);
        let length = u32::from_be_bytes(data.get(4..8)?.try_into().ok()?);
        let length = usize::try_from(length).ok()?;
        let list = data.get(8..8_usize.checked_add(length)?)?;
        let keys = list.chunks_exact(8).map(|key| {
            let key: [u8; 8] = key.try_into().unwrap_or_default();
            u64::from_be_bytes(key)
        });
        Some((generation, keys.collect()))
    }

    /// Parses the key and type from READ RESERVATION data. The outer `None` means malformed data.
    pub(super) fn reservation(data: &[u8]) -> Option<Option<(u64, u8)>> {
        match u32::from_be_bytes(data.get(4..8)?.try_into().ok()?) {
            0 => Some(None),
            16 => {
                let key = u64::from_be_bytes(data.get(8..16)?.try_into().ok()?);
                Some(Some((key, data.get(21)? & 0x0f)))
            }
            _ => None,
        }
    }

    /// Asserts a condition; `failure` is the message if it does not hold.
    pub(super) fn check(&mut self, failure: &str, holds: bool) -> Result<(), Stop> {
        self.assertions += 1;
        if holds {
            Ok(())
        } else {
            Err(Stop::Failed(failure.to_owned()))
        }
    }

    /// Asserts that a response is the expected one.
    pub(super) fn expect(&mut self, what: &str, answer: &Answer, want: Want) -> Result<(), Stop> {
        let words = answer::explained(answer);
        self.check(
            &format!("{what}: {words} instead of {want}"),
            want.takes(answer),
        )
    }

    /// Sends a PERSISTENT RESERVE OUT as a role, and asserts the response.
    pub(super) fn out(&mut self, role: Role, out: &Out, want: Want) -> Result<(), Stop> {
        let answer = self.actor(role).reserve_out(out)?;
        let what = format!("{} of the {}", action_name(out.action), role.word());
        self.expect(&what, &answer, want)
    }

    /// Asserts the unit attentions that wait for a role.
    pub(super) fn assert_attentions(&mut self, role: Role, wanted: &[u16]) -> Result<(), Stop> {
        let heard = self.actor(role).attentions()?;
        let list = |codes: &[u16]| match codes {
            [] => "no unit attention".to_owned(),
            codes => codes
                .iter()
                .map(|it| format!("unit attention {}", answer::attention(*it)))
                .collect::<Vec<_>>()
                .join(", "),
        };
        let word = role.word();
        let heard_text = list(&heard);
        let wanted_text = list(wanted);
        self.check(
            &format!("the {word} gets {heard_text} instead of {wanted_text}"),
            heard == wanted,
        )
    }

    /// Asserts registrations and reservation.
    pub(super) fn assert_state(
        &mut self,
        keys: &[u64],
        held: Option<(u64, u8)>,
    ) -> Result<(), Stop> {
        let state = self.state()?;
        let mut keys = keys.to_vec();
        keys.sort_unstable();
        let told = keys_text(&state.keys);
        self.check(
            &format!("the keys are {told} instead of {}", keys_text(&keys)),
            state.keys == keys,
        )?;
        let told = held_text(state.held);
        let wanted = held_text(held);
        self.check(
            &format!("the reservation is {told} instead of {wanted}"),
            state.held == held,
        )
    }
}

fn keys_text(keys: &[u64]) -> String {
    match keys {
        [] => "none".to_owned(),
        keys => keys
            .iter()
            .map(|key| format!("{key:x}"))
            .collect::<Vec<_>>()
            .join(" "),
    }
}

fn held_text(held: Option<(u64, u8)>) -> String {
    match held {
        None => "none".to_owned(),
        Some((key, kind)) => format!("type {kind} with key {key:x}"),
    }
}
