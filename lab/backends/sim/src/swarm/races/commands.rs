//! The invariant `serializable`: two overlapping operations end as one of their serial orders.
//!
//! An ending consists of the answer to each operation, the cluster database and the state of every
//! group. In a serial order the second operation begins when the first was answered, or when the
//! first has ended. An operation that got no answer, or was rejected because the cluster was busy,
//! may also have had no effect.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{GroupState, code};
use lab_backend::Backend;
use lab_backend::observation::authority;
use lab_file::model::Operation;
use lab_report::report::FailureKind;
use middle::database::Value;
use top::api::AdminReply;

use crate::swarm::phases::{Begun, Run};
use crate::swarm::{Act, Failure};

/// A time longer than the cluster takes to detect a lost node and recover from that.
const SETTLING: Duration = Duration::from_secs(45);
/// How long an answer, or the end of an operation, is waited for.
const WAIT_MAX: Duration = Duration::from_secs(120);

/// The values of the database that record when a network name was registered or got its password.
const TIME_STAMPS: [&str; 2] = ["LastDNSUpdateTime", "ResourceData"];

/// The values of a group that record where it has gone, and from where.
const PLACEMENT: [&str; 2] = ["/DefaultOwner", "/DrainedFrom"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Answer {
    Accepted,
    Refused,
    /// There was no answer, or the answer leaves the outcome open or asks to try again.
    Undecided,
    /// The operation was not run in this serial order.
    Omitted,
}

/// The event at which the second operation of a serial order begins.
#[derive(Clone, Copy, Debug)]
enum After {
    Answer,
    End,
}

/// The answers to two operations, and the resulting state of the cluster.
#[derive(Clone, Debug)]
pub(super) struct Ending {
    answers: [Answer; 2],
    state: BTreeMap<String, String>,
}

impl Ending {
    /// Lets a run settle, and returns how the operations with these requests have ended.
    pub(super) fn of(run: &mut Run<'_>, begun: [&Begun; 2]) -> Result<Self, Failure> {
        settle(run)?;
        Ok(Self {
            answers: begun.map(|it| answer(run, it)),
            state: state(run),
        })
    }

    fn forget_placement(&mut self) {
        let is_placement = |key: &str| PLACEMENT.iter().any(|it| key.contains(it));
        self.state.retain(|key, _| !is_placement(key));
    }

    fn is_explained_by(&self, serial: &Self) -> bool {
        let mut answers = self.answers.into_iter().zip(serial.answers);
        let agree = |(own, serial)| own == serial || [own, serial].contains(&Answer::Undecided);
        answers.all(agree) && self.state == serial.state
    }

    /// Lists what differs from a serial ending.
    fn differences(&self, serial: &Self) -> Vec<String> {
        let own = &self.state;
        let other = &serial.state;
        let only_theirs = other.keys().filter(|it| !own.contains_key(*it));
        let keys = own.keys().chain(only_theirs);
        let keys = keys.filter(|it| own.get(*it) != other.get(*it));
        let show = |it: Option<&String>| it.map_or("missing", String::as_str).to_owned();
        let state = keys.map(|it| {
            let own = show(own.get(it));
            let other = show(other.get(it));
            format!("{it} is {own} instead of {other}")
        });
        let own = self.answers;
        let other = serial.answers;
        let answers = (own != other).then(|| format!("the answers are {own:?}, not {other:?}"));
        answers.into_iter().chain(state).collect()
    }
}

/// The endings of the serial orders of two operations, each played when it is first needed.
pub(super) struct SerialOrders<'a, 'w> {
    start: &'a Run<'w>,
    acts: [&'a Act; 2],
    endings: Vec<Ending>,
}

impl<'a, 'w> SerialOrders<'a, 'w> {
    /// The serial orders: the index of the first operation, and when the second operation begins
    /// (`None` if it is left out).
    const ORDERS: [(usize, Option<After>); 6] = [
        (0, Some(After::Answer)),
        (1, Some(After::Answer)),
        (0, Some(After::End)),
        (1, Some(After::End)),
        (0, None),
        (1, None),
    ];

    /// Creates the serial orders of `acts` that begin with the state of `start`.
    pub(super) fn new(start: &'a Run<'w>, acts: [&'a Act; 2]) -> Self {
        Self {
            start,
            acts,
            endings: Vec::new(),
        }
    }

    pub(super) fn played(&self) -> usize {
        self.endings.len()
    }

    /// Returns a failure if no serial order matches an ending.
    pub(super) fn check(&mut self, mut ending: Ending, run: &Run<'_>) -> Option<Failure> {
        // Stopping a node is not atomic: it moves the node's roles one by one, as separate commands
        // would. So the placement of roles is not compared.
        let stops = |it: &&Act| {
            use Operation::{StopNodes, UpgradeNodes};
            matches!(
                it.as_operation(),
                Some(StopNodes { .. } | UpgradeNodes { .. })
            )
        };
        let has_stop = self.acts.iter().any(stops);
        if has_stop {
            ending.forget_placement();
        }
        for (place, order) in Self::ORDERS.into_iter().enumerate() {
            if place == self.endings.len() {
                let mut serial = self.play(order);
                if has_stop {
                    serial.forget_placement();
                }
                self.endings.push(serial);
            }
            if ending.is_explained_by(&self.endings[place]) {
                return None;
            }
        }
        let differences = self.endings.iter().map(|it| ending.differences(it));
        let mut nearest = differences.min_by_key(Vec::len).unwrap_or_default();
        nearest.truncate(4);
        Some(Failure {
            kind: FailureKind::Safety,
            invariant: Some("serializable".to_owned()),
            clause: Some("docs/verdicts.md".to_owned()),
            at: run.world().now().into(),
            what: format!(
                "the last two operations ended as neither order of them does; in the nearest, {}",
                nearest.join("; ")
            ),
        })
    }

    /// Plays one order. If it violates an invariant, its ending matches nothing.
    fn play(&self, (first, second): (usize, Option<After>)) -> Ending {
        let mut go_on = |_: &_| true;
        let mut run = Run::fork(self.start, &mut go_on);
        let mut begun = [Some(Vec::new()), Some(Vec::new())];
        begun[first] = run.act(self.acts[first]);
        let waited = match second {
            Some(After::Answer) => await_answer(&mut run, &begun[first]),
            Some(After::End) => settle(&mut run),
            None => Ok(()),
        };
        if second.is_some() {
            begun[1 - first] = run.act(self.acts[1 - first]);
        }
        let ending = waited.and_then(|()| Ending::of(&mut run, begun.each_ref()));
        let mut ending = ending.unwrap_or_else(|failure| Ending {
            answers: [Answer::Undecided; 2],
            state: [("the serial order".to_owned(), failure.what)].into(),
        });
        if second.is_none() {
            ending.answers[1 - first] = Answer::Omitted;
        }
        ending
    }
}

/// Runs until the requests of an operation are answered.
pub(super) fn await_answer(run: &mut Run<'_>, begun: &Begun) -> Result<(), Failure> {
    let limit = run.world().now() + WAIT_MAX;
    run.run_until(limit, |session| {
        let mut requests = begun.iter().flatten();
        requests.all(|it| session.answer(*it).is_some())
    })
}

fn settle(run: &mut Run<'_>) -> Result<(), Failure> {
    run.run_until(run.world().now() + WAIT_MAX, |it| it.tried().is_empty())?;
    run.run_until(run.world().now() + SETTLING, |_| false)
}

fn answer(run: &Run<'_>, begun: &Begun) -> Answer {
    const TRANSIENT: [u32; 4] = [
        code::BUSY,
        code::CALL_FAILED,
        code::NOT_READY,
        code::NO_QUORUM,
    ];
    let Some(requests) = begun else {
        return Answer::Refused;
    };
    match requests.first().map(|it| run.session.answer(*it)) {
        Some(None) => Answer::Undecided,
        Some(Some(AdminReply::Refused { code, definite, .. })) => {
            match *definite && !TRANSIENT.contains(code) {
                true => Answer::Refused,
                false => Answer::Undecided,
            }
        }
        _ => Answer::Accepted,
    }
}

/// Returns the cluster database and the states of the nodes and groups, by name.
fn state(run: &Run<'_>) -> BTreeMap<String, String> {
    let world = run.world();
    let seen = run.session.observe();
    let names = &world.plan.names;
    let mut state = BTreeMap::new();
    for (key, values) in authority(world).iter().flat_map(|it| it.hive.keys()) {
        let entry = |(name, value): (_, &Value)| (format!("{key}/{name}"), format!("{value:?}"));
        let lasting = values
            .iter()
            .filter(|(name, _)| !TIME_STAMPS.contains(name));
        state.extend(lasting.map(entry));
    }
    for (node, it) in &seen.nodes {
        let name = format!("node {}", names.of_node(*node));
        state.insert(name, it.state.label().to_owned());
    }
    for (group, it) in &seen.groups {
        let name = format!("group {}", names.of_group(*group));
        state.insert(name, it.state.map_or("split", GroupState::label).to_owned());
    }
    state
}
