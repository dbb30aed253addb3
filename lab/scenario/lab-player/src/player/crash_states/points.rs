//! Chooses the crash states to test (disk contents as a power loss could leave them) from a
//! recording of disk writes and flushes.
//!
//! Any state that a disk can have between two flushes, it can also have just before the second
//! flush completes, and by then the server under test has acknowledged the most writes to its
//! clients. So every state is taken at a point just before a flush completes.
//!
//! Most such points are alike. They are grouped by their pattern of writes and acknowledgements,
//! and states are drawn from the groups in turn, rarest group first. That way even one log rotation
//! among a thousand commits is tested. A checkpoint may have the pattern of a commit, so a share
//! of the states goes to rarely written files, and one to the time of a forced checkpoint.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use base::{Rng, Timestamp};
use lab_backend::crash::{DiskState, Recording};

/// The id of the random number stream from which crash states are drawn.
const STREAM: u64 = 0x303;
/// The most draws per requested state; a short recording has only a few distinct states.
const DRAWS: usize = 8;
/// At most one in this many states goes to rarely written files, and to a forced checkpoint.
const FILES_SHARE: usize = 4;
const CHECKPOINT_SHARE: usize = 3;
/// A bound on the time that a client usually takes from receiving its reply to exiting.
const SLOW: Duration = Duration::from_millis(30);

/// The moment before a flush completes.
#[derive(Clone, Debug)]
struct Point {
    /// The index of the flush among the events.
    flush: usize,
    unflushed: Vec<usize>,
    /// The number of writes that the server has acknowledged since the previous flush.
    acknowledged: usize,
    /// Whether the previous flush is at least [`SLOW`] ago, so that even a slow client has recorded
    /// the acknowledgements that followed that flush.
    is_slow: bool,
}

/// Returns at most `count` different states in ascending order. `acknowledgements` are the times at
/// which clients had writes acknowledged, and must be sorted.
pub(crate) fn choose(
    recording: &Recording,
    acknowledgements: &[Timestamp],
    count: usize,
    seed: u64,
) -> Vec<DiskState> {
    let points = points(recording, acknowledgements);
    let mut chosen = Chosen {
        recording,
        rng: Rng::new(seed, STREAM),
        states: BTreeSet::new(),
    };
    for group in by_file(recording, &points).iter().take(count / FILES_SHARE) {
        chosen.add(group, true);
    }
    let forced = points.iter().filter(|it| {
        recording
            .checkpoint
            .contains(&recording.events[it.flush].at)
    });
    chosen.fill(forced, chosen.states.len() + count / CHECKPOINT_SHARE);
    chosen.fill(points.iter(), count);
    chosen.states.into_iter().collect()
}

/// Returns states of the time up to `until`, and the number of flushes in it. Nothing repeats in a
/// server's start, so each flush gets a state, up to `count`; some more have torn writes.
pub(crate) fn of_start(
    recording: &Recording,
    until: Timestamp,
    count: usize,
    seed: u64,
) -> (BTreeSet<DiskState>, usize) {
    let mut points = points(recording, &[]);
    points.retain(|it| recording.events[it.flush].at <= until);
    let mut chosen = Chosen {
        recording,
        rng: Rng::new(seed, STREAM),
        states: BTreeSet::new(),
    };
    for group in by_file(recording, &points).iter().take(count / 2) {
        chosen.add(group, true);
    }
    let mut shuffled = Vec::from_iter(&points);
    shuffled.sort_by_cached_key(|_| chosen.rng.below(u64::MAX));
    for point in shuffled {
        if chosen.states.len() < count {
            chosen.add(&[point], true);
        }
    }
    chosen.fill(points.iter(), chosen.states.len() * 5 / 4);
    (chosen.states, points.len())
}

struct Chosen<'a> {
    recording: &'a Recording,
    rng: Rng,
    states: BTreeSet<DiskState>,
}

