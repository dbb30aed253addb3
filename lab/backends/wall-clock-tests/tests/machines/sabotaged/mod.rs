//! Planted faults for real: nodes as processes with something wrong between them and their
//! machines, and for each the case of the suite that must fail there.
//!
//! The simulator's own test `sabotage` has the same for the checkers, `planted` of the suite for
//! cases in virtual time. This program is also the one that the lab's parts run: called as a node
//! it puts the fault in the node's way, as anything else it becomes the real program. Which fault
//! it is, the name says that it was started under.

mod invariants;
mod labs;
mod meddle;
mod mutants;
pub(crate) mod part;
mod targets;

use std::collections::BTreeSet;
use std::os::unix::fs::symlink;
use std::path::PathBuf;

use base::Generation;
use conformance::{BackendSubject, Factory, Refusal, Subject, Verdict, all_cases, run_case};
use lab_live::{Backend, Live, LiveOptions};
use lab_plan::Plan;
use lab_session::Session;
use libtest_mimic::{Failed, Trial};

/// A planted fault.
struct Plant {
    /// What is wrong, by the name that the program is started under.
    fault: &'static str,
    /// The case that must fail.
    case: &'static str,
    /// What the reason must say.
    why: &'static str,
}

const PLANTS: &[Plant] = &[
    Plant {
        fault: "says-yes",
        case: "placement/a-move-to-no-possible-owner-is-refused",
        why: "expected that",
    },
    Plant {
        fault: "other-database",
        case: "database/every-member-keeps-every-object",
        why: "expected that",
    },
    Plant {
        fault: "never-halts",
        case: "quorum/an-even-split-without-a-witness-ends-both-sides",
        why: "expected that",
    },
    Plant {
        fault: "asks-half-as-often",
        case: "looks-alive/asked-every-five-seconds",
        why: "expected that",
    },
    Plant {
        fault: "forgets-causes",
        case: "groups/an-administrator-moves-a-group",
        why: "expected that",
    },
    // The case does not look at this; the invariant `states` does.
    Plant {
        fault: "skips-offline-pending",
        case: "groups/an-administrator-moves-a-group",
        why: "invariant states violated",
    },
];

/// How many times faster than time the labs' clocks run.
const SPEED: u32 = 10;

pub(crate) fn all() -> Vec<Trial> {
    let caught = PLANTS.iter().map(|plant| {
        let name = format!("{} fails where a node {}", plant.case, plant.fault);
        Trial::test(name, || {
            on_nodes(plant.fault, plant.case, (Verdict::Failed, plant.why))
        })
    });
    let cases: BTreeSet<&str> = PLANTS.iter().map(|plant| plant.case).collect();
    let sound = cases.into_iter().map(|case| {
        let name = format!("{case} passes where nothing is wrong");
        Trial::test(name, move || {
            on_nodes("honest", case, (Verdict::Passed, ""))
        })
    });
    let of_labs = invariants::trials().into_iter().chain(mutants::trials());
    let trials = caught.chain(sound).chain(of_labs);
    trials.chain(targets::trials()).collect()
}

/// Tests that fail by a panic, with their names below a heading.
fn trials<const N: usize>(heading: &str, tests: [(&str, fn()); N]) -> Vec<Trial> {
    let prefix = format!("{heading}: ");
    tests.map(|it| crate::trial(&prefix, it)).into()
}

/// Checks a case on nodes with a fault.
fn on_nodes(fault: &str, case: &str, (expected, reason): (Verdict, &str)) -> Result<(), Failed> {
    let folder = tempfile::tempdir()?;
    let nodes = Nodes::new(folder.path(), fault)?;
    let found = all_cases().into_iter().find(|it| it.id == case);
    let case = found.ok_or("the suite has no such case")?;
    let row = run_case(&case, Generation::V2022, &nodes);
    let why = row.why.unwrap_or_default();
    if row.verdict == expected && why.contains(reason) {
        return Ok(());
    }
    Err(format!(
        "it is {} instead of {expected} with `{reason}`: {why}",
        row.verdict
    )
    .into())
}

/// Makes labs of nodes with a fault.
#[derive(Clone)]
struct Nodes {
    program: PathBuf,
    root: PathBuf,
}

impl Nodes {
    /// Keeps its program and its labs in this folder.
    fn new(folder: &std::path::Path, fault: &str) -> std::io::Result<Self> {
        let program = folder.join(fault);
        let root = folder.join("labs");
        symlink(std::env::current_exe()?, &program)?;
        Ok(Self { program, root })
    }
}

impl Factory for Nodes {
    fn name(&self) -> &'static str {
        "local"
    }

    fn make(&self) -> Result<Box<dyn Subject>, Refusal> {
        let nodes = self.clone();
        let build = move |lab: lab_file::model::Lab, text: &str| {
            let broken = |why: String| Refusal::Broken(why);
            let plan = Plan::new(&lab).map_err(|why| broken(why.to_string()))?;
            let live = Live::build(plan, text, options(&nodes));
            let live = live.map_err(|why| broken(why.to_string()))?;
            Ok(Session::on(lab, live, 1))
        };
        Ok(Box::new(BackendSubject::new(build)))
    }
}

fn options(nodes: &Nodes) -> LiveOptions {
    LiveOptions {
        keeps_data: false,
        is_temporary: false,
        environment: Vec::new(),
        backend: Backend::Local,
        progress: |_| {},
        program: nodes.program.clone(),
        seed: 1,
        speed: SPEED,
        trace_polls: true,
        record_frames: true,
        root: nodes.root.clone(),
        capture: None,
        expose_tun: false,
    }
}
