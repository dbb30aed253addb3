//! The simulator as a subject: the lab's cluster in virtual time.
//!
//! A *subject* is the cluster under test: simulated, emulated or real.

use base::Generation;
use sim::{Options, Session};

use super::{BackendSubject, Factory, Refusal, Subject};
use crate::{Case, Shape, Timed};

/// The fixed seed of every case. Cases test behaviour; `looksalive swarm` explores other seeds.
const SEED: u64 = 1;

/// Makes simulator subjects.
#[derive(Debug, Clone, Copy, Default)]
pub struct Simulator;

impl Factory for Simulator {
    fn name(&self) -> &'static str {
        "sim"
    }

    fn predicts(&self, _: &Case, _: Generation) -> Vec<Timed> {
        Vec::new()
    }

    fn make(&self) -> Result<Box<dyn Subject>, Refusal> {
        Ok(Box::new(BackendSubject::new(open)))
    }
}

/// Makes simulator subjects that stand for a real cluster: every lab gets that cluster's nodes,
/// witness, networks and settings.
#[derive(Debug, Clone)]
pub struct Shaped(pub Shape);

impl Factory for Shaped {
    fn name(&self) -> &'static str {
        Simulator.name()
    }

    fn predicts(&self, _: &Case, _: Generation) -> Vec<Timed> {
        Vec::new()
    }

    fn make(&self) -> Result<Box<dyn Subject>, Refusal> {
        let mut subject = BackendSubject::new(open);
        subject.shape = Some(Shape {
            corosync: None,
            ..self.0.clone()
        });
        Ok(Box::new(subject))
    }
}

fn open(lab: lab_file::model::Lab, _text: &str) -> Result<Session, Refusal> {
    let options = Options {
        trace_polls: true,
        record_frames: true,
        ..Options::new(SEED)
    };
    sim::open(lab, options).map_err(|why| Refusal::Broken(why.to_string()))
}
