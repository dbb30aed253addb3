//! Computes the expected outcome of each action, by the rules of PERSISTENT RESERVE OUT (SPC-4).
//!
//! Three initiators take part: the *holder* of the reservation, another *registrant*, and an
//! unregistered *outsider*.

use crate::action::{Action, CHANGED, Victim, holds, named_type};
use crate::answer::{
    INVALID_FIELD_IN_LIST, INVALID_RELEASE, REGISTRATIONS_PREEMPTED, RESERVATIONS_PREEMPTED,
    RESERVATIONS_RELEASED, Want,
};
use crate::bench::{Role, is_all};

/// A reservation state: each role's key (zero if unregistered), and the holder and type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Standing {
    pub keys: [u64; 3],
    pub held: Option<(Role, u8)>,
}

impl Standing {
    pub(super) const fn before(kind: Option<u8>) -> Self {
        Self {
            keys: [Role::Holder.key(), Role::Registrant.key(), 0],
            held: match kind {
                Some(kind) => Some((Role::Holder, kind)),
                None => None,
            },
        }
    }

    /// Returns the keys that READ KEYS must report.
    pub(super) fn registered(&self) -> Vec<u64> {
        self.keys.into_iter().filter(|key| *key != 0).collect()
    }

    /// Returns the key and type that READ RESERVATION must report.
    pub(super) fn reservation(&self) -> Option<(u64, u8)> {
        let (holder, kind) = self.held?;
        let key = self.keys[holder as usize];
        Some((if is_all(kind) { 0 } else { key }, kind))
    }
}

/// The expected outcome of an action.
#[derive(Debug, Clone)]
pub(super) struct Outcome {
    pub answer: Want,
    /// The increase of PRGENERATION; `None` if it is unspecified.
    pub counted: Option<u32>,
    /// The state afterwards; `None` where sources differ.
    pub standing: Option<Standing>,
    /// The unit attention that each role gets.
    pub told: [Option<u16>; 3],
}

/// Returns the expected outcome when a role performs an action under the reservation type `kind`.
pub(super) fn outcome(action: Action, role: Role, kind: Option<u8>) -> Outcome {
    let before = Standing::before(kind);
    let registered = before.keys[role as usize] != 0;
    match action {
        Action::Read(_) => nothing(Want::Good, before),
        Action::RegisterWithWrongKey => nothing(Want::Conflict, before),
        Action::Register | Action::RegisterAndIgnore => register(role, before),
        Action::Unregister | Action::UnregisterByIgnore if !registered => Outcome {
            counted: None,
            ..nothing(Want::Good, before)
        },
        _ if !registered => nothing(Want::Conflict, before),
        Action::Unregister | Action::UnregisterByIgnore => unregister(role, before),
        Action::ReserveSame | Action::ReserveOther => reserve(action, role, before),
        Action::Release | Action::ReleaseOtherType => release(action, role, before),
        Action::Clear => clear(role, before),
        Action::Preempt { victim, .. } => preempt(action, victim, role, before),
        Action::Move { unregister } => relocate(unregister, role, before),
    }
}

/// Returns an outcome with this response and no change.
const fn nothing(answer: Want, before: Standing) -> Outcome {
    Outcome {
        answer,
        counted: Some(0),
        standing: Some(before),
        told: [None; 3],
    }
}

/// Returns a successful outcome that increments PRGENERATION and leaves this state.
const fn done(after: Standing) -> Outcome {
    Outcome {
        answer: Want::Good,
        counted: Some(1),
        standing: Some(after),
        told: [None; 3],
    }
}

fn register(role: Role, mut standing: Standing) -> Outcome {
    standing.keys[role as usize] = CHANGED;
    done(standing)
}

fn unregister(role: Role, before: Standing) -> Outcome {
    let mut after = before;
    after.keys[role as usize] = 0;
    let mut told = [None; 3];
    match before.held {
        // The other registrant still holds an all-registrants reservation.
        Some((_, kind)) if is_all(kind) => {
            after.held = Some((other_registrant(role), kind));
        }
        Some((holder, kind)) if holder == role => {
            after.held = None;
            if matches!(kind, 5 | 6) {
                told[other_registrant(role) as usize] = Some(RESERVATIONS_RELEASED);
            }
        }
        _ => {}
    }
    Outcome {
        told,
        ..done(after)
    }
}

