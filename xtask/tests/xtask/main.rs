//! Tests of the programs that run and prepare the stages, with real processes.

mod installer;
mod supervisor;
