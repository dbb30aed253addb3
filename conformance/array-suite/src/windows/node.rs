//! The steps that tests are written in. Each asserts its reply, and names the rule behind it.

use crate::answer::Want;
use crate::command::{Command, KEYS_BYTES, distinct, keys_text, reservation_text};
use crate::host::{Host, Problem};
use crate::initiator::{CLEAR, Out, PREEMPT, REGISTER_AND_IGNORE, RELEASE, RESERVE};
use crate::safety::{Scratch, own_key};

pub(super) type Step = Result<(), Problem>;

/// Write exclusive, registrants only: the one type that Windows uses.
pub(super) const TYPE: u8 = 5;

/// The keys of the first and the second node of a pair.
pub(super) const A: u64 = own_key(0xa);
pub(super) const B: u64 = own_key(0xb);

pub(super) fn register(key: u64) -> Out {
    Out::new(REGISTER_AND_IGNORE, 0, key)
}

pub(super) fn reserve(key: u64) -> Out {
    Out::new(RESERVE, key, 0).of_type(TYPE)
}

pub(super) fn release(key: u64) -> Out {
    Out::new(RELEASE, key, 0).of_type(TYPE)
}

pub(super) fn preempt(key: u64, victim: u64) -> Out {
    Out::new(PREEMPT, key, victim).of_type(TYPE)
}

/// Runs steps with each node as the first of a pair, and the next node as the second.
pub(super) fn each_pair(
    hosts: &mut [Host],
    mut steps: impl FnMut(&mut Host, &mut Host) -> Step,
) -> Step {
    (0..hosts.len()).try_for_each(|first| {
        let (a, b) = pair(hosts, first);
        steps(a, b)
    })
}

/// Returns a node and the next one. There are at least two in tests that write.
pub(super) fn pair(hosts: &mut [Host], first: usize) -> (&mut Host, &mut Host) {
    let (before, rest) = hosts.split_at_mut(first);
    let (a, after) = rest.split_at_mut(1);
    let b = if after.is_empty() { before } else { after };
    (&mut a[0], &mut b[0])
}

impl Host {
    pub(super) fn out(&mut self, rule: &str, out: &Out, want: Want) -> Step {
        self.expect(rule, &Command::reserve_out(out), want)
            .map(drop)
    }

    pub(super) fn succeeds(&mut self, rule: &str, out: &Out) -> Step {
        self.out(rule, out, Want::Good)
    }

    pub(super) fn conflicts(&mut self, rule: &str, out: &Out) -> Step {
        self.out(rule, out, Want::Conflict)
    }

    pub(super) fn register(&mut self, key: u64) -> Step {
        self.succeeds("a node must be able to register", &register(key))
    }

    pub(super) fn unregister(&mut self) -> Step {
        self.succeeds("a node must be able to unregister", &register(0))
    }

    /// Registers, and reserves a free disk.
    pub(super) fn acquire(&mut self, key: u64) -> Step {
        self.register(key)?;
        let rule = "a registered node must be able to reserve a free disk";
        self.succeeds(rule, &reserve(key))
    }

    /// Preempts the owner, and becomes the owner.
    pub(super) fn take_over(&mut self, key: u64, owner: u64) -> Step {
        let rule = "a registered node must be able to take the disk over";
        self.succeeds(rule, &preempt(key, owner))?;
        self.sees_owner(rule, Some(key))
    }

    pub(super) fn clear(&mut self, key: u64) -> Step {
        let rule = "CLEAR must remove all keys and the reservation";
        self.succeeds(rule, &Out::new(CLEAR, key, 0))?;
        self.sees_keys(rule, &[])
    }

    pub(super) fn sees_owner(&mut self, rule: &str, key: Option<u64>) -> Step {
        let expected = key.map(|key| (key, TYPE));
        let actual = self.reservation(rule)?;
        if expected == actual {
            return Ok(());
        }
        let expected = reservation_text(expected);
        let actual = reservation_text(actual);
        Err(self.wrong(rule, &Command::read_reservation(), expected, actual))
    }

    /// Asserts the set of keys, ignoring duplicates: a key is listed once for each path.
    pub(super) fn sees_keys(&mut self, rule: &str, keys: &[u64]) -> Step {
        let expected = distinct(keys);
        let actual = distinct(&self.keys(rule)?);
        if expected == actual {
            return Ok(());
        }
        let command = Command::read_keys(KEYS_BYTES);
        Err(self.wrong(rule, &command, keys_text(&expected), keys_text(&actual)))
    }

    /// Writes new, unique contents to the scratch block (the one block that tests may write), and
    /// returns them.
    pub(super) fn writes(&mut self, rule: &str, scratch: &Scratch) -> Result<Vec<u8>, Problem> {
        let mark = scratch.mark();
        self.expect(rule, &scratch.write_command(&mark), Want::Good)?;
        Ok(mark)
    }

    pub(super) fn is_fenced(&mut self, rule: &str, scratch: &Scratch) -> Step {
        let write = scratch.write_command(&scratch.mark());
        self.expect(rule, &write, Want::Conflict).map(drop)
    }

    pub(super) fn reads(&mut self, rule: &str, scratch: &Scratch, mark: &[u8]) -> Step {
        if scratch.contents(self, rule)? == mark {
            return Ok(());
        }
        let expected = "the data of the last successful write";
        Err(self.wrong(rule, &scratch.read_command(), expected, "other data"))
    }
}
