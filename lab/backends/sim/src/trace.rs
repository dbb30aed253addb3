//! The trace of a run: a hash that is equal for any two runs of one seed, and a readable line for
//! each state of a node.

use std::fmt::{self, Write};
use std::hash::{Hash, Hasher as _};

use base::{NodeId, Notice, QuorumState, ResourceState, Timestamp};
use fnv::FnvHasher;
use node::NodeSnapshot;

/// An FNV-1a hash of all events: fast, stable, and good enough to distinguish runs. It keeps the
/// state of a [`FnvHasher`], which cannot be cloned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Hasher(u64);

/// Gives the same hash on every little-endian platform, whatever its pointer width.
impl std::hash::Hasher for Hasher {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        let mut hash = FnvHasher::with_key(self.0);
        hash.write(bytes);
        self.0 = hash.finish();
    }

    fn write_usize(&mut self, number: usize) {
        self.write_u64(number as u64);
    }
}

impl Write for Hasher {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.write(text.as_bytes());
        Ok(())
    }
}

/// One line per state transition of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line(pub String);

impl Line {
    /// Formats a snapshot. The columns before the groups have a fixed width: time, node, state,
    /// view, members, quorum, update lock, Paxos tag (the version of the cluster database).
    #[must_use]
    pub fn of(at: Timestamp, snapshot: &NodeSnapshot) -> Self {
        let (view, members) = match snapshot.view {
            Some((id, members)) => (format!("{}.{}", id.epoch, id.coordinator), members.len()),
            None => ("-".to_owned(), 0),
        };
        let quorum = match snapshot.quorum {
            QuorumState::Absent => "none",
            QuorumState::Arbitrating => "arb",
            QuorumState::Held => "held",
        };
        let lock = snapshot
            .lock_owner
            .map_or("-".to_owned(), |node| node.to_string());
        let ready = if snapshot.ready { '+' } else { ' ' };
        let mut line = format!(
            "{:>13.3} {:>2} {:<7} {view:>7} {members:>2} {quorum:<4}{ready} {lock:>2} {:<10}",
            millis(at),
            snapshot.node,
            snapshot.state.label(),
            snapshot.tag.to_string(),
        );
        for (group, row) in &snapshot.groups {
            let _never_fails = write!(line, " {group}@{}", row.owner);
        }
        for (resource, state) in &snapshot.running {
            let _never_fails = write!(line, " {resource}{}", letter(*state));
        }
        Self(line)
    }
}

fn letter(state: ResourceState) -> char {
    match state {
        ResourceState::Offline => '-',
        ResourceState::OnlinePending => '^',
        ResourceState::Online => '+',
        ResourceState::OfflinePending => 'v',
        ResourceState::Failed => '!',
    }
}

#[allow(clippy::cast_precision_loss, reason = "for people, to the microsecond")]
fn millis(at: Timestamp) -> f64 {
    at.0 as f64 / 1e6
}

/// The trace of a run.
#[derive(Clone, Debug)]
pub struct Trace {
    hash: Hasher,
    keep: bool,
    lines: Vec<Line>,
}

impl Trace {
    /// Creates an empty trace; with `keep` it stores the lines, not only their hash.
    #[must_use]
    pub fn new(keep: bool) -> Self {
        Self {
            hash: Hasher(FnvHasher::default().finish()),
            keep,
            lines: Vec::new(),
        }
    }

    /// Adds a node's notice (a structured log event).
    pub fn notice(&mut self, at: Timestamp, node: NodeId, notice: &Notice) {
        self.hash.write(&at.0.to_le_bytes());
        self.hash.write(&[node.number()]);
        let _never_fails = write!(self.hash, "{notice:?}");
    }

    /// Adds an event of the lab.
    pub fn world(&mut self, at: Timestamp, what: &str) {
        self.hash.write(&at.0.to_le_bytes());
        self.hash.write(what.as_bytes());
    }

    /// Adds a change of a node's state.
    pub fn state(&mut self, at: Timestamp, before: Option<&NodeSnapshot>, snapshot: &NodeSnapshot) {
        let NodeSnapshot {
            node,
            state,
            view,
            quorum,
            ready,
            lock_owner,
            tag,
            ..
        } = snapshot;
        (at, node, state, view, quorum, ready, lock_owner, tag).hash(&mut self.hash);
        let (groups, running) = before
            .map(|it| (it.groups.clone(), it.running.clone()))
            .unwrap_or_default();
        for (group, _, row) in groups.diff(&snapshot.groups) {
            (group, row.map(|it| it.owner)).hash(&mut self.hash);
        }
        for (resource, _, state) in running.diff(&snapshot.running) {
            (resource, state).hash(&mut self.hash);
        }
        self.lines.extend(self.keep.then(|| Line::of(at, snapshot)));
    }

    /// Returns the hash so far, as 16 hexadecimal digits.
    #[must_use]
    pub fn hash(&self) -> String {
        format!("{:016x}", self.hash.0)
    }

    /// Returns the lines so far, if they are kept.
    #[must_use]
    pub fn lines(&self) -> &[Line] {
        &self.lines
    }
}
