//! Recognises looksalive's reservation keys, and removes and restores keys.

use crate::answer::{GOOD, Want};
use crate::command::{Command, distinct, keys_text};
use crate::host::{Host, Problem, Registrations};
use crate::initiator::{CLEAR, Out, PREEMPT, REGISTER, REGISTER_AND_IGNORE, RESERVE};
use crate::lun::Lun;

/// The prefix of our keys: `looksa` in ASCII.
const PREFIX: u64 = 0x6c6f_6f6b_7361_0000;
/// The keys of the roles in the SPC cases.
const SPC_KEYS: [u64; 5] = [
    0x0a0a_0a0a_0000_0001,
    0x0b0b_0b0b_0000_0002,
    0x0c0c_0c0c_0000_0003,
    0x0d0d_0d0d_0000_0004,
    0x0e0e_0e0e_0000_0005,
];
const CLEANER: u64 = own_key(0xffff);

/// Returns a key that later runs recognise as ours.
pub(crate) const fn own_key(number: u16) -> u64 {
    PREFIX | number as u64
}

/// Returns the distinct keys that were not left by a run of looksalive.
pub(super) fn foreign(keys: &[u64]) -> Vec<u64> {
    let is_ours = |key: u64| key & !0xffff == PREFIX || SPC_KEYS.contains(&key);
    let mut keys = distinct(keys);
    keys.retain(|key| !is_ours(*key));
    keys
}

/// The keys to remove.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Which {
    Ours,
    All,
}

impl Which {
    fn of(self, keys: &[u64]) -> Vec<u64> {
        let spared = match self {
            Self::Ours => foreign(keys),
            Self::All => Vec::new(),
        };
        let mut keys = distinct(keys);
        keys.retain(|key| !spared.contains(key));
        keys
    }
}

/// Removes keys, by whichever command works on this LUN. It does so through each host, because a
/// defective array may keep separate state for each.
pub(super) fn remove(lun: &mut Lun, which: Which) -> Result<(), Problem> {
    let mut is_empty = true;
    let outcome = lun.each_view(|host| evict(host, which).map(|it| is_empty &= it));
    match outcome {
        Ok(()) if is_empty => return Ok(()),
        Ok(()) | Err(Problem::Failed(_)) => {}
        Err(problem) => return Err(problem),
    }
    // Also unregister every session, which removes keys of ours that the array has garbled.
    let unregister = Out::new(REGISTER_AND_IGNORE, 0, 0);
    for session in &mut lun.extra {
        attempt(session, &unregister)?;
    }
    lun.each_port(|host| attempt(host, &unregister).map(drop))?;
    lun.each_view(|host| evict(host, which).map(drop))
}

/// Removes keys through one host, and returns whether no key at all is left.
fn evict(host: &mut Host, which: Which) -> Result<bool, Problem> {
    let rule = "keys must be removable";
    let register = Out::new(REGISTER_AND_IGNORE, 0, CLEANER);
    let unregister = Out::new(REGISTER_AND_IGNORE, 0, 0);
    let mut keys = host.keys(rule)?;
    // A defective array keeps a reservation whose holder has unregistered.
    let is_left_over = |(holder, _): (u64, u8)| !which.of(&[holder]).is_empty();
    let is_used = !keys.is_empty() || host.reservation(rule)?.is_some_and(is_left_over);
    if is_used && which.of(&keys) == distinct(&keys) {
        attempt(host, &register)?;
        attempt(host, &Out::new(CLEAR, CLEANER, 0))?;
        keys = host.keys(rule)?;
    }
    if !which.of(&keys).is_empty() {
        attempt(host, &register)?;
        for key in which.of(&keys).into_iter().filter(|key| *key != CLEANER) {
            attempt(host, &Out::new(PREEMPT, CLEANER, key).of_type(5))?;
        }
        attempt(host, &unregister)?;
        keys = host.keys(rule)?;
    }
    match which.of(&keys).as_slice() {
        [] => Ok(keys.is_empty()),
        left => {
            let actual = format!("{} left, also after CLEAR and PREEMPT", keys_text(left));
            Err(host.wrong(rule, &Command::reserve_out(&unregister), "no keys", actual))
        }
    }
}

/// Sends a command, and returns whether it succeeded.
fn attempt(host: &mut Host, out: &Out) -> Result<bool, Problem> {
    let reply = host.ask("", &Command::reserve_out(out), Want::Good)?;
    Ok(reply.status == GOOD)
}

/// Registrations that other software made through our own ports, such as a host's own key on a
/// block device. Unlike those of other hosts, these can be put back.
#[derive(Debug)]
pub(super) struct Borrowed {
    /// The index of the host, and its key.
    keys: Vec<(usize, u64)>,
    held: Option<(u64, u8)>,
}

impl Borrowed {
    /// Finds which of our hosts, if any, owns each foreign key. Each host tries to replace the key
    /// with itself, which changes nothing and succeeds only for the key's owner.
    pub(super) fn find(lun: &mut Lun, found: &Registrations) -> Result<Self, Problem> {
        let mut keys = Vec::new();
        for (index, host) in lun.hosts.iter_mut().enumerate() {
            for key in foreign(&found.keys).into_iter().filter(|key| *key != 0) {
                if attempt(host, &Out::new(REGISTER, key, key))? {
                    keys.push((index, key));
                    break;
                }
            }
        }
        let held = found.held;
        Ok(Self { keys, held })
    }

    pub(super) fn put_back(&self, lun: &mut Lun) -> Result<(), Problem> {
        let mut held = self.held;
        for (index, key) in self.keys.iter().copied() {
            let mut send = |out: Out| {
                let command = Command::reserve_out(&out);
                lun.hosts[index].expect("", &command, Want::Good)
            };
            send(Out::new(REGISTER_AND_IGNORE, 0, key))?;
            // A reservation for all registrants is reported with key zero.
            if let Some((_, kind)) = held.take_if(|(holder, _)| *holder == key || *holder == 0) {
                send(Out::new(RESERVE, key, 0).of_type(kind))?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bench::{NOBODY, ROLES};

    #[test]
    fn our_keys_are_not_foreign() {
        let mut keys: Vec<u64> = ROLES.iter().map(|role| role.key()).collect();
        keys.extend([NOBODY, crate::action::CHANGED, own_key(7)]);
        assert_eq!(foreign(&keys), [0_u64; 0]);
    }

    #[test]
    fn small_keys_that_people_choose_are_foreign() {
        for keys in [&[0x0e][..], &[0x100, 0x101], &[0x123], &[0]] {
            assert_eq!(foreign(keys), keys);
        }
        assert_eq!(foreign(&[own_key(1), 0x1234, 0x1234]), [0x1234]);
    }
}
