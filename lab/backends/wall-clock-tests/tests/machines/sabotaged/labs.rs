//! Plays lab files on nodes with a planted fault, in the simulator or as processes.

use std::cell::Cell;
use std::sync::{Arc, Mutex};

use base::{Incarnation, Now, Timestamp};
use lab_live::{Live, LiveOptions};
use lab_plan::Plan;
use lab_player::play_in;
use lab_report::report::RunReport;
use lab_session::Session;
use node::{Effect, Event, Node, NodeConfig, NodeSnapshot};
use runtime::Interceptor;
use sim::{Options, Service, World};

use crate::sabotaged::{Nodes, meddle, options};

/// How many times faster than time the clocks of these labs run.
const SPEED: u32 = 3;

/// Where a lab is played.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum On {
    Sim,
    Local,
}

pub(crate) fn read(text: &str) -> lab_file::model::Lab {
    let checked = lab_file::check("test.lab.yaml", text.as_bytes());
    let problems = lab_file::render::render(&checked, false);
    checked.lab.unwrap_or_else(|| panic!("{problems}"))
}

pub(crate) fn play(on: On, fault: &'static str, text: &str) -> RunReport {
    play_at(on, fault, text, SPEED)
}

/// As [`play`], with the clocks of real processes at another speed.
pub(crate) fn play_at(on: On, fault: &'static str, text: &str, speed: u32) -> RunReport {
    let lab = read(text);
    let plan = Plan::new(&lab).unwrap();
    if on == On::Sim {
        FAULT.set(fault);
        let world = World::with_service::<Meddled>(plan, Options::new(1));
        return play_in(&mut Session::on(lab, world, 1), 1, &mut |_| {});
    }
    let folder = tempfile::tempdir().unwrap();
    let options = LiveOptions {
        speed,
        trace_polls: false,
        record_frames: false,
        ..options(&Nodes::new(folder.path(), fault).unwrap())
    };
    let mut live = Live::build(plan, text, options).unwrap();
    // These tests are about the checks, so the load of other tests must not excuse a failure.
    lab_backend::Backend::state_mut(&mut live).meter = None;
    play_in(&mut Session::on(lab, live, 1), 1, &mut |_| {})
}

/// The names of the rules that a run has broken.
pub(crate) fn broken(run: &RunReport) -> Vec<&str> {
    let violations = run.violations.iter();
    violations.map(|it| it.invariant.as_str()).collect()
}

/// What a run has found, for the message of a failed test.
pub(crate) fn findings(run: &RunReport) -> String {
    let steps = run.steps.iter();
    let steps = steps.filter_map(|it| Some(format!("{}: {}\n", it.text, it.detail.as_ref()?)));
    format!(
        "{}{:#?}\n{:?}",
        steps.collect::<String>(),
        run.violations,
        run.why
    )
}

thread_local! {
    /// The fault of the simulated nodes that this thread starts.
    static FAULT: Cell<&'static str> = const { Cell::new("honest") };
}

/// A simulated node whose effects go through a planted fault.
#[derive(Clone)]
struct Meddled(Node, Arc<Mutex<Box<dyn Interceptor>>>);

impl Service for Meddled {
    fn boot(config: NodeConfig, incarnation: Incarnation, entropy: [u8; 32], now: Now) -> Self {
        let node = Node::boot(config, incarnation, entropy, now);
        Self(node, Arc::new(Mutex::new(meddle::with(FAULT.get()))))
    }

    fn handle(&mut self, now: Now, event: Event) {
        self.0.handle(now, event);
    }

    fn advance(&mut self, now: Now) {
        self.0.advance(now);
    }

    fn deadline(&self) -> Option<Timestamp> {
        self.0.deadline()
    }

    fn drain(&mut self, effects: &mut Vec<Effect>) {
        effects.extend(
            self.0
                .effects()
                .filter_map(|it| self.1.lock().unwrap().effect(it)),
        );
    }

    fn snapshot(&self) -> NodeSnapshot {
        self.0.snapshot()
    }
}
