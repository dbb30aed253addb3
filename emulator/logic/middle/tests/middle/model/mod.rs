//! A model check of quorum and global updates with stateright: every order of updates, changes of
//! the configuration, restarts and partitions, up to a bound.
//!
//! The decisions are made by the real functions: `quorum::decide`, `gum::choose_source`,
//! `adjust`, `Standing::reconcile`, `promise`, `is_behind` and `Update::tag_after`. The
//! model supplies what lies between them: messages, disks and the order of steps. It has no clocks,
//! forced quorum, eviction or addition. docs/testing.md has the bounds and the number of states.

mod catalog;
mod regroup;
mod state;
mod update;

use std::io::Write;

use base::{NodeSet, QuorumModel};
use middle::quorum::Configuration;
use middle::settings::ReadWriteMode;
use stateright::{Checker, HasDiscoveries, Model, Property};

use catalog::{Catalog, Cluster, MODELS};
use state::{Replica, State};

const KEPT: &str = "nothing acknowledged is lost";
const EXCLUSIVE: &str = "disjoint views never both commit";
const PROGRESS: &str = "a later view has an acknowledged update";

const MODES: [ReadWriteMode; 3] = [
    ReadWriteMode::AllWrite,
    ReadWriteMode::MajorityReadWrite,
    ReadWriteMode::MajorityWrite,
];

/// The most updates in one history, each of which may change the configuration.
const UPDATES_MAX: u8 = 2;

/// Something that is hidden from the real functions, to show that the search finds what follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Defect {
    /// An active member is the source although a majority may have committed without it.
    ActiveMemberIsTrusted,
    /// A pending change of the witness or the model is not counted.
    PendingModelIsIgnored,
    /// A pending change to a disk that counts alone is not counted.
    PendingDiskOnlyIsIgnored,
}

#[derive(Debug)]
struct Protocol {
    nodes: NodeSet,
    catalog: Catalog,
    /// The most updates and regroups in one history, together.
    depth: u8,
    defect: Option<Defect>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Action {
    /// A step of the open view with this index.
    InView(usize, update::Step),
    Regroup(regroup::Regroup),
}

impl Protocol {
    /// The last place in a history is kept for a regroup: a single view breaks no property.
    fn may_update(&self, state: &State) -> bool {
        let reserved = u8::from(state.regroups == 0);
        state.updates < UPDATES_MAX && state.updates + state.regroups + reserved < self.depth
    }

    fn may_regroup(&self, state: &State, times: u8) -> bool {
        state.updates + state.regroups + times <= self.depth
    }

    fn configuration(&self, replica: &Replica) -> Configuration {
        let committed = self.catalog.configuration(replica.settings);
        let Some(update) = replica.prepared else {
            return committed;
        };
        let [now, next] = [replica.settings, update.settings].map(|it| self.catalog.settings(it));
        let is_ignored = match self.defect {
            Some(Defect::PendingModelIsIgnored) => {
                (now.witness_id(), now.model) != (next.witness_id(), next.model)
            }
            Some(Defect::PendingDiskOnlyIsIgnored) => next.model == QuorumModel::DiskOnly,
            _ => false,
        };
        if is_ignored {
            committed
        } else {
            committed.with_pending(next)
        }
    }
}

impl Model for Protocol {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::new(&self.catalog, self.nodes)]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        for (place, view) in state.views.iter().enumerate() {
            let steps = self.steps(state, view).into_iter();
            actions.extend(steps.map(|step| Action::InView(place, step)));
        }
        if self.may_regroup(state, 1) {
            actions.extend(self.regroups(state).into_iter().map(Action::Regroup));
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        match action {
            Action::InView(place, step) => self.step(state.clone(), place, step),
            Action::Regroup(regroup) => self.regroup(state.clone(), regroup),
        }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always(KEPT, |_, state: &State| {
                state.acknowledged & !state.current == 0
            }),
            // A view commits by opening, so from then on no earlier one may be able to.
            Property::always(EXCLUSIVE, |protocol: &Self, state: &State| {
                let mut earlier = state.views.iter().filter(|view| !view.is_latest);
                !earlier.any(|view| protocol.can_commit(state, view))
            }),
            Property::sometimes(PROGRESS, |_, state: &State| {
                let mut latest = state.views.iter().filter(|view| view.is_latest);
                state.acknowledged != 0 && latest.any(|view| view.head.synchronised.epoch > 1)
            }),
        ]
    }
}

