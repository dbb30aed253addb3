//! Tests that all paths and sessions of a node are registered and fenced together.

use super::node::{A, B, Step, each_pair, pair};
use super::{Disk, Outcome, Remark};
use crate::host::Host;
use crate::safety::Scratch;

pub(super) fn paths_and_sessions(disk: &mut Disk<'_>) -> Outcome {
    let lun = &mut *disk.lun;
    let scratch = &disk.scratch;
    each_pair(&mut lun.hosts, |a, b| match a.paths.is_empty() {
        true => Ok(()),
        false => every_path(a, b, scratch),
    })?;
    let paths = lun.hosts.iter().map(|host| host.paths.len()).max();
    let paths = paths.filter(|count| *count > 0);
    let (a, b) = pair(&mut lun.hosts, 0);
    let session = match a.extra_session(1) {
        Ok(session) => session,
        Err(why) => return Ok(Remark::Warning(format!("no second session: {why}"))),
    };
    if let Some(session) = session {
        second_session((a, lun.extra.push_mut(session)), b, scratch)?;
        lun.extra.clear();
        let paths = paths.map(|count| format!("{count} paths and "));
        let text = format!("{}a second session", paths.unwrap_or_default());
        return Ok(Remark::Note(text));
    }
    Ok(match paths {
        Some(count) => Remark::Note(format!("{count} paths; no second session was tested")),
        None => Remark::NotTested("each node has one path, and no second session"),
    })
}

/// Checks that under the reservation of `b`, the paths of `a` can write only while registered.
fn every_path(a: &mut Host, b: &mut Host, scratch: &Scratch) -> Step {
    b.acquire(B)?;
    a.register(A)?;
    for path in &mut a.paths {
        path.sees_owner("every path must show the same reservation", Some(B))?;
    }
    each_active(a, |path| {
        let rule = "a node's key must be registered on all its paths";
        path.writes(rule, scratch).map(drop)
    })?;
    let rule = "unregistering must remove a node's key from all its paths";
    a.unregister()?;
    b.sees_keys(rule, &[B])?;
    a.register(A)?;
    b.succeeds(FENCED, &super::node::preempt(B, A))?;
    each_active(a, |path| path.is_fenced(FENCED, scratch))?;
    b.clear(B)
}

const FENCED: &str = "PREEMPT must fence all paths and sessions of a node";

fn each_active(host: &mut Host, mut steps: impl FnMut(&mut Host) -> Step) -> Step {
    host.paths
        .iter_mut()
        .try_for_each(|path| match path.is_standby() {
            true => Ok(()),
            false => steps(path),
        })
}

/// Adds and removes a second session of node `a` as a multipath driver would. Then checks that both
/// sessions are fenced once `b` has preempted `a`.
fn second_session((a, second): (&mut Host, &mut Host), b: &mut Host, scratch: &Scratch) -> Step {
    a.acquire(A)?;
    second.register(A)?;
    second.writes("a registered session of the owner must write", scratch)?;
    let rule = "unregistering one session must leave the node's other session registered";
    second.unregister()?;
    b.sees_owner(rule, Some(A))?;
    a.writes(rule, scratch)?;
    second.register(A)?;
    b.register(B)?;
    b.take_over(B, A)?;
    a.is_fenced(FENCED, scratch)?;
    second.is_fenced(FENCED, scratch)?;
    b.clear(B)
}