/// Returns the other one of the two registered roles.
const fn other_registrant(role: Role) -> Role {
    match role {
        Role::Holder => Role::Registrant,
        _ => Role::Holder,
    }
}

fn reserve(action: Action, role: Role, before: Standing) -> Outcome {
    let named = named_type(action, before.held.map(|(_, kind)| kind));
    match before.held {
        None => Outcome {
            counted: Some(0),
            ..done(Standing {
                held: Some((role, named)),
                ..before
            })
        },
        Some((_, kind)) if holds(role, kind) && kind == named => nothing(Want::Good, before),
        Some(_) => nothing(Want::Conflict, before),
    }
}

fn release(action: Action, role: Role, before: Standing) -> Outcome {
    let named = named_type(action, before.held.map(|(_, kind)| kind));
    match before.held {
        Some((_, kind)) if !holds(role, kind) => nothing(Want::Good, before),
        None => nothing(Want::Good, before),
        Some((_, kind)) if kind != named => nothing(Want::Illegal(INVALID_RELEASE), before),
        Some((_, kind)) => {
            let mut told = [None; 3];
            if !matches!(kind, 1 | 3) {
                told[other_registrant(role) as usize] = Some(RESERVATIONS_RELEASED);
            }
            let after = Standing {
                held: None,
                ..before
            };
            Outcome {
                told,
                counted: Some(0),
                ..done(after)
            }
        }
    }
}

fn clear(role: Role, _: Standing) -> Outcome {
    let mut told = [None; 3];
    told[other_registrant(role) as usize] = Some(RESERVATIONS_PREEMPTED);
    let after = Standing {
        keys: [0; 3],
        held: None,
    };
    Outcome {
        told,
        ..done(after)
    }
}

fn preempt(action: Action, victim: Victim, role: Role, before: Standing) -> Outcome {
    let named = named_type(action, before.held.map(|(_, kind)| kind));
    let other = other_registrant(role);
    match (victim, before.held) {
        (Victim::Unknown, _) => nothing(Want::Conflict, before),
        // Sources differ on the status of this refusal.
        (Victim::Zero, None) => nothing(Want::ConflictOrIllegal, before),
        (Victim::Zero, Some((_, kind))) if !is_all(kind) => {
            nothing(Want::Illegal(INVALID_FIELD_IN_LIST), before)
        }
        // All other registrations are removed, and the sender holds the new type.
        (Victim::Zero, Some(_)) => removed(other, Some((role, named)), before),
        (Victim::Role(whom), Some((holder, kind))) if whom == role => {
            let stays = holder == role && !is_all(kind);
            let after = Standing {
                held: Some((role, named)),
                ..before
            };
            let mut told = [None; 3];
            told[other as usize] = Some(RESERVATIONS_RELEASED);
            Outcome {
                told,
                standing: stays.then_some(after),
                ..done(after)
            }
        }
        // The sender preempts its own key without a reservation: sources differ on whether it
        // stays.
        (Victim::Role(whom), None) if whom == role => Outcome {
            standing: None,
            ..done(before)
        },
        (Victim::Role(whom), Some((holder, kind))) if whom == holder && !is_all(kind) => {
            removed(whom, Some((role, named)), before)
        }
        (Victim::Role(whom), Some((_, kind))) if is_all(kind) => {
            removed(whom, Some((role, kind)), before)
        }
        (Victim::Role(whom), held) => removed(whom, held, before),
    }
}

/// Returns the outcome in which `whom` is unregistered and the reservation becomes `held`.
fn removed(whom: Role, held: Option<(Role, u8)>, before: Standing) -> Outcome {
    let mut after = Standing { held, ..before };
    after.keys[whom as usize] = 0;
    let mut told = [None; 3];
    told[whom as usize] = Some(REGISTRATIONS_PREEMPTED);
    Outcome {
        told,
        ..done(after)
    }
}

/// Returns the outcome of a REGISTER AND MOVE to the outsider.
fn relocate(unregister: bool, role: Role, before: Standing) -> Outcome {
    match before.held {
        Some((holder, kind)) if holder == role && !is_all(kind) => {
            let mut after = before;
            after.keys[Role::Outsider as usize] = CHANGED;
            if unregister {
                after.keys[role as usize] = 0;
            }
            after.held = Some((Role::Outsider, kind));
            done(after)
        }
        None => nothing(Want::ConflictOrIllegal, before),
        Some(_) => nothing(Want::Conflict, before),
    }
}
