//! The two reservation tests: the one for cluster disks, and the one for storage pools.

use super::node::{A, B, Step, each_pair, pair, preempt, release, reserve};
use super::{Disk, Outcome, Remark};
use crate::answer::Want;
use crate::command::{Command, number};
use crate::host::Host;
use crate::identity::Capacity;
use crate::initiator::{Out, REGISTER};
use crate::safety::{Scratch, own_key};

/// Tests the reservation commands that cluster disks need. Each node in turn owns the disk, and
/// loses it to the next.
pub(super) fn ownership(disk: &mut Disk<'_>) -> Outcome {
    let scratch = &disk.scratch;
    each_pair(&mut disk.lun.hosts, |a, b| {
        own(a, b, scratch)?;
        as_stranger(b, scratch)?;
        as_registrant(b, scratch)?;
        take_over_and_leave(a, b, scratch)
    })?;
    let (a, b) = pair(&mut disk.lun.hosts, 0);
    a.acquire(A)?;
    b.register(B)?;
    b.clear(B)?;
    a.sees_owner("CLEAR must remove all keys and the reservation", None)?;
    a.acquire(A)?;
    a.unregister()?;
    b.sees_owner("unregistering the owner must free the disk", None)?;
    Ok(Remark::None)
}

fn own(a: &mut Host, b: &mut Host, scratch: &Scratch) -> Step {
    a.acquire(A)?;
    let rule = "every node must see the owner's key and reservation";
    a.sees_owner(rule, Some(A))?;
    b.sees_owner(rule, Some(A))?;
    b.sees_keys(rule, &[A])?;
    a.succeeds("the owner must be able to reserve again", &reserve(A))?;
    a.writes("the owner must be able to write", scratch)
        .map(drop)
}

/// Checks that an unregistered node can identify, size and read an owned disk, but not write or
/// take it.
fn as_stranger(b: &mut Host, scratch: &Scratch) -> Step {
    let rule = "a node that is not registered must be able to identify and size the disk";
    b.expect(rule, &Command::inquiry(), Want::Good)?;
    Capacity::read_for(rule, b)?;
    scratch.contents(b, "a node that is not registered must be able to read")?;
    b.is_fenced("a node that is not registered must not write", scratch)?;
    let rule = "a node that is not registered must not take or free the disk";
    b.out(rule, &preempt(B, A), Want::Failure)?;
    // Windows sends this RELEASE and ignores the reply, so any reply is accepted; Linux's LIO
    // target answers NOT READY.
    b.ask(rule, &Command::reserve_out(&release(B)), Want::Failure)?;
    b.sees_owner(rule, Some(A))
}

fn as_registrant(b: &mut Host, scratch: &Scratch) -> Step {
    b.register(B)?;
    b.sees_keys("each node must have a registration of its own", &[A, B])?;
    b.conflicts("a second node must not reserve the disk", &reserve(B))?;
    b.writes("a registered node must be able to write", scratch)?;
    let rule = "RELEASE by a node that is not the owner must change nothing";
    b.succeeds(rule, &release(B))?;
    b.sees_owner(rule, Some(A))
}

fn take_over_and_leave(a: &mut Host, b: &mut Host, scratch: &Scratch) -> Step {
    b.take_over(B, A)?;
    a.sees_keys("PREEMPT must remove the old owner's key", &[B])?;
    a.is_fenced("a preempted node must not write", scratch)?;
    let rule = "RELEASE by the owner must free the disk";
    b.succeeds(rule, &release(B))?;
    a.sees_owner(rule, None)?;
    b.unregister()?;
    a.unregister()?;
    a.sees_keys("unregistering must remove the key", &[])
}

/// The number of keys in the long list: more than the 8 that fit into Windows' first buffer for
/// READ KEYS.
const MANY_KEYS: u16 = 12;

/// Tests what storage pools need: changing keys with REGISTER, and reading long lists of keys.
pub(super) fn pool(disk: &mut Disk<'_>) -> Outcome {
    let (a, b) = pair(&mut disk.lun.hosts, 0);
    change_keys(a, b)?;
    let mut keys = Vec::new();
    for (number, host) in (0x100..).zip(&mut disk.lun.hosts) {
        host.register(own_key(number))?;
        keys.push(own_key(number));
    }
    let hosts = disk.lun.hosts.len();
    for number in (0..MANY_KEYS).skip(hosts) {
        let host = &mut disk.lun.hosts[usize::from(number) % hosts];
        let Ok(Some(session)) = host.extra_session(number) else {
            break;
        };
        disk.lun.extra.push_mut(session).register(own_key(number))?;
        keys.push(own_key(number));
    }
    let first = &mut disk.lun.hosts[0];
    first.sees_keys("READ KEYS must list every key", &keys)?;
    short_buffers(first)?;
    first.clear(keys[0])?;
    disk.lun.extra.clear();
    Ok(Remark::Note(match keys.len() {
        count @ ..=8 => format!("{count} keys; more than 8 were not tested"),
        count => format!("{count} keys"),
    }))
}

fn change_keys(a: &mut Host, b: &mut Host) -> Step {
    let change = |old, new| Out::new(REGISTER, old, new);
    let [new_a, new_b, wrong] = [0xaa, 0xbb, 0xcc].map(own_key);
    a.succeeds("REGISTER must register a new node", &change(0, A))?;
    a.succeeds("a registered node must be able to reserve", &reserve(A))?;
    b.succeeds("REGISTER must register a new node", &change(0, B))?;
    let rule = "REGISTER must change a node's key, and leave the reservation with its owner";
    a.succeeds(rule, &change(A, new_a))?;
    b.succeeds(rule, &change(B, new_b))?;
    a.succeeds(rule, &change(new_a, new_a))?;
    b.sees_owner(rule, Some(new_a))?;
    b.sees_keys(rule, &[new_a, new_b])?;
    let rule = "REGISTER with a wrong key must change nothing";
    a.conflicts(rule, &change(wrong, A))?;
    b.conflicts(rule, &change(wrong, B))?;
    a.sees_keys(rule, &[new_a, new_b])?;
    let rule = "REGISTER with a new key of zero must unregister, and free the owner's disk";
    b.succeeds(rule, &change(new_b, 0))?;
    a.succeeds(rule, &change(new_a, 0))?;
    b.sees_keys(rule, &[])?;
    b.sees_owner(rule, None)
}

/// Checks READ KEYS with short buffers: Windows sizes its buffer from the length field.
fn short_buffers(host: &mut Host) -> Step {
    let rule = "READ KEYS must report the length of the whole list, also into a small buffer";
    let whole = host.keys(rule)?.len() * 8;
    for allocation in [72, 16] {
        let command = Command::read_keys(allocation);
        let data = host.expect(rule, &command, Want::Good)?;
        let length = number(&data, 4, 4).unwrap_or_default();
        let due = usize::from(allocation).min(8 + whole);
        if length != whole as u64 || data.len() < due {
            let expected = format!("{due} bytes, ADDITIONAL LENGTH {whole}");
            let actual = format!("{} bytes, ADDITIONAL LENGTH {length}", data.len());
            return Err(host.wrong(rule, &command, expected, actual));
        }
    }
    Ok(())
}