/// The number of distinct states, or a property that is broken and the shortest way there.
fn search(cluster: Cluster, depth: u8, defect: Option<Defect>) -> Result<usize, String> {
    let protocol = Protocol {
        nodes: cluster.all(),
        catalog: Catalog::new(cluster, UPDATES_MAX.min(depth - 1)),
        depth,
        defect,
    };
    let checker = protocol.checker().finish_when(HasDiscoveries::AnyFailures);
    let checker = checker.spawn_bfs().join();
    for property in [KEPT, EXCLUSIVE] {
        if let Some(path) = checker.discovery(property) {
            return Err(format!(
                "{property}: {cluster:?}: {:?}",
                path.into_actions()
            ));
        }
    }
    checker.assert_any_discovery(PROGRESS);
    Ok(checker.unique_state_count())
}

/// Clusters of every quorum model and database mode, with and without dynamic quorum.
fn clusters(nodes: u8) -> impl Iterator<Item = Cluster> {
    let kinds = MODELS
        .into_iter()
        .flat_map(|model| MODES.map(|mode| (model, mode)));
    kinds.flat_map(move |(model, mode)| {
        [false, true].map(|dynamic| Cluster {
            nodes,
            model,
            mode,
            dynamic,
        })
    })
}

fn assert_safe(clusters: impl Iterator<Item = Cluster>, depth: u8) {
    let mut nodes = 0;
    let mut states = 0;
    for cluster in clusters {
        nodes = cluster.nodes;
        states += search(cluster, depth, None).unwrap_or_else(|why| panic!("{why}"));
    }
    let mut log = std::io::stderr();
    writeln!(log, "{nodes} nodes, depth {depth}: {states} states").unwrap();
}

/// Whether the search is that of the stage `model`, which takes minutes.
fn is_deep() -> bool {
    std::env::var_os("MODEL_DEEP").is_some()
}

#[test]
fn two_nodes_are_safe() {
    assert_safe(clusters(2), if is_deep() { 4 } else { 3 });
}

#[test]
fn three_nodes_are_safe() {
    assert_safe(clusters(3), if is_deep() { 3 } else { 2 });
}

#[test]
fn four_nodes_are_safe() {
    let is_sampled = |it: &Cluster| it.dynamic && it.model == MODELS[1] && it.mode != MODES[2];
    assert_safe(clusters(4).filter(|it| is_deep() || is_sampled(it)), 2);
}

fn assert_found(defect: Defect, (nodes, model, mode): (u8, usize, ReadWriteMode), depth: u8) {
    let cluster = Cluster {
        nodes,
        model: MODELS[model],
        mode,
        dynamic: true,
    };
    let found = search(cluster, depth, Some(defect));
    assert!(found.is_err(), "{defect:?}");
}

#[test]
fn an_active_member_that_missed_a_majority_commit_is_found() {
    assert_found(Defect::ActiveMemberIsTrusted, (3, 0, MODES[1]), 2);
}

#[test]
fn the_owner_of_a_quorum_disk_that_ignores_a_pending_majority_is_found() {
    assert_found(Defect::PendingModelIsIgnored, (3, 2, MODES[0]), 3);
}

#[test]
fn a_majority_that_ignores_a_pending_quorum_disk_is_found() {
    assert_found(Defect::PendingDiskOnlyIsIgnored, (3, 1, MODES[0]), 3);
}