impl Chosen<'_> {
    /// Draws from the patterns of these points until there are `count` states.
    fn fill<'p>(&mut self, points: impl Iterator<Item = &'p Point>, count: usize) {
        let groups = rarest_first(points.map(|it| ((it.is_slow, pattern(self.recording, it)), it)));
        // Losing all unflushed writes exposes a server that acknowledges before it flushes. Losing
        // only some exposes wrong ordering and torn records.
        let mut all_lost = groups
            .iter()
            .filter(|group| group.iter().any(|it| it.acknowledged > 0))
            .cycle();
        let mut partly_lost = groups.iter().cycle();
        for draw in 0..count.saturating_mul(DRAWS) {
            if self.states.len() >= count {
                break;
            }
            let loses_all = draw % 3 == 0;
            if let Some(group) = if loses_all {
                all_lost.next()
            } else {
                partly_lost.next()
            } {
                self.add(group, loses_all);
            }
        }
    }

    fn add(&mut self, group: &[&Point], loses_all: bool) {
        let Some(point) = self.rng.pick(group) else {
            return;
        };
        let keep = |place: &usize| match loses_all {
            true => (*place, (0, 0)),
            false => (*place, kept_part(self.recording, *place, &mut self.rng)),
        };
        self.states.insert(DiskState {
            events: point.flush,
            unflushed: point.unflushed.iter().map(keep).collect(),
        });
    }
}

/// Groups the points by the files whose content is unflushed there. Names that differ only in their
/// numbers, as those of log segments do, are one file.
fn by_file<'p>(recording: &Recording, points: &'p [Point]) -> Vec<Vec<&'p Point>> {
    let writes = recording
        .files
        .iter()
        .flat_map(|(name, events)| events.iter().map(move |it| (name, it)));
    rarest_first(writes.filter_map(|(name, event)| {
        let point = points.get(points.partition_point(|it| it.flush < *event))?;
        point.unflushed.binary_search(event).ok()?;
        Some((name.replace(char::is_numeric, ""), point))
    }))
}

fn rarest_first<'p, K: Ord>(points: impl Iterator<Item = (K, &'p Point)>) -> Vec<Vec<&'p Point>> {
    let mut groups: BTreeMap<K, Vec<&Point>> = BTreeMap::new();
    points.for_each(|(key, it)| groups.entry(key).or_default().push(it));
    let mut groups = Vec::from_iter(groups.into_values());
    groups.sort_by_key(Vec::len);
    groups
}

fn points(recording: &Recording, acknowledgements: &[Timestamp]) -> Vec<Point> {
    let mut points = Vec::new();
    let mut counted = 0;
    let mut flushed_at = Timestamp::ZERO;
    let mut unflushed: Vec<usize> = Vec::new();
    for (place, event) in recording.events.iter().enumerate() {
        if !event.blocks.is_empty() {
            unflushed.push(place);
            continue;
        }
        let all = acknowledgements.partition_point(|it| *it < event.at);
        if (recording.time.start..=recording.time.end).contains(&event.at) {
            points.push(Point {
                flush: place,
                unflushed: unflushed.clone(),
                acknowledged: all - counted,
                is_slow: event.at.since(flushed_at) >= SLOW,
            });
        }
        (counted, flushed_at) = (all, event.at);
        unflushed.retain(|write| recording.events[*write].disk != event.disk);
    }
    points
}

/// Returns the orders of magnitude of a point's acknowledgements, writes and blocks.
fn pattern(recording: &Recording, point: &Point) -> [Option<u32>; 3] {
    let writes = point
        .unflushed
        .iter()
        .map(|it| &recording.events[*it].blocks);
    let blocks: u64 = writes.map(|it| it.end - it.start).sum();
    let acknowledged = point.acknowledged;
    let writes = point.unflushed.len();
    [
        acknowledged.checked_ilog2(),
        writes.checked_ilog2(),
        blocks.checked_ilog2(),
    ]
}

/// Draws the blocks of a write that reach the disk: all, none, a prefix or a suffix.
fn kept_part(recording: &Recording, place: usize, rng: &mut Rng) -> (u64, u64) {
    let event = &recording.events[place];
    let Range { start, end } = event.blocks;
    let mut atomic = recording.atomic.iter();
    let cuts = (event.changed.end - event.changed.start).saturating_sub(1);
    let can_tear = cuts > 0
        && !atomic.any(|(disk, block)| *disk == event.disk && event.blocks.contains(block));
    match rng.below(if can_tear { 4 } else { 2 }) {
        0 => (start, end),
        1 => (0, 0),
        2 => (start, event.changed.start + 1 + rng.below(cuts)),
        _ => (event.changed.start + 1 + rng.below(cuts), end),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use base::DiskId;
    use lab_backend::crash::DiskEvent;

    /// Builds a recording with one event per nanosecond: a write of `blocks`, or a flush for 0.
    fn recording(events: impl IntoIterator<Item = (u8, u64)>) -> Recording {
        let event = |(at, (disk, blocks)): (u64, (u8, u64))| DiskEvent {
            at: Timestamp(at),
            disk: DiskId(disk.into()),
            blocks: 100..100 + blocks,
            changed: 100..100 + blocks / 2,
        };
        Recording {
            events: (1..).zip(events).map(event).collect(),
            time: Timestamp::ZERO..Timestamp::NEVER,
            ..Recording::default()
        }
    }

    #[test]
    fn a_rare_pattern_among_a_thousand_commits_is_chosen_by_every_seed() {
        let commits = [(0, 8), (0, 0)].repeat(500);
        let events = [&commits[..], &[(0, 64), (0, 64), (0, 0)], &commits].concat();
        for seed in 0..20 {
            let states = choose(&recording(events.clone()), &[], 4, seed);
            assert!(states.len() == 4 && states.is_sorted(), "{states:?}");
            assert!(states.iter().any(|it| it.events == 1_002), "{states:?}");
        }
    }

    #[test]
    fn a_rare_file_and_a_forced_checkpoint_are_chosen_although_they_look_like_commits() {
        let mut recording = recording([(0, 8), (0, 0)].repeat(1_000));
        recording.files = (0..50)
            .map(|it| (format!("/a{it}"), vec![it * 2]))
            .collect();
        recording.files.insert("/id".to_owned(), vec![700]);
        recording.checkpoint = Timestamp(900)..Timestamp(901);
        for seed in 0..20 {
            let flushes =
                Vec::from_iter(choose(&recording, &[], 4, seed).iter().map(|it| it.events));
            assert!(
                flushes.contains(&701) && flushes.contains(&899),
                "{flushes:?}"
            );
        }
    }

    #[test]
    fn each_flush_of_a_first_start_has_a_state() {
        let (states, flushes) = of_start(
            &recording([(0, 8), (0, 0)].repeat(99)),
            Timestamp(30),
            20,
            1,
        );
        assert_eq!(
            (
                BTreeSet::from_iter(states.iter().map(|it| it.events)).len(),
                flushes
            ),
            (15, 15)
        );
    }

    #[test]
    fn a_write_that_was_acknowledged_before_its_flush_is_lost_in_the_first_state() {
        let events = [(0, 8), (0, 0)].repeat(100);
        let states = choose(&recording(events), &[Timestamp(51)], 1, 7);
        let unflushed = vec![(50, (0, 0))];
        assert_eq!(
            states,
            [DiskState {
                events: 51,
                unflushed
            }]
        );
    }

    #[test]
    fn a_flush_covers_only_its_own_disk_and_an_atomic_block_never_tears() {
        let mut recording = recording([(0, 8), (1, 8), (1, 0), (0, 0)]);
        recording.atomic = vec![(DiskId(0), 102)];
        let states = choose(&recording, &[], 100, 1);
        let parts = |events, place| -> BTreeSet<_> {
            let states = states.iter().filter(|it| it.events == events);
            let all = states.flat_map(|it| &it.unflushed);
            all.filter(|(write, _)| *write == place)
                .map(|(_, kept)| *kept)
                .collect()
        };
        assert_eq!(parts(3, 0), [(0, 0), (100, 108)].into());
        assert!(parts(3, 1).is_empty());
        assert_eq!(parts(2, 1).len(), 8);
    }
}
